# SPDX-License-Identifier: Apache-2.0
"""`where`, `where --all`, `migrate --dry-run` and both forms of `drain-plan` agree.

AGREEMENT_CLUSTERS sets the number of random clusters, and AGREEMENT_SEED the first seed.
"""

import os
import random
import unittest
from collections import Counter
from datetime import UTC, datetime

from api_server import ApiServer
from cluster_builder import CASCADE_LAKE, DAY, NOW, Cluster, ago, end_pod, name_of, set_condition, set_phase, uid_of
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


def fail(cluster, vmi, count, age=3000, reason="internal error: client socket is closed"):
    """Adds failed migrations to n2, and returns them."""
    migrations = [cluster.migration(vmi, f"{name_of(vmi)}-{age}-{i}", age - 100 * i) for i in range(count)]
    for i, migration in enumerate(migrations):
        cluster.fail_in_libvirt(migration, "n2", reason, age - 100 * i)
    return migrations


def stop_pod(cluster, name):
    set_condition(cluster.get("Pod", name), "Ready", False, 60, reason="ContainersNotReady")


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
        if home == "n1" and seed % 4 == 1:
            fail(cluster, vmi, rng.randint(1, 2))
    if seed % 7 == 2:
        stop_pod(cluster, f"virt-handler-{rng.choice(['n1', *targets])}")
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


