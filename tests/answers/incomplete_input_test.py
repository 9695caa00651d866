# SPDX-License-Identifier: Apache-2.0
"""An answer names the objects that it lacks, and gives no all-clear without them."""

import copy
import json
import unittest

from harness import AnswerTest, find, load, without

VMI = "VirtualMachineInstance"
PLACEMENT = [
    ["where", "prod/app"],
    ["why-not", "prod/app", "n2"],
    ["where", "--all"],
    ["drain-plan", "n1"],
    ["migrate", "prod/app", "--dry-run"],
]
QUESTIONS = [*PLACEMENT, ["stuck"], ["why", "prod/app"], ["protection"], ["policy", "prod/app"]]
ALL_CLEAR = "Nothing is stuck|no VM runs|is gone"


class IncompleteInputTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.objects = load("complete/dump.yaml")

    def gaps(self, command, *paths, exit_code):
        """The (kind, cause) pairs in the JSON. The table must name the same gaps."""
        source = [word for path in paths for word in ("--from", path)]
        answer = self.answer(*command, *source, exit_code=exit_code)
        carrier = (answer or [{}])[-1] if isinstance(answer, list) else answer
        gaps = carrier.get("missing", [])
        table = self.scoutctl(*command, *source, exit_code=exit_code).stdout
        self.assertEqual(table.count("incomplete: "), len(gaps), table)
        if gaps:
            self.assertNotRegex(table + json.dumps(answer), ALL_CLEAR)
        return [(gap["kind"], gap["cause"]) for gap in gaps]

    def test_a_complete_dump_has_no_gaps(self):
        dump = self.dump(self.objects)
        for command in QUESTIONS:
            with self.subTest(command):
                self.assertEqual(self.gaps(command, dump, exit_code=0), [])

    def test_an_unreadable_vmi_leaves_every_question_open(self):
        find(self.objects, VMI)["status"]["conditions"] = 7
        dump = self.dump(self.objects)
        for command in QUESTIONS:
            with self.subTest(command):
                self.assertEqual(self.gaps(command, dump, exit_code=3), [(VMI, "unreadable")])

    def test_an_unreadable_file_could_hold_any_kind(self):
        broken = self.folder / "cut.json"
        broken.write_text('{"apiVersion": "v1", "kind": "List", "items": [{"kind": ')
        for command in QUESTIONS:
            with self.subTest(command):
                gaps = self.gaps(command, self.dump(self.objects), broken, exit_code=3)
                self.assertEqual(gaps, [(None, "unreadable")])

    def test_vmis_of_an_unknown_group_are_not_taken_for_absent(self):
        find(self.objects, VMI).update(apiVersion="virt.example/v1", kind="Vendor" + VMI)
        for command in QUESTIONS:
            with self.subTest(command):
                gaps = self.gaps(command, self.dump(self.objects), exit_code=3)
                self.assertEqual(gaps, [(VMI, "unknown-group")])

    def test_no_all_clear_without_vmis(self):
        dump = self.dump(without(without(self.objects, VMI), "Pod"))
        for command in (["stuck"], ["drain-plan", "n1"], ["protection"]):
            with self.subTest(command):
                self.assertIn((VMI, "missing"), self.gaps(command, dump, exit_code=3))

    def test_an_empty_typed_list_proves_that_there_are_no_vmis(self):
        empty = {"apiVersion": "kubevirt.io/v1", "kind": VMI + "List", "items": []}
        dump = self.dump([*without(without(self.objects, VMI), "Pod"), empty])
        self.assertIn("Nothing is stuck", self.scoutctl("stuck", "--from", dump, exit_code=0).stdout)

    def test_a_launcher_without_its_vmi_matters_for_its_own_node_only(self):
        pod = copy.deepcopy(find(self.objects, "Pod"))
        pod["metadata"].update(namespace="other", uid="other-pod")
        pod["metadata"]["labels"]["kubevirt.io/created-by"] = "other-vmi"
        pod["spec"]["nodeName"] = "n2"
        dump = self.dump([*self.objects, pod])
        self.assertEqual(self.gaps(["drain-plan", "n2"], dump, exit_code=3), [(VMI, "missing")])
        self.assertEqual(self.gaps(["stuck"], dump, exit_code=3), [(VMI, "missing")])
        self.assertEqual(self.gaps(["drain-plan", "n1"], dump, exit_code=0), [])
        self.assertEqual(self.gaps(["where", "prod/app"], dump, exit_code=0), [])

    def test_can_needs_all_that_could_refuse_the_target_pod(self):
        for kind in ("Pod", "KubeVirt", "PersistentVolumeClaim", "PersistentVolume"):
            for command in PLACEMENT:
                with self.subTest(kind=kind, command=command):
                    dump = self.dump(without(self.objects, kind))
                    self.assertEqual(self.gaps(command, dump, exit_code=3), [(kind, "missing")])

    def test_cannot_stands_without_pods_but_not_without_a_node(self):
        find(self.objects, "Node", "n2")["spec"]["unschedulable"] = True
        self.assertEqual(self.gaps(["where", "prod/app"], self.dump(without(self.objects, "Pod")), exit_code=1), [])
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n3", "labels": 7}}
        dump = self.dump([*self.objects, node])
        self.assertEqual(self.gaps(["where", "prod/app"], dump, exit_code=3), [("Node", "unreadable")])
        self.assertEqual(self.gaps(["why-not", "prod/app", "n2"], dump, exit_code=1), [])

    def test_a_migrating_vmi_needs_its_migration(self):
        find(self.objects, VMI)["status"]["migrationState"] = {"migrationUid": "m", "targetNode": "n2"}
        self.assertEqual(self.gaps(["stuck"], self.dump(self.objects), exit_code=3), [(VMI + "Migration", "missing")])

    def test_a_target_pod_needs_its_migration(self):
        pod = copy.deepcopy(find(self.objects, "Pod"))
        pod["metadata"].update(name="virt-launcher-app-target", uid="target")
        pod["metadata"]["labels"]["kubevirt.io/migrationJobUID"] = "m"
        del pod["spec"]["nodeName"]
        pod["status"] = {"phase": "Pending"}
        dump = self.dump([*self.objects, pod])
        for command in (["stuck"], ["why", "prod/app"], ["where", "prod/app"], ["drain-plan", "n1"]):
            self.assertEqual(self.gaps(command, dump, exit_code=3), [(VMI + "Migration", "missing")])

    def test_an_unfinished_migration_needs_its_vmi(self):
        migration = {
            "apiVersion": "kubevirt.io/v1",
            "kind": VMI + "Migration",
            "metadata": {"name": "m", "namespace": "prod", "uid": "m"},
            "spec": {"vmiName": "other"},
            "status": {"phase": "Running"},
        }
        dump = self.dump([*self.objects, migration])
        self.assertEqual(self.gaps(["why", "vmim/m"], dump, exit_code=3), [(VMI, "missing")])
        self.assertEqual(self.gaps(["why", "prod/app"], dump, exit_code=0), [])

    def test_an_unreadable_object_of_an_unneeded_kind_is_no_gap(self):
        quota = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q"}, "status": 7}
        dump = self.dump([*self.objects, quota])
        self.assertEqual(self.gaps(["policy", "prod/app"], dump, exit_code=0), [])
        self.assertEqual(self.gaps(["where", "prod/app"], dump, exit_code=3), [("ResourceQuota", "unreadable")])

    def test_a_listing_names_its_gaps_and_still_exits_with_0(self):
        dump = self.dump(without(self.objects, VMI))
        self.assertEqual(self.gaps(["guests"], dump, exit_code=0), [(VMI, "missing")])

    def test_pasted_objects_without_nodes_get_the_answers_that_they_allow(self):
        dump = self.dump(without(self.objects, "Node"))
        self.assertIn("prod/app", self.scoutctl("guests", "--from", dump, exit_code=0).stdout)
        for command in (["protection"], ["policy", "prod/app"], ["why", "prod/app"]):
            self.assertEqual(self.gaps(command, dump, exit_code=0), [])
        for command in (["where", "prod/app"], ["stuck"], ["migrate", "prod/app", "--dry-run"]):
            self.assertEqual(self.gaps(command, dump, exit_code=3), [("Node", "missing")])

    def test_a_pasted_vmi_that_is_not_migratable_can_go_nowhere(self):
        vmi = find(self.objects, VMI)
        vmi["status"]["conditions"] = [{"type": "LiveMigratable", "status": "False", "reason": "DisksNotLiveMigratable"}]
        for command in (["where", "prod/app"], ["migrate", "prod/app", "--dry-run"]):
            run = self.scoutctl(*command, "--from", self.dump([vmi]), exit_code=1)
            self.assertIn("DisksNotLiveMigratable", run.stdout)


if __name__ == "__main__":
    unittest.main()
