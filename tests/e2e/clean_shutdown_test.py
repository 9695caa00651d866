#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A guest that is not saved shuts down cleanly, whichever part of KubeVirt or virt-scout fails.

usage: clean_shutdown_test.py BIN LAUNCHERS BED [unittest options]
"""

import contextlib
import signal
import time
from typing import ClassVar

from cluster import vmis
from prestop_test import PreStopStory
from stories import FAILS, LONGER_THAN_ANY, PLUGIN, STOPS_IN, TAKES, run_stories


class ShutdownStory(PreStopStory):
    def delete_pod_within(self, seconds):
        path = f"/api/v1/namespaces/{self.space}/pods/{self.pods()[0]['metadata']['name']}"
        self.assertEqual(self.api.call("DELETE", path, {"gracePeriodSeconds": seconds})[0], 200)

    def expect_shutdown_by(self, who):
        self.event("vm", "guest-stopped")
        self.assertEqual(self.told("vm", "acpi")[0]["by"], who)
        self.assertEqual(self.told("vm", "guest-killed"), [])


class CleanShutdownTest(ShutdownStory):
    def remove_handler(self):
        self.standin.tell("stop-handler n1")
        self.addCleanup(self.standin.tell, "start-handler n1")
        self.until(lambda: all(pod["spec"]["nodeName"] != "n1"
                               for pod in self.api.get("/api/v1/namespaces/kubevirt/pods")["items"]))

    @contextlib.contextmanager
    def paused_agent(self):
        self.daemons["n1"].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.daemons["n1"].send_signal(signal.SIGCONT)

    def test_1_without_virt_handler_the_hook_presses_the_button(self):
        self.vm(grace=600)
        self.kubectl("taint", "nodes", "n1", "node.kubernetes.io/disk-pressure:NoSchedule")
        self.addCleanup(self.kubectl, "taint", "nodes", "n1", "node.kubernetes.io/disk-pressure-")
        self.remove_handler()
        self.delete_pod()
        self.expect_shutdown_by("hook")
        self.expect_no_request()

    def test_1a_the_agent_waits_for_a_virt_handler_that_can_return(self):
        self.vm(grace=600)
        self.remove_handler()
        self.delete_pod()
        self.event("vm", "evacuation-marked")
        self.standin.tell("start-handler n1")
        self.expect_moved()

    def test_1b_the_hook_presses_the_button_if_virt_handler_does_not_return(self):
        self.vm(grace=600)
        self.remove_handler()
        self.delete_pod()
        self.expect_shutdown_by("hook")

    def test_1c_without_virt_handler_and_a_hook_the_agent_presses_the_button(self):
        self.vm()
        self.remove_handler()
        self.tell("mark")
        self.expect_shutdown_by("agent")
        self.expect_no_request()

    def test_2_without_virt_api_the_hook_aborts_and_presses_the_button(self):
        self.vm(**{TAKES: LONGER_THAN_ANY})
        self.delete_pod_within(22)
        self.event("vm", "move-started")
        self.standin.tell("pause-api")
        self.addCleanup(self.standin.tell, "resume-api")
        self.expect_shutdown_by("hook")

    def test_3_an_owners_stop_at_the_switch_reaches_the_guest_on_the_target(self):
        self.vm(**{"standin.virt-scout.io/report-seconds": "30"})
        self.delete_pod()
        self.event("vm", "guest-arrived")
        self.api.call("DELETE", vmis(self.space, "vm"))
        self.expect_shutdown_by("hook")
        self.assertEqual(self.told("vm", "acpi")[0]["node"], "n2")

    def test_4_an_unschedulable_target_ends_the_hold(self):
        self.vm(grace=600, **{FAILS: "schedule"})
        self.delete_pod()
        self.until(lambda: len(self.pods()) == 2)
        target = next(pod["metadata"]["name"] for pod in self.pods() if not pod["spec"].get("nodeName"))
        self.api.merge(f"/api/v1/namespaces/{self.space}/pods/{target}/status", {"status": {"conditions": [
            {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "2 Insufficient memory"}]}})
        self.expect_shutdown_by("hook")
        self.until(lambda: any("2 Insufficient memory" in note for note in self.event_notes("EvacuationGivenUp")))

    def test_5_a_hold_outlasts_a_stall_of_the_agent(self):
        self.vm(**{TAKES: "12"})
        self.delete_pod()
        self.event("vm", "move-started")
        self.wait_for_state("vm", "moving")
        with self.paused_agent():
            time.sleep(7)
        self.expect_moved()
        self.assertEqual(self.told("vm", "mark", "guest-arrived")[0]["event"], "guest-arrived")

    def test_6_the_hook_acts_for_an_agent_that_hangs_and_the_agent_logs_the_lapse(self):
        self.vm(**{TAKES: LONGER_THAN_ANY})
        self.delete_pod_within(20)
        self.event("vm", "move-started")
        with self.paused_agent():
            self.expect_shutdown_by("hook")
        self.until(lambda: "silent_ms=" in self.whole_log_of("n1"))


class WholeGraceTest(ShutdownStory):
    """With the default settings, a guest that needs two thirds of its grace period finishes its shutdown."""

    gates = ("Plugins",)  # the gate alone adds no Plugin
    config: ClassVar[dict] = {"evacuation": {"mode": "act"}}

    def stop_slow_guest(self, **notes):
        self.vm(grace=30, **{STOPS_IN: "20"}, **notes)
        self.assertEqual(self.pods()[0]["spec"]["terminationGracePeriodSeconds"], 80)
        self.delete_pod_within(46)  # shortens the hold

    def test_1_its_target_hangs(self):
        self.stop_slow_guest(**{FAILS: "prepare"})
        self.event("vm", "evacuation-created")
        self.expect_shutdown_by("hook")
        self.assertIsNone(self.api.get(PLUGIN))

    def test_2_all_of_virt_scout_dies_during_a_slow_copy(self):
        self.stop_slow_guest(**{TAKES: LONGER_THAN_ANY})
        self.event("vm", "move-started")
        for name in list(self.daemons):
            self.stop(name, signal.SIGKILL)
        self.expect_shutdown_by("hook")
        self.assertEqual(self.told("vm", "evacuation-cancelled"), [])


if __name__ == "__main__":
    run_stories(__doc__)
