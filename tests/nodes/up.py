#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Starts two real nodes and stays until SIGINT or SIGTERM. Without --standin there is no KubeVirt, and without --bin
no virt-scout."""

import signal

import options
import sandbox
from real_cluster import RealCluster


def main():
    parser = options.parser(__doc__, required=False)
    parser.add_argument("--no-install", action="store_true", help="import the image of --bin, but apply no manifests")
    given = parser.parse_args()
    cluster = RealCluster(sandbox.enter(given.state))
    if given.standin:
        cluster.play_kubevirt(given.standin, given.gate, given.standin_option)
    if given.bin:
        cluster.load_product(given.bin, given.manifests)
        if not given.no_install:
            cluster.install()
            cluster.await_product()
    (cluster.state / "ready").touch()
    print(f"ready; try: {cluster.state}/run kubectl get pods -A", flush=True)
    signal.pause()


if __name__ == "__main__":
    main()
