# SPDX-License-Identifier: Apache-2.0
"""The page of `check -o html` and `ui`, in headless Chromium."""

import collections
import csv
import http.client
import itertools
import json
import os
import re
import subprocess
import unittest
from pathlib import Path
from urllib.parse import urlsplit

from cluster_builder import CASCADE_LAKE, Cluster
from fleet_sample import SAMPLE as FLEET
from fleet_sample import Fleet, node_name
from harness import AnswerTest, find, without
from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.select import Select
from selenium.webdriver.support.wait import WebDriverWait
from upgrade_sample import dump_text, upgrade_cluster

SAMPLE = Path(__file__).resolve().parents[2] / "samples/upgrade"
DATA = re.compile(r'(?<=<script type="application/json" id="data">).*?(?=</script>)', re.DOTALL)
HOSTILE = "</script><!--<img src=x onerror=alert(1)>{{script}}"


class LargeFleet(Fleet):
    """40 nodes and 900 VMs, of which 38 block a drain."""

    def __init__(self):
        Cluster.__init__(self, evictionStrategy="LiveMigrate")
        self.control_plane()
        for number in range(1, 41):
            self.node(node_name(number), CASCADE_LAKE, {"cpu": "64", "memory": "384Gi"})
        for i in range(862):
            self.protected(f"app-{i}", i % 40 + 1, 2 ** (i % 5 + 1))
        for i in range(8):
            self.pinned(f"licence-{i}", i * 4 + 1, 4)
        for i in range(30):
            self.rwo_disk(f"db-{i}", i + 2, 16)


def start_browser():
    options = webdriver.ChromeOptions()
    # The sandbox does not start as root. Only loopback resolves, so Chromium cannot reach its own services.
    for flag in ("headless=new", "no-sandbox", "disable-gpu", "disable-dev-shm-usage", "window-size=1280,900"):
        options.add_argument(f"--{flag}")
    options.add_argument("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
    options.add_argument("--no-proxy-server")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
    return webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)


