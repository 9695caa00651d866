# SPDX-License-Identifier: Apache-2.0
"""Creates VMs and stops their launcher pods, through every outage."""

import contextlib
import itertools
import json
import math
import random
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, replace

from cluster import moves, vmis
from deployment import OUTAGE
from invariants import ENDS, POD_GRACE, USER_PREFIX, VM_GRACE, Stop, stop_of
from schedule import NODES
from stories import FAILS, LONGER_THAN_ANY, STOPS_IN, TAKES

LINGER = 20  # seconds; a late command could still start another migration of the VM
WAIT_LIMIT = 300
SHUTDOWN = 2 * VM_GRACE // 3  # seconds that a guest needs
SHORT_MIGRATION = 8  # seconds; it fits even if its first attempt fails
BARELY_TOO_SLOW = "55"  # seconds
# The agent takes 64 MiB of QEMU's memory for its overhead. So it sees nothing left to copy in a guest of that size,
# and expects the migration to end at any moment. It can measure the progress of a larger guest.
UNMEASURABLE, MEASURABLE = "64Mi", "1Gi"


@dataclass(frozen=True)
class Plan:
    space: str
    name: str
    node: str
    seconds: str  # that its migration takes
    stop: str = "evict"  # or "delete", or "migrate": an eviction during a user's migration
    fails_once: bool = False
    memory: str = UNMEASURABLE

    @property
    def vmi(self) -> str:
        return f"{self.space}/{self.name}"

    @property
    def can_migrate(self) -> bool:
        return int(self.seconds) <= SHORT_MIGRATION


def plans(seed: int, worker: int):
    rng = random.Random(f"{seed}/{worker}")
    for number in itertools.count():
        seconds = rng.choices([str(rng.randint(1, SHORT_MIGRATION)), BARELY_TOO_SLOW, LONGER_THAN_ANY], [8, 1, 1])[0]
        yield Plan("prestop", f"vm-{worker}-{number}", rng.choice(NODES), seconds,
                   rng.choices(["evict", "delete", "migrate"], [2, 1, 1])[0], rng.random() < 0.15)


def fit_one_node(vms: list[Plan]) -> bool:
    """Whether the 46 s of a stop suffice for each short migration, while a slow one blocks one of the two slots.

    An attempt uses a slot for up to 13 s, and KubeVirt fills a free slot within 5 s. So a VM has time to wait for
    one other VM, or to retry. Both together would leave no margin.
    """
    return len(vms) <= (2 if any(vm.fails_once and vm.can_migrate for vm in vms) else 3)


def sized(plan: Plan, others: list[Plan]) -> Plan:
    """Lets one late migration on each node look on time until its deadline. Two would block both of its slots."""
    is_first = all(vm.can_migrate or vm.memory == MEASURABLE for vm in others)
    return plan if plan.can_migrate or (plan.seconds == BARELY_TOO_SLOW and is_first) else replace(plan, memory=MEASURABLE)


