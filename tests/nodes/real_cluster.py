# SPDX-License-Identifier: Apache-2.0
"""A cluster of two real nodes, with KubeVirt as tests/launcher/standin plays it, and virt-scout from its manifests."""

import json
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import images
from cache import ROOT, run, say
from control_plane import ControlPlane
from crds import CRDS
from node import Node
from sandbox import spawn, until, write_script

SPACE = "virt-scout"
KUBEVIRT = "/apis/kubevirt.io/v1/namespaces/kubevirt/kubevirts"
SCOUT_CONFIG = "/apis/virt-scout.io/v1alpha1/scoutconfigs/default"
LABELLER_DIR = "var/lib/kubevirt-node-labeller"
SCHEDULABLE = "kubevirt.io/schedulable"


def in_parallel(work, items):
    with ThreadPoolExecutor() as pool:
        return list(pool.map(work, items))


def is_ready(item):
    return any(each["type"] == "Ready" and each["status"] == "True" for each in item["status"].get("conditions", []))


class RealCluster:
    """Must be made inside sandbox.enter(), and ends with that process."""

    def __init__(self, state):
        self.state = state
        say("starting the control plane")
        plane = ControlPlane(state)
        self.api = plane.api
        say("starting two nodes")
        self.nodes = in_parallel(lambda number: Node(plane, number), (1, 2))
        self.import_image(images.write_pause(state / "pause.tar"))
        write_script(state / "import-image", "set -e\n" + "\n".join(
            f"'{node.folder}/run' ctr -n k8s.io images import - <\"$1\"" for node in self.nodes))
        for node in self.nodes:
            node.join(self.nodes)
        until("both nodes are Ready", lambda: sum(map(is_ready, self.api.get("/api/v1/nodes")["items"])) == 2)
        for node in self.nodes:
            self.label(node, "true")

    def import_image(self, archive):
        in_parallel(lambda node: node.import_image(archive), self.nodes)

    def full_name(self, name):
        """An OCI archive must carry the name under which containerd looks the image up."""
        node = self.nodes[0]
        node.import_image(images.write_placeholder(self.state / "placeholder.tar", name), "--no-unpack", "--all-platforms")
        return self.stored_name(name)

    def stored_name(self, name):
        listed = self.nodes[0].run("ctr", "-n", "k8s.io", "images", "list", "--quiet").split()
        return next(each for each in listed if each == name or each.endswith(f"/{name}"))

    def label(self, node, schedulable):
        self.api.merge(f"/api/v1/nodes/{node.name}", {"metadata": {"labels": {SCHEDULABLE: schedulable}}})

    def make_namespace(self, name):
        self.api.make("/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        until("its account is there", lambda: self.api.get(f"/api/v1/namespaces/{name}/serviceaccounts/default"))

    def pods(self, space, selector=""):
        return self.api.get(f"/api/v1/namespaces/{space}/pods?labelSelector={selector}")["items"]

    def play_kubevirt(self, standin, gates=(), options=()):
        say("starting the stand-in for KubeVirt")
        self.import_image(images.write_launcher(self.state / "launcher.tar", self.full_name(images.LAUNCHER), standin))
        run("kubectl", "create", "-f", CRDS)
        run("kubectl", "wait", "--for=condition=Established", "--timeout=120s", "-f", CRDS)
        self.make_namespace("kubevirt")
        self.api.make(KUBEVIRT, {"apiVersion": "kubevirt.io/v1", "kind": "KubeVirt", "metadata": {"name": "kubevirt"}, "spec": {
            "configuration": {"developerConfiguration": {"featureGates": list(gates)}}}})
        for node in self.nodes:
            # virt-api and virt-controller share the nodes with the VMs, as in a small cluster.
            run("kubectl", "label", "--overwrite", "node", node.name, "node-role.kubernetes.io/control-plane=")
            self.write_labeller_files(node)
            folder = self.state / "disks" / node.name
            folder.mkdir(parents=True)
            (folder / "pods").symlink_to(node.root / "var/lib/kubelet/pods")
            (folder / "plugins").symlink_to(node.root / "run/kubevirt/plugins")
        self.standin = spawn(self.state / "standin.log", standin, "kubevirt", "--kubeconfig", self.state / "kubeconfig",
                             "--disks", self.state / "disks", "--scheduler", "--real-kubelets", "--kubevirt-version=v1.9.0",
                             *options, stdin=subprocess.PIPE)
        self.unread, self.told = 0, []
        until("the stand-in is ready", lambda: any(one["event"] == "ready" for one in self.happenings()))
        self.await_kubevirt()

    def await_kubevirt(self):
        """Waits until each node runs one up-to-date pod of each component."""
        def is_applied():
            kubevirt = self.api.get(f"{KUBEVIRT}/kubevirt")
            return kubevirt["status"].get("observedGeneration") == kubevirt["metadata"]["generation"]

        def all_work():
            latest = {(one["object"], one.get("node")): one["event"] for one in self.happenings()
                      if one["event"].startswith("component-")}
            return list(latest.values()) == ["component-started"] * (len(self.nodes) + 2)

        until("the stand-in has applied the KubeVirt object", is_applied)
        # Failed pods would make the DaemonSet controller back off.
        run("kubectl", "delete", "pods", "-n", "kubevirt", "--field-selector=status.phase=Failed")
        run("kubectl", "rollout", "status", "daemonset,deployment", "-n", "kubevirt", "--timeout=300s")
        for name in ("virt-handler", "virt-api", "virt-controller"):
            until(f"each node runs {name}", lambda name=name: self.spread(name))
        until("all components work", all_work)

    def spread(self, component):
        """Whether each node runs one pod. If two share a node, the newer is deleted."""
        pods = [pod for pod in self.pods("kubevirt", f"kubevirt.io={component}")
                if pod["status"]["phase"] not in ("Failed", "Succeeded")]
        if len(pods) != len(self.nodes) or not all(is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in pods):
            return False
        if len({pod["spec"]["nodeName"] for pod in pods}) == len(pods):
            return True
        newest = max(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])
        run("kubectl", "cordon", newest["spec"]["nodeName"])
        run("kubectl", "delete", "pod", "-n", "kubevirt", newest["metadata"]["name"])
        until(f"another {component} is placed", lambda: sum(
            "nodeName" in pod["spec"] for pod in self.pods("kubevirt", f"kubevirt.io={component}")) >= len(pods))
        run("kubectl", "uncordon", newest["spec"]["nodeName"])
        return False

    def command(self, line):
        """Sends a command to the stand-in, and returns once it is done."""
        since = len(self.happenings())
        self.standin.stdin.write(f"{line}\n".encode())
        self.standin.stdin.flush()
        reply = until(line, lambda: [one for one in self.happenings()[since:] if one["event"] in ("done", "refused")])[0]
        assert reply["event"] == "done", reply

    def write_labeller_files(self, node):
        """virt-handler's init container writes these before the node gets KubeVirt's labels."""
        shutil.copytree(ROOT / "tests/data/mixed/labeller", node.root / LABELLER_DIR, dirs_exist_ok=True)

    def happenings(self):
        """What the stand-in has told so far."""
        with (self.state / "standin.log").open("rb") as log:
            assert self.standin.poll() is None, f"the stand-in has ended: {log.readlines()[-10:]}"
            log.seek(self.unread)
            lines = [line for line in log if line.endswith(b"\n")]
        self.unread += sum(map(len, lines))
        self.told += [json.loads(line) for line in lines if line.startswith(b"{")]
        return list(self.told)

    def load_product(self, bin_folder, manifests):
        self.bin, self.manifests = Path(bin_folder), Path(manifests)
        archive, name = images.write_product(self.state, bin_folder)
        self.import_image(archive)
        if (wanted := images.product_name(manifests)) != name:
            names = self.stored_name(name), self.full_name(wanted)
            for node in self.nodes:
                node.run("ctr", "-n", "k8s.io", "images", "tag", "--force", *names)

    def install(self):
        say(f"kubectl apply -k {self.manifests}")
        run("kubectl", "apply", "-k", self.manifests)

    def await_product(self):
        """Waits for the pods, and then goes on as the manual says."""
        self.await_pods()
        run("kubectl", "apply", "-k", ROOT / "daemonset/query-api")
        run("kubectl", "apply", "-f", ROOT / "daemonset/scoutconfig.yaml")
        until("scoutctl gets an answer", lambda: self.ask("nodes"))

    def await_pods(self):
        until("two agents and two aggregators are Ready", lambda: sum(
            is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in self.pods(SPACE)) == 4)

    def set_mode(self, mode):
        changed = self.api.merge(SCOUT_CONFIG, {"spec": {"evacuation": {"mode": mode}}})
        until(f"the leader is in mode {mode}", lambda: self.api.get(SCOUT_CONFIG).get("status", {}).get(
            "observedGeneration") == changed["metadata"]["generation"])

    def scoutctl(self, *words):
        return subprocess.run([self.bin / "scoutctl", "--aggregator", "kube:", *words], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=60, check=False)

    def ask(self, *words):
        """scoutctl's document, or None after an error."""
        done = self.scoutctl(*words, "-o", "json")
        return json.loads(done.stdout) if done.returncode != 2 else None

    def handler_warning(self):
        """doctor's finding that a stop would remove virt-handler, or None."""
        findings = until("doctor answers", lambda: self.ask("doctor"))["findings"]
        return next((one for one in findings if one["code"] == "virt-handler-evictable"), None)

    def apply_kubevirt_fixes(self):
        """Runs the commands of that finding as printed. doctor must then be content."""
        finding = self.handler_warning()
        assert finding, "expected doctor to warn of KubeVirt's defaults"
        for command in finding["fix"]["commands"]:
            say(command)
            run("sh", "-c", command)
        self.await_kubevirt()
        until("doctor no longer warns", lambda: not self.handler_warning(), 30)

    def agent_on(self, node):
        found = self.pods(SPACE, "app.kubernetes.io/name=virt-scout-agent")
        return next((pod for pod in found if pod["spec"].get("nodeName") == node.name), None)

    def log_of(self, pod):
        container = pod["spec"]["containers"][0]["name"]
        return self.api.text(f"/api/v1/namespaces/{SPACE}/pods/{pod['metadata']['name']}/log?container={container}")
