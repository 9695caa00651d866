#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Every flag, JSON key, CRD field and metric of every release still exists.

usage: interface_test.py BIN [unittest options]
environment: SCOUT_TEST_DATA; ../released/interface.py needs PyYAML
"""

import subprocess
import sys
import unittest
from pathlib import Path

from releases import INTERFACE, ROOT, release_folders


class InterfaceTest(unittest.TestCase):
    bin = Path()
    folders = ()

    def test_every_released_line_is_still_printed(self):
        done = subprocess.run(
            [sys.executable, "-B", self.folders[0].parent / "interface.py", ROOT, self.bin],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        current = set(done.stdout.splitlines())
        for folder in self.folders:
            with self.subTest(folder.name):
                released = (folder / INTERFACE).read_text().splitlines()
                self.assertTrue(released, f"{INTERFACE} is empty")
                if missing := [line for line in released if line not in current]:
                    self.fail("no longer in the interface:\n" + "\n".join(missing))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    InterfaceTest.bin = Path(sys.argv.pop(1))
    InterfaceTest.folders = release_folders("released")
    unittest.main(verbosity=2)
