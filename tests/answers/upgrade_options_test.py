# SPDX-License-Identifier: Apache-2.0
"""The options that describe an upgrade: stops, the drain deadline, the nodes' own time and the window."""

import re
import unittest

import contract
from check_test import HealthyCluster
from cluster_builder import DAY, set_condition
from guard_test import HARMLESS, HAZARDS, cluster_of
from histories import add_history
from upgrade_procedure_test import HOSTNAME, ProcedureTest, causes, order

COMMANDS = (["check"], ["drain-plan", "--all"], ["drain", "--all", "--dry-run"])


def warning_codes(answer):
    return [each["code"] for each in answer["warnings"]]


def planned(answer):
    return causes([each for each in answer["shutdowns"] if each["planned"]])


class OptionTest(ProcedureTest):
    def setUp(self):
        super().setUp()
        self.hosts = self.nodes(256, 256, 256)

    def run_words(self, *words, exit_code):
        return self.scoutctl(*words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)

    def plan(self, words="--all", exit_code=0):
        answer = super().plan(words, exit_code)
        self.assertEqual(contract.violations("drain-plan-nodes", answer), [])
        return answer


class SharedOptionsTest(OptionTest):
    def test_each_command_takes_them(self):
        self.cluster = HealthyCluster()
        self.cluster.vm("db", "n2")
        words = "--max-unavailable 2 --stop web --skip prod/db --stop-unmovable --node-time 10m --window 4h"
        for command in COMMANDS:
            with self.subTest(command):
                self.run_words(*command, *words.split(), "--drain-deadline", "1h30m", exit_code=0)

    def test_each_command_rejects_bad_values(self):
        self.cluster.vm("web", "n1")
        bad = [
            [f"{flag}={value}"]
            for flag in ("--drain-deadline", "--node-time", "--window")
            for value in ("0", "0s", "-5m", "5", "soon", "10ms")
        ]
        bad += [["--max-unavailable", "0"], ["--storage-class", "fast"], ["--stop", "web", "--skip", "web"]]
        for command in COMMANDS:
            for words in bad:
                with self.subTest(command=command, words=words):
                    self.assertIn(words[0].split("=")[0], self.run_words(*command, *words, exit_code=2).stderr)
            self.assertIn("wbe", self.run_words(*command, "--stop", "wbe", exit_code=2).stderr)

    def test_a_node_loss_takes_none(self):
        for words in ("--window 1h", "--stop-unmovable", "--move-disks"):
            self.run_words("drain-plan", "--fail", "any", *words.split(), exit_code=2)

    def test_check_drains_several_nodes_at_once(self):
        self.cluster.vm("web", "n1")
        self.assertEqual(self.findings("--code", "drain-blocked"), {})
        self.assertEqual(self.findings("--max-unavailable", "3")["drain-blocked", "same-step"], ["vmi/prod/web"])

    def test_a_blocked_node_names_fail_on(self):
        self.cluster.vm("db", "n1", selector={HOSTNAME: "n1"})
        self.assertIn("--fail-on", self.run_words("drain-plan", "n1", exit_code=0).stdout)
        self.assertNotIn("--fail-on", self.run_words("drain-plan", "n2", exit_code=0).stdout)
        self.assertNotIn("--fail-on", self.run_words("drain-plan", "n1", "--fail-on", "error", exit_code=1).stdout)


class StopTest(OptionTest):
    def setUp(self):
        super().setUp()
        self.cluster.vm("web", "n1")
        self.cluster.vm("db", "n1", selector={HOSTNAME: "n1"})

    def test_stop_unmovable_stops_only_the_blockers(self):
        self.plan("--all", 1)
        answer = self.plan("--all --stop-unmovable")
        self.assertEqual((answer["verdict"], planned(answer)), ("completes", {"db": "pinned"}))
        self.assertEqual(answer["warnings"], [])
        self.assertEqual([each["vmi"] for each in answer["steps"][0]["migrations"]], ["prod/web"])
        findings = self.findings("--stop-unmovable")
        self.assertEqual(findings["drain-shuts-down", "pinned"], ["vmi/prod/db"])
        self.assertNotIn(("drain-blocked", "pinned"), findings)

    def test_stop_unmovable_migrates_whatever_the_eviction_strategy(self):
        for name in ("External", "None"):
            self.cluster.vm(name.lower(), "n2")["spec"]["evictionStrategy"] = name
        self.assertEqual(causes(self.plan("--all --stop-unmovable")["shutdowns"]), {"db": "pinned"})
        answer = self.plan("--all --stop-unmovable --platform kubernetes")
        self.assertEqual(planned(answer), {"db": "pinned", "external": "external-strategy"})

    def test_named_vms_do_not_migrate(self):
        answer = self.plan("--all --stop web --skip db")
        self.assertEqual(planned(answer), {"web": "stop-requested", "db": "skipped"})
        self.assertEqual([step["migrations"] for step in answer["steps"]], [[], [], []])
        self.assertEqual(causes(self.plan("--all --stop web", 1)["blockers"]), {"db": "pinned"})

    def test_a_skipped_vm_survives_a_plain_drain(self):
        answer = self.plan("n1 --skip db --fail-on warning")
        self.assertEqual((answer["shutdowns"], warning_codes(answer)), ([], ["vm-skipped"]))

    def test_the_guard_decides_as_in_drain(self):
        for hazard in (*HARMLESS, *HAZARDS):
            self.cluster = cluster_of([hazard], ["host-device"])
            name = f"{hazard}--host-device"
            code = 0 if hazard in HARMLESS else 1
            with self.subTest(hazard):
                self.run_words("drain", "--all", "--dry-run", "--stop-unmovable", exit_code=code)
                answer = self.plan("--all --stop-unmovable", code)
                self.assertEqual((name in planned(answer), name in causes(answer["blockers"])), (not code, bool(code)))
                answer = self.plan(f"--all --stop {name}", code)
                self.assertEqual(causes(answer["blockers"]), {name: "stop-refused"} if code else {})

    def test_a_restart_must_not_destroy_the_disk_of_a_skipped_vm(self):
        self.cluster = cluster_of(["claim-deleted"], ["host-device"])
        answer = self.plan("--all --skip claim-deleted--host-device", 1)
        self.assertEqual(list(causes(answer["blockers"]).values()), ["stop-refused"])


