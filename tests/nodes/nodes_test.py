#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Real kubelets stop launchers, and virt-scout runs as its manifests say. Other arguments go to unittest."""

import json
import re
import sys
import time
import unittest

import options
import sandbox
import why
from cache import run, say
from node import MIB
from real_cluster import SPACE, RealCluster, is_ready
from sandbox import until
from scene import NOTE, Scene, now, seconds_since

QUICK = ("--guest-stop-time=1s",)


class NodesTest(unittest.TestCase):
    """All cases share one cluster. Each has a namespace of its own."""

    cluster = None
    mechanism = ""
    installed = False
    fixed = False
    scenes = 0

    def setUp(self):
        self.install()
        self.cluster.await_pods()
        self.fix_kubevirt()
        self.open_scene()

    def install(self):
        if not NodesTest.installed:
            self.cluster.install()
            self.cluster.await_product()
            self.cluster.set_mode("act")
            NodesTest.installed = True

    def fix_kubevirt(self):
        if not NodesTest.fixed:
            self.cluster.apply_kubevirt_fixes()
            NodesTest.fixed = True

    def open_scene(self):
        NodesTest.scenes += 1
        self.scene = Scene(self.cluster, f"case-{self.scenes}")
        self.addCleanup(self.close_scene, time.monotonic())

    def close_scene(self, begun):
        for pod in filter(is_ready, self.cluster.pods(SPACE)):
            (self.cluster.state / f"{pod['metadata']['name']}.log").write_text(self.cluster.log_of(pod))
        self.scene.clear()
        say(f"[{self.scene.space}, {time.monotonic() - begun:.0f} s]")

    def story(self, name):
        return "\n".join(json.dumps(one) for one in self.scene.told(name) if one["event"] != "hook")

    def expect_moved(self, name):
        self.assertEqual(self.scene.await_ends()[name], "moved", self.story(name))
        self.assertEqual(self.scene.told(name, "acpi", "guest-stopped", "guest-killed", "vmi-lost-pod"), [], self.story(name))
        self.assertEqual(len(self.scene.told(name, "moved")), 1, self.story(name))
        status = self.scene.api.get(f"{self.scene.vmis}/{name}")["status"]
        self.assertEqual((status["phase"], status["nodeName"]), ("Running", self.scene.other.name))

    def expect_clean_shutdown(self, name):
        self.assertEqual(self.scene.await_ends()[name], "guest-stopped", self.story(name))

    def await_sigterm(self, name):
        """Returns the event of the first launcher's `compute`."""
        return until(f"SIGTERM for {name}", lambda: next(
            (one for one in self.scene.told(name, "sigterm")
             if one["by"] == "compute" and one["object"] == self.scene.launchers[name]["name"]), None))


class BeforeInstallTest(NodesTest):
    """Runs first, by its name."""

    def setUp(self):
        self.assertFalse(self.installed, "this case must run before all others")
        self.open_scene()

    def test_install_on_a_full_node_costs_no_vm(self):
        def is_placed_or_refused(pod):
            return is_ready(pod) or any(each.get("reason") == "Unschedulable" for each in pod["status"].get("conditions", []))

        half = (self.scene.room_for_vms() - 16 * MIB) // 2
        for name in ("first", "second"):
            self.scene.add_vm(name, resources={"requests": {"memory": str(half)}})
        self.scene.await_launchers("launcher-started")
        self.cluster.install()
        until("the scheduler has decided", lambda: sum(map(is_placed_or_refused, self.cluster.pods(SPACE))) == 4)
        self.assertEqual([pod["metadata"]["name"] for pod in self.cluster.pods(SPACE)
                          if pod["status"].get("nominatedNodeName")], [])
        for name in self.scene.launchers:
            self.assertEqual(self.scene.pod_events(name, "Preempted"), [])
            self.assertEqual(self.scene.told(name, "sigterm", "acpi"), [])


class DeadAgentTest(NodesTest):
    """The hook shuts the guest down without the agent: after 3 s, or at the deadline if it was armed."""

    def expect_stop_goes_on(self, name, since, what):
        self.expect_clean_shutdown(name)
        button = self.scene.told(name, "acpi")[0]
        self.assertEqual(button["by"], "hook")
        self.assertEqual(self.scene.pod_events(name, "FailedPreStopHook"), [])
        say(f"{name}: power button {seconds_since(since, button):.1f} s after {what}")

    def test_killed_before_the_stop(self):
        self.scene.add_vm("vm")
        self.scene.await_protection("vm")
        self.scene.kill_agent()
        self.scene.delete_pods()
        self.expect_stop_goes_on("vm", now(), "the pod's deletion")

    def test_killed_during_a_hold(self):
        self.scene.add_vm("waiting", grace=60, fail_move="prepare")
        self.scene.add_vm("copying", grace=60, move_seconds=3600)
        self.scene.await_protection("waiting", "copying")
        self.scene.delete_pods()
        self.scene.await_event("waiting", "migration-phase")
        self.scene.await_event("copying", "move-started")
        killed = self.scene.kill_agent()
        for name in self.scene.launchers:
            with self.subTest(name):
                self.expect_stop_goes_on(name, killed, "the agent's end")


