# SPDX-License-Identifier: Apache-2.0
"""The fix for a CNI error names the VM's NetworkAttachmentDefinition with its namespace."""

import unittest

from start_causes_test import NO_NETWORK, CausesCase

CASES = (
    (["backplane", "other"], "prod/backplane"),
    (["infra/backplane"], "infra/backplane"),
    (["backplane", "infra/backplane"], "backplane"),
    (["infra/old-backplane"], "backplane"),
)


class NetworkNamesTest(CausesCase):
    def expect_names(self, vmi, pod, fixes):
        self.cluster.bind(pod, "n1", 900)
        self.cluster.event(pod, "FailedCreatePodSandBox", NO_NETWORK, 60, "kubelet")
        for names, expected in CASES:
            vmi["spec"]["networks"] = [{"name": f"net{i}", "multus": {"networkName": n}} for i, n in enumerate(names)]
            for fix in fixes():
                self.assertIn(expected, fix.split())

    def test_a_start(self):
        vmi = self.cluster.vm("app", None, age=900)
        self.expect_names(vmi, self.cluster.launcher(vmi), lambda: [self.findings("vm-down")[0]["fix"]])

    def test_a_migration(self):
        def fixes():
            return self.findings("migration-stuck")[0]["fix"], self.ask("why", "prod/vmim/move")["nextStep"]

        pod = self.cluster.target_pod(self.cluster.migration(self.other, "move", 900), 900)
        self.expect_names(self.other, pod, fixes)


if __name__ == "__main__":
    unittest.main()
