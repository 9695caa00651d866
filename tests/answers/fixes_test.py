# SPDX-License-Identifier: Apache-2.0
"""Each cause is reported once, and the commands or actions of its fix remove the finding.

FIXES_SEED and FIXES_CLUSTERS choose other random clusters.
"""

import os
import random
import shlex
import unittest

from check_test import HealthyCluster
from cluster_builder import CASCADE_LAKE, DAY, ago, name_of, set_condition, terminated
from command_effects import OUT_OF_SERVICE, OUTDATED, LiveObjects, changes_objects
from harness import AnswerTest, without

FIRST_SEED = int(os.environ.get("FIXES_SEED", "0"))
CLUSTERS = int(os.environ.get("FIXES_CLUSTERS", "3"))
HOSTNAME = "kubernetes.io/hostname"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
SCREEN = (40, 100)


class FaultyCluster(HealthyCluster):
    """Each fault adds a VM on the given node, or changes the cluster."""

    run_strategy = "Manual"

    def rwo_disk(self, name, node):
        vmi = self.vm(name, node, access="ReadWriteOnce")
        message = f"cannot migrate VMI: PVC {name}-root is not shared, live migration requires ReadWriteMany"
        set_condition(vmi, "LiveMigratable", False, DAY, reason="DisksNotLiveMigratable", message=message)
        return vmi

    def host_device(self, name, node, vmi=None):
        vmi = vmi or self.vm(name, node)
        vmi["spec"]["domain"]["devices"]["hostDevices"] = [{"name": "card", "deviceName": "vendor.example/card"}]
        reason, message = "HostDeviceNotLiveMigratable", "VMI specifies non-migratable generic PCI host device"
        if LiveObjects.migratable(vmi)["status"] == "True":
            set_condition(vmi, "LiveMigratable", False, DAY, reason=reason, message=message)
        set_condition(vmi, "StorageLiveMigratable", False, DAY, reason="NotMigratable", message=f"{reason}: {message}")

    def pinned_with_stage(self, name, node):
        self.kubevirt["spec"]["configuration"]["vmRolloutStrategy"] = "Stage"
        self.pinned(name, node)

    def pinned_by_affinity(self, name, node):
        vmi = self.vm(name, node)
        pin = {"key": HOSTNAME, "operator": "In", "values": [node]}
        vmi["spec"]["affinity"] = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": [pin]}]}}}
        (term,) = self.launcher(vmi)["spec"]["affinity"]["nodeAffinity"][REQUIRED]["nodeSelectorTerms"]
        term["matchExpressions"].append(pin)

    def rare_label(self, name, node):
        self.get("Node", node)["metadata"]["labels"][f"disk-{name}"] = "ssd"
        self.vm(name, node, selector={f"disk-{name}": "ssd"})

    def newest_cpu(self, name, _):
        self.node("newest", CASCADE_LAKE)
        self.vm(name, "newest")

    def external_strategy(self, name, node):
        self.vm(name, node)["spec"]["evictionStrategy"] = "External"

    def no_strategy(self, name, node):
        self.vm(name, node)["spec"]["evictionStrategy"] = "None"

    def full_quota(self, name, node):
        self.vm(name, node, gib=3)
        hard = {"requests.memory": "20Gi", "requests.cpu": "2", "pods": "9"}
        status = {"hard": hard, "used": {"requests.memory": "20000Mi", "requests.cpu": "1900m", "pods": "9"}}
        self.add("v1", "ResourceQuota", "team", spec={"hard": hard}, status=status)

    def zero_limit(self, *_):
        self.kubevirt["spec"]["configuration"]["migrations"] = {"parallelMigrationsPerCluster": 0}

    def cordoned_targets(self, *_):
        for node in [each for each in self.objects if each["kind"] == "Node" and name_of(each) != "n1"]:
            self.cordon(name_of(node), 60)

    def unused_policy(self, name, _):
        self.policy(name, selectors={"virtualMachineInstanceSelector": {"no": "vm"}}, allowPostCopy=True)

    def pending_restart(self, name, node):
        self.vm(name, node)
        set_condition(self.get("VirtualMachine", name), "RestartRequired", True, 3 * DAY, message="a field changed")

    def outdated_launcher(self, name, node):
        self.vm(name, node)["metadata"]["labels"][OUTDATED] = ""

    def leftover_launcher(self, name, node):
        pod = self.render(self.vm(name, node), "left1", 3600)
        self.run(pod, "n1" if node != "n1" else "n2", 3600)
        pod["status"]["containerStatuses"][0] |= {"ready": False, "state": terminated("Completed", 0, 3000)}

    def lost_node(self, name, node):
        self.vm(name, node)
        lost = self.get("Node", node)
        for kind in ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready"):
            set_condition(lost, kind, "Unknown", 3600, reason="NodeStatusUnknown", lastHeartbeatTime=ago(3640))
        key = "node.kubernetes.io/unreachable"
        lost["spec"]["taints"] = [{"key": key, "effect": each} for each in ("NoSchedule", "NoExecute")]
        lost["metadata"]["labels"]["kubevirt.io/schedulable"] = "false"

    def forgotten_taint(self, *_):
        self.get("Node", "n3")["spec"]["taints"] = [{"key": OUT_OF_SERVICE, "effect": "NoExecute"}]

    def removed_label(self, name, node):
        self.vm(name, node, selector={"rack": "a"})
        self.get("Node", "n3")["metadata"]["labels"]["rack"] = "a"


