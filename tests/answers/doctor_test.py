# SPDX-License-Identifier: Apache-2.0
"""`scoutctl doctor` on dumps of an installation from daemonset/, with one thing broken at a time."""

import base64
import copy
import functools
import itertools
import json
import operator
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

import yaml
from api_server import ApiServer
from cluster_builder import Cluster, ago, name_of, set_condition
from contract import violations
from harness import AnswerTest

ROOT = Path(__file__).resolve().parents[2]
AGENT, AGGREGATOR = "virt-scout-agent", "virt-scout-aggregator"
API = "v1alpha1.query.virt-scout.io"
NODES = ["n1", "n2", "n3"]
WEBHOOK_KINDS = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")
# The kinds that a complete dump lists, even where the cluster has no such objects.
KINDS = (*WEBHOOK_KINDS, "APIService", "ConfigMap", "CustomResourceDefinition", "DaemonSet", "Deployment", "KubeVirt",
         "Lease", "Node", "Plugin", "Pod", "ScoutConfig", "Service", "ValidatingAdmissionPolicy",
         "ValidatingAdmissionPolicyBinding", "VirtualMachineInstance")
MEMORY, DISKS = ["allocatableMemory.available", "memory.available"], ["imagefs.available", "nodefs.available"]
SIGNALS = [{"signal": each, "available": 50 << 30, "capacity": 100 << 30, "hardThreshold": 100 << 20}
           for each in MEMORY + DISKS]
DEFAULT_KUBELET = {"hardThresholds": MEMORY + DISKS, "hardOnlyThresholds": MEMORY + DISKS + ["nodefs.inodesFree"],
                   "signals": SIGNALS}
TUNED_KUBELET = {"evictionMaxPodGraceSeconds": 300, "softThresholds": MEMORY + DISKS, "shutdownGraceSeconds": 300,
                 "hardThresholds": MEMORY + DISKS, "hardOnlyThresholds": ["nodefs.inodesFree"]}
LISTENING = {"state": "listening", "launchers": [{"state": "connected", "count": 100}]}


def pem(body):
    return f"-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----\n"


def bundle(*bodies):
    return base64.b64encode("".join(map(pem, bodies)).encode()).decode()


@functools.cache
def rendered(folder):
    text = subprocess.check_output(["kubectl", "kustomize", ROOT / "daemonset" / folder], text=True, timeout=120)
    objects = list(yaml.load_all(text, yaml.CSafeLoader))
    # kustomize gives these cluster-scoped kinds a namespace, which the API server drops.
    for each in objects:
        if each["kind"].startswith("ValidatingAdmissionPolicy"):
            each["metadata"].pop("namespace", None)
    return objects


class Installed(Cluster):
    """A healthy installation that protects its one VM, as the controllers and the leader leave it."""

    def __init__(self, folder="base", query_api="query-api"):
        super().__init__("v1.9.0", evictionStrategy="LiveMigrate")
        self.nodes(*NODES)
        self.control_plane()
        for node in NODES:
            handler = self.get("Pod", f"virt-handler-{node}")["spec"]
            handler["containers"][0]["resources"] = {"requests": {"memory": "325Mi", "ephemeral-storage": "200Mi"}}
            handler["tolerations"] = [{"operator": "Exists", "effect": "NoExecute"}]
        self.vmi = self.vm("web", "n1")
        self.add_hook(self.vmi)
        self.objects += copy.deepcopy(rendered(folder) + rendered(query_api))
        self.deployment, self.agents = self.get("Deployment", AGGREGATOR), self.get("DaemonSet", AGENT)
        self.deployment["status"], self.agents["status"] = {"readyReplicas": 2}, {"currentNumberScheduled": 3}
        for node in NODES:
            self.pod_of(self.agents, node)
        for node in NODES[:2]:
            self.pod_of(self.deployment, node)
        self.lead(self.deployment["metadata"]["namespace"])
        self.config = self.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, status={})
        self.config["spec"] = {"evacuation": {"mode": "act"}}
        self.config["metadata"]["generation"] = self.config["status"]["observedGeneration"] = 1
        set_condition(self.config, "InForce", True, 60, reason="Obeyed")
        set_condition(self.config, "Protecting", True, 60, reason="PreStopHook")
        self.reports = {node: {"node": node, "version": "0.7.0", "fresh": True, "kubeletConfigRead": True,
                               "kubelet": dict(TUNED_KUBELET), "listener": LISTENING} for node in NODES}
        self.status = self.add("query.virt-scout.io/v1alpha1", "AggregatorStatus", "status", None)
        self.status["status"] = {"version": "0.7.0", "hearsAgents": True, "agents": list(self.reports.values())}

    def pod_of(self, workload, node):
        template = copy.deepcopy(workload["spec"]["template"])
        pod = self.add("v1", "Pod", f"{name_of(workload)}-{node}", workload["metadata"]["namespace"])
        pod["metadata"]["labels"] = template["metadata"]["labels"]
        pod |= {"spec": template["spec"] | {"nodeName": node}, "status": {"phase": "Running"}}
        set_condition(pod, "Ready", True, 60)

    def lead(self, namespace):
        self.lease = self.add("coordination.k8s.io/v1", "Lease", AGGREGATOR, namespace)
        self.lease["spec"] = {"holderIdentity": f"{AGGREGATOR}-n1_00ff", "renewTime": ago(2)}
        self.add("v1", "ConfigMap", "virt-scout-ca", namespace, data={"ca.crt": pem("AAAA")})
        for crd in self.all("CustomResourceDefinition"):
            crd["status"] = {"conditions": [{"type": "Established", "status": "True"}]}
        for webhook in self.webhooks():
            webhook["clientConfig"]["caBundle"] = bundle("AAAA")
        self.api = self.get("APIService", API)
        self.api["spec"]["caBundle"] = bundle("AAAA")
        self.api["status"] = {"conditions": [{"type": "Available", "status": "True"}]}

    def all(self, *kinds):
        return [o for o in self.objects if o["kind"] in kinds]

    def webhooks(self):
        return [webhook for each in self.all(*WEBHOOK_KINDS) for webhook in each["webhooks"]]

    def remove(self, kind, name):
        self.objects.remove(self.get(kind, name))


