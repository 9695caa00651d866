#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records what a release leaves in a cluster with protected VMs: preStop hooks, a dump and an agent's handover file.

usage: record_cluster.py BIN LAUNCHERS BED FOLDER
environment: PYTHONPATH includes tests/e2e

FOLDER must already hold accept.yaml. Copy it from the previous release and add the new keys.
"""

import shutil
import socket
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import ClassVar

import releases
from make_fixtures import write_json
from prestop_hook_test import start_vm_with_share
from prestop_test import PreStopStory
from stored_dump_test import answer, check
from stories import run_stories

KUBEVIRT = "/apis/kubevirt.io/v1/namespaces/kubevirt/kubevirts/kubevirt"
QUESTIONS = ("nodes", "guests", "matrix", "where --all", "where {0}/vm", "where {0}/pinned", "why {0}/moved", "stuck",
             "protection", "policy {0}/vm", "drain-plan n1", "drain-plan --all", "migrate {0}/vm --to n2 --dry-run",
             "check", "doctor")


class Recorder(PreStopStory):
    target = Path()
    hosts: ClassVar[dict] = dict.fromkeys(PreStopStory.nodes, "intel-skylake.xml")
    config: ClassVar[dict] = {
        "evacuation": {"mode": "act", "reserveSeconds": 11, "patienceSeconds": 95, "escalation": "auto-converge"}}

    @classmethod
    def prepare(cls):
        super().prepare()
        cls.api.merge(KUBEVIRT, {"spec": {"configuration": {"evictionStrategy": "LiveMigrate"}}})
        cls.api.merge(f"{KUBEVIRT}/status", {"status": {"phase": "Deployed", "observedKubeVirtVersion": "v1.9.0"}})

    def test_1_hooks(self):
        start_vm_with_share(self, "vm")
        (pod,) = self.pods()
        hooks = {each["name"]: each["lifecycle"] for each in pod["spec"]["containers"]}
        write_json(self.target / releases.PRESTOP_HOOKS, hooks)

    def mark_nodes_ready(self):
        """The stand-in writes no node status and no heartbeat."""
        now = datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        for node in self.nodes:
            self.api.merge(f"/api/v1/nodes/{node}/status", {"status": {
                "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": now}]}})
            self.api.merge(f"/api/v1/nodes/{node}", {"metadata": {"annotations": {"kubevirt.io/heartbeat": now}}})

    def test_2_dump(self):
        self.vm("moved")
        self.tell("evict", "moved", "60")
        self.wait_for_state("moved", "moved")
        self.event("moved", "launcher-ended")
        self.vm("vm")
        self.vm("pinned", migratable="False")
        self.vm("unwanted", strategy="None", node="n2")
        self.mark_nodes_ready()
        dump = self.target / releases.DUMP
        dump.unlink(missing_ok=True)
        subprocess.run([self.bin / "scoutctl", "collect", "-o", dump, "--kubeconfig", self.kubeconfig], check=True)
        # The leader's identity begins with the name of the machine that ran this script.
        dump.write_text(dump.read_text().replace(f'"{socket.gethostname()}_', '"aggregator_'))
        questions = [each.format(self.space) for each in QUESTIONS]
        write_json(self.target / releases.DUMP_ANSWERS, {each: answer(self.bin, dump, each) for each in questions})
        for report, flags in ((releases.CHECK_REPORT, ()), (releases.ACCEPT_REPORT, ("--accept", releases.ACCEPT))):
            (self.target / report).write_text(check(self.bin, self.target, *flags).stdout)

    def test_3_handover(self):
        self.assertEqual(self.stop("n1"), 0)
        shutil.copyfile(self.state / "n1" / releases.HANDOVER, self.target / releases.HANDOVER)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    Recorder.target = Path(sys.argv.pop()).resolve()
    run_stories(__doc__)
