# SPDX-License-Identifier: Apache-2.0
"""Dumps of a real KubeVirt 1.9 with known faults. Each test is named after its dump.

Trials overlapped, so a test looks only at the VMs of its own trial.
"""

import os
import unittest
from pathlib import Path

from harness import AnswerTest
from transfer_end_test import ADVISING, FASTER

DATA = os.environ.get("SCOUT_TEST_DATA", "")
DUMPS = {path.name.split(".")[0].replace("-", "_"): path for path in Path(DATA, "real-cluster-2").glob("*.gz")}


@unittest.skipUnless(DATA, "SCOUT_TEST_DATA is not set")
class RealClusterTest(AnswerTest):
    def source(self):
        return "--from", DUMPS[self.id().rpartition(".test_")[2]]

    def ask(self, command, **options):
        return self.answer(*command.split(), *self.source(), **options)

    def text(self, command):
        return self.scoutctl(*command.split(), *self.source()).stdout

    def findings(self, code):
        return [each for each in self.ask("check")["findings"] if each["code"] == code]

    def found(self, code):
        """The details of these findings, by the last part of their subject's name."""
        return {d["subject"].rpartition("/")[2]: f | d for f in self.findings(code) for d in f["details"]}

    def stuck(self):
        return {row["vmi"].removeprefix("shop/"): row["state"] for row in self.ask("stuck -A")}

    def assert_end(self, vm, cause, outcome):
        answer = self.ask(f"why shop/{vm}")
        self.assertEqual((answer["cause"], answer["outcome"]), (cause, outcome), answer["evidence"])
        return answer

    def assert_migration(self, name, cause):
        answer = self.ask(f"why shop/vmim/{name}")
        self.assertEqual(answer["cause"], cause, answer["evidence"])
        return answer

    def assert_no_vm_is_unhealthy(self):
        codes = {each["code"] for each in self.ask("check")["findings"]}
        self.assertFalse(codes & {"vm-down", "vm-stuck", "vm-unhealthy", "migration-stuck", "migration-failing"})

    def assert_no_faster_migration_is_advised(self):
        for command in (*ADVISING, "why shop/web -o wide", "why shop/wiki -o wide", "where shop/web"):
            with self.subTest(command):
                self.assertNotRegex(self.text(command), FASTER)

    def assert_disks(self, vm, code, state, good, named):
        answer = self.ask(f"why shop/{vm}")
        (claims,) = answer["disks"]["claims"]
        self.assertEqual((answer["disks"]["state"], claims["good"], claims["named"]), (state, good, named))
        if code:
            found = self.found(code)[vm]
            self.assertEqual((found["cause"], found["severity"]), (state, "error"))
            self.assertIn(good, found["fix"])
            self.assertIn(vm, self.stuck())
        self.assertNotIn(f"restart {vm}", self.text("check -o wide"))
        return answer

    def test_every_dump_has_a_test(self):
        self.assertEqual([name for name in DUMPS if not hasattr(self, f"test_{name}")], [])

    def test_healthy(self):
        self.ask("check", exit_code=0)
        self.assert_no_vm_is_unhealthy()
        self.assertEqual(self.stuck(), {})

    def test_healthy_protected(self):
        self.assert_no_vm_is_unhealthy()
        self.assertEqual(self.stuck(), {})

    def test_paused(self):
        self.assertEqual(self.ask("why shop/web")["problems"], [])
        self.assertIn("paused", self.text("why shop/web").splitlines()[0])

    def test_never_start(self):
        reasons = {"auth": "secret", "books": "claim", "cart": "image", "geo": "volume", "docs": "machine.type"}
        reasons |= {"edge": "cpu.model", "feed": "memory", "jobs": "hugepages", "idp": "LinkAdd", "hub": "OVMF"}
        down, stuck = self.found("vm-down"), self.stuck()
        self.assertEqual(set(down), set(reasons))
        for vm, reason in reasons.items():
            with self.subTest(vm):
                self.assertRegex(str([down[vm]["text"], down[vm]["evidence"]]), f"(?i){reason}")
                self.assertEqual(stuck.get(vm), "not-starting")
        self.assert_migration("web-6", "network")
        self.ask("drain n1 --dry-run", exit_code=3)

    def test_quota(self):
        self.assert_migration("api-1", "quota")

    def test_firewall_hanging(self):
        self.assertEqual(self.stuck(), {"web": "overdue", "wiki": "overdue"})
        self.assertIn("firewall", self.found("migration-stuck")["web"]["fix"])
        self.assertEqual(self.findings("drain-waits"), [])
        self.assert_migration("web-8", "network")
        self.assert_migration("wiki-1", "network")
        self.assert_no_faster_migration_is_advised()

    def test_firewall_data_port(self):
        self.assertIn("dial tcp", self.assert_migration("web-8", "network")["evidence"][0])
        self.assert_migration("wiki-1", "network")
        self.assertEqual(self.findings("will-not-converge"), [])
        self.assert_no_faster_migration_is_advised()

    def test_no_convergence(self):
        self.assert_migration("cache-1", "timeout")
        self.assert_migration("web-7", "network")
        self.assertEqual(set(self.found("will-not-converge")), {"cache"})

    def test_kubelet_restarted(self):
        self.assertRegex(self.text("drain n2 --dry-run"), r"\(no-devices\).*n1")
        self.assert_no_vm_is_unhealthy()

    def test_handler_crashloop(self):
        errors = [each["cause"] for each in self.ask("check", exit_code=1)["findings"] if each["severity"] == "error"]
        self.assertIn("virt-handler", str(errors))

    def test_handler_rollout(self):
        answer = self.assert_end("web", "handler-restart", "down")
        self.assertIn("virt-handler-4stf4", answer["evidence"][0])
        self.assertIn("virt-handler-4stf4", answer["nextStep"])

    def test_controller_down(self):
        (root,) = self.findings("kubevirt-unhealthy")
        self.assertEqual(root["subjects"], ["component/virt-controller"])
        for vm in ("wiki", "news"):
            self.assertIn(f"shop/{vm}", str(root["affected"]))
            self.assertIn("component/virt-controller", str(self.ask(f"why shop/{vm}")["problems"]))
        self.assertEqual(set(self.stuck()), {"wiki", "news"})
        self.assertEqual(self.findings("vm-unhealthy"), [])

    def test_node_down(self):
        self.assertEqual(set(self.found("node-lost")), {"n2"})
        self.assertEqual(self.stuck(), {"store": "node-lost"})
        self.assert_end("store", "node-unresponsive", "down")

    def test_evacuation_refused(self):
        """The next VMI of `store` is still being scheduled."""
        last = self.assert_end("store", "pod-delete", "down")["migrations"][0]
        self.assertEqual(last["cause"], "volume")
        self.assertIn("Unsafe migration", last["evidence"][0])
        self.assertNotIn("more time", self.text("why shop/store"))

    def test_hotplug_evicted(self):
        self.assert_end("store", "node-pressure", "survived")

    def test_disk_waiting(self):
        self.assert_disks("db", "vm-stuck", "disk-copy-waits", "db-a", "db-b")
        self.assert_disks("mail", "vm-stuck", "disk-claim-missing", "mail-big", "mail-nope")
        # It was restarted after the split of disk-split. No Event names the claim that it had moved to.
        self.assertFalse(self.assert_disks("erp", None, "disk-stale", None, "erp-b")["disks"]["certain"])

    def test_disk_copying(self):
        self.assertNotIn("erp", self.stuck())
        self.assertEqual(self.assert_disks("erp", None, "disk-copying", "erp-b", "erp-c")["problems"], [])
        moves = {each["vmi"]: each["disks"]["state"] for each in self.ask("migrations -A")["diskMoves"]}
        self.assertEqual((moves["shop/erp"], moves["shop/db"]), ("disk-copying", "disk-copy-waits"))

    def test_disk_too_small(self):
        self.assert_migration("mail-1", "volume")
        self.assert_disks("mail", "vm-stuck", "disk-too-small", "mail-a", "mail-small")
        self.assertEqual(self.found("drain-blocked")["mail"]["cause"], "disk-too-small")

    def test_disk_same_node(self):
        self.assertEqual(self.ask("why shop/mail")["migrations"][0]["cause"], "no-node-fits")
        self.assert_disks("mail", "vm-stuck", "disk-own-node", "mail-big", "mail-same")
        for command in ("why shop/mail", "why shop/vmim/mail-4", "stuck -A"):
            self.assertNotIn("free capacity", self.text(command))

    def test_disk_target_killed(self):
        self.assert_migration("kubevirt-workload-update-qnzsl", "target-pod-died")
        self.assert_disks("erp", None, "disk-copying", "erp-d", "erp-e")

    def test_disk_target_deleted(self):
        self.assertIsNone(self.assert_end("erp", "pod-delete", "restarted")["disks"])
        self.assert_disks("hr", "wrong-disk", "disk-half-copied", "hr-a", "hr-b")
        self.assert_end("web", "guest-shutdown", "restarted")

    def test_disk_rejected(self):
        self.assert_disks("crm", "wrong-disk", "disk-rejected", "crm-a", "crm-b")

    def test_disk_split(self):
        self.assert_disks("erp", "wrong-disk", "disk-split", "erp-c", "erp-b")

    def test_disk_needs_recovery(self):
        pay = self.assert_disks("pay", "vm-down", "disk-copy-cut-off", "pay-a", "pay-b")
        self.assertIn("ManualRecoveryRequired", str(pay))
        self.assertEqual(self.found("wrong-disk")["erp"]["cause"], "disk-reverted")

    def test_disk_four_ends(self):
        self.assert_disks("sales", "wrong-disk", "disk-rejected", "sales-1", "sales-2")
        payroll = self.assert_disks("payroll", "wrong-disk", "disk-copy-cut-off", "payroll-1", "payroll-2")
        self.assertTrue(payroll["disks"]["certain"])
        self.assert_disks("ledger", "wrong-disk", "disk-half-copied", "ledger-1", "ledger-2")
        self.assertIsNone(self.ask("why shop/stock")["disks"])
        self.assert_end("ledger", "guest-crash", "restarted")
        self.assertNotIn("stock-1", str(self.assert_end("stock", "guest-crash", "restarted")["problems"]))


if __name__ == "__main__":
    unittest.main()
