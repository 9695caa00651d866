# SPDX-License-Identifier: Apache-2.0
"""Prints the totals of ctest's JUnit reports, and why tests were skipped.

usage: test_summary.py REPORT…

Exits with 1 if a test failed or no test was selected. If SCOUT_TEST_DATA is set, a test that was
skipped for lack of data or of the control plane counts as failed.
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
MISSING_INPUT = re.compile(r"SCOUT_TEST_DATA|^no (bed|cluster|data|evaluator|kubectl|launchers): ")


@dataclass
class Summary:
    passed: int = 0
    failed: list[str] = field(default_factory=list)
    skipped: Counter[str] = field(default_factory=Counter)

    def add(self, case: ElementTree.Element, has_data: bool) -> None:
        """Counts one ctest entry. An entry that runs a whole program can pass and contain skips."""
        name = case.get("name", "")
        reasons = ["".join(groups) for groups in SKIP.findall(case.findtext("system-out") or "")]
        missing = [reason for reason in reasons if has_data and MISSING_INPUT.search(reason)]
        skip = case.find("skipped")
        if missing:
            self.failed.append(f"{name} (skipped although SCOUT_TEST_DATA is set: {missing[0]})")
        elif case.get("status") == "run":
            self.passed += 1
            self.skipped.update(reasons)
        elif skip is not None and skip.get("message", "").startswith("SKIP_") and not has_failure(case):
            self.skipped.update(reasons or ["no reason given"])
        else:
            self.failed.append(name)

    def lines(self) -> list[str]:
        return [
            *(f"skipped {count}: {reason}" for reason, count in self.skipped.most_common()),
            *(f"failed: {name}" for name in self.failed),
            f"{self.passed} passed, {len(self.failed)} failed, {self.skipped.total()} skipped",
        ]


def has_failure(case: ElementTree.Element) -> bool:
    """ctest reports a program as skipped if one of its tests was, even if another one failed."""
    return "[  FAILED  ]" in (case.findtext("system-out") or "")


def main(reports: list[str]) -> int:
    summary = Summary()
    for report in reports:
        for case in ElementTree.parse(report).iter("testcase"):
            summary.add(case, bool(os.environ.get("SCOUT_TEST_DATA")))
    print("\n".join(summary.lines()))
    return 1 if summary.failed or not (summary.passed or summary.skipped) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
