# SPDX-License-Identifier: Apache-2.0
"""Applies printed commands to a dump, as the API server and KubeVirt's controllers would."""

import argparse
import copy
import json
import shlex

from cluster_builder import name_of, uid_of

KINDS = {
    "vm": "VirtualMachine",
    "vmi": "VirtualMachineInstance",
    "vmim": "VirtualMachineInstanceMigration",
    "pvc": "PersistentVolumeClaim",
    "pdb": "PodDisruptionBudget",
}
READING = {"get", "describe", "logs", "exec", "top", "events", "edit", "rollout"}
LIVE_FIELDS = ("nodeSelector", "affinity", "tolerations")
OUTDATED = "kubevirt.io/outdatedLauncherImage"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"
CORDON = "node.kubernetes.io/unschedulable"


def changes_objects(command):
    """Whether it is a command of kubectl or virtctl that changes something without asking."""
    program, verb, *_ = shlex.split(command)
    return program in ("kubectl", "virtctl") and verb not in READING


def merge(target, patch):
    """RFC 7386."""
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        if value is None:
            result.pop(key, None)
        else:
            result[key] = merge(result.get(key), value)
    return result


def drop_conditions(item, *kinds):
    item["status"]["conditions"] = [c for c in item["status"].get("conditions", []) if c["type"] not in kinds]


