# SPDX-License-Identifier: Apache-2.0
"""The listener beside daemons that misbehave. usage: mock_daemon_test.py BIN"""

import os
import signal
import sys
import tempfile
import unittest
from pathlib import Path

import mock_daemon as rpc
from played_agent import PlayedAgent

STOPPED = rpc.lifecycle(5, 5)
MIGRATION_OUT, BACKUP = 5, 9


class MockDaemonTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o755)
        identity = {"user": 107, "group": 0, "extra_groups": []} if os.geteuid() == 0 else {}
        self.agent = PlayedAgent(BINARIES, self.folder, "--poll-interval=200ms", **identity)
        self.addCleanup(self.agent.close)
        self.good = self.launch("good")
        self.agent.await_states(connected=1)

    def launch(self, pod, replies=None, mode=0o777):
        daemon = rpc.MockDaemon(self.folder / pod, replies or {})
        self.addCleanup(daemon.exit)
        daemon.path.chmod(mode)
        self.agent.offer(pod, daemon.path)
        return daemon

    def assert_good_is_unaffected(self):
        self.good.send(STOPPED)
        self.agent.await_event("good", "stopped failed")
        self.assertEqual(self.agent.history("good"), ["stopped failed"])

    def test_opens_read_only_and_responds_to_keepalive(self):
        self.assertEqual(self.good.received[rpc.REMOTE, rpc.OPEN][-1] & 1, 1)
        self.good.send(rpc.PING)
        self.agent.until(lambda: (rpc.KEEPALIVE, 2) in self.good.received)

    def test_last_events_arrive_and_nothing_leaks(self):
        worker = Path(f"/proc/{self.agent.worker()}")

        def resources():
            return [len(os.listdir(worker / each)) for each in ("fd", "task")]

        before = resources()
        daemons = [self.launch(str(pod)) for pod in range(30)]
        self.agent.await_states(connected=31)
        for daemon in daemons:
            daemon.send(rpc.REBOOT * 10 + rpc.lifecycle(6, 1) + rpc.lifecycle(5, 0))
            daemon.exit()
        self.agent.await_states(connected=1)
        for pod in map(str, range(30)):
            self.agent.await_event(pod, "stopped shutdown")
            self.assertEqual(self.agent.history(pod), ["reboot"] * 10 + ["shutdown guest", "stopped shutdown"])
        self.agent.until(lambda: resources() == before)

    def test_bounds_texts_and_details(self):
        self.good.send(rpc.lifecycle(99, 0) + rpc.lifecycle(5, 2**32 - 1) + rpc.io_error("x" * 9000, "\xff\n'"))
        self.assertEqual(self.agent.await_event("good", "io-error ___")["disk"], "x" * 128)
        self.assertEqual(self.agent.history("good"), ["stopped", "io-error ___"])

    def test_only_a_migration_has_statistics(self):
        self.good.send(
            rpc.job_completed(BACKUP)
            + rpc.job_completed(
                MIGRATION_OUT, time_elapsed=1, downtime=2, memory_processed=2**40, disk_processed=4, memory_iteration=5
            )
        )
        self.assertEqual(
            self.agent.await_event("good", "migration-completed")["stats"],
            {"durationMs": 1, "downtimeMs": 2, "memoryBytes": 2**40, "diskBytes": 4, "iterations": 5},
        )
        self.assertEqual(len(self.agent.events), 1)

    def test_hanging_daemons(self):
        for call in (rpc.AUTH, rpc.OPEN, rpc.REGISTER, rpc.LIST):
            self.launch(f"silent-{call}", {call: rpc.raw(b"")})
            self.launch(f"partial-{call}", {call: rpc.raw(STOPPED[:30])})
        busy = self.launch("busy", {rpc.JOB_STATS: rpc.raw(b"")})
        self.agent.await_states(connected=1, hanging=9)
        busy.send(STOPPED)
        self.agent.await_event("busy", "stopped failed")
        self.assert_good_is_unaffected()

    def test_refusing_daemons(self):
        self.launch("open", {rpc.OPEN: rpc.error(38)})
        daemon = self.launch("register", {rpc.REGISTER: rpc.error(38)})
        self.launch("closed", mode=0)
        self.agent.await_states(connected=1, refused=2, **{"permission-denied": 1})
        self.assertNotIn((rpc.REMOTE, rpc.CLOSE), daemon.received)
        daemon.replies = rpc.REPLIES
        self.agent.until(lambda: self.agent.states.get("connected") == 2)
        self.assert_good_is_unaffected()

    def test_nonsense(self):
        cases = {
            "text": {rpc.AUTH: rpc.raw(b"HTTP/1.1 400 Bad Request\r\n")},
            "empty-message": {rpc.AUTH: rpc.raw(rpc.xdr(0))},
            "huge-message": {rpc.OPEN: rpc.raw(rpc.xdr(32 << 20))},
            "sasl": {rpc.AUTH: rpc.reply(1, 1)},
            "early-event": {rpc.OPEN: rpc.raw(STOPPED)},
            "wrong-serial": {rpc.OPEN: rpc.raw(rpc.reply()(rpc.OPEN, 999))},
            "huge-string": {rpc.LIST: rpc.raw(rpc.event(318, 0, 4 << 20))},
            "huge-list": {rpc.LIST: rpc.reply(16384)},
            "unknown-event": {rpc.LIST: rpc.raw(rpc.event(362, 0))},
            "unknown-type": {rpc.JOB_STATS: rpc.reply(0, 1, "name", 0, 0)},
        }
        for pod, replies in cases.items():
            self.launch(pod, replies)
        self.agent.await_states(connected=1, invalid=len(cases))
        self.assert_good_is_unaffected()
        for pod in cases:
            self.agent.await_event(pod, "gap")
            self.assertEqual(set(self.agent.history(pod)), {"gap"})

    def test_floods(self):
        self.launch("events", {rpc.LIST: rpc.raw(rpc.REBOOT * 100_000)})
        self.launch("pings", {rpc.LIST: rpc.raw(rpc.PING * 200_000)})
        self.assert_good_is_unaffected()
        self.agent.await_states(connected=1, throttled=2)
        self.agent.await_event("events", "gap")
        self.assertLess(len(self.agent.events), 1000)

    def test_a_storm_does_not_hide_the_end(self):
        self.good.send((rpc.io_error("ua-root", "") + rpc.REBOOT) * 1000 + STOPPED)
        self.agent.await_event("good", "stopped failed")
        self.agent.await_event("good", "gap")
        self.agent.await_states(throttled=1)

    def test_a_daemon_that_returns_leaves_a_gap(self):
        self.good.exit()
        self.launch("good")
        self.agent.await_event("good", "gap")
        self.agent.await_states(connected=1)

    def test_events_survive_a_restart_of_the_agent(self):
        self.good.send(rpc.REBOOT)
        first = self.agent.await_event("good", "reboot")
        self.agent.connection.close()
        self.good.send(STOPPED)
        self.good.exit()
        self.agent.accept()
        last = self.agent.await_event("good", "stopped failed")
        self.assertEqual(self.agent.events, [first, last])

    def test_a_killed_worker_is_replaced(self):
        os.kill(self.agent.worker(), signal.SIGKILL)
        self.agent.connection.close()
        self.agent.accept()
        self.agent.await_event(None, "gap")
        self.agent.offer("good", self.good.path)
        self.agent.await_states(connected=1)
        os.kill(self.agent.worker(), signal.SIGPIPE)
        self.assert_good_is_unaffected()


if __name__ == "__main__":
    BINARIES = sys.argv.pop(1)
    unittest.main()
