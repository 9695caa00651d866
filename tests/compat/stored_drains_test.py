#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current scoutctl finishes each drain that a release began, with that release's command line and rights.

usage: stored_drains_test.py BIN LAUNCHERS BED [unittest options]
environment: PYTHONPATH includes tests/e2e; SCOUT_COMPAT_RELEASES selects releases (see releases.py)
"""

import contextlib
import subprocess

import releases
from cluster import moves
from drain_cluster import HOMES, MACHINE, NODE_NAMES, DrainCluster, cluster_with, read_state
from real_drains import SPACE
from stories import run_stories

FOLDERS = releases.release_folders("own")


class StoredDrainsTest(DrainCluster):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The test also passes with the release's own scoutctl, which shows that it restores the states correctly.
        cls.can_settle = b"--settle" in subprocess.check_output([cls.bin / "scoutctl", "drain", "--help"])

    def for_each_state(self, pattern, check, in_0_8=""):
        patterns = {folder: in_0_8 if in_0_8 and folder.name == "0.8.0" else pattern for folder in FOLDERS}
        files = [file for folder, name in patterns.items()
                 for file in releases.files([folder], releases.DRAIN_STATE.replace("*", name))]
        self.assertTrue(files)
        for file in files:
            with self.subTest(releases.label(file)):
                self.release_account = self.account_of(file.parent, "reader", "drainer")
                check(read_state(file))

    @contextlib.contextmanager
    def restored(self, state, cluster=None):
        with self.playing(cluster or cluster_with(state["running"])) as kubevirt:
            self.during_upgrade = self.change_boot_id
            for vm in HOMES.keys() - state["running"].keys():
                kubevirt.request("stop", vm)
            self.until(kubevirt.is_idle)
            self.restore_nodes(self.with_current_ids(state))
            kubevirt.held = True
            for migration in state["migrations"]:
                self.api.make(moves(SPACE), migration)
            self.until(lambda: all(each.phase == "Running" for each in kubevirt.migrations))
            self.assertEqual(self.places(), state["running"])
            yield kubevirt

    def resume(self, *words, code=0):
        """A restored migration ends only after scoutctl has read the cluster."""
        run = self.begin(*words, kubeconfig=self.release_account)
        run.wait_for_lines(1)
        self.kubevirt.held = False
        self.expect_end(run, code)

    def finish_upgrade(self, state, *flags):
        # Nothing shows a reboot after an interrupted command, or in a record of 0.8.0, which has no boot ID.
        if self.can_settle and any("command" in each or (each["phase"] == "upgraded" and "attempt" not in each)
                                   for each in state["records"].values()):
            flags += ("--settle", "1s")
        self.resume(*state["commands"][0], *flags)
        self.assertCountEqual(state["upgraded"] + self.upgraded, NODE_NAMES, str(self.runs[-1]))
        self.assertNotIn("web", self.kubevirt.stops)
        self.expect_back_in_service()

    def test_a_single_drain_is_finished_and_undone(self):
        def check(state):
            *drains, undrain = state["commands"]
            with self.restored(state) as kubevirt:
                for drain in drains:
                    self.resume(*drain)
                    self.assertNotIn("a", self.places().values())
                    self.assertEqual(self.cordoned(), {"a"})
                self.resume(*undrain)
                self.expect_back_in_service()
                self.assertEqual((self.places()["web"], kubevirt.stops, kubevirt.starts), ("a", ["gpu"], ["gpu"]))

        self.for_each_state("single-*", check)

    def test_an_upgrade_is_finished(self):
        def check(state):
            with self.restored(state):
                self.finish_upgrade(state)

        self.for_each_state("upgrade-*", check)

    def test_an_upgrade_is_finished_from_its_checkpoint_alone(self):
        def check(state):
            if state["checkpoints"]:
                with self.restored(state | {"records": {}}):
                    self.finish_upgrade(state)

        self.for_each_state("upgrade-drained-command-failed", check)

    def test_only_the_vms_of_the_accepted_plan_are_stopped(self):
        def check(state):
            cluster = cluster_with(state["running"])
            cluster.make_unmovable("web")
            with self.restored(state, cluster) as kubevirt:
                self.resume(*state["commands"][0], code=1)
                self.assertNotIn("web", kubevirt.stops)

        # 0.8.0 stores the accepted plan before its first cordon.
        self.for_each_state("*-accepted", check, in_0_8="*-waiting")

    def test_a_command_on_another_machine_must_have_ended(self):
        def check(state):
            state["records"]["a"]["command"]["machine"] = MACHINE
            with self.restored(state):
                self.resume(*state["commands"][0], code=1)
                self.assertEqual((self.upgraded, self.cordoned()), ([], {"a"}))
                self.finish_upgrade(state, "--command-ended")

        self.for_each_state("upgrade-drained-command-running", check)

    def test_a_run_that_renews_its_hold_keeps_the_upgrade(self):
        def check(state):
            record = state["records"]["a"]
            record["holder"]["machine"] = MACHINE

            def renew_and_poll(run):
                record["holder"]["renewals"] += 1
                self.write_record("a", record)
                return run.lines.ended

            with self.restored(state):
                run = self.begin(*state["commands"][0], kubeconfig=self.release_account)
                self.until(lambda: renew_and_poll(run))
                self.expect_end(run, 1)
                self.assertEqual((self.upgraded, self.cordoned(), self.recorded()), ([], set(), {"a"}))

        self.for_each_state("upgrade-waiting", check)


if __name__ == "__main__":
    run_stories(__doc__)
