#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current scoutctl gives the same verdicts and exit codes as an earlier release, on a dump that the release wrote.

usage: stored_dump_test.py BIN [unittest options]
"""

import json
import subprocess
import sys
import unittest
from pathlib import Path

import releases

# The keys of names and codes. Sentences and forecasts may change between releases.
CODES = {"vmi", "node", "name", "source", "target", "verdict", "gate", "level", "phase", "state", "cause", "strategy",
         "mechanism", "needsHook", "budgetSeconds", "memoryBytes", "installed", "installedNamespace", "kind"}
# Wrong verdicts of a release, and the right ones. `where` knows no certain target of this VM.
CORRECTED = {("0.7.0/dump.json", "protection"): {"story-2/moved": "unknown"}}
# The causes of findings that a release missed, by their position. Its VMs are not protected against every stop.
MISSED = {("0.8.0/dump.json", "check"): {7: "stop-causes"}}


def codes(value):
    """Leaves out everything but CODES and what contains them."""
    if isinstance(value, list):
        return [kept for each in value if (kept := codes(each))]
    if isinstance(value, dict):
        plain = {key: each for key, each in value.items() if key in CODES and not isinstance(each, dict | list)}
        return plain | {key: kept for key, each in value.items() if (kept := codes(each))}
    return None


def answer(programs, dump, question):
    done = subprocess.run([programs / "scoutctl", *question.split(), "--from", dump, "-o", "json"],
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    assert done.stdout, f"scoutctl {question}: {done.stderr}"
    result = json.loads(done.stdout)
    findings = result["findings"] if question == "doctor" else []
    return {"exitCode": done.returncode, "codes": codes(result),
            "unknownChecks": [each["check"] for each in findings if each["status"] == "unknown"]}


def check(programs, folder, *flags):
    """Runs in the release's folder, because a report names its input files."""
    done = subprocess.run([programs.resolve() / "scoutctl", "check", "--from", releases.DUMP, *flags, "-o", "json"],
                          cwd=folder, capture_output=True, text=True, timeout=120, check=False)
    assert done.stdout, f"scoutctl check {flags}: {done.stderr}"
    return done


class StoredDumpTest(unittest.TestCase):
    bin = Path()

    def test_every_answer_is_kept(self):
        dumps = releases.files(releases.release_folders("own"), releases.DUMP)
        self.assertTrue(dumps)
        for dump in dumps:
            for question, stored in json.loads(dump.with_name(releases.DUMP_ANSWERS).read_text()).items():
                with self.subTest(f"{releases.label(dump)}: {question}"):
                    current = answer(self.bin, dump, question)
                    # An error decides doctor's exit code, and would hide a check that now lacks input.
                    self.assertLessEqual(set(current.pop("unknownChecks")), set(stored.pop("unknownChecks")))
                    for vmi, verdict in CORRECTED.get((releases.label(dump), question), {}).items():
                        (vm,) = [each for each in stored["codes"]["vms"] if each["vmi"] == vmi]
                        vm["verdict"] = verdict
                    for position, cause in MISSED.get((releases.label(dump), question), {}).items():
                        stored["codes"]["findings"].insert(position, {"cause": cause})
                    releases.assert_kept(stored, current)

    def test_a_stored_report_differs_only_by_what_its_release_missed(self):
        reports = releases.files(releases.release_folders("own"), releases.CHECK_REPORT, releases.ACCEPT_REPORT)
        self.assertTrue(reports)
        for report in reports:
            dump = report.with_name(releases.DUMP)
            flags = ("--accept", releases.ACCEPT) if report.name == releases.ACCEPT_REPORT else ()
            done = check(self.bin, report.parent, "--compare", report, *flags)
            self.assertEqual(done.returncode, 0, done.stderr)
            changes = json.loads(done.stdout)["comparison"]
            missed = MISSED.get((releases.label(dump), "check"), {})
            self.assertEqual({each["cause"] for each in changes["added"]}, set(missed.values()))
            self.assertEqual(changes["resolved"] + changes["unconfirmed"], [])

    def test_an_accept_file_accepts_the_same_findings(self):
        def entries(report, key):
            return [{name: value for name, value in each.items() if name != "text"} for each in report[key]]

        for file in releases.files(releases.release_folders("own"), releases.ACCEPT):
            stored = json.loads(file.with_name(releases.ACCEPT_REPORT).read_text())
            current = json.loads(check(self.bin, file.parent, "--accept", file.name).stdout)
            for key in ("accepted", "unusedAccepts"):
                with self.subTest(f"{releases.label(file)}: {key}"):
                    self.assertTrue(stored[key])
                    releases.assert_kept(entries(stored, key), current[key])


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    StoredDumpTest.bin = Path(sys.argv.pop(1))
    unittest.main(verbosity=2)
