# SPDX-License-Identifier: Apache-2.0
"""The state of any volume migration, and the claims that scoutctl's moves leave behind."""

import copy
import functools
import json
import unittest

from check_test import HealthyCluster
from cluster_builder import DAY, ago, end_pod, name_of, set_condition, uid_of
from contract import violations
from guard_test import claim_volume
from harness import AnswerTest, without
from static_disks import add_class, add_free_volume, add_local_vm

OLD, NEW = "db-root", "db-new"
EVENTS = {
    "began": ("Migrating", "VirtualMachineInstance is migrating."),
    "failed": ("Migrated", "VirtualMachineInstance migration uid 1 failed. reason:domain is not running"),
    "moved": ("Migrated", "The VirtualMachineInstance migrated to node n2."),
    "ended": ("Stopped", "The VirtualMachineInstance was shut down."),
    **{each: ("Migrated", f"not migratable; cannot migrate VMI: PVC {each} is not shared") for each in (OLD, NEW)},
}


class Move(HealthyCluster):
    """The VM db, with the claims that the VM, the VMI and the launcher name. The new claim is 20 minutes old."""

    def __init__(self, vm, vmi, pod, access="ReadWriteOnce"):
        super().__init__()
        self.vmi = self.vm("db", "n1", access=access)
        self.db, self.pod_of_db = self.get("VirtualMachine", "db"), self.launcher(self.vmi)
        self.disk(NEW, access, "Block")
        self.old, self.new = (self.get("PersistentVolumeClaim", each) for each in (OLD, NEW))
        self.new["metadata"]["creationTimestamp"] = ago(1200)
        self.db["spec"] |= {"updateVolumesStrategy": "Migration", "runStrategy": "Always"}
        self.db["spec"]["template"]["spec"] = copy.deepcopy(self.vmi["spec"])
        for each, claim in ((self.db["spec"]["template"], vm), (self.vmi, vmi), (self.pod_of_db, pod)):
            each["spec"]["volumes"] = [claim_volume(claim)]

    def recorded(self):
        moved = [{"volumeName": "root", "sourcePVCInfo": {"claimName": OLD}, "destinationPVCInfo": {"claimName": NEW}}]
        self.db["status"]["volumeUpdateState"] = {"volumeMigrationState": {"migratedVolumes": moved}}
        return self

    def accepted(self, age=1000):
        self.vmi["status"] |= self.recorded().db["status"]["volumeUpdateState"]["volumeMigrationState"]
        for each in (self.db, self.vmi):
            set_condition(each, "VolumesChange", True, age)
        return self

    def restarted_after(self, *events):
        self.vmi["metadata"]["creationTimestamp"] = ago(300)
        for i, each in enumerate((*events, "ended")):
            self.event(self.vmi, *EVENTS[each], 1000 - 30 * i, "virt-handler")["involvedObject"]["uid"] = "earlier"
        return self

    def stopped(self):
        self.objects = [each for each in self.objects if each not in (self.vmi, self.pod_of_db)]
        self.db["spec"]["runStrategy"] = "Halted"
        self.db["status"] |= {"printableStatus": "Stopped", "created": False, "ready": False}
        set_condition(self.db, "Ready", False, 300, reason="VMINotExists")
        return self

    def driven(self, age, **fields):
        holder = {"id": "a", "host": "desk", "machine": "m", "pid": 1, "renewed": ago(age)}
        record = {"version": 1, "phase": "copying", "id": "a", "vmUid": uid_of(self.db), "vmiUid": uid_of(self.vmi)}
        record |= {"disks": [{"volume": "root", "oldClaim": OLD, "newClaim": NEW, "oldVolume": "{}"}]}
        record |= {"runStrategy": "Always", "holder": holder, **fields}
        self.db["metadata"]["annotations"] = {"virt-scout.io/disk-move": json.dumps(record)}
        self.db["spec"]["runStrategy"] = "Manual"
        return self

    def labelled(self, claim=OLD, role="old"):
        metadata = self.get("PersistentVolumeClaim", claim)["metadata"]
        metadata["labels"] = {"virt-scout.io/disk": role}
        metadata["annotations"] |= {"virt-scout.io/disk-of": "db", "virt-scout.io/disk-volume": "root"}
        return self