class DeadlineTest(OptionTest):
    def slow_vm(self):
        """Its own last migration took 140 s."""
        vmi = self.cluster.vm("slow", "n1", 1)
        add_history(self.cluster, vmi, ["slow"])
        return vmi

    def on_talos(self):
        for node in self.hosts:
            node["status"]["nodeInfo"]["osImage"] = "Talos (v1.13.2)"

    def test_no_deadline_by_default(self):
        self.slow_vm()
        answer = self.plan()
        self.assertEqual((answer["drainDeadlineSeconds"], answer["window"]), (None, None))
        self.assertEqual(answer["totalSeconds"], answer["seconds"])
        self.assertEqual({(step["nodeSeconds"], step["exceedsDeadline"]) for step in answer["steps"]}, {(0, False)})

    def test_a_measured_overrun_blocks_and_the_proposed_value_suffices(self):
        self.slow_vm()
        answer = self.plan("n1 n3 --max-unavailable 1 --drain-deadline 2m", 1)
        self.assertEqual([step["exceedsDeadline"] for step in answer["steps"]], [True, False])
        (blocker,) = answer["blockers"]
        self.assertEqual((answer["verdict"], blocker["cause"], blocker["object"]), ("blocks", "deadline", "node/n1"))
        enough = re.search(r"\b\d+m\b", blocker["fix"])[0]
        self.plan(f"--all --drain-deadline {enough} --fail-on warning")
        self.assertIn("node/n1", self.findings("--drain-deadline", "2m")["drain-blocked", "deadline"])
        self.run_words("check", "--drain-deadline", "2m", "--cause", "deadline", exit_code=1)

    def test_the_deadline_itself_is_in_time(self):
        self.slow_vm()
        seconds = self.plan("n1 --drain-deadline 1h")["seconds"]
        self.plan(f"n1 --drain-deadline {seconds - 1}s", 1)
        answer = self.plan(f"n1 --drain-deadline {seconds}s")
        self.assertEqual((answer["steps"][0]["exceedsDeadline"], warning_codes(answer)), (False, ["deadline"]))
        self.assertIn("node/n1", self.findings(f"--drain-deadline={seconds}s")["drain-may-block", "deadline"])

    def test_an_assumed_overrun_is_unknown(self):
        self.cluster.vm("large", "n1", 128)
        answer = self.plan("--all --drain-deadline 1m", 3)
        self.assertEqual((answer["verdict"], answer["blockers"]), ("unknown", []))
        self.assertEqual((len(answer["unknowns"]), answer["warnings"]), (1, []))
        self.assertTrue(answer["steps"][0]["exceedsDeadline"])
        self.assertNotEqual((answer["proposedOrder"] or {}).get("verdict"), "completes")
        findings = self.findings("--drain-deadline", "1m")
        # A cluster that has not migrated a VM yet is healthy, so the nightly check only warns.
        warning = ("drain-may-block", "deadline")
        self.assertIn("node/n1", findings[warning])
        self.assertEqual([key for key in findings if key[1] in ("deadline", "drain")], [warning])

    def test_an_unknown_duration_is_not_in_time(self):
        add_history(self.cluster, self.cluster.vm("busy", "n1", 1), ["timeout"])
        answer = self.plan("n1 --drain-deadline 10h --window 10h", 3)
        self.assertTrue(answer["steps"][0]["exceedsDeadline"])
        self.assertEqual((answer["window"]["steps"], answer["window"]["windows"]), (0, None))
        self.assertIn("node/n1", self.findings("--drain-deadline", "10h")["not-checked", "deadline"])
        self.assertEqual(self.plan("n1 --drain-deadline 10h --stop busy")["notConverging"], [])

    def test_talos_allows_five_minutes(self):
        self.on_talos()
        for number in range(6):
            add_history(self.cluster, self.cluster.vm(f"slow-{number}", "n1", 1), ["slow"])
        answer = self.plan("--all", 1)
        self.assertEqual((answer["platform"], answer["drainDeadlineSeconds"]), ("talos", 300))
        self.assertIn("--drain-timeout", answer["blockers"][0]["fix"])
        self.assertIn("node/n1", self.findings()["drain-blocked", "deadline"])
        self.plan("--all --drain-deadline 1h")
        # Talos does not make these drains.
        for words in ("n1 n3", "--all --stop-unmovable", "--all --platform kubernetes"):
            self.assertIsNone(self.plan(words)["drainDeadlineSeconds"])

    def test_openshift_keeps_trying(self):
        self.slow_vm()
        self.assertEqual(self.plan("--all --platform openshift")["drainDeadlineSeconds"], 3600)
        answer = self.plan("--all --platform openshift --drain-deadline 1m --fail-on warning")
        self.assertEqual((answer["verdict"], warning_codes(answer)), ("completes", ["deadline-retried"]))
        self.assertIn(
            "node/n1", self.findings("--platform=openshift", "--drain-deadline=1m")["drain-waits", "deadline"]
        )

    def test_a_blocker_stays_apart_from_the_deadline(self):
        self.on_talos()
        vmi = self.cluster.vm("gpu", "n1")
        set_condition(vmi, "LiveMigratable", False, DAY, reason="HostDeviceNotLiveMigratable", message="PCI")
        self.assertEqual(causes(self.plan("--all", 1)["blockers"]), {"gpu": "host-device"})


