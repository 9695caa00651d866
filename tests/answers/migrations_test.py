# SPDX-License-Identifier: Apache-2.0
"""`why` and `stuck` on migrations that fail or hang, and the commands that they print."""

import copy
import json
import shlex
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import AnswerTest, find, load, without

VMI = "VirtualMachineInstance"
VMIM = "VirtualMachineInstanceMigration"
NAME = "kubevirt-evacuation-f0"
UID = "7388092e-b399-51c2-9927-7d55f1730c4a"
TARGET = "virt-launcher-app-bbbbb"
PHASES = ["Pending", "Scheduling", "Scheduled", "PreparingTarget", "TargetReady", "Running"]
ABORTED = "Live migration has been aborted"
CLOSED = "virError(Code=1, Domain=7, Message='internal error: client socket is closed')"
QUOTA = 'Error creating pod: pods "x" is forbidden: exceeded quota: team, requested: limits.memory=5Gi'
ATTACH = 'AttachVolume.Attach failed for volume "pvc-1" : rpc error'


def at(time):
    """Every dump was taken at 10:00:00."""
    return f"2026-12-01T{time}Z"


def event(kind, reason, message, time="09:45:00", uid=None):
    name = {VMIM: NAME, VMI: "app", "Pod": TARGET}.get(kind, kind)
    about = {"kind": kind if kind in (VMIM, VMI) else "Pod", "namespace": "prod", "name": name}
    if uid or kind == VMIM:
        about["uid"] = uid or UID
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"namespace": "prod", "name": f"{name}.{reason}.{time}.{len(message)}"},
        "involvedObject": about,
        "reason": reason,
        "message": message,
        "lastTimestamp": at(time),
    }


CREATED = event(VMIM, "SuccessfulCreate", f"Created migration target pod {TARGET}", "09:40:00")
SHUTDOWN = event(VMIM, "FailedMigration", "Migration failed because target pod shutdown during migration", "09:55:00")
EXPIRED = event(VMIM, "SuccessfulDelete", f"pending pod prod/{TARGET} timeout period exceeded", "09:55:00")


def cluster(reached, *events, failed=True, began="09:40:00", **state):
    """A VM whose migration got as far as a phase, and then failed at 09:55 or stayed there."""
    objects = [o for o in without(load("migration-hangs/scheduled.yaml"), "Event") if o["metadata"]["name"] != TARGET]
    for node in (o for o in objects if o["kind"] == "Node"):
        node["spec"] = {}
    move = find(objects, VMIM)
    times = [(phase, began) for phase in PHASES[: PHASES.index(reached) + 1]] + [("Failed", "09:55:00")] * failed
    move["metadata"]["creationTimestamp"] = at(began)
    move["status"] = {
        "phase": times[-1][0],
        "phaseTransitionTimestamps": [{"phase": p, "phaseTransitionTimestamp": at(t)} for p, t in times],
    }
    if state:
        move["status"]["migrationState"] = {"migrationUid": UID, "targetNode": "n2", "targetPod": TARGET, **state}
    return objects + list(events)


class Case(AnswerTest):
    def why(self, objects, subject=f"vmim/{NAME}"):
        return self.answer("why", subject, "--from", self.dump(objects))

    def stuck(self, objects, *options):
        return self.answer("stuck", "--from", self.dump(objects), *options)


