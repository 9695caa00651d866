#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each check of the fault run accepts a good history and catches a bad one."""

import socket
import unittest
from dataclasses import replace
from datetime import UTC, datetime

import invariants
from injector import Outage
from invariants import LEVEL, MIN_QUIET_STOPS, Sample
from network import Link
from report import Record
from schedule import KINDS, LEADER_KILLS_UNTIL, MIN_SECONDS, NODES, make_lanes, make_rounds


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


def stop(*events, has_plugin=True):
    return invariants.stop_of([event(-5, "launcher-started"), *events], has_plugin=has_plugin)


def prestop(released, *more):
    """Its deadline is at 50 s, or 15 s after an early release."""
    return stop(event(0, "prestop-started"), event(released, "prestop-ended"), event(released, "sigterm"), *more)


def shutdown(seconds):
    return event(seconds, "acpi"), event(seconds + 2, "guest-stopped")


def record(outages, stops, spells=()):
    return Record(outages, spells, stops, {"migrations": [], "nodes": [], "leases": [], "secrets": []}, {}, 0)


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
        self.assertEqual([prestop(40).deadline, prestop(4).deadline, stop(event(0, "sigterm")).deadline], [50, 19, 35])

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
        self.assertEqual(invariants.late_shutdowns([prestop(49, *shutdown(50)), prestop(9, event(9, "moved"))]), [])
        for ending in (shutdown(50.5), [event(60, "guest-killed")], [event(50, "acpi"), event(51, "guest-killed")], []):
            self.assertTrue(invariants.late_shutdowns([prestop(49, *ending)]), ending)

    def test_no_fault_excuses_a_kill(self):
        outages = [Outage(target, action, "n1", 0, 100) for target, action in KINDS]
        violations = record(outages, [prestop(49, event(80, "guest-killed"))]).violations()
        self.assertTrue([each for each in violations if each.startswith("ns/vm (")])

    def test_a_stop_without_the_hook_is_left_to_kubevirt(self):
        plain = stop(event(0, "sigterm"), event(45, "guest-killed"), has_plugin=False)
        self.assertEqual(invariants.late_shutdowns([plain]), [])
        self.assertEqual(invariants.disturbed_stops([plain], [migration("user-vm", "Running")]), [])
        self.assertTrue(invariants.disturbed_stops([plain], [migration("a", "Pending")]))
        self.assertTrue(invariants.disturbed_stops([stop(event(0, "sigterm"), veto(1), has_plugin=False)], []))


class LossTest(unittest.TestCase):
    @staticmethod
    def check(*events, deleted=30):
        history = [event(-5, "launcher-started"), event(0, "sigterm"), *events]
        outages = [Outage("agent", "kill", "n1", 0, 60), Outage("leader", "kill", "first", 0, 60)]
        run = record(outages, [invariants.stop_of(history, deleted=deleted)])
        return [each for each in run.violations() if "was lost" in each]

    def test_a_guest_or_a_vmi_that_ends_after_the_switch(self):
        for loss in (event(12, "guest-killed", object="target"), event(12, "guest-stopped", object="target"),
                     event(12, "phase", phase="Failed"), event(12, "vmi-lost-pod"), event(12, "move-orphaned")):
            self.assertTrue(self.check(event(10, "moved"), loss), loss)
            self.assertTrue(self.check(loss), "the target never reported the VM")

    def test_the_owners_deletion_is_no_loss(self):
        self.assertEqual(self.check(event(10, "moved"), event(32, "guest-stopped", object="target"),
                                    event(33, "phase", phase="Succeeded")), [])

    def test_a_guest_that_is_copied_during_its_shutdown_must_finish_it(self):
        copied = event(3, "acpi"), event(10, "moved")
        self.assertEqual(self.check(*copied, event(23, "guest-stopped", object="target")), [])
        self.assertTrue(self.check(*copied, event(12, "guest-killed", object="target")))

    def test_a_shutdown_on_the_source_is_no_loss(self):
        self.assertEqual(self.check(*shutdown(10), event(13, "phase", phase="Succeeded")), [])


class QuietSpellTest(unittest.TestCase):
    saved = replace(prestop(9, event(9, "moved")), can_migrate=True)
    shut_down = prestop(49, *shutdown(50))

    def check(self, *more, saved=MIN_QUIET_STOPS, outages=(), spell=(-10, 100)):
        run = record(list(outages), [self.saved] * saved + list(more), spells=[spell])
        return [each for each in run.violations() if "quiet spell" in each]

    def test_a_vm_that_cannot_migrate_may_shut_down(self):
        self.assertEqual(self.check(self.shut_down, outages=[Outage("etcd", "kill", "etcd", -30, -20)]), [])

    def test_a_vm_that_can_migrate_is_not_saved(self):
        self.assertRegex(*self.check(replace(self.shut_down, can_migrate=True)), "could migrate")

    def test_a_killed_guest(self):
        self.assertRegex(*self.check(prestop(49, event(60, "guest-killed"))), "not shut down")

    def test_a_fault_in_the_spell(self):
        self.assertRegex(*self.check(outages=[Outage("etcd", "kill", "etcd", -30, -9)]), "etcd kill")

    def test_too_few_stops(self):
        self.assertRegex(*self.check(saved=29), "found 29")
        for spell in ((-4, 100), (-10, 8)):
            self.assertRegex(*self.check(spell=spell), "found 0")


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
        self.assertEqual(len(record([], []).violations()), len(KINDS) + 5)

    def test_a_complete_run_passes(self):
        outages = [Outage(target, action, "", 0, 1) for target, action in KINDS]
        stops = [prestop(5, event(5, "moved")), prestop(46, *shutdown(46))]
        self.assertEqual(invariants.gaps(KINDS, outages, stops, 3, 3), [])


class ScheduleTest(unittest.TestCase):
    def test_the_seed_fixes_it(self):
        self.assertEqual(make_lanes(1, 600), make_lanes(1, 600))
        self.assertNotEqual(make_lanes(1, 600), make_lanes(2, 600))

    def test_the_rounds_have_every_fault_once(self):
        first, second = make_rounds(1, 600)
        for lane, early, late in zip(make_lanes(1, 600), first, second, strict=True):
            self.assertEqual(early + [replace(fault, at=fault.at + 300) for fault in late], lane)

    def test_it_has_every_kind_and_leaves_long_lived_processes(self):
        for seconds in (MIN_SECONDS, 600, 3600):
            for seed in range(100):
                faults = [fault for lane in make_lanes(seed, seconds) for fault in lane]
                self.assertEqual({(fault.target, fault.action) for fault in faults}, set(KINDS))
                for fault in faults:
                    self.assertLessEqual(fault.at + fault.seconds, seconds)
                    if fault.action == "kill":
                        self.assertNotEqual((fault.target, fault.node), ("agent", NODES[-1]))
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
