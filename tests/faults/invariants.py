# SPDX-License-Identifier: Apache-2.0
"""What must hold throughout a fault run. Each check takes a recorded history and returns its violations."""

import math
import statistics
import time
from dataclasses import dataclass
from datetime import datetime

LEVEL = "kubevirt/host-model-migratability-level"
USER_PREFIX = "user-"  # of the migrations that the workload creates
GUEST_ENDS = ("guest-stopped", "guest-killed")
ARRIVALS = ("moved", "move-orphaned")  # the target took the VMI over, or could not
ENDS = (*ARRIVALS, *GUEST_ENDS)

# KubeVirt's and virt-scout's defaults, in seconds (docs/design/evacuation.md).
VM_GRACE = 30
POD_GRACE = VM_GRACE + 50  # with the hook
LAUNCHER_GRACE = VM_GRACE + 15
PLUGIN_RESERVE = 10
TOLERANCE = 2  # agents poll once a second
ABORT = 4  # the hook aborts a migration this long before the deadline

MIN_QUIET_STOPS = 30
Period = tuple[float, float]  # seconds since the epoch

MIN_SAMPLES = 180  # one a second; with fewer, a process is still warming up
MAX_NEW_DESCRIPTORS = 4  # idle connections in a pool
MAX_NEW_KIB, MAX_NEW_SHARE = 1024, 0.1


def overlapping_migrations(writes) -> list[str]:
    """At no revision are two migrations of one VMI unfinished."""
    active, found = {}, set()
    for key, migration in writes:
        active.pop(key, None)
        if migration is None or migration.get("status", {}).get("phase") in ("Succeeded", "Failed"):
            continue
        vmi = f"{migration['metadata']['namespace']}/{migration['spec']['vmiName']}"
        found |= {f"{vmi} had two active migrations: {' and '.join(sorted((key, other)))}"
                  for other, its in active.items() if its == vmi}
        active[key] = vmi
    return sorted(found)


def repeated_migrations(writes) -> list[str]:
    """The workload stops each VM once, so no migration may be created after an evacuation has succeeded."""
    known, saved, found = set(), set(), []
    for key, migration in writes:
        if migration is None or migration["metadata"]["name"].startswith(USER_PREFIX):
            continue
        vmi = f"{migration['metadata']['namespace']}/{migration['spec']['vmiName']}"
        if key not in known and vmi in saved:
            found.append(f"{vmi} was migrated again by {key}")
        known.add(key)
        if migration.get("status", {}).get("phase") == "Succeeded":
            saved.add(vmi)
    return found


def label_flaps(writes) -> list[str]:
    """No node's CPU changes, so each level label is written once and then stays."""
    levels, found = {}, []
    for name, node in writes:
        level = node and node["metadata"].get("labels", {}).get(LEVEL)
        if levels.get(name) not in (None, level):
            found.append(f"the level of {name} changed from {levels[name]} to {level}")
        levels[name] = level
    return found + [f"{name} has no level label" for name, level in levels.items() if level is None]


@dataclass(frozen=True)
class Stop:
    """The stop of one launcher pod, by the stand-in's events. Times are seconds since the epoch."""

    vmi: str
    node: str
    mechanism: str  # prestop, plugin, or none if the pod was created while the webhook was unreachable
    can_migrate: bool  # its migration is short enough
    created: float
    began: float
    deadline: float  # the guest needs the time after it to shut down
    held_until: float  # by the preStop hook, or by the last veto of an agent
    shutdown: float  # when the guest was asked to shut down; infinite if it never was
    ended: float
    end: str  # one of ENDS, or empty
    loss: str  # what ended the guest or its VMI after the guest had left this pod, or empty

    def __str__(self) -> str:
        deadline = time.strftime("%H:%M:%S", time.gmtime(self.deadline))
        return f"{self.vmi} (on {self.node}, deadline {deadline}, ended as {self.end or 'nothing'})"

    @property
    def is_late(self) -> bool:
        limit = self.deadline + (TOLERANCE if self.mechanism == "plugin" else 0)
        return self.end not in ARRIVALS and (self.end != "guest-stopped" or self.shutdown > limit)


