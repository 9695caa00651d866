# SPDX-License-Identifier: Apache-2.0
"""Clusters rebuilt from public bug reports. public_reports_test.py cites each report and states the right answer.

Names, sizes and times are invented. Old reports are rebuilt with the objects and messages of a current KubeVirt.
"""

from cluster_builder import (
    CASCADE_LAKE,
    DAY,
    Cluster,
    ago,
    end_pod,
    labels,
    name_of,
    set_condition,
    set_phase,
    terminated,
)

NO_PREEMPTION = " preemption: 0/{0} nodes are available: {0} Preemption is not helpful for scheduling."


def no_node(count, reasons):
    return f"0/{count} nodes are available: {reasons}." + NO_PREEMPTION.format(count)


def vir_error(code, domain, message):
    return f"virError(Code={code}, Domain={domain}, Message='{message}')"


def older_cpu():
    cluster = Cluster()
    cluster.node("n1", CASCADE_LAKE)
    cluster.nodes("n2", "n3")
    vmi = cluster.vm("app", "n1")
    cluster.vm("old", "n2")
    reasons = "1 node(s) didn't match pod anti-affinity rules, 2 node(s) didn't match Pod's node affinity/selector"
    cluster.wait_for_a_node(cluster.migration(vmi, "move", 200), no_node(3, reasons), 200)
    required = " ".join(f"{key}:true" for key in sorted(cluster.host_model_selector("n1")) if "vendor" not in key)
    text = "Migration cannot proceed since no node is suitable to run the required CPU model / required features: "
    cluster.event(vmi, "NoSuitableNodesForHostModelMigration", f"{text}map[{required}]", 200)
    return cluster


def stale_selector():
    cluster = Cluster("v1.7.4")
    cluster.nodes("n1", "n2")
    pod = cluster.launcher(cluster.vm("app", "n1"))
    pod["spec"]["nodeSelector"] |= cluster.host_model_selector("n2") | labels("cpu-feature", ["cmp_legacy"])
    pod["metadata"]["labels"]["kubevirt.io/migrationJobUID"] = "5d0c6e0a-31f2-4f55-9a53-0c1c4f7be201"
    cluster.vm("fresh", "n1")
    return cluster


def pinned_vms_hold_the_slots():
    cluster = Cluster("v1.7.4")
    cluster.nodes("n1", "n2", "n3")
    cluster.cordon("n1", 250)
    reasons = "1 node(s) were unschedulable, 2 node(s) didn't match Pod's node affinity/selector"
    for name in ("pinned-a", "pinned-b"):
        vmi = cluster.vm(name, "n1", selector={"kubernetes.io/hostname": "n1"})
        vmi["status"]["evacuationNodeName"] = "n1"
        migration = cluster.migration(vmi, f"kubevirt-evacuation-{name}", 240, evacuationMigration="n1")
        cluster.wait_for_a_node(migration, no_node(3, reasons), 240)
    # The evacuation controller creates no migration while the node's two outbound slots are taken.
    cluster.vm("app", "n1")["status"]["evacuationNodeName"] = "n1"
    return cluster


def passthrough_blocks_maintenance():
    device = "intel.com/X710_VIRTUAL_FUNCTION"
    cluster = Cluster()
    cluster.node("n1", allocatable={device: "4"})
    cluster.nodes("n2", "n3")
    cluster.cordon("n1", 1200)
    vmi = cluster.vm("app", "n1")
    vmi["spec"]["domain"]["devices"]["hostDevices"] = [{"name": "vf", "deviceName": device}]
    for amounts in cluster.launcher(vmi)["spec"]["containers"][0]["resources"].values():
        amounts[device] = "1"
    message = "VMI uses a PCI host devices"
    set_condition(vmi, "LiveMigratable", False, DAY, reason="HostDeviceNotLiveMigratable", message=message)
    # virt-api denies the eviction of such a VMI and does not mark it.
    text = f"EvictionStrategy is set but vmi is not migratable; {message}"
    cluster.event(vmi, "Migrated", text, 3000, "virt-handler", count=40, last=30)
    return cluster


