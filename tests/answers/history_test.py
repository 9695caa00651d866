# SPDX-License-Identifier: Apache-2.0
"""What past migrations mean for `check`, `describe`, `where` and `protection`."""

import unittest

from cluster_builder import DAY, ago
from describe_test import DumpTest, MixedCluster
from histories import add_attempt, add_history

FINE = (set(), "healthy", set(), "protected")
FAILED_ONCE = ({"vm-unhealthy"}, "problem", set(), "protected")
FAILING = ({"migration-failing"}, "problem", {"repeated-failures"}, "unknown")
SLOW = ({"vm-unprotected"}, "healthy", set(), "too-big")
TIMES_OUT = ({"will-not-converge", "vm-unhealthy"}, "problem", {"will-not-converge"}, "too-big")


class HistoryTest(DumpTest):
    def history(self, *kinds):
        self.cluster = MixedCluster()
        return add_history(self.cluster, self.cluster.web, kinds)

    def findings(self):
        return {each["code"]: each for each in self.ask("check", exit_code=None)["findings"]}

    def expect(self, expected):
        """Takes the codes of `check`, the health, the rules that doubt a target, and the protection."""
        _, health, rules, _ = expected
        (vm,) = self.ask("describe", "prod/web", exit_code=int(health == "problem"))["vms"]
        nodes = self.ask("where", "prod/web", exit_code=3 if rules else 0)["nodes"]
        found = {reason["rule"] for node in nodes for reason in node["reasons"]}
        self.assertEqual((set(self.findings()), vm["health"], found, vm["protection"]), expected)

    def test_with_and_without_the_last_object(self):
        for kinds, expected in (
            ("failed failed", FAILING),
            ("failed cancelled failed", FAILING),
            ("own-device", FAILING),
            ("failed failed fast", FINE),
            ("slow cancelled", SLOW),
            ("timeout", TIMES_OUT),
            ("timeout cancelled", TIMES_OUT),
            ("timeout-closed", TIMES_OUT),
            ("firewall", FAILED_ONCE),
        ):
            with self.subTest(kinds):
                last = self.history(*kinds.split())[-1]
                self.expect(expected)
                self.cluster.objects.remove(last)
                self.expect(expected)

    def test_a_deletion_after_the_end_is_no_cancellation(self):
        self.history("failed", "failed")[-1]["metadata"]["deletionTimestamp"] = ago(1)
        self.expect(FAILING)

    def test_failures_before_a_restart_do_not_count(self):
        self.history("failed", "timeout")
        self.cluster.web["metadata"]["creationTimestamp"] = ago(900)
        del self.cluster.web["status"]["migrationState"]
        self.expect(FINE)

    def test_failures_count_for_a_day(self):
        self.cluster.web["metadata"]["creationTimestamp"] = ago(9 * DAY)
        for age in (3 * DAY, 2 * DAY):
            add_attempt(self.cluster, self.cluster.web, "failed", age)
        self.expect(FINE)

    def test_check_gives_the_fix_of_why(self):
        last = self.history("firewall", "firewall")[-1]
        why = self.ask("why", f"vmim/{last['metadata']['name']}", exit_code=None)
        self.assertEqual(why["cause"], "network")
        self.assertIn(self.findings()["migration-failing"]["fix"], why.values())

    def test_a_slow_neighbour_slows_the_forecast(self):
        add_history(self.cluster, self.cluster.vm("twin", "n2"), ["slow"])
        (planned,) = self.ask("drain-plan", "n1")["vms"]
        (vm,) = self.ask("protection", "prod/web")["vms"]
        self.assertEqual((vm["verdict"], vm["forecast"]["expectedSeconds"]), ("too-big", planned["seconds"]))
        self.assertEqual(self.findings()["vm-unprotected"]["subjects"], ["vmi/prod/twin", "vmi/prod/web"])

    def test_a_slow_neighbour_is_outweighed_by_two_fast_ones_or_by_the_vms_own_past(self):
        for own, others in ((["fast"], ["slow"]), ([], ["slow", "fast", "fast"])):
            self.history(*own)
            for i, kind in enumerate(others):
                add_history(self.cluster, self.cluster.vm(f"twin-{i}", "n2"), [kind])
            unprotected = {vm for vm, verdict in self.verdicts().items() if verdict != "protected"}
            self.assertEqual(unprotected, {"prod/twin-0"})

    def test_escalation_protects_a_vm_that_times_out_if_it_has_a_target(self):
        self.history("timeout")
        self.cluster.config["spec"]["evacuation"]["escalation"] = "pause"
        self.assertEqual(self.verdicts(), {"prod/web": "protected"})
        for node in ("n2", "n3"):
            self.cluster.cordon(node, 60)
        self.assertEqual(self.verdicts(), {"prod/web": "no-target"})

    def test_every_command_shows_partial_protection(self):
        self.cluster.vm("db", "n1")
        del self.cluster.get("Pod", "virt-handler-n1")["spec"]["tolerations"]
        (finding,) = self.ask("check")["findings"]
        self.assertEqual((finding["code"], len(finding["subjects"])), ("vm-partly-protected", 2))
        self.assertIn("scoutctl doctor", finding["fix"])
        for words in ("vms", "describe prod/web", "describe node/n1", "protection -o wide"):
            self.assertIn("partly-protected", self.run_on_dump(*words.split()).stdout, words)
        (vm,) = self.ask("describe", "prod/web")["vms"]
        self.assertEqual((vm["protection"], vm["notAgainst"]), ("protected", ["taint"]))


if __name__ == "__main__":
    unittest.main()
