#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each check of the fault run accepts a good history and catches a bad one."""

import socket
import unittest
from datetime import UTC, datetime

import invariants
from injector import Outage
from invariants import LEVEL, Sample
from network import Link
from report import Record
from schedule import KINDS, LEADER_KILLS_UNTIL, MIN_SECONDS, NODES, make_lanes


def migration(name, phase, vmi="vm"):
    return f"ns/{name}", {"metadata": {"namespace": "ns", "name": name}, "spec": {"vmiName": vmi},
                          **({"status": {"phase": phase}} if phase else {})}


def node(level):
    return "n1", {"metadata": {"labels": {LEVEL: level} if level else {}}}


def event(seconds, kind, **more):
    return {"time": datetime.fromtimestamp(seconds, UTC).isoformat(), "event": kind, "vmi": "ns/vm", "node": "n1",
            "object": "source", **more}


def veto(seconds, text="node hook PreVMStop failed with FailedPrecondition: migrating"):
    return event(seconds, "hook", object="virt-scout", answer="veto", text=text)


def stop(*events):
    return invariants.stop_of([event(-5, "launcher-started"), *events])


def prestop(released, *more):
    """Its deadline is at 50 s, or 35 s after an early release."""
    return stop(event(0, "prestop-started"), event(released, "prestop-ended"), event(released, "sigterm"), *more)


def shutdown(seconds):
    return event(seconds, "acpi"), event(seconds + 2, "guest-stopped")


class MigrationsTest(unittest.TestCase):
    def test_one_after_another_is_no_overlap(self):
        self.assertEqual(invariants.overlapping_migrations([
            migration("a", "Running"), migration("other", "Running", vmi="other"), migration("a", "Failed"),
            migration("b", "Pending"), ("ns/b", None), migration("c", "")]), [])

    def test_an_overlap_of_one_revision(self):
        writes = [migration("a", "Running"), migration("b", ""), ("ns/b", None)]
        self.assertEqual(invariants.overlapping_migrations(writes), ["ns/vm had two active migrations: ns/a and ns/b"])

    def test_a_migration_after_the_vm_was_saved(self):
        saved = [migration("user-vm", "Succeeded"), migration("a", "Failed"), *[migration("b", "Succeeded")] * 2]
        self.assertEqual(invariants.repeated_migrations(saved), [])
        self.assertEqual(invariants.repeated_migrations([*saved, migration("c", "")]),
                         ["ns/vm was migrated again by ns/c"])


class LabelsTest(unittest.TestCase):
    def test_a_label_that_stays(self):
        self.assertEqual(invariants.label_flaps([node(None), node("50"), node("50")]), [])

    def test_a_label_that_changes_and_returns(self):
        for between in ("0", None):
            self.assertIn(f"the level of n1 changed from 50 to {between}",
                          invariants.label_flaps([node("50"), node(between), node("50")]))

    def test_a_label_that_is_never_written(self):
        self.assertEqual(invariants.label_flaps([node(None)]), ["n1 has no level label"])


class DeadlinesTest(unittest.TestCase):
    def test_the_earlier_limit_is_the_deadline(self):
        self.assertEqual([prestop(40).deadline, prestop(4).deadline, stop(event(0, "sigterm")).deadline], [50, 39, 35])

    def test_a_prestop_hook_past_the_deadline(self):
        self.assertEqual(invariants.overlong_holds([prestop(50, *shutdown(50))]), [])
        self.assertEqual(invariants.overlong_holds([prestop(55, *shutdown(55))]),
                         ["ns/vm was held 5.0 s past its deadline"])
        self.assertTrue(invariants.overlong_holds([stop(event(0, "prestop-started"), event(62, "guest-killed"))]))

    def test_a_veto_past_the_deadline(self):
        without_agent = stop(event(0, "sigterm"), veto(20), veto(41, "failed to dial"))
        self.assertEqual(invariants.overlong_holds([without_agent]), [])
        self.assertTrue(invariants.overlong_holds([stop(event(0, "sigterm"), veto(41))]))

    def test_the_stop_of_a_failed_target_does_not_count(self):
        self.assertIsNone(stop(event(0, "launcher-started", object="target"), event(1, "sigterm", object="target")))

    def test_late_killed_and_unfinished_guests(self):
        self.assertEqual(invariants.late_shutdowns([prestop(49, *shutdown(50)), prestop(9, event(9, "moved"))], []), [])
        for ending in (shutdown(55), [event(60, "guest-killed")], []):
            self.assertTrue(invariants.late_shutdowns([prestop(49, *ending)], []), ending)

    def test_only_documented_outages_explain_a_late_shutdown(self):
        etcd, leader, agent = ("etcd", "kill", "etcd"), ("leader", "kill", "first"), ("agent", "kill", "n1")
        for faults, began, events, explained in (
                ([etcd], 40, [], True), ([etcd], 0, [], False), ([etcd], 53, [], False),
                ([leader], 40, [], False), ([agent], 40, [], False), ([leader, agent], 40, [], True),
                ([("agent", "pause", "n1")], 40, [], True), ([("agent", "pause", "n2")], 40, [], False),
                ([leader], 0, [veto(49)], True), ([leader], -60, [veto(49)], False)):
            late = prestop(49, *events, event(60, "guest-killed"))
            found = invariants.late_shutdowns([late], [Outage(*fault, began, began + 10) for fault in faults])
            self.assertEqual(not found, explained, (faults, began, events))


