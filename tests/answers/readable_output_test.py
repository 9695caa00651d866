# SPDX-License-Identifier: Apache-2.0
"""Output fits 80 columns, kubectl's habits work, and notes apply to the answer. The API server is a mock."""

import contextlib
import os
import pty
import re
import subprocess
import unittest

from api_server import ApiServer
from cluster_builder import Cluster, set_condition
from harness import AnswerTest, without
from lists_test import VMI, small_cluster


class WidthTest(AnswerTest):
    def on_terminal(self, *words):
        """The lines that an 80-column terminal shows."""
        reader, writer = pty.openpty()
        environment = os.environ | {"HOME": str(self.folder), "COLUMNS": "80", "NO_COLOR": "1"}
        shown = b""
        with subprocess.Popen([os.environ["SCOUTCTL"], *words], stdout=writer, env=environment):
            os.close(writer)
            with open(reader, "rb", buffering=0) as terminal, contextlib.suppress(OSError):
                while chunk := terminal.read(4096):
                    shown += chunk
        return shown.decode().splitlines()

    def dump_with_nodes(self, first, second):
        cluster = Cluster()
        cluster.nodes(first, second)
        cluster.cordon(second, 60)
        cluster.vm("web-frontend", first)
        return self.dump(cluster.objects)

    def test_default_tables_fit(self):
        dump = self.dump_with_nodes("worker-node-01", "worker-node-02")
        for words in (["nodes"], ["vms"], ["pressure"], ["protection"], ["where", "-A"], ["where", "web-frontend"]):
            with self.subTest(words):
                lines = self.on_terminal(*words, "--from", dump)
                self.assertTrue(lines)
                self.assertEqual([line for line in lines if len(line) > 80], [])

    def test_a_row_without_prose_is_never_folded(self):
        for name in ("worker-node-0", "w" * 60):
            lines = self.on_terminal("nodes", "--from", self.dump_with_nodes(name + "1", name + "2"))
            self.assertEqual([line.split()[0] for line in lines[:3]], ["NAME", name + "1", name + "2"])
            self.assertTrue(lines[0].endswith("LEVEL"), lines)

    def test_help_fits_and_shows_each_argument_once(self):
        overviews = [self.scoutctl("help", "--all").stdout, self.scoutctl("--help").stdout]
        commands = re.findall(r"^  ([a-z][a-z-]+)", overviews[0], re.MULTILINE)
        self.assertIn("upgrade-impact", commands)
        for text in [*overviews, *(self.scoutctl(command, "--help", exit_code=0).stdout for command in commands)]:
            self.assertEqual([line for line in text.splitlines() if len(line) > 80], [])
            self.assertNotRegex(text, r"REQUIRED|Excludes:|Needs:|\bTEXT\b|\b(VM|NODE) \1\b")

    def test_help_leads_with_the_everyday_commands_and_names_the_others(self):
        everyday = ["check", "ui", "vms", "describe", "why", "drain-plan", "drain", "undrain", "where", "migrate"]
        entry = re.compile(r"^  ([a-z][a-z-]+)(?:, [a-z]+)*\s+[A-Z]", re.MULTILINE)
        overview = self.scoutctl("--help", exit_code=0).stdout
        self.assertEqual(entry.findall(overview), everyday)
        self.assertEqual(entry.findall(self.scoutctl(exit_code=2).stderr), everyday)
        others = re.search(r":\n((?:  [a-z, -]+\n)+)\n", overview)[1].replace(",", " ").split()
        self.assertIn("upgrade-impact", others)
        self.assertCountEqual(everyday + others, entry.findall(self.scoutctl("help", "--all", exit_code=0).stdout))
        for alias in ("guests", "vmis"):
            self.assertEqual(self.scoutctl("help", alias, exit_code=0).stdout, self.scoutctl("vms", "--help").stdout)