def time_of(event: dict) -> float:
    return datetime.fromisoformat(event["time"]).timestamp()


def loss_of(events: list[dict], source: str) -> str:
    """The first event that ends the guest in another pod, or that ends the VMI although the guest has left."""
    if any(each["event"] == "acpi" and each["object"] == source for each in events):
        # The guest may finish this shutdown on a target.
        events = [each for each in events if each["event"] == "guest-killed"]
    left = not any(each["event"] in GUEST_ENDS and each["object"] == source for each in events)
    for each in events:
        if each["event"] in GUEST_ENDS and each["object"] != source:
            return f"{each['event']} on {each['node']}"
        if left and each["event"] in ("vmi-lost-pod", "move-orphaned"):
            return each["event"]
        if left and each["event"] == "phase" and each["phase"] in ("Failed", "Succeeded"):
            return f"the VMI became {each['phase']}"
    return ""


def stop_of(events: list[dict], can_migrate: bool = False, deleted: float = math.inf,
            has_plugin: bool = False) -> Stop | None:
    """The first stop of a pod that ran the VMI's guest. `deleted` is when the workload deleted the VMI."""
    targets = {each["object"] for each in [each for each in events if each["event"] == "launcher-started"][1:]}
    arrived = next((time_of(each) for each in events if each["event"] == "moved"), math.inf)
    first = next((each for each in events if each["event"] in ("prestop-started", "sigterm")
                  and (each["object"] not in targets or time_of(each) > arrived)), None)
    if first is None:
        return None
    later = events[events.index(first):]
    own = [each for each in later if each.get("object") == first["object"]]

    def when(kind: str) -> float:
        return next((time_of(each) for each in own if each["event"] == kind), math.inf)

    began = time_of(first)
    hooked = first["event"] == "prestop-started"
    mechanism = "prestop" if hooked else "plugin" if has_plugin else "none"
    killed_at = min(began + POD_GRACE, when("sigterm") + LAUNCHER_GRACE)
    deadline = killed_at - (PLUGIN_RESERVE if mechanism == "plugin" else VM_GRACE)
    vetoes = [each for each in later if each.get("answer") == "veto" and each["node"] == first["node"]]
    holds = [time_of(each) for each in vetoes if "FailedPrecondition" in each["text"]]  # an agent's own
    end = next((each for each in later if each["event"] in ARRIVALS or (each in own and each["event"] in ENDS)), None)
    return Stop(first["vmi"], first["node"], mechanism, can_migrate, time_of(events[0]), began,
                deadline, held_until=max([when("prestop-ended") if hooked else began, *holds]), shutdown=when("acpi"),
                ended=time_of(end) if end else math.inf, end=end["event"] if end else "",
                loss=loss_of([each for each in later if time_of(each) < deleted], first["object"]))


def overlong_holds(stops: list[Stop]) -> list[str]:
    """No agent holds a stop past its deadline, whatever has failed."""
    return [f"{stop.vmi} was held {stop.held_until - stop.deadline:.1f} s past its deadline"
            for stop in stops if stop.held_until > stop.deadline + TOLERANCE and stop.end not in ARRIVALS]


def overlap(*periods: Period) -> bool:
    return max(began for began, _ in periods) < min(ended for _, ended in periods)


def late_shutdowns(stops: list[Stop]) -> list[str]:
    """A guest that stays after a hold gets its whole grace period and is not killed, whatever has failed."""
    return [f"{stop} did not get its whole grace period" for stop in stops if stop.is_late and stop.mechanism != "none"]