class DiskTest(AnswerTest):
    def ask(self, move, command):
        return self.answer(*command.split(), "--from", self.dump(move.objects))

    def findings(self, move):
        return [each for each in self.ask(move, "check")["findings"] if each["cause"].startswith("disk-")]

    def expect(self, move, code, state, good, certain=True):
        """Returns the actions of the finding that change something."""
        answer = self.ask(move, "why prod/db")
        disks = answer["disks"]
        claim = disks["claims"][0]["good"] if disks["claims"] else None
        self.assertEqual((disks["state"], claim, disks["certain"]), (state, good, certain))
        self.assertEqual(violations("why", answer), [])
        found = self.findings(move)[0]
        self.assertEqual((found["code"], found["cause"]), (code, state))
        stuck = [row["cause"] for row in self.ask(move, "stuck -A")]
        self.assertEqual(stuck, [state] if found["severity"] == "error" else [])
        actions = [each for each in found["actions"] if each["type"] != "manual"]
        self.assertTrue(certain or not actions, actions)
        return actions

    def apply(self, move, actions):
        (action,) = actions
        for step in patch_of(action):
            *path, key = step["path"].split("/")[1:]
            place = move.db
            for each in path:
                place = place[int(each) if each.isdigit() else each]
            if step["op"] == "test":
                self.assertEqual(place[key], step["value"])
            place[key] = step["value"]


def patch_of(action):
    return json.loads(action["patch"])


