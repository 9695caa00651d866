# SPDX-License-Identifier: Apache-2.0
"""`check --kubevirt`, and the verdicts for a VM that runs on an outdated launcher."""

import unittest
from xml.etree import ElementTree

from check_test import HealthyCluster
from cluster_builder import DAY, Cluster, set_condition
from harness import AnswerTest, without

IMAGE = "images.example/kubevirt/virt-launcher"
DIGEST = "@sha256:" + "ab" * 32


class Installed(HealthyCluster):
    """Three nodes and the VM `web`, which has two cores and a virtio interface."""

    def __init__(self, version="v1.8.4", methods=("LiveMigrate",), **strategy):
        super().__init__()
        self.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": list(methods), **strategy}
        self.version = version
        for key in ("operatorVersion", "observedKubeVirtVersion", "targetKubeVirtVersion"):
            self.kubevirt["status"][key] = version
        self.set_image(self.web, f"{IMAGE}:{version}")

    def set_image(self, vmi, image):
        vmi["status"]["launcherContainerImageVersion"] = image
        self.launcher(vmi)["spec"]["containers"][0]["image"] = image

    def outdate(self, suffix):
        self.web["metadata"]["labels"]["kubevirt.io/outdatedLauncherImage"] = ""
        self.set_image(self.web, IMAGE + suffix)
        return self

    def unmovable(self, name, strategy, run_strategy="Always"):
        vmi = self.vm(name, "n2", access="ReadWriteOnce")
        set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable", message="not shared")
        vmi["spec"]["evictionStrategy"] = strategy
        self.get("VirtualMachine", name)["spec"]["runStrategy"] = run_strategy
        return vmi

    def kernel(self, version):
        self.get("Node", "n1")["status"]["nodeInfo"]["kernelVersion"] = version


class UpgradeTest(AnswerTest):
    def upgrade(self, cluster, version, exit_code, *words):
        objects = cluster.objects if isinstance(cluster, Cluster) else cluster
        answer = self.answer("check", "--kubevirt", version, "--from", self.dump(objects), *words, exit_code=exit_code)
        self.findings = [(each["code"], each["cause"], *each["subjects"]) for each in answer["findings"]]
        self.plan = answer["kubevirtUpgrade"]
        return {vm["vmi"].removeprefix("prod/"): (vm["outcome"], vm["cause"]) for vm in self.plan["vms"]}


