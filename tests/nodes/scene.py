# SPDX-License-Identifier: Apache-2.0
"""VMs in a namespace of their own on the first node, and the ways in which a cluster stops their launchers."""

from datetime import UTC, datetime

import images
from cache import run
from node import HARD_DISK, HARD_MEMORY, MIB, SOFT_DISK, SOFT_MEMORY
from real_cluster import SPACE, is_ready
from sandbox import until

NOTE = "standin.virt-scout.io/"
ENDS = ("moved", "move-orphaned", "guest-stopped", "guest-killed")
UNITS = {"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30}


def bytes_of(quantity):
    return int(quantity[:-2]) * UNITS[quantity[-2:]] if quantity[-2:] in UNITS else int(quantity)


def seconds_since(moment, happening):
    return (datetime.fromisoformat(happening["time"]) - moment).total_seconds()


def now():
    return datetime.now(UTC)


class Scene:
    def __init__(self, cluster, space):
        self.cluster, self.api, self.space = cluster, cluster.api, space
        self.node, self.other = cluster.nodes
        self.vmis = f"/apis/kubevirt.io/v1/namespaces/{space}/virtualmachineinstances"
        self.vms = f"/apis/kubevirt.io/v1/namespaces/{space}/virtualmachines"
        self.launchers = {}  # the first pod of each VM
        cluster.make_namespace(space)

    def add_vm(self, name, strategy="LiveMigrate", migratable=True, grace=90, resources=None, share=None, spec=None,
               annotations=None, owned=False, **notes):
        """An owned VMI belongs to a VirtualMachine. Keyword arguments beyond these are the stand-in's annotations."""
        condition = {"status": "True"} if migratable else {"status": "False", "reason": "DisksNotLiveMigratable"}
        vmi = {
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
            "metadata": {"name": name, "annotations": {
                **(annotations or {}), **{NOTE + key.replace("_", "-"): str(value) for key, value in notes.items()}}},
            "spec": {"evictionStrategy": strategy, "terminationGracePeriodSeconds": grace, **(spec or {}), "domain": {
                "devices": {"filesystems": [{"name": share, "virtiofs": {}}]} if share else {},
                "memory": {"guest": "64Mi"}, "resources": {"requests": {"memory": "64Mi"}, **(resources or {})}}},
            "status": {"phase": "Running", "nodeName": self.node.name, "conditions": [{"type": "LiveMigratable", **condition}]}}
        if owned:
            vm = self.api.make(self.vms, {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "metadata": {"name": name},
                                          "spec": {"runStrategy": "Always", "template": {"spec": vmi["spec"]}}})
            vmi["metadata"]["ownerReferences"] = [{"apiVersion": vm["apiVersion"], "kind": vm["kind"], "name": name,
                                                   "uid": vm["metadata"]["uid"], "controller": True}]
        self.api.make(self.vmis, vmi)
        self.launchers[name] = None

    def await_launchers(self, event="launcher-polled"):
        for name in self.launchers:
            self.await_event(name, event)
            self.launchers[name] = until(f"the launcher of {name} is Ready", lambda name=name: next(
                filter(is_ready, self.cluster.pods(self.space, f"vm.kubevirt.io/name={name}")), None))["metadata"]

    def protection(self):
        """The rows of `scoutctl protection`, by VM."""
        rows = (self.cluster.ask("protection") or {}).get("vms", [])
        return {row["vmi"].split("/")[1]: row for row in rows if row["vmi"].startswith(f"{self.space}/")}

    def await_protection(self, *names):
        """Returns the rows once all VMs have one and these are protected."""
        def settled():
            rows = self.protection()
            return rows.keys() == self.launchers.keys() and all(rows[name]["verdict"] == "protected" for name in names) and rows
        self.await_launchers()
        try:
            return until("protection", settled, 60)
        except AssertionError:
            raise AssertionError(f"expected {names} to be protected, found {self.protection()}") from None

    def told(self, name, *kinds):
        return [one for one in self.cluster.happenings()
                if one.get("vmi") == f"{self.space}/{name}" and (not kinds or one["event"] in kinds)]

    def await_event(self, name, *kinds):
        return until(f"{' or '.join(kinds)} of {name}", lambda: self.told(name, *kinds))[0]

    def await_ends(self, meanwhile=lambda: None):
        """How each VM ended on its node, by name."""
        def ended():
            meanwhile()
            return all(self.told(name, *ENDS) for name in self.launchers)
        until("every VM has moved or ended", ended, 120 + 30 * len(self.launchers))
        return {name: self.told(name, *ENDS)[0]["event"] for name in self.launchers}

    def pod_events(self, name, reason):
        selector = f"involvedObject.name={self.launchers[name]['name']},reason={reason}"
        return self.api.get(f"/api/v1/namespaces/{self.space}/events?fieldSelector={selector}")["items"]

    def pass_soft_memory(self):
        self.node.fill_memory((SOFT_MEMORY + HARD_MEMORY) // 2)

    def pass_hard_memory(self):
        self.node.fill_memory(HARD_MEMORY + 200 * MIB)

    def pass_soft_disk(self):
        self.node.fill_disk((SOFT_DISK + HARD_DISK) // 2)

    def delete_pods(self):
        run("kubectl", "delete", "pod", "--wait=false", "-n", self.space, *(pod["name"] for pod in self.launchers.values()))

    def drain(self):
        run("kubectl", "drain", self.node.name, "--pod-selector=kubevirt.io=virt-launcher", "--delete-emptydir-data",
            "--timeout=180s")

    def taint(self):
        run("kubectl", "taint", "node", self.node.name, "maintenance=now:NoExecute")

    def room_for_vms(self):
        """The node's allocatable memory that the pods of virt-scout and KubeVirt do not request."""
        ours = [container["resources"].get("requests", {}).get("memory", "0")
                for pod in self.cluster.pods(SPACE) + self.cluster.pods("kubevirt")
                if pod["spec"].get("nodeName") == self.node.name and pod["status"]["phase"] not in ("Failed", "Succeeded")
                for container in pod["spec"]["containers"]]
        allocatable = self.api.get(f"/api/v1/nodes/{self.node.name}")["status"]["allocatable"]["memory"]
        return bytes_of(allocatable) - sum(map(bytes_of, ours))

    def preempt(self):
        """A pod of higher priority asks for all of that room."""
        run("kubectl", "create", "priorityclass", self.space, "--value=1000")
        self.api.make(f"/api/v1/namespaces/{self.space}/pods", {
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "important"},
            "spec": {"priorityClassName": self.space, "nodeSelector": {"kubernetes.io/hostname": self.node.name},
                     "terminationGracePeriodSeconds": 0,
                     "containers": [{"name": "sleep", "image": images.PAUSE,
                                     "resources": {"requests": {"memory": str(self.room_for_vms())}}}]}})

    def kill_agent(self):
        """SIGKILL, and no successor before clear(). Returns the moment from which the agent did nothing."""
        container = self.cluster.agent_on(self.node)["status"]["containerStatuses"][0]["containerID"].split("//")[1]
        kill = ("ctr", "-n", "k8s.io", "tasks", "kill", "--signal")
        # The kubelet restarts a dead container at once, unless its pod is deleted. So freeze it until then.
        self.node.run(*kill, "SIGSTOP", container)
        frozen = now()
        self.cluster.label(self.node, None)
        until("the agent's pod is deleted", lambda: "deletionTimestamp" in self.cluster.agent_on(self.node)["metadata"])
        self.node.run(*kill, "SIGKILL", container)
        return frozen

    def clear(self):
        """Leaves the cluster as it was."""
        path = f"/api/v1/nodes/{self.node.name}"
        self.node.relieve()
        self.cluster.command("resume-api")
        self.api.call("DELETE", self.vms)
        self.api.call("DELETE", self.vmis)
        self.api.call("DELETE", f"/api/v1/namespaces/{self.space}/pods", {"gracePeriodSeconds": 1})
        until("the pods are gone", lambda: not self.cluster.pods(self.space))
        self.cluster.label(self.node, "true")
        self.api.merge(path, {"spec": {"unschedulable": None}})
        if any(taint["key"] == "maintenance" for taint in self.api.get(path)["spec"].get("taints", [])):
            run("kubectl", "taint", "node", self.node.name, "maintenance-")
        until("the node has no taint", lambda: not self.api.get(path)["spec"].get("taints"))
        self.cluster.await_kubevirt()
