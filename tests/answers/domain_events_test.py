# SPDX-License-Identifier: Apache-2.0
"""What the commands make of the recorded events of libvirt."""

import json
import unittest

from cluster_builder import ago, end_pod, name_of, set_phase
from describe_test import DumpTest
from end_timeline_test import END, Scene
from harness import AnswerTest
from histories import add_attempt

EVENT = "virt-scout.io/domain-event"
REASONS = {"shutdown": "GuestPoweredOff", "reboot": "GuestRebooted", "stopped": "QEMUDied"}
REASONS |= {"crashed": "GuestCrashed", "watchdog": "GuestWatchdogFired", "io-error": "DiskIOError"}
STATS = {"durationMs": 138_000, "downtimeMs": 598, "memoryBytes": 1 << 30, "diskBytes": 0, "iterations": 3}


class Guest(Scene):
    def libvirt(self, kind, detail="", before=1, **more):
        level = "Normal" if kind in ("shutdown", "reboot") else "Warning"
        event = self.event(self.vmi, REASONS[kind], f"{kind} {detail}", END + before, "virt-scout", level)
        stored = {"pod": name_of(self.pod), "kind": kind, "detail": detail} | more
        event["metadata"]["annotations"] = {EVENT: json.dumps(stored)}
        return self

    def succeed(self):
        end_pod(self.pod, END)
        set_phase(self.vmi, "Succeeded", END)
        return self.report(self.vmi, "Stopped", "The VirtualMachineInstance was shut down.", 0, "Normal")


class GuestTest(AnswerTest):
    def ask(self, scene, *words):
        return self.answer(*words, "--from", self.dump(scene.objects))

    def expect(self, scene, cause, end=None):
        answer = self.ask(scene, "why", "prod/db")
        self.assertEqual((answer["cause"], answer.get("guestEnd")), (cause, end), answer["evidence"])
        self.assertTrue(answer["certain"] or not end)
        return answer

    def alarms(self, scene):
        return [each["cause"] for each in self.ask(scene, "check", "--code", "vm-unhealthy")["findings"]]

    def test_each_end_is_certain_also_after_a_restart_and_check_agrees(self):
        for scene, end, alarms in (
            (Guest().libvirt("shutdown", "guest").succeed(), "powered-off", []),
            (Guest().libvirt("shutdown", "guest").fail(), "powered-off", []),
            (Guest().libvirt("shutdown", "guest-or-reboot").succeed(), "powered-off-or-rebooted", []),
            (Guest().libvirt("shutdown", "guest-or-reboot").fail(), "powered-off-or-rebooted", []),
            (Guest().libvirt("stopped", "failed").fail(), "qemu-died", ["crashed"]),
            (Guest().libvirt("stopped", "signal").succeed(), "qemu-died", ["guest-event"]),
            (Guest().libvirt("crashed", "panicked").fail(), "panic", ["crashed"]),
            (Guest().libvirt("shutdown", "guest").libvirt("crashed", "panicked").fail(), "panic", ["crashed"]),
            (Guest().libvirt("watchdog", "poweroff").fail(), "watchdog", ["crashed"]),
            (
                Guest().libvirt("watchdog", "shutdown", 20).libvirt("shutdown", "guest").succeed(),
                "watchdog",
                ["guest-event"],
            ),
        ):
            with self.subTest(end, alarms=alarms):
                cause = "guest-shutdown" if end.startswith("powered-off") else "guest-crash"
                self.expect(scene, cause, end)
                self.assertEqual(self.expect(scene.restart_elsewhere(), cause, end)["outcome"], "restarted")
                self.assertEqual(self.alarms(scene), alarms)

    def test_the_first_line_tells_the_ends_apart(self):
        ends = (("stopped", "failed"), ("crashed", "panicked"), ("watchdog", "poweroff"))
        ends += (("shutdown", "guest"), ("shutdown", "guest-or-reboot"))
        runs = [self.scoutctl("why", "db", "--from", self.dump(Guest().libvirt(*end).fail().objects)) for end in ends]
        self.assertEqual(len({run.stdout.splitlines()[0] for run in runs}), len(ends))

    def test_a_reset_explains_only_an_immediate_poweroff(self):
        for before, cause, end in ((1, "guest-crash", "watchdog"), (60, "guest-shutdown", "powered-off")):
            self.expect(Guest().libvirt("watchdog", "reset", before).libvirt("shutdown", "guest").succeed(), cause, end)

    def test_check_cites_the_event_for_a_vm_that_stays_down(self):
        scene = Guest().libvirt("crashed", "panicked").fail()
        scene.get("VirtualMachine", "db")["spec"]["runStrategy"] = "Manual"
        (finding,) = self.ask(scene, "check", "--code", "vm-down")["findings"]
        self.assertIn("GuestCrashed", json.dumps(finding))

    def test_one_event_is_enough_after_everything_is_deleted(self):
        scene = Guest().libvirt("stopped", "failed")
        scene.objects[:-1] = [each for each in scene.objects[:-1] if "db" not in name_of(each)]
        self.expect(scene, "guest-crash", "qemu-died")
        self.assertEqual([each["reason"] for each in self.ask(scene, "describe", "prod/db")["history"]], ["QEMUDied"])

    def test_the_request_to_stop_is_the_cause_of_a_poweroff(self):
        self.expect(Guest().delete_pod().libvirt("shutdown", "guest", -19), "pod-delete")
        self.expect(Guest().libvirt("shutdown", "asked").succeed().restart_elsewhere(), "unknown")
        scene = Guest().libvirt("shutdown", "guest").succeed()
        for before, cause, end in ((3, "owner-delete", None), (0, "guest-shutdown", "powered-off")):
            scene.vmi["metadata"]["deletionTimestamp"] = ago(END + before)
            self.expect(scene, cause, end)

    def test_what_killed_qemu_is_the_cause(self):
        scene = Guest().libvirt("stopped", "failed").fail("OOMKilled", 137)
        self.assertEqual(self.expect(scene, "node-pressure")["resource"], "memory")
        self.expect(Guest().libvirt("stopped", "failed").fail("Error", 2), "launcher-crash")

    def test_an_event_outranks_a_coincidence(self):
        scene = Guest().new_handler(20).fail()
        self.expect(scene, "handler-restart")
        self.expect(scene.libvirt("stopped", "failed"), "guest-crash", "qemu-died")

    def test_a_survived_panic_does_not_explain_a_later_end(self):
        scene = Guest().libvirt("crashed", "panicked", 60).libvirt("reboot", before=50).fail()
        self.assertFalse(self.expect(scene, "guest-crash")["certain"])

    def test_events_of_other_pods_vmis_and_namespaces_and_bad_ones_decide_nothing(self):
        self.expect(Guest().fail().libvirt("shutdown", "guest", pod="virt-launcher-db-other"), "guest-crash")
        changes = [("involvedObject", {"uid": "earlier"}), ("metadata", {"namespace": "other"})]
        changes += [("metadata", {"annotations": {EVENT: bad}}) for bad in ("{", "[]", '{"kind":7}', '{"kind":"new"}')]
        for part, change in changes:
            scene = Guest().fail().libvirt("shutdown", "guest")
            scene.objects[-1][part] |= change
            self.expect(scene, "guest-crash")

    def test_a_reboot_is_shown_once_and_is_no_alarm(self):
        scene = Guest().libvirt("reboot").libvirt("reboot")
        self.assertEqual([each["kind"] for each in self.expect(scene, None)["guestEvents"]], ["reboot"])
        self.assertEqual(self.alarms(scene), [])
        for number in range(6):
            scene.report(scene.vmi, f"Later{number}", "text", -9, "Normal")
        self.assertIn("GuestRebooted", self.scoutctl("describe", "prod/db", "--from", self.dump(scene.objects)).stdout)

    def test_a_reset_and_an_io_error_are_warnings_for_an_hour(self):
        self.assertEqual(self.alarms(Guest().libvirt("watchdog", "reset")), ["guest-event"])
        self.assertEqual(self.alarms(Guest().libvirt("watchdog", "reset", 4000)), [])
        scene = Guest().libvirt("io-error", "enospc", disk="root\x1b[2J")
        (event,) = self.expect(scene, None)["guestEvents"]
        self.assertEqual((event["disk"], event["detail"]), ("root__2J", "enospc"))
        self.assertEqual(self.alarms(scene), ["guest-event"])


