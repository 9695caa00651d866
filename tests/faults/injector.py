# SPDX-License-Identifier: Apache-2.0
"""Injects the scheduled faults, and records when each really began and ended."""

import contextlib
import signal
import time
from dataclasses import dataclass

from schedule import Fault


@dataclass(frozen=True)
class Outage:
    target: str
    action: str
    name: str  # the node, replica or component
    began: float
    ended: float


class Injector:
    def __init__(self, cluster, log):
        self.cluster = cluster
        self.log = log
        self.outages: list[Outage] = []

    def run(self, faults: list[Fault], start: float) -> None:
        """A fault is delayed if the one before it, such as the API server's restart, has not ended yet."""
        for fault in faults:
            time.sleep(max(0.0, start + fault.at - time.time()))
            name = self.leader() if fault.target == "leader" else fault.node or fault.target
            self.log(f"{fault}" + f" ({name})" * (fault.target == "leader"))
            began = time.time()
            with getattr(self, fault.action)(fault, name):
                time.sleep(fault.seconds)
            self.outages.append(Outage(fault.target, fault.action, name, began, time.time()))

    def leader(self) -> str:
        limit = time.monotonic() + 180
        while not (name := self.cluster.leader()):
            assert time.monotonic() < limit, "no replica became the leader"
            time.sleep(0.5)
        return name

    @contextlib.contextmanager
    def kill(self, fault: Fault, name: str):
        if fault.target in ("agent", "leader"):
            code = self.cluster.stop(name, signal.SIGKILL)
            assert code == -signal.SIGKILL, f"{name} had already exited with code {code}"
            yield
            self.cluster.restart(name)
        elif fault.target == "virt-handler":
            self.cluster.tell_standin(f"stop-handler {name}")
            yield
            self.cluster.tell_standin(f"start-handler {name}")
        else:
            self.cluster.tell_bed(f"stop {name}")
            yield
            self.cluster.tell_bed(f"start {name}", seconds=300)

    @contextlib.contextmanager
    def pause(self, fault: Fault, name: str):
        if fault.target in ("agent", "leader"):
            self.cluster.daemons[name].send_signal(signal.SIGSTOP)
            yield
            self.cluster.daemons[name].send_signal(signal.SIGCONT)
        elif fault.target == "virt-api":
            self.cluster.tell_standin("pause-api")
            yield
            self.cluster.tell_standin("resume-api")
        else:
            self.cluster.tell_bed(f"pause {name}")
            yield
            self.cluster.tell_bed(f"resume {name}")

    @contextlib.contextmanager
    def partition(self, fault: Fault, name: str):
        if fault.target == "leader":
            names = [f"{name}-{port}" for port in (("api",) if fault.api_only else ("api", "grpc", "https"))]
        elif fault.target == "apiserver":  # KubeVirt still reaches it
            names = ["webhook", *(f"{replica}-api" for replica in self.cluster.replicas)]
        else:
            names = [name]
        for each in names:
            self.cluster.links[each].cut()
        yield
        for each in names:
            self.cluster.links[each].heal(fault.reset)
