#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus scrapes real daemons, with the jobs and the rules of daemonset/monitoring.

The tests run in order on one cluster.

usage: monitoring_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED, if given, is the bed
"""

import json
import re
import signal
import subprocess
import urllib.request
from datetime import datetime
from typing import ClassVar

import monitoring
import overlays
from cluster import SPACE, moves, vmis
from prometheus_server import PATIENCE, WithPrometheus, pod_targets
from stories import LONGER_THAN_ANY, TAKES, WITH_PLUGIN, TwoReplicasTest, run_stories

CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"


class MonitoringTest(WithPrometheus, TwoReplicasTest):
    manifests = "daemonset/overlays/preflight"
    config: ClassVar = {}

    @classmethod
    def hooks_are_there(cls):
        """The default mode has no hooks to wait for."""
        return True

    @classmethod
    def start_agent(cls, node, *more, threshold="1"):
        """The threshold is for the free space on this machine's disk."""
        file = cls.state / f"{node}.kubelet.yaml"
        file.write_text(json.dumps({"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
                                    "evictionHard": {"nodefs.available": threshold}}))
        cls.write_cgroup("", used=1 << 20, limit=1 << 40)
        super().start_agent(node, f"--kubelet-config={file}", f"--cgroup-root={cls.state}/cgroup", *more)

    @classmethod
    def write_cgroup(cls, path, used, limit):
        folder = cls.state / "cgroup" / path
        folder.mkdir(parents=True, exist_ok=True)
        for name, text in {"cgroup.controllers": "memory", "memory.current": used, "memory.max": limit,
                           "memory.stat": "inactive_file 0\nactive_file 0"}.items():
            (folder / name).write_text(f"{text}\n")

    @classmethod
    def metrics_address(cls, name):
        """Of the daemon's latest start. An agent logs its plain port before its TLS port."""
        log = cls.whole_log_of(name)
        found = re.findall(r"and metrics address=(\S+)", log)[::2] if name in cls.nodes else re.findall(r" http=(\S+)", log)
        return found[-1] if found else ""

    @classmethod
    def discover(cls):
        targets = []
        for kind, names in (("Deployment", cls.replicas), ("DaemonSet", cls.nodes)):
            template = overlays.template("overlays/preflight", kind)
            for name in names:
                cls.until(lambda name=name: cls.metrics_address(name))
                targets += pod_targets(template, name, cls.metrics_address(name), name if name in cls.nodes else "n1")
        cls.write_targets(targets)

    def trust(self, *words):
        return subprocess.run([self.bin / "scoutctl", "trust", *words, "--kubeconfig", self.kubeconfig],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=True).stdout

    def all_agents_are_counted(self):
        with urllib.request.urlopen(f"http://{self.metrics_address(self.leader())}/metrics", timeout=60) as answer:
            return "\nvirt_scout_nodes_without_agent 0\n" in answer.read().decode()

    def remove_kubevirt(self):
        """The stand-in has no cross-cluster migrations, and would reject one."""
        self.standin.process.stdin.close()
        self.standin.process.wait(timeout=PATIENCE)
        kinds = "validatingwebhookconfigurations,mutatingwebhookconfigurations"
        for name in self.kubectl("get", kinds, "-o", "name").split():
            if "/virt-scout" not in name:
                self.kubectl("delete", name)

    def test_1_a_default_installation_has_no_alert(self):
        self.vm()
        self.until(self.all_agents_are_counted, PATIENCE)
        self.discover()
        self.start_prometheus(monitoring.rule_file())
        self.until(lambda: len(self.query("up == 1")) == len(self.replicas + self.nodes), PATIENCE)
        self.until(lambda: self.query("virt_scout_unprotected_vms > 0"), PATIENCE)
        self.until(lambda: not self.firing(), PATIENCE)

    def test_2_vms_that_are_unprotected_or_stopped(self):
        self.api.merge(CONFIG, {"spec": {"evacuation": {**WITH_PLUGIN, "reserveSeconds": 4}}})
        self.until(super().hooks_are_there, PATIENCE)
        self.vm("pinned", strategy="None")
        (uid,) = self.read("pinned")["status"]["activePods"]
        for path in (f"kubepods/pod{uid}", f"kubepods/pod{uid}/compute"):
            self.write_cgroup(path, used=990 << 20, limit=1000 << 20)
        self.vm("huge", memory="4Ti")
        self.vm("slow", grace=8, **{TAKES: LONGER_THAN_ANY})
        self.expect_alert("VMsNotEvacuable", reason="strategy")
        self.assertRegex(self.expect_alert("VMsUnprotected", reason="too-big"), r"\(too-big\): \d\.$")
        self.assertNotIn("VirtScoutEvacuationGivenUp", self.firing())
        self.tell("mark", "slow")
        self.assertIn("A VM on n1 was", self.expect_alert("EvacuationGivenUp", node="n1", reason="too-late"))
        self.until(lambda: self.query("sum(virt_scout_evacuations_given_up_total) == 1"), PATIENCE)
        self.expect_alert("LauncherNearLimit", node="n1", vm=f"{self.space}/pinned")

    def test_3_a_vm_that_may_run_twice(self):
        self.remove_kubevirt()
        kubevirt = {"apiVersion": "kubevirt.io/v1", "metadata": {"name": "db"}}
        self.api.make(f"/apis/kubevirt.io/v1/namespaces/{self.space}/virtualmachines", kubevirt | {
            "kind": "VirtualMachine", "spec": {"runStrategy": "Always", "template": {"spec": {"domain": {"devices": {}}}}}})
        self.api.make(vmis(self.space), kubevirt | {
            "kind": "VirtualMachineInstance", "spec": {"domain": {"devices": {}}}, "status": {"phase": "Succeeded"}})
        self.api.make(moves(self.space), kubevirt | {
            "kind": "VirtualMachineInstanceMigration",
            "spec": {"vmiName": "db", "sendTo": {"migrationID": "db", "connectURL": "127.0.0.1:9185"}}})
        self.api.merge(moves(self.space, "db/status"), {"status": {"phase": "Synchronizing"}})
        self.until(lambda: self.api.get(moves(self.space, "db"))["metadata"].get("annotations"))
        self.api.merge(moves(self.space, "db/status"), {"status": {"phase": "Succeeded"}})
        self.expect_alert("VMMayRunTwice")

    def test_4_agents_that_are_missing_and_a_node_under_pressure(self):
        self.make_node("n4")
        self.stop("n2", signal.SIGKILL)
        self.stop("n3")
        self.start_agent("n3", threshold="1Ei")
        self.until(lambda: self.whole_log_of("n3").count("ready program=") == 2)
        self.discover()
        self.assertIn("Node n4 ", self.expect_alert("AgentMissing", node="n4"))
        self.expect_alert("AgentMissing", node="n2")
        self.expect_alert("NodePressureExpected", node="n3", signal="nodefs.available")
        self.assertEqual(self.query('ALERTS{alertname="VirtScoutAgentMissing", node="n1"}'), [])

    def test_5_peer_trust_expires_and_is_renewed(self):
        # This CA is replaced after 26 days, although it is valid for 40.
        authority = subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout",
             self.state / "west.key", "-subj", "/CN=west", "-days", "40"], capture_output=True, text=True, check=True)
        file = self.state / "west.json"
        file.write_text(json.dumps({"name": "west", "caBundle": authority.stdout, "hosts": ["west.example"]}))
        listed = json.loads(self.trust("import", file, "-o", "json"))["peers"][0]["authorities"][0]
        self.assertIn("peer west", self.expect_alert("PeerTrustExpiring", peer="west"))
        self.assertEqual(float(self.query("min(virt_scout_peer_trust_expires_seconds)")[0]["value"][1]),
                         datetime.fromisoformat(listed["renewed"]).timestamp())

        # The procedure of docs/guide/move-to-another-cluster.md, with this cluster as its own peer.
        before = self.trust("export", "west")
        self.kubectl("-n", SPACE, "patch", "secret", "virt-scout-ca", "--type", "merge", "-p", '{"data":{"ca.key":null}}')
        self.until(lambda: self.trust("export", "west") != before, PATIENCE)
        published = self.api.get(f"/api/v1/namespaces/{SPACE}/configmaps/virt-scout-ca")["data"]["ca.crt"]
        self.assertIn(json.loads(before)["caBundle"], published)
        exported = subprocess.run([self.bin / "scoutctl", "trust", "export", "west", "--kubeconfig", self.kubeconfig],
                                  capture_output=True, text=True, timeout=60, check=True)
        file.write_text(exported.stdout)
        self.trust("import", file, "--fingerprint", re.search(r"SHA-256 (\S+),", exported.stderr)[1])
        self.until(lambda: "VirtScoutPeerTrustExpiring" not in self.firing(), PATIENCE)

    def expect_scraped(self, query, templates):
        """Each metric, label and label value of the query was scraped."""
        labels = set()
        for name, matchers in monitoring.selectors(query):
            found = self.get("series", **{"match[]": name})
            self.assertTrue(found, name)
            labels.update(*found)
            for label, _, pattern in matchers:
                prefix, _, choices = pattern.rstrip(")").rpartition("(")
                self.assertLessEqual({prefix + each for each in choices.split("|")}, {each.get(label) for each in found})
        used = re.findall(r"\b(?:by|on) \(([^)]*)\)", query) + re.findall(r"(?:\$labels\.|\{\{)(\w+)", templates)
        self.assertTrue(labels)
        self.assertLessEqual(set(re.findall(r"\w+", " ".join(used))), labels)

    def test_6_every_query_matches_the_scrape(self):
        for rule in monitoring.alerts():
            with self.subTest(rule["alert"]):
                self.expect_scraped(rule["expr"], rule["annotations"]["summary"])
        for target in monitoring.panel_queries():
            with self.subTest(target["expr"]):
                self.expect_scraped(target["expr"], target.get("legendFormat", ""))
                self.until(lambda target=target: self.query(target["expr"]))
        for group in self.get("rules")["groups"]:
            self.assertEqual({rule["health"] for rule in group["rules"]}, {"ok"}, group)

    def test_7_all_aggregators_are_down(self):
        self.until(lambda: "VirtScoutNoLeader" not in self.firing(), PATIENCE)
        for name in self.replicas:
            self.stop(name, signal.SIGKILL)
        self.expect_alert("NoLeader")
        self.assertIn("scrape pod-first.", self.expect_alert("ScrapeFailing", pod="pod-first"))


if __name__ == "__main__":
    MonitoringTest.prometheus_program = monitoring.program("prometheus")
    run_stories(__doc__)