class MethodsTest(UpgradeTest):
    def test_live_migration_moves_each_vm_to_another_node(self):
        self.assertEqual(self.upgrade(Installed(), "v1.9.0", 0), {"web": ("migrates", "")})
        self.assertEqual(self.findings, [])
        self.assertEqual(list(self.plan), ["from", "to", "path", "methods", "seconds", "range", "vms"])
        self.assertEqual([self.plan[key] for key in ("from", "to", "path")], ["1.8.4", "1.9.0", "supported"])
        self.assertIn(self.plan["vms"][0]["target"], ("n2", "n3"))
        self.assertLess(self.plan["range"]["minSeconds"], self.plan["seconds"])
        self.assertLess(self.plan["seconds"], self.plan["range"]["maxSeconds"])

    def test_live_migration_ignores_the_eviction_strategy(self):
        for strategy in ("None", "External"):
            cluster = Installed()
            cluster.web["spec"]["evictionStrategy"] = strategy
            self.assertEqual(self.upgrade(cluster, "1.9", 0), {"web": ("migrates", "")})

    def test_without_a_method_nothing_is_updated(self):
        cluster = Installed(methods=())
        self.assertEqual(self.upgrade(cluster, "1.9", 0), {"web": ("stays-outdated", "no-update-method")})
        self.assertEqual(self.findings, [("upgrade-skips-vm", "no-update-method", "vmi/prod/web")])
        self.assertEqual(self.plan["seconds"], 0)
        self.upgrade(cluster, "1.9", 1, "--fail-on", "warning")

    def test_a_vm_that_cannot_migrate_is_left_alone_without_evict(self):
        cluster = Installed()
        cluster.unmovable("db", "None")
        self.assertEqual(self.upgrade(cluster, "1.9", 0)["db"], ("needs-restart", "rwo-disk"))
        self.assertEqual(self.findings, [("upgrade-skips-vm", "rwo-disk", "vmi/prod/db")])

    def test_evict_follows_the_eviction_strategy_and_the_run_strategy(self):
        cluster = Installed(methods=("LiveMigrate", "Evict"))
        cluster.unmovable("always", "LiveMigrateIfPossible")
        cluster.unmovable("manual", "None", "Manual")
        cluster.unmovable("rerun", "None", "RerunOnFailure")
        cluster.unmovable("refuses", "LiveMigrate")
        cluster.unmovable("external", "External")
        del cluster.unmovable("bare", "None")["metadata"]["ownerReferences"]
        cluster.objects.remove(cluster.get("VirtualMachine", "bare"))
        cluster.give_to_replica_set(cluster.unmovable("replica", "None"))
        expected = {
            "web": ("migrates", ""),
            "always": ("restarts", "evicted"),
            "manual": ("stops", "run-strategy"),
            "rerun": ("stops", "run-strategy"),
            "bare": ("stops", "no-controller"),
            "replica": ("restarts", "evicted"),
            "refuses": ("needs-restart", "rwo-disk"),
            "external": ("stays-outdated", "external-strategy"),
        }
        self.assertEqual(self.upgrade(cluster, "1.9", 1), expected)
        self.assertIn(("upgrade-stops-vm", "run-strategy", "vmi/prod/manual", "vmi/prod/rerun"), self.findings)
        self.assertIn(("upgrade-strands-vm", "rwo-disk", "vmi/prod/refuses"), self.findings)
        self.assertIn(("upgrade-restarts-vm", "evicted", "vmi/prod/always", "vmi/prod/replica"), self.findings)

    def test_evict_alone_migrates_only_by_the_eviction_strategy(self):
        cluster = Installed(methods=("Evict",))
        cluster.vm("plain", "n2")["spec"]["evictionStrategy"] = "None"
        cluster.get("VirtualMachine", "plain")["spec"]["runStrategy"] = "Always"
        self.assertEqual(self.upgrade(cluster, "1.9", 0), {"web": ("migrates", ""), "plain": ("restarts", "evicted")})

    def test_an_evicted_vm_needs_a_node_to_start_on(self):
        cluster = Installed(methods=("LiveMigrate", "Evict"))
        cluster.unmovable("db", "None")["spec"]["nodeSelector"] = {"kubernetes.io/hostname": "n2"}
        self.assertEqual(self.upgrade(cluster, "1.9", 0)["db"], ("restarts", "evicted"))
        cluster.cordon("n2", 60)
        self.assertEqual(self.upgrade(cluster, "1.9", 1)["db"], ("stops", "no-node"))

    def test_a_budget_refuses_an_eviction(self):
        cluster = Installed(methods=("LiveMigrate", "Evict"))
        cluster.unmovable("db", "None")
        spec = {"minAvailable": 1, "selector": {"matchLabels": {"vm.kubevirt.io/name": "db"}}}
        status = {"disruptionsAllowed": 0, "currentHealthy": 1, "desiredHealthy": 1, "expectedPods": 1}
        cluster.add("policy/v1", "PodDisruptionBudget", "db", spec=spec, status=status)
        self.assertEqual(self.upgrade(cluster, "1.9", 1)["db"], ("stays-outdated", "budget"))
        status |= {"disruptionsAllowed": 1, "desiredHealthy": 0}
        spec["minAvailable"] = 0
        self.assertEqual(self.upgrade(cluster, "1.9", 0)["db"], ("restarts", "evicted"))


