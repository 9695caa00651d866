# SPDX-License-Identifier: Apache-2.0
"""Dumps of KubeVirt distributions get the answers of upstream KubeVirt."""

import json
import re
import unittest

from harness import AnswerTest, find, load, without

SETTINGS = {"liveMigrationConfig": {"completionTimeoutPerGiB": 777}}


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
        for hco in (hyperconverged("v1beta1", SETTINGS), hyperconverged("v1", {"virtualization": SETTINGS})):
            with self.subTest(hco["apiVersion"]):
                self.assertRegex(self.policy([*without(self.objects, "KubeVirt"), hco]), "completionTimeoutPerGiB +777")

    def test_the_kubevirt_object_wins(self):
        table = self.policy([hyperconverged("v1beta1", SETTINGS), *self.objects])
        self.assertRegex(table, "completionTimeoutPerGiB +150")

    def test_a_json_patch_leaves_the_settings_open(self):
        hco = hyperconverged("v1beta1", SETTINGS, {"kubevirt.kubevirt.io/jsonpatch": "[]"})
        self.assertIn("add the KubeVirt object", self.policy([*without(self.objects, "KubeVirt"), hco], exit_code=3))

    def test_a_support_bundle_without_a_namespace_gives_no_all_clear(self):
        def stuck(names, exit_code):
            listed = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in names]
            self.dump(listed, "yamls/cluster/namespaces.json")
            return self.scoutctl("stuck", "--from", self.folder, exit_code=exit_code).stdout

        (self.folder / "yamls/cluster").mkdir(parents=True)
        (self.folder / "yamls/namespaced/prod").mkdir(parents=True)
        self.dump(self.objects, "yamls/namespaced/prod/objects.json")
        self.assertIn("Nothing is stuck", stuck(["prod", "kube-public"], 0))
        self.assertIn("no objects of the namespaces shop", stuck(["prod", "shop"], 3))

    def test_a_newer_kubevirt_gets_a_note(self):
        find(self.objects, "KubeVirt")["status"].update(observedKubeVirtVersion="v1.42.0", targetKubeVirtVersion="v1.42.0")
        dump = self.dump(self.objects)
        self.assertIn("1.42 is newer", " ".join(self.answer("where", "prod/app", "--from", dump, exit_code=0)["notes"]))
        for command in (["where", "prod/app"], ["stuck"]):
            self.assertIn("1.42 is newer", self.scoutctl(*command, "--from", dump, exit_code=0).stdout)
        self.assertIn("1.42 is newer", self.scoutctl("stuck", "--from", dump, "-o", "json", exit_code=0).stderr)


if __name__ == "__main__":
    unittest.main()
