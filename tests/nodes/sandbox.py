# SPDX-License-Identifier: Apache-2.0
"""The mount, network and pid namespaces in which a cluster lives, and the cgroups of its nodes.

When the first process of the namespaces ends, the kernel ends all others and frees mounts and loop devices.
Only cgroups and files are left for the process outside to remove.
"""

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import cache

STATE = "SCOUT_NODES_INSIDE"  # the state folder; set only inside the namespaces
CGROUP = "SCOUT_NODES_CGROUP"
CGROUP_PREFIX = "virt-scout-nodes-"
MEMORY_BYTES_NEEDED = 6 << 30


def own_cgroups():
    """This process's folder in each cgroup v1 hierarchy, by the hierarchy's controllers."""
    found = {}
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers:
            found[controllers] = Path("/sys/fs/cgroup", controllers.removeprefix("name="), path.lstrip("/"))
    return found


def check_machine():
    if os.geteuid() != 0:
        sys.exit("real nodes need namespaces and cgroups: run this as root")
    if "memory" not in own_cgroups():
        sys.exit("real nodes need the memory controller of cgroup v1; this machine has none")
    memory = dict(line.split(":") for line in Path("/proc/meminfo").read_text().splitlines())
    if int(memory["MemAvailable"].split()[0]) << 10 < MEMORY_BYTES_NEEDED:
        sys.exit(f"real nodes need {MEMORY_BYTES_NEEDED >> 30} GiB of available memory")


def remove_cgroups():
    """Removes those of this process, and those that a killed one has left."""
    for parent in own_cgroups().values():
        for top in parent.glob(f"{CGROUP_PREFIX}*"):
            owner = top.name.removeprefix(CGROUP_PREFIX).split("-")[0]
            if owner != str(os.getpid()) and Path("/proc", owner).exists():
                continue
            limit = time.monotonic() + 30
            while top.exists() and time.monotonic() < limit:
                for folder, _, _ in os.walk(top, topdown=False):
                    with contextlib.suppress(OSError):  # busy while its processes end
                        os.rmdir(folder)
                time.sleep(0.05)


def write_script(file, text):
    file.write_text(f"#!/bin/sh\n{text}\n")
    file.chmod(0o755)


def supervise(state):
    """Runs this program again inside new namespaces, and returns its exit code."""
    inside = {STATE: str(state), "KUBECONFIG": str(state / "kubeconfig"), "KUBECACHEDIR": str(state / "kubectl"),
              "PATH": f"{cache.PROGRAMS}:{os.environ['PATH']}"}
    child = subprocess.Popen(
        ["setpriv", "--pdeathsig=KILL", "unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc",
         sys.executable, "-B", *sys.argv], env={**os.environ, **inside, CGROUP: f"{CGROUP_PREFIX}{os.getpid()}"})
    spaces, settings = f"/proc/{child.pid}/ns", shlex.join(f"{key}={value}" for key, value in inside.items())
    write_script(state / "run", f"exec nsenter --mount={spaces}/mnt --net={spaces}/net --pid={spaces}/pid_for_children "
                                f'env -C "$PWD" {settings} "$@"')
    (state / "pid").write_text(f"{os.getpid()}\n")
    for each in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(each, lambda *_: child.kill())
    code = child.wait()
    return 130 if code < 0 else code


def enter(state=None):
    """Returns the state folder, in a process inside the namespaces. The calling process never returns.

    A given folder keeps its logs. A temporary one is kept only after a failure.
    """
    if STATE in os.environ:
        return Path(os.environ[STATE])
    check_machine()
    cache.prepare()
    folder = Path(state or tempfile.mkdtemp(prefix="virt-scout-nodes.")).resolve()
    folder.mkdir(parents=True, exist_ok=True)
    if any(folder.iterdir()):
        sys.exit(f"expected an empty state folder, found files in {folder}")
    try:
        code = supervise(folder)
    finally:
        remove_cgroups()
        for file in (*folder.glob("*/disk"), *folder.glob("*.tar"), folder / "run", folder / "pid"):
            file.unlink(missing_ok=True)
    if state or code not in (0, 130):
        cache.say(f"the logs are in {folder}")
    else:
        shutil.rmtree(folder)
    sys.exit(code)


def spawn(log, *words, **options):
    with log.open("ab") as out:
        return subprocess.Popen([str(word) for word in words], stdout=out, stderr=out,
                                **{"stdin": subprocess.DEVNULL, **options})


def until(what, done, seconds=180.0):
    """Returns the first true answer. The limit only guards against hangs."""
    limit = time.monotonic() + seconds
    while not (answer := done()):
        if time.monotonic() > limit:
            raise AssertionError(f"it did not come about: {what}")
        time.sleep(0.2)
    return answer
