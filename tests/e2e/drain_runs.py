# SPDX-License-Identifier: Apache-2.0
"""Runs `scoutctl drain` and `undrain` against a real API server and scheduler, with KubeVirt played."""

import contextlib
import json
import re
import shlex
import socketserver
import subprocess
import sys
import threading
import uuid

import yaml
from cluster import ROOT, Lines, vmis
from played_kubevirt import PlayedKubeVirt, VirtApi
from random_cluster import SKYLAKE, DrainedCluster
from real_drains import NODES, SPACE, VMS, SchedulerTest

RBAC = "/apis/rbac.authorization.k8s.io/v1"
RECORD = "virt-scout.io/drain"
CHECKPOINT = "virt-scout.io/upgrade-"
CLIENT = ("import os, socket, sys; s = socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]); "
          "s.sendall(os.environ['SCOUT_NODE'].encode() + b'\\n'); sys.exit(int(s.recv(9)))")


class SmallCluster(DrainedCluster):
    """Equal nodes. `vms` maps each node to the GiB of its VMs, by name."""

    def __init__(self, vms, gib=64):
        super().__init__(0)
        for node, sizes in vms.items():
            self.node(node, SKYLAKE, {"memory": f"{gib}Gi"})
            self.cpus[node] = SKYLAKE
            for name, size in sizes.items():
                self.diskless_vm(name, node, size)

    def make_unmovable(self, name, run_strategy="Always"):
        self.get("VirtualMachine", name)["spec"]["runStrategy"] = run_strategy
        for each in self.get("VirtualMachineInstance", name)["status"]["conditions"]:
            if each["type"] == "LiveMigratable":
                each |= {"status": "False", "reason": "HostDeviceNotLiveMigratable",
                         "message": "VMI uses a PCI host devices"}


def tight_cluster():
    """The scheduler sends `small` to the emptier node b, which is the only one with room for `large`."""
    cluster = SmallCluster({"a": {"small": 4, "large": 12}, "b": {}, "c": {"other": 10}}, gib=16)
    for key in ("capacity", "allocatable"):
        cluster.get("Node", "a")["status"][key]["memory"] = "32Gi"
    return cluster


def documented_role(page, name):
    blocks = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/reference" / page).read_text(), re.DOTALL)
    return next(each for block in blocks for each in yaml.safe_load_all(block)
                if each.get("kind") == "ClusterRole" and each["metadata"]["name"] == name)


class Run:
    """One process of scoutctl that prints events as JSON."""

    def __init__(self, words, log):
        self.log = log
        with log.open("w") as errors:
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors,
                                            text=True)
        self.lines = Lines(self.process)

    def __str__(self):
        return f"{self.process.args[1:]}\n{''.join(self.lines.all)}{self.log.read_text()}"

    def events(self, kind):
        return [each for each in map(json.loads, list(self.lines.all)) if each["event"] == kind]

    def wait_for(self, kind, **keys):
        self.lines.wait(lambda line: (keys | {"event": kind}).items() <= json.loads(line).items())

    def wait_for_lines(self, count):
        """Also returns when the output ends."""
        with self.lines.news:
            assert self.lines.news.wait_for(lambda: len(self.lines.all) >= count or self.lines.ended, 180), str(self)

    def end(self):
        self.wait_for_lines(float("inf"))
        self.process.stdout.close()
        return self.process.wait()

    def kill(self):
        self.process.kill()
        return self.end()


class UpgradeHandler(socketserver.StreamRequestHandler):
    def handle(self):
        code = self.server.upgrade(self.rfile.readline().decode().strip())
        with contextlib.suppress(BrokenPipeError):
            self.wfile.write(str(code).encode())


