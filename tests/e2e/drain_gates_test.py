# SPDX-License-Identifier: Apache-2.0
"""Tests `scoutctl drain` on a real API server while things go wrong. tests/drain mixes these faults in virtual time.

usage: drain_gates_test.py BIN LAUNCHERS BED [unittest options]
"""

import subprocess

from api_proxy import ApiProxy
from drain_runs import DrainTest, SmallCluster
from real_drains import BUDGETS, NODES, NOW, PODS, SPACE, VMS
from stories import run_stories

WEB = f"{SPACE}/web"


def two_nodes():
    return SmallCluster({"a": {"web": 2}, "b": {}})


def empty_nodes():
    return SmallCluster({"a": {}, "b": {}})


class ProxiedTest(DrainTest):
    def setUp(self):
        self.proxy = ApiProxy(self.api, self.state / "proxy.kubeconfig")
        self.addCleanup(self.proxy.close)
        self.all = ("drain", "--all", "--yes", "--exec", self.command)

    def traffic(self, nodes, vms):
        """Upgrades three nodes. Returns the requests of the first read, and those of the rest of the run."""
        cluster = SmallCluster({f"n{i}": {f"vm-{i}-{j}": 1 for j in range(vms)} for i in range(nodes)})
        for i in range(3):
            cluster.get("Node", f"n{i}")["metadata"]["labels"]["pool"] = "a"
        with self.playing(cluster):
            self.proxy.traffic.clear()
            run = self.begin(*self.all, "-l", "pool=a", kubeconfig=self.proxy.kubeconfig)
            run.wait_for("plan")
            first = self.proxy.traffic.copy()
            self.expect_end(run)
            rest = self.proxy.traffic - first
        print(f"{nodes} nodes: first read {dict(first)}, then {dict(rest)}")
        self.assertGreater(first["whole lists"], 0)
        self.assertEqual(rest["whole lists"], 0)
        return rest


class LargeTrafficTest(ProxiedTest):
    def test_traffic_does_not_grow_with_the_cluster(self):
        small, large = self.traffic(20, 2), self.traffic(200, 2)
        self.assertLess(large["bytes"], 2 * small["bytes"])


