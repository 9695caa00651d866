# SPDX-License-Identifier: Apache-2.0
"""Printed commands work as printed: under `kubectl scout`, and without the source tree."""

import base64
import hashlib
import json
import os
import pty
import re
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from api_server import ApiServer
from cluster_builder import Cluster, end_pod, set_phase
from harness import AnswerTest

ROOT = Path(__file__).resolve().parents[2]
UPGRADE = ROOT / "samples/upgrade"


class Plugin(AnswerTest):
    def setUp(self):
        super().setUp()
        self.program = os.path.abspath(os.environ["SCOUTCTL"])
        self.link = self.folder / "kubectl-scout"
        self.link.symlink_to(self.program)

    def plugin(self, *words):
        with mock.patch.dict(os.environ, SCOUTCTL=str(self.link)):
            return self.scoutctl(*words)

    def test_only_the_name_of_the_program_differs(self):
        for words in (
            ["check", "--from", UPGRADE, "-o", "wide"],
            ["check", "--from", UPGRADE, "-o", "json"],
            ["why", "shop/db", "--from", ROOT / "samples/cluster"],
            ["collect"],
            ["collect", "--help"],
            ["where", "--no-such-flag"],
            ["get"],
        ):
            with self.subTest(words):
                plain, plugin = (run.stdout + run.stderr for run in (self.scoutctl(*words), self.plugin(*words)))
                self.assertIn("kubectl scout ", plugin)
                self.assertEqual(plugin, plain.replace("scoutctl", "kubectl scout"))

    def test_a_command_that_a_terminal_wraps(self):
        for columns in range(40, 60, 3):
            reader, terminal = pty.openpty()
            environment = os.environ | {"COLUMNS": str(columns), "TERM": "xterm", "HOME": str(self.folder)}
            command = [self.link, "check", "--code", "vm-unprotected", "--from", UPGRADE]
            with subprocess.Popen(command, stdout=terminal, env=environment):
                os.close(terminal)
                text = b""
                with open(reader, "rb", buffering=0) as stream, self.assertRaises(OSError):
                    while chunk := stream.read(4096):
                        text += chunk
            self.assertIn(b"kubectl scout", text)
            self.assertNotIn(b"scoutctl", text)

    def test_the_page_keeps_its_script_and_junit_its_name(self):
        page = self.plugin("check", "--from", UPGRADE, "-o", "html").stdout
        self.assertIn("kubectl scout where", page)
        script = re.findall(r"<script[^>]*>(.*?)</script>", page, re.DOTALL)[-1]
        self.assertIn(base64.b64encode(hashlib.sha256(script.encode()).digest()).decode(), page)
        self.assertIn('name="scoutctl check"', self.plugin("check", "--from", UPGRADE, "-o", "junit").stdout)

    def test_the_text_of_users_stays(self):
        cluster = Cluster()
        cluster.node("n1")
        vmi = cluster.vm("scoutctl", "n1")
        pod = cluster.launcher(vmi)
        end_pod(pod, 60, "Error", 2)
        set_phase(vmi, "Failed", 60)
        message = 'The node was low on resource: memory.\nAsk "Ann" to run scoutctl check first'
        pod["status"] |= {"reason": "Evicted", "message": message}
        cluster.event(vmi, "EvacuationFailed", "see scoutctl stuck", 70, "virt-scout.io/aggregator")
        cluster.event(pod, "Evicted", message, 60, "kubelet")
        dump = self.dump(cluster.objects, "my scoutctl why.json")
        for form in ("wide", "json", "yaml"):
            text = self.plugin("why", "prod/scoutctl", "--from", dump.name, "-o", form).stdout
            self.assertIn("to run scoutctl check first", text)
            self.assertIn("see kubectl scout stuck", text)
        (self.folder / "a scoutctl why").symlink_to(ROOT / "samples/cluster")
        text = self.plugin("why", "shop/db", "--from", "a scoutctl why").stdout
        self.assertRegex(text, r"kubectl scout \S+ shop/db --from 'a scoutctl why'")
        with ApiServer(cluster.objects) as server:
            (self.folder / "config").write_text(server.kubeconfig())
            self.assertNotIn("kubectl scout", self.plugin("collect", "--kubeconfig", "config", "-o", "-").stdout)
        self.assertEqual(self.plugin("completion", "bash").stdout, self.scoutctl("completion", "bash").stdout)


class WithoutTheSourceTree(AnswerTest):
    def test_no_string_of_the_programs_names_a_path_of_the_source_tree(self):
        folders = "daemonset|docs|packaging|samples|systemd|tests|tools"
        path = re.compile(rf"(?<![\w/.-])(?:{folders})/[\w./-]*\w|apply -k|source folder|\w\.md\b")
        token = re.compile(r'''//[^\n]*|'(?:\\.|[^'\\\n])'|(R"\(.*?\)"|"(?:\\.|[^"\\\n])*")''', re.DOTALL)
        found, count = [], 0
        for folder in ("agent", "aggregator", "cli", "lib", "libvirt_glue"):
            for file in (ROOT / folder).rglob("*.[hc]*"):
                code = re.sub(r"(?m)^#include.*", "", file.read_text())
                # Adjacent literals are one string.
                for literal in filter(None, token.findall(re.sub(r'"\s*\n\s*"', "", code))):
                    count += 1
                    # Kubernetes objects and systemd's own files are written in the same way.
                    text = re.sub(r"status (\S+ )?daemonset/|cat-config systemd/", "", literal)
                    found += [f"{file.relative_to(ROOT)}: {literal}"] * bool(path.search(text))
        self.assertGreater(count, 1000)
        self.assertEqual(found, [])

    def test_a_config_without_a_status_points_to_doctor(self):
        cluster = Cluster(evictionStrategy="LiveMigrate")
        cluster.nodes("n1", "n2")
        cluster.add_hook(cluster.vm("hooked", "n1"))
        cluster.vm("plain", "n1")
        cluster.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, spec={"evacuation": {"mode": "act"}})
        for name in ("hooked", "plain"):
            text = json.dumps(self.answer("protection", f"prod/{name}", "--from", self.dump(cluster.objects)))
            self.assertRegex(text, "scoutctl doctor.*virt-scout is down")


if __name__ == "__main__":
    unittest.main()