class TargetsTest(UpgradeTest):
    def test_a_vm_without_a_target_stays_outdated_and_is_not_evicted(self):
        cluster = Installed(methods=("LiveMigrate", "Evict"))
        cluster.pinned("fixed", "n2")
        self.assertEqual(self.upgrade(cluster, "1.9", 1)["fixed"], ("stays-outdated", "pinned"))
        self.assertEqual(self.findings, [("upgrade-strands-vm", "pinned", "vmi/prod/fixed")])

    def test_a_target_pod_needs_capacity(self):
        cluster = Installed()
        for node in ("n1", "n2", "n3"):
            cluster.vm(f"big-{node}", node, 150)
        outcomes = self.upgrade(cluster, "1.9", 1)
        self.assertEqual(outcomes.pop("web"), ("migrates", ""))
        self.assertEqual(set(outcomes.values()), {("stays-outdated", "capacity")})

    def test_one_migration_makes_room_for_another(self):
        cluster = Installed()
        cluster.get("Node", "n3")["status"]["allocatable"]["memory"] = "140Gi"
        cluster.vm("first", "n1", 200)
        cluster.vm("second", "n2", 120)
        self.assertEqual(set(self.upgrade(cluster, "1.9", 0).values()), {("migrates", "")})

    def test_a_cordoned_node_is_no_target(self):
        cluster = Installed()
        cluster.cordon("n2", 60)
        cluster.cordon("n3", 60)
        self.assertEqual(self.upgrade(cluster, "1.9", 1), {"web": ("stays-outdated", "cordoned")})


class DurationTest(UpgradeTest):
    def seconds(self, nodes, **limits):
        cluster = Installed()
        cluster.kubevirt["spec"]["configuration"]["migrations"] = limits
        for i, node in enumerate(nodes):
            cluster.vm(f"vm{i}", node)
        self.upgrade(cluster, "1.9", 0)
        return self.plan["seconds"]

    def test_both_limits_on_parallel_migrations_count(self):
        one = self.seconds([])
        self.assertEqual(self.seconds(["n1", "n2", "n2"]), one)
        self.assertEqual(self.seconds(["n1", "n1", "n1"]), 2 * one)
        self.assertEqual(self.seconds(["n1", "n2", "n2"], parallelMigrationsPerCluster=1), 4 * one)

    def test_evictions_come_in_batches(self):
        for strategy, seconds in (({}, 60), ({"batchEvictionSize": 3, "batchEvictionInterval": "5m0s"}, 900)):
            cluster = Installed(methods=("LiveMigrate", "Evict"), **strategy)
            for i in range(11):
                cluster.unmovable(f"vm{i}", "None")
            self.upgrade(cluster, "1.9", 0)
            self.assertEqual(self.plan["seconds"], seconds)

    def test_a_vm_that_has_just_timed_out_stays_outdated(self):
        cluster = Installed()
        vmi = cluster.vm("busy", "n1", 8)
        reason = "Live migration is not completed after 1200 seconds and has been aborted"
        cluster.fail_in_libvirt(cluster.migration(vmi, "move", 2400), "n2", reason, 2400, 1200)
        self.assertEqual(self.upgrade(cluster, "1.9", 1)["busy"], ("stays-outdated", "not-converging"))

    def test_limits_of_zero_update_nothing(self):
        cluster = Installed(methods=("LiveMigrate", "Evict"), batchEvictionSize=0)
        cluster.kubevirt["spec"]["configuration"]["migrations"] = {"parallelMigrationsPerCluster": 0}
        cluster.unmovable("db", "None")
        expected = {"web": ("stays-outdated", "limit-zero"), "db": ("stays-outdated", "batch-size")}
        self.assertEqual(self.upgrade(cluster, "1.9", 1), expected)


