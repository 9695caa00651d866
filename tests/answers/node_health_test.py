# SPDX-License-Identifier: Apache-2.0
"""The states of nodes and migrations in `check`, and what `stuck` lists of the assessment."""

import shlex
import unittest

from check_test import HealthyCluster
from cluster_builder import DAY, ago, end_pod, set_condition, set_phase
from harness import AnswerTest, without

HOUR = 3600
# The codes of the assessment. Forecasts, such as that of a rolling drain, have their own tests.
ASSESSED = {"node-lost", "node-unhealthy", "node-under-pressure", "drain-held", "kubelet-restart-stops-vm"}
ASSESSED |= {"kubevirt-unhealthy", "kubevirt-degraded", "scout-down", "vm-down", "vm-stuck", "vm-unhealthy"}
ASSESSED |= {"migration-stuck", "migration-waiting", "migration-failing"}
LONGHORN = {"longhorn.io/component": "instance-manager"}


class HealthTest(AnswerTest):
    """Three nodes, with the VM `web` on n1."""

    def setUp(self):
        super().setUp()
        self.cluster = HealthyCluster()
        self.cluster.add("policy/v1", "PodDisruptionBudget", "unused", spec={})
        self.whole = False

    def source(self):
        """With `whole`, the dump says that its lists are complete, as one of `collect` does."""
        collection = {"apiVersion": "virt-scout.io/v1alpha1", "kind": "ScoutCollection", "time": ago(0)}
        collection["kinds"] = [{"kind": "Node", "resource": "nodes", "objects": 0, "served": True}]
        collection["metadata"] = {"name": "collection"}
        return "--from", self.dump(self.cluster.objects + [collection] * self.whole)

    def expect(self, *expected, exit_code=None):
        findings = self.answer("check", *self.source(), exit_code=exit_code)["findings"]
        found = [(each["code"], *each["subjects"]) for each in findings if each["code"] in ASSESSED]
        self.assertEqual(found, list(expected), findings)

    def stuck(self, *expected):
        rows = self.answer("stuck", "-A", *self.source(), exit_code=0)
        self.assertEqual([(row["vmi"], row["node"], row["state"], row["cause"]) for row in rows], list(expected))
        text = self.scoutctl("stuck", "-A", *self.source()).stdout
        self.assertEqual("Nothing is stuck" in text, not expected, text)
        return rows

    def node(self, name):
        return self.cluster.get("Node", name)

    def remove(self, kind, name):
        self.cluster.objects.remove(self.cluster.get(kind, name))

    def lose(self, name, age, status="Unknown"):
        """The kubelet stops reporting, and Kubernetes marks the node's pods as not ready."""
        for kind in ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready"):
            if kind == "Ready" or status == "Unknown":
                set_condition(self.node(name), kind, status, age, reason="NodeStatusUnknown")
        self.node(name)["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(age)
        for pod in self.cluster.objects:
            if pod["kind"] == "Pod" and pod["spec"].get("nodeName") == name:
                set_condition(pod, "Ready", False, age)


class NodeTest(HealthTest):
    def test_ready_and_cordoned_nodes_are_healthy(self):
        self.cluster.cordon("n3", DAY)
        for kind, status in (("KernelDeadlock", False), ("NetworkUnavailable", False), ("EtcdIsVoter", True)):
            set_condition(self.node("n2"), kind, status, DAY)
        self.expect(exit_code=0)
        self.stuck()

    def test_a_lost_node_is_reported_once_and_its_vms_are_stuck(self):
        self.cluster.vm("db", "n1")
        self.lose("n1", HOUR)
        self.expect(("node-lost", "node/n1"), exit_code=1)
        rows = self.stuck(*((vm, "n1", "node-lost", "unreachable") for vm in ("prod/db", "prod/web")))
        taint = "kubectl taint node n1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
        self.assertEqual(rows[0]["commands"], [taint])
        self.assertIn("twice", rows[0]["advice"])

    def test_a_node_whose_kubelet_still_reports_gets_no_taint_command(self):
        self.lose("n1", HOUR, "False")
        self.expect(("node-lost", "node/n1"))
        (row,) = self.stuck(("prod/web", "n1", "node-lost", "not-ready"))
        self.assertEqual(row["commands"], ["kubectl describe node n1"])

    def test_a_lost_node_outranks_a_mark(self):
        self.cluster.web["status"]["evacuationNodeName"] = "n1"
        self.lose("n1", HOUR)
        (row,) = self.stuck(("prod/web", "n1", "node-lost", "unreachable"))
        self.assertEqual(row["mark"], "n1")

    def test_a_short_outage_and_a_reboot_are_no_problem(self):
        self.lose("n1", 30)
        self.cluster.cordon("n3", 700)
        self.lose("n3", 600)
        self.expect()
        self.stuck()

    def test_a_lost_node_without_vms_is_a_warning(self):
        self.lose("n3", HOUR)
        self.expect(("node-unhealthy", "node/n3"))

    def test_only_whole_lists_show_that_a_node_is_gone(self):
        self.remove("Node", "n1")
        self.expect(exit_code=3)
        self.whole = True
        self.expect(("node-lost", "node/n1"), exit_code=1)
        self.stuck(("prod/web", "n1", "node-lost", "node-removed"))

    def test_every_condition_that_is_not_a_known_good_one_is_reported(self):
        good = self.node("n2")["status"]["conditions"]
        cases = [("NetworkUnavailable", True), ("KernelDeadlock", True), ("Invented", True), ("Invented", "Maybe")]
        for kind, status in [*cases, ("StorageReady", False), ("DiskPressure", "Maybe"), ("Ready", "Maybe")]:
            with self.subTest(kind=kind, status=status):
                self.node("n2")["status"]["conditions"] = good
                set_condition(self.node("n2"), kind, status, HOUR)
                self.expect(("node-unhealthy", "node/n2"))

    def test_pressure_is_reported_once(self):
        set_condition(self.node("n2"), "DiskPressure", True, HOUR)
        self.expect(("node-under-pressure", "node/n2"))

    def test_a_forgotten_out_of_service_taint(self):
        self.node("n3")["spec"]["taints"] = [{"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}]
        self.expect(("node-unhealthy", "node/n3"))

    def test_a_node_that_kubevirt_does_not_use(self):
        self.node("n2")["metadata"]["labels"]["kubevirt.io/schedulable"] = "false"
        self.expect(("node-unhealthy", "node/n2"))
        set_condition(self.cluster.get("Pod", "virt-handler-n2"), "Ready", True, 5)
        self.expect()

    def test_a_stale_heartbeat(self):
        for age, expected in ((200, []), (400, [("node-unhealthy", "node/n2")])):
            self.node("n2")["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(age)
            self.expect(*expected)

    def test_a_label_with_another_value_is_not_overwritten(self):
        self.cluster.vm("db", "n2", selector={"tier": "silver"})
        self.cluster.get("Node", "n2")["metadata"]["labels"]["tier"] = "gold"
        for other_tier, commands in (("gold", []), ("silver", ["scoutctl migrate prod/db"])):
            self.cluster.get("Node", "n1")["metadata"]["labels"]["tier"] = other_tier
            (finding,) = self.answer("check", "--code", "kubelet-restart-stops-vm", *self.source())["findings"]
            self.assertEqual(finding["commands"], commands)

    def test_a_launcher_whose_node_has_lost_a_label(self):
        self.cluster.vm("db", "n2", selector={"disktype": "ssd"})
        self.node("n3")["metadata"]["labels"]["disktype"] = "ssd"
        self.expect(("kubelet-restart-stops-vm", "node/n2"))
        text = self.scoutctl("check", *self.source()).stdout
        self.assertIn("prod/db", text)
        self.assertIn("kubectl label node n2 disktype=ssd\n", text)
        self.node("n2")["metadata"]["labels"]["disktype"] = "ssd"
        self.expect()

    def test_a_launcher_whose_affinity_excludes_its_node(self):
        self.node("n1")["metadata"]["labels"]["node-labeller.kubevirt.io/obsolete-host-model"] = "true"
        self.expect(("kubelet-restart-stops-vm", "node/n1"))
        end_pod(self.cluster.launcher(self.cluster.web), 10)
        self.expect()


class DrainTest(HealthTest):
    def guarded_pod(self, node, name="db", labels=None):
        """A pod whose budget allows no disruption."""
        labels = labels or {"app": name}
        owner = self.cluster.add("apps/v1", "StatefulSet", name)
        spec = {"containers": [{"name": name, "image": name}]}
        self.pod = self.cluster.add("v1", "Pod", name, owner=owner, spec=spec, status={})
        self.pod["metadata"]["labels"] = labels
        self.cluster.run(self.pod, node, DAY)
        self.budget = {"observedGeneration": 1, "disruptionsAllowed": 0, "currentHealthy": 1, "desiredHealthy": 1}
        spec = {"selector": {"matchLabels": labels}, "minAvailable": 1}
        self.cluster.add("policy/v1", "PodDisruptionBudget", name, spec=spec, status=self.budget)

    def test_a_budget_holds_a_drain_only_after_an_old_cordon(self):
        self.guarded_pod("n3")
        self.stuck()
        self.cluster.cordon("n3", 600)
        self.stuck()
        self.cluster.cordon("n3", HOUR)
        self.expect(("drain-held", "node/n3"), exit_code=1)
        (row,) = self.stuck((None, "n3", "drain-held", "budget"))
        self.assertIn("prod/db", row["waitingFor"])
        self.assertEqual(len(self.answer("stuck", "-n", "kubevirt", *self.source())), 1)
        self.assertEqual(self.scoutctl("stuck", "-n", "prod", "-o", "name", *self.source()).stdout, "")
        self.budget["disruptionsAllowed"] = 1
        self.stuck()

    def test_pods_that_a_drain_skips_or_may_evict(self):
        self.guarded_pod("n3")
        self.cluster.cordon("n3", HOUR)
        self.pod["metadata"]["ownerReferences"][0]["kind"] = "DaemonSet"
        self.stuck()
        self.pod["metadata"]["ownerReferences"][0]["kind"] = "StatefulSet"
        set_condition(self.pod, "Ready", False, HOUR)
        self.stuck()
        self.budget["currentHealthy"] = 0
        self.stuck((None, "n3", "drain-held", "budget"))

    def test_a_pod_that_hangs_terminating(self):
        self.guarded_pod("n3")
        self.cluster.cordon("n3", HOUR)
        self.pod["metadata"]["deletionTimestamp"] = ago(20)
        self.stuck()
        self.pod["metadata"]["deletionTimestamp"] = ago(HOUR)
        self.stuck((None, "n3", "drain-held", "pod-terminating"))

    def test_nobody_is_told_to_relax_a_budget_that_guards_data(self):
        owners = {"longhorn": ("manager", LONGHORN), "rook": ("rook-ceph-osd", None), "etcd": ("etcd-guard-pdb", None)}
        for owner, (name, labels) in owners.items():
            with self.subTest(owner):
                self.cluster = HealthyCluster()
                self.guarded_pod("n3", name, labels)
                self.cluster.cordon("n3", HOUR)
                self.stuck((None, "n3", "drain-held", f"{owner}-budget"))
                for command in (["stuck"], ["check"], ["drain-plan", "n3"]):
                    text = self.scoutctl(*command, *self.source()).stdout
                    self.assertIn(f"prod/{name}", text)
                    self.assertNotIn("relax", text)

    def test_longhorn_keeps_its_budget_while_vms_use_the_node(self):
        self.guarded_pod("n1", "manager", LONGHORN)
        self.cluster.cordon("n1", HOUR)
        self.stuck()


class StuckTest(HealthTest):
    def test_a_live_change_without_a_migration(self):
        set_condition(self.cluster.web, "VolumesChange", True, 2 * HOUR)
        (row,) = self.stuck(("prod/web", "n1", "vm-stuck", "no-update-method"))
        self.assertEqual(shlex.split(row["commands"][0])[:4], ["kubectl", "patch", "kubevirt", "kubevirt"])
        self.assertIn("workloadUpdateMethods", row["advice"])

    def test_a_start_that_hangs(self):
        self.cluster.vm("new", None, age=30)
        self.cluster.vm("old", None, age=HOUR)
        self.stuck(("prod/old", None, "not-starting", "not-started"))

    def test_vms_are_listed_without_nodes(self):
        self.cluster.vm("old", None, age=HOUR)
        self.cluster.event(self.cluster.web, "Created", "defined", 0, kind="Normal")
        self.cluster.objects = without(self.cluster.objects, "Node")
        rows = self.answer("stuck", "-A", *self.source(), exit_code=3)
        self.assertEqual([row["state"] for row in rows], ["not-starting", "unknown"])

    def test_a_mark_is_not_stale_while_its_node_is_cordoned(self):
        self.cluster.web["status"]["evacuationNodeName"] = "n1"
        self.cluster.cordon("n1", 600)
        self.stuck(("prod/web", "n1", "no-migration", None))
        migration = self.cluster.migration(self.cluster.web, "evacuation", 100, evacuationMigration="n1")
        self.cluster.fail_in_libvirt(migration, "n2", "connection reset", 100)
        (row,) = self.stuck(("prod/web", "n1", "retrying", None))
        self.assertIsNotNone(row["nextTry"])
        self.node("n1")["spec"] = {}
        self.stuck(("prod/web", "n1", "stale-mark", None))


class MigrationTest(HealthTest):
    def test_a_stuck_migration_is_reported_once(self):
        self.cluster.migration(self.cluster.web, "move", HOUR)
        self.expect(("migration-stuck", "vmi/prod/web"))

    def test_one_old_failed_migration_is_no_finding(self):
        migration = self.cluster.migration(self.cluster.web, "move", 2 * HOUR)
        self.cluster.fail_in_libvirt(migration, "n2", "connection reset", 2 * HOUR)
        self.expect()

    def test_an_unknown_phase(self):
        set_phase(self.cluster.migration(self.cluster.web, "move", HOUR), "Invented", 600)
        self.expect(("migration-stuck", "vmim/prod/move"), exit_code=1)

    def test_an_unknown_condition(self):
        migration = self.cluster.migration(self.cluster.web, "move", 200)
        set_phase(migration, "Running", 5)
        self.expect()
        set_condition(migration, "Invented", True, 200)
        self.expect(("migration-waiting", "vmim/prod/move"))


if __name__ == "__main__":
    unittest.main()
