#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records the objects that a release's scoutctl leaves in each phase of a disk move.

usage: record_disk_moves.py BIN LAUNCHERS BED FOLDER
environment: PYTHONPATH includes tests/e2e
"""

import json
import signal
import sys
from pathlib import Path

import releases
from cluster import moves
from disk_move_test import CANCEL, DRAIN, MOVE, RECORD, local_cluster
from make_fixtures import write_json
from played_disks import CLAIMS, EVENTS, PlayedDisks
from real_drains import SPACE, VMS
from record_drains import WriteRecorder, anonymous
from stories import run_stories

MOVE_TO_C = (*MOVE, "--to", "c")


def portable(item):
    """Leaves out the status, and the metadata that the API server assigns."""
    kept = ("name", "labels", "annotations", "ownerReferences")
    metadata = {key: value for key, value in item["metadata"].items() if key in kept}
    if text := metadata.get("annotations", {}).get(RECORD):
        metadata["annotations"][RECORD] = anonymous(text)
    return {"apiVersion": item.get("apiVersion", "v1"), "kind": item.get("kind", "PersistentVolumeClaim"),
            "metadata": metadata, "spec": item["spec"]}


class Recorder(WriteRecorder):
    player = PlayedDisks
    group, resource = "kubevirt.io", "virtualmachines"

    def snapshot(self, written=None):
        """What a kill of scoutctl leaves, once this VirtualMachine is stored."""
        return self.node_state() | {
            "vm": portable(written or self.api.get(f"{VMS}/db")),
            "claims": [portable(each) for each in self.items(CLAIMS).values()],
            "migrations": [portable(each) for each in self.items(moves(SPACE)).values()
                           if "deletionTimestamp" not in each["metadata"]]}

    def first(self, phase):
        return next(state for state in self.history
                    if json.loads(state["vm"]["metadata"]["annotations"][RECORD])["phase"] == phase)

    def save(self, name, state, command=MOVE_TO_C):
        commands = {"continue": command, "cancel": CANCEL}
        write_json(self.target / releases.DISK_MOVE.replace("*", name), {"commands": commands} | state)

    def copying(self, words):
        self.kubevirt.held = True
        run = self.begin(*words)
        self.until(lambda: any(each.phase == "Running" for each in self.kubevirt.migrations))
        return run

    def test_move(self):
        with self.playing(local_cluster()) as kubevirt:
            run = self.copying(MOVE_TO_C)
            self.save("copying", self.snapshot())
            kubevirt.held = False
            self.expect_end(run)
            self.save("holding", self.first("holding"))
            self.save("copying-before-migration", self.first("copying"))
            self.save("finishing-moved", self.first("finishing"))

    def test_cancelled_move(self):
        with self.playing(local_cluster()):
            run = self.copying(MOVE_TO_C)
            run.process.send_signal(signal.SIGINT)
            self.expect_end(run, 1)
            self.save("cancelling", self.first("cancelling"))
            self.save("reverting", self.first("reverting"))
            self.save("finishing-reverted", self.first("finishing"))

    def test_undecided_move(self):
        with self.playing(local_cluster()) as kubevirt:
            self.copying(MOVE_TO_C).kill()
            kubevirt.new_tasks.put(kubevirt.stop_during_copy("db"))
            self.until(lambda: not self.places())
            self.api.call("DELETE", EVENTS)
            self.scoutctl(*CANCEL, code=3)  # It waits a minute for evidence.
            self.save("undecided", self.snapshot())

    def test_drain(self):
        with self.playing(local_cluster()):
            self.copying(DRAIN).kill()
            self.save("copying-in-drain", self.snapshot(), DRAIN)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    Recorder.target = Path(sys.argv.pop()).resolve()
    run_stories(__doc__)
