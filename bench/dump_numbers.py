# SPDX-License-Identifier: Apache-2.0
"""The cost of an answer from a large dump, as rows of the table of tools/bench.

usage: dump_numbers.py BIN SAMPLES

The dump has 200 nodes and 4,000 copies of the VMI and the launcher pod in dump_objects.json, which
were captured from KubeVirt 1.9. growth_dump.py describes the dumps of the growth rows.
Times are CPU seconds of whole processes, the best of several runs.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tools/lib"))

from growth_dump import write_growth_dump
from process_numbers import row

NODES = 200
VMS_PER_NODE = 20
RUNS = 7
PEAK_MIB = 165
GROWTH_NODES = (20, 200, 2000)
GROWTH_LIMITS = (15, 20)
CHECK_SECONDS, CHECK_MIB = 60, 1024
CHECK_TIMES_WHY = 4


def yaml_scalar(value: object) -> str:
    words = ("true", "false", "null", "y", "n", "yes", "no", "on", "off")
    if isinstance(value, str) and re.fullmatch(r"(@|--|[A-Za-z/]|\d+[mMG])[\w./@-]*", value):
        return json.dumps(value) if value.lower() in words else value
    return json.dumps(value)


def yaml_lines(value: Any) -> Iterator[str]:
    """In kubectl's style: sorted keys, and lists that are not indented."""
    if not value or not isinstance(value, dict | list):
        yield yaml_scalar(value)
    elif isinstance(value, list):
        for entry in value:
            yield from (("  " if number else "- ") + line for number, line in enumerate(yaml_lines(entry)))
    else:
        for key, member in sorted(value.items()):
            if member and isinstance(member, dict | list):
                yield f"{key}:"
                yield from (("  " if isinstance(member, dict) else "") + line for line in yaml_lines(member))
            else:
                yield f"{key}: {yaml_scalar(member)}"


@dataclass(frozen=True)
class Form:
    """How a List is written."""

    item: Callable[[Any], str]
    head: str
    separator: str
    tail: str


YAML = Form(lambda item: "\n".join(yaml_lines([item])), "apiVersion: v1\nitems:\n", "\n", "\nkind: List\n")
JSON = Form(lambda item: re.sub(r"(?m)^", " " * 8, json.dumps(item, indent=4)),
            '{\n    "apiVersion": "v1",\n    "items": [\n', ",\n", '\n    ],\n    "kind": "List"\n}\n')
COMPACT = Form(lambda item: json.dumps(item, separators=(",", ":")),
               '{"apiVersion":"v1","items":[', ",", '],"kind":"List"}\n')


def node_template(scoutctl: Path, host: Path) -> dict[str, Any]:
    printed = subprocess.run([scoutctl, "labels", host], capture_output=True, text=True, check=True).stdout
    labels = dict(re.findall(r"(?m)^([^#\s]+)=(\S*)$", printed))
    labels |= {"kubernetes.io/arch": "amd64", "kubernetes.io/hostname": "@NODE@", "kubevirt.io/schedulable": "true"}
    labels |= {f"machine-type.node.kubevirt.io/{machine}": "true" for machine in ("q35", "pc-q35-7.2")}
    room = {"cpu": "64", "memory": "256Gi", "pods": "110", "ephemeral-storage": "500Gi"}
    room |= {f"devices.kubevirt.io/{device}": "1k" for device in ("kvm", "tun", "vhost-net")}
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "@NODE@", "uid": "@NODE@", "labels": labels},
            "status": {"allocatable": room, "capacity": room, "conditions": [{"type": "Ready", "status": "True"}]}}


def write_dump(file: Path, form: Form, hosts: list[dict[str, Any]], nodes: int) -> Path:
    kubevirt = {"apiVersion": "kubevirt.io/v1", "kind": "KubeVirt",
                "metadata": {"name": "kubevirt", "namespace": "kubevirt"},
                "status": {"phase": "Deployed", "observedKubeVirtVersion": "v1.9.0"}}
    node_texts = [form.item(host) for host in hosts]
    vm_text = form.separator.join(map(form.item, json.loads(Path(__file__).with_name("dump_objects.json").read_text())))
    with file.open("w") as out:
        out.write(form.head + form.item(kubevirt))
        for node in range(nodes):
            out.write(form.separator + node_texts[node % len(hosts)].replace("@NODE@", f"node-{node}"))
        for vm in range(nodes * VMS_PER_NODE):
            text = vm_text.replace("@VM@", f"vm-{vm}").replace("@NODE@", f"node-{vm % nodes}")
            for mark in ("@VMI_UID@", "@POD_UID@"):
                text = text.replace(mark, str(uuid.uuid5(uuid.NAMESPACE_OID, f"{mark}{vm}")))
            out.write(form.separator + text)
        out.write(form.tail)
    return file


