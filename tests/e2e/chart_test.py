#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Helm chart renders the same objects as kustomize. Needs no cluster."""

import json
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from charts import HELMS, ROOT, VERSION, build, documents
from overlays import DAEMONSET, DISTRIBUTIONS, as_kubectl_reads, objects

BARE = "queryApi.enabled=false,scoutConfig.create=false"
AGENT, AGGREGATOR = ("DaemonSet", "virt-scout-agent"), ("Deployment", "virt-scout-aggregator")
CONFIG, JOB = ("ScoutConfig", "default"), ("Job", "virt-scout-cleanup")
EXPORTER = ("Deployment", "virt-scout-exporter")
WITH_EXPORTER, ONLY_EXPORTER = "exporter.enabled=true", "exporter.enabled=true,exporter.only=true"
WITH_JOB = "uninstallJob=always"
REQUIRED, PREFERRED = (f"{word}DuringSchedulingIgnoredDuringExecution" for word in ("required", "preferred"))
VM_NODE = {"key": "kubevirt.io/schedulable", "operator": "Exists"}


def comparable(items):
    """By kind and name, without the chart's label. Kustomize reorders the volumes that it patches."""
    found = {}
    for item in items:
        meta = item["metadata"]
        meta.get("labels", {}).pop("helm.sh/chart", None)
        if meta.get("labels") == {}:
            del meta["labels"]
        if item["kind"].startswith("ValidatingAdmissionPolicy"):
            meta.pop("namespace", None)  # older kustomize sets it, and the API server ignores it
        if item["kind"] == "DaemonSet":
            pod_of(item)["volumes"].sort(key=lambda volume: volume["name"])
        assert found.setdefault((item["kind"], meta["name"]), item) is item, f"{meta['name']} is there twice"
    return found


def pod_of(workload):
    return workload["spec"]["template"]["spec"]


def terms_of(workload):
    return pod_of(workload)["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"]


def one_of(key, *values):
    return {"key": key, "operator": "In", "values": list(values)}


class ChartTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.chart = build(cls.folder)

    def template(self, settings, *flags, values="", helm=None, chart=None):
        return subprocess.run([helm or HELMS[-1], "template", "scout", chart or self.chart, "-n", "kube-system",
                               "--include-crds", "--values", "-", "--set", settings, *flags],
                              input=values, capture_output=True, text=True, timeout=120, check=False)

    def rendered(self, settings="", *flags, **options):
        done = self.template(settings, *flags, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return comparable(documents(done.stdout))

    def expect_same(self, settings, *folders, **options):
        found = self.rendered(settings, **options)
        wanted = comparable(each for folder in folders for each in objects(folder))
        self.assertEqual(set(found), set(wanted))
        for key, item in wanted.items():
            self.assertEqual(found[key], item, key)

    def test_each_overlay(self):
        image = "image.repository=registry.example/virt-scout"
        cases = [(f"distribution={name}", f"overlays/{name}") for name in DISTRIBUTIONS] + [
            ("distribution=other", "base"), ("distribution=eks", "base"),
            ("kubelet.rootDir=/var/lib/k0s/kubelet/", "overlays/kubelet-root"),
            ("kubelet.configFile=/etc/kubernetes/kubelet.conf", "overlays/kubelet-config"),
            ("distribution=kubeadm,kubelet.configFile=/etc/kubernetes/kubelet.conf", "overlays/kubelet-config"),
            ("listener.enabled=false", "overlays/no-listener"),
            ("preflight.enabled=true", "overlays/preflight"), (image, "overlays/image"),
            (f"{image},namespace.name=infra-virt-scout", "overlays/namespace")]
        self.assertLessEqual({f"overlays/{each.name}" for each in (DAEMONSET / "overlays").iterdir()},
                             {folder for _, folder in cases})
        for settings, folder in cases:
            with self.subTest(settings):
                self.expect_same(f"{BARE},{settings}", folder)

    def test_the_query_api_and_monitoring(self):
        self.expect_same("scoutConfig.create=false,monitoring.enabled=true", "base", "query-api", "monitoring")
        self.expect_same("scoutConfig.create=false,namespace.name=infra-virt-scout,"
                         "image.repository=registry.example/virt-scout",
                         "overlays/namespace", "overlays/namespace/query-api")

    def test_the_exporter_beside_the_agents(self):
        for helm in HELMS:
            self.expect_same(f"{BARE},{WITH_EXPORTER},monitoring.enabled=true", "base", "monitoring", "exporter",
                             "exporter/monitoring", helm=helm)
            self.expect_same(f"{BARE},exporter=null,monitoring.enabled=true", "base", "monitoring", helm=helm)

    def test_the_exporter_after_the_values_of_0_8_0(self):
        values, = documents((ROOT / "packaging/helm/virt-scout/values.yaml").read_text())
        absent = ",".join(f"exporter.{key}=null" for key in values["exporter"] if key != "enabled")
        self.expect_same(f"{BARE},{absent},{WITH_EXPORTER}", "base", "exporter")

    def test_only_the_exporter(self):
        found = self.rendered(f"{ONLY_EXPORTER},{WITH_JOB},monitoring.enabled=true")
        namespace = found.pop(("Namespace", "virt-scout"))
        self.assertEqual(namespace["metadata"]["labels"], {"pod-security.kubernetes.io/enforce": "restricted"})
        self.assertEqual({key: item for key, item in found.items() if key[0] != "CustomResourceDefinition"},
                         comparable(objects("exporter") + objects("exporter/monitoring")))

    def test_the_exporter_has_fewer_rights_than_a_reader(self):
        found = self.rendered(WITH_EXPORTER)
        exporter, reader = ({(group, name, verb) for rule in found["ClusterRole", role]["rules"]
                             for group in rule["apiGroups"] for name in rule["resources"] for verb in rule["verbs"]}
                            for role in ("virt-scout-exporter", "virt-scout-cluster-reader"))
        self.assertLess(exporter, reader)
        self.assertEqual({verb for _, _, verb in exporter}, {"list", "watch"})

    def test_settings_of_the_exporter(self):
        accept = [{"finding": "vm-down", "subjects": ["vm/a/*"], "reason": "{{ a }}: b\n---\n# c", "until": "2030-01-01"}]
        exporter = {"accept": accept, "ignoreAcceptAnnotations": True, "extraArgs": ["--platform=talos"],
                    "resources": {"limits": {"memory": "4Gi"}}, "nodeSelector": {"role": "infra"}}
        found = self.rendered(f"{ONLY_EXPORTER},namespace.name=infra,distribution=openshift,image.repository=r.example/s",
                              values=json.dumps({"exporter": exporter}))
        self.assertEqual(documents(found["ConfigMap", EXPORTER[1]]["data"]["accept.yaml"]), [{"accept": accept}])
        self.assertEqual({item["metadata"].get("namespace", "infra") for item in found.values()}, {"infra"})
        self.assertEqual(found["ClusterRoleBinding", EXPORTER[1]]["subjects"][0]["namespace"], "infra")
        pod = pod_of(found[EXPORTER])
        (container,) = pod["containers"]
        self.assertEqual(container["args"][1:],
                         ["--accept=/etc/virt-scout/accept.yaml", "--ignore-accept-annotations", "--platform=talos"])
        self.assertEqual((container["image"], container["resources"]["limits"], pod["nodeSelector"]),
                         (f"r.example/s:{VERSION}", {"memory": "4Gi"}, {"role": "infra"}))
        self.assertEqual(pod["securityContext"].keys(), {"runAsNonRoot", "seccompProfile"})

    def test_each_helm_and_the_source_folder_give_the_same(self):
        settings = "distribution=openshift,preflight.enabled=true,monitoring.enabled=true,evacuation.mode=act," + WITH_JOB
        wanted = self.rendered(settings)
        for helm in HELMS:
            self.assertEqual(self.rendered(settings, helm=helm, chart=ROOT / "packaging/helm/virt-scout"), wanted)
            subprocess.run([helm, "lint", "--strict", self.chart], check=True, capture_output=True, timeout=120)

    def test_the_plugin_setting(self):
        for key in ("evacuation.plugin", "scoutConfig.spec.evacuation.plugin"):
            found = self.rendered(f"evacuation.mode=act,{key}=always")
            self.assertEqual(found[CONFIG]["spec"], {"evacuation": {"mode": "act", "plugin": "always"}})

    def test_the_evacuation_mode(self):
        self.assertEqual(self.rendered()[CONFIG]["spec"], {})
        for text, mode in (("off", "off"), ('"off"', "off"), ("observe", "observe"), ("act", "act")):
            found = self.rendered("scoutConfig.spec.evacuation.reserveSeconds=20", values=f"evacuation: {{mode: {text}}}")
            self.assertEqual(found[CONFIG]["spec"], {"evacuation": {"mode": mode, "reserveSeconds": 20}})

    def test_every_pod_gets_the_image(self):
        digest = "sha256:" + "ab" * 32
        for settings, image in (("image.tag=0.7.0-libvirt", "r.example/s:0.7.0-libvirt"),
                                (f"image.tag=ignored,image.digest={digest}", f"r.example/s@{digest}")):
            found = self.rendered(f"{settings},image.repository=r.example/s,image.pullPolicy=Always,image.pullSecrets={{a,b}}",
                                  "--set", WITH_JOB)
            for pod in (pod_of(found[key]) for key in (AGENT, AGGREGATOR, JOB)):
                self.assertEqual({(each["image"], each["imagePullPolicy"]) for each in pod["containers"]}, {(image, "Always")})
                self.assertEqual(pod["imagePullSecrets"], [{"name": "a"}, {"name": "b"}])

    def test_values_from_before_the_listener_turn_it_on(self):
        for helm in HELMS:
            self.expect_same(f"{BARE},listener=null", "base", helm=helm)
            self.expect_same(f"{BARE},listener.resources=null,listener.enabled=false", "overlays/no-listener", helm=helm)

    def test_the_listener_has_its_own_resources(self):
        containers = pod_of(self.rendered("listener.resources.limits.memory=1Gi")[AGENT])["containers"]
        self.assertEqual([each["resources"]["limits"]["memory"] for each in containers], ["256Mi", "1Gi"])

    def test_settings_of_the_pods(self):
        found = self.rendered("agent.extraArgs={--log-level=debug},aggregator.resources.limits.memory=2Gi,"
                              "aggregator.nodeSelector.role=infra,aggregator.tolerations[0].operator=Exists,"
                              f"containerRuntime.rootDir=/data/images,{WITH_JOB}")
        agent, aggregator = pod_of(found[AGENT]), pod_of(found[AGGREGATOR])
        self.assertEqual(agent["containers"][0]["args"][-1], "--log-level=debug")
        self.assertIn("/data/images/virt-scout", [each.get("hostPath", {}).get("path") for each in agent["volumes"]])
        resources = aggregator["containers"][0]["resources"]
        self.assertEqual((resources["limits"]["memory"], resources["requests"]["memory"]), ("2Gi", "256Mi"))
        for pod in (aggregator, pod_of(found[JOB])):
            self.assertEqual((pod["nodeSelector"], pod["tolerations"]), ({"role": "infra"}, [{"operator": "Exists"}]))

    def test_every_pod_requires_an_architecture_of_the_image(self):
        for settings, names in (("", ["amd64", "arm64"]), (",image.architectures={s390x}", ["s390x"])):
            found, arch = self.rendered(WITH_JOB + settings), one_of("kubernetes.io/arch", *names)
            for key, wanted in ((AGENT, [VM_NODE, arch]), (AGGREGATOR, [arch]), (JOB, [arch])):
                self.assertEqual(terms_of(found[key]), [{"matchExpressions": wanted}])

    def test_a_users_affinity_is_added_to_the_charts(self):
        zone, name = one_of("zone", "a"), one_of("metadata.name", "n1")
        near = [{"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": "db"}}}]
        apart, liked = [{"weight": 5, "podAffinityTerm": near[0]}], [{"weight": 1, "preference": {"matchExpressions": [zone]}}]
        affinity = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": [zone]}, {"matchFields": [name]}]},
                                     PREFERRED: liked},
                    "podAffinity": {REQUIRED: near}, "podAntiAffinity": {PREFERRED: apart}}
        values = json.dumps({"agent": {"affinity": affinity}, "aggregator": {"affinity": affinity}})
        arch = one_of("kubernetes.io/arch", "amd64", "arm64")
        spread = pod_of(self.rendered()[AGGREGATOR])["affinity"]["podAntiAffinity"][PREFERRED]
        for helm in HELMS:
            found = self.rendered(WITH_JOB, values=values, helm=helm)
            for key, ours, others in (
                    (AGENT, [VM_NODE, arch], {"podAffinity": {REQUIRED: near}, "podAntiAffinity": {PREFERRED: apart}}),
                    (AGGREGATOR, [arch], {"podAffinity": {REQUIRED: near}, "podAntiAffinity": {PREFERRED: spread + apart}}),
                    (JOB, [arch], {})):
                terms = [{"matchExpressions": [*ours, zone]}, {"matchExpressions": ours, "matchFields": [name]}]
                self.assertEqual(pod_of(found[key])["affinity"],
                                 {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": terms}, PREFERRED: liked}} | others, key)

    def test_the_agents_placement(self):
        found = self.rendered("agent.nodeSelector.pool=vms,agent.tolerations[0].key=vms")
        self.assertEqual([pod_of(found[AGENT])[key] for key in ("nodeSelector", "tolerations")], [{"pool": "vms"}, [{"key": "vms"}]])
        self.assertEqual(found[AGGREGATOR], self.rendered()[AGGREGATOR])
        self.assertNotIn("tolerations", pod_of(self.rendered(values="agent: {tolerations: []}")[AGENT]))

    def test_a_single_aggregator_does_not_block_drains(self):
        for replicas, available in ((1, 0), (3, 1)):
            found = self.rendered(values=f"aggregator: {{replicas: {replicas}}}")
            self.assertEqual(found[AGGREGATOR]["spec"]["replicas"], replicas)
            self.assertEqual(found["PodDisruptionBudget", AGGREGATOR[1]]["spec"]["minAvailable"], available)

    def test_labels_change_no_selector(self):
        settings = f"{WITH_JOB},distribution=openshift,preflight.enabled=true,monitoring.enabled=true"
        plain = self.rendered(settings)
        found = self.rendered(f"{settings},commonLabels.team=all,agent.podLabels.team=agent,aggregator.podAnnotations.a=b")
        for key, team in ((AGENT, "agent"), (AGGREGATOR, "all"), (JOB, "all")):
            metadata = plain[key]["spec"]["template"]["metadata"]
            metadata["labels"] = metadata.get("labels", {}) | {"team": team}
        plain[AGGREGATOR]["spec"]["template"]["metadata"]["annotations"]["a"] = "b"
        for (kind, name), item in plain.items():
            if name not in ("scoutconfigs.virt-scout.io", "cpuprofiles.virt-scout.io"):
                item["metadata"].setdefault("labels", {})["team"] = "all"
            self.assertEqual(found[kind, name], item)

    def test_a_users_text_stays_text(self):
        words = ["", "true", "off", "y", "null", "1.10", "1e3", "0x1f", "010", "0o7", "1_000", "2026-01-01"]
        labels = {f"l{number}": word for number, word in enumerate(words)} | {"true": "a", "1": "b"}
        texts = ["a: b # c", "{{ .Release.Name }}", "a\n---\nkind: Secret\n", "\n\n", " \"'\\ ", "[{\"name\": \"ü\"}]", "*a", "~",
                 "1:20", "%s", "virt-scout-aggregator", " namespace: virt-scout\n"]
        annotations = labels | {f"t{number}": text for number, text in enumerate(texts)}
        pod = {"podLabels": labels, "podAnnotations": annotations, "nodeSelector": labels,
               "tolerations": [{"key": "a", "value": word} for word in words]}
        values = json.dumps({"commonLabels": labels, "agent": pod, "aggregator": pod})
        for helm in HELMS:
            done = self.template(WITH_JOB, values=values, helm=helm)
            self.assertEqual(done.returncode, 0, done.stderr)
            found = comparable(as_kubectl_reads(done.stdout))
            self.assertEqual(found.keys(), self.rendered(WITH_JOB).keys())
            for key in (AGENT, AGGREGATOR, JOB):
                template = found[key]["spec"]["template"]
                self.assertLessEqual(labels.items(), found[key]["metadata"]["labels"].items())
                self.assertLessEqual(labels.items(), template["metadata"]["labels"].items())
                self.assertEqual((template["spec"]["nodeSelector"], template["spec"]["tolerations"]), (labels, pod["tolerations"]))
                own = {"kubectl.kubernetes.io/default-container": "agent"} if key == AGENT else {}
                self.assertEqual(template["metadata"].get("annotations"), None if key == JOB else annotations | own)

    def test_the_values_of_0_7_0_are_enough(self):
        """`helm upgrade --reuse-values` ignores the new chart's defaults."""
        added = ["image.architectures", "commonLabels", "uninstallJob", "aggregator.replicas", "agent.nodeSelector",
                 "agent.tolerations", *(f"{pod}.{key}" for pod in ("agent", "aggregator")
                                        for key in ("podLabels", "podAnnotations", "affinity"))]
        self.assertEqual(self.rendered(",".join(f"{key}=null" for key in added)), self.rendered())

    def test_the_cpu_request_stays_within_a_users_limit(self):
        for resources, request in (("{limits: {cpu: 50m}}", "50m"), ("{limits: {cpu: 0.05}}", 0.05),
                                   ("{limits: {cpu: 500m}}", "100m"), ("{limits: {cpu: 2}}", "100m"),
                                   ("{limits: {cpu: 50m}, requests: {cpu: 10m}}", "10m")):
            found = self.rendered(values=f"agent: {{resources: {resources}}}")
            self.assertEqual(pod_of(found[AGENT])["containers"][0]["resources"]["requests"]["cpu"], request, resources)

    def test_monitoring_in_another_namespace_with_labels(self):
        base = self.rendered("namespace.name=infra")
        found = self.rendered("namespace.name=infra,monitoring.enabled=true,monitoring.labels.release=stack")
        added = [found[key]["metadata"] for key in found.keys() - base.keys()]
        self.assertEqual([(each["namespace"], each["labels"]["release"]) for each in added], [("infra", "stack")] * 4)

    def test_what_can_be_left_out(self):
        base = set(self.rendered())
        self.assertEqual(base - set(self.rendered("namespace.create=false")), {("Namespace", "virt-scout")})
        self.assertEqual(base - set(self.rendered("", "-n", "virt-scout")), {("Namespace", "virt-scout")})
        self.assertEqual(base - set(self.rendered("webhooks.enabled=false")),
                         {key for key in base if key[0].endswith("WebhookConfiguration")})

    def test_bad_values_are_refused(self):
        for settings, error in (("evacuation.mode=true", "mode"), ("evacuation.mode=Act", "mode"),
                                ("distribution=rancher", "distribution"), ("distrobution=k3s", "distrobution"),
                                ("kubelet.rootDir=kubelet", "rootDir"), ("image.digest=abc", "digest"),
                                ("image.repository=localhost:5000/scout:0.7.0", "repository"), ("kubelet=null", "kubelet"),
                                ("agent.resources.limit.memory=1Gi", "limit"),
                                ("aggregator.replicas=0", "replicas"), ("image.architectures={linux/amd64}", "architectures"),
                                ("agent.podAnnotations.scrape=true", "scrape"), ("commonLabels.team=a b", "team"),
                                ("agent.affinity.nodeAfinity.a=b", "nodeAfinity"), ("uninstallJob=false", "uninstallJob"),
                                (f"agent.affinity.nodeAffinity.{REQUIRED}.nodeSelectorTerms[0].matchLabels.a=b", "matchLabels"),
                                (r"commonLabels.app\.kubernetes\.io/name=a", "the chart sets the label"),
                                (r"aggregator.podLabels.virt-scout\.io/backoff=agent", "the chart sets the label"),
                                ("exporter.only=true", "exporter.enabled"), ("exporter.accept[0].finding=vm-down", "subjects"),
                                (f"{ONLY_EXPORTER},evacuation.mode=act", "need the agents"),
                                (f"{ONLY_EXPORTER},preflight.enabled=true", "need the agents"),
                                ("scoutConfig.create=false,evacuation.mode=act", "your own ScoutConfig"),
                                ("scoutConfig.spec.evacuation.mode=act", "set evacuation.mode instead")):
            with self.subTest(settings):
                done = self.template(settings)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(error, done.stderr)

    def test_the_archive_is_reproducible_and_has_the_given_version(self):
        self.assertEqual(build(self.folder / "again").read_bytes(), self.chart.read_bytes())
        other = self.rendered(chart=build(self.folder, "9.0.0-rc.1"))
        self.assertEqual(pod_of(other[AGENT])["containers"][0]["image"], "docker.io/library/virt-scout:9.0.0-rc.1")
        source, = documents((ROOT / "packaging/helm/virt-scout/Chart.yaml").read_text())
        self.assertEqual((source["version"], source["appVersion"]), (VERSION, VERSION))

    def test_the_readme_lists_every_value(self):
        manual = subprocess.check_output([HELMS[-1], "show", "readme", self.chart], text=True, timeout=120)
        values, = documents((ROOT / "packaging/helm/virt-scout/values.yaml").read_text())
        for key, value in values.items():
            for name in [f"{key}.{each}" for each in value] if isinstance(value, dict) else [key]:
                self.assertTrue(f"`{name}`" in manual, name)


if __name__ == "__main__":
    if not HELMS or shutil.which("kubectl") is None:
        unittest.skip("no helm: this needs kubectl, and Helm from tools/lib/conda.sh")(unittest.TestCase)
    unittest.main(verbosity=2)
