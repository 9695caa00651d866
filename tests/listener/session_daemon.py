# SPDX-License-Identifier: Apache-2.0
"""A real libvirtd as a launcher runs it: unprivileged, in session mode, and with one guest."""

import contextlib
import os
import shutil
import signal
import subprocess
import tempfile
import uuid
from pathlib import Path

from played_agent import TIMEOUT, wait_until

LIBVIRTD = "/usr/sbin/libvirtd"
INSTALLED = all(map(shutil.which, (LIBVIRTD, "virsh", "qemu-system-x86_64")))
NOBODY = 65534


class SessionDaemon:
    def __init__(self):
        self.folder = Path(tempfile.mkdtemp())
        self.socket = self.folder / "run/libvirt/libvirt-sock"
        self.uri = f"qemu+unix:///session?socket={self.socket}"
        settings = self.folder / "libvirt"
        settings.mkdir()
        (settings / "qemu.conf").write_text('stdio_handler = "file"\nsecurity_driver = "none"\nmax_core = 0\n')
        (settings / "libvirtd.conf").write_text(f'auth_unix_rw = "none"\nhost_uuid = "{uuid.uuid4()}"\n')
        self.identity = {}
        if os.geteuid() == 0:
            self.identity = {"user": NOBODY, "group": NOBODY, "extra_groups": []}
            for each in (self.folder, settings):
                os.chown(each, NOBODY, NOBODY)
        environment = {
            "PATH": "/usr/bin",
            "HOME": self.folder,
            "XDG_CONFIG_HOME": self.folder,
            "XDG_RUNTIME_DIR": self.folder / "run",
            **{f"DBUS_{bus}_BUS_ADDRESS": f"unix:path={self.folder}/no-bus" for bus in ("SYSTEM", "SESSION")},
        }
        log = self.folder / "log"
        with log.open("w") as output:
            self.process = subprocess.Popen(
                [LIBVIRTD], env=environment, cwd=self.folder, stderr=output, **self.identity
            )
        wait_until(self.socket.exists, log.read_text)

    def close(self):
        self.kill_qemu()
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)

    def kill_qemu(self, how=signal.SIGKILL):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            os.kill(self.qemu(), how)

    def qemu(self):
        return int((self.socket.parent / "qemu/run/vm.pid").read_text())

    def limit_file_size(self, size):
        subprocess.run(["prlimit", f"--pid={self.qemu()}", f"--fsize={size}"], check=True, **self.identity)

    def command(self, *arguments):
        return ["virsh", "--quiet", "--connect", self.uri, *arguments]

    def virsh(self, *arguments):
        return subprocess.check_output(self.command(*arguments), text=True, timeout=2 * TIMEOUT)

    def describe(self, devices=""):
        path = self.folder / "vm.xml"
        path.write_text(f"""<domain type='qemu'><name>vm</name><uuid>{uuid.UUID(int=1)}</uuid>
            <memory unit='MiB'>32</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>
            <features><acpi/></features><devices><controller type='usb' model='none'/><memballoon model='none'/>
            {devices}</devices></domain>""")
        return path

    def disk(self, content):
        path = self.folder / "disk"
        path.write_bytes(content)
        path.chmod(0o666)
        return f"""<disk type='file'><driver type='raw'/><source file='{path}'/><target dev='vda'/>
            <alias name='ua-root'/></disk>"""
