# SPDX-License-Identifier: Apache-2.0
"""Accepted findings: the annotation, the file, and what neither may hide."""

import unittest
from xml.etree import ElementTree

import contract
import yaml
from check_test import HealthyCluster
from cluster_builder import DAY, ago, set_condition
from harness import AnswerTest, without
from kubevirt_upgrade_test import Installed

PINNED = ("drain-blocked", "pinned")


def entry(*subjects, finding="drain-blocked/pinned", **more):
    return {"finding": finding, "subjects": list(subjects), "reason": "licence", **more}


def lose(cluster, name):
    node = cluster.get("Node", name)
    set_condition(node, "Ready", "Unknown", DAY, reason="NodeStatusUnknown", lastHeartbeatTime=ago(DAY))


class NightlyTest(AnswerTest):
    """The VMs `db` and `ldap` are pinned."""

    def setUp(self):
        super().setUp()
        self.cluster = HealthyCluster()
        self.cluster.pinned("db", "n3")
        self.cluster.pinned("ldap", "n2")

    def annotate(self, name, value):
        self.cluster.get("VirtualMachine", name)["metadata"]["annotations"] = {"virt-scout.io/accept": value}

    def accept(self, *entries):
        (self.folder / "accept.yaml").write_text(yaml.safe_dump({"accept": list(entries)}))
        return "--accept", "accept.yaml"

    def run_check(self, exit_code, *words):
        return self.scoutctl("check", "--from", self.dump(self.cluster.objects), *words, exit_code=exit_code)

    def check(self, exit_code, *words):
        report = self.answer("check", "--from", self.dump(self.cluster.objects), *words, exit_code=exit_code)
        self.assertEqual(contract.violations("check", report), [])
        self.found = [(each["code"], each["cause"], *each["subjects"]) for each in report["findings"]]
        self.accepted = [(each["code"], each["cause"], each["subject"]) for each in report["accepted"]]
        self.unused = [(each["state"], each["finding"], each["subject"]) for each in report["unusedAccepts"]]
        return report


class AnnotationTest(NightlyTest):
    def test_it_accepts_a_code_or_a_cause_for_its_vm_alone(self):
        for value in ("drain-blocked", "drain-blocked/pinned", " vm-down ,\n drain-blocked / pinned,"):
            with self.subTest(value):
                self.annotate("db", value)
                self.check(1)
                self.assertEqual(self.found, [(*PINNED, "vmi/prod/ldap")])
                self.assertEqual(self.accepted, [(*PINNED, "vmi/prod/db")])
        self.annotate("ldap", "drain-blocked")
        self.assertEqual({each["source"] for each in self.check(0, "--fail-on", "info")["accepted"]}, {"annotation"})

    def test_a_flag_ignores_it(self):
        self.annotate("db", "drain-blocked")
        self.annotate("ldap", "nonsense")
        self.check(1, "--ignore-accept-annotations")
        self.assertEqual((self.found, self.accepted), ([(*PINNED, "vmi/prod/db", "vmi/prod/ldap")], []))
        self.assertEqual(self.unused, [])

    def test_a_wrong_one_is_reported_and_does_not_stop_the_check(self):
        self.annotate("db", "drain-blocked/cpu")
        self.annotate("ldap", "drain-blokced,\x1b[31m,missing-input")
        self.annotate("web", "vm-down," * 200)
        self.check(1)
        self.assertEqual(self.accepted, [])
        expected = [("unmatched", "drain-blocked/cpu", "vm/prod/db"), ("invalid", "drain-blokced", "vm/prod/ldap")]
        self.assertEqual(self.unused, [*expected, ("invalid", "", "vm/prod/web")])
        self.annotate("ldap", "\x1b[31m")
        self.assertNotIn("\x1b", self.run_check(1).stdout)

    def test_an_accepted_vm_still_blocks_a_drain(self):
        self.annotate("db", "drain-blocked")
        self.annotate("ldap", "drain-blocked")
        self.check(0)
        dump = self.dump(self.cluster.objects)
        plan = self.answer("drain-plan", "--all", "--from", dump, exit_code=1)
        self.assertEqual({each["vmi"] for each in plan["blockers"]}, {"prod/db", "prod/ldap"})
        self.scoutctl("drain", "n3", "--dry-run", "--from", dump, exit_code=1)


