# SPDX-License-Identifier: Apache-2.0
"""Adds ended migrations to a cluster."""

import copy

from cluster_builder import ago, name_of, set_phase, uid_of

SECONDS_PER_GIB = 150
ABORTED = {"abortStatus": "Succeeded"}
CLOSED = "internal error: client socket is closed"
SUCCESSES = ("fast", "slow")
FAILURES = ("failed", "timeout", "timeout-closed", "firewall")


def ending(kind, limit):
    """The length of the transfer, and what KubeVirt records of its end. `limit` is the completion timeout."""
    timed_out = f"Live migration is not completed after {limit} seconds and has been aborted"
    return {
        "fast": (4, {}),
        "slow": (140, {}),
        "failed": (2, {"failureReason": "Unable to write to socket: Broken pipe"}),
        "own-device": (2, {"failureReason": "migration with virtiofs device is not supported"}),
        "timeout": (limit + 1, ABORTED | {"failureReason": timed_out}),
        "timeout-closed": (limit + 2, ABORTED | {"failureReason": CLOSED}),
        "firewall": (limit + 130, ABORTED | {"failureReason": "Live migration has been aborted"}),
        "cancelled": (5, ABORTED | {"failureReason": "Live migration has been aborted", "abortRequested": True}),
    }[kind]


def add_attempt(cluster, vmi, kind, age):
    """A migration of a guest with 1 GiB, which ended `age` seconds ago. The VMI's status repeats it."""
    seconds, state = ending(kind, 2 * SECONDS_PER_GIB)  # KubeVirt rounds up to whole decimal gigabytes.
    failed = kind not in SUCCESSES
    own = vmi["status"]["nodeName"]
    other = "n1" if own == "n2" else "n2"
    migration = cluster.migration(vmi, f"{name_of(vmi)}-{age}", age + seconds + 6)
    set_phase(migration, "Failed" if failed else "Succeeded", age)
    state |= {"migrationUid": uid_of(migration), "completed": True, "failed": failed, "mode": "PreCopy"}
    state |= {"sourceNode": own if failed else other, "targetNode": other if failed else own}
    state |= {"startTimestamp": ago(age + seconds), "endTimestamp": ago(age)}
    state["migrationConfiguration"] = {"bandwidthPerMigration": "0", "completionTimeoutPerGiB": SECONDS_PER_GIB}
    migration["status"]["migrationState"] = state
    vmi["status"]["migrationState"] = copy.deepcopy(state)
    return migration


def add_history(cluster, vmi, kinds):
    """The attempts are 500 s apart, and the last one ended 1,200 s ago."""
    return [add_attempt(cluster, vmi, kind, 700 + 500 * (len(kinds) - i)) for i, kind in enumerate(kinds)]
