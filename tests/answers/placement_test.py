# SPDX-License-Identifier: Apache-2.0
"""Where a VM can go: failed migrations, missing pods, the rendered target pod and VMs that do not start."""

import collections
import copy
import random
import unittest

from harness import AnswerTest, find, load, without

VMI = "VirtualMachineInstance"
MIGRATION = "VirtualMachineInstanceMigration"
FEATURES = ["vmx-exit-load-perf-global-ctrl", "vmx-entry-load-perf-global-ctrl"]
AFTERWARDS = "2026-12-01T09:59:00Z"
HOSTNAME = "kubernetes.io/hostname"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
MIB = 1 << 20


def add_node(objects, name, like="n2"):
    node = copy.deepcopy(find(objects, "Node", like))
    node["metadata"] |= {"name": name, "uid": name}
    node["metadata"]["labels"][HOSTNAME] = name
    objects.append(node)
    return node


def add_vm(objects, name, node, space="prod"):
    """Adds a VM like prod/app that never moved. Returns its VMI and its launcher."""
    vmi = copy.deepcopy(find(objects, VMI, "app"))
    vmi["metadata"] |= {"name": name, "namespace": space, "uid": name, "labels": {"app": name}}
    vmi["status"] |= {"nodeName": node, "activePods": {name: node}}
    vmi["status"].pop("migrationState", None)
    pod = copy.deepcopy(find(objects, "Pod", "virt-launcher-app-aaaaa"))
    pod["metadata"] |= {"name": f"virt-launcher-{name}", "namespace": space, "uid": f"pod-{name}"}
    pod["metadata"]["annotations"]["kubevirt.io/domain"] = name
    pod["metadata"]["labels"] |= {"kubevirt.io/created-by": name, "vm.kubevirt.io/name": name, "app": name}
    pod["spec"]["nodeName"] = node
    objects += [vmi, pod]
    return vmi, pod


def add_success(objects, vmi, source, target):
    state = {"migrationUid": "ok", "sourceNode": source, "targetNode": target, "endTimestamp": AFTERWARDS}
    objects.append({
        "apiVersion": "kubevirt.io/v1", "kind": MIGRATION,
        "metadata": {"name": "ok", "namespace": "prod", "uid": "ok"}, "spec": {"vmiName": vmi},
        "status": {"phase": "Succeeded", "migrationState": state | {"completed": True}},
    })  # fmt: skip


