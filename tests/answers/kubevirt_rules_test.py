# SPDX-License-Identifier: Apache-2.0
"""KubeVirt's preconditions of a migration, and the rules that depend on its version."""

import copy
import json
import unittest

from harness import DATA, AnswerTest, find, load, without

VM = "shop/dns"
RWO_MESSAGE = "cannot migrate VMI: PVC root is not shared, live migration requires that all PVCs must be shared"
BRIDGE_MESSAGE = "cannot migrate VMI which does not use masquerade, bridge with an annotation or a migratable plugin"


def codes(answer):
    return [reason["code"] for reason in answer["reasons"]]


def texts(answer):
    return "\n".join(reason["text"] for reason in answer["reasons"])


class TwoNodes(AnswerTest):
    """shop/dns runs on edge-1, and can go to edge-2."""

    def setUp(self):
        super().setUp()
        self.objects = load("hostname-label-node-absent/cluster.json")
        self.vmi = find(self.objects, "VirtualMachineInstance")
        self.pod = find(self.objects, "Pod")
        self.kubevirt = find(self.objects, "KubeVirt")
        self.source, self.target = (find(self.objects, "Node", name) for name in ("edge-1", "edge-2"))
        self.status, self.spec = self.vmi["status"], self.vmi["spec"]

    def install(self, version, *gates):
        self.kubevirt["status"]["observedKubeVirtVersion"] = version
        self.kubevirt["spec"]["configuration"]["developerConfiguration"] = {"featureGates": list(gates)}

    def ask(self, *words, **options):
        return self.answer(*words, "--from", self.dump(self.objects), **options)

    def table(self, *words, **options):
        return self.scoutctl(*words, "--from", self.dump(self.objects), **options).stdout

    def node(self, **options):
        """The result for edge-2."""
        (result,) = self.ask("where", VM, **options)["nodes"]
        return result

    def keys(self):
        return [key for reason in self.node()["reasons"] for key in reason["keys"]]

    def dry_run(self, **options):
        return self.ask("migrate", VM, "--dry-run", **options)

    def manifest(self, annotations=None, **spec):
        path = self.folder / "move.json"
        path.write_text(json.dumps({
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration",
            "metadata": {"name": "go", "namespace": "shop", "annotations": annotations or {}},
            "spec": {"vmiName": "dns", **spec}}))
        return "migrate", "-f", path, "--dry-run"

    def drain(self):
        (step,) = self.ask("drain-plan", "edge-1")["vms"]
        return step

    def expect_free(self):
        self.assertEqual(self.node(exit_code=0)["verdict"], "can")
        self.assertEqual(self.dry_run(exit_code=0)["candidates"], ["edge-2"])
        self.assertEqual(self.drain()["verdict"], "can")


