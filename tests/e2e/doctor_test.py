#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`scoutctl doctor` on a real API server: a printed fix makes its finding go away.

usage: doctor_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import os
import subprocess

from charts import HELMS, build
from cluster import ROOT, ClusterTest
from daemons import DaemonsTest
from stories import run_stories


class DoctorTest(ClusterTest):
    @classmethod
    def setUpClass(cls):
        DaemonsTest.setUpClass.__func__(cls)
        cls.addClassCleanup(cls.end)
        cls.children = []
        cls.start_bed()
        cls.apply_definitions()

    def findings(self, exit_code, kubeconfig=None):
        words = [self.bin / "scoutctl", "doctor", "--kubeconfig", kubeconfig or self.kubeconfig, "-o", "json"]
        done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        return {each["code"]: each for each in json.loads(done.stdout)["findings"]}

    def run_printed(self, command):
        """The command names the kubeconfig that doctor was given."""
        self.assertIn(f"--kubeconfig {self.kubeconfig}", command)
        path = os.pathsep.join([*(str(helm.parent) for helm in HELMS[-1:]), os.environ["PATH"]])
        subprocess.run(["sh", "-c", command], cwd=self.state, env=os.environ | {"HOME": str(self.state), "PATH": path},
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=120, check=True)

    def test_printed_fixes_work(self):
        found = self.findings(1)
        self.assertEqual(list(found), ["not-installed"])
        if HELMS:
            build(self.state)
            # The command waits for pods, and nothing runs them here.
            self.run_printed(found["not-installed"]["fix"]["commands"][0] + " --dry-run=client")
        self.kubectl("apply", "-k", str(ROOT / "daemonset/base"))
        self.kubectl("wait", "--for=condition=Established", "crd/scoutconfigs.virt-scout.io",
                     "crd/cpuprofiles.virt-scout.io")

        # Nothing runs the pods here.
        found = self.findings(1)
        self.assertLessEqual({"crds-ok", "admission-policies-ok", "aggregator-down", "no-leader"}, set(found))
        self.assertEqual(found["agent-missing"]["nodes"], list(self.nodes))
        fixed = ("evacuation-off", "cluster-strategy-none")
        for code in fixed:
            for command in found[code]["fix"]["commands"]:
                self.run_printed(command)
        self.assertFalse(set(fixed) & set(self.findings(1)))

        if HELMS:
            self.kubectl("delete", "service", "-n", "virt-scout", "virt-scout-aggregator")
            self.run_printed(*self.findings(1)["service-missing"]["fix"]["commands"])
            self.assertFalse({"service-missing", *fixed} & set(self.findings(1)))

        # The agent's account may list nothing.
        found = self.findings(3, self.kubeconfig_of("virt-scout-agent", "agent"))
        self.assertIn("forbidden", found["installation-unknown"]["message"])


if __name__ == "__main__":
    run_stories(__doc__)
