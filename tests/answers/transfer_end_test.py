# SPDX-License-Identifier: Apache-2.0
"""One message of a failed migration has several causes. Its times and its neighbours decide."""

import json
import unittest

from api_server import ApiServer
from cluster_builder import Cluster, ago, end_pod, name_of, set_phase, uid_of
from harness import AnswerTest

ABORTED = "Live migration has been aborted"
CLOSED = "virError(Code=1, Domain=7, Message='internal error: client socket is closed')"
LIMIT = 750  # KubeVirt counts 4 GiB as 5 GB
END = 100  # seconds before the dump
FASTER = r"(?i)set allowPostCopy|--post-copy|(allow|or) post-copy|--bandwidth|raise (the )?bandwidth"
ADVISING = ("check -o wide", "check -o html", "stuck -A -o wide", "protection -A -o wide", "drain-plan --all -o wide")


class TransferEndTest(AnswerTest):
    def fail_after(self, seconds, reason, **state):
        """Returns the migration's state."""
        self.cluster = Cluster("v1.9.0", migrations={"bandwidthPerMigration": "4Mi"})
        self.cluster.nodes("n1", "n2")
        self.vmi = self.cluster.vm("db", "n1")
        age = END + seconds + 10
        self.migration = self.cluster.migration(self.vmi, "db-1", age)
        self.cluster.fail_in_libvirt(self.migration, "n2", reason, age, seconds, **state)
        state = self.vmi["status"]["migrationState"]
        state["migrationConfiguration"]["bandwidthPerMigration"] = "4Mi"
        return state

    def why(self, name="db-1"):
        return self.answer("why", f"prod/vmim/{name}", "--from", self.dump(self.cluster.objects))

    def assert_no_faster_migration_is_advised(self):
        dump = self.dump(self.cluster.objects)
        for command in (*ADVISING, "why prod/db -o wide", "where prod/db", "describe prod/db", "drain n1 --dry-run"):
            with self.subTest(command):
                self.assertNotRegex(self.scoutctl(*command.split(), "--from", dump).stdout, FASTER)

    def test_an_abort_at_the_limit_is_a_timeout_with_either_message(self):
        for reason in (ABORTED, CLOSED):
            self.fail_after(LIMIT + 2, reason, abortStatus="Succeeded")
            answer = self.why()
            self.assertEqual(answer["cause"], "timeout")
            self.assertRegex(answer["nextStep"], FASTER)

    def test_local_disks_lengthen_the_limit(self):
        self.fail_after(LIMIT + 302, CLOSED, abortStatus="Succeeded")
        self.assertEqual(self.why()["cause"], "network")
        self.vmi["status"]["migrationMethod"] = "BlockMigration"
        self.assertEqual(self.why()["cause"], "timeout")

    def test_a_broken_network(self):
        stated = f"Live migration is not completed after {LIMIT} seconds and has been aborted"
        for seconds, reason, status in (
            (LIMIT + 120, ABORTED, "Succeeded"),
            (LIMIT + 120, stated, "Succeeded"),
            (271, CLOSED, "Succeeded"),
            (LIMIT + 2, CLOSED, ""),
        ):
            with self.subTest(reason, seconds=seconds):
                self.fail_after(seconds, reason, abortStatus=status)
                self.assertEqual(self.why()["cause"], "network")
                self.assert_no_faster_migration_is_advised()

    def test_a_transfer_without_progress(self):
        for reason in (ABORTED, "Live migration stuck for 151 seconds and has been aborted"):
            self.fail_after(271, reason, abortStatus="Succeeded")
            self.assertIn("progressTimeout", self.why()["nextStep"])
            self.assert_no_faster_migration_is_advised()

    def test_an_abort_that_hangs(self):
        state = self.fail_after(LIMIT + 100, "")
        for key in ("completed", "failed", "endTimestamp"):
            del state[key]
        self.migration["status"]["phase"] = "Running"
        self.migration["status"]["phaseTransitionTimestamps"].pop()
        self.cluster.run(self.cluster.get("Pod", state["targetPod"]), "n2", 955)
        del self.cluster.objects[-2:]  # the Events of the failure
        self.assertEqual(self.why()["cause"], "network")
        self.assert_no_faster_migration_is_advised()

    def test_a_target_pod_counts_only_if_it_was_stopped_first(self):
        for age, cause in ((END + 3, "target-pod-died"), (END - 3, "network")):
            target = self.fail_after(20, CLOSED)["targetPod"]
            pod = self.cluster.get("Pod", target)
            end_pod(pod, age, "Error", 137)
            self.assertEqual(self.why()["cause"], cause)
            self.cluster.objects.remove(pod)
            self.cluster.event(pod, "Killing", "Stopping container compute", age, "kubelet", "Normal")
            self.assertEqual(self.why()["cause"], cause)

    def test_a_virt_handler_that_restarted_is_named(self):
        for age, is_named in ((END + 1, True), (END + 60, False)):
            self.fail_after(20, CLOSED)
            self.cluster.get("Pod", "virt-handler-n2")["metadata"]["creationTimestamp"] = ago(age)
            self.assertEqual("virt-handler-n2" in self.why()["evidence"][0], is_named)

    def test_an_evacuation_that_ran_out_of_time_after_a_refusal(self):
        for age, cause in ((END - 5, "volume"), (10, "cancelled-by-virt-scout")):
            self.fail_after(1, "Unsafe migration: Migration without shared storage is unsafe")
            last = self.cluster.migration(self.vmi, "virt-scout-x", age)
            set_phase(last, "Failed", age - 4)
            last["metadata"]["deletionTimestamp"] = ago(age - 3)
            self.cluster.event(self.vmi, "EvacuationGivenUp", "time ran out", age - 4, "virt-scout.io/aggregator")
            self.assertEqual(self.why("virt-scout-x")["cause"], cause)

    def test_collected_logs_have_the_abort_and_the_blocked_port(self):
        def line(age, level, message):
            fields = {"level": level, "msg": message, "uid": uid_of(self.vmi)}
            return ago(age), json.dumps(fields, separators=(",", ":")).encode()

        self.fail_after(LIMIT + 2, ABORTED, abortStatus="Succeeded")
        abort = f"Aborting migration: not completed after {LIMIT} seconds"
        blocked = "unable to create outbound leg of proxy to host: dial tcp 192.0.2.1:49152: connection timed out"
        server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(server.kubeconfig())
        effect = line(END + 30, "error", "Timed out during operation: cannot acquire state change lock")
        server.logs[name_of(self.cluster.launcher(self.vmi))] = [effect, line(END + 1, "warning", abort)]
        for age, cause in ((END + 1, "network"), (2000, "timeout")):
            server.logs["virt-handler-n1"] = [line(age, "error", blocked)]
            self.scoutctl("collect", "--logs", "-o", f"{cause}.json", "--kubeconfig", "config", exit_code=0)
            answer = self.answer("why", "prod/vmim/db-1", "--from", f"{cause}.json")
            self.assertEqual(answer["cause"], cause)
            self.assertIn(abort, str(answer["logs"]))


if __name__ == "__main__":
    unittest.main()