# The finding that each fault gives. A fault of the whole cluster would hide the others, so it comes alone.
OF_ONE_VM = {
    "pinned": ("drain-blocked", "pinned"),
    "pinned_with_stage": ("drain-blocked", "pinned"),
    "pinned_by_affinity": ("drain-blocked", "pinned"),
    "rare_label": ("drain-blocked", "selector"),
    "newest_cpu": ("drain-blocked", "cpu"),
    "host_device": ("drain-blocked", "host-device"),
    "external_strategy": ("drain-blocked", "external-strategy"),
    "no_strategy": ("drain-shuts-down", "no-strategy"),
    "unused_policy": ("policy-unused", "chooses-none"),
    "pending_restart": ("vm-needs-restart", "restart-required"),
    "outdated_launcher": ("vm-outdated", "no-update-method"),
    "leftover_launcher": ("vm-unhealthy", "launcher-left"),
}
OF_THE_CLUSTER = {
    "full_quota": ("drain-blocked", "quota"),
    "lost_node": ("node-lost", "unreachable"),
    "forgotten_taint": ("node-unhealthy", "out-of-service"),
    "removed_label": ("kubelet-restart-stops-vm", "label-removed"),
    "zero_limit": ("drain-blocked", "limit-zero"),
    "cordoned_targets": ("drain-blocked", "cordoned"),
}


def key_of(finding):
    return finding["code"], finding["cause"]


def doubts_of(findings):
    details = [detail for each in findings if each["severity"] == "unknown" for detail in each["details"]]
    return {(each["subject"], *each["evidence"]) for each in details}


class FixesTest(AnswerTest):
    def findings(self, objects):
        return self.answer("check", "--from", self.dump(objects))["findings"]

    def apply_all_fixes(self, cluster):
        """Returns the keys of the findings that have such commands."""
        findings = self.findings(cluster.objects)
        errors = {(*key_of(each), s) for each in findings if each["severity"] == "error" for s in each["subjects"]}
        fixed = set()
        for finding in findings:
            if not (commands := list(filter(changes_objects, finding["commands"]))):
                continue
            live, by_commands = LiveObjects(cluster.objects), LiveObjects(cluster.objects)
            for action in finding["actions"]:
                if action["type"] != "inspect":
                    live.apply(action)
            for command in commands:
                by_commands.run(command)
            self.assertEqual(live.objects, by_commands.objects, commands)
            for after in self.findings(live.objects):
                self.assertNotEqual(key_of(after), key_of(finding), commands)
                self.assertLessEqual(doubts_of([after]), doubts_of(findings), f"a new unknown after {commands}")
                for subject in after["subjects"] if after["severity"] == "error" else []:
                    self.assertIn((*key_of(after), subject), errors, f"a new error after {commands}")
            fixed.add(key_of(finding))
        return fixed

    def test_each_fault_alone(self):
        for fault, key in (OF_ONE_VM | OF_THE_CLUSTER).items():
            with self.subTest(fault):
                cluster = FaultyCluster()
                getattr(cluster, fault)("db", "n2")
                self.assertIn(key, self.apply_all_fixes(cluster))

    def test_random_clusters(self):
        for seed in range(FIRST_SEED, FIRST_SEED + CLUSTERS):
            with self.subTest(seed=seed):
                rng = random.Random(seed)
                cluster = FaultyCluster()
                nodes = ["n1", "n2", "n3", *(name_of(cluster.node(f"n{i}")) for i in range(4, rng.randint(4, 7)))]
                faults = rng.sample(sorted(OF_ONE_VM), 4)
                for fault in faults:
                    for number in range(1 if fault == "newest_cpu" else rng.randint(1, 3)):
                        getattr(cluster, fault)(f"{fault.replace('_', '-')}-{number}", rng.choice(nodes))
                self.assertLessEqual({OF_ONE_VM[fault] for fault in faults}, self.apply_all_fixes(cluster))

    def blocked(self, cluster, *words):
        answer = self.answer("check", "--code", "drain-blocked", "--from", self.dump(cluster.objects), *words)
        (finding,) = answer["findings"]
        return finding

    def test_a_disk_fix_names_every_claim(self):
        cluster = FaultyCluster()
        vmi = cluster.rwo_disk("db", "n2")
        vmi["spec"]["volumes"].append({"name": "data", "persistentVolumeClaim": {"claimName": "db-data"}})
        vmi["status"]["volumeStatus"].append(cluster.disk("db-data", "ReadWriteOnce", "Block") | {"name": "data"})
        self.assertRegex(self.blocked(cluster)["fix"], "db-root, db-data .*ReadWriteMany")
        cluster.host_device("db", "n2", vmi)
        self.assertEqual(self.blocked(cluster)["cause"], "host-device", "shared storage would not be enough")

    def test_the_cpu_fix_names_the_baseline(self):
        cluster = FaultyCluster()
        cluster.newest_cpu("db", None)
        patch, restart = self.blocked(cluster)["commands"]
        model = self.answer("baseline", "--from", self.dump(cluster.objects))["model"]
        self.assertIn(f'"model":"{model}"', patch)
        self.assertEqual(restart, "virtctl restart db -n prod")

    def test_a_vmi_without_a_vm_gets_no_patch(self):
        cluster = FaultyCluster()
        del cluster.pinned("db", "n2")["metadata"]["ownerReferences"]
        cluster.objects.remove(cluster.get("VirtualMachine", "db"))
        self.assertEqual(self.blocked(cluster)["commands"], [])

    def test_a_vmi_of_a_replica_set_gets_no_patch(self):
        cluster = FaultyCluster()
        cluster.give_to_replica_set(cluster.pinned("db", "n2"))
        self.assertEqual(self.blocked(cluster)["commands"], [])

    def test_a_vm_without_a_target_is_not_told_to_block_the_drain(self):
        cluster = FaultyCluster()
        cluster.pinned("db", "n2")["spec"]["evictionStrategy"] = "None"
        commands = [command for finding in self.findings(cluster.objects) for command in finding["commands"]]
        self.assertTrue(commands)
        self.assertNotIn("evictionStrategy", str(commands))


