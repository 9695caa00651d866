#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs, upgrades and uninstalls the built packages on two real nodes, as docs/guide/install.md says. Needs helm."""

import argparse
import json
import shlex
import shutil
import subprocess
import sys
import time
import unittest

import node
import options
import sandbox
from cache import ROOT, run, say
from real_cluster import KUBEVIRT, SCOUT_CONFIG, SPACE, RealCluster, is_ready
from sandbox import until
from scene import Scene

POLICIES = "/apis/migrations.kubevirt.io/v1alpha1/migrationpolicies"
PLUGIN = "/apis/plugin.kubevirt.io/v1alpha1/plugins/virt-scout"
LEVEL = "kubevirt/host-model-migratability-level"
RELEASE = ("--namespace", "kube-system", "--timeout", "10m")


def configure_kubelets():
    """What docs/guide/protect-vms.md asks for, beyond the nodes' usual settings."""
    node.KUBELET["evictionSoft"]["allocatableMemory.available"] = "100Mi"
    node.KUBELET["evictionSoftGracePeriod"]["allocatableMemory.available"] = "30s"
    node.KUBELET["evictionMaxPodGracePeriod"] = 500  # the pod of a VM with a grace period of 240 s
    node.KUBELET["shutdownGracePeriodByPodPriority"] = [
        {"priority": priority, "shutdownGracePeriodSeconds": seconds}
        for priority, seconds in ((0, 500), (1_000_000_000, 20), (2_000_000_000, 10))]


def label_nodes(cluster):
    """Without the labels of KubeVirt's node labeller, a node gets no level."""
    labels = json.loads(run(cluster.bin / "scoutctl", "labels", ROOT / "tests/data/mixed/labeller", "-o", "json"))["labels"]
    for each in cluster.nodes:
        cluster.api.merge(f"/api/v1/nodes/{each.name}", {"metadata": {"labels": {
            **labels, "machine-type.node.kubevirt.io/q35": "true"}}})


def only(folder, pattern):
    found = sorted(folder.glob(pattern))
    if len(found) != 1:
        sys.exit(f"expected one file {pattern} in {folder}, found {len(found)}")
    return found[0]