class FailureTest(Case):
    def test_failure_only_in_events(self):
        objects = load("failure-only-in-events/dump.yaml")
        answer = self.why(objects, "prod/app")
        retry, failed = answer["migrations"]
        self.assertEqual((retry["cause"], failed["cause"]), ("waiting", "no-node-fits"))
        self.assertRegex(failed["failure"], "could not be scheduled and timed out.*Insufficient memory")
        (node,) = answer["nodes"]
        self.assertEqual((node["node"], node["reasons"][0]["code"]), ("n2", "resources"))
        table = self.scoutctl("why", "prod/app", "--from", self.dump(objects)).stdout
        self.assertRegex(table, r"(?s)no-node-fits.*Insufficient memory.*n2: cannot.*Next step")
        self.assertIn("Insufficient memory", self.stuck(objects)[0]["failure"])

    def test_failure_reasons(self):
        for reason, cause, words in [
            ("operation failed: guest CPU doesn't match specification: missing features: hle", "cpu-refused", "hle"),
            ("guest CPU doesn't match specification: extra features: ht", "cpu-refused", "restart the VM"),
            ("closed the monitor: Features 0x1c unsupported. Allowed features: 0x10", "device-refused", "device"),
            ("Live migration is not completed after 750 seconds and has been aborted", "timeout", "allowPostCopy"),
            ("Live migration stuck for 151 seconds and has been aborted", "timeout", "progressTimeout"),
            (ABORTED, "timeout", "completionTimeoutPerGiB"),
            (CLOSED, "network", "firewalls"),
            ("TLS handshake failed: certificate expired", "network", "TLS"),
            ("Unsafe migration: Migration without shared storage is unsafe", "volume", "Block"),
            ("Target pod is down", "target-pod-died", "target pod"),
            ("Unable to read from monitor: Connection reset by peer", "unknown", "logs"),
            ("operation failed: job 'migration out' unexpectedly failed", "unknown", "logs"),
        ]:
            with self.subTest(reason):
                answer = self.why(cluster("Running", failureReason=reason))
                self.assertEqual((answer["cause"], answer["failure"]), (cause, reason))
                self.assertIn(reason, answer["evidence"][0])
                self.assertIn(words, answer["summary"] + answer["nextStep"])

    def test_events(self):
        attach = event("Pod", "FailedAttachVolume", ATTACH)
        attached = event("Pod", "SuccessfulAttachVolume", 'Attach succeeded for volume "pvc-1"', "09:46:00")
        other = event("Pod", "SuccessfulAttachVolume", 'Attach succeeded for volume "pvc-2"', "09:46:00")
        hotplug = event(VMIM, "SuccessfulCreate", "Created attachment pod hp-volume-x")
        no_node = event("Pod", "FailedScheduling", "0/3 nodes are available", "09:41:00")
        for reached, events, cause in [
            ("Pending", [event(VMI, "FailedCreate", QUOTA)], "quota"),
            ("Pending", [event(VMI, "FailedCreate", "Error creating pod: webhook denied")], "target-pod-rejected"),
            ("Pending", [event(VMIM, "FailedMigration", "Migration failed due to being canceled")], "cancelled"),
            ("Pending", [event(VMIM, "FailedMigration", "Migration failed because vmi does not exist.")], "vm-stopped"),
            ("Pending", [hotplug, event("hp-volume-x", "FailedAttachVolume", ATTACH)], "volume"),
            ("Scheduling", [CREATED, no_node, attach, EXPIRED], "volume"),
            ("Scheduling", [attach, other, EXPIRED], "volume"),
            ("Scheduling", [attach, attached, EXPIRED], "target-pod-not-started"),
            ("Scheduling", [CREATED, event("Pod", "Failed", 'Failed to pull image "x"')], "target-pod-not-started"),
            ("Scheduling", [CREATED, event("Pod", "FailedCreatePodSandBox", "failed to setup network")], "network"),
            ("Scheduling", [CREATED, SHUTDOWN], "target-pod-died"),
            ("Running", [event(VMI, "Migrated", f"migration uid {UID} failed. reason:{CLOSED}")], "network"),
            ("Running", [CREATED, no_node, attach], "unknown"),
            ("Running", [], "unknown"),
        ]:
            with self.subTest(cause=cause, events=[e["reason"] for e in events]):
                self.assertEqual(self.why(cluster(reached, *events))["cause"], cause)

    def test_evidence_of_other_migrations_is_ignored(self):
        for reached, foreign in [
            ("Pending", event(VMI, "FailedCreate", QUOTA, "09:30:00")),
            ("Pending", event(VMI, "FailedCreate", QUOTA, "09:58:00")),
            ("Pending", event(VMI, "FailedCreate", QUOTA, uid="an earlier VMI")),
            ("Pending", event(VMIM, "FailedMigration", "failed due to being canceled", uid="a namesake")),
            ("Running", event(VMI, "Migrated", f"migration uid other failed. reason:{CLOSED}")),
            ("Scheduling", event("Pod", "FailedAttachVolume", ATTACH)),
        ]:
            with self.subTest(foreign["message"]):
                answer = self.why(cluster(reached, foreign))
                self.assertEqual((answer["cause"], answer["evidence"], answer["failure"]), ("unknown", [], None))

    def test_an_abort_has_several_causes(self):
        def cause(*events, **state):
            return self.why(cluster("Running", *events, failureReason=ABORTED, **state))["cause"]

        self.assertEqual(cause(abortRequested=True), "cancelled")
        self.assertEqual(cause(SHUTDOWN, abortRequested=True), "target-pod-died")
        ran = {"migrationConfiguration": {"progressTimeout": 150}, "endTimestamp": at("09:55:00")}
        self.assertEqual(cause(startTimestamp=at("09:42:00"), **ran), "timeout")
        self.assertEqual(cause(startTimestamp=at("09:54:55"), **ran), "unknown")

    def test_an_eviction_explains_a_lost_connection_only_if_it_came_first(self):
        for time, cause in [("09:54:58", "target-pod-died"), ("09:59:00", "network")]:
            evicted = event("Pod", "Evicted", "The node was low on resource: memory.", time)
            self.assertEqual(self.why(cluster("Running", evicted, failureReason=CLOSED))["cause"], cause)

    def test_a_deleted_migration(self):
        cancelled = event(VMIM, "FailedMigration", "Migration failed due to being canceled")
        objects = without(cluster("Scheduling", CREATED, cancelled), VMIM)
        self.assertEqual(self.why(objects)["cause"], "cancelled")
        self.assertEqual([m["cause"] for m in self.why(objects, "prod/app")["migrations"]], ["cancelled"])

        objects = without(objects, "Event")
        find(objects, VMI)["status"]["migrationState"] = {"migrationUid": UID, "failed": True, "failureReason": CLOSED}
        self.assertEqual([m["cause"] for m in self.why(objects, "prod/app")["migrations"]], ["network"])

    def test_names(self):
        objects = cluster("Running", failureReason=CLOSED)
        for subject in [f"prod/vmim/{NAME}", f"vmim/prod/{NAME}", f"{VMIM.lower()}.kubevirt.io/{NAME}"]:
            self.assertEqual(self.why(objects, subject)["vmi"], "prod/app")
        twin = copy.deepcopy(find(objects, VMIM))
        twin["metadata"] |= {"namespace": "test", "uid": "twin"}
        path = self.dump([*objects, twin])
        self.assertIn(f"test/vmim/{NAME}", self.scoutctl("why", f"vmim/{NAME}", "--from", path, exit_code=2).stderr)
        self.assertIn("no migration", self.scoutctl("why", "vmim/none", "--from", path, exit_code=2).stderr)

        vm = copy.deepcopy(find(objects, VMI))
        vm["metadata"] |= {"namespace": "vmim", "name": NAME, "uid": "vm"}
        self.assertEqual(self.why([*objects, vm])["vmi"], f"vmim/{NAME}")

    def test_a_vm_that_does_not_start(self):
        objects = without(load("failure-only-in-events/dump.yaml"), VMIM)
        find(objects, VMI)["status"] = {"phase": "Scheduling"}
        pod = find(objects, "Pod")
        del pod["spec"]["nodeName"]
        waits = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/2 nodes"}
        pod["status"] = {"phase": "Pending", "conditions": [waits]}
        answer = self.why(without(objects, "Event"), "prod/app")
        self.assertEqual(answer["notStarted"]["cause"], "no-node-fits")
        self.assertIn("0/2 nodes", answer["notStarted"]["evidence"][0])
        codes = {node["node"]: [reason["code"] for reason in node["reasons"]] for node in answer["nodes"]}
        self.assertIn("resources", codes["n2"])
        self.assertIn("unschedulable", codes["n1"])


