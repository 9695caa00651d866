#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the fixtures of a new release with that release's programs. Never run it on the folder of an earlier release.

usage: make_fixtures.py BIN LAUNCHERS BED FOLDER
environment: PYTHONPATH includes tests/e2e

FOLDER must already hold the objects that users write. Copy scoutconfig*.json and migrationpreflight*.json from the
previous release and add the new fields. The aggregator replaces the status of each ScoutConfig.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import releases
from daemons import DaemonsTest
from releases import ROOT
from stored_files_test import Standalone, write_host
from stored_objects_test import CONFIG, GROUP, BareCluster

# The snapshot records the labeller folder. This spelling keeps the temporary folder's name out of it.
LABELLER = "--labeller-dir=/proc/self/cwd/labeller"
GUESTS = """<node><domain type='test'>
  <name>db</name><uuid>5f0c6a52-7d1e-4b7a-9c33-2a8e41d0b6f7</uuid><memory unit='GiB'>4</memory><vcpu>4</vcpu>
  <os><type arch='i686' machine='pc-q35-7.2'>hvm</type></os>
  <cpu mode='custom'>
    <model>Alpha</model><vendor>Intel</vendor><maxphysaddr mode='emulate' bits='42'/>
    <feature policy='require' name='avx'/><feature policy='disable' name='rtm'/>
  </cpu>
  <clock offset='utc'><timer name='tsc' frequency='2400000000'/></clock>
</domain></node>"""


def write_labeller(folder):
    """Writes the labeller files of tests/data, extended with the optional parts of a profile."""
    shutil.copytree(ROOT / "tests/data/mixed/labeller", folder, dirs_exist_ok=True)
    for name, old, new in (
        ("capabilities.xml", "scaling='no'", "scaling='yes'"),
        ("virsh_domcapabilities.xml", "<cpu>", "<vcpu max='288'/><features><tdx supported='yes'/></features><cpu>"),
        ("virsh_domcapabilities.xml", "limit='46'", "bits='42' limit='46'"),
        ("virsh_domcapabilities.xml", "Omega</model>", "Omega</model><blockers model='Omega'><feature name='svm'/>"),
        ("virsh_domcapabilities.xml", "<feature name='svm'/>", "<feature name='svm'/></blockers>"),
    ):
        (folder / name).write_text((folder / name).read_text().replace(old, new))


def write_json(file, document):
    file.write_text(json.dumps(document, indent=2) + "\n")


def write_object(file, stored):
    write_json(file, stored | {"metadata": {"name": stored["metadata"]["name"]}})


def make_state_files(host, launchers_program, folder):
    os.chdir(host.state)
    host.reset()
    host.start_aggregator()

    # node-1 reports before and after an upgrade, so that it has notices and a previous profile.
    Path("guests.xml").write_text(GUESTS)
    options = (LABELLER, f"--guests-uri=test://{host.state}/guests.xml")
    shutil.copytree(ROOT / "tests/data/upgraded", "labeller")
    write_host(Path("host"), "0x2007006", "6.1.0-17", "2.19.1")
    host.start_agent(*options)
    host.until(lambda: host.node().get("digest"))
    host.stop("agent")
    write_labeller(Path("labeller"))
    write_host(Path("host"), "0x2007108", "6.1.0-18", "2.20.0")
    host.start_agent(*options)
    host.until(lambda: host.node()["notices"] and any(guest["cpu"] for guest in host.node()["guestList"]))

    # node-2 fails to probe its hypervisor and has two launchers that were told to stop.
    Path("pods").mkdir()
    words = [launchers_program, "--pods", host.state / "pods", "--count", "2"]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as launchers:
        launchers.stdout.readline()
        options = (f"--pods-dir={host.state}/pods", "--libvirt-uri=test:///default", "--labeller-dir=")
        host.start_agent(*options, name="second", node="node-2")
        host.until(lambda: host.node("node-2").get("guests") == 2)
        print("mark 0\nmark 1", file=launchers.stdin, flush=True)
        marks = Path("second", releases.LAUNCHER_MARKS)
        host.until(lambda: marks.exists() and len(marks.read_text().splitlines()) == 3)
        host.stop("aggregator")
        host.stop("second")

    shutil.copyfile(Path("aggregator", releases.SNAPSHOT), folder / releases.SNAPSHOT)
    shutil.copyfile(Path("agent", releases.HOST_ID), folder / releases.HOST_ID)
    # Replace the two values that identify the machine that ran this script.
    fingerprint = Path("agent", releases.FINGERPRINT).read_text()
    (folder / releases.FINGERPRINT).write_text(fingerprint.replace(f"{host.state}/agent", "/var/lib/virt-scout"))
    boot_id = Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    marks = marks.read_text().replace(boot_id, "0b007000-0000-4000-8000-000000000001")
    (folder / releases.LAUNCHER_MARKS).write_text(marks)


def make_cluster_files(cluster, folder):
    cluster.replicas = ("first",)
    cluster.start_replica("first")
    for file in releases.files([folder], releases.SCOUT_CONFIG):
        stored = json.loads(file.read_text())
        stored.pop("status", None)
        cluster.api.make(f"{GROUP}/scoutconfigs", stored)
        cluster.until(lambda: "inForce" in cluster.api.get(CONFIG).get("status", {}))
        write_object(file, cluster.api.get(CONFIG))
        cluster.api.call("DELETE", CONFIG)

    cluster.until(lambda: cluster.api.get("/api/v1/namespaces/virt-scout/configmaps/virt-scout-ca"))
    exported = cluster.trust("export", "west", "--host=west.example", "--address=scout.west.example:9287")
    (folder / "trust.json").write_text(exported)

    write_labeller(cluster.state / "labeller")
    cluster.disks = cluster.state / "disks"
    for part in ("pods", "plugins"):
        (cluster.disks / "n1" / part).mkdir(parents=True)
    cluster.make_node("n1", cluster.state / "labeller")
    cluster.start_agent("n1", f"--labeller-dir={cluster.state}/labeller", "--libvirt-uri=test:///default")
    cluster.until(lambda: cluster.api.get(f"{GROUP}/cpuprofiles")["items"])
    write_object(folder / "cpuprofile.json", cluster.api.get(f"{GROUP}/cpuprofiles")["items"][0])


def run(fixture, make, *arguments):
    try:
        fixture.setUpClass()
        make(fixture, *arguments)
    finally:
        os.chdir(ROOT)
        fixture.tearDownClass()
        fixture.doClassCleanups()


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    DaemonsTest.bin, standin, BareCluster.bed_program, target = (Path(each).resolve() for each in sys.argv[1:])
    run(Standalone, make_state_files, standin, target)
    run(BareCluster, make_cluster_files, target)
