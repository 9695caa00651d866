# SPDX-License-Identifier: Apache-2.0
"""The JSON Schemas are current, and describe what scoutctl prints."""

import json
import subprocess
import sys
import unittest

from contract import SCHEMAS, unseen_keys, violations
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
