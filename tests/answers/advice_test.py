# SPDX-License-Identifier: Apache-2.0
"""Advice shows its cost, names what is lost, and leaves out what would harm the VM."""

import copy
import json
import os
import unittest
from pathlib import Path

from cluster_builder import DAY, ago, end_pod, set_condition, set_phase
from fixes_test import FaultyCluster
from harness import AnswerTest, without

DATA = os.environ.get("SCOUT_TEST_DATA")
VM = "prod/db"
COMMANDS = (
    "check -o wide",
    "check -o html",
    "check --kubevirt 1.9 -o wide",
    "drain-plan n2 -o wide",
    "drain-plan --all -o wide",
    f"why {VM}",
    f"describe {VM}",
    f"protection {VM}",
    "stuck -A",
)
ADVISES_A_STOP = r"--stop|virtctl (restart|stop) db|(?<!not )(?<!you )\b(restart (it|the VM)|(or|otherwise) stop the VM)"


class RiskyCluster(FaultyCluster):
    """Each hazard changes the VM db."""

    run_strategy = "Always"

    @property
    def db(self):
        return self.get("VirtualMachine", "db")

    @property
    def vmi(self):
        return self.get("VirtualMachineInstance", "db")

    def own_template(self):
        self.db["spec"]["template"] = copy.deepcopy(self.db["spec"]["template"])
        return self.db["spec"]["template"]["spec"]

    def no_hook(self, name, node, **options):
        del self.launcher(self.vm(name, node, **options))["spec"]["containers"][0]["lifecycle"]

    def holds_a_drain(self, name, node):
        self.rwo_disk(name, node)
        self.cordon(node, 600)

    def deleted_claim(self):
        self.get("PersistentVolumeClaim", "db-root")["metadata"]["deletionTimestamp"] = ago(600)

    def once(self):
        self.db["spec"]["runStrategy"] = "Once"

    def blank_disk(self):
        self.disk("db-new", "ReadWriteMany", "Block")
        self.db["spec"]["updateVolumesStrategy"] = "Migration"
        self.own_template()["volumes"][0]["persistentVolumeClaim"]["claimName"] = "db-new"

    def scratch_disk(self):
        self.vmi["spec"]["volumes"].append({"name": "scratch", "emptyDisk": {"capacity": "1Gi"}})
        self.vmi["spec"]["domain"]["devices"]["disks"].append({"name": "scratch", "disk": {}})


def cluster_with(fault, *hazards):
    cluster = RiskyCluster()
    getattr(cluster, fault)("db", "n2")
    for hazard in hazards:
        getattr(cluster, hazard)()
    return cluster


class AdviceCase(AnswerTest):
    def finding(self, source, code, *words):
        path = source if isinstance(source, Path) else self.dump(source.objects)
        (found,) = [each for each in self.answer("check", "--from", path, *words)["findings"] if each["code"] == code]
        return found

    def text(self, cluster, command):
        return self.scoutctl(*command.split(), "--from", self.dump(cluster.objects)).stdout

    def assert_refused(self, advice, code):
        self.assertEqual((advice["cost"], advice["commands"], advice["actions"]), ("refused", [], []))
        self.assertIn(code, [each["code"] for each in advice["risks"]])


