#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The preStop hook without the gate Plugins. The stand-in's kubelet runs the hook's real script.

usage: prestop_test.py BIN LAUNCHERS BED [unittest options]
"""

import re
import signal
import socket
import urllib.request
from typing import ClassVar

from cluster import vmis
from stories import FAILS, LONGER_THAN_ANY, RESERVE, TAKES, WRITES, StoryTest, run_stories

CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/virt-scout-grace"


class PreStopStory(StoryTest):
    nodes = ("n1", "n2")
    gates = ()
    config: ClassVar[dict] = {"evacuation": {"mode": "act", "reserveSeconds": RESERVE}}
    # Unscraped dirty rates, and a failed target pod that blocks KubeVirt's retry.
    standin_options = ("--scrape-time=0s", "--failed-target-time=3s")

    @classmethod
    def prepare(cls):
        """Points the webhook at the port on which the replica will listen."""
        with socket.create_server(("127.0.0.1", 0)) as probe:
            cls.port = probe.getsockname()[1]
        config = cls.api.get(WEBHOOKS)
        config["webhooks"] = [each for each in config["webhooks"] if each["name"] == "prestop.virt-scout.io"]
        config["webhooks"][0]["clientConfig"] = {"url": f"https://127.0.0.1:{cls.port}/prestop"}
        assert cls.api.call("PUT", WEBHOOKS, config)[0] == 200

    @classmethod
    def arguments_of(cls, kind, name):
        given = super().arguments_of(kind, name)
        if kind != "deployments":
            return given
        return [f"--listen-https=127.0.0.1:{cls.port}" if "listen-https" in each else each for each in given]

    @classmethod
    def hooks_are_there(cls):
        conditions = cls.api.get(CONFIG).get("status", {}).get("conditions", [])
        return (any(each["reason"] == "PreStopHook" for each in conditions)
                and "caBundle" in cls.api.get(WEBHOOKS)["webhooks"][0]["clientConfig"])

    def pods(self):
        return self.api.get(f"/api/v1/namespaces/{self.space}/pods")["items"]

    def delete_pod(self):
        name = self.pods()[0]["metadata"]["name"]
        self.assertEqual(self.api.call("DELETE", f"/api/v1/namespaces/{self.space}/pods/{name}")[0], 200)

    def expect_moved(self):
        self.assertEqual(self.end_of()["event"], "moved")
        self.assertEqual(self.told("vm", "acpi", "hook"), [])

    def expect_clean_shutdown(self):
        self.assertEqual(self.end_of()["event"], "guest-stopped")
        self.assertTrue(self.told("vm", "acpi"))

    def event_notes(self, reason):
        events = self.api.get(f"/api/v1/namespaces/{self.space}/events")["items"]
        return [each["message"] for each in events if each["reason"] == reason]


class PreStopTest(PreStopStory):
    def test_01_a_deleted_launcher_moves_and_its_target_has_the_hook(self):
        self.vm(**{TAKES: "6", "standin.virt-scout.io/old-dirty-mib-per-second": "100000"})
        self.delete_pod()
        self.expect_moved()
        self.assertEqual(len(self.moves()), 1)
        self.wait_for_state("vm", "moved")
        for pod in self.pods():
            self.assertIn("preStop", pod["spec"]["containers"][0]["lifecycle"])

    def test_02_a_vm_without_a_strategy_is_released(self):
        self.vm(strategy="None")
        self.tell("evict", "vm", "60")
        self.expect_stop_let_go("its eviction strategy is None")
        self.expect_no_request()

    def test_03_a_failed_migration_is_retried(self):
        self.vm(**{FAILS: "run", TAKES: "1"})
        self.tell("evict", "vm", "60")
        self.event("vm", "move-started")
        self.api.merge(vmis(self.space, "vm"), {"metadata": {"annotations": {FAILS: None}}})
        self.expect_moved()
        self.assertEqual(len(self.told("vm", "move-failed")), 1)

    def test_04_an_owners_stop_during_the_migration_is_a_clean_shutdown(self):
        self.vm(**{TAKES: LONGER_THAN_ANY})
        self.delete_pod()
        self.event("vm", "move-started")
        self.api.call("DELETE", vmis(self.space, "vm"))
        self.expect_clean_shutdown()

    def test_05_the_leader_cancels_for_a_dead_agent(self):
        self.vm(grace=5, **{TAKES: LONGER_THAN_ANY})
        self.delete_pod()
        self.event("vm", "move-started")
        self.until(lambda: self.event_notes("EvacuationBegan"))  # the leader knows the deadline
        before = self.given_up()
        self.stop("n1", signal.SIGKILL)
        self.addCleanup(self.start_agent, "n1")
        self.expect_clean_shutdown()
        self.until(lambda: any("is gone" in note for note in self.event_notes("EvacuationGivenUp")))
        self.until(lambda: self.given_up() == before + 1)

    def given_up(self):
        with urllib.request.urlopen(f"http://{self.address_of(self.leader(), 'http')}/metrics", timeout=30) as answer:
            return int(re.search(r"^virt_scout_evacuations_given_up_total (\d+)", answer.read().decode(), re.MULTILINE)[1])

    def test_06_observe_mode_adds_no_hook_and_reports(self):
        generation = self.api.merge(CONFIG, {"spec": {"evacuation": {"mode": "observe"}}})["metadata"]["generation"]
        self.until(lambda: self.api.get(CONFIG)["status"]["observedGeneration"] == generation)
        self.vm()
        self.assertNotIn("lifecycle", self.pods()[0]["spec"]["containers"][0])
        self.tell("evict", "vm", "60")
        self.expect_clean_shutdown()
        self.until(lambda: self.event_notes("EvacuationObserved"))
        self.assertIn("would have migrated this VM", self.event_notes("EvacuationObserved")[0])
        self.expect_no_request()


class OldKubeVirtTest(PreStopStory):
    """KubeVirt 1.6 has no Plugins and no evacuate/cancel."""

    without = ("plugins.plugin.kubevirt.io",)
    standin_options = (*PreStopStory.standin_options, "--kubevirt-version=v1.6.0")

    @classmethod
    def prepare(cls):
        super().prepare()
        cls.api.merge("/apis/kubevirt.io/v1/namespaces/kubevirt/kubevirts/kubevirt/status",
                      {"status": {"phase": "Deployed", "observedKubeVirtVersion": "v1.6.0"}})

    def test_1_a_migration_of_ours_moves_it(self):
        self.vm()
        self.delete_pod()
        self.expect_moved()
        self.assertEqual(self.told("vm", "evacuation-marked"), [])

    def test_2_one_that_does_not_end_is_cancelled(self):
        self.vm(**{TAKES: LONGER_THAN_ANY})
        self.api.call("DELETE", f"/api/v1/namespaces/{self.space}/pods/{self.pods()[0]['metadata']['name']}",
                      {"gracePeriodSeconds": 16})
        self.event("vm", "move-started")
        self.expect_clean_shutdown()
        self.assertEqual(len(self.told("vm", "move-started")), 1)


class EscalationTest(PreStopStory):
    """The hand-off comes before the first dirty rate."""

    config: ClassVar[dict] = {"evacuation": {"mode": "act", "reserveSeconds": RESERVE, "escalation": "pause"}}

    def test_1_a_busy_guest_is_paused_and_moved(self):
        # A much smaller guest is copied within the allowed downtime, however fast it writes.
        self.vm(memory="2Gi", **{WRITES: "100000", TAKES: LONGER_THAN_ANY})
        self.delete_pod()
        self.expect_moved()
        self.assertEqual([each["text"] for each in self.told("vm", "move-switched")], ["Paused"])


if __name__ == "__main__":
    run_stories(__doc__)
