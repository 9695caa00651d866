#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current agent holds and releases the preStop hooks of every earlier release. A pod keeps its hook for life.

usage: prestop_hook_test.py BIN LAUNCHERS BED [unittest options]
environment: PYTHONPATH includes tests/e2e; SCOUT_COMPAT_RELEASES selects releases (see releases.py)
"""

import base64
import json
import os
import re
import shutil
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import ClassVar
from unittest import mock

import releases
from cluster import vmis
from stories import LONGER_THAN_ANY, TAKES, StoryTest, run_stories

CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
# Bash runs this before a hook. The trace shows the lines that the unchanged script has read.
TRACE = 'exec 9>>"{}/$$"; BASH_XTRACEFD=9; set -x\n'


def start_vm_with_share(story, name, strategy="LiveMigrate", **notes):
    story.api.make(vmis(story.space), {
        "apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
        "metadata": {"name": name, "annotations": notes},
        "spec": {"evictionStrategy": strategy, "terminationGracePeriodSeconds": 30, "domain": {
            "devices": {"filesystems": [{"name": "share", "virtiofs": {}}]}, "memory": {"guest": "64Mi"}}},
        "status": {"phase": "Running", "nodeName": "n1", "conditions": [{"type": "LiveMigratable", "status": "True"}]}})
    story.event(name, "launcher-polled")


class Webhook(BaseHTTPRequestHandler):
    """Gives each container the recorded lifecycle of its name."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["request"]
        patch = [{"op": "add", "path": f"/spec/containers/{at}/lifecycle", "value": self.server.hooks[each["name"]]}
                 for at, each in enumerate(request["object"]["spec"]["containers"])]
        body = json.dumps({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": {
            "uid": request["uid"], "allowed": True, "patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(patch).encode()).decode()}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class ReleasedHookTest(StoryTest):
    """The current webhooks are unreachable, so a pod has only what the release gave it."""

    nodes = ("n1", "n2")
    gates = ()  # the Plugin would hold a stop whose hook has lapsed
    config: ClassVar[dict] = {"evacuation": {"mode": "act"}}

    @classmethod
    def play_kubevirt(cls):
        cls.traces = cls.state / "traces"
        (cls.state / "trace.sh").write_text(TRACE.format(cls.traces))
        with mock.patch.dict(os.environ, BASH_ENV=str(cls.state / "trace.sh")):
            super().play_kubevirt()

    @classmethod
    def prepare(cls):
        certificate, key = cls.state / "webhook.crt", cls.state / "webhook.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", "1", "-subj", "/CN=webhook", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-keyout", key, "-out", certificate], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        cls.webhook = ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
        cls.webhook.socket = tls.wrap_socket(cls.webhook.socket, server_side=True)
        threading.Thread(target=cls.webhook.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.webhook.server_close)
        cls.addClassCleanup(cls.webhook.shutdown)
        cls.api.make("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", {
            "metadata": {"name": "released-hooks"},
            "webhooks": [{
                "name": "released.example.org", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": f"https://127.0.0.1:{cls.webhook.server_port}/",
                                 "caBundle": base64.b64encode(certificate.read_bytes()).decode()},
                "objectSelector": {"matchLabels": {"kubevirt.io": "virt-launcher"}},
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"],
                           "resources": ["pods"]}]}]})

    @classmethod
    def hooks_are_there(cls):
        return any(each["reason"] == "PreStopHook" for each in cls.api.get(CONFIG).get("status", {}).get("conditions", []))

    def for_each_release(self, check, **vm):
        """Evicts a VM that has the release's hooks."""
        files = releases.files(releases.release_folders("own"), releases.PRESTOP_HOOKS)
        self.assertTrue(files)
        for file in files:
            with self.subTest(releases.label(file)):
                self.release = releases.version(file.parent)
                self.webhook.hooks = json.loads(file.read_text())
                shutil.rmtree(self.traces, ignore_errors=True)
                self.traces.mkdir()
                name = "vm-" + file.parent.name.replace(".", "-")
                start_vm_with_share(self, name, **vm)
                pod = self.api.get(f"/api/v1/namespaces/{self.space}/pods/{self.event(name, 'launcher-started')['object']}")
                self.assertEqual({each["name"]: each["lifecycle"] for each in pod["spec"]["containers"]}, self.webhook.hooks)
                self.tell("evict", name, "60")
                check(name)

    def compute_trace(self):
        (trace,) = [text for file in self.traces.iterdir() if "/sockets/virt-scout-stop" in (text := file.read_text())]
        return trace

    def last_word_read(self):
        """By the hook of compute. After "hold", the hook has lapsed or was killed."""
        return re.findall(r"^\+ '\[' (\w+) = hold '\]'$", self.compute_trace(), re.MULTILINE)[-1]

    def expect_released(self, name):
        self.assertEqual(self.end_of(name)["event"], "guest-stopped")
        self.assertNotEqual(self.last_word_read(), "hold")

    def test_1_both_containers_are_held_until_the_vm_has_migrated(self):
        def check(name):
            self.assertEqual(self.end_of(name)["event"], "moved")
            first = self.told(name, "sigterm", "acpi", "move-failed", "guest-arrived")[0]
            self.assertEqual(first["event"], "guest-arrived")
            self.assertEqual({each["by"] for each in self.told(name, "prestop-started")}, set(self.webhook.hooks))
            self.event(name, "launcher-ended")
            # Since 0.8.0, a hook gets "hold SECONDS". After a plain "hold", it sets its own timeout.
            self.assertEqual("+ t=4\n" in self.compute_trace(), self.release < (0, 8, 0))

        self.for_each_release(check, **{TAKES: "8"})  # twice as long as a hook waits for a line

    def test_2_a_vm_that_may_not_migrate_is_released(self):
        self.for_each_release(self.expect_released, strategy="None")

    def test_3_a_held_vm_is_released_after_its_migration_is_cancelled(self):
        def check(name):
            self.expect_released(name)
            self.assertEqual(self.told(name, "move-started", "sigterm")[0]["event"], "move-started")

        self.for_each_release(check, **{TAKES: LONGER_THAN_ANY})


if __name__ == "__main__":
    run_stories(__doc__)
