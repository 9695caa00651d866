#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The current agent and aggregator work with the recorded messages of the previous release, send only what that
release accepts, and skip what the next one may add.

usage: wire_test.py BIN LAUNCHERS BED [unittest options]
environment: PYTHONPATH includes tests/e2e; the newest release in SCOUT_COMPAT_RELEASES is tested (see releases.py)
"""

import hashlib
import json
import re
import subprocess
import threading
import time
import unittest
import urllib.request

import releases
import wire
from cluster import moves
from daemons import CAN
from releases import ROOT
from stories import LONGER_THAN_ANY, TAKES, run_stories
from wire import AGENT, AGGREGATOR, kind
from wire_cluster import NODE, WireCluster, listener_packets

RELEASE = max(releases.release_folders("own"), key=releases.version)
SCHEMA = wire.Schema.of_release(RELEASE)
ACCEPTS = json.loads((RELEASE / releases.WIRE_ACCEPTS).read_text())
HAS_LISTENER = releases.LISTENER_MESSAGES in releases.required(RELEASE)
UNKNOWN_FIELD = b"\xfa\x3f\x03new"  # field 1023; alone, it is a message of an unknown kind
GRACE = 600  # seconds


def short_name(descriptor):
    return descriptor.full_name.removeprefix("virt_scout.v1.")


def rule(table, field):
    """A table names a field in full, or all fields of that name."""
    return ACCEPTS[table].get(short_name(field), ACCEPTS[table].get(field.name))


def holds_messages(field):
    """Iterating over a map gives its keys."""
    return field.message_type and not field.message_type.GetOptions().map_entry


def violations(message):
    """Lists what the release would refuse or misread in a message that was parsed with its schema."""
    for field, content in message.ListFields():
        values = content if field.label == field.LABEL_REPEATED else [content]
        name, words, longest = short_name(field), rule("words", field), rule("maxBytes", field)
        if len(values) > (rule("maxEntries", field) or len(values)):
            yield f"{name} has {len(values)} entries"
        for value in values:
            if holds_messages(field):
                yield from violations(value)
            elif field.enum_type and value not in field.enum_type.values_by_number or words and value not in words:
                yield f"{name} is {value}"
            elif longest and len(value.encode()) > longest:
                yield f"{name} has {len(value.encode())} bytes"


def replace_texts(message, texts):
    """Returns a copy in which every string that is a key of `texts` has its value."""
    def walk(part):
        for field, content in part.ListFields():
            repeated = field.label == field.LABEL_REPEATED
            if holds_messages(field):
                for each in content if repeated else [content]:
                    walk(each)
            elif field.type == field.TYPE_STRING and not repeated and content in texts:
                setattr(part, field.name, texts[content])

    copy = type(message).FromString(message.SerializeToString())
    walk(copy)
    return copy


def of_kind(messages, wanted):
    return [getattr(each, wanted) for each in messages if kind(each) == wanted]


def states(messages):
    return [line.state for each in of_kind(messages, "evacuations") for line in each.evacuations]


def domain_events(messages):
    return [event for each in of_kind(messages, "domain_events") for event in each.events]


class SchemaTest(unittest.TestCase):
    """Covers what a replayed evacuation does not happen to send."""

    def test_fields_keep_their_numbers_and_types(self):
        current = wire.Schema(wire.compile_schema(ROOT / "proto")).pool

        def shape(field):
            part = field.message_type or field.enum_type
            return field.name, field.type, field.label, part and part.full_name

        def compare(old):
            new = current.FindMessageTypeByName(old.full_name)
            for field in old.fields:
                self.assertEqual(shape(new.fields_by_number[field.number]), shape(field))
                if field.message_type:
                    compare(field.message_type)
                if field.enum_type:
                    values = [{(each.name, each.number) for each in enum.values}
                              for enum in (field.enum_type, new.fields_by_number[field.number].enum_type)]
                    closed = short_name(field.enum_type) in ACCEPTS["closedEnums"]
                    (self.assertEqual if closed else self.assertLessEqual)(*values)

        for each in SCHEMA.types.values():
            compare(each.DESCRIPTOR)
        compare(SCHEMA.pool.FindMessageTypeByName("virt_scout.v1.Profile"))
        if not ACCEPTS["agentSkipsUnknownKinds"]:
            old = SCHEMA.types[AGGREGATOR].DESCRIPTOR
            self.assertEqual(set(current.FindMessageTypeByName(old.full_name).fields_by_name), set(old.fields_by_name))

    def test_the_release_knows_every_word(self):
        source = (ROOT / "lib/migration/evacuation/evacuation_types.cpp").read_text()
        bodies = dict(re.findall(r"to_string\((\w+) \w+\)(.*?)\n}", source, re.DOTALL))
        signals = (ROOT / "lib/migration/pressure/eviction_thresholds.cpp").read_text()
        for field, pattern, text in (
            ("Evacuation.state", r'return "(.+)"', bodies["EvacuationState"]),
            ("EvacuationOrder.step", r'return "(.+)"', bodies["EvacuationStep"]),
            ("signal", r'\{PressureSignal::\w+, "(.+)"\}', signals),
        ):
            with self.subTest(field):
                self.assertEqual(set(re.findall(pattern, text)), set(ACCEPTS["words"][field]))

    def test_the_release_accepts_its_own_messages_but_no_new_word(self):
        for name in (releases.WIRE_MIGRATED, releases.WIRE_CANCELLED):
            for _, message in wire.read_recording(RELEASE / name, SCHEMA):
                self.assertEqual(list(violations(message)), [])
        message = SCHEMA.types[AGENT](pressure={"thresholds": [{"signal": "swap.available"}]})
        self.assertEqual(list(violations(message)), ["NodePressure.Threshold.signal is swap.available"])


class ReplayTest(WireCluster):
    """The test plays one side. The program under test is `peer`."""

    peer = ""
    stream = None

    def load(self, name, **vm):
        """Starts a VM, and returns the recording with that VM's identifiers."""
        self.vm(wait_for_agent=self.peer == AGENT, grace=GRACE, **vm)
        recording = wire.read_recording(RELEASE / name, SCHEMA)
        old = next(line for each in of_kind([one for _, one in recording], "evacuations") for line in each.evacuations)
        (self.pod,) = [each["metadata"] for each in self.api.get(f"/api/v1/namespaces/{self.space}/pods")["items"]]
        texts = {old.namespace: self.space, old.vmi_uid: self.read()["metadata"]["uid"], old.pod_uid: self.pod["uid"]}
        return [(sender, replace_texts(message, texts)) for sender, message in recording]

    def received(self):
        self.assertIsNone(self.stream.end)
        return [SCHEMA.parse(self.peer, data) for data in list(self.stream.received)]

    def wait_for(self, wanted, matches=lambda _: True):
        def found():
            return [each for each in of_kind(self.received(), wanted) if matches(each)]

        self.until(found)
        return found()[-1]

    def send(self, message):
        self.stream.send(message.SerializeToString())

    def expect_all_accepted(self, *kinds):
        for wanted in kinds:
            self.wait_for(wanted)
        for message in self.received():
            self.assertTrue(kind(message) or ACCEPTS["agentSkipsUnknownKinds"])
            self.assertEqual(list(violations(message)), [])


