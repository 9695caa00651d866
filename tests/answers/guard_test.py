# SPDX-License-Identifier: Apache-2.0
"""No command advises what the guard refuses, and `drain` refuses the same VMs.

One cluster has a VM for each pair of a hazard and a finding, named HAZARD--FINDING.
"""

import copy
import json
import re
import unittest

from api_server import ApiServer
from check_test import HealthyCluster
from cluster_builder import DAY, ago, name_of, set_condition
from harness import AnswerTest


def claim_volume(claim, name="root", **more):
    return {"name": name, "persistentVolumeClaim": {"claimName": claim, **more}}


class Guest:
    """A running VM. Its methods add the findings and hazards."""

    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name
        self.vmi = cluster.vm(name, "n1")
        self.vm = cluster.get("VirtualMachine", name)
        self.pod = cluster.launcher(self.vmi)
        self.template = self.vm["spec"]["template"]["spec"] = copy.deepcopy(self.vmi["spec"])

    def set_spec(self, **fields):
        for spec in (self.template, self.vmi["spec"]):
            spec.update(copy.deepcopy(fields))

    def new_claim(self, prefix="new", deleted=False):
        name = f"{prefix}-{self.name}"
        self.cluster.disk(name, "ReadWriteMany", "Block")
        if deleted:
            self.cluster.get("PersistentVolumeClaim", name)["metadata"]["deletionTimestamp"] = ago(600)
        return name

    def needs_restart(self):
        set_condition(self.vm, "RestartRequired", True, DAY, message="a non-live-updatable field was changed")

    def host_device(self):
        set_condition(self.vmi, "LiveMigratable", False, DAY, reason="HostDeviceNotLiveMigratable", message="PCI")

    def no_strategy(self):
        self.set_spec(evictionStrategy="None")

    def no_hook(self):
        del self.pod["spec"]["containers"][0]["lifecycle"]

    def outdated(self):
        self.host_device()
        self.vmi["metadata"]["labels"]["kubevirt.io/outdatedLauncherImage"] = ""

    def plain(self):
        """The control: it has no hazard."""

    def empty_disk(self):
        self.set_spec(volumes=[*self.template["volumes"], {"name": "scratch", "emptyDisk": {"capacity": "1Gi"}}])

    def copy_finished(self):
        self.record_copy(self.new_claim("old"), f"{self.name}-root")

    def record_copy(self, old, new):
        moved = [{"volumeName": "root", "sourcePVCInfo": {"claimName": old}, "destinationPVCInfo": {"claimName": new}}]
        self.vm["spec"]["updateVolumesStrategy"] = "Migration"
        self.vm["status"]["volumeUpdateState"] = {"volumeMigrationState": {"migratedVolumes": moved}}
        return moved

    def copying(self):
        new = self.new_claim()
        self.set_spec(volumes=[claim_volume(new)])
        self.vmi["status"]["migratedVolumes"] = self.record_copy(f"{self.name}-root", new)
        for each in (self.vm, self.vmi):
            set_condition(each, "VolumesChange", True, DAY)

    def blank_claim(self):
        self.template["volumes"] = [claim_volume(self.new_claim())]

    def split(self):
        self.pod["spec"]["volumes"] = [claim_volume(self.new_claim())]

    def claim_deleted(self):
        self.cluster.get("PersistentVolumeClaim", f"{self.name}-root")["metadata"]["deletionTimestamp"] = ago(600)

    def data_volume_deleted(self):
        volume = self.cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", f"{self.name}-root")
        volume["metadata"]["deletionTimestamp"] = ago(600)

    def hotplug_deleted(self):
        self.vmi["spec"]["volumes"].append(claim_volume(self.new_claim(deleted=True), "hot", hotpluggable=True))

    def state_deleted(self):
        self.pod["spec"]["volumes"].append(claim_volume(self.new_claim("persistent-state-for", True), "vm-state"))

    def claim_missing(self):
        self.template["volumes"].append(claim_volume("absent", "data"))

    def once(self):
        self.vm["spec"]["runStrategy"] = "Once"

    def vm_deleted(self):
        self.vm["metadata"]["deletionTimestamp"] = ago(5)

    def too_large(self):
        self.template["domain"]["resources"]["requests"]["memory"] = "4Ti"

    def no_such_rack(self):
        self.template["nodeSelector"] = {"rack": "gone"}


FINDINGS = ("needs-restart", "host-device", "no-strategy", "no-hook", "outdated")
HARMLESS = ("plain", "empty-disk", "copy-finished")
# The rule that refuses each hazard.
HAZARDS = {
    **dict.fromkeys(("copying", "blank-claim", "split"), "disk-change"),
    **dict.fromkeys(("claim-deleted", "data-volume-deleted", "hotplug-deleted", "state-deleted"), "claim-deleted"),
    **dict.fromkeys(("too-large", "no-such-rack"), "no-node"),
    "claim-missing": "claim-missing",
    "once": "run-strategy",
    "vm-deleted": "vm-deleted",
}


