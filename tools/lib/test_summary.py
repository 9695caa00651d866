# SPDX-License-Identifier: Apache-2.0
"""Prints the totals of ctest's JUnit reports, and why tests were skipped.

usage: test_summary.py [--slowest] REPORT…

Exits with 1 if a test failed or no test was selected. If SCOUT_TEST_DATA is set, a test that was
skipped for lack of data or of the control plane counts as failed. If CI is set, so does one that
was skipped for lack of a program or of two hosts.

With --slowest, it prints only the 20 slowest suites that took a second or more, and exits with 0.
"""

import os
import re
import sys
from collections import Counter
from dataclasses import dataclass, field
from xml.etree import ElementTree

# How GoogleTest, Python's unittest and our scripts report a skip.
SKIP = re.compile(
    r": Skipped\n(.+)|\.\.\. skipped ['\"](.+)['\"]$|^(no (?:bed|cluster|data|kubectl|lab|launchers): .+|nothing to check: .+)",
    re.MULTILINE,
)
TESTS_RUN = re.compile(r"^(?:\[=+\] (?=\d+ tests? from \d+ test suites? ran)|Ran )(\d+) tests? ", re.MULTILINE)
PYTHON_SKIPS = re.compile(r"^OK \(skipped=(\d+)", re.MULTILINE)
GO_TEST_PASSED = re.compile(r"^--- PASS: ", re.MULTILINE)
NO_DATA = "SCOUT_TEST_DATA names no folder of real documents"
MISSING_DATA = re.compile(r"SCOUT_TEST_DATA|^no data: ")
MISSING_PROGRAM = re.compile(r"^no (bed|browser|cluster|evaluator|helm|kubectl|launchers|prometheus): ")


@dataclass
class Summary:
    passed: int = 0
    failed: list[str] = field(default_factory=list)
    skipped: Counter[str] = field(default_factory=Counter)

    def add(self, case: ElementTree.Element) -> None:
        """Counts the tests of one ctest entry. An entry that failed counts as one failure."""
        name = case.get("name", "")
        output = case.findtext("system-out") or ""
        reasons = ["".join(groups) for groups in SKIP.findall(output)]
        reasons = [NO_DATA if MISSING_DATA.search(reason) else reason for reason in reasons]
        reasons += ["no reason given"] * (sum(map(int, PYTHON_SKIPS.findall(output))) - len(reasons))
        missing = [reason for reason in reasons if not may_skip(reason)]
        skip = case.find("skipped")
        if missing:
            self.failed.append(f"{name} (may not be skipped here: {missing[0]})")
        elif case.get("status") == "run" and tests_run(output) == 0:
            self.failed.append(f"{name} (its filter selects no test)")
        elif case.get("status") == "run":
            self.passed += max(0, tests_run(output) - len(reasons))
            self.skipped.update(reasons)
        elif skip is not None and skip.get("message", "").startswith("SKIP_") and not has_failure(output):
            self.skipped.update(reasons or ["no reason given"])
        else:
            self.failed.append(name)

    def lines(self) -> list[str]:
        return [
            *(f"skipped {count}: {reason}" for reason, count in self.skipped.most_common()),
            *(f"failed: {name}" for name in self.failed),
            f"{self.passed} passed, {len(self.failed)} failed, {self.skipped.total()} skipped",
        ]


def may_skip(reason: str) -> bool:
    if reason.startswith("no lab: "):
        return not os.environ.get("CI")
    if MISSING_PROGRAM.search(reason):
        return not (os.environ.get("CI") or os.environ.get("SCOUT_TEST_DATA"))
    return not (os.environ.get("SCOUT_TEST_DATA") and MISSING_DATA.search(reason))


def tests_run(output: str) -> int:
    """The number of tests that a runner reports, skipped ones included. A plain script is one test."""
    counts = TESTS_RUN.findall(output)
    return sum(map(int, counts)) if counts else len(GO_TEST_PASSED.findall(output)) or 1


def has_failure(output: str) -> bool:
    """ctest reports a program as skipped if one of its tests was, even if another one failed."""
    return "[  FAILED  ]" in output


def slowest(cases: list[ElementTree.Element]) -> list[str]:
    times = sorted(((float(case.get("time", "0")), case.get("name")) for case in cases), reverse=True)
    return [f"{seconds:7.0f} s  {name}" for seconds, name in times[:20] if seconds >= 1]


def main(arguments: list[str]) -> int:
    reports = [argument for argument in arguments if argument != "--slowest"]
    cases = [case for report in reports for case in ElementTree.parse(report).iter("testcase")]
    if "--slowest" in arguments:
        if lines := slowest(cases):
            print("slowest test suites:", *lines, sep="\n")
        return 0
    summary = Summary()
    for case in cases:
        summary.add(case)
    print("\n".join(summary.lines()))
    return 1 if summary.failed or not (summary.passed or summary.skipped) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
