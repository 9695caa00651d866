# SPDX-License-Identifier: Apache-2.0
"""Budgets and quotas that an operator lifts, those that it does not, and the rules of the eviction API."""

import json
import unittest

from api_server import ApiServer
from cluster_builder import DAY, Cluster, ago, name_of, set_condition
from harness import AnswerTest

HOUR = 3600
HOSTNAME = "kubernetes.io/hostname"
EXIT_CODES = {"completes": 0, "blocks": 1, "unknown": 3}
NODES = ("n1", "n2", "n3")
LONGHORN = "longhorn-system"
BLOCK_LAST = "block-if-contains-last-replica"
ALLOW_STOPPED = "allow-if-replica-is-stopped"
EVICT_LAST = "block-for-eviction-if-contains-last-replica"


def codes(answer):
    return sorted(each["code"] for each in answer["warnings"])


class LimitsTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.start()

    def start(self, nodes=NODES):
        self.cluster = Cluster()
        self.cluster.control_plane()
        self.cluster.nodes(*nodes)
        self.vmi = self.cluster.vm("app", "n1", limits=True)

    def pod(self, namespace, name, node, labels, owner="ReplicaSet", **spec):
        controller = owner and {"apiVersion": "apps/v1", "kind": owner, "metadata": {"name": name, "uid": name}}
        spec.setdefault("containers", [{"name": "main", "image": "main"}])
        pod = self.cluster.add("v1", "Pod", name, namespace, owner=controller, spec=spec, status={"phase": "Pending"})
        pod["metadata"]["labels"] = labels
        if node:
            self.cluster.run(pod, node, DAY)
        return pod

    def budget(self, namespace, name, selector, healthy, desired):
        status = {"observedGeneration": 1, "currentHealthy": healthy, "desiredHealthy": desired}
        status["disruptionsAllowed"] = max(healthy - desired, 0)
        spec = {"selector": selector if "matchExpressions" in selector else {"matchLabels": selector}}
        return self.cluster.add("policy/v1", "PodDisruptionBudget", name, namespace, spec=spec, status=status)

    def source(self):
        return "--from", self.dump(self.cluster.objects)

    def serve(self):
        """Returns a server with the cluster's objects, and the flags for it."""
        server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(server.kubeconfig())
        return server, ("--kubeconfig", "config")

    def live_and_collected(self, flags, exit_code):
        self.scoutctl("collect", "-o", "collected.json", *flags, exit_code=0)
        sources = (flags, ("--from", "collected.json"))
        return [self.answer("drain-plan", "--all", *source, exit_code=exit_code) for source in sources]

    def expect(self, verdict, words="--all"):
        answer = self.answer("drain-plan", *words.split(), *self.source(), exit_code=EXIT_CODES[verdict])
        self.assertEqual(answer["verdict"], verdict)
        return answer

    def blockers(self, words="--all"):
        """The node and the cause of each blocker. No fix may advise to weaken a budget."""
        blockers = self.expect("blocks", words)["blockers"]
        self.assertNotIn("relax", json.dumps(blockers))
        return [(each["node"], each["cause"]) for each in blockers]

    def findings(self, *words):
        report = self.answer("check", *words, *self.source())
        return sorted((f["code"], f["cause"]) for f in report["findings"] if f["code"].startswith("drain-"))


