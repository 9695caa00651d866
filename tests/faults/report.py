# SPDX-License-Identifier: Apache-2.0
"""Evaluates a finished run and formats its summary."""

import itertools
import statistics
from collections import Counter
from dataclasses import dataclass

import invariants
from schedule import KINDS, NODES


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

    def leaderless(self) -> list[invariants.Period]:
        return invariants.leaderless_periods(self.history["leases"], self.outages)

    def excusable_share(self) -> float:
        """Of all seconds between the first and the last fault, those at which a deadline could be missed."""
        seconds = range(int(min(each.began for each in self.outages)), int(max(each.ended for each in self.outages)) + 1)
        moments = [at for at in seconds if not any(began <= at <= ended for began, ended in self.spells)]
        leaderless = self.leaderless()
        return statistics.mean(invariants.is_excused(node, at, self.outages, leaderless)
                               for at in moments for node in NODES)

    def violations(self) -> list[str]:
        return [*invariants.overlapping_migrations(self.history["migrations"]),
                *invariants.repeated_migrations(self.history["migrations"]),
                *invariants.overlong_holds(self.stops),
                *invariants.late_shutdowns(self.stops, self.outages, self.leaderless()),
                *invariants.lost_guests(self.stops),
                *invariants.quiet_failures(self.stops, self.spells, self.outages),
                *invariants.label_flaps(self.history["nodes"]),
                *invariants.growth(self.samples),
                *invariants.gaps(KINDS, self.outages, self.stops, self.authorities(), self.serving_certificates)]

    def summary(self) -> list[str]:
        holders = [lease["spec"].get("holderIdentity") for _, lease in self.history["leases"] if lease]
        migrations = self.history["migrations"]
        margin = min((stop.deadline - stop.held_until for stop in self.stops if stop.end not in invariants.ARRIVALS),
                     default=None)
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
        quiet = invariants.quiet_stops(self.stops, self.spells)
        lines.append(f"stops in quiet spells: {len(quiet)} ({counts(stop.end for stop in quiet)}); "
                     f"{sum(stop.can_migrate for stop in quiet)} could migrate")
        excused = invariants.excused_stops(self.stops, self.outages, self.leaderless())
        lines.append(f"excused: {len(excused)}; the excuse applied to {self.excusable_share():.1%} of the time "
                     "outside quiet spells")
        lines += [f"EXCUSED: {stop}: its agent was dead or paused, and there was no leader" for stop in excused]
        for name, samples in invariants.long_lived(self.samples).items():
            early, last = invariants.trend(samples)
            lines.append(f"{name}, {len(samples)} s: {early.descriptors} -> {last.descriptors} descriptors, "
                         f"{early.kib / 1024:.1f} -> {last.kib / 1024:.1f} MiB")
        if not invariants.long_lived(self.samples):
            lines.append(f"growth: not checked, because no process kept one role for {invariants.MIN_SAMPLES} s")
        return lines
