# SPDX-License-Identifier: Apache-2.0
"""`scoutctl collect` writes a dump that gives the live answers and holds no secrets."""

import gzip
import json
import re
import stat
import unittest
from datetime import datetime

from api_server import ApiServer
from cluster_builder import CASCADE_LAKE, HOOK, OLD_HOOK, Cluster, ago, end_pod, set_condition
from harness import AnswerTest, find, load, without

CANARY = "canary-7f3a"
AT = ("--at", ago(0))
QUERIES = (
    ("nodes",),
    ("guests", "-A"),
    ("where", "prod/web"),
    ("why-not", "prod/web", "n3"),
    ("drain-plan", "n1"),
    ("migrate", "prod/web", "--to", "n2", "--dry-run"),
    ("why", "prod/db", *AT),
    ("why", "prod/dead", *AT),
    ("stuck", *AT),
    ("protection", "-A"),
    ("policy", "lint"),
    ("policy", "prod/web"),
    ("labels", "--check"),
    ("pressure",),
)


def busy_cluster():
    cluster = Cluster()
    cluster.nodes("n1", "n2", "n3")
    cluster.node("n4", CASCADE_LAKE)
    cluster.run_strategy = "Manual"
    for node in cluster.objects:
        if node["kind"] == "Node":
            # A heartbeat's age would depend on when the test runs.
            node["metadata"]["annotations"]["kubevirt.io/heartbeat"] = "2100-01-01T00:00:00Z"
    web, db, batch, dead = (cluster.vm(name, "n1") for name in ("web", "db", "batch", "dead"))
    compute = cluster.launcher(web)["spec"]["containers"][0]
    compute["command"] = ["virt-launcher-monitor", "--grace-period-seconds", "45"]
    compute["lifecycle"] = {"preStop": {"exec": {"command": ["sh", "-c", HOOK + "sleep 1"]}}}
    cluster.add_hook(db, OLD_HOOK + "sleep 1")
    failed = cluster.migration(db, "db-1", 3000)
    failed["metadata"]["managedFields"] = [{"manager": "virtctl", "time": ago(3000), "fieldsV1": {"f:spec": {}}}]
    cluster.fail_in_libvirt(failed, "n2", "Live migration failed", 3000)
    waiting = cluster.migration(batch, "batch-1", 900)
    cluster.wait_for_a_node(waiting, "0/4 nodes are available: 4 Insufficient cpu.", 900)
    end_pod(cluster.launcher(dead), 60, "OOMKilled", 137)
    dead["status"]["phase"] = "Failed"
    container = {"name": "app", "image": "app", "resources": {"requests": {"memory": "255Gi"}}}
    cluster.run(cluster.add("v1", "Pod", "cache", spec={"containers": [container]}, status={}), "n3", 500)
    selectors = {"namespaceSelector": {"kubernetes.io/metadata.name": "prod"}}
    spec = {"bandwidthPerMigration": "64Mi", "selectors": selectors}
    cluster.add("migrations.kubevirt.io/v1alpha1", "MigrationPolicy", "slow", None, spec=spec)
    cluster.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, spec={"evacuation": {"mode": "act"}})
    return cluster


