# SPDX-License-Identifier: Apache-2.0
"""`check --compare`: what is new and what is resolved since an earlier report."""

import json
import unittest
from xml.etree import ElementTree

from accept_test import PINNED, NightlyTest, entry, lose
from check_test import HealthyCluster
from harness import without

COMPARE = ("--compare", "before.json")
FINDING_KEYS_0_8 = ["code", "severity", "subjects", "text", "fix", "cause", "summary", "commands", "affected"]


class ComparisonTest(NightlyTest):
    def save(self, *words, output="json"):
        (self.folder / "before.json").write_text(self.run_check(None, *words, "-o", output).stdout)

    def compare(self, exit_code, *words, **expected):
        report = self.check(exit_code, *COMPARE, *words)
        for key in ("added", "resolved", "unconfirmed"):
            changes = [(each["code"], each["cause"], each["subject"]) for each in report["comparison"][key]]
            self.assertEqual(changes, expected.get(key, []), key)
        return report

    def test_known_findings_do_not_fail(self):
        for output in ("json", "yaml"):
            self.save(output=output)
            report = self.compare(0)
            self.assertEqual((report["comparison"]["unchanged"], report["comparison"]["since"]), (2, report["time"]))
        self.assertNotIn("prod/db", self.run_check(0, *COMPARE).stdout)

    def test_only_the_new_subject_of_a_known_finding_is_shown(self):
        self.save()
        self.cluster.pinned("fax", "n1")
        self.compare(1, added=[(*PINNED, "vmi/prod/fax")])
        self.assertEqual(self.run_check(1, *COMPARE, "-o", "name").stdout, "vmi/fax -n prod\n")
        for output in ("table", "wide", "junit"):
            text = self.run_check(1, *COMPARE, "-o", output).stdout
            self.assertEqual([name in text for name in ("fax", "ldap")], [True, False], text)
        self.assertEqual(ElementTree.fromstring(text)[0].get("failures"), "1")

    def test_its_own_output_is_the_next_earlier_report(self):
        self.save()
        self.cluster.pinned("fax", "n1")
        self.save(*COMPARE)
        self.assertEqual(self.compare(0)["comparison"]["unchanged"], 3)

    def test_a_new_warning_fails_on_request(self):
        self.save()
        self.cluster.web["spec"]["evictionStrategy"] = "None"
        (added,) = self.check(0, *COMPARE)["comparison"]["added"]
        self.assertEqual((added["code"], added["subject"]), ("drain-shuts-down", "vmi/prod/web"))
        self.check(1, *COMPARE, "--fail-on", "warning")

    def test_a_fixed_vm_is_resolved(self):
        self.save()
        self.cluster = HealthyCluster()
        self.cluster.pinned("db", "n3")
        self.cluster.vm("ldap", "n2")
        self.compare(0, resolved=[(*PINNED, "vmi/prod/ldap")])
        self.assertIn("vmi/prod/ldap", self.run_check(0, *COMPARE).stdout)

    def test_an_accepted_or_unselected_finding_is_not_resolved(self):
        self.save()
        self.compare(0, *self.accept(entry("vm/prod/db")))
        self.compare(0, "--code", "vm-down")
        self.compare(0, "-n", "kubevirt")

    def test_a_finding_is_new_when_its_acceptance_ends(self):
        self.save(*self.accept(entry("vm/prod/db")))
        self.compare(1, *self.accept(entry("vm/prod/db", until="2020-01-01")), added=[(*PINNED, "vmi/prod/db")])

    def test_missing_input_resolves_nothing_and_never_passes(self):
        self.save()
        self.cluster.objects = without(self.cluster.objects, "VirtualMachineInstance")
        changes = self.check(3, *COMPARE)["comparison"]
        self.assertEqual((changes["resolved"], len(changes["unconfirmed"])), ([], 2))
        self.save()
        self.assertEqual(self.check(3, *COMPARE)["comparison"]["added"], [])

    def test_a_finding_that_a_worse_one_hides_is_not_resolved(self):
        self.cluster = HealthyCluster()
        self.cluster.web["spec"]["evictionStrategy"] = "None"
        self.save()
        lose(self.cluster, "n1")
        changes = self.check(1, *COMPARE)["comparison"]
        self.assertEqual((changes["resolved"], changes["unconfirmed"][0]["code"]), ([], "drain-shuts-down"))

    def test_a_known_problem_that_affects_a_further_vm_fails(self):
        self.cluster = HealthyCluster()
        lose(self.cluster, "n1")
        self.save()
        self.compare(0)
        self.cluster.vm("db", "n1")
        report = self.compare(1, added=[("node-lost", "unreachable", "vmi/prod/db")])
        self.assertTrue(report["comparison"]["added"][0]["isAffected"])

    def test_a_vm_is_the_same_subject_without_its_vmi(self):
        self.save()
        path = self.folder / "before.json"
        path.write_text(path.read_text().replace("vmi/prod/", "vm/prod/"))
        self.compare(0)

    def test_a_report_of_0_8_0(self):
        """It has fewer keys, and names each VM for a risk that is now one finding of the cluster."""
        self.cluster.config["spec"]["evacuation"]["mode"] = "observe"
        report = self.check(1)
        findings = [{key: each[key] for key in FINDING_KEYS_0_8} | {"details": []} for each in report["findings"]]
        (general,) = [each for each in findings if not each["subjects"]]
        general["subjects"] = ["vmi/prod/db", "vmi/prod/web"]
        old = {"schema": 1, "findings": findings, "platform": "kubernetes"}
        (self.folder / "before.json").write_text(json.dumps(old))
        self.cluster.pinned("fax", "n1")
        self.assertIsNone(self.compare(1, added=[(*PINNED, "vmi/prod/fax")])["comparison"]["since"])

    def test_a_report_from_powershell(self):
        self.save()
        path = self.folder / "before.json"
        path.write_bytes(path.read_text().replace("\n", "\r\n").encode("utf-16"))
        self.compare(0)

    def test_another_file_is_an_error(self):
        self.save()
        good = (self.folder / "before.json").read_text()
        dump = self.dump(self.cluster.objects)
        for text in (
            "",
            good[: len(good) // 2],
            good + good,
            good.replace('"subjects"', '"names"'),
            json.dumps(json.loads(good) | {"schema": 2}),
            dump.read_text(),
            self.run_check(1).stdout,
            self.scoutctl("doctor", "--from", dump, "-o", "json").stdout,
            self.run_check(None, "--kubevirt", "1.9", "-o", "json").stdout,
        ):
            with self.subTest(text[:60]):
                (self.folder / "before.json").write_text(text)
                self.assertIn("before.json", self.run_check(2, *COMPARE).stderr)
        self.run_check(2, "--compare", "absent.json")
        self.save()
        self.run_check(2, *COMPARE, "-o", "html")


if __name__ == "__main__":
    unittest.main()
