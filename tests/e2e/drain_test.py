# SPDX-License-Identifier: Apache-2.0
"""Tests `scoutctl drain` and `undrain` on a real API server and scheduler.

usage: drain_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_SEEDS, such as "17 40", replaces the seeds of the random clusters and of the kills
"""

import itertools
import json
import os
import random
import signal
import time
from collections import Counter

from drain_runs import RECORD, DrainTest, SmallCluster, documented_role, tight_cluster
from random_cluster import RandomCluster
from real_drains import CREATED_BY, NODES, PODS, SPACE, RealDrains
from stories import run_stories

CHOSEN_SEEDS = [int(seed) for seed in os.environ.get("SCOUT_SEEDS", "").split()]


def three_nodes():
    return SmallCluster({"a": {"web": 2, "db": 4, "cache": 1}, "b": {"mail": 2}, "c": {}})


def with_unmovable_vms():
    cluster = SmallCluster({"a": {"web": 2, "db": 4, "cache": 1, "gpu": 2, "fpga": 2}, "b": {"mail": 2}, "c": {}})
    cluster.make_unmovable("gpu", "Always")
    cluster.make_unmovable("fpga", "Manual")
    return cluster


class PlainDrains(RealDrains):
    """`kubectl drain` of the launcher pods alone. Every VM migrates, and the scheduler chooses its target."""

    def leave(self, pod):
        if CREATED_BY not in pod["metadata"]["labels"]:
            return True
        moved = self.migrate(pod)
        self.counts["migrations"] += moved
        return moved


