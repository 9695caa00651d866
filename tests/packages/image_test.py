#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds the images and runs their programs in the unpacked roots, under QEMU for arm64. Needs root and buildah.

usage: image_test.py --bin DIR [--bin-arm64 DIR] [unittest's arguments]      DIR has the programs of a release build
"""

import argparse
import filecmp
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import urllib.error
import urllib.request
import zipfile
from pathlib import Path

from support import emulate, machine_of, need_packages, write

ROOT = Path(__file__).resolve().parents[2]
VERSION = re.search(r"image: virt-scout:(\S+)", (ROOT / "daemonset/base/agent.yaml").read_text())[1]
TAGS = {"default": VERSION, "libvirt": f"{VERSION}-libvirt", "arm64": f"{VERSION}-arm64"}
FULL_NAME = f"docker.io/library/virt-scout:{VERSION}"
PROGRAMS = ("scoutctl", "scoutctl-fleet", "virt-scout-agent", "virt-scout-aggregator", "virt-scout-listener")
SIZE_LIMIT = 112_000_000  # libvirt's client and its libraries take 22 MB
# As in a pod: a read-only root, with writable folders for state and scratch files.
ENTER = """set -e
root=$1 work=$2 && shift 2
mount --bind -o ro "$root" "$root"
mount -t proc proc "$root/proc"
mount --bind -o ro /sys "$root/sys"
mount -t tmpfs tmpfs "$root/dev"
cp -a /dev/null /dev/urandom "$root/dev"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/run"
mount --bind "$work" "$root/data"
exec env -i PATH=/usr/bin XDG_RUNTIME_DIR=/tmp XDG_CACHE_HOME=/tmp XDG_CONFIG_HOME=/tmp "$(command -v chroot)" "$@"
"""


def run(*words, **options):
    options = {"capture_output": True, "text": True, "timeout": 1800} | options
    return subprocess.run([str(word) for word in words], check=False, **options)


def output(*words, **options):
    done = run(*words, **options)
    assert done.returncode == 0, f"{words} failed:\n{done.stdout}{done.stderr}"
    return done.stdout


def until(what, check):
    deadline = time.monotonic() + 180
    while not (result := check()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)
    return result


class Image:
    """An archive, and its root unpacked with mount points for the tests."""

    def __init__(self, folder, variant):
        self.tag = TAGS[variant]
        self.archive = folder / f"out/virt-scout-{self.tag}.oci.tar"
        self.root = folder / variant
        with tarfile.open(self.archive) as archive:
            self.index = json.load(archive.extractfile("index.json"))
            (layer_path,) = json.load(archive.extractfile("manifest.json"))[0]["Layers"]
            layer = archive.extractfile(layer_path).read()
        self.root.mkdir()
        output("tar", "-xz", "-C", self.root, input=layer, text=False)
        self.files = [path for path in self.root.rglob("*") if not path.is_dir()]
        self.size = int(output("du", "--summarize", "--block-size=1", self.root).split()[0])
        self.programs = sorted(os.listdir(self.root / "usr/bin"))
        self.machines = {machine_of(path) for path in self.files if not path.is_symlink()} - {None}
        self.loader = next(path for path in self.files
                           if re.match(r"ld(-linux.*|64)\.so", path.name) and not path.is_symlink())
        for name in ("proc", "sys", "dev", "data"):
            (self.root / name).mkdir()

    def path_of(self, file):
        return f"/{file.relative_to(self.root)}"

    def command(self, work, *words, user="65532:65532"):
        return ["unshare", "--mount", "--pid", "--kill-child", "sh", "-c", ENTER, "sh", self.root, work,
                f"--userspec={user}", self.root, *words]


class ImageChecks:
    """The tests for every architecture. A subclass sets `default` and `images`."""

    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.work.chmod(0o777)

    def inside(self, image, *words):
        return output(*image.command(self.work, *words))

    def load(self, source, *options):
        """Loads an archive into a new store. Returns the configuration of the image with the manifests' name."""
        store = Path(tempfile.mkdtemp(dir=self.work))
        buildah = ("buildah", "--root", store, "--runroot", store / "run", "--storage-driver", "vfs")
        output(*buildah, "pull", *options, source)
        return json.loads(output(*buildah, "inspect", "--type=image", FULL_NAME))["OCIv1"]

    def start(self, image, program, *flags, **options):
        """Starts a daemon. Returns a function that waits for a pattern in its log."""
        log = self.work / f"{program}.log"
        with log.open("w") as file:
            process = subprocess.Popen(image.command(self.work, program, *flags, **options), stdout=file, stderr=file)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

        def logged(pattern):
            def find():
                self.assertIsNone(process.poll(), log.read_text())
                return re.search(pattern, log.read_text())
            try:
                return until(pattern, find)
            except AssertionError as error:
                raise AssertionError(f"{error}\n{log.read_text()}") from None
        return logged

    def start_agent(self, image, *flags, user="65534:65534"):
        (self.work / "labeller").mkdir(exist_ok=True)
        return self.start(image, "virt-scout-agent", "--node-name=n1", "--listen-http=127.0.0.1:0",
                          "--state-dir=/data/state", "--labeller-dir=/data/labeller", *flags, user=user)

    def write_labeller_files(self):
        shutil.copytree(ROOT / "tests/data/mixed/labeller", self.work / "labeller", dirs_exist_ok=True)

    def test_the_default_image_is_small_and_has_no_hypervisor_or_shell(self):
        self.assertLessEqual(self.default.size, SIZE_LIMIT)
        hypervisor = r"qemu(?!(32|64)\.xml$)|libvirt_driver"  # qemu32 and qemu64 are CPU models
        self.assertEqual([path for path in self.default.files if re.search(hypervisor, path.name)], [])
        self.assertIn("libvirt.so.0", [path.name for path in self.default.files])
        self.assertEqual(self.default.programs, sorted(PROGRAMS))

    def test_both_archive_formats_give_the_name_that_the_manifests_use(self):
        self.assertEqual(self.default.index["manifests"][0]["annotations"]["io.containerd.image.name"], FULL_NAME)
        for transport in ("oci-archive", "docker-archive"):
            config = self.load(f"{transport}:{self.default.archive}")
            self.assertEqual({config["architecture"]}, self.default.machines)

    def test_runs_scoutctl_as_the_manual_shows_for_docker(self):
        config = self.load(f"oci-archive:{self.default.archive}")["config"]
        self.assertEqual({key: config[key] for key in config.keys() - {"Labels"}},
                         {"Env": ["PATH=/usr/bin"], "Cmd": ["scoutctl", "--help"]})
        shutil.copytree(ROOT / "samples/upgrade", self.work / "dump")
        done = run(*self.default.command(self.work, "scoutctl", "check", "--from", "/data/dump", "-o", "json", user="0:0"))
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertTrue(json.loads(done.stdout)["findings"])

    def test_every_program_and_library_loads(self):
        for image in self.images:
            for name in PROGRAMS:
                self.assertIn(VERSION, self.inside(image, name, "--version"))
            for path in image.files:
                if re.match(r"libarchive\.so|libvirt.*\.so|UTF-16\.so", path.name):
                    self.inside(image, image.path_of(image.loader), "--list", image.path_of(path))

    def test_scoutctl_reads_archives_and_utf16(self):
        nodes = ROOT / "samples/cluster/nodes.yaml"
        shutil.copy(nodes, self.work)
        (self.work / "utf16.yaml").write_text(nodes.read_text(), encoding="utf-16")
        for name, mode in (("dump.tar.xz", "w:xz"), ("dump.tgz", "w:gz")):
            with tarfile.open(self.work / name, mode) as archive:
                archive.add(nodes, "nœuds.yaml")
        with zipfile.ZipFile(self.work / "dump.zip", "w", zipfile.ZIP_DEFLATED) as archive:
            archive.write(nodes, "nœuds.yaml")
        plain, *others = (self.inside(self.default, "scoutctl", "nodes", "-o", "name", "--from", f"/data/{name}")
                          for name in ("nodes.yaml", "utf16.yaml", "dump.tar.xz", "dump.tgz", "dump.zip"))
        self.assertTrue(plain)
        self.assertEqual(others, [plain] * 4)

    def test_scanners_find_each_librarys_package_and_licence(self):
        for image in self.images:
            listed = output("dpkg-query", f"--admindir={image.root}/var/lib/dpkg", "--show", "--showformat=${Package} ")
            self.assertLessEqual({"libc6", "libssl3", "libarchive13", "ca-certificates"}, set(listed.split()))
            self.assertEqual("qemu-system" in listed, image is not self.default)
            for package in (*listed.split(), "virt-scout"):
                self.assertTrue((image.root / "usr/share/doc" / package / "copyright").read_bytes(), package)
            self.assertIn("ID=debian", (image.root / "etc/os-release").read_text())

    def test_the_aggregator_has_a_cpu_map(self):
        logged = self.start(self.default, "virt-scout-aggregator", "--state-dir=/data/state", "--standalone",
                            "--listen-grpc=unix:/data/agents.sock", "--listen-http=127.0.0.1:0",
                            "--query-socket=/data/query.sock")
        logged(r"cpu_map read folder=\S+ models=[1-9]")

    def test_labeller_files_make_libvirt_unnecessary(self):
        self.write_labeller_files()
        logged = self.start_agent(self.default)
        address = logged(r"serving health and metrics address=(\S+)")[1]
        logged("capabilities detected source=labeller")
        client = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def is_ready():
            try:
                return client.open(f"http://{address}/readyz", timeout=60).read()
            except urllib.error.HTTPError:
                return None
        self.assertNotIn(b"failed", until("readiness", is_ready))
        self.assertIn(b"virt_scout_agent_probe_failures_total 0", client.open(f"http://{address}/metrics").read())
        self.assertNotRegex(logged("").string, "failed|level=error")

    def test_a_kernel_change_is_reported_without_libvirt(self):
        self.write_labeller_files()
        logged = self.start_agent(self.default, "--host-root=/data", "--probe-interval=10s")
        release = self.work / "proc/sys/kernel/osrelease"
        release.parent.mkdir(parents=True)
        release.write_text("6.1.0\n")
        record = self.work / "state/fingerprint.json"
        until("the first record", lambda: record.exists() and "6.1.0" in record.read_text())
        release.write_text("6.2.0\n")
        logged("kernel changed 6.1.0 -> 6.2.0")

    def test_the_agent_names_missing_labeller_files_and_waits_for_them(self):
        logged = self.start_agent(self.default)
        log = logged("node-labeller files are missing from /data/labeller").string
        self.assertNotIn("capabilities detected", log)
        self.write_labeller_files()
        logged("capabilities detected source=labeller")


class ImageTest(ImageChecks, unittest.TestCase):
    bin_dir = None

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        output(ROOT / "packaging/images/build", cls.bin_dir, cls.folder / "out", VERSION)
        cls.default, cls.libvirt = cls.images = [Image(cls.folder, variant) for variant in ("default", "libvirt")]

    def test_another_folder_umask_and_time_zone_give_the_same_bytes(self):
        tree = self.work / "other tree"
        for name in ("packaging/images", "tools/lib"):
            shutil.copytree(ROOT / name, tree / name)
        shutil.copy(ROOT / "LICENSE", tree)
        (tree / "bin").mkdir()
        for name in PROGRAMS:
            shutil.copy(self.bin_dir / name, tree / "bin")
        tree.chmod(0o2755)
        output("packaging/images/build", "bin", "out", VERSION, cwd=tree, umask=0o077,
               env=os.environ | {"TMPDIR": str(tree), "TZ": "Asia/Tokyo"})
        for image in self.images:
            self.assertTrue(filecmp.cmp(image.archive, tree / "out" / image.archive.name, shallow=False), image.tag)

    def test_the_variant_probes_qemu(self):
        self.start_agent(self.libvirt)(r"capabilities detected source=embedded .* digest=[0-9a-f]{64}")

    def test_the_variant_probes_qemu_as_root(self):
        self.work.chmod(0o755)
        self.start_agent(self.libvirt, user="0:0")("capabilities detected source=embedded")

    def test_bad_input_gives_an_error_and_no_archive(self):
        for words, message in (((self.work, VERSION), "does not contain the program scoutctl"),
                               ((self.bin_dir, "1/2"), "VERSION must be a valid image tag"),
                               ((self.bin_dir, VERSION, "big"), "must be default or libvirt")):
            done = run(ROOT / "packaging/images/build", words[0], self.work / "out", *words[1:])
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
            self.assertFalse((self.work / "out").exists())


class Arm64ImageTest(ImageChecks, unittest.TestCase):
    bin_dir = None

    @classmethod
    def setUpClass(cls):
        if not cls.bin_dir:
            raise unittest.SkipTest("needs --bin-arm64")
        need_packages("gcc")
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        output(ROOT / "packaging/images/build", cls.bin_dir, cls.folder / "out", VERSION, "arm64")
        cls.default = Image(cls.folder, "arm64")
        cls.images = [cls.default]
        root = cls.default.root
        # A test runs the loader as a program, and the programs need the original.
        cls.default.loader = Path(shutil.copy(cls.default.loader, root / "usr/bin/ld.so"))
        emulate(root, [path for path in (root / "usr/bin").iterdir() if not path.is_symlink()])
        output("clang-19", "--target=aarch64-linux-gnu", f"--sysroot={ROOT}/build/sysroot-arm64", "-fuse-ld=lld",
               "-shared", "-fPIC", ROOT / "tests/packages/emulate_self.c", "-o", root / "emulate_self.so")
        write(root / "etc/ld.so.preload", "/emulate_self.so\n")

    def test_the_index_gives_each_architecture_its_image(self):
        output(ROOT / "packaging/images/build", ImageTest.bin_dir, self.work, VERSION, "default")
        archives = {"amd64": self.work / f"virt-scout-{VERSION}.oci.tar", "arm64": self.default.archive}
        index = self.work / "index.tar"
        output(sys.executable, "-B", ROOT / "packaging/images/oci_index.py", index, *archives.values())
        for architecture, archive in archives.items():
            config = self.load(f"oci-archive:{index}", f"--arch={architecture}")
            self.assertEqual(config["architecture"], architecture)
            self.assertEqual(config, self.load(f"oci-archive:{archive}"))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--bin", type=Path, required=True)
    parser.add_argument("--bin-arm64", type=Path)
    given, rest = parser.parse_known_args()
    ImageTest.bin_dir = given.bin.absolute()
    Arm64ImageTest.bin_dir = given.bin_arm64 and given.bin_arm64.absolute()
    unittest.main(argv=[sys.argv[0], *rest], verbosity=2)
