# SPDX-License-Identifier: Apache-2.0
"""An independent reader of aggregator snapshot format 1.

The field numbers are repeated here on purpose. A reader generated from proto/ would follow a renumbered field and hide
the break. Add new fields to these tables; never change or remove an entry.
"""

import hashlib

MAGIC = b"virt-scout-snapshot 1 "

# Field number -> (name, type). The type is str, int, bool, a message table, or a list of one of these if repeated.
MODEL = {1: ("name", str), 2: ("usable", int), 3: ("vendor", str), 4: ("blockers", [str])}
ADDRESS = {1: ("mode", str), 2: ("bits", int), 3: ("limit", int)}
HOST_MODEL = {1: ("name", str), 2: ("require", [str]), 3: ("disable", [str]), 4: ("maxphysaddr", ADDRESS)}
PROFILE = {
    1: ("bare_cpu", bool),
    2: ("arch", str),
    3: ("virt_type", str),
    4: ("vendor", str),
    5: ("host_model", HOST_MODEL),
    6: ("models", [MODEL]),
    7: ("supported_listed", bool),
    8: ("supported", [str]),
    9: ("machines", [str]),
    10: ("asked_machine", str),
    11: ("launch_security", [str]),
    12: ("max_vcpus", int),
}
FACTS = {
    1: ("tsc_hz", int),
    2: ("tsc_scalable", bool),
    3: ("numa_cells", int),
    4: ("microcode", str),
    5: ("kernel", str),
    6: ("bios", str),
    7: ("libvirt_version", str),
    8: ("hypervisor_version", str),
}
CPU = {
    1: ("mode", int),
    2: ("arch", str),
    3: ("virt_type", str),
    4: ("vendor", str),
    5: ("model", str),
    6: ("require", [str]),
    7: ("disable", [str]),
    8: ("machine", str),
    9: ("tsc_hz", int),
    10: ("address_bits", int),
    11: ("bare", bool),
    12: ("doubt", str),
    13: ("vcpus", int),
    14: ("ties_told", bool),
    15: ("ties", [str]),
}
GUEST = {
    1: ("uuid", str),
    2: ("name", str),
    3: ("state", str),
    4: ("since_unix_ms", int),
    5: ("found_by", str),
    6: ("memory_kib", int),
    8: ("cpu_error", str),
}
HOST = {
    2: ("profile_digest", str),
    3: ("facts", FACTS),
    4: ("source", str),
    5: ("yardstick", str),
    6: ("probe_error", str),
    8: ("guests_error", str),
    9: ("notices", [str]),
}
NODE = {
    1: ("name", str),
    2: ("host_identity", str),
    3: ("agent_version", str),
    4: ("age_ms", int),
    5: ("host", HOST),
    6: ("latest_digest", str),
    7: ("before_digest", str),
    8: ("guests", [{1: ("guest", GUEST), 2: ("cpu", int)}]),
    9: ("latest_facts", FACTS),
    10: ("before_facts", FACTS),
}
SNAPSHOT = {
    1: ("saved_at_unix_ms", int),
    2: ("profiles", [{1: ("digest", str), 2: ("profile", PROFILE)}]),
    3: ("cpus", [CPU]),
    4: ("nodes", [NODE]),
}


def read_varint(data, at):
    value = shift = 0
    while True:
        value |= (data[at] & 0x7F) << shift
        at, shift = at + 1, shift + 7
        if data[at - 1] < 0x80:
            return value, at


def decode(data, table):
    """Decodes a protobuf message into a dict. Absent fields have no key."""
    message, at = {}, 0
    while at < len(data):
        tag, at = read_varint(data, at)
        assert tag >> 3 in table, f"add field {tag >> 3} to the table of {[name for name, _ in table.values()]}"
        name, kind = table[tag >> 3]
        repeated = isinstance(kind, list)
        kind = kind[0] if repeated else kind
        assert tag & 7 == (0 if kind in (int, bool) else 2), f"{name} has wire type {tag & 7}"
        number, at = read_varint(data, at)
        if kind in (int, bool):
            value = kind(number)
        else:
            body, at = data[at : at + number], at + number
            value = body.decode() if kind is str else decode(body, kind)
        message[name] = [*message.get(name, []), value] if repeated else value
    return message


def seal(payload):
    return MAGIC + hashlib.sha256(payload).hexdigest().encode() + b"\n" + payload


def payload_of(data):
    payload = data.partition(b"\n")[2]
    assert seal(payload) == data, "expected a format 1 snapshot with a valid checksum"
    return payload


def postdated(data):
    """Returns the snapshot with a save time far in the future, so that the aggregator does not age its nodes."""
    # The last occurrence of a scalar field wins. This one sets saved_at_unix_ms to 2**49.
    return seal(payload_of(data) + b"\x08" + b"\x80" * 7 + b"\x01")


def nodes_of(data):
    """Returns the nodes by name, with profile digests and CPU indexes replaced by what they refer to.

    Digests and indexes are references within one file. Another release may compute different ones.
    """
    snapshot = decode(payload_of(data), SNAPSHOT)
    profiles = {each["digest"]: each["profile"] for each in snapshot.get("profiles", [])}
    nodes = {}
    for node in snapshot.get("nodes", []):
        for holder, role in ((node["host"], "profile"), (node, "latest"), (node, "before")):
            if digest := holder.pop(f"{role}_digest", None):
                holder[role] = profiles[digest]
        node["guests"] = {
            each["guest"]["uuid"]: each["guest"] | ({"cpu": snapshot["cpus"][each["cpu"]]} if "cpu" in each else {})
            for each in node.get("guests", [])
        }
        nodes[node["name"]] = node
    return nodes
