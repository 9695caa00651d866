# SPDX-License-Identifier: Apache-2.0
"""Checks which folders include which. docs/design/architecture.md explains the rules."""

import re
from collections import defaultdict
from graphlib import CycleError, TopologicalSorter
from itertools import pairwise
from posixpath import dirname

COMMON = {"base", "migration"}
LIBRARIES = {
    "base": set(),
    "migration": {"base"},
    "kube": {"base"},
    "probe": {"base"},
    "daemon": {"base", "wire"},
    "documents": COMMON,
    "pressure": COMMON,
    "cluster": COMMON | {"kube"},
    "fleet": COMMON | {"cluster"},
    "doctor": COMMON | {"cluster", "fleet", "kube"},
    "rehearsal": COMMON | {"cluster", "kube"},
    "drain": COMMON | {"assess", "cluster", "kube", "rehearsal"},
    "preflight": COMMON | {"cluster", "kube", "probe"},
    "collect": COMMON | {"cluster", "fleet", "kube", "preflight"},
    "assess": COMMON | {"cluster", "kube"},
    "check": COMMON | {"assess", "cluster", "fleet", "kube", "rehearsal"},
    "libvirt_glue": COMMON | {"documents"},
    "wire": COMMON | {"proto", "documents", "fleet", "cluster"},
    "launcher": COMMON | {"libvirt_glue", "documents", "kube/json", "wire", "proto"},
}
ANY_LIBRARY = {*LIBRARIES, "proto"}
MAY_INCLUDE = {
    **LIBRARIES,
    "agent": ANY_LIBRARY,
    "listener": COMMON | {"libvirt_glue"},
    "aggregator": ANY_LIBRARY - {"libvirt_glue"},
    "cli": ANY_LIBRARY - {"libvirt_glue"},
}
NOT_PRODUCT = ("tests", "bench", "cmake")
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*(?:"([^"]+)"|<([^>]+)>)', re.MULTILINE)


def top(path):
    return path.partition("/")[0]


def project_includes(text):
    """Yields (line number, header) for each include of a header of this project."""
    for match in INCLUDE.finditer(text):
        header = match[1] or match[2]
        if header.endswith(".pb.h"):
            header = f"proto/{header}"
        if match[1] or top(header) in {*MAY_INCLUDE, *NOT_PRODUCT, "proto"}:
            yield text.count("\n", 0, match.start()) + 1, header


def check_layers(files):
    """Takes (path, text) pairs and returns the findings."""
    findings = []
    edges = defaultdict(dict)  # folder -> included folder -> where it is first included
    for path, text in files:
        if not path.endswith((".h", ".cpp")) or top(path) in NOT_PRODUCT:
            continue
        name = path.removeprefix("lib/")
        layer = top(name)
        if layer not in MAY_INCLUDE:
            findings.append(f"{path}:1: dependency: add '{layer}' to the table in tests/lint/layers.py")
            continue
        allowed = tuple(f"{folder}/" for folder in (layer, *MAY_INCLUDE[layer]))
        for line, header in project_includes(text):
            if ".." in header.split("/") or not header.startswith(allowed):
                findings.append(f"{path}:{line}: dependency: {layer}/ may not include {header}")
            elif dirname(header) != dirname(name):
                edges[dirname(name)].setdefault(dirname(header), f"{path}:{line}")
    return findings + find_cycle(edges)


def find_cycle(edges):
    try:
        TopologicalSorter(edges).prepare()
    except CycleError as error:
        cycle = error.args[1][::-1]
        steps = [f"{edges[folder][included]} includes {included}/" for folder, included in pairwise(cycle)]
        return [f"{edges[cycle[0]][cycle[1]]}: cycle: {'; '.join(steps)}"]
    return []
