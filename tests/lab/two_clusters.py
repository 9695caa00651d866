# SPDX-License-Identifier: Apache-2.0
"""Two clusters, east and west: each a control plane, an aggregator as daemonset/overlays/preflight starts it, and two
agents on one host of the lab. The hosts hang on a bridge, in a network namespace that this process has made for itself.
Of KubeVirt there are its objects, those of tests/preflight/dumps, and the TLS of its synchronization controllers."""

import contextlib
import copy
import json
import os
import socket
import subprocess
import sys
import threading
import unittest

from hosts import HERE, Lab, missing_part

sys.path.insert(0, str(HERE.parent / "e2e"))
from cluster import SPACE, ClusterTest  # noqa: E402
from stories import run_stories  # noqa: E402

CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
AUTHORITIES = "/api/v1/namespaces/kubevirt/configmaps/kubevirt-ca"
URL = "10.83.0.252:9185"


def run(*words):
    done = subprocess.run(" ".join(map(str, words)).split(), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=60, check=False)
    assert done.returncode == 0, f"{words}: {done.stderr}"
    return done.stdout


def dump_of(name):
    """By "KIND/NAME"."""
    items = json.loads((HERE.parent / f"preflight/dumps/{name}.json").read_text())["items"]
    return {f"{each['kind']}/{each['metadata']['name']}": each for each in items}


def codes(result, key="failures"):
    return {code for check in result["checks"] for code in check["details"].get(key, "").split(",") if code}


class Listener:
    """Gives each connection to `serve`, on a thread of its own."""

    def __init__(self, address, serve):
        self.socket = socket.create_server(address, family=socket.AF_INET6 if ":" in address[0] else socket.AF_INET)
        self.serve = serve
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.take, args=self.socket.accept()[:1], daemon=True).start()

    def take(self, peer):
        with peer, contextlib.suppress(OSError):
            self.serve(peer)

    def close(self):
        self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()


class Cluster(ClusterTest):
    manifests = "daemonset/overlays/preflight"
    agents = ()
    config = {"preflight": {"minBandwidthMbps": 100, "maxRttMs": 500}}  # a busy machine passes too
    name = address = enter = ""
    host = sync = None

    @classmethod
    def play_kubevirt(cls):
        cls.api.make(DEFINITIONS, {"metadata": {"name": "datavolumes.cdi.kubevirt.io"}, "spec": {
            "group": "cdi.kubevirt.io", "scope": "Namespaced", "names": {"kind": "DataVolume", "plural": "datavolumes"},
            "versions": [{"name": "v1beta1", "served": True, "storage": True,
                          "schema": {"openAPIV3Schema": {"type": "object"}}}]}})
        cls.objects = dump_of(cls.name)
        cls.objects["KubeVirt/kubevirt"]["status"]["synchronizationAddresses"] = [f"{cls.address}:9185"]
        cls.put(cls.objects["Namespace/shop"])
        for space in ("shop", "kubevirt"):
            cls.api.make(f"/api/v1/namespaces/{space}/serviceaccounts", {"metadata": {"name": "default"}})
        for each in cls.objects.values():
            cls.put(each)
        cls.kubectl("create", "clusterrolebinding", "kubevirt", "--clusterrole=cluster-admin",
                    "--group=system:serviceaccounts:kubevirt")
        cls.kubectl("create", "rolebinding", "-n", "shop", "preflight", "--clusterrole=virt-scout-preflight-namespace",
                    f"--serviceaccount={SPACE}:virt-scout-aggregator")
        cls.api.make(AUTHORITIES.rpartition("/")[0], {"metadata": {"name": "kubevirt-ca"}})
        make = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
        run(make, f"-subj /CN=kubevirt.io@{cls.name} -out {cls.state}/signer.crt -keyout {cls.state}/signer.key")
        run(make, "-subj /CN=kubevirt.io:system:node:virt-synchronization-controller",
            f"-CA {cls.state}/signer.crt -CAkey {cls.state}/signer.key -out {cls.state}/sync.crt -keyout {cls.state}/sync.key")

    @classmethod
    def put(cls, given):
        """Makes or changes the object, with its status; its path."""
        made = copy.deepcopy(given)
        meta, kind = made["metadata"], made["kind"].lower()
        meta.pop("uid", None)
        if "kubevirt.io/created-by" in meta.get("labels", {}):
            vmi = f"/apis/kubevirt.io/v1/namespaces/shop/virtualmachineinstances/{meta['annotations']['kubevirt.io/domain']}"
            meta["labels"]["kubevirt.io/created-by"] = cls.api.get(vmi)["metadata"]["uid"]
        plural = kind[:-1] + "ies" if kind.endswith("y") else kind + "es" if kind.endswith("s") else kind + "s"
        path = "/".join(["/api/v1" if made["apiVersion"] == "v1" else f"/apis/{made['apiVersion']}",
                         *(["namespaces", meta["namespace"]] if "namespace" in meta else []), plural, meta["name"]])
        code, said = cls.api.call("PATCH", f"{path}?fieldManager=test&force=true", made, "application/apply-patch+yaml")
        assert code in (200, 201), f"{path}: {said}"
        if "status" in made and kind != "virtualmachineinstance":
            cls.api.merge(f"{path}/status", {"status": made["status"]})
        if kind == "node":
            cls.api.merge(path, {"spec": {"taints": None}})  # of new nodes: not ready
        return path

    @classmethod
    def prepare(cls):
        cls.https = 8000 + int(cls.address.rpartition(".")[2])
        cls.serve_queries(cls.https)

    @classmethod
    def arguments_of(cls, kind, name):
        given = super().arguments_of(kind, name)
        if kind == "daemonsets":
            return [each for each in given if not each.startswith(("--listen-grpc", "--pods-dir"))]
        own = {"--listen-grpc": f"{cls.address}:9286", "--listen-peers": f"{cls.address}:9287",
               "--listen-https": f"127.0.0.1:{cls.https}", "--listen-http": f"{cls.address}:8080"}
        return [f"{key}={own[key]}" if (key := each.partition("=")[0]) in own else each for each in given]

    @classmethod
    def entering(cls, name):
        return cls.enter.split() if name in cls.nodes else []

    @classmethod
    def start_agent(cls, node, *more):
        port = 9290 + cls.nodes.index(node)
        cls.put({"apiVersion": "v1", "kind": "Pod", "status": {"podIP": cls.host.address},
                 "metadata": {"name": f"virt-scout-agent-{node}", "namespace": SPACE,
                              "labels": {"app.kubernetes.io/name": "virt-scout-agent"}},
                 "spec": {"serviceAccountName": "virt-scout-agent", "nodeName": node, "containers": [
                     {"name": "agent", "image": "none", "ports": [{"name": "probes", "containerPort": port}]}]}})
        pods = cls.host.folder / "pods" if node == cls.nodes[0] else cls.disks / node / "pods"
        pods.mkdir(exist_ok=True)
        super().start_agent(node, f"--listen-grpc=[::]:{port}", f"--pods-dir={pods}", "--libvirt-uri=test:///default",
                            *more)

    @classmethod
    def believe(cls, *others):
        """KubeVirt's bundle has its own authority and theirs, and its sync port is open and asks for these."""
        bundle = "".join((each.state / "signer.crt").read_text() for each in (cls, *others))
        cls.api.merge(AUTHORITIES, {"data": {"ca-bundle": bundle}})
        (cls.state / "bundle.crt").write_text(bundle)
        cls.close_sync_port()
        cls.sync = subprocess.Popen(
            f"openssl s_server -accept {cls.address}:9185 -www -alpn h2 -Verify 1 -CAfile bundle.crt -cert sync.crt "
            "-key sync.key".split(), cwd=cls.state, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, text=True)
        assert "ACCEPT\n" in cls.sync.stdout

    @classmethod
    def close_sync_port(cls):
        if cls.sync:
            cls.sync.kill()
            cls.sync.communicate()
            cls.sync = None

    @classmethod
    def scoutctl(cls, *words):
        return subprocess.run([cls.bin / "scoutctl", *words, "--kubeconfig", cls.kubeconfig], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=90, check=False)

    @classmethod
    def answer(cls, *words):
        done = cls.scoutctl(*words, "-o", "json")
        assert done.stdout, f"scoutctl {words}: {done.stderr}"
        return json.loads(done.stdout)

    @classmethod
    def know(cls, other, *rights, **changed):
        file = cls.state / "peer.json"
        file.write_text(json.dumps(other.answer("trust", "export", other.name, "--host=west.example") | changed))
        cls.answer("trust", "import", file, *rights)

    @classmethod
    def store(cls):
        """Every object, with its version unless it changes by itself."""
        kinds = [kind for kind in cls.kubectl("api-resources", "--verbs=watch", "-o", "name").split()
                 if not kind.startswith(("events", "leases", "cpuprofiles"))]
        restless = ("Node", "ScoutConfig", "APIService")
        return {(each["kind"], each["metadata"]["name"], each["metadata"]["uid"],
                 each["kind"] in restless or each["metadata"]["resourceVersion"])
                for each in json.loads(cls.kubectl("get", "-A", "-o", "json", ",".join(kinds)))["items"]}


