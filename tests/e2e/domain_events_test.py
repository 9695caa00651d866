# SPDX-License-Identifier: Apache-2.0
"""libvirt's events travel through the agent and the aggregator to scoutctl. The test plays the listener.

usage: domain_events_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED, if given, is the bed
"""

import json
import socket
import subprocess
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from cluster import moves
from move_stories import MoveStories
from stories import LONGER_THAN_ANY, TAKES, TwoReplicasTest, run_stories

QUERIES = "/apis/query.virt-scout.io/v1alpha1"
STATS = {"durationMs": 900, "downtimeMs": 598, "memoryBytes": 1 << 26, "diskBytes": 0, "iterations": 3}


class DomainEventsTest(MoveStories, TwoReplicasTest):
    nodes = ("n1", "n2")

    def send(self, node, packet):
        if node not in self.listeners:
            self.listeners[node] = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
            self.listeners[node].connect(str(self.disks / node / "events.sock"))
        self.listeners[node].send(json.dumps(packet).encode())

    def setUp(self):
        super().setUp()
        self.listeners = {}
        self.name = f"{self.space}/vm"

    def tearDown(self):
        super().tearDown()
        self.kubectl("delete", "virtualmachineinstances", "--all", "-n", self.space, "--wait=false")

    def start_vm(self, seconds="3"):
        self.vm(**{TAKES: seconds})
        (self.pod,) = self.read()["status"]["activePods"]

    def libvirt(self, kind, node="n1", **more):
        self.send(node, {"event": {"podUid": self.pod, "atMs": int(time.time() * 1000), "kind": kind} | more})

    def answer(self, command, *words):
        return json.loads(self.scoutctl(*words, "-o", "json", command=command).stdout)

    def recorded(self):
        events = self.api.get(f"/api/v1/namespaces/{self.space}/events")["items"]
        return sorted(each["reason"] for each in events if each["metadata"].get("annotations"))

    def metric(self, name):
        with urllib.request.urlopen(f"http://{self.address_of(self.leader(), 'http')}/metrics", timeout=60) as page:
            lines = page.read().decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(f"virt_scout_{name} "))

    def migrate_with(self, command, *words):
        """Returns the command's output."""
        self.start_vm()
        with ThreadPoolExecutor() as pool:
            run = pool.submit(self.scoutctl, *words, command=command)
            self.event("vm", "move-started")
            for _ in range(2):
                self.libvirt("migration-completed", stats=STATS)
            return run.result().stdout

    def test_1_a_migration_shows_its_downtime_and_its_source_does_not_die(self):
        self.assertIn("598 ms", self.migrate_with("migrate", self.name, "--wait"))
        self.assertEqual([each["stats"] for each in self.answer("migrations", "-n", self.space)["measured"]], [STATS])
        for bound, count in (("0.5", 0), ("1", 1), ("+Inf", 1)):
            self.assertEqual(self.metric(f'migration_downtime_seconds_bucket{{le="{bound}"}}'), count)
        self.assertEqual(self.metric('migration_sent_bytes_total{kind="memory"}'), STATS["memoryBytes"])
        self.libvirt("stopped", detail="failed")
        self.libvirt("reboot")
        self.until(self.recorded)
        self.assertEqual(self.recorded(), ["GuestRebooted"])

    def test_2_a_drain_ends_with_the_downtime(self):
        self.api.merge("/api/v1/nodes/n2/status", {"status": {"conditions": [{"type": "Ready", "status": "True"}]}})
        self.addCleanup(self.scoutctl, "n1", command="undrain")
        lines = map(json.loads, self.migrate_with("drain", "n1", "--yes", "--timeout=90s", "-o", "json").splitlines())
        (summary,) = [each for each in lines if each.get("event") == "summary"]
        self.assertEqual(summary["measured"], [{"vmi": self.name, "stats": STATS}])

    def test_3_health_and_progress_reach_the_query_api(self):
        self.serve_queries(int(self.address_of(self.leader(), "https").rsplit(":", 1)[1]))
        self.addCleanup(self.kubectl, "delete", "apiservice", "v1alpha1.query.virt-scout.io")
        self.until(lambda: self.api.call("GET", f"{QUERIES}/status")[0] == 200)
        self.start_vm(LONGER_THAN_ANY)
        health = {"state": "listening", "launchers": [{"state": "refused", "count": 2}], "gaps": 0}
        self.send("n1", {"health": health})
        self.until(lambda: self.api.get(f"{QUERIES}/status")["agents"][0]["listener"] == health)
        migration = {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration"}
        self.api.make(moves(self.space), migration | {"metadata": {"name": "copy"}, "spec": {"vmiName": "vm"}})

        def shows_progress():
            self.libvirt("copy-progress", copiedBytes=64, totalBytes=256)
            job = self.answer("migrations", "-n", self.space)["migrations"][0]["job"] or {}
            return (job.get("diskCopiedBytes"), job.get("diskTotalBytes")) == (64, 256)

        self.until(shows_progress)

    def test_4_an_end_outlives_the_vmi_and_the_leader(self):
        self.start_vm()
        self.libvirt("shutdown", "n2", detail="guest")
        self.libvirt("io-error", detail="enospc", disk="ua-root")
        self.until(lambda: self.recorded() and self.metric("domain_events_unrecorded_total") == 1)
        self.kill_leader()
        self.libvirt("stopped", detail="failed")
        self.kubectl("delete", "virtualmachineinstances,pods", "--all", "--force", "-n", self.space)
        self.until(lambda: "QEMUDied" in self.recorded(), 120)
        self.assertEqual(self.recorded(), ["DiskIOError", "QEMUDied"])
        dump = self.state / "dump.json.gz"
        self.scoutctl("-o", dump, command="collect")
        offline = subprocess.run(
            [self.bin / "scoutctl", "why", self.name, "--from", dump, "-o", "json"], capture_output=True, check=False
        )
        for why in (self.answer("why", self.name), json.loads(offline.stdout)):
            self.assertEqual((why["cause"], why.get("guestEnd"), why["certain"]), ("guest-crash", "qemu-died", True))
            self.assertEqual([each["disk"] for each in why["guestEvents"]], [None, "root"])
        self.assertIn("QEMUDied", self.scoutctl(self.name, command="describe").stdout)


if __name__ == "__main__":
    run_stories(__doc__)
