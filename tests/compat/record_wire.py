#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records what a release's agent and aggregator send each other during two evacuations.

usage: record_wire.py RELEASE LAUNCHERS BED FOLDER
environment: PYTHONPATH includes tests/e2e

RELEASE is a folder from build_release. FOLDER gets the recordings and the release's schema. Copy wire-accepts.json from
the previous release, and correct it where the new release accepts more or less. Run record_listener.py first: the
agent gets its packets.
"""

import sys
from pathlib import Path

import releases
import wire
from stories import LONGER_THAN_ANY, PLUGIN, TAKES, run_stories
from wire import AGENT, AGGREGATOR, kind
from wire_cluster import NODE, WireCluster, listener_packets

# Every recording has these kinds.
KINDS = {"hello", "full", "delta", "heartbeat", "signing_request", "evacuations", "evacuation_order", "pressure",
         "moves", "welcome", "certificate", "evacuation_rules", "evacuation_facts", "evacuation_result",
         "launcher_standings", "domain_events"}


def without_folder(messages, folder):
    """Replaces the temporary folder's path with one of the same length, which keeps the encoding valid."""
    path = bytes(folder)
    return [(sender, data.replace(path, b"/node".ljust(len(path), b"_"))) for sender, data in messages]


class Recorder(WireCluster):
    folder_of_release = target = Path()

    def setUp(self):
        super().setUp()
        descriptors = wire.compile_schema(self.folder_of_release / "proto")
        (self.target / releases.WIRE_SCHEMA).write_bytes(descriptors)
        self.schema = wire.Schema(descriptors)
        self.messages = []
        type(self).listener = wire.Listener(self.state, self.relay)
        self.addCleanup(self.listener.close)
        self.start_agent(NODE)
        self.addCleanup(self.stop, NODE)
        self.until(self.plugin_covers_the_node, 120)

    def plugin_covers_the_node(self):
        plugin = self.api.get(PLUGIN)
        return plugin is not None and f'"{NODE}"' not in plugin["spec"]["nodeHooks"][0]["condition"]

    def relay(self, near, token):
        def passing(sender, send):
            def pass_on(data):
                self.messages.append((sender, data))
                send(data)

            return pass_on

        far = wire.AgentEnd(self.aggregator_address(), self.ca(), token, passing(AGGREGATOR, near.send))
        self.addCleanup(far.close)
        return passing(AGENT, far.send)

    def parsed(self):
        return [self.schema.parse(*each) for each in list(self.messages)]

    def save(self, name, *more_kinds):
        """Waits until the guest has left the agent's reports."""
        self.until(lambda: any(kind(each) == "delta" and each.delta.removed for each in self.parsed()))
        self.until(lambda: {kind(each) for each in self.parsed()} >= KINDS | set(more_kinds))
        self.assertEqual(len(self.listener.streams), 1)
        wire.write_recording(self.target / name, self.schema, without_folder(list(self.messages), self.state))

    def test_1_a_vm_migrates(self):
        self.vm(**{TAKES: "8"})
        (pod_uid,) = self.read()["status"]["activePods"]
        send = self.connect_as_listener(pod_uid)
        for packet in listener_packets(self.target):
            send(packet)
        self.tell("mark")
        self.assertEqual(self.end_of()["event"], "moved")
        self.save(releases.WIRE_MIGRATED, "want_profile", "profile")

    def test_2_a_migration_is_cancelled(self):
        self.vm(grace=10, **{TAKES: LONGER_THAN_ANY})
        self.tell("mark")
        self.assertEqual(self.end_of()["event"], "guest-stopped")
        self.save(releases.WIRE_CANCELLED)


if __name__ == "__main__":
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    Recorder.target = Path(sys.argv.pop()).resolve()
    Recorder.folder_of_release = Path(sys.argv[1]).resolve()
    Recorder.manifests = Recorder.folder_of_release / "daemonset/base"
    run_stories(__doc__)
