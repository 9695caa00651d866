# SPDX-License-Identifier: Apache-2.0
"""The manual's examples are real, its links resolve, and its flag reference is current."""

import os
import re
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

from harness import AnswerTest

ROOT = Path(__file__).resolve().parents[2]
README = ROOT / "README.md"
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md"), *ROOT.glob("tests/**/README.md")])
FENCE = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
EXAMPLE = re.compile(r"\$ scoutctl ([^\n]*)\n(.*?)(?:\$ echo \$\?\n(\d)\n)?", re.DOTALL)


def blocks(page, language):
    return [body for name, body in FENCE.findall(page.read_text()) if name == language]


def output_pattern(shown):
    """An ellipsis stands for part of a line. Alone on a line, it stands for any number of lines."""
    return "".join(
        r"(?:.*\n)*" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + r"\n"
        for line in shown.splitlines()
    )


def prose(page):
    return FENCE.sub("", page.read_text())


def anchors(page):
    headings = re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


class Manual(AnswerTest):
    def setUp(self):
        super().setUp()
        for name in ("samples", "tests"):
            (self.folder / name).symlink_to(ROOT / name)

    def test_console_examples_show_real_output(self):
        self.assertTrue(blocks(README, "console"))
        for page in PAGES:
            for block in blocks(page, "console"):
                with self.subTest(page=page.name, command=block.splitlines()[0]):
                    example = EXAMPLE.fullmatch(block)
                    self.assertTrue(example, "expected one scoutctl command and its output")
                    command, shown, exit_code = example.groups()
                    output = self.scoutctl(*shlex.split(command), exit_code=int(exit_code or 0)).stdout
                    self.assertTrue(re.fullmatch(output_pattern(shown), output), f"the real output is:\n{output}")

    def test_readme_cluster_commands_work_on_the_sample_dump(self):
        commands = re.findall(r"^scoutctl (.*)", "".join(blocks(README, "sh")), re.MULTILINE)
        self.assertTrue(commands)
        for command in commands:
            with self.subTest(command=command):
                words = shlex.split(command, comments=True)
                if words[0] == "ui":
                    continue  # It runs until it is stopped. page_test.py covers it.
                if words in (["check"], ["drain-plan", "--all"]):
                    self.assertIn("orders-db", self.scoutctl(*words, "--from", "samples/upgrade", exit_code=1).stdout)
                    continue
                # A dump can be neither changed nor watched. drain_test.py covers both.
                words = [word for word in words if word != "--watch"] + ["--dry-run"] * (words[0] == "drain")
                # The sample has a VM with a host device. It lacks migrations, and virt-scout's own kinds.
                exit_code = {"drain": 1, "migrations": 3, "doctor": 3}.get(words[0], 0)
                self.assertTrue(self.scoutctl(*words, "--from", "samples/cluster", exit_code=exit_code).stdout)

    def test_links_resolve(self):
        for page in PAGES:
            for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", re.sub(r"`[^`\n]*`", "", prose(page))):
                with self.subTest(page=str(page.relative_to(ROOT)), link=link):
                    path, _, anchor = link.partition("#")
                    target = page.parent / path if path else page
                    self.assertTrue(target.exists())
                    if anchor:
                        self.assertIn(anchor, anchors(target))

    def test_flag_reference_is_current(self):
        programs = Path(os.environ["SCOUTCTL"]).parent
        command = [sys.executable, "-B", ROOT / "tools/flags_reference.py", "--check", programs]
        run = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)


if __name__ == "__main__":
    unittest.main()
