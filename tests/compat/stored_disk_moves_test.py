#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current scoutctl continues and cancels each disk move that a release began, with that release's rights.

usage: stored_disk_moves_test.py BIN LAUNCHERS BED [unittest options]
environment: PYTHONPATH includes tests/e2e; SCOUT_COMPAT_RELEASES selects releases (see releases.py)
"""

import contextlib
import json
import shlex

import disk_move_test
import releases
from cluster import moves
from disk_move_test import RECORD, answer_of, local_cluster
from drain_cluster import DrainCluster, read_state
from played_disks import CLAIMS, EVENTS, PlayedDisks
from real_drains import SPACE, VMS
from stories import run_stories

FOLDERS = releases.release_folders("own")
VM = f"{VMS}/db"
# The result of each state, if the move is continued and if it is cancelled.
RESULTS = {
    "holding": ("moved", "reverted"),
    "copying-before-migration": ("moved", "reverted"),
    "copying": ("moved", "reverted"),
    "cancelling": ("reverted", "reverted"),
    "reverting": ("reverted", "reverted"),
    "finishing-moved": ("moved", "moved"),
    "finishing-reverted": ("reverted", "reverted"),
}


def record_of(vm):
    return json.loads(vm["metadata"]["annotations"][RECORD])


class StoredDiskMovesTest(DrainCluster):
    player = PlayedDisks
    roles = disk_move_test.DiskMoveTest.roles
    expect_closed = disk_move_test.DiskMoveTest.expect_closed

    def for_each_release(self, name, check, *arguments, roles=()):
        files = releases.files(FOLDERS, releases.DISK_MOVE.replace("*", name))
        self.assertTrue(files)
        for file in files:
            with self.subTest(releases.label(file), arguments=arguments), self.restored(read_state(file)) as state:
                self.user = self.account_of(file.parent, "reader", "disk-mover", *roles)
                check(state, *arguments)

    @contextlib.contextmanager
    def restored(self, stored):
        with self.playing(local_cluster()) as kubevirt:
            kubevirt.held = True
            state = self.with_current_ids(stored)
            for claim in state["claims"]:
                path = f"{CLAIMS}/{claim['metadata']['name']}"
                if self.api.get(path):
                    self.api.merge(path, {"metadata": claim["metadata"]})
                else:
                    self.api.make(CLAIMS, claim)
            if record_of(state["vm"])["phase"] != "holding":
                self.repeat_copy(state)
            self.api.merge(VM, state["vm"])
            self.restore_nodes(state)
            self.assertEqual(self.api.get(VM)["spec"], state["vm"]["spec"])
            yield state

    def repeat_copy(self, state):
        """Brings KubeVirt's own objects to where the recorded move had them."""
        kubevirt, node = self.kubevirt, state["running"].get("db")
        record = record_of(state["vm"])
        volumes = [{"name": each["volume"], "persistentVolumeClaim": {"claimName": each["newClaim"]}}
                   for each in record["disks"]]
        self.api.merge(VM, {"spec": {"runStrategy": "Manual", "updateVolumesStrategy": "Migration",
                                     "template": {"spec": {"volumes": volumes}}}})
        self.until(lambda: "volumeUpdateState" in self.api.get(VM)["status"])
        for migration in state["migrations"]:
            self.api.make(moves(SPACE), migration)
        self.until(lambda: all(each.phase == ("Scheduling" if "-fence-" in each.name else "Running")
                               for each in kubevirt.migrations))
        if not node:
            kubevirt.new_tasks.put(kubevirt.stop_during_copy("db"))
        elif node != record["source"]:
            kubevirt.held = False
        self.until(lambda: self.places() == state["running"])
        self.api.call("DELETE", EVENTS)

    def end_move(self, words, code):
        return answer_of(self.scoutctl(*words, code=code, kubeconfig=self.user))["diskMove"]

    def continue_copy(self, state):
        """The copy ends only after scoutctl has taken the record over."""
        def is_taken():
            text = self.api.get(VM)["metadata"].get("annotations", {}).get(RECORD, "")
            return record_of(state["vm"])["holder"]["id"] not in text

        run = self.begin(*state["commands"]["continue"], kubeconfig=self.user)
        self.until(lambda: run.lines.ended or is_taken())
        self.kubevirt.held = False
        self.expect_end(run)
        self.assertEqual(len(self.kubevirt.migrations), 1)
        return run

    def expect_result(self, state, end, result):
        record = record_of(state["vm"])
        (disk,) = record["disks"]
        self.assertEqual(end["result"], result)
        if result == "moved":
            self.expect_closed(record["target"], "old")
            self.assertEqual(self.roles(), {disk["oldClaim"]: "old", disk["newClaim"]: None})
            return
        self.assertEqual(end["reason"], "cancelled")
        vm = self.api.get(VM)
        self.assertEqual(vm["spec"], next(self.kubevirt.objects("VirtualMachine"))["spec"])
        self.assertNotIn(RECORD, vm["metadata"].get("annotations", {}))
        self.assertEqual(self.kubevirt.unfinished(), [])
        if record["phase"] == "holding":
            self.assertEqual(self.roles(), {disk["oldClaim"]: None})
        else:
            self.expect_closed(record["source"], "unused")

    def cancel(self, state, result):
        self.expect_result(state, self.end_move(state["commands"]["cancel"], int(result == "moved")), result)

    def test_every_state_has_a_check(self):
        names = {releases.DISK_MOVE.replace("*", name) for name in (*RESULTS, "undecided", "copying-in-drain")}
        self.assertEqual({file.name for file in releases.files(FOLDERS, releases.DISK_MOVE)}, names)

    def test_a_move_is_continued(self):
        def check(state, result):
            if result == "moved":
                end = answer_of(self.continue_copy(state))["diskMove"]
            else:
                end = self.end_move(state["commands"]["continue"], 1)
            self.expect_result(state, end, result)

        for name, (result, _) in RESULTS.items():
            self.for_each_release(name, check, result)

    def test_a_move_is_cancelled(self):
        for name, (_, result) in RESULTS.items():
            self.for_each_release(name, self.cancel, result)

    def test_the_user_ends_an_undecided_move(self):
        def check(state, command, kept):
            end = self.end_move(state["commands"][command], 3)
            self.assertEqual(end["result"], "undecided")
            printed = dict(zip(("oldClaim", "newClaim"), end["commands"], strict=True))
            self.end_move(shlex.split(printed[kept])[1:-2], 0)
            self.expect_closed(None, "old")
            self.assertIsNone(self.roles()[record_of(state["vm"])["disks"][0][kept]])

        self.for_each_release("undecided", check, "cancel", "oldClaim")
        self.for_each_release("undecided", check, "continue", "newClaim")

    def test_the_move_of_a_drain_is_continued_or_cancelled(self):
        def check(state):
            self.continue_copy(state)
            self.expect_closed(self.kubevirt.migrations[0].target, "old")
            self.assertEqual(self.cordoned(), {"a"})

        self.for_each_release("copying-in-drain", check, roles=["drainer"])
        self.for_each_release("copying-in-drain", self.cancel, "reverted")


if __name__ == "__main__":
    run_stories(__doc__)