def failed_launcher_update(old, new, reason):
    """KubeVirt was updated, and the migration that replaces the old launcher failed on n2."""
    cluster = Cluster(new)
    cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}
    cluster.kubevirt["status"]["outdatedVirtualMachineInstanceWorkloads"] = 1
    cluster.nodes("n1", "n2", "n3")
    cluster.version = old
    vmi = cluster.vm("app", "n1", age=9 * DAY)
    vmi["metadata"]["labels"]["kubevirt.io/outdatedLauncherImage"] = ""
    cluster.version = new
    migration = cluster.migration(vmi, "kubevirt-workload-update-x4m9z", 120, workloadUpdateMigration="")
    cluster.fail_in_libvirt(migration, "n2", reason, 120)
    return cluster


def extra_cpu_feature():
    message = "operation failed: guest CPU doesn't match specification: extra features: ht"
    return failed_launcher_update("v1.7.4", "v1.8.4", vir_error(9, 31, message))


def device_state_refused():
    # The report shows QEMU's lines. The text before them is how libvirt reports a QEMU that exits.
    lines = (
        "Features 0x1c0010130afffaf unsupported. Allowed features: 0x10179bfffef",
        "Failed to load virtio-net:virtio",
        "error while loading state for instance 0x0 of device '0000:00:02.0:00.0/virtio-net'",
    )
    log = "\n".join(f"2026-12-01T09:58:11.625034Z qemu-kvm: {line}" for line in lines)
    message = f"internal error: QEMU unexpectedly closed the monitor (vm='prod_app'): {log}"
    return failed_launcher_update("v1.6.2", "v1.7.0", vir_error(1, 10, message))


def quota_exhausted():
    cluster = Cluster()
    cluster.nodes("n1", "n2", "n3")
    vmi, *_ = (cluster.vm(name, f"n{i}", 16, limits=True) for i, name in enumerate(("app", "web", "db"), 1))
    each = 16684 * 2**20 + 60 * 10**6
    hard = {"limits.memory": "64Gi"}
    status = {"hard": hard, "used": {"limits.memory": str(3 * each)}}
    cluster.add("v1", "ResourceQuota", "team", spec={"hard": hard}, status=status)
    migration = cluster.migration(vmi, "move", 600)
    condition = {"type": "migrationRejectedByResourceQuota", "status": "True", "lastProbeTime": ago(600)}
    migration["status"]["conditions"] = [condition | {"lastTransitionTime": None}]
    text = (
        '(combined from similar events): Error creating pod: pods "virt-launcher-app-7rdpv" is forbidden: '
        f"exceeded quota: team, requested: limits.memory={each}, used: limits.memory={3 * each}, "
        "limited: limits.memory=64Gi"
    )
    cluster.event(vmi, "FailedCreate", text, 590, count=14, last=20)
    return cluster


def volume_does_not_attach():
    cluster = Cluster()
    cluster.nodes("n1", "n2")
    vmi = cluster.vm("app", "n1")
    pod = cluster.target_pod(cluster.migration(vmi, "move", 530), 530)
    cluster.bind(pod, "n2", 530)
    vmi["status"]["activePods"][pod["metadata"]["uid"]] = "n2"
    error = (
        "rpc error: code = Internal desc = Bad response statusCode [500]. Status [500 Internal Server Error]. "
        "Body: [message=unable to attach volume pvc-app-root to n2: volume must be healthy to start migration, "
        "code=Server Error, detail=] from [http://longhorn-backend:9500/v1/volumes/pvc-app-root?action=attach]"
    )
    cluster.attach(vmi, "n2", 530, error)
    cluster.event(
        pod, "Scheduled", f"Successfully assigned prod/{name_of(pod)} to n2", 530, "default-scheduler", "Normal"
    )
    text = f'AttachVolume.Attach failed for volume "pvc-app-root" : {error}'
    cluster.event(pod, "FailedAttachVolume", text, 528, "attachdetach-controller", count=12, last=5)
    return cluster


def busy_guest():
    cluster = Cluster()
    cluster.nodes("n1", "n2")
    migration = cluster.migration(cluster.vm("app", "n1", 16), "move", 2500)
    reason = "Live migration is not completed after 2400 seconds and has been aborted"
    cluster.fail_in_libvirt(migration, "n2", reason, 2500, 2402, abortStatus="Succeeded")
    return cluster


