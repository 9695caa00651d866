#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The stream between an agent and an aggregator, as tests record and replay it. Run it to print a recording.

usage: wire.py RECORDING

A recording has one JSON object for each message: its sender, its kind and its bytes. It is read with the schema of its
own release, which lies beside it.
"""

import base64
import json
import os
import queue
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import releases

os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"  # the tests start programs while streams are open
import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

AGENT, AGGREGATOR = "agent", "aggregator"
SERVICE, METHOD = "virt_scout.v1.Reports", "Report"
SERVER_NAME = "virt-scout-aggregator.virt-scout.svc"


def compile_schema(proto_folder):
    """Returns the serialized descriptors of report.proto and its imports."""
    with tempfile.NamedTemporaryFile() as out:
        words = [f"-I{proto_folder}", "--include_imports", f"--descriptor_set_out={out.name}"]
        subprocess.run(["protoc", *words, "virt_scout/v1/report.proto"], check=True)
        return out.read()


class Schema:
    def __init__(self, descriptors):
        self.pool = descriptor_pool.DescriptorPool()
        for file in descriptor_pb2.FileDescriptorSet.FromString(descriptors).file:
            self.pool.Add(file)
        self.factory = message_factory.MessageFactory(self.pool)
        self.types = {AGENT: self.message("AgentMessage"), AGGREGATOR: self.message("AggregatorMessage")}

    def message(self, name):
        return self.factory.GetPrototype(self.pool.FindMessageTypeByName(f"virt_scout.v1.{name}"))

    @classmethod
    def of_release(cls, folder):
        return cls((folder / releases.WIRE_SCHEMA).read_bytes())

    def parse(self, sender, data):
        return self.types[sender].FromString(data)


def kind(message):
    """None for a kind that the schema does not have."""
    return message.WhichOneof("kind")


def write_recording(file, schema, messages):
    lines = [
        json.dumps({"from": sender, "kind": kind(schema.parse(sender, data)), "bytes": base64.b64encode(data).decode()})
        for sender, data in messages
    ]
    file.write_text("\n".join(lines) + "\n")


def read_recording(file, schema):
    """Returns (sender, message) in the order in which they were seen."""
    lines = map(json.loads, file.read_text().splitlines())
    return [(line["from"], schema.parse(line["from"], base64.b64decode(line["bytes"]))) for line in lines]


class Stream:
    """One end of a stream. `received` grows in a thread of its own."""

    def __init__(self):
        self.received = []
        self.outgoing = queue.SimpleQueue()
        self.end = None  # why the stream ended

    def send(self, data):
        self.outgoing.put(data)

    def close(self):
        self.outgoing.put(None)

    def to_send(self):
        return iter(self.outgoing.get, None)

    def read(self, incoming, on_message=None):
        def run():
            try:
                for data in incoming:
                    self.received.append(data)
                    if on_message:
                        on_message(data)
                self.end = "closed"
            except grpc.RpcError as error:
                self.end = repr(error)

        threading.Thread(target=run, daemon=True).start()


class AgentEnd(Stream):
    """Connects to an aggregator."""

    def __init__(self, address, ca, token, on_message=None):
        super().__init__()
        options = [("grpc.ssl_target_name_override", SERVER_NAME), ("grpc.enable_http_proxy", 0)]
        self.channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(ca.encode()), options)
        call = self.channel.stream_stream(f"/{SERVICE}/{METHOD}")
        self.read(call(self.to_send(), metadata=[("authorization", f"Bearer {token}")]), on_message)

    def close(self):
        super().close()
        self.channel.close()


class Listener:
    """Accepts agents on loopback. `on_stream(stream, token)` may return a function that gets each message."""

    def __init__(self, folder, on_stream=None):
        self.streams = []
        self.on_stream = on_stream
        self.certificate, key = folder / "listener.crt", folder / "listener.key"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1",
             "-subj", "/CN=listener", "-addext", f"subjectAltName=DNS:{SERVER_NAME}", "-keyout", key,
             "-out", self.certificate], check=True, capture_output=True)
        methods = {METHOD: grpc.stream_stream_rpc_method_handler(self.serve)}
        self.server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler(SERVICE, methods)])
        credentials = grpc.ssl_server_credentials([(key.read_bytes(), self.certificate.read_bytes())])
        self.address = f"127.0.0.1:{self.server.add_secure_port('127.0.0.1:0', credentials)}"
        self.server.start()

    def serve(self, incoming, context):
        stream = Stream()
        context.add_callback(stream.close)
        token = dict(context.invocation_metadata())["authorization"].removeprefix("Bearer ")
        stream.read(incoming, self.on_stream(stream, token) if self.on_stream else None)
        self.streams.append(stream)
        yield from stream.to_send()

    def close(self):
        self.server.stop(0).wait()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    recording = Path(sys.argv[1])
    for who, what in read_recording(recording, Schema.of_release(recording.parent)):
        print(f"# {who}\n{what}")
