#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each scoutctl archive works in a root that has no usable library, not even a C library. QEMU runs the one for arm64.

usage: archive_test.py PACKAGES_DIR [unittest options]      as root
"""

import hashlib
import json
import os
import shutil
import socketserver
import ssl
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
import zipfile
from pathlib import Path

import yaml
from support import ROOT, VERSION, attempt, emulate, machine_of, need_packages, packages_folder, run, until, write

sys.path.append(str(ROOT / "tests/answers"))
from api_server import ApiServer

STEM = f"scoutctl-{VERSION}-linux"
FOLDER = "/opt/my tools:1"  # the loader splits lists of paths at spaces and colons
CA_BUNDLES = (
    "etc/ssl/certs/ca-certificates.crt",
    "etc/pki/tls/certs/ca-bundle.crt",
    "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "etc/ssl/ca-bundle.pem",
    "etc/ssl/cert.pem",
)
NODES = ROOT / "samples/cluster/nodes.yaml"
INSIDE = "SCOUT_ARCHIVE_TEST_INSIDE"


class NameServer(socketserver.BaseRequestHandler):
    """Resolves every name to 127.0.0.1."""

    def handle(self):
        query, connection = self.request
        question = query[12 : query.index(0, 12) + 5]
        address = b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4\x7f\0\0\1" if question.endswith(b"\0\1\0\1") else b""
        header = query[:2] + b"\x81\x80\0\1\0" + bytes([bool(address)]) + bytes(4)
        connection.sendto(header + question + address, self.client_address)


class ArchiveTest(unittest.TestCase):
    packages = Path()
    architecture = "amd64"

    @classmethod
    def setUpClass(cls):
        cls.scratch = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="virt-scout-archive.")))
        cls.root = cls.scratch / "root"
        cls.stem = f"{STEM}-{cls.architecture}"
        cls.archive = cls.packages / f"{cls.stem}.tar.gz"
        cls.top = cls.root / FOLDER.lstrip("/") / cls.stem
        cls.top.parent.mkdir(parents=True)
        run("tar", "-xzf", cls.archive, cwd=cls.top.parent)
        cls.machines = {machine_of(path) for path in cls.top.rglob("*") if path.is_file()}
        cls.make_root()
        run("ip", "link", "set", "lo", "up")
        cls.serve(socketserver.UDPServer(("127.0.0.1", 53), NameServer))
        cls.certificate, cls.key = cls.root / "data/tls.pem", cls.root / "data/tls.key"
        names = "subjectAltName=DNS:hosts.test,DNS:dns.test"
        options = ("-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/CN=test", "-addext", names)
        run("openssl", "req", *options, "-out", cls.certificate, "-keyout", cls.key)

    @classmethod
    def make_root(cls):
        write(cls.root / "bin/sh", Path("/bin/busybox").read_bytes(), 0o755)
        for name in ("scoutctl", "kubectl-scout"):
            (cls.root / "bin" / name).symlink_to(f"{FOLDER}/{cls.stem}/bin/{name}")
        # Loading any of these would fail, as loading another distribution's libraries can.
        for folder in ("lib", "lib64", "usr/lib/x86_64-linux-gnu", "usr/lib/aarch64-linux-gnu"):
            for library in (cls.top / "lib").glob("*.so*"):
                write(cls.root / folder / library.name, "not a library")
        write(cls.root / "etc/hosts", "127.0.0.1 hosts.test\n")
        write(cls.root / "etc/resolv.conf", "nameserver 127.0.0.1\n")
        write(cls.root / "data/nodes.yaml", NODES.read_bytes())
        write(cls.root / "dev/null", "")
        (cls.root / "proc").mkdir()
        for path in ("dev/null", "proc"):
            run("mount", "--bind", f"/{path}", cls.root / path)
            cls.addClassCleanup(run, "umount", cls.root / path)

    @classmethod
    def serve(cls, server):
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)

    def inside(self, *words, **environment):
        """Runs a command in the root as an ordinary user."""
        chroot = (shutil.which("chroot"), "--userspec=65534:65534", self.root)
        return attempt(*chroot, *words, env={"PATH": "/bin", **environment}, timeout=180)

    def nodes(self, *words, program="scoutctl"):
        done = self.inside(program, "nodes", "-o", "name", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.split()

    def assert_reads_the_nodes(self, path, program="scoutctl"):
        expected = [each["metadata"]["name"] for each in next(yaml.safe_load_all(NODES.read_text()))["items"]]
        found = [name.removeprefix("node/") for name in self.nodes("--from", path, program=program)]
        self.assertTrue(expected)
        self.assertCountEqual(found, expected)

    def test_has_code_for_one_architecture(self):
        self.assertEqual(self.machines, {self.architecture, None})

    def test_reports_its_version(self):
        self.assertIn(f" {VERSION} ", self.inside("scoutctl", "--version").stdout)

    def test_has_no_icu_data(self):
        self.assertLess((self.top / "lib/libicudata.so.72").stat().st_size, 100_000)

    def test_reads_a_dump_by_every_name(self):
        for program in ("scoutctl", "kubectl-scout", f"{FOLDER}/{self.stem}/bin/scoutctl"):
            with self.subTest(program):
                self.assert_reads_the_nodes("/data/nodes.yaml", program)

    def test_reads_a_utf16_dump(self):
        for order in ("le", "be"):
            write(self.root / "data/wide.yaml", ("\ufeff" + NODES.read_text()).encode(f"utf-16-{order}"))
            self.assert_reads_the_nodes("/data/wide.yaml")

    def test_reads_compressed_archives(self):
        for compression in ("gz", "xz", "bz2"):
            with self.subTest(compression):
                with tarfile.open(self.root / f"data/dump.tar.{compression}", f"w:{compression}") as archive:
                    archive.add(NODES, "dump/nodes.yaml")
                self.assert_reads_the_nodes(f"/data/dump.tar.{compression}")

    def test_reads_tgz_and_zstd_archives(self):
        for name in ("dump.tgz", "dump.tar.zst"):
            with self.subTest(name):
                run("tar", "--auto-compress", "-cf", self.root / "data" / name, "-C", NODES.parent, NODES.name)
                self.assert_reads_the_nodes(f"/data/{name}")

    def test_reads_a_zip_archive_with_names_beyond_ascii(self):
        with zipfile.ZipFile(self.root / "data/dump.zip", "w", zipfile.ZIP_DEFLATED) as archive:
            archive.write(NODES, "größe/nodes.yaml")
            archive.writestr("größe/bad.yaml", "kind: [")
        self.assert_reads_the_nodes("/data/dump.zip")
        self.assertIn("größe/bad.yaml", self.inside("scoutctl", "nodes", "--from=/data/dump.zip").stderr)

    def test_queries_an_aggregator_by_host_name(self):
        run("dpkg-deb", "--extract", next(self.packages.glob("virt-scout-aggregator_*.deb")), self.scratch / "deb")
        self.key.chmod(0o644)
        log = self.scratch / "aggregator.log"
        words = [self.scratch / "deb/usr/bin/virt-scout-aggregator", "--standalone", "--listen-grpc=127.0.0.1:9286"]
        words += ["--query-socket=", "--listen-http=127.0.0.1:0", f"--state-dir={self.scratch}/state"]
        words += [f"--tls-ca={self.certificate}", f"--tls-cert={self.certificate}", f"--tls-key={self.key}"]
        words += [f"--documents={ROOT}/samples/amd-epyc.xml"]
        out = self.enterContext(log.open("w"))
        aggregator = self.enterContext(subprocess.Popen(words, stdout=out, stderr=out))
        self.addCleanup(aggregator.terminate)
        until("the aggregator", lambda: " ready " in log.read_text() or aggregator.poll() is not None)
        self.assertIsNone(aggregator.poll(), log.read_text())
        tls = ("--tls-ca=/data/tls.pem", "--tls-cert=/data/tls.pem", "--tls-key=/data/tls.key", "--deadline=120s")
        for host in ("hosts.test", "dns.test"):
            with self.subTest(host):
                self.assertRegex(" ".join(self.nodes(f"--aggregator={host}:9286", *tls)), "amd-epyc")

    def start_api_server(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        return self.enterContext(ApiServer([], tls=context))

    def reaches(self, server, host, *words, **environment):
        """Says whether a request arrives with the token of a credential plugin. The kubeconfig has no CA."""
        version = "client.authentication.k8s.io/v1"
        credential = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": {"token": "secret"}})
        write(self.root / "data/environ", "", 0o666)
        script = f"cat /proc/$$/environ >/data/environ; echo '{credential}'"
        plugin = {"apiVersion": version, "command": "/bin/sh", "args": ["-c", script], "interactiveMode": "Never"}
        write(self.root / "data/kubeconfig", server.kubeconfig(credentials={"exec": plugin}).replace("127.0.0.1", host))
        server.received.clear()
        self.inside("scoutctl", "nodes", "--kubeconfig=/data/kubeconfig", *(words or ["--live"]), **environment)
        return "Bearer secret" in server.credentials

    def test_trusts_the_ca_bundle_of_each_distribution(self):
        server = self.start_api_server()
        self.assertFalse(self.reaches(server, "hosts.test"))
        for bundle in CA_BUNDLES:
            with self.subTest(bundle):
                write(self.root / bundle, self.certificate.read_bytes())
                try:
                    self.assertTrue(self.reaches(server, "hosts.test"))
                    self.assertFalse(self.reaches(server, "hosts.test", SSL_CERT_FILE="/dev/null"))
                finally:
                    (self.root / bundle).unlink()

    def test_resolves_names_without_the_hosts_nss_modules(self):
        write(self.root / "etc/nsswitch.conf", "hosts: myhostname resolve\n")
        self.addCleanup((self.root / "etc/nsswitch.conf").unlink)
        self.assertTrue(self.reaches(self.start_api_server(), "dns.test", SSL_CERT_FILE="/data/tls.pem"))

    def test_credential_plugins_get_the_callers_environment(self):
        server = self.start_api_server()
        for source in ("--live", "--aggregator=kube:"):  # the second runs scoutctl-fleet
            for own in ({}, {"LD_LIBRARY_PATH": "/lib64", "LOCPATH": "/locales", "GCONV_PATH": ""}):
                with self.subTest(source=source, own=own):
                    given = {"PATH": "/bin", "SSL_CERT_FILE": "/data/tls.pem", **own}
                    self.assertTrue(self.reaches(server, "hosts.test", source, **given))
                    variables = (self.root / "data/environ").read_text().rstrip("\0").split("\0")
                    found = dict(variable.split("=", 1) for variable in variables)
                    del found["KUBERNETES_EXEC_INFO"]
                    self.assertEqual(found, given)

    def test_a_copied_launcher_says_what_to_do(self):
        for file in self.top.glob("bin/scoutctl*"):
            write(self.root / "data/copy" / file.name, file.read_bytes(), 0o755)
        done = self.inside("/data/copy/scoutctl", "--version")
        self.assertEqual(done.returncode, 2)
        self.assertIn("link to bin/scoutctl instead of copying it", done.stderr)

    def test_completes_for_kubectl(self):
        links = self.scratch / "links"
        links.mkdir()
        (links / "kubectl-scout").symlink_to(self.top / "bin/kubectl-scout")

        def complete(*words):
            script = self.top / "bin/kubectl_complete-scout"
            return run(script, *words, env={"PATH": f"{links}:/usr/bin:/bin"}).split()

        self.assertEqual(complete("doc"), ["doctor", ":4"])
        self.assertEqual(complete("nodes", "-o", "j"), ["json", ":4"])
        self.assertGreater(len(complete("node", "--from", NODES, "")), 1)

    def test_has_the_man_page_completion_and_licences(self):
        page = attempt("man", "--warnings", "--local-file", self.top / "share/man/man1/scoutctl.1")
        self.assertEqual(page.stderr, "")
        for text in ("scoutctl why [OPTIONS] VM", "--kubeconfig FILE", "EXIT STATUS", VERSION):
            self.assertIn(text, page.stdout)
        scripts = {"bash": "bash-completion/*/*", "zsh": "zsh/*/_scoutctl", "fish": "fish/*/scoutctl.fish"}
        for shell, pattern in scripts.items():
            expected = self.inside("scoutctl", "completion", shell).stdout
            self.assertEqual(next((self.top / "share").glob(pattern)).read_text(), expected)
        for file in ("LICENSE", "share/licenses/libc6.txt", "share/licenses/common-licenses/LGPL-2.1"):
            self.assertTrue((self.top / file).is_file(), file)

    def test_krew_manifest_describes_the_archive(self):
        spec = yaml.safe_load((self.packages / "scout.yaml").read_text())["spec"]
        self.assertEqual(len(spec["platforms"]), len(list(self.packages.glob(f"{STEM}-*.tar.gz"))))
        selector = {"matchLabels": {"os": "linux", "arch": self.architecture}}
        (platform,) = (each for each in spec["platforms"] if each["selector"] == selector)
        self.assertEqual(spec["version"], f"v{VERSION}")
        self.assertEqual(platform["uri"].rpartition("/")[2], self.archive.name)
        self.assertEqual(platform["sha256"], hashlib.sha256(self.archive.read_bytes()).hexdigest())
        self.assertEqual(platform["files"], [{"from": f"{self.stem}/*", "to": "."}])
        self.assertTrue(os.access(self.top / platform["bin"], os.X_OK))
        with tarfile.open(self.archive) as archive:
            self.assertEqual([each.name for each in archive if not each.isfile() and not each.isdir()], [])


class Arm64ArchiveTest(ArchiveTest):
    architecture = "arm64"

    @classmethod
    def setUpClass(cls):
        if not (cls.packages / f"{STEM}-arm64.tar.gz").exists():
            raise unittest.SkipTest("the packages were built without arm64")
        super().setUpClass()
        programs = ("bin/scoutctl", "bin/kubectl-scout", "lib/scoutctl-fleet", "lib/ld-linux-aarch64.so.1")
        emulate(cls.root, [cls.top / program for program in programs])
        run("tar", "-xzf", cls.packages / f"{STEM}-amd64.tar.gz", "-C", cls.root / "opt")
        shutil.copytree(ROOT / "samples", cls.root / "samples")

    def assert_same_as_amd64(self, *words):
        """Returns the standard output."""
        amd64 = self.inside(f"/opt/{STEM}-amd64/bin/scoutctl", *words)
        arm64 = self.inside("scoutctl", *words)
        self.assertTrue(amd64.stdout, amd64.stderr)
        self.assertEqual(arm64.stdout.splitlines(), amd64.stdout.splitlines())
        self.assertEqual((arm64.returncode, arm64.stderr), (amd64.returncode, amd64.stderr))
        return arm64.stdout

    def test_gives_the_same_json_as_amd64(self):
        for sample in ("fleet", "upgrade", "cluster"):
            for command in ("check", "drain-plan --all"):
                with self.subTest(sample=sample, command=command):
                    found = self.assert_same_as_amd64(*command.split(), f"--from=/samples/{sample}", "-o", "json")
                    self.assertTrue(json.loads(found))

    def test_treats_bytes_beyond_ascii_as_amd64_does(self):
        """char is signed on amd64 and unsigned on arm64."""
        dump = next(yaml.safe_load_all(NODES.read_text()))
        for node in dump["items"]:
            node["metadata"]["name"] += "-größe-日本-\x9b-\x1b"
        write(self.root / "data/text.json", json.dumps(dump, ensure_ascii=False, default=str))
        write(self.root / "data/text.yaml", yaml.safe_dump(dump, allow_unicode=True))
        for file in ("text.json", "text.yaml"):
            for form in ("wide", "json", "yaml"):
                with self.subTest(file=file, form=form):
                    self.assertIn("größe", self.assert_same_as_amd64("nodes", f"--from=/data/{file}", "-o", form))


if __name__ == "__main__":
    arguments = sys.argv[:]
    ArchiveTest.packages = packages_folder(__doc__, f"{STEM}-amd64.tar.gz", "virt-scout-aggregator_*.deb")
    if INSIDE not in os.environ:
        need_packages("busybox-static", "gcc", "iproute2", "man-db", "openssl", "qemu-user-static", "zstd")
        unshare = ["unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc"]
        os.execvpe("unshare", [*unshare, sys.executable, "-B", *arguments], {**os.environ, INSIDE: "1"})
    os.umask(0o022)
    unittest.main(verbosity=2)
