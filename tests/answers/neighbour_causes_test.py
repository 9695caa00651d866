# SPDX-License-Identifier: Apache-2.0
"""Where a message is missing or ambiguous, a neighbouring object decides the fix."""

import unittest

from cluster_builder import ago, set_condition, set_phase, terminated, uid_of
from end_timeline_test import END, EndTest, Scene
from start_causes_test import AGE, NO_MATCH, CausesCase, StartCase


class StartTest(StartCase):
    def assert_down(self, cause, *names):
        (finding,) = self.findings("vm-down")
        self.assertEqual(finding["cause"], cause)
        for name in names:
            self.assertIn(name, finding["fix"])
        return finding

    def test_silent_attempts_point_at_a_node_without_guests(self):
        event = self.cluster.event(self.pod, "Started", "Started container compute", 60, "kubelet", "Normal")
        event["source"]["host"] = "n1"
        self.cluster.objects.remove(self.pod)
        self.cluster.objects.remove(self.vmi)
        self.vm["status"] = {"printableStatus": "CrashLoopBackOff", "startFailure": {"consecutiveFailCount": 3}}
        self.assert_down("crash-loop", "n1", "AppArmor")
        self.cluster.get("Node", "n1")["metadata"]["labels"]["node.k0sproject.io/role"] = "control-plane"
        self.assert_down("crash-loop", "n1", "/var/lib/kubelet")
        self.cluster.vm("works", "n1")
        self.assertNotIn("n1", self.assert_down("crash-loop")["fix"])

    def test_a_host_device_beside_a_hotplugged_volume(self):
        self.cluster.run(self.pod, "n1", AGE)
        self.cluster.event(self.vmi, "SyncFailed", "failed to open /dev/vfio/7", 30, "virt-handler")
        self.assertNotIn("cgroup", self.assert_down("domain-error", "vfio-pci")["fix"])
        self.vmi["status"]["volumeStatus"] = [{"name": "data", "phase": "MountedToPod", "hotplugVolume": {}}]
        self.assert_down("domain-error", "cgroup")

    def test_the_remains_of_a_migration_in_longhorn(self):
        self.cluster.bind(self.pod, "n1", AGE)
        self.cluster.event(self.pod, "FailedAttachVolume", "volume pvc-app-root failed to attach", 60)
        status = {"state": "detached", "currentMigrationNodeID": "n2"}
        volume = self.cluster.add("longhorn.io/v1beta2", "Volume", "pvc-app-root", "longhorn-system", status=status)
        self.assert_down("volume", "currentMigrationNodeID", "n2")
        volume["status"]["state"] = "attached"
        self.assertNotIn("currentMigrationNodeID", str(self.assert_down("volume")))

    def test_no_virt_handler_gets_past_its_probe_of_the_node(self):
        self.cluster.unschedulable(self.pod, NO_MATCH, AGE)
        for node in ("n1", "n2"):
            self.cluster.get("Node", node)["metadata"]["labels"]["kubevirt.io/schedulable"] = "false"
            init = {"name": "virt-launcher", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}
            self.cluster.get("Pod", f"virt-handler-{node}")["status"]["initContainerStatuses"] = [init]
        self.assertIn("usr.sbin.libvirtd", str(self.ask("why", "prod/app")))


class NameTest(CausesCase):
    def test_the_name_of_a_vm_is_no_message(self):
        for name in ("importer", "share-manager"):
            vmi = self.cluster.vm(name, None, age=AGE)
            self.cluster.run(self.cluster.launcher(vmi), "n1", AGE)
            self.cluster.event(vmi, "SyncFailed", f"prod_{name[:8]}: chown disk.img: permission denied", 30)
        self.assertEqual({each["cause"] for each in self.findings("vm-down")}, {"domain-error"})