class AggregatorTest(Case):
    def ask(self, move, *arguments, **options):
        """Runs `why` against an API server that has the migration, and an aggregator that diagnosed it."""
        diagnosis = {"cause": "quota", "summary": "no room", "evidence": [QUOTA], "nextStep": "raise it"}
        kept = {"name": NAME, "phase": "Failed", "request": {"by": "drain"}, "diagnosis": diagnosis}
        routes = {
            "/virtualmachineinstancemigrations": {"kind": f"{VMIM}List", "metadata": {}, "items": [move]},
            "/namespaces/prod/virtualmachineinstances/app/why": {"vmi": "prod/app", "moves": [kept]},
        }

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                found = [body for path, body in routes.items() if self.path.partition("?")[0].endswith(path)]
                body = json.dumps(found[0] if found else {"kind": "Status", "reason": "NotFound", "code": 404})
                self.send_response(200 if found else 404)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body.encode())

            def log_message(self, *_):
                pass

        server = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        config = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
            "users": [{"name": "c", "user": {}}],
        }
        (self.folder / "config").write_text(json.dumps(config))
        return self.scoutctl("why", *arguments, "--aggregator", "kube:", "--kubeconfig", "config", **options)

    def test_the_kept_cause_is_shown(self):
        for subject in ["prod/app", f"vmim/{NAME}", f"prod/vmim/{NAME}"]:
            with self.subTest(subject):
                run = self.ask(find(cluster("Pending"), VMIM), subject, exit_code=0)
                self.assertRegex(run.stdout, "(?s)quota: no room.*quota: team.*raise it")

    def test_an_unfinished_migration_is_not_called_healthy(self):
        run = self.ask(find(cluster("Scheduling", failed=False), VMIM), f"vmim/{NAME}", exit_code=2)
        self.assertIn("--live", run.stderr)


