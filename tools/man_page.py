#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the man page of a program from its --help. SOURCE_DATE_EPOCH sets the page's date."""

import argparse
import os
import re
import subprocess
import textwrap
import time
from pathlib import Path
from typing import NamedTuple

from flags_reference import Entry, flags_of, help_text, read_help

SUMMARIES = {
    "scoutctl": "explain where KubeVirt VMs can migrate and why they ended",
    "virt-scout-agent": "report what a host's hypervisor can run",
    "virt-scout-aggregator": "determine where VMs can migrate",
}


class Help(NamedTuple):
    """The parts of one --help text."""

    description: str
    usage: str
    sections: dict[str, list[Entry]]
    examples: str
    exit_codes: str


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, capture_output=True, check=True, encoding="utf-8").stdout


def parse_help(*command: str | Path) -> Help:
    text = help_text(*command)

    def block(heading: str) -> str:
        found = re.search(rf"^{heading}:\n((?:  .*\n)+)", text, re.MULTILINE)
        return textwrap.dedent(found[1]).rstrip() if found else ""

    description, _, rest = text.partition("Usage: ")
    usage = rest.partition("\n")[0]
    return Help(" ".join(description.split()), usage, read_help(*command), block("Examples"), block("Exit codes"))


def escape(text: str) -> str:
    """Keeps hyphens and quotes as ASCII, so that commands can be copied from the page."""
    glyphs = {"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga", '"': r"\(dq", "~": r"\(ti", "^": r"\(ha"}
    text = "".join(glyphs.get(char, char if char.isascii() else rf"\[u{ord(char):04X}]") for char in text)
    return re.sub(r"^\.", r"\\&.", text, flags=re.MULTILINE)


def entry_list(entries: list[Entry]) -> list[str]:
    return [f".TP\n\\fB{escape(name)}\\fR\n{escape(meaning)}" for name, meaning in entries]


def literal(text: str) -> list[str]:
    return [".PP", ".EX", escape(text), ".EE"] if text else []


def command_section(program: Path, command: Entry, global_flags: list[Entry]) -> list[str]:
    own = parse_help(program, command.name.split(",")[0])
    flags = [flag for flag in flags_of(own.sections) if flag not in global_flags]
    heading = [f'.SS "{escape(command.name)}"', f"\\fB{escape(own.usage)}\\fR", ".PP"]
    return [*heading, escape(own.description.removesuffix(".") + "."), *entry_list(flags), *literal(own.examples)]


def render(program: Path, section: int) -> str:
    top = parse_help(program)
    entries = flags_of(top.sections)
    flags = [entry for entry in entries if entry.name.startswith("-")]
    commands = [entry for entry in entries if entry not in flags]
    version = output_of(program, "--version").split()[1]
    date = time.strftime("%Y-%m-%d", time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time()))))

    lines = [f'.TH {escape(program.name.upper())} {section} {date} "virt-scout {version}"', ".nh", ".ad l"]
    lines += [".SH NAME", escape(f"{program.name} - {SUMMARIES[program.name]}")]
    lines += [".SH SYNOPSIS", escape(top.usage), ".SH DESCRIPTION", escape(top.description), ".SH OPTIONS"]
    for heading, listed in top.sections.items():
        if listed[0] not in commands:
            lines += [] if heading == "Options" else [f'.SS "{escape(heading)}"']
            lines += entry_list(listed)
    if commands:
        lines.append(".SH COMMANDS")
    for command in commands:
        lines += command_section(program, command, flags)
    for heading, text in (("EXAMPLES", top.examples), ("EXIT STATUS", top.exit_codes)):
        lines += [f'.SH "{heading}"', *literal(text)] if text else []
    others = (rf"\fB{escape(name)}\fR({section_of(name)})" for name in SUMMARIES if name != program.name)
    return "\n".join([*lines, '.SH "SEE ALSO"', ", ".join(others)]) + "\n"


def section_of(name: str) -> int:
    return 1 if name == "scoutctl" else 8


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help=f"the path of {', '.join(SUMMARIES)}")
    parser.add_argument("folder", type=Path, help="the man folder, which gets man1/ or man8/")
    arguments = parser.parse_args()
    name = arguments.program.name
    if name not in SUMMARIES:
        parser.error(f"the program must be one of {', '.join(SUMMARIES)}, found '{name}'")
    section = section_of(name)
    try:
        text = render(arguments.program.absolute(), section)
    except (OSError, subprocess.CalledProcessError) as error:
        parser.error(f"failed to read the program's help: {error}")
    page = arguments.folder / f"man{section}" / f"{name}.{section}"
    page.parent.mkdir(parents=True, exist_ok=True)
    page.write_text(text, encoding="ascii")


if __name__ == "__main__":
    main()
