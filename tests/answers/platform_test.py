# SPDX-License-Identifier: Apache-2.0
"""The upgrade of each platform: a healthy cluster completes, and a real blocker is the only one that is named."""

import re
import unittest

from api_server import ApiServer
from cluster_builder import DAY, ago, name_of
from harness import AnswerTest
from platform_clusters import CLUSTERS, ClusterApi, Harvester, KubeadmWithLonghorn, OpenShift
from platform_workloads import HOSTNAME, key_of

WITH_LONGHORN = ("harvester", "harvester with a witness", "longhorn")
WITH_ROOK = ("rook", "openshift", "compact openshift")
OPENSHIFT = ("openshift", "compact openshift")
RELAXES = re.compile(
    r"(?<!not )(?<!never )\b(relax|delete|remove|lower|raise|edit|patch|ignore)\b[^.;,]*\b(pdb|PodDisruptionBudget|budget)",
    re.IGNORECASE,
)


def blocked(answer):
    return {blocker["pod"] or blocker["vmi"] or blocker["object"].partition("/")[2] for blocker in answer["blockers"]}


def shut_down(answer):
    return {each["vmi"] for each in answer["shutdowns"]}


def errors(report):
    """The subjects of errors, without their kind."""
    findings = [each for each in report["findings"] if each["severity"] == "error"]
    return {subject.partition("/")[2] for each in findings for subject in each["subjects"] or [f"/{each['code']}"]}


def advises_relaxing(problem):
    return any(RELAXES.search(text) for text in (problem["fix"] or "", *problem["commands"]))


class PlatformTest(AnswerTest):
    def on_each(self, names, test):
        for name in names:
            with self.subTest(name):
                test(CLUSTERS[name]())

    def rehearse(self, cluster, verdict, *flags):
        answer = self.answer("drain-plan", "--all", *flags, "--from", self.dump(cluster.items()))
        self.assertEqual(answer["verdict"], verdict, (answer["blockers"], answer["unknowns"]))
        return answer

    def check(self, cluster):
        return self.answer("check", "--from", self.dump(cluster.items()))

    def assert_blocked_by(self, cluster, *culprits):
        """Both commands name these objects and no others. Returns the blockers and the findings."""
        answer, report = self.rehearse(cluster, "blocks"), self.check(cluster)
        self.assertEqual(blocked(answer), set(map(key_of, culprits)))
        self.assertEqual(errors(report), blocked(answer))
        self.assertEqual(shut_down(answer), set())
        return [*answer["blockers"], *report["findings"]]

    def assert_budgets_are_kept(self, problems):
        self.assertEqual([each for each in problems if advises_relaxing(each)], [])


class HealthyTest(PlatformTest):
    def test_the_upgrade_completes(self):
        def test(cluster):
            answer = self.answer("drain-plan", "--all", "--from", self.dump(cluster.items()), exit_code=0)
            self.assertEqual((answer["platform"], answer["verdict"]), (cluster.platform, "completes"))
            self.assertEqual((answer["blockers"], answer["shutdowns"], answer["unknowns"]), ([], [], []))
            self.assertCountEqual([node for step in answer["steps"] for node in step["nodes"]], cluster.machines)
            moved = {each["vmi"] for step in answer["steps"] for each in step["migrations"]}
            self.assertEqual(moved, set(map(key_of, cluster.of_kind("VirtualMachineInstance"))))
            self.assertEqual({each["code"] for each in answer["warnings"]} & {"pod-lost", "may-fail", "other-choice"}, set())

        self.on_each(CLUSTERS, test)

    def test_check_reports_no_error(self):
        def test(cluster):
            report = self.check(cluster)
            self.assertEqual(errors(report), set())
            # virt-scout is not installed, so only the VMs' protection is unknown.
            self.assertLessEqual({f["cause"] for f in report["findings"] if f["severity"] == "unknown"}, {"protection"})
            self.assert_budgets_are_kept(report["findings"])

        self.on_each(CLUSTERS, test)

    def test_openshift_drains_its_workers_by_zone_and_then_by_age(self):
        steps = self.rehearse(OpenShift(), "completes")["steps"]
        workers = [node for step in steps for node in step["nodes"] if node.startswith("worker")]
        self.assertEqual(workers, ["worker-4", "worker-2", "worker-3", "worker-1", "worker-0"])

    def test_cluster_api_adds_the_node_that_a_full_cluster_needs(self):
        cluster = ClusterApi()
        for node in cluster.workers:
            cluster.guest(f"big-{node}", node, 80)
        self.rehearse(cluster, "completes")
        self.rehearse(cluster, "blocks", "--platform", "kubernetes")
        self.rehearse(cluster, "completes", "--platform", "kubernetes", "--surge", "1")

    def test_harvester_raises_ranchers_quota_for_a_migration(self):
        cluster = Harvester()
        quota = cluster.add_full_quota()
        answer = self.rehearse(cluster, "completes")
        self.assertEqual((shut_down(answer), errors(self.check(cluster))), (set(), set()))
        quota["metadata"]["annotations"] = {"harvesterhci.io/skipResourceQuotaAutoScaling": "true"}
        answer = self.answer("drain-plan", "--all", "--from", self.dump(cluster.items()))
        self.assertEqual(blocked(answer) | shut_down(answer), set(map(key_of, cluster.of_kind("VirtualMachine"))))


