#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The fault run: evicts VMs while components are killed, paused and partitioned. See README.md."""

import argparse
import dataclasses
import json
import math
import os
import queue
import random
import shutil
import signal
import sys
import threading
import time
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))

from certificates import Certificates
from cluster import ROOT, moves, vmis
from deployment import Deployment
from history import read_history
from injector import Injector
from invariants import ENDS, MIN_QUIET_STOPS, Period
from report import Record
from schedule import MIN_SECONDS, NODES, ROUNDS, make_rounds
from usage import Usage
from workload import Plan, Workload

WORKERS = 4
RECOVERY_LIMIT = 240


def pods(space: str) -> str:
    return f"/api/v1/namespaces/{space}/pods"


def together(*jobs) -> None:
    """Runs each (function, arguments…) in a thread, and raises the first error at once."""
    results = queue.Queue()

    def work(function, *arguments):
        try:
            function(*arguments)
            results.put(None)
        except Exception as error:  # noqa: BLE001
            results.put(error)

    for job in jobs:
        threading.Thread(target=work, args=job, daemon=True).start()
    for _ in jobs:
        if error := results.get():
            raise error


class FaultRun:
    def __init__(self, seed: int, seconds: int):
        self.seed, self.seconds = seed, seconds
        self.start = time.time()
        self.injector = Injector(Deployment, self.log)
        self.certificates = Certificates(Deployment, self.log)
        self.workload = Workload(Deployment)
        self.usage = Usage(Deployment)
        self.spells: list[Period] = []

    def log(self, text: str) -> None:
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {time.time() - self.start:4.0f} s  {text}", flush=True)

    def disturb(self, workload_done: threading.Event) -> None:
        self.certificates.renew()
        for number, lanes in enumerate(make_rounds(self.seed, self.seconds), 1):
            start, is_last = time.time(), number == ROUNDS
            loss = [(self.certificates.lose, start + 0.6 * self.seconds / ROUNDS)] * is_last
            together(*loss, *((self.injector.run, lane, start) for lane in lanes))
            self.recover(new_authority=is_last)
            self.stay_quiet()
        workload_done.set()

    def recover(self, new_authority: bool) -> None:
        Deployment.until(lambda: Deployment.is_protecting() and (not new_authority or self.certificates.is_settled()),
                         RECOVERY_LIMIT)
        last_fault = max(each.ended for each in self.injector.outages)
        self.log(f"all daemons are ready, at most {time.time() - last_fault:.0f} s after the last fault")

    def stay_quiet(self) -> None:
        """Lasts until the stops of the next VMs have all ended, so that no slow one is left out."""
        self.workload.quiet.set()
        began, first = time.time(), len(self.workload.plans)
        for at in range(first, first + math.ceil(MIN_QUIET_STOPS / ROUNDS)):
            Deployment.until(lambda at=at: len(self.workload.plans) > at, RECOVERY_LIMIT)
            self.workload.wait(self.workload.plans[at], *ENDS)
        self.spells.append((began, time.time()))
        self.workload.quiet.clear()
        self.log("the quiet spell ends")

    def finish(self) -> None:
        """The hook saves a VM on each node, and nothing is left behind."""
        together(*((self.expect_migration, Plan("prestop", f"last-{node}", node, "1")) for node in NODES))
        Deployment.until(lambda: not any(Deployment.api.get(kind("prestop"))["items"] for kind in (vmis, moves, pods)),
                         RECOVERY_LIMIT)

    def expect_migration(self, plan: Plan) -> None:
        end = self.workload.play(plan)
        mechanism = self.workload.stop_of(plan).mechanism
        assert (end, mechanism) == ("moved", plan.space), f"{plan.vmi} ended as {end}, held by {mechanism}"
        self.workload.remove(plan)

    def play(self) -> list[str]:
        """Returns the violations."""
        done, workload_done = threading.Event(), threading.Event()
        for job in (self.usage.run, self.certificates.observe):
            threading.Thread(target=job, args=(done,), daemon=True).start()
        together((self.disturb, workload_done),
                 *((self.workload.run, self.seed, worker, workload_done) for worker in range(WORKERS)))
        problems = []
        try:
            self.finish()
        except AssertionError as error:
            problems.append(f"no recovery: {error}")
        done.set()
        stops = map(self.workload.stop_of, self.workload.plans)
        record = Record(self.injector.outages, self.spells, list(filter(None, stops)),
                        read_history((Deployment.state / "bed/etcd.address").read_text()), self.usage.samples,
                        len(self.certificates.served))
        print(f"\nseed {self.seed}, {self.seconds} s", *record.summary(), sep="\n")
        print(f"machine: {os.cpu_count()} cores, highest load {self.usage.highest_load:.1f}, "
              f"longest stall {self.usage.longest_stall:.1f} s")
        (Deployment.state / "record.log").write_text(json.dumps(
            {key: value for key, value in dataclasses.asdict(record).items() if key != "history"}))
        return problems + record.violations()


def save_logs(folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for file in (*Deployment.state.glob("*.log"), *Deployment.state.glob("bed/*.log")):
        shutil.copy(file, folder)
    if hasattr(Deployment, "standin"):
        (folder / "kubevirt.log").write_text("".join(Deployment.standin.all))


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=600, help="length of the faults, without the quiet spells (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="fixes the faults and the VMs")
    for name, default in (("bin", "build/release/bin"), ("standin", "build/launchers/launchers"),
                          ("bed", "build/bed/bed"), ("logs", "build/faults")):
        parser.add_argument(f"--{name}", type=lambda text: Path(text).resolve(), default=ROOT / default,
                            help=f"default: {default}")
    options = parser.parse_args()
    if options.seconds < MIN_SECONDS:
        parser.error(f"--seconds must be at least {MIN_SECONDS}, found {options.seconds}")
    for program in (options.bin / "virt-scout-agent", options.standin, options.bed, "kubectl", "openssl"):
        if not shutil.which(program):
            parser.error(f"failed to find the program {program}")
    return options


def main() -> int:
    options = parse_options()
    Deployment.bin = options.bin
    Deployment.launchers_program, Deployment.bed_program = options.standin, options.bed
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    print(f"fault run: --seed {options.seed} --seconds {options.seconds}", flush=True)
    try:
        Deployment.setUpClass()
        problems = FaultRun(options.seed, options.seconds).play()
    except AssertionError:
        problems = [traceback.format_exc()]
    finally:
        save_logs(options.logs)
        Deployment.tearDownClass()
    for problem in problems:
        print(f"FAILED: {problem}")
    print(f"{'failed' if problems else 'passed'}; the logs are in {options.logs}")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