class StatsTest(DumpTest):
    def setUp(self):
        super().setUp()
        self.node = self.cluster.web["status"]["nodeName"]
        self.cluster.vm("other", self.node, gib=1)
        self.migration = add_attempt(self.cluster, self.cluster.web, "slow", 600)

    def record(self, **changes):
        self.migration["metadata"]["annotations"] = {"virt-scout.io/migration-stats": json.dumps(STATS | changes)}

    def seconds(self):
        return {each["vmi"]: each["seconds"] for each in self.ask("drain-plan", self.node, exit_code=None)["vms"]}

    def test_commands_show_them(self):
        self.record()
        self.assertEqual([each["stats"] for each in self.ask("migrations")["measured"]], [STATS])
        for words in (["migrations"], ["describe", "prod/web"], ["migrate", "prod/web", "--dry-run"]):
            self.assertIn("598 ms", self.run_on_dump(*words).stdout)
        self.assertNotIn("measured", self.ask("migrations", "-n", "kubevirt", exit_code=None))

    def test_impossible_values_are_ignored(self):
        for change in ({"durationMs": 0}, {"diskBytes": 2**64 - 1}, {"downtimeMs": -1}, {"iterations": "x"}):
            self.record(**change)
            self.assertNotIn("measured", self.ask("migrations"))

    def test_a_past_disk_copy_shortens_the_forecast_of_its_own_vm_only(self):
        before = self.seconds()
        self.record(diskBytes=9 << 30, durationMs=500_000)
        self.assertEqual(self.seconds(), before)
        self.record(diskBytes=9 << 30)
        self.assertEqual(self.seconds(), before | {"prod/web": before["prod/web"] - 124})


if __name__ == "__main__":
    unittest.main()