class HabitTest(AnswerTest):
    def ask(self, *words, exit_code=0):
        run = self.scoutctl(*words, "--from", self.dump(small_cluster().objects), exit_code=exit_code)
        return run.stderr if exit_code == 2 else run.stdout

    def test_lists_take_names(self):
        for words, names in (
            (["vms", "web", "-n", "prod"], [f"{VMI}/web"]),
            (["vms", "vmi/web", "lab/test"], [f"{VMI}/lab/test", f"{VMI}/prod/web"]),
            (["vms", "test", "-A"], [f"{VMI}/lab/test"]),
            (["get", "vm", "db", "-n", "prod"], [f"{VMI}/db"]),
            (["nodes", "n1"], ["node/n1"]),
            (["get", "nodes"], ["node/n1", "node/n2"]),
            (["get", "no", "node/n2"], ["node/n2"]),
        ):
            with self.subTest(words):
                self.assertEqual(self.ask(*words, "-o", "name").split(), names)

    def test_errors_say_what_is_wrong(self):
        for words, error in (
            (["vms", "web", "-n", "lab"], "no running VM 'lab/web' found"),
            (["vms", "web", "--node", "n2"], "no running VM 'web' found on node n2"),
            (["vms", "web", "-l", "a=b"], "found both"),
            (["nodes", "n1", "n9"], "node 'n9' not found"),
            (["nodes", "n1", "-l", "a=b"], "found both"),
            (["get", "pods"], "use 'scoutctl vms' or 'scoutctl nodes'"),
            (["-n", "prod", "get", "vms"], "use 'scoutctl vms' or 'scoutctl nodes'"),
            (["where", "vmi", "web"], "did you mean 'vmi/web'?"),
            (["why", "vm", "web"], "did you mean 'vm/web'?"),
            (["why-not", "vmi", "web", "n2"], "did you mean 'vmi/web'?"),
            (["drain-plan", "node", "n1"], "did you mean 'node/n1'?"),
        ):
            with self.subTest(words):
                self.assertIn(error, self.ask(*words, exit_code=2))

    def test_where_finds_a_name_in_all_namespaces(self):
        self.assertEqual(self.ask("where", "test", "-A"), self.ask("where", "lab/test"))


class SentenceTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster(evictionStrategy="LiveMigrate")
        self.cluster.nodes("n1", "n2")
        self.vmi = self.cluster.vm("web", "n1")

    def ask(self, *words):
        return self.scoutctl(*words, "--from", self.dump(self.cluster.objects)).stdout

    def turn_protection_on(self, reason):
        config = self.cluster.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None,
                                  spec={"evacuation": {"mode": "act"}}, status={})
        set_condition(config, "Protecting", True, 60, reason=reason)

    def test_only_a_dump_may_lack_other_pods(self):
        launcher = self.cluster.launcher(self.vmi)
        self.cluster.objects = [*without(self.cluster.objects, "Pod"), launcher]
        server = self.enterContext(ApiServer(self.cluster.objects))
        server.page_size = 100
        for item in server.objects:
            item["metadata"].setdefault("resourceVersion", "1")
        (self.folder / "config").write_text(server.kubeconfig())
        for words in (["where", "web"], ["where", "-A"], ["why-not", "web", "n2"], ["drain-plan", "n1"]):
            with self.subTest(words):
                self.assertIn("only launcher pods", self.ask(*words, "-o", "wide"))
                live = self.scoutctl(*words, "-o", "wide", "--kubeconfig", "config", exit_code=0)
                self.assertNotIn("only launcher pods", live.stdout)

    def test_a_reason_about_the_vm_names_no_node(self):
        set_condition(self.vmi, "LiveMigratable", False, 60, reason="DisksNotLiveMigratable")
        self.assertRegex(self.ask("drain-plan", "n1"), "  KubeVirt reports that the VMI is not migratable")

    def test_the_advice_to_migrate_names_the_vm(self):
        self.turn_protection_on("PreStopHook")
        self.assertIn("scoutctl migrate prod/web", self.ask("protection"))

    def test_a_starting_aggregator_is_described_in_words(self):
        self.turn_protection_on("Beginning")
        self.assertIn("the aggregator is still checking the nodes", self.ask("protection"))


if __name__ == "__main__":
    unittest.main()