class WrongClaimTest(DiskTest):
    def test_a_guest_on_a_half_copied_disk_stops_before_the_good_claim_is_named(self):
        for access in ("ReadWriteOnce", "ReadWriteMany"):
            move = Move(NEW, NEW, NEW, access).recorded().restarted_after("began", "failed")
            self.expect(move, "wrong-disk", "disk-half-copied", OLD, certain=access == "ReadWriteOnce")
        move = Move(NEW, NEW, NEW).recorded().restarted_after(OLD, "began", "failed")
        (stop,) = self.expect(move, "wrong-disk", "disk-half-copied", OLD)
        self.assertEqual(patch_of(stop), {"spec": {"running": None, "runStrategy": "Halted"}})
        self.apply(move, self.expect(move.stopped(), "wrong-disk", "disk-half-copied", OLD))
        self.assertEqual(self.findings(move), [])

    def test_the_good_claim_stays_good_when_it_is_named_too_early(self):
        move = Move(OLD, NEW, NEW).restarted_after(OLD, "began", "failed")
        self.expect(move, "wrong-disk", "disk-half-copied", OLD, certain=False)

    def test_a_vm_must_restart_from_its_good_claim_to_survive_its_node(self):
        for name, (move, causes) in {
            "staged": (Move(NEW, OLD, OLD), ["wrong-claim"]),
            "copying": (Move(NEW, NEW, OLD).accepted(), ["wrong-claim"]),
            "split": (Move(OLD, OLD, NEW), ["wrong-claim"]),
            "finished": (Move(NEW, NEW, NEW).recorded(), []),
            "just finished": (Move(NEW, NEW, NEW).accepted(), []),
            "going back": (Move(OLD, NEW, OLD).accepted(), []),
            "cancelled": (Move(OLD, OLD, OLD).accepted(), []),
            "repaired split": (Move(NEW, OLD, NEW), []),
        }.items():
            with self.subTest(name):
                self.assertEqual([each["cause"] for each in self.ask(move, "drain-plan --fail n1")["blockers"]], causes)
                self.assertNotIn("wrong-claim", [each["cause"] for each in self.ask(move, "check")["findings"]])

    def test_harmless_restarts(self):
        shared = Move(NEW, NEW, NEW, "ReadWriteMany").recorded()
        for name, move in {
            "finished": Move(NEW, NEW, NEW).recorded().restarted_after(OLD, "began", "moved", NEW),
            "second attempt": Move(NEW, NEW, NEW).recorded().restarted_after("began", "failed", "began", "moved"),
            "dropped Event": Move(NEW, NEW, NEW).recorded().restarted_after(OLD, "began", NEW),
            "later failure": shared.restarted_after(OLD, "began", "moved", "began", "failed"),
            "cancelled": Move(OLD, OLD, OLD).restarted_after(OLD, "began", "failed", OLD),
            "there and back": Move(OLD, OLD, OLD).restarted_after(OLD, "began", "moved", "began", "moved", OLD),
            "repaired": Move(OLD, OLD, OLD).restarted_after(NEW),
        }.items():
            with self.subTest(name):
                self.assertEqual(self.findings(move), [])

    def test_expired_events_prove_nothing(self):
        move = Move(NEW, NEW, NEW).recorded()
        self.assertEqual(self.findings(move), [], "the guest is older than the claim")
        move.restarted_after().new["metadata"]["creationTimestamp"] = ago(7200)
        self.expect(move, "old-claim", "disk-unverified", OLD, certain=False)

    def test_a_restart_while_the_move_waited(self):
        move = Move(NEW, NEW, NEW).recorded().restarted_after()
        self.expect(move, "wrong-disk", "disk-not-copied", OLD, certain=False)

    def test_a_rejected_change_before_and_after_a_restart(self):
        move = Move(NEW, OLD, OLD)
        self.apply(move, self.expect(move, "wrong-disk", "disk-rejected", OLD))
        self.assertEqual(self.findings(move), [])
        move = Move(NEW, NEW, NEW).restarted_after(OLD)
        self.expect(move, "wrong-disk", "disk-not-copied", OLD, certain=False)
        move.new["spec"]["dataSource"] = {"kind": "VolumeSnapshot", "name": "backup"}
        self.assertEqual(self.findings(move), [])

    def test_a_cut_off_copy_before_and_after_its_strategy_is_removed(self):
        move = Move(NEW, NEW, OLD).accepted().stopped()
        self.expect(move, "wrong-disk", "disk-copy-cut-off", OLD, certain=False)
        move.restarted_after("began", "failed")
        self.apply(move, self.expect(move, "wrong-disk", "disk-copy-cut-off", OLD))
        self.assertEqual((self.findings(move), move.db["spec"]["updateVolumesStrategy"]), ([], "Migration"))
        move = Move(NEW, NEW, NEW).restarted_after(OLD, "began")
        del move.db["spec"]["updateVolumesStrategy"]
        self.expect(move, "wrong-disk", "disk-half-copied", OLD, certain=False)

    def test_a_guest_that_ended_at_the_switch(self):
        move = Move(NEW, NEW, OLD).accepted().restarted_after(OLD, "began", "moved").stopped()
        self.expect(move, "wrong-disk", "disk-copy-cut-off", OLD, certain=False)

    def test_the_condition_that_an_ended_vmi_leaves(self):
        for named, label, state in ((NEW, OLD, None), (OLD, NEW, None), (NEW, None, "disk-copy-cut-off")):
            move = Move(named, NEW, OLD).accepted()
            del move.db["status"]["volumeUpdateState"], move.db["spec"]["updateVolumesStrategy"]
            move.vmi["status"]["phase"] = "Failed"
            if label:
                move.labelled(label)
            for answer in (self.ask(move, "why prod/db"), self.ask(move.stopped(), "why prod/db")):
                self.assertEqual((answer["disks"] or {}).get("state"), state)

    def test_a_split_is_repaired_without_a_copy(self):
        move = Move(OLD, OLD, NEW, "ReadWriteMany")
        self.assertEqual(self.ask(move, "protection prod/db")["vms"][0]["verdict"], "not-migratable")
        self.apply(move, self.expect(move, "wrong-disk", "disk-split", NEW))
        self.assertEqual(move.db["spec"]["updateVolumesStrategy"], "Replacement")
        self.assertEqual([each["type"] for each in self.expect(move, "wrong-disk", "disk-split", None)], ["restart"])

    def test_an_ignored_revert_before_and_after_the_copy(self):
        move = Move(OLD, NEW, OLD).accepted()
        set_condition(move.db, "RestartRequired", True, 600)
        self.assertEqual(self.expect(move, "wrong-disk", "disk-reverted", None), [])
        move = Move(OLD, NEW, NEW)
        move.vmi["status"]["migrationState"] = {"migrationUid": "1", "completed": True}
        self.apply(move, self.expect(move, "wrong-disk", "disk-reverted", NEW))
        self.assertEqual(self.findings(move), [])

    def test_a_restart_from_the_claim_that_the_guest_had_left(self):
        for last, good in ((OLD, None), (NEW, NEW)):
            move = Move(OLD, OLD, OLD).restarted_after(OLD, "began", "moved", last)
            self.expect(move, "wrong-disk", "disk-stale", good, certain=False)
        self.expect(Move(OLD, OLD, OLD).labelled(), "wrong-disk", "disk-stale", None, certain=False)


