# SPDX-License-Identifier: Apache-2.0
"""What is slow to make and is shared by all clusters of a user: Kubernetes, a base image and a node's disk."""

import contextlib
import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "virt-scout/nodes"
PROGRAMS = CACHE / "programs/bin"
CONDA_PACKAGES = ("kubernetes-server=1.34", "kubernetes-node=1.34", "kubernetes-client=1.34", "etcd", "coredns")
NODE_PACKAGES = "containerd,runc,containernetworking-plugins,nftables,iptables,conntrack,iproute2,procps,tini"
FREE_BYTES_NEEDED = 10 << 30


def run(*words, **options):
    """Returns the standard output. A failure raises an error with the end of all output."""
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False, **options)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words))} failed:\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def say(text):
    print(f"    {text}", file=sys.stderr, flush=True)


def digest(*texts):
    return hashlib.sha256("\0".join(texts).encode()).hexdigest()[:12]


@contextlib.contextmanager
def locked(name):
    CACHE.mkdir(parents=True, exist_ok=True)
    with (CACHE / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def cached(name, make):
    """The file or folder of that name. `make` writes it to another path first, so a broken run leaves nothing."""
    path = CACHE / name
    with locked(name):
        if not path.exists():
            say(f"making {path}; this takes minutes, once")
            with tempfile.TemporaryDirectory(dir=CACHE) as scratch:
                make(Path(scratch) / name)
                (Path(scratch) / name).rename(path)
    return path


def kubernetes():
    script = 'for each in common packages conda; do . "$0/tools/lib/$each.sh"; done; need_conda nodes/programs "$@" >&2'
    if subprocess.run(["bash", "-ec", script, ROOT, *CONDA_PACKAGES], check=False).returncode != 0:
        sys.exit(1)


def root_file_system(name, packages=""):
    """A minimal Debian 12 as a tar file, from this machine's own package sources."""
    sources = [path for path in (Path("/etc/apt/sources.list.d/debian.sources"), Path("/etc/apt/sources.list"))
               if path.exists()][:1]
    include = [f"--include={packages}"] if packages else []
    return cached(f"{name}-{digest(packages)}.tar", lambda path: run(
        "mmdebstrap", "--variant=minbase", "--mode=root", "--dpkgopt=force-unsafe-io", *include, "bookworm", path, *sources))


def build_base_image(folder):
    store = folder.parent
    buildah = ("buildah", "--root", store / "store", "--runroot", store / "run", "--storage-driver", "vfs")
    container = run(*buildah, "from", "scratch").strip()
    run(*buildah, "add", container, root_file_system("debian"), "/")
    run(*buildah, "config", "--env", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", container)
    run(*buildah, "commit", "--rm", "--disable-compression", container, f"oci:{folder}:base-debian")


def base_image():
    """Debian 12 as an OCI layout. Launcher pods need its shell for their preStop hooks."""
    return cached("debian-image", build_base_image)


def node_disk():
    """A sparse ext4 file with a node's programs, whose containerd has the base image unpacked."""
    image, script = base_image(), HERE / "make_disk.sh"
    return cached(f"disk-{digest(image.name, NODE_PACKAGES, script.read_text())}", lambda path: run(
        "unshare", "--mount", "--pid", "--net", "--kill-child", "bash", script, path,
        root_file_system("node", NODE_PACKAGES), image))


def prepare():
    CACHE.mkdir(parents=True, exist_ok=True)
    if shutil.disk_usage(CACHE).free < FREE_BYTES_NEEDED:
        sys.exit(f"the disk under {CACHE} needs {FREE_BYTES_NEEDED >> 30} GiB of free space")
    kubernetes()
    node_disk()
