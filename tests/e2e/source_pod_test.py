#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The webhooks that keep KubeVirt from failing a migrated VM, on a real API server.

usage: source_pod_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import signal
import urllib.request
from datetime import UTC, datetime, timedelta
from typing import ClassVar

from cluster import ROOT, ClusterTest, Service, vmis
from prestop_test import PreStopStory
from stories import TAKES, run_stories

WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/virt-scout-policies"
NAME = "source.virt-scout.io"
FAILURE = "failure.virt-scout.io"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
PODS = "/api/v1/namespaces/shop/pods"


class SourcePodTest(ClusterTest):
    """The tests act as KubeVirt and the kubelet."""

    nodes = ("n1", "n2")
    agents = ()
    replicas = ("first", "second")
    config: ClassVar[dict] = {"evacuation": {"mode": "act"}}
    serving = "second"  # the standby

    @classmethod
    def play_kubevirt(cls):
        pass

    @classmethod
    def prepare(cls):
        cls.service = Service(lambda: cls.address_of(cls.serving, "https"))
        cls.addClassCleanup(cls.service.close)
        cls.kubectl("delete", "mutatingwebhookconfigurations", "--all")
        cls.kubectl("create", "namespace", "shop")
        cls.kubectl("create", "serviceaccount", "default", "-n", "shop")
        config = cls.api.get(WEBHOOKS)
        client = cls.webhook_in(config)["clientConfig"]
        client["url"] = f"https://{cls.service.address}{client.pop('service')['path']}"
        cls.webhook_in(config, FAILURE)["clientConfig"] = {"url": f"https://{cls.service.address}/absent"}
        assert cls.api.call("PUT", WEBHOOKS, config)[0] == 200

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.until(lambda: "caBundle" in cls.webhook_in(cls.api.get(WEBHOOKS))["clientConfig"])

    @staticmethod
    def webhook_in(config, name=NAME):
        return next(each for each in config["webhooks"] if each["name"] == name)

    def migrating_vm(self, name):
        """A VMI whose migration from n1 to n2 was handed off, and whose source pod is being deleted."""
        uid = self.api.make(vmis("shop"), {
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance", "metadata": {"name": name},
            "spec": {"domain": {"devices": {}}},
            "status": {"phase": "Running", "nodeName": "n1",
                       "conditions": [{"type": "Ready", "status": "False", "reason": "PodTerminating"}],
                       "migrationState": {"migrationUid": "m", "sourceNode": "n1", "sourcePod": f"{name}-source",
                                          "targetNode": "n2", "targetPod": f"{name}-target"}}})["metadata"]["uid"]
        for role, node in (("target", "n2"), ("source", "n1")):
            self.api.make(PODS, {
                "apiVersion": "v1", "kind": "Pod",
                "metadata": {"name": f"{name}-{role}", "annotations": {"kubevirt.io/domain": name},
                             "labels": {"kubevirt.io": "virt-launcher", "kubevirt.io/created-by": uid}},
                "spec": {"nodeName": node, "restartPolicy": "Never", "containers": [{"name": "compute", "image": "none"}]}})
            self.api.merge(f"{PODS}/{name}-{role}/status", {"status": {"phase": "Running"}})
        self.assertEqual(self.api.call("DELETE", f"{PODS}/{name}-source")[0], 200)

    def end_source(self, name, seconds_ago=0):
        time = (datetime.now(UTC) - timedelta(seconds=seconds_ago)).strftime("%Y-%m-%dT%H:%M:%SZ")
        self.api.merge(f"{PODS}/{name}-source/status", {"status": {"phase": "Succeeded", "containerStatuses": [
            {"name": "compute", "image": "none", "imageID": "", "ready": False, "restartCount": 0,
             "state": {"terminated": {"exitCode": 0, "finishedAt": time}}}]}})

    def delete_source(self, name, **options):
        """Sends the kubelet's final deletion. Returns whether the webhook refused it."""
        code, answer = self.api.call("DELETE", f"{PODS}/{name}-source", {"gracePeriodSeconds": 0, **options})
        self.assertTrue(code == 200 or NAME in answer["message"], answer)
        return code != 200

    def held_vm(self, name):
        self.migrating_vm(name)
        self.end_source(name)
        self.until(lambda: self.delete_source(name, dryRun=["All"]))
        self.expect_held(name)

    def expect_held(self, name):
        self.assertTrue(self.delete_source(name))
        self.assertIsNotNone(self.api.get(f"{PODS}/{name}-source"))

    def expect_release(self, name):
        self.until(lambda: not self.delete_source(name), 30)
        self.assertIsNone(self.api.get(f"{PODS}/{name}-source"))

    def requests(self, result):
        url = f"http://{self.address_of(self.serving, 'http')}/metrics"
        with urllib.request.urlopen(url, timeout=30) as answer:
            lines = answer.read().decode().splitlines()
        series = f'virt_scout_source_pod_admissions_total{{result="{result}"}} '
        return next(int(line.removeprefix(series)) for line in lines if line.startswith(series))

    def failure_is_refused(self, user, status):
        """Whether a dry run of that failure of the VMI "fails" is refused. No aggregator serves this webhook here."""
        patch = json.dumps({"status": {"phase": "Failed"} | status})
        try:
            self.kubectl(f"--as=system:serviceaccount:kubevirt:kubevirt-{user}", "--as-group=system:masters", "-n", "shop",
                         "patch", "virtualmachineinstances", "fails", "--dry-run=server", "--type=merge", "-p", patch)
        except AssertionError as error:
            if f'failed calling webhook "{FAILURE}"' not in str(error):
                raise
            return True
        return False

    def test_0_without_an_aggregator_only_the_failure_of_a_vm_in_transit_is_refused(self):
        def ready(reason, time):
            return {"conditions": [{"type": "Ready", "status": "False", "reason": reason,
                                    "lastTransitionTime": time and f"2026-01-01T{time}:00Z"}]}

        def crash(time):
            return {"phaseTransitionTimestamps": [{"phase": "Failed", "phaseTransitionTimestamp": f"2026-01-01T{time}:00Z"}]}

        self.migrating_vm("fails")
        stopped = ready("PodTerminating", "00:00") | {"migrationState": {"targetNodeAddress": "t", "startTimestamp": None}}
        started = {"migrationState": {"startTimestamp": "2026-01-01T00:00:00Z"}}
        no_pod = ready("PodNotExists", "00:10") | {"activePods": {"p": "n2"}}
        self.api.merge(vmis("shop", "fails"), {"status": stopped})
        for until, refused in ((None, False), ("2026-01-01T00:09:59Z", False), ("0", False),
                               ("2026-01-01T00:10:00Z", True), ("2026-01-02T00:00:00Z", True)):
            with self.subTest(until=until):
                self.api.merge(vmis("shop", "fails"), {"metadata": {"annotations": {"virt-scout.io/evacuating-until": until}}})
                self.assertEqual(self.failure_is_refused("handler", crash("00:10")), refused)
                self.assertEqual(self.failure_is_refused("controller", no_pod), refused)
        for user, before, write, refused in (
            ("handler", {}, crash("01:00"), True),
            ("handler", {}, crash("01:01"), False),
            ("handler", ready("", "00:00"), crash("09:00"), True),
            ("handler", started, crash("00:01"), False),
            ("controller", started, no_pod, True),
            ("controller", ready("PodTerminating", None), no_pod, True),
            ("controller", started, no_pod | ready("PodNotExists", "00:11"), False),
            ("controller", started, no_pod | {"activePods": {"p": "n1"}}, False),
            ("controller", started, no_pod | {"migrationState": {"failed": True}}, False),
            ("controller", started, no_pod | {"phase": "Running"}, False),
            ("controller", started, {"reason": "NodeUnresponsive", "activePods": {"p": "n2"}}, False),
            ("controller", ready("", "00:00"), no_pod, False),  # the forced deletion of a running pod
            ("controller", {"migrationState": {"targetNodeAddress": None}}, no_pod, False),
        ):
            with self.subTest(user=user, before=before, write=write):
                self.api.merge(vmis("shop", "fails"), {"status": stopped})
                self.api.merge(vmis("shop", "fails"), {"status": before})
                self.assertEqual(self.failure_is_refused(user, write), refused)
        self.api.merge(vmis("shop", "fails"), {"status": stopped, "metadata": {"finalizers": ["example.com/keep"]}})
        self.api.call("DELETE", vmis("shop", "fails"))
        self.assertFalse(self.failure_is_refused("controller", no_pod))

    def test_0_an_aggregator_that_is_not_ready_blocks_no_drain(self):
        pods = "/api/v1/namespaces/virt-scout/pods"
        self.api.make(pods, {"metadata": {"name": "down", "labels": {"app.kubernetes.io/name": "virt-scout-aggregator"}},
                             "spec": {"serviceAccountName": "virt-scout-aggregator", "containers": [{"name": "a", "image": "none"}]}})
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "down"}}
        for ready, code in (("True", 429), ("False", 201)):
            self.api.merge(f"{pods}/down/status", {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}]}})
            self.assertEqual(self.api.call("POST", f"{pods}/down/eviction", eviction)[0], code)

    def test_1_the_standby_holds_until_the_controller_has_seen_the_new_node(self):
        self.assertNotIn(self.leader(), ("", self.serving))
        self.held_vm("moves")
        self.api.call("DELETE", f"{PODS}/moves-source")  # a second graceful deletion changes nothing
        self.expect_held("moves")
        self.api.merge(vmis("shop", "moves"), {"status": {"nodeName": "n2"}})
        self.expect_held("moves")
        self.api.merge(vmis("shop", "moves"), {"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
        self.expect_release("moves")
        self.assertGreaterEqual(self.requests("denied"), 3)

    def test_2_an_owners_stop_ends_the_hold(self):
        self.held_vm("stopped")
        self.api.merge(vmis("shop", "stopped"), {"metadata": {"finalizers": ["kubevirt.io/foregroundDeleteVirtualMachine"]}})
        self.api.call("DELETE", vmis("shop", "stopped"))
        self.expect_release("stopped")

    def test_3_the_hold_has_a_limit(self):
        self.held_vm("late")
        self.end_source("late", seconds_ago=121)
        self.assertFalse(self.delete_source("late"))

    def test_4_the_forced_deletion_of_a_running_pod_is_not_checked(self):
        before = self.requests("unchanged")
        self.migrating_vm("forced")
        self.assertFalse(self.delete_source("forced"))
        self.assertIsNone(self.api.get(f"{PODS}/forced-source"))
        self.assertEqual(self.requests("unchanged"), before)

    def test_5_a_hanging_aggregator_holds_nothing(self):
        self.held_vm("hangs")
        self.daemons[self.serving].send_signal(signal.SIGSTOP)
        self.addCleanup(self.daemons[self.serving].send_signal, signal.SIGCONT)
        self.assertFalse(self.delete_source("hangs"))
        self.assertIsNone(self.api.get(f"{PODS}/hangs-source"))

    def test_6_nothing_is_held_without_aggregators(self):
        self.held_vm("alone")
        for name in self.replicas:
            self.stop(name, signal.SIGKILL)
            self.addCleanup(self.start_replica, name)
        self.assertFalse(self.delete_source("alone"))
        self.assertIsNone(self.api.get(f"{PODS}/alone-source"))

    def test_7_nothing_is_held_after_an_uninstall(self):
        """The replicas still run, as they do for a moment after an uninstall."""
        self.held_vm("removed")
        self.kubectl("delete", "-k", ROOT / self.manifests, "--ignore-not-found", "--wait=false")
        self.expect_release("removed")


class LateTargetTest(PreStopStory):
    """KubeVirt's stand-in, with a target that reports the new node after the source launcher has ended."""

    def point_webhook_at(self, path, name=NAME):
        config = self.api.get(WEBHOOKS)
        SourcePodTest.webhook_in(config, name)["clientConfig"] = {
            "url": f"https://127.0.0.1:{self.port}{path}", "caBundle": config["webhooks"][0]["clientConfig"]["caBundle"]}
        self.assertEqual(self.api.call("PUT", WEBHOOKS, config)[0], 200)

    def disable_failure_webhook(self):
        def set_policy(policy):
            config = self.api.get(WEBHOOKS)
            SourcePodTest.webhook_in(config, FAILURE)["failurePolicy"] = policy
            self.assertEqual(self.api.call("PUT", WEBHOOKS, config)[0], 200)

        self.point_webhook_at("/absent", FAILURE)
        set_policy("Ignore")
        self.addCleanup(set_policy, "Fail")

    def switch_while_virt_api_is_paused(self):
        self.vm(**{TAKES: "3"})
        source = self.pods()[0]["metadata"]["name"]
        self.delete_pod()
        self.event("vm", "move-started")
        self.standin.tell("pause-api")
        self.addCleanup(self.standin.tell, "resume-api")
        self.event("vm", "launcher-ended")
        # If virt-api resumes before virt-controller misses the pod, the target's report can save the VM by luck.
        self.until(lambda: self.told("vm", "pod-delete-failed", "pod-missed"))
        self.standin.tell("resume-api")
        return source

    def test_1_the_vm_is_lost_without_the_webhooks(self):
        self.disable_failure_webhook()
        self.point_webhook_at("/absent")
        self.switch_while_virt_api_is_paused()
        self.event("vm", "vmi-lost-pod")

    def test_2_the_vm_survives_with_the_source_webhook(self):
        self.point_webhook_at("/source")
        source = self.switch_while_virt_api_is_paused()
        self.expect_moved()
        self.until(lambda: self.api.get(f"/api/v1/namespaces/{self.space}/pods/{source}") is None)
        self.assertIn(NAME, self.event("vm", "pod-delete-failed")["text"])
        self.assertEqual((self.read()["status"]["phase"], self.read()["status"]["nodeName"]), ("Running", "n2"))
        self.assertEqual(self.told("vm", "vmi-lost-pod"), [])

    def migrate_without_a_recorded_start(self):
        """A policy stands for an outage in which only the write of the start time fails."""
        self.point_webhook_at("/source")
        state = "object.?status.?migrationState"
        rule = {"apiGroups": ["kubevirt.io"], "apiVersions": ["*"], "operations": ["UPDATE"],
                "resources": ["virtualmachineinstances"]}
        for kind, plural, spec in (
            ("ValidatingAdmissionPolicy", "validatingadmissionpolicies", {
                "matchConstraints": {"resourceRules": [rule]},
                "validations": [{"expression": f"!{state}.?startTimestamp.hasValue() || {state}.?endTimestamp.hasValue()"},
                                {"expression": "!request.dryRun"}]}),  # shows when the policy is in force
            ("ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings",
             {"policyName": "outage", "validationActions": ["Deny"]}),
        ):
            self.api.make(f"{ADMISSION}/{plural}", {"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind,
                                                    "metadata": {"name": "outage"}, "spec": spec})
            self.addCleanup(self.api.call, "DELETE", f"{ADMISSION}/{plural}/outage")
        self.vm(grace=120, **{TAKES: "1", "standin.virt-scout.io/report-seconds": "6"})
        self.until(lambda: "outage" in self.api.call(
            "PUT", vmis(self.space, "vm") + "?dryRun=All", self.read())[1].get("message", ""))
        self.delete_pod()

    def test_3_an_unreported_start_loses_the_vm_without_the_webhook(self):
        self.disable_failure_webhook()
        self.migrate_without_a_recorded_start()
        self.event("vm", "move-orphaned")
        self.assertEqual(self.event("vm", "phase")["phase"], "Failed")

    def test_4_the_vm_survives_it_with_the_webhook(self):
        self.point_webhook_at("/failure", FAILURE)
        self.migrate_without_a_recorded_start()
        self.assertIn(FAILURE, self.event("vm", "phase-refused")["text"])
        self.event("vm", "moved")
        self.assertEqual((self.read()["status"]["phase"], self.read()["status"]["nodeName"]), ("Running", "n2"))

    def expect_survival_without_the_source_pod(self, failure_path):
        self.point_webhook_at("/absent")
        self.point_webhook_at(failure_path, FAILURE)
        self.switch_while_virt_api_is_paused()
        self.event("vm", "pod-missed")
        self.event("vm", "moved")
        self.until(lambda: any(each["type"] == "Ready" and each["status"] == "True" for each in self.read()["status"]["conditions"]))
        self.assertEqual((self.read()["status"]["phase"], self.read()["status"]["nodeName"]), ("Running", "n2"))

    def test_5_the_vm_survives_if_only_the_failure_webhook_responds(self):
        self.expect_survival_without_the_source_pod("/failure")

    def test_6_the_vm_survives_if_neither_responds(self):
        self.expect_survival_without_the_source_pod("/absent")


if __name__ == "__main__":
    run_stories(__doc__)
