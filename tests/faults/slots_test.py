#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Two migrations that will miss their deadlines use both slots of a node, and a third VM must leave it.

usage: slots_test.py BIN LAUNCHERS BED [unittest options]
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))

import deployment
from invariants import ENDS
from stories import run_stories
from workload import BARELY_TOO_SLOW, MEASURABLE, UNMEASURABLE, Plan, Workload


class SlotsTest(deployment.Deployment):
    def setUp(self):
        self.until(self.is_protecting, 180)
        self.workload = Workload(self)

    def check_quick_vm_is_saved(self, name, *slow_vms):
        """Each slow VM is (its memory, how it is stopped). The quick one has the earliest deadline."""
        slow = [Plan("prestop", f"{name}-slow-{number}", "n1", BARELY_TOO_SLOW, stop, memory=memory)
                for number, (memory, stop) in enumerate(slow_vms)]
        quick = Plan("plugin", f"{name}-quick", "n1", "1", "delete")
        for plan in (*slow, quick):
            self.workload.create(plan)
        for plan in (*slow, quick):
            self.workload.wait(plan, "launcher-polled")
        for plan in slow:
            self.workload.stop(plan)
        for plan in slow:
            self.workload.wait(plan, "move-started")
        self.workload.stop(quick)
        ends = [self.workload.wait(plan, *ENDS) for plan in (quick, *slow)]
        self.assertEqual(ends, ["moved", "guest-stopped", "guest-stopped"])
        self.assertFalse([plan.name for plan in slow if self.workload.stop_of(plan).is_late])

    def test_one_of_two_late_migrations_gives_way(self):
        self.check_quick_vm_is_saved("both", (MEASURABLE, "migrate"), (MEASURABLE, "evict"))

    def test_a_late_evacuation_gives_way_beside_one_that_looks_on_time(self):
        self.check_quick_vm_is_saved("own", (UNMEASURABLE, "migrate"), (MEASURABLE, "evict"))

    def test_a_late_migration_of_a_user_gives_way_beside_one_that_looks_on_time(self):
        self.check_quick_vm_is_saved("users", (MEASURABLE, "migrate"), (UNMEASURABLE, "evict"))


if __name__ == "__main__":
    run_stories(__doc__)