class BlockerTest(PlatformTest):
    def test_a_vm_with_a_read_write_once_disk(self):
        """Harvester too waits for ever: it stops VMs whose migration fails, and KubeVirt starts none for this VM."""

        def test(cluster):
            problems = self.assert_blocked_by(cluster, cluster.add_unshared_guest("db", cluster.workers[1]))
            self.assertEqual(problems[0]["cause"], "rwo-disk")

        self.on_each(CLUSTERS, test)

    def test_a_vm_that_fits_no_other_node(self):
        def test(cluster):
            node = cluster.workers[1]
            cluster.get("Node", node)["status"]["allocatable"]["memory"] = "512Gi"
            vmi = cluster.guest("huge", node, 200)
            if cluster.platform != "harvester":
                self.assert_blocked_by(cluster, vmi)
                return
            self.assertEqual(shut_down(self.rehearse(cluster, "completes")), {key_of(vmi)})
            report = self.check(cluster)
            self.assertEqual(errors(report), {key_of(vmi)})
            self.assertIn("platform-stops-vm", [each["code"] for each in report["findings"]])

        # Cluster API would add another large node.
        self.on_each(CLUSTERS.keys() - {"cluster-api"}, test)

    def test_harvester_stops_each_vm_that_has_a_node_selector(self):
        """GetAllNonLiveMigratableVMINames does not look at which nodes match."""
        for selector in ({HOSTNAME: "harvester-1"}, {"harvesterhci.io/managed": "true"}):
            with self.subTest(selector):
                cluster = Harvester()
                cluster.guest("db", "harvester-1", selector=selector)
                self.assertEqual(shut_down(self.rehearse(cluster, "completes")), {"prod/db"})

    def test_harvester_on_one_node_stops_every_vm(self):
        cluster = Harvester(hosts=1)
        vms = set(map(key_of, cluster.of_kind("VirtualMachine")))
        self.assertEqual(shut_down(self.rehearse(cluster, "completes")), vms)

    def test_a_users_budget_that_allows_nothing(self):
        def test(cluster):
            problems = self.assert_blocked_by(cluster, cluster.add_strict_budget("billing", cluster.workers[1]))
            self.assertTrue(advises_relaxing(problems[0]), problems[0])
            self.rehearse(cluster, "completes", "--ignore-pdb", "prod/billing")

        self.on_each(CLUSTERS, test)

    def test_one_blocker_does_not_hide_another_on_its_node(self):
        def test(cluster):
            node = cluster.workers[0]
            self.assert_blocked_by(
                cluster, cluster.add_unshared_guest("db", node), cluster.add_strict_budget("b", node)
            )

        self.on_each(("longhorn", "compact openshift"), test)

    def test_the_only_replica_of_an_attached_volume(self):
        def test(cluster):
            cluster.guest("db", cluster.workers[0])
            cluster.longhorn.add_volume(cluster.get("PersistentVolume", "pvc-db-root"), cluster.workers[1:2])
            refused = [cluster.get("PersistentVolumeClaim", "db-root")] if cluster.platform == "harvester" else []
            problems = self.assert_blocked_by(cluster, cluster.longhorn.managers[cluster.workers[1]], *refused)
            self.assertIn("db-root", str(problems[0]["reasons"]))
            self.assert_budgets_are_kept(problems)

        self.on_each(WITH_LONGHORN, test)

    def test_the_last_healthy_replica_of_a_degraded_volume(self):
        cluster = KubeadmWithLonghorn()
        cluster.guest("db", "worker-1")
        volume = cluster.get("PersistentVolume", "pvc-db-root")
        cluster.longhorn.add_volume(volume, cluster.workers, failed=("worker-1", "worker-3"))
        self.assert_budgets_are_kept(self.assert_blocked_by(cluster, cluster.longhorn.managers["worker-2"]))

    def test_the_drain_policy_decides_about_a_stopped_replica(self):
        def test(cluster):
            cluster.disk("archive", "ReadWriteOnce", "Block")
            cluster.longhorn.add_volume(cluster.get("PersistentVolume", "pvc-archive"), cluster.workers[1:2])
            if cluster.platform == "harvester":
                self.rehearse(cluster, "completes", "--platform", "kubernetes")
                self.assert_blocked_by(cluster, cluster.get("PersistentVolumeClaim", "archive"))
            else:
                self.assert_blocked_by(cluster, cluster.longhorn.managers[cluster.workers[1]])

        self.on_each(("harvester", "longhorn"), test)

    def test_an_osd_that_is_down(self):
        def test(cluster):
            self.assert_budgets_are_kept(self.assert_blocked_by(cluster, *cluster.rook.lose_an_osd()))

        self.on_each(WITH_ROOK, test)

    def test_a_ceph_monitor_that_is_down(self):
        def test(cluster):
            self.assert_budgets_are_kept(self.assert_blocked_by(cluster, *cluster.rook.lose_a_monitor()))

        self.on_each(WITH_ROOK, test)

    def test_an_etcd_member_that_is_down(self):
        def test(cluster):
            self.assert_budgets_are_kept(self.assert_blocked_by(cluster, *cluster.lose_an_etcd_member()))

        self.on_each(OPENSHIFT, test)

    def test_a_step_with_two_members_of_a_quorum(self):
        for name, nodes, expected in (
            ("rook", ("worker-1", "worker-2"), ("rook-ceph-mon", "rook-ceph-osd")),
            ("openshift", ("master-0", "master-1"), ("etcd-guard",)),
            ("longhorn", ("worker-1", "worker-2", "worker-3"), ("csi-attacher",)),
        ):
            with self.subTest(name):
                answer = self.answer("drain-plan", *nodes, "--from", self.dump(CLUSTERS[name]().items()), exit_code=1)
                for part in expected:
                    blockers = [each for each in answer["blockers"] if part in (each["pod"] or "")]
                    self.assertTrue(blockers, part)
                    self.assert_budgets_are_kept(blockers)

    def test_a_drain_that_an_operator_has_held_for_a_day(self):
        def test(cluster):
            node = cluster.masters[1] if cluster.platform == "openshift" else cluster.workers[1]
            for vmi in cluster.of_kind("VirtualMachineInstance"):
                if vmi["status"]["nodeName"] == node:
                    cluster.remove_guest(vmi)
            if cluster.platform == "openshift":
                cluster.lose_an_etcd_member()
            elif hasattr(cluster, "rook"):
                cluster.rook.lose_an_osd()
            cluster.cordon(node, DAY)
            findings = self.check(cluster)["findings"]
            self.assertEqual([f["subjects"] for f in findings if f["code"] == "drain-held"], [[f"node/{node}"]])
            self.assert_budgets_are_kept(findings)

        self.on_each(("longhorn", "rook", "openshift"), test)


