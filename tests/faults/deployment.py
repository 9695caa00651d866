# SPDX-License-Identifier: Apache-2.0
"""The cluster of a fault run: that of tests/e2e, with a Link on every path and the kubelet's and Service's part."""

import contextlib
import http.client
import json
import random
import re
import signal
import threading
import urllib.request
from typing import ClassVar

from cluster import SPACE, ClusterTest
from network import Link
from schedule import NODES
from stories import PLUGIN, WITH_PLUGIN

WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/virt-scout-grace"
VALIDATION = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/virt-scout-policies"
TRUST = f"/api/v1/namespaces/{SPACE}/configmaps/virt-scout-ca"
# What a call raises while its server is down or starting. Api.get() asserts on the status.
OUTAGE = (OSError, http.client.HTTPException, AssertionError, ValueError, IndexError)
# One namespace for each way to hold a stop. The webhook skips the second, which only PluginDeployment protects.
SPACES = ("prestop", "plugin")
PROBE_SECONDS, PROBE_FAILURES = 5, 3  # the Deployment's readiness probe


class Deployment(ClusterTest):
    nodes = NODES
    hosts: ClassVar[dict] = {"n1": "intel-skylake.xml", "n2": "intel-skylake.xml", "n3": "intel-icelake.xml"}
    replicas = ("first", "second")
    # The default history fills for 24 hours, which a short run cannot tell from a leak.
    config: ClassVar[dict] = {"evacuation": {"mode": "act"}, "history": {"keep": "1m"}}
    # As in KubeVirt, the source launcher ends before the target reports the VM.
    standin_options = ("--scrape-time=0s", "--failed-target-time=3s", "--source-exit-time=3s", "--report-time=4s",
                       "--delete-retry-time=10s")

    @classmethod
    def setUpClass(cls):
        cls.links = {}
        cls.commands = {}
        cls.log_starts = {}
        cls.failed_probes = dict.fromkeys(cls.replicas, 0)
        cls.standin_lock = threading.Lock()
        cls.closing = threading.Event()
        super().setUpClass()
        for job in (cls.probe_replicas, cls.update_trust_file):
            threading.Thread(target=job, daemon=True).start()
        cls.until(cls.is_protecting, 180)

    @classmethod
    def tearDownClass(cls):
        """Also works in the middle of a fault: SIGKILL ends a paused daemon."""
        cls.closing.set()
        for name in list(cls.daemons):
            cls.stop(name, signal.SIGKILL)
        cls.doClassCleanups()
        super().tearDownClass()

    @classmethod
    def link(cls, name, find):
        cls.links[name] = Link(find)
        return cls.links[name].address

    @classmethod
    def bed_options(cls):
        etcd = cls.link("etcd", (cls.state / "bed/etcd.address").read_text)
        return [f"--etcd-proxy={etcd}", "--start-limit=5m"]

    @classmethod
    def apiserver_flags(cls):
        """etcd keeps every revision, as JSON, for history.py."""
        return ["--etcd-compaction-interval=0", "--storage-media-type=application/json"]

    @classmethod
    def prepare(cls):
        for name in cls.replicas:
            cls.link(f"{name}-api", lambda: cls.api.server.removeprefix("https://"))
            for port in ("grpc", "https"):
                cls.link(f"{name}-{port}", lambda name=name, port=port: cls.address_of(name, port))
        cls.link("webhook", lambda: cls.endpoint("https"))
        cls.connect_webhooks(WEBHOOKS, "prestop",
                             namespaceSelector={"matchLabels": {"kubernetes.io/metadata.name": "prestop"}})
        cls.connect_webhooks(VALIDATION, "source", "failure")
        for space in SPACES:
            cls.api.make("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": space}})
            cls.api.make(f"/api/v1/namespaces/{space}/serviceaccounts", {
                "apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}})

    @classmethod
    def connect_webhooks(cls, path, *names, **changes):
        """Leaves only these webhooks in their configuration, and leads them through the link."""
        config = cls.api.get(path)
        hooks = [next(each for each in config["webhooks"] if each["name"] == f"{name}.virt-scout.io") | changes
                 | {"clientConfig": {"url": f"https://{cls.links['webhook'].address}/{name}"}} for name in names]
        assert cls.api.call("PUT", path, config | {"webhooks": hooks})[0] == 200

    @classmethod
    def tell_standin(cls, line, wait=True):
        since = len(cls.standin.all)
        with cls.standin_lock:
            cls.standin.tell(line)
        if wait:
            cls.standin.wait(lambda said: '"done"' in said and json.loads(said).get("text") == line, since)

    @classmethod
    def endpoint(cls, port):
        """Any ready replica, as the Service chooses. It need not be the leader."""
        ready = [name for name in cls.replicas if name in cls.daemons and cls.failed_probes[name] < PROBE_FAILURES]
        return cls.links[f"{random.choice(ready)}-{port}"].address if ready else ""

    @classmethod
    def kubeconfig_of(cls, account, name):
        file = super().kubeconfig_of(account, name)
        config = json.loads(file.read_text())
        config["clusters"][0]["cluster"]["server"] = f"https://{cls.links[f'{name}-api'].address}"
        file.write_text(json.dumps(config))
        return file

    @classmethod
    def way_to_leader(cls):
        return ""  # start() gives each agent its own link

    @classmethod
    def start(cls, name, *options, **more):
        if name in cls.nodes:
            address = f"--aggregator-address={cls.link(name, lambda: cls.endpoint('grpc'))}"
            options = [address if each.startswith("--aggregator-address=") else each for each in options]
        cls.commands[name] = (options, more)
        cls.restart(name)

    @classmethod
    def restart(cls, name):
        """Needs no API server, like a kubelet that restarts a container."""
        assert not cls.closing.is_set(), "the run has ended"
        options, more = cls.commands[name]
        log = cls.state / f"{name}.log"
        cls.log_starts[name] = log.stat().st_size if log.exists() else 0
        super().start(name, *options, **more)

    @classmethod
    def whole_log_of(cls, name):
        """Of the running process only. The ports of an earlier one may belong to another program by now."""
        if name not in cls.daemons:
            return ""
        return (cls.state / f"{name}.log").read_bytes()[cls.log_starts[name]:].decode(errors="replace")

    @classmethod
    def address_of(cls, name, key):
        """A replica listens for agents only while it leads."""
        leads = re.findall(r"leadership leads=(\w+)", cls.whole_log_of(name))[-1:] == ["true"]
        return super().address_of(name, key) if leads or key != "grpc" else ""

    @classmethod
    def fetch(cls, name, path, seconds=10):
        address = re.findall(r"(?: http|metrics address)=([\d.]+:\d+)\b(?! tls=true)", cls.whole_log_of(name))[0]
        with urllib.request.urlopen(f"http://{address}{path}", timeout=seconds) as response:
            return response.read().decode()

    @classmethod
    def probe_replicas(cls):
        while not cls.closing.wait(PROBE_SECONDS):
            for name in cls.replicas:
                try:
                    cls.fetch(name, "/readyz", seconds=1)
                    cls.failed_probes[name] = 0
                except OUTAGE:
                    cls.failed_probes[name] += 1

    @classmethod
    def update_trust_file(cls):
        """Updates the agents' volume with the CA bundle, as a kubelet does."""
        while not cls.closing.wait(10):
            with contextlib.suppress(*OUTAGE):
                bundle = cls.api.get(TRUST)["data"]["ca.crt"]
                if bundle != (cls.state / "ca.crt").read_text():
                    (cls.state / "ca.new").write_text(bundle)
                    (cls.state / "ca.new").replace(cls.state / "ca.crt")

    @classmethod
    def adds_hooks(cls):
        pod = {"apiVersion": "v1", "kind": "Pod",
               "metadata": {"name": "virt-launcher-probe", "labels": {"kubevirt.io": "virt-launcher"}},
               "spec": {"containers": [{"name": "compute", "image": "none"}]}}
        return "lifecycle" in cls.api.make("/api/v1/namespaces/prestop/pods?dryRun=All", pod)["spec"]["containers"][0]

    @classmethod
    def is_plugin_settled(cls):
        """KubeVirt has the gate, but the default settings use no Plugin."""
        return cls.api.get(PLUGIN) is None

    @classmethod
    def is_protecting(cls):
        """Every daemon is ready, every agent has a leader, and new launchers get the hook."""
        try:
            covered = cls.adds_hooks() and cls.is_plugin_settled()
            pages = {name: cls.fetch(name, "/readyz") for name in cls.commands}
            connected = all("\nvirt_scout_agent_aggregator_connected 1" in cls.fetch(node, "/metrics")
                            for node in cls.nodes)
        except OUTAGE:
            return False
        return (covered and connected and not any(cls.failed_probes.values())
                and all("VMs are migrated when" in pages[node] for node in cls.nodes))


class PluginDeployment(Deployment):
    config: ClassVar[dict] = Deployment.config | {"evacuation": WITH_PLUGIN}

    @classmethod
    def is_plugin_settled(cls):
        plugin = cls.api.get(PLUGIN)
        return plugin is not None and not any(
            f'"{node}"' in plugin["spec"]["nodeHooks"][0]["condition"] for node in cls.nodes)
