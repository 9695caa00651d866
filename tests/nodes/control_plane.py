# SPDX-License-Identifier: Apache-2.0
"""The cluster's network and its control plane, which runs as plain processes beside the nodes."""

import json
import sys

from cache import ROOT, run
from sandbox import spawn, until

sys.path.append(str(ROOT / "tests/e2e"))
from cluster import Api

NETWORK = "10.77.0"
ADDRESS = f"{NETWORK}.1"
BRIDGE = "nodes0"
SERVICES = "10.96.0.0/16"
PODS = "10.244.0.0/16"


class ControlPlane:
    def __init__(self, state):
        self.state = state
        self.pki = state / "pki"
        self.kubeadm_config = state / "kubeadm.yaml"
        for command in ("link set lo up", f"link add {BRIDGE} type bridge", f"link set {BRIDGE} up",
                        f"address add {ADDRESS}/24 dev {BRIDGE}"):
            run("ip", *command.split())
        self.make_certificates()
        self.start_api_server()
        self.start_controllers()

    def make_certificates(self):
        version = run("kubeadm", "version", "-o", "short").strip()
        documents = [{"kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": ADDRESS},
                      "nodeRegistration": {"name": "control-plane", "criSocket": "unix:///unused"}},
                     {"kind": "ClusterConfiguration", "kubernetesVersion": version.split("-")[0],
                      "certificatesDir": str(self.pki), "encryptionAlgorithm": "ECDSA-P256",
                      "networking": {"serviceSubnet": SERVICES}}]
        self.kubeadm_config.write_text("\n---\n".join(
            json.dumps({"apiVersion": "kubeadm.k8s.io/v1beta4", **each}) for each in documents))
        run("kubeadm", "init", "phase", "certs", "all", "--config", self.kubeadm_config)
        self.write_kubeconfig(self.state / "kubeconfig", "admin", "system:masters")
        self.api = Api(json.loads(run("kubectl", "config", "view", "--raw", "-o", "json")), self.state)

    def write_kubeconfig(self, file, user, group=None):
        file.write_text(run("kubeadm", "kubeconfig", "user", "--config", self.kubeadm_config, "--client-name", user,
                            *(["--org", group] if group else [])))
        return file

    def start(self, program, *flags):
        spawn(self.state / f"{program}.log", program, *flags)

    def start_api_server(self):
        (self.state / "etcd").mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", self.state / "etcd")
        self.start("etcd", "--data-dir", self.state / "etcd/data")
        files = {"client-ca-file": "ca.crt", "tls-cert-file": "apiserver.crt", "tls-private-key-file": "apiserver.key",
                 "kubelet-client-certificate": "apiserver-kubelet-client.crt",
                 "kubelet-client-key": "apiserver-kubelet-client.key", "service-account-key-file": "sa.pub",
                 "service-account-signing-key-file": "sa.key", "requestheader-client-ca-file": "front-proxy-ca.crt",
                 "proxy-client-cert-file": "front-proxy-client.crt", "proxy-client-key-file": "front-proxy-client.key"}
        self.start("kube-apiserver", *(f"--{flag}={self.pki / name}" for flag, name in files.items()),
                   "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={ADDRESS}", "--allow-privileged",
                   f"--service-cluster-ip-range={SERVICES}", "--authorization-mode=Node,RBAC",
                   "--enable-admission-plugins=NodeRestriction", "--kubelet-preferred-address-types=InternalIP",
                   "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
                   "--requestheader-allowed-names=front-proxy-client", "--requestheader-username-headers=X-Remote-User",
                   "--requestheader-group-headers=X-Remote-Group", "--requestheader-extra-headers-prefix=X-Remote-Extra-")
        until("the API server is ready", self.is_ready)
        run("kubectl", "create", "clusterrolebinding", "kubelet-api", "--clusterrole=system:kubelet-api-admin",
            "--user=kube-apiserver-kubelet-client")

    def is_ready(self):
        try:
            return self.api.text("/readyz") == "ok"
        except OSError:
            return False

    def start_controllers(self):
        own = {"kube-scheduler": [], "kube-controller-manager": [
            "--use-service-account-credentials", f"--root-ca-file={self.pki}/ca.crt",
            f"--service-account-private-key-file={self.pki}/sa.key"]}
        for program, flags in own.items():
            file = self.write_kubeconfig(self.state / f"{program}.conf", f"system:{program}")
            self.start(program, f"--kubeconfig={file}", "--leader-elect=false", "--secure-port=0", *flags)
        (self.state / "Corefile").write_text(
            f".:53 {{\n bind {ADDRESS}\n kubernetes cluster.local {{\n  kubeconfig {self.state}/kubeconfig "
            f"{run('kubectl', 'config', 'current-context').strip()}\n }}\n}}\n")
        self.start("coredns", "-conf", self.state / "Corefile")
