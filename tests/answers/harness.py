# SPDX-License-Identifier: Apache-2.0
"""Runs scoutctl on dumps. The environment variable SCOUTCTL names the program.

If SCOUTCTL_BEFORE names another build, each call runs both, and DIFFERENCES collects the results. See compare.py.
"""

import difflib
import functools
import json
import os
import re
import subprocess
import tempfile
import unittest
from datetime import UTC, datetime
from pathlib import Path

import yaml

DATA = Path(__file__).resolve().parent / "data"
DIFFERENCES = []  # (test and arguments, changed lines) of each compared call


def load(name):
    """The objects of a YAML or JSON file under data/, with lists taken apart."""
    text = (DATA / name).read_text()
    # An API server's timestamps are strings.
    loader = type("Loader", (yaml.CSafeLoader,), {})
    loader.add_constructor("tag:yaml.org,2002:timestamp", yaml.CSafeLoader.construct_yaml_str)
    documents = [document for document in yaml.load_all(text, loader) if document]
    return [item for document in documents for item in document.get("items", [document])]


def find(objects, kind, name=None):
    """The one object of this kind, or of this kind and name."""
    (found,) = [o for o in objects if o["kind"] == kind and name in (None, o["metadata"]["name"])]
    return found


def without(objects, kind):
    return [o for o in objects if o["kind"] != kind]


class AnswerTest(unittest.TestCase):
    """Each test has a temporary folder, and no kubeconfig or settings file."""

    maxDiff = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def dump(self, objects, name="dump.json"):
        """Writes the objects as a List and returns the file's path."""
        path = self.folder / name
        path.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
        return path

    def scoutctl(self, *arguments, stdin="", exit_code=None):
        """Runs the program. If exit_code is given, the program must end with it."""
        environment = {key: value for key, value in os.environ.items() if key.endswith("SAN_OPTIONS")}
        environment |= {"HOME": str(self.folder), "PATH": os.environ["PATH"]}
        command = [os.path.abspath(os.environ["SCOUTCTL"]), *map(str, arguments)]
        feed = stdin.encode() if isinstance(stdin, str) else stdin
        call = functools.partial(
            subprocess.run, command, input=feed, capture_output=True, cwd=self.folder, env=environment, check=False
        )
        run = call()
        if (before := os.environ.get("SCOUTCTL_BEFORE")) and self.can_repeat(command):
            old = functools.partial(call, executable=os.path.abspath(before), timeout=120)
            # An age can change between two runs, so a difference must show twice.
            changes = self.changes(old(), run) and self.changes(old(), call())
            DIFFERENCES.append((f"{self.id()}: {' '.join(command[1:])}".replace(str(self.folder), "."), changes))
        run.stdout, run.stderr = run.stdout.decode(), run.stderr.decode()
        self.assertIn(run.returncode, range(4) if exit_code is None else [exit_code], run.stdout + run.stderr)
        return run

    def can_repeat(self, command):
        """A FIFO can be read only once, and a test's own copy of the program has no counterpart."""
        fifos = {path.name for path in self.folder.iterdir() if path.is_fifo()}
        return Path(command[0]).parent != self.folder and fifos.isdisjoint(map(os.path.basename, command))

    def changes(self, *runs):
        """The lines that differ between two runs, without the temporary folder and the present time."""
        present = rf"{datetime.now(UTC):%Y-%m-%d}[T ]\d\d:\d\d(:[\d.]+)?"
        texts = (f"exit code {run.returncode}\n{run.stdout.decode()}".replace(str(self.folder), ".") for run in runs)
        old, new = (re.sub(present, "NOW", text).split("\n") for text in texts)
        return [line for line in list(difflib.unified_diff(old, new, n=0))[2:] if not line.startswith("@@")]

    def answer(self, *arguments, **options):
        """Runs the program with -o json and returns the parsed answer."""
        return json.loads(self.scoutctl(*arguments, "-o", "json", **options).stdout)
