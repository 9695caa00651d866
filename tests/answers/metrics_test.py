# SPDX-License-Identifier: Apache-2.0
"""`scoutctl check -o prometheus` and `scoutctl exporter`, and what their alerts see during a healthy upgrade."""

import json
import os
import re
import shutil
import subprocess
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from api_server import ApiServer
from cluster_builder import NOW, PHASES, Cluster, ago, name_of, set_condition, set_containers, set_phase, uid_of
from exposition import counts, parse
from harness import AnswerTest
from upgrade_sample import ICE_LAKE, dump_text

ROOT = Path(__file__).resolve().parents[2]
FLEET = ROOT / "samples/fleet"
RULES = (ROOT / "daemonset/exporter/monitoring/prometheusrule.yaml").read_text()
ALERTED = {code for codes in re.findall(r'code=~?"([^"]+)"', RULES) for code in codes.split("|")}
CODES = re.findall(r'\.name = "([\w-]+)"', (ROOT / "lib/assess/codes.h").read_text())
PROMTOOL = shutil.which("promtool", path=ROOT / "build/prometheus/usr/bin") or shutil.which("promtool")
PINNED = {"finding": "drain-blocked/pinned", "subjects": ["vm/prod/pinned"], "reason": "USB dongle"}


class Tight(Cluster):
    """Three nodes of which two can hold all VMs. n1 is the one that is upgraded."""

    def __init__(self, on_n1=2):
        super().__init__(evictionStrategy="LiveMigrate")
        self.nodes("n1", "n2", "n3")
        self.control_plane()
        self.add("virt-scout.io/v1alpha1", "ScoutConfig", "default", None, spec={}, status={})
        set_condition(self.objects[-1], "InForce", True, 3600)
        homes = ["n1"] * on_n1 + ["n2", "n3"] * 3
        self.vmis = [self.vm(f"vm{number}", homes[number], 80) for number in range(6)]

    def pin(self, name):
        return self.vm(name, "n1", 1, selector={"kubernetes.io/hostname": "n1"})

    def migrate(self, phase, **annotations):
        vmi = self.vmis[0]
        migration = self.migration(vmi, "move", 20, **annotations)
        if phase != "Pending":
            pod = self.target_pod(migration, 20)
        if phase in PHASES[2:]:
            self.run(pod, "n2", 15)
            self.attach(vmi, "n2", 15)
            vmi["status"]["activePods"][uid_of(pod)] = "n2"
            for each in PHASES[2 : PHASES.index(phase) + 1]:
                set_phase(migration, each, 10)
        if phase in PHASES[3:]:
            state = vmi["status"]["migrationState"] = migration["status"]["migrationState"]
            state |= {"migrationUid": uid_of(migration), "sourceNode": "n1", "targetNode": "n2", "targetPod": name_of(pod)}
            state |= {"mode": "PreCopy", "startTimestamp": ago(10)} if phase == "Running" else {}

    def lose(self, name, age):
        node = self.get("Node", name)
        for kind in ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready"):
            set_condition(node, kind, "Unknown", age, reason="NodeStatusUnknown", lastHeartbeatTime=ago(age + 40))
        taint = {"key": "node.kubernetes.io/unreachable", "timeAdded": ago(age)}
        node["spec"].setdefault("taints", []).extend(taint | {"effect": each} for each in ("NoSchedule", "NoExecute"))
        node["metadata"]["annotations"]["kubevirt.io/heartbeat"] = ago(age + 60)
        node["metadata"]["labels"]["kubevirt.io/schedulable"] = "false" if age > 240 else "true"
        set_condition(self.get("Pod", f"virt-handler-{name}"), "Ready", False, age)

    def restart_pod(self, name):
        pod = self.get("Pod", name)
        pod["metadata"]["creationTimestamp"] = pod["status"]["startTime"] = ago(20)
        pod["status"]["phase"] = "Pending"
        set_condition(pod, "Ready", False, 20, reason="ContainersNotReady")
        set_containers(pod, {"waiting": {"reason": "ContainerCreating"}})

    def restart_handler(self):
        self.restart_pod("virt-handler-n1")
        self.get("Node", "n1")["metadata"]["labels"]["kubevirt.io/schedulable"] = "false"


class MetricsCase(AnswerTest):
    def write(self, cluster):
        (self.folder / "dump.json").write_text(dump_text(cluster.objects))
        return "dump.json"

    def metrics(self, source, *flags, exit_code=None):
        path = self.write(source) if isinstance(source, Cluster) else source
        self.text = self.scoutctl("check", "-o", "prometheus", "--from", path, *flags, exit_code=exit_code).stdout
        return parse(self.text)

    def accept(self, *entries):
        (self.folder / "accept.new").write_text(json.dumps({"accept": entries}))
        return (self.folder / "accept.new").replace(self.folder / "accept.yaml")


