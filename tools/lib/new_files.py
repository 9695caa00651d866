# SPDX-License-Identifier: Apache-2.0
"""Prints the files of a work tree that did not exist at a commit, one per line. A moved file is not new.

usage: new_files.py ROOT COMMIT
"""

import subprocess
import sys
from pathlib import Path

# A move can change half the lines of a small file, because its includes move too.
CHANGES = ["--name-status", "--find-renames=30%", "-l0", "-z"]


def git(root: Path, *arguments: str) -> list[str]:
    output = subprocess.run(["git", "-C", root, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout
    return [word.strip("\n") for word in output.split("\0") if word.strip("\n")]


def new_files(root: Path, commit: str) -> list[str]:
    old = set(git(root, "ls-tree", "-r", "--name-only", "-z", commit))
    # Moves are followed commit by commit, so that later edits do not make a moved file look new.
    committed = git(root, "log", "--reverse", "--topo-order", "--format=", *CHANGES, f"{commit}..HEAD")
    words = iter(committed + git(root, "diff", *CHANGES, "HEAD"))
    for status in words:
        path = next(words)
        if status.startswith("R"):
            destination = next(words)
            if path in old:
                old.add(destination)
        if status[0] in "RD":
            old.discard(path)
    present = git(root, "ls-files", "--cached", "--others", "--exclude-standard", "-z")
    return sorted(path for path in set(present) - old if (root / path).is_file())


if __name__ == "__main__":
    for name in new_files(Path(sys.argv[1]), sys.argv[2]):
        print(name)
