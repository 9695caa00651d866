#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Agents and aggregators of this tree and of the previous release protect VMs together.

usage: mixed_versions_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_OLD_RELEASE is a folder from tests/compat/build_release
"""

import json
import os
import re
import shutil
import socket
import subprocess
import time
from pathlib import Path

import yaml
from cluster import ROOT, SPACE, Service, vmis
from stories import LONGER_THAN_ANY, TAKES, WRITES, TwoReplicasTest, run_stories

OLD = Path(os.environ.get("SCOUT_OLD_RELEASE") or "absent").resolve()
CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
KUBEVIRT = "/apis/kubevirt.io/v1/namespaces/kubevirt/kubevirts/kubevirt"
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/virt-scout-grace"


class MixedTest(TwoReplicasTest):
    nodes = ("n1", "n2")
    old = frozenset()  # the replicas and agents that run the previous release

    @classmethod
    def prepare(cls):
        shutil.copytree(ROOT / "tests/data/mixed/labeller", cls.state / "labeller")
        cls.https = Service(cls.new_replica_address)
        cls.addClassCleanup(cls.https.close)

    @classmethod
    def new_replica_address(cls):
        names = [name for name in cls.replicas if name in cls.daemons and name not in cls.old]
        return cls.address_of(names[0], "https") if names else ""

    @classmethod
    def start(cls, name, *options, **more):
        current = cls.bin
        cls.bin = OLD if name in cls.old else current
        try:
            super().start(name, *options, **more)
        finally:
            cls.bin = current

    @classmethod
    def start_agent(cls, node, *more):
        cls.agent_manifests = (OLD if node in cls.old else ROOT) / "daemonset/base/agent.yaml"
        super().start_agent(node, f"--labeller-dir={cls.state}/labeller", "--libvirt-uri=test:///default", *more)

    @classmethod
    def arguments_of(cls, kind, name):
        """An agent keeps the flags of its own version's DaemonSet."""
        if kind != "daemonsets":
            return super().arguments_of(kind, name)
        made = next(each for each in yaml.safe_load_all(cls.agent_manifests.read_text()) if each["kind"] == "DaemonSet")
        given = made["spec"]["template"]["spec"]["containers"][0]["args"]
        return [re.sub(r"=\[::\]:\d+$", "=127.0.0.1:0", each.replace("$(POD_NAMESPACE)", SPACE)) for each in given]

    def replace(self, name, old, meanwhile=None):
        """Stops a replica or an agent, and starts the given version on the same state."""
        self.assertEqual(self.stop(name), 0)
        if meanwhile:
            meanwhile()
        type(self).old = self.old | {name} if old else self.old - {name}
        # The log must show only what this process says about its leadership and its ports.
        (self.state / f"{name}.log").write_text("")
        if name in self.replicas:
            self.start_replica(name)
            self.until(lambda: self.leader() and self.address_of(name, "https"))
        else:
            self.start_agent(name)
            self.until(lambda: "serving certificate" in self.whole_log_of(name))

    def inject_hooks(self):
        """From now on a replica of this tree gives new launchers the preStop hook."""
        self.until(lambda: all("caBundle" in each["clientConfig"] for each in self.api.get(WEBHOOKS)["webhooks"]))
        config = self.api.get(WEBHOOKS)
        client = next(each for each in config["webhooks"] if each["name"] == "prestop.virt-scout.io")["clientConfig"]
        client.pop("service", None)
        client["url"] = f"https://{self.https.address}/prestop"
        self.assertEqual(self.api.call("PUT", WEBHOOKS, config)[0], 200)
        pod = {"apiVersion": "v1", "kind": "Pod",
               "metadata": {"name": "virt-launcher-probe", "labels": {"kubevirt.io": "virt-launcher"}},
               "spec": {"containers": [{"name": "compute", "image": "none"}]}}
        path = f"/api/v1/namespaces/{self.space}/pods?dryRun=All"
        self.until(lambda: "lifecycle" in self.api.make(path, pod)["spec"]["containers"][0])

    def set_gates(self, *gates):
        self.api.merge(KUBEVIRT, {"spec": {"configuration": {"developerConfiguration": {"featureGates": list(gates)}}}})

    def status(self):
        return self.api.get(CONFIG).get("status", {})

    def wait_for_reason(self, reason):
        self.until(lambda: reason in [each["reason"] for each in self.status().get("conditions", [])], 90)

    def scoutctl(self, *words):
        done = subprocess.run([self.bin / "scoutctl", "--kubeconfig", self.kubeconfig, *words, "-o", "json"],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def protection(self, name="vm"):
        (vm,) = self.scoutctl("protection", f"{self.space}/{name}")["vms"]
        # These nodes take no pods. `no-target` is the verdict of a VM that is otherwise protected.
        return vm["verdict"].replace("no-target", "protected"), vm["mechanism"]

    def expect_migrated(self, name="vm"):
        self.assertEqual(self.end_of(name)["event"], "moved")
        self.assertEqual(self.told(name, "acpi"), [])
        self.assertEqual(len(self.moves(name)), 1)

    def expect_cancelled_in_time(self):
        self.vm(grace=15, **{TAKES: LONGER_THAN_ANY})
        self.tell("evict", "vm", "45")
        self.event("vm", "move-started")
        self.assertEqual(self.end_of()["event"], "guest-stopped")
        self.assertEqual(len(self.told("vm", "move-started")), 1)

    def expect_domain_event_recorded(self, node):
        """The test plays the node's listener."""
        self.vm(node=node)
        (pod,) = self.read()["status"]["activePods"]
        event = {"podUid": pod, "atMs": int(time.time() * 1000), "kind": "io-error", "disk": "ua-root"}
        listener = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        listener.connect(str(self.disks / node / "events.sock"))
        listener.send(json.dumps({"event": event}).encode())
        self.until(lambda: any(each["reason"] == "DiskIOError" and "disk root" in each["message"]
                               for each in self.api.get(f"/api/v1/namespaces/{self.space}/events")["items"]))


class OldAgentsTest(MixedTest):
    """The aggregators are upgraded, and the agents are not."""

    old = frozenset({"n1", "n2"})

    def test_1_a_vm_without_the_hook_migrates(self):
        self.vm()
        self.wait_for_reason("NodeHook")
        self.assertEqual(self.protection(), ("protected", "plugin"))
        self.tell("mark")
        self.expect_migrated()

    def test_2_a_vm_with_the_hook_migrates(self):
        self.inject_hooks()
        self.vm()
        self.assertEqual(self.protection(), ("protected", "prestop"))
        self.tell("evict", "vm", "60")
        self.expect_migrated()

    def test_3_a_migration_that_does_not_end_is_cancelled(self):
        self.expect_cancelled_in_time()

    def test_4_virtiofs_shares_are_held(self):
        self.api.make(vmis(self.space), {
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance", "metadata": {"name": "vm"},
            "spec": {"evictionStrategy": "LiveMigrate", "domain": {
                "devices": {"filesystems": [{"name": "share", "virtiofs": {}}]}, "memory": {"guest": "64Mi"}}},
            "status": {"phase": "Running", "nodeName": "n1",
                       "conditions": [{"type": "LiveMigratable", "status": "True"}]}})
        self.event("vm", "launcher-polled")
        self.assertEqual(self.protection(), ("protected", "prestop"))
        self.tell("evict", "vm", "60")
        self.expect_migrated()

    def test_5_doctor_reports_a_rollout(self):
        self.serve_queries(int(self.https.address.rpartition(":")[2]))

        def versions():
            return [(each["code"], each["status"]) for each in self.scoutctl("doctor")["findings"]
                    if each["check"] == "versions"]
        # This tree has the previous release's version until the next release is prepared.
        old, new = (subprocess.check_output([folder / "virt-scout-agent", "--version"]).split()[1]
                    for folder in (OLD, self.bin))
        self.until(lambda: versions() == [("versions-ok", "ok") if old == new else ("agent-rollout", "warning")])

    def test_6_an_old_agent_measures_dirty_rates(self):
        self.vm(memory="1Gi", **{WRITES: "300"})
        (node,) = self.api.get("/apis/query.virt-scout.io/v1alpha1/measurements?node=n1")["nodes"]
        rates = {each["vmiUid"]: each["bytesPerSecond"] for each in node["guests"]}
        self.assertEqual(rates[self.read()["metadata"]["uid"]], 300 * 2**20)

    def test_7_an_old_agent_reports_domain_events(self):
        self.expect_domain_event_recorded("n1")

    def test_8_without_the_plugin_old_and_upgraded_agents_hold_the_hook(self):
        self.set_gates()
        self.wait_for_reason("PreStopHook")
        self.vm(**{TAKES: "6"})
        self.vm("other", node="n2", **{TAKES: "6"})
        self.replace("n1", old=False)
        for name in ("other", "vm"):
            self.assertEqual(self.protection(name), ("protected", "prestop"))
            self.tell("evict", name, "60")
            self.expect_migrated(name)


class OldLeaderTest(MixedTest):
    """The manifests, the agents and one replica are upgraded, and the old replica still leads."""

    old = frozenset({"first"})

    def test_1_a_vm_without_the_hook_migrates(self):
        self.assertEqual(self.leader(), "first")
        self.vm()
        self.tell("mark")
        self.expect_migrated()

    def test_2_a_migration_that_does_not_end_is_cancelled(self):
        self.expect_cancelled_in_time()

    def test_3_without_the_plugin_the_hook_holds_a_vm(self):
        self.inject_hooks()
        self.vm(**{TAKES: "6"})
        self.set_gates()
        self.wait_for_reason("PreStopHook")
        self.assertEqual(self.protection(), ("protected", "prestop"))
        self.tell("evict", "vm", "60")
        self.expect_migrated()
        self.assertEqual(self.leader(), "first")

    def test_4_the_old_leader_records_domain_events(self):
        self.expect_domain_event_recorded("n1")
        self.assertEqual(self.leader(), "first")


class RollingTest(MixedTest):
    """Each part is replaced while a VM is being evacuated, first for an upgrade and then for a rollback."""

    old = frozenset({"first", "second", "n1", "n2"})
    manifests = OLD / "daemonset/base"

    def evacuate(self, name):
        self.vm(name, grace=120)
        self.tell("mark", name)
        self.expect_migrated(name)

    def roll(self, old):
        self.kubectl("apply", "-k", (OLD if old else ROOT) / "daemonset/base")
        if not old:  # the CRD of 0.9.0 has dropped evacuation.plugin
            self.until(lambda: "plugin" in self.api.merge(CONFIG, {"spec": self.config})["spec"]["evacuation"])
        self.evacuate("after-manifests")
        # The follower goes first, so that both versions compete for the lease.
        for replica in sorted(self.replicas, key=lambda name: name == self.leader()):
            name = self.vm(f"during-{replica}", grace=120, **{TAKES: "5"})
            self.tell("mark", name)
            self.event(name, "move-started")
            self.replace(replica, old)
            self.expect_migrated(name)
        self.evacuate("after-aggregators")

        self.vm("without-agent", grace=120)
        self.replace("n1", old, meanwhile=lambda: self.tell("mark", "without-agent"))
        self.expect_migrated("without-agent")

        self.vm("during-agent", node="n2", grace=120, **{TAKES: "5"})
        self.tell("mark", "during-agent")
        self.event("during-agent", "move-started")
        self.replace("n2", old)
        self.expect_migrated("during-agent")
        self.evacuate("after-agents")

    def test_1_upgrade(self):
        self.roll(old=False)
        self.wait_for_reason("NodeHook")

    def test_2_rollback(self):
        self.roll(old=True)


if __name__ == "__main__":
    run_stories(__doc__, missing="" if (OLD / "daemonset").is_dir() else f"{OLD} is no release (SCOUT_OLD_RELEASE)")