class VerdictsTest(CommandsTest):
    """The VM `a` runs on n1. Each case must get the same verdict from every command."""

    def setUp(self):
        super().setUp()
        self.reset()

    def reset(self):
        self.cluster = Cluster()
        self.cluster.control_plane()
        self.cluster.nodes("n1", "n2")
        self.vmi = self.cluster.vm("a", "n1")

    def expect(self, verdict, rule=None):
        """Returns the answer of `where`."""
        code, home = EXIT_CODES[verdict], self.vmi["status"]["nodeName"]
        where = self.ask("where", "a", exit_code=code)
        if rule:
            self.assertIn(rule, [reason["rule"] for node in where["nodes"] for reason in node["reasons"]])
        self.assertEqual(self.ask("where", "--all")["vms"][0]["verdict"], verdict)
        self.ask("migrate", "a", "--dry-run", exit_code=code)
        self.ask("drain-plan", home, "--fail-on", "error", exit_code=code)
        self.ask("drain-plan", "--all", exit_code=code)
        return where

    def live(self, *words, exit_code, forbidden=()):
        """Returns the answer, and the number of objects that the command created."""
        with ApiServer(self.cluster.objects) as server:
            server.failures = dict.fromkeys(forbidden, 403)
            config = self.folder / "kubeconfig"
            config.write_text(server.kubeconfig())
            answer = self.answer(*words, "-n", "prod", "--kubeconfig", config, exit_code=exit_code)
            return answer, len(server.created)

    def succeed(self, age):
        """The VM migrates to n2, and its old pod still runs."""
        migration = self.cluster.migration(self.vmi, "moved", age + 20)
        pod = self.cluster.target_pod(migration, age + 20)
        self.cluster.run(pod, "n2", age + 10)
        set_phase(migration, "Succeeded", age)
        state = migration["status"]["migrationState"]
        state |= {"migrationUid": uid_of(migration), "sourceNode": "n1", "targetNode": "n2", "targetPod": name_of(pod)}
        state |= {"completed": True, "endTimestamp": ago(age)}
        self.vmi["status"] |= {"nodeName": "n2", "migrationState": state}
        self.vmi["status"]["activePods"][uid_of(pod)] = "n2"

    def test_one_failure_is_a_note_and_two_lower_the_verdict(self):
        fail(self.cluster, self.vmi, 1)
        self.assertIn("past-failure", self.expect("can")["noteCodes"])
        fail(self.cluster, self.vmi, 1, age=2000, reason="another cause")
        self.expect("unknown", "repeated-failures")
        self.assertNotEqual(self.scoutctl("check", "--from", self.dump(self.cluster.objects)).returncode, 0)
        self.succeed(1000)
        end_pod(self.cluster.launcher(self.vmi), 990)
        self.expect("can")

    def test_failures_before_the_handoff_count(self):
        for age in (2000, 1000):
            set_phase(self.cluster.migration(self.vmi, f"m{age}", age), "Failed", age - 300)
        self.expect("unknown", "repeated-failures")

    def test_cancelled_migrations_and_those_of_an_earlier_vmi_do_not_count(self):
        set_phase(self.cluster.migration(self.vmi, "earlier", 2 * DAY), "Failed", 2 * DAY)
        _, aborted = fail(self.cluster, self.vmi, 2)
        aborted["status"]["migrationState"]["abortRequested"] = True
        pending = self.cluster.migration(self.vmi, "pending", 100)
        set_phase(pending, "Failed", 90)
        set_condition(pending, "migrationAbortRequested", True, 90)
        self.expect("can")

    def test_a_refusal_in_an_event_counts_until_a_migration_gets_further(self):
        for message in (
            'Error creating a Migration: admission webhook "policy.example.com" denied the request',
            'Error creating pod: pods "virt-launcher-a-" is forbidden: exceeded quota: memory',
            "failed to render launch manifest: it needs a privileged namespace to run",
        ):
            with self.subTest(message):
                self.reset()
                self.cluster.event(self.vmi, "FailedCreate", message, 900)
                self.expect("unknown", "refusal-event")
                self.live("where", "a", exit_code=3)
                self.live("where", "a", exit_code=0, forbidden=["events", "virtualmachines"])
                fail(self.cluster, self.vmi, 1, age=500)
                self.expect("can")

    def test_other_events_are_no_refusal(self):
        self.cluster.event(self.vmi, "FailedCreate", "Error creating pod: exceeded quota", DAY - 1)
        self.cluster.event(self.vmi, "FailedCreate", "Error creating a Migration: in-flight migration detected", 60)
        earlier = self.cluster.event(self.vmi, "FailedCreate", "Error creating a Migration: denied", 60)
        earlier["involvedObject"]["uid"] = "another"
        self.expect("can")

    def test_the_old_pod_only_delays_the_next_migration(self):
        self.succeed(2)
        add_quota(self.cluster, 1)
        self.assertIn("other-launcher", self.expect("can")["noteCodes"])

    def test_an_old_pod_that_lingers_blocks(self):
        self.succeed(600)
        self.expect("cannot", "other-launcher")

    def test_host_passthrough_needs_an_equal_cpu(self):
        self.vmi["spec"]["domain"]["cpu"]["model"] = "host-passthrough"
        self.assertIn("same-cpu", self.expect("can")["noteCodes"])
        self.cluster.get("Node", "n2")["metadata"]["labels"]["cpu-feature.node.kubevirt.io/avx512vnni"] = "true"
        self.expect("unknown", "cpu")

    def test_host_passthrough_vms_on_different_cpus_get_their_own_verdicts(self):
        self.cluster.node("n3", CASCADE_LAKE)
        for vmi in (self.vmi, self.cluster.vm("b", "n3")):
            vmi["spec"]["domain"]["cpu"]["model"] = "host-passthrough"
        verdicts = {vm["vmi"]: vm["verdict"] for vm in self.ask("where", "--all")["vms"]}
        self.assertEqual(verdicts, {"prod/a": "can", "prod/b": "cannot"})
        self.assertEqual([vm["verdict"] for vm in self.ask("drain-plan", "n3")["vms"]], ["cannot"])

    def test_a_drain_may_send_a_host_passthrough_guest_to_a_lesser_cpu(self):
        self.cluster.node("n3", CASCADE_LAKE)
        self.cluster.node("n4", CASCADE_LAKE)
        self.cluster.vm("b", "n3")["spec"]["domain"]["cpu"]["model"] = "host-passthrough"
        errors = [each["subjects"] for each in self.ask("check")["findings"] if each["severity"] == "error"]
        self.assertEqual(errors, [["vmi/prod/b"]])

    def test_an_emulated_guest_needs_an_equal_cpu(self):
        set_condition(self.vmi, "SoftwareEmulation", True, DAY)
        self.assertIn("same-cpu", self.expect("can")["noteCodes"])
        self.cluster.get("Node", "n2")["metadata"]["labels"]["cpu-feature.node.kubevirt.io/avx512vnni"] = "true"
        self.expect("unknown", "cpu")

    def test_a_node_or_a_component_that_is_down(self):
        for pod, verdict, rule in (
            ("virt-handler-n2", "cannot", "node-handler"),
            ("virt-handler-n1", "unknown", "source-node"),
            ("virt-controller", "unknown", "kubevirt-down"),
            ("virt-api", "unknown", "kubevirt-down"),
        ):
            with self.subTest(pod):
                self.reset()
                self.cluster.node("n3")["spec"]["taints"] = [{"key": "dedicated", "effect": "NoSchedule"}]
                stop_pod(self.cluster, pod)
                self.ask("where", "a", exit_code=EXIT_CODES[verdict])
                self.ask("migrate", "a", "--dry-run", exit_code=EXIT_CODES[verdict])
                self.ask("drain-plan", "n1", "--fail-on", "error", exit_code=EXIT_CODES[verdict])
                self.assertEqual(self.ask("where", "a")["nodes"][0]["reasons"][0]["rule"], rule)

    def test_a_missing_handler_counts_only_if_all_pods_were_read(self):
        self.cluster.objects.remove(self.cluster.get("Pod", "virt-handler-n2"))
        self.expect("can")
        self.live("where", "a", exit_code=1)

    def test_force_tries_after_repeated_failures(self):
        for reason, exit_code in (("client socket is closed", 3), ("Unknown CPU model Skylake-Server-IBRS", 1)):
            with self.subTest(reason):
                self.reset()
                age = 3000 - int((datetime.now(UTC) - NOW).total_seconds())  # Failures count for a day.
                fail(self.cluster, self.vmi, 2, age=age, reason=reason)
                answer, created = self.live("migrate", "a", exit_code=exit_code)
                self.assertEqual((created, "force" in answer["noteCodes"]), (0, True))
                self.assertEqual(self.live("migrate", "a", "--force", "--dry-run", exit_code=exit_code)[1], 0)
                self.assertEqual(self.live("migrate", "a", "--force", exit_code=0)[1], 1)

    def test_force_does_not_override_a_refusal(self):
        fail(self.cluster, self.vmi, 2)
        self.cluster.cordon("n2", 60)
        self.assertEqual(self.live("migrate", "a", "--force", exit_code=1)[1], 0)
        self.reset()
        fail(self.cluster, self.vmi, 2)
        set_condition(self.vmi, "LiveMigratable", False, 60, reason="DisksNotLiveMigratable")
        self.assertEqual(self.live("migrate", "a", "--force", exit_code=1)[1], 0)

    def test_force_does_not_endanger_a_host_passthrough_guest(self):
        self.cluster.node("n3", CASCADE_LAKE)
        self.cluster.node("n4", CASCADE_LAKE)
        self.cluster.vm("b", "n3")["spec"]["domain"]["cpu"]["model"] = "host-passthrough"
        for target in ((), ("--to", "n1")):
            answer, created = self.live("migrate", "b", "--force", *target, exit_code=3)
            self.assertEqual((created, answer["reasons"][0]["code"]), (0, "guest-at-risk"))
        self.assertEqual(self.live("migrate", "b", "--to", "n4", exit_code=0)[1], 1)

    def test_where_all_counts_each_node_in_one_column(self):
        fail(self.cluster, self.vmi, 1, reason="Unknown CPU model Skylake-Server-IBRS")
        (vm,) = self.ask("where", "--all")["vms"]
        self.assertEqual((vm["gaps"], vm["cannot"]), (1, [{"code": "model", "nodes": 1}]))
        self.assertIn(["prod/a", "cannot", *"0010"], map(str.split, self.lines("where", "--all", exit_code=0)))

    def test_a_pending_migration_is_not_called_running(self):
        self.cluster.migration(self.vmi, "m", 60)
        self.assertIn("has not started", self.ask("drain-plan", "n1")["vms"][0]["why"])

    def test_a_stopped_vm_and_a_mistyped_node_are_named(self):
        self.cluster.add("kubevirt.io/v1", "VirtualMachine", "off", spec={"runStrategy": "Halted"})
        run = self.scoutctl("where", "off", "--from", self.dump(self.cluster.objects), exit_code=2)
        self.assertIn("prod/off is stopped", run.stderr)
        self.cluster.node("worker-1")
        (reason,) = self.ask("migrate", "a", "--to", "worker-9", "--dry-run", exit_code=1)["reasons"]
        self.assertEqual(reason["code"], "node-absent")
        self.assertIn("'worker-1'", reason["text"])


if __name__ == "__main__":
    unittest.main()