class CollectTest(PlatformTest):
    def test_a_collected_dump_gives_the_same_answer(self):
        def test(cluster):
            if hasattr(cluster, "longhorn"):
                cluster.guest("db", cluster.workers[0])
                cluster.longhorn.add_volume(cluster.get("PersistentVolume", "pvc-db-root"), cluster.workers[1:2])
            if cluster.platform == "harvester":
                cluster.add_full_quota()
            for node in cluster.workers:
                cluster.get("Node", node)["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(-30000 * DAY)
            # The mock tells resources apart by name alone.
            homonyms = {("longhorn.io/v1beta2", "Node"), ("harvesterhci.io/v1beta1", "Setting")}
            objects = [each for each in cluster.items() if (each["apiVersion"], each["kind"]) not in homonyms]
            with ApiServer(sorted(objects, key=name_of)) as server:
                server.page_size = 500
                (self.folder / "kubeconfig").write_text(server.kubeconfig())
                self.scoutctl("collect", "--kubeconfig", "kubeconfig", "-o", f"{id(cluster)}.json", exit_code=0)
            collected = self.answer("drain-plan", "--all", "--from", f"{id(cluster)}.json")
            whole = self.answer("drain-plan", "--all", "--from", self.dump(server.objects))
            for key in ("platform", "verdict", "steps", "blockers", "shutdowns", "unknowns"):
                self.assertEqual(collected[key], whole[key], key)

        self.on_each(("harvester", "openshift", "cluster-api"), test)


if __name__ == "__main__":
    unittest.main()
