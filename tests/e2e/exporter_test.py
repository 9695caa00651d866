#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Helm installs only the exporter. It runs under the chart's account, and a real Prometheus has the chart's rules.

The tests run in order on one cluster.

usage: exporter_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import os
import re
import subprocess
import sys
import urllib.request
from datetime import UTC, datetime

import charts
import monitoring
from cluster import ROOT, SPACE, ClusterTest
from prometheus_server import PATIENCE, WithPrometheus, pod_targets
from stories import run_stories

sys.path.append(str(ROOT / "tests/answers"))
import cluster_builder
from api_server import plural
from exposition import counts, parse

NAME = "virt-scout-exporter"
DEPLOYMENT = f"/apis/apps/v1/namespaces/{SPACE}/deployments/{NAME}"
ONLY = "--set=exporter.enabled=true,exporter.only=true"
ACCEPT = [{"finding": "drain-blocked/pinned", "subjects": ["vm/prod/dongle"], "reason": "USB", "until": "2999-01-01"}]


def path_of(item, name=""):
    group = "api" if item["apiVersion"] == "v1" else "apis"
    namespace = f"/namespaces/{item['metadata']['namespace']}" if "namespace" in item["metadata"] else ""
    return f"/{group}/{item['apiVersion']}{namespace}/{plural(item['kind'])}{name and '/'}{name}"


