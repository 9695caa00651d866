#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the end of docs/reference/configuration.md from the --help of the two daemons."""

import argparse
import difflib
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

PAGE = Path(__file__).resolve().parents[1] / "docs" / "reference" / "configuration.md"
MARKER = "<!-- tools/flags_reference.py generates the rest of this page. -->"
# Limits and links that a daemon's help has no space for, by the heading of their table.
NOTES = {
    "Both daemons": {
        "state-dir": "The path must be absolute.",
    },
    "Agent": {
        "libvirt-uri": "Examples are `qemu:///embed?root=DIR` and `qemu:///system`.",
        "guests-uri": "The embedded driver has no guests.",
        "pods-dir": "It is usually `/var/lib/kubelet/pods`, and it replaces `guests-uri`.",
        "hook-socket": "Without it, the agent holds no stop, not even with the preStop hook.",
        "migration-bandwidth": "Err on the high side: the agent does not try a migration that seems too slow.",
        "kubelet-root": "It is usually `/var/lib/kubelet`.",
        "kubelet-config": "There is no default if `kubelet-root` equals `pods-dir`, as in the DaemonSet.",
        "kubelet-address": "The default port is 10250.",
        "kubelet-version": "The version, such as `1.37`, decides how huge pages count.",
        "token-file": "It is read again for each stream.",
        "confine": "See [the security model](security.md#the-agent).",
    },
    "Aggregator": {
        "standalone": "Either this key or `cluster` must be true.",
        "kubeconfig": "A kubeconfig that skips certificate verification is rejected.",
        "listen-grpc": "`0.0.0.0` is IPv4 only. `[::]` accepts IPv4 and IPv6, and also works without IPv6.",
        "listen-https": "It also serves [the query API](query-api.md).",
        "documents": "Other files in a directory are skipped unless they end in `.xml`.",
        "cpu-map": "See [Getting a cpu_map](cpu.md#getting-a-cpu_map).",
        "machine-type": "In a cluster, empty means the cluster's default.",
        "stale-after": "The minimum is `25s`.",
    },
}


class Entry(NamedTuple):
    """A flag, an argument or a command."""

    name: str
    meaning: str


def help_text(*command: str | Path) -> str:
    """Returns the command's help. That of scoutctl itself has an entry for every command."""
    words = ["help", "--all"] if Path(command[-1]).name == "scoutctl" else ["--help"]
    return subprocess.run([*command, *words], capture_output=True, check=True, encoding="utf-8").stdout


def read_help(*command: str | Path) -> dict[str, list[Entry]]:
    """Returns the entries under each heading of the command's help."""
    text = help_text(*command)
    sections = {}
    for heading, body in re.findall(r"^(\S.*):\n((?:  .*\n)+)", text, re.MULTILINE):
        if heading not in ("Examples", "Exit codes"):
            sections[heading] = [parse_entry(entry) for entry in re.split(r"\n(?=  \S)", body)]
    return sections


def parse_entry(text: str) -> Entry:
    # The description starts after a gap, on the next line, or at column 30 if the name fills its column.
    parts = re.split(r"\s{2,}", text.strip(), maxsplit=1)
    name, meaning = parts if len(parts) == 2 else (text[:30], text[30:])
    name = re.sub(r" (Excludes|Needs):.*| REQUIRED", "", name.strip())
    name = re.sub(r"^(\w+) \1(?= |$)", r"\1", name)  # an argument that is named after its type
    name = re.sub(r" \[(.+)\]$", r"=\1", name)  # a default, as CLI11 2.2 and later print it
    # This default is the host's name.
    name = re.sub(r"^(--node-name \w+)=.*", r"\1=HOSTNAME", name)
    return Entry(name.replace(",-", ", -"), " ".join(meaning.split()))


def flags_of(sections: dict[str, list[Entry]]) -> list[Entry]:
    return [entry for entries in sections.values() for entry in entries if entry.name != "-h, --help"]


def table(header: list[str], rows: list[list[str]]) -> str:
    def row(cells: list[str]) -> str:
        return "| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |"

    return "\n".join([row(header), "|---" * len(header) + "|", *map(row, rows)])


def escape(text: str) -> str:
    return re.sub(r"([*<])", r"\\\1", text)


def short_name(flag: Entry) -> str:
    """Returns a flag's long name or an argument's name, without the type of its value."""
    long_name = re.search(r"--[\w-]+", flag.name)
    return long_name[0] if long_name else flag.name.split()[0]


def settings_of(program: Path) -> list[Entry]:
    """Returns the flags that are also keys of the daemon's configuration file."""
    return flags_of({heading: entries for heading, entries in read_help(program).items() if heading != "Options"})


def settings_table(settings: list[Entry], notes: dict[str, str]) -> str:
    by_key = {short_name(setting).removeprefix("--"): setting for setting in settings}
    if unknown := notes.keys() - by_key.keys():
        raise ValueError(f"NOTES has keys that the help does not list: {', '.join(sorted(unknown))}")
    rows = []
    for key, (name, meaning) in by_key.items():
        default = name.partition("=")[2] if " " in name else "false"
        text = f"{escape(meaning[0].upper() + meaning[1:])}. {notes.get(key, '')}".strip()
        rows.append([f"`{key}`", f"`{default}`" if default else "None", text])
    return table(["Key", "Default", "Meaning"], rows)


def daemon_blocks(folder: Path) -> list[str]:
    agent, aggregator = (settings_of(folder / f"virt-scout-{name}") for name in ("agent", "aggregator"))
    groups = {
        "Both daemons": [setting for setting in agent if setting in aggregator],
        "Agent": [setting for setting in agent if setting not in aggregator],
        "Aggregator": [setting for setting in aggregator if setting not in agent],
    }
    return [f"### {heading}\n\n{settings_table(settings, NOTES[heading])}" for heading, settings in groups.items()]


def render(page: Path, blocks: list[str]) -> str:
    """Returns the page with the blocks in place of the text after its marker."""
    start, marker, _ = page.read_text(encoding="utf-8").partition(MARKER)
    if not marker:
        raise ValueError(f"{page} lacks the line {MARKER}")
    return "\n\n".join([start + marker, *blocks]) + "\n"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="the folder of the programs, such as build/dev/bin")
    parser.add_argument("--check", action="store_true", help="write nothing; exit with 1 if the page is out of date")
    arguments = parser.parse_args()
    try:
        text = render(PAGE, daemon_blocks(arguments.folder.resolve()))
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        parser.error(f"failed to generate the page: {error}")
    if not arguments.check:
        PAGE.write_text(text, encoding="utf-8")
    elif (current := PAGE.read_text(encoding="utf-8")) != text:
        print(*difflib.unified_diff(current.splitlines(), text.splitlines(), lineterm=""), sep="\n")
        print(f"docs/reference/{PAGE.name} is out of date; run tools/flags_reference.py {arguments.folder}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
