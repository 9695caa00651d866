# SPDX-License-Identifier: Apache-2.0
"""The states of KubeVirt, CDI and virt-scout in `check`."""

import unittest

from cluster_builder import DAY, ago, end_pod, set_condition, set_containers
from node_health_test import HOUR, HealthTest

API_WEBHOOK = "virtualmachineinstances-create-validator.kubevirt.io"


def crash(pod):
    set_condition(pod, "Ready", False, 20, reason="ContainersNotReady")
    set_containers(pod, {"waiting": {"reason": "CrashLoopBackOff"}})
    pod["status"]["containerStatuses"][0]["restartCount"] = 9


class ComponentTest(HealthTest):
    def pod(self, name):
        return self.cluster.get("Pod", name)

    def add_pod(self, name, labels, namespace="kubevirt", node="n2", age=DAY):
        spec = {"containers": [{"name": "main", "image": name}]}
        pod = self.cluster.add("v1", "Pod", name, namespace, age, spec=spec, status={})
        pod["metadata"]["labels"] = labels
        self.cluster.run(pod, node, age)
        return pod

    def test_a_healthy_cluster(self):
        end_pod(self.add_pod("virt-api-evicted", {"kubevirt.io": "virt-api"}), HOUR, "Error", 137)
        crash(self.add_pod("impostor", {"kubevirt.io": "virt-api"}, "prod"))
        self.add_pod("cdi-deployment", {"cdi.kubevirt.io": "cdi-deployment"}, "cdi")
        self.whole = True
        self.expect(exit_code=0)

    def test_a_crashing_handler_is_an_error_where_it_has_vms(self):
        crash(self.pod("virt-handler-n1"))
        crash(self.pod("virt-handler-n3"))
        self.expect(("kubevirt-unhealthy", "node/n1"), ("kubevirt-degraded", "node/n3"), exit_code=1)

    def test_a_handler_that_is_ready_between_two_crashes(self):
        status = self.pod("virt-handler-n1")["status"]["containerStatuses"][0]
        for age, expected in ((DAY, []), (60, [("kubevirt-unhealthy", "node/n1")])):
            status |= {"restartCount": 7, "lastState": {"terminated": {"reason": "OOMKilled", "finishedAt": ago(age)}}}
            self.expect(*expected)

    def test_a_handler_has_time_to_become_ready(self):
        for age, expected in ((60, []), (HOUR, [("kubevirt-unhealthy", "node/n1")])):
            set_condition(self.pod("virt-handler-n1"), "Ready", False, age)
            self.expect(*expected)

    def test_a_missing_handler(self):
        self.remove("Pod", "virt-handler-n1")
        self.expect(("kubevirt-unhealthy", "node/n1"), exit_code=1)

    def test_a_node_that_is_not_meant_for_vms_needs_no_handler(self):
        self.remove("Pod", "virt-handler-n3")
        del self.node("n3")["metadata"]["labels"]["kubevirt.io/schedulable"]
        self.node("n3")["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(DAY)
        self.expect()

    def test_a_dump_without_kubevirts_pods_shows_nothing_missing(self):
        pods = [o for o in self.cluster.objects if o["kind"] == "Pod" and o["metadata"]["namespace"] == "kubevirt"]
        self.cluster.objects = [o for o in self.cluster.objects if o not in pods]
        for self.whole in (False, True):
            self.expect(exit_code=0)

    def test_only_whole_lists_show_that_a_deployment_has_no_pod(self):
        self.remove("Pod", "virt-api")
        self.remove("Pod", "virt-operator")
        self.expect(exit_code=0)
        self.whole = True
        self.expect(("kubevirt-unhealthy", "component/virt-api"), ("kubevirt-degraded", "component/virt-operator"))

    def test_a_failing_controller_explains_vms_that_do_not_start(self):
        self.cluster.vm("new", None, age=HOUR)
        crash(self.pod("virt-controller"))
        self.expect(("kubevirt-unhealthy", "component/virt-controller"), exit_code=1)
        (row,) = self.stuck(("prod/new", None, "not-starting", "virt-controller-crashing"))
        self.assertEqual(row["commands"], ["kubectl logs virt-controller -n kubevirt -c virt-controller --previous"])

    def test_one_failing_replica_of_two_is_a_warning(self):
        crash(self.add_pod("virt-api-2", {"kubevirt.io": "virt-api"}))
        self.expect(("kubevirt-degraded", "component/virt-api"), exit_code=0)

    def test_a_replica_on_a_lost_node_is_not_reported_again(self):
        self.add_pod("virt-api-2", {"kubevirt.io": "virt-api"}, node="n1")
        self.lose("n1", HOUR)
        set_condition(self.cluster.kubevirt, "Progressing", True, HOUR, reason="DeploymentInProgress")
        self.expect(("node-lost", "node/n1"))

    def test_cdi(self):
        crash(self.add_pod("cdi-apiserver", {"cdi.kubevirt.io": "cdi-apiserver"}, "cdi"))
        self.expect(("kubevirt-degraded", "component/cdi-apiserver"))

    def test_the_status_of_the_kubevirt_object(self):
        kubevirt = self.cluster.kubevirt
        good = dict(kubevirt["status"])
        cases = [("Available", False, "kubevirt-unhealthy"), ("Degraded", True, "kubevirt-degraded")]
        for kind, status, code in [*cases, ("Invented", True, "kubevirt-degraded")]:
            with self.subTest(kind):
                kubevirt["status"] = dict(good)
                set_condition(kubevirt, kind, status, 30)
                self.expect()
                set_condition(kubevirt, kind, status, HOUR)
                self.expect((code, "component/kubevirt"))
        kubevirt["status"] = good | {"phase": "Invented"}
        self.expect(("kubevirt-unhealthy", "component/kubevirt"))

    def test_an_update_is_a_problem_when_it_creates_no_more_pods(self):
        self.cluster.kubevirt["status"]["targetKubeVirtVersion"] = "v1.9.0"
        set_condition(self.cluster.kubevirt, "Progressing", True, HOUR, reason="UpdateInProgress")
        self.expect(("kubevirt-degraded", "component/kubevirt"))
        self.pod("virt-handler-n2")["metadata"]["creationTimestamp"] = ago(200)
        self.expect()

    def fail_webhook(self, name, service, first, last):
        message = f'failed calling webhook "{name}": Post "https://{service}.svc:443/validate": connection refused'
        vm = self.cluster.get("VirtualMachine", "web")
        self.cluster.event(vm, "FailedCreate", message, first, count=5, last=last)

    def test_a_webhook_that_failed_briefly_or_long_ago(self):
        self.fail_webhook(API_WEBHOOK, "virt-api.kubevirt", 40, 30)
        self.fail_webhook("policy.example.com", "policy.guard", DAY, HOUR)
        self.expect(exit_code=0)

    def test_webhooks_that_keep_failing(self):
        self.fail_webhook(API_WEBHOOK, "virt-api.kubevirt", HOUR, 30)
        self.fail_webhook("policy.example.com", "policy.guard", HOUR, 30)
        other = ("kubevirt-degraded", "component/policy.example.com")
        self.expect(("kubevirt-unhealthy", f"component/{API_WEBHOOK}"), other, exit_code=1)
        crash(self.pod("virt-api"))
        self.expect(("kubevirt-unhealthy", "component/virt-api"), other)

    def test_virt_scout_whose_pods_do_not_start(self):
        pod = self.add_pod("aggregator", {"app.kubernetes.io/name": "virt-scout-aggregator"}, "virt-scout")
        self.expect(exit_code=0)
        pod["status"] = {"phase": "Pending"}
        set_containers(pod, {"waiting": {"reason": "ImagePullBackOff"}})
        self.expect(("scout-down", "component/virt-scout-aggregator"), exit_code=1)
        self.assertIn("scoutctl doctor", self.scoutctl("check", *self.source()).stdout)

    def test_virt_scout_is_not_down_while_only_its_listener_crashes(self):
        pod = self.add_pod("agent", {"app.kubernetes.io/name": "virt-scout-agent"}, "virt-scout")
        pod["spec"]["containers"] = [{"name": name, "image": "virt-scout"} for name in ("agent", "listener")]
        crash(pod)
        self.expect(("scout-down", "component/virt-scout-agent"), exit_code=1)
        pod["status"]["containerStatuses"][0] = {"name": "agent", "state": {"running": {}}}
        self.expect(exit_code=0)

    def test_virt_scout_without_any_pod(self):
        self.cluster.config["status"] = {}
        self.expect()
        self.whole = True
        self.expect(("scout-down", "component/virt-scout-aggregator"), exit_code=1)


if __name__ == "__main__":
    unittest.main()