class CostTest(AdviceCase):
    def test_the_cost_in_json_and_in_words(self):
        for faults, cost, types, words in (
            (["pinned"], "none", ["patch"], "no downtime"),
            (["pinned_with_stage"], "downtime", ["patch", "restart"], "a restart"),
            (["pinned_with_stage", "scratch_disk"], "loses-state", ["patch", "restart"], "scratch"),
        ):
            with self.subTest(faults):
                cluster = cluster_with(*faults)
                (blocker,) = json.loads(self.text(cluster, "drain-plan n2 -o json"))["blockers"]
                for advice in (self.finding(cluster, "drain-blocked"), blocker):
                    self.assertEqual((advice["cost"], [each["type"] for each in advice["actions"]]), (cost, types))
                for command in ("check", "check -o html", "drain-plan n2"):
                    self.assertIn(words, self.text(cluster, command))

    def test_the_example_of_a_group_has_its_loss(self):
        cluster = cluster_with("no_strategy", "scratch_disk")
        cluster.no_strategy("shop", "n2")
        self.assertRegex(self.text(cluster, "check"), r"(?s)scratch.*virtctl restart db")

    def test_an_unknown_cost_names_what_is_missing(self):
        cluster = cluster_with("pending_restart")
        cluster.objects = without(cluster.objects, "PersistentVolumeClaim")
        found = self.finding(cluster, "vm-needs-restart")
        self.assertEqual(found["cost"], "unknown")
        self.assertIn("db-root", found["fix"])

    def test_the_cpu_patch_keeps_the_common_features(self):
        found = self.finding(cluster_with("newest_cpu"), "drain-blocked")
        cpu = json.loads(found["actions"][0]["patch"])["spec"]["template"]["spec"]["domain"]["cpu"]
        self.assertLessEqual({"md-clear", "ssbd", "stibp"}, {each["name"] for each in cpu["features"]})
        self.assertEqual(found["fix"].count("avx512vnni"), 1)
        self.assertNotIn("md-clear", found["fix"])

    def test_a_shutdown_can_leave_the_vm_off(self):
        for strategy, stays_off in (("Always", False), ("RerunOnFailure", True), ("Manual", True)):
            with self.subTest(strategy):
                cluster = cluster_with("host_device")
                cluster.db["spec"]["runStrategy"] = strategy
                self.assertEqual("--stop" in self.finding(cluster, "drain-blocked")["fix"], stays_off)
                cluster.vmi["spec"]["evictionStrategy"] = "LiveMigrateIfPossible"
                (shutdown,) = json.loads(self.text(cluster, "drain-plan n2 -o json"))["shutdowns"]
                self.assertEqual(shutdown["staysOff"], stays_off)
                for command in ("check", "drain-plan n2"):
                    self.assertEqual("--stop" in self.text(cluster, command), stays_off)