def add_canaries(cluster):
    url = f"https://user:{CANARY}@files.example/disk.img?signature={CANARY}"
    probe = {"httpGet": {"port": 80, "path": f"/{CANARY}", "httpHeaders": [{"name": "Token", "value": CANARY}]}}
    cloud_init = dict.fromkeys(("userData", "userDataBase64", "networkData", "networkDataBase64"), CANARY)
    vmi = cluster.get("VirtualMachineInstance", "web")
    vm = cluster.get("VirtualMachine", "web")
    spec = vmi["spec"]  # shared with the VM's template
    spec["volumes"] += [{"name": key.lower(), key: cloud_init} for key in ("cloudInitNoCloud", "cloudInitConfigDrive")]
    spec["volumes"].append({"name": "answers", "sysprep": {"configMap": {"name": "unattend"}}})
    spec["accessCredentials"] = [{"userPassword": {"propagationMethod": {"qemuGuestAgent": {"users": [CANARY]}}}}]
    spec |= {"livenessProbe": probe, "readinessProbe": {"exec": {"command": [CANARY]}}}
    spec["domain"]["firmware"] = {"serial": f"ds=nocloud;s={CANARY}", "kernelBoot": {"kernelArgs": CANARY}}
    spec["domain"]["devices"]["interfaces"][0]["dhcpOptions"] = {"privateOptions": [{"option": 240, "value": CANARY}]}
    vm["spec"]["template"]["metadata"] = {"annotations": {"kubevirt.io/ignitiondata": CANARY}}
    source = {"source": {"http": {"url": url, "extraHeaders": [CANARY]}}}
    vm["spec"]["dataVolumeTemplates"] = [{"metadata": {"name": "d", "annotations": {"a": CANARY}}, "spec": source}]
    set_condition(vm, "DataVolumesReady", False, 5, message=f'failed to get "{url}": timeout')
    cluster.event(vmi, "SyncFailed", f"failed to download {url} twice", 5)
    cluster.event(cluster.get("Pod", "cache"), "Unhealthy", CANARY, 5)
    for reason, message in (
        ("Unhealthy", f'Liveness probe failed: command "virt-probe --command mysql -- -p{CANARY}" timed out'),
        ("Unhealthy", f"Readiness probe errored: {CANARY}"),
        ("ProbeWarning", f"Readiness probe warning: {CANARY}"),
        ("FailedPreStopHook", f"Exec lifecycle hook ([sh -c {CANARY}]) for Container compute failed"),
        ("FailedPostStartHook", CANARY),
        ("FailedSync", f"PostStartHookError: Exec lifecycle hook ([{CANARY}]) failed"),
    ):
        cluster.event(cluster.launcher(vmi), reason, message, 5)
    cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "d", spec=source)
    cluster.add("v1", "Secret", "password", data={"password": CANARY})
    cluster.add("v1", "ConfigMap", "unattend", data={"autounattend.xml": CANARY})
    cluster.add("v1", "ConfigMap", "kubevirt-ca", "kubevirt", data={"ca-bundle": "PEM", "other": CANARY})
    config = json.dumps({"mtu": 9000, "ipam": {"password": CANARY}})
    cluster.add("k8s.cni.cncf.io/v1", "NetworkAttachmentDefinition", "lan", spec={"config": config})
    cluster.get("ScoutConfig", "default")["spec"]["preflight"] = {"prometheusURL": url}
    cluster.kubevirt["spec"]["customizeComponents"] = {"patches": [{"patch": CANARY}]}
    cluster.get("StorageClass", "shared")["parameters"] = {"restuserkey": CANARY}
    cluster.get("PersistentVolume", "pvc-web-root")["spec"]["csi"]["volumeAttributes"] = {"password": CANARY}
    env = [{"name": "PASSWORD", "value": CANARY}]
    template = {"spec": {"containers": [{"name": "agent", "env": env}]}}
    agent = cluster.add("apps/v1", "DaemonSet", "virt-scout-agent", spec={"template": template})
    agent["metadata"]["labels"] = {"app.kubernetes.io/name": "virt-scout-agent"}
    for item in cluster.objects:
        keys = ("kubectl.kubernetes.io/last-applied-configuration", "kubevirt.io/ignitiondata", "example.com/spec")
        keys += ("kubevirt.kubevirt.io/jsonpatch", "rke2.io/node-args")
        item["metadata"].setdefault("annotations", {}).update(dict.fromkeys(keys, CANARY))
        item["metadata"]["managedFields"] = [{"manager": "kubectl", "fieldsV1": {f"k:{CANARY}": {}}}]
        if item["kind"] == "Pod":
            item["spec"]["ephemeralContainers"] = [{"name": "debug", "env": env}]
            item["spec"].setdefault("volumes", []).append({"name": "v", "flexVolume": {"options": {"key": CANARY}}})
            for container in item["spec"]["containers"] + item["spec"].get("initContainers", []):
                container |= {"env": env, "args": [CANARY, "--grace-period-seconds", CANARY], "startupProbe": probe}
                container["command"] = [*container.get("command", []), CANARY]
                container["lifecycle"] = {key: {"exec": {"command": [CANARY]}} for key in ("preStop", "postStart")}
            for status in item["status"].get("containerStatuses", []):
                status["state"].get("terminated", {})["message"] = CANARY


class CollectTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = busy_cluster()
        self.server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(self.server.kubeconfig())

    def collect(self, name="dump.json", exit_code=0, flags=()):
        return self.scoutctl("collect", *flags, "-o", name, "--kubeconfig", "config", exit_code=exit_code)

    def items(self):
        return json.loads((self.folder / "dump.json").read_text())["items"]

    def expect_live_answer(self, *query):
        """Returns the exit code."""
        live = self.scoutctl(*query, "--live", "--kubeconfig", "config", "-o", "json")
        self.assertNotEqual(live.returncode, 2, live.stderr)
        offline = self.scoutctl(*query, "--from", "dump.json", "-o", "json", exit_code=live.returncode)
        # Printed commands repeat the source flags.
        texts = (re.sub(" --from dump.json| --kubeconfig config| --live", "", run.stdout) for run in (offline, live))
        self.assertEqual(*map(json.loads, texts))
        return live.returncode

    def test_the_dump_gives_the_live_answers(self):
        summary = self.collect(flags=["--logs"]).stderr
        self.assertRegex(summary, r"wrote \d+ objects to dump.json \(nodes 4, .*virtualmachineinstances 4, ")
        collected = {resource for resource, _ in self.server.requests}
        for query in QUERIES:
            with self.subTest(query):
                self.expect_live_answer(*query)
        self.assertLessEqual({resource for resource, _ in self.server.requests}, collected)

    def test_the_dump_keeps_the_version_of_a_hook_but_not_its_script(self):
        self.collect()
        older = {vm["vmi"]: vm["olderHook"] for vm in self.answer("protection", "-A", "--from", "dump.json")["vms"]}
        self.assertEqual(older, {"prod/web": False, "prod/db": True, "prod/batch": False})
        self.assertNotIn("sleep 1", json.dumps(self.items()))

    def test_preflight_finds_what_it_finds_in_the_whole_objects(self):
        for name in ("east", "west"):
            self.server.objects = load(f"../../preflight/dumps/{name}.json")
            self.dump(without(self.server.objects, "Secret"), f"whole-{name}.json")
            self.collect(f"{name}.json")
        words = ("preflight", "shop/db", "--to", "10.83.0.2:9185", *AT)
        whole = self.answer(*words, "--from", "whole-east.json", "--target-from", "whole-west.json")
        self.assertEqual(self.answer(*words, "--from", "east.json", "--target-from", "west.json"), whole)

        self.server.failures["resourcequotas"] = 403
        self.collect("west.json", exit_code=3)
        run = self.scoutctl(*words, "--from", "east.json", "--target-from", "west.json", "-o", "json", exit_code=3)
        self.assertIn("resourcequotas in the target were not checked", run.stdout)

    def test_preflight_does_not_take_a_secret_for_missing(self):
        for name in ("east", "west"):
            self.server.objects = load(f"../../preflight/dumps/{name}.json")
            for vmi in (o for o in self.server.objects if o["kind"] == "VirtualMachineInstance"):
                vmi["spec"]["volumes"] += [{"name": "a", "secret": {"secretName": "key"}}]
                vmi["spec"]["volumes"] += [{"name": "b", "configMap": {"name": "settings"}}]
            self.collect(f"{name}.json")
        words = ("--to", "10.83.0.2:9185", "--from", "east.json", "--target-from", "west.json", "-o", "json")
        answer = self.scoutctl("preflight", "shop/db", *words).stdout
        self.assertIn("Secret shop/key was not read from the target", answer)
        self.assertIn("ConfigMap shop/settings was not read from the target", answer)

    def test_no_secret_reaches_the_dump(self):
        add_canaries(self.cluster)
        run = self.collect()
        text = (self.folder / "dump.json").read_text()
        self.assertEqual([line for line in (text + run.stderr).splitlines() if CANARY in line], [])
        self.assertIn("Liveness probe failed: (redacted)", text)
        self.assertIn("agents' reports are not in the dump", run.stderr)
        self.assertNotIn("secrets", {resource for resource, _ in self.server.requests})
        self.assertIn("failed to download https://files.example/disk.img twice", text)
        self.assertEqual(find(self.items(), "ConfigMap")["data"], {"ca-bundle": "PEM"})
        self.assertEqual(find(self.items(), "NetworkAttachmentDefinition")["spec"]["config"], '{"mtu":9000}')
        # A live answer quotes termination messages, which can hold a log's end. A dump does not keep them.
        self.assertIn(CANARY, self.scoutctl("why", "prod/dead", *AT, "--live", "--kubeconfig", "config").stdout)
        for status in [s for each in self.server.objects for s in each.get("status", {}).get("containerStatuses", [])]:
            status["state"].get("terminated", {}).pop("message", None)
        for query in (("where", "prod/web"), ("protection", "-A"), ("why", "prod/dead", *AT)):
            self.expect_live_answer(*query)

    def test_a_forbidden_kind_makes_answers_incomplete_as_live(self):
        cases = {"pods": ("drain-plan", "n1"), "virtualmachineinstancemigrations": ("stuck", *AT)}
        for resource, query in cases.items():
            with self.subTest(resource):
                self.server.failures = {resource: 403}
                self.assertRegex(self.collect(exit_code=3).stderr, f"warning: .*list {resource}.*403")
                self.assertEqual(self.expect_live_answer(*query), 3)

    def test_a_forbidden_kind_does_not_affect_other_answers(self):
        self.server.failures = {"networkpolicies": 403, "events": 403}
        self.collect(exit_code=3)
        run = self.scoutctl("where", "prod/web", "--from", "dump.json", exit_code=0)
        self.assertNotIn("403", run.stdout + run.stderr)

    def test_a_list_that_breaks_off_is_incomplete(self):
        self.server.failures = {("pods", 4): 410}
        self.collect(exit_code=3)
        self.assertIn("410", self.scoutctl("where", "prod/web", "--from", "dump.json", exit_code=3).stdout)

    def test_objects_that_were_removed_later_are_missed(self):
        self.collect()
        self.dump(without(self.items(), "VirtualMachineInstanceMigration"))
        self.assertIn("only 0 of the 2 objects", self.scoutctl("stuck", "--from", "dump.json", exit_code=3).stdout)

    def test_an_empty_list_proves_absence(self):
        cluster = Cluster()
        cluster.nodes("n1")
        self.server.objects = cluster.objects
        self.server.failures = dict.fromkeys(("plugins", "datavolumes", "scoutconfigs"), 404)
        self.assertNotIn("warning", self.collect().stderr)
        empty = {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceList", "items": []}
        self.assertIn(empty, self.items())
        for command in ("stuck", "protection"):
            self.scoutctl(command, "--from", "dump.json", exit_code=0)

    def test_ages_count_from_the_time_of_collection(self):
        for node in (o for o in self.cluster.objects if o["kind"] == "Node"):
            node["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(0)
        self.collect()
        items = self.items()
        self.assertIsNotNone(datetime.fromisoformat(find(items, "ScoutCollection")["time"]).tzinfo)
        find(items, "ScoutCollection")["time"] = ago(-7200)
        words = ("stuck", "--from", self.dump(items))
        implied, collected, newest = (self.scoutctl(*words, *at).stdout for at in ((), ("--at", ago(-7200)), AT))
        self.assertEqual(implied, collected)
        self.assertNotEqual(implied, newest)

    def test_compressed_file_and_stdout(self):
        self.collect("dump.json.gz")
        path = self.folder / "dump.json.gz"
        self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o600)
        piped = self.collect("-").stdout
        self.assertEqual(json.loads(gzip.decompress(path.read_bytes()))["items"][:-1], json.loads(piped)["items"][:-1])
        where = ("where", "prod/web", "--from")
        self.assertEqual(self.answer(*where, "-", stdin=piped), self.answer(*where, path))

    def test_a_failure_keeps_the_earlier_file(self):
        (self.folder / "dump.json").write_text("earlier")
        for failures in ({"nodes": 403}, {"pods": 401}):
            self.server.failures = failures
            self.collect(exit_code=2)
            self.assertEqual((self.folder / "dump.json").read_text(), "earlier")
            self.assertEqual({path.name for path in self.folder.iterdir()}, {"config", "dump.json"})

    def test_bad_arguments_fail_before_any_request(self):
        (self.folder / "folder").mkdir()
        errors = {"json": "file name", "yaml": "file name", "folder": "not a regular file", "no/d": "failed to write"}
        for name, text in errors.items():
            self.assertIn(text, self.collect(name, exit_code=2).stderr)
        self.assertIn("a file is required", self.scoutctl("collect", exit_code=2).stderr)
        self.assertIn("-n is not supported", self.scoutctl("collect", "-o", "d", "-n", "prod", exit_code=2).stderr)
        self.assertEqual(self.server.requests, [])


if __name__ == "__main__":
    unittest.main()
