# SPDX-License-Identifier: Apache-2.0
"""The plans of `drain` and `drain-plan` with disk copies. tests/drain simulates the runs."""

import json
import os
import unittest
from pathlib import Path

from cluster_builder import DAY, Cluster, set_condition, set_phase, uid_of
from harness import AnswerTest, without

DATA = os.environ.get("SCOUT_TEST_DATA", "")
HOSTNAME = "kubernetes.io/hostname"
GIB = 1 << 30
LISTS = {"ResourceQuota": "v1", "LimitRange": "v1", "PodDisruptionBudget": "policy/v1"}
LISTS |= {"CSIStorageCapacity": "storage.k8s.io/v1"}


def entries(plan):
    """Of the plan of either command."""
    return [vm for step in plan["steps"] for vm in step.get("vms", step.get("migrations"))]


def copies(plan):
    copying = [vm for vm in entries(plan) if vm["diskBytes"]]
    return [(vm["vmi"].removeprefix("prod/"), vm["target"], vm["diskBytes"] // GIB) for vm in copying]


def refusals(plan):
    return [(vm["cause"], vm["diskIssue"]) for vm in entries(plan) if vm["action"] == "unmovable"]


def on_node(node):
    term = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": [node]}]}
    return {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}


class DiskPlanTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster("v1.9.0")
        self.cluster.nodes("n1", "n2", "n3")
        self.lists = dict(LISTS)
        self.capacity(n1=500, n2=500, n3=500)
        for name, provisioner in (("local", "lvm.example.com"), ("nfs", "kubernetes.io/no-provisioner")):
            storage = {"provisioner": provisioner, "volumeBindingMode": "WaitForFirstConsumer"}
            self.cluster.add("storage.k8s.io/v1", "StorageClass", name, None, **storage)

    def vm(self, name, node, gib=40):
        vmi = self.cluster.vm(name, node, access="ReadWriteOnce")
        set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable")
        self.localise(f"{name}-root", node, gib)
        return vmi

    def localise(self, name, node, gib):
        claim = self.cluster.get("PersistentVolumeClaim", name)
        claim["spec"]["storageClassName"] = "local"
        claim["status"]["capacity"]["storage"] = f"{gib}Gi"  # The builder's sizes are one object.
        self.cluster.get("PersistentVolume", f"pvc-{name}")["spec"] |= on_node(node) | {"storageClassName": "local"}

    def capacity(self, **gib):
        self.cluster.objects = without(self.cluster.objects, "CSIStorageCapacity")
        for node, size in gib.items():
            body = {"storageClassName": "local", "capacity": f"{size}Gi"}
            body["nodeTopology"] = {"matchLabels": {HOSTNAME: node}}
            self.cluster.add("storage.k8s.io/v1", "CSIStorageCapacity", node, **body)

    def accept_copy(self, vmi, node):
        """KubeVirt has accepted a volume migration, and waits for a migration."""
        old, new = vmi["status"]["volumeStatus"][0], self.cluster.disk("copy", "ReadWriteOnce", "Block")
        self.localise("copy", node, 40)
        vmi["spec"]["volumes"] = [{"name": "root", "persistentVolumeClaim": {"claimName": "copy"}}]
        infos = {
            "sourcePVCInfo": old["persistentVolumeClaimInfo"],
            "destinationPVCInfo": new["persistentVolumeClaimInfo"],
        }
        vmi["status"] |= {"volumeStatus": [new], "migratedVolumes": [{"volumeName": "root"} | infos]}
        for condition in ("LiveMigratable", "VolumesChange"):
            set_condition(vmi, condition, True, 60)

    def open_move(self):
        vmi = self.vm("db", "n1")
        self.accept_copy(vmi, "n2")
        vm = self.cluster.get("VirtualMachine", "db")
        record = {"version": 1, "phase": "copying", "id": "1", "vmUid": uid_of(vm), "vmiUid": uid_of(vmi)}
        record |= {"source": "n1", "target": "n2", "drained": "n1", "runStrategy": "Always"}
        record["disks"] = [{"volume": "root", "oldClaim": "db-root", "newClaim": "copy"}]
        vm["metadata"]["annotations"] = {"virt-scout.io/disk-move": json.dumps(record)}
        vm["spec"]["runStrategy"] = "Manual"

    def source(self):
        self.dump(self.cluster.objects)
        for kind, version in self.lists.items():
            (self.folder / f"{kind}.json").write_text(
                json.dumps({"apiVersion": version, "kind": f"{kind}List", "items": []})
            )
        return "--from", self.folder

    def drain(self, words, exit_code=0):
        return self.answer("drain", *words.split(), "--dry-run", *self.source(), exit_code=exit_code)

    def rehearse(self, words, exit_code=0):
        return self.answer("drain-plan", *words.split(), "--fail-on=error", *self.source(), exit_code=exit_code)

    def test_only_the_flag_copies_a_disk(self):
        self.vm("db", "n1")
        self.cluster.vm("web", "n1")
        self.capacity(n2=39, n3=40)
        self.assertEqual(refusals(self.drain("n1", 1)), [("rwo-disk", "")])
        self.assertEqual(self.rehearse("n1", 1)["blockers"][0]["cause"], "rwo-disk")
        plan = self.drain("n1 --move-disks")
        self.assertEqual((copies(plan), plan["diskBytes"], plan["migrations"]), ([("db", "n3", 40)], 40 * GIB, 2))
        self.assertEqual([vm["movesDisks"] for vm in entries(plan)], [True, False])
        db = self.rehearse("n1 --move-disks")["vms"][0]
        self.assertEqual((db["verdict"], db["target"], db["candidates"], db["diskBytes"]), ("can", "n3", 1, 40 * GIB))
        for words in ("drain n1 --dry-run", "drain-plan n1", "drain-plan n1 n2"):
            self.assertIn("40.0 GiB", self.scoutctl(*words.split(), "--move-disks", *self.source()).stdout)

    def test_a_vm_does_not_survive_its_node_during_a_copy(self):
        self.accept_copy(self.vm("db", "n1"), "n2")
        self.cluster.vm("web", "n1")
        answer = self.rehearse("--fail n1", 1)
        self.assertEqual([(vm["vmi"], vm["cause"]) for vm in answer["blockers"]], [("prod/db", "wrong-claim")])
        self.assertEqual([vm["vmi"] for vm in answer["steps"][0]["restarts"]], ["prod/web"])

    def test_the_vm_of_an_open_move_stays_down_with_its_node(self):
        self.open_move()
        answer = self.rehearse("--fail n1")
        self.assertEqual((answer["blockers"], answer["steps"][0]["stayDown"]), ([], ["prod/db"]))

    def test_no_eviction_strategy_frees_a_vm_that_drain_cannot_move(self):
        vmis = [self.cluster.vm(name, "n1") for name in ("gpu-1", "gpu-2")]
        for vmi in vmis:
            set_condition(vmi, "LiveMigratable", False, 60, reason="HostDeviceNotLiveMigratable", message="PCI")
        for strategy in ("LiveMigrate", "LiveMigrateIfPossible", "None", "External"):
            for vmi in vmis:
                vmi["spec"]["evictionStrategy"] = strategy
            for nodes in ("n1", "n1 n2", "--all"):
                with self.subTest(strategy=strategy, nodes=nodes):
                    words = f"{nodes} --move-disks"
                    self.drain(words, 1)
                    self.assertEqual([each["cause"] for each in self.rehearse(words, 1)["blockers"]], ["host-device"] * 2)
                    text = self.scoutctl("drain-plan", *words.split(), *self.source()).stdout
                    self.assertNotIn("LiveMigrateIfPossible", text)

    def test_the_disks_lengthen_the_migration_and_its_timeout(self):
        # The memory alone would allow 750 s.
        self.cluster.kubevirt["spec"]["configuration"]["migrations"] = {"bandwidthPerMigration": "10Mi"}
        self.vm("db", "n1")
        plan = self.drain("n1 --move-disks")
        self.assertAlmostEqual(plan["seconds"], 44 * 1024 / 10, delta=20)
        self.assertEqual([each["code"] for each in plan["warnings"]], ["short-timeout"])
        self.assertEqual(self.rehearse("n1 --move-disks")["seconds"], plan["seconds"])

    def test_an_earlier_migration_without_disks_does_not_shorten_a_copy(self):
        vmi = self.vm("db", "n1")
        self.accept_copy(vmi, "n2")
        before = self.rehearse("n1")["seconds"]
        migration = self.cluster.migration(vmi, "earlier", 600)
        self.cluster.fail_in_libvirt(migration, "n1", "", 600)
        migration["status"]["migrationState"] |= {"failed": False, "sourceNode": "n3"}
        set_phase(migration, "Succeeded", 588)
        self.assertGreater(before, 60)
        self.assertAlmostEqual(self.rehearse("n1")["seconds"], before, delta=15)

    def test_each_copy_takes_capacity(self):
        self.vm("a", "n1", 30)
        self.vm("b", "n1", 40)
        self.capacity(n2=45, n3=35)
        self.assertCountEqual(copies(self.drain("n1 --move-disks")), [("a", "n3", 30), ("b", "n2", 40)])
        self.assertCountEqual([vm["target"] for vm in self.rehearse("n1 --move-disks")["vms"]], ["n2", "n3"])
        self.vm("c", "n1", 20)
        self.assertEqual(refusals(self.drain("n1 --move-disks", 1)), [("disk-move", "no-capacity")])
        self.assertEqual([each["cause"] for each in self.rehearse("n1 --move-disks", 1)["blockers"]], ["disk-move"])

    def test_each_copy_takes_quota(self):
        self.vm("a", "n1")
        self.vm("b", "n1")
        hard = {"hard": {"requests.storage": "150Gi"}}
        self.cluster.add(
            "v1", "ResourceQuota", "disks", spec=hard, status=hard | {"used": {"requests.storage": "80Gi"}}
        )
        plan = self.drain("n1 --move-disks", 1)
        self.assertEqual((len(copies(plan)), refusals(plan)), (1, [("disk-move", "quota")]))

    def test_an_old_claim_keeps_its_space(self):
        self.vm("a", "n1")
        self.vm("b", "n2")
        self.capacity(n1=10, n2=10, n3=40)
        self.assertEqual(refusals(self.drain("--all --move-disks", 1)), [("disk-move", "no-capacity")])

    def test_an_upgrade_copies_only_the_smallest_disks_twice(self):
        self.vm("a", "n1")
        self.vm("b", "n2")
        self.vm("c", "n3", 5)
        self.vm("d", "n3", 5)
        plan = self.drain("--all --move-disks")
        self.assertEqual((plan["steps"][0]["nodes"], plan["diskBytes"]), (["n3"], 100 * GIB))
        rehearsal = self.rehearse("--all --move-disks")
        self.assertEqual(sorted(name for name, _, _ in copies(rehearsal)), list("aabcd"))
        self.assertEqual(rehearsal["proposedOrder"]["diskBytes"], 100 * GIB)

    def test_a_shared_disk_is_not_copied_again(self):
        for node in ("n1", "n2", "n3"):
            self.vm(f"on-{node}", node)
            spec = {"accessModes": ["ReadWriteMany"], "storageClassName": "nfs", "capacity": {"storage": "50Gi"}}
            self.cluster.add("v1", "PersistentVolume", f"free-{node}", None, spec=spec, status={"phase": "Available"})
        for ask in (self.drain, self.rehearse):
            plan = ask("--all --move-disks --storage-class nfs")
            (again,) = [vm for vm in entries(plan) if vm["diskBytes"] is None]
            self.assertEqual(len(copies(plan)), 3)
            self.assertLess(again["seconds"] * 3, entries(plan)[0]["seconds"])

    def test_a_refused_move_gives_its_reason(self):
        vmi = self.vm("db", "n1")
        self.assertEqual(refusals(self.drain("n1 --move-disks --storage-class typo", 1)), [("disk-move", "no-class")])
        self.assertIn("typo", self.rehearse("n1 --move-disks --storage-class typo", 1)["blockers"][0]["reasons"][0])
        vmi["spec"]["domain"]["devices"]["disks"][0]["shareable"] = True
        self.assertEqual(refusals(self.drain("n1 --move-disks", 1)), [("disk-move", "shareable")])
        self.assertEqual(entries(self.drain("n1 --move-disks --stop-unmovable"))[0]["action"], "stop")

    def test_the_other_rules_still_hold(self):
        self.vm("db", "n1")
        self.capacity(n2=100, n3=10)
        self.cluster.cordon("n2", 60)
        self.assertEqual(copies(self.drain("n1 --move-disks", 1)), [])
        self.rehearse("n1 --move-disks", 1)

    def test_a_class_that_publishes_no_capacity_gives_an_uncertain_copy(self):
        self.vm("db", "n1")
        self.capacity()
        for ask in (self.drain, self.rehearse):
            self.assertEqual(copies(ask("n1 n2 --move-disks", 3)), [("db", "n3", 40)])

    def test_missing_input_is_unknown_and_begins_no_copy(self):
        self.vm("db", "n1")
        self.capacity()
        for kind in ("CSIStorageCapacity", "LimitRange"):
            del self.lists[kind]
            (self.folder / f"{kind}.json").unlink(missing_ok=True)
            self.assertEqual(refusals(self.drain("n1 --move-disks", 3)), [("disk-move", "missing-input")])
            self.assertEqual(self.rehearse("n1 --move-disks", 3)["vms"][0]["verdict"], "unknown")

    def test_the_copy_of_somebody_else_is_announced_and_gated(self):
        self.accept_copy(self.vm("db", "n1"), "n2")
        for words in ("n1", "n1 --move-disks"):
            plan = self.drain(words, 3)
            self.assertEqual((copies(plan), entries(plan)[0]["movesDisks"]), ([("db", "n2", 40)], False))
            self.assertEqual([(each["code"], each["effect"]) for each in plan["warnings"]], [("vm-data", "waits")])
        # Every node can attach the new claim, but only one at a time.
        del self.cluster.get("PersistentVolume", "pvc-copy")["spec"]["nodeAffinity"]
        self.assertEqual(len(entries(self.rehearse("--all", 1))), 1)

    def test_a_drain_continues_its_open_move_and_never_stops_that_vm(self):
        self.open_move()
        record = {"version": 1, "phase": "draining", "diskMoves": ["prod/db"]}
        self.cluster.get("Node", "n1")["metadata"]["annotations"]["virt-scout.io/drain"] = json.dumps(record)
        for words in ("n1", "n1 --move-disks --stop-unmovable"):
            plan = self.drain(words)
            self.assertEqual((copies(plan), entries(plan)[0]["action"]), ([("db", "n2", 40)], "wait"))
            self.assertEqual([each["code"] for each in plan["warnings"]], ["disk-move-open"])
        self.assertEqual({vm["action"] for vm in entries(self.drain("--all --stop-unmovable", None))}, {"wait"})

    def test_a_copy_that_outlasts_its_timeout_is_refused_even_with_post_copy(self):
        self.vm("db", "n1")
        for more in ({}, {"allowPostCopy": True, "allowWorkloadDisruption": True}, {"allowWorkloadDisruption": True}):
            self.cluster.kubevirt["spec"]["configuration"]["migrations"] = {"bandwidthPerMigration": "4Mi"} | more
            self.assertEqual(refusals(self.drain("n1 --move-disks", 1)), [("disk-move", "will-not-converge")])

    def test_a_move_that_the_node_does_not_record_only_holds_the_nodes_of_its_launchers(self):
        self.open_move()
        self.assertEqual(self.drain("n2")["warnings"], [])
        migration = self.cluster.migration(self.cluster.get("VirtualMachineInstance", "db"), "copy", 20)
        self.cluster.run(self.cluster.target_pod(migration, 20), "n2", 10)
        for node in ("n1", "n2"):
            self.assertEqual([each["code"] for each in self.drain(node, 3)["warnings"]], ["vm-data"])
        self.assertEqual(self.drain("n3")["warnings"], [])

    def test_flags_that_do_not_fit_together(self):
        for words in (
            "drain n1 --dry-run --storage-class nfs",
            "drain-plan n1 --storage-class nfs",
            "drain-plan --all --move-disks --surge 1",
            "drain-plan --fail n1 --move-disks",
        ):
            self.assertIn("--move-disks", self.scoutctl(*words.split(), *self.source(), exit_code=2).stderr)

    @unittest.skipUnless(DATA, "SCOUT_TEST_DATA is not set")
    def test_waiting_copies_of_a_real_cluster(self):
        dump = Path(DATA, "real-cluster-2", "disk-too-small.collect.json.gz")
        plan = self.answer("drain", "n1", "--dry-run", "--from", dump, exit_code=1)
        self.assertCountEqual(
            [(vm["vmi"], vm["cause"], bool(vm["diskBytes"])) for vm in entries(plan)],
            [("shop/db", "", True), ("shop/mail", "disk-too-small", False), ("shop/web", "", False)],
        )


if __name__ == "__main__":
    unittest.main()