class LiveObjects:
    """A copy of a dump. An unknown command or flag raises an error, and so does one that the server would refuse."""

    def __init__(self, objects):
        self.objects = json.loads(json.dumps(objects))

    def run(self, command):
        parser = argparse.ArgumentParser(exit_on_error=False)
        parser.add_argument("words", nargs="+")
        for flags in (("-n", "--namespace"), ("-p", "--patch"), ("--type",), ("--grace-period",)):
            parser.add_argument(*flags)
        for flag in ("--overwrite", "--force"):
            parser.add_argument(flag, action="store_true")
        options, unknown = parser.parse_known_intermixed_args(shlex.split(command))
        assert not unknown, command
        program, verb, *words = options.words
        getattr(self, f"{program}_{verb}")(options, *words)

    def apply(self, action):
        """One entry of `actions`. Only the type run needs its command."""
        if action["type"] == "run":
            self.run(action["command"])
            return
        kind, *namespace, name = action["object"].split("/")
        options = argparse.Namespace(namespace=next(iter(namespace), None), type="merge", patch=action["patch"])
        if action["type"] == "restart":
            self.virtctl_restart(options, name)
        else:
            {"patch": self.kubectl_patch, "delete": self.kubectl_delete}[action["type"]](options, kind, name)

    def all(self, kind):
        kind = KINDS.get(kind, kind).lower()
        return [each for each in self.objects if each["kind"].lower() == kind]

    def get(self, kind, name, namespace=None):
        (found,) = [o for o in self.all(kind) if (name_of(o), o["metadata"].get("namespace")) == (name, namespace)]
        return found

    def launchers(self, vmi):
        owner = "kubevirt.io/created-by"
        return [pod for pod in self.all("pod") if pod["metadata"].get("labels", {}).get(owner) == uid_of(vmi)]

    def kubectl_patch(self, options, kind, name):
        assert options.type == "merge", "custom resources have no strategic merge"
        item = self.get(kind, name, options.namespace)
        patch = json.loads(options.patch)
        assert item["kind"] != "VirtualMachineInstance" or "spec" not in patch, "a VMI's spec is immutable"
        item.update(merge(item, patch))
        if item["kind"] == "VirtualMachine":
            self.update_live(item)
        elif item["kind"] == "ResourceQuota":
            item["status"]["hard"] = dict(item["spec"]["hard"])
        elif item["kind"] == "KubeVirt":
            self.update_workloads(item)

    def update_live(self, vm):
        """The VMI gets the new placement, and its launcher pod stays as it is."""
        (kubevirt,) = self.all("kubevirt")
        if kubevirt["spec"]["configuration"].get("vmRolloutStrategy") == "Stage":
            return
        vmi = self.get("vmi", name_of(vm), vm["metadata"]["namespace"])
        template = vm["spec"]["template"]["spec"]
        vmi["spec"] = merge(vmi["spec"], dict.fromkeys(LIVE_FIELDS))
        vmi["spec"] |= {key: copy.deepcopy(template[key]) for key in LIVE_FIELDS if key in template}

    def update_workloads(self, kubevirt):
        """The workload updater migrates the VMIs that have an outdated launcher."""
        if "LiveMigrate" in kubevirt["spec"].get("workloadUpdateStrategy", {}).get("workloadUpdateMethods", []):
            for vmi in self.all("vmi"):
                if {"type": "LiveMigratable", "status": "True"}.items() <= self.migratable(vmi).items():
                    vmi["metadata"].get("labels", {}).pop(OUTDATED, None)

    @staticmethod
    def migratable(vmi):
        return next(each for each in vmi["status"]["conditions"] if each["type"] == "LiveMigratable")

    def kubectl_label(self, options, kind, name, *pairs):
        labels = self.get(kind, name, options.namespace)["metadata"].setdefault("labels", {})
        for pair in pairs:
            key, assigns, value = pair.partition("=")
            if assigns:
                assert options.overwrite or labels.get(key, value) == value, f"{key} already has a value"
                labels[key] = value
            else:
                del labels[key.removesuffix("-")]

    def kubectl_taint(self, _, kind, name, taint):
        spec = self.get(kind.removesuffix("s"), name)["spec"]
        pair, _, effect = taint.removesuffix("-").partition(":")
        key, _, value = pair.partition("=")
        spec["taints"] = [each for each in spec.get("taints", []) if each["key"] != key]
        if not taint.endswith("-"):
            spec["taints"].append({"key": key, "value": value, "effect": effect})
            if key == OUT_OF_SERVICE:
                self.clear_node(name)

    def clear_node(self, name):
        """The pod garbage collector deletes the node's pods. KubeVirt does not restart a VM that is run manually."""
        for vmi in [each for each in self.all("vmi") if each["status"].get("nodeName") == name]:
            vm = self.get("vm", name_of(vmi), vmi["metadata"]["namespace"])
            assert vm["spec"]["runStrategy"] == "Manual"
            vm["status"] = {"printableStatus": "Stopped"}
            self.objects.remove(vmi)
        for each in self.all("pod") + self.all("volumeattachment"):
            if each["spec"].get("nodeName") == name:
                self.objects.remove(each)

    def kubectl_uncordon(self, options, name):
        self.get("node", name)["spec"].pop("unschedulable")
        self.kubectl_taint(options, "node", name, f"{CORDON}-")

    def kubectl_delete(self, options, kind, name):
        item = self.get(kind, name, options.namespace)
        self.objects.remove(item)
        for vmi in self.all("vmi"):
            vmi["status"].get("activePods", {}).pop(uid_of(item), None)

    def virtctl_restart(self, options, name):
        """The VM starts again from its template, on the same node. Its devices still decide whether it can migrate."""
        vm, vmi = (self.get(kind, name, options.namespace) for kind in ("vm", "vmi"))
        old, new = vmi["spec"], copy.deepcopy(vm["spec"]["template"]["spec"])
        vmi["spec"] = new
        vmi["metadata"].get("labels", {}).pop(OUTDATED, None)
        vmi["status"].pop("migrationState", None)
        drop_conditions(vm, "RestartRequired")
        (pod,) = self.launchers(vmi)
        selector = merge(pod["spec"]["nodeSelector"], dict.fromkeys(old.get("nodeSelector", {})))
        selector = {key: value for key, value in selector.items() if not key.startswith("cpu-")}
        selector |= new.get("nodeSelector", {})
        if (model := new["domain"]["cpu"]["model"]) not in ("host-model", "host-passthrough"):
            selector[f"cpu-model.node.kubevirt.io/{model}"] = "true"
        for feature in new["domain"]["cpu"].get("features", []):
            selector[f"cpu-feature.node.kubevirt.io/{feature['name']}"] = "true"
        assert selector.items() <= self.get("node", pod["spec"]["nodeName"])["metadata"]["labels"].items()
        pod["spec"]["nodeSelector"] = selector
        if not new.get("affinity", {}).get("nodeAffinity"):
            (term,) = pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"][
                "nodeSelectorTerms"
            ]
            term["matchExpressions"] = [each for each in term["matchExpressions"] if "kubevirt.io" in each["key"]]