class ObstacleTest(TwoNodes):
    def expect_blocked(self, code, words, verdict="pending"):
        """Every command gives the same obstacle."""
        self.assertIn(words, texts(self.node(exit_code=1)))
        self.assertIn(words, self.table("why-not", VM, "edge-2", exit_code=1))
        (counted,) = self.ask("where", "--all")["vms"]
        self.assertEqual((counted["can"], counted["cannot"]), (0, [{"code": "not-migratable", "nodes": 1}]))
        step = self.drain()
        self.assertEqual(step["verdict"], "cannot")
        self.assertIn(words, step["why"])
        forecast = self.dry_run(exit_code=1)
        self.assertEqual((forecast["verdict"], forecast["candidates"]), (verdict, []))
        self.assertIn(code, codes(forecast))
        self.assertIn(words, texts(forecast))

    def conditions(self, **conditions):
        self.status["conditions"] = [
            {"type": name, "status": "False", "reason": said[0], "message": said[1]}
            for name, said in conditions.items()]

    def claims(self, **modes):
        self.spec["volumes"] = [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in modes]
        self.status["volumeStatus"] = [
            {"name": name, "persistentVolumeClaimInfo": {"claimName": name, "accessModes": [mode]}}
            for name, mode in modes.items()]

    def backup(self, **status):
        self.status["changedBlockTracking"] = {"backupStatus": {"backupName": "nightly", **status}}

    def second_launcher(self, phase="Running"):
        pod = copy.deepcopy(self.pod)
        pod["metadata"] |= {"name": "virt-launcher-dns-old", "uid": "old"}
        pod["spec"]["nodeName"], pod["status"]["phase"] = "edge-2", phase
        self.objects.append(pod)
        return pod

    def test_a_plain_vm_has_none(self):
        self.expect_free()
        self.assertNotIn("not looked at", self.table("migrate", VM, "--dry-run"))

    def test_all_reasons_behind_the_first_are_named(self):
        self.conditions(
            LiveMigratable=("InterfaceNotLiveMigratable", BRIDGE_MESSAGE),
            StorageLiveMigratable=("NotMigratable", (f"InterfaceNotLiveMigratable: {BRIDGE_MESSAGE}, "
                                                    "HostDeviceNotLiveMigratable: VMI uses a PCI host devices")))
        self.claims(root="ReadWriteOnce", shared="ReadWriteMany")
        self.backup()
        self.assertEqual(self.keys(), ["InterfaceNotLiveMigratable", "HostDeviceNotLiveMigratable",
                                       "DisksNotLiveMigratable", "backup"])
        for words in (BRIDGE_MESSAGE, "PCI host devices", "PVC root is not ReadWriteMany"):
            self.expect_blocked("not-migratable", words, "refused")
        self.assertEqual(codes(self.dry_run()), ["not-migratable"] * 3 + ["backup"])
        self.assertIn("HostDeviceNotLiveMigratable, DisksNotLiveMigratable, backup", self.table("where", VM))

    def test_every_unshared_claim_is_named_once(self):
        self.conditions(LiveMigratable=("DisksNotLiveMigratable", RWO_MESSAGE))
        self.claims(root="ReadWriteOnce")
        self.assertEqual(codes(self.node()), ["not-migratable"])
        self.claims(root="ReadWriteOnce", hotplugged="ReadWriteOnce", moving="ReadWriteOnce")
        self.status["migratedVolumes"] = [{"volumeName": "moving"}]
        self.expect_blocked("not-migratable", "(PVC hotplugged is not ReadWriteMany)", "refused")

    def test_the_specification_decides_without_the_conditions(self):
        self.status["conditions"] = []
        self.expect_free()
        self.spec["networks"] = [{"name": "lan", "multus": {"networkName": "lan"}}, {"name": "default", "pod": {}}]
        devices = self.spec["domain"]["devices"]
        devices["interfaces"] = [{"name": "lan", "bridge": {}}, {"name": "default", "masquerade": {}}]
        self.expect_free()
        devices["interfaces"][1] = {"name": "default", "bridge": {}}
        self.expect_blocked("not-migratable", "bridge binding", "refused")
        self.vmi["metadata"]["annotations"] = {"kubevirt.io/allow-pod-bridge-network-live-migration": ""}
        self.expect_free()
        devices["hostDevices"] = [{"name": "nic", "deviceName": "example.com/nic"}]
        self.spec["domain"] |= {"launchSecurity": {"sev": {}}, "features": {"hypervPassthrough": {"enabled": True}}}
        self.spec["volumes"] = [{"name": "local", "hostDisk": {"path": "/data/disk.img", "type": "Disk"}}]
        self.assertEqual(self.keys(), ["HostDeviceNotLiveMigratable", "SEVNotLiveMigratable",
                                       "HypervPassthroughNotLiveMigratable", "DisksNotLiveMigratable"])

    def test_a_reservation_blocks_before_1_9(self):
        self.conditions(
            LiveMigratable=("SEVNotLiveMigratable", "VMI uses SEV"),
            StorageLiveMigratable=("NotMigratable", ("SEVNotLiveMigratable: VMI uses SEV, "
                                                    "PersistentReservationNotLiveMigratable: VMI uses SCSI")))
        self.assertEqual(self.keys(), ["SEVNotLiveMigratable"])
        self.install("v1.8.4")
        self.assertEqual(self.keys(), ["SEVNotLiveMigratable", "PersistentReservationNotLiveMigratable"])

    def test_the_reasons_against_nodes_are_named_too(self):
        self.conditions(LiveMigratable=("DisksNotLiveMigratable", RWO_MESSAGE))
        self.target["spec"]["unschedulable"] = True
        self.assertEqual(codes(self.node()), ["not-migratable", "unschedulable"])
        self.assertEqual(codes(self.dry_run()), ["not-migratable", "no-candidate", "unschedulable"])
        self.assertNotIn("cheapest change", self.table("where", VM))

    def test_a_backup_blocks_from_1_8(self):
        self.backup()
        self.install("v1.8.0")
        self.expect_blocked("backup", "the backup nightly")
        self.assertIsNone(self.dry_run()["giveUpSeconds"])
        self.install("v1.7.4")
        self.expect_free()

    def test_a_completed_backup_does_not_block(self):
        self.backup(completed=True)
        self.expect_free()

    def test_a_drain_with_priority_aborts_a_backup(self):
        self.backup()
        self.spec["utilityVolumes"] = [{"name": "target", "claimName": "target", "type": "Backup"}]
        for installed in (("v1.9.0",), ("v1.8.4", "MigrationPriorityQueue")):
            self.install(*installed)
            self.assertEqual(self.drain()["verdict"], "can")
            self.assertIn("aborts the running backup nightly", self.table("drain-plan", "edge-1"))
            forecast = self.dry_run(exit_code=1)
            self.assertEqual((codes(forecast), forecast["giveUpSeconds"]), (["backup", "utility-volumes"], None))
        self.spec["utilityVolumes"][0]["type"] = "MemoryDump"
        self.assertEqual(self.drain()["verdict"], "cannot")

    def test_utility_volumes_block_until_their_timeout(self):
        self.spec["utilityVolumes"] = [{"name": "dump", "claimName": "dump"}]
        self.expect_blocked("utility-volumes", "utility volumes (dump)")
        self.assertEqual(self.dry_run()["giveUpSeconds"], 150)
        self.kubevirt["spec"]["configuration"]["migrations"] = {"utilityVolumesTimeout": 40}
        self.assertEqual(self.dry_run()["giveUpSeconds"], 40)
        own = self.manifest({"kubevirt.io/migrationUtilityVolumesTimeoutSeconds": "7"})
        self.assertEqual(self.ask(*own)["giveUpSeconds"], 7)

    def test_a_second_launcher_blocks_until_it_ends(self):
        pod = self.second_launcher()
        self.expect_blocked("other-launcher", "virt-launcher-dns-old")
        pod["metadata"]["deletionTimestamp"] = "2026-12-01T08:00:00Z"
        self.expect_blocked("other-launcher", "virt-launcher-dns-old, terminating")
        pod["status"]["phase"] = "Succeeded"
        self.expect_free()

    def test_a_migration_in_flight_refuses_another_and_leaves_the_nodes_open(self):
        self.second_launcher("Pending")["metadata"]["labels"]["kubevirt.io/migrationJobUID"] = "first"
        self.objects.append({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration",
                             "metadata": {"name": "first", "namespace": "shop", "uid": "first"},
                             "spec": {"vmiName": "dns"}, "status": {"phase": "Scheduling"}})
        self.assertEqual(self.node()["verdict"], "can")
        self.assertEqual(codes(self.dry_run(exit_code=1)), ["under-way"])
        self.objects.pop()
        self.status["migrationState"] = {"migrationUid": "first", "targetNode": "edge-2"}
        self.assertEqual(codes(self.dry_run(exit_code=1)), ["under-way"])

    def test_persistent_state_needs_its_volume(self):
        self.spec["domain"]["devices"]["tpm"] = {"persistent": True}
        self.expect_free()
        self.status["volumeStatus"] = [{"name": "cloudinit"}]
        self.expect_blocked("persistent-state", "lists no claim")
        self.status["volumeStatus"].append({"name": "persistent-state-for-this-vm", "persistentVolumeClaimInfo": {
            "claimName": "persistent-state-for-dns-abcde", "accessModes": ["ReadWriteOnce"]}})
        self.expect_free()

    def test_the_selinux_context_is_needed_unless_levels_are_not_matched(self):
        del self.status["selinuxContext"]
        self.expect_free()
        self.status["runtimeUser"] = 107
        self.expect_blocked("selinux", "status.selinuxContext")
        self.kubevirt["spec"]["configuration"]["migrations"] = {"matchSELinuxLevelOnMigration": False}
        self.expect_free()

    def test_a_container_disk_needs_a_digest(self):
        disk = {"name": "volumeroot", "imageID": "0f3a"}
        self.pod["status"]["containerStatuses"] = [{"name": "compute", "imageID": "77ab"}, disk]
        self.expect_blocked("image-digest", "container volumeroot")
        disk["imageID"] = "example/disk@sha256:0f3a"
        self.expect_free()

    def test_host_model_needs_the_sources_label(self):
        del self.source["metadata"]["labels"]["host-model-cpu.node.kubevirt.io/Nehalem"]
        self.expect_blocked("source-model", "no host-model-cpu label")
        self.spec["domain"]["cpu"]["model"] = "Nehalem"
        self.assertNotIn("source-model", self.keys())

    def test_a_second_kubevirt_object_blocks(self):
        self.objects.append({"apiVersion": "kubevirt.io/v1", "kind": "KubeVirt", "spec": {},
                             "metadata": {"name": "second", "namespace": "default"}})
        self.expect_blocked("several-kubevirts", "2 KubeVirt objects")

    def test_a_paused_vm_migrates(self):
        self.status["conditions"].append({"type": "Paused", "status": "True"})
        self.expect_free()
        self.assertIn("stays paused", self.table("where", VM, "-o", "wide"))

    def test_all_waits_are_listed(self):
        self.backup()
        self.second_launcher()
        self.kubevirt["spec"]["configuration"]["migrations"] = {"parallelMigrationsPerCluster": 0}
        self.assertEqual(codes(self.dry_run()), ["backup", "other-launcher", "limit-zero", "no-candidate",
                                                 "pod-anti-affinity"])


