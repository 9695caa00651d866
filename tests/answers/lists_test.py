# SPDX-License-Identifier: Apache-2.0
"""Lists follow kubectl's conventions, and reports lead with their verdict. The API server is a mock on loopback."""

import unittest

from api_server import ApiServer
from cluster_builder import Cluster
from harness import AnswerTest

VMI = "virtualmachineinstance.kubevirt.io"


def small_cluster():
    """Nodes n1 and n2. prod/web and prod/db run on n1, and lab/test on n2."""
    cluster = Cluster()
    cluster.node("n1")["metadata"]["labels"]["zone"] = "a"
    cluster.node("n2")
    cluster.vm("web", "n1")["metadata"]["labels"] = {"app": "web"}
    cluster.vm("db", "n1")["spec"]["evictionStrategy"] = "None"
    known = len(cluster.objects)
    cluster.vm("test", "n2")
    for item in cluster.objects[known:]:
        if "namespace" in item["metadata"]:
            item["metadata"]["namespace"] = "lab"
    return cluster


class DumpListTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.source = ("--from", self.dump(small_cluster().objects))

    def ask(self, *words, exit_code=0):
        return self.scoutctl(*words, *self.source, exit_code=exit_code)

    def lines(self, *words):
        return self.ask(*words).stdout.splitlines()

    def test_vms_and_vmis_are_guests(self):
        for alias in ("vms", "vmis"):
            self.assertEqual(self.lines(alias), self.lines("guests"))

    def test_vm_filters(self):
        for command in ("guests", "protection"):
            for words, names in (
                (["-A"], ["lab/test", "prod/db", "prod/web"]),
                (["-n", "prod"], ["db", "web"]),
                (["-l", "app=web"], ["prod/web"]),
                (["--node", "node/n2"], ["lab/test"]),
            ):
                with self.subTest(command=command, words=words):
                    self.assertEqual(self.lines(command, *words, "-o", "name"), [f"{VMI}/{name}" for name in names])

    def test_node_filters(self):
        for command in ("nodes", "pressure"):
            self.assertEqual(self.lines(command, "-l", "zone=a", "-o", "name"), ["node/n1"])
        self.assertEqual(self.lines("pressure", "node/n2", "-o", "name"), ["node/n2"])
        self.assertEqual(self.lines("node", "node/n1"), self.lines("node", "n1"))
        for words in (["-l", "zone=a"], ["node/n1"]):
            self.assertEqual(list(self.answer("baseline", *words, *self.source)["losses"]), ["n1"])

    def test_an_empty_list_names_its_filter(self):
        for words, text in (
            (["guests", "-n", "kubevirt"], "No VMs found in namespace kubevirt."),
            (["protection", "-l", "app=x"], "No running VMs found with labels 'app=x'."),
            (["nodes", "-l", "zone=x"], "No nodes found with labels 'zone=x'."),
            (["pressure", "-l", "zone=x"], "No nodes found with labels 'zone=x'."),
        ):
            with self.subTest(words):
                self.assertIn(text, self.ask(*words).stdout)
                self.assertIn(text, self.ask(*words, "-o", "json").stderr)
                for form in (["-o", "name"], ["--no-headers"]):
                    run = self.ask(*words, *form)
                    self.assertEqual(run.stdout, "")
                    self.assertIn(text, run.stderr)

    def test_a_selector_without_a_match_is_not_a_baseline_of_all_nodes(self):
        self.assertIn("no nodes found with labels 'zone=x'", self.ask("baseline", "-l", "zone=x", exit_code=2).stderr)

    def test_names_and_a_selector_exclude_each_other(self):
        for command, name in (("protection", "web"), ("pressure", "n1"), ("baseline", "n1")):
            self.assertIn("found both", self.ask(command, name, "-l", "a=b", exit_code=2).stderr)

    def test_no_headers_prints_only_rows(self):
        vms = ["lab/test", "prod/db", "prod/web"]
        nodes = ["n1", "n2"]
        for command, names in {"guests": vms, "protection": vms, "nodes": nodes, "pressure": nodes}.items():
            self.assertEqual([line.split()[0] for line in self.lines(command, "--no-headers")], names)

    def test_protection_of_a_dump_without_settings_is_unknown(self):
        lines = self.lines("protection", "-n", "prod")
        self.assertEqual(lines[0], "0 of 2 VMs in namespace prod are protected. The protection of 1 VM is unknown.")
        self.assertNotIn("not installed", "\n".join(lines))
        reason = lines.index("  prod/db: evictionStrategy is None")
        self.assertRegex(lines[reason - 1], r"^Not protected: .* \(1 VM\)$")
        self.assertRegex(lines[reason + 1], "^  Fix: set evictionStrategy: LiveMigrate")

    def test_a_path_wins_over_a_node_of_that_name(self):
        (self.folder / "node").mkdir()
        (self.folder / "node/n1").write_text("not XML")
        self.assertNotIn("kubeconfig", self.scoutctl("baseline", "node/n1", exit_code=2).stderr)


class LiveListTest(AnswerTest):
    def setUp(self):
        super().setUp()
        cluster = small_cluster()
        cluster.control_plane()
        for item in cluster.objects:
            item["metadata"].setdefault("resourceVersion", "1")
        self.server = self.enterContext(ApiServer(cluster.objects))
        self.server.crd_status = 404
        (self.folder / "config").write_text(self.server.kubeconfig(namespace="prod"))

    def text(self, *words):
        return self.scoutctl(*words, "--kubeconfig", "config", exit_code=0).stdout

    def test_protection_first_says_that_virt_scout_is_not_installed(self):
        text = self.text("protection")
        self.assertRegex(text, r"^virt-scout is not installed in this cluster\. Run 'scoutctl doctor'")
        self.assertEqual(text.count("not installed"), 1)
        self.assertIn("0 of 2 VMs in namespace prod are protected.\n", text)
        self.assertIn("  prod/web\n  Fix: install virt-scout\n", text)

    def test_a_forbidden_request_does_not_mean_that_it_is_not_installed(self):
        self.server.queries[""] = self.server.failures["v1alpha1"] = 403  # discovery of both API groups
        self.assertNotIn("not installed", self.text("protection"))

    def test_lists_use_the_namespace_of_the_context(self):
        self.assertEqual(self.text("vms", "-o", "name").split(), [f"{VMI}/db", f"{VMI}/web"])
        self.assertIn("lab/test", self.text("vms", "-A"))
        self.assertIn("0 of 1 VMs are protected.", self.text("protection", "lab/test"))

    def test_the_label_check_needs_no_source_flag(self):
        run = self.scoutctl("labels", "--check", "--kubeconfig", "config")
        self.assertIn("Checked the labels of 2 nodes", run.stdout)


if __name__ == "__main__":
    unittest.main()