class HangTest(Case):
    def test_scheduled(self):
        objects = load("migration-hangs/scheduled.yaml")
        (row,) = self.stuck(objects)
        self.assertEqual((row["state"], row["since"]), ("not-handed-over", at("09:35:04")))
        self.assertIn("the server rejected our request", row["waitingFor"])
        self.assertEqual(self.why(objects)["cause"], "hand-over")

    def test_running(self):
        objects = load("migration-hangs/running.yaml")
        (row,) = self.stuck(objects)
        self.assertEqual((row["state"], row["since"]), ("overdue", at("07:00:10")))
        self.assertIn("750 s", row["waitingFor"])
        self.assertTrue(row["advice"].endswith(f"kubectl delete vmim -n prod {NAME}"))
        self.assertEqual(self.why(objects)["cause"], "timeout")
        self.assertEqual(self.stuck(objects, "--at", at("07:13:00")), [])

        find(objects, VMI)["status"]["migrationState"]["mode"] = "PostCopy"
        self.assertEqual(self.stuck(objects, "--at", at("07:20:00")), [])
        self.assertNotIn("kubectl delete", self.stuck(objects)[0]["advice"])

    def test_large_transfers_get_their_time(self):
        volumes = [{"sourcePVCInfo": {"requests": {"storage": "500Gi"}}}]
        for change in [
            lambda vmi: vmi["spec"]["domain"]["memory"].update(guest="256Gi"),
            lambda vmi: vmi["status"].update(migratedVolumes=volumes),
            lambda vmi: vmi["status"]["migrationState"]["migrationConfiguration"].update(completionTimeoutPerGiB=9000),
        ]:
            objects = load("migration-hangs/running.yaml")
            change(find(objects, VMI))
            self.assertEqual(self.stuck(objects), [])

    def test_every_phase_is_listed_when_it_lasts_and_not_before(self):
        for phase in PHASES:
            with self.subTest(phase):
                young = cluster(phase, failed=False, began="09:59:30")
                self.assertEqual(self.stuck(young), [])
                self.assertIsNone(self.why(young)["cause"])
                old = cluster(phase, failed=False, began="08:00:00")
                self.assertEqual([row["phase"] for row in self.stuck(old)], [phase])
                self.assertIsNotNone(self.why(old)["cause"])

    def test_events_say_what_it_waits_for(self):
        for phase, events, state, cause, words in [
            ("Pending", [event(VMI, "FailedCreate", QUOTA)], "blocked", "quota", "quota: team"),
            ("Scheduling", [CREATED, event("Pod", "FailedAttachVolume", ATTACH)], "target-not-ready", "volume", "pvc-1"),
            ("Scheduling", [CREATED, event("Pod", "FailedScheduling", "0/3")], "unschedulable", "no-node-fits", "0/3"),
            ("PreparingTarget", [event(VMI, "SyncFailed", "migration proxy: x")], "handed-off", "network", "proxy: x"),
        ]:
            with self.subTest(cause):
                objects = cluster(phase, *events, failed=False)
                (row,) = self.stuck(objects)
                self.assertEqual((row["state"], self.why(objects)["cause"]), (state, cause))
                self.assertIn(words, row["waitingFor"])

    def test_a_users_migration_has_no_back_off(self):
        (row,) = self.stuck(load("user-migration-backoff/cluster.json"))
        self.assertEqual((row["state"], row["nextTry"]), ("being-moved", None))
        self.assertIn("by-hand", row["waitingFor"])