class UnknownTest(TwoNodes):
    def expect_no_prediction(self):
        forecast = self.dry_run(exit_code=3)
        self.assertEqual((forecast["verdict"], forecast["uncertain"], forecast["giveUpSeconds"]),
                         ("pending", True, None))
        said = self.table("migrate", VM, "--dry-run", exit_code=3)
        self.assertRegex(said, "^unknown: ")
        self.assertNotRegex(said.split("note:")[0], "pending|wait|time out|fail|cannot accept")

    def test_an_unknown_node(self):
        self.pod["spec"]["nodeSelector"]["added.example/by-a-webhook"] = "true"
        self.expect_no_prediction()

    def test_a_source_that_is_not_ready(self):
        self.source["status"]["conditions"][0]["status"] = "Unknown"
        self.expect_no_prediction()
        self.assertEqual(self.node(exit_code=3)["verdict"], "unknown")
        self.assertEqual(self.drain()["verdict"], "unknown")
        self.assertEqual(self.ask("where", "--all")["vms"][0]["unknown"], 1)

    def test_a_source_whose_virt_handler_may_be_down(self):
        self.source["metadata"]["labels"]["kubevirt.io/schedulable"] = "false"
        self.expect_no_prediction()
        node = self.node(exit_code=3)
        self.assertEqual(node["verdict"], "unknown")
        self.assertIn("kubevirt.io/schedulable=false", node["reasons"][0]["text"])
        self.assertEqual(self.drain()["verdict"], "unknown")
        self.assertEqual(self.ask("where", "--all")["vms"][0]["unknown"], 1)

    def test_a_source_that_is_not_in_the_dump(self):
        self.objects.remove(self.source)
        self.expect_no_prediction()

    def test_a_certain_wait_is_still_predicted(self):
        self.target["spec"]["unschedulable"] = True
        self.assertFalse(self.dry_run(exit_code=1)["uncertain"])
        self.assertIn(f"pending: the migration of {VM} would wait", self.table("migrate", VM, "--dry-run"))


