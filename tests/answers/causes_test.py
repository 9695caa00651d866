# SPDX-License-Identifier: Apache-2.0
"""`why` on VMs that ended, are ending, or do not start."""

import unittest

from harness import AnswerTest, find, load, without

VMI = "VirtualMachineInstance"
POD = "virt-launcher-web-abcde"


def at(seconds):
    """A time relative to noon."""
    minutes, second = divmod(12 * 3600 + seconds, 60)
    return f"2027-01-14T{minutes // 60:02}:{minutes % 60:02}:{second:02}Z"


def event(kind, reason, message, seconds, first=None, uid=None, name=None, host="n1"):
    about = {"kind": kind, "name": name or {"Pod": POD, "Node": "n1"}.get(kind, "web"), "uid": uid or kind}
    if kind != "Node":
        about["namespace"] = "shop"
    return {"apiVersion": "v1", "kind": "Event", "involvedObject": about, "reason": reason, "message": message,
            "metadata": {"name": f"{about['name']}.{kind}.{reason}.{seconds}".lower(), "namespace": "shop"},
            "source": {"host": host}, "firstTimestamp": at(seconds if first is None else first), "lastTimestamp": at(seconds)}


def condition(kind, status, seconds, reason="", message=""):
    return {"type": kind, "status": status, "lastTransitionTime": at(seconds), "reason": reason, "message": message}


def node(*conditions, **spec):
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "spec": spec, "status": {"conditions": conditions}}


def vmi(phase, *conditions, before="Running", strategy="None", uid=VMI, created=-9000, **status):
    """A VMI that reached its phase at noon."""
    phases = [{"phase": before, "phaseTransitionTimestamp": at(created)}, {"phase": phase, "phaseTransitionTimestamp": at(0)}]
    return {"apiVersion": "kubevirt.io/v1", "kind": VMI, "spec": {"evictionStrategy": strategy},
            "metadata": {"name": "web", "namespace": "shop", "uid": uid, "creationTimestamp": at(created)},
            "status": {"phase": phase, "nodeName": "n1", "conditions": conditions, "phaseTransitionTimestamps": phases, **status}}


def pod(phase, *conditions, name=POD, owner=VMI, exit_code=0, **metadata):
    state = {"terminated": {"exitCode": exit_code, "finishedAt": at(1)}} if phase in ("Succeeded", "Failed") else {}
    return {"apiVersion": "v1", "kind": "Pod", "spec": {"nodeName": "n1"},
            "metadata": {"name": name, "namespace": "shop", "uid": "Pod" if name == POD else name, **metadata,
                         "labels": {"kubevirt.io": "virt-launcher", "kubevirt.io/created-by": owner},
                         "annotations": {"kubevirt.io/domain": "web"}},
            "status": {"phase": phase, "conditions": conditions, "containerStatuses": [{"name": "compute", "state": state}]}}


def vm(**status):
    return {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "spec": {"runStrategy": "Always"}, "status": status,
            "metadata": {"name": "web", "namespace": "shop", "uid": "VirtualMachine"}}


def killing(seconds):
    return event("Pod", "Killing", "Stopping container compute", seconds)


def probe(seconds):
    return event("Pod", "Unhealthy", "Liveness probe failed: timeout", seconds, first=seconds - 20)


NO_POD = condition("Ready", "False", 2, "PodNotExists")
SHUT_DOWN = event(VMI, "Stopped", "The VirtualMachineInstance was shut down.", 0)
CRASHED = event(VMI, "Stopped", "The VirtualMachineInstance crashed.", 0)


class CauseTest(AnswerTest):
    def expect(self, objects, cause, *evidence, name="web", certain=None):
        """Each piece of evidence must be in the sentence that decided."""
        answer = self.answer("why", f"shop/{name}", "--from", self.dump(objects))
        self.assertEqual(answer["cause"], cause, answer)
        for text in evidence:
            self.assertIn(text, answer["evidence"][0], answer)
        if certain is not None:
            self.assertEqual(answer["certain"], certain, answer)
        return answer

    def assert_mentions(self, answer, text):
        self.assertIn(text, "\n".join(answer["evidence"]))


