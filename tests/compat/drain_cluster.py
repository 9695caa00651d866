# SPDX-License-Identifier: Apache-2.0
"""The cluster in which drains are recorded and continued."""

import json
import os
import uuid
from unittest import mock

from drain_runs import DrainTest, SmallCluster
from real_drains import NODES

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


class DrainCluster(DrainTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.enterClassContext(mock.patch.dict(os.environ, UPGRADE_NODE=cls.command))

    def change_boot_id(self, node):
        """Returns the exit code of --exec."""
        self.api.merge(f"{NODES}/{node}/status", {"status": {"nodeInfo": {"bootID": str(uuid.uuid4())}}})
        return 0
