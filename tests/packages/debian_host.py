# SPDX-License-Identifier: Apache-2.0
"""A fresh Debian 12 that runs systemd in a container, without a network."""

import contextlib
import os
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path

from support import attempt, run, until

ENVIRONMENT = ("PATH=/usr/sbin:/usr/bin", "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C.UTF-8")


def bootstrap(root, downloads):
    """Installs a minimal system with systemd. It downloads the other packages, but does not install them."""
    sources = (Path("/etc/apt/sources.list.d/debian.sources"), Path("/etc/apt/sources.list"))
    apt = "apt-get install --yes --download-only --no-install-recommends"
    hook = f'APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" {apt} {shlex.join(map(str, downloads))}'
    options = ["--variant=apt", "--mode=root", "--include=systemd-sysv", "--dpkgopt=force-unsafe-io"]
    options += ["--skip=cleanup/apt/lists,cleanup/apt/cache", f"--customize-hook={hook}"]
    source = next(path for path in sources if path.exists())
    run("unshare", "--mount", "mmdebstrap", *options, "bookworm", root, source)


@contextlib.contextmanager
def own_cgroups():
    """Makes a cgroup in each hierarchy that systemd-nspawn writes to."""
    top = Path("/sys/fs/cgroup")
    parents = [top] if (top / "cgroup.procs").exists() else [top / "systemd", top / "unified"]
    cgroups = [parent / f"virt-scout-deb-{os.getpid()}" for parent in parents if parent.exists()]

    def removed(cgroup):
        for folder, _, _ in os.walk(cgroup, topdown=False):
            with contextlib.suppress(OSError):  # busy while its processes end
                os.rmdir(folder)
        return not cgroup.exists()

    try:
        for cgroup in cgroups:
            cgroup.mkdir()
        yield cgroups
    finally:
        until("the removal of the cgroups", lambda: all(map(removed, cgroups)))


class Host:
    def __init__(self, root, init):
        self.root = root
        self.enter = ("nsenter", "--all", "--root", "--wd", f"--target={init}", "env", "-i", *ENVIRONMENT)

    def run(self, *words):
        return run(*self.enter, *words, timeout=1200)

    def attempt(self, *words):
        return attempt(*self.enter, *words, timeout=1200)

    def path(self, path):
        return self.root / path.lstrip("/")


def init_of(nspawn, log):
    assert nspawn.poll() is None, f"systemd-nspawn ended:\n{log.read_text()}"
    for child in Path(f"/proc/{nspawn.pid}/task/{nspawn.pid}/children").read_text().split():
        with contextlib.suppress(OSError):
            if Path(f"/proc/{child}/root/run/systemd/private").exists() and Path(f"/proc/{child}/root/debs").exists():
                return child
    return None


@contextlib.contextmanager
def booted(debs, others):
    """Yields the running host. It has the files `debs` in /debs, and can install the packages `others`."""
    with tempfile.TemporaryDirectory(prefix="virt-scout-deb.") as scratch, own_cgroups() as cgroups:
        root, log = Path(scratch) / "root", Path(scratch) / "boot.log"
        bootstrap(root, [*debs, *others])
        (root / "etc/hostname").write_text("scout-host\n")
        (root / "debs").mkdir()
        for deb in debs:
            shutil.copy(deb, root / "debs")
        join = "".join(f"echo $$ >{cgroup}/cgroup.procs && " for cgroup in cgroups)
        words = ["setpriv", "--pdeathsig=TERM", "sh", "-c", join + 'exec "$@"', "sh", "systemd-nspawn", "--boot"]
        words += [f"--directory={root}", "--machine=scout-host", "--private-network", "--register=no", "--keep-unit"]
        words += ["--link-journal=no", "--console=read-only"]
        with log.open("w") as out, subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=out) as nspawn:
            try:
                host = Host(root, until("systemd", lambda: init_of(nspawn, log)))
                host.attempt("systemctl", "is-system-running", "--wait")
                yield host
            finally:
                nspawn.terminate()
