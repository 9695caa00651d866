# SPDX-License-Identifier: Apache-2.0
"""Reads every revision of some objects from etcd. A watch of the API server would lose some in each outage."""

import base64
import json
import urllib.request

PREFIXES = {"migrations": "/registry/kubevirt.io/virtualmachineinstancemigrations/", "nodes": "/registry/minions/",
            "leases": "/registry/leases/virt-scout/", "secrets": "/registry/secrets/virt-scout/virt-scout-ca"}
ALL_KEYS = {"key": "AA==", "range_end": "AA=="}


def post(address: str, path: str, body: dict):
    return urllib.request.urlopen(f"http://{address}/v3/{path}", json.dumps(body).encode(), timeout=120)


def read_history(address: str) -> dict[str, list[tuple[str, dict | None]]]:
    """For each kind of PREFIXES, its writes in order: the key, and the object or None for a deletion."""
    with post(address, "kv/range", {"key": "AA=="}) as response:
        last = int(json.load(response)["header"]["revision"])
    history = {kind: [] for kind in PREFIXES}
    with post(address, "watch", {"create_request": ALL_KEYS | {"start_revision": 1}}) as stream:
        for line in stream:
            result = json.loads(line)["result"]
            assert not result.get("canceled"), f"etcd has no complete history: {result}"
            for event in result.get("events", []):
                entry = event["kv"]
                key = base64.b64decode(entry["key"]).decode()
                for kind, prefix in PREFIXES.items():
                    if key.startswith(prefix):
                        value = json.loads(base64.b64decode(entry["value"])) if "value" in entry else None
                        history[kind].append((key.removeprefix(prefix), value))
                if int(entry["mod_revision"]) >= last:
                    return history
    raise AssertionError("etcd ended the watch early")
