# SPDX-License-Identifier: Apache-2.0
"""`vms`, `describe`, `protection`, `where` and `check` agree on random clusters with some broken VMs and random histories.

AGREEMENT_CLUSTERS sets the number of clusters, and AGREEMENT_SEED the first seed.
"""

import os
import random
import re
import unittest

from cluster_builder import CASCADE_LAKE, end_pod, name_of, set_condition, set_phase
from describe_test import DumpTest, MixedCluster
from histories import FAILURES, SUCCESSES, add_attempt, add_history

FIRST_SEED = int(os.environ.get("AGREEMENT_SEED", "0"))
CLUSTERS = int(os.environ.get("AGREEMENT_CLUSTERS", "8"))
DESCRIBE_HEADLINES = {0: r"\S+ is (healthy|changing)\.", 1: r"\S+ has \d+ problem", 3: "It is unknown"}
WHERE_HEADLINES = {0: r"\S+ can migrate", 1: r"\S+ cannot migrate", 3: ".*unknown"}
HEALTH_EXIT_CODES = {"healthy": 0, "changing": 0, "problem": 1, "unknown": 3}
# The codes that describe a VM's present state. The others predict a drain or a failure.
STATE_CODES = {"vm-runs-twice", "vm-down", "vm-stuck", "vm-unhealthy", "vm-needs-restart", "vm-outdated"}
STATE_CODES |= {"migration-stuck", "migration-waiting", "migration-failing"}


def crashed(cluster, name, node):
    vmi = cluster.vm(name, node)
    end_pod(cluster.launcher(vmi), 1800, "Error", 1)
    set_phase(vmi, "Failed", 1800)
    cluster.get("VirtualMachine", name)["status"]["printableStatus"] = "Stopped"


KINDS = (
    lambda cluster, name, node: cluster.vm(name, node),
    lambda cluster, name, node: cluster.pinned(name, node),
    lambda cluster, name, _: cluster.stopped(name),
    lambda cluster, name, _: cluster.never_created(name),
    lambda cluster, name, _: cluster.pending(name),
    lambda cluster, name, _: cluster.vm(name, None, age=20),
    lambda cluster, name, node: cluster.not_migratable(name, node, "DisksNotLiveMigratable"),
    lambda cluster, name, node: set_condition(cluster.vm(name, node), "Ready", False, 3600, reason="GuestNotRunning"),
    crashed,
)


def add_random_histories(cluster, rng):
    """Returns each running VMI with its migrations."""
    vmis = [o for o in cluster.objects if o["kind"] == "VirtualMachineInstance" and o["status"]["phase"] == "Running"]
    kinds = (*SUCCESSES, "fast", "fast", *FAILURES, "cancelled")
    return [(vmi, add_history(cluster, vmi, rng.choices(kinds, k=rng.randint(0, 3)))) for vmi in vmis]


def random_cluster(seed):
    """The seed's remainder makes sure that each kind of VM and of node occurs in a short run."""
    rng = random.Random(seed)
    cluster = MixedCluster()
    cluster.node("newer", CASCADE_LAKE)
    nodes = ["n1", "n2", "n3", "newer"]
    for i, kind in enumerate([KINDS[seed % len(KINDS)], KINDS[-1 - seed % len(KINDS)], *rng.choices(KINDS, k=2)]):
        kind(cluster, f"vm{i}", rng.choice(nodes))
    for node in rng.sample(nodes, rng.randint(0, 3)):
        cluster.cordon(node, 60)
    if seed % 4 == 3:
        cluster.lose(rng.choice(["n1", "n2"]))
    return cluster


