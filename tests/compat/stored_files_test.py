#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current programs open the snapshots, agent state and CPU profiles of earlier releases without losing a value.

usage: stored_files_test.py BIN own|released [unittest options]
environment: PYTHONPATH includes tests/e2e; `released` needs SCOUT_TEST_DATA
"""

import hashlib
import json
import shutil
import subprocess
import sys
import unittest
from datetime import UTC, datetime
from pathlib import Path

import releases
import snapshot_format
from daemons import CAN, DaemonsTest
from releases import assert_kept, label

NODE = "node-1"
USABLE = {0: None, 1: "no", 2: "yes", 3: "unknown"}
CPU_MODES = {0: None, 1: "custom", 2: "host-model", 3: "host-passthrough"}


def renamed(message, *same, **keys):
    """Picks the fields that a message has. Each keyword maps a JSON key to the field that it reports."""
    return {key: message[field] for key, field in ({name: name for name in same} | keys).items() if field in message}


def profile_json(profile):
    """What scoutctl must report for a profile of a snapshot."""
    expected = renamed(profile, "arch", "vendor", "supported", "machines", domain="virt_type", hostModel="host_model")
    expected["models"] = [
        renamed(model, "name", "blockers") | {"usable": USABLE[model.get("usable", 0)]}
        for model in profile.get("models", [])
    ]
    return expected


def guest_json(guest):
    expected = renamed(guest, "uuid", "name", "state", foundBy="found_by", memoryKib="memory_kib", cpuError="cpu_error")
    if "since_unix_ms" in guest:
        since = datetime.fromtimestamp(guest["since_unix_ms"] // 1000, UTC)
        expected["since"] = since.strftime("%Y-%m-%dT%H:%M:%SZ")
    if cpu := guest.get("cpu"):
        same = ("arch", "vendor", "model", "require", "disable", "machine", "vcpus", "ties")
        expected["cpu"] = renamed(cpu, *same, domain="virt_type", tscHz="tsc_hz")
        expected["cpu"]["mode"] = CPU_MODES[cpu.get("mode", 0)]
    return expected


def node_json(node):
    host = node["host"]
    expected = renamed(host, "source", "yardstick", "notices")
    expected["facts"] = renamed(
        host.get("facts", {}),
        "microcode",
        "kernel",
        "bios",
        tscHz="tsc_hz",
        tscScalable="tsc_scalable",
        numaCells="numa_cells",
        libvirt="libvirt_version",
        hypervisor="hypervisor_version",
    )
    if "profile" in host:
        expected["profile"] = profile_json(host["profile"])
    expected["guestList"] = [guest_json(guest) for _, guest in sorted(node["guests"].items())]
    return expected


def write_host(root, microcode, kernel, bios):
    """Writes a --host-root. It has no machine-id, so the agent uses its host-id file."""
    for name, text in (
        ("proc/cpuinfo", f"microcode\t: {microcode}"),
        ("proc/sys/kernel/osrelease", kernel),
        ("sys/class/dmi/id/bios_version", bios),
    ):
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text + "\n")


class Standalone(DaemonsTest):
    """A standalone aggregator and its agents."""

    @classmethod
    def reset(cls):
        """Stops the daemons and empties their state folders."""
        for name in list(cls.daemons):
            cls.stop(name)
        for name in ("aggregator", "agent"):
            shutil.rmtree(cls.state / name, ignore_errors=True)
            (cls.state / name).mkdir(mode=0o700)
            (cls.state / f"{name}.log").write_text("")

    @classmethod
    def start_aggregator(cls):
        sockets = (f"--listen-grpc=unix:{cls.state}/agents.sock", f"--query-socket={cls.state}/query.sock")
        ages = ("--stale-after=24h", "--gone-after=8760h", "--forget-after=8760h")
        cls.start("aggregator", "--standalone", *sockets, *ages)
        cls.until(lambda: " ready " in cls.log_of("aggregator"))

    @classmethod
    def start_agent(cls, *options, name="agent", node=NODE):
        address = f"--aggregator-address=unix:{cls.state}/agents.sock"
        cls.start(name, address, f"--node-name={node}", f"--host-root={cls.state}/host", *options, program="agent")

    @classmethod
    def node(cls, name=NODE):
        """Returns the report of `scoutctl node`, or {} while the node is unknown."""
        code, out, _ = cls.ask("node", name, "-o", "json")
        return json.loads(out) if code == CAN else {}


class StoredFilesTest(Standalone):
    folders = ()

    def check_each(self, pattern, check):
        found = releases.files(self.folders, pattern)
        if not found:
            self.skipTest(f"no release has {pattern}")
        for file in found:
            with self.subTest(label(file)):
                self.reset()
                check(file)

    def saved_nodes(self):
        """Stops the aggregator and returns the nodes of the snapshot that it writes on exit."""
        file = self.state / "aggregator" / releases.SNAPSHOT
        file.unlink(missing_ok=True)
        self.assertEqual(self.stop("aggregator"), 0, self.log_of("aggregator"))
        return snapshot_format.nodes_of(file.read_bytes())

    def test_every_file_has_a_check(self):
        for folder in self.folders:
            with self.subTest(folder.name):
                required = releases.required(folder)
                known = releases.files([folder], *releases.STORED, *required)
                self.assertEqual([file.name for file in folder.iterdir() if file not in known], [], "see releases.py")
                self.assertEqual([each for each in required if not releases.files([folder], each)], [], "missing")

    def test_aggregator_accepts_the_unmodified_snapshot(self):
        def check(file):
            shutil.copyfile(file, self.state / "aggregator" / releases.SNAPSHOT)
            self.start_aggregator()
            log = self.log_of("aggregator")
            self.assertEqual(list((self.state / "aggregator").glob("*.damaged-*")), [], log)
            # The log has the counts from before the aggregator expires old nodes.
            nodes = snapshot_format.nodes_of(file.read_bytes())
            guests = sum(len(node["guests"]) for node in nodes.values())
            self.assertRegex(log, rf"snapshot read .*nodes={len(nodes)} guests={guests}\b")

        self.check_each(releases.SNAPSHOT, check)

    def test_aggregator_reports_and_saves_every_value_of_the_snapshot(self):
        def check(file):
            stored = snapshot_format.nodes_of(file.read_bytes())
            self.assertTrue(stored, "the snapshot has no node")
            (self.state / "aggregator" / releases.SNAPSHOT).write_bytes(snapshot_format.postdated(file.read_bytes()))
            self.start_aggregator()
            self.assertCountEqual([each["node"] for each in self.ask_json("nodes")[1]["nodes"]], stored)
            for name, node in stored.items():
                reported = self.node(name)
                reported["guestList"].sort(key=lambda guest: guest["uuid"])
                assert_kept(node_json(node), reported)
                self.assertGreaterEqual(reported["ageMs"], node.pop("age_ms", 0))
            # This also covers what scoutctl does not print, such as the host identity and the previous profile.
            assert_kept(stored, self.saved_nodes())

        self.check_each(releases.SNAPSHOT, check)

    def test_agent_reports_the_changes_since_the_fingerprint(self):
        def check(file):
            stored = json.loads(file.read_text())
            # The agent compares only probes of the same URI, and the URI contains the state folder.
            uri = f"qemu:///embed?root={self.state}/agent/embed"
            copy = self.state / "agent" / releases.FINGERPRINT
            copy.write_text(file.read_text().replace(json.dumps(stored["source"]), json.dumps(uri)))
            write_host(self.state / "host", "0xffff", "99.0.0", "Z99")
            self.start_aggregator()
            self.start_agent(f"--libvirt-uri={uri}", "--labeller-dir=")
            self.until(lambda: self.node().get("digest"))
            self.assertNotIn("corrupt", self.log_of("agent"))

            current = json.loads(copy.read_text())
            self.assertEqual(current["kernel"], "99.0.0")
            names = {"microcode": "microcode", "kernel": "kernel", "bios": "BIOS", "software": "probe software"}
            expected = [
                f"{name} changed {stored[key]} -> {current[key]}"
                for key, name in names.items()
                if stored[key] not in ("", current[key])
            ]
            if stored["profileDigest"] != current["profileDigest"]:
                expected.append("the hypervisor's capabilities changed")
            notices = self.node()["notices"]
            self.assertEqual(len(notices), len(expected), notices)
            for notice, start in zip(notices, expected):
                self.assertEqual(notice[: len(start)], start)

        self.check_each(releases.FINGERPRINT, check)

    def test_agent_keeps_its_identity(self):
        def check(file):
            copy = self.state / "agent" / releases.HOST_ID
            shutil.copyfile(file, copy)
            write_host(self.state / "host", "0xffff", "99.0.0", "Z99")
            self.start_aggregator()
            self.start_agent("--libvirt-uri=test:///default", "--labeller-dir=")
            self.until(self.node)
            self.assertEqual(copy.read_text(), file.read_text())
            # Stored snapshots know the host by this hash.
            identity = hashlib.sha256(f"virt-scout host {file.read_text().strip()}".encode()).hexdigest()[:32]
            self.assertEqual(self.saved_nodes()[NODE]["host_identity"], identity)

        self.check_each(releases.HOST_ID, check)

    def test_scoutctl_reads_the_cpu_profile(self):
        def check(file):
            stored = json.loads(file.read_text())
            spec = stored["spec"]
            labels = {
                "kubevirt.io/schedulable": "true",
                "kubernetes.io/arch": {"x86_64": "amd64", "aarch64": "arm64"}.get(spec["architecture"], "s390x"),
                f"cpu-vendor.node.kubevirt.io/{spec['vendor']}": "true",
                f"host-model-cpu.node.kubevirt.io/{spec['hostModel']['name']}": "true",
            }
            annotations = {"virt-scout.io/cpu-profile": stored["metadata"]["name"]}
            metadata = {"name": NODE, "labels": labels, "annotations": annotations}
            node = self.state / "node.json"
            node.write_text(json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": metadata}))
            words = [self.bin / "scoutctl", "node", NODE, "--from", node, "--from", file, "-o", "json"]
            done = subprocess.run(words, capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, CAN, done.stderr)
            reported = json.loads(done.stdout)
            # scoutctl uses a profile only if its name is the digest of the decoded content, which covers every field.
            self.assertEqual(reported["source"], "profile", done.stderr)
            expected = renamed(spec, "vendor", "supported", "machines", arch="architecture", domain="domainType")
            expected["hostModel"] = renamed(spec["hostModel"], "name", "require", "disable", maxphysaddr="maxPhysAddr")
            expected["models"] = [renamed(model, "name", "usable", "blockers") for model in spec["models"]]
            assert_kept(expected, reported["profile"])

        self.check_each(releases.CPU_PROFILE, check)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    DaemonsTest.bin, which = Path(sys.argv.pop(1)), sys.argv.pop(1)
    StoredFilesTest.folders = releases.release_folders(which)
    unittest.main(verbosity=2)
