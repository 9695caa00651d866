# SPDX-License-Identifier: Apache-2.0
"""scoutctl with nothing but a kubeconfig, on a real API server: first without the query API, then with it.

usage: kubeconfig_only_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED, if given, is the bed
"""

import json
import os
import subprocess

from cluster import ClusterTest, Lines, vmis
from daemons import CAN, CANNOT, ERROR, UNKNOWN
from stories import run_stories

QUERY_API = "/apis/query.virt-scout.io/v1alpha1"


class KubeconfigOnlyTest(ClusterTest):
    """The labels make the VM look like its node. Its guest really has TSX, which only n1 has."""

    nodes = ("n1", "n2")
    hosts = dict.fromkeys(nodes, "intel-skylake.xml")
    agents = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.environment = {**os.environ, "KUBECONFIG": str(cls.kubeconfig), "HOME": str(cls.state)}
        tsx = (
            "cpu-feature.node.kubevirt.io/hle",
            "cpu-feature.node.kubevirt.io/rtm",
            "cpu-model.node.kubevirt.io/Skylake-Server-IBRS",
            "cpu-model-migration.node.kubevirt.io/Skylake-Server-IBRS",
        )
        cls.api.merge("/api/v1/nodes/n1", {"metadata": {"labels": dict.fromkeys(tsx, "true")}})
        cls.api.merge(
            "/apis/kubevirt.io/v1/namespaces/kubevirt/kubevirts/kubevirt/status",
            {"status": {"phase": "Deployed", "observedKubeVirtVersion": "v1.9.0"}},
        )
        cls.kubectl("create", "namespace", "shop")
        cls.kubectl("create", "serviceaccount", "-n", "shop", "default")
        cls.create_vm("web")
        cls.until(lambda: cls.api.get(vmis("shop", "web"))["status"].get("activePods"))

    @classmethod
    def create_vm(cls, name):
        cls.api.make(
            vmis("shop"),
            {
                "apiVersion": "kubevirt.io/v1",
                "kind": "VirtualMachineInstance",
                "metadata": {"name": name},
                "spec": {"domain": {"devices": {}, "cpu": {"model": "host-model"}, "memory": {"guest": "64Mi"}}},
                "status": {
                    "phase": "Running",
                    "nodeName": "n1",
                    "conditions": [{"type": "LiveMigratable", "status": "True"}],
                },
            },
        )

    def scoutctl(self, *words, code=None):
        done = subprocess.run(
            [self.bin / "scoutctl", *words],
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        if code is not None:
            self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        return done

    def test_1_the_objects_answer_alone(self):
        done = self.scoutctl("where", "vm/web", "-n", "shop", code=CAN)
        self.assertRegex(done.stderr, r"\Ascoutctl: source: cluster objects \([^;]*\)\n\Z")
        self.assertIn("KubeVirt version: v1.9.0", self.scoutctl("version", code=CAN).stdout)
        self.assertEqual(self.scoutctl("__complete", "", "protection", "-n", "shop").stdout, "web\n")
        self.assertIn("needs to list nodes cluster-wide", self.scoutctl("nodes", "--as", "eve", code=ERROR).stderr)

    def test_2_a_watch_reports_vmis(self):
        watch = Lines(
            subprocess.Popen(
                [self.bin / "scoutctl", "guests", "--watch", "-o", "json"],
                env=self.environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                text=True,
            )
        )
        self.addCleanup(watch.process.stdout.close)
        self.addCleanup(watch.process.wait)
        self.addCleanup(watch.process.terminate)
        self.assertEqual(json.loads(watch.wait(lambda line: "shop/web" in line))["event"], "added")
        self.create_vm("db")
        watch.wait(lambda line: "shop/db" in line and '"added"' in line)
        self.api.call("DELETE", vmis("shop", "db"))
        watch.wait(lambda line: "shop/db" in line and '"removed"' in line)

    def test_3_the_aggregator_adds_the_running_cpu(self):
        self.serve_queries(int(self.address_of("first", "https").rsplit(":", 1)[1]))
        self.start_agent("n1")
        self.until(lambda: self.api.call("GET", f"{QUERY_API}/nodes")[0] == 200)
        self.until(lambda: "Skylake-Server-IBRS" in self.scoutctl("guests", "-o", "json").stdout)

        done = self.scoutctl("where", "web", "-n", "shop", "-o", "json", code=CANNOT)
        self.assertIn("source: cluster objects and the aggregator", done.stderr)
        (n2,) = json.loads(done.stdout)["nodes"]
        self.assertEqual((n2["stock"], n2["truth"]), ("can", "cannot"))
        self.assertNotIn("is assumed", done.stdout)
        self.scoutctl("where", "web", "-n", "shop", "--live", code=CAN)

    def test_4_a_user_of_one_namespace_gets_the_aggregator(self):
        self.api.make(
            "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/roles",
            {
                "apiVersion": "rbac.authorization.k8s.io/v1",
                "kind": "Role",
                "metadata": {"name": "viewer"},
                "rules": [
                    {"apiGroups": ["kubevirt.io", "query.virt-scout.io"], "resources": ["*"], "verbs": ["get", "list"]}
                ],
            },
        )
        self.kubectl("create", "rolebinding", "-n", "shop", "viewer", "--role=viewer", "--group=shop")
        viewer = ("-n", "shop", "--as", "eve", "--as-group", "shop")
        self.until(lambda: "web" in self.scoutctl("guests", *viewer).stdout)
        self.assertIn("source: the aggregator", self.scoutctl("where", "web", *viewer, code=UNKNOWN).stderr)


if __name__ == "__main__":
    run_stories(__doc__)