class PendingMoveTest(DiskTest):
    def test_a_move_that_waits(self):
        self.assertEqual(self.findings(Move(NEW, NEW, OLD).accepted(age=30)), [])
        hold, migrate = self.expect(Move(NEW, NEW, OLD).accepted(), "vm-stuck", "disk-copy-waits", OLD)
        self.assertEqual((patch_of(hold)["spec"]["runStrategy"], migrate["type"]), ("Manual", "migrate"))

    def test_a_failed_copy_is_not_simply_repeated(self):
        move = Move(NEW, NEW, OLD).accepted()
        move.fail_in_libvirt(move.migration(move.vmi, "first", 600), "n2", "no such file", 600)
        self.assertEqual([each["type"] for each in self.findings(move)[0]["actions"]], ["inspect"])

    def test_a_guest_that_dies_before_the_record_expires(self):
        (found,) = self.findings(Move(NEW, NEW, OLD).accepted().stopped().driven(5))
        self.assertEqual(found["cause"], "disk-copy-cut-off")
        self.assertEqual(found["commands"], ["scoutctl migrate prod/db --move-disks"])

    def test_a_claim_that_is_too_small(self):
        move = Move(NEW, NEW, OLD).accepted()
        move.new["status"]["capacity"] = {"storage": "39Gi"}
        self.assertEqual(len(self.expect(move, "vm-stuck", "disk-too-small", OLD)), 1)
        self.scoutctl("where", "prod/db", "--from", self.dump(move.objects), exit_code=1)
        self.assertEqual(self.ask(move, "protection prod/db")["vms"][0]["verdict"], "not-migratable")
        move.migration(move.vmi, "again", 1)
        self.assertEqual(self.expect(move, "vm-stuck", "disk-too-small", OLD), [])

    def test_a_claim_that_does_not_exist(self):
        move = Move("absent", OLD, OLD)
        set_condition(move.vmi, "VolumesChange", False, 5, message="One of the destination volumes doesn't exist")
        self.expect(move, "vm-stuck", "disk-claim-missing", OLD)

    def test_a_volume_on_the_own_node(self):
        for node, state in (("n1", "disk-own-node"), ("n2", "disk-copy-waits")):
            move = Move(NEW, NEW, OLD).accepted()
            term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
            volume = move.get("PersistentVolume", f"pvc-{NEW}")
            volume["spec"]["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
            self.expect(move, "vm-stuck", state, OLD)

    def test_a_driven_move_is_no_error(self):
        # A ReadWriteOnce disk blocks a rolling drain, with or without a move.
        shared = functools.partial(Move, access="ReadWriteMany")
        fenced = shared(NEW, NEW, OLD).accepted()
        fenced.wait_for_a_node(fenced.migration(fenced.vmi, "scoutctl-fence-a", 20), "0/3 nodes are available", 20)
        for move in (shared(OLD, OLD, OLD), shared(NEW, OLD, OLD), shared(NEW, NEW, OLD).accepted(), fenced):
            found = self.ask(move.driven(5).labelled(NEW, "new"), "check")["findings"]
            self.assertEqual([each for each in found if each["severity"] == "error" or "disk" in each["cause"]], [])
            self.assertEqual(self.ask(move, "stuck -A"), [])

    def test_a_move_that_nobody_drives(self):
        for move in (Move(OLD, OLD, OLD), Move(NEW, NEW, OLD).accepted(), Move(NEW, NEW, OLD).accepted().stopped()):
            (found,) = self.findings(move.driven(120))
            self.assertEqual((found["severity"], found["cause"]), ("error", "disk-move-abandoned"))
            self.assertEqual(found["commands"], ["scoutctl migrate prod/db --move-disks"])

    def test_records_that_are_not_ours_to_read(self):
        self.assertEqual(self.findings(Move(OLD, OLD, OLD).driven(DAY, vmUid="the original")), [])
        (found,) = self.findings(Move(OLD, OLD, OLD).driven(5, version=2))
        self.assertEqual((found["severity"], found["commands"]), ("unknown", []))


class OldClaimTest(DiskTest):
    def commands(self, move):
        (found,) = [each for each in self.findings(move) if each["code"] == "old-claim"]
        return found["commands"]

    def test_the_command_deletes_the_claim_or_its_data_volume(self):
        move = Move(NEW, NEW, NEW).recorded().labelled().restarted_after()
        self.assertEqual(self.commands(move), [f"kubectl delete persistentvolumeclaim {OLD} -n prod"])
        move.old["metadata"]["ownerReferences"] = [{"kind": "DataVolume", "name": OLD}]
        self.assertEqual(self.commands(move), [f"kubectl delete datavolume {OLD} -n prod"])
        self.assertEqual(len(self.commands(Move(OLD, OLD, OLD).labelled(NEW, "unused"))), 1)

    def test_an_ended_launcher_would_keep_the_claim(self):
        move = Move(NEW, NEW, NEW).labelled()
        source = move.render(move.vmi, "first", 2 * DAY)
        source["spec"]["volumes"] = [claim_volume(OLD)]
        move.run(source, "n2", 2 * DAY)
        end_pod(source, 600)
        move.old["metadata"]["deletionTimestamp"] = ago(60)
        self.assertEqual([each.split()[3] for each in self.commands(move)], [name_of(source), OLD])

    def test_a_move_stays_verified_after_its_old_claim_is_deleted(self):
        move = Move(NEW, NEW, NEW).recorded().labelled(NEW).restarted_after("began")
        del move.new["metadata"]["labels"]
        move.objects.remove(move.old)
        self.assertIsNone(self.ask(move, "why prod/db")["disks"])

    def test_a_partial_copy_is_kept_if_nothing_else_is_left(self):
        move = Move(OLD, OLD, OLD).labelled(NEW, "unused").stopped()
        move.objects.remove(move.old)
        self.assertEqual(self.commands(move), [])

    def test_no_command_for_a_claim_that_may_be_needed(self):
        moves = {name: Move(NEW, NEW, NEW) for name in ("other VM", "no VM", "no pods", "no successor", "open")}
        moves["other VM"].web["spec"]["volumes"].append(claim_volume(OLD, "second"))
        moves["no VM"].stopped().objects.remove(moves["no VM"].db)
        moves["no pods"].objects = without(moves["no pods"].objects, "Pod")
        moves["no successor"].new["metadata"]["deletionTimestamp"] = ago(60)
        moves["open"].driven(5)
        moves |= {
            "named": Move(OLD, NEW, NEW),
            "mounted": Move(NEW, NEW, OLD),
            "stopped": Move(OLD, OLD, OLD).stopped(),
        }
        moves["cut off"] = Move(NEW, NEW, OLD).accepted().stopped()
        for name, move in moves.items():
            with self.subTest(name):
                self.assertEqual(self.commands(move.labelled()), [])
        self.assertEqual(self.commands(Move(OLD, OLD, OLD).labelled(NEW, "new")), [])


class LocalDiskTest(DiskTest):
    def test_the_command_needs_a_move_that_is_known_to_work(self):
        for node, lists, can in (("n2", 2, True), ("n1", 2, False), ("n2", 0, False)):
            cluster = HealthyCluster()
            add_class(cluster)
            add_free_volume(cluster, node)
            add_local_vm(cluster, "db", "n1")
            for kind in ("ResourceQuotaList", "LimitRangeList")[:lists]:
                cluster.objects.append({"apiVersion": "v1", "kind": kind, "items": []})
            (found,) = self.ask(cluster, "check --code drain-blocked --cause rwo-disk")["findings"]
            self.assertEqual("scoutctl migrate prod/db --move-disks" in found["commands"], can, found["fix"])

    def test_unpublished_capacity_needs_force(self):
        cluster = HealthyCluster()
        add_class(cluster)
        cluster.get("StorageClass", "local")["provisioner"] = cluster.driver
        add_local_vm(cluster, "db", "n1")
        lists = {"ResourceQuota": "v1", "LimitRange": "v1", "CSIStorageCapacity": "storage.k8s.io/v1"}
        cluster.objects += [{"apiVersion": group, "kind": f"{kind}List", "items": []} for kind, group in lists.items()]
        (found,) = self.ask(cluster, "check --code drain-blocked --cause rwo-disk")["findings"]
        self.assertIn("--force", found["fix"])


if __name__ == "__main__":
    unittest.main()
