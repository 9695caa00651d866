# SPDX-License-Identifier: Apache-2.0
"""A dump's ScoutCollection decides whether what the dump lacks did not exist."""

import json
import unittest

from api_server import ApiServer
from cluster_builder import DAY, DRIVER, ago, name_of
from describe_test import DumpTest
from harness import find
from limits_test import HOSTNAME


class DumpIndexTest(DumpTest):
    def collect(self):
        """Replaces the cluster's objects by their dump, and returns its index."""
        for node in (each for each in self.cluster.objects if each["kind"] == "Node"):
            node["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(-30000 * DAY)
        with ApiServer(sorted(self.cluster.objects, key=name_of)) as server:
            (self.folder / "config").write_text(server.kubeconfig())
            self.scoutctl("collect", "--kubeconfig", "config", "-o", "all.json", exit_code=0)
        self.cluster.objects = json.loads((self.folder / "all.json").read_text())["items"]
        return find(self.cluster.objects, "ScoutCollection")

    def protection(self):
        return [vm["verdict"] for vm in self.ask("protection", exit_code=None)["vms"]]

    def targets(self):
        return {each["verdict"] for each in self.ask("where", "prod/web", exit_code=None)["nodes"]}

    def add_state_claim(self, storage_class):
        name = "persistent-state-for-web-abcde"
        self.cluster.disk(name, "ReadWriteOnce", "Filesystem")
        volume = {"name": "vm-state", "persistentVolumeClaim": {"claimName": name}}
        self.cluster.launcher(self.cluster.web)["spec"]["volumes"].append(volume)
        self.cluster.kubevirt["spec"]["configuration"]["vmStateStorageClass"] = storage_class
        return self.cluster.get("PersistentVolume", f"pvc-{name}")

    def expect_in_first_format(self, verdict):
        index = self.collect()
        self.assertEqual(self.targets(), {"can"})
        del index["format"]
        self.assertEqual(self.targets(), {verdict})

    def test_an_absent_node_is_deleted_only_in_a_whole_list(self):
        self.cluster.objects = [each for each in self.cluster.objects if name_of(each) != "n1"]
        self.assertEqual(self.protection(), ["unknown"])
        self.assertNotIn("vm-no-mechanism", [each["code"] for each in self.ask("doctor", exit_code=None)["findings"]])
        self.collect()
        self.assertEqual(self.protection(), ["no-hook"])

    def test_an_absent_node_does_not_hide_that_protection_is_off(self):
        self.cluster.objects.remove(self.cluster.get("Node", "n1"))
        self.cluster.config["spec"]["evacuation"]["mode"] = "observe"
        self.assertEqual(self.protection(), ["no-hook"])

    def test_a_class_whose_volumes_reach_all_nodes(self):
        self.add_state_claim("shared")
        self.expect_in_first_format("can")

    def test_a_class_with_local_volumes(self):
        term = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": ["n1"]}]}
        self.add_state_claim("shared")["spec"]["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
        self.cluster.get("StorageClass", "shared")["volumeBindingMode"] = "WaitForFirstConsumer"
        self.expect_in_first_format("unknown")

    def test_a_class_without_volumes(self):
        self.cluster.add("storage.k8s.io/v1", "StorageClass", "new", None, provisioner=DRIVER)
        self.add_state_claim("new")
        self.expect_in_first_format("unknown")


if __name__ == "__main__":
    unittest.main()
