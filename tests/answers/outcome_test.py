# SPDX-License-Identifier: Apache-2.0
"""What `why` says became of a guest, which stop it explains, and which present problems it shows."""

import os
import unittest
from pathlib import Path

from causes_test import CRASHED, POD, VMI, CauseTest, at, condition, event, killing, node, pod, vm, vmi
from harness import DATA

NEXT = "virt-launcher-web-fghij"
EARLIER = "virt-launcher-web-eeeee"


def limited(launcher):
    launcher["spec"]["containers"] = [{"name": "compute", "resources": {"limits": {"memory": "2Gi"}}}]
    return launcher


def halted():
    return vm(printableStatus="Stopped") | {"spec": {"runStrategy": "Halted"}}


def migration(name, source_pod, created, cause):
    """From n2 to n1. The transfer takes from 5 s to 12 s after the creation."""
    state = {"sourcePod": source_pod, "sourceNode": "n2", "targetNode": "n1", "completed": True,
             "startTimestamp": at(created + 5), "endTimestamp": at(created + 12)}
    return {"apiVersion": "kubevirt.io/v1", "kind": VMI + "Migration", "spec": {"vmiName": "web"},
            "metadata": {"name": name, "namespace": "shop", "uid": name, "creationTimestamp": at(created),
                         "annotations": {"virt-scout.io/migration-cause": cause}},
            "status": {"phase": "Succeeded", "migrationState": state,
                       "phaseTransitionTimestamps": [{"phase": "Succeeded", "phaseTransitionTimestamp": at(created + 12)}]}}


class OutcomeTest(CauseTest):
    def headline(self, objects):
        return self.scoutctl("why", "shop/web", "--from", self.dump(objects)).stdout.splitlines()[0]

    def migrated(self, *more):
        """The guest left POD, which is gone, and runs in NEXT."""
        target = pod("Running", name=NEXT)
        target["metadata"]["labels"]["kubevirt.io/migrationJobUID"] = "last"
        return [node(), vmi("Running", strategy="LiveMigrate"), target, migration("last", POD, 100, "node-pressure"), *more]

    def stop(self, seconds):
        return event("Pod", "Killing", "Stopping container compute", seconds, host="n2")

    def test_a_guest_that_nothing_stopped(self):
        answer = self.expect([node(), vmi("Running"), pod("Running")], None)
        self.assertEqual((answer["outcome"], answer["problems"]), (None, []))

    def test_a_stop_that_is_not_over(self):
        deleting = pod("Running", deletionTimestamp=at(60), deletionGracePeriodSeconds=60)
        self.assertIsNone(self.expect([node(), vmi("Running"), deleting], "pod-delete")["outcome"])

    def test_the_latest_survived_stop_is_explained(self):
        evicted = pod("Failed", name=EARLIER)
        evicted["status"] |= {"reason": "Evicted", "message": "The node was low on resource: memory. "}
        earlier = [evicted, migration("first", EARLIER, -20, "node-pressure")]
        answer = self.expect(self.migrated(*earlier, self.stop(99)), "pod-delete", at(99))
        self.assertEqual((answer["outcome"], answer["pod"]), ("survived", POD))
        self.assertEqual([move["requested"]["by"] for move in answer["migrations"]], ["drain", "node-pressure"])

    def test_the_source_of_an_ordinary_migration_was_not_stopped(self):
        self.assertIsNone(self.expect(self.migrated(self.stop(113)), None)["outcome"])

    def test_virt_scout_is_named_only_if_it_acted(self):
        began = event(VMI, "EvacuationBegan", "the launcher pod on n2 was asked to stop", 101)
        began["reportingComponent"] = "virt-scout.io/aggregator"
        self.assertRegex(self.headline(self.migrated(self.stop(99), began)), "kept running: virt-scout migrated it to n1")
        self.assertNotIn("virt-scout", self.headline(self.migrated(self.stop(99))))

    def test_a_crash_of_which_only_events_remain(self):
        again = [node(), vm(), vmi("Running", uid="new", created=8), limited(pod("Running", name=NEXT, owner="new")), CRASHED]
        for objects in (again, [*again, killing(2)]):
            answer = self.expect(objects, "guest-crash", certain=False)
            self.assertEqual((answer["outcome"], answer["ended"]), ("restarted", at(0)))
            self.assertRegex(answer["nextStep"], "kernel log.*2Gi")

    def test_a_failure_without_a_cause_has_a_next_step(self):
        answer = self.expect([node(), vmi("Failed"), pod("Failed", exit_code=137), CRASHED], "unknown")
        self.assertEqual(answer["outcome"], "down")
        self.assertIn("kernel log", answer["nextStep"])

    def test_a_vmi_whose_status_lags(self):
        evicted = pod("Failed")
        evicted["status"] |= {"reason": "Evicted", "message": "The node was low on resource: memory. "}
        self.assertEqual(self.expect([node(), vmi("Running"), evicted], "node-pressure")["outcome"], "down")

    def test_a_halted_vm_is_stopped(self):
        answer = self.expect([node(), halted()], None)
        self.assertEqual((answer["outcome"], answer["ended"], answer["problems"]), ("down", None, []))
        self.assertEqual(self.headline([node(), halted()]), "shop/web is stopped.")

    def test_a_vm_whose_vmi_was_not_read_is_not_called_down(self):
        self.assertIsNone(self.expect([node(), vm(printableStatus="Running")], "unknown")["outcome"])


