# SPDX-License-Identifier: Apache-2.0
"""The listener with 50 VMs, as rows of the table of tools/bench. usage: listener_numbers.py BIN

All 50 connections go to one real libvirtd with one guest. The peer is `virsh event`, which serves one VM.
"""

import contextlib
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("tests/listener", "tools/lib")]

from played_agent import PlayedAgent
from process_numbers import memory_kib, row
from session_daemon import SessionDaemon

VMS = 50
SECONDS = 60


def cpu_seconds(pid: int) -> float:
    return sum(int(each.read_text().split()[0]) for each in Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def private_kib(pid: int) -> int:
    lines = Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()
    return sum(int(line.split()[1]) for line in lines if line.startswith("Private_"))


def measure(supervisor: int, worker: int, peer: int) -> None:
    before = {pid: cpu_seconds(pid) for pid in (worker, peer)}
    time.sleep(SECONDS)
    ours, theirs = ((cpu_seconds(pid) - start) / SECONDS * 100 for pid, start in before.items())
    row(
        f"listener with {VMS} VMs, share of a core",
        f"{ours:.2f} %",
        f"virsh event, 1 VM: {theirs:.3f} %",
        f"{ours / theirs:.0f} x",
        "< 0.5 %",
        ours < 0.5,
    )
    ours = (memory_kib(worker, "VmRSS") + private_kib(supervisor)) / 1024
    theirs = memory_kib(peer, "VmRSS") / 1024
    row(
        f"listener with {VMS} VMs, resident memory",
        f"{ours:.1f} MiB",
        f"virsh event, 1 VM: {theirs:.1f} MiB",
        f"{ours / theirs:.2f} x",
        "< 24 MiB",
        ours < 24,
    )


def main(binaries: str) -> None:
    with contextlib.ExitStack() as stack:
        daemon = stack.enter_context(contextlib.closing(SessionDaemon()))
        daemon.virsh("create", daemon.describe(), "--paused")
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        agent = stack.enter_context(contextlib.closing(PlayedAgent(binaries, folder)))
        command = daemon.command("--readonly", "event", "--all", "--loop")
        peer = stack.enter_context(subprocess.Popen(command, stdout=subprocess.DEVNULL))
        stack.callback(peer.kill)
        for pod in range(VMS):
            agent.offer(str(pod), daemon.socket)
            time.sleep(0.2)  # Real daemons' keepalive requests do not coincide.
        agent.await_states(connected=VMS)
        measure(agent.process.pid, agent.worker(), peer.pid)
        daemon.kill_qemu()
        for pod in range(VMS):
            agent.await_event(str(pod), "stopped failed")


if __name__ == "__main__":
    main(sys.argv[1])
