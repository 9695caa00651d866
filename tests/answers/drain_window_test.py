# SPDX-License-Identifier: Apache-2.0
"""The times in the plans of `scoutctl drain`, and the options that it shares with `check`. tests/drain runs windows."""

import hashlib
import json
import unittest

from cluster_builder import Cluster
from harness import AnswerTest

UPGRADE = hashlib.sha256(b"pool=a\ntrue").hexdigest()[:16]


def warnings(plan):
    return [(each["code"], each["effect"], each["subjects"]) for each in plan["warnings"]]


class WindowTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        for name in ("n1", "n2", "n3", "n4"):
            self.cluster.node(name, allocatable={"memory": "512Gi"})["metadata"]["labels"]["pool"] = "a"
        self.cluster.node("spare")
        self.cluster.vm("other", "spare")

    def command(self, words):
        words = words.replace("--all", "--all -l pool=a").split()
        return ["drain", *words, "--dry-run", "--from", self.dump(self.cluster.objects)]

    def plan(self, words, exit_code=0):
        return self.answer(*self.command(words), exit_code=exit_code)

    def text(self, words, exit_code=0):
        return self.scoutctl(*self.command(words), exit_code=exit_code)

    def annotate(self, node, key, **fields):
        annotations = self.cluster.get("Node", node)["metadata"]["annotations"]
        annotations[f"virt-scout.io/{key}"] = json.dumps({"version": 1, **fields})

    def finish_first_node(self, **fields):
        self.annotate("n1", f"upgrade-{UPGRADE}", serial=3, done=["n1"], pending=["n2", "n3", "n4"], **fields)

    def test_the_node_time_is_added_to_each_step(self):
        self.cluster.vm("web", "n1", 32)
        plain, timed = self.plan("--all"), self.plan("--all --node-time 10m")
        self.assertGreater(plain["seconds"], 0)
        self.assertEqual((plain["totalSeconds"], plain["window"]), (None, None))
        self.assertEqual((timed["seconds"], timed["totalSeconds"]), (plain["seconds"], plain["seconds"] + 2400))
        self.assertEqual([step["nodeSeconds"] for step in timed["steps"]], [600] * 4)
        self.assertEqual(timed["steps"][-1]["endSeconds"], timed["totalSeconds"])

    def test_the_plan_says_how_many_nodes_fit(self):
        for words, steps, nodes, windows in (("--window 29m59s", 2, 2, 2), ("--window 30m", 3, 3, 2),
                                             ("--window 4h", 4, 4, 1), ("--window 15m --max-unavailable 3", 1, 3, 2)):
            with self.subTest(words):
                window = self.plan(f"--all --node-time 10m {words}")["window"]
                self.assertEqual((window["steps"], window["nodes"], window["windows"]), (steps, nodes, windows))
        self.assertIn("3 of 4 nodes", self.text("--all --node-time 10m --window 30m").stdout)

    def test_a_window_for_no_node_blocks(self):
        plan = self.plan("--all --node-time 10m --window 9m", 1)
        self.assertEqual((plan["verdict"], plan["window"]["nodes"], plan["window"]["windows"]), ("blocks", 0, None))
        self.assertEqual(warnings(plan), [("window-too-short", "blocks", ["n1"])])

    def test_a_later_node_that_fits_no_window_is_named(self):
        self.cluster.vm("web", "n4", 128)
        plan = self.plan("--all --node-time 10m --window 10m")
        self.assertEqual((plan["window"]["nodes"], plan["window"]["windows"]), (1, None))
        self.assertEqual(warnings(plan), [("window-too-short", "warns", ["n4"])])

    def test_a_node_that_has_begun_is_finished_in_any_window(self):
        self.annotate("n2", "drain", phase="draining", upgrade=UPGRADE, cordoned=True)
        self.cluster.cordon("n2", 60)
        plan = self.plan("--all --exec true --node-time 10m --window 1m")
        self.assertEqual((plan["steps"][0]["nodes"], plan["window"]["nodes"]), (["n2"], 1))

    def test_an_earlier_window_corrects_the_times(self):
        """Every later version must read these keys."""
        self.finish_first_node(
            timings=[{"nodes": 1, "forecastSeconds": 0, "drainSeconds": 20, "nodeSeconds": 1000, "waitSeconds": 300}])
        for words in ("", "--node-time 10m"):
            plan = self.plan(f"--all --exec true --window 1h {words}")
            self.assertEqual([step["endSeconds"] for step in plan["steps"]], [1020, 2340, 3660])
            self.assertEqual((plan["measuredSteps"], plan["window"]["nodes"]), (1, 2))

    def test_a_window_needs_a_node_time_or_a_measurement(self):
        self.finish_first_node()
        self.assertIn("--node-time", self.text("--all --exec true --window 1h", 2).stderr)
        self.assertEqual(self.plan("--all --exec true --window 1h --node-time 20m")["window"]["nodes"], 3)

    def test_a_drain_deadline_only_warns(self):
        self.cluster.vm("web", "n1", 128)
        seconds = self.plan("n1")["seconds"]
        self.assertEqual(warnings(self.plan(f"n1 --drain-deadline {seconds}s")), [])
        for nodes in ("n1", "--all"):
            plan = self.plan(f"{nodes} --drain-deadline {seconds - 1}s")
            self.assertEqual(warnings(plan), [("drain-deadline", "warns", ["n1"])])
            self.assertIn("--timeout", plan["notes"][0])

    def test_a_platform_changes_no_step(self):
        for i in range(16):
            self.cluster.vm(f"db-{i}", "n1", 24)
        plain, talos = self.plan("--all"), self.plan("--all --platform talos --surge 0")
        self.assertGreater(plain["seconds"], 300)
        self.assertEqual((talos["steps"], talos["warnings"], len(talos["notes"])), (plain["steps"], [], 1))

    def test_bad_arguments(self):
        for words, flag in (("--all --surge 1", "--surge"), ("n1 --window 1h", "--all"), ("n1 --node-time 1m", "--all"),
                            ("--all --window 4", "--window"), ("--all --platform tallos", "--platform"),
                            ("--all --ignore-pdb web", "--ignore-pdb"), ("n1 --storage-class a", "--move-disks")):
            with self.subTest(words):
                self.assertIn(flag, self.text(words, 2).stderr)


if __name__ == "__main__":
    unittest.main()
