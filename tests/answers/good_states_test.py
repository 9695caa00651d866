# SPDX-License-Identifier: Apache-2.0
"""Two properties of the assessment: no false all-clear, and no false alarm.

Each change sets one status value of a healthy cluster to another value of the upstream API, or to an invented one, and
is a day old. `check` must then report the subject, unless HARMLESS says why it need not. GOOD_STATES_SEED chooses the
invented values and the order of the changes. platform_test.py has the healthy clusters of Harvester, OpenShift and others.
"""

import functools
import os
import random
import unittest
from pathlib import Path

from cluster_builder import DAY, Cluster, ago, name_of, set_condition, set_containers, set_phase, terminated
from harness import AnswerTest

SEED = int(os.environ.get("GOOD_STATES_SEED", "0"))
DATA = os.environ.get("SCOUT_TEST_DATA")
INVENTED = "Future" + "".join(random.Random(SEED).choices("abcdefgh", k=5))
STATUSES = ("True", "False", "Unknown", INVENTED)

PRINTABLE = """Stopped Provisioning Starting Paused Stopping Terminating CrashLoopBackOff Migrating Unknown
    ErrorUnschedulable ErrImagePull ImagePullBackOff ErrorPvcNotFound DataVolumeError WaitingForVolumeBinding
    WaitingForReceiver"""
VMI_PHASES = "Pending Scheduling Scheduled Succeeded Failed WaitingForSync Unknown"
POD_PHASES = "Pending Succeeded Failed Unknown"
MIGRATION_PHASES = "Pending Scheduling Scheduled PreparingTarget TargetReady Running Failed WaitingForSync Synchronizing"
VM_CONDITIONS = "Failure RestartRequired ManualRecoveryRequired"
VMI_CONDITIONS = """Provisioning Ready Synchronized Paused AgentConnected AccessCredentialsSynchronized
    AgentVersionNotSupported LiveMigratable HotVCPUChange HotMemoryChange VolumesChange DataVolumesReady
    StorageLiveMigratable MigrationRequired"""
NODE_CONDITIONS = "Ready MemoryPressure DiskPressure PIDPressure NetworkUnavailable KernelDeadlock"
CONTAINER_STATES = {
    **{r: {"waiting": {"reason": r}} for r in ("ContainerCreating", "CrashLoopBackOff", "ErrImagePull", INVENTED)},
    **{r: terminated(r, code, DAY) for r, code in (("Completed", 0), ("Error", 1), ("OOMKilled", 137))},
}
# Another VM's fault can cause these, so they would excuse a change that went unseen.
OF_NEIGHBOURS = {"drain-may-block", "no-failover", "vm-unprotected", "migration-may-fail", "failing-target"}


def conditions(owner, status, types):
    return [f"{owner} {kind}={status}" for kind in types.split()]


HARMLESS = {
    "the condition has its good value": [
        *conditions("vm", False, VM_CONDITIONS),
        *conditions("vmi", True, "Ready Synchronized AccessCredentialsSynchronized DataVolumesReady LiveMigratable"),
        *conditions("vmi", False, "Provisioning Paused HotVCPUChange HotMemoryChange VolumesChange MigrationRequired"),
        *conditions("pod", True, "Ready"),
        *conditions("handler", True, "Ready"),
        *conditions("node", True, "Ready"),
        *conditions("node", False, NODE_CONDITIONS.removeprefix("Ready")),
    ],
    "a guest needs no agent, and its disks need not be able to move": [
        f"vmi {kind}={status}"
        for kind in ("AgentConnected", "AgentVersionNotSupported", "StorageLiveMigratable")
        for status in (True, False)
    ],
    "KubeVirt adds conditions that only describe a VM; one whose name or reason says Fail or Error is reported": [
        f"vm {INVENTED}=True",
        f"vmi {INVENTED}=True",
    ],
    "node-problem-detector reports the absence of each problem in this way": [f"node {INVENTED}=False"],
    "one old failure does not predict another": ["migration phase Failed"],
}


def set_value(key, value, item):
    item["status"][key] = value


def changes():
    """Yields (name, the object to change, the change)."""
    for status in [*PRINTABLE.split(), INVENTED]:
        yield f"vm status {status}", "vm", functools.partial(set_value, "printableStatus", status)
    for owner, phases in (("vmi", VMI_PHASES), ("migration", MIGRATION_PHASES)):
        for phase in [*phases.split(), INVENTED]:
            yield f"{owner} phase {phase}", owner, functools.partial(set_phase, phase=phase, age=DAY)
    for owner in ("pod", "handler"):
        for phase in [*POD_PHASES.split(), INVENTED]:
            yield f"{owner} phase {phase}", owner, functools.partial(set_value, "phase", phase)
        for name, state in CONTAINER_STATES.items():
            yield f"{owner} container {name}", owner, functools.partial(set_containers, state=state)
    types = {"vm": VM_CONDITIONS, "vmi": VMI_CONDITIONS, "node": NODE_CONDITIONS}
    types = {owner: f"{each} {INVENTED}" for owner, each in types.items()} | {"pod": "Ready", "handler": "Ready"}
    for owner, kinds in types.items():
        for kind in kinds.split():
            for status in STATUSES:
                change = functools.partial(set_condition, kind=kind, status=status, age=DAY)
                yield f"{owner} {kind}={status}", owner, change
    for owner in ("vm", "vmi", "pod", "handler"):
        yield f"{owner} deleted", owner, lambda item: item["metadata"].update(deletionTimestamp=ago(DAY))


