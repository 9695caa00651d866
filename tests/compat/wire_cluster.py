# SPDX-License-Identifier: Apache-2.0
"""The cluster in which wire messages are recorded and replayed. Its agent has a profile and a kubelet's thresholds."""

import json
import shutil
import socket
import time

from releases import LISTENER_MESSAGES, ROOT
from stored_files_test import write_host
from stories import StoryTest

NODE = "n1"
KUBELET_CONFIG = """apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
evictionHard: {memory.available: 1Ki, nodefs.available: 1Ki, nodefs.inodesFree: "1", imagefs.available: 1Ki,
               imagefs.inodesFree: "1", pid.available: "1"}
evictionSoft: {memory.available: 2Ki}
evictionSoftGracePeriod: {memory.available: 30s}
evictionMaxPodGracePeriod: 300
shutdownGracePeriod: 300s
"""


def listener_packets(release):
    return [json.loads(line) for line in (release / LISTENER_MESSAGES).read_text().splitlines()]


class WireCluster(StoryTest):
    nodes = (NODE, "n2")
    agents = ()
    listener = None  # the agent connects to it

    @classmethod
    def prepare(cls):
        shutil.copytree(ROOT / "tests/data/mixed/labeller", cls.state / "labeller")
        write_host(cls.state / "host", "0x2007108", "6.1.0-18", "2.20.0")
        (cls.state / "kubelet").mkdir()
        (cls.state / "kubelet/config.yaml").write_text(KUBELET_CONFIG)
        for node in cls.nodes:
            (cls.state / f"{node}.log").touch()  # a failed test prints it

    @classmethod
    def hooks_are_there(cls):
        return True  # no agent runs yet

    @classmethod
    def way_to_leader(cls):
        return cls.listener.address

    @classmethod
    def arguments_of(cls, kind, name):
        if kind == "deployments":
            changed = {"--query-socket": cls.state / "query.sock"}
        else:
            changed = {
                "--tls-ca": cls.listener.certificate,
                "--kubelet-root": cls.state / "kubelet",
                "--images-dir": cls.state / "kubelet",
                "--host-root": cls.state / "host",
                "--labeller-dir": cls.state / "labeller",
                "--libvirt-uri": "test:///default",
            }
        kept = [each for each in super().arguments_of(kind, name) if each.partition("=")[0] not in changed]
        return kept + [f"{flag}={value}" for flag, value in changed.items()]

    def connect_as_listener(self, pod_uid):
        """Returns a function that sends a recorded packet to the agent. An event gets this pod and the current time."""
        connection = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        connection.connect(str(self.disks / NODE / "events.sock"))

        def send(packet):
            if event := packet.get("event"):
                packet = packet | {"event": event | {"podUid": pod_uid, "atMs": int(time.time() * 1000)}}
            connection.send(json.dumps(packet).encode())

        return send

    def ca(self):
        return self.api.get("/api/v1/namespaces/virt-scout/configmaps/virt-scout-ca")["data"]["ca.crt"]

    def aggregator_address(self):
        return self.address_of(self.leader(), "grpc")
