# SPDX-License-Identifier: Apache-2.0
"""Adds KubeVirt's volume migration, without a workload update method, and the binder of static volumes.

Each VM has one disk. The races and the ways to lose data are simulated in tests/drain/disks.
"""

import copy

from cluster import vmis
from played_kubevirt import PlayedKubeVirt, now, pause
from real_drains import NOW, PODS, SPACE, VMS

CLAIMS = f"/api/v1/namespaces/{SPACE}/persistentvolumeclaims"
EVENTS = f"/api/v1/namespaces/{SPACE}/events"
VOLUMES = "/api/v1/persistentvolumes"
CLASSES = "/apis/storage.k8s.io/v1/storageclasses"
STORAGE = {"StorageClass": CLASSES, "PersistentVolume": VOLUMES, "PersistentVolumeClaim": CLAIMS}


def claim_of(spec):
    return spec["volumes"][-1]["persistentVolumeClaim"]["claimName"]


class PlayedDisks(PlayedKubeVirt):
    def create(self):
        for kind, path in STORAGE.items():
            for item in self.objects(kind):
                self.call("POST", path, item)
                if kind == "PersistentVolume":
                    self.call("PATCH", f"{path}/{item['metadata']['name']}/status", {"status": item["status"]})
        self.bind_claims()
        self.settled = {vmi["metadata"]["name"]: vmi["status"] for vmi in self.objects("VirtualMachineInstance")}
        super().create()
        self.new_tasks.put(self.reconcile())

    def delete(self):
        super().delete()
        for path in STORAGE.values():
            self.api.call("DELETE", path)
            for item in self.api.get(path)["items"]:
                self.api.merge(f"{path}/{item['metadata']['name']}", {"metadata": {"finalizers": None}})

    def bind_claims(self):
        for claim in self.call("GET", CLAIMS)["items"]:
            if claim["status"]["phase"] == "Bound":
                continue
            path, volume = f"{CLAIMS}/{claim['metadata']['name']}", f"{VOLUMES}/{claim['spec']['volumeName']}"
            reference = {key: claim["metadata"][key] for key in ("namespace", "name", "uid")}
            spec = self.call("PATCH", volume, {"spec": {"claimRef": reference}})["spec"]
            self.call("PATCH", f"{volume}/status", {"status": {"phase": "Bound"}})
            self.call("PATCH", path, {"metadata": {"annotations": {"pv.kubernetes.io/bind-completed": "yes"}}})
            status = {"phase": "Bound", "capacity": spec["capacity"], "accessModes": spec["accessModes"]}
            self.call("PATCH", f"{path}/status", {"status": status})

    def reconcile(self):
        while True:
            vms = self.call("GET", VMS)["items"]
            self.bind_claims()
            for vm in vms:
                name, spec = vm["metadata"]["name"], vm["spec"]
                status = {"runStrategy": spec["runStrategy"], "desiredGeneration": vm["metadata"]["generation"]}
                if spec.get("updateVolumesStrategy") != "Migration":
                    status["volumeUpdateState"] = None
                elif name in self.launchers:
                    status |= self.update_volumes(name, spec["template"]["spec"])
                if any(vm["status"].get(key) != value for key, value in status.items()):
                    self.call("PATCH", f"{VMS}/{name}/status", {"status": status})
            yield from pause(0.2)

    def update_volumes(self, name, spec):
        """Gives the VMI the claim of its VM. Returns the changes to the VM's status."""
        vmi = self.call("GET", vmis(SPACE, name))
        used, named = claim_of(self.launchers[name]["spec"]), claim_of(spec)
        is_renamed = named != claim_of(vmi["spec"])
        if not is_renamed and not (named == used and "migratedVolumes" in vmi["status"]):
            return {}
        status = {key: copy.deepcopy(self.settled[name][key]) for key in ("conditions", "volumeStatus")}
        info = status["volumeStatus"][0]["persistentVolumeClaimInfo"]
        info["claimName"] = named
        changes, migrated = {"conditions": None}, None
        if named != used:
            migrated = [{"volumeName": "root", "sourcePVCInfo": info | {"claimName": used}, "destinationPVCInfo": info}]
            kinds = [each["type"] for each in status["conditions"]] + ["VolumesChange"]
            status["conditions"] = changes["conditions"] = [{"type": kind, "status": "True"} for kind in kinds]
        if is_renamed:
            changes["volumeUpdateState"] = migrated and {"volumeMigrationState": {"migratedVolumes": migrated}}
        self.cluster.get("VirtualMachineInstance", name)["status"]["conditions"] = status["conditions"]
        self.call("PATCH", vmis(SPACE, name),
                  {"spec": {"volumes": spec["volumes"]}, "status": status | {"migratedVolumes": migrated}})
        return changes

    def target_pod(self, source):
        pod = super().target_pod(source)
        vmi = self.call("GET", vmis(SPACE, source["metadata"]["ownerReferences"][0]["name"]))
        pod["spec"]["volumes"][1:] = vmi["spec"]["volumes"]
        return pod

    def stop_during_copy(self, name):
        """The owner stops the VM. Only an Event shows afterwards where the guest was."""
        self.migrations[-1].cancelled = True
        while self.unfinished():
            yield
        uid = self.call("GET", vmis(SPACE, name))["metadata"]["uid"]
        subject = {"kind": "VirtualMachineInstance", "namespace": SPACE, "name": name, "uid": uid}
        self.call("POST", EVENTS, {"metadata": {"generateName": name}, "involvedObject": subject, "reason": "Stopped",
                                   "message": "The VirtualMachineInstance was shut down.", "lastTimestamp": now(),
                                   "source": {"component": "virt-handler", "host": self.node_of(name)}})
        self.call("DELETE", f"{PODS}/{self.launchers.pop(name)['metadata']['name']}", NOW)
        self.call("DELETE", vmis(SPACE, name))
