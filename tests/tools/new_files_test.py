# SPDX-License-Identifier: Apache-2.0
"""Tests of tools/lib/new_files.py, in a real repository."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from new_files import new_files


class NewFilesTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.git("init", "-q")
        self.write("old.py", "first version\n")
        self.write(".gitignore", "ignored.py\n")
        self.commit()
        self.git("tag", "base")

    def git(self, *arguments):
        settings = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgSign=false"]
        subprocess.run(["git", "-C", self.root, *settings, *arguments], check=True)

    def write(self, name, text):
        (self.root / name).write_text(text)

    def commit(self):
        self.git("add", "-A")
        self.git("commit", "-qm", "change")

    def test_committed_and_untracked_files_are_new(self):
        self.write("added one.py", "added\n")
        self.commit()
        self.write("untracked.py", "untracked\n")
        self.write("ignored.py", "ignored\n")
        self.assertEqual(new_files(self.root, "base"), ["added one.py", "untracked.py"])

    def test_a_moved_file_stays_old_after_edits(self):
        self.git("mv", "old.py", "moved.py")
        self.commit()
        self.write("moved.py", "entirely different\n")
        self.commit()
        self.git("mv", "moved.py", "moved_again.py")
        self.assertEqual(new_files(self.root, "base"), [])

    def test_a_new_file_stays_new_after_a_move(self):
        self.write("added.py", "added\n")
        self.commit()
        self.git("mv", "added.py", "moved.py")
        self.commit()
        self.assertEqual(new_files(self.root, "base"), ["moved.py"])

    def test_a_new_file_at_a_vacated_path_is_new(self):
        self.git("mv", "old.py", "moved.py")
        self.commit()
        self.write("old.py", "another file\n")
        self.assertEqual(new_files(self.root, "base"), ["old.py"])


if __name__ == "__main__":
    unittest.main()
