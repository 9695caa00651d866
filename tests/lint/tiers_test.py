# SPDX-License-Identifier: Apache-2.0
"""Checks that each ctest entry has exactly one tier. No command would run an entry without one.

usage: tiers_test.py BUILD
"""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TIERS = {"quick", "ci", "full"}


def tiers_by_entry(declarations):
    # In the build folder itself, this ctest would overwrite the logs of the one that runs this test.
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "CTestTestfile.cmake").write_text(declarations)
        listing = subprocess.run(["ctest", "--show-only=json-v1"], cwd=folder, capture_output=True, check=True).stdout
    return {
        entry["name"]: TIERS.intersection(
            label for each in entry.get("properties", []) if each["name"] == "LABELS" for label in each["value"])
        for entry in json.loads(listing)["tests"]
    }


def misplaced(entries):
    return [name for name, tiers in entries.items() if len(tiers) != 1]


class TiersTest(unittest.TestCase):
    def test_each_entry_has_one_tier(self):
        entries = tiers_by_entry(f"subdirs([[{self.build}]])")
        self.assertEqual(entries["lint_tiers"], {"quick"})
        self.assertEqual(misplaced(entries), [])

    def test_no_tier_and_two_tiers_are_found(self):
        declarations = "add_test(bare true)\n" + "".join(
            f'add_test({name} true)\nset_tests_properties({name} PROPERTIES LABELS "{labels}")\n'
            for name, labels in {"none": "unit", "one": "ci;unit", "two": "quick;full"}.items())
        self.assertEqual(misplaced(tiers_by_entry(declarations)), ["bare", "none", "two"])


if __name__ == "__main__":
    TiersTest.build = Path(sys.argv.pop(1)).resolve()
    unittest.main()
