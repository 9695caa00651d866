# SPDX-License-Identifier: Apache-2.0
"""Names, filters and table output of where, why-not, drain-plan and migrate."""

import json
import unittest

from harness import AnswerTest, find, load, without
from placement_test import VMI, add_node, add_vm

FAILED_THERE = "can-after-it-failed-there/dump.yaml"


class PlacementCommandTest(AnswerTest):
    """prod/app runs on n1, and can migrate to n2."""

    def setUp(self):
        super().setUp()
        self.objects = without(load(FAILED_THERE), "VirtualMachineInstanceMigration")
        self.vmi = find(self.objects, VMI, "app")
        self.vmi["status"].pop("migrationState", None)

    def run_on_dump(self, *arguments, exit_code=0):
        return self.scoutctl(*arguments, "--from", self.dump(self.objects), exit_code=exit_code)

    def lines(self, *arguments, exit_code=0):
        return self.run_on_dump(*arguments, exit_code=exit_code).stdout.splitlines()


class NameTest(PlacementCommandTest):
    def add_namesake(self):
        vmi, pod = add_vm(self.objects, "other", "n1", space="dev")
        vmi["metadata"]["name"] = pod["metadata"]["annotations"]["kubevirt.io/domain"] = "app"

    def test_every_form_of_a_name_finds_the_vm(self):
        self.add_namesake()
        for name in (["app", "-n", "prod"], ["vm/app", "-n", "prod"], ["vmi/prod/app"], ["prod/app"]):
            with self.subTest(name):
                self.assertEqual(self.lines("where", *name)[0], "prod/app can migrate to 1 of 1 node: n2")
                self.assertEqual(self.lines("why-not", *name, "node/n2")[0], "prod/app can migrate to n2")
                self.assertEqual(
                    self.lines("migrate", *name, "--to", "node/n2", "--dry-run")[0],
                    "ok: prod/app can migrate to 1 node: n2",
                )

    def test_a_namespace_may_be_called_vm(self):
        add_vm(self.objects, "web", "n1", space="vm")
        self.assertIn("vm/web can migrate", self.lines("where", "vm/web")[0])

    def test_a_namespace_flag_wins_over_a_file_of_the_same_name(self):
        (self.folder / "app").mkdir()
        self.lines("where", "app", "-n", "prod")

    def test_a_manifest_takes_its_namespace_from_the_flag(self):
        self.add_namesake()
        manifest = {
            "apiVersion": "kubevirt.io/v1",
            "kind": "VirtualMachineInstanceMigration",
            "metadata": {"name": "m"},
            "spec": {"vmiName": "app"},
        }
        path = self.folder / "m.json"
        path.write_text(json.dumps(manifest))
        self.assertIn("ok: prod/app", self.lines("migrate", "-f", path, "-n", "prod", "--dry-run")[0])
        manifest["metadata"]["namespace"] = "dev"
        path.write_text(json.dumps(manifest))
        run = self.run_on_dump("migrate", "-f", path, "-n", "prod", "--dry-run", exit_code=2)
        self.assertIn("the manifest is in namespace 'dev'", run.stderr)

    def test_contradictions_are_errors(self):
        self.objects.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "dev"}})
        for words, error in (
            (["where", "prod/app", "-n", "dev"], "does not match -n dev"),
            (["where", "app", "-n", "dev"], "no VMI 'dev/app'"),
            (["where", "app", "-l", "a=b"], "select many VMs"),
            (["where", "-A", "-o", "name"], "of one VM"),
            (["where", "-l", "a b"], "--selector"),
        ):
            with self.subTest(words):
                self.assertIn(error, self.run_on_dump(*words, exit_code=2).stderr)


