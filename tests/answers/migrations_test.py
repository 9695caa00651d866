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
SOURCE = "virt-launcher-app-aaaaa"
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

    def test_an_abort_by_stall_detection(self):
        settings = {"completionTimeoutPerGiB": 150, "progressTimeout": 150}
        for gates, end, cause in (([], "09:51:10", "unknown"), (["MigrationStallDetection"], "09:50:10", "unknown"),
                                  (["MigrationStallDetection"], "09:51:10", "timeout")):
            with self.subTest(gates=gates, end=end):
                objects = cluster("Running", failureReason=ABORTED, migrationConfiguration=settings,
                                  startTimestamp=at("09:50:00"), endTimestamp=at(end))
                find(objects, "KubeVirt")["spec"] = {"configuration": {"developerConfiguration": {"featureGates": gates}}}
                answer = self.why(objects)
                self.assertEqual(answer["cause"], cause)
                self.assertEqual("maxDowntimeMs" in answer["nextStep"], cause == "timeout")
                self.assertNotIn("progressTimeout", answer["nextStep"])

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
            ("Volume migration cannot be performed because the destination volume is smaller", "volume", "enlarge"),
            ("job 'migration out' failed: Channel error: Input/output error", "network", "the target or the network"),
            ("job 'migration out' failed in post-copy phase", "post-copy-failed", "may be lost"),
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


def ours(reason, time):
    return event(VMI, reason, "any text", time) | {"reportingComponent": "virt-scout.io/aggregator"}


def delete_source(objects):
    """The source pod's deletion began a second before the migration was created."""
    deletion = {"deletionTimestamp": at("09:40:59"), "deletionGracePeriodSeconds": 60}
    find(objects, "Pod", SOURCE)["metadata"] |= deletion


class OwnCancellationTest(Case):
    OWN = "cancelled-by-virt-scout"
    GIVEN_UP = ours("EvacuationGivenUp", "09:55:01")
    CANCELLED = event(VMIM, "FailedMigration", "Migration failed due to being canceled", "09:55:00")
    KILLING = event("Pod", "Killing", "Stopping container compute", "09:54:56")

    def lost_target(self, *events):
        return cluster("TargetReady", SHUTDOWN, *events, failureReason="Target pod is down", abortRequested=True)

    def test_the_cause_is_what_the_migration_waited_for(self):
        no_node = event("Pod", "FailedScheduling", "1 Insufficient cpu")
        objects = cluster("Scheduling", CREATED, no_node, self.CANCELLED, self.GIVEN_UP)
        for dump in (objects, without(objects, VMIM)):
            answer = self.why(dump)
            self.assertEqual(answer["cause"], "no-node-fits")
            self.assertIn("Insufficient cpu", answer["evidence"][0])
            self.assertIn("EvacuationGivenUp", answer["evidence"][1])

    def test_the_next_step_follows_the_stage(self):
        aborted = cluster("Running", self.GIVEN_UP, failureReason=CLOSED, abortRequested=True)
        started = [event(VMIM, "SuccessfulHandOver", ""), event(VMI, "Migrating", ""), self.CANCELLED, self.GIVEN_UP]
        for objects, command in [
            (cluster("Pending", self.CANCELLED, self.GIVEN_UP), "protection"),
            (self.lost_target(self.KILLING, self.GIVEN_UP), "doctor"),
            (aborted, "protection"),
            (without(cluster("Running", CREATED, *started), VMIM), "protection"),
        ]:
            with self.subTest(command):
                answer = self.why(objects)
                self.assertEqual(answer["cause"], self.OWN)
                self.assertIn(f"scoutctl {command}", answer["nextStep"])
                self.assertEqual(len(answer["evidence"]), 1)

    def test_a_failure_before_the_release_keeps_its_cause(self):
        evicted = event("Pod", "Evicted", "The node was low on resource: memory.", "09:54:56")
        for objects, cause in [
            (self.lost_target(self.GIVEN_UP), "target-pod-died"),
            (self.lost_target(evicted, self.KILLING, self.GIVEN_UP), "target-pod-died"),
            (cluster("Running", self.GIVEN_UP, failureReason=CLOSED), "network"),
            (cluster("Running", self.GIVEN_UP, failureReason=ABORTED), "timeout"),
        ]:
            with self.subTest(cause):
                self.assertEqual(self.why(objects)["cause"], cause)

    def test_other_events_prove_nothing(self):
        for other in [
            ours("EvacuationGivenUp", "09:39:00"),
            ours("EvacuationGivenUp", "09:56:00"),
            ours("MoveAheadOfPressureTakenBack", "09:55:01"),
            event(VMI, "EvacuationGivenUp", "from another reporter", "09:55:01"),
        ]:
            with self.subTest(other):
                self.assertEqual(self.why(cluster("Pending", self.CANCELLED, other))["cause"], "cancelled")

    def test_a_proactive_migration(self):
        objects = cluster("Pending", ours("MoveAheadOfPressureTakenBack", "09:54:59"))
        find(objects, VMIM)["metadata"] |= {"name": "virt-scout-forecast-a", "deletionTimestamp": at("09:54:59")}
        self.assertEqual(self.why(objects, "vmim/virt-scout-forecast-a")["cause"], self.OWN)

    def test_stuck_does_not_blame_the_target_pod(self):
        objects = self.lost_target(self.KILLING, self.GIVEN_UP)
        find(objects, VMI)["status"]["evacuationNodeName"] = "n1"
        (row,) = self.stuck(objects)
        self.assertIn("EvacuationGivenUp", row["failure"])

    def test_an_evacuation_without_virt_handler_is_stuck_at_once(self):
        for node, state in [("n1", "being-moved"), ("n2", "handed-off")]:
            objects = cluster("TargetReady", failed=False, began="09:59:50")
            find(objects, VMI)["status"]["evacuationNodeName"] = "n1"
            delete_source(objects)
            objects.append({
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"namespace": "kubevirt", "name": "handler", "labels": {"kubevirt.io": "virt-handler"}},
                "spec": {"nodeName": node},
                "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]},
            })
            self.assertEqual([row["state"] for row in self.stuck(objects)], [state])


