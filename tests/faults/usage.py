# SPDX-License-Identifier: Apache-2.0
"""Samples the daemons' descriptors and memory, and how late this machine runs a sleeping thread."""

import contextlib
import json
import os
import re
import threading
import time
from pathlib import Path

from invariants import Sample

DESCRIPTORS_PER_LAUNCHER = 3  # an agent's connection, and the socket pair that guards it


class Usage:
    def __init__(self, cluster):
        self.cluster = cluster
        self.has_led: set[int] = set()
        self.samples: dict[str, list[Sample]] = {}  # by process and role
        self.launchers: dict[str, str] = {}  # the node of each running launcher
        self.events_read = 0
        self.longest_stall = 0.0
        self.highest_load = 0.0

    def role(self, name: str, pid: int) -> str:
        """A leader has more connections than a standby, and keeps the memory of its gRPC server afterwards."""
        if name in self.cluster.nodes:
            return "agent"
        if self.cluster.address_of(name, "grpc"):
            self.has_led.add(pid)
            return "leader"
        return "former leader" if pid in self.has_led else "standby"

    def follow_launchers(self) -> None:
        lines = self.cluster.standin.all[self.events_read:]
        self.events_read += len(lines)
        for event in (json.loads(line) for line in lines if line.startswith("{")):
            if event["event"] == "launcher-started":
                self.launchers[event["object"]] = event["node"]
            elif event["event"] == "launcher-ended":
                self.launchers.pop(event["object"], None)

    def run(self, done: threading.Event) -> None:
        while not done.is_set():
            self.follow_launchers()
            for name, daemon in self.cluster.daemons.copy().items():
                with contextlib.suppress(OSError, IndexError):  # it was killed meanwhile
                    folder = Path("/proc", str(daemon.pid))
                    kib = int(re.findall(r"RssAnon:\s+(\d+)", (folder / "status").read_text())[0])
                    of_launchers = DESCRIPTORS_PER_LAUNCHER * list(self.launchers.values()).count(name)
                    sample = Sample(len(os.listdir(folder / "fd")) - of_launchers, kib)
                    process = f"{name} (pid {daemon.pid}, {self.role(name, daemon.pid)})"
                    self.samples.setdefault(process, []).append(sample)
            self.highest_load = max(self.highest_load, os.getloadavg()[0])
            before = time.monotonic()
            time.sleep(1)
            self.longest_stall = max(self.longest_stall, time.monotonic() - before - 1)
