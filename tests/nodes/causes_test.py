#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each cause of a stop, with KubeVirt's defaults and with doctor's fixes. Other arguments go to unittest."""

from cache import say
from nodes_test import NodesTest, main
from sandbox import until
from scene import ENDS, Scene, now, seconds_since

MOVABLE = tuple(f"vm-{number}" for number in range(5))
# How to bring a cause about, and the reason and the message of the Event that the launcher pod then gets.
CAUSES = {"deletion": (Scene.delete_pods, "Killing", "Stopping container"),
          "preemption": (Scene.preempt, "Preempted", "Preempted by"),
          "taint": (Scene.taint, "TaintManagerEviction", "Marking for deletion"),
          "disk": (Scene.pass_soft_disk, "Evicted", "low on resource: ephemeral-storage"),
          "memory": (Scene.pass_soft_memory, "Evicted", "low on resource: memory")}


class ApiPauses:
    """Pauses virt-api during each copy, until 2 s after the source launcher has ended."""

    def __init__(self, scene):
        self.scene = scene
        self.paused = False
        self.covered = set()  # VMs whose source launcher ended during a pause, before the VMI named the new node

    def is_switching(self, name):
        told = self.scene.told
        if not told(name, "move-started", "guest-arrived") or told(name, "move-failed", *ENDS):
            return False
        ended = [one for one in told(name, "launcher-ended") if one["node"] == self.scene.node.name]
        if ended and self.paused:
            self.covered.add(name)
        return not ended or seconds_since(now(), ended[0]) > -2

    def is_starting(self, name):
        handed_off = any(one["phase"] == "PreparingTarget" for one in self.scene.told(name, "migration-phase"))
        return handed_off and not self.scene.told(name, "move-started", *ENDS)

    def follow(self):
        # KubeVirt itself fails a VMI whose migration ends before virt-handler could report its start.
        if not self.paused and any(map(self.is_starting, self.scene.launchers)):
            return
        switching = [name for name in self.scene.launchers if self.is_switching(name)]
        if bool(switching) != self.paused:
            self.paused = not self.paused
            self.scene.cluster.command("pause-api" if self.paused else "resume-api")


class CauseTest(NodesTest):
    def stop_launchers(self, cause, meanwhile=lambda: None):
        """Returns how each VM ended, once the cause is over and nothing of the stop is left."""
        scene, (bring_about, reason, message) = self.scene, CAUSES[cause]

        def keep_going():
            if cause == "memory":  # what the node uses besides its pods changes, so the filler follows
                bring_about(scene)
            meanwhile()

        begun = now()
        bring_about(scene)
        ends = scene.await_ends(keep_going)
        scene.node.relieve()
        say(", ".join(f"{name}: {end} after {seconds_since(begun, scene.told(name, end)[0]):.0f} s" for name, end in ends.items()))
        for name, pod in scene.launchers.items():
            found = until(f"the Event {reason} of {name}", lambda name=name: scene.pod_events(name, reason), 30)
            self.assertRegex(found[0]["message"], message)
            until(f"the first pod of {name} has ended and is not Terminating", lambda pod=pod: self.is_over(pod["name"]))
        return ends

    def is_over(self, name):
        pod = self.scene.api.get(f"/api/v1/namespaces/{self.scene.space}/pods/{name}")
        return not pod or (pod["status"]["phase"] in ("Failed", "Succeeded") and "deletionTimestamp" not in pod["metadata"])

    def expect_saved(self, name):
        """The guest runs on the other node, under the VMI that it had."""
        self.expect_moved(name)
        vmi = self.scene.api.get(f"{self.scene.vmis}/{name}")["metadata"]
        self.assertEqual(vmi["uid"], self.scene.launchers[name]["labels"]["kubevirt.io/created-by"])
        self.assertNotIn("deletionTimestamp", vmi)


class DefaultsTest(CauseTest):
    """KubeVirt as its operator installs it. Runs before the fixes are applied, by its name."""

    def fix_kubevirt(self):
        self.assertFalse(self.fixed, "these cases must run before all others")

    def add_vms(self, *names):
        """Returns for each VM the causes that `protection` does not promise to protect it against."""
        for name in names:
            self.scene.add_vm(name, grace=30)
        return {name: row.get("notAgainst", []) for name, row in self.scene.await_protection(*names).items()}

    def expect_warning_and_clean_shutdown(self, cause):
        exceptions = self.add_vms(*MOVABLE[:2])
        with self.subTest("doctor and protection warn"):
            self.assertEqual([name for name, causes in exceptions.items() if cause not in causes], [])
            finding = self.cluster.handler_warning() or {}
            self.assertEqual((finding.get("status"), finding.get("nodes")), ("warning", ["n1", "n2"]))
        self.stop_launchers(cause)
        for name in self.scene.launchers:
            with self.subTest(name):
                self.expect_clean_shutdown(name)
                self.assertEqual(self.scene.told(name, "acpi")[0]["by"], "hook")

    def test_disk(self):
        self.expect_warning_and_clean_shutdown("disk")

    def test_taint(self):
        self.expect_warning_and_clean_shutdown("taint")

    def test_memory(self):
        """virt-handler uses less memory than it requests, so it outlasts the VMs and a warning would be false."""
        self.assertNotIn("memory", self.add_vms("vm")["vm"])
        self.stop_launchers("memory")
        self.expect_saved("vm")


class WithFixesTest(CauseTest):
    """Five VMs that are protected and two that are not."""

    def play(self, cause):
        self.scene.add_vm("no-strategy", strategy="None")
        self.scene.add_vm("fixed", strategy="LiveMigrateIfPossible", migratable=False)
        self.expect_all_saved(cause)
        for name in ("no-strategy", "fixed"):
            with self.subTest(name):
                self.expect_clean_shutdown(name)

    def expect_all_saved(self, cause, meanwhile=lambda: None, **notes):
        for name in MOVABLE:
            self.scene.add_vm(name, owned=True, **notes)
        rows = self.scene.await_protection(*MOVABLE)
        self.assertEqual({name for name, row in rows.items() if row["verdict"] == "protected"}, set(MOVABLE))
        self.assertEqual([name for name in MOVABLE if cause in rows[name].get("notAgainst", [])], [])
        if self.mechanism:
            self.assertEqual({rows[name].get("mechanism") for name in MOVABLE}, {self.mechanism})
        self.stop_launchers(cause, meanwhile)
        for name in MOVABLE:
            with self.subTest(name):
                self.expect_saved(name)

    def test_deletion(self):
        self.play("deletion")

    def test_disk(self):
        self.play("disk")

    def test_memory(self):
        self.play("memory")

    def test_preemption(self):
        self.play("preemption")

    def test_taint(self):
        self.play("taint")


class WithPausedApiTest(WithFixesTest):
    """The target cannot report the new node before the source launcher has ended."""

    def play(self, cause):
        pauses = ApiPauses(self.scene)
        self.expect_all_saved(cause, pauses.follow, move_seconds=4)
        self.assertEqual(pauses.covered, set(MOVABLE))


if __name__ == "__main__":
    main(__doc__)
