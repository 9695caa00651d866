#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A KubeVirt upgrade renames the node hook while virt-scout's Plugin exists.

usage: hook_name_test.py BIN LAUNCHERS BED [unittest options]
"""

from stories import PLUGIN, StoryTest, run_stories

CRD = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/plugins.plugin.kubevirt.io"


class HookNameTest(StoryTest):
    nodes = ("n1", "n2")
    standin_options = ("--kubevirt-version=v1.10.0",)

    def hook_points(self):
        plugin = self.api.get(PLUGIN)
        return plugin and plugin["spec"]["nodeHooks"][0]["permittedHooks"]

    def accept_only(self, name):
        point = {"type": "string", "maxLength": 32, "x-kubernetes-validations": [{"rule": f"self == '{name}'"}]}
        hook = {
            "type": "object",
            "x-kubernetes-preserve-unknown-fields": True,
            "properties": {"permittedHooks": {"type": "array", "maxItems": 32, "items": point}},
        }
        crd = self.api.get(CRD)
        crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"] = {
            "type": "object",
            "properties": {"nodeHooks": {"type": "array", "maxItems": 32, "items": hook}},
        }
        code, response = self.api.call("PUT", CRD, crd)
        self.assertEqual(code, 200, response)

    def test_the_plugin_gets_the_new_name_and_holds_a_stop(self):
        self.assertEqual(self.hook_points(), ["PreVMStop"])
        self.accept_only("OnVMStop")
        self.until(lambda: self.hook_points() == ["OnVMStop"], 300)

        self.vm()
        self.tell("mark")
        self.assertEqual(self.end_of()["event"], "moved")
        call = self.event("vm", "hook")
        self.assertEqual((call["by"], call["answer"]), ("OnVMStop", "veto"))
        self.assertEqual(self.told("vm", "acpi"), [])


if __name__ == "__main__":
    run_stories(__doc__)
