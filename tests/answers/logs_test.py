# SPDX-License-Identifier: Apache-2.0
"""`why` reads logs if the objects show no cause, from a cluster and from each kind of dump."""

import json
import shutil
import unittest

from api_server import ApiServer
from cluster_builder import Cluster, ago, end_pod, name_of, set_phase, uid_of
from harness import AnswerTest

LAUNCHER, HANDLER = "virt-launcher-db-b7k2p", "virt-handler-n1"
AT = ("--at", ago(0))
CRASH = "qemu-kvm: ../block/io.c:99: Assertion failed"
REFUSAL = "virError(Code=9, Domain=31, Message='operation failed: guest CPU doesn't match specification: missing features: hle')"


def line(age, message, vmi=None, level="error", **fields):
    """A line as KubeVirt logs it, with sorted keys."""
    fields |= {"level": level, "msg": message, "timestamp": ago(age)}
    if vmi:
        fields = {"kind": "", "namespace": vmi["metadata"]["namespace"], "name": name_of(vmi), "uid": uid_of(vmi)} | fields
    return ago(age), json.dumps(fields, sort_keys=True, separators=(",", ":")).encode()


def texts(answer):
    return {pod["pod"].partition("/")[2]: [each["text"] for each in pod["lines"]] for pod in answer["logs"]["pods"]}


class LogsTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.nodes("n1", "n2")
        self.db, self.web = self.cluster.vm("db", "n1"), self.cluster.vm("web", "n1")
        self.server = self.enterContext(ApiServer(self.cluster.objects))
        (self.folder / "config").write_text(self.server.kubeconfig())
        self.live = ("--kubeconfig", "config")

    def why(self, subject="prod/db", *source):
        return self.answer("why", subject, *(source or self.live), *AT, exit_code=0)

    def text(self, *source):
        return self.scoutctl("why", "prod/db", *(source or self.live), *AT, exit_code=0).stdout

    def log_requests(self):
        return [query for resource, query in self.server.requests if resource == "log"]

    def crash(self, reason="Error"):
        end_pod(self.cluster.launcher(self.db), 60, reason, 2)
        set_phase(self.db, "Failed", 60)
        self.server.logs = {
            LAUNCHER: [
                line(5000, "an old error"),
                line(70, "Guest agent is not responding: QEMU guest agent is not connected"),
                line(65, "Synced vmi", self.db, "info"),
                line(63, "qemu-kvm: warning: a deprecated machine", level="info", subcomponent="qemu"),
                line(62, CRASH, level="info", subcomponent="qemu"),
            ],
            HANDLER: [
                line(64, "about another VM", self.web),
                line(64, "about another namespace", self.db, namespace="test", uid=""),
                line(64, "about an earlier VMI", self.db, uid="earlier"),
                line(64, "about no VM"),
                *[line(age, "Sync failed.", self.db, reason="no socket") for age in (63, 62, 61)],
            ],
        }
        return {LAUNCHER: [CRASH], HANDLER: ["Sync failed. (no socket)"]}

    def fail_migration(self, reason="Live migration failed"):
        migration = self.cluster.migration(self.db, "db-1", 300)
        self.cluster.fail_in_libvirt(migration, "n2", reason, 300)
        return migration["status"]["migrationState"]["targetPod"]


