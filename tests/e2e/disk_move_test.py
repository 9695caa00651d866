# SPDX-License-Identifier: Apache-2.0
"""Tests `--move-disks` on a real API server and scheduler.

usage: disk_move_test.py BIN LAUNCHERS BED [unittest options]
"""

import json
import shlex
import signal
import subprocess

from cluster import vmis
from drain_runs import DrainTest, SmallCluster, documented_role
from played_disks import CLAIMS, EVENTS, PlayedDisks, claim_of
from real_drains import SPACE, VMS
from static_disks import add_class, add_free_volume, add_local_vm
from stories import run_stories

MOVE = ("migrate", f"{SPACE}/db", "--move-disks")
CANCEL = ("migrate", f"{SPACE}/db", "--cancel")
DRAIN = ("drain", "a", "--move-disks", "--yes")
RECORD = "virt-scout.io/disk-move"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"


def local_cluster():
    cluster = SmallCluster({"a": {}, "b": {}, "c": {}})
    add_class(cluster)
    add_local_vm(cluster, "db", "a")
    for node in "bc":
        add_free_volume(cluster, node)
    return cluster


def answer_of(run):
    return json.loads("".join(run.lines.all))


def documented_rules():
    """Those for reading, and one for each right to write."""
    return documented_role("scoutctl.md", "scoutctl-reader")["rules"], [
        rule | {"verbs": [verb]}
        for rule in documented_role("disk-moves.md", "scoutctl-disk-mover")["rules"] for verb in rule["verbs"]]


