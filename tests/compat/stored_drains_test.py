#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current scoutctl finishes each drain that a release began, with that release's command line and rights.

usage: stored_drains_test.py BIN LAUNCHERS BED [unittest options]
environment: PYTHONPATH includes tests/e2e
"""

import contextlib
import hashlib
import json
import os
import subprocess
from pathlib import Path

import releases
from cluster import SPACE as ACCOUNT_NAMESPACE
from cluster import moves
from drain_cluster import HOMES, MACHINE, NODE_NAMES, DrainCluster, cluster_with, record_text
from drain_runs import RECORD
from real_drains import NODES, SPACE, VMS
from stories import run_stories

FOLDERS = releases.release_folders("own")
RBAC = "/apis/rbac.authorization.k8s.io/v1"


def this_machine():
    """The digest that 0.8.0 writes here. The hold of an ended process on the same machine expires at once."""
    identity = Path("/proc/sys/kernel/random/boot_id").read_text() + os.readlink("/proc/self/ns/pid")
    return hashlib.sha256(identity.encode()).hexdigest()[:16]


def read_state(file):
    state = json.loads(file.read_text().replace(MACHINE, this_machine()))
    return state | {"records": {node: json.loads(text) for node, text in state["records"].items()}}


class StoredDrainsTest(DrainCluster):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api.make("/api/v1/namespaces", {"metadata": {"name": ACCOUNT_NAMESPACE}})
        cls.accounts = {file.parent: cls.account_with(file) for file in releases.files(FOLDERS, releases.ROLES)}
        # The test also passes with the release's own scoutctl, which shows that it restores the states correctly.
        cls.can_settle = b"--settle" in subprocess.check_output([cls.bin / "scoutctl", "drain", "--help"])

    @classmethod
    def account_with(cls, roles):
        """Returns a kubeconfig whose user has only the roles in that file."""
        name = f"release-{roles.parent.name}"
        named = {"metadata": {"name": name}}
        rules = [rule for role in json.loads(roles.read_text()) for rule in role["rules"]]
        cls.api.make(f"/api/v1/namespaces/{ACCOUNT_NAMESPACE}/serviceaccounts", named)
        cls.api.make(f"{RBAC}/clusterroles", named | {"rules": rules})
        cls.api.make(f"{RBAC}/clusterrolebindings", named | {
            "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": ACCOUNT_NAMESPACE}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": name}})
        return cls.kubeconfig_of(name, name)

    def for_each_state(self, pattern, check):
        files = releases.files(FOLDERS, releases.DRAIN_STATE.replace("*", pattern))
        self.assertTrue(files)
        for file in files:
            with self.subTest(releases.label(file)):
                self.release_account = self.accounts[file.parent]
                check(read_state(file))

    def write_record(self, node, record):
        self.api.merge(f"{NODES}/{node}", {"metadata": {"annotations": {RECORD: record_text(record)}}})

    @contextlib.contextmanager
    def restored(self, state, cluster=None):
        with self.playing(cluster or cluster_with(state["running"])) as kubevirt:
            self.during_upgrade = self.change_boot_id
            for vm in HOMES.keys() - state["running"].keys():
                kubevirt.request("stop", vm)
            self.until(kubevirt.is_idle)
            for node in state["cordoned"]:
                self.api.merge(f"{NODES}/{node}", {"spec": {"unschedulable": True}})
            uids = {f"{SPACE}/{name}": vm["metadata"]["uid"] for name, vm in self.items(VMS).items()}
            for node, record in state["records"].items():
                for each in record.get("stopped", []):
                    each["uid"] = uids[each["vm"]]
                self.write_record(node, record)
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
        # A record of 0.8.0 has no boot ID, so nothing shows that its node has rebooted.
        if self.can_settle and any(each["phase"] == "upgraded" or "command" in each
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

    def test_only_the_vms_of_the_accepted_plan_are_stopped(self):
        def check(state):
            cluster = cluster_with(state["running"])
            cluster.make_unmovable("web")
            with self.restored(state, cluster) as kubevirt:
                self.resume(*state["commands"][0], code=1)
                self.assertNotIn("web", kubevirt.stops)

        self.for_each_state("*-waiting", check)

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