def disturbed_stops(stops: list[Stop], writes) -> list[str]:
    """A pod without the hook stops as on stock KubeVirt. Only a veto or a migration could delay its shutdown."""
    evacuated = {f"{each['metadata']['namespace']}/{each['spec']['vmiName']}" for _, each in writes
                 if each and not each["metadata"]["name"].startswith(USER_PREFIX)}
    return [f"{stop.vmi} had no hook, but was held or evacuated" for stop in stops
            if stop.mechanism == "none" and (stop.held_until > stop.began or stop.vmi in evacuated)]


def lost_guests(stops: list[Stop]) -> list[str]:
    """A guest that has reached its target runs there until its owner deletes it, whatever has failed."""
    return [f"{stop.vmi} was lost after its migration: {stop.loss}" for stop in stops if stop.loss]


def quiet_stops(stops: list[Stop], spells: list[Period]) -> list[Stop]:
    """Those whose VM was created in a quiet spell, and that ended in it."""
    return [stop for stop in stops if any(began <= stop.created and stop.ended <= ended for began, ended in spells)]


def quiet_failures(stops: list[Stop], spells: list[Period], outages) -> list[str]:
    """Without faults, every VM that can migrate is saved, and every other one shuts down in time."""
    quiet = quiet_stops(stops, spells)
    return ([f"{each.target} {each.action} happened in a quiet spell" for each in outages
             if any(overlap((each.began, each.ended), spell) for spell in spells)]
            + [f"{stop.vmi} could migrate in a quiet spell, but ended as {stop.end}"
               for stop in quiet if stop.can_migrate and stop.end != "moved"]
            + [f"{stop.vmi} was not shut down in time in a quiet spell" for stop in quiet if stop.is_late]
            + [f"expected at least {MIN_QUIET_STOPS} stops in quiet spells, found {len(quiet)}"]
            * (len(quiet) < MIN_QUIET_STOPS))


@dataclass(frozen=True)
class Sample:
    descriptors: int
    kib: int  # anonymous resident memory


def trend(samples: list[Sample]) -> tuple[Sample, Sample]:
    """A process's usage in the first half and in the last quarter of its life, as medians.

    An outage closes connections for a while, so the earlier number of descriptors is the upper quartile instead.
    The earlier memory leaves out the first quarter, in which caches fill.
    """
    quarter = len(samples) // 4
    descriptors, kib = [each.descriptors for each in samples], [each.kib for each in samples]
    early = Sample(sorted(descriptors[:2 * quarter])[3 * quarter // 2], statistics.median_low(kib[quarter:2 * quarter]))
    return early, Sample(statistics.median_low(descriptors[-quarter:]), statistics.median_low(kib[-quarter:]))


def long_lived(processes: dict[str, list[Sample]]) -> dict[str, list[Sample]]:
    return {name: samples for name, samples in processes.items() if len(samples) >= MIN_SAMPLES}


def growth(processes: dict[str, list[Sample]]) -> list[str]:
    found = []
    for name, samples in long_lived(processes).items():
        early, late = trend(samples)
        if late.descriptors > early.descriptors + MAX_NEW_DESCRIPTORS:
            found.append(f"{name} grew from {early.descriptors} to {late.descriptors} descriptors")
        if late.kib > early.kib + max(MAX_NEW_KIB, MAX_NEW_SHARE * early.kib):
            found.append(f"{name} grew from {early.kib} to {late.kib} KiB")
    return found


def gaps(kinds, outages, stops: list[Stop], authorities: int, certificates: int) -> list[str]:
    """A run proves nothing unless every fault happened, hooks saved and shut down VMs, and certificates rotated."""
    happened = {(each.target, each.action) for each in outages}
    ends = {stop.end for stop in stops if stop.mechanism == "prestop"}
    return ([f"the run did not {action} the {target}" for target, action in kinds if (target, action) not in happened]
            + [f"no stop with the hook ended as {end}" for end in ("moved", "guest-stopped") if end not in ends]
            + [f"expected at least 3 CAs, found {authorities}"] * (authorities < 3)
            + [f"expected at least 3 serving certificates, found {certificates}"] * (certificates < 3))
