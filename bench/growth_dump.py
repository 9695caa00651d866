# SPDX-License-Identifier: Apache-2.0
"""A dump that is shaped like a real cluster, in any size.

Each node has 20 VMs and 30 other pods. A VM has a volume and three Events. VMs come in groups of three that spread over the
zones and avoid each other's nodes. Five pods of a node belong to DaemonSets. The others belong to ReplicaSets of five pods,
which have PodDisruptionBudgets. Each ten nodes add a namespace, and all namespaces use the same labels.
"""

import json
import random
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Object = dict[str, Any]

VMS_PER_NODE, REPLICAS_PER_NODE, DAEMON_SETS = 20, 25, 5
HOSTNAME, ZONE = "kubernetes.io/hostname", "topology.kubernetes.io/zone"
DRIVER = "csi.example.com"
TIME = "2026-11-27T23:04:15Z"
VM_TEXT = json.dumps(json.loads(Path(__file__).with_name("dump_objects.json").read_text()))


def uid_of(name: str) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_OID, name))


def make(version: str, kind: str, name: str, space: str = "", **parts: Any) -> Object:
    metadata = {"name": name, "uid": uid_of(f"{kind}/{space}/{name}"), "creationTimestamp": TIME}
    return {"apiVersion": version, "kind": kind, **parts,
            "metadata": metadata | ({"namespace": space} if space else {}) | parts.get("metadata", {})}


def node_objects(template: Object, number: int) -> Iterator[Object]:
    name = f"node-{number}"
    node = json.loads(json.dumps(template).replace("@NODE@", name))
    node["metadata"]["labels"][ZONE] = f"zone-{number % 3}"
    node["status"]["conditions"] += [{"type": f"{each}Pressure", "status": "False"} for each in ("Memory", "Disk", "PID")]
    yield node
    yield make("storage.k8s.io/v1", "CSINode", name,
               spec={"drivers": [{"name": DRIVER, "nodeID": name, "allocatable": {"count": 128}}]})


def volume_objects(name: str, space: str, node: str) -> Iterator[Object]:
    volume = f"pvc-{uid_of(name)}"
    common = {"accessModes": ["ReadWriteMany"], "storageClassName": "block", "volumeMode": "Block"}
    yield make("v1", "PersistentVolumeClaim", name, space, spec=common | {"volumeName": volume}, status={"phase": "Bound"},
               metadata={"annotations": {"pv.kubernetes.io/bind-completed": "yes"}})
    yield make("v1", "PersistentVolume", volume, status={"phase": "Bound"},
               spec=common | {"csi": {"driver": DRIVER, "volumeHandle": volume}, "claimRef": {"namespace": space, "name": name}})
    yield make("storage.k8s.io/v1", "VolumeAttachment", f"csi-{volume}", status={"attached": True},
               spec={"attacher": DRIVER, "nodeName": node, "source": {"persistentVolumeName": volume}})


def event_about(subject: Object, reason: str, message: str) -> Object:
    metadata = subject["metadata"]
    about = {key: metadata[key] for key in ("name", "namespace", "uid")} | {key: subject[key] for key in ("apiVersion", "kind")}
    return make("v1", "Event", f"{metadata['name']}.{reason.lower()}", metadata["namespace"], involvedObject=about,
                reason=reason, message=message, type="Normal", count=1, firstTimestamp=TIME, lastTimestamp=TIME)