def quota(space, hard, used):
    metadata = {"name": "budget", "namespace": space}
    return {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": metadata, "status": {"hard": hard, "used": used}}


def pod_term(kind, app, topology=HOSTNAME):
    return {kind: {REQUIRED: [{"labelSelector": {"matchLabels": {"app": app}}, "topologyKey": topology}]}}


def compute(pod):
    return pod["spec"]["containers"][0]["resources"]["requests"]


class PlacementTest(AnswerTest):
    sample = ""
    subject = "prod/app"

    def setUp(self):
        super().setUp()
        self.objects = load(self.sample)

    def ask(self, *arguments, **options):
        return self.answer(*arguments, "--from", self.dump(self.objects), **options)

    def nodes(self, subject=None):
        return {node["node"]: node for node in self.ask("where", subject or self.subject)["nodes"]}

    def verdicts(self, subject=None):
        return {name: node["verdict"] for name, node in self.nodes(subject).items()}

    def codes(self, node):
        return [reason["code"] for reason in self.nodes()[node]["reasons"]]

    def configuration(self):
        return find(self.objects, "KubeVirt")["spec"]["configuration"]

    def developer(self):
        return self.configuration().setdefault("developerConfiguration", {})


def remove_earlier_failures(objects):
    """Leaves the last of the sample's three failed migrations, and returns the others."""
    earlier = [find(objects, MIGRATION, f"kubevirt-evacuation-f{i}") for i in (0, 1)]
    for each in earlier:
        objects.remove(each)
    return earlier


class FailedMigrationsTest(PlacementTest):
    sample = "can-after-it-failed-there/dump.yaml"

    def setUp(self):
        super().setUp()
        add_node(self.objects, "n3")
        self.earlier = remove_earlier_failures(self.objects)

    def test_repeated_refusals_leave_no_other_node_certain(self):
        self.objects += self.earlier
        nodes = self.nodes()
        self.assertEqual((nodes["n2"]["verdict"], nodes["n2"]["gap"]), ("cannot", True))
        self.assertEqual([reason["rule"] for reason in nodes["n3"]["reasons"]], ["repeated-failures"])

    def fail_with(self, reason):
        for each in self.objects:
            if "migrationState" in each.get("status", {}):
                each["status"]["migrationState"]["failureReason"] = reason

    def test_every_command_knows_of_the_refusal(self):
        self.objects.remove(find(self.objects, "Node", "n3"))
        n2 = self.nodes()["n2"]
        self.assertEqual((n2["verdict"], n2["gap"]), ("cannot", True))
        self.assertEqual([(r["code"], r["keys"]) for r in n2["reasons"]], [("feature", FEATURES)])
        self.assertIn("kubevirt-evacuation-f2", n2["reasons"][0]["text"])
        self.ask("why-not", "prod/app", "n2", exit_code=1)
        self.assertEqual(self.ask("where", "--all")["vms"][0]["gaps"], 1)
        (step,) = self.ask("drain-plan", "n1")["vms"]
        self.assertEqual(step["verdict"], "cannot")
        self.assertIn(FEATURES[0], step["why"])
        self.assertEqual(self.ask("migrate", "prod/app", "--to", "n2", "--dry-run")["verdict"], "refused")

    def test_either_record_is_enough(self):
        everything = self.objects
        self.objects = without(everything, MIGRATION)
        self.assertEqual(self.verdicts(), {"n2": "cannot", "n3": "can"})
        self.objects = everything
        del find(self.objects, VMI)["status"]["migrationState"]
        self.assertEqual(self.verdicts(), {"n2": "cannot", "n3": "can"})

    def test_a_drain_does_not_count_on_the_retry_that_is_running(self):
        state = {"migrationUid": "again", "sourceNode": "n1", "targetNode": "n2"}
        find(self.objects, VMI)["status"]["migrationState"] = state
        (step,) = self.ask("drain-plan", "n1")["vms"]
        self.assertEqual(step["target"], "n3")
        self.assertIn("may migrate it to n2", step["why"])

    def test_kinds_of_refusal(self):
        for message, code, keys, elsewhere in [
            ("the CPU is incompatible with host CPU: Host CPU does not provide required features: hle, rtm",
             "feature", ["hle", "rtm"], "can"),
            ("guest CPU doesn't match specification: extra features: ht, missing features: pku",
             "feature", ["pku"], "can"),
            ("guest CPU doesn't match specification: extra features: ht", "feature", ["ht"], "unknown"),
            ("Target CPU feature count 28 does not match source 26", "feature", [], "can"),
            ("0000:3b:00.1: VFIO migration is not supported in kernel", "machine-type", [], "unknown"),
            ("internal error: Unknown CPU model EPYC-Genoa", "model", ["EPYC-Genoa"], "can"),
            ("CPU model Icelake-Server is not supported by hypervisor", "model", ["Icelake-Server"], "can"),
            ("host CPU vendor does not match required CPU vendor Intel", "vendor", ["Intel"], "can"),
            ("Requested TSC frequency 2100000000 Hz is outside tolerance range ([1, 2] Hz)", "tsc", [], "can"),
            ("Emulator '/usr/libexec/qemu-kvm' does not support machine type 'pc-q35-rhel8.6.0'",
             "machine-type", ["pc-q35-rhel8.6.0"], "unknown"),
            (("qemu-kvm: Features 0x1c0 unsupported. Allowed features: 0x101\n"
              "error while loading state for instance 0x0 of device '0000:00:02.0:00.0/virtio-net'"),
             "machine-type", ["0000:00:02.0:00.0/virtio-net"], "unknown"),
            ("Unsafe migration: Migration without shared storage is unsafe",
             "not-migratable", ["unsafeMigrationOverride"], "cannot"),
        ]:  # fmt: skip
            with self.subTest(message):
                self.fail_with(f"virError(Code=9, Domain=31, Message='{message}')")
                nodes = self.nodes()
                reason = nodes["n2"]["reasons"][0]
                self.assertEqual((nodes["n2"]["verdict"], reason["code"], reason["keys"]), ("cannot", code, keys))
                self.assertEqual(nodes["n3"]["verdict"], elsewhere)

    def test_the_override_ends_an_unsafe_migration(self):
        self.fail_with("Unsafe migration: Migration without shared storage is unsafe")
        self.configuration()["migrations"] = {"unsafeMigrationOverride": True}
        self.assertEqual(self.verdicts(), {"n2": "can", "n3": "can"})

    def test_a_timeout_leaves_no_node_certain(self):
        self.fail_with("Live migration is not completed after 2400 seconds and has been aborted")
        self.assertEqual(self.verdicts(), {"n2": "unknown", "n3": "unknown"})

    def test_other_failures_are_only_noted(self):
        for message in [
            "internal error: client socket is closed",
            "warning: TSC frequency mismatch between VM (1 kHz) and host (2 kHz), and TSC scaling unavailable",
            "error while loading state for instance 0x0 of device 'ram'",
        ]:
            with self.subTest(message):
                self.fail_with(message)
                self.assertEqual(self.verdicts(), {"n2": "can", "n3": "can"})
                self.assertIn(message, " ".join(self.ask("where", "prod/app")["notes"]))

    def test_other_guests(self):
        add_vm(self.objects, "twin", "n1", "bank")
        named, _ = add_vm(self.objects, "named", "n1")
        named["spec"]["domain"]["cpu"]["model"] = "Skylake-Server-IBRS"
        twin = self.nodes("bank/twin")
        self.assertEqual((twin["n2"]["verdict"], twin["n3"]["verdict"]), ("unknown", "can"))
        self.assertNotIn("kubevirt-evacuation", str(twin))
        self.assertEqual(self.verdicts("prod/named")["n2"], "can")
        self.fail_with("guest CPU doesn't match specification: missing features: md-clear")
        self.assertEqual(self.verdicts("bank/twin")["n2"], "cannot")

    def test_a_later_success_of_the_vm_disproves_it(self):
        add_vm(self.objects, "twin", "n1")
        add_success(self.objects, "app", "n1", "n2")
        self.assertEqual(self.verdicts()["n2"], "can")
        self.assertEqual(self.verdicts("prod/twin")["n2"], "can")
        find(self.objects, MIGRATION, "ok")["status"]["migrationState"]["endTimestamp"] = "2026-12-01T08:00:00Z"
        self.assertEqual(self.verdicts()["n2"], "cannot")

    def test_a_later_success_of_a_similar_guest_casts_doubt(self):
        add_vm(self.objects, "twin", "n2")
        add_vm(self.objects, "third", "n1")
        add_success(self.objects, "twin", "n1", "n2")
        self.assertEqual(self.verdicts()["n2"], "unknown")
        self.assertEqual(self.verdicts("prod/third")["n2"], "can")

    def test_changes_since_the_failure(self):
        def rollout():
            condition = {"type": "Progressing", "status": "False", "lastTransitionTime": AFTERWARDS}
            find(self.objects, "KubeVirt")["status"]["conditions"] = [condition]

        def ready(node):
            return find(self.objects, "Node", node)["status"]["conditions"][0]

        def metadata(kind, name):
            return find(self.objects, kind, name)["metadata"]

        versions = {"observedKubeVirtVersion": "v1.9.1", "targetKubeVirtVersion": "v1.9.1"}
        original = self.objects
        for change, verdict in [
            (lambda: find(self.objects, "KubeVirt")["status"].update(versions), "can"),
            (lambda: metadata("Node", "n2").update(creationTimestamp=AFTERWARDS), "can"),
            (lambda: ready("n2").update(lastTransitionTime=AFTERWARDS), "unknown"),
            (rollout, "unknown"),
            (lambda: metadata(VMI, "app").update(creationTimestamp=AFTERWARDS), "unknown"),
            (lambda: ready("n3").update(lastTransitionTime=AFTERWARDS), "cannot"),
        ]:
            self.objects = copy.deepcopy(original)
            del find(self.objects, VMI)["status"]["migrationState"]
            change()
            self.assertEqual(self.verdicts()["n2"], verdict)

    def test_labels_do_not_clear_a_refusal(self):
        node = find(self.objects, "Node", "n2")
        node["metadata"]["labels"] |= {f"cpu-feature.node.kubevirt.io/{name}": "true" for name in FEATURES}
        self.assertEqual(self.verdicts()["n2"], "cannot")
        node["status"]["conditions"][0]["lastTransitionTime"] = AFTERWARDS
        self.assertEqual(self.verdicts()["n2"], "unknown")

    def test_the_reason_may_be_in_the_vmi_alone(self):
        for each in self.objects:
            if each["kind"] == MIGRATION:
                del each["status"]["migrationState"]["failureReason"]
        self.assertEqual(self.verdicts()["n2"], "cannot")

    def test_a_later_failure_does_not_hide_an_unsafe_migration(self):
        self.fail_with("Live migration has been aborted")
        first = next(each for each in self.objects if each["kind"] == MIGRATION)
        first["status"]["migrationState"]["failureReason"] = "Unsafe migration: no shared storage"
        self.assertEqual(self.verdicts(), {"n2": "cannot", "n3": "cannot"})

    def test_a_profile_change_of_unknown_time(self):
        names = {"virt-scout.io/cpu-profile": "cpu-" + "a" * 40, "virt-scout.io/cpu-profile-before": "cpu-" + "b" * 40}
        find(self.objects, "Node", "n2")["metadata"]["annotations"] |= names
        self.assertEqual(self.verdicts()["n2"], "unknown")


class MissingPodTest(PlacementTest):
    sample = "vmi-without-its-pod/dump.yaml"

    def setUp(self):
        super().setUp()
        self.big = find(self.objects, VMI, "big")

    def test_a_vmi_takes_room(self):
        self.assertEqual(self.verdicts(), {"n2": "cannot", "n3": "can"})
        self.assertEqual(self.codes("n2"), ["resources"])
        self.assertIn("other/big", " ".join(self.ask("where", "prod/app")["notes"]))
        self.assertEqual(self.ask("drain-plan", "n1")["vms"][0]["target"], "n3")

    def test_without_any_pod(self):
        self.objects = without(self.objects, "Pod")
        self.assertEqual(self.verdicts(), {"n2": "cannot", "n3": "can"})
        add = copy.deepcopy(find(self.objects, VMI, "app"))
        add["metadata"] |= {"name": "second", "uid": "second"}
        self.objects.append(add)
        self.assertEqual([vm["verdict"] for vm in self.ask("drain-plan", "n1")["vms"]], ["can", "cannot"])

    def test_a_vmi_with_its_pod_counts_once(self):
        _, pod = add_vm(self.objects, "half", "n3")
        find(self.objects, VMI, "half")["spec"]["domain"]["memory"]["guest"] = "40Gi"
        compute(pod)["memory"] = "41Gi"
        self.assertEqual(self.verdicts()["n3"], "can")

    def test_an_ended_vmi_takes_nothing(self):
        self.big["status"]["phase"] = "Failed"
        self.assertEqual(self.verdicts()["n2"], "can")

    def test_overcommit(self):
        self.developer()["memoryOvercommit"] = 200
        self.assertEqual(self.verdicts()["n2"], "can")

    def test_a_vmi_without_memory_leaves_its_node_open(self):
        del self.big["spec"]["domain"]["memory"]
        self.assertEqual(self.verdicts(), {"n2": "unknown", "n3": "can"})

    def test_the_target_of_its_migration(self):
        self.big["status"]["migrationState"] = {"migrationUid": "m", "sourceNode": "n2", "targetNode": "n3"}
        self.assertEqual(self.verdicts(), {"n2": "cannot", "n3": "cannot"})
        self.big["status"]["migrationState"] |= {"failed": True, "completed": True}
        self.assertEqual(self.verdicts()["n3"], "can")

    def test_a_vmi_that_is_starting(self):
        self.big["status"] = {"phase": "Scheduling", "activePods": {"p": "n3"}}
        self.assertEqual(self.verdicts(), {"n2": "can", "n3": "cannot"})

    def test_huge_pages_and_devices(self):
        domain = self.big["spec"]["domain"]
        domain["memory"] = {"guest": "8Gi", "hugepages": {"pageSize": "1Gi"}}
        domain["devices"]["gpus"] = [{"name": "gpu", "deviceName": "example.com/gpu"}]
        amounts = {"hugepages-1Gi": "8Gi", "example.com/gpu": "1"}
        for name in ("n2", "n3"):
            find(self.objects, "Node", name)["status"]["allocatable"] |= amounts
        compute(find(self.objects, "Pod", "virt-launcher-app-aaaaa")).update(amounts)
        nodes = self.nodes()
        self.assertEqual(sorted(r["keys"][0] for r in nodes["n2"]["reasons"]), sorted(amounts))
        self.assertEqual(nodes["n3"]["verdict"], "can")

    def test_anti_affinity_either_way(self):
        self.big["spec"]["domain"]["memory"]["guest"] = "1Gi"
        self.big["metadata"]["namespace"] = "prod"
        for vmi, other in ((self.big, "app"), (find(self.objects, VMI, "app"), "big")):
            vmi["spec"]["affinity"] = pod_term("podAntiAffinity", other)
            self.assertEqual(self.codes("n2"), ["pod-anti-affinity"])
            del vmi["spec"]["affinity"]

    def test_a_vm_that_is_not_migratable_does_not_put_the_others_in_doubt(self):
        vmi, _ = add_vm(self.objects, "pinned", "n1")
        vmi["status"]["conditions"][1] |= {"status": "False", "reason": "DisksNotLiveMigratable"}
        self.assertNotIn("free resources are not checked", " ".join(self.ask("drain-plan", "n1")["notes"]))

    def test_an_exhausted_quota_is_a_reason_in_every_command(self):
        self.objects.append(quota("prod", {"requests.memory": "100Gi"}, {"requests.memory": "65Gi"}))
        for objects in (self.objects, without(self.objects, "Pod")):
            self.objects = objects
            for command in ("where prod/app", "why-not prod/app n3", "drain-plan n1", "migrate prod/app --dry-run"):
                self.assertIn("ResourceQuota budget", str(self.ask(*command.split())), command)
            self.assertEqual(self.ask("where", "--all")["vms"][0]["cannot"], [{"code": "resources", "nodes": 2}])

    def test_a_quota_on_limits_makes_kubevirt_set_them(self):
        self.objects.append(quota("prod", {"limits.memory": "120Gi"}, {}))
        self.assertEqual(self.verdicts()["n3"], "cannot")
        self.objects[-1]["status"]["hard"]["limits.memory"] = "130Gi"
        self.assertEqual(self.verdicts()["n3"], "can")

    def test_a_quota_that_only_kubevirt_reports(self):
        condition = {"type": "migrationRejectedByResourceQuota", "status": "True"}
        self.objects.append({
            "apiVersion": "kubevirt.io/v1", "kind": MIGRATION, "metadata": {"name": "m", "namespace": "prod"},
            "spec": {"vmiName": "app"}, "status": {"phase": "Pending", "conditions": [condition]},
        })  # fmt: skip
        self.assertEqual(self.codes("n3"), ["resources"])


class PendingVmiTest(PlacementTest):
    sample = "vmi-without-its-pod/dump.yaml"

    def setUp(self):
        super().setUp()
        self.vmi = find(self.objects, VMI, "app")
        self.vmi["status"] = {"phase": "Scheduling"}
        self.pod = find(self.objects, "Pod", "virt-launcher-app-aaaaa")
        del self.pod["spec"]["nodeName"]
        self.pod["status"] = {"phase": "Pending"}
        find(self.objects, "Node", "n1")["spec"] = {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}

    def test_with_and_without_its_pod(self):
        for _ in range(2):
            self.assertEqual(self.codes("n1"), ["not-running", "taint"])
            self.assertEqual(self.codes("n2"), ["not-running", "resources"])
            self.assertEqual(self.codes("n3"), ["not-running"])
            self.objects = [o for o in self.objects if o is not self.pod]

    def test_a_model_that_no_node_has(self):
        self.objects.remove(self.pod)
        self.vmi["spec"]["domain"]["cpu"]["model"] = "EPYC"
        self.assertEqual(self.nodes()["n3"]["reasons"][1]["keys"], ["cpu-model.node.kubevirt.io/EPYC"])

    def test_a_quota_counts_only_until_the_pod_exists(self):
        self.objects.append(quota("prod", {"pods": "1"}, {"pods": "1"}))
        self.assertEqual(self.codes("n3"), ["not-running"])
        self.objects.remove(self.pod)
        self.assertEqual(self.codes("n3"), ["not-running", "resources"])


class TargetPodTest(PlacementTest):
    """The sample is from a real virt-controller. The launcher has 4364Mi and a console log of 35M."""

    sample = "overhead-changed/dump.json"
    subject = "where/tight"
    present = 4364 * MIB + 35_000_000
    real_target = 6824137664 + 35_000_000

    def setUp(self):
        super().setUp()
        self.launcher = find(self.objects, "Pod", "virt-launcher-tight-slq7l")
        self.room = find(self.objects, "Node", "f2")["status"]["allocatable"]
        self.vmi = find(self.objects, VMI)

    def defaults(self):
        del self.configuration()["additionalGuestMemoryOverheadRatio"]

    def with_free(self, resource, amount):
        self.objects = [o for o in self.objects if o["kind"] != "Pod" or o is self.launcher]
        self.room[resource] = f"{amount}m" if resource == "cpu" else str(amount)
        return self.verdicts()["f2"]

    def assert_requests(self, resource, amount):
        self.assertEqual((self.with_free(resource, amount - 1), self.with_free(resource, amount)), ("cannot", "can"))

    def test_a_raised_overhead_ratio(self):
        self.assertEqual(self.codes("f2"), ["resources"])
        self.assert_requests("memory", self.real_target)

    def test_a_specification_that_cannot_be_read(self):
        self.vmi["spec"]["domain"]["resources"] = {"requests": {"cpu": "many"}}
        self.assertEqual(self.verdicts()["f2"], "unknown")

    def test_unchanged_settings(self):
        self.defaults()
        self.assert_requests("memory", self.present)
        self.assert_requests("cpu", 105)

    def test_a_removed_overhead_ratio(self):
        self.defaults()
        compute(self.launcher)["memory"] = "6824137664"
        self.vmi["status"]["memory"]["memoryOverhead"] = "2529170368"
        self.assert_requests("memory", self.present)
        # Without the reported overhead, admission may have raised the request.
        del self.vmi["status"]["memory"]["memoryOverhead"]
        verdicts = [self.with_free("memory", free) for free in (self.present - 1, self.present, self.real_target)]
        self.assertEqual(verdicts, ["cannot", "unknown", "can"])

    def test_memory_overcommit(self):
        self.defaults()
        self.developer()["memoryOvercommit"] = 200
        self.assert_requests("memory", self.present - 2048 * MIB)
        del self.developer()["memoryOvercommit"]
        compute(self.launcher)["memory"] = "2316Mi"
        self.assert_requests("memory", self.present)

    def test_cpu_allocation_ratio(self):
        self.defaults()
        self.developer()["cpuAllocationRatio"] = 1
        self.assert_requests("cpu", 1005)
        self.developer()["cpuAllocationRatio"] = 20
        self.assert_requests("cpu", 55)
        self.vmi["spec"]["domain"]["resources"] = {"requests": {"cpu": "100m"}}
        self.assert_requests("cpu", 105)

    def test_support_containers(self):
        self.defaults()
        resources = {"requests": {"memory": "1035M"}, "limits": {"memory": "2G"}}
        self.configuration()["supportContainerResources"] = [{"type": "guest-console-log", "resources": resources}]
        self.assert_requests("memory", self.present + 1_000_000_000)
        self.configuration()["virtualMachineOptions"] = {"disableSerialConsoleLog": {}}
        self.assert_requests("memory", 4364 * MIB)

    def test_the_overhead_of_a_network_binding(self):
        self.defaults()
        self.vmi["spec"]["domain"]["devices"]["interfaces"] = [{"name": "net", "binding": {"name": "plugin"}}]
        plugin = {"computeResourceOverhead": {"requests": {"memory": "500Mi"}}}
        self.configuration()["network"] = {"binding": {"plugin": plugin}}
        self.assert_requests("memory", self.present + 500 * MIB)

    def test_emulation(self):
        self.defaults()
        self.assertEqual(self.with_free("devices.kubevirt.io/kvm", 0), "can")
        self.developer()["useEmulation"] = False
        self.assert_requests("devices.kubevirt.io/kvm", 1)

    def test_a_new_runtime_class(self):
        self.defaults()
        self.configuration()["defaultRuntimeClass"] = "sandbox"
        self.assertEqual(self.verdicts()["f2"], "unknown")
        self.launcher["spec"]["runtimeClassName"] = "sandbox"
        self.assertEqual(self.verdicts()["f2"], "can")

    def test_new_node_selectors(self):
        self.defaults()
        self.vmi["spec"]["domain"]["features"]["hyperv"] = {"synic": {"enabled": True}}
        find(self.objects, "Node", "f2")["metadata"]["labels"].pop("hyperv.node.kubevirt.io/synic", None)
        self.assertEqual(self.codes("f2"), [])
        self.developer()["featureGates"] = ["HypervStrictCheck"]
        self.assertEqual(self.codes("f2"), ["selector"])
        self.developer().update(featureGates=[], nodeSelectors={"rack": "a"})
        self.assertEqual(self.codes("f2"), ["selector"])

    def test_the_quota_counts_the_new_requests(self):
        self.room["memory"] = "64Gi"
        self.objects.append(quota("where", {"requests.memory": "10Gi"}, {"requests.memory": str(self.present)}))
        self.assertEqual(self.verdicts()["f2"], "cannot")
        self.defaults()
        self.assertEqual(self.verdicts()["f2"], "can")
        compute(self.launcher)["memory"] = "6824137664"
        self.assertEqual(self.verdicts()["f2"], "unknown")


class AfterToTest(PlacementTest):
    sample = "after-to/dump.json"
    subject = "where/named"

    def test_the_vm_moves_again(self):
        for objects in (self.objects, without(self.objects, MIGRATION)):
            self.objects = objects
            self.assertEqual(self.ask("migrate", self.subject, "--to", "f2", "--dry-run", exit_code=0)["verdict"], "ok")
            self.assertEqual(self.ask("drain-plan", "f1")["vms"][0]["verdict"], "can")

    def test_only_what_the_migration_added_is_dropped(self):
        find(self.objects, "Pod", "virt-launcher-named-7b9n5")["spec"]["nodeSelector"]["rack"] = "a"
        self.assertEqual(self.verdicts()["f2"], "unknown")
        find(self.objects, MIGRATION)["spec"]["addedNodeSelector"]["rack"] = "a"
        self.assertEqual(self.verdicts()["f2"], "can")


class WhereAllTest(PlacementTest):
    """`where --all` shares results between similar VMs. It must still agree with `where`."""

    sample = "can-after-it-failed-there/dump.yaml"

    def add_volume(self, name, zone):
        volume = {"csi": {"driver": "disks", "volumeHandle": name}}
        if zone:
            terms = [{"matchExpressions": [{"key": "zone", "operator": "In", "values": [zone]}]}]
            volume["nodeAffinity"] = {"required": {"nodeSelectorTerms": terms}}
        bound = {"name": name, "namespace": "prod", "annotations": {"pv.kubernetes.io/bind-completed": "yes"}}
        self.objects += [
            {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": volume},
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": bound, "spec": {"volumeName": name}},
        ]
        return [{"name": "disk", "persistentVolumeClaim": {"claimName": name}}]

    def add_random_node(self, name, pick):
        node = add_node(self.objects, name)
        node["metadata"]["labels"]["zone"] = pick("ab")
        node["status"]["allocatable"]["memory"] = pick(["24Gi", "32Gi", "128Gi"])
        node["spec"]["taints"] = pick([[], [], [{"key": "gpu", "effect": "NoSchedule"}]])
        drivers = [{"name": "disks", "allocatable": {"count": pick([2, 3, 30])}}]
        csi = {"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": name}}
        self.objects.append(csi | {"spec": {"drivers": drivers}})

    def add_random_vm(self, name, node, pick):
        vmi, pod = add_vm(self.objects, name, node)
        app, gibibytes = pick("uvwxyz"), pick([1, 4, 8])
        vmi["spec"]["domain"]["memory"]["guest"] = f"{gibibytes}Gi"
        compute(pod)["memory"] = f"{gibibytes * 1024 + pick([276, 276, 2000])}Mi"
        selector = {"matchLabels": {"app": app}}
        spread = {"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule", "labelSelector": selector}
        wishes = pick([
            {}, {"tolerations": [{"key": "gpu", "operator": "Exists"}]}, {"topologySpreadConstraints": [spread]},
            {"affinity": pod_term("podAntiAffinity", pick("uvwxyz"))},
            {"affinity": pod_term("podAffinity", pick("uvwxyz"), pick([HOSTNAME, "zone"]))},
        ]) | {"volumes": self.add_volume(name, pick([None, None, "a"])) if pick([0, 1]) else []}  # fmt: skip
        for each in (vmi, pod):
            each["metadata"]["labels"]["app"] = app
            each["spec"] |= wishes

    def test_it_agrees_with_where(self):
        pick = random.Random(1).choice
        nodes = [f"m{i}" for i in range(10)]
        for name in nodes:
            self.add_random_node(name, pick)
        for i in range(40):
            self.add_random_vm(f"vm{i}", pick(nodes), pick)
        dump = self.dump(self.objects)
        seen = set()
        for vm in self.answer("where", "--all", "--from", dump)["vms"]:
            answers = self.answer("where", vm["vmi"], "--from", dump)["nodes"]
            alone = collections.Counter(
                node["reasons"][0]["code"] if node["verdict"] == "cannot" else node["verdict"] for node in answers
            )
            together = {each["code"]: each["nodes"] for each in vm["cannot"]}
            self.assertEqual(collections.Counter(together, can=vm["can"], unknown=vm["unknown"]), alone, vm["vmi"])
            seen |= set(alone)
        codes = {"taint", "resources", "volume", "pod-affinity", "pod-anti-affinity", "topology-spread", "feature"}
        self.assertLessEqual(codes | {"can", "unknown"}, seen)

    def test_a_volume_that_does_not_attach(self):
        remove_earlier_failures(self.objects)
        add_node(self.objects, "n3")
        find(self.objects, VMI)["spec"]["volumes"] = self.add_volume("data", None)
        self.assertEqual(self.verdicts()["n3"], "can")
        self.objects.append({
            "apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttachment", "metadata": {"name": "a"},
            "spec": {"nodeName": "n3", "source": {"persistentVolumeName": "data"}},
            "status": {"attachError": {"message": "timed out"}},
        })  # fmt: skip
        self.assertEqual(self.verdicts()["n3"], "unknown")
        self.assertEqual(self.ask("where", "--all")["vms"][0]["unknown"], 1)


if __name__ == "__main__":
    unittest.main()
