# SPDX-License-Identifier: Apache-2.0
"""The cluster in which drains and disk moves are recorded and continued."""

import hashlib
import json
import os
import uuid
from pathlib import Path
from unittest import mock

import releases
from cluster import vmis
from drain_runs import RECORD, DrainTest, SmallCluster
from real_drains import NODES, SPACE, VMS

NODE_NAMES = ("a", "b", "c")
HOMES = {"web": "a", "gpu": "a", "fpga": "b"}  # the node of each VM before the drain
# An upgrade's digest covers the text of --exec, so that text must be the same on every machine.
EXEC = 'eval "$UPGRADE_NODE"'
# These stand for the recording machine and its processes. Linux gives no process such an ID.
MACHINE, ENDED_PID = "0123456789abcdef", 2**22 + 1


def cluster_with(places):
    """A VM without a place is on its first node."""
    cluster = SmallCluster({node: {vm: 2 for vm, place in (HOMES | places).items() if place == node}
                            for node in NODE_NAMES})
    cluster.make_unmovable("gpu", "Always")
    cluster.make_unmovable("fpga", "Manual")
    for node in NODE_NAMES:
        cluster.get("Node", node)["status"]["nodeInfo"]["bootID"] = str(uuid.uuid4())
    return cluster


def record_text(record):
    return json.dumps(record, separators=(",", ":"))


def this_machine():
    """The digest that 0.8.0 writes here. The hold of an ended process on the same machine expires at once."""
    identity = Path("/proc/sys/kernel/random/boot_id").read_text() + os.readlink("/proc/self/ns/pid")
    return hashlib.sha256(identity.encode()).hexdigest()[:16]


def read_state(file):
    # 0.8.0 has no checkpoints, and stores only the IDs of stopped VMs.
    state = {"checkpoints": {}, "ids": {}} | json.loads(file.read_text().replace(MACHINE, this_machine()))
    records = {node: json.loads(text) for node, text in state["records"].items()}
    for record in records.values():
        state["ids"] |= {f"vm/{each['vm'].partition('/')[2]}": each["uid"] for each in record.get("stopped", [])}
    return state | {"records": records}


class DrainCluster(DrainTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.enterClassContext(mock.patch.dict(os.environ, UPGRADE_NODE=cls.command))
        cls.accounts = {}

    def account_of(self, release, *roles):
        """Returns a kubeconfig whose user has only these of the release's roles, named without "scoutctl-"."""
        name = "-".join((*roles, release.name))
        if name not in self.accounts:
            stored = json.loads((release / releases.ROLES).read_text())
            rules = {each["metadata"]["name"]: each["rules"] for each in stored}
            self.accounts[name] = self.account(name, [rule for role in roles for rule in rules[f"scoutctl-{role}"]])
        return self.accounts[name]

    def ids(self):
        """The UIDs and boot IDs that a record may name."""
        kinds = {"node": self.items(NODES), "vm": self.items(VMS), "vmi": self.items(vmis(SPACE))}
        uids = {f"{kind}/{name}": each["metadata"]["uid"] for kind in kinds for name, each in kinds[kind].items()}
        return uids | {f"boot/{name}": boot for name, node in kinds["node"].items()
                       if (boot := node["status"]["nodeInfo"]["bootID"])}

    def with_current_ids(self, state):
        """The ID of an earlier boot or of an ended VMI stays, and matches nothing here either."""
        text, current = json.dumps(state), self.ids()
        for name, stored in state["ids"].items():
            text = text.replace(stored, current.get(name, stored))
        return json.loads(text)

    def write_record(self, node, record):
        self.api.merge(f"{NODES}/{node}", {"metadata": {"annotations": {RECORD: record_text(record)}}})

    def restore_nodes(self, state):
        for node in state["cordoned"]:
            self.api.merge(f"{NODES}/{node}", {"spec": {"unschedulable": True}})
        for node, record in state["records"].items():
            self.write_record(node, record)
        for node, annotations in state["checkpoints"].items():
            self.api.merge(f"{NODES}/{node}", {"metadata": {"annotations": annotations}})

    def change_boot_id(self, node):
        """Returns the exit code of --exec."""
        self.api.merge(f"{NODES}/{node}/status", {"status": {"nodeInfo": {"bootID": str(uuid.uuid4())}}})
        return 0
