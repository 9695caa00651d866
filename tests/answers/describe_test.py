# SPDX-License-Identifier: Apache-2.0
"""`describe`, `vms` and `protection`, on dumps and on mock servers on loopback."""

import json
import re
import unittest
from pathlib import Path

import yaml
from api_server import ApiServer
from check_test import HealthyCluster
from cluster_builder import set_condition, set_phase
from contract import unseen_keys, violations
from harness import AnswerTest, without
from released_inputs_test import BASE, MIGRATIONS, RIGHTS
from sources_test import SourceTest

ROOT = Path(__file__).resolve().parents[2]


class MixedCluster(HealthyCluster):
    """prod/web is healthy and protected."""

    def __init__(self):
        super().__init__()
        self.control_plane()

    def without_vmi(self, name, strategy, status):
        vmi = self.vm(name, None)
        self.objects.remove(self.launcher(vmi))
        self.objects.remove(vmi)
        vm = self.get("VirtualMachine", name)
        vm["spec"]["runStrategy"] = strategy
        vm["status"] = {"printableStatus": status}

    def stopped(self, name):
        self.without_vmi(name, "Halted", "Stopped")

    def never_created(self, name):
        self.without_vmi(name, "Always", "Starting")

    def pending(self, name):
        vmi = self.vm(name, None, age=3600)
        self.unschedulable(self.launcher(vmi), "0/3 nodes are available: 3 Insufficient memory.", 3500)

    def not_migratable(self, name, node, reason):
        message = f"cannot migrate VMI: {name} has a problem"
        set_condition(self.vm(name, node), "LiveMigratable", False, 60, reason=reason, message=message)

    def lose(self, node):
        set_condition(self.get("Node", node), "Ready", "Unknown", 3600, reason="NodeStatusUnknown")


def summaries(answer):
    """The health, targets and protection of each VM in the answer of `vms`."""
    vms = answer["guests"] + answer["otherVms"]
    return {vm["name"]: (vm["health"], vm["targets"], vm["protection"]) for vm in vms}


class DumpTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = MixedCluster()

    def ask(self, *words, exit_code=0):
        return self.answer(*words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)

    def run_on_dump(self, *words, exit_code=0):
        return self.scoutctl(*words, "--from", self.dump(self.cluster.objects), exit_code=exit_code)

    def verdicts(self):
        return {vm["vmi"]: vm["verdict"] for vm in self.ask("protection")["vms"]}


class DescribeTest(DumpTest):
    def test_every_form_of_a_name(self):
        expected = self.ask("describe", "prod/web")
        for words in ("web", "vm/web", "vm web", "vmi/web", "vmi web -n prod", "vm/prod/web", "vm prod/web"):
            self.assertEqual(self.ask("describe", *words.split()), expected, words)
        (vm,) = expected["vms"]
        self.assertEqual((expected["subject"], expected["health"]), ("vmi/prod/web", "healthy"))
        self.assertEqual((vm["targetNodes"], vm["protection"]), (["n2", "n3"], "protected"))

    def test_wrong_names_get_a_suggestion(self):
        for words, hint in (("vm/wbe", "'web'"), ("node n11", "'n1'"), ("n1", "'node/n1'"), ("pod web", "vm, vmi or")):
            self.assertIn(hint, self.run_on_dump("describe", *words.split(), exit_code=2).stderr)

    def test_a_vm_that_is_down(self):
        self.cluster.pending("big")
        answer = self.ask("describe", "vm/big", exit_code=1)
        (problem,) = answer["problems"]
        self.assertEqual((problem["code"], answer["history"][0]["reason"]), ("vm-down", "FailedScheduling"))
        self.assertIn("Insufficient memory", problem["evidence"][0])
        self.assertIsNone(answer["vms"][0]["targets"])

    def test_policy_and_history_fit_one_screen(self):
        self.cluster.policy("slow")
        for i in range(30):
            migration = self.cluster.migration(self.cluster.web, f"m{i}", 90_000 - 100 * i)
            set_phase(migration, "Succeeded", 89_990 - 100 * i)
            self.cluster.event(self.cluster.web, f"Reason{i}", "a long message " * 30, 5000 - i, kind="Normal")
        self.cluster.event(self.cluster.vm("other", "n2"), "Foreign", "not about web", 1)
        answer = self.ask("describe", "web")
        self.assertEqual(answer["vms"][0]["policy"], {"name": "slow", "uncertain": False})
        self.assertEqual((len(answer["history"]), answer["history"][0]["reason"]), (60, "Reason29"))
        self.assertLessEqual(len(self.run_on_dump("describe", "web").stdout.splitlines()), 24)

    def test_a_node_has_its_vms(self):
        self.cluster.pinned("db", "n1")
        self.cluster.vm("other", "n2")
        self.cluster.event(self.cluster.get("Node", "n1"), "Rebooted", "Node n1 has been rebooted", 80_000)
        answer = self.ask("describe", "node/n1", exit_code=None)
        self.assertEqual([(vm["name"], vm["targets"]) for vm in answer["vms"]], [("prod/db", 0), ("prod/web", 2)])
        self.assertEqual([entry["reason"] for entry in answer["history"]], ["Rebooted"])
        self.assertIn("1 no-target (prod/db)", self.run_on_dump("describe", "node", "n1", exit_code=None).stdout)

    def test_the_keys_are_documented(self):
        self.cluster.pending("big")
        answers = [self.ask("describe", "big", exit_code=1), self.ask("describe", "web")]
        self.assertEqual([violations("describe", answer) for answer in answers], [[], []])
        self.assertEqual(unseen_keys("describe", answers), [])
        self.assertTrue(answers[0]["problems"][0]["actions"])


