#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs `scoutctl ui` against a real API server.

usage: ui_test.py BIN LAUNCHERS BED [unittest options]
"""

import http.client
import json
import re
import subprocess
from urllib.parse import urlsplit

from cluster import SPACE, ClusterTest
from stories import run_stories

NODE_LISTS = re.compile(r'^apiserver_request_total\{.*resource="nodes".*verb="(?:LIST|WATCH)".*\} (\d+)$', re.MULTILINE)


class UiTest(ClusterTest):
    """No daemon and no KubeVirt runs."""

    @classmethod
    def setUpClass(cls):
        super(ClusterTest, cls).setUpClass()
        cls.addClassCleanup(cls.end)
        cls.children = []
        cls.start_bed()
        cls.apply_definitions()

    def page(self):
        """Asks as an open page does, which never forces an evaluation."""
        connection = http.client.HTTPConnection(self.url.netloc, timeout=120)
        self.addCleanup(connection.close)
        connection.request("GET", f"/data?{self.url.query}", headers={"If-None-Match": '"0"'})
        response = connection.getresponse()
        body = response.read()
        self.assertEqual(response.status, 200, body)
        return json.loads(body)

    def reader(self):
        """The kubeconfig of a user who may list LimitRanges but not watch them, as with the role of 0.8.0."""
        served = {name.partition(".")[0] for name in self.kubectl("api-resources", "-o", "name").split()}
        rules = [
            {"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]},
            {"apiGroups": ["*"], "resources": sorted(served - {"limitranges"}), "verbs": ["watch"]},
        ]
        self.api.make("/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "ui"}, "rules": rules})
        self.kubectl("create", "clusterrolebinding", "ui", "--clusterrole=ui", f"--serviceaccount={SPACE}:ui")
        self.kubectl("create", "namespace", SPACE)
        self.kubectl("create", "serviceaccount", "ui", "-n", SPACE)
        return self.kubeconfig_of("ui", "ui")

    def node_requests(self):
        """The lists and watches of nodes that have ended."""
        return sum(map(int, NODE_LISTS.findall(self.kubectl("get", "--raw", "/metrics"))))

    def test_the_page_follows_the_cluster_without_listing_again(self):
        for name in ("ui-1", "ui-2"):
            self.api.make("/api/v1/nodes", {"metadata": {"name": name, "labels": {"kubevirt.io/schedulable": "true"}}})
        command = [self.bin / "scoutctl", "ui", "--live", "--kubeconfig", self.reader()]
        ui = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(ui.terminate)
        self.url = urlsplit(ui.stdout.readline().strip())
        self.assertLessEqual({"ui-1", "ui-2"}, {node["name"] for node in self.page()["nodes"]})
        before = self.node_requests()

        vmi = {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance", "metadata": {"name": "web"}}
        vmi |= {"spec": {"domain": {"devices": {}}}, "status": {"phase": "Running", "nodeName": "ui-2"}}
        move = {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration"}
        move |= {"metadata": {"name": "move"}, "spec": {"vmiName": "web"}}
        self.api.make("/apis/kubevirt.io/v1/namespaces/default/virtualmachineinstances", vmi)
        self.api.make("/apis/kubevirt.io/v1/namespaces/default/virtualmachineinstancemigrations", move)
        self.until(lambda: [each["vmi"] for each in self.page()["activity"]["migrations"]] == ["default/web"])
        self.kubectl("delete", "node", "ui-1", "--wait=false")
        self.kubectl("cordon", "ui-2")
        self.until(lambda: ("ui-2", 1) in [(row["node"], row["vmsLeft"]) for row in self.page()["activity"]["drains"]])
        self.assertNotIn("ui-1", [node["name"] for node in self.page()["nodes"]])
        self.assertEqual(self.node_requests(), before)


if __name__ == "__main__":
    run_stories(__doc__)