class RequesterTest(Case):
    OLD = "virt-launcher-app-00000"

    def requester(self, objects):
        return self.why(objects)["requested"]["by"]

    def test_an_earlier_pod_on_the_same_node_is_not_the_source(self):
        objects = cluster("Pending", event(self.OLD, "Evicted", "low on resource: memory", "09:35:00"), failed=False)
        old = copy.deepcopy(find(objects, "Pod", SOURCE))
        old["metadata"] |= {"name": self.OLD, "uid": "old"}
        old["status"] = {"phase": "Failed", "reason": "Evicted"}
        delete_source(objects)
        self.assertEqual(self.requester([old, *objects]), "drain")
        self.assertEqual(self.requester([*objects, old]), "drain")

    def test_a_deleted_source_corrects_a_recorded_guess(self):
        objects = cluster("Scheduling", failed=False, sourcePod=SOURCE)
        find(objects, VMIM)["metadata"]["annotations"]["virt-scout.io/migration-cause"] = "node-pressure"
        self.assertEqual(self.requester(objects), "node-pressure")
        delete_source(objects)
        self.assertEqual(self.requester(objects), "drain")

    def test_the_source_of_a_deleted_evacuation_is_the_pod_that_stopped_last(self):
        earlier = [
            CREATED,
            SHUTDOWN,
            event(self.OLD, "Evicted", "The node was low on resource: memory.", "09:35:00"),
            event(self.OLD, "Killing", "Stopping container compute", "09:35:00"),
        ]
        now = [
            event(SOURCE, "Preempted", "Preempted by pod x on node n1", "09:39:58"),
            event(SOURCE, "Killing", "Stopping container compute", "09:39:59"),
            ours("EvacuationBegan", "09:40:00"),
        ]
        self.assertEqual(self.requester(without(cluster("Scheduling", *earlier, *now), VMIM)), "preemption")
        self.assertEqual(self.requester(without(cluster("Scheduling", *earlier), VMIM)), "drain")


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
        objects[-1]["status"] = {"phase": "Running"}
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
