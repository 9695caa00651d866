# SPDX-License-Identifier: Apache-2.0
"""How each platform upgrades its nodes, and what becomes of the VMs that it shuts down."""

import shlex
import unittest

from cluster_builder import CASCADE_LAKE, DAY, Cluster, ago, set_condition
from harness import AnswerTest
from rehearsal_test import SAMPLES, migrations, warnings

CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
HOSTNAME = "kubernetes.io/hostname"


def order(answer):
    return [step["nodes"] for step in answer["steps"]]


def causes(entries):
    return {(each["vmi"] or each["pod"]).removeprefix("prod/"): each["cause"] for each in entries}


class ProcedureTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.objects.append({"apiVersion": "policy/v1", "kind": "PodDisruptionBudgetList", "items": []})

    def nodes(self, *gib, labels=None, annotations=None):
        nodes = [self.cluster.node(f"n{i}", allocatable={"memory": f"{size}Gi"}) for i, size in enumerate(gib, 1)]
        for node in nodes:
            node["metadata"]["labels"] |= labels or {}
            node["metadata"]["annotations"] |= annotations or {}
        return nodes

    def pod(self, name, node, labels, **spec):
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": name, "uid": name}}
        spec["containers"] = [{"name": name, "image": name}]
        pod = self.cluster.add("v1", "Pod", name, owner=owner, spec=spec, status={})
        pod["metadata"]["labels"] = labels
        self.cluster.run(pod, node, DAY)

    def plan(self, words="--all", exit_code=0):
        return self.answer("drain-plan", *shlex.split(words), "--from", self.dump(self.cluster.objects), exit_code=exit_code)

    def findings(self, *words):
        report = self.answer("check", *words, "--from", self.dump(self.cluster.objects))
        return {(each["code"], each["cause"]): each["subjects"] for each in report["findings"]}


class RestartTest(ProcedureTest):
    def crowd(self):
        """`batch` can restart only on n3, which is also the only target of `db`."""
        for node in self.nodes(10, 10, 10)[1:]:
            node["metadata"]["labels"]["disk"] = "ssd"
        self.cluster.vm("batch", "n1", 6)["spec"]["evictionStrategy"] = "None"
        self.cluster.vm("db", "n2", 6, selector={"disk": "ssd"})

    def test_a_restarted_vm_takes_capacity(self):
        self.crowd()
        answer = self.plan("n1 n2 --max-unavailable 1", 1)
        self.assertEqual(causes(answer["blockers"]), {"db": "capacity"})
        self.assertEqual(answer["shutdowns"][0]["restarts"], ["n3"])

    def test_a_manual_vm_stays_down(self):
        self.cluster.run_strategy = "Manual"
        self.crowd()
        self.assertEqual(self.plan("n1 n2 --max-unavailable 1")["shutdowns"][0]["restarts"], [])

    def test_a_restarted_vm_is_shut_down_again(self):
        self.nodes(10, 10)
        self.cluster.vm("batch", "n1")["spec"]["evictionStrategy"] = "None"
        (shutdown,) = self.plan()["shutdowns"]
        self.assertEqual((shutdown["times"], shutdown["restarts"]), (2, ["n2", "n1"]))

    def test_the_loss_of_a_node_counts_only_vms_that_restart(self):
        self.nodes(32, 6)
        for name, strategy in (("a", "RerunOnFailure"), ("b", "Manual"), ("c", "Once")):
            self.cluster.run_strategy = strategy
            self.cluster.vm(name, "n1")
        (loss,) = self.plan("--fail n1")["steps"]
        self.assertEqual(loss["restarts"], [{"vmi": "prod/a", "target": "n2", "automatic": True}])
        self.assertEqual(loss["stayDown"], ["prod/b", "prod/c"])

    def test_a_vmi_without_a_vm_gets_the_room_that_the_others_leave(self):
        self.nodes(32, 6)
        del self.cluster.vm("bare", "n1")["metadata"]["ownerReferences"]
        (loss,) = self.plan("--fail n1")["steps"]
        self.assertEqual(loss["restarts"], [{"vmi": "prod/bare", "target": "n2", "automatic": False}])
        self.assertEqual(loss["stayDown"], ["prod/bare"])
        self.cluster.vm("owned", "n1")
        answer = self.plan("--fail n1", exit_code=1)
        self.assertEqual([each["vmi"] for each in answer["steps"][0]["restarts"]], ["prod/owned"])
        self.assertEqual([each["vmi"] for each in answer["blockers"]], ["prod/bare"])