class Workload:
    def __init__(self, cluster):
        self.cluster = cluster
        self.events: dict[str, list[dict]] = {}  # the stand-in's, by VMI
        self.plans: list[Plan] = []  # in the order in which their VMs were created
        self.deleted: dict[str, float] = {}  # when, by VMI
        self.read = 0
        self.lock = threading.Lock()
        self.quiet = threading.Event()
        self.stopping: dict[str, list[Plan]] = {node: [] for node in NODES}
        self.changed = threading.Condition()  # guards `stopping`

    def run(self, seed: int, worker: int, done: threading.Event) -> None:
        for plan in plans(seed, worker):
            if done.is_set():
                return
            with self.admitted(plan) as admitted:
                self.plans.append(admitted)
                self.play(admitted)
            removal = threading.Timer(LINGER, self.remove, [plan])
            removal.daemon = True
            removal.start()

    @contextlib.contextmanager
    def admitted(self, plan: Plan) -> Iterator[Plan]:
        """In a quiet spell every short migration must succeed, so a VM waits there until its node has room."""
        others = self.stopping[plan.node]
        with self.changed:
            self.changed.wait_for(lambda: not self.quiet.is_set() or fit_one_node([*others, plan]))
            plan = sized(plan, others)
            others.append(plan)
        try:
            yield plan
        finally:
            with self.changed:
                others.remove(plan)
                self.changed.notify_all()

    def stop_of(self, plan: Plan) -> Stop | None:
        return stop_of(self.events_of(plan.vmi), plan.can_migrate, self.deleted.get(plan.vmi, math.inf),
                       has_plugin=plan.space == "plugin")

    def play(self, plan: Plan) -> str:
        """Returns the event that ended the stop."""
        self.create(plan)
        self.wait(plan, "launcher-started")
        # An agent that is down cannot poll the launcher, and stops must happen then too.
        self.wait(plan, "launcher-polled", seconds=5, required=False)
        self.stop(plan)
        if plan.fails_once:
            self.let_retry_succeed(plan)
        return self.wait(plan, *ENDS)

    def let_retry_succeed(self, plan: Plan) -> None:
        if self.wait(plan, "move-started", *ENDS) == "move-started":
            self.call("PATCH", vmis(plan.space, plan.name), {"metadata": {"annotations": {FAILS: None}}},
                      "application/merge-patch+json")

    def create(self, plan: Plan) -> None:
        notes = {TAKES: plan.seconds} | ({FAILS: "run"} if plan.fails_once else {})
        if plan.space != "plugin":  # the Plugin leaves a guest only 10 s
            notes[STOPS_IN] = str(SHUTDOWN)
        self.call("POST", vmis(plan.space), {
            "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
            "metadata": {"name": plan.name, "annotations": notes},
            "spec": {"evictionStrategy": "LiveMigrate", "terminationGracePeriodSeconds": VM_GRACE,
                     "domain": {"devices": {}, "memory": {"guest": plan.memory}}},
            "status": {"phase": "Running", "nodeName": plan.node,
                       "conditions": [{"type": "LiveMigratable", "status": "True"}]}})

    def stop(self, plan: Plan) -> None:
        pod = next(each["object"] for each in self.events_of(plan.vmi) if each["event"] == "launcher-started")
        if plan.stop == "delete":
            self.call("DELETE", f"/api/v1/namespaces/{plan.space}/pods/{pod}")
            return
        if plan.stop == "migrate":
            self.call("POST", moves(plan.space), {
                "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration",
                "metadata": {"name": USER_PREFIX + plan.name}, "spec": {"vmiName": plan.name}})
        # The stand-in refuses while its cache lacks the VMI. It ignores a second stop of one pod.
        for _ in range(WAIT_LIMIT // 5):
            self.cluster.tell_standin(f"evict {plan.vmi} {POD_GRACE}", wait=False)
            if self.wait(plan, "prestop-started", "sigterm", *ENDS, seconds=5, required=False):
                return

    def remove(self, plan: Plan) -> None:
        """Deletes the VM and then its objects. The bed runs no garbage collector."""
        self.deleted[plan.vmi] = time.time()
        self.call("DELETE", vmis(plan.space, plan.name))
        for _ in range(WAIT_LIMIT):
            with contextlib.suppress(*OUTAGE):
                if self.cluster.api.get(vmis(plan.space, plan.name)) is None:
                    break
            time.sleep(1)
        self.call("DELETE", f"{moves(plan.space)}?labelSelector=kubevirt.io/vmi-name={plan.name}")
        self.call("DELETE", f"/api/v1/namespaces/{plan.space}/pods?labelSelector=vm.kubevirt.io/name={plan.name}")

    def call(self, *request) -> None:
        """Retries through outages. A retry may find that an earlier attempt succeeded."""
        limit = time.monotonic() + WAIT_LIMIT
        response = None
        while time.monotonic() < limit:
            with contextlib.suppress(*OUTAGE):
                code, body = response = self.cluster.api.call(*request)
                repeated = code == (409 if request[0] == "POST" else 404) and body.get("details", {}).get("name")
                if code < 300 or repeated or "in-flight migration" in body.get("message", ""):
                    return
            time.sleep(1)
        raise AssertionError(f"failed to {request[0]} {request[1]}: {response}")

    def events_of(self, vmi: str) -> list[dict]:
        with self.lock:
            for line in self.cluster.standin.all[self.read:]:
                event = json.loads(line)
                self.events.setdefault(event.get("vmi", ""), []).append(event)
                self.read += 1
            return list(self.events.get(vmi, []))

    def wait(self, plan: Plan, *kinds: str, seconds: float = WAIT_LIMIT, required: bool = True) -> str:
        limit = time.monotonic() + seconds
        while time.monotonic() < limit:
            for event in self.events_of(plan.vmi):
                if event["event"] in kinds:
                    return event["event"]
            time.sleep(0.2)
        assert not required, f"{plan.vmi} had none of {kinds} within {seconds} s"
        return ""
