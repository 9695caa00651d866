# SPDX-License-Identifier: Apache-2.0
"""A start is followed to its first unmet step, and the fix names the object or setting that governs it."""

import unittest

from api_server import ApiServer
from cluster_builder import Cluster, ago, name_of, set_condition, set_containers, set_phase, terminated, uid_of
from harness import AnswerTest

AGE = 1500
NO_MATCH = "0/2 nodes are available: 2 node(s) didn't match Pod's node affinity/selector."
UNBOUND = "0/2 nodes are available: pod has unbound immediate PersistentVolumeClaims."
NO_NETWORK = 'failed to setup network for sandbox "1": error adding container to network "backplane": no carrier'


class CausesCase(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.nodes("n1", "n2")
        self.other = self.cluster.vm("other", "n2", mode="Filesystem")

    def ask(self, *arguments):
        return self.answer(*arguments, "--from", self.dump(self.cluster.objects))

    def findings(self, code):
        return [each for each in self.ask("check")["findings"] if each["code"] == code]


class StartCase(CausesCase):
    def setUp(self):
        super().setUp()
        self.vmi = self.cluster.vm("app", None, age=AGE)
        self.vm = self.cluster.get("VirtualMachine", "app")
        self.pod = self.cluster.launcher(self.vmi)


class StartTest(StartCase):
    def assert_down(self, cause, *names):
        (finding,) = self.findings("vm-down")
        self.assertEqual(finding["cause"], cause)
        why = self.scoutctl("why", "prod/app", "--from", "dump.json").stdout
        for name in names:
            self.assertIn(name, " ".join([finding["fix"], *finding["commands"]]))
            self.assertIn(name, why)
        self.assertIn("not-starting", str(self.ask("stuck", "-A")))
        return finding

    def warn(self, reason, message, age=60):
        self.cluster.bind(self.pod, "n1", AGE)
        self.cluster.event(self.pod, reason, message, age, "kubelet")

    def importer(self, phase):
        """CDI fills a temporary claim for the VM's disk."""
        claim = self.cluster.get("PersistentVolumeClaim", "app-root")
        claim["status"] = {"phase": "Pending"}
        self.cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "app-root", age=AGE, status={"phase": phase})
        spec = {"containers": [{"name": "importer", "image": "importer"}]}
        pod = self.cluster.add("v1", "Pod", f"importer-prime-{uid_of(claim)}", age=AGE, spec=spec, status={})
        pod["metadata"]["labels"] = {"cdi.kubevirt.io": "importer"}
        self.cluster.run(pod, "n1", AGE)
        self.cluster.unschedulable(self.pod, UNBOUND, AGE)
        return pod

    def test_the_label_that_no_node_has(self):
        self.cluster.unschedulable(self.pod, NO_MATCH, AGE)
        usual = self.pod["spec"]["nodeSelector"]
        settings = {"ssd": "nodeSelector", "cpumanager": "cpuManagerPolicy", "network.harvesterhci.io/a": "VlanConfig"}
        for label, setting in settings.items():
            with self.subTest(label):
                self.pod["spec"]["nodeSelector"] = usual | {label: "true"}
                self.assertIn(f"{label}=true", str(self.assert_down("unschedulable", setting)))

    def test_the_label_that_several_terms_select(self):
        self.cluster.unschedulable(self.pod, NO_MATCH, AGE)
        terms = [{"matchExpressions": [{"key": "zone", "operator": "In", "values": [zone]}]} for zone in "ab"]
        required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
        self.pod["spec"]["affinity"] = {"nodeAffinity": required}
        self.assertIn("zone=a,b", str(self.assert_down("unschedulable")))
        self.cluster.get("Node", "n2")["metadata"]["labels"]["zone"] = "b"
        self.assertNotIn("zone=", str(self.assert_down("unschedulable")))

    def test_the_only_matching_node_is_cordoned(self):
        self.cluster.unschedulable(self.pod, NO_MATCH, AGE)
        self.pod["spec"]["nodeSelector"]["kubernetes.io/hostname"] = "n1"
        self.cluster.cordon("n1", 60)
        self.assert_down("unschedulable", "n1")

    def test_the_user_of_a_device(self):
        self.cluster.unschedulable(self.pod, "0/2 nodes are available: 2 Insufficient example.com/gpu.", AGE)
        self.cluster.get("Node", "n2")["status"]["allocatable"]["example.com/gpu"] = "1"
        user = self.cluster.launcher(self.other)
        user["spec"]["containers"][0]["resources"]["requests"]["example.com/gpu"] = "1"
        self.assertIn(name_of(user), str(self.assert_down("no-device", "example.com/gpu")))

    def test_a_step_that_is_over_is_no_cause(self):
        self.warn("FailedMount", 'MountVolume.SetUp failed for volume "a" : secret "keys" not found', 900)
        self.warn("FailedMount", "Unable to attach or mount volumes: timed out", 800)
        self.assert_down("volume", "keys")
        self.warn("FailedCreatePodSandBox", NO_NETWORK, 600)
        self.assert_down("pod-network", "backplane", "n1")
        containers = self.pod["status"]["initContainerStatuses"]
        containers[0]["state"] = {"running": {"startedAt": ago(500)}}
        self.assert_down("not-started", "disableSerialConsoleLog")
        containers.append(containers[0] | {"name": "mesh-init"})
        self.assert_down("not-started", "-c mesh-init")
        containers[1] |= {"name": "volumeroot-init", "state": terminated("OOMKilled", 137, 400)}
        self.assert_down("out-of-memory", "supportContainerResources", "container-disk")

    def test_the_storage_system_has_the_reason(self):
        self.warn("FailedAttachVolume", "volume pvc-app-root is not ready for workloads")
        volume = self.cluster.add("longhorn.io/v1beta2", "Volume", "pvc-app-root", "longhorn-system", status={})
        set_condition(volume, "Scheduled", False, AGE, reason="ReplicaSchedulingFailure", message="tags not fulfilled")
        self.assert_down("volume", "diskSelector", "pvc-app-root")
        server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(server.kubeconfig())
        self.scoutctl("collect", "-o", "collected.json", "--kubeconfig", "config", exit_code=0)
        for source in (["--from", "collected.json"], ["--live", "--kubeconfig", "config"]):
            self.assertIn("diskSelector", self.scoutctl("why", "prod/app", *source).stdout)

    def test_the_other_user_of_a_disk(self):
        self.other["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "app-root"}})
        self.warn("FailedAttachVolume", 'Multi-Attach error for volume "pvc-app-root"')
        self.assert_down("volume-in-use", "prod/other")
        self.cluster.run(self.pod, "n1", AGE)
        self.cluster.event(self.vmi, "SyncFailed", 'Failed to get "write" lock', 30, "virt-handler")
        self.assert_down("domain-error", "prod/other", "shareable")

    def test_between_two_attempts(self):
        self.warn("SMTAlignmentError", "requested 5 cpus not multiple cpus per core = 2")
        self.cluster.objects.remove(self.pod)
        self.cluster.objects.remove(self.vmi)
        self.vm["status"] = {"printableStatus": "CrashLoopBackOff", "startFailure": {"consecutiveFailCount": 3}}
        self.assert_down("kubelet-admission", "full-pcpus-only")
        why = self.scoutctl("why", "prod/app", "--from", "dump.json").stdout
        self.assertIn(self.ask("why", "prod/app")["problems"][0]["text"], why.splitlines()[0])
        del self.vm["status"]["startFailure"]
        self.assertIn("full-pcpus-only", self.ask("why", "prod/app")["nextStep"])
        self.cluster.event(self.vmi, "Started", "VirtualMachineInstance started.", 50, kind="Normal")
        self.assert_down("crash-loop")

    def test_early_in_the_second_attempt(self):
        self.vmi["metadata"]["creationTimestamp"] = ago(2)
        self.cluster.bind(self.pod, "n1", 2)
        self.vm["status"]["startFailure"] = {"consecutiveFailCount": 1}
        for message, age in (("EFI OVMF roms missing for booting", 300), ("No command socket found", 30)):
            event = self.cluster.event(self.vmi, "SyncFailed", message, age, "virt-handler")
            event["involvedObject"]["uid"] = "of-the-earlier-vmi"
        self.assert_down("domain-error", "secureBoot")

    def test_an_import_is_no_failure_until_its_pod_fails(self):
        for phase in ("ImportInProgress", "PendingPopulation"):
            with self.subTest(phase):
                self.setUp()
                pod = self.importer(phase)
                self.assertEqual(self.findings("vm-down"), [])
                self.assertIsNone(self.ask("why", "prod/app")["notStarted"])
                set_containers(pod, {"waiting": {"reason": "CrashLoopBackOff"}})
                pod["status"]["containerStatuses"][0]["lastState"] = terminated("OOMKilled", 137, 30)
                self.assert_down("disk-out-of-memory", "podResourceRequirements", f"logs {name_of(pod)}")

    def test_a_large_image_gets_time(self):
        self.cluster.bind(self.pod, "n1", AGE)
        self.cluster.event(self.pod, "Pulling", 'Pulling image "windows"', AGE, "kubelet", "Normal")
        self.assertEqual(self.findings("vm-down"), [])
        self.vmi["metadata"]["creationTimestamp"] = ago(2 * AGE)
        self.assert_down("not-started", "serializeImagePulls")

    def test_a_pull_that_is_over_hides_no_hung_container(self):
        for reasons, started in ((["Pulled", "Pulling"], AGE), (["Pulling", "Pulled"], AGE), (["Pulling"], AGE - 5)):
            with self.subTest(reasons):
                self.setUp()
                self.cluster.bind(self.pod, "n1", AGE)
                self.pod["status"]["initContainerStatuses"][0]["state"] = {"running": {"startedAt": ago(started)}}
                for reason in reasons:
                    self.cluster.event(self.pod, reason, f'{reason} image "launcher"', AGE, "kubelet", "Normal")
                self.assert_down("not-started", "disableSerialConsoleLog")
                self.cluster.event(self.pod, "Pulling", 'Pulling image "windows"', started, "kubelet", "Normal")
                self.assertEqual(self.findings("vm-down"), [])

    def test_a_failed_container_gets_the_command_for_its_log(self):
        self.cluster.run(self.pod, "n1", AGE)
        self.pod["status"]["containerStatuses"][0]["state"] = terminated("Error", 1, 30)
        set_phase(self.vmi, "Failed", 30)
        self.assert_down("not-started", f"logs {name_of(self.pod)} -n prod -c compute")


class MigrationTest(CausesCase):
    def hang(self, reason, message):
        pod = self.cluster.target_pod(self.cluster.migration(self.other, "move", 400), 400)
        self.cluster.bind(pod, "n1", 400)
        self.cluster.event(pod, reason, message, 60, "kubelet")
        (finding,) = self.findings("migration-stuck")
        return finding["fix"], self.ask("why", "prod/vmim/move")["nextStep"]

    def test_a_target_pod_gets_the_fix_of_a_start(self):
        for fix in self.hang("FailedCreatePodSandBox", NO_NETWORK):
            self.assertRegex(fix, "CNI.*backplane.*n1")

    def test_the_source_keeps_its_attachment(self):
        for fix in self.hang("FailedAttachVolume", 'Multi-Attach error for volume "pvc-other-root"'):
            self.assertNotIn("delete", fix)
            self.assertIn("other-root", fix)

    def test_the_kind_of_volume_that_the_driver_can_share(self):
        self.cluster.get("PersistentVolume", "pvc-other-root")["spec"]["csi"]["driver"] = "rbd.csi.ceph.com"
        failure = "Unsafe migration: Migration without shared storage is unsafe"
        self.cluster.fail_in_libvirt(self.cluster.migration(self.other, "move", 400), "n1", failure, 400)
        self.assertIn("volumeMode Block", self.ask("why", "prod/vmim/move")["nextStep"])
        self.assertIn("volumeMode Block", str(self.ask("check")))
        self.cluster.get("PersistentVolumeClaim", "other-root")["spec"]["volumeMode"] = "Block"
        self.assertNotIn("volumeMode Block", self.ask("why", "prod/vmim/move")["nextStep"])


if __name__ == "__main__":
    unittest.main()