class BlockerTest(ProcedureTest):
    def test_a_blocked_node_is_upgraded_too(self):
        for name in ("n1", "n2"):
            self.cluster.node(name, CASCADE_LAKE)
        self.cluster.vm("disk", "n1", access="ReadWriteOnce")
        vmi = self.cluster.get("VirtualMachineInstance", "disk")
        set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable", message="not shared")
        self.cluster.vm("app", "n2")
        self.assertEqual(set(causes(self.plan(exit_code=1)["blockers"])), {"disk"})
        host = SAMPLES / "intel-skylake.xml"
        self.assertEqual(set(causes(self.plan(f"--all --after {shlex.quote(str(host))}", 1)["blockers"])), {"disk", "app"})

    def test_a_blocker_does_not_hide_a_risk(self):
        self.nodes(32, 13, 9)
        self.cluster.vm("pinned", "n1", 1, selector={HOSTNAME: "n1"})
        self.cluster.vm("large", "n1", 12)
        self.cluster.vm("small", "n1", 2)
        answer = self.plan("n1 --max-unavailable 1", 1)
        named = {f"prod/{name}" for name in causes(answer["blockers"])} | set(warnings(answer).get("other-choice", []))
        self.assertLessEqual({"prod/pinned", "prod/large"}, named)
        self.assertNotIn("prod/pinned", warnings(answer).get("other-choice", []))

    def test_no_vm_migrates_without_virt_controller(self):
        first, second = self.nodes(32, 32)
        first["metadata"]["labels"][CONTROL_PLANE] = ""
        self.pod("controller", "n1", {"kubevirt.io": "virt-controller"}, nodeSelector={CONTROL_PLANE: ""})
        self.cluster.vm("db", "n1")
        self.assertEqual(causes(self.plan("n1 --max-unavailable 1", 1)["blockers"]), {"db": "kubevirt-down"})
        second["metadata"]["labels"][CONTROL_PLANE] = ""
        self.assertEqual(migrations(self.plan("n1 --max-unavailable 1")), [("db", "n1", "n2")])


