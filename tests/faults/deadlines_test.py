#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A guest is shut down in time, although the components that normally see to that are dead.

usage: deadlines_test.py BIN LAUNCHERS BED [unittest options]
"""

import signal
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))

import deployment
from invariants import ABORT, ENDS
from stories import LONGER_THAN_ANY, run_stories
from workload import Plan, Workload


class Outage:
    def setUp(self):
        self.until(self.is_protecting, 180)
        self.workload = Workload(self)

    def kill(self, *names):
        for name in names:
            self.stop(name, signal.SIGKILL)
            self.addCleanup(self.restart, name)


class PluginTest(Outage, deployment.PluginDeployment):
    def test_the_next_leader_releases_a_stop_that_no_leader_has_heard_of(self):
        plan = Plan("plugin", "unreported", "n1", "1")
        self.workload.create(plan)
        self.workload.wait(plan, "launcher-polled")
        self.kill(self.leader(), "n1")
        self.workload.stop(plan)
        self.assertEqual(self.workload.wait(plan, *ENDS), "guest-stopped")
        self.assertFalse(self.workload.stop_of(plan).is_late)


class DeadlinesTest(Outage, deployment.Deployment):
    def begin_migration(self, name):
        plan = Plan("prestop", name, "n1", LONGER_THAN_ANY)
        self.workload.create(plan)
        self.workload.wait(plan, "launcher-polled")
        self.workload.stop(plan)
        self.workload.wait(plan, "move-started")
        return plan

    def has_event(self, plan, reason):
        return any((each["involvedObject"]["name"], each["reason"]) == (plan.name, reason)
                   for each in self.api.get(f"/api/v1/namespaces/{plan.space}/events")["items"])

    def test_the_next_leader_cancels_for_a_dead_agent(self):
        plan = self.begin_migration("no-agent")
        self.until(lambda: self.has_event(plan, "EvacuationBegan"))
        self.kill(self.leader(), "n1")
        self.assertEqual(self.workload.wait(plan, *ENDS), "guest-stopped")
        self.until(lambda: self.has_event(plan, "EvacuationGivenUp"))

    def test_the_agent_and_the_leader_end_just_before_the_deadline(self):
        plan = self.begin_migration("late-takeover")
        self.until(lambda: self.has_event(plan, "EvacuationBegan"))
        leader = self.leader()
        time.sleep(self.workload.stop_of(plan).deadline - ABORT - 5 - time.time())
        self.kill("n1")
        self.stop(leader, signal.SIGTERM)  # it releases the Lease
        self.addCleanup(self.restart, leader)
        self.assertEqual(self.workload.wait(plan, *ENDS), "guest-stopped")
        self.assertFalse(self.workload.stop_of(plan).is_late)

    def test_a_migration_is_aborted_without_a_leader(self):
        plan = self.begin_migration("no-leader")
        self.kill(*self.replicas)
        self.assertEqual(self.workload.wait(plan, *ENDS), "guest-stopped")


if __name__ == "__main__":
    run_stories(__doc__)