class LonghornTest(LimitsTest):
    def start(self, nodes=NODES):
        super().start(nodes)
        for node in nodes:
            labels = {"longhorn.io/component": "instance-manager", "longhorn.io/node": node}
            self.pod(LONGHORN, f"instance-manager-{node}", node, labels, "InstanceManager")
            self.budget(LONGHORN, f"instance-manager-{node}", labels, 1, 1)

    def add(self, kind, name, **body):
        return self.cluster.add("longhorn.io/v1beta2", kind, name, LONGHORN, **body)

    def volume(self, policy, nodes, claim="app-root", attached="n1", failed=(), **spec):
        """Returns the replicas."""
        if policy:
            self.add("Setting", "node-drain-policy", value=policy)
        use = {"namespace": "prod", "pvcName": claim}
        self.add("Volume", "vol", spec=spec, status={"currentNodeID": attached, "kubernetesStatus": use})
        replicas = []
        for node in nodes:
            state = "running" if attached and node not in failed else "stopped"
            body = {"volumeName": "vol", "nodeID": node, "desireState": state, "healthyAt": ago(DAY)}
            body["failedAt"] = ago(HOUR) if node in failed else ""
            replicas.append(self.add("Replica", f"vol-r-{node}", spec=body, status={"currentState": state}))
        return replicas

    def user(self, node, owner="StatefulSet"):
        self.cluster.disk("data", "ReadWriteOnce", "Filesystem")
        volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
        self.pod("prod", "db", node, {}, owner, volumes=volumes)

    def test_without_its_objects_there_is_one_warning(self):
        self.assertEqual(codes(self.expect("completes")), ["may-hang"])
        self.assertEqual(self.findings(), [("drain-may-block", "longhorn-budget")])

    def test_healthy_volumes_are_only_information(self):
        self.volume(BLOCK_LAST, NODES)
        self.assertEqual(codes(self.expect("completes", "--all --fail-on info")), ["operator-waits"])
        self.assertEqual(self.findings(), [("drain-waits", "longhorn-budget")])

    def test_the_last_replica_names_its_volume_and_claim(self):
        self.volume(BLOCK_LAST, NODES, failed=("n1", "n3"))
        (blocker,) = self.expect("blocks")["blockers"]
        self.assertEqual((blocker["pod"], blocker["cause"]), (f"{LONGHORN}/instance-manager-n2", "last-replica"))
        for text in (blocker["fix"], blocker["reasons"][0]):
            self.assertRegex(text, r"\bvol\b.*prod/app-root")
        self.assertIn(("drain-blocked", "last-replica"), self.findings())
        self.assertIn("prod/app-root", self.scoutctl("drain-plan", "n2", *self.source()).stdout)

    def test_a_live_cluster_and_its_dump(self):
        self.volume(ALLOW_STOPPED, ["n2"])
        self.add("Setting", "backup-target", value="s3://private-bucket")
        server, flags = self.serve()
        for answer in self.live_and_collected(flags, 1):
            self.assertRegex(answer["blockers"][0]["reasons"][0], f"prod/app-root.*{ALLOW_STOPPED}")
        self.assertNotIn("private-bucket", (self.folder / "collected.json").read_text())
        for status in (403, 404):
            server.failures = dict.fromkeys(("volumes", "replicas", "settings"), status)
            for answer in self.live_and_collected(flags, 0):
                self.assertEqual(codes(answer), ["may-hang"])

    def test_each_policy(self):
        cases = {  # the verdict with a VM that migrates, and with a detached volume
            BLOCK_LAST: ("blocks", "blocks"),
            ALLOW_STOPPED: ("blocks", "completes"),
            EVICT_LAST: ("completes", "completes"),
            "block-for-eviction": ("completes", "completes"),
            "always-allow": ("completes", "completes"),
            "a-new-policy": ("unknown", "unknown"),
            None: ("unknown", "unknown"),
        }
        for policy, verdicts in cases.items():
            for verdict, use in zip(verdicts, ({}, {"claim": "idle", "attached": ""}), strict=True):
                with self.subTest(policy=policy, use=use):
                    self.start()
                    self.volume(policy, ["n1"], **use)
                    self.expect(verdict)

    def test_a_volume_in_use_that_goes_offline_is_a_warning(self):
        self.volume("always-allow", ["n2"])
        self.assertIn(("drain-may-block", "volume-offline"), self.findings())

    def test_a_replica_stops_only_with_a_workload_of_its_own_node(self):
        self.user("n2")
        self.volume(ALLOW_STOPPED, ["n2"], "data", "n2")
        self.assertIn("may-hang", codes(self.expect("completes", "n2 --max-unavailable 1")))
        self.start()
        self.user("n3")
        self.volume(ALLOW_STOPPED, ["n2"], "data", "n3")
        self.assertEqual(self.blockers("n2 --max-unavailable 1"), [("n2", "last-replica")])

    def test_replicas_that_cannot_be_moved(self):
        self.volume(EVICT_LAST, ["n2"], dataLocality="strict-local")
        self.assertEqual(self.blockers(), [("n2", "last-replica")])
        self.start()
        self.volume("block-for-eviction", NODES)
        self.expect("unknown")

    def test_replicas_on_closed_nodes_do_not_count(self):
        self.volume(BLOCK_LAST, ["n1", "n2"])
        self.expect("completes")
        self.assertEqual(self.blockers("--all --max-unavailable 2"), [("n1", "last-replica"), ("n2", "last-replica")])
        self.cluster.cordon("n2", 60)
        self.assertEqual(self.blockers("n1 --max-unavailable 1"), [("n1", "last-replica")])

    def test_a_new_node_gets_no_replica_of_a_detached_volume(self):
        self.volume(BLOCK_LAST, NODES)
        self.expect("completes", "--all --surge 1")
        self.start()
        self.volume(ALLOW_STOPPED, ["n1"])
        self.assertEqual(self.blockers("--all --surge 1"), [("n1", "last-replica")])
        self.start()
        self.volume(BLOCK_LAST, NODES, "idle", "")
        self.assertEqual(self.blockers("--all --surge 1"), [("n3", "last-replica")])

    def test_replicas_without_data(self):
        first, second = self.volume(BLOCK_LAST, ["n1", "n2"])
        second["spec"]["healthyAt"] = ""
        self.expect("unknown")  # It is being rebuilt.
        first["spec"]["healthyAt"] = ""
        self.expect("completes")

    def test_volumes_that_stay_attached(self):
        self.volume("always-allow", NODES, "data", "n2")
        self.assertIn(("drain-may-block", "attached-volume"), self.findings())
        self.user("n2", "DaemonSet")
        self.assertEqual(self.blockers(), [("n2", "attached-volume")])

    def test_a_budget_on_a_cordoned_node(self):
        for has_objects in (False, True):
            with self.subTest(has_objects):
                self.start()
                if has_objects:
                    self.volume(BLOCK_LAST, NODES)
                self.cluster.cordon("n1", 60)
                self.expect("completes")  # The VM still uses the node.
                self.cluster.get("Node", "n1")["spec"] = {}
                self.cluster.cordon("n3", 60)
                self.assertEqual(self.blockers(), [("n3", "longhorn-budget")])

    def test_an_unreadable_replica_gives_no_verdict_on_the_others(self):
        _, second = self.volume(BLOCK_LAST, ["n1", "n2"])
        second["spec"]["healthyAt"] = []
        self.assertEqual(codes(self.expect("completes")), ["may-hang"])

    def test_kinds_of_other_groups_are_not_taken_for_longhorns(self):
        self.volume(BLOCK_LAST, ["n2"])
        self.add("Node", "n9", spec={"allowScheduling": True})
        self.cluster.add("harvesterhci.io/v1beta1", "Setting", "node-drain-policy", None, value="always-allow")
        self.cluster.add("example.com/v1", "Replica", "other", spec={"volumeName": "vol", "nodeID": "n3"})
        self.cluster.objects[-1]["spec"]["healthyAt"] = ago(DAY)
        self.assertEqual(self.blockers(), [("n2", "last-replica")])
        self.assertEqual(len(self.expect("blocks")["steps"]), len(NODES))

    def test_harvester_refuses_a_degraded_volume(self):
        self.volume(ALLOW_STOPPED, NODES, failed=["n3"])
        self.cluster.get("Volume", "vol")["status"]["robustness"] = "degraded"
        self.assertNotIn("degraded-volume", [cause for _, cause in self.findings()])
        self.assertIn(("drain-blocked", "degraded-volume"), self.findings("--platform", "harvester"))

    def test_its_pods_are_not_lost_and_stay_on_their_node(self):
        self.volume(BLOCK_LAST, NODES)
        self.pod(LONGHORN, "share-manager-a", "n2", {"longhorn.io/component": "share-manager"}, None)
        large = [{"name": "main", "image": "main", "resources": {"requests": {"memory": "250Gi"}}}]
        labels = {"longhorn.io/component": "backing-image-manager"}
        self.pod(LONGHORN, "backing-image-manager-a", "n2", labels, None, containers=large)
        self.cluster.vm("large", "n3", gib=8)
        answer = self.expect("completes", "n2 n3 --max-unavailable 1")
        self.assertNotIn("pod-lost", codes(answer))
        self.assertEqual([each["target"] for step in answer["steps"] for each in step["migrations"]], ["n1"])

    def test_the_attacher_needs_a_second_replica_unless_all_volumes_detach(self):
        self.pod(LONGHORN, "csi-attacher-a", "n2", {"app": "csi-attacher"})
        self.budget(LONGHORN, "csi-attacher", {"app": "csi-attacher"}, 1, 1)
        self.assertEqual(self.blockers(), [("n2", "storage-budget")])
        self.vmi["spec"]["evictionStrategy"] = "None"
        self.expect("completes", "--all --max-unavailable 3")


