# SPDX-License-Identifier: Apache-2.0
"""Evaluates a finished run and formats its summary."""

import itertools
from collections import Counter
from dataclasses import dataclass

import invariants
from schedule import KINDS


def counts(values) -> str:
    return ", ".join(f"{number} {name}" for name, number in sorted(Counter(values).items())) or "none"


@dataclass
class Record:
    outages: list
    spells: list[invariants.Period]  # the quiet ones
    stops: list[invariants.Stop]
    history: dict
    samples: dict[str, list[invariants.Sample]]
    serving_certificates: int

    def authorities(self) -> int:
        return len({secret["data"]["ca.key"] for _, secret in self.history["secrets"] if secret})

    def violations(self) -> list[str]:
        return [*invariants.overlapping_migrations(self.history["migrations"]),
                *invariants.repeated_migrations(self.history["migrations"]),
                *invariants.overlong_holds(self.stops),
                *invariants.late_shutdowns(self.stops),
                *invariants.disturbed_stops(self.stops, self.history["migrations"]),
                *invariants.lost_guests(self.stops),
                *invariants.quiet_failures(self.stops, self.spells, self.outages),
                *invariants.label_flaps(self.history["nodes"]),
                *invariants.growth(self.samples),
                *invariants.gaps(KINDS, self.outages, self.stops, self.authorities(), self.serving_certificates)]

    def summary(self) -> list[str]:
        holders = [lease["spec"].get("holderIdentity") for _, lease in self.history["leases"] if lease]
        migrations = self.history["migrations"]
        margin = min((stop.deadline - stop.shutdown for stop in self.stops
                      if stop.mechanism == "prestop" and stop.end not in invariants.ARRIVALS), default=None)
        lines = [f"faults: {len(self.outages)} ({counts(f'{each.target} {each.action}' for each in self.outages)})",
                 (f"leaders: {len(list(itertools.groupby(filter(None, holders))))}; CAs: {self.authorities()}; "
                  f"serving certificates: {self.serving_certificates}"),
                 (f"migrations: {len(dict(migrations))}, in {len(migrations)} revisions; "
                  f"node revisions: {len(self.history['nodes'])}")]
        for mechanism, name in (("prestop", "with the hook"), ("none", "without the hook")):
            ends = [stop.end or "unfinished" for stop in self.stops if stop.mechanism == mechanism]
            lines.append(f"stops {name}: {len(ends)} ({counts(ends)})")
        if margin is not None:
            lines.append(f"shortest time for a shutdown: {invariants.VM_GRACE + margin:.1f} s")
        quiet = invariants.quiet_stops(self.stops, self.spells)
        lines.append(f"stops in quiet spells: {len(quiet)} ({counts(stop.end for stop in quiet)}); "
                     f"{sum(stop.can_migrate for stop in quiet)} could migrate")
        for name, samples in invariants.long_lived(self.samples).items():
            early, last = invariants.trend(samples)
            lines.append(f"{name}, {len(samples)} s: {early.descriptors} -> {last.descriptors} descriptors, "
                         f"{early.kib / 1024:.1f} -> {last.kib / 1024:.1f} MiB")
        if not invariants.long_lived(self.samples):
            lines.append(f"growth: not checked, because no process kept one role for {invariants.MIN_SAMPLES} s")
        return lines
