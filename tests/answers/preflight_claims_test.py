# SPDX-License-Identifier: Apache-2.0
"""Pre-flight passes only what it has evidence for, and its advice fits what it saw."""

import json
import unittest
from xml.etree import ElementTree

from harness import DATA, AnswerTest, find, load


class PreflightClaimsTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.east, self.west = (load(f"../../preflight/dumps/{name}.json") for name in ("east", "west"))
        self.vmi = find(self.east, "VirtualMachineInstance")
        self.probes = json.loads((DATA / "trust-claimed-without-evidence/probes.json").read_text())
        self.to_west = self.probes["fromSource"]["ports"][0]["dials"][0]

    def words(self):
        probes = self.folder / "probes.json"
        probes.write_text(json.dumps(self.probes))
        return ("preflight", "shop/db", "--to", "10.83.0.2:9185", "--from", self.dump(self.east, "east.json"),
                "--target-from", self.dump(self.west, "west.json"), "--observed", probes)

    def expect(self, category, result, words):
        (check,) = [each for each in self.answer(*self.words())["checks"] if each["category"] == category]
        self.assertEqual(check["result"], result, check)
        self.assertIn(words, check["message"])
        return check["message"]

    def test_open_ports_prove_no_trust(self):
        message = self.expect("Network", "Warning", "are reachable; trust was not verified")
        self.assertIn("the source trusts the target's CA", message)
        self.assertIn("the target trusts the source's CA", message)

    def test_a_controller_without_an_address_was_not_reached(self):
        del find(self.east, "KubeVirt")["status"]["synchronizationAddresses"]
        self.probes["fromTarget"]["ports"] = []
        self.assertNotIn("reachable", self.expect("Network", "Warning", "was not contacted"))

    def test_the_advice_fits_how_the_connection_failed(self):
        for reach, words in (("silent", "accepts the connection but sends no TLS response"),
                             ("reset", "a proxy without a backend"), ("refused", "the controller listens"),
                             ("unresolved", "DNS"), ("unroutable", "add a route"), ("filtered", "open it")):
            self.to_west["reach"] = reach
            self.assertEqual("open it" in self.expect("Network", "Fail", words), reach == "filtered")

    def test_a_silent_node_port_is_not_a_closed_one(self):
        self.probes["path"]["ports"][0]["reach"] = "silent"
        self.assertNotIn("open all", self.expect("Network", "Fail", "look for a proxy"))

    def test_a_round_trip_that_was_not_measured_is_not_zero(self):
        del self.probes["path"]["udp"]["p50Us"]
        self.expect("Network", "Warning", "the round-trip time is unknown")

    def test_devices_are_not_free_on_nodes_that_report_nothing(self):
        self.expect("SpecialResources", "Pass", "all required devices")
        self.vmi["spec"]["domain"]["memory"]["hugepages"] = {"pageSize": "1Gi"}
        for name in ("w1", "w2"):
            del find(self.west, "Node", name)["status"]
        self.expect("SpecialResources", "Warning", "huge pages were not checked")

    def test_equal_image_tags_are_not_equal_versions(self):
        for cluster in (self.east, self.west):
            find(cluster, "KubeVirt")["status"]["observedKubeVirtVersion"] = "latest"
        self.expect("VersionAndConfig", "Warning", "does not show that they run the same KubeVirt")

    def test_no_copy_time_without_the_memory(self):
        del self.vmi["spec"]["domain"]["memory"]
        self.expect("VersionAndConfig", "Warning", "does not specify its memory")

    def test_only_a_running_backup_and_utility_volumes_warn(self):
        backup = {"backupName": "nightly", "completed": True}
        self.vmi["status"]["changedBlockTracking"] = {"backupStatus": backup}
        self.expect("VMState", "Pass", "can be migrated")
        backup["completed"] = False
        self.vmi["spec"]["utilityVolumes"] = [{"name": "target", "claimName": "target"}]
        self.assertIn("within 150 s", self.expect("VMState", "Warning", "a backup of the VM is running"))

    def test_an_unknown_condition_is_not_migratable_or_the_opposite(self):
        self.vmi["status"]["conditions"] = [{"type": "LiveMigratable", "status": "Unknown"}]
        self.expect("VMState", "Warning", "no LiveMigratable condition")

    def test_junit_is_xml_whatever_a_name_contains(self):
        for mark in ("\x1b", "\x00", "\ufffe", "\uffff", "]]>", '<&"'):
            self.vmi["spec"]["volumes"][2]["secret"]["secretName"] = f"odd{mark}name"
            report = ElementTree.fromstring(self.scoutctl(*self.words(), "-o", "junit").stdout)
            self.assertRegex("".join(report.itertext()), "Secret shop/odd.+name")


if __name__ == "__main__":
    unittest.main()