class FormatTest(MetricsCase):
    def test_each_code_counts_what_the_check_lists_for_it(self):
        lost = Tight()
        lost.lose("n1", 900)
        for source in (FLEET, self.write(lost)):
            metrics = self.metrics(source)
            self.assertEqual([code for code, _ in metrics["check_subjects"]], CODES)
            reported = {each["code"] for each in self.answer("check", "--from", source)["findings"]}
            for code in reported | counts(metrics).keys():
                found = [f for f in self.answer("check", "--from", source, "--code", code)["findings"] if f["code"] == code]
                subjects = {subject for each in found for subject in each["subjects"] or [""]}
                self.assertEqual(metrics["check_subjects"][code, found[0]["severity"]], len(subjects), code)
                by_cause = {key[1]: value for key, value in metrics["check_cause_subjects"].items() if key[0] == code}
                self.assertEqual(by_cause, {each["cause"]: len(each["subjects"]) or 1 for each in found})
        self.assertNotIn("vm-down", reported)
        self.assertEqual(counts(metrics)["vm-down"], 2)

    def test_the_time_is_that_of_the_objects(self):
        metrics = self.metrics(Tight(), exit_code=0)
        self.assertEqual(metrics["check_timestamp_seconds"], {(): NOW.timestamp()})
        self.assertEqual(metrics["check_complete"], {(): 1})

    def test_missing_input_is_not_complete(self):
        cluster = Tight()
        cluster.objects = [each for each in cluster.objects if each["kind"] != "Pod"]
        metrics = self.metrics(cluster, exit_code=3)
        self.assertEqual((metrics["check_complete"], counts(metrics)["missing-input"]), ({(): 0}, 1))
        self.assertEqual(self.metrics("nowhere.json", exit_code=2), {})

    def test_more_subjects_add_no_series(self):
        cluster, sizes = Tight(), set()
        cluster.nodes("n4", "n5")
        for total in (25, 50):
            for number in range(total - 25, total):
                cluster.pin(f"p{number:02}")
            metrics = self.metrics(cluster, exit_code=1)
            named = [key[1:] for key in metrics["check_subject_info"] if key[0] == "drain-blocked"]
            self.assertEqual(named, [("pinned", f"vm/prod/p{number:02}") for number in range(20)])
            self.assertEqual(counts(metrics)["drain-blocked"], total)
            self.assertEqual(metrics["check_omitted_subjects"]["drain-blocked",], total - 20)
            sizes.add(sum(map(len, metrics.values())))
        self.assertEqual(len(sizes), 1)

    def test_a_drain_that_exceeds_its_deadline_is_a_blocker(self):
        metrics = self.metrics(Tight(), "--platform=talos", "--drain-deadline=1s")
        self.assertIn(("drain-blocked", "deadline", "node/n1"), metrics["check_subject_info"])

    def test_names_stay_text(self):
        cluster, name = Tight(), 'a"} 1\nb\\ü{'
        cluster.pin(name)
        self.assertIn(("drain-blocked", "pinned", f"vm/prod/{name}"), self.metrics(cluster)["check_subject_info"])
        if not PROMTOOL:
            self.skipTest("no prometheus: promtool is not installed")
        done = subprocess.run([PROMTOOL, "check", "metrics"], input=self.text, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_accepted_findings_are_counted_apart(self):
        cluster = Tight()
        cluster.pin("pinned")
        cluster.pin("noted")
        cluster.get("VirtualMachine", "noted")["metadata"]["annotations"] = {"virt-scout.io/accept": "drain-blocked,typo"}
        file = self.accept(PINNED, PINNED | {"subjects": ["vm/prod/gone"]}, PINNED | {"until": "2020-01-01"})
        metrics = self.metrics(cluster, "--accept", file, exit_code=0)
        self.assertNotIn("drain-blocked", counts(metrics) | counts(metrics, "check_subject_info"))
        self.assertEqual(counts(metrics, "check_accepted_subjects"), {"drain-blocked": 2})
        self.assertEqual(counts(metrics, "check_unused_accepts"), {"expired": 1, "unmatched": 1, "invalid": 1})
        metrics = self.metrics(cluster, "--accept", file, "--ignore-accept-annotations", exit_code=1)
        self.assertEqual(counts(metrics)["drain-blocked"], 1)

    def test_options_that_would_give_false_zeros_are_refused(self):
        report = self.folder / "report.json"
        report.write_text(json.dumps(self.answer("check", "--from", FLEET)))
        for flags in (["--code", "vm-down"], ["--cause", "pinned"], ["--kubevirt", "v1.9.0"], ["--compare", report]):
            self.assertEqual(self.metrics(FLEET, *flags, exit_code=2), {})
        self.scoutctl("nodes", "--from", FLEET, "-o", "prometheus", exit_code=2)


class HealthyUpgradeTest(MetricsCase):
    """tests/e2e/alerts_test.py shows that the rules ignore blockers and unknowns while something is restarting."""

    def expect_no_alert(self, cluster, restarting=False):
        metrics = self.metrics(cluster)
        self.assertEqual(metrics["check_restarting"][()] > 0, restarting)
        alerted = ALERTED | {"missing-input" if restarting else "not-checked"}
        self.assertEqual(alerted & counts(metrics).keys(), set(), metrics["check_subject_info"])

    def test_a_reboot_that_takes_too_long_is_no_excuse(self):
        cluster = Tight(on_n1=0)
        cluster.cordon("n1", 1200)
        cluster.lose("n1", 1000)
        metrics = self.metrics(cluster)
        self.assertEqual((metrics["check_restarting"], counts(metrics)["drain-blocked"]), ({(): 0}, 6))

    def test_a_reboot_makes_only_its_own_blockers_unknown(self):
        # Harvester would switch off the VMs of n2, and those of n3 then fit there.
        for flags, code, numbers in (([], "drain-blocked", range(6)), (["--platform=harvester"], "platform-stops-vm", (0, 2, 4))):
            cluster = Tight(on_n1=0)
            cluster.node("n4", ICE_LAKE, {"memory": "8Gi"})
            cluster.vm("newer", "n4", 1)
            cluster.cordon("n1", 800)
            cluster.lose("n1", 30)
            named = self.metrics(cluster, *flags, exit_code=1)["check_subject_info"]
            self.assertEqual({key[2] for key in named if key[0] == code}, {"vm/prod/newer"})
            waiting = {key[2] for key in named if key[:2] == ("not-checked", "node-restarting")}
            self.assertEqual(waiting, {f"vm/prod/vm{number}" for number in numbers})

    def test_the_rules_name_only_codes_that_exist(self):
        self.assertLessEqual({"drain-blocked", "platform-stops-vm", "vm-down"}, ALERTED)
        self.assertLessEqual(ALERTED, set(CODES))

    def test_a_migration(self):
        for phase in PHASES:
            with self.subTest(phase):
                cluster = Tight()
                cluster.migrate(phase)
                self.expect_no_alert(cluster)

    def test_a_drain(self):
        for phase in PHASES:
            with self.subTest(phase):
                cluster = Tight()
                cluster.cordon("n1", 30)
                for vmi in cluster.vmis[:2]:
                    vmi["status"]["evacuationNodeName"] = "n1"
                cluster.migrate(phase, evacuationMigration="n1")
                cluster.migration(cluster.vmis[1], "next", 20, evacuationMigration="n1")
                self.expect_no_alert(cluster)

    def test_a_drained_node_reboots(self):
        steps = {"drained": lambda _: None, "just gone": lambda cluster: cluster.lose("n1", 30),
                 "gone": lambda cluster: cluster.lose("n1", 600), "back": Tight.restart_handler}
        for name, step in steps.items():
            with self.subTest(name):
                cluster = Tight(on_n1=0)
                cluster.cordon("n1", 800)
                step(cluster)
                self.expect_no_alert(cluster, restarting=name != "drained")

    def test_a_rollout_of_kubevirt(self):
        steps = {"virt-handler": Tight.restart_handler,
                 "virt-controller": lambda cluster: cluster.restart_pod("virt-controller"),
                 "launchers": lambda cluster: cluster.migrate("Running", workloadUpdateMigration="")}
        for name, step in steps.items():
            with self.subTest(name):
                cluster = Tight()
                cluster.kubevirt["spec"]["workloadUpdateStrategy"] = {"workloadUpdateMethods": ["LiveMigrate"]}
                status = cluster.kubevirt["status"]
                status |= {"phase": "Deploying", "targetKubeVirtVersion": "v1.9.0"}
                set_condition(cluster.kubevirt, "Progressing", True, 120, reason="UpdateInProgress")
                if name == "launchers":
                    status |= {"phase": "Deployed", "observedKubeVirtVersion": "v1.9.0"}
                    set_condition(cluster.kubevirt, "Progressing", False, 60, reason="AllComponentsReady")
                    for vmi in cluster.vmis:
                        vmi["metadata"]["labels"]["kubevirt.io/outdatedLauncherImage"] = ""
                step(cluster)
                self.expect_no_alert(cluster, restarting=name != "launchers")


class ExporterTest(MetricsCase):
    def setUp(self):
        super().setUp()
        self.cluster = Tight()
        self.cluster.pin("pinned")

    def start(self, *flags):
        command = [os.path.abspath(os.environ["SCOUTCTL"]), "exporter", "--listen-http=127.0.0.1:0", "--interval=1s", *flags]
        log = self.enterContext((self.folder / "log").open("w"))
        self.exporter = self.enterContext(subprocess.Popen(command, stderr=log, cwd=self.folder, env={"HOME": self.folder}))
        self.addCleanup(self.exporter.terminate)
        self.url = self.until(lambda: re.search(r"(http://\S+)/metrics", (self.folder / "log").read_text()))[1]

    def until(self, found):
        for _ in range(1200):
            self.assertIsNone(self.exporter.poll(), (self.folder / "log").read_text())
            if value := found():
                return value
            time.sleep(0.1)
        return self.fail((self.folder / "log").read_text())

    def get(self, path):
        try:
            with urllib.request.urlopen(self.url + path, timeout=60) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, ""

    def scrape(self, wanted):
        return self.until(lambda: wanted(metrics := parse(self.get("/metrics")[1])) and metrics)

    def test_it_serves_the_metrics_of_check_and_no_page(self):
        wanted = self.metrics(self.cluster)
        self.start("--from", "dump.json")
        served = self.scrape(lambda metrics: "check_subjects" in metrics)
        self.assertEqual({name: served.pop(name) for name in wanted}, wanted)
        self.assertEqual(served.keys(), {"exporter_result_age_seconds", "exporter_check_duration_seconds"})
        self.assertEqual([self.get(path)[0] for path in ("/healthz", "/readyz", "/", "/data")], [200, 200, 404, 404])
        self.exporter.terminate()
        self.assertEqual(self.exporter.wait(timeout=60), 0)

    def test_it_follows_the_accept_file(self):
        self.start("--from", self.write(self.cluster), "--accept", self.accept(PINNED))
        self.scrape(lambda metrics: metrics.get("check_accepted_subjects", {}).get(("drain-blocked",)))
        self.accept(PINNED | {"finding": "typo"})
        failed = self.scrape(lambda metrics: "check_subjects" not in metrics)
        self.assertEqual((failed["check_complete"], self.get("/readyz")[0], self.get("/healthz")[0]), ({(): 0}, 503, 200))
        self.accept()
        self.assertEqual(counts(self.scrape(lambda metrics: "check_subjects" in metrics))["drain-blocked"], 1)

    def test_ui_takes_the_same_accept_file(self):
        command = [os.path.abspath(os.environ["SCOUTCTL"]), "ui", "--from", self.write(self.cluster), "--accept", self.accept(PINNED)]
        ui = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=self.folder, env={"HOME": self.folder}))
        self.addCleanup(ui.terminate)
        self.url, _, query = ui.stdout.readline().strip().rpartition("/")

        def codes():
            return {each["code"] for each in json.loads(self.get(f"/data{query}")[1])["findings"]}

        self.assertNotIn("drain-blocked", codes())
        self.accept()
        self.assertIn("drain-blocked", codes())

    def test_it_waits_for_its_rights(self):
        server = self.enterContext(ApiServer(self.cluster.objects))
        server.failures["nodes"] = 403
        (self.folder / "kubeconfig").write_text(server.kubeconfig())
        self.start("--kubeconfig", "kubeconfig")
        failed = self.scrape(lambda metrics: metrics["exporter_check_duration_seconds"][()])
        self.assertEqual((failed["check_complete"], "check_subjects" in failed), ({(): 0}, False))
        server.failures.clear()
        self.scrape(lambda metrics: "check_subjects" in metrics)

    def test_a_wrong_command_line_ends_it(self):
        for flags in (["--interval=0s"], ["--interval=1h"], ["--accept=nowhere.yaml"], ["--platform=none-such"], ["-o", "json"]):
            self.scoutctl("exporter", "--listen-http=127.0.0.1:0", "--from", FLEET, *flags, exit_code=2)
        self.scoutctl("exporter", "--listen-http=nonsense", "--from", FLEET, exit_code=2)


if __name__ == "__main__":
    unittest.main()
