# SPDX-License-Identifier: Apache-2.0
"""`where`, `where --all`, `migrate --dry-run` and both forms of `drain-plan` agree.

AGREEMENT_CLUSTERS sets the number of random clusters, and AGREEMENT_SEED the first seed.
"""

import os
import random
import unittest
from collections import Counter

from cluster_builder import DAY, Cluster, name_of, uid_of
from harness import AnswerTest

FIRST_SEED = int(os.environ.get("AGREEMENT_SEED", "0"))
CLUSTERS = int(os.environ.get("AGREEMENT_CLUSTERS", "16"))
HOSTNAME = "kubernetes.io/hostname"
ZONE = "topology.kubernetes.io/zone"
EXIT_CODES = {"can": 0, "completes": 0, "cannot": 1, "blocks": 1, "unknown": 3}
GROUP = {"labelSelector": {"matchLabels": {"app": "db"}}}
CONSTRAINTS = {
    "toleration": {"tolerations": [{"key": "dedicated", "operator": "Exists"}]},
    "anti-affinity": {
        "affinity": {
            "podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [GROUP | {"topologyKey": HOSTNAME}]}
        }
    },
    "spread": {
        "topologySpreadConstraints": [GROUP | {"topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"}]
    },
}


def constrain(cluster, vmi, name):
    for item in (vmi, cluster.launcher(vmi)):
        item["metadata"]["labels"]["app"] = "db"
        for key, value in CONSTRAINTS[name].items():
            old = item["spec"].get(key, type(value)())
            item["spec"][key] = old | value if isinstance(value, dict) else old + value


def add_quota(cluster, free_gib):
    status = {"hard": {"requests.memory": f"{100 + free_gib}Gi"}, "used": {"requests.memory": "100Gi"}}
    cluster.add("v1", "ResourceQuota", "memory", spec={"hard": status["hard"]}, status=status)


def stop_migrations(cluster, limit="parallelMigrationsPerCluster"):
    cluster.kubevirt["spec"]["configuration"]["migrations"] = {limit: 0}


def random_cluster(seed):
    """n1 runs one to three VMs. The seed's remainder makes sure that the rare cases occur in a short run."""
    rng = random.Random(seed)
    cluster = Cluster()
    cluster.node("n1")["metadata"]["labels"] |= {ZONE: "a", "pool": "fast"}
    targets = [f"n{i}" for i in range(2, rng.randint(4, 6))]
    for name in targets:
        node = cluster.node(name, allocatable={"memory": f"{rng.choice([6, 9, 13, 17, 32])}Gi"})
        node["metadata"]["labels"] |= {ZONE: rng.choice("ab"), "pool": rng.choice(["fast", "slow"])}
        if rng.random() < 0.2:
            node["spec"]["taints"] = [{"key": "dedicated", "effect": "NoSchedule"}]
        elif rng.random() < 0.1:
            cluster.cordon(name, 60)
    homes = ["n1"] * rng.randint(1, 3) + rng.sample(targets, rng.randint(0, 2))
    for i, home in enumerate(homes):
        gib = rng.choice([2, 4, 8, 12]) if home == "n1" else 2
        vmi = cluster.vm(f"vm{i}", home, gib, selector={"pool": "fast"} if rng.random() < 0.2 else None)
        for name in CONSTRAINTS:
            if rng.random() < 0.3:
                constrain(cluster, vmi, name)
        if home == "n1" and seed % 3 == 1:
            for node in rng.sample(targets, rng.randint(1, len(targets))):
                cluster.attach(vmi, node, 60, error="rpc error: timed out")
    if seed % 5 == 3:
        add_quota(cluster, rng.choice([3, 5, 9]))
    if seed % 8 == 6:
        stop_migrations(cluster, rng.choice(["parallelMigrationsPerCluster", "parallelOutboundMigrationsPerNode"]))
    return cluster


def overall(verdicts):
    return next((verdict for verdict in ("can", "unknown") if verdict in verdicts), "cannot")


class CommandsTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()

    def ask(self, *words, exit_code=None):
        return self.answer(*words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)

    def lines(self, *words, exit_code):
        run = self.scoutctl(*words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)
        return run.stdout.splitlines()