def run_once(command: list[str | Path]) -> tuple[float, float]:
    """CPU seconds and peak MiB."""
    with tempfile.TemporaryFile("w+") as errors:
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=errors)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        errors.seek(0)
        printed = errors.read()
    if process.returncode not in (0, 3) or "left out" in printed:
        sys.exit(f"{command[0]} ended with {process.returncode}: {printed}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def measure(*commands: list[str | Path], repeats: int = RUNS) -> list[tuple[float, float]]:
    """The best run of each command. They take turns, so that a busy moment affects all alike."""
    rounds = [[run_once(command) for command in commands] for _ in range(repeats)]
    return [min(runs) for runs in zip(*rounds, strict=True)]


def reading_rows(binaries: Path, dump: Path, name: str, peer: str, limit: float) -> None:
    (seconds, peak), (peer_seconds, _) = measure([binaries / "scoutctl", "where", "shop/vm-0", "--from", dump],
                                                 [binaries / "dump_peer", peer, dump])
    size = dump.stat().st_size / 2**20
    what = f"{dump.stat().st_size / 1e6:.0f} MB of {name}"
    row(f"where one VM can go, from {what}", f"{seconds:.2f} s", f"{peer}: {peer_seconds:.2f} s",
        f"{seconds / peer_seconds:.2f} x", f"<= {limit} x", seconds <= limit * peer_seconds)
    row(f"peak memory, {what}", f"{peak:.0f} MiB", f"the file: {size:.0f} MiB",
        f"{peak / size:.1f} x", f"<= {PEAK_MIB} MiB", peak <= PEAK_MIB)


def growth_rows(words: str, seconds: list[float]) -> None:
    for nodes, before, after, limit in zip(GROWTH_NODES[1:], seconds, seconds[1:], GROWTH_LIMITS, strict=False):
        row(f"{words}, {nodes} nodes", f"{after:.2f} s", f"{nodes // 10} nodes: {before:.2f} s",
            f"{after / before:.1f} x", f"<= {limit} x", after <= limit * before)


def check_rows(checks: list[tuple[float, float]], whys: list[tuple[float, float]]) -> None:
    """The peer is `why` for one VM, which does little but read the dump."""
    for nodes, (check, _), (why, _) in zip(GROWTH_NODES[1:], checks[1:], whys[1:], strict=True):
        row(f"check against why, {nodes} nodes", f"{check:.2f} s", f"why: {why:.2f} s",
            f"{check / why:.1f} x", f"<= {CHECK_TIMES_WHY} x", check <= CHECK_TIMES_WHY * why)
    seconds, peak = checks[-1]
    row(f"check, {GROWTH_NODES[-1]} nodes: time and peak memory", f"{seconds:.0f} s, {peak:.0f} MiB", "", "",
        f"<= {CHECK_SECONDS} s, {CHECK_MIB} MiB", seconds <= CHECK_SECONDS and peak <= CHECK_MIB)


def cluster_rows(scoutctl: Path, folder: Path, hosts: list[dict[str, Any]]) -> None:
    why = "why tenant-0/tenant-0-vm-0"
    growing = ("where --all", "drain-plan --all", "drain-plan --fail any", "check")
    results: dict[str, list[tuple[float, float]]] = {words: [] for words in (*growing, why)}
    for nodes in GROWTH_NODES:
        dump = write_growth_dump(folder / f"growth-{nodes}", hosts, nodes)
        commands: list[list[str | Path]] = [[scoutctl, *words.split(), "--from", dump] for words in results]
        # One run is enough for the largest dump, which takes long.
        best = measure(*commands, repeats=1 if nodes == GROWTH_NODES[-1] else RUNS)
        for words, result in zip(results, best, strict=True):
            results[words].append(result)
    for words in growing:
        growth_rows(words, [seconds for seconds, _ in results[words]])
    check_rows(results["check"], results[why])


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    binaries, samples = Path(sys.argv[1]), Path(sys.argv[2])
    hosts = [node_template(binaries / "scoutctl", host) for host in sorted(samples.glob("*.xml"))]
    with tempfile.TemporaryDirectory(prefix="virt-scout-dumps.") as name:
        folder = Path(name)
        reading_rows(binaries, write_dump(folder / "a.yaml", YAML, hosts, NODES), "YAML", "libyaml-scan", 1.5)
        reading_rows(binaries, write_dump(folder / "a.json", JSON, hosts, NODES), "JSON", "simdjson-parse", 3)
        compact = write_dump(folder / "b.json", COMPACT, hosts, NODES)
        reading_rows(binaries, compact, "compact JSON", "simdjson-parse", 3)
        cluster_rows(binaries / "scoutctl", folder, [node_template(binaries / "scoutctl", samples / host)
                                                     for host in ("intel-skylake.xml", "intel-icelake.xml")])


if __name__ == "__main__":
    main()
