# SPDX-License-Identifier: Apache-2.0
"""What a platform's own upgrade waits for or refuses, and the routine work that is no obstacle."""

import copy
import json
import unittest

from cluster_builder import DAY, DRIVER, PHASES, ago, end_pod, name_of, set_condition, set_phase, uid_of
from limits_test import HOSTNAME, HOUR, LONGHORN, NODES, LimitsTest, codes

CONFIG = "machineconfiguration.openshift.io/"


class HoldsCase(LimitsTest):
    def start(self, nodes=NODES):
        super().start(nodes)
        self.budget("prod", "unrelated", {"app": "none"}, 2, 1)
        self.cluster.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, spec={})
        self.nodes = [self.cluster.get("Node", name) for name in nodes]

    def holds(self, words="--all"):
        return [(each["object"], each["cause"]) for each in self.expect("blocks", words)["blockers"]]

    def check(self, exit_code, *words):
        report = self.answer("check", *words, *self.source(), exit_code=exit_code)
        return {(each["code"], each["cause"]): each for each in report["findings"]}

    def collected(self):
        """The flags for the live cluster, and those for a dump of it."""
        _, flags = self.serve()
        self.scoutctl("collect", "-o", "collected.json", *flags, exit_code=0)
        return flags, ("--from", "collected.json")


class HarvesterCase(HoldsCase):
    def start(self, nodes=NODES):
        super().start(nodes)
        for node in self.nodes:
            node["metadata"]["labels"]["harvesterhci.io/managed"] = "true"
            node["status"]["nodeInfo"]["osImage"] = "Harvester v1.8.2"
        self.volume("app-root", "healthy")

    def volume(self, claim, robustness="degraded", good=2, wanted=3, node="n2", rebuilds=False):
        status = {"currentNodeID": node, "robustness": robustness}
        status["kubernetesStatus"] = {"namespace": "prod", "pvcName": claim}
        api = "longhorn.io/v1beta2"
        self.cluster.add(api, "Volume", f"v-{claim}", LONGHORN, spec={"numberOfReplicas": wanted}, status=status)
        for i in range(good + rebuilds):
            spec = {"volumeName": f"v-{claim}", "nodeID": NODES[i], "healthyAt": ago(DAY) if i < good else ""}
            self.cluster.add(api, "Replica", f"{claim}-{i}", LONGHORN, spec=spec)
        return status