class ComponentTest(CausesCase):
    def test_a_budget_that_a_pending_replica_uses_up(self):
        labels = {"kubevirt.io": "virt-api", "set": "a"}
        pods = []
        for name in ("virt-api-old", "virt-api-new"):
            spec = {"containers": [{"name": "virt-api", "image": "virt-api"}]}
            pods.append(self.cluster.add("v1", "Pod", name, "kubevirt", spec=spec, status={"phase": "Pending"}))
            pods[-1]["metadata"]["labels"] = labels
        self.cluster.run(pods[0], "n1", AGE)
        self.cluster.unschedulable(pods[1], NO_MATCH, AGE)
        status = {"observedGeneration": 1, "disruptionsAllowed": 0, "currentHealthy": 1, "desiredHealthy": 1}
        budget = {"spec": {"selector": {"matchLabels": labels}, "minAvailable": 1}, "status": status}
        self.cluster.add("policy/v1", "PodDisruptionBudget", "api", "kubevirt", **budget)
        self.cluster.cordon("n1", 2 * AGE)
        (finding,) = self.findings("drain-held")
        self.assertRegex(finding["fix"], "virt-api-new.*spec.infra.nodePlacement")

    def pending_pod(self, name, namespace, labels, age):
        spec = {"containers": [{"name": name, "image": name}]}
        pod = self.cluster.add("v1", "Pod", name, namespace, age, spec=spec, status={"phase": "Pending"})
        pod["metadata"]["labels"] = labels
        return pod

    def held_drains(self):
        return [each["cause"] for each in self.ask("stuck", "-A") if each["state"] == "drain-held"]

    def test_a_drain_whose_only_other_node_is_down(self):
        self.cluster.cordon("n1", 2 * AGE)
        self.pending_pod("virt-api-new", "kubevirt", {"kubevirt.io": "virt-api"}, AGE)
        self.assertEqual(self.held_drains(), [])
        set_condition(self.cluster.get("Node", "n2"), "Ready", False, AGE)
        self.assertEqual(self.held_drains(), ["unavailable-node"])

    def test_an_upgrade_whose_repository_does_not_start(self):
        job = self.pending_pod("job", "harvester-system", {"harvesterhci.io/upgradeJobType": "post-drain"}, 2 * AGE)
        self.cluster.run(job, "n1", 2 * AGE)
        repo = self.pending_pod("repo", "harvester-system", {"harvesterhci.io/upgradeComponent": "repo"}, 2 * AGE)
        self.assertEqual(self.held_drains(), ["upgrade-job"])
        job["metadata"] |= {"name": "up-post-drain-n1", "labels": {"harvesterhci.io/upgradeComponent": "node"}}
        self.assertEqual(self.held_drains(), ["upgrade-job"])
        self.cluster.run(repo, "n2", AGE)
        self.assertEqual(self.held_drains(), [])

    def test_a_failing_import_that_no_vm_uses(self):
        status = {"phase": "ImportInProgress", "restartCount": 5}
        volume = self.cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "golden", status=status)
        set_condition(volume, "Running", False, 60, reason="Error", message="A larger PVC is required")
        self.assertEqual([each["cause"] for each in self.findings("kubevirt-degraded")], ["disk-full"])
        volume["status"]["phase"] = "Succeeded"
        self.assertEqual(self.findings("kubevirt-degraded"), [])

    def test_an_upgrade_whose_image_is_not_imported(self):
        volume = self.cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "hvst-upgrade-a", "harvester-system")
        for message in ("A larger PVC is required", "OOMKilled"):
            volume["status"] = {"phase": "ImportInProgress", "restartCount": 5}
            set_condition(volume, "Running", False, 60, reason="Error", message=message)
            (row,) = self.ask("stuck", "-n", "prod")
            self.assertEqual((row["cause"], row["vmi"], row["node"]), ("upgrade-image", None, None))
            self.assertIn("podResourceRequirements", self.findings("drain-held")[0]["fix"])
        for phase, age, held in (
            ("ImportScheduled", 60, False),
            ("ImportScheduled", 3600, True),
            ("ImportInProgress", 3600, False),
            ("Succeeded", 3600, False),
        ):
            volume["status"] = {"phase": phase}
            set_condition(volume, "Running", phase == "ImportInProgress", age)
            self.assertEqual(self.held_drains(), ["upgrade-image"] * held)

    def test_a_rollout_that_stalls_with_ready_pods(self):
        self.cluster.get("KubeVirt", "kubevirt")["status"] |= {"phase": "Deploying", "conditions": []}
        (finding,) = self.findings("kubevirt-unhealthy")
        self.assertIn("Deploying", self.scoutctl("stuck", "-A", "--from", "dump.json").stdout)
        self.assertIn("install-strategy-identifier", str(finding["commands"]))


