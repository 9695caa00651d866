# SPDX-License-Identifier: Apache-2.0
"""The JSON Schemas are current, and describe what scoutctl prints."""

import json
import re
import shutil
import subprocess
import sys
import unittest

from contract import SCHEMAS, resolve, unseen_keys, violations
from harness import AnswerTest

ROOT = SCHEMAS.parent
GOLDENS = {path.stem: json.loads(path.read_text()) for path in (ROOT / "tests/cli/golden").glob("*.json")}
# Any other golden file has the schema with the longest name that its own name starts with.
GOLDEN_SCHEMAS = {
    "drain_plan": "drain-plan-node",
    "matrix_truth_from": "matrix-from",
    "migrate": "migrate-dry-run",
    "migrate_pending": "migrate-dry-run",
    "migrate_refused": "migrate-dry-run",
    "why_not": "where",
    "why_not_from": "where",
}
COMMANDS = {
    "check": "check --kubevirt 1.9.0 --from samples/upgrade",
    "drain-dry-run": "drain --all --dry-run --from samples/upgrade",
    "drain-plan-fail": "drain-plan --fail any --from samples/upgrade",
    "drain-plan-nodes": "drain-plan --all --from samples/upgrade",
    "migrations": "migrations -A --from samples/fleet",
    "version": "version --client",
}


def schema_of(golden):
    names = (path.stem for path in SCHEMAS.glob("*.json") if golden.replace("_", "-").startswith(path.stem))
    return GOLDEN_SCHEMAS.get(golden) or max(names, key=len)


def texts_in(folder):
    return {path.name: path.read_text() for path in folder.glob("*.json")}


class SchemasTest(AnswerTest):
    def test_the_schemas_are_current(self):
        subprocess.run([sys.executable, "-B", ROOT / "tools/json_schemas.py", self.folder], check=True)
        stale = {name for name, _ in texts_in(SCHEMAS).items() ^ texts_in(self.folder).items()}
        self.assertFalse(stale, "run tools/json_schemas.py")

    def test_an_included_key_keeps_its_description_unless_it_has_its_own(self):
        blocker = resolve("shared.json#/$defs/Blocker")["properties"]
        finding = resolve("check.json")["properties"]["findings"]["items"]["properties"]
        self.assertEqual(finding["actions"]["description"], blocker["actions"]["description"])
        self.assertNotEqual(finding["cost"]["description"], blocker["cost"]["description"])

    def test_a_description_of_an_undeclared_key_is_an_error(self):
        for name in ("schemas", "tools"):
            (self.folder / name).mkdir()
        tool = shutil.copy(ROOT / "tools/json_schemas.py", self.folder / "tools")
        (self.folder / "schemas/outputs.yaml").write_text(
            "shared: {}\noutputs: {Version: {client: Text}}\ndescriptions: {Version.server: Gone.}\n")
        run = subprocess.run([sys.executable, "-B", tool], capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, 2)
        self.assertIn("Version.server", run.stderr)

    def test_the_pages_that_descriptions_name_exist(self):
        pages = set(re.findall(r"docs/[\w/-]+\.md", (SCHEMAS / "outputs.yaml").read_text()))
        self.assertTrue(pages)
        self.assertEqual([page for page in pages if not (ROOT / page).exists()], [])

    def test_the_golden_outputs_match(self):
        for golden, output in GOLDENS.items():
            with self.subTest(golden):
                self.assertEqual(violations(schema_of(golden), output), [])

    def test_the_golden_outputs_show_each_required_key(self):
        schemas = {golden: schema_of(golden) for golden in GOLDENS}
        # Most keys of `pressure` need an aggregator. tests/cli/cpu/fleet_commands_test.cpp covers them.
        for name in set(schemas.values()) - {"pressure"}:
            with self.subTest(name):
                self.assertEqual(unseen_keys(name, [GOLDENS[each] for each in GOLDENS if schemas[each] == name]), [])

    def test_the_outputs_for_the_samples_match(self):
        (self.folder / "samples").symlink_to(ROOT / "samples")
        for name, command in COMMANDS.items():
            with self.subTest(command):
                self.assertEqual(violations(name, self.answer(*command.split())), [])

    def test_a_new_key_a_lost_key_and_a_wrong_value_are_violations(self):
        output = GOLDENS["compare_cannot"]
        reason = output["reasons"][0]
        lost = {key: value for key, value in reason.items() if key != "code"}
        for changed in (reason | {"new": 1}, lost, reason | {"text": None}, reason | {"layer": "other"}):
            with self.subTest(changed):
                self.assertEqual(len(violations("compare", output | {"reasons": [changed]})), 1)


if __name__ == "__main__":
    unittest.main()
