# SPDX-License-Identifier: Apache-2.0
"""Compiles the translation units of changed files without generating code.

usage: check_syntax.py BUILD JOBS FILE…

BUILD is a configured unity build. A header selects the units of its folder. Exits with 1 if a unit fails.
"""

import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

# About a minute.
UNITS_PER_JOB = 4


def count_changes(unit: Path, changed: list[Path]) -> int:
    sources = {Path(name) for name in re.findall(r'#include "(.+)"', unit.read_text())}
    folders = {source.parent for source in sources}
    return sum(file.parent in folders if file.suffix == ".h" else file in sources for file in changed)


def compiles(entry: dict[str, str]) -> bool:
    command = f"{entry['command']} -fsyntax-only"
    return subprocess.run(command, shell=True, cwd=entry["directory"], check=False).returncode == 0


def main(build: Path, jobs: int, changed: list[Path]) -> int:
    entries = [each for each in json.loads((build / "compile_commands.json").read_text()) if "/unity/" in each["file"]]
    changes = {each["file"]: count_changes(Path(each["file"]), changed) for each in entries}
    affected = sorted((each for each in entries if changes[each["file"]]), key=lambda each: -changes[each["file"]])
    chosen = affected[:UNITS_PER_JOB * jobs]
    if len(chosen) < len(affected):
        print(f"    checking {len(chosen)} of {len(affected)} changed units; 'tools/full gcc' builds all", flush=True)
    with ThreadPoolExecutor(jobs) as pool:
        results = list(pool.map(compiles, chosen))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), int(sys.argv[2]), [Path(name) for name in sys.argv[3:]]))
