# SPDX-License-Identifier: Apache-2.0
"""Makes the aggregators rotate their CA and serving certificates, and observes what they serve."""

import base64
import contextlib
import socket
import ssl
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from cluster import SPACE
from deployment import OUTAGE, TRUST

SECRET = f"/api/v1/namespaces/{SPACE}/secrets/virt-scout-ca"
DAY = 86400
DUE_IN = 25  # seconds; each replica first reads the aged CA while it is not due
OPENSSL_CONFIG = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = any
copy_extensions = copyall
[any]
commonName = supplied
"""


def aged(certificate: bytes, key: bytes) -> bytes:
    """The same CA with two thirds of its life almost over. Whoever trusts the original trusts what it signs."""
    due = time.time() + DUE_IN
    begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(due + days * DAY)) for days in (-60, 30))
    with tempfile.TemporaryDirectory() as folder:
        for name, text in (("crt", certificate), ("key", key), ("index", b""), ("config", OPENSSL_CONFIG.encode())):
            Path(folder, name).write_bytes(text)
        for command in ("x509 -x509toreq -copy_extensions copyall -in crt -key key -out request",
                        ("ca -batch -config config -selfsign -keyfile key -in request -preserveDN -notext -out aged "
                         f"-startdate {begin} -enddate {end}")):
            subprocess.run(["openssl", *command.split()], cwd=folder, capture_output=True, check=True)
        return Path(folder, "aged").read_bytes()


class Certificates:
    def __init__(self, cluster, log):
        self.cluster = cluster
        self.log = log
        self.served: set[bytes] = set()

    def renew(self) -> None:
        """A regular renewal. Its CA signs five minutes later."""
        self.retry(self.age_authority)
        self.log(f"the CA is due for renewal in {DUE_IN} s")

    def lose(self, at: float) -> None:
        time.sleep(max(0.0, at - time.time()))
        self.retry(self.expect_renewal)
        self.retry(self.delete_authority)
        self.log("delete the CA's Secret")

    @staticmethod
    def retry(step) -> None:
        for _ in range(300):
            with contextlib.suppress(*OUTAGE):
                step()
                return
            time.sleep(1)
        step()

    def stored(self, key: str) -> bytes:
        secret = self.cluster.api.get(SECRET)
        assert secret, "the CA's Secret is missing"
        return base64.b64decode(secret["data"][key])

    def age_authority(self) -> None:
        certificate = aged(self.stored("ca.crt"), self.stored("ca.key"))
        self.cluster.api.merge(SECRET, {"data": {"ca.crt": base64.b64encode(certificate).decode()}})

    def expect_renewal(self) -> None:
        assert "ca-previous.crt" in (self.cluster.api.get(SECRET) or {}).get("data", {}), "no leader renewed the CA"

    def delete_authority(self) -> None:
        assert self.cluster.api.call("DELETE", SECRET)[0] in (200, 404)

    def handshake(self, replica: str, port: str, trusted: str) -> None:
        host, number = self.cluster.address_of(replica, port).rsplit(":", 1)
        context = ssl.create_default_context(cadata=trusted)
        context.set_alpn_protocols(["h2", "http/1.1"])
        with (socket.create_connection((host, int(number)), timeout=3) as plain,
              context.wrap_socket(plain, server_hostname="virt-scout-aggregator") as secure):
            self.served.add(secure.getpeercert(binary_form=True))

    def observe(self, done: threading.Event) -> None:
        while not done.is_set():
            for replica in self.cluster.replicas:
                with contextlib.suppress(*OUTAGE):
                    self.handshake(replica, "https", (self.cluster.state / "ca.crt").read_text())
            time.sleep(5)

    def is_settled(self) -> bool:
        """All TLS ports serve a certificate of the stored CA, and agents trust that CA."""
        try:
            authority = self.stored("ca.crt").decode()
            for replica in self.cluster.replicas:
                self.handshake(replica, "https", authority)
            self.handshake(self.cluster.leader(), "grpc", authority)
            bundle = self.cluster.api.get(TRUST)["data"]["ca.crt"]
        except OUTAGE:
            return False
        return authority in bundle and bundle == (self.cluster.state / "ca.crt").read_text()