class TableTest(UpgradeTest):
    def test_several_cores_or_threads_do_not_enter_1_8(self):
        for topology in ({"cores": 2, "threads": 1}, {"cores": 1, "threads": 2}):
            for methods in (("LiveMigrate", "Evict"), ()):
                cluster = Installed("v1.7.4", methods)
                cluster.web["spec"]["domain"]["cpu"] |= topology
                self.assertEqual(self.upgrade(cluster, "v1.8.4", 1), {"web": ("needs-restart", "launcher-upgrade")})
                self.assertEqual(self.findings, [("upgrade-strands-vm", "launcher-upgrade", "vmi/prod/web")])

    def test_several_sockets_do(self):
        cluster = Installed("v1.7.4")
        cluster.web["spec"]["domain"]["cpu"] |= {"cores": 1, "sockets": 4}
        self.assertEqual(self.upgrade(cluster, "v1.8.4", 0), {"web": ("migrates", "")})

    def test_a_later_patch_or_a_build_without_a_tag_may_have_the_fix(self):
        cluster = Installed("v1.7.4")
        self.assertEqual(self.upgrade(cluster, "v1.8.9", 3), {"web": ("unknown", "launcher-upgrade")})
        cluster.set_image(cluster.web, IMAGE + DIGEST)
        cluster.kubevirt["status"] |= dict.fromkeys(("observedKubeVirtVersion", "targetKubeVirtVersion"), DIGEST[1:])
        self.assertEqual(self.upgrade(cluster, "v1.8.4", 3), {"web": ("unknown", "launcher-upgrade")})

    def test_1_9_frees_a_vm_that_1_8_has_stranded(self):
        self.assertEqual(self.upgrade(Installed().outdate(":v1.7.4"), "v1.9.0", 0), {"web": ("migrates", "")})

    def test_segmentation_offload_needs_virtio_a_new_kernel_and_a_rhel_machine(self):
        self.assertEqual(self.upgrade(Installed("v1.6.2"), "v1.7.0", 3), {"web": ("unknown", "launcher-upgrade")})
        old_kernel, other_model, other_build = (Installed("v1.6.2") for _ in range(3))
        old_kernel.kernel("5.15.0-119-generic")
        other_model.web["spec"]["domain"]["devices"]["interfaces"][0]["model"] = "e1000e"
        other_build.web["status"]["machine"]["type"] = "q35"
        for cluster in (old_kernel, other_model, other_build):
            self.assertEqual(self.upgrade(cluster, "v1.7.0", 0), {"web": ("migrates", "")})

    def test_old_machine_types_may_be_dropped(self):
        for installed, wanted, expected in (
            ("v1.11.0", "1.12", ("unknown", "machine-type")),
            ("v1.9.0", "1.10", ("migrates", "")),
        ):
            cluster = Installed(installed)
            cluster.web["status"]["machine"]["type"] = "pc-q35-rhel8.6.0"
            cluster.vm("new", "n2")
            for node in ("n1", "n2", "n3"):
                cluster.get("Node", node)["metadata"]["labels"]["machine-type.node.kubevirt.io/pc-q35-rhel8.6.0"] = (
                    "true"
                )
            self.assertEqual(self.upgrade(cluster, wanted, 3), {"web": expected, "new": ("migrates", "")})


