# SPDX-License-Identifier: Apache-2.0
"""`scoutctl check` on dumps, and on a mock API server and aggregator on loopback."""

import unittest
from xml.etree import ElementTree

from cluster_builder import Cluster, ago, set_condition, set_phase, uid_of
from harness import AnswerTest, without
from sources_test import SourceTest

MIB = 1 << 20
FINDING_KEYS = ["code", "severity", "subjects", "text", "fix", "cause", "summary", "commands", "affected", "details"]
FINDING_KEYS += ["actions", "cost", "risks"]


class HealthyCluster(Cluster):
    """Three equal nodes with protection turned on."""

    def __init__(self):
        super().__init__()
        self.nodes("n1", "n2", "n3")
        self.control_plane()
        self.config = self.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, status={})
        self.config["spec"] = {"evacuation": {"mode": "act"}}
        set_condition(self.config, "Protecting", True, 60, reason="PreStopHook")
        self.web = self.vm("web", "n1")

    def node(self, name, *arguments, **options):
        node = super().node(name, *arguments, **options)
        outlasts_vms = {"priority": 2000001000, "tolerations": [{"operator": "Exists"}]}
        self.get("Pod", f"virt-handler-{name}")["spec"] |= outlasts_vms
        return node

    def vm(self, name, node, gib=1, **options):
        vmi = super().vm(name, node, gib, **options)
        self.add_hook(vmi)
        return vmi

    def pinned(self, name, node):
        return self.vm(name, node, selector={"kubernetes.io/hostname": node})

    def policy(self, name, **spec):
        spec.setdefault("selectors", {"namespaceSelector": {"kubernetes.io/metadata.name": "prod"}})
        self.add("migrations.kubevirt.io/v1alpha1", "MigrationPolicy", name, None, spec=spec)


class Findings:
    def expect(self, exit_code, expected, *words, **options):
        """Compares the codes and subjects, in order, and returns the findings."""
        answer = self.answer("check", *words, exit_code=exit_code, **options)
        self.assertEqual(list(answer), ["schema", "findings", "platform", "time", "accepted", "unusedAccepts"])
        findings = answer["findings"]
        self.assertEqual([(each["code"], *each["subjects"]) for each in findings], expected, findings)
        for each in findings:
            self.assertEqual(list(each), FINDING_KEYS)
            self.assertRegex(each["cause"], "^[a-z-]+$")
            self.assertEqual({detail["subject"] for detail in each["details"]}, set(each["subjects"]) or {""})
            self.assertTrue(each["text"] and each["fix"], each)
        return findings


