# SPDX-License-Identifier: Apache-2.0
"""One real node: containerd, kubelet and kube-proxy on a disk, in cgroups and in namespaces of its own."""

import json
import os
import shutil
import uuid
from pathlib import Path

import cache
import images
import sandbox
from cache import run
from control_plane import ADDRESS, BRIDGE, NETWORK, PODS, SERVICES

MIB = 1 << 20
MEMORY_LIMIT, TASK_LIMIT = 4096 * MIB, 4000
# The kubelet takes the machine's memory for the node's, and the node's cgroup for all that uses it.
CAPACITY = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
SOFT_MEMORY, HARD_MEMORY = 2560 * MIB, 3200 * MIB  # used by the node
SOFT_DISK, HARD_DISK = 2048 * MIB, 256 * MIB  # left on its disk

KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": False}, "webhook": {"enabled": True},
                       "x509": {"clientCAFile": "/etc/kubernetes/pki/ca.crt"}},
    "authorization": {"mode": "Webhook"}, "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local", "resolvConf": "",
    "cgroupDriver": "cgroupfs", "failCgroupV1": False, "failSwapOn": False, "oomScoreAdj": 0,
    # Nothing can pull an image again.
    "imageMinimumGCAge": "24h", "imageGCHighThresholdPercent": 100,
    "evictionSoft": {"memory.available": str(CAPACITY - SOFT_MEMORY), "nodefs.available": str(SOFT_DISK),
                     "allocatableMemory.available": str(CAPACITY - SOFT_MEMORY)},
    "evictionSoftGracePeriod": {"memory.available": "1s", "allocatableMemory.available": "1s", "nodefs.available": "1s"},
    "evictionHard": {"memory.available": str(CAPACITY - HARD_MEMORY), "nodefs.available": str(HARD_DISK)},
    "evictionMaxPodGracePeriod": 200, "evictionPressureTransitionPeriod": "1s", "volumeStatsAggPeriod": "5s"}

CONTAINERD = f"""version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{images.PAUSE}"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni.bin_dir = "/usr/lib/cni"
"""

# The kubelet runs in a loop, so that a kill restarts it with a changed configuration.
SERVICES_SCRIPT = """containerd >/logs/containerd.log 2>&1 &
until [ -e /run/go ]; do sleep 0.1; done
kube-proxy --kubeconfig=/etc/kubernetes/proxy.conf --proxy-mode=nftables --cluster-cidr={pods} --oom-score-adj=0 \\
    --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 --conntrack-tcp-timeout-close-wait=0 \\
    >/logs/kube-proxy.log 2>&1 &
while sleep 0.5; do
    kubelet --config=/var/lib/kubelet/config.yaml --kubeconfig=/etc/kubernetes/kubelet.conf --node-ip={address} -v=3 \\
        >>/logs/kubelet.log 2>&1
done
"""