class VmsTest(DumpTest):
    def test_vms_without_a_guest_are_listed_apart(self):
        self.cluster.pinned("db", "n2")
        self.cluster.stopped("off")
        self.cluster.never_created("lost")
        self.cluster.pending("big")
        answer = self.ask("vms")
        expected = {
            "prod/big": ("problem", None, None),
            "prod/db": ("healthy", 0, "no-target"),
            "prod/lost": ("problem", None, None),
            "prod/off": ("healthy", None, None),
            "prod/web": ("healthy", 2, "protected"),
        }
        self.assertEqual(summaries(answer), expected)
        self.assertEqual([guest["name"] for guest in answer["guests"]], ["prod/db", "prod/web"])
        self.assertEqual(len(self.run_on_dump("vms", "-o", "name").stdout.split()), 2)
        header, *rows = self.run_on_dump("vms").stdout.splitlines()
        self.assertEqual(header.split()[:6], ["NAME", "NODE", "STATE", "HEALTH", "TARGETS", "PROTECTION"])
        self.assertEqual([row.split()[0] for row in rows], list(expected))
        self.assertEqual(list(summaries(self.ask("vms", "off"))), ["prod/off"])
        self.assertEqual(list(summaries(self.ask("vms", "--node", "n2"))), ["prod/db"])

    def test_a_dump_without_volumes_gives_no_count_of_targets(self):
        self.cluster.pinned("db", "n2")
        self.cluster.objects = without(self.cluster.objects, "PersistentVolume")
        expected = {"prod/db": ("healthy", 0, "no-target"), "prod/web": ("healthy", None, "protected")}
        self.assertEqual(summaries(self.ask("vms")), expected)
        self.assertIn("Targets were not checked", self.run_on_dump("vms").stdout)
        self.assertIn("target nodes are not checked", self.run_on_dump("protection").stdout)


class ProtectionTest(DumpTest):
    def test_a_pinned_vm_gets_the_same_fix_on_a_newer_cpu(self):
        # Most nodes lack the CPU of ldap's node. Every node has that of fax's node.
        fleet, fixes = str(ROOT / "samples/fleet"), []
        for vm in ("erp/fax", "erp/ldap"):
            fixes.append(self.answer("describe", "vm", vm, "--from", fleet)["vms"][0]["protectionFix"].replace(vm, ""))
        self.assertEqual(*fixes)

    def test_a_vm_needs_a_target_and_a_ready_node(self):
        self.cluster.pinned("db", "n1")
        self.cluster.vm("far", "n3")
        self.cluster.lose("n3")
        expected = {"prod/db": "no-target", "prod/far": "node-not-ready", "prod/web": "protected"}
        self.assertEqual(self.verdicts(), expected)
        self.assertNotIn("target nodes are not checked", self.run_on_dump("protection", "-o", "wide").stdout)

    def test_unknown_targets_leave_the_protection_unknown(self):
        for name in ("n2", "n3"):
            self.cluster.attach(self.cluster.web, name, 60, error="rpc error: timed out")
        self.run_on_dump("where", "web", exit_code=3)
        self.assertEqual(self.verdicts(), {"prod/web": "unknown"})

    def test_each_cause_is_shown_once(self):
        for i in range(12):
            self.cluster.pinned(f"pinned{i}", "n1")
            self.cluster.not_migratable(f"disk{i}", "n2", "DisksNotLiveMigratable")
            self.cluster.vm(f"large{i}", "n3" if i % 2 else "n2", 24 + i)
        self.cluster.not_migratable("gpu", "n2", "HostDeviceNotLiveMigratable")
        text = self.run_on_dump("protection").stdout
        self.assertEqual(re.findall(r"^Not protected.*\((\d+) VMs?\)", text, re.MULTILINE), ["12", "12", "12", "1"])
        self.assertEqual(len(set(re.findall("Fix.*: .*", text))), 4)
        self.assertLessEqual(len(text.splitlines()), 30)
        self.assertIn("scoutctl where prod/pinned0 --from", text)
        longest = max(vm["neededSeconds"] or 0 for vm in self.ask("protection")["vms"])
        # The pod gets 15 s more than its launcher, and 20 s for the reserve.
        self.assertIn(f'launcher-grace-seconds: "{longest - 35}"', text)


class LiveTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = MixedCluster()
        self.server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / ".kube").mkdir()
        (self.folder / ".kube/config").write_text(self.server.kubeconfig())


class MistypedNamesTest(LiveTest):
    def expect(self, commands, suggestion):
        for source in ([], ["--from", self.dump(self.cluster.objects)]):
            for command in commands:
                with self.subTest(command=command, source=source):
                    run = self.scoutctl(*command.split(), *source, exit_code=2)
                    self.assertIn(f"did you mean '{suggestion}'?", run.stderr)

    def test_namespaces(self):
        commands = ("vms", "stuck", "protection", "check", "where --all", "why web", "describe web", "policy web")
        commands += ("migrate web --dry-run", "policy tune --for 1h --post-copy --dry-run")
        self.expect([f"{command} -n prd" for command in commands], "prod")

    def test_nodes(self):
        commands = ["nodes", "node", "pressure", "drain-plan", "drain-plan n2", "drain-plan --fail", "baseline"]
        commands += ["vms --node", "protection --node", "why-not web", "upgrade-impact"]
        self.expect([f"{command} n11" for command in commands], "n1")

    def test_a_namespace_may_exist_if_the_input_does_not_list_them(self):
        self.server.failures["namespaces"] = 403
        for source in ([], ["--from", self.dump(without(self.cluster.objects, "Namespace"))]):
            self.scoutctl("stuck", "-n", "prd", *source, exit_code=0)

    def test_plain_scoutctl_shows_the_everyday_commands(self):
        commands = re.findall(r"^  (\S+)", self.scoutctl(exit_code=2).stderr, re.MULTILINE)
        everyday = ["check", "ui", "vms", "describe", "why", "drain-plan", "drain", "undrain", "where", "migrate"]
        self.assertEqual(commands, everyday)


def documented_role(kind):
    """The groups and resources that the manual's role allows to list and watch."""
    blocks = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/reference/scoutctl.md").read_text(), re.DOTALL)
    (role,) = [each for each in map(yaml.safe_load, blocks) if each["kind"] == kind]
    rules = [rule for rule in role["rules"] if rule["verbs"] == ["get", "list", "watch"]]
    assert rules == role["rules"]
    return {(group, name) for rule in rules for group in rule["apiGroups"] for name in rule["resources"]}