class RefusalTest(AdviceCase):
    def test_no_words_advise_a_refused_stop(self):
        for fault in ("pending_restart", "host_device", "holds_a_drain", "no_strategy", "newest_cpu"):
            self.assertRegex(self.text(cluster_with(fault), COMMANDS[0]), ADVISES_A_STOP)
            for hazard, name in (("deleted_claim", "db-root"), ("once", "Once"), ("blank_disk", "db-new")):
                with self.subTest(fault=fault, hazard=hazard):
                    cluster = cluster_with(fault, hazard)
                    texts = [self.text(cluster, command) for command in COMMANDS]
                    self.assertIn(name, texts[0])
                    for line in "".join(texts).splitlines():
                        self.assertNotRegex(line, ADVISES_A_STOP)

    def test_a_group_names_its_exception(self):
        for other in ("app", "shop"):
            cluster = cluster_with("no_strategy", "once")
            cluster.no_strategy(other, "n2")
            found = self.finding(cluster, "drain-shuts-down")
            self.assertEqual({each["object"] for each in found["actions"]}, {f"vm/prod/{other}"})
            self.assertEqual(found["cost"], "downtime")
            self.assertIn(VM, found["fix"])
            self.assertRegex(self.text(cluster, "drain-plan n2"), f"Fix.*{VM}")
            cluster = cluster_with("no_hook", "deleted_claim")
            cluster.no_hook(other, "n2")
            self.assertRegex(self.text(cluster, "protection -A"), f"Fix.*{VM}.*\\n.*db-root")

    def test_another_claim_is_reported_at_once(self):
        cluster = cluster_with("vm", "blank_disk")
        self.assertEqual(self.finding(cluster, "wrong-disk")["cause"], "disk-rejected")
        del cluster.db["spec"]["updateVolumesStrategy"]
        found = self.finding(cluster, "vm-unhealthy")
        self.assertEqual((found["cause"], found["commands"]), ("disk-change", []))
        for claim in ("db-root", "db-new"):
            self.assertIn(claim, found["fix"])

    def test_a_stale_claim_is_an_error_and_is_not_copied(self):
        cluster = cluster_with("rwo_disk")
        cluster.disk("db-new", "ReadWriteOnce", "Block")
        volume = {"name": "root", "persistentVolumeClaim": {"claimName": "db-new"}}
        cluster.launcher(cluster.vmi)["spec"]["volumes"] = [volume]
        self.assertEqual([each["type"] for each in self.finding(cluster, "wrong-disk")["actions"]], ["json-patch"])
        self.assert_refused(self.finding(cluster, "drain-blocked"), "disk-change")

    def test_no_migration_to_a_stale_claim(self):
        cluster = cluster_with("vm")
        cluster.disk("db-new", "ReadWriteMany", "Block")
        volume = {"name": "root", "persistentVolumeClaim": {"claimName": "db-new"}}
        cluster.launcher(cluster.vmi)["spec"]["volumes"] = [volume]
        answer = self.answer("migrate", VM, "--dry-run", "--from", self.dump(cluster.objects), exit_code=1)
        self.assertIn("disk-change", [each["code"] for each in answer["reasons"]])

    def test_a_shutdown_that_harms_a_disk_is_an_error(self):
        for hazard, exit_code in (("blank_disk", 1), ("deleted_claim", 1), ("scratch_disk", 0)):
            dump = self.dump(cluster_with("no_strategy", hazard).objects)
            for command in ("check", "drain-plan --all"):
                self.scoutctl(*command.split(), "--from", dump, exit_code=exit_code)

    def test_a_node_in_a_drain_is_not_uncordoned(self):
        cluster = cluster_with("cordoned_targets")
        for node in ("n2", "n3"):
            cluster.get("Node", node)["metadata"]["annotations"]["virt-scout.io/drain"] = "{}"
        self.assertEqual(self.finding(cluster, "drain-blocked")["commands"], [])

    def test_no_node_to_start_on(self):
        cluster = cluster_with("pending_restart")
        cluster.own_template()["nodeSelector"] = {"rack": "gone"}
        self.assert_refused(self.finding(cluster, "vm-needs-restart"), "no-node")
        for command in ("why", "describe"):
            self.assert_refused(json.loads(self.text(cluster, f"{command} {VM} -o json"))["problems"][0], "no-node")

    def test_no_migration_without_a_target(self):
        cluster = RiskyCluster()
        cluster.no_hook("db", "n2", selector={"kubernetes.io/hostname": "n2"})
        self.assert_refused(self.finding(cluster, "vm-unprotected"), "no-target")
        self.assert_refused(json.loads(self.text(cluster, f"protection {VM} -o json"))["vms"][0], "no-target")
        for command in (*COMMANDS, f"protection {VM} -o json"):
            self.assertNotIn("scoutctl migrate", self.text(cluster, command))

    def test_baseline_lists_no_refused_restart(self):
        answer = json.loads(self.text(cluster_with("vm", "deleted_claim"), "baseline -o json"))
        self.assertEqual(answer["vmsToRestart"], ["prod/web"])
        self.assert_refused(answer["restartRisks"][0], "claim-deleted")

    def test_where_advises_no_refused_restart(self):
        for hazards in ([], ["once"]):
            cluster = cluster_with("vm", *hazards)
            selector = cluster.launcher(cluster.vmi)["spec"]["nodeSelector"]
            selector |= cluster.host_model_selector("n2") | {"cpu-feature.node.kubevirt.io/gone": "true"}
            answer = json.loads(self.text(cluster, f"where {VM} -o json"))
            self.assertEqual("restart-refused" in answer["noteCodes"], bool(hazards))
            self.assertEqual("restart" in answer["summary"], not hazards)


