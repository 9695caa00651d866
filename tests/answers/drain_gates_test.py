# SPDX-License-Identifier: Apache-2.0
"""What the plan of `scoutctl drain` says about its gates, its stops and the other pods."""

import json
import os
import unittest
from pathlib import Path

from cluster_builder import Cluster, ago, set_condition
from harness import AnswerTest
from platform_clusters import CLUSTERS, Kubeadm, KubeadmWithLonghorn, KubeadmWithRook
from platform_workloads import HOSTNAME, make_unready

RECORD = "virt-scout.io/drain"
DATA = os.environ.get("SCOUT_TEST_DATA")


def effects(plan, code):
    return {each["effect"] for each in plan["warnings"] if each["code"] == code}


def vms(plan):
    return {vm["vmi"].partition("/")[2]: vm for step in plan["steps"] for vm in step["vms"]}


class PlanTest(AnswerTest):
    def plan(self, objects, words, exit_code):
        return self.answer("drain", *words.split(), "--dry-run", "--from", self.dump(objects), exit_code=exit_code)


class GatesTest(PlanTest):
    def test_no_gate_holds_a_healthy_platform(self):
        for name in ("harvester", "longhorn", "rook", "openshift"):
            with self.subTest(name):
                plan = self.plan(CLUSTERS[name]().items(), "--all --evict-pods", 0)
                self.assertLessEqual({each["code"] for each in plan["warnings"]}, {"pod-data"})
                self.assertLess({"quorum", "longhorn", "ceph", "reboot"}, {each["name"] for each in plan["gates"]})

    def test_control_plane_nodes_go_one_at_a_time(self):
        plan = self.plan(Kubeadm().items(), "--all --max-unavailable 3 -l node-role.kubernetes.io/control-plane", 0)
        self.assertEqual([len(step["nodes"]) for step in plan["steps"]], [1, 1, 1])

    def test_a_control_plane_node_that_is_not_selected_counts(self):
        record = {RECORD: json.dumps({"version": 1, "phase": "drained", "upgrade": "another"})}
        gone = {"node": "cp-4", "record": {"phase": "upgraded", "baseline": {"controlPlane": True}}}
        checkpoint = {"virt-scout.io/upgrade-another": json.dumps({"version": 1, "records": [gone]})}
        for change in (
            lambda cluster: cluster.get("Node", "worker-1")["metadata"]["annotations"].update(checkpoint),
            lambda cluster: set_condition(cluster.get("Node", "cp-2"), "Ready", False, 60),
            lambda cluster: cluster.get("Node", "cp-2")["metadata"]["annotations"].update(record),
            lambda cluster: make_unready(cluster.get("Pod", "etcd-cp-2")),
        ):
            cluster = Kubeadm()
            change(cluster)
            self.assertEqual(effects(self.plan(cluster.items(), f"--all -l {HOSTNAME}=cp-1", 3), "quorum"), {"waits"})

    def test_the_last_replica_blocks_unless_it_is_waived(self):
        objects = KubeadmWithLonghorn().items()
        first, *others = (each for each in objects if each["kind"] == "Replica")
        objects = [each for each in objects if not (each in others and each["spec"]["volumeName"] == first["spec"]["volumeName"])]
        self.assertEqual(effects(self.plan(objects, "--all", 1), "longhorn"), {"blocks"})
        for words in ("--no-reboot", "--waive longhorn"):
            self.assertEqual(effects(self.plan(objects, f"--all {words}", 0), "longhorn"), {"warns"})
        self.plan(objects, "--all --waive ceph", 1)

    def test_a_degraded_volume_holds_the_run(self):
        objects = KubeadmWithLonghorn().items()
        volume = next(each for each in objects if each["kind"] == "Volume" and each["status"]["currentNodeID"])
        volume["status"]["robustness"] = "degraded"
        self.assertEqual(effects(self.plan(objects, "--all", 3), "longhorn"), {"waits"})
        node = next(each for each in objects if each["metadata"]["name"] == "worker-1" and each["kind"] == "Node")
        node["metadata"]["annotations"][RECORD] = json.dumps({"version": 1, "phase": "drained", "cordoned": True})
        self.assertEqual(effects(self.plan(objects, f"--all -l {HOSTNAME}=worker-1", 3), "longhorn"), {"waits"})

    def test_ceph(self):
        for change, exit_code in (("lose_an_osd", 1), ("lose_a_monitor", 3)):
            cluster = KubeadmWithRook()
            getattr(cluster.rook, change)()
            self.assertIn("waits", effects(self.plan(cluster.items(), "--all", exit_code), "ceph"))

    def test_other_pods(self):
        cluster = Kubeadm()
        cluster.pod("prod", "debug", "worker-1", {})
        cluster.get("PodDisruptionBudget", "prometheus-k8s")["spec"]["minAvailable"] = 2
        plan = self.plan(cluster.items(), "--all", 0)
        self.assertEqual((effects(plan, "pod-budget"), effects(plan, "bare-pods")), ({"warns"}, set()))
        self.assertGreater(plan["pods"], 10)
        plan = self.plan(cluster.items(), "--all --evict-pods", 1)
        self.assertEqual((effects(plan, "pod-budget"), effects(plan, "bare-pods")), ({"blocks"}, {"blocks"}))
        namespace = cluster.get("PodDisruptionBudget", "prometheus-k8s")["metadata"]["namespace"]
        plan = self.plan(cluster.items(), f"--all --evict-pods --ignore-pdb {namespace}/prometheus-k8s", 1)
        self.assertEqual(effects(plan, "pod-budget"), set())

    @unittest.skipUnless(DATA, "SCOUT_TEST_DATA is not set")
    def test_a_vm_that_never_starts(self):
        (dump,) = Path(DATA, "real-cluster-2").glob("never-start.*")
        plan = self.answer("drain", "n1", "--dry-run", "--from", dump, exit_code=3)
        self.assertEqual((vms(plan)["auth"]["action"], vms(plan)["auth"]["node"]), ("wait", "n1"))
        self.assertIn(("vm-stuck", ["shop/auth"]), [(each["code"], each["subjects"]) for each in plan["warnings"]])


