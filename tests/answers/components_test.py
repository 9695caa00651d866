# SPDX-License-Identifier: Apache-2.0
"""What `protection`, `doctor` and `stuck` say when KubeVirt's own pods stop together with a VM."""

import copy
import json
import os
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

from api_server import ApiServer
from cluster_builder import ago, name_of, set_condition, set_phase
from doctor_test import DEFAULT_KUBELET, KINDS, TUNED_KUBELET, Installed, mark_nodes
from harness import AnswerTest

ANY_TAINT = {"operator": "Exists", "effect": "NoExecute"}
OWN_TAINT = {"key": "team's", "operator": "Exists"}
OWN_PATCH = {"resourceType": "Deployment", "resourceName": "virt-api", "type": "strategic", "patch": '{"a":"it\'s"}'}
STORAGE_PATCH = {
    "resourceType": "DaemonSet",
    "resourceName": "virt-handler",
    "type": "strategic",
    "patch": '{"spec":{"template":{"spec":{"containers":[{"name":"virt-handler",'
    '"resources":{"requests":{"ephemeral-storage":"200Mi"}}}]}}}}',
}
ANNOTATION = "kubevirt.kubevirt.io/jsonpatch"


def make_stock(pod):
    """Gives a pod the requests, priority and tolerations that KubeVirt's operator sets."""
    pod["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "10m", "memory": "325Mi"}}
    pod["spec"] |= {"priority": 10**9, "tolerations": [{"key": "CriticalAddonsOnly", "operator": "Exists"}]}


def patched(target, *options):
    local = ["kubectl", "patch", "--local", "-f", "-", "-o", "json", *options]
    return json.loads(subprocess.check_output(local, input=json.dumps(target), text=True, timeout=120))


def run_patch(target, command):
    words = shlex.split(command)
    return patched(target, *words[words.index("--type") :])


@unittest.skipUnless(shutil.which("kubectl"), "no kubectl: it is not installed")
class ComponentsTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.reset()

    def reset(self):
        self.cluster = Installed()
        self.handlers = [self.cluster.get("Pod", f"virt-handler-n{i}") for i in (1, 2, 3)]

    def stock(self):
        for pod in self.handlers:
            make_stock(pod)

    def remove_pods(self, prefix):
        for pod in self.cluster.all("Pod"):
            if name_of(pod).startswith(prefix):
                self.cluster.objects.remove(pod)

    def replicas(self, component, *nodes):
        self.cluster.objects = [o for o in self.cluster.objects if name_of(o) != component]
        pods = []
        for i, node in enumerate(nodes):
            spec = {"containers": [{"name": component, "image": component}]}
            pods.append(self.cluster.add("v1", "Pod", f"{component}-{i}", "kubevirt", spec=spec, status={}))
            pods[-1]["metadata"]["labels"] = {"kubevirt.io": component}
            make_stock(pods[-1])
            self.cluster.run(pods[-1], node, 600)
        return pods

    def write(self):
        return self.dump(self.cluster.objects + [{"apiVersion": "v1", "kind": f"{k}List", "items": []} for k in KINDS])

    def vm(self):
        return self.answer("protection", "-A", "--from", self.write(), exit_code=0)["vms"][0]

    def findings(self, exit_code=0, source=None):
        report = self.answer("doctor", *(source or ["--from", self.write()]), exit_code=exit_code)
        return {each["code"]: each for each in report["findings"] if each["check"] == "components"}

    def commands(self, **options):
        return self.findings(**options)["virt-handler-evictable"]["fix"]["commands"]

    def serve(self):
        server = self.enterContext(ApiServer([o for o in self.cluster.objects if o["kind"] != "AggregatorStatus"]))
        (self.folder / "kubeconfig").write_text(server.kubeconfig())
        return ["--kubeconfig", "kubeconfig"]

    def test_stock_kubevirt_does_not_protect_against_disk_and_taint(self):
        self.stock()
        vm = self.vm()
        self.assertEqual(
            (vm["verdict"], vm["notAgainst"], vm["kubevirtChecked"]), ("protected", ["disk", "taint"], True)
        )
        headline = self.scoutctl("protection", "-A", "--from", self.write()).stdout.splitlines()[0]
        self.assertRegex(headline, "disk.*taint")
        self.assertEqual(self.findings()["virt-handler-evictable"]["nodes"], ["n1", "n2", "n3"])

    def test_virt_handler_is_not_replaced_during_post_copy(self):
        self.stock()
        fix = self.findings()["virt-handler-evictable"]["fix"]
        self.assertEqual((fix["cost"], [each["code"] for each in fix["risks"]]), ("none", ["handler-restart"]))
        state = {"mode": "PostCopy", "startTimestamp": "2026-12-01T09:59:00Z", "sourceNode": "n1", "targetNode": "n2"}
        self.cluster.vmi["status"]["migrationState"] = state | {"migrationUid": "1"}
        self.assertEqual(self.commands(), [])

    def test_nothing_is_reported_with_the_fix(self):
        self.replicas("virt-api", "n1", "n2")
        self.replicas("virt-controller", "n2", "n2")
        self.assertEqual(self.vm()["notAgainst"], [])
        self.cluster.get("Pod", "virt-controller-1")["spec"]["nodeName"] = "n3"
        self.assertEqual(list(self.findings()), ["components-ok"])

    def test_each_property_of_virt_handler_counts(self):
        def requests(**amounts):
            return {"containers": [{"name": "virt-handler", "resources": {"requests": amounts}}]}

        for spec, causes in (
            (requests(memory="325Mi"), ["disk"]),
            (requests(**{"memory": "325Mi", "ephemeral-storage": "1Mi"}), ["disk"]),
            (requests(**{"ephemeral-storage": "1Gi"}), ["memory"]),
            (requests() | {"priority": 2 * 10**9}, []),
            ({"priority": 0}, ["disk", "memory", "shutdown"]),
            ({"tolerations": [{"operator": "Exists"}]}, []),
            ({"tolerations": [ANY_TAINT | {"tolerationSeconds": 5}]}, ["taint"]),
            ({"tolerations": [ANY_TAINT | {"key": "maintenance"}]}, ["taint"]),
            ({"tolerations": [ANY_TAINT | {"effect": "NoSchedule"}]}, ["taint"]),
        ):
            with self.subTest(spec):
                self.reset()
                self.handlers[0]["spec"] |= spec
                self.assertEqual(self.vm()["notAgainst"], causes)
                self.assertEqual(list(self.findings()), ["virt-handler-evictable" if causes else "components-ok"])

    def test_the_launchers_priority_and_tolerations_count(self):
        self.handlers[0]["spec"]["tolerations"] = []
        self.cluster.launcher(self.cluster.vmi)["spec"] |= {"priority": 10**9, "tolerations": [ANY_TAINT]}
        self.assertEqual(self.vm()["notAgainst"], ["disk", "memory", "shutdown"])
        self.assertEqual(self.findings()["vm-outranks-virt-handler"]["objects"], ["prod/web"])

    def test_all_replicas_on_the_vms_node(self):
        pods = self.replicas("virt-controller", "n1", "n1", "n2")
        pods[2]["status"] = {"phase": "Failed", "reason": "Evicted"}
        self.assertEqual(self.vm()["notAgainst"], ["disk", "taint"])
        finding = self.findings()["kubevirt-replicas-together"]
        self.assertEqual(finding["fix"]["commands"], ["kubectl -n kubevirt delete pod virt-controller-1"])
        for pod in pods[:2]:
            set_condition(pod, "Ready", False, 5)
        self.assertEqual(self.vm()["verdict"], "kubevirt-down")
        self.assertIn("kubevirt-component-down", self.findings(exit_code=1))

    def test_a_vm_without_a_running_virt_handler_is_not_protected(self):
        for name, change in (
            ("evicted", lambda pod: pod.update(status={"phase": "Failed", "reason": "Evicted"})),
            ("terminating", lambda pod: pod["metadata"].update(deletionTimestamp=ago(-20))),
            ("unready", lambda pod: set_condition(pod, "Ready", False, 5)),
            ("deleted", lambda pod: self.cluster.objects.remove(pod)),
        ):
            with self.subTest(name):
                self.reset()
                self.stock()
                change(self.handlers[0])
                vm = self.vm()
                self.assertEqual((vm["verdict"], vm["notAgainst"]), ("kubevirt-down", ["disk", "taint"]))
                self.assertEqual(self.findings(exit_code=1)["virt-handler-not-running"]["nodes"], ["n1"])

    def test_an_evicted_pod_beside_its_replacement_does_not_count(self):
        for name in ("virt-handler-a", "virt-handler-z"):
            old = copy.deepcopy(self.handlers[0]) | {"status": {"phase": "Failed"}}
            old["metadata"] |= {"name": name, "uid": name}
            make_stock(old)
            self.cluster.objects.append(old)
        vm = self.vm()
        self.assertEqual((vm["verdict"], vm["notAgainst"]), ("protected", []))

    def test_a_migration_that_waits_for_an_evicted_virt_handler_is_stuck(self):
        migration = self.cluster.migration(self.cluster.vmi, "move", 10)
        self.cluster.run(self.cluster.target_pod(migration, 9), "n2", 5)
        set_phase(migration, "TargetReady", 4)
        self.assertEqual(self.answer("stuck", "-A", "--from", self.write()), [])
        self.handlers[0]["status"] = {"phase": "Failed", "reason": "Evicted"}
        stuck = self.answer("stuck", "-A", "--from", self.write())
        self.assertEqual([each["state"] for each in stuck], ["handed-off"])
        self.replicas("virt-handler", "n1")[0]["metadata"]["name"] = "virt-handler-z"
        self.assertEqual(self.answer("stuck", "-A", "--from", self.write()), [])

    def test_a_hotplugged_disk(self):
        self.cluster.vmi["spec"]["volumes"].append({"name": "data", "dataVolume": {"name": "d", "hotpluggable": True}})
        self.assertEqual(self.vm()["notAgainst"], ["disk", "taint", "memory", "shutdown"])
        self.cluster.vmi["spec"]["volumes"].pop()
        self.cluster.vmi["status"]["volumeStatus"].append({"name": "data", "hotplugVolume": {"attachPodName": "hp"}})
        self.assertEqual(self.vm()["notAgainst"], ["disk", "taint", "memory", "shutdown"])

    def test_doctor_is_recommended_only_for_causes_that_it_can_fix(self):
        def recommends():
            text = self.scoutctl("protection", "-A", "--from", self.write(), exit_code=0).stdout
            advice = self.vm()["advice"] or ""
            words = [word for word in ("doctor", "hotpluggable") if word in text]
            self.assertEqual([word for word in ("doctor", "hotpluggable") if word in advice], words)
            return words

        volumes = self.cluster.vmi["spec"]["volumes"]
        self.assertEqual(recommends(), [])
        volumes.append({"name": "data", "dataVolume": {"name": "d", "hotpluggable": True}})
        self.assertEqual(recommends(), ["hotpluggable"])
        self.stock()
        self.assertEqual(recommends(), ["hotpluggable"])
        volumes.pop()
        self.assertEqual(recommends(), ["doctor"])

    def test_without_kubevirts_pods_nothing_is_claimed(self):
        self.cluster.objects = [o for o in self.cluster.objects if not name_of(o).startswith("virt-handler")]
        vm = self.vm()
        self.assertEqual((vm["verdict"], vm["notAgainst"], vm["kubevirtChecked"]), ("protected", [], False))
        self.assertIn(
            "not checked, because no virt-handler", self.scoutctl("protection", "-A", "--from", self.write()).stdout
        )
        self.assertEqual(list(self.findings()), ["components-unchecked"])

    def complete_sources(self):
        access = self.serve()
        self.scoutctl("collect", "-o", "collected.json", *access)
        return ["--live", *access], ["--from", "collected.json"]

    def state(self, source):
        """The VM's verdict, whether KubeVirt was checked, and the worst status of each of doctor's codes."""
        vm = self.answer("protection", "-A", *source)["vms"][0]
        statuses = {}
        for each in self.answer("doctor", *source)["findings"]:
            if each["check"] == "components" and statuses.get(each["code"]) != "error":
                statuses[each["code"]] = each["status"]
        return vm["verdict"], vm["kubevirtChecked"], statuses

    def test_a_component_without_a_pod_is_down_only_in_a_complete_list(self):
        unchecked = ("protected", False, {"components-unchecked": "warning"})
        fine = ("protected", True, {"components-ok": "ok"})
        for component, code, partial in (
            ("virt-api", "kubevirt-component-down", fine),
            ("virt-controller", "kubevirt-component-down", fine),
            ("virt-handler", "virt-handler-not-running", unchecked),
        ):
            with self.subTest(component):
                self.reset()
                self.remove_pods(component)
                self.assertEqual(self.state(["--from", self.write()]), partial)
                for source in self.complete_sources():
                    self.assertEqual(self.state(source), ("kubevirt-down", True, {code: "error"}), source)

    def test_a_collected_dump_that_lost_a_pod_raises_no_alarm(self):
        self.remove_pods("virt-api")
        self.complete_sources()
        items = json.loads((self.folder / "collected.json").read_text())["items"]
        items.insert(0, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": 7}})
        verdict, _, findings = self.state(["--from", self.dump(items)])
        self.assertEqual(verdict, "protected")
        self.assertNotIn("kubevirt-component-down", findings)

    def test_a_complete_list_without_any_pod_of_kubevirt_is_not_checked(self):
        self.remove_pods(("virt-handler", "virt-api", "virt-controller"))
        for source in self.complete_sources():
            self.assertEqual(self.state(source), ("protected", False, {"components-unchecked": "warning"}), source)

    def test_a_pod_in_another_namespace_is_not_virt_handler(self):
        self.handlers[0]["metadata"]["namespace"] = "prod"
        for source in (["--from", self.write()], *self.complete_sources()):
            self.assertEqual(self.state(source), ("kubevirt-down", True, {"virt-handler-not-running": "error"}), source)

    def test_the_kubelets_settings_come_from_the_dump(self):
        soft = [each for each in TUNED_KUBELET["softThresholds"] if each != "allocatableMemory.available"]
        for report, expected in (
            ({}, ("protected", [], True)),
            ({"kubelet": TUNED_KUBELET | {"handlerStopsWithVms": True}}, ("protected", ["shutdown"], True)),
            ({"kubelet": TUNED_KUBELET | {"shutdownGraceSeconds": None}}, ("protected", ["shutdown"], True)),
            ({"kubelet": TUNED_KUBELET | {"shutdownGraceSeconds": 2**53}}, ("protected", [], True)),
            ({"kubelet": TUNED_KUBELET | {"softThresholds": soft}}, ("protected", ["memory"], True)),
            ({"kubelet": DEFAULT_KUBELET}, ("too-big", ["disk", "memory", "shutdown"], True)),
            ({"kubelet": DEFAULT_KUBELET, "fresh": False}, ("protected", [], False)),
            ({"kubelet": None}, ("protected", [], False)),
            ({"kubelet": "unreadable"}, ("protected", [], False)),
        ):
            with self.subTest(report):
                self.reset()
                self.cluster.reports["n1"] |= report
                vm = self.vm()
                self.assertEqual((vm["verdict"], vm["notAgainst"], vm["kubeletChecked"]), expected)
        self.cluster.objects.remove(self.cluster.status)
        self.assertFalse(self.vm()["kubeletChecked"])

    def test_the_headline_lists_the_causes_with_commas(self):
        self.handlers[0]["spec"] |= {"priority": 0, "tolerations": []}
        headline = self.scoutctl("protection", "-A", "--from", self.write()).stdout.split(".")[0]
        self.assertRegex(" ".join(headline.split()), "disk[^,]*, [^,]*taints, memory[^,]* or [^,]*shutdown$")

    def test_a_release_without_the_source_webhook_needs_an_upgrade(self):
        def fix():
            findings = self.answer("doctor", "--from", self.write())["findings"]
            return next(each["fix"] for each in findings if each["code"] == "webhook-missing")

        configuration = self.cluster.get("ValidatingWebhookConfiguration", "virt-scout-policies")
        configuration["webhooks"] = [w for w in configuration["webhooks"] if w["name"] != "source.virt-scout.io"]
        own = self.scoutctl("--version").stdout.split()[1]
        self.assertIn(own, fix()["text"])
        metadata = self.cluster.deployment["metadata"]
        metadata["annotations"] = {"meta.helm.sh/release-name": "scout", "meta.helm.sh/release-namespace": "ops"}
        for version, chart, options in (
            ("0.7.0", own, "--reset-then-reuse-values"),
            ("0.8.0", "0.8.0", "--reuse-values --set webhooks.enabled=true"),
        ):
            metadata["labels"]["helm.sh/chart"] = f"virt-scout-{version}"
            self.assertEqual(fix()["commands"], [f"helm upgrade scout virt-scout-{chart}.tgz -n ops {options}"])

    def test_the_patch_keeps_what_is_there(self):
        self.stock()
        selector = {"nodeSelector": {"vms": "yes"}}
        for spec, placement, patches in (
            ({}, {}, []),
            ({"workloads": {}, "customizeComponents": {}}, {}, []),
            ({"workloads": {"nodePlacement": selector}}, selector, []),
            (
                {
                    "workloads": {"nodePlacement": {"tolerations": [OWN_TAINT]}},
                    "customizeComponents": {"patches": [OWN_PATCH]},
                },
                {"tolerations": [OWN_TAINT]},
                [OWN_PATCH],
            ),
        ):
            with self.subTest(spec):
                configuration = {"configuration": {"evictionStrategy": "LiveMigrate"}}
                self.cluster.kubevirt["spec"] = configuration | spec
                (command,) = self.commands()
                self.assertIn(command, self.scoutctl("doctor", "--from", self.write()).stdout)
                self.cluster.kubevirt |= run_patch(self.cluster.kubevirt, command)
                placement = placement | {"tolerations": [*placement.get("tolerations", []), ANY_TAINT]}
                expected = {
                    "workloads": {"nodePlacement": placement},
                    "customizeComponents": {"patches": [*patches, STORAGE_PATCH]},
                }
                self.assertEqual(self.cluster.kubevirt["spec"], configuration | expected)
                self.assertEqual(self.commands(), ["kubectl -n kubevirt rollout status daemonset/virt-handler"])

    def test_hyperconverged_keeps_its_annotation(self):
        self.stock()
        self.cluster.kubevirt["metadata"]["name"] = "kubevirt-kubevirt-hyperconverged"
        self.assertNotIn("--overwrite", self.commands()[0])
        own = [{"op": "add", "path": "/spec/customizeComponents/patches", "value": [OWN_PATCH]}]
        owner = self.cluster.add("hco.kubevirt.io/v1beta1", "HyperConverged", "kubevirt-hyperconverged", "kubevirt")
        owner["metadata"]["annotations"] = {ANNOTATION: json.dumps(own)}
        generated = copy.deepcopy(self.cluster.kubevirt)
        generated["spec"]["customizeComponents"] = {}
        before_the_operator_acts = self.commands()
        self.cluster.kubevirt["spec"]["customizeComponents"] = {"patches": [OWN_PATCH]}
        self.assertEqual(self.commands(), before_the_operator_acts)

        words = shlex.split(self.commands(source=["--live", *self.serve()], exit_code=None)[0])

        self.assertEqual(words[-3:-1], ["kubevirt-hyperconverged", "--overwrite"])
        result = patched(generated, "--type", "json", "-p", words[-1].removeprefix(f"{ANNOTATION}="))
        *first, toleration = result["spec"]["customizeComponents"]["patches"]
        self.assertEqual(first, [OWN_PATCH, STORAGE_PATCH])
        handler = {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "spec": {"template": {"spec": {"tolerations": [OWN_TAINT]}}},
        }
        handler = patched(handler, "--type", toleration["type"], "-p", toleration["patch"])
        self.assertEqual(handler["spec"]["template"]["spec"]["tolerations"], [OWN_TAINT, ANY_TAINT])

    def test_harvesters_chart_keeps_its_patches(self):
        self.stock()
        mark_nodes(self.cluster, kubeletVersion="v1.33.1+rke2r1", osImage="Harvester v1.6.0")
        self.cluster.kubevirt["spec"]["customizeComponents"] = {"patches": [OWN_PATCH]}
        (command,) = self.commands()
        self.assertIn("-n fleet-local managedcharts.management.cattle.io harvester", command)
        chart = {
            "apiVersion": "management.cattle.io/v3",
            "kind": "ManagedChart",
            "spec": {"values": {"kubevirt": {"spec": {"a": 1}}}},
        }
        self.assertEqual(
            run_patch(chart, command)["spec"]["values"]["kubevirt"]["spec"],
            {
                "a": 1,
                "workloads": {"nodePlacement": {"tolerations": [ANY_TAINT]}},
                "customizeComponents": {"patches": [OWN_PATCH, STORAGE_PATCH]},
            },
        )

    def test_a_live_cluster_and_its_collected_dump_agree(self):
        self.stock()
        self.cluster.kubevirt["spec"]["customizeComponents"] = {"patches": [OWN_PATCH]}
        access = self.serve()
        self.scoutctl("collect", "-o", "collected.json", *access)
        self.assertNotIn("it's", (self.folder / "collected.json").read_text())
        for source in (["--live", *access], ["--from", "collected.json"]):
            with self.subTest(source[0]):
                self.assertEqual(self.answer("protection", "-A", *source)["vms"][0]["notAgainst"], ["disk", "taint"])
                (command,) = self.commands(source=source, exit_code=None)
                patches = run_patch(self.cluster.kubevirt, command)["spec"]["customizeComponents"]["patches"]
                self.assertEqual(patches, [OWN_PATCH, STORAGE_PATCH])

    def test_a_dump_that_may_hide_patches_never_replaces_them(self):
        self.stock()
        self.scoutctl("collect", "-o", "collected.json", *self.serve())
        first, second = self.commands(source=["--from", "collected.json"], exit_code=None)
        result = run_patch(run_patch(self.cluster.kubevirt, first), second)
        self.assertEqual(result["spec"]["customizeComponents"]["patches"], [STORAGE_PATCH])
        self.cluster.kubevirt["spec"]["customizeComponents"] = {"patches": [OWN_PATCH]}
        with self.assertRaises(subprocess.CalledProcessError):
            run_patch(run_patch(self.cluster.kubevirt, first), second)

    def finish(self, name, age, queued, start_up, copy_time=5):
        """A migration that succeeded 2 s after its transfer."""
        migration = self.cluster.migration(self.cluster.vmi, name, age)
        start = age - queued - start_up
        set_phase(migration, "Scheduling", age - queued)
        end = start - copy_time
        set_phase(migration, "Succeeded", end - 2)
        migration["status"]["migrationState"] |= {"startTimestamp": ago(start), "endTimestamp": ago(end)}

    def test_a_slow_transfer_counts_even_if_its_overhead_does_not(self):
        self.finish("waited-for-a-node", 9000, 0, 250, copy_time=30)
        forecast = self.vm()["forecast"]
        self.assertEqual((forecast["overheadSamples"], forecast["expectedSeconds"]), (0, 38))

    def test_the_forecast_learns_from_finished_migrations(self):
        def overhead():
            forecast = self.vm()["forecast"]
            return forecast["overheadSeconds"], forecast["overheadSamples"], forecast["expectedSeconds"]

        # Copying 4 GiB takes 7 s.
        self.assertEqual(overhead(), (10, 0, 17))
        self.finish("waited-for-a-node", 9000, 0, 250)
        self.assertEqual(overhead(), (10, 0, 17))
        for i, (queued, start_up) in enumerate(((0, 5), (600, 6), (0, 40))):
            self.finish(f"old-{i}", 8000 - i, queued, start_up)
        self.assertEqual(overhead(), (12, 3, 19))
        self.assertEqual(self.vm()["verdict"], "protected")
        for i in range(20):
            self.finish(f"new-{i}", 1000 - i, 0, 50)
        self.assertEqual(overhead(), (56, 20, 63))
        self.assertEqual(self.vm()["verdict"], "too-big")


@unittest.skipUnless(os.environ.get("SCOUT_TEST_DATA"), "SCOUT_TEST_DATA is not set")
class RealClusterTest(AnswerTest):
    """Dumps of KubeVirt 1.9.0 on the nodes n1 and n2."""

    def test_each_dump(self):
        stock, evictable, together = ["disk", "taint"], "virt-handler-evictable", "kubevirt-replicas-together"
        untouched = (
            "idle",
            "pod-deleted-held",
            "gave-up-guest-killed",
            "lost-after-migration",
            "memory-eviction-held",
            "memory-eviction-saved",
        )
        cases = dict.fromkeys(untouched, (stock, {evictable})) | {
            "taint-held": (stock, {evictable, together, "virt-handler-not-running"}),
            "workload-update": (stock, {evictable, together}),
            # virt-handler has the fix, but both replicas of virt-controller are on n1.
            "migration-timeout": ([], {together}),
            "target-unschedulable": ([], {together}),
        }
        for name, (on_n2, codes) in cases.items():
            files = list((Path(os.environ["SCOUT_TEST_DATA"]) / "real-cluster").glob(f"{name}.*.gz"))
            self.assertTrue(files, name)
            for path in files:
                with self.subTest(path.name):
                    for vm in self.answer("protection", "-A", "--from", path)["vms"]:
                        # These kubelets have no soft threshold for allocatable memory, and delay no shutdown.
                        of_kubelet = ["memory", "shutdown"] if vm["kubeletChecked"] else []
                        if of_kubelet and (name, vm["vmi"]) == ("migration-timeout", "shop/big"):
                            of_kubelet.insert(0, "disk")  # Its reserve takes all of the kubelet's 120 s.
                        self.assertEqual(vm["notAgainst"], (on_n2 if vm["node"] == "n2" else stock) + of_kubelet, vm)
                        if name == "idle":
                            self.assertEqual(vm["kubeletChecked"], ".collect." in path.name)
                        if name == "taint-held" and vm["node"] == "n2":
                            self.assertEqual(vm["verdict"], "kubevirt-down")
                        if (name, vm["vmi"]) == ("migration-timeout", "shop/big"):
                            self.assertEqual(vm["verdict"], "too-big")
                            continue
                        # Evacuations of these VMs took 9 to 19 s.
                        self.assertLess(vm["forecast"]["optimisticSeconds"], 9)
                        self.assertGreaterEqual(vm["forecast"]["expectedSeconds"], 9)
                        self.assertGreaterEqual(vm["forecast"]["pessimisticSeconds"], 19)
                    if ".collect." in path.name:
                        findings = self.answer("doctor", "--from", path)["findings"]
                        self.assertEqual({f["code"] for f in findings if f["check"] == "components"}, codes)


if __name__ == "__main__":
    unittest.main()