class GrowthTest(unittest.TestCase):
    @staticmethod
    def check(descriptors, kib):
        return invariants.growth({"n1": [Sample(descriptors(at), kib(at)) for at in range(600)]})

    def test_warming_up_and_bursts_are_no_growth(self):
        self.assertEqual(self.check(lambda at: 20 + at % 30, lambda at: 100 * min(at, 100) + 9000 * (at % 9 == 0)), [])

    def test_connections_that_return_after_an_outage_are_no_growth(self):
        self.assertEqual(self.check(lambda at: 22 if 100 < at < 300 else 34, lambda _: 9000), [])

    def test_leaks(self):
        self.assertRegex(*self.check(lambda at: 20 + at // 40, lambda _: 9000), "descriptors")
        self.assertRegex(*self.check(lambda _: 20, lambda at: 9000 + 5 * at), "KiB")


class CoverageTest(unittest.TestCase):
    def test_an_empty_run_fails(self):
        history = {kind: [] for kind in ("migrations", "nodes", "leases", "secrets")}
        self.assertEqual(len(Record([], [], history, {}, 0).violations()), len(KINDS) + 4)

    def test_a_complete_run_passes(self):
        outages = [Outage(target, action, "", 0, 1) for target, action in KINDS]
        saved = [prestop(5, event(5, "moved")), stop(event(0, "sigterm"), event(5, "moved"))]
        self.assertEqual(invariants.gaps(KINDS, outages, saved, 3, 3), [])


class ScheduleTest(unittest.TestCase):
    def test_the_seed_fixes_it(self):
        self.assertEqual(make_lanes(1, 600), make_lanes(1, 600))
        self.assertNotEqual(make_lanes(1, 600), make_lanes(2, 600))

    def test_it_has_every_kind_and_leaves_long_lived_processes(self):
        for seconds in (MIN_SECONDS, 600, 3600):
            for seed in range(100):
                faults = [fault for lane in make_lanes(seed, seconds) for fault in lane]
                self.assertEqual({(fault.target, fault.action) for fault in faults}, set(KINDS))
                for fault in faults:
                    self.assertLessEqual(fault.at + fault.seconds, seconds)
                    if fault.action == "kill":
                        self.assertNotEqual(fault.node, NODES[-1])
                        self.assertFalse(fault.target == "leader" and fault.at > LEADER_KILLS_UNTIL * seconds)


class LinkTest(unittest.TestCase):
    def test_a_partition_is_silent_and_ends_in_delivery_or_reset(self):
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        link = Link(lambda: f"127.0.0.1:{server.getsockname()[1]}")
        near = self.enterContext(socket.create_connection(link.listener.getsockname()))
        far = self.enterContext(server.accept()[0])
        near.sendall(b"a")
        self.assertEqual(far.recv(1), b"a")
        for reset, expected in ((False, b"b"), (True, b"")):
            link.cut()
            near.sendall(b"b")
            far.settimeout(0.2)
            self.assertRaises(TimeoutError, far.recv, 1)
            link.heal(reset)
            far.settimeout(60)
            self.assertEqual(far.recv(1), expected)


if __name__ == "__main__":
    unittest.main()