class Comparisons(DrainTest):
    def drain_plainly(self, cluster, steps):
        """Returns the number of migrations, or None if a drain blocks."""
        drains = PlainDrains(self.api, cluster)
        try:
            drains.create()
            return None if any(map(drains.drain, steps)) else drains.counts["migrations"]
        finally:
            drains.delete()

    def drain_if_accepted(self, cluster, nodes, at_once):
        """Drains the nodes, or all in turn. Returns the number of migrations, or None if the dry run says no."""
        words = nodes or ["--all", "--max-unavailable", str(at_once)]
        with self.playing(cluster) as kubevirt:
            plan = self.dry_run(*words)
            self.assertNotEqual(plan["verdict"], "unknown", plan)
            if plan["verdict"] == "blocks":
                return None
            if nodes:
                self.scoutctl("drain", *words, "--yes")
                self.assertEqual(self.cordoned(), set(nodes))
                self.assertFalse(set(nodes) & set(self.places().values()))
                self.scoutctl("undrain", *nodes)
            else:
                self.scoutctl("drain", *words, "--yes", "--exec", self.command)
                self.assertCountEqual(self.upgraded, cluster.cpus)
            self.expect_back_in_service()
            self.assertEqual(kubevirt.stops, [])
            # A target that the scheduler rejects is a wrong plan, even if another attempt succeeds.
            self.assertEqual([each for each in kubevirt.migrations if each.phase != "Succeeded"], [])
            return len(kubevirt.migrations)

    def compare(self, count):
        """Takes seeds until the dry run has accepted `count` clusters. Two of three seeds are rolling upgrades."""
        totals, migrations = Counter(), Counter()
        for seed in CHOSEN_SEEDS or itertools.takewhile(lambda _: totals["tried"] - totals["refused"] < count,
                                                        range(4 * count)):
            with self.subTest(seed=seed):
                totals["tried"] += 1
                cluster = RandomCluster(seed)
                names, at_once = sorted(cluster.cpus), 2 if cluster.chance(0.15) else 1
                nodes = cluster.random.sample(names, len(names) // 2) if seed % 3 == 2 else []
                ours = self.drain_if_accepted(cluster, nodes, at_once)
                steps = [nodes] if nodes else [names[at:at + at_once] for at in range(0, len(names), at_once)]
                plain = self.drain_plainly(cluster, steps)
                kind = "named nodes" if nodes else "rolling upgrade"
                kind += ", plain blocks" if plain is None else ", plain completes"
                print(f"seed {seed}: {kind}; migrations: ours {ours}, plain {plain}", flush=True)
                outcome = "refused" if ours is None else "completed"
                totals.update([outcome, f"{outcome}: {kind}"])
                if not nodes and None not in (ours, plain):
                    migrations.update(ours=ours, plain=plain)
        print(*(f"{name}: {number}" for name, number in sorted(totals.items())), sep="\n")
        print(f"migrations in the rolling upgrades that both complete: {dict(migrations)}")
        if not CHOSEN_SEEDS:
            self.assertEqual(totals["completed"], count)
        return totals, migrations


class Kills(DrainTest):
    def finish_despite_kills(self, dice, *words):
        """Kills the command three times, each a moment after one of its events. Returns how often it still ran."""
        kills = 0
        for _ in range(3):
            run = self.begin(*words)
            run.wait_for_lines(dice.randint(1, 3 if words[0] == "undrain" else 8))
            time.sleep(dice.choice((0, 0.01, 0.1)) * dice.random())
            if run.kill() != -signal.SIGKILL:
                self.expect_end(run)
                return kills
            kills += 1
        self.scoutctl(*words)
        return kills

    def kill_at_random(self, seeds):
        kills = 0
        for seed in CHOSEN_SEEDS or seeds:
            with self.subTest(seed=seed), self.playing(with_unmovable_vms()) as kubevirt:
                dice = random.Random(seed)
                kubevirt.seconds = dice.choice((0.05, 0.3))
                drain = ("--yes", "--stop", f"{SPACE}/gpu", "--stop", f"{SPACE}/fpga")
                if seed % 2:
                    upgrade = ("--all", "--exec", self.command, "--settle", "5s")
                    kills += self.finish_despite_kills(dice, "drain", *upgrade, *drain)
                    self.assertCountEqual(self.upgraded, "abc")
                else:
                    kills += self.finish_despite_kills(dice, "drain", "a", *drain)
                    self.assertEqual(self.places().keys(), {"web", "db", "cache", "mail"})
                    self.assertNotIn("a", self.places().values())
                    self.assertEqual(kubevirt.moved().keys(), {"web", "db", "cache"})
                    kills += self.finish_despite_kills(dice, "undrain", "a", "--move-back")
                    self.assertEqual({self.places()[vm] for vm in ("web", "db", "cache")}, {"a"})
                self.expect_back_in_service()
                self.assertEqual(set(kubevirt.stops), {"gpu", "fpga"})
        print(f"{kills} kills")
        self.assertGreaterEqual(kills, len(CHOSEN_SEEDS or seeds))


class ManyTest(Comparisons, Kills):
    def test_random_clusters(self):
        totals, migrations = self.compare(100)
        if not CHOSEN_SEEDS:
            self.assertGreater(totals["completed: rolling upgrade, plain blocks"], 0)
            self.assertLess(migrations["ours"], migrations["plain"])

    def test_kills(self):
        self.kill_at_random(range(2, 32))


class BasicsTest(Comparisons, Kills):
    def test_random_clusters(self):
        self.compare(1)

    def test_kills(self):
        self.kill_at_random(range(2))

    def evict(self, kubevirt, vm):
        self.assertFalse(kubevirt.request_eviction(PODS, kubevirt.launchers[vm]["metadata"]["name"]))

    def test_completes_where_the_scheduler_blocks(self):
        plain = PlainDrains(self.api, tight_cluster())
        try:
            plain.create()
            plain.cordon(["a"], True)
            self.assertEqual([plain.leave(plain.pods[f"virt-launcher-{vm}-b7k2p"]) for vm in ("small", "large")],
                             [True, False])
        finally:
            plain.delete()
        with self.playing(tight_cluster()):
            self.scoutctl("drain", "a", "--yes")
            self.assertEqual(self.places(), {"small": "c", "large": "b", "other": "c"})

    def test_changes_nothing_without_a_decision(self):
        with self.playing(with_unmovable_vms()) as kubevirt:
            before = self.versions()
            self.scoutctl("drain", "a", "--yes", code=1)
            self.scoutctl("drain", "a", "--yes", "--stop", f"{SPACE}/gpu", code=1)
            self.scoutctl("drain", "a", "--stop-unmovable", code=2)  # nobody can confirm
            self.assertEqual(self.dry_run("a", "--stop-unmovable")["verdict"], "completes")
            self.assertEqual((self.versions(), kubevirt.stops), (before, []))

    def test_stop_skip_and_move_back(self):
        with self.playing(with_unmovable_vms()) as kubevirt:
            before = self.places()
            self.scoutctl("drain", "a", "--yes", "--stop", f"{SPACE}/gpu", "--skip", f"{SPACE}/fpga")
            self.assertEqual([vm for vm, node in self.places().items() if node == "a"], ["fpga"])
            self.assertEqual((kubevirt.stops, self.cordoned(), self.recorded()), (["gpu"], {"a"}, {"a"}))
            self.scoutctl("undrain", "a", "--move-back")
            self.expect_back_in_service()
            self.assertEqual(self.places() | {"gpu": "a"}, before)
            self.assertEqual(kubevirt.starts, ["gpu"])

    def test_keeps_the_cordon_of_somebody_else(self):
        with self.playing(three_nodes()):
            self.api.merge(f"{NODES}/a", {"spec": {"unschedulable": True}})
            self.scoutctl("drain", "a", "b", "--yes")
            self.assertEqual(set(self.places().values()), {"c"})
            self.scoutctl("undrain", "a", "b", "--move-back", code=1)
            self.assertEqual((self.cordoned(), self.recorded(), self.places()["mail"]), ({"a"}, {"a"}, "b"))
            self.api.merge(f"{NODES}/a", {"spec": {"unschedulable": False}})
            self.scoutctl("undrain", "a", "--move-back")
            self.assertEqual(self.places(), {"web": "a", "db": "a", "cache": "a", "mail": "b"})
            self.expect_back_in_service()

    def test_tries_another_target(self):
        with self.playing(three_nodes()) as kubevirt:
            def tries():
                return [each for each in kubevirt.migrations if each.vm == "db"]
            kubevirt.fails = lambda migration: migration.vm == "db" and migration.target == tries()[0].target
            run = self.scoutctl("drain", "a", "--yes")
            self.assertEqual([each.phase for each in tries()], ["Failed", "Succeeded"])
            self.assertEqual([each["vmi"] for each in run.events("failed")], [f"{SPACE}/db"])
            self.assertNotIn("a", self.places().values())

    def test_withdraws_a_migration_whose_target_has_closed(self):
        with self.playing(SmallCluster({"a": {"web": 2}, "b": {}, "c": {}})) as kubevirt:
            place, closed = kubevirt.place, []

            def cordon_first_target(pod, cancelled):
                if not closed:
                    closed.append(pod["spec"]["nodeSelector"]["kubernetes.io/hostname"])
                    kubevirt.cordon(closed, True)
                return place(pod, cancelled)
            kubevirt.place = cordon_first_target
            self.scoutctl("drain", "a", "--yes")
            self.assertEqual([(each.phase, each.cancelled) for each in kubevirt.migrations],
                             [("Failed", True), ("Succeeded", False)])
            self.assertEqual({self.places()["web"], *closed}, {"b", "c"})

    def test_attempts_are_bounded(self):
        with self.playing(three_nodes()) as kubevirt:
            kubevirt.fails = lambda migration: migration.vm == "db"
            run = self.scoutctl("drain", "a", "--yes", "--attempts", "2", "--stop-unmovable", code=1)
            self.assertEqual(sum(each.vm == "db" for each in kubevirt.migrations), 2)
            self.assertEqual([each["vmi"] for each in run.events("left")], [f"{SPACE}/db"])
            self.assertEqual([vm for vm, node in self.places().items() if node == "a"], ["db"])
            self.assertEqual(kubevirt.stops, [])

    def test_timeout(self):
        with self.playing(three_nodes()) as kubevirt:
            kubevirt.held = True
            run = self.scoutctl("drain", "a", "--yes", "--timeout", "1s", code=1)
            self.assertCountEqual([each["vmi"] for each in run.events("left")],
                                  [f"{SPACE}/{vm}" for vm in ("web", "db", "cache")])

    def test_rights(self):
        reader = documented_role("scoutctl.md", "scoutctl-reader")["rules"]
        # The role of 0.8.0 lacks these, and only a disk move may need them.
        added = {"limitranges", "storageprofiles", "csistoragecapacities"}
        reader = [rule | {"resources": sorted(set(rule["resources"]) - added)} for rule in reader]
        drainer = [rule | {"resources": [resource], "verbs": [verb]}
                   for rule in documented_role("drain.md", "scoutctl-drainer")["rules"]
                   for resource in rule["resources"] for verb in rule["verbs"]]
        writes = [rule for rule in drainer if rule["verbs"][0] not in ("get", "list", "watch")]
        self.assertGreaterEqual(len(writes), 5)
        drain = ("drain", "a", "--yes", "--stop-unmovable")
        with self.playing(with_unmovable_vms()) as kubevirt:
            before = self.versions()
            for number, missing in enumerate(writes):
                account = self.account(f"partial-{number}", reader + [rule for rule in drainer if rule != missing])
                run = self.scoutctl(*drain, code=2, kubeconfig=account)
                self.assertRegex(run.log.read_text(), missing["resources"][0].replace("/", ".*/"))
                self.assertEqual((self.versions(), kubevirt.stops), (before, []), missing)
            account = self.account("drainer", reader + drainer)
            # 0.8.0 needed neither Events nor the right to watch other kinds than KubeVirt's.
            narrow = [rule | {"verbs": ["list"]} if rule["apiGroups"] == ["storage.k8s.io"] else rule
                      for rule in reader if rule["resources"] != ["events"]]
            self.scoutctl(*drain, kubeconfig=self.account("narrow", narrow + drainer))
            self.assertNotIn("a", self.places().values())
            self.scoutctl("undrain", "a", "--move-back", kubeconfig=account)
            self.expect_back_in_service()

    def test_a_second_run_is_refused_until_the_first_is_interrupted(self):
        with self.playing(three_nodes()) as kubevirt:
            kubevirt.held = True
            first = self.begin("drain", "a", "--yes")
            first.wait_for("started")
            for run in [self.begin("drain", "a", "--yes"), self.begin("undrain", "a")]:
                self.assertEqual(self.expect_end(run, 1).events("started"), [])
            self.assertEqual(self.cordoned(), {"a"})
            first.process.terminate()  # a job in the background ignores SIGINT
            self.expect_end(first, 3)
            kubevirt.held = False
            self.scoutctl("drain", "a", "--yes")
            self.until(kubevirt.is_idle)
            self.assertEqual(kubevirt.moved(), {"web": 1, "db": 1, "cache": 1})

    def test_leaves_evacuations_to_kubevirt(self):
        """Two of the evicted VMs migrate. The third has no migration yet, because of the node's limit."""
        with self.playing(three_nodes()) as kubevirt:
            kubevirt.held = True
            self.api.merge(f"{NODES}/a", {"spec": {"unschedulable": True}})
            for vm in ("web", "db", "cache"):
                self.evict(kubevirt, vm)
            self.until(lambda: len(kubevirt.migrations) == 2)
            run = self.begin("drain", "a", "--yes")
            run.wait_for("waiting")
            kubevirt.held = False
            self.expect_end(run)
            self.assertEqual([each.evacuation for each in kubevirt.migrations], [True] * 3)
            self.assertNotIn("a", self.places().values())

    def test_evictions_during_a_drain(self):
        with self.playing(three_nodes()) as kubevirt:
            kubevirt.held = True
            run = self.begin("drain", "a", "--yes")
            self.until(lambda: len(kubevirt.migrations) == 2)
            for vm in ("web", "db", "cache"):
                self.evict(kubevirt, vm)
            kubevirt.held = False
            self.expect_end(run)
            self.assertEqual([each.evacuation for each in kubevirt.migrations], [False, False, True])
            self.assertNotIn("a", self.places().values())
            self.scoutctl("undrain", "a", "--move-back")
            self.assertEqual({self.places()[vm] for vm in ("web", "db", "cache")}, {"a"})

    def test_a_failing_command_stops_the_upgrade(self):
        words = ("drain", "--all", "--yes", "--exec", self.command)
        with self.playing(three_nodes()):
            self.during_upgrade = lambda _node: 7 if len(self.upgraded) == 2 else 0
            self.scoutctl(*words, code=1)
            first, second = self.upgraded
            self.assertEqual(self.cordoned(), {second})
            self.scoutctl(*words)
            self.assertEqual(self.upgraded, [first, second, second, *set("abc") - {first, second}])
            self.expect_back_in_service()

    def test_a_command_from_another_machine_must_have_ended(self):
        words = ("drain", "--all", "--yes", "--exec", self.command)
        with self.playing(SmallCluster({"a": {"web": 2}, "b": {}})):
            self.during_upgrade = lambda _node: 7 if len(self.upgraded) == 1 else 0
            self.scoutctl(*words, code=1)
            record = json.loads(self.items(NODES)["b"]["metadata"]["annotations"][RECORD])
            record["command"] = {"machine": "another", "pid": 1}
            self.api.merge(f"{NODES}/b", {"metadata": {"annotations": {RECORD: json.dumps(record)}}})
            self.scoutctl(*words, code=1)
            self.scoutctl("undrain", "b", code=1)
            self.assertEqual((self.upgraded, self.cordoned()), (["b"], {"b"}))
            self.scoutctl(*words, "--command-ended")
            self.assertEqual(self.upgraded, ["b", "b", "a"])
            self.expect_back_in_service()

    def test_waits_for_the_node_after_the_command(self):
        def set_ready(node, status):
            self.api.merge(f"{NODES}/{node}/status", {"status": {"conditions": [{"type": "Ready", "status": status}]}})
            return 0

        words = ("drain", "--all", "--yes", "--exec", self.command)
        with self.playing(three_nodes()):
            self.during_upgrade = lambda node: set_ready(node, "False")
            self.scoutctl(*words, "--timeout", "3s", code=1)
            (node,) = self.upgraded
            self.assertEqual(self.cordoned(), {node})
            set_ready(node, "True")
            self.during_upgrade = lambda _node: 0
            self.scoutctl(*words)
            self.expect_back_in_service()

    def test_stops_before_a_node_that_would_now_block(self):
        def taint_all_nodes(_node):
            for name in "abc":
                self.api.merge(f"{NODES}/{name}", {"spec": {"taints": [{"key": "broken", "effect": "NoSchedule"}]}})
            return 0

        with self.playing(three_nodes()):
            self.during_upgrade = taint_all_nodes
            self.scoutctl("drain", "--all", "--yes", "--exec", self.command, code=1)
            self.assertEqual((self.upgraded, self.cordoned()), (["c"], set()))

    def test_with_an_api_outage(self):
        """Runs last, because the scheduler recovers slowly."""
        with self.playing(three_nodes()) as kubevirt:
            kubevirt.held = True
            run = self.begin("drain", "a", "--yes")
            self.until(lambda: [each.phase for each in kubevirt.migrations] == ["Running"] * 2)
            self.tell_bed("stop apiserver")
            self.tell_bed("start apiserver")
            kubevirt.held = False
            self.expect_end(run)
            self.assertNotIn("a", self.places().values())
            self.until(kubevirt.is_idle)
            self.assertEqual(kubevirt.moved(), {"web": 1, "db": 1, "cache": 1})


if __name__ == "__main__":
    run_stories(__doc__)
