# SPDX-License-Identifier: Apache-2.0
"""The plans of `scoutctl drain`, and the records that it reads. tests/e2e/drain_test.py carries plans out."""

import hashlib
import json
import unittest

from cluster_builder import DAY, Cluster, set_condition
from harness import AnswerTest

HOSTNAME = "kubernetes.io/hostname"
RECORD = "virt-scout.io/drain"


def actions(plan):
    return [(vm["vmi"].removeprefix("prod/"), vm["action"], vm["target"]) for s in plan["steps"] for vm in s["vms"]]


def order(plan):
    return [step["nodes"] for step in plan["steps"]]


class DryRunTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()

    def nodes(self, *gib):
        return [self.cluster.node(f"n{i}", allocatable={"memory": f"{size}Gi"}) for i, size in enumerate(gib, 1)]

    def plan(self, words, exit_code=0):
        dump = self.dump(self.cluster.objects)
        return self.answer("drain", *words.split(), "--dry-run", "--from", dump, exit_code=exit_code)

    def refused(self, *words):
        return self.scoutctl("drain", *words, "--from", self.dump(self.cluster.objects), exit_code=2).stderr

    def record(self, node, **fields):
        self.cluster.get("Node", node)["metadata"]["annotations"][RECORD] = json.dumps({"version": 1, **fields})

    def test_it_packs_where_the_largest_first_would_not_fit(self):
        self.nodes(64, 13, 13)
        for name, gib in {"a": 6, "b": 6, "c": 4, "d": 4, "e": 4}.items():
            self.cluster.vm(name, "n1", gib)
        targets = {name: target for name, _, target in actions(self.plan("n1"))}
        self.assertEqual(targets["a"], targets["b"])
        self.assertEqual({targets[name] for name in "cde"}, {"n2", "n3"} - {targets["a"]})

    def test_no_vm_goes_to_a_node_of_the_same_drain(self):
        self.nodes(64, 64, 16)
        self.cluster.vm("a", "n1")
        self.cluster.vm("b", "n2")
        self.assertEqual(actions(self.plan("n1 node/n2")), [("a", "migrate", "n3"), ("b", "migrate", "n3")])

    def test_every_eviction_strategy_migrates(self):
        self.nodes(64, 64)
        for strategy in ("None", "External"):
            self.cluster.vm(strategy.lower(), "n1")["spec"]["evictionStrategy"] = strategy
        self.assertEqual({action for _, action, _ in actions(self.plan("n1"))}, {"migrate"})

    def test_a_node_with_a_problem_is_the_last_choice(self):
        set_condition(self.nodes(64, 64, 16)[1], "KernelDeadlock", True, DAY)
        self.cluster.vm("a", "n1")
        self.assertEqual(actions(self.plan("n1")), [("a", "migrate", "n3")])

    def test_an_unmovable_vm_needs_a_decision(self):
        self.nodes(64, 64)
        self.cluster.vm("pinned", "n1", selector={HOSTNAME: "n1"})
        self.cluster.vm("web", "n1")
        plan = self.plan("n1", 1)
        self.assertEqual((plan["verdict"], plan["steps"][0]["vms"][-1]["cause"]), ("blocks", "pinned"))
        for words, action in (("--stop-unmovable", "stop"), ("--stop prod/pinned", "stop"), ("--skip pinned", "skip")):
            self.assertCountEqual(actions(self.plan(f"n1 {words}")), [("pinned", action, None), ("web", "migrate", "n2")])
        self.assertEqual({action for _, action, _ in actions(self.plan("n1 --stop pinned web"))}, {"stop"})

    def test_no_fix_changes_the_eviction_strategy_which_the_drain_ignores(self):
        self.nodes(64, 64)
        set_condition(self.cluster.vm("gpu", "n1"), "LiveMigratable", False, DAY, reason="HostDeviceNotLiveMigratable")
        vm = self.plan("n1", 1)["steps"][0]["vms"][0]
        self.assertEqual(vm["cause"], "host-device")
        self.assertNotIn("evictionStrategy", json.dumps(vm))

    def test_a_vmi_without_a_vm_is_not_stopped(self):
        self.nodes(64, 64)
        del self.cluster.vm("bare", "n1", selector={HOSTNAME: "n1"})["metadata"]["ownerReferences"]
        self.assertEqual(actions(self.plan("n1 --stop-unmovable", 1)), [("bare", "unmovable", None)])
        self.refused("n1", "--stop", "bare", "--dry-run")

    def test_a_vmi_of_a_replica_set_is_not_stopped(self):
        self.nodes(64, 64)
        self.cluster.give_to_replica_set(self.cluster.vm("replica", "n1", selector={HOSTNAME: "n1"}))
        self.assertEqual(actions(self.plan("n1 --stop-unmovable", 1)), [("replica", "unmovable", None)])
        self.refused("n1", "--stop", "replica", "--dry-run")

    def test_a_vm_that_runs_once_is_not_stopped(self):
        self.nodes(64, 64)
        self.cluster.run_strategy = "Once"
        self.cluster.vm("job", "n1", selector={HOSTNAME: "n1"})
        self.assertEqual(actions(self.plan("n1 --stop-unmovable", 1)), [("job", "unmovable", None)])
        self.refused("n1", "--stop", "job", "--dry-run")

    def test_a_pending_migration_keeps_its_target(self):
        self.nodes(64, 6, 5)
        migration = self.cluster.migration(self.cluster.vm("moving", "n1"), "move", 5)
        migration["spec"]["addedNodeSelector"] = {HOSTNAME: "n2"}
        self.cluster.vm("next", "n1")
        self.assertEqual(actions(self.plan("n1")), [("moving", "wait", "n2"), ("next", "migrate", "n3")])
        self.assertEqual(actions(self.plan("n1 --stop moving"))[0], ("moving", "stop", "n2"))

    def test_migrating_and_starting_vms_are_waited_for(self):
        self.nodes(64, 64)
        self.cluster.migration(self.cluster.vm("moving", "n1"), "move", 5)
        self.cluster.bind(self.cluster.launcher(self.cluster.vm("new", None, age=20)), "n1", 5)
        self.assertEqual(actions(self.plan("n1")), [("moving", "wait", None), ("new", "wait", None)])

    def test_incomplete_input_is_unknown(self):
        self.nodes(64, 64)
        self.cluster.vm("web", "n1")
        self.cluster.objects = [each for each in self.cluster.objects if each["kind"] != "Pod"]
        self.assertEqual(self.plan("n1", 3)["verdict"], "unknown")

    def test_an_upgrade_begins_with_the_emptiest_node(self):
        self.nodes(64, 64, 64)
        for name, node in {"a": "n1", "b": "n1", "c": "n2"}.items():
            self.cluster.vm(name, node)
        plan = self.plan("--all")
        self.assertEqual((order(plan)[0], plan["migrations"]), (["n3"], 3))
        self.assertEqual([len(step) for step in order(self.plan("--all --max-unavailable 2"))], [2, 1])

    def test_an_upgrade_continues_from_its_records(self):
        """These records are in format 1, which every later version must read."""
        self.nodes(64, 64, 64, 64)
        self.cluster.vm("web", "n2")
        upgrade = hashlib.sha256(b"\ntrue").hexdigest()[:16]
        holder = {"id": "0123456789abcdef", "host": "laptop", "machine": "0a1b", "pid": 7, "renewals": 3}
        self.record("n1", phase="done", upgrade=upgrade, cordoned=False, stopped=[], moved=["prod/web"], holder=holder)
        self.record("n2", phase="draining", upgrade=upgrade, cordoned=True, command={"machine": "0a1b", "pid": 8})
        self.record("n3", phase="done", upgrade="another")
        self.cluster.cordon("n2", 60)
        plan = self.plan("--all --exec true")
        self.assertEqual((order(plan), actions(plan)), ([["n2"], ["n3"], ["n4"]], [("web", "migrate", "n1")]))
        self.assertIn("n1", plan["notes"][0])
        another = self.plan("--all --exec false")
        self.assertEqual((order(another)[0], len(order(another)), another["notes"]), (["n2"], 4, []))

    def test_a_continued_drain_stops_only_what_was_accepted(self):
        self.nodes(64, 64)
        for name in ("known", "new"):
            self.cluster.vm(name, "n1", selector={HOSTNAME: "n1"})
        stopped = [{"vm": "prod/gone", "uid": "1"}]
        self.record("n1", phase="draining", cordoned=True, mayStop=["prod/known", "prod/gone"], stopped=stopped)
        plan = self.plan("n1 --stop-unmovable --stop prod/gone", 1)
        self.assertEqual(actions(plan), [("known", "stop", None), ("new", "unmovable", None)])
        self.cluster.node("n3")
        self.assertEqual({action for _, action, _ in actions(self.plan("n1 n2 --stop-unmovable"))}, {"stop"})

    def test_a_record_that_is_not_understood_is_an_error(self):
        self.nodes(64, 64)
        self.cluster.vm("web", "n1")
        for text in ('{"version": 2, "phase": "draining"}', '{"version": 1, "phase": "new"}', "[", '{"version": 1}'):
            self.cluster.get("Node", "n1")["metadata"]["annotations"][RECORD] = text
            self.assertIn(RECORD, self.refused("n1", "--dry-run"))

    def test_bad_arguments(self):
        self.nodes(64, 64)
        self.cluster.vm("web", "n1")
        self.assertIn("--dry-run", self.refused("n1", "--yes"))
        for words in (
            "",
            "n1 --all",
            "n9",
            "n1 --exec true",
            "n1 --stop wbe",
            "n1 --stop web --skip web",
            "n1 --timeout 5",
            "n1 --attempts 0",
            "--all --max-unavailable 0",
            "--all -l pool=none",
        ):
            with self.subTest(words):
                self.refused(*words.split(), "--dry-run")


if __name__ == "__main__":
    unittest.main()