class WindowTest(OptionTest):
    def setUp(self):
        super().setUp()
        for number in (1, 2, 3):
            self.cluster.vm(f"vm-{number}", f"n{number}", 16)

    def test_node_times_delay_later_steps(self):
        plain, timed = self.plan(), self.plan("--all --node-time 10m")
        self.assertEqual((timed["seconds"], timed["range"]), (plain["seconds"], plain["range"]))
        self.assertEqual(timed["totalSeconds"], plain["seconds"] + 1800)
        for number, (before, after) in enumerate(zip(plain["steps"], timed["steps"], strict=True)):
            self.assertEqual((after["nodeSeconds"], after["seconds"]), (600, before["seconds"]))
            self.assertEqual(after["startSeconds"], before["startSeconds"] + 600 * number)
            self.assertEqual(min(each["startSeconds"] for each in after["migrations"]), after["startSeconds"])

    def test_nodes_of_one_step_restart_together(self):
        answer = self.plan("--all --node-time 10m --max-unavailable 2 --window 15m")
        self.assertEqual(order(answer), [["n1", "n2"], ["n3"]])
        self.assertEqual(answer["totalSeconds"], answer["seconds"] + 1200)
        self.assertEqual([answer["window"][key] for key in ("steps", "nodes", "windows")], [1, 2, 2])

    def test_a_step_fits_if_it_ends_in_time(self):
        end = self.plan("--all --node-time 10m")["steps"][2]["startSeconds"]
        for seconds, expected in ((end, [2, 1, 2]), (end - 1, [1, 1, 3]), (36000, [3, 3, 1])):
            window = self.plan(f"--all --node-time 10m --window {seconds}s")["window"]
            self.assertEqual(
                [window[key] for key in ("seconds", "steps", "slowSteps", "windows")], [seconds, *expected]
            )

    def test_a_step_that_fits_no_window(self):
        answer = self.plan("--all --node-time 1h --window 1h")
        self.assertEqual((answer["window"]["steps"], answer["window"]["windows"]), (0, None))
        self.assertEqual(warning_codes(answer), ["window"])
        findings = self.findings("--node-time=1h", "--window=1h")
        self.assertEqual(findings["drain-may-block", "window"], ["node/n1", "node/n2", "node/n3"])

    def test_a_window_without_node_times_names_the_flag(self):
        self.cluster = HealthyCluster()
        for command in COMMANDS[:2]:
            self.assertIn("--node-time", self.run_words(*command, "--window=4h", exit_code=0).stdout)
            self.assertNotIn(
                "--node-time", self.run_words(*command, "--window=4h", "--node-time=5m", exit_code=0).stdout
            )

    def test_times_are_rounded_up(self):
        total = self.plan("--all --node-time 70m")["totalSeconds"]
        text = self.run_words("drain-plan", "--all", "--node-time", "70m", exit_code=0).stdout
        hours, minutes = map(int, re.search(r"(\d+) h (\d+) min", text).groups())
        self.assertIn(hours * 3600 + minutes * 60 - total, range(300))


if __name__ == "__main__":
    unittest.main()
