#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Prints where two builds of scoutctl differ in standard output or exit code. Exits with 1 if they do."""

import argparse
import collections
import os
import re
import shutil
import sys
import unittest
from pathlib import Path

from cluster_builder import name_of
from harness import DIFFERENCES, AnswerTest

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "e2e"))

from random_cluster import RandomCluster

WHOLE_CLUSTER = ("check", "where --all", "drain-plan --all", "drain-plan --fail any")


class Inputs(AnswerTest):
    clusters = 0

    def ask(self, dump, nodes, vms, *more):
        commands = [*WHOLE_CLUSTER, *more, *(f"drain-plan {node}" for node in nodes)]
        commands += [f"{verb} {vm}" for vm in vms for verb in ("where", "migrate --dry-run")]
        for command in commands:
            for form in ("table", "json"):
                self.scoutctl(*command.split(), "--from", dump, "-o", form)

    def samples(self):
        for name in ("cluster", "upgrade"):
            shutil.copytree(HERE.parents[1] / "samples" / name, self.folder / name)
            nodes = self.scoutctl("nodes", "--from", name, "-o", "name").stdout.split()
            vms = [vm["vmi"] for vm in self.answer("where", "--all", "--from", name)["vms"]]
            self.ask(name, nodes, vms, "nodes", "vms -A", "stuck -A", "protection -A", "matrix")

    def random(self):
        for seed in range(self.clusters):
            cluster = RandomCluster(seed)
            vms = [vm for vm in cluster.objects if vm["kind"] == "VirtualMachineInstance"][:1]
            dump = self.dump(cluster.objects, f"seed-{seed}.json")
            self.ask(dump, [vm["status"]["nodeName"] for vm in vms], [f"prod/{name_of(vm)}" for vm in vms])


def report(most_lines):
    """Calls whose changes differ only in numbers are printed once."""
    groups = collections.defaultdict(list)
    for call, lines in DIFFERENCES:
        if lines:
            shape = frozenset(line if line[1:].startswith("exit code") else re.sub(r"\d+", "", line) for line in lines)
            groups[shape].append((call, lines))
    for calls in sorted(groups.values(), key=len, reverse=True):
        call, lines = calls[0]
        print(f"{len(calls)} like {call}", *(f"    {line}" for line in lines[:most_lines]), sep="\n")
        if len(lines) > most_lines:
            print(f"    and {len(lines) - most_lines} more lines")
    print(f"{sum(map(len, groups.values()))} of {len(DIFFERENCES)} calls differ")
    return bool(groups)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old")
    parser.add_argument("new")
    parser.add_argument("cases", nargs="*", help="samples, random, or answer tests such as check_test (default: all)")
    parser.add_argument("--clusters", type=int, default=200, help="number of random clusters (default: 200)")
    parser.add_argument("--lines", type=int, default=8, help="lines shown for each difference (default: 8)")
    options = parser.parse_intermixed_args()
    os.environ |= {"SCOUTCTL_BEFORE": options.old, "SCOUTCTL": options.new}
    Inputs.clusters = options.clusters
    result = unittest.TestResult()
    for name in options.cases or ["samples", "random", *sorted(path.stem for path in HERE.glob("*_test.py"))]:
        (Inputs(name) if name in ("samples", "random") else unittest.defaultTestLoader.loadTestsFromName(name))(result)
    # A test that counts requests also sees those of the second program, and can fail for that reason alone.
    for test, trace in result.errors + result.failures:
        print(f"not compared to its end: {test.id()}: {trace.strip().splitlines()[-1][:100]}")
    return report(options.lines) or not DIFFERENCES or bool(result.errors)


if __name__ == "__main__":
    sys.exit(main())
