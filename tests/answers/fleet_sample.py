# SPDX-License-Identifier: Apache-2.0
"""Writes samples/fleet/cluster.json.gz: twelve nodes of three CPU generations, with the usual blockers of an upgrade."""

import gzip
import json
from pathlib import Path

from cluster_builder import CASCADE_LAKE, DAY, NAMESPACE, SKYLAKE, Cluster, name_of, set_condition
from upgrade_sample import ICE_LAKE, dump_text

SAMPLE = Path(__file__).resolve().parents[2] / "samples/fleet/cluster.json.gz"
NODES = [SKYLAKE] * 6 + [CASCADE_LAKE] * 5 + [ICE_LAKE]
GPU = "nvidia.com/TU104GL_Tesla_T4"
# The name, count and GiB of the VMs that have no problem. They are spread over the first ten nodes.
ORDINARY = {
    "shop": [("web", 16, 4), ("api", 12, 8), ("cache", 4, 16), ("search", 3, 16)],
    "erp": [("app", 10, 16), ("terminal", 14, 8), ("batch", 5, 8)],
    "ci": [("runner", 24, 8), ("registry", 2, 4)],
    "data": [("kafka", 5, 16), ("etl", 9, 8)],
}


def node_name(number):
    return f"node-{number:02}"


class Fleet(Cluster):
    """Builds each team's VMs in the builder's namespace, and then moves them to the team's own."""

    def __init__(self):
        super().__init__(evictionStrategy="LiveMigrate")
        self.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}
        self.objects.remove(self.get("Namespace", NAMESPACE))
        self.control_plane()
        for number, cpu in enumerate(NODES, 1):
            self.node(node_name(number), cpu, {GPU: "2"} if number == 11 else None)
        self.get("Node", "node-11")["spec"]["taints"] = [{"key": "gpu", "effect": "NoSchedule"}]
        spec = {"evacuation": {"mode": "act"}}
        config = self.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, spec=spec, status={})
        set_condition(config, "Protecting", True, 3600, reason="PreStopHook")

        placed = 0
        for team, groups in ORDINARY.items():
            namespace = self.add("v1", "Namespace", team, None, status={"phase": "Active"})
            namespace["metadata"]["labels"] = {"kubernetes.io/metadata.name": team}
            first = len(self.objects)
            for name, count, gib in groups:
                for number in range(1, count + 1):
                    self.protected(f"{name}-{number}", placed % 10 + 1, gib)
                    placed += 1
            getattr(self, team)()
            self.objects[first:] = json.loads(json.dumps(self.objects[first:]).replace(f'"{NAMESPACE}"', f'"{team}"'))

    def protected(self, name, node, gib, **options):
        vmi = self.vm(name, node_name(node), gib, **options)
        vmi["metadata"]["labels"]["vm.kubevirt.io/name"] = name
        vmi["spec"]["terminationGracePeriodSeconds"] = 600
        self.add_hook(vmi)
        return vmi

    def rwo_disk(self, name, node, gib):
        vmi = self.protected(name, node, gib, access="ReadWriteOnce")
        message = (
            f"cannot migrate VMI: PVC {name}-root is not shared, live migration requires that all PVCs must be shared "
            "(using ReadWriteMany access mode)"
        )
        set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable", message=message)

    def pinned(self, name, node, gib):
        self.protected(name, node, gib, selector={"kubernetes.io/hostname": node_name(node)})

    def gpu(self, name):
        vmi = self.protected(name, 11, 32)
        vmi["spec"]["domain"]["devices"]["gpus"] = [{"name": "gpu", "deviceName": GPU}]
        toleration = {"key": "gpu", "operator": "Exists"}
        vmi["spec"]["tolerations"] = [toleration]
        pod = self.launcher(vmi)["spec"]
        pod["tolerations"].append(toleration)
        for resources in pod["containers"][0]["resources"].values():
            resources[GPU] = "1"
        reason, message = "HostDeviceNotLiveMigratable", "VMI uses a PCI host devices"
        set_condition(vmi, "LiveMigratable", False, DAY, reason=reason, message=message)
        set_condition(vmi, "StorageLiveMigratable", False, DAY, reason="NotMigratable", message=f"{reason}: {message}")

    def shop(self):
        self.protected("orders-db", 12, 32)
        self.rwo_disk("mysql-1", 3, 16)
        self.rwo_disk("mysql-2", 8, 16)

    def erp(self):
        self.pinned("license", 4, 4)
        self.pinned("fax", 4, 2)
        self.pinned("ldap", 9, 4)
        self.rwo_disk("files", 5, 8)

    def ci(self):
        self.rwo_disk("jenkins", 6, 8)
        self.protected("sandbox", 7, 4)["spec"]["evictionStrategy"] = "None"

    def data(self):
        self.gpu("train-1")
        self.gpu("train-2")
        self.rwo_disk("postgres", 7, 32)
        vmi = self.protected("reports", 10, 8)
        failure = "Live migration is not completed after 1350 seconds and has been aborted"
        self.fail_in_libvirt(self.migration(vmi, f"{name_of(vmi)}-x4k9d", 7200), "node-08", failure, 7200, 1350)


def fleet_text():
    return dump_text(Fleet().objects)


if __name__ == "__main__":
    SAMPLE.write_bytes(gzip.compress(fleet_text().encode(), mtime=0))
