# SPDX-License-Identifier: Apache-2.0
"""Durations, their basis and range, and the VMs that would not converge."""

import copy
import shlex
import unittest

from cluster_builder import SKYLAKE, Cluster, ago, name_of, set_phase
from harness import AnswerTest
from upgrade_sample import dump_text

TIMED_OUT = "Live migration is not completed after 1200 seconds and has been aborted"
DAY = 86400


class ConvergenceTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(evictionStrategy="LiveMigrate")
        for name in ("n1", "n2"):
            self.cluster.node(name, SKYLAKE)
        self.db = self.cluster.vm("db", "n1", 8)
        self.web = self.cluster.vm("web", "n1", 4)

    def failed(self, vmi, reason=TIMED_OUT, age=2400, seconds=1200, **state):
        migration = self.cluster.migration(vmi, f"{name_of(vmi)}-{age}", age)
        self.cluster.fail_in_libvirt(migration, "n2", reason, age, seconds, **state)
        return migration

    def succeeded(self, vmi, age, seconds):
        migration = self.cluster.migration(vmi, f"{name_of(vmi)}-{age}", age)
        set_phase(migration, "Scheduling", age)
        set_phase(migration, "Succeeded", age - 6 - seconds)
        state = migration["status"]["migrationState"]
        state |= {"migrationUid": migration["metadata"]["uid"], "sourceNode": "n2", "targetNode": "n1"}
        state |= {"startTimestamp": ago(age - 6), "endTimestamp": ago(age - 6 - seconds), "completed": True}
        state["migrationConfiguration"] = {"bandwidthPerMigration": "0", "completionTimeoutPerGiB": 150}
        vmi["status"]["migrationState"] = copy.deepcopy(state)

    def policy(self, **spec):
        version = "migrations.kubevirt.io/v1alpha1"
        self.cluster.add(version, "MigrationPolicy", "all", None, spec={"selectors": {}, **spec})

    def ask(self, *words, **options):
        path = self.folder / "dump.json"
        path.write_text(dump_text(self.cluster.objects))
        return self.answer(*words, "--from", path, **options)

    def forecasts(self):
        plan = self.ask("drain-plan", "n1")
        return {vm["vmi"]: (vm["basis"], vm["seconds"], *vm["range"].values()) for vm in plan["vms"]}

    def named(self):
        answer = self.ask("drain-plan", "--all")
        return [(vm["vmi"], vm["basis"], vm["certain"]) for vm in answer["notConverging"]]

    def findings(self, exit_code):
        answer = self.ask("check", exit_code=exit_code)
        return {(each["code"], each["cause"]): each for each in answer["findings"]}

    def tune(self):
        """The words of the advised command, which must select the VM."""
        (vm,) = self.ask("drain-plan", "n1")["notConverging"]
        (command,) = vm["commands"]
        words = shlex.split(command)[1:]
        self.assertIn(vm["vmi"], str(self.ask(*words, "--dry-run", exit_code=0)))
        return words

    def test_without_evidence_the_basis_is_assumed(self):
        self.assertEqual(self.forecasts()["prod/db"], ("assumed", 24, 3, 99))
        answer = self.ask("drain-plan", "--all", exit_code=0)
        self.assertEqual([step["range"]["maxSeconds"] for step in answer["steps"]], [99, 99])
        self.assertEqual(answer["range"], {"minSeconds": 6, "maxSeconds": 198})
        self.assertEqual(answer["notConverging"], [])

    def test_finished_migrations_give_the_durations(self):
        for age, seconds in ((9000, 60), (6000, 120), (3000, 83)):
            self.succeeded(self.db, age, seconds)
        forecasts = self.forecasts()
        self.assertEqual(forecasts["prod/db"], ("own", 90, 32, 260))
        # Half of the memory, at the speed of the median.
        self.assertEqual(forecasts["prod/web"][:2], ("cluster", 51))

    def test_migrations_under_other_settings_do_not_count(self):
        self.succeeded(self.db, 3000, 300)
        self.policy(bandwidthPerMigration="1Gi")
        self.assertEqual({each[0] for each in self.forecasts().values()}, {"assumed"})

    def test_a_vm_that_timed_out_will_not_converge(self):
        self.failed(self.db)
        self.assertEqual(self.forecasts()["prod/db"], ("own", None, 1200, None))
        self.assertEqual(self.named(), [("prod/db", "own", True)])
        answer = self.ask("drain-plan", "--all", exit_code=3)
        self.assertGreaterEqual(answer["seconds"], answer["range"]["minSeconds"])
        findings = self.findings(1)
        self.assertEqual(findings["will-not-converge", "timed-out"]["subjects"], ["vmi/prod/db"])
        self.assertNotIn(("not-checked", "drain"), findings)
        self.assertEqual(self.tune()[-1], "--auto-converge")

    def test_migrate_needs_force_for_a_vm_that_will_not_converge(self):
        self.failed(self.db)
        answer = self.ask("migrate", "prod/db", "--dry-run", exit_code=3)
        self.assertEqual([each["code"] for each in answer["reasons"]], ["will-not-converge"])
        self.assertIn("force", answer["noteCodes"])
        self.ask("migrate", "prod/web", "--dry-run", exit_code=0)
        self.policy(allowAutoConverge=True)
        self.ask("migrate", "prod/db", "--dry-run", exit_code=0)

    def test_another_namespace_does_not_get_the_doubt(self):
        self.failed(self.db)
        findings = self.ask("check", "-n", "kubevirt")["findings"]
        self.assertNotIn("not-checked", [each["code"] for each in findings])

    def test_the_advised_setting_removes_the_finding(self):
        self.failed(self.db)
        self.policy(allowAutoConverge=True)
        self.assertEqual(self.named(), [])
        self.ask("drain-plan", "--all", exit_code=0)

    def test_a_stricter_policy_keeps_the_finding(self):
        self.failed(self.db)
        self.policy(completionTimeoutPerGiB=100)
        self.assertEqual(self.named(), [("prod/db", "own", True)])

    def test_a_timeout_despite_auto_converge_needs_post_copy(self):
        self.failed(self.db)["status"]["migrationState"]["migrationConfiguration"]["allowAutoConverge"] = True
        self.policy(allowAutoConverge=True)
        self.assertIn("--post-copy", self.tune())

    def test_a_later_success_ends_the_finding(self):
        self.failed(self.db)
        self.succeeded(self.db, 600, 40)
        self.assertEqual(self.named(), [])

    def test_other_failures_are_no_timeouts(self):
        self.failed(self.db, "Unable to write to socket: Broken pipe")
        self.failed(self.web, "Live migration has been aborted", abortRequested=True)
        self.assertEqual(self.named(), [])

    def test_an_abort_at_the_timeout_is_one(self):
        self.failed(self.db, "Live migration has been aborted")
        self.assertEqual(self.named(), [("prod/db", "own", True)])

    def test_an_old_timeout_is_a_warning(self):
        self.db["metadata"]["creationTimestamp"] = ago(40 * DAY)
        self.failed(self.db, age=30 * DAY)
        self.assertEqual(self.named(), [("prod/db", "own", False)])
        self.assertIn(("drain-may-block", "may-not-converge"), self.findings(3))

    def test_a_low_bandwidth_limit_may_time_out(self):
        self.cluster.objects.remove(self.cluster.launcher(self.web))
        self.cluster.objects.remove(self.web)
        self.policy(bandwidthPerMigration="2Mi")
        self.assertEqual(self.named(), [("prod/db", "assumed", False)])
        self.assertEqual(self.tune()[-2:], ["--bandwidth", "8Mi"])

    def test_the_command_selects_by_labels_if_none_is_unique(self):
        self.failed(self.db)
        for vmi in (self.db, self.web):
            vmi["metadata"]["labels"] = {"tier": "data"}
        self.assertEqual(self.tune()[2:6], ["-n", "prod", "-l", "tier=data"])

    def test_protection_uses_the_last_migration(self):
        def expected():
            return {vm["vmi"]: vm["forecast"]["expectedSeconds"] for vm in self.ask("protection")["vms"]}

        self.failed(self.db)
        self.succeeded(self.web, 3000, 203)
        courses = expected()
        self.assertIsNone(courses["prod/db"])
        self.assertAlmostEqual(courses["prod/web"], 210, delta=1)

    def test_measure_needs_agents(self):
        path = self.dump(self.cluster.objects)
        for words in (["check"], ["drain-plan", "n1"], ["drain-plan", "--all"], ["drain-plan", "--fail", "any"]):
            run = self.scoutctl(*words, "--measure", "--from", path, exit_code=2)
            self.assertIn("--measure", run.stderr)
            self.assertEqual(run.stdout, "")


if __name__ == "__main__":
    unittest.main()