def screen_lines(text):
    return sum(max(1, -(-len(line) // SCREEN[1])) for line in text.splitlines())


class GroupingTest(AnswerTest):
    COUNTS = (("rwo-disk", 39), ("pinned", 12), ("host-device", 5))

    def large_cluster(self):
        cluster = FaultyCluster()
        nodes = [name_of(cluster.node(f"ocp-worker-{i:02}.fra1.example.com")) for i in range(45)]
        for cause, count in (*self.COUNTS, ("vm", 40)):
            for i in range(count):
                getattr(cluster, cause.replace("-", "_"))(f"{cause}-jenkins-agent-{i:04}", nodes[i * 7 % len(nodes)])
        cluster.cordon(nodes[3], 600)
        set_condition(cluster.get("Node", nodes[5]), "MemoryPressure", True, 60, lastHeartbeatTime=ago(0))
        return self.dump(cluster.objects)

    def test_three_causes_on_one_screen(self):
        dump = self.large_cluster()
        findings = self.answer("check", "--from", dump, exit_code=1)["findings"]
        blocked = [each for each in findings if each["code"] == "drain-blocked"]
        self.assertEqual(tuple((each["cause"], len(each["subjects"])) for each in blocked), self.COUNTS)
        counts = "39 have a ReadWriteOnce disk, 12 are pinned to a node, 5 have a host device"
        text = self.scoutctl("check", "--from", dump, exit_code=1).stdout
        self.assertIn(f"56 VMs block the upgrade: {counts}", text)
        self.assertLessEqual(screen_lines(text), SCREEN[0], text)
        for finding in findings:
            self.assertIn("{} ({})".format(*key_of(finding)), text)
        plan = self.scoutctl("drain-plan", "--all", "--from", dump, exit_code=1).stdout
        self.assertRegex(plan, f"^56 VMs block .*\n{counts}")
        self.assertLessEqual(screen_lines(plan), SCREEN[0], plan)
        for finding in blocked:
            self.assertIn(finding["fix"], text)
            self.assertIn(finding["fix"], plan)
        wide = self.scoutctl("check", "--from", dump, "-o", "wide", exit_code=1).stdout
        for detail in (detail for finding in findings for detail in finding["details"]):
            for part in (detail["subject"], detail["text"], detail["fix"], *detail["evidence"], *detail["commands"]):
                self.assertIn(part, wide)
        names = self.scoutctl(*shlex.split(text.splitlines()[-1])[1:], exit_code=1).stdout
        self.assertEqual(names.splitlines(), [f"vmi/rwo-disk-jenkins-agent-{i:04} -n prod" for i in range(39)])

    def test_many_causes_get_one_line_each(self):
        cluster = FaultyCluster()
        for fault in (*OF_ONE_VM, "rwo_disk"):
            getattr(cluster, fault)(fault.replace("_", "-"), "n2")
        dump = self.dump(cluster.objects)
        text = self.scoutctl("check", "--from", dump, exit_code=1).stdout
        self.assertLessEqual(screen_lines(text), SCREEN[0], text)
        findings = self.answer("check", "--from", dump)["findings"]
        self.assertGreater(len(findings), 10)
        for finding in findings:
            self.assertIn("{} ({})".format(*key_of(finding)), text)

    def test_the_plan_of_a_full_node_fits_one_screen(self):
        cluster = FaultyCluster()
        for i in range(20):
            for add in (cluster.vm, cluster.rwo_disk, cluster.pinned):
                add(f"{add.__name__.replace('_', '-')}-{i}", "n2")
        dump = self.dump(cluster.objects)
        text = self.scoutctl("drain-plan", "n2", "--from", dump).stdout
        self.assertRegex(text, "^Node n2 .*40 VMs block.*\n20 .*, 20 ")
        self.assertLessEqual(screen_lines(text), SCREEN[0], text)
        causes = [each["cause"] for each in self.answer("drain-plan", "n2", "--from", dump)["blockers"]]
        self.assertEqual(sorted(causes), ["pinned"] * 20 + ["rwo-disk"] * 20)

    def test_a_lost_node_is_one_finding(self):
        for others in (["n1", "n3"], ["n1"]):
            with self.subTest(others):
                cluster = FaultyCluster()
                if "n3" not in others:
                    cluster.objects = [each for each in cluster.objects if not name_of(each).endswith("n3")]
                cluster.vm("a", "n2")
                cluster.no_strategy("b", "n2")
                cluster.lost_node("c", "n2")
                dump = self.dump(cluster.objects)
                (finding,) = self.answer("check", "--from", dump, exit_code=1)["findings"]
                self.assertEqual((finding["code"], finding["subjects"]), ("node-lost", ["node/n2"]))
                # On two nodes, the other VM has lost its only target.
                vms = ["a", "b", "c"] + ["web"] * (len(others) == 1)
                affected = [each for each in finding["affected"] if each.startswith("vmi/")]
                self.assertEqual(affected, [f"vmi/prod/{name}" for name in vms])
                run = self.scoutctl("check", "--code", "vm-down", "-o", "name", "--from", dump, exit_code=1)
                self.assertEqual(run.stdout, "".join(f"vmi/{name} -n prod\n" for name in "abc"))

    def test_filters(self):
        cluster = FaultyCluster()
        cluster.pinned("db", "n3")
        cluster.no_strategy("cache", "n2")
        dump = self.dump(cluster.objects)
        for words, exit_code, names in (
            ("--code drain-blocked", 1, "vmi/db -n prod\n"),
            ("--cause no-strategy", 0, "vmi/cache -n prod\n"),
            ("--code drain-shuts-down --code drain-blocked", 1, "vmi/db -n prod\nvmi/cache -n prod\n"),
            ("--code vm-down", 0, ""),
            ("--cause rwo-disk", 0, ""),
        ):
            with self.subTest(words):
                run = self.scoutctl("check", *words.split(), "-o", "name", "--from", dump, exit_code=exit_code)
                self.assertEqual(run.stdout, names)
        for flag, word, meant in (("--code", "drain-bloked", "drain-blocked"), ("--cause", "pined", "pinned")):
            self.assertIn(f"'{meant}'", self.scoutctl("check", flag, word, "--from", dump, exit_code=2).stderr)
        self.assertNotIn("No problems", self.scoutctl("check", "--code", "vm-down", "--from", dump).stdout)

    def test_a_filter_does_not_hide_that_something_is_unknown(self):
        for kind in ("Pod", "ScoutConfig"):
            dump = self.dump(without(FaultyCluster().objects, kind))
            self.scoutctl("check", "--code", "vm-down", "--from", dump, exit_code=3)

    def test_the_headline_has_the_errors_of_incomplete_input(self):
        cluster = FaultyCluster()
        cluster.rwo_disk("db", "n2")
        dump = self.dump(without(cluster.objects, "PersistentVolumeClaim"))
        self.assertRegex(self.scoutctl("check", "--from", dump, exit_code=3).stdout, "^[^\n]* 1 error, .*incomplete")


if __name__ == "__main__":
    unittest.main()
