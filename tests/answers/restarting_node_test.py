# SPDX-License-Identifier: Apache-2.0
"""What `check` reports while a drained node restarts, or a VM migrates."""

import random
import unittest

from cluster_builder import PHASES, Cluster, set_condition
from harness import AnswerTest
from metrics_test import Tight
from upgrade_sample import ICE_LAKE


def crowded_cluster(seed):
    """Returns a cluster of four nodes, and the name of the small one that is drained."""
    choices = random.Random(seed)
    cluster = Cluster(evictionStrategy="LiveMigrate")
    cluster.control_plane()
    drained = f"n{choices.randint(1, 4)}"
    for node in ("n1", "n2", "n3", "n4"):
        free = choices.choice([16, 32] if node == drained else [32, 64, 64, 96])
        cluster.node(node, allocatable={"memory": f"{free}Gi"})
        for number in range(0 if node == drained else 3):
            size = choices.choice([8, 12, 20, 28])
            if size + 2 < free:
                cluster.vm(f"{node}-{number}", node, size)
                free -= size + 2
    return cluster, drained


class RestartingNodeTest(AnswerTest):
    def found(self, cluster, code, *flags, exit_code=None):
        findings = self.answer("check", *flags, "--from", self.dump(cluster.objects), exit_code=exit_code)["findings"]
        return {each["cause"]: each["subjects"] for each in findings if each["code"] == code}

    def lasting_blockers(self, cluster, node, *flags):
        cluster.cordon(node, 800)
        before = self.found(cluster, "drain-blocked", *flags)
        Tight.lose(cluster, node, 30)
        self.assertEqual(self.found(cluster, "drain-blocked", *flags), before)
        return before

    def test_a_reboot_changes_no_blocker(self):
        # In seed 89, another VM blocks while the node is away.
        blockers = [self.lasting_blockers(*crowded_cluster(seed)) for seed in range(75, 95)]
        self.assertEqual(set(map(bool, blockers)), {True, False})

    def test_a_reboot_changes_no_cause(self):
        cluster = Tight(on_n1=0)
        cluster.node("n4", ICE_LAKE, {"memory": "32Gi"})
        cluster.node("n5", ICE_LAKE, {"memory": "8Gi"})
        cluster.vm("big", "n4", 16)
        self.assertEqual(self.lasting_blockers(cluster, "n5"), {"capacity": ["vmi/prod/big"]})

    def test_a_reboot_hides_no_missed_deadline(self):
        blockers = self.lasting_blockers(Tight(on_n1=0), "n1", "--drain-deadline=1s")
        self.assertEqual(blockers, {"deadline": ["node/n2", "node/n3"]})

    def test_a_vm_that_waits_for_the_node_is_reported_once(self):
        cluster = Tight(on_n1=0)
        self.assertEqual(self.lasting_blockers(cluster, "n1"), {})
        self.assertEqual(len(self.found(cluster, "not-checked", exit_code=3)["node-restarting"]), 6)
        for code in ("vm-cannot-migrate", "no-failover"):
            self.assertEqual(self.found(cluster, code), {})

    def test_only_the_taints_of_a_restart_pass(self):
        taints = {"node.kubernetes.io/network-unavailable": 3, "node.cilium.io/agent-not-ready": 3, "dedicated": 1}
        taints["node.cloudprovider.kubernetes.io/shutdown"] = 3
        for key, exit_code in taints.items():
            with self.subTest(key):
                cluster = Tight(on_n1=0)
                cluster.cordon("n1", 800)
                cluster.restart_handler()
                node = cluster.get("Node", "n1")
                node["spec"]["taints"].append({"key": key, "effect": "NoSchedule"})
                set_condition(node, "NetworkUnavailable", True, 20)
                self.assertEqual(bool(self.found(cluster, "drain-blocked", exit_code=exit_code)), exit_code == 1)
                set_condition(node, "NetworkUnavailable", True, 700)
                self.assertEqual(len(self.found(cluster, "drain-blocked", exit_code=1)["capacity"]), 6)

    def test_devices_return_with_virt_handler(self):
        cluster = Tight(on_n1=0)
        cluster.cordon("n1", 800)
        offered = cluster.get("Node", "n1")["status"]["allocatable"]
        offered |= {name: "0" for name in offered if name.startswith("devices.kubevirt.io/")}
        self.assertEqual(len(self.found(cluster, "drain-blocked", exit_code=1)["capacity"]), 6)
        cluster.restart_handler()
        self.assertEqual(len(self.found(cluster, "not-checked", exit_code=3)["node-restarting"]), 6)

    def test_a_reboot_changes_no_time_in_the_header(self):
        def times():
            flags = ("--window=20m", "--node-time=5m", "--drain-deadline=1h")
            header = self.scoutctl("check", *flags, "--from", self.dump(cluster.objects)).stdout.split("\n\n")[0]
            return header.splitlines()[1:]

        cluster = Tight(on_n1=0)
        cluster.cordon("n1", 800)
        before = times()
        self.assertIn("2 of 3", " ".join(before))
        cluster.lose("n1", 30)
        self.assertEqual(times(), before)

    def test_a_reboot_adds_no_hint_about_blockers(self):
        def header(flag):
            return self.scoutctl("check", flag, "--from", self.dump(cluster.objects)).stdout.split("\n\n")[0].splitlines()[1:]

        cluster = Tight(on_n1=0)
        cluster.cordon("n1", 800)
        flags = ("--platform=talos", "--move-disks")
        before = [header(flag) for flag in flags]
        self.assertTrue(all(before))
        cluster.lose("n1", 30)
        self.assertEqual([header(flag) for flag in flags], before)

    def test_a_migration_takes_capacity_on_both_nodes(self):
        for phase in PHASES:
            with self.subTest(phase):
                cluster = Tight()
                cluster.migrate(phase)
                answer = self.answer("drain-plan", "--fail", "any", "--from", self.dump(cluster.objects))
                blockers = [(each["node"], each["cause"]) for each in answer["blockers"]]
                self.assertEqual(blockers, [("n3", "capacity")] if phase in PHASES[2:] else [])

    def test_a_target_pod_ends_with_its_source_node(self):
        for phase in PHASES:
            with self.subTest(phase):
                cluster = Tight()
                cluster.migrate(phase)
                answer = self.answer("drain-plan", "--fail", "n1", "--from", self.dump(cluster.objects))
                self.assertEqual((answer["verdict"], answer["blockers"]), ("completes", []))


if __name__ == "__main__":
    unittest.main()