def add_healthy_unit(cluster, number):
    """A node with one VM that has migrated once. Returns its objects by their owner's name."""
    node = cluster.node(f"n{number}")
    vmi = cluster.vm(f"app{number}", name_of(node), age=2 * DAY)
    vm = cluster.get("VirtualMachine", name_of(vmi))
    vm["spec"]["runStrategy"] = "Always"
    migration = cluster.migration(vmi, f"move{number}", DAY + 60)
    set_phase(migration, "Succeeded", DAY + 30)
    handler = cluster.get("Pod", f"virt-handler-n{number}")
    return {"node": node, "vm": vm, "vmi": vmi, "pod": cluster.launcher(vmi), "migration": migration, "handler": handler}


def reported(report):
    """The subjects of errors and warnings, and those that they affect. An unknown is not a report."""
    findings = [each for each in report["findings"] if each["severity"] in ("error", "warning")]
    findings = [each for each in findings if OF_NEIGHBOURS.isdisjoint((each["code"], each["cause"]))]
    return {subject for each in findings for subject in [*each["subjects"], *each["affected"]]}


class GoodStatesTest(AnswerTest):
    def check(self, cluster):
        return self.answer("check", "--from", self.dump(cluster.objects))

    def healthy_cluster(self, units):
        cluster = Cluster()
        cluster.control_plane()
        cluster.nodes("spare1", "spare2")
        return cluster, [add_healthy_unit(cluster, number) for number in range(units)]

    def test_no_false_all_clear(self):
        cases = list(changes())
        random.Random(SEED).shuffle(cases)
        harmless = {name for names in HARMLESS.values() for name in names}
        self.assertLessEqual(harmless, {name for name, _, _ in cases})
        batch = 16
        self.assertEqual(reported(self.check(self.healthy_cluster(batch)[0])), set())
        for first in range(0, len(cases), batch):
            cluster, units = self.healthy_cluster(batch)
            chosen = list(zip(cases[first : first + batch], units, strict=False))
            for (_, owner, change), unit in chosen:
                change(unit[owner])
            subjects = reported(self.check(cluster))
            for (name, owner, _), unit in chosen:
                ids = {f"vmi/prod/{name_of(unit['vmi'])}"}
                ids |= {f"vmim/prod/{name_of(unit['migration'])}"} if owner == "migration" else set()
                ids |= {f"node/{name_of(unit['node'])}"} if owner in ("node", "handler") else set()
                with self.subTest(name):
                    self.assertEqual(bool(ids & subjects), name not in harmless)

    def test_no_false_alarm_on_generated_clusters(self):
        """VMs in each good state, and on their way to one."""
        rng = random.Random(SEED)
        for version in ("v1.4.1", "v1.6.3", "v1.8.4", "v1.9.0"):
            cluster = Cluster(version)
            cluster.control_plane()
            nodes = [name_of(node) for node in cluster.nodes("n1", "n2", "n3", "n4")]
            for number, state in enumerate(rng.sample(["running", "paused", "stopped", "starting"] * 2, 8)):
                self.add_vm(cluster, f"app{number}", state, rng.choice(nodes))
            with self.subTest(version):
                self.assertEqual([f for f in self.check(cluster)["findings"] if f["severity"] == "error"], [])

    @staticmethod
    def add_vm(cluster, name, state, node):
        runs = state in ("running", "paused")
        vmi = cluster.vm(name, node if runs else None, age=20 if state == "starting" else DAY)
        vm = cluster.get("VirtualMachine", name)
        if state == "paused":
            vm["status"]["printableStatus"] = "Paused"
            set_condition(vmi, "Paused", True, DAY, reason="PausedByUser")
            set_condition(vmi, "Ready", False, DAY, reason="ReadinessGatesNotReady")
        elif state == "stopped":
            cluster.objects.remove(cluster.launcher(vmi))
            cluster.objects.remove(vmi)
            vm["spec"]["runStrategy"] = "Halted"
            vm["status"] = {"printableStatus": "Stopped"}

    @unittest.skipUnless(DATA, "SCOUT_TEST_DATA is not set")
    def test_no_false_alarm_on_real_clusters(self):
        for name in ("memory-eviction-saved.collect.json", "memory-eviction-saved.kubectl.yaml"):
            with self.subTest(name):
                report = self.answer("check", "--from", Path(DATA) / "real-cluster" / f"{name}.gz")
                self.assertEqual([f for f in report["findings"] if f["severity"] == "error"], [])


if __name__ == "__main__":
    unittest.main()