class OwnerTest(AdviceCase):
    def test_a_pool_is_named_and_not_patched(self):
        for fault in ("rwo_disk", "pinned"):
            cluster = cluster_with(fault)
            pool = {"kind": "VirtualMachinePool", "name": "workers", "uid": "1", "controller": True}
            cluster.db["metadata"]["ownerReferences"] = [pool]
            found = self.finding(cluster, "drain-blocked")
            for word in ("workers", "maxUnavailable", "dataVolumeTemplates"):
                self.assertIn(word, found["fix"])
            self.assertNotIn("workers", str(found["commands"]))

    def test_an_instance_type_gets_no_patch(self):
        cluster = cluster_with("pinned")
        del cluster.own_template()["nodeSelector"]
        cluster.db["spec"]["instancetype"] = {"name": "on-n2"}
        found = self.finding(cluster, "drain-blocked")
        self.assertEqual(found["commands"], [])
        self.assertIn("on-n2", found["fix"])

    def test_hyperconverged_gets_the_patch(self):
        for fault, code, field in (
            ("zero_limit", "drain-blocked", "liveMigrationConfig"),
            ("outdated_launcher", "vm-outdated", "workloadUpdateStrategy"),
        ):
            cluster = cluster_with(fault)
            cluster.kubevirt["metadata"]["name"] = "kubevirt-kubevirt-hyperconverged"
            (patch,) = self.finding(cluster, code)["actions"]
            self.assertRegex(patch["object"], "^hyperconvergeds.v1beta1.*/kubevirt-hyperconverged$")
            self.assertEqual(list(json.loads(patch["patch"])["spec"]), [field])

    def test_a_guest_clusters_node_blocks_nothing(self):
        for fault in ("vm", "rwo_disk"):
            cluster = cluster_with(fault)
            cluster.vmi["spec"]["evictionStrategy"] = "External"
            cluster.vmi["metadata"]["labels"]["capk.cluster.x-k8s.io/kubevirt-machine-name"] = "db"
            cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate", "Evict"]}
            dump = self.dump(cluster.objects)
            plan = self.answer("drain-plan", "--all", "--from", dump, exit_code=0)
            self.assertEqual([each["cause"] for each in plan["blockers"] + plan["shutdowns"]], ["guest-node"])
            self.assertGreaterEqual(plan["range"]["maxSeconds"], 600)
            for words in ([], ["--kubevirt", "1.9"]):
                self.assertNotRegex(self.scoutctl("check", *words, "--from", dump, exit_code=0).stdout, ADVISES_A_STOP)


class NewHandlerTest(AdviceCase):
    def test_only_a_handler_that_started_just_before_is_named(self):
        for age, is_named in ((310, True), (DAY, False), (200, False)):
            cluster = cluster_with("vm")
            set_phase(cluster.vmi, "Failed", 300)
            set_condition(cluster.vmi, "Ready", False, 300)
            end_pod(cluster.launcher(cluster.vmi), 295)
            cluster.event(cluster.vmi, "Stopped", "The VirtualMachineInstance crashed.", 300, "virt-handler")
            cluster.get("Pod", "virt-handler-n2")["metadata"]["creationTimestamp"] = ago(age)
            answer = json.loads(self.text(cluster, f"why {VM} -o json"))
            self.assertEqual("virt-handler-n2" in answer["nextStep"], is_named)


@unittest.skipUnless(DATA, "SCOUT_TEST_DATA is not set")
class RealClusterTest(AdviceCase):
    def path(self, name):
        (found,) = (Path(DATA) / "real-cluster-2").glob(f"{name}.*.gz")
        return found

    def test_tune_warns_of_post_copy_behind_a_firewall(self):
        words = ("policy", "tune", "shop/web", "--post-copy", "--for", "1h", "--dry-run", "--from")
        self.assertIn("post-copy", self.scoutctl(*words, self.path("firewall-data-port")).stderr)


if __name__ == "__main__":
    unittest.main()
