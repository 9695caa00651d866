# SPDX-License-Identifier: Apache-2.0
"""Fills a new folder with the files of an image: the programs, and what they need from Debian's packages."""

import argparse
import os
import platform
import sys
from pathlib import Path

from debian_files import ImageError, System, copyright_of

LICENSE = Path(__file__).resolve().parents[2] / "LICENSE"
PROGRAMS = ("scoutctl-fleet", "virt-scout-agent", "virt-scout-aggregator", "virt-scout-listener")
LOADED_LIBRARIES = {"libarchive13": r"\.so\.13$", "libc6": r"/gconv/UTF-16\.so$", "libvirt0": r"/libvirt\.so\.0$"}
DATA_FILES = {
    "base-files": "^/etc/(os-release|debian_version)$|/common-licenses/",
    "libc6": "/gconv/gconv-modules$",
    "libc-bin": r"/C\.utf8/LC_CTYPE$",
    "libvirt0": "/cpu_map/",
}
# The agent runs as nobody, the aggregator as nonroot, and the listener as qemu.
USERS = {"root": 0, "qemu": 107, "nonroot": 65532, "nobody": 65534}
# libvirt's driver does not start as root without these.
DRIVER_USERS = {"libvirt-qemu": 64055}
DRIVER_GROUPS = {"kvm": 64056}


class Root:
    """A root file system under construction. Its modes do not depend on the umask."""

    def __init__(self, folder: Path, system: System) -> None:
        folder.mkdir()
        self.system = system
        self.folder = folder
        self.copied: set[Path] = set()

    def place(self, path: str | Path) -> Path:
        """Where an absolute path of the image is. Creates its parent folders."""
        target = self.folder / Path(path).relative_to("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        return target

    def write(self, path: str | Path, data: bytes, mode: int = 0o644) -> None:
        target = self.place(path)
        target.write_bytes(data)
        target.chmod(mode)

    def make_folder(self, path: str, mode: int = 0o755) -> None:
        target = self.place(path)
        target.mkdir()
        target.chmod(mode)

    def link(self, path: str | Path, destination: str | Path) -> None:
        target = self.place(path)
        if not target.is_symlink():
            target.symlink_to(destination)

    def copy(self, path: Path) -> None:
        """Copies a file of the system, with every symbolic link on the way to it."""
        for step in (*reversed(path.parents[:-1]), path):
            if (link := self.system.locate(step)).is_symlink():
                self.link(step, link.readlink())
                self.copy(Path(os.path.normpath(step.parent / link.readlink() / path.relative_to(step))))
                return
        if path not in self.copied:
            self.copied.add(path)
            source = self.system.locate(path)
            self.write(path, source.read_bytes(), 0o755 if source.stat().st_mode & 0o100 else 0o644)

    def copy_with_libraries(self, path: Path) -> None:
        for file in (path, *self.system.libraries_of(self.system.locate(path))):
            self.copy(file)


def add_programs(root: Root, bin_dir: Path) -> None:
    for name in PROGRAMS:
        if not (bin_dir / name).is_file():
            raise ImageError(f"{bin_dir} does not contain the program {name}")
        target = root.place(f"/usr/bin/{name}")
        root.system.strip((bin_dir / name).absolute(), target)
        target.chmod(0o755)
        for library in root.system.libraries_of(target):
            root.copy(library)
    # scoutctl-fleet has every command. A separate scoutctl would only start sooner.
    root.link("/usr/bin/scoutctl", "scoutctl-fleet")
    root.write("/usr/share/doc/virt-scout/copyright", LICENSE.read_bytes())


def add_runtime_files(root: Root) -> None:
    """What the programs open while they run: libvirt's client, libarchive, iconv's UTF-16 module and data files."""
    package_files = root.system.package_files
    for package, pattern in LOADED_LIBRARIES.items():
        for library in package_files(package, pattern):
            root.copy_with_libraries(library)
    for package, pattern in DATA_FILES.items():
        for file in package_files(package, pattern):
            root.copy(file)


def add_embedded_driver(root: Root) -> None:
    package_files = root.system.package_files
    qemu = Path(f"/usr/bin/qemu-system-{platform.machine()}")
    # Without /dev/kvm, libvirt probes QEMU's emulator. On x86 that is a module.
    emulator = Path("/usr/lib").glob(f"*/qemu/accel-tcg-{platform.machine()}.so")
    driver = package_files("libvirt-daemon-driver-qemu", r"/libvirt_driver_qemu\.so$")
    for file in (*driver, qemu, *emulator):
        root.copy_with_libraries(file)


def add_certificates(root: Root) -> None:
    """Debian's public authorities. This system's own bundle may also contain private ones."""
    bundle = "/etc/ssl/certs/ca-certificates.crt"
    files = root.system.package_files("ca-certificates", r"^/usr/share/ca-certificates/.*\.crt$")
    root.write(bundle, b"".join(root.system.locate(file).read_bytes().rstrip() + b"\n" for file in files))
    root.link("/usr/lib/ssl/cert.pem", bundle)


def add_system_files(root: Root, users: dict[str, int], groups: dict[str, int]) -> None:
    passwd = "".join(f"{name}:x:{uid}:{uid}::/nonexistent:/usr/sbin/nologin\n" for name, uid in users.items())
    root.write("/etc/passwd", passwd.replace("/nonexistent", "/root", 1).encode())
    root.write("/etc/group", "".join(f"{name}:x:{gid}:\n" for name, gid in (users | groups).items()).encode())
    root.write("/etc/nsswitch.conf", b"passwd: files\ngroup: files\nhosts: files dns\n")
    root.make_folder("/root", 0o700)
    root.make_folder("/run")
    root.make_folder("/tmp", 0o1777)
    root.link("/var/run", "../run")
    root.link("/bin", "usr/bin")


def add_package_records(root: Root, others: list[str]) -> None:
    """The licence notice and the dpkg entry of each package that the image has a part of."""
    packages = root.system.packages_of(root.copied) | set(others)
    for package in packages:
        root.copy(copyright_of(package))
    root.write("/var/lib/dpkg/status", root.system.status_of(packages).encode())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin_dir", type=Path)
    parser.add_argument("root_dir", type=Path)
    parser.add_argument("variant", choices=("default", "libvirt"))
    parser.add_argument("compiled_in", nargs="*", help="packages whose code the programs contain")
    parser.add_argument("--arm64-sysroot", type=Path, help="take the files from here instead of this machine")
    given = parser.parse_args()
    os.umask(0o022)
    root = Root(given.root_dir.absolute(), System(given.arm64_sysroot))
    add_programs(root, given.bin_dir)
    add_runtime_files(root)
    add_certificates(root)
    if given.variant == "libvirt":
        add_embedded_driver(root)
        add_system_files(root, USERS | DRIVER_USERS, DRIVER_GROUPS)
    else:
        add_system_files(root, USERS, {})
    add_package_records(root, ["ca-certificates", *given.compiled_in])


if __name__ == "__main__":
    try:
        main()
    except (ImageError, OSError) as error:
        sys.exit(f"error: failed to collect the image's files: {error}")
