# SPDX-License-Identifier: Apache-2.0
"""Tests of cmake/ScoutPrecompiled.cmake, in a small project. CXX must name clang."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

MODULE = Path(__file__).resolve().parents[2] / "cmake/ScoutPrecompiled.cmake"
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(sample CXX)
set(SCOUT_PRECOMPILE OFF)
include("{MODULE}")
foreach(library scout_flags tl::expected Boost::headers spdlog::spdlog)
    add_library(${{library}} INTERFACE IMPORTED)
endforeach()
set(headers "<${{CMAKE_SOURCE_DIR}}/library.h>")
scout_precompile(headers)
add_executable(program main.cpp)
scout_use_headers(program headers)
"""


class PrecompiledTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.program = self.root / "build/program"
        (self.root / "CMakeLists.txt").write_text(PROJECT)
        self.write_main("version")
        self.install("const int version = 1;\n")
        self.build()

    def write_main(self, result):
        (self.root / "main.cpp").write_text(f'#include "library.h"\nint main() {{ return {result}; }}\n')

    def install(self, text):
        """Like a package manager, gives the header an old file time."""
        header = self.root / "library.h"
        header.write_text(f"#pragma once\n{text}")
        os.utime(header, (1e9, 1e9))

    def build(self):
        for arguments in (["-G", "Ninja", "-B", "build"], ["--build", "build"]):
            done = subprocess.run(["cmake", *arguments], cwd=self.root, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return subprocess.run([self.program], check=False).returncode

    def test_an_upgraded_header_is_used(self):
        self.install("const int version = 2;\n")
        self.assertEqual(self.build(), 2)

    def test_a_changed_comment_does_not_break_the_build(self):
        self.install("const int version = 1;  // new\n")
        self.write_main("version + 2")
        self.assertEqual(self.build(), 3)

    def test_unchanged_headers_rebuild_nothing(self):
        before = self.program.stat().st_mtime_ns
        self.build()
        self.assertEqual(self.program.stat().st_mtime_ns, before)


if __name__ == "__main__":
    unittest.main()