class ContradictionTest(CauseTest):
    def test_the_taint_of_a_lost_node(self):
        removed = pod("Running", condition("DisruptionTarget", "True", 400, "DeletionByTaintManager"),
                      deletionTimestamp=at(460), deletionGracePeriodSeconds=60)
        for status, key, cause in (("Unknown", "node.kubernetes.io/unreachable", "node-unresponsive"),
                                   ("False", "node.kubernetes.io/not-ready", "node-unresponsive"),
                                   ("Unknown", "maintenance", "taint")):
            with self.subTest(key):
                lost = node(condition("Ready", status, 100), taints=[{"key": key, "effect": "NoExecute", "timeAdded": at(100)}])
                answer = self.expect([lost, vmi("Running"), removed], cause)
                self.assertEqual("out-of-service" in answer["nextStep"], cause != "taint")

    def test_a_lost_node_that_is_back(self):
        removed = [node(), vmi("Failed"), event("Pod", "TaintManagerEviction", "Marking for deletion Pod", -10)]
        self.expect([*removed, event("Pod", "NodeNotReady", "Node is not ready", -315)], "node-unresponsive", certain=False)
        self.expect([*removed, event("Pod", "NodeNotReady", "Node is not ready", -900)], "taint", certain=True)

    def test_the_nodes_oom_killer(self):
        def killed(reason, victim, seconds):
            launcher = limited(pod("Failed", exit_code=137))
            launcher["status"]["containerStatuses"][0]["state"]["terminated"]["reason"] = reason
            oom = event("Node", "SystemOOM", f"System OOM encountered, victim process: {victim}, pid: 7", seconds)
            return [node(), vmi("Failed"), launcher, oom]
        for reason in ("OOMKilled", "Error"):
            self.assertEqual(self.expect(killed(reason, "qemu-kvm", 0), "node-pressure", certain=False)["resource"], "memory")
        self.expect(killed("OOMKilled", "java", 0), "own-limit", certain=True)
        self.expect(killed("OOMKilled", "qemu-kvm", -600), "own-limit", certain=True)

    def test_a_pod_that_was_never_admitted(self):
        rejected = pod("Failed")
        rejected["status"] |= {"reason": "OutOfcpu", "containerStatuses": []}
        self.expect([node(), vmi("Failed", before="Scheduling"), rejected], "start-failure", "OutOfcpu")
        self.expect([node(), vmi("Failed"), rejected], "kubelet-readmission", "OutOfcpu")


