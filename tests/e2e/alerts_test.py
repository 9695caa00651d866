#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests the alert rules with promtool, and their consistency with the runbook and the other monitoring files.

Each case changes some series of a healthy cluster and lists all alerts that fire at given times.
monitoring_test.py checks the queries against real daemons.
"""

import itertools
import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import monitoring
import yaml

DAY = 86400
FIRST, SECOND = (f'namespace="virt-scout",job="virt-scout-aggregator",instance="{pod}",pod="{pod}"' for pod in "ab")
AGENT = 'namespace="virt-scout",job="virt-scout-agent",instance="c",pod="c",node="n1"'
EXPORTER, REPLACEMENT = (f'namespace="virt-scout",job="virt-scout-exporter",instance="{pod}",pod="{pod}"' for pod in "de")
NEVER = "_"
ALERTS = monitoring.alerts() + monitoring.alerts(monitoring.EXPORTER)


def series(metric, target=FIRST, **labels):
    name = metric if metric.startswith(("up", "process_")) else f"virt_scout_{metric}"
    return name + "{" + ",".join([target, *(f'{key}="{value}"' for key, value in labels.items())]) + "}"


def steps(first, *changes):
    """Samples 0 to 200: the first value, then (time, value) changes. None makes the series disappear."""
    values, points = [], [(0, first), *changes, (201, None)]
    for (begin, value), (end, _) in itertools.pairwise(points):
        if value is None:
            values += ["stale" if begin else "_"] + ["_"] * (end - begin - 1)
        else:
            values += [str(value)] * (end - begin)
    return " ".join(values)


def ended(reason, outcome="released"):
    return series("agent_evacuations_ended_total", AGENT, outcome=outcome, reason=reason)


ACT = series("evacuation_mode", mode="act")
GIVEN_UP = series("evacuations_given_up_total")
SERVING = series("serving_certificate_expires_seconds")
AGENT_SERVING = series("agent_serving_certificate_expires_seconds", AGENT)
MISSING = series("node_agent_missing", node="n1")
HEALTHY = {
    series("up"): 1, series("up", SECOND): 1, series("up", AGENT): 1,
    series("process_start_time_seconds"): 1, series("process_start_time_seconds", AGENT): 1,
    series("leader"): 1, series("leader", SECOND): 0,
    series("agent_streams"): 1, series("agent_streams", SECOND): 0,
    series("cluster_kind_followed", kind="nodes"): 1,
    series("protected_vms"): 3, series("unprotected_vms", reason="no-hook"): 0,
    series("nodes_without_agent"): 0,
    series("vms_may_run_twice"): 0, series("vms_may_run_twice", SECOND): 0,
    series("cross_cluster_migrations_stuck"): 0,
    ACT: 1, GIVEN_UP: 0, ended("too-late"): 0,
    SERVING: DAY, AGENT_SERVING: DAY, series("authority_expires_seconds"): 122 * DAY,
    series("peer_trust_expires_seconds", peer="west"): 200 * DAY,
    series("agent_guests", AGENT): 3, series("agent_hypervisor_connected", AGENT): 1,
    series("pressure_available", AGENT, signal="memory.available"): 1000,
    series("pressure_warning", AGENT, signal="memory.available", kind="hard"): 0,
}


def gone(target, minute):
    """The scrapes of the target fail from that minute on."""
    changes = {name: steps(value, (minute, None)) for name, value in HEALTHY.items() if target in name}
    return changes | {series("up", target): steps(1, (minute, 0))}


def leader_change(minute):
    """The first replica stops leading, and the second leads and has counted two minutes later."""
    changes = {series("leader"): steps(1, (minute, 0)), series("leader", SECOND): steps(0, (minute + 2, 1))}
    for metric in ("protected_vms", "nodes_without_agent"):
        changes |= {series(metric): steps(0, (minute, None)), series(metric, SECOND): steps(None, (minute + 2, 0))}
    return changes


def handed_over(metric, minute, **labels):
    """A series that only the leader reports is 1 throughout a leader change."""
    return leader_change(minute) | {series(metric, **labels): steps(1, (minute, None)),
                                    series(metric, SECOND, **labels): steps(None, (minute + 2, 1))}


# name: (changed series, {time: the alerts that fire, without their prefix}). Times are minutes.
CASES = {
    "healthy": ({}, {1: "", 60: "", 200: ""}),
    "leader change": (leader_change(20), {21: "", 22: "", 25: "", 60: ""}),
    "no leader": ({series("leader"): steps(1, (20, 0))}, {22: "", 23: "NoLeader"}),
    "all aggregators down": (gone(FIRST, 20) | gone(SECOND, 20), {23: "NoLeader", 35: "NoLeader ScrapeFailing"}),
    "nothing is scraped": (dict.fromkeys(HEALTHY, NEVER), {5: "NoLeader"}),
    "standby down": (gone(SECOND, 20), {34: "", 35: "ScrapeFailing"}),
    "agent not scraped": (gone(AGENT, 20), {34: "", 35: "ScrapeFailing"}),
    "no agent is a target": ({name: NEVER for name in HEALTHY if AGENT in name}, {15: "ScrapeFailing"}),
    "agent down": (gone(AGENT, 20) | {MISSING: steps(None, (20, 1))}, {29: "", 30: "AgentMissing", 60: "AgentMissing"}),
    "agent never started": ({series("node_agent_missing", node="n2"): 1}, {10: "AgentMissing"}),
    "agent missing during a leader change": (handed_over("node_agent_missing", 20, node="n2"),
                                             {21: "AgentMissing", 25: "AgentMissing"}),
    "rolling update": ({series("node_agent_missing", node=f"m{at}"): steps(None, (at, 1), (at + 4, None))
                        for at in range(3, 60, 3)}, {30: "", 60: ""}),
    "agent cannot see VMs": ({series("agent_hypervisor_connected", AGENT): 0}, {9: "", 10: "AgentCannotReadNode"}),
    "agent has no signal": ({series("pressure_available", AGENT, signal="memory.available"): NEVER},
                            {10: "AgentCannotReadNode"}),
    "VMs not counted": ({series("protected_vms"): NEVER}, {9: "", 10: "ClusterStateUnknown"}),
    "agents not counted": ({series("nodes_without_agent"): NEVER}, {10: "ClusterStateUnknown"}),
    "watch fails": ({series("cluster_kind_followed", kind="nodes"): 0}, {10: "ClusterStateUnknown"}),
    "restarts": ({series("process_start_time_seconds"): steps(1, (10, 2), (15, 3), (20, 4))},
                 {19: "", 20: "Restarting", 45: ""}),
    "may run twice": ({series("vms_may_run_twice"): steps(0, (20, 1), (30, 0))},
                      {19: "", 20: "VMMayRunTwice", 36: ""}),
    "may run twice during a leader change": (handed_over("vms_may_run_twice", 20), {21: "VMMayRunTwice"}),
    "stuck": (handed_over("cross_cluster_migrations_stuck", 5), {9: "", 10: "CrossClusterMigrationStuck"}),
    "cross-cluster with pre-flight": ({series("migrations_total", cause="cross-cluster"): 1}, {60: ""}),
    "cross-cluster without pre-flight": (
        {series("migrations_total", cause="cross-cluster"): steps(None, (20, 1)),
         series("vms_may_run_twice"): NEVER, series("vms_may_run_twice", SECOND): NEVER},
        {19: "", 30: "CrossClusterMigrationsUnwatched"}),
    "given up": ({ended("too-late"): steps(0, (100, 1)), GIVEN_UP: steps(0, (100, 1))},
                 {99: "", 100: "EvacuationGivenUp", 125: "EvacuationGivenUp", 131: ""}),
    "given up, first sample is 1": ({ended("failed"): steps(None, (100, 1))},
                                    {100: "EvacuationGivenUp", 125: "EvacuationGivenUp", 131: ""}),
    "given up, the node is down": ({GIVEN_UP: steps(0, (100, 1))}, {100: "EvacuationGivenUp", 131: ""}),
    "given up, a new leader starts at 1": ({series("evacuations_given_up_total", SECOND): steps(None, (100, 1))},
                                           {100: "EvacuationGivenUp", 131: ""}),
    "given up without a leader": (gone(FIRST, 20) | {ended("leaderless"): steps(0, (100, 1))},
                                  {100: "EvacuationGivenUp NoLeader ScrapeFailing"}),
    "given up long ago, gap in scrapes": ({ended("too-late"): steps(0, (5, 1), (100, None), (110, 1))},
                                          {111: "", 135: ""}),
    "ordinary stops": ({name: steps(0, (100, 1)) for name in (
        ended("moved", "moved"), ended("deleted"), ended("unwanted"), ended("stopped"))}, {101: ""}),
    "mode observe": ({ACT: 0, ended("too-late"): steps(0, (100, 1)), series("unprotected_vms", reason="no-hook"): 3,
                      series("unprotected_vms", reason="strategy"): 3}, {101: ""}),
    "unprotected": (handed_over("unprotected_vms", 20, reason="no-hook"), {29: "", 30: "VMsUnprotected"}),
    "protection unknown": ({series("unprotected_vms", reason="unknown"): 1}, {30: "VMsUnprotected"}),
    "not evacuable": ({series("unprotected_vms", reason="strategy"): 1}, {29: "", 30: "VMsNotEvacuable"}),
    "pressure": ({series("pressure_warning", AGENT, signal="memory.available", kind="hard"): steps(0, (20, 1), (22, 0))},
                 {19: "", 20: "NodePressureExpected", 28: ""}),
    "full launcher": ({series("launcher_memory_headroom_bytes", AGENT, vm="shop/db"):
                       steps(32 << 20, (10, 1 << 20), (11, 32 << 20), (20, 31 << 20), (30, 1 << 30))},
                      {12: "", 21: "", 22: "LauncherNearLimit", 30: ""}),
    "aggregator's certificate": ({SERVING: 5 * 3600}, {70: "", 71: "CertificateExpiring"}),
    "agent's certificate": ({AGENT_SERVING: 5 * 3600}, {70: "", 71: "CertificateExpiring"}),
    "CA": ({series("authority_expires_seconds"): 30 * DAY + 3600}, {70: "", 71: "CAExpiring"}),
    "peer": ({series("peer_trust_expires_seconds", peer="west"): 30 * DAY + 3600}, {70: "", 71: "PeerTrustExpiring"}),
    "peer without a readable CA": ({series("peer_trust_expires_seconds", peer="north"): 0}, {10: "PeerTrustExpiring"}),
}
# A certificate of 25 hours is renewed after two thirds of its life, which began an hour before it was issued.
DAILY = steps(DAY, *((hour, hour * 3600 + DAY) for hour in range(16, 200, 16)))
# Times are hours.
LONG_CASES = {
    "daily certificates": ({SERVING: DAILY, AGENT_SERVING: DAILY}, dict.fromkeys(range(1, 200), "")),
    "a user's certificate": ({SERVING: 14 * DAY + 12 * 3600, AGENT_SERVING: NEVER},
                             {180: "", 183: "CertificateExpiring"}),
}


def finding(code, target=EXPORTER, cause="a", subject="vm/shop/db"):
    return series("check_subject_info", target, code=code, cause=cause, subject=subject)


def omitted(code):
    return series("check_omitted_subjects", EXPORTER, code=code)


def checks(target=EXPORTER, start=0, end=201):
    """An exporter completes a check each minute from start until end."""
    return {series("check_complete", target): steps(None, (start, 1), (end, None)) if start else steps(1, (end, None)),
            series("check_timestamp_seconds", target): "0+60x200"}


COMPLETE, RESTARTING = (series(name, EXPORTER) for name in ("check_complete", "check_restarting"))
NO_INPUT = series("check_subjects", EXPORTER, code="missing-input", severity="unknown")
QUIET = {omitted("vm-down"): 0, omitted("drain-blocked"): 0, RESTARTING: 0, NO_INPUT: 0}
# These cases also have the exporter's rules. The others show that a cluster without it gets none of its alerts.
EXPORTER_CASES = {name: (checks() | QUIET | changes, expected)
                  for name, (changes, expected) in {
    "no finding": ({}, {1: "", 60: "", 200: ""}),
    "blocker": ({finding("drain-blocked"): steps(None, (20, 1), (60, None))}, {34: "", 35: "DrainWouldBlock", 66: ""}),
    "the upgrade would stop a VM": ({finding("platform-stops-vm"): 1}, {15: "DrainWouldBlock"}),
    "a migration would time out": ({finding("will-not-converge"): 1}, {15: "DrainWouldBlock"}),
    "unnamed blockers": ({omitted("drain-blocked"): 3}, {15: "DrainWouldBlock"}),
    "other findings": ({finding(code): 1 for code in ("drain-waits", "drain-may-block", "node-unhealthy")}, {60: ""}),
    "short findings of one VM after another": (
        {finding(code, subject=f"vm/shop/{at}"): steps(None, (at, 1), (at + length, None))
         for at in range(1, 60, 4) for code, length in (("drain-blocked", 8), ("vm-down", 1))},
        dict.fromkeys(range(1, 70), "")),
    "a finding in every other check": ({finding("drain-blocked"): "1 stale " * 40}, dict.fromkeys(range(20, 24), "")),
    "one node after another reboots": (
        {finding("drain-blocked"): steps(None, (20, 1), (120, None)), COMPLETE: steps(1, (20, 0), (120, 1)),
         RESTARTING: steps(0, (20, 1), (120, 0))}, dict.fromkeys((40, 119, 122, 140), "")),
    "a blocker from before a reboot": ({finding("drain-blocked"): 1, RESTARTING: steps(0, (20, 1), (35, 0))},
                                       dict.fromkeys((19, 30, 36), "DrainWouldBlock")),
    "a blocker that outlasts a reboot": ({finding("drain-blocked"): 1, RESTARTING: steps(1, (10, 0))},
                                         {24: "", 25: "DrainWouldBlock"}),
    "missing input during reboots": ({COMPLETE: 0, RESTARTING: 1, NO_INPUT: 1}, {15: "CheckStale"}),
    "VM down": ({finding("vm-down"): steps(None, (20, 1), (40, None))}, {24: "", 25: "VMDown", 44: ""}),
    "VM down, changing cause": ({finding("vm-down", cause=str(at)): steps(None, (at, 1), (at + 1, None))
                                 for at in range(20, 30)}, {25: "VMDown"}),
    "unnamed VMs down": ({omitted("vm-down"): 3}, {5: "VMDown"}),
    "exporter moves to another node": (
        checks(end=30) | checks(REPLACEMENT, start=33) | {finding("drain-blocked"): steps(1, (30, None)),
                                                          finding("drain-blocked", REPLACEMENT): steps(None, (33, 1))},
        dict.fromkeys((29, 32, 36, 60), "DrainWouldBlock")),
    "exporter gone": (checks(end=30), {44: "", 45: "CheckStale", 200: "CheckStale"}),
    "exporter never started": ({COMPLETE: NEVER}, {15: "CheckStale"}),
    "incomplete": ({COMPLETE: steps(1, (20, 0), (30, 1), (40, 0))}, {35: "", 54: "", 55: "CheckStale"}),
    "old result": ({series("check_timestamp_seconds", EXPORTER): 0}, {29: "", 30: "CheckStale"}),
}.items()}


def promtool_test(name, changes, expected, unit):
    def firing(time, names):
        return {"expr": 'group by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{time}{unit}",
                "exp_samples": [{"labels": f'{{alertname="VirtScout{each}"}}', "value": 1}
                                for each in names.split()]}
    return {"name": name, "interval": f"1{unit}",
            "input_series": [{"series": key, "values": values if isinstance(values, str) else steps(values)}
                             for key, values in (HEALTHY | changes).items() if values != NEVER],
            "promql_expr_test": [firing(time, names) for time, names in expected.items()]}


class RulesTest(unittest.TestCase):
    promtool = ""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="virt-scout-alerts.")))
        (self.folder / "rules.yaml").write_text(monitoring.rule_file())
        (self.folder / "exporter.yaml").write_text(monitoring.rule_file(monitoring.EXPORTER))

    def expect_success(self, *words):
        done = subprocess.run([self.promtool, *words], cwd=self.folder, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=500, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_syntax(self):
        self.expect_success("check", "rules", "--lint-fatal", "rules.yaml", "exporter.yaml")

    def test_cases(self):
        for cases, unit, *more in ((CASES, "m"), (LONG_CASES, "h"), (EXPORTER_CASES, "m", "exporter.yaml")):
            for name, case in cases.items():
                with self.subTest(name):
                    (self.folder / "test.yaml").write_text(json.dumps({
                        "rule_files": ["rules.yaml", *more], "evaluation_interval": f"1{unit}",
                        "tests": [promtool_test(name, *case, unit)]}))
                    self.expect_success("test", "rules", "test.yaml")

    def test_each_alert_fires_in_some_case(self):
        cases = (CASES | EXPORTER_CASES).values()
        fired = {f"VirtScout{name}" for _, expected in cases for name in " ".join(expected.values()).split()}
        self.assertEqual(fired, {rule["alert"] for rule in ALERTS})


class FilesTest(unittest.TestCase):
    def test_the_runbook_has_an_entry_for_each_alert(self):
        entries = re.findall(r"^### (VirtScout\w+)$", (monitoring.ROOT / "docs/guide/monitor.md").read_text(), re.MULTILINE)
        self.assertEqual(entries, [rule["alert"] for rule in ALERTS])
        for rule in ALERTS:
            self.assertEqual(rule["annotations"]["runbook"], f"docs/guide/monitor.md#{rule['alert'].lower()}")
            self.assertIn(rule["labels"]["severity"], ("critical", "warning", "info"))

    def test_each_queried_metric_is_documented(self):
        documented = set(re.findall(r"\w+", (monitoring.ROOT / "docs/reference/metrics.md").read_text())) | {"up"}
        for query in ALERTS + monitoring.panel_queries():
            self.assertLessEqual({name for name, _ in monitoring.selectors(query["expr"])}, documented)

    def test_the_reference_lists_exactly_the_metrics_in_the_code(self):
        sources = [path for folder in ("agent", "aggregator", "cli", "lib")
                   for path in (monitoring.ROOT / folder).rglob("*.cpp")]
        exported = {name for path in sources for name in re.findall(r'"(virt_scout_\w+)', path.read_text())}
        page = (monitoring.ROOT / "docs/reference/metrics.md").read_text()
        self.assertTrue(exported)
        self.assertEqual(set(re.findall(r"virt_scout_\w+", page)), exported)

    def test_panels_use_the_data_source_variable(self):
        board = monitoring.dashboard()
        self.assertEqual([each["name"] for each in board["templating"]["list"]], ["datasource"])
        self.assertEqual({panel["datasource"]["uid"] for panel in board["panels"] if "targets" in panel},
                         {"${datasource}"})

    def test_the_scrape_configs_match_the_pod_monitors(self):
        monitors = [each for folder in (monitoring.MONITORING, monitoring.EXPORTER)
                    for each in yaml.safe_load_all((folder / "podmonitors.yaml").read_text())]
        for monitor, job in zip(monitors, monitoring.scrape_configs(), strict=True):
            spec, name = monitor["spec"], job["job_name"]
            (endpoint,) = spec["podMetricsEndpoints"]
            self.assertEqual(spec["selector"], {"matchLabels": {spec["jobLabel"]: name}})
            self.assertEqual(spec["jobLabel"], "app.kubernetes.io/name")
            self.assertEqual(job["relabel_configs"][0]["regex"], f"{name};{endpoint['port']}")
            self.assertEqual(job["scrape_interval"], endpoint["interval"])
            # The operator adds the first two labels itself.
            labels = {"namespace": ["__meta_kubernetes_namespace"], "pod": ["__meta_kubernetes_pod_name"]}
            labels |= {each["targetLabel"]: each["sourceLabels"] for each in endpoint.get("relabelings", [])}
            self.assertEqual({each["target_label"]: each["source_labels"] for each in job["relabel_configs"]
                              if "target_label" in each}, labels)


if __name__ == "__main__":
    RulesTest.promtool = monitoring.program("promtool")
    unittest.main(verbosity=2)
