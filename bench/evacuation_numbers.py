#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Evacuation and failover latencies on a real API server, printed as rows of the table of tools/bench.

usage: evacuation_numbers.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED overrides BED

The scenarios reuse the harness of tests/e2e. Rows go to standard output and unittest's progress to standard error.
A missed bound prints NOT MET. A scenario that cannot be measured fails the program.
"""

import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests/e2e"), str(ROOT / "tools/lib")]

from cluster import SPACE, Api
from crowd_test import CrowdStories
from process_numbers import row
from stories import LONGER_THAN_ANY, RESERVE, TAKES, TwoReplicasTest, run_stories, seconds_between

LAUNCHER_EXTRA_SECONDS = 15  # a launcher kills its guest this long after the VM's grace period
DEFAULT_GRACE_SECONDS = 30


def percentile(values: list[float], share: float) -> float:
    return sorted(values)[min(len(values) - 1, int(len(values) * share))]


def seconds_row(what: str, seconds: float, peer_name: str, peer: float, limit: float) -> None:
    row(what, f"{seconds:.3g} s", f"{peer_name}: {peer:.3g} s", f"{seconds / peer:.2f} x", f"< {limit:g} s",
        seconds < limit)


class CrowdNumbers(CrowdStories):
    def test_1_mark_to_eviction_request(self) -> None:
        names = self.crowd(120, strategy="External", node="n2")
        reads = []
        for name in names:
            self.tell("mark", name)
            begin = time.monotonic()
            self.read(name)
            reads.append(time.monotonic() - begin)
            self.event(name, "evacuation-marked")
        self.until(lambda: self.eviction_requests(names))
        requests = self.eviction_requests(names)
        delays = [seconds_between(self.told(name, "mark")[0], requests[name]) for name in names]
        seconds_row("SIGTERM to eviction request, p99 of 120", percentile(delays, 0.99),
                    "GET of the VMI, p99", percentile(reads, 0.99), 0.25)

    def test_2_release_of_vms_that_do_not_fit(self) -> None:
        ends = self.mark_at_once(self.crowd(200, node="n3", **{TAKES: "0.5"}))
        delays = [seconds_between(self.told(name, "mark")[0], self.told(name, "acpi")[0])
                  for name, end in ends.items() if end["event"] == "guest-stopped"]
        seconds_row("200 SIGTERMs at once, ACPI of unmoved VMs, p50", percentile(delays, 0.5),
                    "launcher's kill", DEFAULT_GRACE_SECONDS + LAUNCHER_EXTRA_SECONDS, 20)
        moved = sum(end["event"] == "moved" for end in ends.values())
        row("the same, VMs that migrate in time", str(moved), f"VMs told to stop: {len(ends)}",
            f"{moved / len(ends):.2f} x", "> 0", moved > 0)
        killed = sum(end["event"] == "guest-killed" for end in ends.values())
        row("the same, guests that are killed", str(killed), f"VMs told to stop: {len(ends)}",
            f"{killed / len(ends):.2f} x", "0", killed == 0)


class DeadlineNumbers(TwoReplicasTest):
    api: Api

    def seconds_to_acpi(self, name: str) -> float:
        self.tell("mark", name)
        acpi = self.event(name, "acpi")
        return seconds_between(self.told(name, "mark")[0], acpi)

    def test_1_release_of_vms_that_cannot_migrate(self) -> None:
        names = [self.vm("too-big", memory="4Ti"), self.vm("no-strategy", strategy="None"),
                 self.vm("pinned", migratable="False")]
        seconds_row("SIGTERM to ACPI, VM cannot migrate, worst of 3", max(map(self.seconds_to_acpi, names)),
                    "launcher's kill", DEFAULT_GRACE_SECONDS + LAUNCHER_EXTRA_SECONDS, 3)

    def test_2_cancellation_of_an_endless_migration(self) -> None:
        grace = 8
        kill = grace + LAUNCHER_EXTRA_SECONDS
        name = self.vm(grace=grace, **{TAKES: LONGER_THAN_ANY})
        seconds_row("SIGTERM to ACPI, migration does not end", self.seconds_to_acpi(name),
                    "launcher's kill", kill, kill - RESERVE + 1)

    def test_3_leader_failover(self) -> None:
        lease = self.api.get(f"/apis/coordination.k8s.io/v1/namespaces/{SPACE}/leases")["items"][0]
        begin = time.monotonic()
        self.kill_leader()
        self.until(self.leader)
        seconds_row("SIGKILL of the leader until another replica leads", time.monotonic() - begin,
                    "lease duration", lease["spec"]["leaseDurationSeconds"], 20)


if __name__ == "__main__":
    run_stories(__doc__)