class OldAgentTest(ReplayTest):
    peer = AGGREGATOR

    def connect(self):
        pod = f"agent-{self.number}"
        self.api.make("/api/v1/namespaces/virt-scout/pods", {
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": pod},
            "spec": {"serviceAccountName": "virt-scout-agent", "nodeName": NODE,
                     "containers": [{"name": "agent", "image": "none"}]}})
        token = self.token_of("virt-scout-agent", audiences=["virt-scout"],
                              boundObjectRef={"kind": "Pod", "apiVersion": "v1", "name": pod})
        self.stream = wire.AgentEnd(self.aggregator_address(), self.ca(), token)
        self.addCleanup(self.stream.close)
        self.orders = 0

    def order(self, message):
        """Repeats the order while the leader is not ready for it, as an agent does. Returns the outcome."""
        order = message.evacuation_order
        if order.step == "delete-move":
            order.object = self.told("vm", "evacuation-created")[0]["object"]

        def answered():
            self.orders = order.id = self.orders + 1
            self.send(message)
            self.result = self.wait_for("evacuation_result", lambda result: result.id == order.id)
            return self.result.outcome != self.result.UNAVAILABLE

        self.until(answered)
        return self.result.outcome

    def replay(self, recording):
        """Sends each message once what the old agent had seen before it has happened here."""
        outcomes = {each.id: each.outcome for each in of_kind([one for _, one in recording], "evacuation_result")}
        self.connect()
        for sender, message in recording:
            if sender == AGGREGATOR:
                if kind(message) in ("welcome", "want_profile", "certificate", "evacuation_facts"):
                    self.wait_for(kind(message))
                continue
            for event in domain_events([message]):
                event.unix_ms = int(time.time() * 1000)
            if "moved" in states([message]):
                self.event("vm", "moved")
            if kind(message) == "moves" or "given-up" in states([message]):
                self.event("vm", "move-started")
            if kind(message) != "evacuation_order":
                self.send(message)
            elif message.evacuation_order.step != "stamp":
                recorded = outcomes[message.evacuation_order.id]
                self.assertEqual(self.order(message), recorded, message)
            else:
                self.order(message)

    def node(self):
        code, out, _ = self.ask("node", NODE, "-o", "json")
        return json.loads(out) if code == CAN else {}

    def reasons(self):
        return {each["reason"] for each in self.api.get(f"/api/v1/namespaces/{self.space}/events")["items"]}

    def test_1_reports_are_taken_and_the_vm_migrates(self):
        recording = self.load(releases.WIRE_MIGRATED, **{TAKES: "2"})
        self.replay(recording)
        self.assertEqual(len(self.moves()), 1)
        self.until(lambda: "EvacuationBegan" in self.reasons())
        if HAS_LISTENER:
            self.until(lambda: self.reasons() >= {"GuestRebooted", "GuestWatchdogFired", "DiskIOError", "GuestCrashed"})
        sent = [message for sender, message in recording if sender == AGENT]
        self.until(lambda: self.node().get("digest") == of_kind(sent, "profile")[0].digest)
        self.assertEqual(self.node()["facts"]["microcode"], "0x2007108")
        for counted in ("delta", "pressure", "moves"):
            total = f'{{kind="{counted}"}} {len(of_kind(sent, counted))}\n'
            self.until(lambda total=total: total in self.metrics())
        chain = self.wait_for("certificate").chain
        text = subprocess.run(["openssl", "x509", "-noout", "-text"], input=chain, capture_output=True, text=True,
                              check=True).stdout
        self.assertIn(f"DNS:{NODE}", text)
        self.expect_all_accepted("evacuation_rules", "launcher_standings")
        self.assertEqual(of_kind(self.received(), "want_full"), [])

    def metrics(self):
        with urllib.request.urlopen(f"http://{self.address_of(self.leader(), 'http')}/metrics", timeout=60) as answer:
            return answer.read().decode()

    def test_2_a_migration_is_cancelled(self):
        self.replay(self.load(releases.WIRE_CANCELLED, **{TAKES: LONGER_THAN_ANY}))
        self.event("vm", "evacuation-cancelled")
        self.until(lambda: not self.moves())
        self.until(lambda: "EvacuationGivenUp" in self.reasons())
        self.expect_all_accepted()

    def test_3_the_next_versions_additions_are_skipped(self):
        message = SCHEMA.types[AGENT]
        sent = [each for sender, each in wire.read_recording(RELEASE / releases.WIRE_MIGRATED, SCHEMA) if sender == AGENT]
        profile = SCHEMA.message("Profile").FromString(of_kind(sent, "profile")[0].profile)
        profile.models[0].usable = 99
        body = profile.SerializeToString() + UNKNOWN_FIELD
        digest = hashlib.sha256(body).hexdigest()
        guest = {"uuid": "u1", "name": "vm", "state": "dreaming", "found_by": "guess", "cpu": {"mode": 99}}
        self.connect()
        self.stream.send(sent[0].SerializeToString() + UNKNOWN_FIELD)
        self.stream.send(UNKNOWN_FIELD)
        self.send(message(full={"sequence": 1, "profile_digest": digest, "guests": [guest]}))
        self.wait_for("want_profile")
        self.send(message(profile={"digest": digest, "profile": body}))
        self.send(message(pressure={"thresholds": [{"signal": "swap.available"}], "order": [{"signal": "swap.available"}]}))
        line = {"namespace": "shop", "vmi": "vm", "vmi_uid": "u1", "pod_uid": "p1", "state": "dreaming"}
        self.send(message(evacuations={"evacuations": [line]}))
        self.order(message(evacuation_order={"vmi_uid": "u1", "step": "teleport"}))
        self.assertEqual(self.result.outcome, self.result.REFUSED)
        node = self.node()
        (listed,) = [each for each in node["guestList"] if each["uuid"] == "u1"]
        self.assertEqual((node["digest"], listed["foundBy"]), (digest, "resync"))
        self.assertIn("mode: expected 0 to 3, found 99", listed["cpuError"])


