#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Debian packages pass lintian, and install, upgrade and purge on a fresh Debian 12 that runs systemd.

usage: deb_test.py PACKAGES_DIR [unittest options]      as root
environment: SCOUT_TEST_DATA adds the state in $SCOUT_TEST_DATA/../released/0.6.0
"""

import json
import os
import shutil
import sys
import unittest
from pathlib import Path

import debian_host
from support import PROGRAMS, ROOT, VERSION, need_packages, packages_folder, run, until, write

sys.path.append(str(ROOT / "tests/compat"))
import snapshot_format

AGENT, AGGREGATOR = DAEMONS = ("virt-scout-agent", "virt-scout-aggregator")
PACKAGES = ("scoutctl", *DAEMONS)
DRIVER = ("libvirt-daemon-driver-qemu", "qemu-system-x86")
STATE = "/var/lib/virt-scout"
APT = ("apt-get", "--yes", "--no-install-recommends")
# What an administrator of 0.6.0 wrote.
OLD_SETTINGS = {
    "agent": "node-name: upgraded\naggregator-address: 127.0.0.1:9300\nplaintext: true\n",
    "aggregator": "standalone: true\nlisten-grpc: 127.0.0.1:9300\nplaintext: true\nforget-after: 8760h\n",
}
debs = {}


class LintianTest(unittest.TestCase):
    def test_reports_no_errors(self):
        run("lintian", "--fail-on=error", *debs.values())


class HostTest(unittest.TestCase):
    """The tests share one host, and each one purges the packages. The first needs a host without their dependencies."""

    @classmethod
    def setUpClass(cls):
        cls.host = cls.enterClassContext(debian_host.booted(list(debs.values()), DRIVER))

    def tearDown(self):
        self.host.attempt("dpkg", "--purge", *PACKAGES)

    def install(self, *packages, options=()):
        return self.host.run(*APT, "install", *options, *(f"/debs/{debs[name].name}" for name in packages))

    def pid_of(self, daemon):
        """Returns the process of a unit that runs the installed program."""
        status = self.host.attempt("systemctl", "status", "--lines=30", daemon)
        self.assertEqual(status.returncode, 0, status.stdout)
        pid = self.host.run("systemctl", "show", "--value", "--property=MainPID", daemon).strip()
        self.assertEqual(self.host.run("readlink", f"/proc/{pid}/exe").strip(), f"/usr/bin/{daemon}")
        self.assertEqual(self.host.run("stat", "--format=%U", f"/proc/{pid}").strip(), "virt-scout")
        return pid

    def query(self, *words):
        done = self.host.attempt("scoutctl", "--aggregator=unix:/run/virt-scout/aggregator.sock", *words, "-o", "json")
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def wait_for_profile(self, node):
        try:
            return until(f"the profile of {node}", lambda: (found := self.query("node", node)).get("digest") and found)
        except AssertionError as error:
            self.fail(f"{error}\n{self.host.run('journalctl', '--lines=40', '--unit=virt-scout-*')}")

    def leftovers(self):
        names = ("-path", "*virt-scout*", "-o", "-name", "*scoutctl*", "-o", "-name", "kubectl*scout*")
        return self.host.run("find", "/etc", "/usr", "/var/lib", "/var/log", *names).split()

    def test_1_each_package_runs_with_only_its_dependencies(self):
        self.install("scoutctl")
        run("tar", "-cJf", self.host.path("/srv/dump.tar.xz"), "-C", ROOT / "samples", "cluster")
        self.assertTrue(self.host.run("kubectl-scout", "nodes", "-o", "name", "--from=/srv/dump.tar.xz"))
        self.assertIn(VERSION, self.host.run("scoutctl-fleet", "--version"))
        self.host.run(*APT, "autopurge", "scoutctl")
        for daemon in DAEMONS:
            self.install(daemon)
            self.pid_of(daemon)
            self.assertTrue(self.host.path(f"/usr/share/man/man8/{daemon}.8.gz").exists())
            self.host.run(*APT, "autopurge", daemon)
        self.assertEqual(self.leftovers(), [])

    def test_2_install_reinstall_remove_and_purge(self):
        self.host.run(*APT, "install", *DRIVER)
        self.install(*PACKAGES)
        self.assertEqual(self.host.run("systemctl", "is-enabled", *DAEMONS).split(), ["enabled", "enabled"])
        self.assertTrue(self.wait_for_profile("scout-host")["profile"]["models"])

        settings = self.host.path("/etc/virt-scout/agent.yaml")
        edited = settings.read_text() + "node-name: edited\n"
        settings.write_text(edited)
        before = set(map(self.pid_of, DAEMONS))
        self.install(*PACKAGES, options=["--reinstall"])
        self.assertFalse(before & set(map(self.pid_of, DAEMONS)))
        self.wait_for_profile("edited")

        self.host.run(*APT, "remove", *DAEMONS)
        self.assertEqual(self.host.attempt("systemctl", "is-active", *DAEMONS).stdout.split(), ["inactive"] * 2)
        self.assertEqual(settings.read_text(), edited)
        self.host.run(*APT, "purge", AGGREGATOR)
        self.assertFalse(self.host.path(f"{STATE}/aggregator.snapshot").exists())
        self.assertTrue(self.host.path(f"{STATE}/fingerprint.json").exists())
        self.host.run(*APT, "purge", AGENT, "scoutctl")
        self.assertEqual(self.leftovers(), [])

    def install_manually(self, stored):
        """Sets up the files, user and running units of 0.6.0's `cmake --install`. Today's programs stand in."""
        host = self.host
        self.install(*PACKAGES)  # for the libraries
        programs = {name: host.path(f"/usr/bin/{name}").read_bytes() for name in PROGRAMS}
        host.run("dpkg", "--purge", *PACKAGES)
        host.run("userdel", "virt-scout")
        for name, content in programs.items():
            write(host.path(f"/usr/bin/{name}"), content, 0o755)
        for name, settings in OLD_SETTINGS.items():
            unit = (ROOT / f"systemd/virt-scout-{name}.service.in").read_text()
            unit = unit.replace("@program@", f"/usr/bin/virt-scout-{name}")
            write(host.path(f"/usr/lib/systemd/system/virt-scout-{name}.service"), unit)
            write(host.path(f"/etc/virt-scout/{name}.yaml"), settings)
        shutil.copy(ROOT / "systemd/virt-scout.sysusers.conf", host.path("/usr/lib/sysusers.d/virt-scout.conf"))
        host.run("systemd-sysusers")
        for name in ("fingerprint.json", "host-id", "launcher-marks"):
            if (stored / name).exists():
                write(host.path(f"{STATE}/{name}"), (stored / name).read_bytes(), 0o600)
        snapshot = snapshot_format.postdated((stored / "aggregator.snapshot").read_bytes())
        write(host.path(f"{STATE}/aggregator.snapshot"), snapshot, 0o600)
        host.run("chown", "--recursive", "virt-scout:", STATE)
        host.run("systemctl", "enable", "--now", *DAEMONS)

    def check_upgrade(self, stored):
        self.host.run(*APT, "install", *DRIVER)
        self.install_manually(stored)
        user, before = self.host.run("id", "virt-scout"), set(map(self.pid_of, DAEMONS))

        self.install(*PACKAGES, options=["-o", "Dpkg::Options::=--force-confold"])
        self.assertFalse(before & set(map(self.pid_of, DAEMONS)))
        self.assertEqual(self.host.run("id", "virt-scout"), user)
        for name, settings in OLD_SETTINGS.items():
            self.assertEqual(self.host.path(f"/etc/virt-scout/{name}.yaml").read_text(), settings)
        self.wait_for_profile("upgraded")
        nodes = snapshot_format.nodes_of((stored / "aggregator.snapshot").read_bytes())
        self.assertCountEqual([each["node"] for each in self.query("nodes")["nodes"]], [*nodes, "upgraded"])
        for name, node in nodes.items():
            self.assertCountEqual([each["uuid"] for each in self.query("node", name)["guestList"]], node["guests"])
        if (stored / "host-id").exists():
            self.assertEqual(self.host.path(f"{STATE}/host-id").read_bytes(), (stored / "host-id").read_bytes())
        self.assertNotRegex(self.host.run("journalctl", "--unit=virt-scout-*"), "corrupt|damaged")

        self.host.run(*APT, "purge", *PACKAGES)
        self.assertEqual(self.leftovers(), ["/usr/lib/sysusers.d/virt-scout.conf"])
        self.host.path("/usr/lib/sysusers.d/virt-scout.conf").unlink()

    def test_3_upgrade_from_a_manual_installation(self):
        self.check_upgrade(ROOT / "tests/compat/0.6.0")

    def test_4_upgrade_with_the_state_of_the_released_programs(self):
        data = os.environ.get("SCOUT_TEST_DATA")
        if not data or not (stored := Path(data).parent / "released/0.6.0").exists():
            self.skipTest("no data: $SCOUT_TEST_DATA/../released/0.6.0")
        self.check_upgrade(stored)

    def test_5_warns_about_a_unit_under_usr_local(self):
        unit = self.host.path(f"/usr/local/lib/systemd/system/{AGGREGATOR}.service")
        write(unit, "[Service]\nExecStart=/bin/sleep infinity\n")
        self.addCleanup(unit.unlink)
        output = self.host.run("sh", "-c", f"{' '.join(APT)} install /debs/{debs[AGGREGATOR].name} 2>&1")
        self.assertIn(f"{AGGREGATOR}.service overrides the unit of this package", output)


if __name__ == "__main__":
    folder = packages_folder(__doc__, *(f"{name}_{VERSION}_*.deb" for name in PACKAGES))
    debs.update({name: next(folder.glob(f"{name}_{VERSION}_*.deb")) for name in PACKAGES})
    need_packages("lintian", "mmdebstrap", "systemd-container", "xz-utils")
    os.umask(0o022)
    unittest.main(verbosity=2)