class PresentProblemTest(CauseTest):
    def problem(self, *objects):
        """The first problem, half an hour after noon. `check` must report its code."""
        path = self.dump([node(condition("Ready", "True", 1800)), *objects])
        answer = self.answer("why", "shop/web", "--from", path)
        problem = answer["problems"][0]
        self.assertIn(problem["code"], {finding["code"] for finding in self.answer("check", "--from", path)["findings"]})
        self.assertFalse([command for command in problem["commands"] if " why shop/web" in command])
        text = self.scoutctl("why", "shop/web", "--from", path).stdout
        for part in (problem["text"], problem["fix"], *problem["commands"]):
            self.assertIn(part, text)
        return answer, problem

    def test_a_vm_that_waits_for_a_data_volume(self):
        waiting = vm(printableStatus="Provisioning")
        waiting["metadata"]["creationTimestamp"] = at(0)
        waiting["spec"]["template"] = {"spec": {"volumes": [{"name": "root", "dataVolume": {"name": "root"}}]}}
        volume = {"apiVersion": "cdi.kubevirt.io/v1beta1", "kind": "DataVolume", "status": {"phase": "ImportScheduled"},
                  "metadata": {"name": "root", "namespace": "shop", "creationTimestamp": at(0)}}
        answer, problem = self.problem(waiting, volume)
        self.assertEqual((answer["cause"], answer["ended"], answer["outcome"], problem["code"]), (None, None, "down", "vm-down"))
        self.assertIn("ImportScheduled", str(problem))

    def test_a_pause_on_an_io_error(self):
        answer, problem = self.problem(vmi("Running", condition("Paused", "True", 10, "PausedIOError")), pod("Running"))
        self.assertEqual((answer["outcome"], problem["cause"], problem["since"]), ("down", "io-error", at(10)))

    def test_a_vm_that_blocks_a_cordoned_node(self):
        for dump in ("no-migration", "not-migratable"):
            with self.subTest(dump):
                path = DATA / "drain-without-a-mark" / f"{dump}.yaml"
                (stuck,) = self.answer("stuck", "--from", path)
                problem = self.answer("why", stuck["vmi"], "--from", path)["problems"][0]
                self.assertEqual((problem["code"], problem["cause"]), ("migration-stuck", stuck["state"]))
                self.assertTrue(problem["fix"])

    def test_a_stop_that_does_not_finish(self):
        stopping = vmi("Running")
        stopping["metadata"]["deletionTimestamp"] = at(10)
        answer, problem = self.problem(stopping, pod("Running"))
        self.assertEqual((answer["outcome"], problem["code"], problem["subject"]), (None, "vm-stuck", "vmi/shop/web"))


@unittest.skipUnless(os.environ.get("SCOUT_TEST_DATA"), "SCOUT_TEST_DATA is not set")
class RealOutcomeTest(CauseTest):
    """Dumps of KubeVirt 1.9.0 with virt-scout 0.7.0."""

    def test_each_vm(self):
        restarted, stopped = ("restarted", "owner-delete"), ("down", "owner-delete")
        saved = ("survived", "pod-delete")
        early = {"disk": restarted, "old": restarted}
        later = early | {"disk": saved}
        cases = {
            "idle": early | {"web": (None, None), "fixed": ("down", "start-failure")},
            "lost-after-migration": early | {"web": ("down", "pod-delete"), "fixed": ("down", "start-failure")},
            "pod-deleted-held": early | {"web": (None, "pod-delete"), "fixed": (None, "start-failure")},
            "gave-up-guest-killed": later | {"web": ("restarted", "pod-delete"), "fixed": (None, "start-failure")},
            "memory-eviction-held": later | {"web": (None, "node-pressure"), "fixed": stopped},
            "memory-eviction-saved": later | {"web": ("survived", "node-pressure"), "fixed": stopped},
            "taint-held": {"web": (None, "taint"), "disk": (None, "taint"), "old": ("restarted", "node-pressure"), "fixed": stopped},
            "target-unschedulable": {"web": ("down", "pod-delete"), "disk": ("restarted", "pod-delete"),
                                     "old": (None, "pod-delete"), "fixed": stopped},
            "migration-timeout": {"web": restarted, "disk": saved, "old": saved, "big": ("restarted", "pod-delete"), "fixed": stopped},
            "workload-update": {"web": saved, "disk": ("restarted", "pod-delete"), "old": saved, "big": stopped, "fixed": stopped},
        }
        for dump, vms in cases.items():
            files = list((Path(os.environ["SCOUT_TEST_DATA"]) / "real-cluster").glob(f"{dump}.*.gz"))
            self.assertTrue(files, dump)
            for path in files:
                for name, expected in vms.items():
                    with self.subTest(path.name, vm=name):
                        answer = self.answer("why", f"shop/{name}", "--from", path)
                        self.assertEqual((answer["outcome"], answer["cause"]), expected)
                        if (dump, name) == ("migration-timeout", "big"):
                            self.assertEqual(answer["migrations"][0]["cause"], "timeout")


if __name__ == "__main__":
    unittest.main()
