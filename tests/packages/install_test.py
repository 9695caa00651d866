#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`cmake --install` works with any prefix, and the units start the installed programs.

The project here has the real install rules and four empty programs, because each layout needs a configuration.
"""

import os
import re
import shlex
import tempfile
import unittest
from pathlib import Path

from support import PROGRAMS, ROOT, attempt, run, write

PROJECT = f"""cmake_minimum_required(VERSION 3.25)
project(install_test CXX)
foreach(name {" ".join(PROGRAMS)})
    add_executable(${{name}} main.cpp)
endforeach()
add_subdirectory([[{ROOT}/systemd]] systemd)
"""


class InstallTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.project = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="virt-scout install.")))
        write(cls.project / "CMakeLists.txt", PROJECT)
        write(cls.project / "main.cpp", "int main() {}\n")

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def install(self, *options, bindir="bin", destdir=""):
        """Returns CMake's warnings."""
        build = self.project / "build"
        run("cmake", "-G", "Ninja", "-S", self.project, "-B", build, f"-DCMAKE_INSTALL_BINDIR={bindir}")
        run("cmake", "--build", build)
        done = attempt("cmake", "--install", build, *options, cwd=self.folder, env={**os.environ, "DESTDIR": destdir})
        self.assertEqual(done.returncode, 0, done.stderr)
        return " ".join(done.stderr.split())

    def assert_installed(self, prefix, programs, destdir=""):
        for name in PROGRAMS:
            run(f"{destdir}{programs}/{name}")
        self.assertTrue(Path(f"{destdir}{prefix}/lib/sysusers.d/virt-scout.conf").exists())
        for name in ("virt-scout-agent", "virt-scout-aggregator"):
            unit = Path(f"{destdir}{prefix}/lib/systemd/system/{name}.service").read_text()
            command = re.search(r"^ExecStart=(.*)", unit, re.MULTILINE)[1]
            self.assertEqual(shlex.split(command), [f"{programs}/{name}".replace("%", "%%")])

    def test_absolute_prefix(self):
        for name in ("plain", "with space", "100%n", "größe", "a$b@c@"):
            with self.subTest(name):
                self.install("--prefix", self.folder / name)
                self.assert_installed(self.folder / name, self.folder / name / "bin")

    def test_relative_prefix(self):
        for given, name in (("here", "here"), ("./a b/", "a b"), (".", "")):
            with self.subTest(given):
                self.install("--prefix", given)
                self.assert_installed(self.folder / name, self.folder / name / "bin")

    def test_destdir_is_not_in_the_units(self):
        for options, prefix in (([], "/usr/local"), (["--prefix", "/usr/"], "/usr"), (["--prefix", "/"], "")):
            with self.subTest(prefix):
                self.assertEqual(self.install(*options, destdir=f"{self.folder}/a b"), "")
                self.assert_installed(prefix, f"{prefix}/bin", f"{self.folder}/a b")

    def test_absolute_bindir(self):
        self.install("--prefix", "/usr", bindir="/opt/my programs", destdir=str(self.folder))
        self.assert_installed("/usr", "/opt/my programs", self.folder)

    def test_relative_bindir(self):
        self.install("--prefix", "/usr", bindir="libexec/scout", destdir=str(self.folder))
        self.assert_installed("/usr", "/usr/libexec/scout", self.folder)

    def test_warns_if_systemd_cannot_start_the_programs(self):
        for prefix, reason in (("/opt/it's", "has a quote"), ("/home", "hides home")):
            self.assertIn(reason, self.install("--prefix", prefix, destdir=str(self.folder)))


if __name__ == "__main__":
    unittest.main(verbosity=2)
