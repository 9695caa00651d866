# SPDX-License-Identifier: Apache-2.0
"""Stories of VMs whose launchers are told to stop, as KubeVirt's stand-in tells them."""

import json
import os
import re
import shutil
import signal
import sys
import unittest
from datetime import datetime
from pathlib import Path

from cluster import ClusterTest, Service, moves, vmis

PLUGIN = "/apis/plugin.kubevirt.io/v1alpha1/plugins/virt-scout"
RESERVE = 4  # seconds
# The Plugin holds a launcher that gets SIGTERM without a preStop hook, as by the stand-in's command `mark`.
WITH_PLUGIN = {"mode": "act", "plugin": "always"}
# What the stand-in makes of a VM's migrations, by its annotations.
FAILS = "standin.virt-scout.io/fail-move"
TAKES = "standin.virt-scout.io/move-seconds"
WRITES = "standin.virt-scout.io/dirty-mib-per-second"  # of its guest
STOPS_IN = "standin.virt-scout.io/guest-stop-seconds"
LONGER_THAN_ANY = "3600"


def seconds_between(first, second):
    return (datetime.fromisoformat(second["time"]) - datetime.fromisoformat(first["time"])).total_seconds()


class StoryTest(ClusterTest):
    """Each story in a namespace of its own."""

    config = {"evacuation": {**WITH_PLUGIN, "reserveSeconds": RESERVE}}
    number = 0

    def setUp(self):
        type(self).number += 1
        self.space = f"story-{self.number}"
        self.api.make("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.space}})
        self.api.make(f"/api/v1/namespaces/{self.space}/serviceaccounts", {
            "apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}})
        self.since = len(self.standin.all)
        self.events = []
        self.faults = self.count_faults()

    def count_faults(self):
        result = self._outcome.result
        return len(result.failures) + len(result.errors)

    def tearDown(self):
        if self.count_faults() > self.faults:
            for line in self.standin.all[self.since:][-60:]:
                sys.stderr.write(line)
            for name in (*self.replicas, *self.nodes):
                sys.stderr.write(f"--- {name}\n{self.log_of(name)[-2500:]}\n")

    def vm(self, name="vm", strategy="LiveMigrate", migratable="True", grace=30, node="n1", memory="64Mi",
           wait_for_agent=True, selector=None, requests=None, **notes):
        """Creates a running VM. Waits for its launcher and, by default, until the node's agent has polled it."""
        self.api.make(vmis(self.space), {
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
            "metadata": {"name": name, "annotations": {key.replace("_", "-"): value for key, value in notes.items()}},
            "spec": {"evictionStrategy": strategy, "terminationGracePeriodSeconds": grace,
                     **({"nodeSelector": selector} if selector else {}),
                     "domain": {"devices": {}, "memory": {"guest": memory},
                                **({"resources": {"requests": requests}} if requests else {})}},
            "status": {"phase": "Running", "nodeName": node, "conditions": [
                {"type": "LiveMigratable", "status": migratable,
                 **({} if migratable == "True" else {"reason": "DisksNotLiveMigratable"})}]}})
        self.event(name, "launcher-started")
        self.until(lambda: self.read(name)["status"].get("activePods"))
        if wait_for_agent:
            self.event(name, "launcher-polled")
        return name

    def read(self, name="vm"):
        return self.api.get(vmis(self.space, name))

    def moves(self, name="vm"):
        return [one for one in self.api.get(moves(self.space))["items"] if one["spec"]["vmiName"] == name]

    def tell(self, command, name="vm", *more):
        since = len(self.standin.all)
        line = " ".join([command, f"{self.space}/{name}", *more])
        self.standin.tell(line)
        said = json.loads(self.standin.wait(
            lambda told: json.loads(told)["event"] in ("done", "refused") and line in told or '"refused"' in told, since))
        self.assertEqual(said["event"], "done", said)

    def told(self, name="vm", *kinds):
        """What happened to it, in order."""
        self.events += [json.loads(line) for line in self.standin.all[self.since + len(self.events):]]
        return [one for one in self.events if one.get("vmi") == f"{self.space}/{name}" and (not kinds or one["event"] in kinds)]

    def event(self, name, kind, seconds=60.0, number=1):
        self.until(lambda: len(self.told(name, kind)) >= number, seconds)
        return self.told(name, kind)[number - 1]

    def end_of(self, name="vm", seconds=90.0):
        """How it ends: moved, guest-stopped or guest-killed."""
        ends = ("moved", "guest-stopped", "guest-killed")
        self.until(lambda: self.told(name, *ends), seconds)
        return self.told(name, *ends)[0]

    def our_calls(self, space=""):
        return [f"{one['verb']} {one['objectRef']['resource']}" +
                (f"/{one['objectRef']['subresource']}" if one["objectRef"].get("subresource") else "")
                for one in self.calls(space or self.space)]

    def expect_no_request(self):
        made = [one for one in self.our_calls() if "eviction" in one or one.startswith(("create virtual", "delete"))]
        self.assertEqual(made, [])

    def decisions(self, node="n1"):
        """The evacuation states that the node's agent has logged: VM name -> [(state, reason)], in order."""
        found = {}
        pattern = rf'launcher pod is stopping state=(\S+) vmi={self.space}/(\S+) pod=\S+ reason="?(.*?)"?$'
        for state, name, reason in re.findall(pattern, self.whole_log_of(node), re.MULTILINE):
            found.setdefault(name, []).append((state, reason))
        return found

    def wait_for_state(self, name, *states):
        """Waits until the agent of n1 logs one of the states for the VM. Returns the reason of the first match."""
        def reasons():
            return [reason for state, reason in self.decisions().get(name, []) if state in states]
        self.until(reasons)
        return reasons()[0]

    def expect_stop_let_go(self, reason, name="vm"):
        """The guest shut down by itself, and the agent released it for this reason rather than at its deadline."""
        self.assertEqual(self.end_of(name)["event"], "guest-stopped")
        self.assertRegex(self.wait_for_state(name, "given-up", "released"), reason)

    @classmethod
    def hooks_are_there(cls):
        """The Plugin asks on every node."""
        plugin = cls.api.get(PLUGIN)
        return plugin is not None and not any(
            f'"{node}"' in plugin["spec"]["nodeHooks"][0]["condition"] for node in cls.nodes)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.until(cls.hooks_are_there, 120)


class TwoReplicasTest(StoryTest):
    """The leader may die: agents find the one after it."""

    replicas = ("first", "second")

    @classmethod
    def setUpClass(cls):
        cls.service = Service(lambda: cls.address_of(cls.leader(), "grpc"))
        cls.addClassCleanup(cls.service.close)
        super().setUpClass()

    @classmethod
    def way_to_leader(cls):
        return cls.service.address

    def kill_leader(self):
        name = self.leader()
        self.stop(name, signal.SIGKILL)
        self.addCleanup(self.start_replica, name)


class Loader(unittest.TestLoader):
    """Leaves out the test that each argument `--except=CLASS.TEST` names, because another tier runs it."""

    def __init__(self):
        super().__init__()
        self.excepted = [word for word in sys.argv if word.startswith("--except=")]
        sys.argv[:] = [word for word in sys.argv if word not in self.excepted]

    def getTestCaseNames(self, case):
        return [name for name in super().getTestCaseNames(case) if f"--except={case.__name__}.{name}" not in self.excepted]


def run_stories(usage, what="cluster", missing=""):
    """The stories of the file that is run, with its arguments; `missing` is what keeps them from being played."""
    if len(sys.argv) < 4:
        sys.exit(usage)
    ClusterTest.bin, ClusterTest.launchers_program, built = (Path(sys.argv.pop(1)) for _ in range(3))
    ClusterTest.bed_program = Path(os.environ.get("SCOUT_BED") or built)
    for file, how in ((ClusterTest.launchers_program, "tools/lib/go.sh"),
                      (ClusterTest.bed_program, "tools/lib/go.sh"),
                      (Path(shutil.which("kubectl") or "kubectl"), "install it")):
        if not missing and not file.exists():
            missing = f"{file} is not there ({how})"
    if missing:
        unittest.skip(f"no {what}: {missing}")(unittest.TestCase)
    try:
        unittest.main(verbosity=2, testLoader=Loader())
    except KeyboardInterrupt:
        sys.exit(130)