class Live(LogsTest):
    def test_the_last_errors_about_this_vm_are_quoted_without_a_cause(self):
        expected = self.crash()
        answer = self.why()
        self.assertEqual(texts(answer), expected)
        self.assertIsNone(answer["logs"]["cause"])
        self.assertIn(CRASH, self.text())
        self.assertTrue(all({"tailLines", "limitBytes"} <= set(query) for query in self.log_requests()))

    def test_no_log_is_read_for_a_known_cause_or_by_other_commands(self):
        self.crash("OOMKilled")
        self.assertIsNone(self.why()["logs"])
        self.assertIsNone(self.why("prod/web")["logs"])
        self.crash()
        for words in (["check"], ["stuck", "-A"], ["collect", "-o", "dump.json"]):
            self.scoutctl(*words, *self.live)
        self.assertEqual(self.log_requests(), [])
        self.assertNotIn("ScoutPodLog", (self.folder / "dump.json").read_text())

    def test_an_unreadable_log_keeps_the_answer_and_its_exit_code(self):
        self.crash()
        allowed = self.why()
        for code, state in ((403, "forbidden"), (404, "absent"), (500, "failed")):
            self.server.failures["log"] = code
            answer = self.why()
            self.assertEqual({pod["state"] for pod in answer["logs"]["pods"]}, {state})
            self.assertEqual(answer | {"logs": None}, allowed | {"logs": None})
        self.server.failures["log"] = 403
        self.assertEqual(self.text().count("\nLog"), 1)

    def test_a_crash_loop_without_a_pod_has_the_log_of_virt_handler(self):
        self.cluster.objects.remove(self.cluster.launcher(self.db))
        self.cluster.objects.remove(self.db)
        vm = self.cluster.get("VirtualMachine", "db")
        vm["status"] = {"printableStatus": "CrashLoopBackOff", "startFailure": {"consecutiveFailCount": 4}}
        requeued = line(30, "re-enqueuing VirtualMachineInstance prod/db", level="info", reason="no /dev/kvm")
        self.server.logs["virt-handler-n2"] = [requeued]
        self.assertEqual(texts(self.why())["virt-handler-n2"], ["no /dev/kvm"])
        self.scoutctl("collect", "--logs", "-o", "dump.json", *self.live, exit_code=0)
        self.assertEqual(texts(self.why("prod/db", "--from", "dump.json"))["virt-handler-n2"], ["no /dev/kvm"])

    def test_a_signature_of_an_end_is_matched(self):
        self.crash()
        self.server.logs[HANDLER] = [line(61, "Sync failed.", self.db, reason="VMI is in a failed post-copy state")]
        self.assertEqual(self.why()["logs"]["cause"], "migration-failure")

    def test_log_text_stays_text(self):
        self.crash()
        self.server.logs[LAUNCHER] = [
            line(64, "a\x1b[2J\n{}<b>"),
            line(63, "x " * 1_000_000),
            (ago(62), b"panic: \xff\x00\x07"),
            (ago(61), b'{"level":"error","msg":"cut \\u00'),
        ]
        self.server.logs[LAUNCHER][:0] = [(ago(65), text) for text in (b"", b"{", b'{"error"', b"\xfe" * 99)]
        first, huge, panic, _ = texts(self.why())[LAUNCHER]
        self.assertEqual((first, panic), ("a\x1b[2J\n{}<b>", "panic: \ufffd\x00\x07"))
        self.assertLess(len(huge), 1100)
        self.assertNotRegex(self.text(*self.live, "-o", "wide"), "[\x00-\x09\x0b-\x1f]")


class Migrations(LogsTest):
    def test_a_refusal_in_the_log_of_the_target_is_the_cause(self):
        target = self.fail_migration()
        self.server.logs[LAUNCHER] = [line(290, "Live migration failed.", self.db, reason="client socket is closed")]
        self.server.logs[target] = [line(289, REFUSAL, subcomponent="libvirt")]
        answer = self.why("prod/vmim/db-1")
        self.assertEqual((answer["cause"], answer["logs"]["cause"]), ("cpu-refused", "cpu-refused"))
        self.assertEqual(list(texts(answer)), [LAUNCHER, target, HANDLER, "virt-handler-n2"])
        self.assertEqual(self.why()["migrations"][0]["cause"], "cpu-refused")

    def test_a_broken_connection_counts_only_as_the_first_error(self):
        target = self.fail_migration()
        self.server.logs[HANDLER] = [line(289, "unable to create outbound leg", uid=uid_of(self.db), reason="i/o timeout")]
        self.assertEqual(self.why("prod/vmim/db-1")["cause"], "network")
        self.server.logs[target] = [line(290, CRASH)]
        self.assertEqual(self.why("prod/vmim/db-1")["cause"], "unknown")
        self.cluster.objects.remove(self.cluster.get("Pod", target))
        self.assertEqual(self.why("prod/vmim/db-1")["cause"], "unknown")

    def test_errors_of_other_migrations_do_not_count(self):
        self.fail_migration()
        self.server.logs[LAUNCHER] = [line(900, REFUSAL), line(100, REFUSAL + " again")]
        self.assertEqual(self.why("prod/vmim/db-1")["cause"], "unknown")

    def test_no_log_is_read_for_a_stated_failure(self):
        self.fail_migration(REFUSAL)
        self.assertIsNone(self.why("prod/vmim/db-1")["logs"])