class MigrationTest(CausesCase):
    def test_a_migration_whose_guest_has_arrived_is_not_cancelled(self):
        migration = self.cluster.migration(self.other, "move", 9000)
        self.cluster.run(self.cluster.target_pod(migration, 9000), "n1", 9000)
        set_phase(migration, "Running", 8990)
        state = self.other["status"]["migrationState"] = migration["status"]["migrationState"]
        state |= {"migrationUid": uid_of(migration), "startTimestamp": ago(8990), "mode": "PreCopy"}
        self.assertIn("delete vmim", str(self.findings("migration-stuck")))
        state["endTimestamp"] = ago(8900)
        (finding,) = self.findings("migration-stuck")
        self.assertNotIn("delete", str(finding["commands"]))

    def test_a_target_on_the_source_node(self):
        migration = self.cluster.migration(self.other, "move", 400)
        state = migration["status"]["migrationState"]
        state |= {"sourceNode": "n2", "targetNode": "n2"}
        set_phase(migration, "PreparingTarget", 390)
        self.assertIn("schedulerName", self.ask("stuck", "-A")[0]["advice"])
        set_phase(migration, "Failed", 90)
        state |= {"failed": True, "failureReason": "Target pod is down"}
        self.assertEqual(self.ask("why", "vmim/move")["cause"], "same-host")
        self.assertIn("schedulerName", self.findings("vm-unhealthy")[0]["fix"])
        migration["spec"]["sendTo"] = {"migrationID": "a", "connectURL": "far.example:9185"}
        self.assertEqual(self.ask("why", "vmim/move")["cause"], "target-pod-died")

    def test_a_pending_migration_of_a_vm_that_is_down(self):
        self.cluster.migration(self.other, "move", 400)
        self.assertIsNone(self.ask("stuck", "-A")[0]["cause"])
        set_condition(self.other, "Paused", True, 390, reason="PausedIOError")
        (row,), (down,) = self.ask("stuck", "-A"), self.findings("vm-down")
        self.assertEqual((row["state"], row["cause"], row["advice"]), ("pending", down["cause"], down["fix"]))

    def test_a_target_pod_without_a_node_gets_the_fix_of_why(self):
        message = "0/2 nodes are available: 1 Insufficient hugepages-1Gi."
        self.cluster.wait_for_a_node(self.cluster.migration(self.other, "move", 200), message, 200)
        (finding,) = self.findings("migration-stuck")
        self.assertIn("hugepages-1Gi", finding["fix"])


class SideContainerTest(EndTest):
    def killed(self, name, before):
        scene = Scene().fail()
        scene.pod["spec"]["containers"].append({"name": name, "resources": {"limits": {"memory": "80M"}}})
        state = terminated("OOMKilled", 137, END + before)
        scene.pod["status"]["containerStatuses"].append({"name": name, "state": state})
        return scene

    def test_it_counts_if_it_was_killed_just_before_the_end(self):
        for name, kind in (("virtiofs-a", "virtiofs"), ("volumeos", "container-disk"), ("hook-sidecar-0", "sidecar")):
            with self.subTest(name):
                self.assertIn(f"type {kind}", str(self.expect(self.killed(name, 10), "own-limit", name)))
                self.expect(self.killed(name, 3600), "guest-crash")
                self.expect(self.killed(name, -20), "guest-crash")

    def test_a_container_that_the_guest_does_not_need(self):
        self.expect(self.killed("log-shipper", 10), "guest-crash")


if __name__ == "__main__":
    unittest.main()
