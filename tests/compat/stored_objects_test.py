#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The custom resources and trust files of earlier releases work with a real API server and the current CRDs.

usage: stored_objects_test.py BIN BED own|released [unittest options]
environment: PYTHONPATH includes tests/e2e; SCOUT_BED overrides BED; `released` needs SCOUT_TEST_DATA
"""

import hashlib
import json
import os
import shutil
import ssl
import subprocess
import sys
import unittest
from pathlib import Path

import releases
from cluster import ClusterTest
from releases import ROOT, assert_kept, label

GROUP = "/apis/virt-scout.io/v1alpha1"
CONFIG = f"{GROUP}/scoutconfigs/default"
OBJECTS = (releases.CPU_PROFILE, releases.SCOUT_CONFIG, releases.PREFLIGHT)


def collection_of(stored):
    namespace = stored["metadata"].get("namespace")
    scope = f"/namespaces/{namespace}" if namespace else ""
    return f"/apis/{stored['apiVersion']}{scope}/{stored['kind'].lower()}s"


class BareCluster(ClusterTest):
    """An API server with virt-scout's manifests. It has no KubeVirt."""

    nodes = replicas = ()

    @classmethod
    def setUpClass(cls):
        super(ClusterTest, cls).setUpClass()
        cls.addClassCleanup(cls.end)
        cls.children = []
        cls.start_bed()
        cls.kubectl("apply", "-k", ROOT / "daemonset/overlays/preflight")
        for plural in ("cpuprofiles", "scoutconfigs", "migrationpreflights"):
            cls.until(lambda plural=plural: cls.api.call("GET", f"{GROUP}/{plural}")[0] == 200)

    @classmethod
    def trust(cls, *words):
        command = [cls.bin / "scoutctl", "trust", *words, "--kubeconfig", cls.kubeconfig]
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, f"scoutctl trust {words}: {done.stderr}"
        return done.stdout


class StoredObjectsTest(BareCluster):
    folders = ()

    def check_each(self, patterns, check):
        for file in releases.files(self.folders, *patterns):
            with self.subTest(label(file)):
                try:
                    check(file, json.loads(file.read_text()))
                finally:
                    self.doCleanups()

    def create(self, stored):
        """Creates the object without its status and returns its path."""
        name = stored["metadata"]["name"]
        if namespace := stored["metadata"].get("namespace"):
            self.api.call("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
        body = {key: value for key, value in stored.items() if key != "status"} | {"metadata": {"name": name}}
        self.api.make(collection_of(stored), body)
        path = f"{collection_of(stored)}/{name}"
        self.addCleanup(self.api.call, "DELETE", path)
        return path

    def peers(self):
        return json.loads(self.trust("list", "-o", "json"))["peers"]

    def test_api_server_stores_every_field(self):
        def check(_, stored):
            path = self.create(stored)
            if "status" in stored:
                self.api.merge(f"{path}/status", {"status": stored["status"]})
            assert_kept({key: value for key, value in stored.items() if key != "metadata"}, self.api.get(path))

        self.check_each(OBJECTS, check)

    def test_programs_apply_the_scout_config(self):
        def check(_, stored):
            path = self.create(stored)
            assert_kept(stored["spec"].get("peers", []), self.peers())
            self.start_replica("aggregator")
            self.addCleanup(self.stop, "aggregator")
            self.until(lambda: "inForce" in self.api.get(path).get("status", {}))
            assert_kept(stored["status"]["inForce"], self.api.get(path)["status"]["inForce"])

        self.check_each([releases.SCOUT_CONFIG], check)

    def test_scoutctl_imports_the_trust_file(self):
        def check(file, stored):
            self.addCleanup(self.api.call, "DELETE", CONFIG)
            # Administrators compare this fingerprint between clusters, so its form must not change either.
            fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(stored["caBundle"])).hexdigest()
            self.trust("import", file, f"--fingerprint={fingerprint}")
            assert_kept([stored], self.api.get(CONFIG)["spec"]["peers"])
            assert_kept([stored | {"authorities": [{"fingerprint": fingerprint}]}], self.peers())

        self.check_each([releases.TRUST], check)


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    ClusterTest.bin, built = Path(sys.argv.pop(1)), sys.argv.pop(1)
    ClusterTest.bed_program = Path(os.environ.get("SCOUT_BED") or built)
    StoredObjectsTest.folders = releases.release_folders(sys.argv.pop(1))
    if StoredObjectsTest.folders and not releases.files(StoredObjectsTest.folders, *OBJECTS, releases.TRUST):
        unittest.skip("nothing to check: no release folder has a custom resource or a trust file")(unittest.TestCase)
    elif not ClusterTest.bed_program.exists():
        unittest.skip(f"no cluster: {ClusterTest.bed_program} is not built (tools/lib/go.sh)")(unittest.TestCase)
    elif not shutil.which("kubectl"):
        unittest.skip("no cluster: kubectl is not installed")(unittest.TestCase)
    unittest.main(verbosity=2)
