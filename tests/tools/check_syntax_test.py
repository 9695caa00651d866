# SPDX-License-Identifier: Apache-2.0
"""Tests of tools/lib/check_syntax.py."""

import json
import tempfile
import unittest
from pathlib import Path

import check_syntax


class CheckSyntaxTest(unittest.TestCase):
    def test_only_the_units_of_changed_files_decide(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "unity").mkdir()
        entries = []
        for folder, source in {"good": "int number;", "bad": "int number = absent;"}.items():
            (root / folder).mkdir()
            (root / folder / "a.cpp").write_text(source)
            (root / f"unity/{folder}.cpp").write_text(f'#include "{folder}/a.cpp"\n')
            entries.append({"directory": str(root), "file": f"{root}/unity/{folder}.cpp",
                            "command": f"g++ -I. -c unity/{folder}.cpp"})
        (root / "compile_commands.json").write_text(json.dumps(entries))
        for changed, code in {"good/a.cpp": 0, "bad/other.cpp": 0, "bad/a.cpp good/a.cpp": 1, "bad/a.h": 1}.items():
            with self.subTest(changed):
                self.assertEqual(check_syntax.main(root, 1, [Path(name) for name in changed.split()]), code)


if __name__ == "__main__":
    unittest.main()
