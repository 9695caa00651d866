# SPDX-License-Identifier: Apache-2.0
"""`baseline` ranks models that no cpu_map knows, and says how to make its model the default."""

import json
import shlex
import unittest

from cluster_builder import CASCADE_LAKE, SKYLAKE, Cluster
from harness import AnswerTest

MODEL = "Skylake-Server-IBRS"


class BaselineTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        # This map hides the machine's own, and knows no real model.
        (self.folder / "map").mkdir()
        (self.folder / "map/index.xml").write_text("<cpus><arch name='x86'><include filename='a.xml'/></arch></cpus>")
        (self.folder / "map/a.xml").write_text("<cpus><model name='Toy'><feature name='fpu'/></model></cpus>")

    def words(self, *words):
        return ("baseline", *words, "--cpu-map", "map", "--from", self.dump(self.cluster.objects))

    def ask(self, *words, exit_code=0):
        return self.answer(*self.words(*words), exit_code=exit_code)

    def best(self, *models, exit_code=0):
        self.cluster = Cluster()
        self.cluster.node("n1", (models, *SKYLAKE[1:]))
        return self.ask(exit_code=exit_code)["model"]

    def test_the_most_capable_model_wins(self):
        for best, *others in (
            ("Skylake-Server-noTSX-IBRS", "Broadwell-noTSX-IBRS", "Skylake-Client-noTSX-IBRS", "Westmere", "Denverton"),
            ("Skylake-Client-IBRS", "Haswell-noTSX", "Skylake-Client", "Skylake-Client-noTSX-IBRS", "Skylake-Client-v4"),
            ("SapphireRapids", "Icelake-Server-v6", "Snowridge", "Cooperlake"),
            ("Icelake-Server-v10", "Icelake-Server-v2", "Cascadelake-Server"),
            ("EPYC-Rome", "EPYC-IBPB", "Opteron_G3", "Westmere", "Dhyana", "qemu64"),
            ("Future",),
        ):
            self.assertEqual(self.best(*sorted([best, *others])), best)

    def test_a_model_that_cannot_be_ranked_makes_it_unknown(self):
        for unknown in ("Future", "Haswell-v", "Haswell-vx"):
            self.assertIsNone(self.best("Haswell", unknown, exit_code=3))

    def test_the_patch_and_the_vms_to_restart(self):
        self.cluster.kubevirt["spec"]["configuration"]["cpuModel"] = "Westmere"
        self.cluster.node("n1")
        self.cluster.node("n2", CASCADE_LAKE)
        self.assertIsNone(self.ask()["vmsToRestart"])
        for name, model in (("a", "host-model"), ("b", "Westmere"), ("c", MODEL), ("d", "host-passthrough"), ("e", "Haswell")):
            self.cluster.vm(name, "n1")["spec"]["domain"]["cpu"]["model"] = model
        answer = self.ask()
        self.assertEqual(answer["vmsToRestart"], ["prod/a", "prod/b"])
        self.assertIn(answer["patch"], self.scoutctl(*self.words()).stdout)
        *words, patch = shlex.split(answer["patch"])
        self.assertEqual(" ".join(words), "kubectl patch kubevirt kubevirt -n kubevirt --type merge -p")
        self.cluster.kubevirt |= json.loads(patch)
        self.assertEqual((self.ask()["patch"], self.ask()["vmsToRestart"]), (None, ["prod/a"]))

    def test_hyperconverged_manages_the_default(self):
        self.cluster.node("n1")
        self.cluster.kubevirt["metadata"]["name"] = "kubevirt-kubevirt-hyperconverged"
        words = shlex.split(self.ask()["patch"])
        self.assertIn("hyperconvergeds.v1beta1.hco.kubevirt.io", words)
        self.assertEqual(json.loads(words[-1]), {"spec": {"defaultCPUModel": MODEL}})

    def test_a_node_without_the_model_rules_the_patch_out_while_it_accepts_vms(self):
        old = self.cluster.node("n1")
        self.cluster.node("n2", CASCADE_LAKE)
        answer = self.ask("n2")
        self.assertEqual((answer["patch"], answer["nodesWithoutModel"]), (None, ["n1"]))
        old["metadata"]["labels"]["kubevirt.io/schedulable"] = "false"
        answer = self.ask()
        self.assertIn("Cascadelake-Server", answer["patch"])
        self.assertEqual(answer["nodesWithoutModel"], ["n1"])


if __name__ == "__main__":
    unittest.main()