class DumpTest(Findings, AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = HealthyCluster()

    def check(self, exit_code, expected, *words):
        return self.expect(exit_code, expected, "--from", self.dump(self.cluster.objects), *words)

    def text(self, *words, exit_code):
        return self.scoutctl("check", "--from", self.dump(self.cluster.objects), *words, exit_code=exit_code).stdout

    def test_a_healthy_cluster_gives_one_line(self):
        self.assertEqual(self.text(exit_code=0), "No problems found in 3 nodes and 1 running VM (no agent reports).\n")
        self.check(0, [], "--fail-on", "info")
        suite = ElementTree.fromstring(self.text("-o", "junit", exit_code=0))[0]
        self.assertEqual((suite.get("tests"), suite.get("failures"), len(suite)), ("1", "0", 1))

    def test_a_vm_that_hangs_the_third_drain_is_named_once(self):
        self.cluster.pinned("db", "n3")
        (finding,) = self.check(1, [("drain-blocked", "vmi/prod/db")])
        self.assertIn("n3 (step 3 of 3)", finding["text"])
        self.assertIn("kubernetes.io/hostname", finding["commands"][0])
        self.assertIn("\nerror drain-blocked (pinned): vmi/prod/db\n", self.text(exit_code=1))
        self.check(0, [("drain-blocked", "vmi/prod/db")], "--fail-on", "never")
        self.check(0, [], "-n", "kubevirt")

    def test_a_dump_on_stdin_gives_the_findings_from_objects_and_records(self):
        self.cluster.pinned("db", "n3")
        self.cluster.web["status"]["evacuationNodeName"] = "n2"
        expected = [("drain-blocked", "vmi/prod/db"), ("migration-waiting", "vmi/prod/web")]
        self.expect(1, expected, "--from", "-", stdin=self.dump(self.cluster.objects).read_text())

    def test_equal_findings_are_grouped_and_warnings_fail_on_request(self):
        for name in ("a", "b"):
            self.cluster.vm(name, "n2")["spec"]["evictionStrategy"] = "None"
        expected = [("drain-shuts-down", "vmi/prod/a", "vmi/prod/b")]
        self.check(0, expected)
        self.check(1, expected, "--fail-on", "warning")

    def test_a_node_where_the_migration_fails(self):
        reason = "operation failed: guest CPU doesn't match specification: missing features: hle,rtm"
        self.cluster.fail_in_libvirt(self.cluster.migration(self.cluster.web, "refused", 3000), "n2", reason, 3000)
        self.check(1, [("migration-may-fail", "vmi/prod/web"), ("vm-unhealthy", "vmi/prod/web")])

    def test_protection_that_is_off_is_one_finding(self):
        self.cluster.vm("db", "n2")
        self.cluster.config["spec"]["evacuation"]["mode"] = "observe"
        self.check(0, [("protection-off",)])

    def test_a_launcher_without_the_hook(self):
        del self.cluster.launcher(self.cluster.web)["spec"]["containers"][0]["lifecycle"]
        (finding,) = self.check(0, [("vm-unprotected", "vmi/prod/web")])
        self.assertEqual((finding["cause"], finding["commands"]), ("no-hook", ["scoutctl migrate prod/web"]))

    def test_only_recent_failures_in_a_row_count(self):
        def end(name, phase, age):
            set_phase(self.cluster.migration(self.cluster.web, name, age), phase, age - 5)

        end("old", "Failed", 80 * 3600)
        end("first", "Failed", 3000)
        self.check(0, [("vm-unhealthy", "vmi/prod/web")])
        end("second", "Failed", 2000)
        self.check(1, [("migration-failing", "vmi/prod/web")])
        end("third", "Succeeded", 1000)
        self.check(0, [])

    def test_a_stuck_migration(self):
        self.cluster.migration(self.cluster.web, "waits", 3000)
        findings = self.answer("check", "--from", self.dump(self.cluster.objects), exit_code=1)["findings"]
        self.assertEqual((findings[0]["code"], findings[0]["subjects"]), ("migration-stuck", ["vmi/prod/web"]))

    def test_nodes_and_policies_are_ranked_and_ignore_the_namespace(self):
        set_condition(self.cluster.get("Node", "n2"), "MemoryPressure", True, 60, lastHeartbeatTime=ago(0))
        self.cluster.get("Node", "n3")["metadata"]["labels"]["cpu-vendor.node.kubevirt.io/AMD"] = "true"
        self.cluster.policy("slow", bandwidthPerMigration="1m")
        self.cluster.policy("idle", selectors={"virtualMachineInstanceSelector": {"no": "vm"}}, allowPostCopy=True)
        expected = [("node-under-pressure", "node/n2"), ("node-labels", "node/n3")]
        expected += [("policy-ineffective", "migrationpolicy/slow"), ("policy-unused", "migrationpolicy/idle")]
        self.check(1, expected, "-n", "kubevirt")

    def test_no_capacity_for_the_loss_of_a_node(self):
        vmis = [self.cluster.vm(name, node, gib=150) for name, node in (("a", "n1"), ("b", "n2"), ("c", "n3"))]
        findings = self.answer("check", "--from", self.dump(self.cluster.objects), exit_code=1)["findings"]
        named = [name for each in findings if each["code"] != "vm-unprotected" for name in each["subjects"]]
        self.assertEqual(sorted(named), ["vmi/prod/a", "vmi/prod/b", "vmi/prod/c"], "one problem, one code")
        for vmi in vmis:
            vmi["spec"]["evictionStrategy"] = "None"
        findings = self.answer("check", "--from", self.dump(self.cluster.objects), exit_code=0)["findings"]
        named = [name for each in findings if each["code"] == "no-failover" for name in each["subjects"]]
        self.assertEqual(sorted(named), ["vmi/prod/a", "vmi/prod/b", "vmi/prod/c"])

    def test_missing_input_is_never_clean(self):
        for kind in ("Pod", "KubeVirt", "VirtualMachineInstance", "Node", "PersistentVolumeClaim"):
            with self.subTest(kind):
                dump = self.dump(without(self.cluster.objects, kind))
                findings = self.answer("check", "--from", dump, "--fail-on", "never", exit_code=3)["findings"]
                self.assertIn(kind, "".join(each["text"] for each in findings if each["code"] == "missing-input"))

    def test_junit_keeps_text_as_text(self):
        name = 'a<b>&"\x1b'
        self.cluster.policy(name, bandwidthPerMigration="1m")
        self.cluster.pinned("db", "n3")
        suite = ElementTree.fromstring(self.text("-o", "junit", exit_code=1))[0]
        self.assertEqual([suite.get(key) for key in ("tests", "failures", "skipped")], ["2", "1", "1"])
        self.assertEqual([case[0].tag for case in suite], ["failure", "skipped"])
        self.assertEqual(suite[1].get("name"), 'migrationpolicy/a<b>&"\\x1b')
        self.assertNotIn("\x1b", self.text(exit_code=1))

    def test_bad_arguments(self):
        self.assertIn("--fail-on must be", self.scoutctl("check", "--fail-on", "bad", exit_code=2).stderr)
        self.assertIn("does not support -o html", self.scoutctl("stuck", "-o", "html", exit_code=2).stderr)


class ClusterTest(Findings, SourceTest):
    def setUp(self):
        super().setUp()
        self.cluster = HealthyCluster()
        self.server.objects = self.cluster.objects

    def test_the_namespace_of_the_context_does_not_limit_the_check(self):
        self.cluster.pinned("db", "n3")
        self.use_context(namespace="other")
        self.expect(1, [("drain-blocked", "vmi/prod/db"), ("protection-off",)])

    def test_a_forbidden_kind_is_missing_input(self):
        for plural in ("events", "virtualmachineinstancemigrations"):
            with self.subTest(plural):
                self.server.failures = {plural: 403}
                self.expect(3, [("missing-input",), ("protection-off",)])

    def test_agents_report_pressure_and_full_launchers(self):
        def launcher(name, usage_mib):
            pod = self.cluster.launcher(self.cluster.vm(name, "n1", limits=True))
            return {"vmi": f"prod/{name}", "podUid": uid_of(pod), "usage": usage_mib * MIB}

        threshold = {"signal": "memory.available", "available": 900, "capacity": 9000, "at": 100, "warned": True}
        order = {"signal": "memory.available", "first": [launcher("full", 1280), launcher("fine", 1200)]}
        node = {"name": "n1", "freshness": "FRESH", "pressure": {"thresholds": [threshold], "order": [order]}}
        self.install({"/pressure": {"nodes": [node], "hearsAgents": True}, "/protection": {"vms": []}})
        self.expect(0, [("node-near-eviction", "node/n1"), ("launcher-near-limit", "vmi/prod/full")])

        launcher("sixth", 0)
        self.expect(
            3, [("not-checked", "node/n1"), ("node-near-eviction", "node/n1"), ("launcher-near-limit", "vmi/prod/full")]
        )

        # The agent's own comparison covers every launcher, and does not count the page cache.
        node["pressure"] |= {"nearLimit": ["prod/sixth"], "limitsChecked": True}
        self.install({"/pressure": {"nodes": [node], "hearsAgents": True}, "/protection": {"vms": []}})
        self.expect(0, [("node-near-eviction", "node/n1"), ("launcher-near-limit", "vmi/prod/sixth")])


if __name__ == "__main__":
    unittest.main()