class DeletedPodTest(CauseTest):
    def test_pods_deleted_on_a_real_kubelet(self):
        objects = load("deleted-pod-blamed-on-kubelet/dump.json")
        for name, suffix in (("del1", "kqtjm"), ("del2", "skgx5"), ("del3", "9lctf")):
            with self.subTest(name):
                answer = self.expect(objects, "pod-delete", "somebody deleted the pod", name=name, certain=False)
                self.assertEqual((answer["pod"], answer["node"]), (f"virt-launcher-{name}-{suffix}", "n2"))

    def test_a_pod_that_is_being_deleted(self):
        deleting = pod("Running", deletionTimestamp=at(60), deletionGracePeriodSeconds=60)
        self.expect([node(), vmi("Running"), deleting], "pod-delete", at(0), certain=True)
        self.expect([node(), deleting], "unknown", "its VMI was not read")

    def test_the_kubelets_last_delete_overwrites_the_time(self):
        ended = pod("Succeeded", deletionTimestamp=at(2), deletionGracePeriodSeconds=0)
        answer = self.expect([node(), vmi("Succeeded"), ended, killing(-11)], "pod-delete", at(-11))
        self.assertNotIn("had not been deleted", str(answer))
        self.expect([node(), vmi("Succeeded"), ended, SHUT_DOWN], "guest-shutdown")

    def test_a_forced_deletion(self):
        self.expect([node(), vmi("Failed", NO_POD), killing(1)], "pod-delete")

    def test_a_pod_that_the_dump_leaves_out_is_not_deleted(self):
        self.expect([node(), vmi("Succeeded"), killing(-10)], "unknown")

    def test_a_phase_alone_is_no_guest_shutdown(self):
        self.expect([node(), vmi("Succeeded", NO_POD)], "unknown", at(0))
        self.expect([node(), vmi("Succeeded", NO_POD), SHUT_DOWN], "guest-shutdown")
        signalled = event(VMI, "ShuttingDown", "Signaled Graceful Shutdown", -5)
        self.expect([node(), vmi("Succeeded", NO_POD), SHUT_DOWN, signalled], "unknown")

    def test_a_target_pod_on_another_node_is_not_the_launcher(self):
        target = event("Pod", "Killing", "Stopping container compute", -2, name="virt-launcher-web-zzzzz", uid="t", host="n2")
        self.assertEqual(self.expect([node(), vmi("Succeeded", NO_POD), killing(-30), target], "pod-delete")["pod"], POD)

    def test_a_vm_that_runs_again(self):
        again = [node(), vm(), vmi("Running", uid="new", created=3), pod("Running", name="virt-launcher-web-fghij", owner="new"),
                 event("Pod", "Started", "Started container compute", -900), SHUT_DOWN]

        def deletion(seconds):
            return event("VirtualMachine", "SuccessfulDelete",
                         f"Stopped the virtual machine by deleting the virtual machine instance {VMI}", seconds)
        self.expect([*again, killing(-20), deletion(0)], "pod-delete")
        self.expect([*again, killing(-2), deletion(0)], "pod-delete")
        self.expect([*again, killing(-20), deletion(-20)], "owner-delete", at(-20))
        self.expect([*again, killing(-2), deletion(-2)], "owner-delete")
        self.expect([*again, killing(0), deletion(0)], "guest-shutdown")
        self.expect([*again, killing(-20), probe(-20), deletion(0)], "liveness")