class VmsTest(PlanTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.nodes("n1", "n2")
        self.vmi = self.cluster.vm("app", "n1", selector={HOSTNAME: "n1"})

    def test_the_plan_names_what_a_stop_loses(self):
        self.vmi["spec"]["volumes"].append({"name": "scratch", "emptyDisk": {"capacity": "1Gi"}})
        self.vmi["spec"]["domain"]["devices"]["disks"].append({"name": "scratch", "disk": {}})
        vm = vms(self.plan(self.cluster.objects, "n1 --stop-unmovable", 0))["app"]
        self.assertEqual((vm["action"], vm["stopCost"]), ("stop", "loses-state"))
        run = self.scoutctl("drain", "n1", "--stop-unmovable", "--dry-run", "--from", self.dump(self.cluster.objects))
        self.assertIn("scratch", run.stdout)

    def test_a_guest_clusters_node_is_left_to_an_eviction(self):
        self.vmi["spec"]["evictionStrategy"] = "External"
        self.vmi["metadata"]["labels"]["capk.cluster.x-k8s.io/kubevirt-machine-name"] = "app"
        for words, exit_code, action in (("--stop-unmovable", 1, "unmovable"), ("--evict-pods", 0, "evict")):
            self.assertEqual(vms(self.plan(self.cluster.objects, f"n1 {words}", exit_code))["app"]["action"], action)

    def test_a_vm_that_tolerates_the_cordon_is_named(self):
        self.cluster.vm("eager", "n2")["spec"]["tolerations"] = [{"operator": "Exists"}]
        plan = self.plan(self.cluster.objects, "--all --stop-unmovable", 0)
        self.assertEqual([(each["code"], each["subjects"]) for each in plan["warnings"]], [("tolerates-cordon", ["prod/eager"])])

    def test_no_reboot_destroys_the_claim_of_a_skipped_vm(self):
        self.cluster.get("PersistentVolumeClaim", "app-root")["metadata"]["deletionTimestamp"] = ago(60)
        self.assertEqual(effects(self.plan(self.cluster.objects, "--all --skip app", 1), "vm-data"), {"blocks"})
        self.plan(self.cluster.objects, "--all --no-reboot --skip app", 0)

    def test_a_guest_that_writes_to_another_claim_does_not_migrate(self):
        volumes = self.cluster.launcher(self.cluster.vm("split", "n2"))["spec"]["volumes"]
        self.cluster.disk("new", "ReadWriteMany", "Block")
        volumes[-1] = {"name": "root", "persistentVolumeClaim": {"claimName": "new"}}
        vm = vms(self.plan(self.cluster.objects, "n2 --stop-unmovable", 1))["split"]
        self.assertEqual((vm["action"], vm["stopCost"]), ("unmovable", "refused"))

    def test_an_edited_command_repeats_no_reboot_unannounced(self):
        failed = {"phase": "drained", "cordoned": True, "attempt": {"uid": "old", "exitCode": 255}}
        for node, record in (("n1", {"phase": "done"}), ("n2", failed)):
            annotations = self.cluster.get("Node", node)["metadata"]["annotations"]
            annotations[RECORD] = json.dumps({"version": 1, "upgrade": "another"} | record)
        plan = self.plan(self.cluster.objects, "--all --stop-unmovable", 1)
        self.assertEqual({each["code"]: each["subjects"] for each in plan["warnings"]},
                         {"repeat": ["n2"], "upgraded-again": ["n1"]})
        self.plan(self.cluster.objects, "--all --stop-unmovable --upgraded n2", 0)

    def test_stops_are_uncertain_while_a_kubelet_offers_no_devices(self):
        self.cluster.vm("web", "n1")
        self.cluster.get("Node", "n2")["status"]["allocatable"]["devices.kubevirt.io/tun"] = "0"
        self.assertEqual(effects(self.plan(self.cluster.objects, "n1 --stop-unmovable", 3), "no-devices"), {"waits"})

    def test_bad_arguments(self):
        dump = self.dump(self.cluster.objects)
        for words in ("n1 --reboot", "--all --reboot --no-reboot", "--all --settle 5", "--all --waive all",
                      "--all --waive empty-node", "--all --upgraded n1"):
            with self.subTest(words):
                self.scoutctl("drain", *words.split(), "--dry-run", "--from", dump, exit_code=2)


if __name__ == "__main__":
    unittest.main()