class GatesTest(ProxiedTest):
    def test_it_lists_once(self):
        self.traffic(4, 1)

    def test_a_vm_that_dies_after_its_arrival_stops_the_upgrade(self):
        with self.playing(two_nodes()) as kubevirt:
            kubevirt.arrived = lambda migration: kubevirt.end_guest(migration.vm, "Failed")
            run = self.scoutctl(*self.all, code=1)
            self.assertEqual([(each["vmi"], each["target"], each["cause"]) for each in run.events("lost")],
                             [(WEB, "b", "failed")])
            self.assertEqual((run.events("summary")[0]["lost"], self.upgraded), ([WEB], ["b"]))
            self.until(kubevirt.is_idle)
            self.scoutctl(*self.all)
            self.assertEqual(self.upgraded, ["b", "a"])
            self.expect_back_in_service()

    def test_an_upgrade_goes_on_in_the_next_window(self):
        cluster = SmallCluster({"a": {"large": 48}, "b": {"web": 2}})
        cluster.make_unmovable("web")
        with self.playing(cluster):
            words = (*self.all, "--stop-unmovable")
            run = self.scoutctl(*words, "--node-time", "1h", "--window", "59m", code=1)
            self.assertEqual((run.events("finished")[0]["reason"], self.recorded()), ("window-too-short", set()))
            # This window is a second too short for the migration from node a.
            seconds = run.events("plan")[0]["plan"]["steps"][1]["seconds"]
            run = self.scoutctl(*words, "--node-time", "1h", "--window", f"1h{seconds - 1}s", code=3)
            self.assertEqual([(each["upgraded"], each["pending"]) for each in run.events("window")], [(["b"], ["a"])])
            self.assertEqual(run.events("finished")[0]["reason"], "window-ended")
            self.assertEqual((self.cordoned(), self.places().keys()), (set(), {"large", "web"}))
            run = self.scoutctl(*words, "--window", "4h")
            self.assertEqual((run.events("plan")[0]["plan"]["measuredSteps"], self.upgraded), (1, ["b", "a"]))
            self.expect_back_in_service()

    def test_a_poweroff_is_no_loss(self):
        with self.playing(two_nodes()) as kubevirt:
            kubevirt.arrived = lambda migration: kubevirt.end_guest(migration.vm, "Succeeded")
            (summary,) = self.scoutctl("drain", "a", "--yes").events("summary")
            self.assertEqual((summary["ended"], summary["lost"]), ([WEB], []))

    def test_a_node_stays_cordoned_until_it_has_rebooted_or_settled(self):
        with self.playing(empty_nodes()):
            self.command_reboots = False
            run = self.begin(*self.all, "--reboot")
            run.wait_for("waiting", gate="reboot", node="a")
            self.api.merge(f"{NODES}/a", {"spec": {"unschedulable": False}})
            self.until(lambda: self.cordoned() == {"a"})
            self.reboot("a")
            run.wait_for("waiting", gate="reboot", node="b")
            self.assertEqual([each["reason"] for each in run.events("ready")], ["rebooted"])
            run.kill()
            run = self.scoutctl(*self.all, "--settle", "1s")
            self.assertEqual([each["reason"] for each in run.events("ready")], ["settled"])
            self.assertEqual(self.upgraded, ["a", "b"])
            self.expect_back_in_service()

    def test_a_reboot_that_cuts_ssh_off_is_not_repeated(self):
        with self.playing(empty_nodes()):
            self.during_upgrade = lambda node: self.reboot(node) or (255 if node == "a" else 0)
            for _ in range(2):
                self.assertIn("--upgraded a", self.scoutctl(*self.all, code=1).events("finished")[0]["text"])
            self.scoutctl(*self.all, "--upgraded", "b", code=2)
            self.scoutctl(*self.all, "--upgraded", "a")
            self.assertEqual(self.upgraded, ["a", "b"])
            self.expect_back_in_service()

    def test_stopped_vms_outlive_the_first_node_and_the_run(self):
        cluster = two_nodes()
        cluster.make_unmovable("web")
        with self.playing(cluster) as kubevirt:
            def reinstall(node):
                if node == "a":
                    self.runs[0].process.kill()
                    kubevirt.call("DELETE", f"{NODES}/a")
                    kubevirt.call("POST", NODES, next(kubevirt.objects("Node")))
                    kubevirt.call("PATCH", f"{NODES}/a", {"spec": {"taints": None}})
                return 0
            self.during_upgrade, self.command_reboots = reinstall, False
            before = self.items(NODES)["a"]["metadata"]["uid"]
            self.begin(*self.all, "--stop-unmovable", "--settle", "1s").end()
            self.until(lambda: self.items(NODES).get("a", {}).get("metadata", {}).get("uid", before) != before)
            run = self.scoutctl(*self.all, "--stop-unmovable", "--settle", "1s")
            self.assertEqual((sorted(self.upgraded), run.events("summary")[0]["restarted"]), (["a", "b"], [WEB]))
            self.expect_back_in_service()

    def test_the_guard_is_asked_again_before_a_stop(self):
        cluster = two_nodes()
        cluster.make_unmovable("web")
        with self.playing(cluster) as kubevirt:
            self.api.merge(f"{NODES}/b/status", {"status": {"conditions": [{"type": "Ready", "status": "False"}]}})
            run = self.begin(*self.all, "--stop", WEB)
            run.wait_for("waiting", gate="nodes-down")
            self.api.merge(f"{VMS}/web", {"spec": {"runStrategy": "Once"}})
            self.api.merge(f"{NODES}/b/status", {"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
            self.assertEqual([each["cause"] for each in self.expect_end(run, 1).events("left")], ["stop-refused"])
            self.assertEqual((kubevirt.stops, self.cordoned()), ([], set()))

    def test_evictions_respect_a_budget(self):
        cluster = empty_nodes()
        spec = {"containers": [{"name": "app", "image": "none"}]}
        for name, kind in (("app", "ReplicaSet"), ("agent", "DaemonSet")):
            pod = cluster.add("v1", "Pod", name, owner=cluster.add("apps/v1", kind, name), spec=dict(spec), status={})
            pod["metadata"]["labels"] = {"app": name}
            cluster.run(pod, "a", 60)
        cluster.add("policy/v1", "PodDisruptionBudget", "app",
                    spec={"minAvailable": 1, "selector": {"matchLabels": {"app": "app"}}})
        with self.playing(cluster) as kubevirt:
            self.assertEqual(self.scoutctl(*self.all, "--evict-pods", "--timeout", "2s", code=1).events("evicted"), [])
            kubevirt.call("DELETE", f"{BUDGETS}/app")
            run = self.begin(*self.all, "--evict-pods")
            run.wait_for("evicted", pod=f"{SPACE}/app")
            self.assertEqual(self.upgraded, [])
            kubevirt.call("DELETE", f"{PODS}/app", NOW)
            self.assertEqual(len(self.expect_end(run).events("evicted")), 1)
            self.assertEqual(self.upgraded, ["a", "b"])

    def test_an_expired_token_and_refused_rights_pass(self):
        def disturb(node):
            self.proxy.renew_token(node)
            self.proxy.forbids = node == "b"
            return 0

        with self.playing(empty_nodes()):
            self.during_upgrade = disturb
            run = self.begin(*self.all, kubeconfig=self.proxy.kubeconfig)
            run.lines.wait(lambda line: "HTTP 403" in line)
            self.proxy.forbids = False
            self.expect_end(run)
            self.assertEqual(self.upgraded, ["a", "b"])
            self.expect_back_in_service()

    def test_a_silent_watch_hides_no_loss(self):
        with self.playing(two_nodes()) as kubevirt:
            def die_unseen(node):
                if node == "a":
                    self.proxy.silence_watches()
                    kubevirt.end_guest("web", "Failed")
                return 0
            self.during_upgrade = die_unseen
            run = self.scoutctl(*self.all, code=1, kubeconfig=self.proxy.kubeconfig)
            self.assertEqual([each["cause"] for each in run.events("lost")], ["failed"])

    def test_a_closed_pipe_ends_neither_the_run_nor_its_command(self):
        command = f"set -e; seq 50000; seq 50000 >&2; {self.command}"
        words = [self.bin / "scoutctl", *self.all[:-1], command, "--kubeconfig", self.kubeconfig]
        with self.playing(empty_nodes()), subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as run:
            run.stdout.readline()
            run.stdout.close()
            self.assertEqual((run.wait(180), self.upgraded), (0, ["a", "b"]))
            self.expect_back_in_service()


if __name__ == "__main__":
    run_stories(__doc__)
