# SPDX-License-Identifier: Apache-2.0
"""`why` finds the cause of a VM's end on its neighbours, or in its launcher's own error."""

import json
import unittest

from api_server import ApiServer
from cluster_builder import DAY, Cluster, ago, end_pod, name_of, set_condition, set_phase, uid_of
from harness import AnswerTest

END = 600  # seconds before the dump
VOLUME = "pvc-db-root"


class Scene(Cluster):
    """The VM db runs on n1. Its methods take seconds before the VM's end."""

    def __init__(self, age=DAY):
        super().__init__()
        self.nodes("n1", "n2")
        self.vm("web", "n2")
        self.vmi = self.vm("db", "n1", age=age)
        self.pod = self.launcher(self.vmi)
        self.report(self.vmi, "Started", "VirtualMachineInstance started.", age - 10 - END, "Normal")

    def report(self, subject, reason, message, before, kind="Warning", host="n1"):
        event = self.event(subject, reason, message, END + before, kind=kind)
        event["source"]["host"] = host
        event["involvedObject"]["namespace"] = subject["metadata"].get("namespace", "")
        return self

    def fail(self, reason="Completed", code=0, reported=True):
        end_pod(self.pod, END, reason, code)
        set_phase(self.vmi, "Failed", END - 2)
        return self.report(self.vmi, "Stopped", "The VirtualMachineInstance crashed.", -2) if reported else self

    def delete_pod(self):
        self.objects.remove(self.pod)
        set_phase(self.vmi, "Succeeded", END - 20)
        return self.report(self.pod, "Killing", "Stopping container compute", 0, "Normal")

    def restart_elsewhere(self):
        """Only Events remain of the VMI, its pods and its migrations."""
        text = f"Stopped the virtual machine by deleting the virtual machine instance {uid_of(self.vmi)}"
        self.report(self.get("VirtualMachine", "db"), "SuccessfulDelete", text, -21, "Normal", "")
        gone = ("Pod", "VirtualMachineInstance", "VirtualMachineInstanceMigration")
        self.objects = [each for each in self.objects if each["kind"] not in gone or "db" not in name_of(each)]
        vmi = self.add("kubevirt.io/v1", gone[1], "db", age=END - 30, spec=self.vmi["spec"], status={})
        vmi["metadata"]["uid"] = "next"
        self.start(vmi, self.render(vmi, "n3xt5", END - 30), "n2", END - 40)
        return self

    def reboot(self, before, node="n1"):
        return self.report(self.get("Node", node), "Rebooted", f"Node {node} has been rebooted, boot id: 7", before)

    def outage(self, before, node="n1"):
        return self.report(self.get("Node", node), "NodeNotReady", "status is now: NodeNotReady", before, "Normal")

    def new_handler(self, before, node="n1"):
        handler = self.get("Pod", f"virt-handler-{node}")
        handler["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] = ago(END + before)
        return self

    def longhorn(self, kind, name, **status):
        status["conditions"] = [{"type": "Restore", "status": "False", "lastTransitionTime": ""}]
        return self.add("longhorn.io/v1beta2", kind, name, "longhorn-system", spec={}, status=status)

    def lose_engine(self, before, name=VOLUME):
        volume = self.longhorn("Volume", name, remountRequestedAt="")
        return self.report(volume, "DetachedUnexpectedly", "its engine is dead", before)

    def fail_migration(self, before, reason="job 'migration out' failed in post-copy phase"):
        age = END + before + 12
        self.fail_in_libvirt(self.migration(self.vmi, "db-1", age), "n2", reason, age)
        return self


NEIGHBOURS = (
    (Scene.reboot, "node-shutdown", "n1"),
    (Scene.outage, "node-unresponsive", "n1"),
    (Scene.new_handler, "handler-restart", "virt-handler-n1"),
    (Scene.lose_engine, "volume-failure", VOLUME),
    (Scene.fail_migration, "migration-failure", "post-copy"),
)


class EndTest(AnswerTest):
    def expect(self, scene, cause, named=""):
        answer = self.answer("why", "prod/db", "--from", self.dump(scene.objects))
        self.assertEqual(answer["cause"], cause, answer["evidence"])
        self.assertIn(named, "".join(answer["evidence"][:1]))
        return answer


class NeighbourTest(EndTest):
    def test_each_neighbour_explains_a_failure_also_if_only_events_remain(self):
        for act, cause, named in NEIGHBOURS:
            with self.subTest(cause):
                scene = act(Scene(), 20).fail()
                self.assertFalse(self.expect(scene, cause, named)["certain"])
                answer = self.expect(scene.restart_elsewhere(), cause, named)
                self.assertEqual((answer["node"], answer["outcome"]), ("n1", "restarted"))

    def test_nothing_counts_long_before_or_after_the_end(self):
        for act, cause, _ in NEIGHBOURS:
            for before in (2400, -90):
                with self.subTest(cause, before=before):
                    self.expect(act(Scene(), before).fail(), "guest-crash")

    def test_nothing_counts_before_the_vmi_started(self):
        for act, cause, _ in NEIGHBOURS:
            with self.subTest(cause):
                scene = act(Scene(age=END + 40), 50).fail()
                self.expect(scene, "guest-crash")
                self.expect(scene.restart_elsewhere(), "guest-crash")

    def test_the_neighbours_of_others_do_not_count(self):
        scene = Scene().reboot(20, "n2").new_handler(20, "n2").lose_engine(20, "pvc-web-root").fail()
        self.expect(scene, "guest-crash")
        self.expect(scene.restart_elsewhere(), "guest-crash")

    def test_a_vm_that_runs_on_has_no_cause(self):
        self.expect(Scene().new_handler(20).lose_engine(20), None)

    def test_a_stated_cause_stays_and_the_neighbour_is_evidence(self):
        scene = Scene().lose_engine(20).fail("Error", 2)
        scene.pod["status"] |= {"reason": "Evicted", "message": "The node was low on resource: memory. "}
        self.assertIn(VOLUME, str(self.expect(scene, "node-pressure")["evidence"]))

    def test_an_owners_stop_stays(self):
        scene = Scene().new_handler(20).lose_engine(20).delete_pod()
        scene.vmi["metadata"]["deletionTimestamp"] = ago(END + 1)
        self.expect(scene, "owner-delete")

    def test_a_new_handler_shuts_the_guest_down(self):
        scene = Scene().new_handler(8)
        end_pod(scene.pod, END, "Completed", 0)
        set_phase(scene.vmi, "Succeeded", END)
        scene.report(scene.vmi, "Stopped", "The VirtualMachineInstance was shut down.", 0, "Normal")
        self.expect(scene, "guest-shutdown")
        scene.report(scene.vmi, "ShuttingDown", "Signaled Graceful Shutdown", 5, "Normal")
        self.expect(scene, "handler-restart", "virt-handler-n1")
        self.expect(scene.restart_elsewhere(), "handler-restart", "virt-handler-n1")

    def test_a_reboot_outranks_its_effects(self):
        scene = Scene().reboot(30).new_handler(10).lose_engine(10).fail("Unknown", 255)
        self.assertIn("journalctl -b -1", self.expect(scene, "node-shutdown")["nextStep"])
        scene.pod["status"]["reason"] = "UnexpectedAdmissionError"
        self.expect(scene, "node-shutdown")

    def test_a_node_reports_its_reboot_only_when_it_is_back(self):
        scene = Scene().fail("Unknown", 255, reported=False).reboot(-240)
        self.expect(scene, "node-shutdown")
        self.expect(scene.restart_elsewhere(), "node-shutdown")

    def test_a_reboot_whose_event_has_expired(self):
        scene = Scene().fail("Unknown", 255, reported=False)
        self.expect(scene, "unknown")
        set_condition(scene.get("Node", "n1"), "Ready", True, END - 15)
        self.expect(scene, "node-shutdown", "n1")

    def test_an_outage_that_was_over(self):
        scene = Scene().outage(200).fail()
        self.expect(scene.report(scene.get("Node", "n1"), "NodeReady", "ready", 180, "Normal"), "guest-crash")

    def test_a_volume_that_is_faulted_without_a_time(self):
        for scene, name, robustness, cause in (
            (Scene().fail(), VOLUME, "faulted", "volume-failure"),
            (Scene().fail(), VOLUME, "degraded", "guest-crash"),
            (Scene().fail(), "other", "faulted", "guest-crash"),
            (Scene().reboot(20).fail(), VOLUME, "faulted", "node-shutdown"),
            (Scene().delete_pod(), VOLUME, "faulted", "pod-delete"),
        ):
            scene.longhorn("Volume", name, robustness=robustness)
            self.assertNotIn("1970", str(self.expect(scene, cause)["evidence"]))

    def test_a_volume_that_faulted_after_the_end(self):
        for after, cause in ((20, "volume-failure"), (200, "guest-crash")):
            scene = Scene().fail().lose_engine(-after)
            scene.get("Volume", VOLUME)["status"]["robustness"] = "faulted"
            self.expect(scene, cause)
        scene = Scene().fail().restart_elsewhere()
        scene.longhorn("Volume", VOLUME, robustness="faulted")
        self.expect(scene, "guest-crash")

    def test_a_replica_is_only_evidence(self):
        scene = Scene().fail()
        scene.report(scene.longhorn("Replica", f"{VOLUME}-r-1f"), "Faulted", "it has failed", 10)
        self.assertIn(f"{VOLUME}-r-1f", str(self.expect(scene, "guest-crash")["evidence"]))

    def test_a_migration_that_failed_with_the_guest_is_no_cause(self):
        self.expect(Scene().fail_migration(1, "client socket is closed").fail(), "guest-crash")

    def test_longhorn_deletes_the_pod_live_and_in_a_collected_dump(self):
        self.expect(Scene().delete_pod(), "pod-delete")
        by_event, by_status = Scene().delete_pod(), Scene().delete_pod()
        by_event.report(by_event.longhorn("Volume", VOLUME), "Remount", "requested remount", 30, "Normal")
        by_status.longhorn("Volume", VOLUME, remountRequestedAt=ago(END + 30))
        for scene in (by_event, by_status.restart_elsewhere()):
            with ApiServer(scene.objects) as server:
                (self.folder / "config").write_text(server.kubeconfig())
                (self.folder / "kept.json").unlink(missing_ok=True)
                self.scoutctl("collect", "-o", "kept.json", "--kubeconfig", "config", exit_code=0)
                for source in (("--kubeconfig", "config"), ("--from", "kept.json")):
                    answer = self.answer("why", "prod/db", *source, exit_code=0)
                    self.assertEqual(answer["cause"], "volume-failure", source)
                    self.assertRegex(answer["nextStep"], "db-root.*auto-delete-pod-when-volume-detached-unexpectedly")
                server.failures["volumes"] = 403
                self.scoutctl("why", "prod/db", "--kubeconfig", "config", exit_code=0)


class RemovedPodTest(EndTest):
    def down(self, scene):
        findings = self.answer("check", "--from", self.dump(scene.objects))["findings"]
        return [each["cause"] for each in findings if each["code"] == "vm-down"]

    def remove_vmi(self, scene, before):
        vm = scene.get("VirtualMachine", "db")
        vm["status"] = {"printableStatus": "Stopped", "runStrategy": vm["spec"]["runStrategy"]}
        scene.objects.remove(scene.vmi)
        scene.report(scene.vmi, "Stopped", "The VirtualMachineInstance was shut down.", -20, "Normal")
        text = f"Stopped the virtual machine by deleting the virtual machine instance {uid_of(scene.vmi)}"
        return scene.report(vm, "SuccessfulDelete", text, before, "Normal", "")

    def test_a_vm_that_stays_off_is_down(self):
        for strategy in ("RerunOnFailure", "Manual", "Once", "Halted"):
            scene = Scene().delete_pod()
            scene.get("VirtualMachine", "db")["spec"]["runStrategy"] = strategy
            self.assertEqual(self.down(scene), [] if strategy == "Halted" else ["ended"])
        self.assertEqual(self.down(Scene().lose_engine(10).delete_pod()), ["ended"])
        self.assertEqual(self.down(self.remove_vmi(Scene().delete_pod(), -21)), ["ended"])

    def test_a_stop_by_the_owner_or_the_guest_is_not(self):
        for before in (0, 1):
            self.assertEqual(self.down(self.remove_vmi(Scene().delete_pod(), before)), [])
        scene = Scene()
        scene.objects.remove(scene.pod)
        set_phase(scene.vmi, "Succeeded", END)
        self.assertEqual(self.down(scene.report(scene.pod, "Killing", "Stopping container compute", -1, "Normal")), [])


class InputTest(EndTest):
    def test_a_lone_running_vmi(self):
        scene = Scene()
        self.answer("why", "prod/db", "--from", self.dump(scene.objects), exit_code=0)
        answer = self.answer("why", "prod/db", "--from", self.dump([scene.vmi]), exit_code=3)
        self.assertIn("Pod", str(answer["missing"]))

    def test_comment_lines_in_json(self):
        lines = json.dumps({"kind": "List", "items": Scene().fail().objects}, indent=1).splitlines()
        for comment in ("// note", "  # note", "\t/* note */"):
            for at in (0, 1, 6, len(lines)):
                (self.folder / "noted.json").write_text("\n".join([*lines[:at], comment, *lines[at:]]))
                answer = self.answer("why", "prod/db", "--from", "noted.json", exit_code=0)
                self.assertEqual(answer["cause"], "guest-crash")

    def test_the_error_names_the_unreadable_file(self):
        (self.folder / "cut.json").write_text('{"kind": "List", "items": [')
        for command in ("check", "matrix"):
            self.assertIn("cut.json", self.scoutctl(command, "--from", "cut.json", exit_code=2).stderr.splitlines()[-1])


class LauncherCrashTest(EndTest):
    def test_an_error_of_its_own(self):
        for code in (1, 2, 139, 255):
            scene = Scene().fail("Error", code)
            self.assertFalse(self.expect(scene, "launcher-crash", f"exit code {code}")["certain"])
        text = self.scoutctl("why", "prod/db", "--from", self.dump(scene.objects)).stdout
        self.assertIn(f"kubectl logs {name_of(scene.pod)} -n prod -c compute", text)

    def test_before_the_pod_and_the_vmi_show_it(self):
        scene = Scene()
        end_pod(scene.pod, END, "Error", 2)
        scene.pod["status"]["phase"] = "Running"
        self.expect(scene, "launcher-crash")

    def test_while_kubevirt_cleans_up(self):
        scene = Scene().fail("Error", 2)
        scene.vmi["metadata"]["deletionTimestamp"] = ago(END - 2)
        scene.pod["metadata"] |= {"deletionTimestamp": ago(END - 62), "deletionGracePeriodSeconds": 60}
        self.expect(scene, "launcher-crash")

    def test_during_a_migration(self):
        for mode in ("PreCopy", "PostCopy", None):
            with self.subTest(mode):
                scene = Scene().fail_migration(-1, "client socket is closed").fail("Error", 2)
                scene.vmi["status"]["migrationState"]["mode"] = mode
                if mode is None:
                    del scene.vmi["status"]["migrationState"]
                    scene.objects.remove(scene.get("VirtualMachineInstanceMigration", "db-1"))
                self.assertEqual(self.expect(scene, "launcher-crash")["pod"], name_of(scene.pod))

    def test_the_error_of_a_target_is_not_the_vms(self):
        scene = Scene().fail_migration(-1, "domain is not running").fail()
        end_pod(scene.get("Pod", scene.vmi["status"]["migrationState"]["targetPod"]), END - 4, "Error", 2)
        self.expect(scene, "guest-crash")

    def test_something_else_explains_the_error(self):
        self.expect(Scene().fail("Error", 137), "unknown")
        self.expect(Scene().lose_engine(10).fail("Error", 2), "volume-failure")
        scene = Scene().fail("Error", 2)
        scene.pod["metadata"] |= {"deletionTimestamp": ago(END - 30), "deletionGracePeriodSeconds": 60}
        self.expect(scene, "pod-delete")

    def test_a_later_reboot_does_not(self):
        self.expect(Scene().fail("Error", 2).reboot(-20), "launcher-crash")

    def test_the_aggregator_saw_the_pod(self):
        scene = Scene().fail("Error", 2)
        text = f"its launcher {name_of(scene.pod)} on n1 ended: launcher-crash (not certain); exit code 2"
        scene.report(scene.vmi, "LauncherEnded", text, -7).restart_elsewhere()
        self.assertFalse(self.expect(scene, "launcher-crash")["certain"])


if __name__ == "__main__":
    unittest.main()
