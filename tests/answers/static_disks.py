# SPDX-License-Identifier: Apache-2.0
"""Adds static local volumes, and VMs that use them, to a Cluster."""

from cluster_builder import DAY, name_of, set_condition


def add_class(cluster, name="local"):
    cluster.add("storage.k8s.io/v1", "StorageClass", name, None, provisioner="kubernetes.io/no-provisioner",
                volumeBindingMode="WaitForFirstConsumer")


def local_fields(name, node):
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}]}
    return {"storageClassName": "local", "local": {"path": f"/disks/{name}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}


def add_free_volume(cluster, node):
    name = f"free-{node}"
    spec = {"accessModes": ["ReadWriteOnce"], "volumeMode": "Block", "capacity": {"storage": "40Gi"}}
    return cluster.add("v1", "PersistentVolume", name, None, spec=spec | local_fields(name, node),
                       status={"phase": "Available"})


def set_not_migratable(vmi):
    set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable",
                  message=f"cannot migrate VMI: PVC {name_of(vmi)}-root is not shared, live migration requires that "
                          "all PVCs must be shared (using ReadWriteMany access mode)")


def add_local_vm(cluster, name, node):
    """Its claim NAME-root has 40 GiB. Returns the VMI."""
    vmi = cluster.vm(name, node, access="ReadWriteOnce")
    set_not_migratable(vmi)
    cluster.get("PersistentVolumeClaim", f"{name}-root")["spec"]["storageClassName"] = "local"
    volume = cluster.get("PersistentVolume", f"pvc-{name}-root")["spec"]
    del volume["csi"]
    volume |= local_fields(name, node)
    cluster.objects.remove(cluster.get("VolumeAttachment", f"csi-pvc-{name}-root-{node}"))
    return vmi
