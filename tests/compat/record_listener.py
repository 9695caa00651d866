#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records the packets that a release's listener sends to its agent, with an event of each kind.

usage: record_listener.py BIN FOLDER
environment: PYTHONPATH includes tests/listener
"""

import json
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import mock_daemon as rpc
import releases
from played_agent import PlayedAgent

POD = "0b007000-0000-4000-8000-000000000002"
MIGRATION_OUT, UNBOUNDED_JOB, WATCHDOG = 5, 2, 321
COPY = rpc.job(MIGRATION_OUT, disk_processed=5 << 30, disk_total=40 << 30)
EVENTS = (
    ("started", rpc.lifecycle(2, 0)),
    ("reboot", rpc.REBOOT),
    ("watchdog", rpc.event(WATCHDOG, 0, rpc.DOMAIN, 2)),
    ("io-error", rpc.io_error("ua-root", "enospc")),
    ("resumed", rpc.lifecycle(4, 0)),
    ("migration-completed", rpc.job_completed(MIGRATION_OUT, time_elapsed=900, downtime=598, memory_processed=1 << 26,
                                              disk_processed=40 << 30, memory_iteration=3)),
    ("crashed", rpc.lifecycle(8, 0)),
    ("stopped", rpc.lifecycle(5, 5)),
    ("started", rpc.lifecycle(2, 0)),
    ("shutdown", rpc.lifecycle(6, 1)),
)


def record(agent, socket_file):
    packets = []

    def receive_until(part, **values):
        for _ in range(20):
            packets.append(agent.connection.recv(2048).decode())
            if values.items() <= json.loads(packets[-1]).get(part, {}).items():
                return
        raise AssertionError(f"the listener sent no {part} with {values}: {packets}")

    def launch():
        daemon = rpc.MockDaemon(socket_file, {})
        agent.offer(POD, socket_file)
        return daemon

    daemon = launch()
    receive_until("health", launchers=[{"state": "connected", "count": 1}])
    daemon.replies[rpc.JOB_STATS] = rpc.reply(UNBOUNDED_JOB, COPY)
    receive_until("event", kind="copy-progress")
    daemon.replies = rpc.REPLIES
    for kind, data in EVENTS:
        daemon.send(data)
        receive_until("event", kind=kind)
    daemon.exit()
    daemon = launch()
    receive_until("event", kind="gap")
    receive_until("health", launchers=[{"state": "connected", "count": 1}])
    daemon.exit()
    return packets


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    with (tempfile.TemporaryDirectory() as folder,
          closing(PlayedAgent(sys.argv[1], folder, "--poll-interval=200ms")) as played):
        lines = record(played, Path(folder, "libvirt.sock"))
    Path(sys.argv[2], releases.LISTENER_MESSAGES).write_text("\n".join(lines) + "\n")
