# SPDX-License-Identifier: Apache-2.0
"""Tests of tools/lib/steps.sh."""

import subprocess
import tempfile
import unittest
from pathlib import Path

LIB = Path(__file__).resolve().parents[2] / "tools/lib"


class StepsTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def bash(self, script):
        script = f'set -euo pipefail; . "$0/common.sh"; . "$0/steps.sh"; {script}'
        return subprocess.run(["bash", "-c", script, LIB], cwd=self.folder, capture_output=True, text=True, check=False)

    def run_steps(self, steps, in_b):
        """Returns the steps that reached their end, and those that are left."""
        self.bash(f': >ended; step() {{ if [[ $1 == b ]]; then {in_b}; fi; echo "$1" >>ended; }}; '
                  f"run_steps left step {steps}")
        return (self.folder / "ended").read_text().split(), self.bash("unfinished_steps left a b c").stdout.split()

    def test_a_failure_ends_only_its_step(self):
        for failure in ("false", "die why", "false | cat"):
            with self.subTest(failure):
                self.assertEqual(self.run_steps("a b c", failure), (["a", "c"], ["b"]))

    def test_a_failed_step_stays_until_it_passes(self):
        self.run_steps("a b c", "false")
        self.assertEqual(self.run_steps("a", "true"), (["a"], ["b"]))
        self.assertEqual(self.run_steps("b", "true"), (["b"], []))

    def test_an_interruption_leaves_the_later_steps(self):
        self.assertEqual(self.run_steps("a b c", "exit 130"), (["a"], ["b", "c"]))


if __name__ == "__main__":
    unittest.main()