class RookTest(LimitsTest):
    def start(self, nodes=NODES):
        super().start(nodes)
        self.osds = [self.daemon("osd", f"{node}-{number}", node) for node in nodes for number in range(2)]

    def daemon(self, kind, name, node):
        labels = {"app": f"rook-ceph-{kind}"}
        labels |= {"topology-location-host": node, "topology-location-root": "default"} if kind == "osd" else {}
        return self.pod("rook-ceph", f"rook-ceph-{kind}-{name}", node, labels, nodeSelector={HOSTNAME: node})

    def default_budget(self, healthy=6):
        selector = {"matchExpressions": [{"key": "app", "operator": "In", "values": ["rook-ceph-osd"]}]}
        self.budget("rook-ceph", "rook-ceph-osd", selector, healthy, 5)

    def host_budgets(self):
        for node in NODES[1:]:
            self.budget("rook-ceph", f"rook-ceph-osd-host-{node}", {"topology-location-host": node}, 2, 2)

    @staticmethod
    def evict(pod):
        del pod["spec"]["nodeName"]
        pod["status"] = {"phase": "Pending"}

    def test_one_node_at_a_time(self):
        self.default_budget()
        for node in NODES:
            self.daemon("mon", node, node)
        self.budget("rook-ceph", "rook-ceph-mon-pdb", {"app": "rook-ceph-mon"}, 3, 2)
        self.assertEqual(codes(self.expect("completes")), ["may-hang"])
        self.assertEqual(self.findings(), [("drain-may-block", "rook-budget")])
        self.assertEqual(self.blockers("--all --max-unavailable 2"), [("n2", "rook-budget")] * 3)

    def test_nodes_of_one_zone_may_be_one_failure_domain(self):
        self.default_budget()
        for zones, verdict in (("aab", "unknown"), ("aaa", "blocks"), ("abb", "blocks")):
            for number, pod in enumerate(self.osds):
                pod["metadata"]["labels"]["topology-location-zone"] = zones[number // 2]
            self.expect(verdict, "--all --max-unavailable 2")

    def test_an_osd_that_is_down_blocks_the_other_nodes(self):
        set_condition(self.osds[0], "Ready", False, HOUR)
        for add_budgets in (self.host_budgets, lambda: self.default_budget(5)):
            self.cluster.objects = [each for each in self.cluster.objects if each["kind"] != "PodDisruptionBudget"]
            add_budgets()
            self.assertEqual(set(self.blockers()), {("n2", "rook-budget"), ("n3", "rook-budget")})

    def test_an_upgrade_that_is_under_way(self):
        self.cluster.cordon("n1", 60)
        monitors = [self.daemon("mon", node, node) for node in NODES]
        for pod in (*self.osds[:2], monitors[0]):
            self.evict(pod)
        self.host_budgets()
        self.budget("rook-ceph", "rook-ceph-mon-pdb", {"app": "rook-ceph-mon"}, 2, 3)
        self.expect("completes")
        self.assertEqual(self.blockers("n2 --max-unavailable 1"), [("n2", "rook-budget")] * 3)


class GuardTest(LimitsTest):
    def guards(self, component, nodes=NODES, healthy=3):
        namespace = f"openshift-{component}"
        for node in NODES:
            self.cluster.get("Node", node)["metadata"]["labels"]["node-role.kubernetes.io/master"] = ""
        self.budget(namespace, f"{component}-guard-pdb", {"app": "guard"}, healthy, 2)
        return [self.pod(namespace, f"{component}-guard-{node}", node, {"app": "guard"}, None) for node in nodes]

    def test_one_node_at_a_time(self):
        self.guards("etcd")
        self.guards("kube-apiserver")
        self.pod("openshift-marketplace", "catalog", "n2", {"olm.catalogSource": "operators"}, None)
        self.assertEqual(codes(self.expect("completes")), ["operator-waits"])
        self.assertEqual(self.findings(), [("drain-waits", "guard-budget")])
        blockers = self.blockers("--all --max-unavailable 2")
        self.assertEqual(sorted(blockers), [("n2", "etcd-budget"), ("n2", "guard-budget")])

    def test_a_member_that_is_down_blocks_the_other_nodes(self):
        set_condition(self.guards("etcd", healthy=2)[0], "Ready", False, HOUR)
        self.assertEqual(self.blockers(), [("n2", "etcd-budget"), ("n3", "etcd-budget")])

    def test_an_upgrade_that_is_under_way(self):
        self.guards("etcd", NODES[1:], healthy=2)
        self.assertEqual(len(self.blockers()), 2)
        self.cluster.cordon("n1", 60)
        self.expect("completes")


class EvictionTest(LimitsTest):
    def api(self, healthy, desired, owner="ReplicaSet"):
        return self.pod("prod", "api", "n2", {"app": "api"}, owner), self.budget(
            "prod", "api", {"app": "api"}, healthy, desired
        )

    def test_a_pending_pod_ignores_its_budgets(self):
        pod, _ = self.api(0, 1)
        self.budget("prod", "second", {"app": "api"}, 0, 1)
        set_condition(pod, "Ready", False, HOUR)
        self.expect("blocks")
        pod["status"]["phase"] = "Pending"
        self.assertEqual(codes(self.expect("completes")), [])

    def test_an_unready_pod(self):
        cases = ((0, 0, None, "blocks"), (0, 1, None, "blocks"), (1, 1, None, "completes"), (1, 0, None, "completes"))
        for healthy, desired, policy, verdict in (*cases, (0, 0, "AlwaysAllow", "completes")):
            with self.subTest(healthy=healthy, desired=desired, policy=policy):
                self.start()
                pod, budget = self.api(healthy, desired)
                budget["spec"]["unhealthyPodEvictionPolicy"] = policy
                set_condition(pod, "Ready", False, HOUR)
                self.expect(verdict)
                self.cluster.cordon("n2", HOUR)
                self.assertEqual(("drain-held", "budget") in self.findings(), verdict == "blocks")

    def test_a_budget_of_pods_with_data_is_kept(self):
        self.api(1, 1, "StatefulSet")
        self.assertEqual(self.blockers(), [("n2", "budget")])

    def test_ignore_pdb(self):
        self.api(1, 1)
        self.budget("shop", "api", {"app": "api"}, 1, 1)
        self.expect("blocks", "--all --ignore-pdb shop/api")
        for name in ("prod/api", "prod/*"):
            (warning,) = self.expect("completes", f"--all --ignore-pdb {name}")["warnings"]
            self.assertEqual((warning["code"], warning["subjects"]), ("budget-ignored", ["prod/api"]))
            self.assertEqual(self.findings("--ignore-pdb", name), [("drain-waits", "budget-ignored")])
            run = self.scoutctl("drain-plan", "n2", "--ignore-pdb", name, *self.source(), exit_code=0)
            self.assertIn("prod/api", run.stdout)

    def test_ignore_pdb_must_name_a_budget(self):
        self.api(1, 1)
        for command in (["drain-plan", "--all"], ["drain-plan", "n2"], ["check"]):
            for name in ("prod/apj", "other/*", "api", "prod/", "/api", "prod/api/x"):
                with self.subTest(command=command, name=name):
                    run = self.scoutctl(*command, "--ignore-pdb", name, *self.source(), exit_code=2)
                    self.assertIn(f"'{name}'", run.stderr)


class HarvesterQuotaTest(LimitsTest):
    def start(self, nodes=NODES):
        super().start(nodes)
        for node in nodes:
            self.cluster.get("Node", node)["metadata"]["labels"]["harvesterhci.io/managed"] = "true"
        self.namespace = self.cluster.get("Namespace", "prod")
        limit = json.dumps({"limit": {"limitsMemory": "6144Mi"}})
        self.namespace["metadata"]["annotations"] = {"field.cattle.io/resourceQuota": limit}
        status = {"hard": {"limits.memory": "6Gi"}, "used": {"limits.memory": "5Gi"}}
        self.quota = self.cluster.add("v1", "ResourceQuota", "default-x7k2p", spec={}, status=status)
        self.quota["metadata"]["labels"] = {"resourcequota.management.cattle.io/default-resource-quota": "true"}

    def migrate(self, exit_code):
        return self.answer("migrate", f"prod/{name_of(self.vmi)}", "--dry-run", *self.source(), exit_code=exit_code)

    def test_each_command_has_a_note(self):
        self.assertEqual(codes(self.expect("completes")), ["quota-raised"])
        self.assertEqual(self.findings(), [("drain-waits", "quota-raised")])
        self.assertIn('"quota-raised"', json.dumps(self.migrate(0)))
        for command in (["where", "prod/app"], ["drain-plan", "n1"]):
            self.assertIn('"quota-raised"', json.dumps(self.answer(*command, *self.source(), exit_code=0)))
        self.quota["status"]["hard"]["limits.memory"] = "60Gi"
        self.assertEqual(codes(self.expect("completes")), [])

    def test_collect_keeps_the_annotations(self):
        _, flags = self.serve()
        for answer in self.live_and_collected(flags, 0):
            self.assertEqual(codes(answer), ["quota-raised"])
        self.quota["metadata"]["annotations"] = {"harvesterhci.io/skipResourceQuotaAutoScaling": "true"}
        for answer in self.live_and_collected(flags, 1):
            self.assertEqual(answer["blockers"][0]["cause"], "quota")

    def test_a_quota_that_is_not_raised_blocks(self):
        def leave_harvester():
            for node in NODES:
                del self.cluster.get("Node", node)["metadata"]["labels"]["harvesterhci.io/managed"]

        def annotate(text):
            self.namespace["metadata"]["annotations"]["field.cattle.io/resourceQuota"] = text

        skip = {"annotations": {"harvesterhci.io/skipResourceQuotaAutoScaling": "true"}}
        changes = {
            "another platform": leave_harvester,
            "another quota": lambda: self.quota["metadata"].pop("labels"),
            "scaling is off": lambda: self.quota["metadata"].update(skip),
            "no annotation": lambda: self.namespace["metadata"].pop("annotations"),
            "no limit in the annotation": lambda: annotate('{"limit": {"limitsMemory": "0", "pods": "5"}}'),
            "a malformed annotation": lambda: annotate('{"limit": '),
            "another resource": lambda: self.quota["status"]["hard"].update({"requests.memory": "1Gi"}),
        }
        for name, change in changes.items():
            with self.subTest(name):
                self.start()
                change()
                self.migrate(1)

    def test_without_the_namespace_it_is_unknown(self):
        self.cluster.objects.remove(self.namespace)
        self.scoutctl("where", "prod/app", *self.source(), exit_code=3)


if __name__ == "__main__":
    unittest.main()