class Node:
    def __init__(self, plane, number):
        self.name, self.address, self.pods = f"n{number}", f"{NETWORK}.1{number}", f"10.244.{number}.0/24"
        self.folder = plane.state / self.name
        self.root = self.folder / "root"
        self.cgroups = {controllers: parent / f"{os.environ[sandbox.CGROUP]}-{self.name}"
                        for controllers, parent in sandbox.own_cgroups().items()}
        self.mount_disk()
        self.configure(plane)
        self.make_cgroups()
        self.boot()

    def mount_disk(self):
        self.root.mkdir(parents=True)
        run("cp", "--sparse=always", cache.node_disk(), self.folder / "disk")
        run("mount", "-o", "loop,noinit_itable", self.folder / "disk", self.root)
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", self.root / "run")
        (self.folder / "logs").mkdir()
        run("mount", "--bind", "--mkdir", self.folder / "logs", self.root / "logs")
        run("mount", "--bind", "--mkdir", "-o", "ro", cache.PROGRAMS, self.root / "opt/kubernetes")
        for folder in ("run/kubevirt/plugins", "var/lib/kubelet/pods"):
            (self.root / folder).mkdir(parents=True)

    def configure(self, plane):
        network = {"cniVersion": "0.4.0", "name": "pods", "plugins": [{
            "type": "bridge", "bridge": "cni0", "isDefaultGateway": True, "hairpinMode": True,
            "ipam": {"type": "host-local", "subnet": self.pods, "dataDir": "/run/cni-addresses"}}]}
        files = {"etc/machine-id": uuid.uuid4().hex + "\n", "etc/hosts": "127.0.0.1 localhost\n", "etc/resolv.conf": "",
                 "etc/containerd/config.toml": CONTAINERD, "etc/cni/net.d/10-pods.conflist": json.dumps(network),
                 "etc/kubernetes/pki/ca.crt": (plane.pki / "ca.crt").read_text(),
                 "etc/services.sh": SERVICES_SCRIPT.format(pods=PODS, address=self.address),
                 "var/lib/kubelet/config.yaml": json.dumps(KUBELET, indent=1)}
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
        plane.write_kubeconfig(self.root / "etc/kubernetes/kubelet.conf", f"system:node:{self.name}", "system:nodes")
        plane.write_kubeconfig(self.root / "etc/kubernetes/proxy.conf", "system:kube-proxy")

    def make_cgroups(self):
        for folder in self.cgroups.values():
            folder.mkdir()
        for name in ("cpuset.cpus", "cpuset.mems"):
            (self.cgroups["cpuset"] / name).write_text((self.cgroups["cpuset"].parent / name).read_text())
        (self.cgroups["memory"] / "memory.limit_in_bytes").write_text(str(MEMORY_LIMIT))
        (self.cgroups["pids"] / "pids.max").write_text(str(TASK_LIMIT))
        joins = "".join(f"echo $$ >'{folder}/cgroup.procs'\n" for folder in self.cgroups.values())
        sandbox.write_script(self.folder / "in-cgroups", f'set -e\n{joins}exec "$@"')

    def boot(self):
        parent = sandbox.spawn(self.folder / "logs/boot.log", self.folder / "in-cgroups", "unshare", "--cgroup", "--mount",
                               "--net", "--pid", "--uts", "--ipc", "--kill-child", "bash", cache.HERE / "boot_node.sh",
                               self.root, self.name)
        sandbox.until(f"containerd listens on {self.name}",
                      lambda: parent.poll() is not None or (self.root / "run/containerd/containerd.sock").exists())
        if parent.poll() is not None:
            raise RuntimeError(f"{self.name} did not boot: {(self.folder / 'logs/boot.log').read_text()}")
        first = next(each for each in run("pgrep", "--parent", parent.pid).split())
        sandbox.write_script(self.folder / "enter", f"exec '{self.folder}/in-cgroups' nsenter --all --target {first} "
                                                    'env -i PATH=/opt/kubernetes:/usr/sbin:/usr/bin "$@"')
        sandbox.write_script(self.folder / "run", f"exec '{self.folder.parent}/run' '{self.folder}/enter' \"$@\"")
        run("ip", "link", "add", self.name, "up", "master", BRIDGE, "type", "veth", "peer", "name", "eth0", "netns", first)
        self.run("ip", "-batch", "-", input=f"link set lo up\nlink set eth0 up\naddress add {self.address}/24 dev eth0\n"
                                            f"route add default via {ADDRESS}\n")
        run("ip", "route", "add", self.pods, "via", self.address)

    def join(self, nodes):
        """Starts the kubelet. The control plane reaches Services through the first node."""
        for other in nodes:
            if other is not self:
                self.run("ip", "route", "add", other.pods, "via", other.address)
        if self is nodes[0]:
            run("ip", "route", "add", SERVICES, "via", self.address)
        (self.root / "run/go").touch()

    def run(self, *words, **options):
        return run(self.folder / "enter", *words, **options)

    def import_image(self, archive, *flags):
        with Path(archive).open("rb") as data:
            self.run("ctr", "-n", "k8s.io", "images", "import", *flags, "-", stdin=data)

    def used_memory(self):
        """The working set, as the kubelet counts it."""
        folder = self.cgroups["memory"]
        stat = dict(line.split() for line in (folder / "memory.stat").read_text().splitlines())
        return int((folder / "memory.usage_in_bytes").read_text()) - int(stat["total_inactive_file"])

    def fill_memory(self, used):
        """Grows a file in the node's tmpfs, which belongs to no pod, until the node uses so many bytes."""
        file = self.root / "run/filler"
        while (missing := used - self.used_memory()) > MIB:
            self.run("fallocate", "--length", (file.stat().st_size if file.exists() else 0) + missing, "/run/filler")

    def fill_disk(self, left):
        """Allocates blocks without writing them, so the machine's disk does not fill."""
        run("fallocate", "--length", shutil.disk_usage(self.root).free - left, self.root / "filler")

    def relieve(self):
        for file in ("run/filler", "filler"):
            (self.root / file).unlink(missing_ok=True)