class DrainTest(CauseTest):
    def drained(self, *more, strategy="None"):
        return [vmi("Succeeded", NO_POD, strategy=strategy), killing(-10), *more]

    def cordoned(self, seconds):
        return node(unschedulable=True, taints=[
            {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule", "timeAdded": at(seconds)}])

    def test_a_cordon_before_the_stop(self):
        self.expect(self.drained(self.cordoned(-11)), "api-eviction", at(-11), "evictionStrategy: None", certain=False)
        self.expect(self.drained(self.cordoned(600)), "pod-delete")
        self.expect(self.drained(self.cordoned(-8000)), "unknown")
        self.expect(self.drained(self.cordoned(-11), strategy="LiveMigrate"), "pod-delete")

    def test_a_forced_deletion_after_a_cordon(self):
        failed = vmi("Failed", NO_POD)
        for cordon in ([self.cordoned(-40)], [node(), event("Node", "NodeNotSchedulable", "", -40)]):
            with self.subTest(cordon[-1]["kind"]):
                self.expect([*cordon, failed, killing(1)], "pod-delete", "deleted the pod by force", certain=False)
                for stop in (0, -2):
                    answer = self.expect([*cordon, failed, killing(stop)], "unknown")
                    self.assert_mentions(answer, "deleted the pod, or drained the node")
                self.expect([*cordon, failed, killing(-30)], "api-eviction", at(-40), certain=False)

    def test_a_cordon_that_was_lifted(self):
        def history(cordon, lifted):
            return self.drained(node(), event("Node", "NodeNotSchedulable", "", cordon), event("Node", "NodeSchedulable", "", lifted))
        self.expect(history(-4, 100), "api-eviction")
        self.expect(history(-200, -100), "pod-delete")

    def test_what_the_aggregator_recorded(self):
        def recorded(words):
            return self.drained(node(), event(VMI, "LauncherEnded", f"its launcher {POD} on n1 ended: {words}; more", 6))
        self.expect(recorded("api-eviction"), "api-eviction", certain=True)
        self.assertEqual(self.expect(recorded("own-limit, memory"), "own-limit")["resource"], "memory")
        self.expect(recorded("taint (not certain)"), "pod-delete")

    def test_the_eviction_of_a_pod_that_had_ended(self):
        evicted = pod("Succeeded", condition("DisruptionTarget", "True", 600, "EvictionByEvictionAPI"))
        answer = self.expect([node(), vmi("Succeeded"), evicted, SHUT_DOWN], "guest-shutdown")
        self.assert_mentions(answer, f"after the end at {at(0)}")
        evicted = pod("Succeeded", condition("DisruptionTarget", "True", 2, "EvictionByEvictionAPI"))
        self.expect([node(), vmi("Running", nodeName="n2"), evicted], None)

    def test_the_strategy_is_named(self):
        objects = load("why-thin-evidence/cluster.json")
        self.expect(objects, "api-eviction", "evictionStrategy: None", "2027-01-14T10:00:00Z", name="tmp", certain=True)
        instance = find(objects, VMI, "tmp")
        del instance["spec"]["evictionStrategy"]
        self.expect(objects, "api-eviction", "no evictionStrategy", name="tmp")
        find(objects, "KubeVirt")["spec"]["configuration"]["evictionStrategy"] = "LiveMigrateIfPossible"
        instance["status"]["conditions"] = [condition("LiveMigratable", "False", 0, "DisksNotLiveMigratable")]
        self.expect(objects, "api-eviction", "LiveMigrateIfPossible", "DisksNotLiveMigratable", name="tmp")


class TaintTest(CauseTest):
    def test_the_taint_is_named(self):
        objects = load("why-thin-evidence/cluster.json")
        self.expect(objects, "taint", "maintenance=disk:NoExecute, which the pod does not tolerate", name="api", certain=True)
        find(objects, "Node", "rack-1")["spec"]["taints"] += [
            {"key": "tolerated", "effect": "NoExecute"}, {"key": "mild", "effect": "NoSchedule"},
            {"key": "later", "effect": "NoExecute", "timeAdded": at(0)}]
        find(objects, "Pod", "virt-launcher-api-x7k2p")["spec"]["tolerations"] = [
            {"key": "tolerated", "operator": "Exists"}, {"key": "maintenance", "value": "disk", "tolerationSeconds": 300}]
        answer = self.expect(objects, "taint", "maintenance=disk:NoExecute, which the pod tolerates for 300 s", name="api")
        self.assertEqual(answer["evidence"][0].count("has the taint"), 1)


class LivenessTest(CauseTest):
    def test_kills_by_a_real_kubelet(self):
        for name, file in (("live1", "live1-live2"), ("live2", "live1-live2"), ("live3", "live3")):
            with self.subTest(name):
                self.expect(load(f"liveness-kill/{file}.json"), "liveness", "Liveness probe failed", name=name)

    def test_a_kill_under_way(self):
        self.expect([node(), vmi("Running"), pod("Running"), probe(5), killing(5)], "liveness")
        self.expect([node(), vmi("Running"), pod("Running"), probe(5)], None, "the launcher has not ended")

    def test_a_guest_that_stops_within_the_second(self):
        self.expect([node(), vmi("Succeeded"), pod("Succeeded"), probe(0), killing(0)], "liveness")

    def test_a_probe_that_failed_long_before(self):
        answer = self.expect([node(), vmi("Succeeded"), pod("Succeeded"), probe(-600), killing(-3)], "unknown")
        self.assert_mentions(answer, f"too long before the stop at {at(-3)}")
        self.expect([node(), vmi("Succeeded", NO_POD), probe(-600), killing(-3)], "pod-delete")


class PressureTest(CauseTest):
    def test_an_eviction_under_way(self):
        objects = load("why-aggregator-during-eviction/dump.json")
        answer = self.expect(objects, "node-pressure", "Evicted at 2026-12-25T19:19:12Z", name="d", certain=True)
        self.assertEqual(answer["resource"], "memory")

    def test_a_pressure_that_began_later(self):
        answer = self.expect(load("why-blames-later-pressure/cluster.json"), "unknown", name="batch")
        self.assert_mentions(answer, "MemoryPressure since 2027-01-14T17:58:00Z (after the end at 2027-01-14T02:00:00Z)")

    def test_a_pressure_at_the_time(self):
        pressed = node(condition("MemoryPressure", "True", -60))
        self.expect([pressed, vmi("Failed")], "node-pressure", at(-60), certain=False)
        answer = self.expect([pressed, vmi("Failed"), pod("Failed", exit_code=1)], "launcher-crash")
        self.assert_mentions(answer, "did not evict this pod")

    def test_node_events_must_fit_in_time(self):
        for reason, message, cause in (("EvictionThresholdMet", "Attempting to reclaim memory", "node-pressure"),
                                       ("SystemOOM", "System OOM encountered, victim process: qemu-kvm, pid: 7", "node-pressure"),
                                       ("NodeShutdown", "Shutdown manager detected shutdown event", "node-shutdown")):
            for first, last, expected in ((-10, -10, cause), (-60, 900, cause), (60, 60, "unknown"), (-900, -900, "unknown")):
                with self.subTest(reason, first=first, last=last):
                    self.expect([node(), vmi("Failed"), event("Node", reason, message, last, first)], expected)

    def test_another_victim_of_the_oom_killer(self):
        oom = event("Node", "SystemOOM", "System OOM encountered, victim process: java, pid: 7", -1)
        self.expect([node(), vmi("Failed"), oom], "unknown")


class KubeVirtReportTest(CauseTest):
    def test_a_panic(self):
        def panic(seconds, uid=VMI):
            return event(VMI, "GuestPanicked", "GuestPanicked: type=pvpanic", seconds, uid=uid)
        failed = [node(), vmi("Failed"), pod("Failed", exit_code=1), CRASHED]
        self.expect([*failed, panic(-1)], "guest-crash", "type=pvpanic", at(-1), certain=True)
        self.expect([*failed, panic(-1800)], "launcher-crash")
        self.expect([*failed, panic(-1, uid="earlier")], "launcher-crash")
        self.expect([node(), vmi("Failed"), pod("Running"), panic(-1)], "guest-crash")
        self.expect([node(), vmi("Running"), pod("Running"), panic(5)], None, "GuestPanicked")
        again = [node(), vm(), vmi("Running", uid="new", created=3), pod("Running", name="virt-launcher-web-fghij", owner="new")]
        self.expect([*again, killing(1), CRASHED, panic(-1)], "guest-crash")
        self.expect([*again, CRASHED, panic(-1)], "guest-crash")

    def test_a_crash_without_a_panic(self):
        self.expect([node(), vmi("Failed"), pod("Succeeded"), CRASHED], "guest-crash", certain=False)

    def test_a_pause(self):
        error = event(VMI, "IOerror", "VM Paused due to not enough space on volume: data", 10)
        paused = condition("Paused", "True", 10, "PausedIOError", "VMI was paused, low-level IO error detected")
        self.expect([node(), vmi("Running", paused), pod("Running"), error], "io-error", "volume: data", at(10))
        self.expect([node(), vmi("Running"), pod("Running"), error], None)
        by_user = condition("Paused", "True", 10, "PausedByUser", "VMI was paused by user")
        self.expect([node(), vmi("Running", by_user), pod("Running")], None, "PausedByUser")

    def test_a_start_that_fails(self):
        sync = condition("Synchronized", "False", 0, "Synchronizing with the Domain failed.", "no EFI OVMF roms")
        self.expect([node(), vmi("Failed", sync, before="Scheduled"), pod("Succeeded")], "start-failure", "OVMF")
        self.expect([node(), vmi("Scheduled", sync, before="Scheduling"), pod("Running")], "start-failure", "OVMF")
        self.expect([node(), vmi("Failed", before="Scheduling"), pod("Failed", exit_code=1)], "start-failure")
        self.expect([node(), vmi("Running", sync), pod("Running")], None, "OVMF")
        attach = event("Pod", "FailedAttachVolume", "AttachVolume.Attach failed for volume", 30)
        starting = [node(), vmi("Scheduling", before="Pending"), pod("Pending")]
        self.expect([*starting, attach], "start-failure", "AttachVolume", certain=False)
        self.expect(starting, None)
        waiting = condition("PodScheduled", "False", 0, "Unschedulable", "0/1 nodes are available")
        self.expect([node(), vmi("Scheduling", waiting, before="Pending"), pod("Pending")], None, "0/1 nodes")

    def test_a_vm_without_a_vmi(self):
        looping = vm(printableStatus="CrashLoopBackOff", startFailure={"consecutiveFailCount": 4, "retryAfterTimestamp": at(160)})
        self.expect([node(), looping], "start-failure", "4 times", at(160))
        self.expect([node(), looping, event(VMI, "SyncFailed", "no EFI OVMF roms", 0)], "start-failure", "OVMF", "CrashLoopBackOff")
        self.expect([node(), vm(conditions=[condition("Failure", "True", 0, "FailedCreate", "denied")])], "start-failure", "denied")
        self.expect([node(), vm(printableStatus="Stopped")], None, "Stopped")

    def test_a_silent_node(self):
        self.expect([node(), vmi("Failed", reason="NodeUnresponsive"), pod("Running")], "node-unresponsive", at(0), certain=True)
        silent = node(condition("Ready", "Unknown", 60, "NodeStatusUnknown", "Kubelet stopped posting node status."))
        self.expect([silent, vmi("Running"), pod("Running")], "node-unresponsive", at(60), certain=False)
        self.expect([silent, vmi("Failed")], "unknown")
        deleting = pod("Running", deletionTimestamp=at(260), deletionGracePeriodSeconds=60)
        self.expect([silent, vmi("Running"), deleting], "node-unresponsive")
        self.expect(without([silent, vmi("Running"), pod("Running")], "Node"), None)

    def test_a_migration_that_loses_the_guest(self):
        failed = [node(), vmi("Failed"), pod("Succeeded")]
        lost = event(VMI, "SyncFailed", "VMI is irrecoverable due to failed post-copy migration", 0)
        self.expect([*failed, lost, event(VMI, "Deleted", "VirtualMachineInstance stopping", 0)], "migration-failure", "post-copy")
        state = {"mode": "PostCopy", "failed": True, "completed": True}
        self.expect([node(), vmi("Failed", migrationState=state), pod("Succeeded")], "migration-failure")


class LostAfterMigrationTest(CauseTest):
    """The guest leaves POD on n1 for TARGET on n2, and KubeVirt fails the VMI at noon."""

    TARGET = "virt-launcher-web-ttttt"
    EARLIER = "virt-launcher-web-eeeee"

    def migration_events(self, failed=0, target=TARGET):
        kind = VMI + "Migration"
        return [event(kind, "SuccessfulCreate", f"Created migration target pod {target}", -14, name="m"),
                event(kind, "FailedMigration", "Migration failed vmi shutdown during migration.", failed, name="m")]

    def migrated(self, seconds, to="n2"):
        return event(VMI, "Migrated", f"The VirtualMachineInstance migrated to node {to}.", seconds)

    def preempted(self, seconds, name=EARLIER):
        uid = "Pod" if name == POD else name
        return [event("Pod", "Preempted", "Preempted by pod x on node n1", seconds, name=name, uid=uid),
                event("Pod", "Killing", "Stopping container compute", seconds, name=name, uid=uid)]

    def failed(self, **status):
        """virt-controller records no time for the phase Failed."""
        failed = vmi("Failed", NO_POD, strategy="LiveMigrate", **status)
        failed["status"]["phaseTransitionTimestamps"].pop()
        owner = {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "name": "web", "uid": "VirtualMachine", "controller": True}
        failed["metadata"] |= {"deletionTimestamp": at(0), "ownerReferences": [owner]}
        return [node(), vm(), failed]

    def replaced(self, deleted=0):
        """Only Events remain of the VMI."""
        return [node(), vm(), vmi("Running", uid="new", created=20), pod("Running", name="virt-launcher-web-fghij", owner="new"),
                event("VirtualMachine", "SuccessfulDelete",
                      f"Stopped the virtual machine by deleting the virtual machine instance {VMI}", deleted),
                event(VMI, "ShuttingDown", "Signaled Graceful Shutdown", deleted),
                event("Pod", "Killing", "Stopping container compute", deleted + 2, name=self.TARGET, uid="t", host="n2")]

    def test_the_loss_is_reported_with_its_source_pod(self):
        survived = [*self.preempted(-160), self.migrated(-150, to="n1")]
        for state, objects in (("failed", self.failed()), ("replaced", self.replaced())):
            for stop, cause in (([killing(-15)], "pod-delete"), (self.preempted(-15, POD), "preemption")):
                with self.subTest(state=state, stop=stop[0]["reason"]):
                    lost = [*objects, *survived, *stop, self.migrated(-1), *self.migration_events()]
                    answer = self.expect(lost, cause, at(-15), certain=False)
                    self.assertEqual(answer["pod"], POD)
                    self.assertIn(f"KubeVirt failed the VMI at {at(0)}", answer["evidence"][1])
                    earlier = self.expect(lost, "preemption", at(-160), name=self.EARLIER)
                    self.assertNotEqual(earlier.get("ended"), at(0))

    def test_the_vmi_already_names_the_target(self):
        lost = [*self.failed(nodeName="n2"), killing(-15), self.migrated(-1), *self.migration_events()]
        self.expect(lost, "migration-failure", certain=False)

    def test_nothing_shows_what_stopped_the_source_pod(self):
        self.expect([*self.failed(), self.migrated(-1), *self.migration_events()], "migration-failure", at(0), certain=False)

    def test_the_aggregators_record_of_the_source_pod_does_not_hide_the_loss(self):
        recorded = event(VMI, "LauncherEnded", f"its launcher {POD} on n1 ended: pod-delete; the pod was deleted", 58)
        lost = [*self.replaced(), killing(-15), self.migrated(-1), *self.migration_events(), recorded]
        self.assert_mentions(self.expect(lost, "pod-delete", certain=False), "KubeVirt failed the VMI")

    def test_a_survived_stop_does_not_explain_a_later_end(self):
        self.expect([*self.failed(), *self.preempted(-160), self.migrated(-150, to="n1")], "unknown", certain=False)

    def test_an_earlier_vmi_does_not_explain_a_later_end(self):
        self.expect([*self.failed(), *self.preempted(-9500)], "unknown", certain=False)

    def test_an_old_pod_object_does_not_hide_a_later_stop(self):
        old = pod("Failed", name=self.EARLIER, owner="old")
        old["status"] |= {"reason": "Evicted", "message": "The node was low on resource: memory. "}
        old["status"]["containerStatuses"][0]["state"]["terminated"]["finishedAt"] = at(-9500)
        self.expect([*self.replaced(), old, *self.preempted(-15, POD), *self.migration_events()], "preemption")

    def test_the_deletion_of_a_failed_vmi_is_not_the_owners(self):
        self.expect(self.failed(), "unknown", certain=False)

    def test_a_deletion_at_the_handover_is_not_certain(self):
        self.expect([*self.replaced(), self.migrated(-1)], "owner-delete", certain=False)
        self.expect([*self.replaced(), self.migrated(-100)], "owner-delete", certain=True)

    def test_an_owner_who_stops_a_migrating_vm(self):
        started = event("Pod", "Started", "Started container compute", -900)
        self.expect([*self.replaced(deleted=-3), started, self.migrated(-4), *self.migration_events()], "owner-delete")

    def test_the_migration_of_another_vm_does_not_count(self):
        other = self.migration_events(target="virt-launcher-db-ttttt")
        self.expect([*self.replaced(), self.migrated(-1), *other], "owner-delete")


if __name__ == "__main__":
    unittest.main()
