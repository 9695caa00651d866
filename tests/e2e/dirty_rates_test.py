#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Dirty rates travel from a launcher through the agent and the aggregator to scoutctl.

usage: dirty_rates_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED, if given, is the bed
"""

from forecast_stories import ForecastStoryTest
from stories import WRITES, run_stories

OLD_RATE = "standin.virt-scout.io/old-dirty-mib-per-second"


class DirtyRatesTest(ForecastStoryTest):
    nodes = ("n1", "n2")
    agents = ("n1",)
    standin_options = ("--scrape-time=0s",)

    @classmethod
    def hooks_are_there(cls):
        return True  # n2 has no agent, so it never gets one.

    def test_only_measure_starts_a_measurement_and_later_commands_reuse_it(self):
        self.vm(memory="1Gi", **{WRITES: "300", OLD_RATE: "1"})
        for _ in range(2):
            vm, converges = self.forecast()
            self.assertEqual((vm["basis"], converges), ("assumed", True))
        for flags in (["--measure"], []):
            vm, converges = self.forecast(*flags)
            self.assertEqual((vm["basis"], converges), ("measured", False))
        (finding,) = self.answer("check", "--code", "will-not-converge")["findings"]
        self.assertEqual((finding["cause"], finding["subjects"]), ("dirty-rate", [f"vmi/{self.space}/vm"]))
        self.assertIn("--bandwidth", finding["commands"][0])
        reasons = self.answer("migrate", f"{self.space}/vm", "--dry-run")["reasons"]
        self.assertIn("will-not-converge", [each["code"] for each in reasons])

    def test_measure_fails_on_a_node_without_an_agent(self):
        self.vm(node="n2", wait_for_agent=False)
        self.assertEqual(self.scoutctl("drain-plan", "n2", "--measure").returncode, 2)

    def test_the_fleet_viewer_may_read_rates_but_not_measure(self):
        self.kubectl("create", "clusterrolebinding", "viewer", "--clusterrole=virt-scout-fleet-viewer", "--user=eve")

        def may_list(resource):
            wanted = {"verb": "list", "group": "query.virt-scout.io", "resource": resource}
            review = {"apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview"}
            review["spec"] = {"user": "eve", "resourceAttributes": wanted}
            return self.api.make("/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]

        self.until(lambda: may_list("dirtyrates"))
        self.assertFalse(may_list("measurements"))


if __name__ == "__main__":
    run_stories(__doc__)
