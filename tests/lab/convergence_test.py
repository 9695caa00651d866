#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`drain-plan --measure` and `check` against real migrations of guests at three dirty rates. The agent measures
each guest through its launcher. The guest then migrates with the settings of the cluster's policy.

usage: convergence_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED, if given, is the bed
"""

import sys

from hosts import HERE, Lab, missing_part

sys.path.insert(0, str(HERE.parent / "e2e"))
import guests
import moves
from cluster import vmis
from forecast_stories import BANDWIDTH, TIMEOUT, ForecastStoryTest
from guests import Guest
from stories import run_stories

MEMORY = 512  # MiB; KubeVirt counts it as one GiB for the timeout
USED = 320  # MiB
POD_START = 2  # seconds that the range of a finished migration allows at least; the lab starts no target pod


class ConvergenceTest(ForecastStoryTest):
    nodes = ("host-a", "host-b")

    @classmethod
    def setUpClass(cls):
        cls.lab = Lab(cls.nodes)
        cls.addClassCleanup(cls.lab.down)
        cls.lab.__enter__()
        cls.standin_options = ("--lab", cls.lab.folder, "--scrape-time=0s")
        super().setUpClass()

    def compare(self, rate, converges):
        source, target = self.lab.hosts.values()
        name = f"{self.space}_vm"
        guests.start(source, Guest(name, MEMORY, USED, USED, rate))
        self.addCleanup(lambda: [guests.remove(host, name) for host in (source, target)])
        self.vm(node="host-a", memory=f"{MEMORY}Mi")
        self.addCleanup(self.api.call, "DELETE", vmis(self.space, "vm"))

        vm, expected = self.forecast("--measure")
        self.assertEqual(vm["basis"], "measured")
        named = {
            subject
            for finding in self.answer("check", "--measure")["findings"]
            if finding["cause"] in ("dirty-rate", "may-not-converge")
            for subject in finding["subjects"]
        }

        move = moves.migrate(source, target, name, moves.Settings(bandwidth=BANDWIDTH, limit=TIMEOUT))
        print(f"\n{rate} MiB/s: forecast {vm['seconds']} s {vm['range']}; {move.end} after {move.seconds} s")
        self.assertEqual(move.end, "converged" if converges else "aborted", move.error)
        self.assertEqual(expected, converges)
        self.assertEqual(f"vmi/{self.space}/vm" in named, not converges)
        if converges:
            self.assertLessEqual(vm["range"]["minSeconds"], move.seconds + POD_START)
            self.assertLessEqual(move.seconds + POD_START, vm["range"]["maxSeconds"])
        else:
            self.assertLessEqual(vm["range"]["minSeconds"], move.seconds)
            self.assertIsNone(vm["range"]["maxSeconds"])

    def test_an_idle_guest(self):
        self.compare(0, converges=True)

    def test_a_guest_near_the_limit(self):
        self.compare(58, converges=True)

    def test_a_guest_above_the_limit(self):
        self.compare(280, converges=False)


if __name__ == "__main__":
    run_stories(__doc__, "lab", missing_part())