# Ubuntu's package is a script that fails without snapd.
@unittest.skipIf(subprocess.getstatusoutput("/usr/bin/chromedriver --version")[0], "no browser: chromedriver does not run")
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

    def page(self, source, *flags):
        return self.scoutctl("check", "--from", source, "-o", "html", *flags).stdout

    def sample_page(self):
        PageTest.sample = PageTest.sample or self.page(SAMPLE)
        return PageTest.sample

    def open(self, page):
        path = self.folder / "page.html"
        path.write_text(page)
        self.browser.get("about:blank")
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

    def wait(self, condition):
        WebDriverWait(self.browser, 60, 0.05).until(lambda _: condition())

    def follow(self, text, inside="body"):
        """Clicks a link, and waits for the view that it selects."""
        link = self.one(inside).find_element(By.PARTIAL_LINK_TEXT, text)
        self.browser.execute_script("arguments[0].scrollIntoView({block: 'center'})", link)
        changed = "window.changed = false; addEventListener('hashchange', () => { window.changed = true })"
        self.browser.execute_script(changed)
        link.click()
        self.wait(lambda: self.browser.execute_script("return window.changed"))

    def column(self, title):
        return [cell.text for cell in self.all(f'td[data-label="{title}"]')]

    def boxes(self, selector):
        script = "return [...document.querySelectorAll(arguments[0])].map((each) => each.getBoundingClientRect())"
        return self.browser.execute_script(script, selector)

    def export(self, table):
        self.browser.execute_cdp_cmd("Page.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(self.folder)})
        self.click(f'[data-key="{table}:csv"]')
        path = self.folder / f"{table}.csv"
        self.wait(lambda: path.exists() and path.stat().st_size > 0)
        with path.open(encoding="utf-8-sig", newline="") as file:
            return list(csv.DictReader(file))

    def press(self, *keys):
        webdriver.ActionChains(self.browser).send_keys(*keys).perform()

    def requests(self):
        events = [json.loads(entry["message"])["message"] for entry in self.browser.get_log("performance")]
        urls = [each["params"]["request"]["url"] for each in events if each["method"] == "Network.requestWillBeSent"]
        return [url for url in urls if not url.startswith(("data:", "about:"))]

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

    def test_the_first_screen_has_the_cluster_the_verdict_and_each_cause(self):
        self.open(self.page(FLEET))
        self.assertIn("cluster.json.gz", self.browser.title)
        self.assertEqual(self.text("#cluster"), "cluster.json.gz")
        self.assertIn(self.scoutctl("check", "--from", FLEET).stdout.splitlines()[0], self.text("h1"))
        findings = json.loads(self.scoutctl("check", "--from", FLEET, "-o", "json").stdout)["findings"]
        self.assertEqual(self.column("Cause"), [each["cause"] for each in findings])
        self.assertLess(self.one("#findings").rect["y"] + self.one("#findings").rect["height"], 900)

    def test_fixes_are_whole_and_have_their_cost(self):
        self.open(self.page(FLEET))
        findings = self.answer("check", "--from", FLEET)["findings"]
        for finding, fix in zip(findings, self.all("#findings .fix"), strict=True):
            self.assertTrue(fix.text.endswith(finding["fix"]), fix.text)
            self.assertLessEqual(fix.get_property("scrollHeight"), fix.get_property("clientHeight"))
            self.assertLessEqual(fix.get_property("scrollWidth"), fix.get_property("clientWidth"))
            if finding["cost"] != "none":
                self.assertRegex(fix.text, r"^Fix \(.+?\): ")

    def test_the_upgrade_of_900_vms_begins_with_its_whole_timeline(self):
        self.browser.set_window_size(1440, 900)
        self.addCleanup(self.browser.set_window_size, 1280, 900)
        limits = ["--node-time", "10m", "--window", "4h", "--drain-deadline", "6m"]
        page = self.page(self.dump(LargeFleet().objects), *limits)
        drain = json.loads(DATA.search(page)[0])["drain"]
        steps = drain["steps"]
        self.open(page)
        self.follow("Upgrade", "nav")

        lanes = self.boxes("#timeline .bars")
        self.assertEqual(len(lanes), 40)
        self.assertLessEqual(lanes[-1]["bottom"], self.browser.execute_script("return innerHeight"))
        # Positions are read off the axis, as a user reads them.
        labels = zip(self.all(".axis div span"), self.boxes(".axis div span"), strict=True)
        ticks = {label.text: box["x"] + box["width"] / 2 for label, box in labels}

        def assert_at(pixels, seconds):
            self.assertAlmostEqual(pixels, ticks["0"] + (ticks["4 h"] - ticks["0"]) * seconds / 14_400, delta=1.5)

        for step, moves, upgrade in zip(steps, self.boxes(".bars .drain"), self.boxes(".bars .node-time"), strict=True):
            assert_at(moves["left"], step["startSeconds"])
            assert_at(moves["right"], step["startSeconds"] + step["seconds"])
            assert_at(upgrade["left"], step["startSeconds"] + step["seconds"])
            assert_at(upgrade["right"], step["startSeconds"] + step["seconds"] + 600)
        assert_at(self.boxes(".bars .limit")[0]["left"], 14_400)
        self.assertIn(f"{drain['window']['steps']} of 40 steps", self.text(".legend"))
        late = [step["exceedsDeadline"] for step in steps]
        self.assertEqual(set(late), {True, False})
        self.assertEqual(["deadline" in each.text for each in self.all(".lane:not(.axis)")], late)
        for step, excess in zip(itertools.compress(steps, late), self.boxes(".bars .late"), strict=True):
            assert_at(excess["left"], step["startSeconds"] + 360)

        causes = collections.Counter(each["cause"] for each in drain["blockers"])
        self.assertEqual((causes["rwo-disk"], causes["pinned"]), (30, 8))
        groups = self.all("#blockers .group")
        sizes = [(each.get_attribute("data-cause"), int(re.search(r"\d+", each.text)[0])) for each in groups]
        self.assertEqual(sizes, causes.most_common())
        self.assertGreater(self.boxes("#blockers")[0]["top"], lanes[-1]["bottom"])
        self.assertEqual(len(self.export("blockers")), causes.total())
        self.click('[data-key="blockers:pinned"]')
        self.assertEqual(self.column("VM or pod"), [f"prod/licence-{i}" for i in range(8)])
        self.click('[data-key="lane:2-2"]')
        self.assertRegex(self.text("#timeline .notice"), r"(?s)prod/db-0\n.*prod/app-\d+ → node-")
        Select(self.one("#node")).select_by_value("node-05")
        self.assertEqual([each.text for each in self.all(".lane:not(.axis, .faded) > button")], ["5 node-05"])

    def test_a_timeline_of_500_steps_fits_and_zooms(self):
        def enlarge(data):
            step = data["drain"]["steps"][0] | {"seconds": 300}
            data["drain"]["steps"] = [step | {"nodes": [f"n{i + 1}"], "startSeconds": i * 300} for i in range(500)]
            data["drain"]["steps"][19]["verdict"] = "blocks"

        self.open_changed(enlarge)
        self.follow("Upgrade", "nav")
        bars = self.boxes(".bars .drain")
        self.assertEqual(len(bars), 500)
        self.assertLessEqual(bars[-1]["bottom"], self.browser.execute_script("return innerHeight"))
        self.click(".lane:has(.status.error) > button")
        self.browser.refresh()
        self.assertEqual([each.text for each in self.all(".lane > button")], [f"{i} n{i}" for i in range(14, 27)])
        self.assertEqual(self.text(".lane:has(.status.error) > button"), "20 n20")
        self.click('[data-key="lane:all"]')
        self.assertEqual(len(self.boxes(".bars .drain")), 500)

    def test_an_accepted_blocker_is_listed_and_still_blocks(self):
        accept = self.folder / "accept.yaml"
        entry = {"finding": "drain-blocked/cpu", "subjects": ["vm/prod/orders-db"]}
        entry |= {"reason": HOSTILE, "until": "2999-01-01"}
        accept.write_text(json.dumps({"accept": [entry, entry | {"subjects": ["vm/prod/gone"]}]}))
        self.open(self.page(SAMPLE, "--accept", accept))
        self.assertNotIn("drain-blocked", self.column("Code"))
        self.assertIn("Blocks at step 3", self.text("#tiles"))
        self.assertRegex(self.text('[data-key="accepted"]'), "^1 ")
        self.click('[data-key="accepted"]')
        rows = [(row["Finding"], row["Source"], row["Reason"], row["Until"]) for row in self.export("accepted")]
        self.assertEqual(rows, [("drain-blocked/cpu", "file", HOSTILE, "2999-01-01")])
        self.assertIn("prod/gone", self.text("#accepted .notice"))
        self.follow("Upgrade", "nav")
        self.assertEqual(self.text(".lane:has(.status.error) > button"), "3 node-3")
        self.assertRegex(self.text('#blockers [data-cause="cpu"]'), "(?s)^✕ 1 .*1 accepted.*prod/orders-db")
        self.follow("VMs", "nav")
        self.click("#problems")
        problems = dict(zip(self.column("VM"), self.column("Problem"), strict=True))
        self.assertIn("drain-blocked/cpu", problems["prod/orders-db"])
        self.follow("prod/orders-db")
        self.assertIn(HOSTILE, self.text("#subject .notice.error"))

    def test_it_shows_the_blocker_with_its_fix(self):
        self.open(self.sample_page())
        self.assertIn("Blocks at step 3", self.text("#tiles"))
        self.click('#findings [data-key^="error/drain-blocked"]')
        self.assertRegex(self.text("#findings .detail .notice"), r"(?s)prod/orders-db.*Fix \(a restart\): \w")
        self.browser.execute_script("navigator.clipboard.writeText = async (text) => { window.copied = text; }")
        self.click(".command button")
        self.wait(lambda: self.browser.execute_script("return window.copied") == self.text(".command code"))
        self.follow("Upgrade", "nav")
        self.assertRegex(self.text("#blockers"), r"(?s)node-3.*prod/orders-db")
        self.assertIn("empty", self.one("#shutdowns").get_attribute("class"))
        self.click('#steps [data-key^="step:"]')
        self.assertIn("prod/mail → node-", self.text("#steps"))
        self.follow("Migrations", "nav")
        self.assertRegex(self.text("#events"), "(?s)prod/reports.*migration failed")
        self.follow("Nodes", "nav")
        self.assertEqual(self.column("Node")[0], "node-6")
        self.assertRegex(self.column("Free memory")[0], r"[\d.]+ GiB of [\d.]+ GiB")

    def test_a_vm_has_the_reasons_of_where(self):
        self.open(self.sample_page())
        self.follow("prod/orders-db")
        self.browser.refresh()
        rows = self.export("targets")
        where = self.scoutctl("where", "prod/orders-db", "--from", SAMPLE, "-o", "json", exit_code=1)
        nodes = json.loads(where.stdout)["nodes"]
        self.assertEqual(
            {row["Node"]: (row["Result"], row["Reason"].split("\n")[0]) for row in rows},
            {each["node"]: (each["verdict"], each["reasons"][0]["text"]) for each in nodes},
        )

    def test_a_cell_gives_its_reason_by_mouse_and_keyboard(self):
        self.open(self.sample_page())
        self.follow("CPU classes")
        self.click('[data-key="cell:1:0"]')
        self.assertRegex(self.text("#reason"), "(?s)Icelake-Server → Skylake-Server-IBRS.*cannot migrate.*sha-ni")
        self.press(Keys.ARROW_UP, Keys.ARROW_RIGHT)
        self.assertRegex(self.text("#reason"), "Skylake-Server-IBRS → Icelake-Server\n✓ can migrate")

    def test_search_finds_a_vm_and_its_targets(self):
        self.open(self.sample_page())
        self.follow("VMs", "nav")
        self.press("/", "SEARCH node-4")
        self.assertEqual(self.column("VM"), ["prod/search"])
        self.follow("prod/search")
        results = zip(self.column("Node"), self.column("Result"), strict=True)
        self.assertEqual([node for node, result in results if result == "✓ can"], ["node-3", "node-5"])
        self.follow("All VMs")
        self.press("/", "x")
        self.assertIn("0 of 8 VMs", self.text("#vms"))

    def test_filters_and_order_survive_a_reload(self):
        self.open(self.page(FLEET))
        self.follow("VMs", "nav")
        Select(self.one("#cause")).select_by_value("pinned")
        self.assertEqual(self.column("VM"), ["erp/fax", "erp/ldap", "erp/license"])
        Select(self.one("#node")).select_by_value("node-04")
        for _ in range(2):
            self.click('[data-key="sort:vms:VM"]')
        self.browser.refresh()
        self.assertEqual(self.column("VM"), ["erp/license", "erp/fax"])
        Select(self.one("#namespace")).select_by_value("shop")
        self.assertEqual(self.column("VM"), [])

    def test_the_namespace_filter_keeps_the_findings_of_check(self):
        self.open(self.page(FLEET))
        everything = self.column("Cause")
        Select(self.one("#namespace")).select_by_value("shop")
        findings = json.loads(self.scoutctl("check", "--from", FLEET, "-n", "shop", "-o", "json").stdout)["findings"]
        self.assertEqual(self.column("Cause"), [each["cause"] for each in findings])
        self.assertLess(len(findings), len(everything))

    def test_an_unknown_is_not_a_problem(self):
        def doubt(data):
            for each in data["pool"]:
                if isinstance(each, dict) and "why" in each:
                    each["verdict"] = "unknown"
            data["findings"] = [each for each in data["findings"] if each["code"] == "drain-blocked"]
            data["findings"].append(data["findings"][0] | {"severity": "unknown", "subjects": ["vmi/prod/mail"]})

        self.open_changed(doubt)
        self.follow("VMs", "nav")
        self.click("#problems")
        self.assertIn("prod/orders-db", self.column("VM"))
        self.assertNotIn("prod/mail", self.column("VM"))

    def test_a_csv_cell_stays_text(self):
        def rename(data):
            data["vms"][0][0] = 'vmi/=1+1,"x";=2/vm'

        self.open_changed(rename)
        self.follow("VMs", "nav")
        rows = self.export("vms")
        self.assertEqual((len(rows), rows[0]["VM"]), (8, '\'=1+1,"x";\'=2/vm'))

    def test_partial_protection_is_not_shown_as_whole(self):
        self.open(self.page(FLEET))
        self.assertIn("0 fully, 104 partly, 13 not", self.text("#tiles"))
        self.follow("VMs", "nav")
        self.assertEqual({row["Protection"] for row in self.export("vms")} & {"protected", "partly protected"},
                         {"partly protected"})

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
        url = self.browser.current_url
        for view, section in (("VMs", "#vms"), ("Migrations", "#events"), ("Findings", "#findings")):
            self.follow(view, "nav")
            self.assertIn(HOSTILE, self.text(section))
            self.assertEqual((len(self.all("img")), len(self.all("script"))), (0, 2))
        self.assertEqual(self.requests(), [url])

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
        self.follow("Nodes", "nav")
        pressures = dict(zip(self.column("Node"), self.column("Pressure"), strict=True))
        expected = ["✓ no pressure", "? agent is stale", "▲ near a threshold"]
        self.assertEqual([pressures[f"node-{n}"] for n in (1, 2, 3)], expected)
        self.follow("node-3", "#nodes")
        self.assertRegex(self.text("#pressure"), "(?s)32.0 GiB free; soft threshold 2.0 GiB.*reached in 90 s")

    def test_500_nodes_and_10000_vms_are_shown_in_pages(self):
        def enlarge(data):
            nodes = [f"n{i}" for i in range(500)]
            data["nodes"] = [data["nodes"][0] | {"name": n} for n in nodes]
            data["vms"] = [[f"vmi/prod/vm-{i}", *data["vms"][i % 8][1:]] for i in range(10_000)]
            data["findings"][0]["subjects"] = [vm[0] for vm in data["vms"]]
            data["classes"] = [{"name": n, "nodes": [n], "cells": "n" * 500, "reasons": [0] * 500} for n in nodes]
            data["pressure"]["nodes"] = [data["pressure"]["nodes"][0] | {"node": n} for n in nodes]
            data["drain"]["steps"] = [data["drain"]["steps"][0] | {"nodes": [n]} for n in nodes]

        self.open_changed(enlarge)
        for view in ("Upgrade", "Nodes", "CPU classes", "Findings", "VMs"):
            self.follow(view, "nav")
            self.assertLess(self.browser.execute_script("return document.querySelectorAll('*').length"), 3000)
        self.click('[data-key="vms:Next"]')
        self.assertIn("Rows 26–50 of 10,000", self.text("#vms"))
        self.press("/", "vm-9999")
        self.assertIn("1 of 10,000 VMs", self.text("#vms"))
        self.follow("CPU classes")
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
        self.browser.get(self.start_ui(dump) + "#view=vms")
        self.addCleanup(self.browser.get, "about:blank")
        self.press("/", "web")

        def refresh(condition):
            # A click is ignored while an update is under way.
            self.wait(lambda: condition() or self.one("#refresh").click())

        cluster.vm("web-3", "node-1")
        self.dump(cluster.objects)
        refresh(lambda: "3 of 9 VMs" in self.text("#view"))
        self.assertEqual(self.one("#search").get_attribute("value"), "web")

        dump.unlink()
        refresh(lambda: self.one("#stale").is_displayed())
        self.assertRegex(self.text("#stale"), "Stale data.*dump.json")
        self.assertIn("3 of 9 VMs", self.text("#view"))
        self.dump(cluster.objects)
        refresh(lambda: not self.one("#stale").is_displayed())

    def test_ui_pauses_while_text_is_selected(self):
        cluster = upgrade_cluster()
        self.browser.get(self.start_ui(self.dump(cluster.objects)) + "#view=vms")
        self.addCleanup(self.browser.get, "about:blank")
        before = self.column("VM")
        self.browser.execute_script("getSelection().selectAllChildren(document.getElementById('view'))")

        cluster.vm("web-3", "node-1")
        self.dump(cluster.objects)
        self.wait(lambda: self.one("#stale").is_displayed())
        self.assertEqual(self.column("VM"), before)

        self.browser.execute_script("getSelection().removeAllRanges()")
        self.wait(lambda: not self.one("#stale").is_displayed())
        self.assertEqual(len(self.column("VM")), len(before) + 1)


if __name__ == "__main__":
    unittest.main()