class RightsTest(LiveTest):
    def use_role(self):
        self.server.allowed = []
        self.server.allowed_in = {"prod": [name for _, name in documented_role("Role")]}

    def requested(self):
        """The groups and resources of the lists so far, and their namespaces."""
        pattern = r"/(?:api|apis/([^/]+))/[^/]+(?:/namespaces/([^/]+))?/([^/]+)"
        matches = filter(None, (re.fullmatch(pattern, path) for path in self.server.paths))
        return {(match[1] or "", match[3], match[2]) for match in matches}

    def test_the_cluster_role_has_the_kinds_that_are_read(self):
        self.server.allowed = [name for _, name in documented_role("ClusterRole")]
        for command in ("check", "vms", "describe web", "protection", "why web", "stuck", "drain-plan --all"):
            self.assertNotIn("left out", self.scoutctl(*command.split()).stderr)
        self.assertEqual({each[:2] for each in self.requested()}, documented_role("ClusterRole"))

    def test_the_role_has_the_kinds_that_are_read_in_a_namespace(self):
        self.use_role()
        for command in ("vms", "describe web", "why web", "stuck"):
            self.scoutctl(*command.split(), "-n", "prod")
        read = {each[:2] for each in self.requested() if each[2]}
        self.assertIn(("kubevirt.io", "virtualmachines"), read)
        self.assertLessEqual(read, documented_role("Role"))
        self.assertLess(documented_role("Role"), documented_role("ClusterRole"))

    def test_one_namespace_gives_answers_and_one_line(self):
        self.use_role()
        self.cluster.stopped("off")
        self.cluster.never_created("lost")
        for command, code in (
            ("vms -n prod", 0),
            ("vms prod/off --live", 0),
            ("vms -n prod -o name", 0),
            ("describe prod/web", 0),
            ("describe vm/lost -n prod --live", 1),
            ("why prod/web", 0),
            ("stuck -n prod", 3),
            ("stuck -n prod --live", 3),
        ):
            with self.subTest(command):
                run = self.scoutctl(*command.split(), exit_code=code)
                (line,) = re.findall(".*(?:not allowed|403).*", run.stdout + run.stderr)
                self.assertRegex(line, "outside namespace prod.*Node")
        health = {"prod/lost": "problem", "prod/off": "healthy", "prod/web": "healthy"}
        self.assertEqual(summaries(self.answer("vms", "-n", "prod")), {k: (v, None, None) for k, v in health.items()})

    def test_one_namespace_gives_no_answer_about_the_cluster(self):
        self.use_role()
        for command in (
            "vms -A",
            "stuck -A",
            "vms -n lab",
            "check -n prod",
            "where prod/web",
            "describe node/n1 -n prod",
        ):
            with self.subTest(command):
                self.assertEqual(self.scoutctl(*command.split(), exit_code=2).stdout, "")

    def test_unseen_pods_are_not_absent(self):
        self.use_role()
        self.server.allowed = ["nodes", "kubevirts"]
        self.assertEqual(self.answer("describe", "prod/web", exit_code=0)["problems"], [])
        self.server.allowed_in["prod"].remove("pods")
        answer = self.answer("describe", "prod/web", exit_code=3)
        self.assertEqual((answer["problems"], answer["missing"][0]["kind"]), ([], "Pod"))

    def test_released_rights_keep_their_answers(self):
        self.server.allowed = f"{BASE} {MIGRATIONS}".split()
        self.assertEqual(summaries(self.answer("vms", exit_code=0)), {"prod/web": ("healthy", None, None)})
        self.server.allowed += RIGHTS["0.7.0"]["protection"].split()
        answer = self.answer("protection", exit_code=0)
        self.assertEqual([vm["verdict"] for vm in answer["vms"]], ["protected"])
        self.assertTrue(any("target nodes are not checked" in note for note in answer["notes"]))


class AggregatorTest(SourceTest):
    def setUp(self):
        super().setUp()
        self.cluster.vm("pin", "n1", selector={"kubernetes.io/hostname": "n1"})
        names = ("prod/pin", "prod/web")
        guests = [{"node": "n1", "guest": {"uuid": name, "name": name, "state": "Running"}} for name in names]
        protection = [{"vmi": name, "node": "n1", "verdict": "protected"} for name in names]
        self.install({"/virtualmachineinstances": {"guests": guests}, "/protection": {"vms": protection}})

    def test_targets_correct_the_aggregators_protection(self):
        expected = ["no-target", "protected"]
        self.assertEqual([vm["verdict"] for vm in self.answer("protection", exit_code=0)["vms"]], expected)
        run = self.scoutctl("vms", "-o", "json", exit_code=0)
        self.assertEqual([vm["protection"] for vm in json.loads(run.stdout)["guests"]], expected)
        self.assertIn("cluster objects and the aggregator", run.stderr)

    def test_vms_works_through_the_aggregator_alone(self):
        self.server.failures = {"nodes": 403, "virtualmachineinstances": 403}
        for source in ([], ["--aggregator", "kube:"]):
            answer = self.answer("vms", *source, exit_code=0)
            self.assertEqual(
                [(vm["name"], vm["health"]) for vm in answer["guests"]], [("prod/pin", None), ("prod/web", None)]
            )
            self.assertIsNone(answer["otherVms"])


if __name__ == "__main__":
    unittest.main()