class East(Cluster):
    name, address, nodes = "east", "10.83.0.251", ("e1", "e2")


class West(Cluster):
    name, address, nodes = "west", "10.83.0.252", ("w1", "w2")


class TwoClustersTest(unittest.TestCase):
    """As it begins, shop/db can go from east to west."""

    rights = ("--allow-namespace=shop", "--allow-throughput")

    @classmethod
    def setUpClass(cls):
        lab = cls.enterClassContext(Lab())
        run("ip link set lo up")
        run("ip link add name switch up type bridge")
        run("ip link set switch mtu 1400 address 02:00:00:00:00:01")  # no fault of the path reaches the aggregators
        cls.addClassCleanup(run, "ip link delete switch")
        for side, host in zip((East, West), lab.hosts.values()):
            side.host, side.enter = host, f"nsenter --net={lab.network_of(host)}"
        run(East.enter, "ip link delete cable")
        for side in (East, West):
            run(side.enter, f"ip link add cable mtu 9000 up type veth peer name {side.name} netns {os.getpid()}")
            cls.addClassCleanup(run, "ip link delete", side.name)
            run(side.enter, f"ip address add {side.host.address}/24 dev cable")
            run(f"ip link set {side.name} mtu 9000 master switch up")
            run(f"ip address add {side.address}/24 dev switch")
            for end in (side.doClassCleanups, side.tearDownClass, side.close_sync_port):
                cls.addClassCleanup(end)
            side.setUpClass()
            for node in side.nodes:
                side.start_agent(node)
        East.believe(West)
        West.believe(East)
        East.know(West)
        West.know(East, *cls.rights)
        for side in (East, West):
            side.until(lambda: side.scoutctl("probe", *side.nodes).returncode == 0)
        West.until(lambda: West.address_of("first", "peers"))

    @staticmethod
    def check(*more, to=URL):
        return East.answer("preflight", "shop/db", "--to", to, *more)


def run_in_own_network(usage):
    missing = missing_part()
    if not missing and not os.environ.get("SCOUT_OWN_NETWORK"):
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, "-B", *sys.argv],
                   os.environ | {"SCOUT_OWN_NETWORK": "1"})
    run_stories(usage, "lab", missing)
