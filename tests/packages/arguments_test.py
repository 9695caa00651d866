#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""tools/package refuses bad arguments before it installs or builds anything."""

import tempfile
import unittest
from pathlib import Path

from support import PROGRAMS, ROOT, attempt, run, write

PACKAGE = ROOT / "tools/package"


class ArgumentsTest(unittest.TestCase):
    def assert_refused(self, message, *words):
        done = attempt(PACKAGE, *words)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn(message, done.stderr)

    def test_help_is_complete(self):
        self.assertRegex(run(PACKAGE, "--help"), r"(?s)^Builds the packages.*--bin DIR.*SOURCE_DATE_EPOCH.*\)\n$")

    def test_unknown_words(self):
        self.assert_refused("unknown part 'rpm'; the parts are: cli deb images chart", "cli", "rpm")
        self.assert_refused("unknown option '--fast'", "--fast")

    def test_bad_values(self):
        self.assert_refused("--bin needs a value", "--bin")
        self.assert_refused("--out needs a value", "--out=")
        self.assert_refused("--url-base must be an http or https URL, found 'downloads'", "--url-base", "downloads")
        self.assert_refused("--maintainer must be 'NAME <ADDRESS>', found 'ops'", "--maintainer=ops")
        self.assert_refused("has no program scoutctl", "--bin", ROOT / "docs")
        self.assert_refused("--homepage must be an http or https URL, found 'home'", "--homepage=home")

    def test_programs_for_arm64(self):
        with tempfile.TemporaryDirectory() as folder:
            for program in (*PROGRAMS, "virt-scout-listener"):
                write(Path(folder) / program, "", 0o755)
            self.assert_refused("--bin-arm64 needs --bin", "--bin-arm64", folder)
            self.assert_refused("exclude each other", "--bin", folder, "--bin-arm64", folder, "--no-arm64")
            self.assert_refused(f"--bin-arm64: '{ROOT}' has no program scoutctl", "--bin", folder, f"--bin-arm64={ROOT}")

    def test_does_not_write_into_a_folder_with_files(self):
        with tempfile.TemporaryDirectory() as folder:
            write(Path(folder) / ".notes", "mine")
            self.assert_refused("--out must be an empty or new folder", "--out", folder)


if __name__ == "__main__":
    unittest.main(verbosity=2)