class RandomClustersTest(CommandsTest):
    def check_vm(self, reach):
        """Returns the verdict of `where` for each node."""
        answer = self.ask("where", reach["vmi"], exit_code=EXIT_CODES[reach["verdict"]])
        verdicts = {node["node"]: node["verdict"] for node in answer["nodes"]}
        counts = Counter(verdicts.values())
        cannot = sum(each["nodes"] for each in reach["cannot"])
        self.assertEqual(counts, Counter(can=reach["can"], unknown=reach["unknown"], cannot=cannot))
        self.rules |= {reason["rule"] for node in answer["nodes"] for reason in node["reasons"]}
        forecast = self.ask("migrate", reach["vmi"], "--dry-run", exit_code=EXIT_CODES[reach["verdict"]])
        self.assertEqual(forecast["candidates"], [node for node, verdict in verdicts.items() if verdict == "can"])
        return verdicts

    def check_drain(self, where):
        plan = self.ask("drain-plan", "n1", exit_code=0)
        rehearsal = self.ask("drain-plan", "n1", "--max-unavailable", "1", exit_code=EXIT_CODES[plan["verdict"]])
        self.outcomes.add(rehearsal["verdict"])
        self.assertEqual(plan["verdict"], rehearsal["verdict"])
        self.assertCountEqual([vm["vmi"] for vm in plan["vms"]], where)
        moves = [(move["vmi"], move["target"]) for move in rehearsal["steps"][0]["migrations"]]
        self.assertEqual([(vm["vmi"], vm["target"]) for vm in plan["vms"] if vm["target"]], moves)
        blocked = [vm["vmi"] for vm in plan["vms"] if vm["verdict"] == "cannot"]
        self.assertCountEqual(blocked, [blocker["vmi"] for blocker in rehearsal["blockers"]])
        # Only the first migration meets the cluster that `where` sees.
        if moves:
            first = plan["vms"][0]
            self.assertEqual(first["verdict"], where[first["vmi"]][first["target"]])
        else:
            self.assertEqual({overall(each.values()) for each in where.values()}, {"cannot"})
        for vm in plan["vms"]:
            self.assertEqual(vm["candidates"], list(where[vm["vmi"]].values()).count("can"))
        for move in plan["targetedMigrations"][:1]:
            self.assertEqual(where[move["vmi"]][move["target"]], "can")

    def test_commands_agree(self):
        self.rules, self.outcomes = set(), set()
        for seed in range(FIRST_SEED, FIRST_SEED + CLUSTERS):
            with self.subTest(seed=seed):
                self.cluster = random_cluster(seed)
                reaches = [vm for vm in self.ask("where", "--all", exit_code=0)["vms"] if vm["node"] == "n1"]
                self.check_drain({reach["vmi"]: self.check_vm(reach) for reach in reaches})
        if CLUSTERS >= 16 and FIRST_SEED == 0:
            self.assertEqual(self.outcomes, {"completes", "blocks", "unknown"})
            self.assertLessEqual({"scheduler", "selectors", "quota", "limit-zero", "attach-error"}, self.rules)


