# SPDX-License-Identifier: Apache-2.0
"""Checks the product's size against the limit in max_product_lines.txt."""

import tempfile
import unittest
from pathlib import Path

from size import count_by_folder, count_lines

HERE = Path(__file__).resolve().parent


class SizeTest(unittest.TestCase):
    def test_the_product_is_within_its_limit(self):
        limit = int((HERE / "max_product_lines.txt").read_text())
        self.assertLessEqual(count_by_folder(HERE.parents[1]).total(), limit,
                             "the product has too many lines; see 'Rules' in CONTRIBUTING.md")

    def test_blank_lines_comments_and_includes_do_not_count(self):
        self.assertEqual(count_lines('#include "a.h"\n\n  /// one\n/* two\nthree */\nint a;  // four\n}\n'), 2)

    def test_a_literal_hides_no_code(self):
        self.assertEqual(count_lines('auto a = "*/*";\nint b;\nf(\'"\', /*c=*/1);\n'), 3)
        self.assertEqual(count_lines('auto a = R"sh(\nls /*\n// text\n)sh";\n/* end */\n'), 4)

    def test_embedded_data_counts_but_tests_and_manuals_do_not(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("cli/a.cpp", "cli/page/a.js", "lib/a.yaml", "lib/README.md", "lib/CMakeLists.txt", "tests/a.cpp"):
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text("a\n")
        self.assertEqual(count_by_folder(root), {"cli": 2, "lib": 1})


if __name__ == "__main__":
    unittest.main()