class FileTest(NightlyTest):
    def test_each_form_of_a_subject(self):
        for subject in ("vm/prod/db", "vmi/prod/db", "vmi/db -n prod", "vm/prod/d*", "vm/*/db"):
            with self.subTest(subject):
                (accepted,) = self.check(1, *self.accept(entry(subject, until="2999-01-31")))["accepted"]
                self.assertEqual((self.found, self.unused), ([(*PINNED, "vmi/prod/ldap")], []))
                details = [accepted[key] for key in ("subject", "source", "reason", "until", "severity")]
                self.assertEqual(details, ["vmi/prod/db", "file", "licence", "2999-01-31", "error"])

    def test_a_finding_of_the_cluster(self):
        self.cluster.config["spec"]["evacuation"]["mode"] = "observe"
        accept = self.accept(entry("vm/*"), entry("cluster", finding="protection-off"))
        self.check(0, *accept, "--fail-on", "info")
        self.assertEqual(self.accepted[2:], [("protection-off", "off", "")])

    def test_an_entry_that_has_expired_or_matches_nothing_is_reported(self):
        for until in ("2020-01-31", "2020-01-31T10:00:00+01:00"):
            self.check(1, *self.accept(entry("vm/prod/db", until=until), entry("vm/prod/ldap", "vm/prod/web")))
            self.assertEqual(self.found, [(*PINNED, "vmi/prod/db")])
            finding = "drain-blocked/pinned"
            self.assertEqual(self.unused, [("expired", finding, "vm/prod/db"), ("unmatched", finding, "vm/prod/web")])
        self.assertIn("accept.yaml:", self.run_check(0, *self.accept(entry("vm/prod/*", "vm/prod/web"))).stdout)

    def test_an_entry_outside_the_selection_is_not_called_unmatched(self):
        accept = self.accept(entry("vm/prod/db", "vm/*/ldap"), entry("vm/prod/db", finding="upgrade-stops-vm"))
        for words in (("-n", "kubevirt"), ("--code", "vm-down")):
            self.check(0, *accept, *words)
            self.assertEqual((self.accepted, self.unused), ([], []))

    def test_an_entry_for_a_planned_stop_is_not_called_unmatched(self):
        self.check(0, *self.accept(entry("vm/prod/db", "vm/prod/ldap")), "--stop-unmovable")
        self.assertEqual(self.unused, [])

    def test_the_headline_counts_accepted_blockers(self):
        blockers = self.run_check(1).stdout.splitlines()[1]
        self.assertRegex(blockers, "^2 ")
        self.assertIn(blockers, self.run_check(1, *self.accept(entry("vm/prod/db"))).stdout)

    def test_a_mistake_is_an_error_with_its_line(self):
        good = "accept:\n- subjects: [vm/prod/db]\n  reason: x\n  finding: drain-blocked\n"
        for text, line in (
            (good.replace("drain-blocked", "drain-blokced"), 4),
            (good.replace("drain-blocked", "drain-blocked/"), 4),
            (good.replace("drain-blocked", "missing-input"), 4),
            (good.replace("drain-blocked", "not-checked"), 4),
            (good.replace("drain-blocked", "not-checked/incomplete"), 4),
            (good.replace("vm/prod/db", "db"), 2),
            (good.replace("vm/prod/db", "vm/db"), 2),
            (good.replace("vm/prod/db", ""), 2),
            (good.replace("  reason: x\n", ""), 2),
            (good.replace("accept", "accepts"), 1),
            (good + "  untill: 2020-01-01\n", 5),
            (good + "  until: 01/02/2020\n", 5),
            (good + "  until: 2020-02-30\n", 5),
            (good + "  until: [2020-01-01]\n", 5),
            (good + "  finding: vm-down\n", 5),
            ("- a\n", 1),
        ):
            with self.subTest(text):
                (self.folder / "accept.yaml").write_text(text)
                self.assertIn(f"accept.yaml:{line}:", self.run_check(2, "--accept", "accept.yaml").stderr)
        (self.folder / "accept.yaml").write_text(f"{good}---\n{good}")
        self.run_check(2, "--accept", "accept.yaml")
        self.run_check(2, "--accept", "absent.yaml")

    def test_files_from_windows_and_empty_files(self):
        text = yaml.safe_dump({"accept": [entry("vm/*")]}).replace("\n", "\r\n")
        (self.folder / "empty.yaml").write_text("# Nothing is accepted.\n")
        for encoding in ("utf-8-sig", "utf-16"):
            (self.folder / "accept.yaml").write_bytes(text.encode(encoding))
            self.check(0, "--accept", "empty.yaml", "--accept", "accept.yaml")

    def test_an_accepted_root_does_not_hide_its_effects(self):
        self.cluster = HealthyCluster()
        lose(self.cluster, "n1")
        (root,) = self.check(1)["findings"]
        self.assertEqual((root["code"], root["affected"]), ("node-lost", ["vmi/prod/web"]))
        self.check(1, *self.accept(entry("node/n1", finding="node-lost")))
        self.assertIn(("vm-down", "vmi/prod/web"), [(each[0], *each[2:]) for each in self.found])

    def test_missing_input_stays_unknown(self):
        self.cluster.objects = without(self.cluster.objects, "Pod")
        self.check(3, *self.accept(entry("*"), entry("vm/prod/web", finding="vm-down")))
        self.assertEqual(self.unused, [])

    def test_the_other_formats(self):
        accept = self.accept(entry("vm/prod/db", reason="<a> & \x1b"))
        self.assertEqual(self.run_check(1, *accept, "-o", "name").stdout, "vmi/ldap -n prod\n")
        suite = ElementTree.fromstring(self.run_check(1, *accept, "-o", "junit").stdout)[0]
        self.assertEqual([suite.get(key) for key in ("tests", "failures", "skipped")], ["2", "1", "1"])
        self.assertIn("<a> & \\x1b", self.run_check(1, *accept, "-o", "wide").stdout)

    def test_an_upgrade_of_kubevirt(self):
        self.cluster = Installed(methods=("Evict",))
        self.cluster.unmovable("db", "None", "Manual")
        words = ("--kubevirt", "v1.9.0")
        verdict = self.run_check(1, *words).stdout.splitlines()[0]
        accept = self.accept(entry("vm/prod/db", finding="upgrade-stops-vm"), entry("vm/prod/web"))
        self.check(0, *words, *accept)
        self.assertEqual(self.unused, [])
        self.assertEqual(self.run_check(0, *words, *accept).stdout.splitlines()[0], verdict)


if __name__ == "__main__":
    unittest.main()
