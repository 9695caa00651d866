# SPDX-License-Identifier: Apache-2.0
"""Tests of need_packages in tools/lib/packages.sh. The real apt reads a local repository, and simulates installing."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

LIB = Path(__file__).resolve().parents[2] / "tools/lib"
SCRIPT = 'set -euo pipefail; . tools/lib/common.sh; . tools/lib/packages.sh; sudo() { :; }; as_root() { "$@"; }; '


def stanzas(names, more):
    return "".join(f"Package: {name}\nVersion: 1\nArchitecture: all\nDescription: -\n{more}\n\n" for name in names)


@unittest.skipUnless(shutil.which("apt-get"), "apt is not installed")
class NeedPackagesTest(unittest.TestCase):
    def need(self, *packages, offered=(), installed=(), repository="repository", prelude=""):
        """Returns the exit code and what apt would install."""
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(LIB, root / "tools/lib")
        for name, text in {
            "repository/Packages": stanzas(offered, "Filename: none.deb\nSize: 1"),
            "etc/apt/sources.list": f"deb [trusted=yes] file:{root}/{repository} ./\n",
            "var/lib/dpkg/status": stanzas(installed, "Status: install ok installed"),
            "var/lib/apt/lists/partial/.keep": "",
            "var/cache/apt/archives/partial/.keep": "",
            "apt.conf": f'Dir "{root}"; APT::Get::Simulate "true"; APT::Sandbox::User "root";\n',
            "build/packages.log": "",
        }.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        environment = os.environ | {"APT_CONFIG": root / "apt.conf", "DPKG_ADMINDIR": root / "var/lib/dpkg"}
        done = subprocess.run(["bash", "-c", f'{SCRIPT}{prelude}need_packages "$@"', "bash", *packages], cwd=root,
                              env=environment, capture_output=True, text=True, check=False)
        self.output = done.stdout
        return done.returncode, re.findall(r"^Inst (\S+)", (root / "build/packages.log").read_text(), re.MULTILINE)

    def test_the_first_offered_alternative_is_installed(self):
        self.assertEqual(self.need("lib1.81|lib1.83|lib1.88", offered=["lib1.83", "lib1.88"]), (0, ["lib1.83"]))

    def test_an_installed_alternative_is_enough(self):
        self.assertEqual(self.need("old|new", offered=["old"], installed=["new"]), (0, []))

    def test_a_package_that_apt_lacks_is_named_and_the_rest_installed(self):
        self.assertEqual(self.need("lib1.8", "g++", offered=["g++", "lib1.83"]), (0, ["g++"]))
        self.assertIn("lib1.8", self.output.split())

    def test_an_unreachable_repository_is_an_error(self):
        self.assertEqual(self.need("cmake", repository="absent"), (1, []))

    def test_without_apt_the_packages_are_named(self):
        self.assertEqual(self.need("old|new", "cmake", offered=["cmake"], prelude="PATH=/absent; "), (0, []))
        self.assertEqual(self.output.split()[-2:], ["old", "cmake"])


if __name__ == "__main__":
    unittest.main()
