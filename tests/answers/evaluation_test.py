# SPDX-License-Identifier: Apache-2.0
"""`check`, `stuck` and `why` show one evaluation: its states, its roots and its causes."""

import os
import pty
import re
import subprocess
import unittest
from pathlib import Path

from cluster_builder import set_condition, set_containers, set_phase
from describe_test import DumpTest
from one_assessment_test import KINDS

ROOT = Path(__file__).resolve().parents[2]


class StateTest(DumpTest):
    def break_pod(self, name):
        pod = self.cluster.get("Pod", name)
        set_containers(pod, {"waiting": {"reason": "CrashLoopBackOff"}})
        set_condition(pod, "Ready", False, 600)

    def findings(self, exit_code):
        return self.ask("check", exit_code=exit_code)["findings"]

    def test_why_has_the_state_that_vms_lists(self):
        for i, kind in enumerate(KINDS):
            kind(self.cluster, f"vm{i}", "n2")
        listing = self.ask("vms")
        for vm in listing["guests"] + listing["otherVms"]:
            why = self.ask("why", vm["name"])
            self.assertEqual((why["health"], why["status"]), (vm["health"], vm["status"]), vm["name"])

    def test_why_says_first_that_a_vm_is_paused(self):
        set_condition(self.cluster.web, "Paused", True, 60, reason="PausedByUser")
        self.assertEqual(self.ask("why", "prod/web")["status"], "paused")
        self.assertIn("paused", self.run_on_dump("why", "prod/web").stdout.split(".")[0])

    def test_the_scheduler_is_not_blamed_while_a_disk_is_prepared(self):
        vmi = self.cluster.vm("fresh", None, age=900)
        message = "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims."
        self.cluster.unschedulable(self.cluster.launcher(vmi), message, 890)
        volume = self.cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "fresh-root", age=900, spec={})
        volume["status"] = {"phase": "ImportInProgress"}
        why = self.ask("why", "prod/fresh")
        self.assertEqual((why["health"], why["status"], why["notStarted"]), ("changing", "provisioning", None))

    def test_why_reads_its_input_once(self):
        self.cluster.pending("large")
        why = self.answer("why", "prod/large", "--from", "-", stdin=self.dump(self.cluster.objects).read_text())
        self.assertEqual([each["node"] for each in why["nodes"]], ["n1", "n2", "n3"])

    def test_the_last_virt_handler_is_an_error_without_vms_too(self):
        self.cluster.objects = [each for each in self.cluster.objects if "web" not in each["metadata"]["name"]]
        self.cluster.objects.append({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceList", "items": []})
        self.break_pod("virt-handler-n1")
        self.break_pod("virt-handler-n2")
        self.assertEqual([each["code"] for each in self.findings(0)], ["kubevirt-degraded"])
        self.break_pod("virt-handler-n3")
        (finding,) = self.findings(1)
        self.assertEqual((finding["code"], len(finding["subjects"])), ("kubevirt-unhealthy", 3))

    def test_starts_and_migrations_wait_for_virt_controller(self):
        self.break_pod("virt-controller")
        self.cluster.migration(self.cluster.web, "waits", 100)
        spec = self.cluster.get("VirtualMachine", "web")["spec"]
        self.cluster.add("kubevirt.io/v1", "VirtualMachine", "new", age=100, spec=spec)
        (finding,) = self.findings(1)
        self.assertEqual(finding["affected"], ["vm/prod/new", "vmi/prod/web"])
        rows = {row["vmi"]: (row["state"], row["cause"]) for row in self.ask("stuck")}
        cause = "virt-controller-crashing"
        self.assertEqual(rows, {"prod/new": ("not-starting", cause), "prod/web": ("pending", cause)})
        for vm in rows:
            self.assertEqual(self.ask("why", vm)["problems"][-1]["cause"], cause)
        self.assertEqual(self.ask("why", "prod/vmim/waits")["cause"], "waiting")

    def test_the_end_of_a_good_migration_is_no_warning(self):
        set_phase(self.cluster.migration(self.cluster.web, "done", 130), "Succeeded", 120)
        closing = "rpc error: code = Canceled desc = grpc: the client connection is closing"
        self.cluster.event(self.cluster.web, "SyncFailed", closing, 1000, "virt-handler", count=2, last=120)
        self.assertEqual(self.findings(0), [])
        self.cluster.event(self.cluster.web, "SyncFailed", "a disk is gone", 1000, "virt-handler", count=9, last=5)
        self.assertEqual([each["code"] for each in self.findings(0)], ["vm-unhealthy"])


class CauseFlagTest(DumpTest):
    def test_an_unknown_cause_is_an_error_whatever_was_found(self):
        for cause in ("rwo", "rwo-disks", "nonsense", "pinned,cpu"):
            self.run_on_dump("check", "--cause", "pinned", "--cause", cause, exit_code=2)
        self.run_on_dump("check", "--cause", "rwo-disk", exit_code=0)

    def test_causes_add_up(self):
        self.cluster.pinned("db", "n3")
        self.cluster.never_created("new")
        self.cluster.pending("large")
        findings = self.ask("check", "--cause", "pinned", "--cause", "no-vmi", exit_code=1)["findings"]
        self.assertEqual([each["cause"] for each in findings], ["no-vmi", "pinned"])

    def test_every_cause_in_the_rules_is_known(self):
        folders = ("assess", "check", "rehearsal", "cluster/platform")
        text = "".join(path.read_text() for folder in folders for path in (ROOT / "lib" / folder).rglob("*.cpp"))
        values = re.findall(r"\bcause =\s([^;,]*)", text)
        causes = {word for value in values for word in re.findall(r'(?<!= )(?<!\()"([a-z][a-z0-9-]*[a-z])"', value)}
        self.assertGreater(len(causes), 50)
        self.run_on_dump("check", *(f"--cause={cause}" for cause in sorted(causes)))


class ProgressTest(DumpTest):
    def test_a_slow_command_shows_progress_on_a_terminal_and_erases_it(self):
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": terminal}
        environment = os.environ | {"HOME": str(self.folder), "XDG_CONFIG_HOME": str(self.folder)}
        with subprocess.Popen([os.environ["SCOUTCTL"], "profile", "-"], env=environment, **pipes) as run:
            shown = b""
            while b"profile" not in shown:
                shown += os.read(screen, 4096)
            output, _ = run.communicate((ROOT / "samples/intel-skylake.xml").read_bytes())
        os.write(terminal, b"END")
        while not shown.endswith(b"END"):
            shown += os.read(screen, 4096)
        self.assertEqual((run.returncode, b"\x1b" in output), (0, False))
        self.assertTrue(shown.endswith(b"\r\x1b[KEND"), shown)


if __name__ == "__main__":
    unittest.main()
