# SPDX-License-Identifier: Apache-2.0
"""Dumps of KubeVirt distributions get the answers of upstream KubeVirt."""

import json
import re
import unittest

from harness import AnswerTest, load, without


def as_deckhouse(objects):
    """Renames kinds, groups and keys as Deckhouse's API rewriter does."""
    text = json.dumps(objects)
    text = text.replace('"kubevirt.io/v1"', '"internal.virtualization.deckhouse.io/v1"')
    text = re.sub(r'"kind": "(KubeVirt|VirtualMachine\w*)"', r'"kind": "InternalVirtualization\1"', text)
    text = text.replace(".node.kubevirt.io", ".node.virtualization.deckhouse.io")
    text = text.replace('"kubevirt.io', '"kubevirt.internal.virtualization.deckhouse.io')
    return json.loads(text.replace('"compute"', '"d8v-compute"'))


def hyperconverged(version, spec, annotations=None):
    metadata = {"name": "kubevirt-hyperconverged", "namespace": "openshift-cnv", "annotations": annotations or {}}
    return {"apiVersion": f"hco.kubevirt.io/{version}", "kind": "HyperConverged", "metadata": metadata, "spec": spec}


class DistributionsTest(AnswerTest):
    SETTINGS = {"liveMigrationConfig": {"completionTimeoutPerGiB": 777}}

    def setUp(self):
        super().setUp()
        self.objects = load("complete/dump.yaml")

    def policy(self, objects, exit_code=0):
        return self.scoutctl("policy", "prod/app", "--from", self.dump(objects), exit_code=exit_code).stdout

    def test_deckhouse_names_are_understood(self):
        upstream = self.dump(self.objects)
        renamed = self.dump(as_deckhouse(self.objects), "renamed.json")
        self.assertNotIn('"VirtualMachineInstance"', renamed.read_text())
        for command in (["where", "prod/app"], ["drain-plan", "n1"], ["stuck"], ["why", "prod/app"], ["matrix"]):
            with self.subTest(command):
                expected = self.answer(*command, "--from", upstream, exit_code=0)
                self.assertEqual(self.answer(*command, "--from", renamed, exit_code=0), expected)

    def test_hyperconverged_stands_in_for_the_kubevirt_object(self):
        for hco in (hyperconverged("v1beta1", self.SETTINGS), hyperconverged("v1", {"virtualization": self.SETTINGS})):
            with self.subTest(hco["apiVersion"]):
                self.assertRegex(self.policy([*without(self.objects, "KubeVirt"), hco]), "completionTimeoutPerGiB +777")

    def test_the_kubevirt_object_wins(self):
        table = self.policy([hyperconverged("v1beta1", self.SETTINGS), *self.objects])
        self.assertRegex(table, "completionTimeoutPerGiB +150")

    def test_a_json_patch_leaves_the_settings_open(self):
        hco = hyperconverged("v1beta1", self.SETTINGS, {"kubevirt.kubevirt.io/jsonpatch": "[]"})
        self.assertIn("add the KubeVirt object", self.policy([*without(self.objects, "KubeVirt"), hco], exit_code=3))


if __name__ == "__main__":
    unittest.main()