class HelmTest(unittest.TestCase):
    cluster = chart = version = None

    def test_install_upgrade_uninstall(self):
        self.api, self.scene = self.cluster.api, Scene(self.cluster, "shop")
        self.api.make(POLICIES, self.policy("of-a-user"))
        before = self.inventory()
        try:
            self.install()
            self.upgrade()
        finally:
            self.keep_logs()
        self.uninstall()
        self.expect_eventually(self.inventory, before)
        self.assertEqual(self.cluster.scoutctl("cleanup").stdout, "There is nothing to remove.\n")

    def install(self):
        begun = time.monotonic()
        run("helm", "install", "virt-scout", self.chart, *RELEASE, "--wait",
            "--set", "distribution=kubeadm,evacuation.mode=act")
        say(f"helm install --wait returned after {time.monotonic() - begun:.0f} s")
        say(f"the first findings: {[each['code'] for each in self.findings()]}")
        self.cluster.apply_kubevirt_fixes()
        self.expect_eventually(self.findings, [])
        say(f"scoutctl doctor had no finding {time.monotonic() - begun:.0f} s after helm install began")
        say(run(self.cluster.bin / "scoutctl", "doctor"))
        self.expect_eventually(lambda: [
            (LEVEL in each["metadata"]["labels"], "virt-scout.io/cpu-profile" in each["metadata"]["annotations"])
            for each in self.api.get("/api/v1/nodes")["items"]], [(True, True)] * 2)

    def upgrade(self):
        """KubeVirt has no gate Plugins here, so a node without an agent would lose its VM after 3 s."""
        scene = self.scene
        # The kubelet first evicts the pod with the smallest request.
        scene.add_vm("evicted", grace=240, move_seconds=45)
        for name in ("leader-stops", "agent-stops", "agent-gone"):
            scene.add_vm(name, grace=240, resources={"requests": {"memory": "256Mi"}})
        # Its own grace period has run out by the time of the upgrade, but the extended one has not.
        scene.add_vm("extended", grace=10, move_seconds=90, resources={"requests": {"memory": "256Mi"}},
                     annotations={"virt-scout.io/launcher-grace-seconds": "300"})
        scene.await_protection(*scene.launchers)
        image = self.cluster.agent_on(scene.node)["spec"]["containers"][0]["image"]
        for each in self.cluster.nodes:
            each.run("ctr", "-n", "k8s.io", "images", "tag", image, f"{image}-next")
        run("kubectl", "apply", "--server-side", "--force-conflicts", "-f", "-", input=run("helm", "show", "crds", self.chart))
        old = {pod["metadata"]["name"] for pod in self.cluster.pods(SPACE)}
        agent = self.cluster.agent_on(scene.node)["metadata"]["name"]
        lease = self.api.get(f"/apis/coordination.k8s.io/v1/namespaces/{SPACE}/leases/virt-scout-aggregator")
        leader = lease["spec"]["holderIdentity"].rsplit("_", 1)[0]

        self.api.call("DELETE", f"/api/v1/namespaces/shop/pods/{scene.launchers['extended']['name']}")
        time.sleep(30)
        until("the kubelet evicts", lambda: scene.pass_soft_memory() or scene.pod_events("evicted", "Evicted"))
        scene.node.relieve()
        begun = time.monotonic()
        helm = sandbox.spawn(self.cluster.state / "upgrade.log", "helm", "upgrade", "virt-scout", self.chart, *RELEASE,
                             "--wait", "--reset-then-reuse-values", "--set", f"image.tag={self.version}-next")
        self.stop_launchers({"leader-stops": lambda: self.state_of(leader) != "running",
                             "agent-stops": lambda: self.state_of(agent) != "running",
                             "agent-gone": lambda: self.state_of(agent) == "gone"})
        self.assertEqual(helm.wait(), 0, (self.cluster.state / "upgrade.log").read_text())
        say(f"helm upgrade --wait returned after {time.monotonic() - begun:.0f} s")
        self.expect_migrations()
        self.expect_eventually(lambda: old & {pod["metadata"]["name"] for pod in self.cluster.pods(SPACE)}, set())
        self.assertIn("taking over from the previous agent", self.cluster.log_of(self.cluster.agent_on(scene.node)))
        # The new launcher pods were created during the upgrade, and must have the preStop hook too.
        scene.await_protection(*scene.launchers)
        self.spread_aggregators()
        self.expect_eventually(self.findings, [])

    def spread_aggregators(self):
        """The taint of the memory pressure can send both new replicas to the other node. Follows doctor's advice."""
        until("no node is tainted", lambda: not any(
            each["spec"].get("taints") for each in self.api.get("/api/v1/nodes")["items"]))
        for finding in self.findings():
            if finding["code"] == "aggregator-one-node":
                run(*shlex.split(finding["fix"]["commands"][0]))

    def stop_launchers(self, moments):
        """Deletes each VM's launcher pod as soon as its condition holds."""
        def all_stopped():
            for name in [name for name, has_come in moments.items() if has_come()]:
                self.api.call("DELETE", f"/api/v1/namespaces/shop/pods/{self.scene.launchers[name]['name']}")
                del moments[name]
                held = [each for each in self.scene.launchers if each not in moments and not self.scene.told(each, "moved")]
                say(f"deleted the launcher pod of {name}; waiting to migrate: {', '.join(held)}")
            return not moments
        until("the leader and the agent were replaced", all_stopped, 600)

    def expect_migrations(self):
        for name, end in self.scene.await_ends().items():
            story = "\n".join(map(json.dumps, self.scene.told(name)))
            self.assertEqual(end, "moved", story)
            self.assertEqual(self.scene.told(name, "acpi", "guest-stopped", "guest-killed"), [], story)
            self.assertEqual(len(self.scene.told(name, "move-started")), 1, story)

    def uninstall(self):
        self.api.merge(f"{KUBEVIRT}/kubevirt", {"spec": {"configuration": {"developerConfiguration": {
            "featureGates": ["Plugins"]}}}})
        self.api.merge(SCOUT_CONFIG, {"spec": {"evacuation": {"plugin": "always"}}})
        self.api.make(POLICIES, self.policy("tuned", labels={"virt-scout.io/tune": "true"},
                                            annotations={"virt-scout.io/expires": "2999-01-01T00:00:00Z"}))
        until("the leader has created its Plugin", lambda: self.api.get(PLUGIN))
        begun = time.monotonic()
        run("helm", "uninstall", "virt-scout", *RELEASE)
        say(f"helm uninstall returned after {time.monotonic() - begun:.0f} s")
        for name in self.scene.launchers:
            self.assertEqual(self.api.get(f"{self.scene.vmis}/{name}")["status"]["phase"], "Running")

    @staticmethod
    def policy(name, **metadata):
        return {"apiVersion": "migrations.kubevirt.io/v1alpha1", "kind": "MigrationPolicy",
                "metadata": {"name": name, **metadata}, "spec": {"selectors": {"namespaceSelector": {"team": name}}}}

    def state_of(self, name):
        pod = self.api.get(f"/api/v1/namespaces/{SPACE}/pods/{name}")
        if pod is None or "running" not in pod["status"]["containerStatuses"][0]["state"]:
            return "gone"
        return "stopping" if "deletionTimestamp" in pod["metadata"] else "running"

    def findings(self):
        done = subprocess.run([self.cluster.bin / "scoutctl", "doctor", "-o", "json"], capture_output=True, text=True,
                              timeout=120, check=False)
        if done.returncode == 2:
            return [{"code": done.stderr}]
        # The stand-in's libvirt sockets refuse the listener.
        return [each for each in json.loads(done.stdout)["findings"]
                if each["status"] != "ok" and each["code"] != "events-refused"]

    def inventory(self):
        """Every object but Events and the VMs' own, and the labels and annotations of nodes and namespaces."""
        found = set()
        versions = ["/api/v1", *(f"/apis/{group['preferredVersion']['groupVersion']}"
                                 for group in self.api.get("/apis")["groups"])]
        for version in versions:
            for kind in (self.api.get(version) or {}).get("resources", []):
                if "list" not in kind["verbs"] or kind["name"] in ("events", "componentstatuses"):
                    continue
                for item in (self.api.get(f"{version}/{kind['name']}") or {}).get("items", []):
                    meta = item["metadata"]
                    # Applying doctor's patch for KubeVirt rolls virt-handler out again.
                    is_rolled = (kind["name"] in ("pods", "controllerrevisions") and meta["namespace"] == "kubevirt"
                                 and meta["name"].startswith("virt-handler-"))
                    if meta.get("namespace") != self.scene.space and not is_rolled:
                        found.add(f"{kind['kind']} {meta.get('namespace', '')}/{meta['name']}")
                    if kind["name"] in ("nodes", "namespaces"):
                        found |= {f"{kind['kind']} {meta['name']}: {key}={value}"
                                  for key, value in (meta.get("labels", {}) | meta.get("annotations", {})).items()}
        return found

    def expect_eventually(self, read, wanted):
        limit = time.monotonic() + 240
        while (found := read()) != wanted and time.monotonic() < limit:
            time.sleep(1)
        self.assertEqual(found, wanted)

    def keep_logs(self):
        for pod in filter(is_ready, self.cluster.pods(SPACE)):
            (self.cluster.state / f"{pod['metadata']['name']}.log").write_text(self.cluster.log_of(pod))