class WhereTest(PlacementCommandTest):
    def test_names_are_the_possible_targets(self):
        add_node(self.objects, "n3")["spec"] = {"unschedulable": True}
        self.assertEqual(self.lines("where", "app", "-o", "name"), ["node/n2"])
        find(self.objects, "Node", "n2")["spec"] = {"unschedulable": True}
        self.assertEqual(self.lines("where", "app", "-o", "name", exit_code=1), [])

    def test_many_nodes_take_few_rows(self):
        for i in range(250):
            add_node(self.objects, f"cordoned-{i}")["spec"] = {"unschedulable": True}
            taint = {"key": f"team-{i}", "effect": "NoSchedule"}
            add_node(self.objects, f"tainted-{i}")["spec"] = {"taints": [taint]}
        rows = self.lines("where", "app", "--no-headers")
        self.assertEqual(len(rows), 6, rows)
        self.assertRegex(rows[4], r"\(\+244\) +other reasons of this kind")
        self.assertRegex(rows[5], r"\(\+247\) +the node is cordoned")
        self.assertEqual(len(self.lines("where", "app", "--no-headers", "-o", "wide")), 501)

    def test_a_node_where_libvirt_refuses_is_marked(self):
        self.objects = load(FAILED_THERE)
        lines = self.lines("where", "app", exit_code=1)
        self.assertIn("Warning: a migration to n2 will fail", lines[1])
        self.assertTrue(any(line.startswith("WILL FAIL  n2") for line in lines), lines)
        self.assertIn("libvirt will refuse", self.run_on_dump("why-not", "app", "n2", exit_code=1).stdout)

    def test_a_missing_label_is_named_once(self):
        source, target = (find(self.objects, "Node", name)["metadata"]["labels"] for name in ("n1", "n2"))
        prefix = "host-model-required-features.node.kubevirt.io/"
        feature = next(key.removeprefix(prefix) for key in source if key.startswith(prefix) and "vmx" not in key)
        del target[f"cpu-feature.node.kubevirt.io/{feature}"]
        for words in (["where", "app", "-o", "wide"], ["why-not", "app", "n2"]):
            self.assertEqual(self.run_on_dump(*words, exit_code=1).stdout.count("has no label"), 1)
        (node,) = json.loads(self.run_on_dump("where", "app", "-o", "json", exit_code=1).stdout)["nodes"]
        self.assertEqual({reason["layer"] for reason in node["reasons"]}, {"stock", "truth"})

    def test_the_headline_says_unknown_if_the_input_is_incomplete(self):
        self.objects = without(self.objects, "KubeVirt")
        for words in ("where app", "where --all", "why-not app n2", "migrate app --dry-run"):
            with self.subTest(words):
                self.assertRegex(self.lines(*words.split(), exit_code=3)[0], "^(It is )?unknown.* incomplete")
        self.assertIn("It is unknown whether", self.lines("drain-plan", "n1", exit_code=3)[0])

    def test_filters_select_the_vms(self):
        add_vm(self.objects, "web", "n1", space="shop")
        add_vm(self.objects, "db", "n1", space="shop")
        for words, vms in (
            (["-A"], {"prod/app", "shop/web", "shop/db"}),
            (["--all", "-n", "shop"], {"shop/web", "shop/db"}),
            (["-n", "shop"], {"shop/web", "shop/db"}),
            (["-l", "app=web"], {"shop/web"}),
        ):
            with self.subTest(words):
                self.assertEqual({row.split()[0] for row in self.lines("where", *words, "--no-headers")}, vms)
                self.assertIn(f" of {len(vms)} running", self.lines("where", *words)[0])
        self.objects.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "dev"}})
        self.assertEqual(self.lines("where", "--all", "-n", "dev"), ["No running VMs found in namespace dev."])


class NoteTest(PlacementCommandTest):
    COMMANDS = (["where", "app"], ["why-not", "app", "n2"], ["drain-plan", "n1"], ["migrate", "app", "--dry-run"])

    def notes(self, *arguments):
        return [line[6:] for line in self.lines(*arguments, exit_code=None) if line.startswith("note: ")]

    def test_wide_output_has_all_notes_of_json(self):
        for words in self.COMMANDS:
            with self.subTest(words):
                notes = json.loads(self.run_on_dump(*words, "-o", "json").stdout)["notes"]
                self.assertEqual(self.notes(*words, "-o", "wide"), notes)
                self.assertIn("devices are not checked", str(notes))
                self.assertNotIn("devices are not checked", str(self.notes(*words)))

    def test_assumptions_are_shown_only_if_a_node_may_accept_the_vm(self):
        for words in self.COMMANDS:
            self.assertIn("only launcher pods were found", str(self.notes(*words)))
        find(self.objects, "Node", "n2")["spec"] = {"unschedulable": True}
        for words in self.COMMANDS:
            self.assertEqual(self.notes(*words), [], words)


class DrainTest(PlacementCommandTest):
    def test_the_first_line_says_whether_the_node_can_be_emptied(self):
        self.vmi["spec"]["evictionStrategy"] = "LiveMigrate"
        self.assertRegex(self.lines("drain-plan", "node/n1")[0], "^Node n1 can be emptied by live migration in about")
        self.assertEqual(self.lines("drain-plan", "n2"), ["No VM runs on node n2."])
        self.vmi["spec"]["evictionStrategy"] = "None"
        self.assertIn("but not by a drain alone", self.lines("drain-plan", "n1")[0])
        find(self.objects, "Node", "n2")["spec"] = {"unschedulable": True}
        self.assertRegex(self.lines("drain-plan", "n1")[0], "^Node n1 cannot be emptied by live migration")


if __name__ == "__main__":
    unittest.main()