class VersionsTest(UpgradeTest):
    def test_a_bad_version_is_a_usage_error(self):
        dump = self.dump(Installed().objects)
        for text in ("", "latest", "1", "1.9x", "1.9.0.1", "1.9.", "v1.9.0-a b", "1.99999999999", DIGEST[1:]):
            run = self.scoutctl("check", "--kubevirt", text, "--from", dump, exit_code=2)
            self.assertEqual(run.stdout, "")
            self.assertIn("--kubevirt", run.stderr)

    def test_unsupported_paths_are_errors(self):
        for installed, wanted, path in (
            ("v1.8.4", "v1.7.4", "downgrade"),
            ("v1.8.4", "v1.8.2", "downgrade"),
            ("v1.7.4", "v1.9.0", "skips-minor"),
        ):
            self.upgrade(Installed(installed), wanted, 1)
            self.assertEqual((self.plan["path"], self.findings), (path, [("upgrade-unsupported", path)]))

    def test_the_installed_version_updates_only_outdated_vms(self):
        for wanted in ("v1.8.4", "1.8.4", "1.8"):
            cluster = Installed().outdate(":v1.8.2")
            cluster.vm("new", "n2")
            self.assertEqual(self.upgrade(cluster, wanted, 0), {"web": ("migrates", ""), "new": ("current", "")})
            self.assertEqual(self.plan["path"], "same")

    def test_another_build_of_the_installed_release_updates_every_vm(self):
        for installed, wanted in (("v1.9.0-rc.1", "v1.9.0"), ("1.8.4-150700.3.1", "1.8.4-150700.3.2")):
            self.assertEqual(self.upgrade(Installed(installed), wanted, 0), {"web": ("migrates", "")})

    def test_a_version_outside_the_table_is_unknown(self):
        for installed, wanted in (("v1.9.0", "1.10"), ("v1.5.2", "1.6"), ("v1.8.4", "4.22")):
            self.upgrade(Installed(installed), wanted, 3)
            self.assertEqual(self.findings, [("not-checked", "unknown-version")])

    def test_an_installed_version_that_cannot_be_read_is_unknown(self):
        self.assertEqual(self.upgrade(Installed("latest"), "1.9", 3), {"web": ("unknown", "launcher-upgrade")})
        self.assertEqual((self.plan["from"], self.plan["path"]), (None, "unknown"))
        self.assertIn(("not-checked", "unknown-version"), self.findings)

    def test_an_unfinished_rollout_is_unknown(self):
        cluster = Installed()
        cluster.kubevirt["status"] |= {"phase": "Deploying", "targetKubeVirtVersion": "v1.9.0"}
        self.upgrade(cluster, "v1.9.0", 3)
        self.assertEqual(self.findings, [("not-checked", "rollout")])

    def test_missing_input_is_never_a_pass(self):
        cluster = Installed(methods=("LiveMigrate", "Evict"))
        cluster.unmovable("db", "None")
        self.upgrade(cluster, "1.9", 0)
        for kind in ("KubeVirt", "Pod", "VirtualMachineInstance", "VirtualMachine", "Node"):
            with self.subTest(kind):
                self.upgrade(without(cluster.objects, kind), "1.9", 3)


class OutputTest(UpgradeTest):
    def setUp(self):
        super().setUp()
        self.cluster = Installed("v1.7.4")
        self.words = ("check", "--kubevirt", "v1.8.4", "--from", self.dump(self.cluster.objects))

    def test_many_vms_fit_one_screen(self):
        for i in range(60):
            self.cluster.vm(f"vm{i}", "n1")
            self.cluster.unmovable(f"db{i}", "None")
        self.dump(self.cluster.objects)
        text = self.scoutctl(*self.words, exit_code=1).stdout
        self.assertLessEqual(len(text.splitlines()), 40)
        self.assertRegex(text.splitlines()[0], r"1\.7\.4 .*1\.8\.4")
        self.assertIn("harvester/issues/11615", text)

    def test_names_and_junit(self):
        self.assertEqual(self.scoutctl(*self.words, "-o", "name", exit_code=1).stdout, "vmi/web -n prod\n")
        suite = ElementTree.fromstring(self.scoutctl(*self.words, "-o", "junit", exit_code=1).stdout)[0]
        self.assertEqual(suite.get("failures"), "1")

    def test_a_namespace_limits_the_vms(self):
        self.assertEqual(self.upgrade(self.cluster, "v1.8.4", 0, "-n", "kubevirt"), {})

    def test_flags_of_the_other_check_are_refused(self):
        for words in (("-o", "html"), ("--code", "drain-blocked"), ("--surge", "1")):
            self.scoutctl(*self.words, *words, exit_code=2)
        self.scoutctl("check", *self.words[3:], "--code", "upgrade-stops-vm", exit_code=2)