class FaultTest(NodesTest):
    """Ways in which a VM was lost, or a user was told too little."""

    def test_hard_threshold_during_a_soft_eviction(self):
        """The kubelet evicts no other pod during a hold, so the hold ends although the migration would fit."""
        self.scene.add_vm("vm", move_seconds=60)
        self.scene.await_protection("vm")
        until("the kubelet evicts", lambda: self.scene.pass_soft_memory() or self.scene.pod_events("vm", "Evicted"))
        self.scene.await_event("vm", "move-started")
        self.scene.await_ends(self.scene.pass_hard_memory)
        self.expect_clean_shutdown("vm")

    def test_ephemeral_storage_limit(self):
        """The kubelet gives 2 s. The guest needs them for its shutdown."""
        self.scene.add_vm("vm", resources={"limits": {"ephemeral-storage": "100M"}}, guest_stop_seconds=0.3)
        row = self.scene.await_protection()["vm"]
        volumes = f"var/lib/kubelet/pods/{self.scene.launchers['vm']['uid']}/volumes/kubernetes.io~empty-dir"
        run("fallocate", "--length", "200M", self.scene.node.root / volumes / "ephemeral-disks/disk")
        with self.subTest("the guest shuts down"):
            self.expect_clean_shutdown("vm")
            self.assertTrue(self.scene.pod_events("vm", "Evicted"))
        with self.subTest("protection names the limit"):
            self.assertRegex(f"{row['why']} {row['advice']}", "ephemeral.storage")

    def test_a_failed_migration_is_tried_again(self):
        self.scene.add_vm("vm", grace=45, fail_move="run", move_seconds=3)
        self.scene.await_protection("vm")
        self.scene.delete_pods()
        self.scene.await_event("vm", "move-started")
        self.scene.api.merge(f"{self.scene.vmis}/vm", {"metadata": {"annotations": {f"{NOTE}fail-move": None}}})
        self.expect_moved("vm")
        self.assertEqual(len(self.scene.told("vm", "move-failed")), 1)

    def test_observe_mode_reports_what_it_would_have_done(self):
        self.addCleanup(self.cluster.set_mode, "act")
        self.cluster.set_mode("observe")
        agent = self.cluster.agent_on(self.scene.node)
        until("the agent observes", lambda: re.findall(r"evacuation rules mode=(\w+)", self.cluster.log_of(agent))[-1] == "observe")
        self.scene.add_vm("vm", guest_stop_seconds=3)
        self.scene.await_launchers()
        self.scene.delete_pods()
        self.expect_clean_shutdown("vm")
        self.assertEqual(self.scene.told("vm", "evacuation-marked", "migration-phase"), [])
        events = f"/api/v1/namespaces/{self.scene.space}/events?fieldSelector=reason=EvacuationObserved"
        found = until("the Event EvacuationObserved", lambda: self.scene.api.get(events)["items"], 45)
        self.assertIn("would have migrated this VM", found[0]["message"])

    def test_the_labellers_files_give_a_profile(self):
        profiles = "/apis/virt-scout.io/v1alpha1/cpuprofiles"
        until("the leader stores the profile", lambda: self.scene.api.get(profiles)["items"])
        for node in self.cluster.nodes:
            log = self.cluster.log_of(self.cluster.agent_on(node))
            self.assertRegex(log, r"node capabilities detected source=labeller .* digest=[0-9a-f]{64}")
            self.assertNotIn("failed to probe", log)
        self.assertNotIn("agent-cpu-unread", self.cluster.scoutctl("doctor").stdout)

    def test_a_vm_with_virtiofs_moves(self):
        self.scene.add_vm("vm", share="data", move_seconds=5)
        self.scene.await_protection("vm")
        self.scene.delete_pods()
        self.expect_moved("vm")

    def test_an_owners_stop_is_not_delayed(self):
        self.scene.add_vm("vm")
        self.scene.await_protection("vm")
        asked = now()
        self.scene.api.call("DELETE", f"{self.scene.vmis}/vm")
        self.expect_clean_shutdown("vm")
        until("the VMI is gone", lambda: self.scene.api.get(f"{self.scene.vmis}/vm") is None)
        self.assertEqual(self.scene.told("vm", "evacuation-marked", "migration-phase"), [])
        self.assertNotIn("veto", [one["answer"] for one in self.scene.told("vm", "hook")])
        say(f"power button {seconds_since(asked, self.scene.told('vm', 'acpi')[0]):.1f} s after the VMI's deletion")