class KnownCasesTest(CommandsTest):
    def nodes(self, *gib):
        for i, size in enumerate(gib, 1):
            self.cluster.node(f"n{i}", allocatable={"memory": f"{size}Gi"})

    def test_targeted_migrations_work_where_the_drain_blocks(self):
        self.crowded_drain()
        plan = self.ask("drain-plan", "n1", exit_code=0)
        self.assertEqual((plan["verdict"], [vm["verdict"] for vm in plan["vms"]]), ("blocks", ["can", "cannot"]))
        moves = [(move["vmi"], move["target"]) for move in plan["targetedMigrations"]]
        self.assertEqual(moves, [("prod/b", "n2"), ("prod/a", "n3")])
        lines = self.lines("drain-plan", "n1", "--fail-on", "error", exit_code=1)
        self.assertIn("  scoutctl migrate prod/b --to n2 --wait", lines)

    def test_targeted_migrations_are_not_offered_if_a_vm_would_still_stop(self):
        self.crowded_drain()
        self.cluster.vm("c", "n1", 32)["spec"]["evictionStrategy"] = "None"
        self.assertEqual(self.ask("drain-plan", "n1", exit_code=0)["targetedMigrations"], [])

    def crowded_drain(self):
        """Targeted migrations can move a and b, but a drain leaves b without a target."""
        self.nodes(64, 13, 9)
        self.cluster.vm("a", "n1", 2)
        self.cluster.vm("b", "n1", 12)

    def budget(self, pod):
        """Returns the status of a budget that allows no eviction of the pod."""
        pod["metadata"].setdefault("labels", {})["app"] = "web"
        spec = {"selector": {"matchLabels": {"app": "web"}}}
        status = {"observedGeneration": 1, "disruptionsAllowed": 0}
        return self.cluster.add("policy/v1", "PodDisruptionBudget", "web", spec=spec, status=status)["status"]

    def web_pod(self):
        pod = self.cluster.add("v1", "Pod", "web", spec={"containers": [{"name": "web", "image": "web"}]}, status={})
        self.cluster.run(pod, "n1", DAY)
        return pod

    def test_targeted_migrations_are_not_offered_if_a_budget_would_still_block(self):
        for holds in ("pod", "vm"):
            with self.subTest(holds):
                self.cluster = Cluster()
                self.crowded_drain()
                if holds == "vm":
                    self.cluster.node("n4", allocatable={"memory": "2Gi"})
                    vmi = self.cluster.vm("c", "n1", 1)
                    vmi["spec"]["evictionStrategy"] = "None"
                status = self.budget(self.cluster.launcher(vmi) if holds == "vm" else self.web_pod())
                plan = self.ask("drain-plan", "n1", exit_code=0)
                self.assertEqual((plan["verdict"], plan["targetedMigrations"]), ("blocks", []))
                self.assertIn("eviction-refused", plan["noteCodes"])
                status["disruptionsAllowed"] = 1
                plan = self.ask("drain-plan", "n1", exit_code=0)
                self.assertEqual([move["vmi"] for move in plan["targetedMigrations"]], ["prod/b", "prod/a"])
                self.assertNotIn("eviction-refused", plan["noteCodes"])

    def test_a_budget_and_an_external_strategy_are_separate_blockers(self):
        self.nodes(64, 64)
        self.cluster.vm("a", "n1")["spec"]["evictionStrategy"] = "External"
        status = self.budget(self.web_pod())
        for allowed, blockers in ((0, ["prod/web", "prod/a"]), (1, ["prod/a"])):
            status["disruptionsAllowed"] = allowed
            plan = self.ask("drain-plan", "n1", "--fail-on", "error", exit_code=1)
            self.assertEqual((plan["verdict"], plan["noteCodes"].count("eviction-refused")), ("blocks", 1 - allowed))
            rehearsal = self.ask("drain-plan", "n1", "--max-unavailable", "1", exit_code=1)
            self.assertCountEqual([each["vmi"] or each["pod"] for each in rehearsal["blockers"]], blockers)

    def test_a_budget_does_not_hold_a_vm_with_an_external_strategy(self):
        self.nodes(64, 64)
        vmi = self.cluster.vm("a", "n1")
        vmi["spec"]["evictionStrategy"] = "External"
        self.budget(self.cluster.launcher(vmi))
        plan = self.ask("drain-plan", "n1", exit_code=0)
        self.assertEqual((plan["verdict"], plan["vms"][0]["target"]), ("blocks", "n2"))
        self.assertNotIn("eviction-refused", plan["noteCodes"])

    def test_a_handed_off_migration_is_certain_unless_its_target_is_in_doubt(self):
        self.nodes(64, 64)
        vmi = self.cluster.vm("a", "n1")
        migration = self.cluster.migration(vmi, "m", 60)
        self.cluster.run(self.cluster.target_pod(migration, 50), "n2", 40)
        vmi["status"]["migrationState"] = {"migrationUid": uid_of(migration), "sourceNode": "n1", "targetNode": "n2"}
        self.assertEqual([(vm["verdict"], vm["target"]) for vm in self.ask("drain-plan", "n1")["vms"]], [("can", "n2")])
        self.cluster.attach(vmi, "n2", 30, error="timed out")
        self.assertEqual([vm["verdict"] for vm in self.ask("drain-plan", "n1")["vms"]], ["unknown"])

    def test_a_migration_that_is_not_handed_off_is_not_certain(self):
        self.nodes(64, 64)
        migration = self.cluster.migration(self.cluster.vm("a", "n1"), "m", 3000)
        self.cluster.bind(self.cluster.target_pod(migration, 2900), "n2", 2800)
        plan = self.ask("drain-plan", "n1", exit_code=0)
        self.assertEqual((plan["verdict"], plan["vms"][0]["verdict"]), ("unknown", "unknown"))
        self.assertIn("unknown", self.lines("drain-plan", "n1", exit_code=0)[0])

    def test_targeted_migrations_respect_anti_affinity(self):
        self.nodes(64, 64)
        for name in "ab":
            constrain(self.cluster, self.cluster.vm(name, "n1"), "anti-affinity")
        plan = self.ask("drain-plan", "n1", exit_code=0)
        self.assertEqual((plan["verdict"], plan["targetedMigrations"]), ("blocks", []))

    def test_a_limit_of_zero_refuses_every_node(self):
        self.nodes(64, 64)
        self.cluster.vm("a", "n1")
        stop_migrations(self.cluster)
        (node,) = self.ask("where", "a", exit_code=1)["nodes"]
        self.assertEqual([(r["code"], r["rule"]) for r in node["reasons"]], [("not-migratable", "limit-zero")])

    def test_an_attach_error_counts_only_on_its_node(self):
        self.nodes(64, 64, 8)
        vmi = self.cluster.vm("a", "n1")
        self.cluster.attach(vmi, "n3", 60, error="timed out")
        self.ask("drain-plan", "n1", "--max-unavailable", "1", exit_code=0)
        self.ask("drain-plan", "--fail", "n1", exit_code=0)
        self.cluster.cordon("n2", 60)
        self.ask("drain-plan", "n1", "--max-unavailable", "1", exit_code=3)
        self.assertIn("unknown", self.lines("drain-plan", "n1", "--fail-on", "error", exit_code=3)[0])

    def test_fail_on_has_the_severities_of_check(self):
        def exit_codes():
            source = ("--from", self.dump(self.cluster.objects))
            levels = ("info", "warning", "error", "never")
            return [self.scoutctl("drain-plan", "n1", "--fail-on", level, *source).returncode for level in levels]

        self.nodes(64, 64)
        vmi = self.cluster.vm("a", "n1")
        self.assertEqual(exit_codes(), [0, 0, 0, 0])
        vmi["spec"]["evictionStrategy"] = "None"
        self.assertEqual(exit_codes(), [1, 1, 0, 0])
        vmi["spec"]["evictionStrategy"] = "External"
        self.assertEqual(exit_codes(), [1, 1, 1, 0])
        self.lines("drain-plan", "n1", "--fail-on", "fatal", exit_code=2)

    def test_a_budget_blocks_a_node_without_vms(self):
        self.nodes(64, 64)
        self.cluster.vm("a", "n2")
        pod = self.cluster.add("v1", "Pod", "web", spec={"containers": [{"name": "web", "image": "web"}]}, status={})
        pod["metadata"]["labels"] = {"app": name_of(pod)}
        self.cluster.run(pod, "n1", DAY)
        spec = {"selector": {"matchLabels": pod["metadata"]["labels"]}}
        status = {"observedGeneration": 1, "disruptionsAllowed": 0}
        self.cluster.add("policy/v1", "PodDisruptionBudget", "web", spec=spec, status=status)
        plan = self.ask("drain-plan", "n1", exit_code=0)
        self.assertEqual((plan["verdict"], plan["noteCodes"]), ("blocks", ["eviction-refused"]))
        self.assertIn("blocks", self.lines("drain-plan", "n1", "--fail-on", "error", exit_code=1)[0])


if __name__ == "__main__":
    unittest.main()