class HarvesterTest(ProcedureTest):
    def nodes(self, *gib):
        return super().nodes(*gib, labels={"harvesterhci.io/managed": "true"})

    def test_a_vm_without_a_target_is_switched_off(self):
        self.nodes(10, 10)
        self.cluster.vm("db", "n1", 6)
        self.cluster.vm("web", "n2", 6)
        answer = self.plan(exit_code=1)
        self.assertEqual((answer["platform"], answer["verdict"], answer["blockers"]), ("harvester", "completes", []))
        self.assertEqual([(s["vmi"], s["cause"], s["forced"]) for s in answer["shutdowns"]], [("prod/db", "capacity", True)])
        self.assertEqual(self.findings()["platform-stops-vm", "capacity"], ["vmi/prod/db"])
        self.assertEqual(self.plan("--all --platform kubernetes", 1)["verdict"], "blocks")

    def test_a_vmi_of_a_replica_set_is_not_switched_off(self):
        self.nodes(10, 10)
        self.cluster.give_to_replica_set(self.cluster.vm("db", "n1", 6))
        self.cluster.vm("web", "n2", 6)
        answer = self.plan(exit_code=1)
        self.assertEqual((answer["verdict"], [each["vmi"] for each in answer["blockers"]]), ("blocks", ["prod/db"]))

    def test_a_vm_with_a_selector_is_stopped_without_an_attempt(self):
        self.nodes(32, 32)
        self.cluster.vm("any", "n1", selector={"kubernetes.io/os": "linux"})
        self.cluster.vm("one", "n1", selector={HOSTNAME: "n1"})
        self.assertEqual(causes(self.plan()["shutdowns"]), {"any": "node-selector", "one": "pinned"})

    def test_a_vm_that_kubevirt_does_not_evacuate_blocks(self):
        self.nodes(32, 32)
        self.cluster.vm("batch", "n1")["spec"]["evictionStrategy"] = "None"
        vmi = self.cluster.vm("disk", "n1", access="ReadWriteOnce")
        vmi["spec"]["evictionStrategy"] = "LiveMigrateIfPossible"
        vmi["metadata"]["labels"]["harvesterhci.io/maintain-mode-strategy"] = "Shutdown"
        set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable", message="not shared")
        self.assertEqual(causes(self.plan(exit_code=1)["blockers"]), {"batch": "no-strategy", "disk": "rwo-disk"})

    def test_a_single_node_is_not_drained(self):
        self.nodes(32)
        self.cluster.vm("db", "n1")
        self.pod("web", "n1", {})
        answer = self.plan()
        self.assertEqual((causes(answer["shutdowns"]), answer["steps"][0]["pendingPods"]), ({"db": "no-other-node"}, []))

    def test_maintenance_labels(self):
        self.nodes(32, 32)
        for name in ("Migrate", "Shutdown", "ShutdownAndRestartAfterEnable"):
            self.cluster.vm(name.lower(), "n1")["metadata"]["labels"]["harvesterhci.io/maintain-mode-strategy"] = name
        answer = self.plan("n1 --max-unavailable 1")
        self.assertEqual(migrations(answer), [("migrate", "n1", "n2")])
        self.assertEqual(set(causes(answer["shutdowns"]).values()), {"maintenance-label"})
        self.assertEqual([each["restarts"] for each in answer["shutdowns"]], [[], ["n2"]])
        upgrade = self.plan()
        self.assertEqual(upgrade["shutdowns"], [])
        self.assertEqual(warnings(upgrade)["maintenance-label"], ["prod/shutdown", "prod/shutdownandrestartafterenable"])
        self.assertEqual(len(self.findings()["drain-shuts-down", "maintenance-label"]), 2)

    def test_a_vm_that_times_out_is_switched_off(self):
        self.nodes(32, 32)
        migration = self.cluster.migration(self.cluster.vm("db", "n1", 8), "slow", 2400)
        reason = "Live migration is not completed after 1200 seconds and has been aborted"
        self.cluster.fail_in_libvirt(migration, "n2", reason, 2400, 1200)
        (shutdown,) = self.plan(exit_code=1)["shutdowns"]
        self.assertEqual((shutdown["cause"], shutdown["forced"]), ("timeout", True))

    def test_the_control_plane_goes_first(self):
        self.nodes(32, 32, 32)[2]["metadata"]["labels"][CONTROL_PLANE] = "true"
        self.cluster.vm("db", "n1")
        answer = self.plan()
        self.assertEqual((order(answer), answer["proposedOrder"]), ([["n3"], ["n1"], ["n2"]], None))


class OpenShiftTest(ProcedureTest):
    def setUp(self):
        super().setUp()
        places = [("master", "a", 9), ("master", "a", 8), ("worker", None, 9)]
        places += [("worker", "b", 9), ("worker", "a", 1), ("worker", "a", 2)]
        for node, (pool, zone, days) in zip(self.nodes(1, 1, 64, 64, 32, 32), places, strict=True):
            meta = node["metadata"]
            meta["annotations"]["machineconfiguration.openshift.io/currentConfig"] = f"rendered-{pool}-0a1b"
            meta["labels"] |= {"topology.kubernetes.io/zone": zone} if zone else {}
            meta["creationTimestamp"] = ago(days * DAY)
        self.cluster.vm("db", "n5")

    def pool(self, **spec):
        self.cluster.add("machineconfiguration.openshift.io/v1", "MachineConfigPool", "worker", None, spec=spec)

    def test_pools_go_at_once_by_zone_and_age(self):
        answer = self.plan()
        self.assertEqual((answer["platform"], order(answer)), ("openshift", [["n1", "n6"], ["n2", "n5"], ["n4"], ["n3"]]))

    def test_vms_prefer_upgraded_nodes(self):
        self.assertEqual(migrations(self.plan()), [("db", "n5", "n6")])
        self.assertEqual(migrations(self.plan("n6 n5 --max-unavailable 1")), [("db", "n5", "n3")])

    def test_a_pool_sets_its_step_size(self):
        self.pool(maxUnavailable="60%")
        self.assertEqual(order(self.plan()), [["n1", "n6", "n5"], ["n2", "n4", "n3"]])
        self.assertEqual(order(self.plan("--all --max-unavailable 3")), [["n1", "n6", "n5", "n4"], ["n2", "n3"]])

    def test_a_paused_pool_comes_last_with_a_warning(self):
        self.pool(paused=True, maxUnavailable=2)
        answer = self.plan()
        self.assertEqual((order(answer), list(warnings(answer))), ([["n1"], ["n2"], ["n6", "n5"], ["n4", "n3"]], ["paused-pool"]))


