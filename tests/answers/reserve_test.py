# SPDX-License-Identifier: Apache-2.0
"""`protection` and `doctor` count the guest's shutdown reserve, and their advice gives a VM enough time."""

import re
import unittest

from cluster_builder import HOOK, OLD_HOOK
from contract import violations
from doctor_test import DoctorCase

RESERVE, GRACE = "virt-scout.io/reserve-seconds", "virt-scout.io/launcher-grace-seconds"


def annotate(vmi, key, value):
    vmi["metadata"].setdefault("annotations", {})[key] = str(value)


def advised(key, text):
    return int(re.search(rf'{key}: "(\d+)"', text)[1])


class ReserveTest(DoctorCase):
    def start(self, grace, gib=4, script=HOOK, name="app"):
        vmi = self.cluster.vm(name, "n1", gib)
        vmi["spec"]["terminationGracePeriodSeconds"] = grace
        self.cluster.add_hook(vmi, script)
        return vmi

    def set_kubelet(self, eviction, shutdown):
        self.cluster.reports["n1"]["kubelet"] |= {"evictionMaxPodGraceSeconds": eviction, "shutdownGraceSeconds": shutdown}

    def vm(self, verdict, **expected):
        answer = self.answer("protection", "prod/app", "--from", self.write())
        self.assertEqual(violations("protection", answer), [])
        (vm,) = answer["vms"]
        expected["verdict"] = verdict
        self.assertEqual({key: vm[key] for key in expected}, expected, vm)
        return vm

    def text(self):
        return " ".join(self.scoutctl("protection", "-A", "--from", self.write()).stdout.split())

    def test_the_annotation_overrides_the_setting_which_overrides_the_grace_period(self):
        vmi = self.start(30)
        self.vm("protected", reserveSeconds=30, budgetSeconds=80, olderHook=False, advice=None)
        vmi["spec"]["terminationGracePeriodSeconds"] = 0
        self.vm("protected", reserveSeconds=10)
        self.cluster.config["spec"]["evacuation"]["reserveSeconds"] = 20
        self.vm("protected", reserveSeconds=20)
        annotate(vmi, RESERVE, 5)
        self.vm("protected", reserveSeconds=5)

    def test_a_windows_vm_gets_time_from_the_advised_reserve(self):
        vmi = self.start(3600)
        vm = self.vm("too-big", reserveSeconds=3600, budgetSeconds=300, budgetLimit="kubelet")
        finding = self.expect(0, "vm-no-time")
        self.assertEqual(finding["objects"], ["prod/app"])
        check = self.answer("check", "--from", self.write())["findings"]
        (unprotected,) = [each for each in check if each["code"] == "vm-unprotected"]
        for text in (vm["advice"], finding["fix"]["text"], unprotected["fix"], self.text()):
            self.assertEqual(advised(RESERVE, text), 259)
        annotate(vmi, RESERVE, 259)
        self.vm("protected", notAgainst=[])
        self.cluster.add_hook(vmi)
        self.vm("protected", notAgainst=[])
        self.expect(0)

    def test_a_windows_vm_gets_time_from_the_advised_kubelet_periods(self):
        self.start(3600)
        self.assertIn(" 3621 ", self.vm("too-big", neededSeconds=3621)["advice"])
        self.set_kubelet(3620, 3620)
        self.vm("too-big")
        for periods, causes in (((3621, 300), ["shutdown"]), ((300, 3621), ["disk", "memory"])):
            self.set_kubelet(*periods)
            self.assertEqual(advised(RESERVE, self.vm("protected", notAgainst=causes)["advice"]), 259)
            self.expect(0, "vm-no-time")
        self.set_kubelet(3621, 3621)
        self.vm("protected", notAgainst=[], advice=None)
        self.expect(0)

    def test_each_vm_gets_its_own_values(self):
        self.start(3600)
        self.start(600, 64, name="large")
        for text in (self.text(), self.table()):
            self.assertEqual(set(re.findall(rf'{RESERVE}:\s+"(\d+)"', text)), {"259", "156"})

    def test_no_reserve_is_advised_if_none_would_fit(self):
        self.start(3600, 64)
        self.set_kubelet(100, 100)
        self.assertNotIn(RESERVE, self.vm("too-big")["advice"])

    def test_unknown_kubelet_settings_are_no_all_clear(self):
        self.start(3600)
        self.cluster.reports["n1"] |= {"kubelet": None, "kubeletConfigRead": False}
        self.vm("protected", kubeletChecked=False)
        self.expect(3, "kubelet-config-unread")

    def test_the_advised_launcher_grace_is_just_enough(self):
        vmi = self.start(60, 64)
        seconds = advised(GRACE, self.vm("too-big", budgetLimit="pod")["advice"])
        annotate(vmi, GRACE, seconds - 1)
        self.cluster.add_hook(vmi)
        self.vm("too-big", commands=[])
        annotate(vmi, GRACE, seconds)
        self.vm("too-big", commands=["scoutctl migrate prod/app"])
        self.cluster.add_hook(vmi)
        self.vm("protected")

    def test_the_advice_covers_both_the_pod_and_the_kubelet(self):
        vmi = self.start(60, 64)
        self.set_kubelet(170, 170)
        advice = self.vm("too-big")["advice"]
        for key in (GRACE, RESERVE):
            annotate(vmi, key, advised(key, advice))
        self.cluster.add_hook(vmi)
        self.vm("protected", notAgainst=[])

    def test_an_older_hook_protects_and_is_named(self):
        vmi = self.start(30, script=OLD_HOOK)
        self.vm("protected", olderHook=True, budgetSeconds=60, reserveSeconds=30)
        self.assertIn("scoutctl migrate prod/app", self.text())
        finding = self.expect(0, "vm-older-hook")
        self.assertEqual((finding["objects"], finding["fix"]["commands"]), (["prod/app"], ["scoutctl migrate prod/app"]))
        vmi["spec"]["evictionStrategy"] = "None"
        self.expect(0, "vm-strategy-none")

    def test_one_migration_gives_time_to_a_pod_with_an_older_hook(self):
        vmi = self.start(120, 16, OLD_HOOK)
        self.vm("too-big", commands=["scoutctl migrate prod/app"])
        self.expect(0, "vm-no-time", "vm-older-hook")
        self.cluster.add_hook(vmi)
        self.vm("protected")
        self.expect(0)

    def test_an_invalid_annotation_is_ignored_and_named(self):
        vmi = self.start(30)
        for value in ("2m", 0, -1, 3601):
            annotate(vmi, RESERVE, value)
            self.assertIn(RESERVE, self.vm("protected", reserveSeconds=30)["why"])
            self.assertEqual(self.expect(0, "vm-reserve-invalid")["objects"], ["prod/app"])
        self.assertIn(RESERVE, self.text())

    def test_the_plugin_counts_only_where_it_is_chosen(self):
        self.cluster.vm("app", "n1")
        self.cluster.config["status"]["inForce"] = {"evacuation": {"hookWebhook": True}}
        self.assertEqual(self.expect(0, "vm-needs-hook")["fix"]["commands"], ["scoutctl migrate prod/app"])
        self.cluster.kubevirt["spec"]["configuration"]["developerConfiguration"] = {"featureGates": ["Plugins"]}
        self.expect(0, "vm-needs-hook")
        settings = self.cluster.config["spec"]["evacuation"]
        settings["plugin"] = "always"
        self.expect(0, "plugin-missing", "vm-needs-hook")
        hooks = [{"socket": "/var/run/kubevirt/plugins/virt-scout.sock"}]
        self.cluster.add("plugin.kubevirt.io/v1alpha1", "Plugin", "virt-scout", None, spec={"nodeHooks": hooks})
        self.vm("protected", mechanism="plugin", reserveSeconds=10)
        for settings["plugin"] in ("auto", "never"):
            self.vm("no-hook", mechanism="none")


if __name__ == "__main__":
    unittest.main()
