#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A Helm release and `scoutctl cleanup` on a real API server, which runs no pods. tests/nodes/helm_test.py runs them.

usage: release_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import os
import shlex
import subprocess

from charts import HELMS, build, documents
from cluster import API_SERVICE, ROOT, SPACE, ClusterTest
from daemons import DaemonsTest
from stories import run_stories

CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
WEBHOOK = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/virt-scout-grace"
POLICIES = "/apis/migrations.kubevirt.io/v1alpha1/migrationpolicies"
PLUGINS = "/apis/plugin.kubevirt.io/v1alpha1/plugins"
LEVEL = "kubevirt/host-model-migratability-level"
AS_THE_JOB = f"--as=system:serviceaccount:{SPACE}:virt-scout-cleanup"
BUNDLE = "Y2E="


class ReleaseTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        DaemonsTest.setUpClass.__func__(cls)
        cls.addClassCleanup(cls.end)
        cls.children = []
        cls.start_bed()
        cls.chart = build(cls.state)
        cls.program = HELMS[-1]

    def shell(self, command, exit_code=0):
        """Runs in the chart's folder. Returns the standard output, or the standard error after a failure."""
        environment = {"PATH": f"{self.program.parent}:{self.bin.absolute()}:{os.environ['PATH']}",
                       "HOME": str(self.state), "KUBECONFIG": str(self.kubeconfig)}
        done = subprocess.run(["sh", "-c", command], cwd=self.state, env=os.environ | environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300, check=False)
        self.assertEqual(done.returncode, exit_code, f"{command}\n{done.stdout}{done.stderr}")
        return done.stderr if exit_code and not done.stdout.startswith("{") else done.stdout

    def helm(self, verb, flags="", exit_code=0):
        return self.shell(f"helm {verb} scout {self.chart.name} -n {SPACE} {flags}", exit_code)

    def cleanup(self, flags="", exit_code=0):
        return json.loads(self.shell(f"scoutctl cleanup -o json {flags}", exit_code))

    def uninstall(self):
        self.shell(f"helm uninstall scout -n {SPACE} --no-hooks")
        self.cleanup()
        self.until(lambda: "virt-scout" not in self.kubectl("get", "crd", "-o", "name"))

    def fix(self, code):
        """Runs the commands that doctor prints for a finding."""
        findings = json.loads(self.shell("scoutctl doctor --live -o json", 1))["findings"]
        for command in next(each for each in findings if each["code"] == code)["fix"]["commands"]:
            self.assertRegex(command, "^helm ")
            self.shell(command)

    def write_like_the_leader(self, path, patch):
        code, response = self.api.call("PATCH", f"{path}?fieldManager=virt-scout", patch, "application/json-patch+json")
        self.assertEqual(code, 200, response)

    def test_1_cleanup_needs_neither_kubevirt_nor_an_installation(self):
        self.assertEqual(self.shell("scoutctl cleanup"), "There is nothing to remove.\n")

    def test_2_upgrades_keep_what_others_wrote(self):
        for self.program in HELMS:
            self.helm("install", "--create-namespace --set webhooks.enabled=false,queryApi.enabled=false,listener.enabled=false")
            self.fix("events-off")
            self.assertIn("agent,listener", self.kubectl("get", "daemonset", "-n", SPACE, "-o", "wide"))
            self.fix("webhook-missing")
            self.fix("api-service-missing")
            self.write_like_the_leader(WEBHOOK, [{"op": "add", "path": "/webhooks/0/clientConfig/caBundle", "value": BUNDLE}])
            self.write_like_the_leader(API_SERVICE, [{"op": "add", "path": "/spec/caBundle", "value": BUNDLE}])
            self.api.merge(CONFIG, {"spec": {"levels": {"layer": "truth"}, "evacuation": {"reserveSeconds": 20}}})

            self.fix("evacuation-off")

            self.assertEqual(self.api.get(WEBHOOK)["webhooks"][0]["clientConfig"]["caBundle"], BUNDLE)
            self.assertEqual(self.api.get(API_SERVICE)["spec"]["caBundle"], BUNDLE)
            self.assertEqual(self.api.get(CONFIG)["spec"], {"levels": {"layer": "truth"},
                                                            "evacuation": {"mode": "act", "reserveSeconds": 20}})
            self.uninstall()

    def test_3_helm_takes_over_from_an_older_kustomize_installation(self):
        for self.program in HELMS:
            self.kubectl("apply", "-k", ROOT / "daemonset/overlays/kubeadm")
            self.until(lambda: self.api.call("GET", CONFIG.removesuffix("/default"))[0] == 200)
            self.kubectl("apply", "-f", ROOT / "daemonset/scoutconfig.yaml")
            self.write_like_the_leader(f"{CRDS}/scoutconfigs.virt-scout.io", [
                {"op": "remove", "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/history"}])
            agents = f"/apis/apps/v1/namespaces/{SPACE}/daemonsets/virt-scout-agent"
            before = self.api.get(agents)["metadata"]
            flags = "--skip-crds --take-ownership --set distribution=kubeadm,evacuation.mode=act"
            if self.shell("helm version --short").startswith("v4"):
                flags += " --force-conflicts"

            self.shell(self.helm("install", flags, 1).split("Run this first: ")[1].splitlines()[0])
            self.helm("install", flags)

            after = self.api.get(agents)["metadata"]
            self.assertEqual((after["uid"], after["generation"]), (before["uid"], before["generation"]))
            self.assertEqual(self.api.get(CONFIG)["spec"], {"levels": {"layer": "stock"}, "evacuation": {"mode": "act"}})
            self.uninstall()

    def test_4_namespaces_that_would_break_are_refused(self):
        self.kubectl("create", "namespace", "strict")
        self.kubectl("label", "namespace", "strict", "pod-security.kubernetes.io/enforce=baseline")
        self.assertIn("Pod Security would reject",
                      self.helm("install", "--set namespace.name=strict,namespace.create=false", 1))
        self.helm("install", "--create-namespace --set namespace.name=created")
        self.assertIn("would delete the namespace", self.helm("upgrade", "--reuse-values --set namespace.create=false", 1))
        self.uninstall()

    def make_leftovers(self):
        """Returns the names of the objects that cleanup must delete."""
        expiry = {"virt-scout.io/expires": "2999-01-01T00:00:00Z"}
        for name, labels, annotations in (("tuned", {"virt-scout.io/tune": "true"}, expiry),
                                          ("virt-scout-move-u1", {"virt-scout.io/move-of": "u1"}, {}),
                                          ("no-expiry", {"virt-scout.io/tune": "true"}, {}), ("no-label", {}, expiry),
                                          ("copy", {"virt-scout.io/move-of": "u1"}, {})):
            self.api.make(POLICIES, {"apiVersion": "migrations.kubevirt.io/v1alpha1", "kind": "MigrationPolicy",
                                     "metadata": {"name": name, "labels": labels, "annotations": annotations},
                                     "spec": {"selectors": {}}})
        for name in ("virt-scout", "other"):
            self.api.make(PLUGINS, {"apiVersion": "plugin.kubevirt.io/v1alpha1", "kind": "Plugin", "metadata": {"name": name},
                                    "spec": {"nodeHooks": [{"socket": f"/var/run/kubevirt/plugins/{name}.sock",
                                                            "permittedHooks": ["PreVMStop"]}]}})
        self.api.merge("/api/v1/nodes/n1", {"metadata": {"labels": {LEVEL: "50"}, "annotations": {"example.com/a": "b"}}})
        self.api.merge("/api/v1/nodes/n2", {"metadata": {"annotations": {
            "virt-scout.io/cpu-profile": "a", "virt-scout.io/cpu-profile-before": "b"}}})
        self.api.make(f"/apis/coordination.k8s.io/v1/namespaces/{SPACE}/leases", {"metadata": {"name": "virt-scout-aggregator"}})
        self.shell(f"kubectl create secret generic virt-scout-ca -n {SPACE} --from-literal=a=b --dry-run=client -o json | "
                   "kubectl apply --server-side --field-manager=virt-scout-17 -f -")
        self.kubectl("create", "configmap", "virt-scout-ca", "-n", SPACE)  # a user's own
        self.kubectl("apply", "-k", ROOT / "daemonset/query-api")
        self.kubectl("apply", "-f", ROOT / "daemonset/base/launcher-grace.yaml")
        return {"Plugin/virt-scout", "APIService/v1alpha1.query.virt-scout.io", "MutatingWebhookConfiguration/virt-scout-grace",
                "MigrationPolicy/tuned", "MigrationPolicy/virt-scout-move-u1", "Lease/virt-scout-aggregator",
                "Secret/virt-scout-ca", "CustomResourceDefinition/scoutconfigs.virt-scout.io",
                "CustomResourceDefinition/cpuprofiles.virt-scout.io"}

    def test_5_the_jobs_rights_remove_what_is_ours_and_nothing_else(self):
        self.apply_definitions()
        self.helm("install", "--create-namespace")
        hooks = documents(self.shell(f"helm get hooks scout -n {SPACE}"))
        self.shell(f"printf %s {shlex.quote(json.dumps({'apiVersion': 'v1', 'kind': 'List', 'items': hooks}))} | "
                   "kubectl create -f -")
        self.until(lambda: "may change only this node label" in self.shell(
            f"kubectl {AS_THE_JOB} label nodes --all a=b --dry-run=server 2>&1 || true"))
        self.assertIn("the Deployment virt-scout-aggregator exists", self.shell(f"scoutctl cleanup {AS_THE_JOB}", 2))
        self.kubectl("delete", "deployment", "-n", SPACE, "virt-scout-aggregator")
        self.assertIn("the ClusterRoleBinding virt-scout-aggregator exists", self.shell(f"scoutctl cleanup {AS_THE_JOB}", 2))
        self.shell(f"helm uninstall scout -n {SPACE} --no-hooks")
        ours = self.make_leftovers()

        for flags in ("--dry-run", ""):
            done = self.cleanup(f"{AS_THE_JOB} {flags}")
            self.assertEqual((set(done["deleted"]), done["nodes"], done["errors"]), (ours, ["n1", "n2"], []))

        self.assertEqual(self.cleanup(AS_THE_JOB), {"schema": 1, "dryRun": False, "deleted": [], "nodes": [], "errors": []})
        nodes = [each["metadata"] for each in self.api.get("/api/v1/nodes")["items"]]
        self.assertEqual([each.get("annotations") for each in nodes], [{"example.com/a": "b"}, None, None])
        self.assertEqual([len(each["labels"]) for each in nodes], [3, 3, 3])

        # Without a right, the other steps still run.
        self.api.merge("/api/v1/nodes/n1", {"metadata": {"labels": {LEVEL: "50"}}})
        role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/virt-scout-cleanup"
        self.api.merge(role, {"rules": [rule for rule in self.api.get(role)["rules"] if "plugins" not in rule["resources"]]})
        self.until(lambda: "no" in self.shell(f"kubectl auth can-i list plugins.plugin.kubevirt.io/virt-scout {AS_THE_JOB} || true"))
        done = self.cleanup(AS_THE_JOB, 2)
        self.assertEqual(done["nodes"], ["n1"])
        self.assertRegex("".join(done["errors"]), "^failed to list plugins.*forbidden")

    def test_6_a_release_in_kube_system_takes_over_the_namespace_and_upgrades(self):
        self.until(lambda: "virt-scout" not in self.kubectl("get", "crd", "-o", "name"))
        self.kubectl("apply", "-k", ROOT / "daemonset/base")
        self.shell(f"helm show crds {self.chart.name} | kubectl apply --server-side --force-conflicts -f -")
        release = f"scout {self.chart.name} -n kube-system"
        if self.shell("helm version --short").startswith("v4"):
            release += " --force-conflicts"
        self.shell(f"helm install {release} --take-ownership")
        self.shell(f"helm upgrade {release} --reset-then-reuse-values --set image.tag=next")
        self.assertIn("virt-scout:next", self.kubectl("get", "daemonset", "-n", SPACE, "-o", "wide"))
        self.assertEqual(self.api.get(f"/api/v1/namespaces/{SPACE}")["metadata"]["annotations"]["meta.helm.sh/release-name"], "scout")

    def test_7_doctors_fix_removes_what_a_deleted_namespace_leaves(self):
        self.kubectl("delete", "deployments,daemonsets,services", "--all", "-n", SPACE)
        self.assertIn("the ClusterRoleBinding virt-scout-aggregator exists", self.shell("scoutctl cleanup", 2))
        # No namespace controller runs here.
        self.kubectl("delete", "serviceaccounts", "--all", "-A")
        (finding,) = json.loads(self.shell("scoutctl doctor --live -o json", 1))["findings"]
        self.assertEqual(finding["code"], "leftovers")
        deleted = json.loads(self.shell(finding["fix"]["commands"][0] + " -o json"))["deleted"]
        self.assertLessEqual({*finding["objects"], "ClusterRoleBinding/virt-scout-aggregator", "ClusterRoleBinding/virt-scout-agent"},
                             set(deleted))
        (finding,) = json.loads(self.shell("scoutctl doctor --live -o json", 1))["findings"]
        self.assertEqual(finding["code"], "not-installed")


if __name__ == "__main__":
    run_stories(__doc__, missing="" if HELMS else "Helm is not there (tools/lib/conda.sh)")
