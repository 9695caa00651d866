# SPDX-License-Identifier: Apache-2.0
"""The story of tools/run-drain, on a real API server and scheduler.

usage: drain_demo.py BIN LAUNCHERS BED [unittest options]
"""

import shlex
import subprocess
import sys

from drain_runs import DrainTest, SmallCluster, tight_cluster
from real_drains import PODS, SPACE
from stories import run_stories


class Demo(DrainTest):
    def show(self, *words, code=0):
        print(f"\n$ scoutctl {shlex.join(words)}", flush=True)
        done = subprocess.run([self.bin / "scoutctl", *words, "--kubeconfig", self.kubeconfig],
                              stdin=subprocess.DEVNULL, stderr=sys.stdout, timeout=180, check=False)
        self.assertEqual(done.returncode, code)
        self.show_places()

    def show_places(self):
        print("VMs:", ", ".join(f"{vm} on {node}" for vm, node in self.places().items()), flush=True)

    def test_1_the_scheduler_blocks(self):
        print("\n\nNode a is drained by evictions, as kubectl drain does it. The scheduler chooses the targets.")
        with self.playing(tight_cluster()) as kubevirt:
            self.show_places()
            self.kubectl("cordon", "a")
            kubevirt.request_eviction(PODS, kubevirt.launchers["small"]["metadata"]["name"])
            self.until(lambda: self.places()["small"] == "b")
            kubevirt.request_eviction(PODS, kubevirt.launchers["large"]["metadata"]["name"])
            self.until(self.rejections)
            self.show_places()
            print(f"The VM large cannot leave: {self.rejections()[0]}")
        print("\nThe same cluster, drained by scoutctl.")
        with self.playing(tight_cluster()) as kubevirt:
            kubevirt.seconds = 2
            self.show("drain", "a", "--yes")
            self.assertNotIn("a", self.places().values())

    def rejections(self):
        return [each["message"] for pod in self.items(PODS).values() for each in pod["status"].get("conditions", [])
                if each.get("reason") == "Unschedulable"]

    def test_2_maintenance(self):
        print("\n\nThe VM gpu cannot migrate, and the first migration of db fails.")
        cluster = SmallCluster({"a": {"web": 2, "db": 8, "gpu": 4}, "b": {"mail": 2}, "c": {}})
        cluster.make_unmovable("gpu")
        with self.playing(cluster) as kubevirt:
            kubevirt.seconds = 2
            kubevirt.fails = lambda one: one is next(each for each in kubevirt.migrations if each.vm == "db")
            self.show("drain", "a", "--yes", code=1)
            self.show("drain", "a", "--yes", "--stop", f"{SPACE}/gpu")
            self.show("undrain", "a", "--move-back")
            self.expect_back_in_service()

    def test_3_rolling_upgrade(self):
        print("\n\nAll nodes are upgraded in turn.")
        with self.playing(SmallCluster({"a": {"web": 2, "db": 8}, "b": {"mail": 2}, "c": {"dns": 1}})) as kubevirt:
            kubevirt.seconds = 1
            self.show("drain", "--all", "--yes", "--no-reboot", "--exec", "echo upgrading $SCOUT_NODE")
            self.expect_back_in_service()


if __name__ == "__main__":
    run_stories(__doc__)
