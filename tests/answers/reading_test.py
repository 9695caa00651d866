# SPDX-License-Identifier: Apache-2.0
"""Commands read each kind once and only if they need it, and notice when a list is not whole."""

import json
import os
import threading
import unittest
from collections import Counter

from api_server import ApiServer
from check_test import HealthyCluster
from harness import AnswerTest, find, without

LIVE = ("--live", "--kubeconfig", "config")
HEALTH = {"datavolumes", "persistentvolumeclaims", "poddisruptionbudgets"}
BASE = {
    "nodes",
    "kubevirts",
    "virtualmachineinstances",
    "virtualmachineinstancemigrations",
    "pods",
}


class ReadingCase(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = HealthyCluster()

    def gaps(self, *words):
        return [gap["kind"] for gap in self.answer(*words, exit_code=3)["missing"]]


class ApiServerTest(ReadingCase):
    def setUp(self):
        super().setUp()
        self.server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(self.server.kubeconfig())

    def lists(self, *words):
        """How often the command starts a list of each resource."""
        self.server.requests.clear()
        self.scoutctl(*words, *LIVE, exit_code=0)
        return Counter(name for name, query in self.server.requests if "limit" in query and not self.is_later(query))

    @staticmethod
    def is_later(query):
        """A further page, or the reflector's request for the newest resourceVersion."""
        return "continue" in query or query["limit"] == "1"

    def collect(self, exit_code):
        self.scoutctl("collect", "-o", "dump.json", *LIVE[1:], exit_code=exit_code)
        return json.loads((self.folder / "dump.json").read_text())["items"][:-1]

    def test_check_lists_each_kind_once(self):
        lists = self.lists("check")
        self.assertEqual(set(lists.values()), {1}, lists)
        self.assertLess(BASE | {"events", "plugins", "poddisruptionbudgets"}, set(lists))

    def test_commands_list_only_what_they_need(self):
        self.assertEqual(set(self.lists("nodes")), BASE | {"cpuprofiles", "scoutconfigs"})
        # The cost of a fix depends on where the VM could start.
        placement = set(self.lists("where", "prod/web"))
        self.assertEqual(set(self.lists("stuck")), placement | HEALTH | {"volumes", "replicas", "settings"})
        self.server.requests.clear()
        self.assertFalse({"plugins", "poddisruptionbudgets"} & set(self.lists("where", "prod/web")))
        selectors = {query.get("fieldSelector") for resource, query in self.server.requests if resource == "events"}
        self.assertEqual(selectors, {"reason=FailedCreate"})
        self.assertEqual(self.lists("protection")["pods"], 1)

    def test_stuck_and_why_need_no_right_that_only_the_cost_of_a_fix_needs(self):
        commands = (["stuck"], ["why", "prod/web"])
        before = [self.answer(*words, *LIVE, exit_code=0) for words in commands]
        extra = set(self.lists("stuck")) - BASE - HEALTH - {"events", "virtualmachines"}
        self.server.failures |= dict.fromkeys(extra, 403)
        self.assertEqual([self.answer(*words, *LIVE, exit_code=0) for words in commands], before)

    def test_forbidden_attachments_matter_for_a_vm_with_a_claim(self):
        self.server.failures["volumeattachments"] = 403
        self.assertEqual(self.gaps("where", "prod/web", *LIVE), ["VolumeAttachment"])

    def test_a_lasting_error_ends_the_command(self):
        for key, status in (("pods", 500), ("pods", 429), (("pods", 2), 500), (("pods", 2), 410)):
            with self.subTest(key=key, status=status):
                self.server.page_size = 2
                self.server.failures = {key: status}
                run = self.scoutctl("where", "prod/web", *LIVE, "--request-timeout", "1", exit_code=2)
                self.assertRegex(run.stderr, f"pods.*{status}")

    def test_a_404_for_a_later_page_is_not_an_absent_kind(self):
        self.server.page_size = 1
        for name in ("first", "second"):
            self.cluster.migration(self.cluster.web, name, 3000)
        self.server.failures["virtualmachineinstancemigrations", 1] = 404
        self.assertIn("VirtualMachineInstanceMigration", self.scoutctl("stuck", *LIVE, exit_code=3).stdout)

    def test_a_refused_streamed_list_is_read_in_pages(self):
        for status in (403, 406, 500, 503):
            with self.subTest(status):
                self.server.watch_status = status
                self.scoutctl("where", "prod/web", *LIVE, exit_code=0)

    def test_collect_survives_an_expired_list_and_throttling(self):
        self.server.page_size = 2
        whole = self.collect(0)
        for failures in ({("pods", 2): [410]}, {"pods": [429] * 4}):
            with self.subTest(failures):
                self.server.failures = failures
                self.assertEqual(self.collect(0), whole)
                self.assertEqual(list(failures.values()), [[]])


class FilesTest(ReadingCase):
    def test_a_dump_is_opened_once(self):
        """A second open() of the named pipe would find it empty, or gone."""
        text = self.dump(self.cluster.objects).read_bytes()
        pipe = self.folder / "pipe"

        def feed():
            with pipe.open("wb") as writer:
                pipe.unlink()
                writer.write(text)

        for command in ("check", "protection"):
            with self.subTest(command):
                os.mkfifo(pipe)
                threading.Thread(target=feed, daemon=True).start()
                self.scoutctl(command, "--from", pipe, exit_code=0)

    def test_a_kind_that_is_not_needed_is_not_decoded(self):
        find(self.cluster.objects, "PersistentVolumeClaim")["spec"] = 7
        dump = self.dump(self.cluster.objects)
        self.assertEqual(self.scoutctl("nodes", "--from", dump, exit_code=0).stderr, "")
        self.assertEqual(self.gaps("where", "prod/web", "--from", dump), ["PersistentVolumeClaim"])

    def test_a_pod_with_unreadable_requests_leaves_only_its_node_unknown(self):
        container = {"name": "app", "image": "app", "resources": {"requests": {"memory": "much"}}}
        self.cluster.run(self.cluster.add("v1", "Pod", "app", spec={"containers": [container]}, status={}), "n2", 60)
        dump = self.dump(self.cluster.objects)
        self.scoutctl("why-not", "prod/web", "n2", "--from", dump, exit_code=3)
        self.scoutctl("why-not", "prod/web", "n3", "--from", dump, exit_code=0)

    def test_one_page_of_a_list_is_incomplete(self):
        pods = [o for o in self.cluster.objects if o["kind"] == "Pod"]
        words = ("where", "prod/web", "--from", self.dump(without(self.cluster.objects, "Pod")), "--from", "page.json")
        page = {"apiVersion": "v1", "kind": "PodList", "metadata": {"continue": "next"}, "items": pods}
        (self.folder / "page.json").write_text(json.dumps(page))
        self.assertEqual(self.gaps(*words), ["Pod"])
        (self.folder / "page.json").write_text(json.dumps(page | {"metadata": {"continue": ""}}))
        self.scoutctl(*words, exit_code=0)

    def test_a_must_gather_does_not_show_free_capacity(self):
        for index, item in enumerate(self.cluster.objects):
            namespace = item["metadata"].get("namespace")
            folder = self.folder / "gather" / (f"namespaces/{namespace}" if namespace else "cluster-scoped-resources")
            folder.mkdir(parents=True, exist_ok=True)
            (folder / f"{index}.yaml").write_text(json.dumps(item))
        pods = self.dump([o for o in self.cluster.objects if o["kind"] == "Pod"])
        (self.folder / "one.json").write_text(json.dumps(self.cluster.launcher(self.cluster.web)))
        for words in (["where", "prod/web"], ["drain-plan", "--all"], ["drain-plan", "--fail", "any"]):
            with self.subTest(words):
                self.scoutctl(*words, "--from", "gather", exit_code=3)
                self.scoutctl(*words, "--from", "gather", "--from", "one.json", exit_code=3)
                self.scoutctl(*words, "--from", "gather", "--from", pods, exit_code=0)
        for command in ("stuck", "protection"):
            self.scoutctl(command, "--from", "gather", exit_code=0)


if __name__ == "__main__":
    unittest.main()
