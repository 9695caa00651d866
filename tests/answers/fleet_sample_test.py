# SPDX-License-Identifier: Apache-2.0
"""samples/fleet is current, and the guide explains every cause of a blocker."""

import gzip
import re
import unittest
from pathlib import Path

from fleet_sample import SAMPLE, fleet_text

ROOT = Path(__file__).resolve().parents[2]


class FleetSampleTest(unittest.TestCase):
    def test_the_sample_is_what_its_script_writes(self):
        self.assertTrue(gzip.decompress(SAMPLE.read_bytes()).decode() == fleet_text(), "run fleet_sample.py")

    def test_the_guide_names_every_cause(self):
        table = (ROOT / "lib/migration/remedy/drain_causes.cpp").read_text()
        causes = set(re.findall(r'\.key = "([\w-]+)"', table))
        self.assertIn("rwo-disk", causes)
        named = re.findall(r"(?:`|--cause )([\w-]+)", (ROOT / "docs/guide/blockers.md").read_text())
        self.assertEqual(causes - set(named), set())


if __name__ == "__main__":
    unittest.main()
