#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The agent's DaemonSet and the aggregator's Deployment under the real controller manager and scheduler.

The test plays the kubelets, and no aggregator runs.

usage: rollout_test.py BED [unittest options]
"""

import json
import os
import shutil
import sys
import unittest
import uuid
from collections import Counter
from pathlib import Path

from cluster import Api, ClusterTest
from daemons import DaemonsTest
from overlays import DAEMONSET

# Not the default namespace, because the admission policy must work in any.
NAMESPACE = "infra-virt-scout"
PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"
AGENT, AGGREGATOR = "virt-scout-agent", "virt-scout-aggregator"
RUNNING = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
REJECTED = {"phase": "Failed", "reason": "Evicted", "message": "Pod was rejected: The node had condition: [DiskPressure]. ",
            "conditions": []}


def name_of(pod):
    return pod["metadata"]["name"]


class RolloutTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        DaemonsTest.setUpClass.__func__(cls)
        cls.addClassCleanup(cls.end)
        cls.children = []
        bed = cls.child([cls.bed_program, "up", "--folder", cls.state, "--start-limit", "4m"])
        cls.kubeconfig = Path(json.loads(bed.wait(lambda line: line.startswith("{"), seconds=300))["kubeconfig"])
        cls.api = Api(cls.own_config(), cls.state)
        for name in ("n1", "n2"):
            cls.add_node(name)
        cls.kubectl("apply", "-k", DAEMONSET / "overlays/namespace")
        cls.until(cls.are_policies_in_force)

    @classmethod
    def are_policies_in_force(cls):
        """Tries the policy on nodes, which is stored after the agent's."""
        try:
            cls.kubectl(f"--as=system:serviceaccount:{NAMESPACE}:{AGGREGATOR}", "label", "nodes", "--all", "a=b",
                        "--dry-run=server")
        except AssertionError as error:
            return "may change only this node label" in str(error)
        return False

    @classmethod
    def add_node(cls, name, arch="amd64"):
        capacity = {"cpu": "8", "memory": "16Gi", "pods": "110", "ephemeral-storage": "10Gi"}
        labels = {"kubevirt.io/schedulable": "true", "kubernetes.io/hostname": name, "kubernetes.io/arch": arch}
        cls.api.make("/api/v1/nodes", {"metadata": {"name": name, "labels": labels},
                                       "status": {"capacity": capacity, "allocatable": capacity}})
        cls.api.merge(f"/api/v1/nodes/{name}", {"spec": {"taints": None}})

    def setUp(self):
        self.rejecting = set()
        self.rejections = Counter()
        self.run_until(lambda: self.running(AGENT).keys() >= {"n1", "n2"})

    def run_until(self, done, invariant=lambda: None):
        def step():
            self.pods = self.api.get(PODS)["items"]
            invariant()
            if done():
                return True
            for pod in self.pods:
                self.play_kubelet(pod)
            return False
        self.until(step, 180)

    def play_kubelet(self, pod):
        node = pod["spec"].get("nodeName")
        if "deletionTimestamp" in pod["metadata"]:
            self.api.call("DELETE", f"{PODS}/{name_of(pod)}?gracePeriodSeconds=0")
        elif node and pod["status"]["phase"] == "Pending":
            rejected = node in self.rejecting and name_of(pod).startswith(AGENT)
            self.rejections[node] += rejected
            self.set_status(name_of(pod), REJECTED if rejected else RUNNING)

    def set_status(self, name, status):
        code, response = self.api.call("PATCH", f"{PODS}/{name}/status", {"status": status}, "application/merge-patch+json")
        self.assertIn(code, (200, 404), response)

    def in_phase(self, app, phase):
        return [pod for pod in self.pods if name_of(pod).startswith(app) and pod["status"]["phase"] == phase
                and "deletionTimestamp" not in pod["metadata"]]

    def running(self, app):
        return {pod["spec"]["nodeName"]: name_of(pod) for pod in self.in_phase(app, "Running")}

    def expect_no_pile(self):
        # The API server's cache may be one failure behind.
        self.assertLessEqual(len(self.in_phase(AGENT, "Failed")), 2)

    def is_held_back(self):
        return any("virt-scout-agent-backoff" in json.dumps(pod["status"]) for pod in self.in_phase(AGENT, "Pending"))

    def restart(self, workload):
        """`kubectl rollout restart` refuses to run twice in a second."""
        patch = {"spec": {"template": {"metadata": {"annotations": {"rollout": str(uuid.uuid4())}}}}}
        self.kubectl("patch", "-n", NAMESPACE, workload, "-p", json.dumps(patch))

    def test_a_rejected_agent_is_retried_with_a_backoff_and_other_nodes_get_theirs(self):
        self.rejecting = {"n1"}
        self.set_status(self.running(AGENT)["n1"], REJECTED)
        self.run_until(lambda: self.rejections["n1"] >= 4 and self.is_held_back(), self.expect_no_pile)

        self.add_node("n3")
        self.run_until(lambda: "n3" in self.running(AGENT), self.expect_no_pile)
        self.api.call("DELETE", "/api/v1/nodes/n3")
        self.kubectl("delete", "pods", "-n", NAMESPACE, "--field-selector", "spec.nodeName=n3", "--force")

        self.rejecting = set()
        self.run_until(lambda: "n1" in self.running(AGENT) and not self.in_phase(AGENT, "Failed"), self.expect_no_pile)

    def test_a_node_whose_architecture_has_no_image_gets_no_pod(self):
        # The controller learns of nodes in order, so it has seen the first once the second has a pod.
        for name, arch in (("mainframe", "s390x"), ("arm", "arm64")):
            self.add_node(name, arch)
            self.addCleanup(self.kubectl, "delete", "pods", "-n", NAMESPACE, f"--field-selector=spec.nodeName={name}", "--force")
            self.addCleanup(self.api.call, "DELETE", f"/api/v1/nodes/{name}")
        self.run_until(lambda: "arm" in self.running(AGENT))

        for name in ("n1", "n2", "arm"):
            self.kubectl("cordon", name)
            self.addCleanup(self.kubectl, "uncordon", name)
        self.restart(f"deployment/{AGGREGATOR}")
        self.run_until(lambda: "1 node(s) didn't match Pod's node affinity" in json.dumps(self.in_phase(AGGREGATOR, "Pending")))
        self.assertNotIn("mainframe", json.dumps(self.pods))
        self.kubectl("rollout", "undo", "-n", NAMESPACE, f"deployment/{AGGREGATOR}")

    def test_each_node_keeps_an_agent_during_a_rollout_that_a_kubelet_holds_up(self):
        def expect_agents():
            self.assertLessEqual({"n1", "n2"}, self.running(AGENT).keys())
            self.expect_no_pile()

        old = self.running(AGENT)
        self.rejecting = {"n2"}
        self.restart(f"daemonset/{AGENT}")
        self.run_until(lambda: self.rejections["n2"] >= 3, expect_agents)
        self.assertEqual(self.running(AGENT)["n2"], old["n2"])
        self.rejecting = set()
        self.run_until(lambda: set(old.values()).isdisjoint(map(name_of, self.pods)), expect_agents)

    def test_the_aggregators_are_on_different_nodes_after_each_rollout(self):
        def are_new():
            running = set(map(name_of, self.in_phase(AGGREGATOR, "Running")))
            return len(running) == 2 and running.isdisjoint(old)

        old = set()
        self.run_until(are_new)
        # The scheduler breaks ties at random.
        for _ in range(6):
            old = set(map(name_of, self.pods))
            self.restart(f"deployment/{AGGREGATOR}")
            self.run_until(are_new)
            self.assertEqual(len(self.running(AGGREGATOR)), 2)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    RolloutTest.bed_program = Path(os.environ.get("SCOUT_BED") or sys.argv[1])
    del sys.argv[1]
    if shutil.which("kubectl") is None or not RolloutTest.bed_program.is_file():
        unittest.skip("no cluster: this needs kubectl and the test bed")(unittest.TestCase)
    unittest.main(verbosity=2)
