# SPDX-License-Identifier: Apache-2.0
"""What must hold throughout a fault run. Each check takes a recorded history and returns its violations."""

import math
import statistics
from collections import Counter
from dataclasses import dataclass
from datetime import datetime

LEVEL = "kubevirt/host-model-migratability-level"
USER_PREFIX = "user-"  # of the migrations that the workload creates
ENDS = ("moved", "guest-stopped", "guest-killed")

# KubeVirt's and virt-scout's defaults, in seconds (docs/evacuation.md).
VM_GRACE = 30
POD_GRACE = VM_GRACE + 30
LAUNCHER_GRACE = VM_GRACE + 15
RESERVE = 10
TOLERANCE = 2  # agents and hooks poll once a second
# After an outage: a Lease expires and agents reconnect (20 s + 12 s), or informers retry (30 s).
RECOVERY = 32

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
    mechanism: str  # prestop or plugin
    began: float
    deadline: float  # the guest needs the time after it to shut down
    held_until: float  # by the preStop hook, or by the last veto of an agent
    shutdown: float  # when the guest was asked to shut down; infinite if it never was
    vetoed: bool  # by the Plugin, with or without an agent, so that virt-handler backs off
    end: str  # one of ENDS, or empty

    @property
    def is_late(self) -> bool:
        return self.end != "moved" and (self.end != "guest-stopped" or self.shutdown > self.deadline + TOLERANCE)


def time_of(event: dict) -> float:
    return datetime.fromisoformat(event["time"]).timestamp()


def stop_of(events: list[dict]) -> Stop | None:
    """The first stop of a pod that ran the VMI's guest."""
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
    deadline = min(began + POD_GRACE, when("sigterm") + LAUNCHER_GRACE) - RESERVE
    vetoes = [each for each in later if each.get("answer") == "veto" and each["node"] == first["node"]]
    holds = [time_of(each) for each in vetoes if "FailedPrecondition" in each["text"]]  # an agent's own
    hooked = first["event"] == "prestop-started"
    ends = [each["event"] for each in later if each["event"] == "moved" or (each in own and each["event"] in ENDS)]
    return Stop(first["vmi"], first["node"], "prestop" if hooked else "plugin", began, deadline,
                held_until=max([when("prestop-ended") if hooked else began, *holds]), shutdown=when("acpi"),
                vetoed=bool(vetoes), end=ends[0] if ends else "")


def overlong_holds(stops: list[Stop]) -> list[str]:
    """No agent holds a stop past its deadline, whatever has failed."""
    return [f"{stop.vmi} was held {stop.held_until - stop.deadline:.1f} s past its deadline"
            for stop in stops if stop.held_until > stop.deadline + TOLERANCE and stop.end != "moved"]


def cause_of_delay(stop: Stop, outages) -> str:
    """The documented limit (docs/failures.md) that explains a late shutdown, or an empty string."""
    own = [each for each in outages if each.began < stop.deadline + TOLERANCE
           and (each.target != "agent" or each.name == stop.node)]
    recent = [each for each in own if each.ended + RECOVERY > stop.deadline]
    targets = {each.target for each in recent}
    if targets - {"agent", "leader"}:
        return "control plane outage"
    if targets == {"agent", "leader"}:
        return "agent and leader outage"
    if any((each.target, each.action) == ("agent", "pause") for each in recent):
        return "hung agent"
    if stop.vetoed and any(each.ended + RECOVERY > stop.began for each in own):
        return "Plugin retry during an outage"
    return ""


def late_shutdowns(stops: list[Stop], outages) -> list[str]:
    """A guest that is not migrated is asked to shut down by the deadline, unless a documented limit applies."""
    return [f"{stop.vmi} was not asked to shut down in time, and ended as {stop.end or 'nothing'}"
            for stop in stops if stop.is_late and not (stop.end and cause_of_delay(stop, outages))]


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
    """A run proves nothing unless every fault happened, both mechanisms saved VMs and certificates rotated."""
    happened = {(each.target, each.action) for each in outages}
    saved = Counter(stop.mechanism for stop in stops if stop.end == "moved")
    return ([f"the run did not {action} the {target}" for target, action in kinds if (target, action) not in happened]
            + [f"no VM was saved by the mechanism {name}" for name in ("prestop", "plugin") if not saved[name]]
            + [f"expected at least 3 CAs, found {authorities}"] * (authorities < 3)
            + [f"expected at least 3 serving certificates, found {certificates}"] * (certificates < 3))
