#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""scoutctl under the roles of daemonset/base/readers.yaml, on a real API server with the query API.

usage: readers_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import os
import subprocess

from cluster import ROOT, ClusterTest, vmis
from daemons import ERROR
from stories import run_stories

OPERATOR, OWNER = "operator", "owner"
READERS = {OPERATOR: "virt-scout-cluster-reader", OWNER: "virt-scout-namespace-reader"}
EXPORTER = "virt-scout-exporter"
QUERY_API = "/apis/query.virt-scout.io/v1alpha1"


class ReadersTest(ClusterTest):
    """RBAC is checked before the kind is looked up, so the audit log also shows denials for Longhorn's and OpenShift's kinds."""

    nodes = ("n1", "n2")
    hosts = dict.fromkeys(nodes, "intel-skylake.xml")
    agents = ("n1",)

    @classmethod
    def apiserver_flags(cls):
        rules = [{"level": "Metadata", "users": [f"system:serviceaccount:virt-scout:{name}" for name in (*READERS, EXPORTER)]}]
        policy = cls.state / "readers-audit.json"
        policy.write_text(json.dumps({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": rules}))
        return [f"--audit-policy-file={policy}"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in READERS:
            cls.kubectl("create", "serviceaccount", "-n", "virt-scout", name)
        cls.kubectl("create", "namespace", "shop")
        cls.kubectl("create", "serviceaccount", "-n", "shop", "default")
        cls.kubectl("create", "clusterrolebinding", OPERATOR, "--clusterrole", READERS[OPERATOR],
                    f"--serviceaccount=virt-scout:{OPERATOR}")
        cls.kubectl("create", "rolebinding", "-n", "shop", OWNER, "--clusterrole", READERS[OWNER],
                    f"--serviceaccount=virt-scout:{OWNER}")
        cls.users = {name: cls.kubeconfig_of(name, name) for name in READERS}
        cls.api.make(vmis("shop"), {
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance", "metadata": {"name": "web"},
            "spec": {"domain": {"devices": {}, "memory": {"guest": "64Mi"}}},
            "status": {"phase": "Running", "nodeName": "n1", "conditions": [{"type": "LiveMigratable", "status": "True"}]}})
        cls.until(lambda: cls.api.get(vmis("shop", "web"))["status"].get("activePods"))
        cls.serve_queries(int(cls.address_of("first", "https").rsplit(":", 1)[1]))
        cls.until(lambda: cls.api.call("GET", f"{QUERY_API}/nodes")[0] == 200)

    def run_as(self, user, program, *words):
        return subprocess.run([program, *words], env=os.environ | {"KUBECONFIG": str(self.users[user]), "HOME": str(self.state)},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)

    def answer(self, user, command):
        done = self.run_as(user, self.bin / "scoutctl", *command.split())
        self.assertIn(done.returncode, (0, 1, 3), f"{command}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def requests(self, user, code):
        """The (namespace, resource) of each request that got this response."""
        events = map(json.loads, self.audit.read_text().split("\n")[:-1])
        return {(each["objectRef"].get("namespace", ""), each["objectRef"]["resource"]) for each in events
                if each["user"]["username"].endswith(user) and "objectRef" in each
                and each.get("responseStatus", {}).get("code") == code}

    def rights(self, role):
        rules = self.api.get(f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{role}")["rules"]
        return {(group, resource, verb) for rule in rules
                for group in rule["apiGroups"] for resource in rule["resources"] for verb in rule["verbs"]}

    def test_1_an_operator_is_denied_nothing(self):
        for command in ("check", "doctor", "nodes", "node n1", "vms -A", "describe vm/web -n shop", "describe node/n1",
                        "where web -n shop", "why web -n shop", "stuck -A", "migrations -A", "protection -A", "pressure",
                        "drain-plan --all", "drain n1 --dry-run", "policy web -n shop", "matrix", "baseline", "version",
                        f"collect -o {self.state}/dump.json"):
            with self.subTest(command):
                self.assertNotRegex(self.answer(OPERATOR, command), "(?i)not allowed|forbidden")
        self.assertEqual(self.requests(OPERATOR, 403), set())
        self.assertLessEqual({("", "volumes"), ("", "machineconfigpools")}, self.requests(OPERATOR, 404))
        self.assertIn(("", "status"), self.requests(OPERATOR, 200))

    def test_2_an_owner_is_denied_nothing_in_the_namespace(self):
        for command in ("vms", "describe vm/web", "why web", "where web", "protection"):
            with self.subTest(command):
                self.assertIn("web", self.answer(OWNER, f"{command} -n shop --deadline 30s"))
        for command in ("stuck", "migrations"):
            self.answer(OWNER, f"{command} -n shop")
        self.assertEqual({each for each in self.requests(OWNER, 403) if each[0] == "shop"}, set())
        self.assertEqual(self.run_as(OWNER, "kubectl", "get", "--raw", f"{QUERY_API}/namespaces/shop/protection").returncode, 0)
        self.assertIn("forbidden", self.run_as(OWNER, "kubectl", "get", "vmi", "-n", "default").stderr)

    def test_3_neither_can_write_or_read_secrets(self):
        for user, role in READERS.items():
            rights = self.rights(role)
            self.assertEqual({verb for _, _, verb in rights}, {"get", "list", "watch"})
            self.assertFalse({"*", "secrets", "nodes/proxy", "pods/exec", "measurements"} & {each for right in rights for each in right})
            for command in ("get secrets -n shop", "get configmaps -n shop", "cordon n1", "delete vmi web -n shop",
                            "label vmi web -n shop a=b"):
                self.assertIn("forbidden", self.run_as(user, "kubectl", *command.split()).stderr, command)
            for command in ("migrate web -n shop --live --force", "drain n1 --live --yes"):
                done = self.run_as(user, self.bin / "scoutctl", *command.split())
                self.assertEqual(done.returncode, ERROR, done.stdout + done.stderr)
                self.assertRegex(done.stderr, "not allowed|forbidden")

    def test_4_the_roles_include_those_of_the_query_api(self):
        self.assertLessEqual(self.rights("virt-scout-fleet-viewer"), self.rights(READERS[OPERATOR]))
        self.assertLessEqual(self.rights("virt-scout-query-view"), self.rights(READERS[OWNER]))

    def test_5_the_exporter_queries_the_aggregator(self):
        self.kubectl("apply", "-k", ROOT / "daemonset/exporter")
        with (self.state / "exporter.log").open("wb") as log:
            self.daemons["exporter"] = subprocess.Popen(
                [self.bin / "scoutctl", "exporter", *self.arguments_of("deployments", EXPORTER), "--interval=1s",
                 "--kubeconfig", self.kubeconfig_of(EXPORTER, EXPORTER)], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.until(lambda: {("", "pressure"), ("", "protection"), ("", "dirtyrates")} <= self.requests(EXPORTER, 200))
        self.until(lambda: "the check is" in self.log_of("exporter"))
        self.assertEqual(self.requests(EXPORTER, 403), set())
        self.assertEqual(self.stop("exporter"), 0)


if __name__ == "__main__":
    run_stories(__doc__)