class ExporterTest(WithPrometheus, ClusterTest):
    """No agent, aggregator or KubeVirt runs. The objects are those of cluster_builder.py."""

    nodes = ()

    @classmethod
    def setUpClass(cls):
        super(ClusterTest, cls).setUpClass()
        cls.addClassCleanup(cls.end)
        cls.children, cls.uids = [], {}
        cls.start_bed()
        cls.apply_definitions()
        cls.kubectl("create", "namespace", "prod")
        for namespace in ("prod", "kubevirt"):
            cls.kubectl("create", "serviceaccount", "default", "-n", namespace)
        cluster_builder.NOW = datetime.now(UTC)
        cls.cluster = cluster_builder.Cluster()
        cls.api.merge(path_of(cls.cluster.kubevirt, "kubevirt/status"), {"status": cls.cluster.kubevirt["status"]})
        cls.cluster.objects = [each for each in cls.cluster.objects if each["kind"] == "StorageClass"]
        cls.cluster.nodes("n1", "n2", "n3")
        cls.cluster.control_plane()
        cls.cluster.vm("web", "n2")
        cls.pin("dongle")
        cls.chart = charts.build(cls.state)
        cls.helm("install", ONLY, f"--set-json=exporter.accept={json.dumps(ACCEPT)}",
                 "--set=exporter.extraArgs={--interval=1s}").check_returncode()

    @classmethod
    def helm(cls, verb, *flags):
        return subprocess.run([charts.HELMS[-1], verb, "scout", cls.chart, "-n", "kube-system", "--kubeconfig", cls.kubeconfig,
                               *flags], env=os.environ | {"HOME": str(cls.state)}, capture_output=True, text=True,
                              timeout=PATIENCE, check=False)

    @classmethod
    def pin(cls, name):
        cls.cluster.vm(name, "n1", selector={"kubernetes.io/hostname": "n1"})
        cls.create_new_objects()

    @classmethod
    def create_new_objects(cls):
        """The API server chooses the UIDs, and takes most statuses only in a second request."""
        def with_uids(item):
            return json.loads(re.sub(r"[-\da-f]{36}(?=\")", lambda uid: cls.uids.get(uid[0], uid[0]), json.dumps(item)))

        new = [each for each in cls.cluster.objects if each["metadata"]["uid"] not in cls.uids]
        for item in new:
            del item["metadata"]["resourceVersion"]
            made = cls.api.make(path_of(item), with_uids({key: item[key] for key in item.keys() - {"status"}}))
            cls.uids[item["metadata"]["uid"]] = made["metadata"]["uid"]
        for item in (each for each in new if "status" in each):
            path = path_of(item, item["metadata"]["name"])
            item["status"].pop("qosClass", None)
            cls.api.merge(path + ("" if item["kind"] == "VirtualMachineInstance" else "/status"),
                          {"status": with_uids(item["status"])})
            if item["kind"] == "Node":
                cls.api.merge(path, {"spec": {"taints": None}})

    def start_exporter(self):
        """As the kubelet would, with the ConfigMap as a file."""
        template = self.api.get(DEPLOYMENT)["spec"]["template"]
        (container,) = template["spec"]["containers"]
        for name, text in self.api.get(f"/api/v1/namespaces/{SPACE}/configmaps/{NAME}")["data"].items():
            (self.state / name).write_text(text)
        folder = container["volumeMounts"][0]["mountPath"]
        flags = [each.replace(folder, str(self.state)) for each in self.arguments_of("deployments", NAME)]
        program, *words = container["command"]
        with (self.state / "exporter.log").open("wb") as log:
            self.daemons["exporter"] = subprocess.Popen(
                [self.bin / program, *words, *flags], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env=os.environ | {"KUBECONFIG": str(self.kubeconfig_of(NAME, NAME)), "HOME": str(self.state)})
        self.until(lambda: "the check is complete" in self.log_of("exporter"))
        type(self).address = re.search(r"http://(\S+)/metrics", self.whole_log_of("exporter"))[1]
        self.write_targets(pod_targets(template, "exporter", self.address))

    def scoutctl(self, *words):
        return subprocess.run([self.bin / "scoutctl", *words, "--kubeconfig", self.kubeconfig], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=PATIENCE, check=False)

    def served(self):
        with urllib.request.urlopen(f"http://{self.address}/metrics", timeout=60) as response:
            return parse(response.read().decode())

    def agrees_with_check(self):
        wanted = parse(self.scoutctl("check", "-o", "prometheus", "--accept", self.state / "accept.yaml").stdout)
        del wanted["check_timestamp_seconds"]
        return wanted.items() <= self.served().items()

    def test_1_doctor_and_check_take_it_for_healthy(self):
        self.api.merge(f"{DEPLOYMENT}/status", {"status": {"replicas": 1, "readyReplicas": 1}})
        done = self.scoutctl("doctor", "-o", "json")
        (finding,) = json.loads(done.stdout)["findings"]
        self.assertEqual((done.returncode, finding["code"]), (0, "exporter-only"))
        self.assertRegex(finding["fix"]["commands"][0], r" upgrade scout .* exporter\.only=false")
        self.assertNotIn("scout-down", counts(parse(self.scoutctl("check", "-o", "prometheus").stdout)))

    def test_2_an_accepted_blocker_fires_no_alert(self):
        self.start_exporter()
        self.start_prometheus(monitoring.rule_file(monitoring.EXPORTER))
        self.until(lambda: self.query('virt_scout_check_accepted_subjects{code="drain-blocked"} == 1'), PATIENCE)
        self.until(lambda: not self.firing(), PATIENCE)
        self.assertEqual(self.served()["check_restarting"], {(): 0})
        self.until(self.agrees_with_check)

    def test_3_a_new_blocker_and_a_vm_that_is_down(self):
        self.pin("license")
        summary = self.expect_alert("DrainWouldBlock", code="drain-blocked", cause="pinned", subject="vm/prod/license")
        self.assertIn("vm/prod/license", summary)
        self.assertEqual(self.query('ALERTS{subject="vm/prod/dongle"}'), [])
        lost = {"type": "Ready", "status": "Unknown", "lastTransitionTime": cluster_builder.ago(900)}
        self.api.merge("/api/v1/nodes/n2/status", {"status": {"conditions": [lost]}})
        self.assertIn("vm/prod/web", self.expect_alert("VMDown", subject="vm/prod/web"))
        self.until(self.agrees_with_check)
        self.kubectl("delete", "node", "n2")
        self.kubectl("delete", "vm,vmi", "-n", "prod", "web")
        self.kubectl("delete", "pods", "-A", "--field-selector=spec.nodeName=n2", "--force")
        self.until(lambda: "vm-down" not in counts(self.served()))

    def test_4_it_only_reads_and_is_denied_nothing(self):
        events = [json.loads(line) for line in self.audit.read_text().split("\n")[:-1]]
        self.assertLessEqual({each["verb"] for each in events}, {"get", "list", "watch"})
        self.assertEqual([each["requestURI"] for each in events if each["responseStatus"]["code"] == 403], [])
        rules = self.api.get(f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{NAME}")["rules"]
        granted = {name for rule in rules if "watch" in rule["verbs"] for name in rule["resources"]}
        self.assertEqual({each["objectRef"]["resource"] for each in events if "objectRef" in each}, granted)

    def test_5_the_exporter_is_gone(self):
        self.until(lambda: "VirtScoutCheckStale" not in self.firing(), PATIENCE)
        self.assertEqual(self.stop("exporter"), 0)
        self.write_targets([])
        self.expect_alert("CheckStale")
        self.assertIn("VirtScoutDrainWouldBlock", self.firing())

    def test_6_agents_can_be_added_but_not_removed(self):
        done = self.helm("upgrade", "--reuse-values", "--set=exporter.only=false,queryApi.enabled=false")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertTrue(self.api.get(f"/apis/apps/v1/namespaces/{SPACE}/daemonsets/virt-scout-agent"))
        self.assertIn("Uninstall virt-scout first", self.helm("upgrade", "--reuse-values", ONLY).stderr)


if __name__ == "__main__":
    ExporterTest.prometheus_program = monitoring.program("prometheus")
    run_stories(__doc__, missing="" if charts.HELMS else "helm is not installed (tools/lib/conda.sh)")