def filesystem_not_known_as_shared():
    cluster = Cluster()
    cluster.nodes("n1", "n2", "n3")
    migration = cluster.migration(cluster.vm("app", "n1", mode="Filesystem"), "move", 120)
    error = vir_error(81, 10, "Unsafe migration: Migration without shared storage is unsafe")
    reason = f"Live migration failed error encountered during MigrateToURI3 libvirt api call: {error}"
    cluster.fail_in_libvirt(migration, "n2", reason, 120)
    return cluster


def no_kvm_device():
    cluster = Cluster()
    cluster.node("n1")["status"]["allocatable"]["devices.kubevirt.io/kvm"] = "0"
    vmi = cluster.vm("app", None, age=560)
    pod = cluster.launcher(vmi)
    message = (
        "0/1 nodes are available: 1 Insufficient devices.kubevirt.io/kvm. "
        "preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod."
    )
    cluster.event(vmi, "SuccessfulCreate", f"Created virtual machine pod {name_of(pod)}", 560, kind="Normal")
    cluster.unschedulable(pod, message, 560)
    vm = cluster.get("VirtualMachine", "app")
    vm["status"]["printableStatus"] = "ErrorUnschedulable"
    for item in (vmi, vm):
        set_condition(
            item, "Ready", False, 560, reason="GuestNotRunning", message="Guest VM is not reported as running"
        )
        set_condition(item, "PodScheduled", False, 560, reason="Unschedulable", message=message)
    return cluster


def paused_by_io_error():
    cluster = Cluster()
    cluster.nodes("n1", "n2")
    vmi = cluster.vm("app", "n1", access="ReadWriteOnce")
    del vmi["spec"]["evictionStrategy"]
    not_shared = (
        "cannot migrate VMI: PVC app-root is not shared, live migration requires that all PVCs must be shared "
        "(using ReadWriteMany access mode)"
    )
    vm = cluster.get("VirtualMachine", "app")
    vm["status"] = {"created": True, "printableStatus": "Paused"}
    gate = {"reason": "ReadinessGatesNotReady"}
    gate["message"] = 'the status of pod readiness gate "kubevirt.io/virtual-machine-unpaused" is not "True", but False'
    for item in (vmi, vm):
        set_condition(item, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable", message=not_shared)
        paused = {"reason": "PausedIOError", "message": "VMI was paused, low-level IO error detected"}
        set_condition(item, "Paused", True, 300, **paused)
    for item in (vmi, vm, cluster.launcher(vmi)):
        set_condition(item, "Ready", False, 300, **gate)
    cluster.event(vmi, "IOerror", "VM Paused due to IO error at the volume: root", 300, "virt-handler", count=9, last=4)
    return cluster


def qemu_out_of_memory():
    cluster = Cluster()
    cluster.nodes("n1", "n2")
    vmi = cluster.vm("app", "n1", 32, limits=True)
    end_pod(cluster.launcher(vmi), 120, "OOMKilled", 137)
    set_phase(vmi, "Failed", 119)
    set_condition(vmi, "Ready", False, 119, reason="GuestNotRunning", message="Guest VM is not reported as running")
    cluster.get("VirtualMachine", "app")["status"] = {"created": True, "printableStatus": "Stopped"}
    cluster.event(vmi, "Stopped", "The VirtualMachineInstance crashed.", 119, "virt-handler")
    return cluster


def console_log_out_of_memory():
    # In KubeVirt 1.5 guest-console-log is an ordinary container, which is not restarted.
    cluster = Cluster("v1.5.0")
    cluster.nodes("n1", "n2")
    vmi = cluster.vm("app", "n1")
    pod = cluster.launcher(vmi)
    (container,), (status,) = pod["spec"].pop("initContainers"), pod["status"].pop("initContainerStatuses")
    del container["restartPolicy"]
    pod["spec"]["containers"].append(container)
    pod["status"]["containerStatuses"].append(status | {"ready": False, "state": terminated("OOMKilled", 137, 900)})
    unready = {"reason": "ContainersNotReady", "message": "containers with unready status: [guest-console-log]"}
    set_condition(pod, "ContainersReady", False, 900, **unready)
    for item in (pod, vmi):
        set_condition(item, "Ready", False, 900, **unready)
    return cluster
