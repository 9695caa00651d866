#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the agent with each overlay's command, mounts and capabilities on a made-up node of that distribution.

usage: distributions_test.py BIN [unittest options]
"""

import http.server
import json
import os
import re
import select
import shlex
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from daemons import DaemonsTest
from overlays import template

GIB = 1 << 30
POD = "0b77c487-31d2-430c-928f-767b16b8cfcc/volumes"
SOFT = {"evictionSoft": {"memory.available": "1Gi"}, "evictionSoftGracePeriod": {"memory.available": "30s"}}
RANCHER = {"evictionHard": {"imagefs.available": "5%", "nodefs.available": "5%"}}
RANCHER_HARD = {"hard imagefs.available", "hard nodefs.available"}
DEFAULT_HARD = RANCHER_HARD | {"hard memory.available", "hard allocatableMemory.available", "hard nodefs.inodesFree",
                               "hard imagefs.inodesFree"}
WITH_SOFT = {"soft memory.available"}
CONTAINERD = "var/lib/containerd"


def rancher(name):
    folder = f"var/lib/rancher/{name}/agent"
    return (f"{folder}/containerd",
            {f"{folder}/etc/kubelet.conf.d/00-{name}-defaults.conf": RANCHER,
             f"{folder}/etc/kubelet.conf.d/20-cli-config-dir/10-soft.conf": SOFT},
            RANCHER_HARD | WITH_SOFT)


# The container runtime's folder, the kubelet's files, and the thresholds that the kubelet makes of them.
LAYOUTS = {
    "kubeadm": (CONTAINERD, {"var/lib/kubelet/config.yaml": SOFT}, DEFAULT_HARD | WITH_SOFT),
    "k3s": rancher("k3s"),
    "rke2": rancher("rke2"),
    "harvester": rancher("rke2"),
    "talos": (CONTAINERD, {"etc/kubernetes/kubelet.yaml": SOFT}, DEFAULT_HARD | WITH_SOFT),
    "openshift": ("var/lib/containers/storage",
                  {"etc/kubernetes/kubelet.conf": {}, "etc/openshift/kubelet.conf.d/20-soft.conf": SOFT},
                  DEFAULT_HARD | WITH_SOFT),
    "gke": (CONTAINERD, {}, None),
    "k0s": ("var/lib/k0s/containerd", {}, None),
    "base": (CONTAINERD, {}, None),
}
SECRETS = ("var/lib/kubelet/pki/kubelet-client-current.pem", "etc/kubernetes/kubeconfig")


def put(path, text=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


class Kubelet(http.server.BaseHTTPRequestHandler):
    """Serves /configz and /statusz as the server's attributes say."""

    def do_GET(self):
        server = self.server
        server.tokens.append(self.headers["Authorization"])
        status, body = 404, {}
        if server.config is None:
            status = 403
        elif self.path == "/configz":
            status, body = 200, {"kubeletconfig": server.config}
        elif self.path == "/statusz" and server.version and "as=Statusz" in self.headers["Accept"]:
            status, body = 200, {"kind": "Statusz", "binaryVersion": server.version}
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class DistributionsTest(DaemonsTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in ("cluster", "other"):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1", "-days", "1",
                            "-keyout", cls.state / f"{name}.key", "-out", cls.state / f"{name}.crt"],
                           capture_output=True, check=True)

    def serve_kubelet(self, config, version="", certificate="cluster"):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Kubelet)
        server.config, server.version, server.tokens = config, version, []
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.state / f"{certificate}.crt", self.state / f"{certificate}.key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.kubelet = server

    def make_host(self, distribution):
        """A node with 64 GiB: 48 GiB of huge pages and 8 GiB in use."""
        self.node = self.state / "node"
        shutil.rmtree(self.node, ignore_errors=True)
        self.host = self.node / "host"
        runtime, files, _ = LAYOUTS[distribution]
        for name, fields in files.items():
            put(self.host / name, json.dumps(
                {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", **fields}))
            (self.host / name).chmod(0o600)
        for name in (*SECRETS, f"{runtime}/layer"):
            put(self.host / name, "secret")
        put(self.host / "etc/machine-id", "0123456789abcdef0123456789abcdef\n")
        put(self.host / "meminfo", f"MemTotal: {64 << 20} kB\nHugetlb: {48 << 20} kB\n")
        put(self.host / "sys/fs/cgroup/cgroup.controllers")
        put(self.host / "sys/fs/cgroup/memory.stat", f"anon {8 * GIB}\nfile 0\ninactive_file 0\n")
        self.pods = self.host / ("var/lib/k0s/kubelet/pods" if distribution == "k0s" else "var/lib/kubelet/pods")
        for name in ("kubernetes.io~projected/token", "kubernetes.io~empty-dir/sockets"):
            (self.pods / POD / name).mkdir(parents=True)
        self.pods.chmod(0o750)

    def source_of(self, volume):
        """The folder or file that the kubelet provides for a volume."""
        if "hostPath" in volume:
            path, kind = self.host / volume["hostPath"]["path"].lstrip("/"), volume["hostPath"]["type"]
            if kind == "DirectoryOrCreate":
                path.mkdir(parents=True, exist_ok=True)
            self.assertTrue(path.is_file() if kind == "File" else path.is_dir(), f"the node has no {path}")
            return path
        path = self.node / "volumes" / volume["name"]
        path.mkdir(parents=True)
        if "emptyDir" in volume:
            path.chmod(0o777)
        for source in volume.get("projected", {}).get("sources", []):
            if token := source.get("serviceAccountToken"):
                put(path / token["path"], "for-" + token.get("audience", "api-server"))
            else:
                self.assertEqual(source["configMap"]["name"], "kube-root-ca.crt")
                shutil.copy(self.state / "cluster.crt", path / "ca.crt")
        return path

    def mounts_of(self, pod, root):
        """Commands that build the container's file system, with this machine's /usr as the image."""
        binds = [(Path(name), name, True) for name in (
            "/usr", "/sys", "/etc/passwd", "/etc/group", "/etc/ld.so.cache", "/etc/alternatives")]
        binds += [(Path(name), name, False) for name in ("/proc", "/dev/null", "/dev/zero", "/dev/urandom")]
        binds += [(self.host / "meminfo", "/proc/meminfo", True),
                  (self.bin / "virt-scout-agent", "/opt/virt-scout-agent", True)]
        volumes = {each["name"]: each for each in pod["volumes"]}
        binds += [(self.source_of(volumes[each["name"]]), each["mountPath"], each.get("readOnly", False))
                  for each in pod["containers"][0]["volumeMounts"]]
        root.mkdir()
        for name in ("bin", "lib", "lib64", "sbin"):
            (root / name).symlink_to(f"usr/{name}")
        token = self.pods / POD / "kubernetes.io~projected/token"
        commands = [["mount", "-t", "tmpfs", "none", token], ["cp", self.host / SECRETS[0], token],
                    ["mount", "--bind", root, root]]
        for source, place, read_only in binds:
            target = root / place.lstrip("/")
            if source.is_dir():
                target.mkdir(parents=True)
            else:
                put(target)
            commands.append(["mount", "--rbind", source, target])
            if read_only:
                commands.append(["mount", "-o", "remount,bind,ro", target])
        if pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"]:
            commands.append(["mount", "-o", "remount,bind,ro", root])
        return commands

    def start_agent(self, distribution, libvirt="test:///default"):
        pod = template("base" if distribution == "base" else f"overlays/{distribution}", "DaemonSet")["spec"]
        agent, root = pod["containers"][0], self.node / "root"
        fields = {"spec.nodeName": "n1", "metadata.namespace": "virt-scout",
                  "status.hostIP": f"127.0.0.1:{self.kubelet.server_port}"}
        env = {each["name"]: each.get("value") or fields[each["valueFrom"]["fieldRef"]["fieldPath"]]
               for each in agent["env"]}
        words = [re.sub(r"\$\((\w+)\)", lambda name: env[name[1]], each) for each in agent["command"] + agent["args"]]
        capabilities = "".join(f",+{each.lower()}" for each in agent["securityContext"]["capabilities"]["add"])
        run = ["exec", "chroot", root, "setpriv", f"--bounding-set=-all{capabilities}", "--no-new-privs", *words,
               "--listen-http=127.0.0.1:0", "--listen-https=", "--aggregator-address=", f"--libvirt-uri={libvirt}"]
        script = " && ".join(shlex.join(map(str, each)) for each in [*self.mounts_of(pod, root), run])
        # LeakSanitizer cannot trace a process that changed its user.
        env |= {"PATH": "/opt:/usr/sbin:/usr/bin", "HOME": "/root", "ASAN_OPTIONS": "detect_leaks=0"}
        with (self.state / "agent.log").open("wb") as log:
            self.daemons["agent"] = subprocess.Popen(["unshare", "--mount", "sh", "-c", script], env=env,
                                                     stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.until(lambda: "health and metrics" in self.whole_log())
        self.address = re.search(r"health and metrics address=(\S+)", self.whole_log())[1]

    def tearDown(self):
        if "agent" in self.daemons:
            self.assertEqual(self.stop("agent"), 0, self.log_of("agent"))

    def whole_log(self):
        return (self.state / "agent.log").read_text(errors="replace")

    def get(self, path):
        try:
            with urllib.request.urlopen(f"http://{self.address}{path}", timeout=30) as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()

    def thresholds(self):
        found = re.findall(r'_pressure_threshold\{kind="(\w+)",signal="(.*)"', self.get("/metrics"))
        return {" ".join(each) for each in found}

    def wait_for(self, source, thresholds):
        self.until(lambda: f'config_source{{source="{source}"}} 1' in self.get("/metrics")
                   and self.thresholds() >= thresholds - {"hard allocatableMemory.available"}
                   and self.thresholds() <= thresholds)

    def available_memory(self):
        return float(re.search(r'_pressure_available\{signal="memory.available"\} (\S+)', self.get("/metrics"))[1])

    def assert_confined(self, distribution):
        process = Path(f"/proc/{self.daemons['agent'].pid}")
        for thread in process.glob("task/*/status"):
            self.assertRegex(thread.read_text(), r"(?s)Uid:(\t65534){4}\n.*CapPrm:\t0+2\nCapEff:\t0+2\n.*NoNewPrivs:\t1")
        mounts = template("base" if distribution == "base" else f"overlays/{distribution}",
                          "DaemonSet")["spec"]["containers"][0]["volumeMounts"]
        for mount in mounts:
            for file in Path(f"{process}/root{mount['mountPath']}").rglob("*"):
                self.assertFalse(file.is_file() and file.read_bytes() == b"secret", file)
        self.assertEqual(Path(f"{process}/root/host-dbus").exists(), distribution != "talos")

    def test_without_configz_each_overlay_finds_the_kubelets_files(self):
        self.serve_kubelet(None)
        for distribution, (runtime, _, thresholds) in LAYOUTS.items():
            with self.subTest(distribution):
                self.make_host(distribution)
                self.start_agent(distribution)
                try:
                    self.wait_for("files" if thresholds else "assumed", thresholds or DEFAULT_HARD)
                    self.until(lambda: "nodes/configz is missing" in self.get("/readyz"))
                    self.assertTrue((self.host / runtime / "virt-scout").is_dir())
                    self.assertIn('_pressure_available{signal="imagefs.available"}', self.get("/metrics"))
                    self.assert_confined(distribution)
                finally:
                    self.tearDown()

    def test_configz_is_preferred_and_a_1_37_kubelet_subtracts_huge_pages(self):
        self.serve_kubelet({"evictionHard": {"memory.available": "1Gi"}}, "1.37.3", certificate="other")
        self.make_host("kubeadm")
        self.start_agent("kubeadm")
        self.wait_for("configz", {"hard memory.available"})
        self.assertEqual(self.available_memory(), 8 * GIB)
        self.assertEqual(set(self.kubelet.tokens), {"Bearer for-api-server"})

    def test_a_kubelet_without_statusz_counts_huge_pages_as_available(self):
        self.serve_kubelet(RANCHER)
        self.make_host("gke")
        self.start_agent("gke")
        self.wait_for("configz", RANCHER_HARD)
        self.assertEqual(self.available_memory(), 56 * GIB)
        self.assertIn("the kubelet has no memory threshold", self.get("/readyz"))
        self.assertNotIn("huge pages", self.get("/readyz"))

    def test_with_a_ca_another_certificate_gets_no_token(self):
        self.serve_kubelet(RANCHER, certificate="other")
        self.make_host("k3s")
        self.start_agent("k3s")
        self.until(lambda: "certificate" in self.get("/readyz"))
        self.wait_for("files", RANCHER_HARD | WITH_SOFT)
        self.assertEqual(self.kubelet.tokens, [])

    def test_the_confined_agent_reaches_a_socket_that_only_the_launchers_user_may_use(self):
        self.serve_kubelet(None)
        self.make_host("base")
        path = self.pods / POD / "kubernetes.io~empty-dir/sockets/launcher-sock"
        with socket.create_server(str(self.node / "sock"), family=socket.AF_UNIX) as launcher:
            (self.node / "sock").rename(path)  # too long a path to bind to
            os.chown(path, 107, 107)
            path.chmod(0o600)
            self.start_agent("base")
            launcher.settimeout(60)
            with launcher.accept()[0] as connection:
                self.assertEqual(connection.recv(3), b"PRI")  # HTTP/2
        self.until((self.host / "var/run/kubevirt/plugins/virt-scout.sock").is_socket)

    def test_the_confined_agent_answers_a_prestop_hook_below_the_kubelets_closed_folders(self):
        self.serve_kubelet(None)
        self.make_host("base")
        path = self.pods / POD / "kubernetes.io~empty-dir/sockets/virt-scout-stop"
        os.mkfifo(path, 0o660)
        os.chown(path, 107, 107)
        (self.pods / POD).parent.chmod(0o750)
        with open(path, "r+b", buffering=0) as hook:
            self.start_agent("base")
            self.assertTrue(select.select([hook], [], [], 60)[0], self.whole_log())
            self.assertRegex(hook.read(64), b"^(hold|release)\n")

    @unittest.skipUnless(list(Path("/usr/bin").glob("qemu-system-*")), "no QEMU")
    def test_the_embedded_driver_works_on_a_read_only_root_after_an_upgrade(self):
        self.serve_kubelet(None)
        self.make_host("base")
        put(self.host / "var/lib/virt-scout/embed/etc/qemu.conf", 'user = "+0"\ngroup = "+0"\n')
        self.start_agent("base", libvirt="qemu:///embed")
        self.until(lambda: re.search("source=embedded|failed to probe the hypervisor", self.whole_log()), 180)
        self.assertIn("source=embedded", self.whole_log())


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    DistributionsTest.bin = Path(sys.argv.pop(1)).resolve()
    if shutil.which("kubectl") is None:
        unittest.skip("no kubectl: the overlays cannot be built")(unittest.TestCase)
    elif subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode != 0:
        unittest.skip("no lab: running the agent as in its container needs root and mount namespaces")(unittest.TestCase)
    unittest.main(verbosity=2)
