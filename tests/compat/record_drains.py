#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records the states in which a release's scoutctl can leave a drain or an upgrade, and the roles in its manual.

usage: record_drains.py BIN LAUNCHERS BED FOLDER
environment: PYTHONPATH includes tests/e2e

A webhook sees each write to a Node while scoutctl waits for it, so no phase is too short to be recorded.
"""

import base64
import json
import sys
import threading
from http.server import ThreadingHTTPServer
from pathlib import Path

import releases
from cluster import moves
from drain_cluster import ENDED_PID, EXEC, MACHINE, DrainCluster, cluster_with, record_text
from drain_runs import CHECKPOINT, RECORD, documented_role
from make_fixtures import write_json
from played_kubevirt import VirtApiHandler
from real_drains import NODES, SPACE
from stories import run_stories

DRAIN = ("drain", "a", "--yes", "--stop-unmovable")
UNDRAIN = ("undrain", "a", "--move-back")
UPGRADE = ("drain", "--all", "-l", "kubernetes.io/os=linux", "--yes", "--stop-unmovable", "--exec", EXEC)


def anonymous(text):
    """Replaces the values that identify this machine, and keeps every other byte."""
    stored = json.loads(text)
    assert record_text(stored) == text, text
    # A checkpoint holds copies of records.
    for record in (stored, *(each["record"] for each in stored.get("records", []))):
        if holder := record.get("holder"):
            holder |= {"host": "workstation", "machine": MACHINE, "pid": ENDED_PID}
        if command := record.get("command"):
            command |= {"machine": MACHINE, "pid": command["pid"] and ENDED_PID + 1}
    return record_text(stored)


def checkpoints_of(node):
    annotations = node["metadata"].get("annotations", {})
    return {key: anonymous(text) for key, text in annotations.items() if key.startswith(CHECKPOINT)}


def record_of(state, node):
    return json.loads(state["records"].get(node, "{}"))


class WriteWebhook(VirtApiHandler):
    def do_POST(self):
        review = json.loads(self.body())
        request = review.pop("request")
        if not request["dryRun"]:
            self.server.on_write(request["object"])
        self.answer(200, review | {"response": {"uid": request["uid"], "allowed": True}})


class WriteRecorder(DrainCluster):
    """Adds the subclass's snapshot() to `history` at each update of the resource."""

    target = Path()
    group = resource = ""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.webhook = ThreadingHTTPServer(("127.0.0.1", 0), WriteWebhook)
        cls.webhook.socket = cls.virt_api.socket.context.wrap_socket(cls.webhook.socket, server_side=True)
        threading.Thread(target=cls.webhook.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.webhook.server_close)
        cls.addClassCleanup(cls.webhook.shutdown)
        cls.api.make("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {
            "metadata": {"name": "recorder"},
            "webhooks": [{
                "name": "recorder.example.org", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": f"https://127.0.0.1:{cls.webhook.server_port}/",
                                 "caBundle": base64.b64encode((cls.state / "bed/ca.crt").read_bytes()).decode()},
                "rules": [{"apiGroups": [cls.group], "apiVersions": ["v1"], "operations": ["UPDATE"],
                           "resources": [cls.resource]}]}]})

    def setUp(self):
        self.history = []
        self.webhook.on_write = lambda written: self.history.append(self.snapshot(written))

    def node_state(self, *written):
        nodes = self.items(NODES) | {each["metadata"]["name"]: each for each in written}
        return {
            "records": {name: anonymous(text) for name, node in nodes.items()
                        if (text := node["metadata"].get("annotations", {}).get(RECORD))},
            "checkpoints": {name: found for name, node in nodes.items() if (found := checkpoints_of(node))},
            "ids": self.ids(),
            "cordoned": [name for name, node in nodes.items() if node["spec"].get("unschedulable")],
            "running": self.places()}


class Recorder(WriteRecorder):
    resource = "nodes"

    def setUp(self):
        super().setUp()
        self.succeeded = []

    def snapshot(self, *written):
        """What a kill of scoutctl leaves, once these Nodes are stored."""
        return self.node_state(*written) | {
            "upgraded": list(self.succeeded),
            "migrations": [{key: each[key] for key in ("apiVersion", "kind", "spec")}
                           | {"metadata": {key: each["metadata"][key] for key in ("name", "annotations")}}
                           for each in self.items(moves(SPACE)).values()
                           if each.get("status", {}).get("phase") == "Running"]}

    def first(self, node, phase, **is_set):
        """The first state in which the node's record has the phase, and the given keys are set or empty."""
        for state in self.history:
            record = record_of(state, node)
            if record.get("phase") == phase and all(bool(record.get(key)) == is_set[key] for key in is_set):
                return state
        raise AssertionError(f"node {node} was never {phase} with {is_set}: {self.history}")

    def run_with_migration(self, words, code=0):
        """Runs scoutctl to its end, and returns the state during its first migration."""
        self.kubevirt.held = True
        run = self.begin(*words)
        self.until(lambda: self.snapshot()["migrations"] and not self.kubevirt.changing, 120)
        state = self.snapshot()
        self.kubevirt.held = False
        self.expect_end(run, code)
        return state

    def save(self, name, state, *commands):
        write_json(self.target / releases.DRAIN_STATE.replace("*", name), {"commands": commands} | state)

    def test_roles(self):
        pages = {"scoutctl.md": "reader", "drain.md": "drainer", "disk-moves.md": "disk-mover"}
        roles = [documented_role(page, f"scoutctl-{name}") for page, name in pages.items()]
        write_json(self.target / releases.ROLES, roles)

    def test_single_drain(self):
        with self.playing(cluster_with({})):
            self.save("single-draining", self.run_with_migration(DRAIN), DRAIN, UNDRAIN)
            self.save("single-waiting", self.first("a", "waiting"), DRAIN, UNDRAIN)
            self.save("single-accepted", self.first("a", "draining", mayStop=True), DRAIN, UNDRAIN)
            self.save("single-draining-before-stop", self.first("a", "draining", stopped=True), DRAIN, UNDRAIN)
            self.save("single-drained", self.snapshot(), UNDRAIN)
            self.scoutctl(*UNDRAIN)
            self.save("single-drained-uncordoned", self.first("a", "drained", cordoned=False), UNDRAIN)

    def fail_once_on_a(self, node):
        self.until(lambda: record_of(self.snapshot(), node)["command"]["pid"])
        if node == "a" and self.upgraded.count(node) == 1:
            self.save("upgrade-drained-command-running", self.snapshot(), UPGRADE)
            return 7
        self.succeeded.append(node)
        return self.change_boot_id(node)

    def test_upgrade(self):
        with self.playing(cluster_with({})):
            self.during_upgrade = self.fail_once_on_a
            self.save("upgrade-draining", self.run_with_migration(UPGRADE, code=1), UPGRADE)
            self.save("upgrade-drained-command-failed", self.snapshot(), UPGRADE)
            self.scoutctl(*UPGRADE)
            for name, state in {
                "waiting": self.first("a", "waiting"),
                "accepted": next(each for each in self.history if each["checkpoints"]),
                "drained": self.first("a", "drained"),
                "upgraded": self.first("b", "upgraded", stopped=True),
                "upgraded-uncordoned": self.first("a", "upgraded", stopped=True, cordoned=False),
                "done": self.first(self.succeeded[0], "done"),
                "finished": self.first("a", "finished"),
                "finished-last-record": [each for each in self.history if each["records"]][-1],
            }.items():
                self.save(f"upgrade-{name}", state, UPGRADE)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    Recorder.target = Path(sys.argv.pop()).resolve()
    run_stories(__doc__)
