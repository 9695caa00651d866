# SPDX-License-Identifier: Apache-2.0
"""Counts the product's lines, without blank lines, comments and includes.

usage: size.py ROOT
"""

import re
import sys
from collections import Counter
from pathlib import Path

FOLDERS = ("agent", "aggregator", "cli", "lib", "libvirt_glue", "listener", "proto")
# Literals are matched too, because a comment cannot begin inside one.
LITERAL_OR_COMMENT = re.compile(
    r'''R"(?P<tag>\w*)\(.*?\)(?P=tag)"|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])'|'''
    r"(?P<comment>//[^\n]*|/\*.*?\*/|<!--.*?-->)", re.DOTALL)
INCLUDE = re.compile(r"\s*(#\s*include\b|import )")


def count_lines(text):
    code = LITERAL_OR_COMMENT.sub(lambda found: "\n" * found[0].count("\n") if found["comment"] else found[0], text)
    return sum(1 for line in code.splitlines() if line.strip() and not INCLUDE.match(line))


def is_product(file):
    """Any type of file counts, because the programs embed data such as the page."""
    is_hidden = file.name.startswith(".") or file.name.endswith("~")
    return file.is_file() and not is_hidden and file.name != "CMakeLists.txt" and file.suffix != ".md"


def count_by_folder(root):
    counts = Counter()
    for folder in FOLDERS:
        for file in filter(is_product, (root / folder).rglob("*")):
            counts[folder] += count_lines(file.read_text(errors="replace"))
    return counts


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    folders = count_by_folder(Path(sys.argv[1]))
    for name, lines in [*folders.items(), ("total", folders.total())]:
        print(f"{lines:7} {name}")