class SurgeTest(ProcedureTest):
    def crowd(self, **marks):
        self.nodes(10, 10, **marks)
        self.cluster.vm("db", "n1", 6)
        self.cluster.vm("web", "n2", 6)

    def test_a_surge_node_makes_room(self):
        self.crowd()
        self.assertEqual(self.plan(exit_code=1)["surge"], 0)
        answer = self.plan("--all --surge 1")
        self.assertEqual(migrations(answer), [("db", "n1", "n1-new"), ("web", "n2", "n2-new")])
        self.assertEqual(order(self.plan("--all --surge 2")), [["n1", "n2"]])
        self.assertEqual(causes(self.plan("--all --surge 1 --max-unavailable 1", 1)["blockers"]).keys(), {"web"})

    def test_cluster_api_surges_by_default(self):
        self.crowd(annotations={"cluster.x-k8s.io/owner-kind": "MachineSet"})
        answer = self.plan()
        self.assertEqual((answer["platform"], answer["surge"]), ("cluster-api", 1))
        self.plan("--all --surge 0", 1)
        self.assertNotIn("drain-blocked", {code for code, _ in self.findings()})

    def test_rancher_upgrades_in_place(self):
        self.crowd(labels={"rke.cattle.io/machine": "1"}, annotations={"cluster.x-k8s.io/owner-kind": "MachineSet"})
        self.assertEqual(self.plan(exit_code=1)["platform"], "kubernetes")

    def test_a_new_node_has_another_name(self):
        self.nodes(32, 32)
        self.cluster.vm("db", "n1", selector={HOSTNAME: "n1"})
        self.assertEqual(causes(self.plan("--all --surge 1", 1)["blockers"]), {"db": "pinned"})

    def test_a_new_node_lacks_the_old_one_s_local_volumes(self):
        self.nodes(32, 32)[0]["metadata"]["labels"]["topology.example.com/node"] = "n1"
        vmi = self.cluster.vm("db", "n1")
        term = {"matchExpressions": [{"key": "topology.example.com/node", "operator": "In", "values": ["n1"]}]}
        self.cluster.get("PersistentVolume", "pvc-db-root")["spec"]["nodeAffinity"] = {
            "required": {"nodeSelectorTerms": [term]}
        }
        self.assertEqual(causes(self.plan("--all --surge 1", 1)["blockers"]), {"db": "volume"})
        vmi["spec"]["evictionStrategy"] = "None"
        (shutdown,) = self.plan("--all --surge 1")["shutdowns"]
        self.assertEqual((shutdown["restarts"], len(shutdown["evidence"])), ([], 1))

    def test_bad_flags(self):
        self.crowd()
        dump = self.dump(self.cluster.objects)
        for words in ("--all --platform aws", "--all --surge -1", "--fail any --surge 1", "--all --max-unavailable 0"):
            self.scoutctl("drain-plan", *shlex.split(words), "--from", dump, exit_code=2)
        self.scoutctl("check", "--platform", "aws", "--from", dump, exit_code=2)


if __name__ == "__main__":
    unittest.main()
