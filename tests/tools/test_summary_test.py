# SPDX-License-Identifier: Apache-2.0
"""Tests of tools/lib/test_summary.py, on reports that ctest writes."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import test_summary

NO_DATA = "a_test.cpp:7: Skipped\nSCOUT_TEST_DATA names no folder of real documents\n[  SKIPPED ] A.B"
NO_IPV6 = "a_test.cpp:9: Skipped\nno IPv6 here\n[  SKIPPED ] A.C"


def entry(name, output="", code=0, skip="SKIPPED|no cluster: "):
    return (f'add_test({name} sh -c [[echo "$0"; exit {code}]] [=[{output}]=])\n'
            f'set_tests_properties({name} PROPERTIES SKIP_REGULAR_EXPRESSION "{skip}")\n')


def summarise(*entries, data="", ci=""):
    """Returns the exit code and the lines of the summary."""
    with tempfile.TemporaryDirectory() as folder:
        report = Path(folder, "report.xml")
        Path(folder, "CTestTestfile.cmake").write_text("".join(entries))
        subprocess.run(["ctest", "--test-dir", folder, "--output-junit", report], capture_output=True, check=False)
        done = subprocess.run([sys.executable, test_summary.__file__, report], stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "SCOUT_TEST_DATA": data, "CI": ci}, check=False)
    return done.returncode, done.stdout.splitlines()


class SummaryTest(unittest.TestCase):
    def test_skips_are_counted_by_reason(self):
        self.assertEqual(summarise(entry("a"), entry("b", NO_DATA), entry("c", NO_DATA), entry("d", NO_IPV6)), (0, [
            "skipped 2: SCOUT_TEST_DATA names no folder of real documents",
            "skipped 1: no IPv6 here",
            "1 passed, 0 failed, 3 skipped"]))

    def test_the_tests_within_an_entry_are_counted(self):
        google = NO_IPV6 + "\n[==========] 5 tests from 1 test suite ran. (3 ms total)"
        python = "test_a ... skipped 'no tun'\nRan 3 tests in 0.1s"
        go = "--- PASS: TestA (0.1s)\n--- PASS: TestB (0.1s)"
        code, lines = summarise(entry("a", google, skip="never"), entry("b", python), entry("c", go))
        self.assertEqual((code, lines[-1]), (0, "8 passed, 0 failed, 2 skipped"))

    def test_a_skip_without_a_printed_reason_is_no_pass(self):
        self.assertEqual(summarise(entry("a", "Ran 3 tests in 0.1s\n\nOK (skipped=2)"))[1][-1],
                         "1 passed, 0 failed, 2 skipped")

    def test_a_failed_test_fails_the_run(self):
        self.assertEqual(summarise(entry("a"), entry("b", code=1)),
                         (1, ["failed: b", "1 passed, 1 failed, 0 skipped"]))

    def test_a_missing_program_is_a_failure(self):
        self.assertEqual(summarise("add_test(a ./absent)\n"), (1, ["failed: a", "0 passed, 1 failed, 0 skipped"]))

    def test_a_skip_does_not_hide_a_failure_in_the_same_program(self):
        self.assertEqual(summarise(entry("a", NO_IPV6 + "\n[  FAILED  ] A.D", code=1))[0], 1)

    def test_a_filter_that_selects_nothing_is_a_failure(self):
        for output in ("Ran 0 tests in 0.0s", "[==========] 0 tests from 0 test suites ran. (0 ms total)"):
            with self.subTest(output):
                self.assertEqual(summarise(entry("a"), entry("b", output))[1],
                                 ["failed: b (its filter selects no test)", "1 passed, 1 failed, 0 skipped"])

    def test_ci_needs_the_two_hosts(self):
        entries = entry("a"), entry("b", "no lab: not root", skip="no lab: ")
        self.assertEqual(summarise(*entries, data="data")[0], 0)
        self.assertEqual(summarise(*entries, ci="true")[0], 1)

    def test_ci_needs_the_programs_but_not_the_data(self):
        self.assertEqual(summarise(entry("a"), entry("b", "no cluster: why"), ci="true")[0], 1)
        self.assertEqual(summarise(entry("a"), entry("b", NO_DATA), ci="true")[0], 0)

    def test_a_skipped_suite_counts_each_of_its_tests(self):
        script = Path(__file__).resolve().parents[1] / "e2e/drain_gates_test.py"
        tests = ["GatesTest.test_it_lists_once", "LargeTrafficTest"]
        done = subprocess.run([sys.executable, "-B", script, "absent", "absent", "absent", *tests],
                              capture_output=True, text=True, check=True)
        self.assertEqual(summarise(entry("a", done.stderr))[1][-1], "0 passed, 0 failed, 2 skipped")

    def test_no_test_is_a_failure(self):
        self.assertEqual(summarise()[0], 1)

    def test_with_data_a_skip_for_missing_input_fails(self):
        for skipping in (entry("a", NO_DATA), entry("a", NO_DATA, skip="no bed: "), entry("a", "no cluster: why")):
            with self.subTest(skipping):
                code, lines = summarise(entry("other"), skipping, data="data")
                self.assertEqual((code, lines[-1]), (1, "1 passed, 1 failed, 0 skipped"))
                self.assertIn("may not be skipped here", lines[0])

    def test_with_data_other_skips_are_allowed(self):
        self.assertEqual(summarise(entry("a"), entry("b", NO_IPV6), data="data")[0], 0)


class SlowestTest(unittest.TestCase):
    def slowest(self, *reports):
        """Each report is a list of seconds. Returns the words of each row."""
        with tempfile.TemporaryDirectory() as folder:
            paths = [Path(folder, f"{number}.xml") for number in range(len(reports))]
            for path, times in zip(paths, reports, strict=True):
                cases = "".join(f'<testcase name="t{time}" time="{time}" status="fail"/>' for time in times)
                path.write_text(f"<testsuite>{cases}</testsuite>")
            output = subprocess.check_output([sys.executable, test_summary.__file__, "--slowest", *paths], text=True)
        return [line.split() for line in output.splitlines()[1:]]

    def test_the_twenty_slowest_of_all_reports_are_listed_in_order(self):
        self.assertEqual(self.slowest(range(1, 26, 2), range(2, 26, 2)),
                         [[str(time), "s", f"t{time}"] for time in range(25, 5, -1)])

    def test_quick_suites_are_left_out(self):
        self.assertEqual(self.slowest([0.9, 2]), [["2", "s", "t2"]])


if __name__ == "__main__":
    unittest.main()