class DrainTest(Case):
    def states(self, objects, *options):
        return [(row["vmi"], row["state"]) for row in self.stuck(objects, *options)]

    def test_a_vm_that_cannot_migrate(self):
        objects = load("drain-without-a-mark/not-migratable.yaml")
        self.assertEqual(self.states(objects), [("prod/app", "not-migratable")])
        node = find(objects, "Node", "n1")
        del node["spec"]["taints"][0]
        self.assertRegex(self.stuck(objects)[0]["waitingFor"], "is cordoned.*PVC golden")
        node["spec"] = {}
        self.assertEqual(self.states(objects), [])

    def test_strategies_that_do_not_block(self):
        for strategy in ["None", "LiveMigrateIfPossible"]:
            objects = load("drain-without-a-mark/not-migratable.yaml")
            find(objects, VMI)["spec"]["evictionStrategy"] = strategy
            self.assertEqual(self.states(objects), [])

    def test_no_migration(self):
        objects = load("drain-without-a-mark/no-migration.yaml")
        self.assertEqual(self.states(objects), [("prod/app", "no-migration")])
        self.assertEqual(self.states(objects, "--at", at("09:30:10")), [])
        healthy = find(cluster("Running", failed=False, began="09:59:30"), VMIM)
        self.assertEqual(self.states([*objects, healthy]), [])

        find(objects, "KubeVirt")["spec"]["configuration"]["migrations"] = {"nodeDrainTaintKey": "example.com/drain"}
        self.assertEqual(self.states(objects), [])
        find(objects, "Node", "n1")["spec"]["taints"][0]["key"] = "example.com/drain"
        self.assertEqual(self.states(objects), [("prod/app", "no-migration")])

    def test_a_vm_without_a_migration_may_wait_for_a_slot(self):
        objects = load("drain-without-a-mark/no-migration.yaml")
        find(objects, "KubeVirt")["spec"]["configuration"]["migrations"] = {"parallelMigrationsPerCluster": 1}
        other = find(cluster("Running", failed=False, began="09:59:30"), VMIM)
        other["spec"]["vmiName"] = "other"
        objects.append({"apiVersion": "kubevirt.io/v1", "kind": VMI, "metadata": {"name": "other", "namespace": "prod"}})
        self.assertEqual(self.states([*objects, other]), [("prod/app", "queued")])
        find(objects, VMI, "app")["status"]["evacuationNodeName"] = "n1"
        self.assertEqual(self.states([*objects, other]), [("prod/app", "queued")])


class PrintedCommandTest(Case):
    def test_the_cancel_command_names_the_marks_node(self):
        (row,) = self.stuck(load("cancel-command-fails/cluster.json"))
        echo, body, *rest = shlex.split(row["cancel"]["command"])
        self.assertEqual((echo, json.loads(body)), ("echo", {"evacuationNodeName": "rack-2"}))
        path = "/apis/subresources.kubevirt.io/v1/namespaces/shop/virtualmachineinstances/cache/evacuate/cancel"
        self.assertEqual(rest, ["|", "kubectl", "replace", "--raw", path, "-f", "-"])

    def test_commands_run_on_the_same_dump(self):
        path = self.dump(load("failure-only-in-events/dump.yaml"), "Bob's dump $(1).json")

        def run(advice, exit_code):
            return self.answer(*shlex.split(advice[advice.index("scoutctl ") :])[1:], exit_code=exit_code)

        why = run(self.answer("stuck", "--from", path)[0]["advice"], 0)
        self.assertEqual(run(why["migrations"][1]["nextStep"], 1)["nodes"][0]["node"], "n2")

    def test_names_are_quoted(self):
        objects = load("migration-hangs/running.yaml")
        find(objects, VMIM)["metadata"]["name"] = "m$(id)"
        self.assertTrue(self.stuck(objects)[0]["advice"].endswith("kubectl delete vmim -n prod 'm$(id)'"))
        find(objects, VMIM)["spec"]["receive"] = {"migrationID": "1"}
        (row,) = self.stuck(objects)
        self.assertEqual(row["state"], "may-run-twice")
        self.assertTrue(row["advice"].endswith("kubectl delete vmim -n prod 'm$(id)'"))

        node = find(objects, "Node", "n2")
        node["metadata"]["name"] = "n2;id"
        node["metadata"]["labels"]["cpu-vendor.node.kubevirt.io/AMD"] = "true"
        self.assertIn("label node 'n2;id' ", self.scoutctl("labels", "--check", "--from", self.dump(objects)).stdout)


if __name__ == "__main__":
    unittest.main()