class RequestTest(TwoNodes):
    def test_a_hostname_label_is_not_a_node_name(self):
        forecast = self.ask("migrate", "-f", DATA / "hostname-label-node-absent/move.yaml", "--dry-run", exit_code=1)
        self.assertEqual(codes(forecast), ["node-absent"])
        self.assertEqual(texts(forecast), "no node has the label kubernetes.io/hostname=edge-2; "
                                          "node edge-2 has kubernetes.io/hostname=ip-10-0-0-7")
        del self.target["metadata"]["labels"]["kubernetes.io/hostname"]
        forecast = self.ask(*self.manifest(addedNodeSelector={"kubernetes.io/hostname": "edge-2"}))
        self.assertIn("node edge-2 has no such label", texts(forecast))

    def test_a_node_name_is_not_a_hostname_label(self):
        self.assertEqual(texts(self.ask("migrate", VM, "--to", "ip-10-0-0-7", "--dry-run")),
                         "there is no node ip-10-0-0-7; node edge-2 has kubernetes.io/hostname=ip-10-0-0-7")
        self.assertEqual(self.ask("migrate", VM, "--to", "edge-2", "--dry-run")["verdict"], "ok")

    def test_connect_urls_are_grpc_targets(self):
        self.install("v1.9.0", "DecentralizedLiveMigration")
        for url, code in (("west.example:9185", "other-cluster"), ("dns:///west.example:9185", "other-cluster"),
                          ("passthrough:///10.0.0.1:9185", "other-cluster"),
                          ("https://west.example:9185", "decentralized")):
            words = self.manifest(sendTo={"migrationID": "1", "connectURL": url})
            self.assertEqual(codes(self.ask(*words)), [code], url)
            self.assertNotIn("would wait", self.table(*words))


