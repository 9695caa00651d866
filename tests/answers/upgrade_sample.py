# SPDX-License-Identifier: Apache-2.0
"""Prints samples/upgrade/cluster.json: a cluster whose upgrade hangs at the third node."""

import json

from cluster_builder import CASCADE_LAKE, SKYLAKE, Cluster, ago, name_of, set_condition

ICE_LAKE = (
    ["Icelake-Server", *CASCADE_LAKE[0]],
    [*CASCADE_LAKE[1], "avx512vbmi", "avx512vbmi2", "gfni", "vaes"],
    [*CASCADE_LAKE[2], "sha-ni"],
)
NODES = [SKYLAKE, SKYLAKE, ICE_LAKE, CASCADE_LAKE, CASCADE_LAKE, SKYLAKE]
# The name, node and GiB of each VM. Only node-3 can run the CPU that orders-db started with.
VMS = [
    ("web-1", 1, 4),
    ("mail", 1, 8),
    ("web-2", 2, 4),
    ("wiki", 2, 8),
    ("orders-db", 3, 16),
    ("search", 4, 16),
    ("reports", 5, 8),
    ("build-runner", 6, 8),
]
EMPTY_LISTS = {
    "MigrationPolicy": "migrations.kubevirt.io/v1alpha1",
    "PodDisruptionBudget": "policy/v1",
    "ResourceQuota": "v1",
}


def upgrade_cluster():
    cluster = Cluster(evictionStrategy="LiveMigrate")
    for number, cpu in enumerate(NODES, 1):
        cluster.node(f"node-{number}", cpu)
    spec = {"evacuation": {"mode": "act"}}
    config = cluster.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, spec=spec, status={})
    set_condition(config, "Protecting", True, 3600, reason="PreStopHook")
    for name, node, gib in VMS:
        vmi = cluster.vm(name, f"node-{node}", gib)
        pod = cluster.launcher(vmi)
        vmi["spec"]["terminationGracePeriodSeconds"] = 600
        pod["spec"]["terminationGracePeriodSeconds"] = 630
        if name != "wiki":
            cluster.add_hook(vmi)

    pressed = cluster.get("Node", "node-6")
    set_condition(pressed, "MemoryPressure", True, 240, reason="KubeletHasInsufficientMemory", lastHeartbeatTime=ago(0))
    taint = {"key": "node.kubernetes.io/memory-pressure", "effect": "NoSchedule", "timeAdded": ago(240)}
    pressed["spec"]["taints"] = [taint]

    reports = cluster.get("VirtualMachineInstance", "reports")
    reports["metadata"]["labels"]["app"] = "reports"
    failure = "Live migration is not completed after 1200 seconds and has been aborted"
    cluster.fail_in_libvirt(cluster.migration(reports, f"{name_of(reports)}-x4k9d", 2400), "node-4", failure, 2400, 1200)
    return cluster


def dump_text(objects):
    """The objects, one on each line. Empty lists state that the cluster has no objects of those kinds."""
    lists = [{"apiVersion": version, "kind": f"{kind}List", "items": []} for kind, version in EMPTY_LISTS.items()]
    return "".join(json.dumps(item, separators=(",", ":")) + "\n" for item in objects + lists)


if __name__ == "__main__":
    print(dump_text(upgrade_cluster().objects), end="")
