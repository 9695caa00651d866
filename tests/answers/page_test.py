# SPDX-License-Identifier: Apache-2.0
"""The page of `check -o html` and `ui`, in headless Chromium."""

import http.client
import json
import os
import re
import subprocess
import unittest
from pathlib import Path
from urllib.parse import urlsplit

from harness import AnswerTest, find, without
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.wait import WebDriverWait
from upgrade_sample import dump_text, upgrade_cluster

SAMPLE = Path(__file__).resolve().parents[2] / "samples/upgrade"
DATA = re.compile(r'(?<=<script type="application/json" id="data">).*?(?=</script>)', re.DOTALL)
HOSTILE = "</script><!--<img src=x onerror=alert(1)>{{script}}"


def start_browser():
    options = webdriver.ChromeOptions()
    # The sandbox does not start as root. Only loopback resolves, so Chromium cannot reach its own services.
    for flag in ("headless=new", "no-sandbox", "disable-gpu", "disable-dev-shm-usage", "window-size=1280,900"):
        options.add_argument(f"--{flag}")
    options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
    options.add_argument("--no-proxy-server")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
    return webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)


class PageTest(AnswerTest):
    sample = None

    @classmethod
    def setUpClass(cls):
        cls.browser = start_browser()
        cls.addClassCleanup(cls.browser.quit)

    def tearDown(self):
        # Script errors and CSP violations appear in this log.
        errors = [entry["message"] for entry in self.browser.get_log("browser") if entry["source"] != "network"]
        self.assertEqual(errors, [])

    def page(self, source):
        return self.scoutctl("check", "--from", source, "-o", "html").stdout

    def sample_page(self):
        PageTest.sample = PageTest.sample or self.page(SAMPLE)
        return PageTest.sample

    def open(self, page):
        path = self.folder / "page.html"
        path.write_text(page)
        self.browser.get_log("performance")
        self.browser.get(path.as_uri())

    def open_changed(self, change):
        """Opens the sample's page with other data."""
        page = self.sample_page()
        data = json.loads(DATA.search(page)[0])
        change(data)
        self.open(DATA.sub(lambda _: json.dumps(data), page))

    def one(self, selector):
        return self.browser.find_element(By.CSS_SELECTOR, selector)

    def all(self, selector):
        return self.browser.find_elements(By.CSS_SELECTOR, selector)

    def text(self, selector):
        return self.one(selector).text

    def click(self, selector):
        element = self.one(selector)
        self.browser.execute_script("arguments[0].scrollIntoView({block: 'center'})", element)
        element.click()

    def press(self, *keys):
        webdriver.ActionChains(self.browser).send_keys(*keys).perform()

    def requests(self):
        events = [json.loads(entry["message"])["message"] for entry in self.browser.get_log("performance")]
        urls = [each["params"]["request"]["url"] for each in events if each["method"] == "Network.requestWillBeSent"]
        return [url for url in urls if not url.startswith("data:")]

    def start_ui(self, source):
        command = [os.path.abspath(os.environ["SCOUTCTL"]), "ui", "--from", source]
        environment = os.environ | {"HOME": str(self.folder)}
        ui = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, env=environment)
        self.enterContext(ui)
        self.addCleanup(ui.terminate)
        return ui.stdout.readline().strip()

    def test_the_sample_is_what_its_script_prints(self):
        self.assertEqual((SAMPLE / "cluster.json").read_text(), dump_text(upgrade_cluster().objects))

    def test_the_page_is_small_and_needs_no_network(self):
        page = self.sample_page()
        self.assertLess(len(DATA.sub("", page).encode()), 300_000)
        self.assertNotIn("unsafe-", self.sample_page().split("<style>")[0])
        self.open(page)
        self.assertEqual(self.requests(), [self.browser.current_url])
        self.assertFalse(self.one("#refresh").is_displayed())

    def test_the_policy_blocks_another_script(self):
        self.open(self.sample_page().replace("</body>", "<script>document.title = 'ran'</script></body>"))
        self.assertNotEqual(self.browser.title, "ran")
        self.assertIn("Content Security Policy", self.browser.get_log("browser")[0]["message"])

    def test_it_shows_the_blocker_with_its_fix(self):
        self.open(self.sample_page())
        self.assertIn("needs attention", self.text("h1"))
        self.assertIn("Blocks at step 3", self.text("#tiles"))
        self.assertRegex(self.text("#drain"), r"prod/orders-db cannot leave node-3.\n.*Icelake.*\nFix: \w")
        self.assertRegex(self.text("#findings"), r"prod/orders-db\n.*drain-blocked\nFix: \w")
        self.assertRegex(self.text("#pressure tbody tr"), "node-6.*MemoryPressure")
        self.assertRegex(self.text("#events"), "prod/reports.*migration failed")
        self.click("#drain .link")
        self.assertIn("prod/mail → node-", self.text("#drain"))
        self.click('.finding [data-key$="prod/orders-db"]')
        self.assertIn("1 of 8 VMs", self.text("#vms"))
        self.assertRegex(self.text("#vms"), r"(?s)nowhere.*no-target.*model \(5\)")

    def test_a_cell_gives_its_reason_by_mouse_and_keyboard(self):
        self.open(self.sample_page())
        self.click('[data-key="cell:1:0"]')
        self.assertRegex(self.text("#reason"), "(?s)Icelake-Server → Skylake-Server-IBRS.*cannot migrate.*sha-ni")
        self.press(Keys.ARROW_UP, Keys.ARROW_RIGHT)
        self.assertRegex(self.text("#reason"), "Skylake-Server-IBRS → Icelake-Server\n✓ can migrate")
        self.press(Keys.TAB)
        self.assertEqual(self.browser.switch_to.active_element, self.one("#search"))

    def test_search_finds_a_vm_and_its_targets(self):
        self.open(self.sample_page())
        self.press("/", "SEARCH node-4")
        self.assertEqual(len(self.all("#vms tbody tr")), 1)
        self.press(Keys.TAB, Keys.TAB, Keys.ENTER)
        self.assertEqual([each.text for each in self.all("#vms .subjects span")], ["node-3", "node-5"])
        self.press("/", "x")
        self.assertIn("0 of 8 VMs", self.text("#vms"))

    def test_the_theme_switches(self):
        self.open(self.sample_page())
        before = self.one("body").value_of_css_property("background-color")
        self.click("#theme")
        self.assertNotEqual(self.one("body").value_of_css_property("background-color"), before)

    def test_text_from_the_cluster_stays_text(self):
        objects = upgrade_cluster().objects
        find(objects, "VirtualMachineInstanceMigration")["status"]["migrationState"]["failureReason"] = HOSTILE
        find(objects, "VirtualMachineInstance", "orders-db")["metadata"]["name"] = HOSTILE
        self.open(self.page(self.dump(objects)))
        for section in ("#findings", "#vms", "#events"):
            self.assertIn(HOSTILE, self.text(section))
        self.assertEqual((len(self.all("img")), len(self.all("script"))), (0, 2))
        self.assertEqual(self.requests(), [self.browser.current_url])

    def test_missing_input_is_not_shown_as_fine(self):
        self.open(self.page(self.dump(without(upgrade_cluster().objects, "VirtualMachineInstance"))))
        self.assertNotIn("✓", self.text("h1") + self.text("#tiles"))

    def test_thresholds_of_a_stale_agent_are_unknown(self):
        line = {"signal": "memory.available", "kind": "soft", "capacity": 2**36, "threshold": 2**31}
        line |= {"available": 2**35, "passedSeconds": None, "reachedInSeconds": None, "warned": False}
        near = line | {"available": 2**32, "reachedInSeconds": 90, "warned": True}

        def measure(data):
            nodes = data["pressure"]["nodes"]
            nodes[0] |= {"freshness": "fresh", "thresholds": [line]}
            nodes[1] |= {"freshness": "stale", "thresholds": [line]}
            nodes[2] |= {"freshness": "fresh", "thresholds": [line, near]}

        self.open_changed(measure)
        self.assertRegex(self.text("#pressure"), "node-1.*no pressure.*32.0 GiB free; soft threshold 2.0 GiB")
        self.assertRegex(self.text("#pressure"), r"node-2 \? agent is stale")
        self.assertRegex(self.text("#pressure"), "node-3.*near a threshold.*reached in 90 s")

    def test_500_nodes_and_10000_vms_are_shown_in_pages(self):
        def enlarge(data):
            data["nodes"] = nodes = [f"n{i}" for i in range(500)]
            data["vms"] = [[f"prod/vm-{i}", *data["vms"][i % 8][1:]] for i in range(10_000)]
            data["findings"][0]["subjects"] = [f"vmi/{vm[0]}" for vm in data["vms"]]
            data["classes"] = [{"name": n, "nodes": [n], "cells": "n" * 500, "reasons": [0] * 500} for n in nodes]
            data["pressure"]["nodes"] = [data["pressure"]["nodes"][0] | {"node": n} for n in nodes]
            data["drain"]["steps"] = [data["drain"]["steps"][0] | {"nodes": [n]} for n in nodes]

        self.open_changed(enlarge)
        self.assertLess(self.browser.execute_script("return document.querySelectorAll('*').length"), 3000)
        self.click('[data-key="vms:Next"]')
        self.assertIn("VMs 26–50 of 10,000", self.text("#vms"))
        self.press("/", "vm-9999")
        self.assertIn("1 of 10,000 VMs", self.text("#vms"))
        self.click('[data-key="cell:15:15"]')
        self.press(Keys.ARROW_DOWN, Keys.ARROW_RIGHT)
        self.assertIn("n16 → n16", self.text("#reason"))

    def test_ui_needs_its_token_and_host(self):
        url = urlsplit(self.start_ui(SAMPLE))
        self.assertEqual(url.hostname, "127.0.0.1")

        def ask(target, host=url.netloc, method="GET"):
            connection = http.client.HTTPConnection(url.netloc)
            self.addCleanup(connection.close)
            connection.request(method, target, headers={"Host": host})
            response = connection.getresponse()
            self.assertEqual(b"orders-db" in response.read(), response.status == http.client.OK)
            return response

        for target in ("/", "/data", "/?token=", f"/data?{url.query[:-1]}x", f"/?{url.query}0"):
            self.assertEqual(ask(target).status, 403, target)
        for host in (f"other.example:{url.port}", f"127.0.0.1.example:{url.port}", "127.0.0.1", ""):
            self.assertEqual(ask(f"/?{url.query}", host).status, 403, host)
        self.assertEqual(ask(f"/?{url.query}", method="POST").status, 405)
        self.assertEqual(ask(f"/other?{url.query}").status, 404)
        page = ask(f"/?{url.query}", f"localhost:{url.port}")
        self.assertEqual((page.status, page.headers["Cache-Control"]), (200, "no-store"))
        self.assertEqual(page.headers["Referrer-Policy"], "no-referrer")
        self.assertRegex(page.headers["Content-Security-Policy"], "^default-src 'none'.*frame-ancestors 'none'$")
        taken = self.scoutctl("ui", "--from", SAMPLE, "--port", url.port, exit_code=2)
        self.assertIn("failed to listen", taken.stderr)

    def test_ui_refreshes_and_keeps_the_view(self):
        cluster = upgrade_cluster()
        dump = self.dump(cluster.objects)
        self.browser.get(self.start_ui(dump))
        self.addCleanup(self.browser.get, "about:blank")
        self.click('[data-key="cell:1:0"]')
        self.press("/", "web")
        position = self.one("#search").rect["y"] - self.browser.execute_script("return scrollY")

        def refresh(condition):
            self.one("#refresh").click()
            WebDriverWait(self.browser, 60, 0.1).until(lambda _: condition())

        cluster.vm("web-3", "node-1")
        self.dump(cluster.objects)
        refresh(lambda: "3 of 9 VMs" in self.text("#vms"))
        self.assertIn("Icelake-Server → Skylake", self.text("#reason"))
        moved = self.one("#search").rect["y"] - self.browser.execute_script("return scrollY") - position
        self.assertLess(abs(moved), 100)

        dump.unlink()
        refresh(lambda: self.one("#stale").is_displayed())
        self.assertRegex(self.text("#stale"), "Stale data.*dump.json")
        self.assertIn("3 of 9 VMs", self.text("#vms"))
        self.dump(cluster.objects)
        refresh(lambda: not self.one("#stale").is_displayed())


if __name__ == "__main__":
    unittest.main()