def main():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--packages", type=options.path, required=True, help="the folder that tools/package wrote")
    parser.add_argument("--standin", type=options.path, required=True, help="the program of tests/launcher/standin")
    parser.add_argument("--state", type=options.path, help="an empty folder with a short path; it keeps the logs")
    given = parser.parse_args()
    if not shutil.which("helm"):
        sys.exit("helm is not installed: need_helm in tools/lib/conda.sh installs it")
    HelmTest.chart = only(given.packages, "virt-scout-*.tgz")
    version = HelmTest.version = HelmTest.chart.stem.removeprefix("virt-scout-")
    image = only(given.packages, f"virt-scout-{version}.oci.tar")
    cli = only(given.packages, f"scoutctl-{version}-linux-*.tar.gz")

    configure_kubelets()
    cluster = HelmTest.cluster = RealCluster(sandbox.enter(given.state))
    cluster.play_kubevirt(given.standin, options=("--source-exit-time=2s", "--guest-stop-time=1s"))
    cluster.api.merge(f"{KUBEVIRT}/kubevirt", {"spec": {"configuration": {"evictionStrategy": "LiveMigrateIfPossible"}}})
    cluster.import_image(image)
    run("tar", "-xzf", cli, "-C", cluster.state)
    cluster.bin = cluster.state / cli.name.removesuffix(".tar.gz") / "bin"
    label_nodes(cluster)
    say(f"helm {run('helm', 'version', '--short').strip()}")
    HelmTest.maxDiff = None
    unittest.main(argv=sys.argv[:1], verbosity=2)


if __name__ == "__main__":
    main()
