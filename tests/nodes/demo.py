#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A real kubelet evicts a VM's launcher for lack of memory, and virt-scout has the VM moved (tools/run-nodes)."""

import sys

import options
import sandbox
from real_cluster import RealCluster
from scene import Scene, now, seconds_since

TEXTS = {"evacuation-marked": "virt-scout holds the stop and asks KubeVirt to evacuate the VM",
         "move-started": "the migration copies memory", "moved": "the guest runs on {node}",
         "sigterm": "the launcher on {node} gets SIGTERM", "acpi": "the guest is told to shut down",
         "guest-stopped": "the guest has shut down", "guest-killed": "the guest was killed",
         "launcher-ended": "the launcher on {node} has ended"}


def show(cluster, *words):
    done = cluster.scoutctl(*words)
    print(f"\n$ scoutctl {' '.join(words)}\n{done.stdout}{done.stderr}", flush=True)


def main():
    given = options.parser(__doc__).parse_args()
    cluster = RealCluster(sandbox.enter(given.state))
    cluster.play_kubevirt(given.standin, given.gate, given.standin_option)
    cluster.load_product(given.bin, given.manifests)
    cluster.install()
    cluster.await_product()
    cluster.set_mode("act")

    scene = Scene(cluster, "shop")
    scene.add_vm("web")
    scene.await_protection("web")
    show(cluster, "protection", "-A")
    print(f"Filling the memory of {scene.node.name} past its kubelet's soft threshold.", flush=True)
    evicted = sandbox.until("the kubelet evicts", lambda: scene.pass_soft_memory() or scene.pod_events("web", "Evicted"))
    begun = now()
    print(f"{0:5.1f} s  the kubelet evicts the launcher: {evicted[0]['message'].split('.')[0]}")
    end = scene.await_ends()["web"]
    scene.node.relieve()
    scene.await_event("web", "launcher-ended")
    for one in scene.told("web", *TEXTS):
        print(f"{max(0, seconds_since(begun, one)):5.1f} s  {TEXTS[one['event']].format(**one)}")
    show(cluster, "why", "shop/web")
    if end != "moved":
        sys.exit("the VM was not saved")


if __name__ == "__main__":
    main()