def vm_objects(name: str, space: str, node: str, group: str, size: tuple[int, int]) -> Iterator[Object]:
    text = VM_TEXT.replace("@VM@", name).replace("@NODE@", node).replace('"shop"', f'"{space}"')
    vmi, pod = json.loads(text.replace("@VMI_UID@", uid_of(f"vmi/{name}")).replace("@POD_UID@", uid_of(f"pod/{name}")))
    cores, gib = size
    selector = {"labelSelector": {"matchLabels": {"group": group}}}
    for each in (vmi, pod):
        each["metadata"]["labels"]["group"] = group
        each["spec"]["topologySpreadConstraints"] = [
            {"maxSkew": 2, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule", **selector}]
        each["spec"]["affinity"] = {"podAntiAffinity": {
            "requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": HOSTNAME, **selector}]}}
        each["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": name}})
    domain = vmi["spec"]["domain"]
    domain["cpu"]["cores"] = vmi["status"]["currentCPUTopology"]["cores"] = cores
    domain["memory"]["guest"] = f"{gib}Gi"
    domain["devices"]["disks"].append({"name": "data", "disk": {"bus": "virtio"}})
    vmi["status"]["memory"] = {}
    del pod["metadata"]["annotations"]["kubevirt.io/memory-overhead-bytes"]
    pod["spec"]["containers"][0]["resources"]["requests"] |= {"cpu": f"{cores}00m", "memory": f"{gib * 1026 + 260 + 8 * cores}Mi"}
    yield from (vmi, pod)
    yield from volume_objects(name, space, node)
    yield event_about(pod, "Scheduled", f"Successfully assigned {space}/{pod['metadata']['name']} to {node}")
    yield event_about(pod, "Started", "Started container compute")
    yield event_about(vmi, "Started", "VirtualMachineInstance started.")


def other_pod(app: str, space: str, node: str, controller: str, size: tuple[int, int]) -> Object:
    owner = {"apiVersion": "apps/v1", "kind": controller, "name": app, "uid": uid_of(f"{space}/{app}"), "controller": True}
    requests = {"cpu": f"{size[0]}m", "memory": f"{size[1]}Mi"}
    return make("v1", "Pod", f"{app}-{node}", space,
                metadata={"labels": {"app": app, "pod-template-hash": owner["uid"]}, "ownerReferences": [owner]},
                spec={"nodeName": node, "containers": [{"name": "main", "image": "app", "resources": {"requests": requests}}]},
                status={"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]})


def tenant_objects(space: str, nodes: list[str], draw: random.Random) -> Iterator[Object]:
    yield make("v1", "Namespace", space)
    for number in range(len(nodes) * VMS_PER_NODE):
        size = draw.choice((1, 2, 4, 8)), draw.choice((1, 2, 4, 8, 16))
        yield from vm_objects(f"{space}-vm-{number}", space, nodes[number % len(nodes)], f"group-{number // 3}", size)
    for number in range(len(nodes) * REPLICAS_PER_NODE // 5):
        app = f"app-{number}"
        size = draw.randrange(50, 550, 50), draw.randrange(64, 704, 64)
        for replica in range(5):
            yield other_pod(app, space, nodes[(5 * number + replica) % len(nodes)], "ReplicaSet", size)
        yield make("policy/v1", "PodDisruptionBudget", app, space, spec={"maxUnavailable": 1, "selector": {"matchLabels": {"app": app}}},
                   status={"disruptionsAllowed": 1, "currentHealthy": 5, "desiredHealthy": 4, "expectedPods": 5})
    for node in nodes:
        for number in range(DAEMON_SETS):
            yield other_pod(f"daemon-{number}", "kube-system", node, "DaemonSet", (50, 128))


def cluster_objects(hosts: list[Object], nodes: int) -> Iterator[Object]:
    yield make("kubevirt.io/v1", "KubeVirt", "kubevirt", "kubevirt", status={"phase": "Deployed", "observedKubeVirtVersion": "v1.9.0"})
    yield make("virt-scout.io/v1alpha1", "ScoutConfig", "default", spec={"evacuation": {"mode": "act"}})
    yield make("storage.k8s.io/v1", "StorageClass", "block", provisioner=DRIVER)
    for number in range(nodes):
        yield from node_objects(hosts[number * len(hosts) // nodes], number)


def write_list(file: Path, objects: Iterator[Object]) -> None:
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)}, separators=(",", ":")))


def write_growth_dump(folder: Path, hosts: list[Object], nodes: int) -> Path:
    """`hosts` are Nodes named @NODE@, and each gets an equal share of the cluster. `nodes` is a multiple of ten."""
    folder.mkdir()
    draw = random.Random(1)
    write_list(folder / "cluster.json", cluster_objects(hosts, nodes))
    for first in range(0, nodes, 10):
        space = f"tenant-{first // 10}"
        write_list(folder / f"{space}.json", tenant_objects(space, [f"node-{each}" for each in range(first, first + 10)], draw))
    return folder