class VersionTest(TwoNodes):
    def test_the_vendor_selector_came_in_patch_releases(self):
        self.spec["domain"]["cpu"]["model"] = "Nehalem"
        labels = self.target["metadata"]["labels"]
        labels["cpu-vendor.node.kubevirt.io/AMD"] = labels.pop("cpu-vendor.node.kubevirt.io/Intel")
        for version, selects in (("v1.6.3", False), ("1.6.0-150700.3.5.1", False), ("v1.6.4", True),
                                 ("v1.7.0", False), ("v1.7.1", True), ("v1.9.0", True), ("v1.14.0", True)):
            self.install(version)
            layers = {reason["layer"] for reason in self.node(exit_code=1)["reasons"] if reason["code"] == "vendor"}
            self.assertEqual(layers, {"truth", "stock"} if selects else {"truth"}, version)
            self.assertEqual("gap" in codes(self.dry_run(exit_code=1)), not selects, version)

    def test_dedicated_cpus_select_the_label_of_the_version(self):
        self.spec["domain"]["cpu"]["dedicatedCpuPlacement"] = True
        selector = dict(self.pod["spec"]["nodeSelector"])
        old, new = "cpumanager", "kubevirt.io/cpumanager"
        for version, of_pod, selected in (("v1.6.0", old, old), ("v1.7.4", old, old), ("v1.8.0", old, new),
                                          ("v1.9.0", new, new), ("latest", old, old), ("latest", new, new)):
            self.install(version)
            self.pod["spec"]["nodeSelector"] = selector | {of_pod: "true"}
            self.target["metadata"]["labels"] |= {old: "true", new: "true"}
            self.expect_free()
            self.target["metadata"]["labels"][selected] = "false"
            self.assertEqual((codes(self.node(exit_code=1)), self.keys()), (["selector"], [selected]), version)

    def test_main_has_decentralized_migration_by_default(self):
        words = self.manifest(sendTo={"migrationID": "1", "connectURL": "west.example:9185"})
        for version, code in (("v1.9.2", "decentralized"), ("v1.10.0", "other-cluster"), ("v2.1.0", "other-cluster")):
            self.install(version)
            self.assertEqual(codes(self.ask(*words)), [code], version)

    def test_a_gate_counts_only_in_versions_that_have_it(self):
        self.objects.append({"apiVersion": "migrations.kubevirt.io/v1alpha1", "kind": "MigrationPolicy",
                             "metadata": {"name": "tuned"},
                             "spec": {"selectors": {}, "maxDowntimeMs": 2000,
                                      "experimental": {"downtimeTuning": {"steps": 3}}}})
        for version, gate, obeyed in (("v1.10.0", "MigrationDowntimeTuning", True),
                                      ("v1.9.0", "MigrationDowntimeTuning", False),
                                      ("v1.9.0", "MigrationStallDetection", True),
                                      ("v1.8.4", "MigrationStallDetection", False)):
            self.install(version, gate)
            self.assertEqual("maxDowntimeMs has no effect" not in self.table("policy", VM), obeyed, (version, gate))


class CompletionTimeoutTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.objects = without(load("timeout-leaves-out-disks/cluster.json"), "Pod")
        self.vmi = find(self.objects, "VirtualMachineInstance")

    def expect(self, seconds, lower_bound):
        said = self.scoutctl("policy", "shop/files", "--from", self.dump(self.objects)).stdout
        self.assertRegex(said, rf"completionTimeoutSeconds +{seconds} ")
        self.assertEqual("lower bound" in said, lower_bound)

    def test_migrated_volumes_count(self):
        self.expect(16500, lower_bound=False)

    def test_the_lesser_of_request_and_capacity_counts(self):
        claim = self.vmi["status"]["migratedVolumes"][0]["sourcePVCInfo"]
        claim["capacity"]["storage"] = "200Gi"
        self.expect(16500, lower_bound=False)
        claim["capacity"]["storage"] = "10Gi"
        self.expect(1950, lower_bound=False)

    def test_a_container_disk_makes_it_a_lower_bound(self):
        del self.vmi["status"]["migratedVolumes"]
        self.vmi["spec"]["volumes"] = [{"name": "data", "containerDisk": {"image": "example/disk"}}]
        self.expect(450, lower_bound=True)


if __name__ == "__main__":
    unittest.main()
