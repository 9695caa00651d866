# SPDX-License-Identifier: Apache-2.0
"""The listener beside a real libvirtd and real guests. usage: libvirtd_test.py BIN"""

import signal
import struct
import subprocess
import sys
import tempfile
import unittest

from played_agent import TIMEOUT, PlayedAgent, wait_until
from session_daemon import INSTALLED, SessionDaemon

MIB = 1 << 20


def out(port, value):
    """Real-mode code that writes a byte or a word to an I/O port."""
    return struct.pack("<BHBHB", 0xBA, port, 0xB8, value, 0xEF if value > 255 else 0xEE)


def boot_disk(code=b""):
    halt = b"\xfa\xf4"
    return ((code + halt).ljust(510) + b"\x55\xaa").ljust(64 * MIB)


@unittest.skipUnless(INSTALLED, "libvirtd, virsh or qemu-system-x86_64 is not installed")
class LibvirtdTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.daemon = SessionDaemon()
        cls.addClassCleanup(cls.daemon.close)

    def setUp(self):
        self.agent = PlayedAgent(BINARIES, self.enterContext(tempfile.TemporaryDirectory()), "--poll-interval=500ms")
        self.addCleanup(self.agent.close)
        self.agent.offer("pod", self.daemon.socket)
        self.agent.await_states(connected=1)

    def tearDown(self):
        self.daemon.kill_qemu()
        wait_until(lambda: not self.daemon.virsh("list").strip())

    def boot(self, code=b"", devices="", *options):
        self.daemon.virsh("create", self.daemon.describe(self.daemon.disk(boot_disk(code)) + devices), *options)
        self.agent.await_event("pod", "started booted")

    def assert_events(self, *expected):
        self.agent.await_event("pod", expected[-1])
        seen = [each for each in self.agent.history("pod") if not each.startswith(("started", "resumed"))]
        self.assertEqual(tuple(seen[: len(expected)]), expected)

    def test_poweroff(self):
        self.boot(out(0x604, 0x2000))
        self.assert_events("shutdown guest", "stopped shutdown")

    def test_killed_qemu(self):
        self.boot()
        self.daemon.kill_qemu()
        self.assert_events("stopped failed")

    def test_terminated_qemu(self):
        self.boot()
        self.daemon.kill_qemu(signal.SIGTERM)
        self.assert_events("shutdown host", "stopped shutdown")

    def test_reboot(self):
        self.boot(out(0xCF9, 6))
        self.assert_events("reboot")

    def test_panic(self):
        self.boot(out(0x505, 1), "<panic model='isa'/>")
        self.assert_events("crashed panicked", "stopped crashed")

    def test_watchdog(self):
        self.boot(out(0x443, 15), "<watchdog model='ib700' action='reset'/>")
        self.assert_events("watchdog reset", "reboot")

    def test_io_error(self):
        write_to_cylinder_100 = b"\xb8\x01\x03\xb9\x01\x64\xba\x80\x00\xcd\x13"
        self.boot(write_to_cylinder_100, "", "--paused")
        self.daemon.limit_file_size(MIB)
        self.daemon.virsh("resume", "vm")
        self.assertEqual(
            self.agent.until(lambda: [e["disk"] for e in self.agent.events if e["kind"] == "io-error"])[0], "ua-root"
        )

    def test_migration_with_a_disk_copy(self):
        target = SessionDaemon()
        self.addCleanup(target.close)
        self.boot()
        migration = subprocess.Popen(
            self.daemon.command(
                "migrate",
                "vm",
                target.uri,
                "--live",
                "--p2p",
                "--copy-storage-all",
                "--bandwidth=8",
                f"--xml={target.describe(target.disk(bytes(64 * MIB)))}",
                f"--migrateuri=unix://{target.folder}/memory",
                f"--disks-uri=unix://{target.folder}/disks",
            )
        )
        self.addCleanup(migration.kill)
        progress = self.agent.await_event("pod", "copy-progress")
        self.assertEqual(progress["totalBytes"], 64 * MIB)
        self.assertLess(progress["copiedBytes"], 64 * MIB)
        self.agent.offer("late", target.socket)
        self.agent.await_event("late", "started migrated")
        self.assertEqual(migration.wait(TIMEOUT), 0)
        stats = self.agent.await_event("pod", "migration-completed")["stats"]
        self.assertEqual(stats["diskBytes"], 64 * MIB)
        for key in ("durationMs", "downtimeMs", "memoryBytes", "iterations"):
            self.assertGreater(stats[key], 0, key)
        self.agent.await_event("pod", "stopped migrated")
        self.agent.await_event("late", "resumed migrated")
        self.assertEqual(self.agent.history("late")[-1], "resumed migrated")


if __name__ == "__main__":
    BINARIES = sys.argv.pop(1)
    unittest.main()