class DrainTest(SchedulerTest):
    nodes = ()
    player = PlayedKubeVirt

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.virt_api = VirtApi(cls.api, cls.state / "bed")
        cls.addClassCleanup(cls.virt_api.close)
        cls.until(cls.serves_subresources)
        cls.upgrades = socketserver.UnixStreamServer(str(cls.state / "upgrade"), UpgradeHandler)
        threading.Thread(target=cls.upgrades.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.upgrades.server_close)
        cls.addClassCleanup(cls.upgrades.shutdown)
        cls.command = shlex.join([sys.executable, "-IS", "-c", CLIENT, cls.upgrades.server_address])

    @classmethod
    def serves_subresources(cls):
        return cls.api.call("GET", "/apis/subresources.kubevirt.io/v1")[0] == 200

    @contextlib.contextmanager
    def playing(self, cluster):
        """Creates the cluster. At the end, checks what must hold after any drain."""
        self.kubevirt = kubevirt = self.player(self.api, cluster)
        self.runs, self.upgraded = [], []
        self.during_upgrade = lambda _node: 0  # returns the command's exit code
        self.command_reboots = True
        self.upgrades.upgrade = self.upgrade
        try:
            kubevirt.create()
            self.virt_api.kubevirt = kubevirt
            yield kubevirt
            self.assertEqual(kubevirt.refused, [], f"second migrations of one VM: {self.runs and self.runs[-1]}")
            self.assertEqual(kubevirt.over_limit, [])
        finally:
            for run in self.runs:
                run.kill()
            self.virt_api.kubevirt = None
            kubevirt.delete()
            self.assertEqual(kubevirt.errors, [])

    def upgrade(self, node):
        """What the command of --exec does."""
        self.upgraded.append(node)
        left = [vm for vm, place in self.places().items() if place == node]
        if left or node not in self.cordoned():
            self.kubevirt.errors.append(f"the command ran on {node}, with {left} on it and {self.cordoned()} cordoned")
        code = self.during_upgrade(node)
        if code == 0 and self.command_reboots:
            self.reboot(node)
        return code

    def reboot(self, node):
        self.api.merge(f"{NODES}/{node}/status", {"status": {"nodeInfo": {"bootID": str(uuid.uuid4())}}})

    def account(self, name, rules):
        """Returns a kubeconfig whose user has these rules alone."""
        accounts = f"/api/v1/namespaces/{SPACE}/serviceaccounts"
        self.api.make(accounts, {"metadata": {"name": name}})
        self.api.make(f"{RBAC}/clusterroles", {"metadata": {"name": name}, "rules": rules})
        self.api.make(f"{RBAC}/clusterrolebindings", {
            "metadata": {"name": name}, "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": SPACE}],
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": name}})
        config = self.own_config()
        token = self.api.make(f"{accounts}/{name}/token", {"spec": {}})["status"]["token"]
        config["users"][0]["user"] = {"token": token}
        file = self.state / f"{name}.kubeconfig"
        file.write_text(json.dumps(config))
        return file

    def begin(self, *words, kubeconfig=None, output="json"):
        words = [self.bin / "scoutctl", *words, "--kubeconfig", kubeconfig or self.kubeconfig, "-o", output]
        self.runs.append(Run(words, self.state / f"run-{len(self.runs)}.log"))
        return self.runs[-1]

    def expect_end(self, run, code=0):
        self.assertEqual(run.end(), code, str(run))
        return run

    def scoutctl(self, *words, code=0, kubeconfig=None):
        return self.expect_end(self.begin(*words, kubeconfig=kubeconfig), code)

    def dry_run(self, *words):
        run = self.begin("drain", *words, "--dry-run")
        self.assertIn(run.end(), (0, 1, 3), str(run))
        plan = json.loads("".join(run.lines.all))
        self.assertEqual(run.end(), {"completes": 0, "blocks": 1, "unknown": 3}[plan["verdict"]])
        return plan

    def items(self, path):
        return {each["metadata"]["name"]: each for each in self.api.get(path)["items"]}

    def places(self):
        """The node of each running VM, according to the API server."""
        return {name: vmi["status"]["nodeName"] for name, vmi in self.items(vmis(SPACE)).items()
                if vmi["status"]["phase"] == "Running"}

    def cordoned(self):
        return {name for name, node in self.items(NODES).items() if node["spec"].get("unschedulable")}

    def recorded(self):
        return {name for name, node in self.items(NODES).items()
                if any(key.startswith((RECORD, CHECKPOINT)) for key in node["metadata"].get("annotations", {}))}

    def versions(self):
        """Changes with every write to a node, a VM or a VMI, and with every migration."""
        return len(self.kubevirt.migrations), [each["metadata"]["resourceVersion"] for path in (NODES, VMS, vmis(SPACE))
                                               for each in self.items(path).values()]

    def expect_back_in_service(self):
        """Every VM runs with its own run strategy, and no node has a cordon or a record."""
        output = "\n".join(map(str, self.runs))
        self.assertEqual((self.cordoned(), self.recorded()), (set(), set()), output)
        self.until(self.kubevirt.is_idle)
        wanted = {vm["metadata"]["name"]: vm["spec"]["runStrategy"] for vm in self.kubevirt.objects("VirtualMachine")}
        self.assertEqual(self.places().keys(), wanted.keys(), output)
        self.assertEqual({name: vm["spec"]["runStrategy"] for name, vm in self.items(VMS).items()}, wanted)
