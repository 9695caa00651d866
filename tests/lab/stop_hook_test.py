# SPDX-License-Identifier: Apache-2.0
"""Runs the preStop hook against a real libvirt, with real guests and migrations. The test plays the agent.

usage: stop_hook_test.py PRINT_STOP_HOOK [unittest options]
"""

import contextlib
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

import guests
import moves
from hosts import Lab, LabError, missing_part
from until import until

NAME = "shop_db"
TIMEOUT = 90


class StopHookTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.source, cls.target = cls.enterClassContext(Lab()).hosts.values()

    def setUp(self):
        for host in (self.source, self.target):
            self.addCleanup(guests.remove, host, NAME)
        guests.start(self.source, guests.Guest(NAME, memory=96, fill=72))

    def start_hook(self, *lines, host=None, earlier_hook=()):
        run = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (run / "kubevirt/sockets").mkdir(parents=True)
        (run / "libvirt").mkdir()
        (run / "libvirt/virtqemud-sock").symlink_to((host or self.source).folder / "sock/libvirt-sock")
        script = self.script.replace("/var/run/", f"{run}/")
        self.hook = self.enterContext(subprocess.Popen(["bash", "-c", script, "virt-scout", *earlier_hook]))
        self.addCleanup(self.hook.kill)
        self.fifo = run / "kubevirt/sockets/virt-scout-stop"
        self.assertTrue(until(self.fifo.is_fifo, TIMEOUT))
        self.write(*lines)

    def write(self, *lines):
        self.fifo.write_text("".join(f"{line}\n" for line in lines))

    def start_slow_copy(self, **settings):
        cancel = threading.Event()
        copy = moves.start(self.source, self.target, NAME, moves.Settings(bandwidth=1, **settings), cancel)
        self.addCleanup(copy.exception)
        self.addCleanup(cancel.set)
        self.assertTrue(until(self.is_copying, TIMEOUT))
        return copy

    def is_copying(self):
        with contextlib.suppress(LabError):
            return moves.job_info(self.source, NAME).get("memory_processed", 0) > 0
        return False

    def speed_up(self, *options):
        self.source.virsh("migrate-setspeed", NAME, "1000", *options)

    def expect_shutdown(self, host):
        self.assertEqual(self.hook.wait(TIMEOUT), 0)
        self.assertTrue(until(lambda: guests.state(host, NAME) == ("shut off", "shutdown"), TIMEOUT))

    def expect_running(self, host, exit_code=0):
        self.assertEqual(self.hook.wait(TIMEOUT), exit_code)
        count = guests.last_count(host, NAME)
        self.assertTrue(until(lambda: guests.last_count(host, NAME) > count + 3, TIMEOUT))
        self.assertEqual(guests.state(host, NAME)[0], "running")

    def test_an_armed_hook_aborts_the_copy_and_accepts_no_later_deadline(self):
        copy = self.start_slow_copy()
        self.start_hook("arm 0.5", "arm 600", "hold 600")
        self.expect_shutdown(self.source)
        self.assertFalse(copy.result().moved)

    def test_a_guest_that_was_paused_for_its_copy_shuts_down(self):
        self.start_slow_copy()
        self.source.virsh("suspend", NAME)
        self.start_hook("arm 600", "release")
        self.expect_shutdown(self.source)

    def test_a_guest_that_its_owner_paused_does_not_keep_the_hook(self):
        self.source.virsh("suspend", NAME)
        self.start_hook("arm 0")
        self.assertEqual(self.hook.wait(TIMEOUT), 0)
        self.assertEqual(guests.state(self.source, NAME), ("paused", "user"))

    def test_a_guest_that_has_left_runs_on(self):
        self.start_hook("arm 600", "hold 0")
        self.assertTrue(moves.migrate(self.source, self.target, NAME).moved)
        self.write("release")
        self.expect_running(self.target)

    def test_post_copy_is_awaited(self):
        copy = self.start_slow_copy(post_copy=True)
        self.source.virsh("migrate-setspeed", NAME, "1", "--postcopy")
        self.source.virsh("migrate-postcopy", NAME)
        self.assertTrue(until(lambda: guests.state(self.source, NAME) == ("paused", "post-copy"), TIMEOUT))
        self.start_hook("arm 0")
        self.assertRaises(subprocess.TimeoutExpired, self.hook.wait, 2)
        self.speed_up("--postcopy")
        self.assertTrue(copy.result().moved)
        self.expect_running(self.target)

    def test_an_unanswered_hook_presses_the_button(self):
        self.start_hook()
        self.expect_shutdown(self.source)

    def test_an_unarmed_hook_aborts_a_copy_that_began_during_the_hold(self):
        self.start_hook("hold 600")
        self.start_slow_copy()
        self.write("shutdown")
        self.expect_shutdown(self.source)

    def test_an_unarmed_hook_leaves_an_earlier_copy_alone(self):
        copy = self.start_slow_copy()
        self.start_hook("hold 0.2")
        self.expect_running(self.source)
        self.speed_up()
        self.assertTrue(copy.result().moved)

    def test_a_guest_that_arrives_in_a_stopping_pod_shuts_down_there(self):
        self.start_slow_copy()
        self.start_hook("shutdown", host=self.target)
        self.assertRaises(subprocess.TimeoutExpired, self.hook.wait, 1)
        self.speed_up()
        self.expect_shutdown(self.target)

    def test_a_release_changes_nothing_and_keeps_the_exit_code_of_an_earlier_hook(self):
        self.start_hook("hold", "hold 15", "release", earlier_hook=("sh", "-c", "exit 7"))
        self.expect_running(self.source, exit_code=7)


if __name__ == "__main__":
    StopHookTest.script = subprocess.check_output([sys.argv.pop(1)], text=True)
    if missing := missing_part():
        unittest.skip(f"no lab: {missing}")(unittest.TestCase)
    unittest.main(verbosity=2)
