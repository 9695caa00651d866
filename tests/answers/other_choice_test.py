# SPDX-License-Identifier: Apache-2.0
"""The warning `other-choice` for VMs with topology spread or pod affinity.

CHOICE_CLUSTERS sets the number of random clusters that are compared with an exhaustive search.
"""

import functools
import os
import random
import unittest
from collections import Counter
from typing import NamedTuple

from cluster_builder import Cluster
from harness import AnswerTest

CLUSTERS = int(os.environ.get("CHOICE_CLUSTERS", "40"))
HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
GROUP = {"labelSelector": {"matchLabels": {"app": "db"}}}


class Vm(NamedTuple):
    node: int
    rule: str = ""  # "spread" or "affinity"
    key: str = HOSTNAME
    skew: int = 1
    in_group: bool = True


def build(zones, vms, slots=None):
    """Node i is in zones[i], where "-" is no zone, and has memory for slots[i] VMs."""
    cluster = Cluster()
    for i, zone in enumerate(zones):
        node = cluster.node(f"n{i}", allocatable={"memory": f"{slots[i] * 4500 + 1000}Mi"} if slots else None)
        node["metadata"]["labels"] |= {} if zone == "-" else {ZONE: zone}
    for i, vm in enumerate(vms):
        vmi = cluster.vm(f"vm{i}", f"n{vm.node}")
        term = GROUP | {"topologyKey": vm.key}
        for item in (vmi, cluster.launcher(vmi)):
            item["metadata"]["labels"]["app"] = "db" if vm.in_group else "web"
            if vm.rule == "spread":
                item["spec"]["topologySpreadConstraints"] = [
                    term | {"maxSkew": vm.skew, "whenUnsatisfiable": "DoNotSchedule"}
                ]
            elif vm.rule == "affinity":
                required = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
                item["spec"].setdefault("affinity", {})["podAffinity"] = required
    return cluster


def may_block(zones, vms, slots, drained):
    """Tries every order and every legal target for the drains of these nodes, one after the other."""

    def accepts(places, vm, node):
        if places.count(node) >= slots[node]:
            return False
        domains = range(len(zones)) if vm.key == HOSTNAME else zones
        if not vm.rule or domains[node] == "-":
            return not vm.rule
        counts = Counter(domains[place] for place, each in zip(places, vms, strict=True) if each.in_group)
        del counts["-"]
        if vm.rule == "affinity":
            return counts[domains[node]] > 0 or (not counts and vm.in_group)
        return counts[domains[node]] + vm.in_group - min(counts[each] for each in domains if each != "-") <= vm.skew

    @functools.cache
    def search(places, step):
        if step == len(drained):
            return False
        leaving = [i for i, place in enumerate(places) if place == drained[step]]
        if not leaving:
            return search(places, step + 1)
        targets = [node for node in range(len(zones)) if node != drained[step]]
        moves = [
            (*places[:i], node, *places[i + 1 :]) for i in leaving for node in targets if accepts(places, vms[i], node)
        ]
        return not moves or any(search(each, step) for each in moves)

    return search(tuple(vm.node for vm in vms), 0)


def random_case(seed):
    rng = random.Random(seed)
    zones = rng.choices("aabbc-", k=rng.randint(3, 5))
    rules = rng.choice([["spread"], ["spread", ""], ["affinity", ""], ["spread", "affinity", ""]])
    homes = [0, *rng.choices([0, *range(len(zones))], k=rng.randint(1, 4))]
    vms = [
        Vm(home, rng.choice(rules), rng.choice([HOSTNAME, ZONE]), rng.randint(1, 2), rng.random() < 0.8)
        for home in homes
    ]
    slots = [homes.count(node) + rng.choice([0, 1, 2, 8, 8]) for node in range(len(zones))]
    return zones, vms, slots, rng.choice([(0,), (0,), (0, 1), (1, 0, 2)])


class OtherChoiceTest(AnswerTest):
    def fail_on_warning(self, zones, vms, exit_code, slots=None):
        dump = self.dump(build(zones, vms, slots).objects)
        plan = self.answer("drain-plan", "n0", "--fail-on", "warning", "--from", dump, exit_code=exit_code)
        self.assertEqual((plan["verdict"], "other-choice" in plan["noteCodes"]), ("completes", exit_code == 1))

    def test_a_rule_that_no_other_move_affects_has_no_warning(self):
        self.fail_on_warning("ab", [Vm(0, "spread")], 0)
        self.fail_on_warning("ab", [Vm(0, "spread", ZONE), Vm(0, in_group=False)], 0)
        self.fail_on_warning("abc", [Vm(node, "spread") for node in range(3)], 0)
        self.fail_on_warning("abc", [Vm(0, "affinity", in_group=False), Vm(1)], 0)

    def test_vms_that_leave_together_and_keep_a_target_have_no_warning(self):
        self.fail_on_warning("aaa", [Vm(0, "spread")] * 2, 0)
        self.fail_on_warning("aabc", [Vm(node, "spread", ZONE) for node in (0, 0, 2, 2, 3, 3)], 0)
        self.fail_on_warning("aab", [Vm(0, "affinity", ZONE)] * 2, 0)

    def test_another_vm_may_fill_the_only_node_that_a_rule_allows(self):
        other = Vm(0, in_group=False)
        self.fail_on_warning("abc", [Vm(0, "affinity"), other, Vm(1)], 1, slots=[8, 2, 8])
        self.fail_on_warning("aab", [Vm(0, "spread", ZONE), other], 1, slots=[8, 8, 1])
        self.fail_on_warning("a-b", [Vm(0, "spread", ZONE, 9)] * 2 + [other], 1, slots=[8, 8, 2])

    def test_another_vm_may_close_the_last_domain(self):
        self.fail_on_warning("abc", [Vm(0, "spread"), Vm(0), Vm(2)], 1, slots=[8, 8, 8])

    def test_no_drain_without_the_warning_can_block(self):
        outcomes = set()
        for seed in range(CLUSTERS):
            zones, vms, slots, drained = random_case(seed)
            nodes = [f"n{node}" for node in drained]
            dump = self.dump(build(zones, vms, slots).objects)
            answer = self.answer("drain-plan", *nodes, "--max-unavailable", "1", "--from", dump)
            if answer["verdict"] == "completes":
                warns = any(each["code"] == "other-choice" for each in answer["warnings"])
                outcomes.add((warns, may_block(zones, vms, slots, drained)))
                self.assertNotIn((False, True), outcomes, f"seed {seed}")
        self.assertLessEqual({(False, False), (True, True)}, outcomes)


if __name__ == "__main__":
    unittest.main()