class OldAggregatorTest(ReplayTest):
    peer = AGENT

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.stop(cls.leader())
        hook = {"socket": "/var/run/kubevirt/plugins/virt-scout.sock", "permittedHooks": ["PreVMStop"],
                "failureStrategy": "Fail", "timeout": "5s"}
        cls.api.make("/apis/plugin.kubevirt.io/v1alpha1/plugins", {
            "apiVersion": "plugin.kubevirt.io/v1alpha1", "kind": "Plugin", "metadata": {"name": "virt-scout"},
            "spec": {"nodeHooks": [hook]}})

    def setUp(self):
        super().setUp()
        self.results = {}
        self.facts_sent = threading.Event()
        type(self).listener = wire.Listener(self.state, lambda _stream, _token: self.answer)
        self.addCleanup(self.listener.close)
        self.start_agent(NODE)
        self.addCleanup(self.stop, NODE)
        self.until(lambda: self.listener.streams)
        self.stream = self.listener.streams[0]

    def answer(self, data):
        """Answers each order with the recorded result of its step. Only the eviction has an effect on this KubeVirt."""
        order = SCHEMA.parse(AGENT, data).evacuation_order
        if order.step == "evict":
            self.api.call("POST", f"/api/v1/namespaces/{self.space}/pods/{self.pod['name']}/eviction", {
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": self.pod["name"]}})
        if result := self.results.get(order.step):
            self.facts_sent.wait()  # as in the recording; without facts the agent lists the migrations itself
            result.evacuation_result.id = order.id
            self.send(result)

    def wait_until_due(self, facts):
        if not self.told("vm", "mark"):
            self.wait_for("evacuations", lambda each: each.hook_served)
            self.tell("mark")
            self.wait_for("evacuations", lambda each: each.evacuations)
        if facts.vmi.marked_node:
            self.event("vm", "evacuation-marked")
        if facts.vmi.node != NODE:
            self.event("vm", "moved")

    def test_1_the_agent_reports_and_the_vm_migrates(self):
        recording = self.load(releases.WIRE_MIGRATED, **{TAKES: "10"})
        steps = {each.id: each.step for each in of_kind([one for _, one in recording], "evacuation_order")}
        sent = [each for sender, each in recording if sender == AGGREGATOR]
        self.results = {steps[each.evacuation_result.id]: each for each in sent if kind(each) == "evacuation_result"}
        for message in sent:
            if kind(message) == "want_profile":
                self.wait_for("full")
            elif kind(message) == "certificate":
                self.wait_for("signing_request")
            elif kind(message) == "evacuation_facts":
                # A slow machine must not run into the recorded deadline.
                message.evacuation_facts.pod.grace_seconds += GRACE
                message.evacuation_facts.pod.launcher_grace_seconds += GRACE
                self.wait_until_due(message.evacuation_facts)
            if kind(message) != "evacuation_result":
                self.send(message)
            if kind(message) == "evacuation_facts":
                self.facts_sent.set()
        self.assertEqual(self.end_of()["event"], "moved")
        self.assertEqual(self.told("vm", "acpi"), [])
        self.wait_for_state("vm", "moved")
        ordered = {each.step for each in of_kind(self.received(), "evacuation_order")}
        self.assertEqual(ordered - {"stamp"}, set(steps.values()) - {"stamp"})
        # The same host has the same digest, so an upgrade of the agent is no change of the node's CPU.
        self.assertEqual(self.wait_for("profile").digest, of_kind([one for _, one in recording], "profile")[0].digest)
        self.assertEqual(list(violations(SCHEMA.message("Profile").FromString(self.wait_for("profile").profile))), [])
        self.expect_all_accepted("hello", "delta", "pressure", "moves")

    def test_2_the_next_versions_additions_are_skipped(self):
        message = SCHEMA.types[AGGREGATOR]
        self.wait_for("full")
        self.stream.send(message(welcome={}).SerializeToString() + UNKNOWN_FIELD)
        self.stream.send(UNKNOWN_FIELD)
        self.send(message(evacuation_rules={"mode": 99, "escalation": "teleport"}))
        self.send(message(evacuation_result={"id": 1, "outcome": 99}))
        self.send(message(want_full={}))
        self.until(lambda: len(of_kind(self.received(), "full")) == 2)
        self.assertEqual(len(self.listener.streams), 1)

    @unittest.skipUnless(HAS_LISTENER, "the release has no listener")
    def test_3_the_listeners_packets_are_reported_as_by_the_release(self):
        recording = [each for _, each in self.load(releases.WIRE_MIGRATED, **{TAKES: LONGER_THAN_ANY})]
        self.send(next(each for each in recording if kind(each) == "welcome"))
        self.api.make(moves(self.space), {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration",
                                          "metadata": {"name": "copy"}, "spec": {"vmiName": "vm"}})
        self.event("vm", "move-started")
        send, packets = self.connect_as_listener(self.pod["uid"]), listener_packets(RELEASE)
        for packet in packets:
            send(packet)

        health = of_kind(recording, "domain_events")[-1]
        self.wait_for("domain_events", lambda each: (each.listener_state, dict(each.launchers), each.gaps)
                      == ("listening", dict(health.launchers), health.gaps))
        stored, current = domain_events(recording), domain_events(self.received())
        for event in stored + current:
            event.ClearField("unix_ms")
            event.DiscardUnknownFields()
        self.assertTrue(stored)
        self.assertEqual(current, stored)

        progress = next(each for each in packets if each.get("event", {}).get("kind") == "copy-progress")

        def reported_progress():
            send(progress)  # It expires unless it is repeated.
            return [(job.disk_copied_bytes, job.disk_total_bytes)
                    for each in of_kind(self.received(), "moves") for job in each.jobs]

        self.until(lambda: (progress["event"]["copiedBytes"], progress["event"]["totalBytes"]) in reported_progress())
        self.expect_all_accepted()


if __name__ == "__main__":
    run_stories(__doc__)
