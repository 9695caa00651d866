# SPDX-License-Identifier: Apache-2.0
"""Arguments, exit codes and tables of drain-plan for several nodes. rehearsal_test.py covers the simulation."""

import unittest
from pathlib import Path

from cluster_builder import Cluster
from harness import AnswerTest, without

SAMPLES = Path(__file__).resolve().parents[2] / "samples"


class DrainCommandTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        for node in self.cluster.nodes("n1", "n2", "n3")[1:]:
            node["metadata"]["labels"]["pool"] = "a"
        self.vmi = self.cluster.vm("app", "n1")

    def ask(self, *words, exit_code):
        return self.answer("drain-plan", *words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)

    def table(self, *words, exit_code):
        run = self.scoutctl("drain-plan", *words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)
        return run.stdout + run.stderr

    def test_flags_choose_the_steps(self):
        for words, steps in (
            ("--all", [["n1"], ["n2"], ["n3"]]),
            ("--all -l pool=a", [["n2"], ["n3"]]),
            ("--all --max-unavailable 2", [["n1", "n2"], ["n3"]]),
            ("n1 node/n2", [["n1", "n2"]]),
            ("n3 n1 --max-unavailable 1", [["n3"], ["n1"]]),
        ):
            with self.subTest(words):
                self.assertEqual([step["nodes"] for step in self.ask(*words.split(), exit_code=0)["steps"]], steps)

    def test_bad_arguments(self):
        for words, error in (
            ("", "NODE is required"),
            ("n1 --all", "found both"),
            ("n1 -l pool=a", "--selector needs --all"),
            ("--all -l pool=b", "no node matches"),
            ("--all --max-unavailable 0", "at least 1, found 0"),
            ("--all --fail n1", "--fail cannot be used with"),
            ("--fail n9", "n9"),
            ("n1 node/n1", "named twice"),
            ("n1 n9", "n9"),
            ("--all --after absent.xml", "--after: "),
        ):
            with self.subTest(words):
                self.assertIn(error, self.table(*words.split(), exit_code=2))

    def test_the_table_leads_with_the_verdict(self):
        self.assertRegex(self.table("--all", exit_code=0), "^The drain of 3 nodes completes in about ")
        self.assertRegex(self.table("n1", "n2", "n3", exit_code=1),
                         r"(?s)^1 VM blocks the drain of 3 nodes, first at step 1 on n1\n.*prod/app\n.*Fix: .*STEP")
        self.vmi["spec"]["evictionStrategy"] = "None"
        self.assertRegex(self.table("--all", exit_code=0), r"(?s)^[^\n]*but shuts down 1 VM\n.*no-strategy.: prod/app")

    def test_after_changes_the_upgraded_nodes(self):
        answer = self.ask("--all", "--after", SAMPLES / "amd-epyc.xml", exit_code=1)
        self.assertEqual([blocker["vmi"] for blocker in answer["blockers"]], ["prod/app"])

    def test_node_loss(self):
        self.assertRegex(self.table("--fail", "node/n1", exit_code=0), "^If node n1 fails, its VMs can restart")
        self.cluster.vm("pinned", "n2", selector={"kubernetes.io/hostname": "n2"})
        self.assertRegex(self.table("--fail", "any", exit_code=1), r"(?s)^1 VM cannot restart.*prod/pinned\n.* on n2")

    def test_gaps_make_the_verdict_unknown(self):
        self.cluster.objects = without(self.cluster.objects, "Pod")
        for words in (["--all"], ["n1", "n2", "n3"], ["--fail", "any"]):
            with self.subTest(words):
                answer = self.ask(*words, exit_code=3)
                self.assertEqual(answer["verdict"], "unknown")
                self.assertIn("Pod", [gap["kind"] for gap in answer["missing"]])
        self.assertRegex(self.table("--all", exit_code=3), "^It is unknown whether")


if __name__ == "__main__":
    unittest.main()
