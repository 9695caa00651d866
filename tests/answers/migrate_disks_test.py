# SPDX-License-Identifier: Apache-2.0
"""`scoutctl migrate --move-disks --dry-run`. tests/e2e/disk_move_test.py carries moves out."""

import json
import unittest

from cluster_builder import Cluster, set_condition, uid_of
from contract import violations
from harness import AnswerTest
from histories import SECONDS_PER_GIB, add_attempt
from static_disks import add_class, add_free_volume, add_local_vm

SIZE = 40 << 30


def codes(answer):
    return [reason["code"] for reason in answer["reasons"]]


class DryRunTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.nodes("n1", "n2", "n3", "n4")
        add_class(self.cluster)
        for node in ("n1", "n2", "n3"):
            add_free_volume(self.cluster, node)
        self.vmi = add_local_vm(self.cluster, "db", "n1")
        self.vm = self.cluster.get("VirtualMachine", "db")
        self.lists = {"ResourceQuota": "v1", "LimitRange": "v1", "CSIStorageCapacity": "storage.k8s.io/v1"}

    def source(self):
        empty = [{"apiVersion": version, "kind": f"{kind}List", "items": []} for kind, version in self.lists.items()]
        return "--dry-run", "--from", self.dump(self.cluster.objects + empty)

    def migrate(self, words, exit_code=0):
        return self.answer("migrate", *words.split(), *self.source(), exit_code=exit_code)

    def move(self, words="", exit_code=0):
        return self.migrate(f"db --move-disks {words}", exit_code)

    def record(self, **fields):
        disk = {"volume": "root", "oldClaim": "db-root", "newClaim": "db-new",
                "manifest": json.dumps({"spec": {"storageClassName": "local"}})}
        record = {"version": 1, "phase": "holding", "id": "1", "vmUid": uid_of(self.vm), "vmiUid": uid_of(self.vmi),
                  "source": "n1", "target": "n3", "disks": [disk], "runStrategy": "Always"}
        self.vm["metadata"]["annotations"] = {"virt-scout.io/disk-move": json.dumps(record | fields)}

    def test_it_shows_the_disks_the_bytes_and_the_time(self):
        self.cluster.kubevirt["spec"]["configuration"]["migrations"] = {"bandwidthPerMigration": "64Mi"}
        answer = self.move()
        self.assertEqual((answer["candidates"], answer["target"], answer["bytes"]), (["n2", "n3"], "n2", SIZE))
        self.assertGreater(answer["seconds"], SIZE / (64 << 20))
        (disk,) = answer["disks"]
        self.assertEqual(violations("migrate-move-disks", answer), [])
        self.assertIn(disk.pop("newClaim"), self.scoutctl("migrate", "db", "--move-disks", *self.source()).stdout)
        self.assertEqual(disk.pop("persistentVolume"), "free-n2")
        self.assertEqual(disk, {"volume": "root", "claim": "db-root", "storageClass": "local", "volumeMode": "Block",
                                "accessMode": "ReadWriteOnce", "requestBytes": SIZE, "bytes": SIZE})

    def test_the_target_follows_the_request(self):
        for words in ("--to n3", "--where kubernetes.io/hostname!=n2"):
            self.assertEqual(self.move(words)["target"], "n3")
        for words, code in (("--to n1", "already-there"), ("--to n4", "no-volume"), ("--to n9", "node-absent"),
                            ("--where a=b", "no-node-matches"), ("--storage-class none", "no-class")):
            answer = self.move(f"{words} --force", 1)
            self.assertEqual((answer["verdict"], codes(answer), answer["target"]), ("refused", [code], None))
            self.assertNotIn("force", answer["noteCodes"])

    def test_a_node_needs_both_storage_and_room_for_the_vm(self):
        self.cluster.cordon("n2", 60)
        self.assertEqual(self.move()["candidates"], ["n3"])
        self.cluster.get("Node", "n3")["status"]["allocatable"]["memory"] = "1Gi"
        answer = self.move("", 1)
        self.assertEqual(len(answer["reasons"]), 3)
        self.assertIsNone(answer["disks"][0]["newClaim"])

    def test_a_node_without_a_hostname_of_its_own_is_no_target(self):
        self.cluster.get("Node", "n4")["metadata"]["labels"]["kubernetes.io/hostname"] = "n2"
        self.assertEqual(self.move()["candidates"], ["n3"])
        self.assertEqual(codes(self.move("--to n2", 1)), ["hostname"])

    def test_a_shared_class_reaches_every_node(self):
        self.cluster.vm("web", "n2")
        unseen = self.move("--storage-class shared", 3)
        self.assertEqual(codes(unseen), ["capacity-not-published"])
        self.assertIn("force", unseen["noteCodes"])
        self.cluster.add("storage.k8s.io/v1", "CSIStorageCapacity", "pool", storageClassName="shared", capacity="1Ti",
                         nodeTopology={})
        answer = self.move("--storage-class shared")
        self.assertEqual(answer["candidates"], ["n2", "n3", "n4"])
        self.assertEqual(answer["disks"][0]["accessMode"], "ReadWriteMany")
        offered = self.scoutctl("__complete", "", "migrate", *self.source(), "--storage-class").stdout
        self.assertEqual(offered.split(), ["local", "shared"])

    def test_the_time_follows_the_speed_that_libvirt_measured(self):
        self.cluster.kubevirt["spec"]["configuration"]["migrations"] = {"completionTimeoutPerGiB": SECONDS_PER_GIB}
        past = add_attempt(self.cluster, self.cluster.get("VirtualMachineInstance", "db"), "slow", 600)
        stats = f'{{"durationMs": 140000, "diskBytes": {140 * (32 << 20)}}}'
        past["metadata"]["annotations"] = {"virt-scout.io/migration-stats": stats}
        self.assertAlmostEqual(self.move()["seconds"], SIZE / (32 << 20), delta=30)

    def test_a_copy_that_outlasts_the_timeout_needs_force(self):
        for may_pause in (False, True):
            settings = {"bandwidthPerMigration": "64Mi", "allowWorkloadDisruption": may_pause}
            self.cluster.kubevirt["spec"]["configuration"]["migrations"] = settings
            self.move()
            settings["completionTimeoutPerGiB"] = 10  # a GiB takes 16 s
            answer = self.move("", 3)
            self.assertEqual(codes(answer), ["will-not-converge"])
            self.assertIn("force", answer["noteCodes"])

    def test_kubevirts_own_migration_may_ignore_the_target(self):
        self.assertNotIn("target-not-binding", self.move("--to n3")["noteCodes"])
        self.cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}
        self.assertIn("target-not-binding", self.move("--to n3")["noteCodes"])

    def test_a_bare_name_must_be_unique(self):
        self.record()
        self.vmi["metadata"]["namespace"] = "other"
        self.scoutctl("migrate", "db", "--move-disks", *self.source(), exit_code=2)
        self.assertEqual(self.migrate("prod/db --move-disks")["openPhase"], "holding")

    def test_a_refusal_outranks_missing_input(self):
        del self.lists["ResourceQuota"]
        answer = self.move("--force", 3)
        self.assertEqual((codes(answer), answer["candidates"], answer["bytes"]), (["missing-input"], [], SIZE))
        set_condition(self.vm, "RestartRequired", True, 60)
        self.assertEqual(codes(self.move("", 1))[0], "restart-required")

    def test_a_vm_with_shared_disks_migrates_as_usual(self):
        self.cluster.vm("web", "n2")
        self.assertIn("no-local-disks", self.migrate("web --move-disks")["noteCodes"])
        self.assertEqual(codes(self.migrate("web --move-disks --storage-class local", 1)), ["no-local-disks"])

    def test_without_the_flag_the_refusal_points_to_it(self):
        answer = self.migrate("db", 1)
        self.assertIn("move-disks", answer["noteCodes"])
        self.assertNotIn("disks", answer)

    def test_a_migration_that_would_copy_disks_says_so(self):
        new = self.cluster.disk("db-new", "ReadWriteMany", "Block")
        old, self.vmi["status"]["volumeStatus"] = self.vmi["status"]["volumeStatus"][0], [new]
        self.vmi["spec"]["volumes"] = [{"name": "root", "persistentVolumeClaim": {"claimName": "db-new"}}]
        self.vm["spec"]["updateVolumesStrategy"] = "Migration"
        self.vmi["status"]["migratedVolumes"] = [{"volumeName": "root",
                                                  "sourcePVCInfo": old["persistentVolumeClaimInfo"],
                                                  "destinationPVCInfo": new["persistentVolumeClaimInfo"]}]
        for item, kind in ((self.vmi, "LiveMigratable"), (self.vmi, "VolumesChange"), (self.vm, "VolumesChange")):
            set_condition(item, kind, True, 60)
        self.assertIn("copies-disk", self.migrate("db")["noteCodes"])
        self.assertIn("disks-unsettled", codes(self.move("", 1)))

    def test_an_open_move_is_continued_as_it_began(self):
        self.record()
        self.assertIn("disk-change", codes(self.migrate("db", 1)))
        for words in ("--to n2", "--storage-class shared"):
            self.assertEqual(codes(self.move(words, 1)), ["other-move"])
        self.cluster.objects.remove(self.vmi)
        for words in ("", "--to n3 --storage-class local"):
            answer = self.move(words)
            self.assertEqual((answer["openPhase"], answer["disks"][0]["newClaim"]), ("holding", "db-new"))

    def test_the_claim_of_an_open_move_is_planned_again(self):
        for storage_class, target, volume in (("local", "n3", "free-n3"), ("other", "n3", None), ("local", "n4", None)):
            manifest = json.dumps({"spec": {"storageClassName": storage_class, "volumeName": "edited"}})
            self.record(target=target, disks=[{"volume": "root", "oldClaim": "db-root", "newClaim": "db-new", "manifest": manifest}])
            self.assertEqual(self.move()["disks"][0]["persistentVolume"], volume)

    def test_a_record_that_cannot_be_used_is_refused(self):
        for fields in ({"version": 2}, {"vmUid": "another"}):
            self.record(**fields)
            self.assertEqual(codes(self.move("", 1)), ["bad-record"])

    def test_bad_arguments(self):
        for words in ("db --storage-class=local", "db --timeout=1m", "db --keep-claims=old", "-f - --move-disks",
                      "db --move-disks --timeout=0s", "db --move-disks --timeout=soon",
                      "db --move-disks --keep-claims=both", "db --move-disks --keep-claims=old"):
            run = self.scoutctl("migrate", *words.split(), *self.source(), exit_code=2)
            self.assertIn(words.split()[-1].partition("=")[0], run.stderr)


if __name__ == "__main__":
    unittest.main()