class WaitTest(HarvesterCase):
    def job(self, age, node="n1", tainted=False, step="pre-drain"):
        self.cluster.cordon(node, age)
        if tainted:
            taint = {"key": "kubevirt.io/drain", "value": "draining", "effect": "NoSchedule"}
            self.cluster.get("Node", node)["spec"]["taints"].append(taint)
        pod = self.pod("harvester-system", "job", node, {"harvesterhci.io/upgradeJobType": step}, "Job")
        pod["metadata"]["creationTimestamp"] = ago(age)
        return pod

    def stuck_rows(self, *source):
        return self.answer("stuck", "-A", *source)

    def expect_stuck(self, node, holder, cause):
        (row,) = (each for each in self.stuck_rows(*self.source()) if each["state"] == "drain-held")
        self.assertEqual((row["node"], row["cause"]), (node, cause))
        self.assertIn(holder.partition("/")[2], json.dumps(row))
        findings = self.check(1)
        self.assertEqual(findings["drain-held", cause]["subjects"], [f"node/{node}"])
        self.assertNotIn(("drain-blocked", cause), findings)
        self.assertEqual(self.holds(), [(holder, cause)])

    def expect_calm(self):
        self.assertEqual(self.stuck_rows(*self.source()), [])
        self.check(0)
        return self.expect("completes")

    def ended_vmi(self, phase):
        self.cluster.run_strategy = "Manual"
        vmi = self.cluster.vm("old", "n3")
        set_phase(vmi, phase, HOUR)
        end_pod(self.cluster.launcher(vmi), HOUR)

    def test_any_attached_volume_holds_the_step(self):
        self.job(HOUR)
        self.volume("detached", "unknown", node="")
        status = self.volume("metrics")
        for robustness in ("degraded", "unknown", "faulted"):
            status["robustness"] = robustness
            self.expect_stuck("n1", "pvc/prod/metrics", "degraded-volume")

    def test_longhorns_reason_is_read_live_and_collected(self):
        self.job(3000 * DAY)
        condition = {"type": "Scheduled", "status": "False", "message": "disks full", "lastTransitionTime": ""}
        status = self.volume("metrics")
        status["conditions"] = [condition]
        for source in self.collected():
            self.assertIn("disks full", json.dumps(self.stuck_rows(*source)))
        status["conditions"] = {"scheduled": condition}
        self.expect_stuck("n1", "pvc/prod/metrics", "degraded-volume")

    def test_a_step_that_has_just_begun(self):
        self.job(60)
        self.volume("metrics")
        self.assertIn("may-hang", codes(self.expect_calm()))

    def test_a_replica_that_had_no_room_before_the_step(self):
        self.job(60)
        condition = {"type": "Scheduled", "status": "False"}
        self.volume("metrics")["conditions"] = [condition]
        for since in ("", ago(30), ago(HOUR)):
            condition["lastTransitionTime"] = since
            self.expect_calm()
        condition["lastTransitionTime"] = ago(DAY)
        self.assertEqual(self.holds(), [("pvc/prod/metrics", "degraded-volume")])
        self.assertIn(("drain-blocked", "degraded-volume"), self.check(1))

    def test_a_failed_job(self):
        for step in ("pre-drain", "post-drain"):
            self.start()
            end_pod(self.job(HOUR, step=step), 600, "Error", 1)
            self.volume("metrics")
            self.expect_stuck("n1", "pod/harvester-system/job", "upgrade-job")

    def test_a_failed_job_is_read_live_and_collected(self):
        end_pod(self.job(3000 * DAY), 600, "Error", 1)
        for source in self.collected():
            self.assertIn("upgrade-job", [each["cause"] for each in self.stuck_rows(*source)])

    def test_a_failed_job_and_a_cordon_without_a_time(self):
        for age, tainted, held in ((HOUR, False, True), (20 * DAY, False, False), (20 * DAY, True, True)):
            self.start()
            end_pod(self.job(age, "n3", tainted), age - 60, "Error", 1)
            del self.nodes[2]["spec"]["taints"][0]["timeAdded"]
            self.assertEqual([each["cause"] for each in self.stuck_rows(*self.source())], ["upgrade-job"] * held)

    def test_an_ended_job_that_holds_nothing(self):
        job = self.job(HOUR, "n3")
        end_pod(job, 600)
        self.assertEqual(self.stuck_rows(*self.source()), [])
        end_pod(job, 600, "Error", 1)
        self.cluster.cordon("n3", 60)
        self.assertEqual(self.stuck_rows(*self.source()), [])
        self.cluster.cordon("n3", HOUR)
        retry = self.pod("harvester-system", "retry", "n3", job["metadata"]["labels"], "Job")
        retry["metadata"]["creationTimestamp"] = ago(590)
        self.expect_calm()

    def test_a_rebuild_gets_more_time(self):
        job = self.job(HOUR)
        self.volume("metrics", rebuilds=True)
        self.expect_calm()
        job["metadata"]["creationTimestamp"] = ago(3 * HOUR)
        self.expect_stuck("n1", "pvc/prod/metrics", "degraded-volume")

    def test_two_nodes_need_two_replicas(self):
        self.start(NODES[:2])
        self.volume("two")
        self.assertEqual(codes(self.expect_calm()), [])
        self.volume("one", good=1)
        self.assertEqual(self.holds(), [("pvc/prod/one", "degraded-volume")])

    def test_the_upgrade_removes_its_taint(self):
        self.start(NODES[:2])
        self.job(10, tainted=True)
        self.assertEqual(self.expect("completes")["shutdowns"], [])

    def test_a_failed_vmi(self):
        self.ended_vmi("Failed")
        (blocker,) = self.expect("blocks")["blockers"]
        self.assertEqual((blocker["vmi"], blocker["node"], blocker["step"]), ("prod/old", "n3", 2))
        self.assertIn("kubectl delete vmi old -n prod", blocker["commands"])
        self.job(HOUR, "n3", tainted=True)
        self.volume("metrics")
        self.expect_stuck("n3", "vmi/prod/old", "leftover-vmi")

    def test_a_vmi_that_has_succeeded(self):
        self.ended_vmi("Succeeded")
        self.expect("completes")

    def test_a_vm_that_does_not_leave(self):
        self.job(HOUR, tainted=True)
        self.expect_stuck("n1", "vmi/prod/app", "remaining-vm")

    def test_an_evacuations_budget_on_any_node(self):
        selector = {"kubevirt.io/created-by": uid_of(self.vmi)}
        self.budget("prod", "kubevirt-disruption-budget-a", selector, 1, 1)
        self.expect_calm()
        name = name_of(self.budget("prod", "kubevirt-migration-pdb-kubevirt-evacuation-a", selector, 1, 2))
        self.assertEqual(self.holds(), [(f"pdb/prod/{name}", "evacuation-budget")])
        self.job(HOUR, "n3", tainted=True)
        self.expect_stuck("n3", f"pdb/prod/{name}", "evacuation-budget")

    def test_a_job_without_a_visible_cause(self):
        self.job(3 * HOUR, "n3", step="post-drain")
        self.expect_stuck("n3", "pod/harvester-system/job", "upgrade-job")


