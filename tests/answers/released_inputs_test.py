# SPDX-License-Identifier: Apache-2.0
"""The rights and the `kubectl get` line that each release documented keep their exit codes."""

import unittest

from api_server import ApiServer, plural
from check_test import HealthyCluster
from cluster_builder import Cluster, set_condition
from harness import AnswerTest

BASE = "nodes kubevirts virtualmachineinstances pods cpuprofiles scoutconfigs"
MIGRATIONS = "virtualmachineinstancemigrations"
POLICIES = "migrationpolicies namespaces"
STORAGE = "persistentvolumeclaims persistentvolumes storageclasses csinodes volumeattachments"
PLACEMENT = [
    "where prod/web",
    "where --all",
    "why-not prod/web n2",
    "drain-plan n1",
    "migrate prod/web --dry-run",
]

# Copied from each release's manual. Add the next release; never change an earlier one.
RIGHTS = {
    "0.6.0": {
        "nodes": "",
        "guests": "",
        "stuck": "events",
        "why prod/web": "events virtualmachines",
        "protection": f"{POLICIES} plugins",
        **dict.fromkeys(PLACEMENT, f"{POLICIES} {STORAGE}"),
    },
    "0.7.0": {
        "nodes": "",
        "guests": "",
        "stuck": "events",
        "why prod/web": "events virtualmachines",
        "protection": f"{POLICIES} plugins",
        **dict.fromkeys(PLACEMENT, f"{POLICIES} {STORAGE} resourcequotas"),
        "drain-plan --all": f"{POLICIES} {STORAGE} resourcequotas poddisruptionbudgets",
        "check": f"{POLICIES} {STORAGE} resourcequotas poddisruptionbudgets events virtualmachines plugins",
    },
}
RIGHTS["0.8.0"] = dict.fromkeys(
    [*RIGHTS["0.7.0"], "vms", "describe vm/prod/web", "migrations", "drain n1 --dry-run", "drain --all --dry-run"],
    f"{POLICIES} {STORAGE} resourcequotas poddisruptionbudgets events virtualmachines plugins datavolumes "
    "machineconfigpools network-attachment-definitions volumes replicas settings validatingwebhookconfigurations",
)
DUMP_0_8 = (
    f"nodes kubevirts virtualmachines virtualmachineinstances {MIGRATIONS} pods events {STORAGE} resourcequotas "
    f"poddisruptionbudgets {POLICIES} cpuprofiles scoutconfigs plugins"
)
DUMP_0_7 = (
    f"{BASE} virtualmachines {MIGRATIONS} events persistentvolumeclaims persistentvolumes csinodes "
    f"resourcequotas poddisruptionbudgets {POLICIES} plugins"
)
DUMPS = {
    "0.6.0": {
        "nodes": BASE,
        "guests": BASE,
        **dict.fromkeys(("stuck", "why prod/web"), f"{BASE} virtualmachines {MIGRATIONS} events"),
        "protection": f"{BASE} {POLICIES} plugins",
        **dict.fromkeys(PLACEMENT, f"{BASE} {POLICIES} {STORAGE}"),
    },
    "0.7.0": dict.fromkeys(RIGHTS["0.7.0"], DUMP_0_7),
    # A dump without migrations does not show that there are none, so `migrations` exited with 3.
    "0.8.0": {command: DUMP_0_8 for command in RIGHTS["0.8.0"] if command != "migrations"},
}


def add_proxy(cluster):
    """Every cluster has pods outside KubeVirt's namespace."""
    owner = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "proxy", "uid": "1"}}
    pod = cluster.add("v1", "Pod", "proxy", "kube-system", owner=owner, spec={"containers": [{"name": "a", "image": "a"}]}, status={})
    cluster.run(pod, "n1", 60)


class ReleasedInputsTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = HealthyCluster()
        self.server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(self.server.kubeconfig())

    def allow(self, release, command):
        self.server.allowed = f"{BASE} {MIGRATIONS} {RIGHTS[release][command]}".split()

    def kubectl_get(self, cluster, resources):
        """kubectl prints one List, with no trace of a kind that has no objects."""
        return self.dump([o for o in cluster.objects if plural(o["kind"]) in resources.split()])

    def test_documented_rights(self):
        for release, commands in RIGHTS.items():
            for command in commands:
                with self.subTest(release=release, command=command):
                    self.allow(release, command)
                    self.scoutctl(*command.split(), "--live", "--kubeconfig", "config", exit_code=0)

    def test_one_nodes_plan_needs_no_budgets(self):
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "app", "uid": "1"}}
        pod = self.cluster.add("v1", "Pod", "app", owner=owner, spec={"containers": [{"name": "app", "image": "app"}]}, status={})
        self.cluster.run(pod, "n1", 60)
        self.allow("0.6.0", "drain-plan n1")
        live = ("--live", "--kubeconfig", "config")
        self.assertEqual(self.answer("drain-plan", "n1", *live, exit_code=0)["verdict"], "unknown")
        self.scoutctl("drain-plan", "n1", "--fail-on", "error", *live, exit_code=3)

    def test_documented_dumps(self):
        for release, commands in DUMPS.items():
            for command, resources in commands.items():
                with self.subTest(release=release, command=command):
                    self.scoutctl(*command.split(), "--from", self.kubectl_get(self.cluster, resources), exit_code=0)

    def test_documented_dumps_of_a_cluster_without_vms(self):
        cluster = Cluster()
        cluster.nodes("n1", "n2")
        self.scoutctl("stuck", "--from", self.dump(cluster.objects), exit_code=3)  # only KubeVirt's namespace
        add_proxy(cluster)
        for release, commands in DUMPS.items():
            for command in commands.keys() & {"stuck", "protection", "drain-plan n1", "check"}:
                with self.subTest(release=release, command=command):
                    dump = self.kubectl_get(cluster, commands[command])
                    self.assertIn("no VMIs", self.scoutctl(*command.split(), "--from", dump, exit_code=0).stdout)

    def test_a_launcher_or_a_running_vm_shows_that_vmis_are_missing(self):
        add_proxy(self.cluster)
        for kept in ("Pod", "VirtualMachine"):
            objects = [o for o in self.cluster.objects if o["metadata"].get("namespace") != "prod" or o["kind"] == kept]
            for command in ("stuck", "protection", "drain-plan n1"):
                with self.subTest(kept=kept, command=command):
                    self.scoutctl(*command.split(), "--from", self.dump(objects), exit_code=3)

    def test_forbidden_quotas_are_a_note_until_a_quota_rejects_a_migration(self):
        self.allow("0.6.0", "where prod/web")
        live = ("--live", "--kubeconfig", "config")
        self.scoutctl("collect", "-o", "dump.json", *live[1:], exit_code=3)
        for source in (live, ("--from", "dump.json")):
            answer = self.answer("where", "prod/web", *source, exit_code=0)
            self.assertTrue(any("ResourceQuota objects" in note for note in answer["notes"]), answer)

        migration = self.cluster.migration(self.cluster.vm("db", "n2"), "db-1", 60)
        set_condition(migration, "migrationRejectedByResourceQuota", True, 60)
        answer = self.answer("where", "prod/web", *live, exit_code=3)
        self.assertEqual([gap["kind"] for gap in answer["missing"]], ["ResourceQuota"])


if __name__ == "__main__":
    unittest.main()
