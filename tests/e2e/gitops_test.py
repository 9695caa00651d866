#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The rendered chart, applied with kubectl to a real API server while a real leader and agent run.

usage: gitops_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import subprocess

from charts import HELMS, build
from cluster import API_SERVICE, ClusterTest
from stories import PLUGIN, run_stories

CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
WEBHOOKS = "mutatingwebhookconfigurations,validatingwebhookconfigurations"
VALUES = ("evacuation.mode=act,evacuation.plugin=always,preflight.enabled=true,commonLabels.team=virt,"
          "agent.nodeSelector.kubernetes\\.io/arch=amd64")


class ServerSideTest(ClusterTest):
    """The leader creates the Plugin only in mode act, and only once an agent reports."""

    nodes = ("n1",)
    flags = ("--server-side",)

    @classmethod
    def render(cls, chart, *flags):
        return subprocess.check_output([HELMS[-1], "template", "virt-scout", chart, "-n", "kube-system", "--set", VALUES, *flags],
                                       text=True, timeout=120)

    @classmethod
    def pipe(cls, manifests, *words):
        return subprocess.run(["kubectl", "--cache-dir", cls.state / "kubectl", "--kubeconfig", cls.kubeconfig, *words, "-f", "-"],
                              input=manifests, capture_output=True, text=True, timeout=300, check=False)

    @classmethod
    def install(cls):
        cls.chart = build(cls.state)
        cls.manifests = cls.render(cls.chart, "--include-crds")
        cls.first = cls.pipe(cls.manifests, "apply", *cls.flags)
        cls.kubectl("wait", "--for=condition=Established", "crd", "--all")
        cls.second = cls.pipe(cls.manifests, "apply", *cls.flags)

    def succeed(self, manifests, *words):
        done = self.pipe(manifests, *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def bundles(self):
        items = json.loads(self.kubectl("get", WEBHOOKS, "-o", "json"))["items"]
        clients = [webhook["clientConfig"] for item in items for webhook in item["webhooks"]]
        return {each.get("caBundle") for each in [*clients, self.api.get(API_SERVICE)["spec"]]}

    def live(self):
        """The chart's objects, without what changes with their status."""
        items = json.loads(self.succeed(self.manifests, "get", "-o", "json"))["items"]
        for item in items:
            item.pop("status", None)
            del item["metadata"]["resourceVersion"]
        return items

    def test_1_only_the_scoutconfig_needs_a_second_apply(self):
        errors = [line for line in self.first.stderr.splitlines() if not line.startswith(("Warning", "ensure CRDs"))]
        self.assertEqual(len(errors), 1, errors)
        self.assertIn('no matches for kind "ScoutConfig"', errors[0])
        self.assertEqual(self.second.returncode, 0, self.second.stderr)
        self.assertNotIn("cleanup", self.kubectl("get", "jobs,clusterroles", "-A", "-o", "name"))

    def test_2_what_the_leader_writes_is_no_drift(self):
        self.until(lambda: None not in self.bundles() and self.api.get(CONFIG).get("status"))
        self.until(lambda: self.api.get(PLUGIN), 120)
        # Otherwise the leader would repair what the apply has removed.
        self.stop("n1")
        self.stop("first")
        self.api.merge(CONFIG, {"spec": {"levels": {"layer": "truth"}}})
        before = self.live()

        self.assertEqual(self.render(self.chart, "--include-crds"), self.manifests)
        self.succeed(self.manifests, "diff", *self.flags)
        self.succeed(self.manifests, "apply", *self.flags)

        self.assertEqual(self.live(), before)

    def test_3_an_upgrade_changes_the_crds_and_keeps_the_bundles(self):
        bundles = self.bundles()
        field = "\n                history:\n"
        newer = self.render(build(self.state, "99.0.0"), "--include-crds")
        self.assertEqual(newer.count(field), 1)

        self.succeed(newer.replace(field, "\n                added: {type: string}" + field), "apply", *self.flags)

        self.until(lambda: "added" in self.api.merge(CONFIG, {"spec": {"added": "yes"}})["spec"])
        workloads = json.loads(self.kubectl("get", "daemonsets,deployments", "-A", "-o", "json"))["items"]
        upgraded = [container["name"] for each in workloads for container in each["spec"]["template"]["spec"]["containers"]
                    if container["image"].endswith("virt-scout:99.0.0")]
        self.assertCountEqual(upgraded, ["agent", "listener", "aggregator"])
        self.assertEqual(self.bundles(), bundles)

    def test_4_delete_and_cleanup_leave_nothing(self):
        # No controller runs here, so neither the namespace nor the Plugin goes by itself.
        self.succeed(self.render(self.chart), "delete", "--ignore-not-found", "--wait=false")
        done = subprocess.run([self.bin / "scoutctl", "cleanup", "--kubeconfig", self.kubeconfig, "-o", "json"],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertLessEqual({"Plugin/virt-scout", "Secret/virt-scout-ca"}, set(json.loads(done.stdout)["deleted"]))

        kinds = (f"{WEBHOOKS},crds,apiservices,clusterroles,clusterrolebindings,validatingadmissionpolicies,priorityclasses,"
                 "validatingadmissionpolicybindings,plugins,leases,secrets,configmaps,daemonsets,deployments,services")
        self.until(lambda: "virt-scout" not in self.kubectl("get", kinds, "-A", "-o", "name"))


class ClientSideTest(ServerSideTest):
    flags = ()


if __name__ == "__main__":
    run_stories(__doc__, missing="" if HELMS else "Helm is not there (tools/lib/conda.sh)")
