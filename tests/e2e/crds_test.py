# SPDX-License-Identifier: Apache-2.0
"""Compares the minimal CRDs with KubeVirt's."""

import json
import unittest

from crds import MINIMAL, REAL


def specs(folder):
    return {file.name: json.loads(file.read_text())["spec"] for file in folder.glob("*.json")}


def outline(spec):
    names = {"listKind": f"{spec['names']['kind']}List"} | spec["names"]
    versions = [[each.get(key) for key in ("name", "served", "storage", "subresources")] for each in spec["versions"]]
    return spec["group"], spec["scope"], names, versions


@unittest.skipUnless(REAL, "SCOUT_TEST_DATA is not set")
class CrdsTest(unittest.TestCase):
    def test_names_scopes_versions_and_subresources_are_equal(self):
        self.assertEqual(*({name: outline(spec) for name, spec in specs(each).items()} for each in (MINIMAL, REAL)))

    def test_listed_fields_are_typed_and_pruned_alike(self):
        real = specs(REAL)
        for name, spec in specs(MINIMAL).items():
            for versions in zip(spec["versions"], real[name]["versions"], strict=True):
                for part in ("spec", "status"):
                    schemas = (each["schema"]["openAPIV3Schema"]["properties"][part] for each in versions)
                    self.compare(*schemas, f"{name}: {part}")

    def compare(self, minimal, real, path):
        self.assertEqual(minimal.get("type"), real.get("type"), path)
        self.assertLessEqual(set(minimal.get("required", [])), set(real.get("required", [])), path)
        fields = minimal.get("properties", {})
        if not minimal.get("x-kubernetes-preserve-unknown-fields"):
            self.assertEqual(set(fields), set(real.get("properties", {})), path)
        for name, schema in fields.items():
            self.compare(schema, real["properties"][name], f"{path}.{name}")


if __name__ == "__main__":
    unittest.main(verbosity=2)
