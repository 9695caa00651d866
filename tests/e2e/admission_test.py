#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The manifests on a real API server and scheduler: distributions' admission rules, full nodes, and pod fences.

usage: admission_test.py BED [unittest options]
"""

import json
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from cluster import SPACE, Api, ClusterTest
from daemons import DaemonsTest
from overlays import DAEMONSET, DISTRIBUTIONS, objects, template

# Pod Security as strict as RKE2's CIS profile (Talos enforces baseline), and GKE's limit on priority classes.
ADMISSION = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "AdmissionConfiguration", "plugins": [
    {"name": "PodSecurity", "configuration": {
        "apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
        "defaults": {"enforce": "restricted"}, "exemptions": {"namespaces": ["shop"]}}},
    {"name": "ResourceQuota", "configuration": {
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "ResourceQuotaConfiguration",
        "limitedResources": [{"resource": "pods", "matchScopes": [{
            "scopeName": "PriorityClass", "operator": "In",
            "values": ["system-node-critical", "system-cluster-critical"]}]}]}}]}
KINDS = ("DaemonSet", "Deployment")
PLAIN_VOLUMES = {"configMap", "downwardAPI", "emptyDir", "persistentVolumeClaim", "projected", "secret"}


def scc_admits(scc, pod):
    """A model of three SCCs in openshift/cluster-kube-apiserver-operator, bindata/bootkube/scc-manifests."""
    if scc == "privileged":
        return True
    contexts = [pod.get("securityContext", {}) | each["securityContext"] for each in pod["containers"]]
    uids = range(1, 1 << 31) if scc == "nonroot-v2" else range(1000660000, 1000670000)  # the namespace's range
    return (not any(pod.get(key) for key in ("hostIPC", "hostNetwork", "hostPID"))
            and all(set(each) - {"name"} <= PLAIN_VOLUMES for each in pod["volumes"])
            and all(not each.get("privileged") and not each.get("allowPrivilegeEscalation")
                    and set(each["capabilities"].get("add", [])) <= {"NET_BIND_SERVICE"}
                    and each.get("runAsUser", uids[0]) in uids and "seLinuxOptions" not in each
                    and each.get("seccompProfile", {}).get("type", "RuntimeDefault") == "RuntimeDefault"
                    for each in contexts))


def sccs_admitting(folder, kind):
    pod = template(folder, kind)
    granted = {"restricted-v2"} | {
        each["roleRef"]["name"].removeprefix("system:openshift:scc:") for each in objects(folder)
        if each["kind"] == "RoleBinding" and each["roleRef"]["name"].startswith("system:openshift:scc:")
        and each["subjects"][0]["name"] == pod["spec"]["serviceAccountName"]}
    required = pod["metadata"].get("annotations", {}).get("openshift.io/required-scc")
    return {scc for scc in granted if required in (None, scc) and scc_admits(scc, pod["spec"])}


def pod_of(folder, kind, name):
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": template(folder, kind)["spec"]}


class AdmissionTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        DaemonsTest.setUpClass.__func__(cls)
        cls.addClassCleanup(cls.end)
        cls.children = []
        (cls.state / "bed").mkdir()
        (cls.state / "admission.json").write_text(json.dumps(ADMISSION))
        bed = cls.child([cls.bed_program, "up", "--controllers=false", "--folder", cls.state / "bed",
                         f"--apiserver-flags=--admission-control-config-file={cls.state}/admission.json"])
        cls.kubeconfig = Path(json.loads(bed.wait(lambda line: line.startswith("{")))["kubeconfig"])
        cls.api = Api(cls.own_config(), cls.state)
        cls.kubectl("create", "namespace", "shop")
        cls.kubectl("create", "serviceaccount", "-n", "shop", "default")
        # OpenShift brings these roles.
        for scc in ("privileged", "nonroot-v2"):
            cls.api.make("/apis/rbac.authorization.k8s.io/v1/clusterroles",
                         {"metadata": {"name": f"system:openshift:scc:{scc}"}})
        cls.kubectl("apply", "-k", DAEMONSET / "base")

    def refusal(self, pod, space=SPACE):
        code, response = self.api.call("POST", f"/api/v1/namespaces/{space}/pods?dryRun=All", pod)
        return "" if code == 201 else response["message"]

    def launcher(self, name, node, memory="1Mi", labels=None, annotations=None):
        self.api.make("/api/v1/namespaces/shop/pods", {
            "metadata": {"name": name, "labels": {"kubevirt.io": "virt-launcher", **(labels or {})},
                         "annotations": annotations or {}},
            "spec": {"nodeName": node, "containers": [
                {"name": "compute", "image": "none", "resources": {"requests": {"memory": memory}}}]}})

    def as_account(self, account, *words):
        done = subprocess.run(["kubectl", "--cache-dir", self.state / "kubectl", "--kubeconfig", self.kubeconfig,
                               f"--as=system:serviceaccount:{SPACE}:virt-scout-{account}", *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        return done.stdout + done.stderr

    def test_each_overlay_passes_pod_security_and_the_priority_class_limit(self):
        for distribution in DISTRIBUTIONS:
            with self.subTest(distribution):
                self.kubectl("apply", "-k", DAEMONSET / "overlays" / distribution)
                for kind in KINDS:
                    self.assertEqual(self.refusal(pod_of(f"overlays/{distribution}", kind, "trial")), "")

    def test_those_rules_are_in_force(self):
        critical = pod_of("base", "DaemonSet", "trial")
        critical["spec"]["priorityClassName"] = "system-node-critical"
        self.assertIn("insufficient quota", self.refusal(critical))
        self.kubectl("create", "namespace", "plain")
        for name in ("agent", "aggregator"):
            self.kubectl("create", "serviceaccount", "-n", "plain", f"virt-scout-{name}")
        self.assertIn("violates PodSecurity", self.refusal(pod_of("base", "DaemonSet", "trial"), "plain"))
        self.assertEqual(self.refusal(pod_of("base", "Deployment", "trial"), "plain"), "")

    def test_openshift_needs_its_overlay(self):
        self.assertEqual([sccs_admitting("base", kind) for kind in KINDS], [set(), set()])
        self.assertEqual([sccs_admitting("overlays/openshift", kind) for kind in KINDS],
                         [{"privileged"}, {"nonroot-v2"}])

    def test_on_a_full_node_both_programs_wait_and_the_vm_stays(self):
        room = {"cpu": "8", "memory": "4Gi", "pods": "110", "ephemeral-storage": "10Gi"}
        labels = {"kubevirt.io/schedulable": "true", "kubernetes.io/arch": "amd64"}
        self.api.make("/api/v1/nodes", {"metadata": {"name": "full", "labels": labels},
                                        "status": {"capacity": room, "allocatable": room}})
        self.api.merge("/api/v1/nodes/full", {"spec": {"taints": None}})
        self.launcher("virt-launcher-big", "full", "4000Mi")
        pods = f"/api/v1/namespaces/{SPACE}/pods"
        made = [self.api.make(pods, pod_of("base", kind, kind.lower())) for kind in KINDS]
        # From this value on, the kubelet itself preempts for a pod.
        self.assertLess(max(each["spec"]["priority"] for each in made), 2_000_000_000)
        self.until(lambda: all("preemptionPolicy=Never" in json.dumps(each) for each in self.api.get(pods)["items"]))
        self.assertNotIn("deletionTimestamp",
                         self.api.get("/api/v1/namespaces/shop/pods/virt-launcher-big")["metadata"])
        self.kubectl("delete", "pod", "-n", "shop", "virt-launcher-big", "--force")
        self.until(lambda: [each["spec"].get("nodeName") for each in self.api.get(pods)["items"]] == ["full"] * 2)

    def test_the_agent_may_read_the_kubelets_settings_and_nothing_else_of_it(self):
        for part in ("configz", "statusz", "proxy", "pods", "stats", "log", "metrics"):
            allowed = "yes" in self.as_account("agent", "auth", "can-i", "get", "nodes", f"--subresource={part}").split()
            self.assertEqual(allowed, part in ("configz", "statusz"), part)

    def test_the_aggregator_deletes_a_target_pod_only_until_the_vm_runs_there(self):
        target = {"kubevirt.io/migrationJobUID": "u", "kubevirt.io/nodeName": "n1"}
        self.launcher("virt-launcher-waiting", "n2", labels=target)
        self.launcher("virt-launcher-arrived", "n2", labels=target,
                      annotations={"kubevirt.io/migration-target-ready-timestamp": "2026-01-01 00:00:00 +0000 UTC"})
        self.launcher("virt-launcher-settled", "n2", labels=target | {"kubevirt.io/nodeName": "n2"})

        def delete(name):
            return self.as_account("aggregator", "delete", "pod", "-n", "shop", "--dry-run=server", name)

        # A new policy is in force a moment after it was stored.
        self.until(lambda: "may not delete a pod in which a VM runs" in delete("virt-launcher-arrived"))
        self.assertIn("may not delete a pod in which a VM runs", delete("virt-launcher-settled"))
        self.assertIn("deleted", delete("virt-launcher-waiting"))

    def test_the_aggregators_eviction_cannot_delete_a_pod(self):
        def evict(name, options):
            body = self.state / "eviction.json"
            body.write_text(json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name},
                                        "deleteOptions": options}))
            return self.as_account("aggregator", "create", "-f", body,
                                   "--raw", f"/api/v1/namespaces/shop/pods/{name}/eviction")

        self.until(lambda: "must not be able to delete" in evict("virt-launcher-absent", {}))
        for phase in ("Pending", "Running"):  # the API server handles these differently
            name = f"virt-launcher-{phase.lower()}"
            path = f"/api/v1/namespaces/shop/pods/{name}"
            self.launcher(name, "n1")
            before = self.api.merge(f"{path}/status", {"status": {"phase": phase}})
            current = {"preconditions": {"resourceVersion": before["metadata"]["resourceVersion"]}}
            self.assertIn("must not be able to delete", evict(name, current))
            self.assertIn("Conflict", evict(name, {"preconditions": {"resourceVersion": "1"}}))
            self.assertEqual(self.api.get(path), before)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    AdmissionTest.bed_program = Path(os.environ.get("SCOUT_BED") or sys.argv[1])
    del sys.argv[1]
    if shutil.which("kubectl") is None or not AdmissionTest.bed_program.is_file():
        unittest.skip("no cluster: this needs kubectl and the test bed")(unittest.TestCase)
    unittest.main(verbosity=2)
