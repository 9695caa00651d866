# SPDX-License-Identifier: Apache-2.0
"""Finds the stored files of each release.

There are two sets of release folders: `own` are the fixtures beside this file, and `released` are the files kept from
the published releases, in $SCOUT_TEST_DATA/../released.

SCOUT_COMPAT_RELEASES limits `own` to a comma-separated list of versions, in which `latest` stands for the newest.
"""

import os
import sys
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]

# The files that a release folder may hold. Add a pattern only together with the test that opens it.
INTERFACE = "interface.txt"  # interface_test.py
SNAPSHOT = "aggregator.snapshot"  # stored_files_test.py
FINGERPRINT = "fingerprint.json"  # stored_files_test.py, readers_test.cpp
HOST_ID = "host-id"  # stored_files_test.py
LAUNCHER_MARKS = "launcher-marks"  # readers_test.cpp
CPU_PROFILE = "cpuprofile*.json"  # stored_files_test.py, stored_objects_test.py
SCOUT_CONFIG = "scoutconfig*.json"  # stored_objects_test.py, readers_test.cpp
PREFLIGHT = "migrationpreflight*.json"  # stored_objects_test.py
TRUST = "trust*.json"  # stored_objects_test.py
WIRE_SCHEMA = "wire-schema.pb"  # wire_test.py, like the next three
WIRE_ACCEPTS = "wire-accepts.json"
WIRE_MIGRATED = "wire-migrated.jsonl"
WIRE_CANCELLED = "wire-cancelled.jsonl"
WIRE = (WIRE_SCHEMA, WIRE_ACCEPTS, WIRE_MIGRATED, WIRE_CANCELLED)
HANDOVER = "handover"  # readers_test.cpp
PRESTOP_HOOKS = "prestop-hooks.json"  # prestop_hook_test.py
DUMP = "dump.json"  # stored_dump_test.py, like the next two
DUMP_ANSWERS = "dump-answers.json"
CHECK_REPORT = "check-report.json"
DRAIN_STATE = "drain-*.json"  # stored_drains_test.py, readers_test.cpp
ROLES = "roles.json"  # stored_drains_test.py, stored_disk_moves_test.py
DISK_MOVE = "disk-move-*.json"  # stored_disk_moves_test.py, readers_test.cpp
ACCEPT = "accept.yaml"  # stored_dump_test.py, like the next one
ACCEPT_REPORT = "accept-report.json"
LISTENER_MESSAGES = "listener-messages.jsonl"  # wire_test.py
# The patterns by the first release that has them.
INTRODUCED = {
    (0, 6, 0): (SNAPSHOT, FINGERPRINT, HOST_ID, LAUNCHER_MARKS, CPU_PROFILE, SCOUT_CONFIG, PREFLIGHT, TRUST, *WIRE),
    (0, 7, 0): (HANDOVER, PRESTOP_HOOKS, DUMP, DUMP_ANSWERS),
    (0, 8, 0): (CHECK_REPORT, DRAIN_STATE, ROLES),
    (0, 9, 0): (DISK_MOVE, ACCEPT, ACCEPT_REPORT, LISTENER_MESSAGES),
}
STORED = tuple(pattern for patterns in INTRODUCED.values() for pattern in patterns)


def version(folder):
    return tuple(int(part) for part in folder.name.split("."))


def required(folder):
    """Returns the patterns that a release folder must match."""
    if folder.parent != HERE:
        return [INTERFACE]
    return [pattern for first, patterns in INTRODUCED.items() if first <= version(folder) for pattern in patterns]


def release_folders(which):
    """Returns the release folders of `own` or `released`. Without the data, it skips all tests."""
    if which == "own":
        parent = HERE
    elif which != "released":
        sys.exit(f"expected own or released, found {which}")
    elif data := os.environ.get("SCOUT_TEST_DATA"):
        parent = Path(data, "../released").resolve()
    else:
        unittest.skip("SCOUT_TEST_DATA is not set")(unittest.TestCase)
        return []
    # `inputs` holds the inputs of interface.py.
    folders = sorted(path for path in parent.glob("*") if path.is_dir() and path.name not in ("inputs", "__pycache__"))
    if not folders:
        sys.exit(f"expected release folders in {parent}, found none")
    return selected(folders) if which == "own" else folders


def selected(folders):
    if not (wanted := os.environ.get("SCOUT_COMPAT_RELEASES")):
        return folders
    known = {folder.name: folder for folder in folders} | {"latest": max(folders, key=version)}
    names = set(wanted.split(","))
    if not names <= known.keys():
        sys.exit(f"expected some of {','.join(known)} in SCOUT_COMPAT_RELEASES, found {wanted}")
    return sorted({known[name] for name in names}, key=version)


def files(folders, *patterns):
    return [file for folder in folders for pattern in patterns for file in sorted(folder.glob(pattern))]


def label(file):
    return f"{file.parent.name}/{file.name}"


def differences(stored, current, path=""):
    """Lists the values of `stored` that `current` lacks or changes. Additional keys in `current` are allowed."""
    if isinstance(stored, dict) and isinstance(current, dict):
        return [
            line
            for key, value in stored.items()
            for line in differences(value, current.get(key, "<absent>"), f"{path}.{key}")
        ]
    if isinstance(stored, list) and isinstance(current, list) and len(stored) == len(current):
        return [line for at, value in enumerate(stored) for line in differences(value, current[at], f"{path}[{at}]")]
    return [] if stored == current else [f"{path}: stored {stored!r}, found {current!r}"]


def assert_kept(stored, current):
    if lost := differences(stored, current):
        raise AssertionError("stored values were lost or changed:\n" + "\n".join(lost))
