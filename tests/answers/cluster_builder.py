# SPDX-License-Identifier: Apache-2.0
"""Builds the objects that `kubectl get` prints for a small KubeVirt cluster.

Times are given in seconds before NOW, the moment of the dump. All workloads are in the namespace `prod`.
The messages are those of KubeVirt 1.8 and Kubernetes 1.34.
"""

import copy
import uuid
from datetime import UTC, datetime, timedelta

NOW = datetime(2026, 12, 1, 10, tzinfo=UTC)
DAY = 86400
NAMESPACE = "prod"
DRIVER = "block.csi.example.com"
CONTROLLER = "virtualmachine-controller"
DEVICES = ("devices.kubevirt.io/kvm", "devices.kubevirt.io/tun", "devices.kubevirt.io/vhost-net")
PHASES = ("Pending", "Scheduling", "Scheduled", "PreparingTarget", "TargetReady", "Running")
OLD_HOOK = "# virt-scout: delay SIGTERM while the VM migrates\n"
HOOK = OLD_HOOK + "# version 3\n"

MODEL_FLAGS = """3dnowprefetch abm adx aes apic arat avx avx2 avx512bw avx512cd avx512dq avx512f avx512vl bmi1 bmi2
    clflush clwb cmov cx16 cx8 de erms f16c fma fpu fsgsbase fxsr hle invpcid lahf_lm lm mca mce mmx movbe mpx msr mtrr
    nx pae pat pcid pclmuldq pdpe1gb pge pni popcnt pse pse36 rdrand rdseed rdtscp rtm sep smap smep spec-ctrl sse sse2
    sse4.1 sse4.2 ssse3 syscall tsc tsc-deadline vme x2apic xgetbv1 xsave xsavec xsaveopt"""
MODEL_FEATURES = MODEL_FLAGS.split()
# A CPU is its usable models (the host model first), the models' features, and what the host model requires besides.
SKYLAKE = (["Skylake-Server-IBRS"], MODEL_FEATURES, ["clflushopt", "hypervisor", "md-clear", "pku", "ssbd", "stibp"])
CASCADE_LAKE = (
    ["Cascadelake-Server", "Skylake-Server-IBRS"],
    [*MODEL_FEATURES, "avx512vnni", "clflushopt", "ssbd"],
    ["arch-capabilities", "hypervisor", "ibrs-all", "md-clear", "pku", "stibp"],
)