class Dumps(LogsTest):
    def test_must_gathers_and_support_bundles(self):
        expected = self.crash()
        for index, layout in enumerate((
            "image/namespaces/{0}/pods/{1}/{2}/{2}/logs/current.log",
            "image/namespaces/{0}/pods/{1}/{2}/{2}/logs/previous.log",
            "logs/{0}/{1}/{2}.log",
            "logs/{0}/{1}/{2}.log.1",
        )):
            root = self.folder / f"bundle{index}"
            for place in (("prod", LAUNCHER, "compute"), ("kubevirt", HANDLER, "virt-handler")):
                path = root / layout.format(*place)
                path.parent.mkdir(parents=True)
                path.write_bytes(b"".join(b"%s %s\r\n" % (time.encode(), text) for time, text in self.server.logs[place[1]]))
            other = root / layout.format("prod", LAUNCHER, "guest-console-log")
            other.parent.mkdir(parents=True, exist_ok=True)
            other.write_text("panic: the guest's console\n")
            self.dump(self.cluster.objects, f"{root.name}/objects.json")
            for source in (root, *(shutil.make_archive(root, form, root) for form in ("zip", "gztar"))):
                with self.subTest(layout=layout, source=source):
                    self.assertEqual(texts(self.why("prod/db", "--from", source)), expected)

    def test_a_dump_without_logs_says_how_to_get_them(self):
        self.crash()
        self.assertIn("collect --logs", self.text("--from", self.dump(self.cluster.objects)))

    def test_collect_keeps_only_what_why_needs(self):
        expected = self.crash()
        self.server.logs[LAUNCHER].insert(0, line(6000, "failed to get https://user:canary@files.example/a?canary"))
        self.server.logs["virt-launcher-web-b7k2p"] = [line(60, "canary")]
        run = self.scoutctl("collect", "--logs", "-o", "dump.json", *self.live, exit_code=0)
        self.assertIn("sensitive", run.stderr)
        text = (self.folder / "dump.json").read_text()
        self.assertNotRegex(text, "canary|about another|about no VM|Synced vmi")
        self.assertEqual(texts(self.why("prod/db", "--from", "dump.json")), expected)
        piped = self.answer("why", "prod/db", "--from", "-", stdin=json.dumps(json.loads(text), indent=1))
        self.assertEqual(texts(piped), expected)

    def test_collect_without_the_right_warns_once(self):
        self.crash()
        self.server.failures["log"] = 403
        run = self.scoutctl("collect", "--logs", "-o", "dump.json", *self.live, exit_code=0)
        self.assertEqual(run.stderr.count("warning"), 1)

    def test_collect_is_bounded(self):
        for index in range(110):
            end_pod(self.cluster.launcher(self.cluster.vm(f"vm{index}", "n1")), 60, "Error", 2)
        self.crash()
        self.server.page_size = 250
        self.server.logs[HANDLER] = [line(60, f"error {index}", self.db) for index in range(300)]
        items = json.loads(self.scoutctl("collect", "--logs", "-o", "-", *self.live, exit_code=0).stdout)["items"]
        sizes = [len(item["lines"]) for item in items if item["kind"] == "ScoutPodLog"]
        self.assertEqual((len(sizes), max(sizes)), (101, 200))


if __name__ == "__main__":
    unittest.main()
