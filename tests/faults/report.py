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
                *invariants.late_shutdowns(self.stops, self.outages),
                *invariants.label_flaps(self.history["nodes"]),
                *invariants.growth(self.samples),
                *invariants.gaps(KINDS, self.outages, self.stops, self.authorities(), self.serving_certificates)]

    def summary(self) -> list[str]:
        holders = [lease["spec"].get("holderIdentity") for _, lease in self.history["leases"] if lease]
        migrations = self.history["migrations"]
        late = [stop for stop in self.stops if stop.is_late]
        margin = min((stop.deadline - stop.held_until for stop in self.stops if stop.end != "moved"), default=None)
        lines = [f"faults: {len(self.outages)} ({counts(f'{each.target} {each.action}' for each in self.outages)})",
                 (f"leaders: {len(list(itertools.groupby(filter(None, holders))))}; CAs: {self.authorities()}; "
                  f"serving certificates: {self.serving_certificates}"),
                 (f"migrations: {len(dict(migrations))}, in {len(migrations)} revisions; "
                  f"node revisions: {len(self.history['nodes'])}")]
        for mechanism in ("prestop", "plugin"):
            ends = [stop.end or "unfinished" for stop in self.stops if stop.mechanism == mechanism]
            lines.append(f"stops with {mechanism}: {len(ends)} ({counts(ends)})")
        if margin is not None:
            lines.append(f"latest release, relative to its deadline: {-margin:+.1f} s")
        lines.append("late shutdowns: " + counts(
            f"{stop.end} ({invariants.cause_of_delay(stop, self.outages) or 'unexplained'})" for stop in late))
        for name, samples in invariants.long_lived(self.samples).items():
            early, last = invariants.trend(samples)
            lines.append(f"{name}, {len(samples)} s: {early.descriptors} -> {last.descriptors} descriptors, "
                         f"{early.kib / 1024:.1f} -> {last.kib / 1024:.1f} MiB")
        if not invariants.long_lived(self.samples):
            lines.append(f"growth: not checked, because no process kept one role for {invariants.MIN_SAMPLES} s")
        return lines
