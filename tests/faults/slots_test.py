#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Three VMs must leave a node that has two migration slots.

usage: slots_test.py BIN LAUNCHERS BED [unittest options]
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))

import deployment
from invariants import ENDS, time_of
from stories import run_stories
from workload import BARELY_TOO_SLOW, MEASURABLE, UNMEASURABLE, Plan, Workload


class SlotsTest(deployment.PluginDeployment):
    """The Plugin gives a VM an earlier deadline than the hook does."""

    def setUp(self):
        self.until(self.is_protecting, 180)
        self.workload = Workload(self)

    def create(self, *plans):
        for plan in plans:
            self.workload.create(plan)
        for plan in plans:
            self.workload.wait(plan, "launcher-polled")

    def last_start(self, plan):
        return max(time_of(each) for each in self.workload.events_of(plan.vmi) if each["event"] == "move-started")

    def check_quick_vm_is_saved(self, name, *slow_vms):
        """Each slow VM is (its memory, how it is stopped). The quick one has the earliest deadline."""
        slow = [Plan("prestop", f"{name}-slow-{number}", "n1", BARELY_TOO_SLOW, stop, memory=memory)
                for number, (memory, stop) in enumerate(slow_vms)]
        quick = Plan("plugin", f"{name}-quick", "n1", "1", "delete")
        self.create(*slow, quick)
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

    def test_a_retry_keeps_its_slot_from_a_less_urgent_vm(self):
        slow = Plan("prestop", "retry-slow", "n1", BARELY_TOO_SLOW)
        failing = Plan("plugin", "retry-failing", "n1", "7", "delete", fails_once=True)
        later = Plan("prestop", "retry-later", "n1", "5")
        self.create(slow, failing, later)
        self.workload.stop(slow)
        self.workload.stop(failing)
        self.workload.let_retry_succeed(failing)
        self.workload.wait(failing, "evacuation-cancelled")  # the retry follows 3 s later
        self.workload.stop(later)
        ends = [self.workload.wait(plan, *ENDS) for plan in (failing, later, slow)]
        self.assertEqual(ends, ["moved", "moved", "guest-stopped"])
        self.assertLess(self.last_start(failing), self.last_start(later))


if __name__ == "__main__":
    run_stories(__doc__)