class RefusalTest(HarvesterCase):
    def test_refusals_hold_only_the_platforms_upgrade(self):
        self.volume("archive", "unknown", good=1, wanted=1, node="")
        self.volume("metrics")
        self.cluster.cordon("n3", 60)
        expected = [("pvc/prod/archive", "single-replica"), ("pvc/prod/metrics", "degraded-volume")]
        expected.append(("node/n3", "unavailable-node"))
        self.assertEqual(self.holds(), expected)
        findings = self.check(1)
        for holder, cause in expected:
            self.assertEqual(findings["drain-blocked", cause]["subjects"], [holder])
        self.expect("completes", "n1")
        self.scoutctl("drain", "n1", "--dry-run", *self.source(), exit_code=0)

    def test_a_single_node_may_have_single_replicas(self):
        self.start(NODES[:1])
        self.volume("data", "healthy", good=1, wanted=1, node="n1")
        self.expect("completes")

    def test_a_hotplugged_disk_that_the_vm_lacks(self):
        self.cluster.disk("hot", "ReadWriteMany", "Block")
        self.vmi["spec"] = copy.deepcopy(self.vmi["spec"])
        claim = {"claimName": "hot", "hotpluggable": True}
        self.vmi["spec"]["volumes"].append({"name": "hot", "persistentVolumeClaim": claim})
        self.assertEqual(self.holds(), [("vmi/prod/app", "hotplugged-disk")])
        for node in self.nodes:
            node["status"]["nodeInfo"]["osImage"] = "Harvester v1.8.1"
        self.expect("completes")

    def test_the_maintenance_mode(self):
        def is_refused():
            return "maintenance-refused" in self.expect("completes", "n1")["noteCodes"]

        for node, refused in zip(self.nodes, (True, True, False), strict=True):
            node["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = "true"
            self.assertEqual(is_refused(), refused)
        self.nodes[2]["metadata"]["annotations"]["harvesterhci.io/maintain-status"] = "completed"
        self.assertTrue(is_refused())
        self.start()
        self.vmi["spec"]["evictionStrategy"] = "LiveMigrateIfPossible"
        set_condition(self.vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable")
        self.assertTrue(is_refused())


class PoolTest(HoldsCase):
    def start(self, nodes=NODES):
        super().start(nodes)
        for node in self.nodes:
            configs = {f"{CONFIG}{k}Config": "rendered-worker-a" for k in ("current", "desired")}
            node["metadata"]["annotations"] |= configs
        self.pool = self.cluster.add(f"{CONFIG}v1", "MachineConfigPool", "worker", None, spec={})

    def test_each_kind_of_unavailable_node_stalls_the_pool(self):
        for kind in ("Ready", "DiskPressure", "NetworkUnavailable"):
            self.start()
            set_condition(self.nodes[2], kind, kind != "Ready", HOUR)
            self.assertEqual(self.holds(), [("node/n3", "unavailable-node")])

    def test_a_larger_limit_leaves_the_node_behind(self):
        self.cluster.cordon("n3", HOUR)
        self.assertIn(("drain-blocked", "unavailable-node"), self.check(1))
        self.pool["spec"]["maxUnavailable"] = 2
        self.assertEqual([step["nodes"] for step in self.expect("completes")["steps"]], [["n1"], ["n2"]])
        self.assertIn(("drain-may-block", "unavailable-node"), self.check(0))
        self.cluster.objects.remove(self.pool)
        self.expect("unknown")

    def test_a_node_that_is_being_updated(self):
        self.cluster.cordon("n3", 60)
        annotations = self.nodes[2]["metadata"]["annotations"]
        annotations[f"{CONFIG}desiredConfig"] = "rendered-worker-b"
        self.live_and_collected(self.serve()[1], 0)
        annotations[f"{CONFIG}desiredConfig"] = "(redacted)"
        self.expect("unknown")


class ClusterApiTest(HoldsCase):
    def test_the_drain_label(self):
        upgrade, label = "--all --platform cluster-api", {"cluster.x-k8s.io/drain": "skip"}
        pod = self.pod("prod", "db", "n2", {"app": "db"})
        self.budget("prod", "db", {"app": "db"}, 1, 1)
        self.assertIn("timeout", self.expect("blocks", upgrade)["blockers"][0]["reasons"][-1])
        for each in (pod, self.cluster.launcher(self.vmi)):
            each["metadata"]["labels"] |= label
        self.assertEqual([each["cause"] for each in self.expect("completes", upgrade)["shutdowns"]], ["drain-skipped"])
        self.assertEqual(self.expect("blocks")["shutdowns"], [])

    def test_a_guest_node_needs_its_provider(self):
        self.vmi["spec"]["evictionStrategy"] = "External"
        self.vmi["metadata"]["labels"]["capk.cluster.x-k8s.io/kubevirt-machine-name"] = "app"
        provider = self.pod("capk", "manager", "n2", {"cluster.x-k8s.io/provider": "infrastructure-kubevirt"})
        self.check(0)
        set_condition(provider, "Ready", False, HOUR)
        self.assertEqual(self.check(1)["drain-blocked", "external-strategy"]["commands"], [])


class StateClaimTest(HoldsCase):
    def setUp(self):
        super().setUp()
        name = "persistent-state-for-app-abcde"
        self.cluster.disk(name, "ReadWriteOnce", "Filesystem")
        volumes = self.cluster.launcher(self.vmi)["spec"]["volumes"]
        volumes.append({"name": "vm-state", "persistentVolumeClaim": {"claimName": name}})
        self.volume = self.cluster.get("PersistentVolume", f"pvc-{name}")
        self.storage = self.cluster.get("StorageClass", "shared")
        self.storage["metadata"]["annotations"] = {"storageclass.kubernetes.io/is-default-class": "true"}

    def verdicts(self, *source):
        return [each["verdict"] for each in self.answer("where", "prod/app", *(source or self.source()))["nodes"]]

    def test_a_class_for_all_nodes(self):
        self.assertEqual(self.verdicts(), ["can", "can"])
        self.check(0)
        self.storage["metadata"]["annotations"] = {}
        self.assertEqual(self.verdicts(), ["unknown", "unknown"])

    def test_the_configured_class_decides(self):
        only = [{"matchLabelExpressions": [{"key": HOSTNAME, "values": ["n1", "n2"]}]}]
        self.cluster.add("storage.k8s.io/v1", "StorageClass", "near", None, provisioner=DRIVER, allowedTopologies=only)
        self.cluster.kubevirt["spec"]["configuration"]["vmStateStorageClass"] = "near"
        for source in self.collected():
            self.assertEqual(self.verdicts(*source), ["can", "cannot"])

    def test_a_node_without_the_driver(self):
        self.cluster.get("CSINode", "n3")["spec"]["drivers"] = []
        self.assertEqual(self.verdicts(), ["can", "cannot"])

    def test_local_volumes_must_follow_the_pod(self):
        term = {"matchExpressions": [{"key": HOSTNAME, "operator": "In", "values": ["n1"]}]}
        self.volume["spec"]["nodeAffinity"] = {"required": {"nodeSelectorTerms": [term]}}
        self.assertEqual(self.verdicts(), ["unknown", "unknown"])
        self.storage["volumeBindingMode"] = "WaitForFirstConsumer"
        self.assertEqual(self.verdicts(), ["can", "can"])
        self.storage["provisioner"] = "kubernetes.io/no-provisioner"
        self.assertEqual(self.verdicts(), ["unknown", "unknown"])


class ImageVolumeTest(HoldsCase):
    def setUp(self):
        super().setUp()
        self.cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}

    def disable_gate(self):
        gates = {"disabledFeatureGates": ["ImageVolume"]}
        self.cluster.kubevirt["spec"]["configuration"]["developerConfiguration"] = gates

    def test_a_container_disk(self):
        self.check(0, "--kubevirt", "1.9")
        self.vmi["spec"]["volumes"].append({"name": "tools", "containerDisk": {"image": "tools"}})
        self.assertEqual(list(self.check(3, "--kubevirt", "1.9")), [("not-checked", "image-volume")])
        self.disable_gate()
        self.check(0, "--kubevirt", "1.9")

    def test_a_kernel_image(self):
        self.vmi["spec"]["domain"]["firmware"] = {"kernelBoot": {"container": {"image": "kernel"}}}
        for source in self.collected():
            report = self.answer("check", "--kubevirt", "1.9", *source, exit_code=3)
            self.assertEqual([each["cause"] for each in report["findings"]], ["image-volume"])
        for node in self.nodes:
            node["status"]["nodeInfo"]["kubeletVersion"] = "v1.35.0"
        self.check(0, "--kubevirt", "1.9")

    def test_launchers_under_the_gate(self):
        self.cluster.kubevirt["status"] |= {f"{key}KubeVirtVersion": "v1.9.0" for key in ("observed", "target")}
        pod = self.cluster.launcher(self.vmi)
        pod["spec"]["containers"].append({"name": "volumetools", "image": "tools"})
        self.assertIn("image-volume", json.dumps(self.answer("where", "prod/app", *self.source(), exit_code=3)))
        pod["spec"]["containers"].pop()
        pod["status"]["initContainerStatuses"].append({"name": "volumetools", "imageID": "tools:1"})
        self.assertEqual(self.blockers(), [("n1", "image-digest")])
        self.disable_gate()
        self.expect("completes")


class RoutineTest(HoldsCase):
    def test_each_phase_of_a_healthy_migration(self):
        def expect_note():
            self.assertEqual(self.check(0)["drain-waits", "migrating"]["subjects"], ["vmi/prod/app"])

        migration = self.cluster.migration(self.vmi, "move", 20)
        expect_note()
        pod = self.cluster.target_pod(migration, 20)
        expect_note()
        self.cluster.run(pod, "n2", 15)
        expect_note()
        for phase in PHASES[2:]:
            set_phase(migration, phase, 10)
        state = self.vmi["status"]["migrationState"] = migration["status"]["migrationState"]
        state |= {"migrationUid": uid_of(migration), "startTimestamp": ago(10), "sourceNode": "n1", "targetNode": "n2"}
        expect_note()
        self.assertEqual([each["vmi"] for each in self.expect("completes", "n2")["vms"]], ["prod/app"])
        state["abortRequested"] = True
        self.expect("unknown")

    def test_a_migration_that_hangs_is_not_assumed_to_succeed(self):
        migration = self.cluster.migration(self.vmi, "move", HOUR)
        self.cluster.run(self.cluster.target_pod(migration, HOUR), "n2", HOUR)
        set_phase(migration, "PreparingTarget", HOUR)
        state = self.vmi["status"]["migrationState"] = migration["status"]["migrationState"]
        state |= {"migrationUid": uid_of(migration), "sourceNode": "n1", "targetNode": "n2"}
        self.expect("unknown")
        set_phase(migration, "Running", HOUR)
        for mode in ("PostCopy", "PreCopy"):
            state |= {"startTimestamp": ago(HOUR), "mode": mode}
            self.expect("unknown")
        state["migrationConfiguration"] = {"completionTimeoutPerGiB": 2 * HOUR}
        self.expect("completes")

    def test_a_risk_to_many_vms_is_one_statement(self):
        for node in self.nodes[:2]:
            node["metadata"]["labels"]["disk"] = "ssd"
        self.cluster.vm("other", "n1", 1)
        for i in range(4):
            self.cluster.vm(f"db{i}", "n1", selector={"disk": "ssd"})
        self.nodes[1]["status"]["allocatable"]["memory"] = "19Gi"
        (detail,) = self.check(0)["drain-may-block", "other-choice"]["details"]
        self.assertIn("(n1, n2)", detail["evidence"][0])
        (command,) = detail["commands"]
        self.scoutctl(*command.split()[1:], exit_code=0)


if __name__ == "__main__":
    unittest.main()
