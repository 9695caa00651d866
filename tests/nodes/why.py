# SPDX-License-Identifier: Apache-2.0
"""Asks `scoutctl why` the same question of every source."""

import json

from cache import run


def from_every_source(cluster, space, name):
    """The answers by source. The dumps stay in the cluster's state folder."""
    dump = json.loads(run("kubectl", "get", "nodes,kubevirts,vms,vmis,vmims,pods,events", "-A", "-o", "json"))
    # As from a cluster without virt-scout.
    stock = {**dump, "items": [item for item in dump["items"]
                               if not item.get("reportingComponent", "").startswith("virt-scout")]}
    sources = {"aggregator": ["--aggregator", "kube:"], "live": ["--live"]}
    for source, objects in (("dump", dump), ("stock-dump", stock)):
        file = cluster.state / f"{space}-{name}-{source}.json"
        file.write_text(json.dumps(objects))
        sources[source] = ["--from", file]
    return {source: json.loads(run(cluster.bin / "scoutctl", "why", f"{space}/{name}", "-o", "json", *flags))
            for source, flags in sources.items()}