def cluster_of(hazards=(*HARMLESS, *HAZARDS), findings=FINDINGS):
    cluster = HealthyCluster()
    for hazard in hazards:
        for finding in findings:
            guest = Guest(cluster, f"{hazard}--{finding}")
            for step in (finding, hazard):
                getattr(guest, step.replace("-", "_"))()
    return cluster


def objects_in(value):
    if isinstance(value, dict):
        yield value
        value = list(value.values())
    if isinstance(value, list):
        for each in value:
            yield from objects_in(each)


def restarted(answer):
    """The hazards of the VMs that a command or an action of the answer would stop."""
    found = re.findall(r"(?:virtctl (?:restart|stop) |--stop prod/|delete vmi )([a-z-]+)--", json.dumps(answer))
    actions = (each for each in objects_in(answer) if each.get("type") in ("restart", "stop"))
    return {*found, *(each["object"].split("/")[-1].split("--")[0] for each in actions)} - {"web"}


def refusals(answer):
    return {each["code"] for each in objects_in(answer) if each.get("cost") == "refused" and "wayOut" in each}


class GuardTest(AnswerTest):
    def test_no_report_advises_a_refused_restart(self):
        dump = self.dump(cluster_of().objects)
        for words in ("check", "check --kubevirt 1.9", "drain-plan n1", "drain-plan --all"):
            with self.subTest(words):
                self.assertEqual(restarted(self.answer(*words.split(), "--from", dump)), set(HARMLESS))
        for words in ("protection", "stuck", "describe node/n1", "drain n1 --dry-run"):
            with self.subTest(words):
                self.assertLessEqual(restarted(self.answer(*words.split(), "--from", dump)), set(HARMLESS))
                self.assertLessEqual(restarted(self.scoutctl(*words.split(), "--from", dump).stdout), set(HARMLESS))

    def test_removing_a_host_device_costs_a_restart(self):
        dump = self.dump(cluster_of(["once", "plain"], ["host-device"]).objects)
        for hazard, cost in (("once", "refused"), ("plain", "downtime")):
            (vm,) = self.answer("protection", f"prod/{hazard}--host-device", "--from", dump)["vms"]
            self.assertEqual(vm["cost"], cost)

    def test_no_answer_about_one_vm_advises_a_refused_restart(self):
        for hazard in (*HARMLESS, *HAZARDS):
            dump = self.dump(cluster_of([hazard]).objects)
            for command in ("why", "describe"):
                with self.subTest(hazard=hazard, command=command):
                    answers = [self.answer(command, f"prod/{hazard}--{each}", "--from", dump) for each in FINDINGS]
                    self.assertEqual(restarted(answers), {hazard} - set(HAZARDS))

    def test_drain_and_the_advice_refuse_the_same_vms(self):
        for hazard in (*HARMLESS, *HAZARDS):
            with self.subTest(hazard):
                dump = self.dump(cluster_of([hazard], ["host-device"]).objects)
                codes = refusals(self.answer("check", "--from", dump))
                self.assertTrue(HAZARDS[hazard] in codes if hazard in HAZARDS else not codes, codes)
                drain = ("drain", "n1", "--dry-run", "--from", dump)
                self.scoutctl(*drain, "--stop", f"prod/{hazard}--host-device", exit_code=2 if codes else 0)
                self.scoutctl(*drain, "--stop-unmovable", exit_code=1 if codes else 0)

    def test_the_hazards_survive_collect(self):
        cluster = cluster_of(findings=["needs-restart"])
        stopped = Guest(cluster, "cut-off")
        stopped.copying()
        set_condition(stopped.vm, "ManualRecoveryRequired", True, DAY)
        cluster.objects = [each for each in cluster.objects if each not in (stopped.vmi, stopped.pod)]
        typed = Guest(cluster, "typed")
        typed.vm["spec"]["instancetype"] = {"name": "only-on-n1"}
        typed.vmi["spec"]["nodeSelector"] = {"kubernetes.io/hostname": "n1"}
        for node in ("n1", "n2", "n3"):
            cluster.get("Node", node)["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(-30000 * DAY)
        with ApiServer(sorted(cluster.objects, key=name_of)) as server:
            server.page_size = 500
            (self.folder / "config").write_text(server.kubeconfig())
            self.scoutctl("collect", "--kubeconfig", "config", "-o", "collected.json", exit_code=0)
        answer = self.answer("check", "--from", "collected.json")
        self.assertEqual(restarted(answer) - {"typed"}, set(HARMLESS))
        self.assertLessEqual(set(HAZARDS.values()), refusals(answer))
        for name in ("scratch", "cut-off-root", "only-on-n1"):
            self.assertTrue(name in json.dumps(answer), name)


if __name__ == "__main__":
    unittest.main()