class DiskMoveTest(DrainTest):
    player = PlayedDisks

    def user(self, name, *more):
        reads, writes = documented_rules()
        return self.account(name, [*reads, *writes, *more])

    def copying(self, *words, **options):
        """Returns the run once its migration transfers data, which it does until `held` is cleared."""
        self.kubevirt.held = True
        run = self.begin(*MOVE, *words, **options)
        self.until(lambda: run.lines.ended or any(each.phase == "Running" for each in self.kubevirt.migrations))
        self.assertFalse(run.lines.ended, str(run))
        return run

    def roles(self):
        return {name: claim["metadata"].get("labels", {}).get("virt-scout.io/disk")
                for name, claim in self.items(CLAIMS).items()}

    def expect_closed(self, node, role):
        """The VM uses the one unlabelled claim, and the other claim has this role."""
        vm, roles = self.api.get(f"{VMS}/db"), self.roles()
        claim = claim_of(vm["spec"]["template"]["spec"])
        self.assertEqual((roles.pop(claim), list(roles.values())), (None, [role]))
        self.assertNotIn(RECORD, vm["metadata"].get("annotations", {}))
        self.assertEqual(self.places().get("db"), node)
        self.assertEqual(vm["spec"]["runStrategy"], "RerunOnFailure" if node else "Halted")
        if node:
            self.assertEqual(claim_of(self.kubevirt.launchers["db"]["spec"]), claim)
            self.assertEqual(claim_of(self.api.get(vmis(SPACE, "db"))["spec"]), claim)

    def test_a_killed_move_continues_and_prints_the_deletion(self):
        with self.playing(local_cluster()) as kubevirt:
            self.copying("--to", "c", kubeconfig=self.user("mover")).kill()
            self.assertEqual(self.api.get(f"{VMS}/db")["spec"]["runStrategy"], "Manual")
            kubevirt.held = False
            run = self.expect_end(self.begin(*MOVE, "--to", "c", output="table"))
            self.expect_closed("c", "old")
            self.assertEqual(len(kubevirt.migrations), 1)
            deleted = subprocess.check_output([*shlex.split(run.lines.all[-1]), "--wait=false", "-o", "name"])
            self.assertEqual(deleted.split(), [b"persistentvolumeclaim/db-root"])

    def test_ctrl_c_and_cancel_go_back(self):
        with self.playing(local_cluster()):
            run = self.copying()
            run.process.send_signal(signal.SIGINT)
            end = answer_of(self.expect_end(run, 1))["diskMove"]
            self.assertEqual((end["result"], end["reason"], end["oldClaims"]), ("reverted", "cancelled", []))
            self.expect_closed("a", "unused")
            run = self.copying()
            self.assertEqual(answer_of(self.scoutctl(*CANCEL))["diskMove"]["unusedClaims"], end["unusedClaims"])
            self.expect_end(run, 1)
            self.expect_closed("a", "unused")
            self.scoutctl(*CANCEL, code=1)
            self.assertEqual(answer_of(self.scoutctl(*MOVE, "--timeout", "2s", code=1))["diskMove"]["reason"], "timeout")
            self.expect_closed("a", "unused")

    def stop_with_open_move(self):
        self.copying().kill()
        self.kubevirt.new_tasks.put(self.kubevirt.stop_during_copy("db"))
        self.until(lambda: not self.places())

    def test_cancel_without_a_vmi(self):
        with self.playing(local_cluster()):
            self.stop_with_open_move()
            self.scoutctl(*CANCEL, kubeconfig=self.user("rescuer"))
            self.expect_closed(None, "unused")

    def test_the_user_ends_an_undecided_move(self):
        with self.playing(local_cluster()):
            self.stop_with_open_move()
            self.api.call("DELETE", EVENTS)
            # A run would first wait a minute for evidence.
            record = json.loads(self.api.get(f"{VMS}/db")["metadata"]["annotations"][RECORD]) | {"phase": "undecided"}
            self.api.merge(f"{VMS}/db", {"metadata": {"annotations": {RECORD: json.dumps(record)}}})
            keep_old, _ = answer_of(self.scoutctl(*CANCEL, code=3))["diskMove"]["commands"]
            self.scoutctl(*shlex.split(keep_old)[1:-2])
            self.expect_closed(None, "old")
            self.assertIsNone(self.roles()["db-root"])

    def test_cancel_leaves_the_claims_of_another_tool(self):
        with self.playing(local_cluster()):
            spec = self.api.get(f"{CLAIMS}/db-root")["spec"] | {"volumeName": "free-b"}
            self.api.make(CLAIMS, {"metadata": {"name": "other"}, "spec": spec})
            template = {"spec": {"volumes": [{"name": "root", "persistentVolumeClaim": {"claimName": "other"}}]}}
            self.api.merge(f"{VMS}/db", {"spec": {"updateVolumesStrategy": "Migration", "template": template}})
            self.until(lambda: "volumeUpdateState" in self.api.get(f"{VMS}/db")["status"])
            before = self.versions()
            self.assertTrue(answer_of(self.scoutctl(*CANCEL, code=1))["volumesPending"])
            self.scoutctl(*MOVE, code=1)
            self.assertEqual(self.versions(), before)

    def expect_no_change(self, words, named, **options):
        self.until(lambda: "runStrategy" in self.api.get(f"{VMS}/db")["status"])
        before = self.versions(), self.roles()
        self.assertIn(named, self.scoutctl(*words, code=2, **options).log.read_text())
        self.assertEqual((self.versions(), self.roles()), before)

    def test_each_documented_right_is_checked_first(self):
        reads, writes = documented_rules()
        nodes = {"apiGroups": [""], "resources": ["nodes"], "verbs": ["patch"]}
        with self.playing(local_cluster()):
            for number, missing in enumerate(writes):
                account = self.account(f"partial-{number}", [*reads, nodes, *(r for r in writes if r != missing)])
                for words in (MOVE, DRAIN):
                    self.expect_no_change(words, missing["resources"][0], kubeconfig=account)
            self.scoutctl(*DRAIN, kubeconfig=self.user("drainer", nodes))
            self.assertNotEqual(self.places()["db"], "a")
            self.expect_closed(self.places()["db"], "old")

    def test_admission_is_asked_first(self):
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["persistentvolumeclaims"],
                "operations": ["CREATE"]}
        policy = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "false"}]}
        bindings, named = f"{ADMISSION}/validatingadmissionpolicybindings", {"metadata": {"name": "no-claims"}}
        with self.playing(local_cluster()):
            probe = ("POST", f"{CLAIMS}?dryRun=All", named | {"spec": self.api.get(f"{CLAIMS}/db-root")["spec"]})
            self.api.make(f"{ADMISSION}/validatingadmissionpolicies", named | {"spec": policy})
            self.api.make(bindings, named | {"spec": {"policyName": "no-claims", "validationActions": ["Deny"]}})
            self.addCleanup(self.until, lambda: self.api.call(*probe)[0] == 201)
            self.addCleanup(self.api.call, "DELETE", bindings)
            self.until(lambda: self.api.call(*probe)[0] != 201)
            self.expect_no_change(MOVE, "no-claims")


if __name__ == "__main__":
    run_stories(__doc__)
