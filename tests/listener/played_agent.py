# SPDX-License-Identifier: Apache-2.0
"""Runs virt-scout-listener, and plays the agent for it."""

import json
import os
import select
import socket
import subprocess
import time
from pathlib import Path

TIMEOUT = 60


def wait_until(condition, describe=str):
    deadline = time.monotonic() + TIMEOUT
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out: {describe()}")
        time.sleep(0.02)
    return result


class PlayedAgent:
    def __init__(self, binaries, folder, *options, **identity):
        path = Path(folder) / "agent.sock"
        self.server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.server.bind(str(path))
        path.chmod(0o666)
        self.server.listen()
        self.server.settimeout(TIMEOUT)
        # AddressSanitizer's default quarantine exceeds the worker's memory limit.
        address = os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=8"
        # The worker is always killed, so a race must end it at once. A symbolizer's pipes would count as a leak.
        thread = os.environ.get("TSAN_OPTIONS", "") + ":halt_on_error=1:symbolize=0"
        self.process = subprocess.Popen(
            ["./virt-scout-listener", f"--agent-socket={path}", *options],
            cwd=binaries,
            env={**os.environ, "ASAN_OPTIONS": address, "TSAN_OPTIONS": thread},
            stdout=subprocess.DEVNULL,
            **identity,
        )
        self.accept()

    def accept(self):
        self.events, self.states = [], {}
        self.connection = self.server.accept()[0]

    def close(self):
        self.process.terminate()
        self.connection.close()
        self.server.close()
        assert self.process.wait(TIMEOUT) == 0

    def worker(self):
        return self.connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED)  # its first field is the PID

    def offer(self, pod, path):
        file = os.open(path, os.O_PATH)
        socket.send_fds(self.connection, [pod.encode()], [file])
        os.close(file)

    def receive(self):
        while select.select([self.connection], [], [], 0)[0]:
            packet = self.connection.recv(2048)
            assert packet, "the listener's worker ended"
            message = json.loads(packet)
            if "event" in message:
                self.events.append(message["event"])
            else:
                self.states = {each["state"]: each["count"] for each in message["health"]["launchers"]}

    def until(self, condition):
        return wait_until(lambda: self.receive() or condition(), lambda: (self.states, self.events[-20:]))

    def await_states(self, **states):
        self.until(lambda: self.states == states)

    def history(self, pod):
        return [name_of(each) for each in self.events if each.get("podUid") == pod]

    def await_event(self, pod, name):
        return self.until(lambda: [e for e in self.events if (e.get("podUid"), name_of(e)) == (pod, name)])[-1]


def name_of(event):
    return f"{event['kind']} {event.get('detail', '')}".strip()