def helm_values(command):
    words = shlex.split(command)
    lists = [value for flag, value in itertools.pairwise(words) if flag in ("--set", "--set-string")]
    return dict(each.split("=", 1) for values in lists for each in values.split(","))


def mark_nodes(cluster, labels=None, annotations=None, **info):
    for node in [o for o in cluster.objects if o["kind"] == "Node"]:
        node["status"]["nodeInfo"] |= info
        node["metadata"]["labels"] |= labels or {}
        node["metadata"]["annotations"] |= annotations or {}


@unittest.skipUnless(shutil.which("kubectl"), "no kubectl: it is not installed")
class DoctorCase(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Installed()

    def write(self, unread=()):
        objects = [o for o in self.cluster.objects if o["kind"] not in unread]
        empty = {"apiVersion": "v1", "items": []}
        return self.dump(objects + [empty | {"kind": f"{kind}List"} for kind in KINDS if kind not in unread])

    def expect(self, exit_code, *codes, unread=(), options=()):
        """Checks the codes of all findings that are not ok, and returns the first finding."""
        self.report = self.answer("doctor", "--from", self.write(unread), *options, exit_code=exit_code)
        self.assertEqual(violations("doctor", self.report), [])
        self.found = [each for each in self.report["findings"] if each["status"] != "ok"]
        self.assertEqual([each["code"] for each in self.found], list(codes), self.found)
        for each in self.found:
            self.assertTrue(each["fix"]["text"], each)
            self.assertIn(f"`{each['code']}`" if each["code"] != f"{each['check']}-unknown" else f"`{each['check']}`",
                          (ROOT / "docs/reference/json.md").read_text())
        return self.found[0] if self.found else None

    def table(self, *options):
        return self.scoutctl("doctor", "--from", self.write(), *options).stdout

    def apply_patch(self, command, target):
        """Runs a printed `kubectl patch` on an object of the dump."""
        words = shlex.split(command)
        local = ["kubectl", "patch", "--local", "-f", "-", "-o", "json", *words[words.index("--type") :]]
        target |= json.loads(subprocess.check_output(local, input=json.dumps(target), text=True, timeout=120))


class DoctorTest(DoctorCase):
    def test_a_healthy_installation_passes_every_check(self):
        self.expect(0)
        self.assertEqual(list(self.report.items())[:5], [
            ("schema", 1), ("status", "ok"), ("installed", True), ("installedNamespace", "virt-scout"),
            ("distribution", "other")])
        self.assertEqual(len(self.report["findings"]), 17)
        self.assertTrue(self.table().startswith("virt-scout is healthy.\n"))
        self.assertIn("ok agents-ok\n", self.table("-o", "wide"))

    def test_a_default_installation_has_only_warnings(self):
        self.cluster.remove("ScoutConfig", "default")
        self.cluster.kubevirt["spec"] = {}
        for report in self.cluster.reports.values():
            report["kubelet"] = DEFAULT_KUBELET
        off = self.expect(0, "evacuation-off", "cluster-strategy-none", "kubelet-hard-thresholds",
                          "kubelet-no-shutdown-grace")
        echo, manifest, *rest = shlex.split(off["fix"]["commands"][0])
        self.assertEqual([echo, *rest], ["echo", "|", "kubectl", "create", "-f", "-"])
        self.assertEqual(json.loads(manifest)["metadata"], {"name": "default"})
        self.assertEqual(self.found[2]["nodes"], NODES)
        self.assertTrue(self.table().startswith("virt-scout is healthy, but VM protection is off: 4 warnings.\n"))

    def test_each_cause_of_missing_domain_events(self):
        def launchers(state, count=2):
            return {"state": "listening", "launchers": [{"state": state, "count": count}]}
        cases = [(None, "old-agent"), ({"state": "off"}, "old-agent"), ({"state": "no-listener"}, "listener-down"),
                 ({"state": "no-libvirt"}, "no-libvirt"), ({"state": "a-later-state"}, "unread"),
                 *((launchers(state), state) for state in ("refused", "permission-denied", "hanging")),
                 *((launchers(state), "unread") for state in ("throttled", "invalid"))]
        for self.cluster.reports["n2"]["listener"], code in cases:
            self.assertEqual(self.expect(0, f"events-{code}")["nodes"], ["n2"])
        for self.cluster.reports["n2"]["listener"] in (launchers("connected"), launchers("connecting"), launchers("hanging", 0)):
            self.expect(0)

    def test_a_running_vm_needs_a_connected_socket(self):
        self.cluster.reports["n2"]["listener"] = {"state": "listening"}
        for self.cluster.reports["n1"]["listener"] in (
                {"state": "listening"}, {"state": "pods-unreadable"},
                {"state": "listening", "launchers": [{"state": "connecting", "count": 1}]}):
            self.assertEqual(self.expect(0, "events-no-socket")["nodes"], ["n1"])
        self.cluster.reports["n1"]["listener"]["launchers"][0]["state"] = "connected"
        self.expect(0)

    def test_a_crashed_listener_does_not_make_the_agent_unready(self):
        pod = self.cluster.get("Pod", f"{AGENT}-n2")
        set_condition(pod, "Ready", False, 60)
        agent, _ = pod["status"]["containerStatuses"] = [
            {"name": "agent", "ready": True},
            {"name": "listener", "ready": False, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]
        self.assertEqual(self.expect(0, "events-listener-down")["details"], ["n2: CrashLoopBackOff"])
        agent["ready"] = False
        self.expect(1, "agent-not-ready")

    def test_other_fixes_leave_the_listener_off_unless_the_chart_is_too_old_for_the_value(self):
        self.cluster = Installed("overlays/no-listener")
        self.cluster.remove("Service", AGGREGATOR)
        fix = self.expect(1, "service-missing", "events-off")["fix"]
        self.assertEqual(helm_values(*fix["commands"])["listener.enabled"], "false")
        self.cluster.agents["spec"]["template"]["spec"]["containers"][0]["args"].remove("--events-socket=")
        fix = self.expect(1, "service-missing", "events-old-agent")["fix"]
        self.assertNotIn("listener.enabled", helm_values(*fix["commands"]))

    def test_nothing_installed_is_one_finding(self):
        self.cluster = Cluster()
        self.cluster.node("n1")
        mark_nodes(self.cluster, kubeletVersion="v1.33.1+k3s1")
        (command,) = self.expect(1, "not-installed")["fix"]["commands"]
        self.assertRegex(command, r"^helm install virt-scout virt-scout-[\d.]+\.tgz -n kube-system ")
        self.assertEqual(helm_values(command), {"distribution": "k3s", "evacuation.mode": "act"})
        self.assertEqual((self.report["installed"], len(self.report["findings"])), (False, 1))

    def test_a_deleted_namespace_leaves_objects_behind(self):
        cluster = self.cluster
        cluster.objects = [o for o in cluster.objects if o["metadata"].get("namespace") != "virt-scout"]
        cluster.add("plugin.kubevirt.io/v1alpha1", "Plugin", "virt-scout", None,
                    spec={"nodeHooks": [{"socket": "/var/run/kubevirt/plugins/virt-scout.sock"}]})
        callers = cluster.all(*WEBHOOK_KINDS, "APIService")
        finding = self.expect(1, "leftovers")
        self.assertCountEqual(finding["objects"], [f"{o['kind']}/{name_of(o)}" for o in callers] + ["Plugin/virt-scout"])
        self.assertEqual((finding["fix"]["commands"], self.report["installed"]), (["scoutctl cleanup -n virt-scout"], False))
        cluster.objects = [o for o in cluster.objects if o not in callers]
        self.assertEqual(self.expect(1, "leftovers")["objects"], ["Plugin/virt-scout"])
        self.expect(1, "not-installed", options=("-n", "other"))
        self.expect(3, "installation-unknown", unread=["Deployment"])

    def test_the_exporter_with_and_without_the_agents(self):
        self.cluster.objects += copy.deepcopy(rendered("exporter"))
        exporter = self.cluster.get("Deployment", "virt-scout-exporter")
        self.expect(1, "exporter-down")
        exporter["status"] = {"readyReplicas": 1}
        self.expect(0)
        self.cluster = Cluster()
        self.cluster.node("n1")
        self.cluster.objects.append(exporter)
        self.assertEqual(self.expect(0, "exporter-only")["fix"]["commands"], [])
        self.assertIs(self.report["installed"], False)
        self.expect(1, "not-installed", options=("-n", "other"))
        exporter["status"] = {}
        self.expect(1, "exporter-down")

    def test_a_dump_without_workloads_does_not_show_whether_it_is_installed(self):
        self.cluster = Cluster()
        self.expect(3, "installation-unknown", unread=["Deployment", "DaemonSet"])
        self.assertIsNone(self.report["installed"])

    def test_an_unread_kind_is_unknown(self):
        for kind in sorted({*KINDS, "AggregatorStatus"} - {"Lease", "Plugin"}):
            with self.subTest(kind):
                report = self.answer("doctor", "--from", self.write([kind]), exit_code=3)
                self.assertEqual({each["status"] for each in report["findings"]}, {"ok", "unknown"})
        self.expect(3, "leader-unknown", "kubelets-unknown", "events-unknown", unread=["Lease", "AggregatorStatus"])

    def test_an_unreadable_file_may_hold_what_is_missing(self):
        self.cluster.remove("Service", AGGREGATOR)
        (self.folder / "cut.json").write_text('{"apiVersion": "v1", "items": [')
        report = self.answer("doctor", "--from", self.write(), "--from", "cut.json", exit_code=3)
        self.assertIn("cut.json", report["findings"][0]["message"])

    def test_a_dump_of_launcher_pods_only_does_not_show_missing_agents(self):
        self.cluster.objects = [o for o in self.cluster.objects if o["kind"] != "Pod" or "scout" not in name_of(o)]
        self.expect(3, "agents-unknown")

    def test_each_missing_object_is_reported(self):
        codes = {"CustomResourceDefinition": "crd-missing", "Service": "service-missing", "ConfigMap": "ca-missing",
                 "Deployment": "aggregator-missing", "DaemonSet": "daemonset-missing",
                 "ValidatingAdmissionPolicy": "admission-policy-missing",
                 "ValidatingAdmissionPolicyBinding": "admission-policy-missing"}
        for gone in self.cluster.all(*codes):
            kind, name = gone["kind"], name_of(gone)
            with self.subTest(kind=kind, name=name):
                self.cluster = Installed()
                self.cluster.remove(kind, name)
                self.assertEqual(self.expect(1, codes[kind])["objects"], [f"{kind}/{name}"])

    def test_a_binding_that_only_warns_is_not_enforced(self):
        self.cluster.all("ValidatingAdmissionPolicyBinding")[0]["spec"]["validationActions"] = ["Warn"]
        self.expect(1, "admission-policy-missing")

    def test_only_the_prestop_webhook_is_required(self):
        for configuration in self.cluster.all(*WEBHOOK_KINDS):
            webhooks = configuration["webhooks"]
            for gone in webhooks:
                with self.subTest(gone["name"]):
                    configuration["webhooks"] = [each for each in webhooks if each is not gone]
                    vital = gone["name"].startswith("prestop")
                    self.expect(*((1, "prestop-webhook-missing") if vital else (0, "webhook-missing")))
            configuration["webhooks"] = webhooks

    def test_ca_bundles(self):
        client = self.cluster.webhooks()[0]["clientConfig"]
        client["caBundle"] = bundle("BBBB", "AAAA")
        self.expect(0)
        client["caBundle"] = bundle("BBBB")
        self.expect(1, "webhook-ca-stale")
        self.cluster.deployment["spec"]["template"]["spec"]["containers"][0]["args"].append("--tls-cert=/tls/tls.crt")
        self.expect(0)
        for each in self.cluster.webhooks():
            del each["clientConfig"]["caBundle"]
        del self.cluster.api["spec"]["caBundle"]
        self.assertEqual(len(self.expect(1, "webhook-ca-missing", "api-service-ca-missing")["objects"]), 4)

    def test_the_query_api(self):
        set_condition(self.cluster.api, "Available", False, 5, reason="FailedDiscoveryCheck", message="timeout")
        del self.cluster.status["status"]
        self.cluster.status["error"] = "HTTP 503"
        self.assertEqual(self.expect(1, "api-service-unavailable", "kubelets-unknown", "events-unknown")["details"],
                         ["FailedDiscoveryCheck: timeout"])
        self.assertIn("HTTP 503", self.found[1]["message"])
        self.cluster.remove("APIService", API)
        unknown = self.expect(3, "kubelets-unknown", "events-unknown", "api-service-missing")
        self.assertNotIn("queryApi.enabled", helm_values(*unknown["fix"]["commands"]))
        # Other fixes must not register it: a firewall may be the reason why it is absent.
        self.cluster.remove("Service", AGGREGATOR)
        findings = self.answer("doctor", "--from", self.write())["findings"]
        fix = next(each["fix"] for each in findings if each["code"] == "service-missing")
        self.assertEqual(helm_values(*fix["commands"])["queryApi.enabled"], "false")

    def test_replicas(self):
        for wanted, ready, exit_code, code in ((2, 1, 0, "aggregator-degraded"), (2, 0, 1, "aggregator-down"),
                                               (0, 0, 1, "aggregator-down"), (1, 1, 0, "aggregator-single")):
            self.cluster.deployment["spec"]["replicas"] = wanted
            self.cluster.deployment["status"]["readyReplicas"] = ready
            self.expect(exit_code, code)

    def test_the_lease_shows_the_leader_if_another_replica_answered(self):
        self.cluster.status["status"] |= {"hearsAgents": False, "agents": []}
        self.expect(3, "kubelets-unknown", "events-unknown")
        healthy = self.cluster.lease["spec"]
        for change in ({"holderIdentity": ""}, {"holderIdentity": "gone_00ff"}, {"renewTime": ago(3600)}):
            self.cluster.lease["spec"] = healthy | change
            self.expect(1, "no-leader", "kubelets-unknown", "events-unknown")

    def test_nodes_without_an_agent_are_grouped(self):
        for node in ("n2", "n3"):
            self.cluster.remove("Pod", f"{AGENT}-{node}")
        del self.cluster.node("control-plane")["metadata"]["labels"]["kubevirt.io/schedulable"]
        self.assertEqual(self.expect(1, "agent-missing")["nodes"], ["n2", "n3"])
        self.assertIn("  Nodes: n2, n3\n", self.table())
        for node in ("n2", "n3"):
            set_condition(self.cluster.get("Node", node), "Ready", "Unknown", 60)
        self.expect(0, "agent-node-down")

    def test_nodes_that_the_daemonset_excludes_are_reported_with_the_reason(self):
        for node in ("n2", "n3"):
            self.cluster.remove("Pod", f"{AGENT}-{node}")
            self.cluster.status["status"]["agents"].remove(self.cluster.reports[node])
        self.cluster.get("Node", "n2")["metadata"]["labels"]["kubernetes.io/arch"] = "s390x"
        self.cluster.get("Node", "n3")["metadata"]["labels"]["kubernetes.io/arch"] = "arm64"
        self.expect(1, "agent-missing", "kubelets-unknown", "agent-excluded")
        self.assertEqual([each["nodes"] for each in self.found], [["n3"], ["n3"], ["n2"]])

        template = self.cluster.agents["spec"]["template"]["spec"]
        template["nodeSelector"] = {"kubernetes.io/hostname": "n1"}
        architecture = self.expect(0, "agent-excluded", "agent-excluded")
        self.assertEqual((architecture["details"], self.found[1]["nodes"]), (["n2: s390x"], ["n3"]))
        self.assertIn("image.architectures", architecture["fix"]["text"])
        self.assertIn("agent.nodeSelector", self.found[1]["fix"]["text"])

        template["nodeSelector"] = {"pool": "none"}
        self.expect(1, "agent-excluded", "agent-excluded")

    def test_agents_that_do_not_run(self):
        pod = self.cluster.get("Pod", f"{AGENT}-n2")
        set_condition(pod, "Ready", False, 60)
        pod["status"]["containerStatuses"] = [{"name": "agent", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]
        self.assertEqual(self.expect(1, "agent-not-ready")["details"], ["n2: ImagePullBackOff"])
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [pod["spec"].pop("nodeName")]}]}
        required = pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        required["nodeSelectorTerms"] = [term]
        set_condition(pod, "PodScheduled", False, 60, message="Insufficient memory")
        self.assertEqual(self.expect(1, "agent-pending")["details"], ["n2: not scheduled: Insufficient memory"])

    def test_a_new_agent_that_cannot_start_beside_the_old_one(self):
        pod = copy.deepcopy(self.cluster.get("Pod", f"{AGENT}-n2"))
        pod["metadata"].update(name=f"{AGENT}-new", uid="new")
        set_condition(pod, "Ready", False, 60)
        pod["status"]["containerStatuses"] = [{"name": "agent", "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]
        self.cluster.objects.append(pod)
        self.assertEqual(self.expect(0, "agent-replacement-not-ready")["details"], ["n2: CrashLoopBackOff"])

    def fail_agents(self, node, count, **metadata):
        for number in range(count):
            pod = copy.deepcopy(self.cluster.get("Pod", f"{AGENT}-{node}"))
            pod["metadata"].update(name=f"{AGENT}-{node}-{number}", uid=f"{node}-{number}", **metadata)
            pod["status"] = {"phase": "Failed", "reason": "Evicted", "message": "The node had condition: [DiskPressure]. "}
            self.cluster.objects.append(pod)

    def test_a_rejected_agent_is_reported_with_the_kubelets_reason(self):
        self.fail_agents("n2", 1)
        self.expect(0)
        pod = self.cluster.get("Pod", f"{AGENT}-n2")
        set_condition(pod, "Ready", False, 60)
        self.expect(1, "agent-not-ready")
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [pod["spec"].pop("nodeName")]}]}
        pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"] = [term]
        self.assertEqual(self.expect(1, "agent-rejected")["details"], ["n2: The node had condition: [DiskPressure]."])
        self.cluster.objects.remove(pod)
        self.expect(1, "agent-rejected")

    def test_a_pile_of_failed_agents_is_an_error_beside_a_ready_one(self):
        self.fail_agents("n1", 2)
        self.fail_agents("n2", 3)
        self.fail_agents("n3", 3, deletionTimestamp=ago(1))
        found = self.expect(1, "agent-pods-failed")
        self.assertEqual(found["nodes"], ["n2"])
        self.assertEqual(found["fix"]["commands"], [
            f"kubectl -n virt-scout delete pods -l app.kubernetes.io/name={AGENT} --field-selector status.phase=Failed"])

    def test_an_installation_of_0_7_0_needs_no_backoff_policy(self):
        for kind in ("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"):
            self.cluster.remove(kind, f"{AGENT}-backoff")
        for node in NODES:
            del self.cluster.get("Pod", f"{AGENT}-{node}")["metadata"]["labels"]["virt-scout.io/backoff"]
        self.expect(0)

    def test_replicas_on_one_node_are_reported_if_another_would_take_one(self):
        self.cluster.get("Pod", f"{AGGREGATOR}-n2")["spec"]["nodeName"] = "n1"
        self.assertEqual(self.expect(0, "aggregator-one-node")["nodes"], ["n1"])
        template = self.cluster.deployment["spec"]["template"]["spec"]
        template["nodeSelector"] = {"role": "infra"}
        self.expect(0)
        labels = self.cluster.get("Node", "n3")["metadata"]["labels"]
        labels["role"] = "infra"
        self.expect(0, "aggregator-one-node")
        labels["kubernetes.io/arch"] = "s390x"
        self.expect(0, "agent-excluded")
        labels["kubernetes.io/arch"] = "amd64"
        del template["nodeSelector"]
        template["affinity"]["podAffinity"] = {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "zone"}]}
        self.expect(0)
        del template["affinity"]["podAffinity"]
        self.cluster.get("Node", "n2")["spec"]["unschedulable"] = True
        self.cluster.get("Node", "n3")["spec"]["taints"] = [{"key": "gpu", "effect": "NoSchedule"}]
        self.expect(0)

    def test_the_default_image_is_no_customization_under_either_name(self):
        self.cluster.remove("Service", AGGREGATOR)
        container = self.cluster.deployment["spec"]["template"]["spec"]["containers"][0]
        for image, custom in ((container["image"], False), ("virt-scout:0.7.0", False), ("r.example/virt-scout:1", True)):
            container["image"] = image
            values = helm_values(*self.expect(1, "service-missing")["fix"]["commands"])
            self.assertEqual("image.repository" in values, custom, image)

    def test_what_agents_report(self):
        report = self.cluster.reports["n2"]
        healthy = dict(report)
        for change, exit_code, codes in (
            ({"fresh": False}, 1, ["agent-silent", "kubelets-unknown"]),
            ({"version": "0.6.0"}, 0, ["agent-rollout"]),
            ({"version": "0.7.1"}, 0, ["agent-rollout"]),
            ({"version": "0.8.0"}, 0, ["agent-rollout"]),
            ({"version": "0.5.0"}, 1, ["agent-version"]),
            ({"version": "0.9.0"}, 1, ["agent-version"]),
            ({"version": "1.7.0"}, 1, ["agent-version"]),
            ({"version": "devel"}, 1, ["agent-version"]),
            ({"probeError": "no QEMU"}, 0, ["agent-cpu-unread"]),
            ({"guestsError": "no folder"}, 0, ["agent-vms-unread"]),
            ({"kubelet": None, "kubeletConfigRead": False, "kubeletError": "403"}, 3, ["kubelet-config-unread"]),
            ({"kubelet": {"hardThresholds": DISKS, "shutdownGraceSeconds": 300}}, 0, ["kubelet-no-memory-threshold"]),
            ({"kubelet": TUNED_KUBELET | {"evictionMaxPodGraceSeconds": 0}}, 0, ["kubelet-short-grace"]),
            ({"kubelet": TUNED_KUBELET | {"handlerStopsWithVms": True}}, 0, ["kubelet-stops-virt-handler"]),
            ({"kubelet": TUNED_KUBELET | {"shutdownGraceSeconds": 10}}, 0, ["kubelet-short-shutdown-grace"]),
        ):
            with self.subTest(change):
                report.clear()
                report |= healthy | change
                self.assertEqual(self.expect(exit_code, *codes)["nodes"], ["n2"])

    def test_without_the_status_query_objects_show_silent_and_old_agents(self):
        self.cluster.config["status"]["nodesWithoutAgent"] = ["n2"]
        self.cluster.get("Pod", f"{AGENT}-n3")["spec"]["containers"][0]["image"] = "virt-scout:0.5.0"
        self.expect(1, "agent-silent", "kubelets-unknown", "events-unknown", "agent-image", unread=["AggregatorStatus"])

    def test_the_scoutconfig(self):
        config = self.cluster.config
        config["spec"]["evacuation"]["patienceSeconds"] = 1
        self.assertIn("patienceSeconds", self.expect(1, "config-rejected")["details"][0])
        config["spec"]["evacuation"] = {"mode": "observe"}
        self.apply_patch(self.expect(0, "evacuation-off")["fix"]["commands"][0], config)
        self.expect(0)
        set_condition(config, "Protecting", False, 5, reason="NoAgent", message="no agent")
        self.expect(1, "not-protecting", "vm-no-mechanism")
        set_condition(config, "Protecting", True, 5, reason="PreStopHook")
        config["metadata"]["generation"] = 2
        self.expect(3, "config-unknown", "evacuation-unknown")
        config["metadata"]["name"] = "mine"
        self.expect(0, "config-ignored", "evacuation-off")

    def test_kubevirt_versions(self):
        for version, *expected in (("v1.6.0", 0), ("v1.5.2", 1, "kubevirt-too-old"), ("v1.30.0", 0, "kubevirt-too-new"),
                                   ("latest", 3, "kubevirt-unknown")):
            self.cluster.kubevirt["status"] |= {"observedKubeVirtVersion": version, "operatorVersion": version}
            self.expect(*expected)
        self.cluster.remove("KubeVirt", "kubevirt")
        self.expect(0, "kubevirt-missing")

    def test_a_launcher_without_the_hook_needs_a_migration_or_the_gate(self):
        del self.cluster.launcher(self.cluster.vmi)["spec"]["containers"][0]["lifecycle"]
        configuration = self.cluster.kubevirt["spec"]["configuration"]
        for gates in ([], ["Snapshot"]):
            self.cluster.kubevirt["spec"] = {"configuration": configuration | {
                "developerConfiguration": {"featureGates": gates} if gates else {}}}
            migrate, patch = self.expect(0, "vm-needs-hook")["fix"]["commands"]
            self.assertEqual(migrate, "scoutctl migrate prod/web")
            self.apply_patch(patch, self.cluster.kubevirt)
            self.assertEqual(self.cluster.kubevirt["spec"]["configuration"]["developerConfiguration"]["featureGates"],
                             [*gates, "Plugins"])
        self.expect(0, "plugin-missing", "vm-needs-hook")
        hooks = [{"socket": "/var/run/kubevirt/plugins/virt-scout.sock"}]
        self.cluster.add("plugin.kubevirt.io/v1alpha1", "Plugin", "virt-scout", None, spec={"nodeHooks": hooks})
        self.expect(0)
        self.cluster.kubevirt["status"]["observedKubeVirtVersion"] = "v1.8.4"
        self.assertEqual(len(self.expect(0, "vm-needs-hook")["fix"]["commands"]), 1)

    def test_eviction_strategies(self):
        self.cluster.kubevirt["spec"] = {}
        self.apply_patch(self.expect(0, "cluster-strategy-none")["fix"]["commands"][0], self.cluster.kubevirt)
        self.cluster.vmi["spec"]["evictionStrategy"] = "None"
        self.assertEqual(self.expect(0, "vm-strategy-none")["objects"], ["prod/web"])

    def test_hyperconverged_is_patched_instead_of_kubevirt(self):
        self.cluster.kubevirt["metadata"] |= {"name": "kubevirt-kubevirt-hyperconverged", "namespace": "openshift-cnv"}
        for pod in self.cluster.all("Pod"):
            if pod["metadata"]["namespace"] == "kubevirt":
                pod["metadata"]["namespace"] = "openshift-cnv"
        self.cluster.kubevirt["spec"] = {}
        del self.cluster.launcher(self.cluster.vmi)["spec"]["containers"][0]["lifecycle"]
        target = "-n openshift-cnv hyperconvergeds.v1beta1.hco.kubevirt.io kubevirt-hyperconverged"
        hook = self.expect(0, "vm-needs-hook", "cluster-strategy-none")
        self.assertIn(f"kubectl annotate {target} kubevirt.kubevirt.io/jsonpatch=", hook["fix"]["commands"][1])
        target = "hyperconvergeds.v1beta1.hco.kubevirt.io kubevirt-hyperconverged -n openshift-cnv"
        self.assertEqual(self.found[1]["fix"]["commands"], [
            f"""kubectl patch {target} --type merge -p '{{"spec":{{"evictionStrategy":"LiveMigrateIfPossible"}}}}'"""])

    def test_each_distribution_gets_its_overlay_and_kubelet_settings(self):
        for name, marks, folder, without_overlay, place in (
            ("kubeadm", {"annotations": {"kubeadm.alpha.kubernetes.io/cri-socket": "x"}}, "kubeadm", None, ()),
            ("k3s", {"kubeletVersion": "v1.33.1+k3s1"}, "k3s", "overlay-mismatch", ()),
            ("rke2", {"kubeletVersion": "v1.33.1+rke2r1"}, "rke2", "overlay-mismatch", ()),
            ("harvester", {"kubeletVersion": "v1.33.1+rke2r1", "osImage": "Harvester v1.6.0"}, "harvester",
             "overlay-mismatch", ()),
            ("talos", {"osImage": "Talos (v1.11.0)"}, "talos", "overlay-talos-dbus",
             ("machine", "kubelet", "extraConfig")),
            ("openshift", {"labels": {"node.openshift.io/os_id": "rhcos"}}, "openshift", "overlay-mismatch",
             ("spec", "kubeletConfig")),
            ("k0s", {"kubeletVersion": "v1.33.1+k0s"}, "k0s", "overlay-mismatch",
             ("spec", "workerProfiles", 0, "values")),
            ("gke", {"kubeletVersion": "v1.33.1-gke.1035000"}, "gke", None, ()),
        ):
            with self.subTest(name):
                self.cluster = Installed()
                mark_nodes(self.cluster, **marks)
                self.expect(int(name == "talos"), *filter(None, [without_overlay]))
                self.cluster = Installed(f"overlays/{folder}")
                mark_nodes(self.cluster, **marks)
                self.cluster.remove("Service", AGGREGATOR)
                self.cluster.reports["n1"]["kubelet"] = DEFAULT_KUBELET | {"shutdownGraceSeconds": 300}
                fix = self.expect(1, "service-missing", "kubelet-hard-thresholds")["fix"]
                self.assertEqual(helm_values(*fix["commands"]), {"distribution": name, "scoutConfig.create": "false"})
                self.assertEqual(self.report["distribution"], name)
                config = functools.reduce(operator.getitem, place, yaml.safe_load(self.found[1]["fix"]["config"]))
                self.assertEqual(sorted(config["evictionSoft"]), sorted(MEMORY + DISKS))

    def test_another_namespace_is_found_and_its_fix_keeps_it(self):
        self.cluster = Installed("overlays/namespace", "overlays/namespace/query-api")
        self.expect(0)
        self.expect(0, options=["-n", "infra-virt-scout"])
        wrong = self.expect(1, "wrong-namespace", options=["-n", "shop"])
        self.assertIn("doctor -n infra-virt-scout", wrong["fix"]["commands"][0])
        self.cluster.api["spec"]["service"]["namespace"] = "virt-scout"
        self.cluster.remove("Service", AGGREGATOR)
        fix = self.expect(1, "service-missing", "api-service-wrong-service")["fix"]
        values = helm_values(*fix["commands"])
        self.assertEqual(values["namespace.name"], "infra-virt-scout")
        self.assertEqual(values["image.repository"], "registry.example/virt-scout")

    def test_a_fix_keeps_the_running_image(self):
        self.cluster.remove("Service", AGGREGATOR)
        for image, chart, values in (
            ("docker.io/library/virt-scout:0.7.0", "0.7.0.tgz", {}),
            ("r.example:5000/scout:0.7.0-libvirt", "0.7.0.tgz", {"repository": "r.example:5000/scout", "tag": "0.7.0-libvirt"}),
            ("r.example:5000/scout@sha256:ab", ".tgz", {"repository": "r.example:5000/scout", "digest": "sha256:ab"}),
        ):
            self.cluster.deployment["spec"]["template"]["spec"]["containers"][0]["image"] = image
            findings = self.answer("doctor", "--from", self.write())["findings"]
            (command,) = next(each["fix"]["commands"] for each in findings if each["code"] == "service-missing")
            self.assertIn(chart, command)
            kept = {key[6:]: value for key, value in helm_values(command).items() if key.startswith("image.")}
            self.assertEqual(kept, values)

    def test_names_stay_text(self):
        pod = self.cluster.get("Pod", f"{AGENT}-n2")
        pod["metadata"]["name"] = "a; b\x1b[2J"
        set_condition(pod, "Ready", False, 60)
        self.assertIn("describe pod INVALID_NAME", self.expect(1, "agent-not-ready")["fix"]["commands"][0])
        self.cluster.reports["n1"]["probeError"] = "\x1b[2J"
        self.assertNotIn("\x1b", self.table())

    def test_a_cluster_is_read_page_by_page_and_its_leader_is_asked(self):
        server = self.enterContext(ApiServer(self.cluster.objects))
        server.page_size, server.failures = 1, {"plugins": 404}
        leader = self.cluster.status["status"]
        follower = leader | {"hearsAgents": False, "agents": []}
        server.queries["/status"] = [follower, leader]
        (self.folder / "config").write_text(server.kubeconfig(credentials={}, namespace="shop"))

        def status_queries():
            return sum(resource == "status" for resource, _ in server.requests)

        def first(exit_code, *options):
            return self.answer("doctor", "--kubeconfig", "config", *options, exit_code=exit_code)["findings"][0]

        self.assertEqual((first(0)["status"], status_queries()), ("ok", 2))
        self.assertEqual((first(3, "--live")["code"], status_queries()), ("kubelets-unknown", 2))
        for plural, code in (("status", 404), ("services", 403), ("nodes", 403)):
            server.failures, server.message = {"plugins": 404, plural: code}, f"no {plural} here\n"
            server.queries["/status"] = code if plural == "status" else leader
            self.assertIn(f"no {plural} here.", first(3)["message"])
        server.failures = {"nodes": 401}
        self.scoutctl("doctor", "--kubeconfig", "config", exit_code=2)

    def test_bad_input_is_an_error(self):
        for options in (["--from", "absent.json"], ["--from", self.write(), "--live"], ["-n", "a/b"]):
            self.assertEqual(self.scoutctl("doctor", *options, exit_code=2).stdout, "")


if __name__ == "__main__":
    unittest.main()
