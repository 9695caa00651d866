# SPDX-License-Identifier: Apache-2.0
"""`check` reports every VM that should work and does not, and no VM that is as its owner wants."""

import unittest

from cluster_builder import DAY, Cluster, ago, end_pod, set_condition, set_containers, set_phase
from harness import AnswerTest

HOUR = 3600


class VmHealthTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.nodes("n1", "n2")
        self.cluster.vm("other", "n2")

    def running(self):
        self.vmi = self.cluster.vm("app", "n1")
        self.vm = self.cluster.get("VirtualMachine", "app")
        self.pod = self.cluster.launcher(self.vmi)

    def starting(self, age):
        self.vmi = self.cluster.vm("app", None, age=age)
        self.vm = self.cluster.get("VirtualMachine", "app")
        self.pod = self.cluster.launcher(self.vmi)

    def without_vmi(self, strategy, status, age=HOUR):
        self.starting(age)
        self.cluster.objects.remove(self.vmi)
        self.cluster.objects.remove(self.pod)
        self.vm["spec"]["runStrategy"] = strategy
        self.vm["status"] = {"printableStatus": status}

    def data_volume(self, phase, age):
        status = {"phase": phase}
        return self.cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "app-root", age=age, spec={}, status=status)

    def findings(self):
        report = self.answer("check", "--from", self.dump(self.cluster.objects))
        names = {"vm/prod/app", "vmi/prod/app"}
        codes = {"vm-down", "vm-stuck", "vm-runs-twice", "vm-unhealthy", "vm-needs-restart", "vm-outdated"}
        return [f for f in report["findings"] if f["code"] in codes and names & set(f["subjects"])]

    def assert_finding(self, code, cause, *words):
        findings = self.findings()
        self.assertEqual([(f["code"], f["cause"]) for f in findings], [(code, cause)])
        for word in words:
            self.assertIn(word, str(findings))

    def assert_healthy(self):
        self.assertEqual(self.findings(), [])

    def test_unschedulable(self):
        self.starting(600)
        self.cluster.unschedulable(self.pod, "0/2 nodes are available: 2 Insufficient example.com/gpu.", 600)
        self.assert_finding("vm-down", "no-device", "example.com/gpu")
        self.scoutctl("check", "--from", "dump.json", exit_code=1)

    def test_a_start_gets_its_usual_time(self):
        self.starting(30)
        self.cluster.unschedulable(self.pod, "0/2 nodes are available: 2 Insufficient memory.", 30)
        self.assert_healthy()

    def test_a_message_that_no_signature_knows_is_quoted(self):
        self.starting(HOUR)
        self.cluster.bind(self.pod, "n1", HOUR)
        self.cluster.event(self.pod, "Gremlins", "the flux is low", 60, "kubelet")
        self.assert_finding("vm-down", "not-started", "the flux is low")

    def test_pod_that_cannot_start(self):
        cases = (
            ("FailedAttachVolume", "Multi-Attach error for volume", "volume-in-use"),
            ("FailedMount", "secret not found", "volume"),
            ("FailedCreatePodSandBox", "no IP addresses available", "pod-network"),
        )
        for reason, message, cause in cases:
            with self.subTest(cause):
                self.setUp()
                self.starting(600)
                self.cluster.bind(self.pod, "n1", 600)
                self.cluster.event(self.pod, reason, message, 60, "kubelet")
                self.assert_finding("vm-down", cause, message)

    def test_image_that_cannot_be_pulled(self):
        self.starting(600)
        self.cluster.bind(self.pod, "n1", 600)
        set_containers(self.pod, {"waiting": {"reason": "ImagePullBackOff"}})
        self.assert_finding("vm-down", "image-pull")

    def test_no_pod(self):
        self.starting(600)
        self.cluster.objects.remove(self.pod)
        set_phase(self.vmi, "Pending", 600)
        self.assert_finding("vm-down", "no-pod")
        set_condition(self.vmi, "Synchronized", False, 600, reason="FailedCreate", message="exceeded quota: memory")
        self.assert_finding("vm-down", "quota")

    def test_crash_loop(self):
        self.without_vmi("Always", "CrashLoopBackOff", age=60)
        self.vm["status"]["startFailure"] = {"consecutiveFailCount": 4}
        self.assert_finding("vm-down", "crash-loop")

    def test_no_vmi(self):
        self.without_vmi("Always", "Stopped")
        self.assert_finding("vm-down", "no-vmi")

    def test_stopped_by_its_owner(self):
        for strategy in ("Halted", "Manual", "RerunOnFailure"):
            with self.subTest(strategy):
                self.setUp()
                self.without_vmi(strategy, "Stopped")
                self.assert_healthy()

    def test_waiting_for_a_disk(self):
        self.without_vmi("Always", "Provisioning")
        volume = self.data_volume("ImportInProgress", HOUR)
        self.assert_healthy()
        volume["status"]["phase"] = "ImportScheduled"
        self.assert_finding("vm-down", "disk-not-ready", "app-root", "ImportScheduled")
        container = {"name": "importer", "image": "importer"}
        importer = self.cluster.add("v1", "Pod", "importer-app-root", spec={"containers": [container]}, status={})
        importer["metadata"]["labels"] = {"cdi.kubevirt.io": "importer"}
        set_containers(importer, {"waiting": {"reason": "ImagePullBackOff"}})
        self.assert_finding("vm-down", "disk-image-pull")

    def test_a_stopped_vm_may_wait_for_its_upload(self):
        self.without_vmi("Halted", "Provisioning", age=DAY)
        self.data_volume("UploadReady", DAY)
        self.assert_healthy()

    def test_paused(self):
        self.running()
        self.vm["status"]["printableStatus"] = "Paused"
        set_condition(self.vmi, "Ready", False, HOUR, reason="ReadinessGatesNotReady")
        set_condition(self.vmi, "Paused", True, HOUR, reason="PausedByUser")
        self.assert_healthy()
        set_condition(self.vmi, "Paused", True, 5, reason="PausedIOError")
        self.assert_finding("vm-down", "io-error")

    def test_stuck_stopping(self):
        self.running()
        self.vmi["metadata"]["deletionTimestamp"] = ago(60)
        self.assert_healthy()
        self.vmi["metadata"]["deletionTimestamp"] = ago(HOUR)
        self.assert_finding("vm-stuck", "not-stopped")
        self.vmi["spec"]["terminationGracePeriodSeconds"] = 2 * HOUR
        self.assert_healthy()

    def test_ended(self):
        self.running()
        self.vm["status"]["printableStatus"] = "Stopped"
        end_pod(self.pod, HOUR)
        set_phase(self.vmi, "Succeeded", HOUR)
        self.assert_healthy()
        set_condition(self.pod, "DisruptionTarget", True, HOUR, reason="EvictionByEvictionAPI")
        self.assert_finding("vm-down", "ended")
        self.vm["spec"]["runStrategy"] = "Always"
        self.assert_finding("vm-down", "not-restarted")

    def test_restart_required(self):
        self.running()
        set_condition(self.vm, "RestartRequired", True, DAY, message="a non-live-updatable field was changed")
        self.assert_finding("vm-needs-restart", "restart-required", "virtctl restart app -n prod")

    def test_a_migration_that_never_comes(self):
        self.running()
        set_condition(self.vmi, "VolumesChange", True, 2 * HOUR)
        self.assert_finding("vm-stuck", "no-update-method", "workloadUpdateMethods")
        self.cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}
        self.assert_finding("vm-stuck", "change-not-applied")
        self.cluster.migration(self.vmi, "update", 5)
        self.assert_healthy()

    def test_two_launchers(self):
        self.running()
        second = self.cluster.render(self.vmi, "x9z8q", HOUR)
        self.cluster.run(second, "n2", HOUR)
        self.assert_finding("vm-runs-twice", "two-launchers", "virt-launcher-app-x9z8q")
        end_pod(second, HOUR)
        self.assert_healthy()
        second["status"]["phase"] = "Running"
        self.assert_finding("vm-unhealthy", "launcher-left")

    def test_outdated_launcher(self):
        self.running()
        self.vmi["metadata"]["labels"]["kubevirt.io/outdatedLauncherImage"] = ""
        self.assert_finding("vm-outdated", "no-update-method")
        self.cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}
        self.assert_finding("vm-outdated", "update-stalled")
        other = self.cluster.get("VirtualMachineInstance", "other")
        self.cluster.migration(other, "update", 5, workloadUpdateMigration="")
        self.assert_healthy()

    def test_only_a_vm_is_restarted(self):
        self.running()
        self.vmi["metadata"]["labels"]["kubevirt.io/outdatedLauncherImage"] = ""
        set_condition(self.vmi, "LiveMigratable", False, HOUR, reason="DisksNotLiveMigratable")
        self.assertEqual([each["commands"] for each in self.findings()], [["virtctl restart app -n prod"]])
        self.cluster.give_to_replica_set(self.vmi)
        self.assertEqual([each["commands"] for each in self.findings()], [[]])

    def test_recent_crash(self):
        self.running()
        event = self.cluster.event(self.vmi, "Stopped", "The VirtualMachineInstance crashed.", 600, "virt-handler")
        event["involvedObject"]["uid"] = "of-the-earlier-vmi"
        self.assert_finding("vm-unhealthy", "crashed")
        stop = "Stopped the virtual machine by deleting the virtual machine instance of-the-earlier-vmi"
        self.cluster.event(self.vm, "SuccessfulDelete", stop, 630, kind="Normal")
        self.assert_healthy()

    def test_a_failed_start_is_reported_while_kubevirt_replaces_the_vmi(self):
        self.starting(20)
        self.vm["spec"]["runStrategy"] = "Always"
        set_phase(self.vmi, "Failed", 1)
        self.vmi["metadata"]["deletionTimestamp"] = ago(0)
        self.cluster.event(self.vmi, "SyncFailed", "failed to configure vmi network", 2, "virt-handler")
        self.assert_finding("vm-down", "domain-error", "vmi network")

    def test_a_crash_is_reported_while_kubevirt_replaces_the_vmi(self):
        self.running()
        self.vm["spec"]["runStrategy"] = "RerunOnFailure"
        end_pod(self.pod, 3, "OOMKilled", 137)
        set_phase(self.vmi, "Failed", 2)
        self.vmi["metadata"]["deletionTimestamp"] = ago(1)
        self.assert_finding("vm-down", "crashed", "OOMKilled")

    def test_the_termination_message_is_quoted(self):
        self.starting(60)
        self.cluster.bind(self.pod, "n1", 60)
        end_pod(self.pod, 30, "Error", 2)
        log = "starting\npanic: no such file\n\ngoroutine 1 [running]:\nmain.failed()\n\t/src/error.go:9\n"
        self.pod["status"]["containerStatuses"][0]["state"]["terminated"]["message"] = log
        set_phase(self.vmi, "Failed", 30)
        self.assert_finding("vm-down", "not-started", "panic: no such file")

    def test_an_import_is_followed_without_its_data_volume(self):
        self.without_vmi("Always", "DataVolumeError")
        claim = self.cluster.get("PersistentVolumeClaim", "app-root")
        self.cluster.event(claim, "ErrImportFailed", "cannot open the device: Permission denied", 60)
        self.assert_finding("vm-down", "disk-not-ready", "app-root", "Permission denied")

    def test_nodes_with_the_same_system_uuid(self):
        self.running()
        migration = self.cluster.migration(self.vmi, "move", 300)
        set_phase(migration, "Failed", 290)
        failure = "internal error: Attempt to migrate guest to the same host 03000200-0400"
        state = {"sourceNode": "n1", "targetNode": "n2", "completed": True, "failed": True, "failureReason": failure}
        migration["status"]["migrationState"] |= state
        self.assert_finding("vm-unhealthy", "migration-failed", "same host")
        self.assertEqual(self.answer("why", "vmim/move", "--from", "dump.json")["cause"], "same-host")
        self.scoutctl("where", "prod/app", "--from", "dump.json", exit_code=3)

    def test_a_pod_that_remains_after_the_stop(self):
        self.running()
        end_pod(self.pod, HOUR)
        set_phase(self.vmi, "Succeeded", HOUR)
        for item in (self.vmi, self.pod):
            item["metadata"]["deletionTimestamp"] = ago(HOUR)
        self.assert_finding("vm-stuck", "not-stopped", "Terminating")

    def test_why_gives_the_fix_that_check_gives(self):
        self.starting(600)
        self.cluster.unschedulable(self.pod, "0/2 nodes are available: 2 Insufficient devices.kubevirt.io/kvm.", 600)
        self.assert_finding("vm-down", "no-kvm")
        answer = self.answer("why", "prod/app", "--from", "dump.json")
        self.assertEqual(answer["notStarted"]["nextStep"], self.findings()[0]["fix"])

    def test_a_claim_without_a_storage_class(self):
        self.without_vmi("Always", "WaitingForVolumeBinding")
        claim = self.cluster.get("PersistentVolumeClaim", "app-root")
        claim["status"] = {"phase": "Pending"}
        message = "no persistent volumes available for this claim and no storage class is set"
        self.cluster.event(claim, "FailedBinding", message, 60, "persistentvolume-controller", kind="Normal")
        self.assert_finding("vm-down", "disk-no-storage-class")

    def test_a_pause_after_the_eviction_of_an_attachment_pod(self):
        self.running()
        pod = self.cluster.add("v1", "Pod", "hp-volume-8xk2d", age=50, spec={}, status={"phase": "Pending"})
        pod["metadata"]["labels"] = {"kubevirt.io": "hotplug-disk"}
        self.cluster.unschedulable(pod, "0/2 nodes are available: 1 node(s) were unschedulable.", 50)
        volume = {"name": "data", "phase": "Ready", "hotplugVolume": {"attachPodName": "hp-volume-8xk2d"}}
        self.vmi["status"]["volumeStatus"].append(volume)
        set_condition(self.vmi, "Paused", True, 45, reason="PausedIOError")
        self.assert_finding("vm-down", "io-error", "hp-volume-8xk2d", "were unschedulable")

    def test_an_evicted_vm_that_stays_down(self):
        self.without_vmi("RerunOnFailure", "Stopped")
        self.cluster.event(self.pod, "Evicted", "The node was low on resource: memory.", 600, "kubelet")
        self.cluster.event(self.vmi, "Stopped", "The VirtualMachineInstance was shut down.", 590, kind="Normal")
        self.assert_finding("vm-down", "ended", "low on resource")
        self.cluster.event(self.vmi, "Started", "VirtualMachineInstance started.", 300, kind="Normal")
        self.assert_healthy()

    def test_the_resource_that_most_nodes_lack_decides(self):
        self.starting(600)
        message = "0/4 nodes are available: 1 Insufficient devices.kubevirt.io/kvm, 3 Insufficient memory."
        self.cluster.unschedulable(self.pod, message, 600)
        self.assert_finding("vm-down", "no-capacity")

    def test_no_restart_is_printed_for_a_vm_whose_claim_is_deleted(self):
        self.running()
        set_condition(self.vm, "RestartRequired", True, DAY)
        self.vmi["spec"]["evictionStrategy"] = "External"
        self.cluster.get("PersistentVolumeClaim", "app-root")["metadata"]["deletionTimestamp"] = ago(HOUR)
        self.assertEqual({each["cause"] for each in self.findings()}, {"disk-deleted", "restart-required"})
        findings = self.answer("check", "--from", "dump.json")["findings"]
        self.assertEqual([c for each in findings for c in each["commands"] if "restart" in c], [])

    def test_a_pending_migration_does_not_hide_a_second_launcher(self):
        self.running()
        self.cluster.run(self.cluster.render(self.vmi, "x9z8q", HOUR), "n2", HOUR)
        self.cluster.migration(self.vmi, "waits", 5)
        self.assert_finding("vm-runs-twice", "two-launchers")

    def test_a_dump_in_which_every_node_is_lost(self):
        self.running()
        for name in ("n1", "n2"):
            node = self.cluster.get("Node", name)
            node["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(HOUR + 40)
            for kind in ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready"):
                set_condition(node, kind, "Unknown", HOUR, lastHeartbeatTime=ago(HOUR + 40))
        first = self.answer("check", "--from", self.dump(self.cluster.objects), exit_code=1)["findings"][0]
        self.assertEqual((first["code"], first["subjects"]), ("node-lost", ["node/n1", "node/n2"]))

    def test_old_failures_expire(self):
        self.running()
        self.vmi["metadata"]["creationTimestamp"] = ago(9 * DAY)
        for name, age in (("first", 3 * DAY), ("second", 2 * DAY)):
            set_phase(self.cluster.migration(self.vmi, name, age), "Failed", age)
        self.scoutctl("where", "prod/app", "--from", self.dump(self.cluster.objects), exit_code=0)

    def test_hotplugged_volume(self):
        self.running()
        volume = {"name": "data", "phase": "Ready", "hotplugVolume": {}}
        self.vmi["status"]["volumeStatus"].append(volume)
        self.assert_healthy()
        volume["phase"] = "AttachedToNode"
        self.assert_finding("vm-unhealthy", "hotplug")

    def test_a_running_vm_without_its_vmi_is_unknown(self):
        self.running()
        self.cluster.objects.remove(self.vmi)
        self.cluster.objects.remove(self.pod)
        self.assert_healthy()
        report = self.answer("check", "--from", "dump.json", exit_code=3)
        unknown = [f["subjects"] for f in report["findings"] if f["code"] == "not-checked"]
        self.assertIn(["vm/prod/app"], unknown)


if __name__ == "__main__":
    unittest.main()