class OutdatedLauncherTest(AnswerTest):
    def verdicts(self, cluster):
        answer = self.answer("where", "prod/web", "--from", self.dump(cluster.objects))
        self.rules = {reason.get("rule") for node in answer["nodes"] for reason in node["reasons"]}
        self.notes = answer["noteCodes"]
        return {node["verdict"] for node in answer["nodes"]}

    def test_every_command_names_the_known_failure(self):
        cluster = Installed().outdate(":v1.7.4")
        self.assertEqual((self.verdicts(cluster), self.rules), ({"cannot"}, {"launcher-upgrade"}))
        source = ("--from", self.dump(cluster.objects))
        move = self.answer("migrate", "prod/web", "--dry-run", *source, exit_code=1)
        self.assertEqual(
            (move["verdict"], [each["code"] for each in move["reasons"]]), ("refused", ["launcher-upgrade"])
        )
        self.assertIn("force", move["noteCodes"])
        (blocker,) = self.answer("drain-plan", "--all", *source, exit_code=1)["blockers"]
        self.assertEqual((blocker["cause"], blocker["commands"]), ("launcher-upgrade", ["virtctl restart web -n prod"]))
        findings = self.answer("check", *source, exit_code=1)["findings"]
        expected = [("drain-blocked", "launcher-upgrade"), ("vm-outdated", "launcher-upgrade")]
        self.assertEqual([(each["code"], each["cause"]) for each in findings], expected)
        self.assertIn("virtctl restart web -n prod", self.scoutctl("describe", "prod/web", *source, exit_code=1).stdout)

    def test_tags_of_vendors_and_tags_with_a_digest_are_read(self):
        for suffix in (":1.7.4-150700.3.24.2", ":v1.7.4" + DIGEST):
            self.assertEqual(self.verdicts(Installed().outdate(suffix)), {"cannot"})

    def test_the_pod_has_the_image_if_the_status_does_not(self):
        cluster = Installed().outdate(":v1.7.4")
        del cluster.web["status"]["launcherContainerImageVersion"]
        self.assertEqual(self.verdicts(cluster), {"cannot"})

    def test_an_image_without_a_version_gives_a_note(self):
        for suffix in (DIGEST, ":v4.21.3", ":latest"):
            self.assertEqual(self.verdicts(Installed().outdate(suffix)), {"can"})
            self.assertIn("launcher-upgrade", self.notes)

    def test_a_possible_failure_is_unknown(self):
        self.assertEqual(self.verdicts(Installed("v1.7.0").outdate(":v1.6.2")), {"unknown"})
        self.assertEqual(self.rules, {"launcher-upgrade"})

    def test_the_new_launcher_counts_during_a_rollout(self):
        cluster = Installed("v1.7.4")
        cluster.kubevirt["status"]["targetKubeVirtVersion"] = "v1.8.4"
        self.assertEqual(self.verdicts(cluster), {"can"})
        self.assertEqual(self.verdicts(cluster.outdate(":v1.7.4")), {"cannot"})

    def test_other_vms_and_versions_get_no_alarm(self):
        one_core, passthrough = (Installed().outdate(":v1.7.4") for _ in range(2))
        one_core.web["spec"]["domain"]["cpu"]["cores"] = 1
        passthrough.web["spec"]["domain"]["cpu"]["model"] = "host-passthrough"
        for cluster in (one_core, passthrough, Installed().outdate(":v1.8.0"), Installed("v1.9.0").outdate(":v1.7.4")):
            self.assertNotIn("cannot", self.verdicts(cluster))
            self.assertNotIn("launcher-upgrade", [*self.rules, *self.notes])


if __name__ == "__main__":
    unittest.main()