class CommandsAgreeTest(DumpTest):
    def expect_headline(self, headlines, *words):
        run = self.run_on_dump(*words, exit_code=None)
        self.assertRegex(run.stdout, f"^{headlines[run.returncode]}")
        return run.returncode

    def check_vm(self, vm, protection, findings):
        name = vm["name"]
        described = self.ask("describe", name, exit_code=HEALTH_EXIT_CODES[vm["health"]])
        self.assertEqual(self.expect_headline(DESCRIBE_HEADLINES, "describe", name), HEALTH_EXIT_CODES[vm["health"]])
        for key in ("health", "status", "problemCodes", "targets", "protection"):
            self.assertEqual(described["vms"][0][key], vm[key], key)
        self.assertEqual(vm["protection"], protection.get(name))

        # `check` shows a problem that has a root under that root.
        reported = {(each["code"], subject) for each in findings for subject in each["subjects"]}
        own = {problem["code"] for problem in described["problems"] if not problem["root"]}
        in_check = {code for code, subject in reported if subject == described["subject"]} & STATE_CODES
        if ("drain-blocked", described["subject"]) in reported:
            own.discard("migration-failing")  # The blocker stands for it.
        self.assertLessEqual(own, in_check)
        self.assertLessEqual(in_check, set(vm["problemCodes"]))
        if roots := {root["subject"] for root in described["roots"]}:
            self.assertTrue(roots & {subject for _, subject in reported}, roots)

        if name in protection:
            targets = [
                each["node"] for each in self.ask("where", name, exit_code=None)["nodes"] if each["verdict"] == "can"
            ]
            self.assertEqual(described["vms"][0]["targetNodes"], targets)
            self.assertEqual(self.expect_headline(WHERE_HEADLINES, "where", name) == 0, bool(targets))
            self.assertTrue(targets or protection[name] != "protected")
            self.assertFalse(targets and protection[name] == "no-target")

    def check_cluster(self):
        listing = self.ask("vms")
        vms = listing["guests"] + listing["otherVms"]
        expected = [f"prod/{name_of(o)}" for o in self.cluster.objects if o["kind"] == "VirtualMachine"]
        self.assertCountEqual([vm["name"] for vm in vms], expected)
        protection = self.verdicts()
        protected = list(protection.values()).count("protected")
        self.assertRegex(self.run_on_dump("protection").stdout, f"^{protected} of {len(protection)} VMs")

        findings = self.ask("check", exit_code=None)["findings"]
        run = self.run_on_dump("check", exit_code=None)
        has_errors = any(each["severity"] == "error" for each in findings)
        self.assertEqual(run.returncode == 1, has_errors)
        self.assertEqual(bool(re.search(r"\berrors?\b", run.stdout.splitlines()[0])), has_errors)
        self.expect_headline(DESCRIBE_HEADLINES, "describe", "node/n1")
        for vm in vms:
            self.check_vm(vm, protection, findings)
        return {vm[key] for vm in vms for key in ("health", "protection")}

    def test_random_clusters(self):
        seen = set()
        for seed in range(FIRST_SEED, FIRST_SEED + CLUSTERS):
            with self.subTest(seed=seed):
                self.cluster = random_cluster(seed)
                if seed % 2:
                    add_random_histories(self.cluster, random.Random(seed))
                seen |= self.check_cluster()
        if CLUSTERS >= 8:
            self.assertLessEqual({"healthy", "changing", "problem", "protected", "no-target"}, seen)


class HistoriesTest(DumpTest):
    def snapshot(self):
        """Each running VM's health, number of targets and protection, and the findings of `check`."""
        vms = {vm["name"]: (vm["health"], vm["targets"], vm["protection"]) for vm in self.ask("vms")["guests"]}
        findings = self.ask("check", exit_code=None)["findings"]
        return vms, {(each["severity"], each["code"], name) for each in findings for name in each["subjects"] or [""]}

    def check_forecasts(self):
        for vm in self.ask("protection")["vms"]:
            name = vm["vmi"]
            where = self.run_on_dump("where", name, exit_code=None).returncode
            self.run_on_dump("migrate", name, "--dry-run", exit_code=where)
            if vm["verdict"] == "protected":
                self.assertEqual(where, 0, name)
                planned = {each["vmi"]: each for each in self.ask("drain-plan", vm["node"], exit_code=None)["vms"]}
                self.assertLessEqual(planned[name]["seconds"], vm["budgetSeconds"], name)

    def check_neutral_changes(self, histories, before):
        objects = self.cluster.objects
        repeated = [migrations[-1] for _, migrations in histories if migrations]
        self.cluster.objects = [each for each in objects if each not in repeated]
        self.assertEqual(self.snapshot(), before, "without the objects that a status repeats")
        self.cluster.objects = objects
        for vmi, _ in histories:
            add_attempt(self.cluster, vmi, "cancelled", 800)
        self.assertEqual(self.snapshot(), before, "after cancelled migrations")

    def check_nothing_improved(self, before):
        vms, findings = self.snapshot()
        for name, (health, targets, protection) in vms.items():
            old_health, old_targets, old_protection = before[0][name]
            self.assertTrue(health == "problem" or old_health != "problem", name)
            self.assertLessEqual(targets or 0, old_targets or 0, name)
            self.assertTrue(protection != "protected" or old_protection == "protected", name)
        old, new = ({name for severity, _, name in each if severity == "error"} for each in (before[1], findings))
        self.assertLessEqual(old, new)

    def test_random_histories(self):
        seen = set()
        for seed in range(FIRST_SEED, FIRST_SEED + CLUSTERS):
            with self.subTest(seed=seed):
                rng = random.Random(seed)
                self.cluster = random_cluster(seed)
                self.cluster.vm("twin", "n3")
                histories = add_random_histories(self.cluster, rng)
                before = self.snapshot()
                self.check_forecasts()
                self.check_neutral_changes(histories, before)
                for vmi, _ in rng.sample(histories, 2):
                    add_attempt(self.cluster, vmi, rng.choice(FAILURES), 300)
                self.check_nothing_improved(before)
                seen |= {vm[2] for vm in before[0].values()} | {code for _, code, _ in before[1]}
        if CLUSTERS >= 8:
            self.assertLessEqual({"protected", "too-big", "migration-failing", "will-not-converge"}, seen)


if __name__ == "__main__":
    unittest.main()