class WhyTest(NodesTest):
    """`why` gives the same cause live, from a dump and through the aggregator."""

    def expect_cause(self, name, cause, resource=None, evidence="."):
        answers = {}

        def agree():
            answers.update(why.from_every_source(self.cluster, self.scene.space, name))
            return all((one["cause"], one["resource"]) == (cause, resource) for one in answers.values())
        try:
            until(f"every source says {cause}", agree, 20)
        except AssertionError as error:
            self.fail(f"{error}: {json.dumps(answers, indent=1)}")
        for source, answer in answers.items():
            say(f"{name}, {source}: {answer['cause']}, certain={answer['certain']}, {answer['evidence'][:1]}")
            if cause:
                self.assertEqual(answer["pod"], self.scene.launchers[name]["name"], source)
                self.assertRegex(answer["evidence"][0], r"\d\d:\d\d:\d\dZ", source)
                self.assertRegex(answer["evidence"][0], evidence, source)

    def expect_end(self, name, cause, **details):
        """Asks once the aggregator has judged the end."""
        selector = f"reason=LauncherEnded,involvedObject.name={name}"
        events = f"/api/v1/namespaces/{self.scene.space}/events?fieldSelector={selector}"
        until(f"the Event LauncherEnded of {name}", lambda: self.scene.api.get(events)["items"])
        self.expect_cause(name, cause, **details)

    def test_delete_pod(self):
        self.scene.add_vm("quick", strategy="None")
        self.scene.add_vm("slow", strategy="None", guest_stop_seconds=10)
        self.scene.add_vm("unmoved", grace=15, fail_move="prepare")
        self.scene.add_vm("moved")
        self.scene.await_protection("moved")
        self.scene.delete_pods()
        for name in ("slow", "quick", "unmoved"):
            with self.subTest(name):
                self.expect_end(name, "pod-delete", evidence="somebody deleted the pod")
        self.expect_moved("moved")
        self.expect_cause("moved", "pod-delete")

    def test_drain(self):
        self.scene.add_vm("vm", strategy="None")
        self.scene.add_vm("moved")
        self.scene.await_launchers()
        self.scene.drain()
        self.expect_end("vm", "api-eviction", evidence="evictionStrategy: None")
        self.expect_moved("moved")
        self.expect_cause("moved", None)

    def test_forced_deletion(self):
        self.scene.add_vm("vm", strategy="None", guest_stop_seconds=10)
        self.scene.await_launchers()
        run("kubectl", "delete", "pod", "--force", "-n", self.scene.space, self.scene.launchers["vm"]["name"])
        self.expect_end("vm", "pod-delete", evidence="somebody deleted the pod")

    def test_limit(self):
        self.scene.add_vm("vm", resources={"limits": {"ephemeral-storage": "100M"}})
        self.scene.await_launchers()
        volumes = f"var/lib/kubelet/pods/{self.scene.launchers['vm']['uid']}/volumes/kubernetes.io~empty-dir"
        run("fallocate", "--length", "200M", self.scene.node.root / volumes / "ephemeral-disks/disk")
        self.expect_end("vm", "own-limit", resource="ephemeral-storage")

    def test_liveness(self):
        probe = {"livenessProbe": {"tcpSocket": {"port": 1}, "initialDelaySeconds": 20, "periodSeconds": 2}}
        self.scene.add_vm("quick", spec=probe)
        self.scene.add_vm("slow", spec=probe, guest_stop_seconds=25)
        self.scene.await_launchers()
        self.await_sigterm("slow")
        self.expect_cause("slow", "liveness")
        for name in self.scene.launchers:
            with self.subTest(name):
                self.expect_end(name, "liveness", evidence="Liveness probe failed")

    def test_preemption(self):
        self.scene.add_vm("vm", strategy="None")
        self.scene.await_launchers()
        self.scene.preempt()
        self.expect_end("vm", "preemption")

    def test_pressure_and_a_deletion_after_it(self):
        self.scene.add_vm("vm", strategy="None", guest_stop_seconds=40)
        self.scene.await_launchers()
        until("the kubelet evicts", lambda: self.scene.pass_soft_memory() or self.scene.pod_events("vm", "Evicted"))
        self.expect_cause("vm", "node-pressure", "memory")
        self.assertEqual(self.scene.told("vm", "guest-stopped"), [], "the eviction must still be under way")
        self.scene.node.relieve()
        self.expect_end("vm", "node-pressure", resource="memory")

        node = f"/api/v1/nodes/{self.scene.node.name}"
        until("the node has no taint", lambda: not self.scene.api.get(node)["spec"].get("taints"))
        self.scene.launchers.clear()
        self.scene.add_vm("later", strategy="None")
        self.scene.await_launchers()
        self.scene.delete_pods()
        self.expect_end("later", "pod-delete")

    def test_taint(self):
        self.scene.add_vm("vm", strategy="None")
        self.scene.await_launchers()
        self.scene.taint()
        self.expect_end("vm", "taint", evidence="maintenance=now:NoExecute")


def main(description=__doc__):
    given, rest = options.parser(description).parse_known_args()
    cluster = RealCluster(sandbox.enter(given.state))
    cluster.play_kubevirt(given.standin, given.gate, (*QUICK, *given.standin_option))
    cluster.load_product(given.bin, given.manifests)
    NodesTest.cluster = cluster
    NodesTest.mechanism = "" if "Plugins" in given.gate else "prestop"
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)


if __name__ == "__main__":
    main()