def ago(seconds):
    return (NOW - timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")


def name_of(item):
    return item["metadata"]["name"]


def uid_of(item):
    return item["metadata"]["uid"]


def reference(item):
    return {"apiVersion": item["apiVersion"], "kind": item["kind"], "name": name_of(item), "uid": uid_of(item)}


def set_condition(item, kind, status, age, **fields):
    others = [c for c in item["status"].get("conditions", []) if c["type"] != kind]
    condition = {"type": kind, "status": str(status), "lastProbeTime": None, "lastTransitionTime": ago(age)}
    item["status"]["conditions"] = [*others, condition | fields]


def set_phase(item, phase, age):
    item["status"]["phase"] = phase
    stamp = {"phase": phase, "phaseTransitionTimestamp": ago(age)}
    item["status"].setdefault("phaseTransitionTimestamps", []).append(stamp)


def labels(prefix, names):
    return {f"{prefix}.node.kubevirt.io/{name}": "true" for name in names}


def set_containers(pod, state):
    ready = "running" in state
    for spec, status in (("initContainers", "initContainerStatuses"), ("containers", "containerStatuses")):
        pod["status"][status] = [
            {"name": c["name"], "image": c["image"], "ready": ready, "restartCount": 0, "state": copy.deepcopy(state)}
            for c in pod["spec"].get(spec, [])
        ]


def terminated(reason, exit_code, age):
    return {"terminated": {"reason": reason, "exitCode": exit_code, "startedAt": ago(DAY), "finishedAt": ago(age)}}


def end_pod(pod, age, reason="Completed", exit_code=0):
    pod["status"]["phase"] = "Failed" if exit_code else "Succeeded"
    set_containers(pod, terminated("Completed", 0, age))
    pod["status"]["containerStatuses"][0]["state"] = terminated(reason, exit_code, age)
    for kind in ("Ready", "ContainersReady"):
        set_condition(pod, kind, False, age, reason="PodFailed" if exit_code else "PodCompleted")


class Cluster:
    """A list of objects. Each method adds what the real controllers would, and returns the main object."""

    namespace = "kubevirt"  # of KubeVirt's own objects
    driver = DRIVER
    run_strategy = "RerunOnFailure"

    def __init__(self, version="v1.8.4", **configuration):
        self.objects = []
        self.version = version
        self.kubevirt = self.add("kubevirt.io/v1", "KubeVirt", "kubevirt", self.namespace)
        self.kubevirt["spec"] = {"configuration": configuration}
        versions = {f"{key}KubeVirtVersion": version for key in ("observed", "target")}
        self.kubevirt["status"] = {"phase": "Deployed", "operatorVersion": version, **versions}
        for name in (self.namespace, NAMESPACE):
            namespace = self.add("v1", "Namespace", name, None, status={"phase": "Active"})
            namespace["metadata"]["labels"] = {"kubernetes.io/metadata.name": name}
        storage = {"provisioner": self.driver, "volumeBindingMode": "Immediate"}
        self.add("storage.k8s.io/v1", "StorageClass", "shared", None, **storage)

    def control_plane(self):
        """The pods of KubeVirt's Deployments, on a node that runs no VMs and has no object here."""
        for name in ("virt-api", "virt-controller", "virt-operator"):
            if any(name_of(each) == name for each in self.objects):
                continue
            spec = {"containers": [{"name": name, "image": name}]}
            pod = self.add("v1", "Pod", name, self.namespace, spec=spec, status={})
            pod["metadata"]["labels"] = {"kubevirt.io": name}
            self.run(pod, "control-plane", 2 * DAY)

    def add(self, api_version, kind, name, namespace=NAMESPACE, age=30 * DAY, owner=None, **body):
        metadata = {"name": name, "creationTimestamp": ago(age), "resourceVersion": str(1000 + len(self.objects))}
        metadata["uid"] = str(uuid.uuid5(uuid.NAMESPACE_OID, f"{kind}/{name}"))
        if namespace:
            metadata["namespace"] = namespace
        if owner:
            metadata["ownerReferences"] = [reference(owner) | {"controller": True, "blockOwnerDeletion": True}]
        self.objects.append({"apiVersion": api_version, "kind": kind, "metadata": metadata, **body})
        return self.objects[-1]

    def get(self, kind, name):
        return next(o for o in self.objects if o["kind"] == kind and name_of(o) == name)

    def launcher(self, vmi):
        """The VMI's first launcher pod."""
        return self.get("Pod", f"virt-launcher-{name_of(vmi)}-b7k2p")

    def add_hook(self, vmi, script=HOOK):
        """Gives the launcher the preStop hook and the grace period that virt-scout's webhooks give a new pod."""
        grace, annotations = vmi["spec"]["terminationGracePeriodSeconds"], vmi["metadata"].get("annotations", {})
        launcher = max(grace + 15, int(annotations.get("virt-scout.io/launcher-grace-seconds", 0)))
        reserve = int(annotations.get("virt-scout.io/reserve-seconds", grace)) if script == HOOK else 10
        pod = self.launcher(vmi)["spec"]
        pod["terminationGracePeriodSeconds"] = launcher + 15 + max(reserve - 10, 0)
        pod["containers"][0]["lifecycle"] = {"preStop": {"exec": {"command": ["/bin/bash", "-c", script]}}}

    def event(self, subject, reason, message, age, source=CONTROLLER, kind="Warning", count=1, last=None):
        event = self.add("v1", "Event", f"{name_of(subject)}.{0x187C << 48 | len(self.objects):x}", age=age)
        event |= {"involvedObject": reference(subject) | {"namespace": NAMESPACE}, "reason": reason, "type": kind}
        event |= {"message": message, "count": count, "source": {"component": source}, "reportingComponent": source}
        event |= {"firstTimestamp": ago(age), "lastTimestamp": ago(age if last is None else last), "eventTime": None}
        return event

    def node(self, name, cpu=SKYLAKE, allocatable=None):
        """A ready node with its CSINode and its virt-handler."""
        models, model_features, required = cpu
        room = {"cpu": "32", "memory": "256Gi", "ephemeral-storage": "400Gi", "pods": "110"}
        room |= dict.fromkeys(DEVICES, "1k")
        status = {"capacity": room | (allocatable or {}), "allocatable": room | (allocatable or {})}
        status["nodeInfo"] = {"architecture": "amd64", "kubeletVersion": "v1.34.2", "kernelVersion": "6.4.0"}
        node = self.add("v1", "Node", name, None, spec={}, status=status)
        node["metadata"]["annotations"] = {"kubevirt.io/heartbeat": ago(0)}
        node["metadata"]["labels"] = {
            "kubernetes.io/arch": "amd64",
            "kubernetes.io/os": "linux",
            "kubernetes.io/hostname": name,
            "kubevirt.io/schedulable": "true",
            **labels("cpu-vendor", ["Intel"]),
            **labels("cpu-model", models),
            **labels("cpu-model-migration", models),
            **labels("cpu-feature", model_features + required),
            **labels("host-model-cpu", models[:1]),
            **labels("host-model-required-features", required),
            **labels("machine-type", ["q35", "pc-q35-rhel9.6.0"]),
        }
        for kind in ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready"):
            set_condition(node, kind, kind == "Ready", 30 * DAY, lastHeartbeatTime=ago(0))
        self.add("storage.k8s.io/v1", "CSINode", name, None, spec={"drivers": [{"name": self.driver, "nodeID": name}]})
        container = {"name": "virt-handler", "image": f"images.example/kubevirt/virt-handler:{self.version}"}
        spec = {"containers": [container]}
        handler = self.add("v1", "Pod", f"virt-handler-{name}", self.namespace, spec=spec, status={})
        handler["metadata"]["labels"] = {"kubevirt.io": "virt-handler"}
        self.run(handler, name, 2 * DAY)
        return node

    def nodes(self, *names):
        return [self.node(name) for name in names]

    def cordon(self, name, age):
        taint = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule", "timeAdded": ago(age)}
        self.get("Node", name)["spec"] |= {"unschedulable": True, "taints": [taint]}

    def disk(self, name, access, mode):
        """A bound claim and its volume. Returns the claim's entry in a VMI's volumeStatus."""
        size = {"storage": "40Gi"}
        common = {"accessModes": [access], "volumeMode": mode, "storageClassName": "shared"}
        claim = self.add("v1", "PersistentVolumeClaim", name, status={"phase": "Bound", "capacity": size})
        bound = ("bind-completed", "bound-by-controller")
        claim["metadata"]["annotations"] = {f"pv.kubernetes.io/{key}": "yes" for key in bound}
        claim["status"]["accessModes"] = [access]
        claim["spec"] = common | {"resources": {"requests": size}, "volumeName": f"pvc-{name}"}
        volume = self.add("v1", "PersistentVolume", f"pvc-{name}", None, status={"phase": "Bound"})
        volume["spec"] = common | {"capacity": size, "csi": {"driver": self.driver, "volumeHandle": f"pvc-{name}"}}
        volume["spec"]["claimRef"] = reference(claim) | {"namespace": NAMESPACE}
        info = {"claimName": name, "accessModes": [access], "volumeMode": mode, "capacity": size, "requests": size}
        return {"name": "root", "target": "vda", "persistentVolumeClaimInfo": info}

    def attach(self, vmi, node, age, error=None):
        volume = f"pvc-{name_of(vmi)}-root"
        attachment = self.add("storage.k8s.io/v1", "VolumeAttachment", f"csi-{volume}-{node}", None, age)
        attachment["spec"] = {"attacher": self.driver, "nodeName": node, "source": {"persistentVolumeName": volume}}
        attachment["status"] = {"attached": not error}
        if error:
            attachment["status"]["attachError"] = {"message": error, "time": ago(5)}

    def vm(self, name, node, gib=4, age=DAY, selector=None, limits=False, access="ReadWriteMany", mode="Block"):
        """A VirtualMachine with its disk, VMI and launcher. Returns the VMI, which runs unless node is None."""
        domain = {
            "cpu": {"cores": 2, "sockets": 1, "threads": 1, "model": "host-model"},
            "machine": {"type": "q35"},
            "memory": {"guest": f"{gib}Gi"},
            "resources": {key: {"memory": f"{gib}Gi"} for key in ("requests", "limits")[: 1 + limits]},
            "devices": {
                "disks": [{"name": "root", "disk": {"bus": "virtio"}}],
                "interfaces": [{"name": "default", "masquerade": {}}],
            },
        }
        spec = {"architecture": "amd64", "domain": domain, "evictionStrategy": "LiveMigrate"}
        spec |= {"networks": [{"name": "default", "pod": {}}], "terminationGracePeriodSeconds": 30}
        spec["volumes"] = [{"name": "root", "persistentVolumeClaim": {"claimName": f"{name}-root"}}]
        if selector:
            spec["nodeSelector"] = selector
        vm = self.add("kubevirt.io/v1", "VirtualMachine", name, age=age + 1)
        vm["spec"] = {"runStrategy": self.run_strategy, "template": {"spec": spec}}
        vm["status"] = {"created": True, "printableStatus": "Starting"}
        vmi = self.add("kubevirt.io/v1", "VirtualMachineInstance", name, age=age, owner=vm, spec=spec)
        vmi["status"] = {"volumeStatus": [self.disk(f"{name}-root", access, mode)], "qosClass": "Burstable"}
        set_phase(vmi, "Pending", age)
        set_phase(vmi, "Scheduling", age)
        pod = self.render(vmi, "b7k2p", age)
        vmi["status"]["activePods"] = {uid_of(pod): node or ""}
        if node:
            self.start(vmi, pod, node, age - 10)
        return vmi

    def give_to_replica_set(self, vmi):
        self.objects.remove(self.get("VirtualMachine", name_of(vmi)))
        vmi["metadata"]["ownerReferences"][0] |= {"kind": "VirtualMachineInstanceReplicaSet", "name": "replicas"}

    def render(self, vmi, suffix, age):
        """A pending launcher pod, as virt-controller renders it."""
        name, domain = name_of(vmi), vmi["spec"]["domain"]
        mib = int(domain["memory"]["guest"].removesuffix("Gi")) * 1024
        memory = {"memory": f"{mib + mib // 512 + 268}Mi"}
        devices = dict.fromkeys(DEVICES, "1")
        resources = {"requests": {"cpu": "200m", "ephemeral-storage": "50M"} | memory | devices}
        resources["limits"] = devices | (memory if "limits" in domain["resources"] else {})
        image = f"images.example/kubevirt/virt-launcher:{self.version}"
        console = {"name": "guest-console-log", "image": image, "restartPolicy": "Always"}
        console["resources"] = {"requests": {"cpu": "5m", "memory": "35M"}, "limits": {"cpu": "15m", "memory": "60M"}}
        selector = {"kubernetes.io/arch": "amd64", "kubevirt.io/schedulable": "true"} | labels("machine-type", ["q35"])
        current = {"key": "node-labeller.kubevirt.io/obsolete-host-model", "operator": "DoesNotExist"}
        terms = {"nodeSelectorTerms": [{"matchExpressions": [current]}]}
        pod = self.add("v1", "Pod", f"virt-launcher-{name}-{suffix}", age=age, owner=vmi)
        pod["metadata"]["annotations"] = {"kubevirt.io/domain": name}
        pod["metadata"]["labels"] = {
            "kubevirt.io": "virt-launcher",
            "kubevirt.io/created-by": uid_of(vmi),
            "vm.kubevirt.io/name": name,
        }
        pod["spec"] = {
            "initContainers": [console],
            "containers": [{"name": "compute", "image": image, "resources": resources}],
            "nodeSelector": selector | vmi["spec"].get("nodeSelector", {}),
            "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}},
            "volumes": [{"name": "private", "emptyDir": {}}, *vmi["spec"]["volumes"]],
            "tolerations": [
                {
                    "key": f"node.kubernetes.io/{k}",
                    "operator": "Exists",
                    "effect": "NoExecute",
                    "tolerationSeconds": 300,
                }
                for k in ("not-ready", "unreachable")
            ],
            "priority": 0,
            "restartPolicy": "Never",
            "schedulerName": "default-scheduler",
            "terminationGracePeriodSeconds": 60,
        }
        pod["status"] = {"phase": "Pending", "qosClass": "Burstable"}
        return pod

    def bind(self, pod, node, age):
        pod["spec"]["nodeName"] = node
        pod["status"]["startTime"] = ago(age)
        set_condition(pod, "PodScheduled", True, age)
        set_condition(pod, "Ready", False, age, reason="ContainersNotReady")
        set_containers(pod, {"waiting": {"reason": "PodInitializing"}})

    def run(self, pod, node, age):
        self.bind(pod, node, age)
        pod["status"]["phase"] = "Running"
        for kind in ("Initialized", "ContainersReady", "Ready"):
            set_condition(pod, kind, True, age)
        set_containers(pod, {"running": {"startedAt": ago(age)}})

    def unschedulable(self, pod, message, age):
        set_condition(pod, "PodScheduled", False, age, reason="Unschedulable", message=message)
        self.event(pod, "FailedScheduling", message, age, "default-scheduler")

    def start(self, vmi, pod, node, age):
        self.run(pod, node, age)
        self.attach(vmi, node, age)
        for item in (vmi, pod):
            item["metadata"].setdefault("labels", {})["kubevirt.io/nodeName"] = node
        guest = vmi["spec"]["domain"]["memory"]["guest"]
        vmi["status"] |= {
            "nodeName": node,
            "launcherContainerImageVersion": pod["spec"]["containers"][0]["image"],
            "machine": {"type": "pc-q35-rhel9.6.0"},
            "memory": dict.fromkeys(("guestAtBoot", "guestCurrent", "guestRequested"), guest),
            "currentCPUTopology": {"cores": 2, "sockets": 1, "threads": 1},
            "migrationMethod": "LiveMigration",
            "migrationTransport": "Unix",
            "selinuxContext": "none",
        }
        set_phase(vmi, "Scheduled", age)
        set_phase(vmi, "Running", age)
        for kind in ("Ready", "LiveMigratable", "StorageLiveMigratable"):
            set_condition(vmi, kind, True, age)
        self.get("VirtualMachine", name_of(vmi))["status"] |= {"ready": True, "printableStatus": "Running"}

    def migration(self, vmi, name, age, **annotations):
        """A pending migration. Annotations are named without the prefix `kubevirt.io/`."""
        migration = self.add("kubevirt.io/v1", "VirtualMachineInstanceMigration", name, age=age)
        migration["metadata"]["labels"] = {"kubevirt.io/vmi-name": name_of(vmi)}
        migration["metadata"]["annotations"] = {f"kubevirt.io/{key}": value for key, value in annotations.items()}
        migration["spec"] = {"vmiName": name_of(vmi)}
        migration["status"] = {"migrationState": {"sourcePod": name_of(self.launcher(vmi))}}
        set_phase(migration, "Pending", age)
        return migration

    def host_model_selector(self, node):
        """What virt-controller adds to the target pod of a host-model VM that first leaves this node."""
        renamed = {"host-model-cpu": "cpu-model-migration", "host-model-required-features": "cpu-feature"}
        renamed["cpu-vendor"] = "cpu-vendor"
        keys = (key.partition(".") for key in self.get("Node", node)["metadata"]["labels"])
        return {f"{renamed[prefix]}.{rest}": "true" for prefix, _, rest in keys if prefix in renamed}

    def target_pod(self, migration, age):
        """Creates the target pod and moves the migration to Scheduling."""
        vmi = self.get("VirtualMachineInstance", migration["spec"]["vmiName"])
        pod = self.render(vmi, f"t{len(self.objects):04}", age)
        pod["metadata"]["labels"]["kubevirt.io/migrationJobUID"] = uid_of(migration)
        pod["metadata"]["annotations"]["kubevirt.io/migrationJobName"] = name_of(migration)
        pod["spec"]["nodeSelector"] |= self.host_model_selector(vmi["status"]["nodeName"])
        term = {"labelSelector": {"matchLabels": {"kubevirt.io/created-by": uid_of(vmi)}}}
        term["topologyKey"] = "kubernetes.io/hostname"
        pod["spec"]["affinity"]["podAntiAffinity"] = {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
        vmi["status"]["activePods"][uid_of(pod)] = ""
        set_phase(migration, "Scheduling", age)
        self.event(migration, "SuccessfulCreate", f"Created migration target pod {name_of(pod)}", age, kind="Normal")
        return pod

    def wait_for_a_node(self, migration, message, age):
        """The target pod fits no node."""
        self.unschedulable(self.target_pod(migration, age), message, age)
        text = f"Migration target pod for VMI [{NAMESPACE}/{migration['spec']['vmiName']}] is currently unschedulable."
        self.event(migration, "migrationTargetPodUnschedulable", text, age, count=3, last=10)

    def fail_in_libvirt(self, migration, target, reason, age, seconds=2, **state):
        """The migration runs, and the source's launcher reports a failure. The VM stays where it is."""
        vmi = self.get("VirtualMachineInstance", migration["spec"]["vmiName"])
        start, end = age - 10, age - 10 - seconds
        pod = self.target_pod(migration, age)
        self.run(pod, target, age - 5)
        end_pod(pod, end - 5)
        vmi["status"]["activePods"][uid_of(pod)] = target
        for phase in PHASES[2:]:
            set_phase(migration, phase, start)
        set_phase(migration, "Failed", end)
        settings = {"allowAutoConverge": False, "allowPostCopy": False, "allowWorkloadDisruption": False}
        settings |= {"bandwidthPerMigration": "0", "completionTimeoutPerGiB": 150, "progressTimeout": 150}
        settings |= {"parallelMigrationsPerCluster": 5, "parallelOutboundMigrationsPerNode": 2}
        settings |= {"nodeDrainTaintKey": "kubevirt.io/drain", "unsafeMigrationOverride": False}
        state |= {"migrationUid": uid_of(migration), "mode": "PreCopy", "migrationConfiguration": settings}
        state |= {"sourceNode": vmi["status"]["nodeName"], "targetNode": target, "targetPod": name_of(pod)}
        state |= {"startTimestamp": ago(start), "endTimestamp": ago(end), "targetNodeAddress": "10.52.1.13"}
        state |= {"completed": True, "failed": True, "failureReason": reason}
        migration["status"]["migrationState"] |= state
        vmi["status"]["migrationState"] = migration["status"]["migrationState"]
        handed_over = "Migration target pod is ready for preparation by virt-handler."
        self.event(migration, "SuccessfulHandOver", handed_over, start, kind="Normal")
        self.event(vmi, "Migrating", "VirtualMachineInstance is migrating.", start, "virt-handler", "Normal")
        failed = f"VirtualMachineInstance migration uid {uid_of(migration)} failed. reason:{reason}"
        self.event(vmi, "Migrated", failed, end, "virt-handler")
        self.event(migration, "FailedMigration", "source node reported migration failed", end)
