# SPDX-License-Identifier: Apache-2.0
"""Which source answers, and kubectl's flags. The API server and its aggregator are mocks on loopback."""

import json
import os
import shutil
import subprocess
import unittest
from datetime import datetime
from pathlib import Path
from unittest import mock

from api_server import HANGS, QUERY_API, ApiServer
from cluster_builder import CASCADE_LAKE, SKYLAKE, Cluster, ago
from harness import AnswerTest

WHERE = "/namespaces/prod/virtualmachineinstances/web/where"


def placement(**verdicts):
    """The aggregator's response to `where`."""
    nodes = [
        {"node": node, "comparison": dict.fromkeys(("verdict", "gate", "truth"), verdict)}
        for node, verdict in verdicts.items()
    ]
    return {"subject": "prod/web", "source": "n1", "nodes": nodes}


class SourceTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = Cluster()
        self.cluster.node("n1", CASCADE_LAKE)
        self.cluster.node("n2", CASCADE_LAKE)
        self.cluster.node("small", CASCADE_LAKE, allocatable={"memory": "1Gi"})
        self.cluster.node("old", SKYLAKE)
        self.cluster.vm("web", "n1")["metadata"]["labels"] = {"app": "web"}
        self.add_vmi("vault", "db")
        self.server = self.enterContext(ApiServer(self.cluster.objects))
        self.server.crd_status = 404
        self.use_context()

    def add_vmi(self, namespace, name):
        status = {"phase": "Running", "nodeName": "old"}
        self.cluster.add("kubevirt.io/v1", "VirtualMachineInstance", name, namespace, spec={}, status=status)

    def use_context(self, **context):
        (self.folder / ".kube").mkdir(exist_ok=True)
        (self.folder / ".kube/config").write_text(self.server.kubeconfig("lab", user="", **context))

    def run_as_plugin(self):
        plugin = self.folder / "kubectl-scout"
        plugin.symlink_to(Path(os.environ["SCOUTCTL"]).resolve())
        self.enterContext(mock.patch.dict(os.environ, SCOUTCTL=str(plugin)))

    def install(self, queries):
        self.server.queries = {"": {"kind": "APIResourceList"}, **queries}

    def where(self, *words, exit_code=0):
        """The verdict of each node, and stderr."""
        run = self.scoutctl("where", *words, "-o", "json", exit_code=exit_code)
        return {each["node"]: each["verdict"] for each in json.loads(run.stdout)["nodes"]}, run.stderr


class BestAnswerTest(SourceTest):
    def expect_objects_alone(self, reason, *words):
        verdicts, stderr = self.where("web", "-n", "prod", *words)
        self.assertEqual(verdicts, {"n2": "can", "old": "cannot", "small": "cannot"})
        source = r"scoutctl: source: cluster objects \(context lab\)"
        self.assertRegex(stderr, rf"\A{source}; aggregator not used: .*{reason}.*\n\Z")

    def test_nothing_is_installed(self):
        verdicts, stderr = self.where("web", "-n", "prod")
        self.assertEqual(verdicts, {"n2": "can", "old": "cannot", "small": "cannot"})
        self.assertEqual(stderr, "scoutctl: source: cluster objects (context lab)\n")

    def test_the_api_service_is_broken(self):
        self.server.queries[""] = 503
        self.expect_objects_alone("HTTP 503")

    def test_the_api_service_hangs(self):
        self.server.queries[""] = HANGS
        self.expect_objects_alone("did not respond in time", "--deadline", "200ms")

    def test_the_query_is_forbidden(self):
        self.install({WHERE: 403, "/nodes": 403})
        self.expect_objects_alone("HTTP 403")
        self.assertEqual(len(self.answer("nodes", exit_code=0)["nodes"]), 4)

    def test_scoutctl_fleet_is_missing(self):
        self.install({WHERE: placement(n2="CANNOT")})
        self.enterContext(mock.patch.dict(os.environ, SCOUTCTL=shutil.copy(os.environ["SCOUTCTL"], self.folder)))
        self.expect_objects_alone("scoutctl-fleet")

    def test_a_refusal_of_either_source_holds(self):
        self.install({WHERE: placement(n2="CANNOT", old="CAN", small="CAN")})
        verdicts, stderr = self.where("web", exit_code=1)
        self.assertEqual(set(verdicts.values()), {"cannot"})
        self.assertEqual(stderr, "scoutctl: source: cluster objects and the aggregator (context lab)\n")

    def test_the_running_cpu_counts_with_capacity(self):
        for node in ("n1", "small"):
            self.cluster.get("Node", node)["metadata"]["labels"]["cpu-feature.node.kubevirt.io/waitpkg"] = "true"
        self.cluster.node("twin", (CASCADE_LAKE[0], [*CASCADE_LAKE[1], "waitpkg"], CASCADE_LAKE[2]))
        cpu = {"mode": "MODE_CUSTOM", "arch": "x86_64", "virtType": "kvm", "model": "Cascadelake-Server"}
        guest = {"uuid": "5f1a6a3e-52c4-4c5e-9d0b-3f3c1f6f2a10", "name": "prod/web", "state": "Running"}
        guests = {"guests": [{"node": "n1", "guest": guest, "cpu": 0}], "cpus": [cpu | {"require": ["waitpkg"]}]}
        self.install({WHERE: placement(n2="CAN", small="CAN", twin="CAN"), "/virtualmachineinstances": guests})
        self.assertEqual(self.where("web", "--live")[0]["n2"], "can")
        self.assertEqual(self.where("web")[0], {"n2": "cannot", "old": "cannot", "small": "cannot", "twin": "can"})
        # Every command that places VMs uses the running CPU.
        self.assertEqual(self.scoutctl("migrate", "web", "--to", "n2", "--dry-run", "--live").returncode, 0)
        self.assertEqual(self.scoutctl("migrate", "web", "--to", "n2", "--dry-run").returncode, 1)
        for words, key in ((("drain-plan", "n1"), "candidates"), (("where", "--all"), "can")):
            counts = []
            for source in (["--live"], []):
                vms = json.loads(self.scoutctl(*words, *source, "-o", "json").stdout)["vms"]
                counts += [vm[key] for vm in vms if vm["vmi"] == "prod/web"]
            self.assertEqual(counts, [2, 1], words)

    def test_a_user_who_may_not_list_nodes_gets_the_aggregator(self):
        self.server.failures["nodes"] = 403
        self.use_context(namespace="prod")
        self.run_as_plugin()
        self.install({WHERE: placement(n2="CAN")})
        for name in ("web", "vm/web", "prod/web"):
            verdicts, stderr = self.where(name)
            self.assertEqual(verdicts, {"n2": "can"})
            self.assertIn("source: the aggregator (context lab); cluster objects not used: you are not", stderr)

    def test_forbidden_pods_do_not_spoil_the_aggregator(self):
        self.server.failures["pods"] = 403
        self.install({WHERE: placement(n2="CAN", old="CAN")})
        verdicts, stderr = self.where("prod/web", exit_code=3)
        self.assertEqual(verdicts, {"n2": "can", "old": "cannot"})
        self.assertIn("some objects could not be read", stderr)
        self.assertNotIn("left out", stderr)

    def test_live_does_not_ask_the_aggregator(self):
        self.where("web", "--live")
        self.assertEqual([each.path for each in self.server.received if QUERY_API in each.path], [])

    def test_no_source_at_all(self):
        (self.folder / ".kube/config").unlink()
        self.assertRegex(self.scoutctl("nodes", exit_code=2).stderr, "no kubeconfig.*aggregator.sock.*--from")


class PermissionsTest(SourceTest):
    def test_a_can_without_capacity_is_incomplete(self):
        for resource, kind in (("pods", "Pod"), ("nodes", "Node")):
            self.server.failures = {resource: 403}
            self.install({WHERE: placement(small="CAN", n2="CAN")})
            lines = self.scoutctl("where", "prod/web", exit_code=3).stdout.splitlines()
            self.assertRegex(lines[0], "^It is unknown whether .* incomplete")
            self.assertEqual(self.answer("why-not", "prod/web", "n2", exit_code=3)["missing"][0]["kind"], kind)
            self.install({WHERE: placement(n2="CANNOT")})
            self.where("prod/web", exit_code=1)

    def test_old_command_lines_warn_and_keep_their_exit_code(self):
        def expect_warning(*flags):
            warning = "capacity and volumes were not checked"
            for words in (("where", "prod/web", *flags), ("why-not", "prod/web", "n2", *flags)):
                self.assertIn(warning, self.scoutctl(*words, exit_code=0).stdout.splitlines()[1])
                self.assertIn(warning, self.answer(*words, exit_code=0)["notes"][-1])
            self.assertIn(warning, self.scoutctl("where", "prod/web", *flags, "-o", "name", exit_code=0).stderr)

        self.install({WHERE: placement(n2="CAN")})
        expect_warning("--aggregator", "kube:")
        self.run_as_plugin()
        self.assertNotIn("capacity and volumes", self.scoutctl("where", "prod/web", exit_code=0).stdout)
        for resource in ("pods", "nodes"):
            self.server.failures = {resource: 403}
            expect_warning()

    def test_why_takes_the_cause_from_the_aggregator_without_pods(self):
        vmi = self.cluster.vm("dead", "n1", age=600)
        vmi["status"]["phase"] = "Failed"
        self.server.failures = {"pods": 403, "events": 403}
        end = {"vmi": "prod/dead", "pod": "virt-launcher-dead-x", "cause": "node-pressure", "certain": True}
        for age, code, text in ((60, 0, "was low on"), (6000, 3, "unknown")):
            ended = {"ended": True, "endedUnixMs": int(datetime.fromisoformat(ago(age)).timestamp() * 1000)}
            self.install({"/namespaces/prod/virtualmachineinstances/dead/why": end | ended})
            out = self.scoutctl("why", "prod/dead", exit_code=code).stdout
            self.assertIn(text, out.splitlines()[0])
            self.assertNotIn("scoutctl protection", out)

    def test_a_user_without_any_source_learns_why(self):
        self.server.failures = {"nodes": 403, "virtualmachineinstances": 403}
        why = WHERE.replace("where", "why")
        for queries, reason in (({}, "not installed"), ({"": {}, WHERE: 403, why: 403, "/nodes": 403}, "HTTP 403")):
            self.server.queries = queries
            for words in (["where", "prod/web"], ["why", "prod/web"], ["nodes"]):
                stderr = self.scoutctl(*words, exit_code=2).stderr
                self.assertRegex(stderr, f"needs to list nodes cluster-wide.*could not answer instead: .*{reason}")
        self.assertIn("needs to list nodes cluster-wide", self.scoutctl("stuck", exit_code=2).stderr)

    def test_forbidden_kinds_take_one_line(self):
        self.server.failures = dict.fromkeys(("pods", "resourcequotas", "csinodes"), 403)
        (line,) = [each for each in self.where("prod/web", exit_code=3)[1].splitlines() if "left out" in each]
        self.assertIn("CSINode, Pod, ResourceQuota", line)
        self.assertEqual(self.where("prod/web", "--live", exit_code=3)[1].count("HTTP 403"), 3)


class ActionTest(SourceTest):
    TUNE = ("policy", "tune", "--for", "2h", "--post-copy")

    def test_a_vm_in_another_namespace_gets_a_warning(self):
        self.use_context(namespace="vault")
        manifest = {"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration"}
        manifest |= {"metadata": {"name": "m"}, "spec": {"vmiName": "web"}}
        (self.folder / "m.json").write_text(json.dumps(manifest))
        warning = "web is not in namespace vault; using prod/web"
        for words in (["migrate", "web"], ["migrate", "-f", "m.json"], [*self.TUNE, "web"]):
            self.assertIn(warning, self.scoutctl(*words).stderr)
            self.assertNotIn("is not in namespace", self.scoutctl(*words, "-n", "prod").stderr)
        self.assertNotIn(warning, self.scoutctl("migrate", "prod/web").stderr)

    def test_cancel_stays_in_its_namespace(self):
        for context, ns in (({}, "default"), ({"namespace": "vault"}, "vault")):
            self.use_context(**context)
            stderr = self.scoutctl("migrate", "web", "--cancel", exit_code=2).stderr
            self.assertIn(f"no VMI {ns}/web; did you mean prod/web?", stderr)
        self.assertEqual([each.path for each in self.server.received if "/prod/" in each.path], [])

    def test_dry_run_takes_kubectls_values(self):
        dump = self.dump(self.cluster.objects)
        for words in (["migrate", "web"], [*self.TUNE, "--all"]):
            for flag in ("--dry-run=client", "--dry-run=server", "--dry-run=true"):
                self.scoutctl(*words, flag, "--from", dump, exit_code=0)
            self.assertRegex(self.scoutctl(*words, "--dry-run=none", "--from", dump, exit_code=2).stderr, "in a dump")
            self.assertIn("clinet", self.scoutctl(*words, "--dry-run=clinet", exit_code=2).stderr)


class FlagsTest(SourceTest):
    def test_impersonation_is_in_every_request(self):
        self.install({WHERE: placement(n2="CAN")})
        self.scoutctl("--as-group", "a", "where", "web", "--as=eve", "--as-group=b", "-nprod", "-o=json", exit_code=0)
        for request in self.server.received:
            self.assertEqual(request.headers.get_all("Impersonate-User"), ["eve"])
            self.assertCountEqual(request.headers.get_all("Impersonate-Group"), ["a", "b"])

    def test_a_request_times_out(self):
        self.server.failures["nodes"] = HANGS
        self.assertRegex(self.scoutctl("nodes", "--request-timeout=0.3s", exit_code=2).stderr, "nodes.*time")
        self.assertIn("--request-timeout must be", self.scoutctl("nodes", "--request-timeout=x", exit_code=2).stderr)

    def test_short_options_take_attached_values(self):
        self.assertIn("\nnodes:", self.scoutctl("nodes", "-oyaml", "--request-timeout=0", exit_code=0).stdout)

    def test_version(self):
        self.assertIn("not installed", self.answer("version", exit_code=0)["aggregator"]["error"])
        self.install({"/status": 503})
        self.assertRegex(self.scoutctl("version", exit_code=0).stdout, r'service unavailable"?\)')
        self.install({"/status": {"version": "0.7.1"}})
        lines = self.scoutctl("version", exit_code=0).stdout.splitlines()
        self.assertEqual(lines[1:], ["Aggregator version: 0.7.1", "KubeVirt version: v1.8.4"])
        self.server.received.clear()
        self.assertIsNone(self.answer("version", "--client", exit_code=0)["kubevirt"])
        self.assertEqual(self.server.received, [])


class SelectionTest(SourceTest):
    def guests(self, *words, **options):
        return sorted(each["name"] for each in self.answer("guests", *words, exit_code=0, **options)["guests"])

    def test_only_new_command_lines_list_the_namespace_of_the_context(self):
        self.use_context(namespace="prod")
        self.assertEqual(self.guests(), ["prod/web"])
        self.assertIn("namespace prod; -A shows all", self.scoutctl("guests").stderr)
        self.assertEqual(self.guests("-n", "vault"), ["vault/db"])
        for words in (["-A"], ["--live"], ["--from", self.dump(self.cluster.objects)]):
            self.assertEqual(self.guests(*words), ["prod/web", "vault/db"], words)
        self.run_as_plugin()
        self.assertEqual(self.guests(), ["prod/web", "vault/db"])

    def test_a_kind_keeps_a_name_in_the_namespace_of_the_context(self):
        self.use_context(namespace="vault")
        self.where("web")
        self.assertIn("vault/web", self.scoutctl("migrate", "vm/web", "--dry-run", exit_code=2).stderr)

    def test_stuck_says_that_a_namespace_has_no_vms(self):
        self.assertIn("No VMs were found in namespace kubevirt", self.scoutctl("stuck", "-n", "kubevirt", exit_code=0).stdout)
        self.assertIn("no VMs were found", self.scoutctl("stuck", "-n", "kubevirt", "-o", "json", exit_code=0).stderr)
        self.assertNotIn("No VMs", self.scoutctl("stuck", "-n", "prod", exit_code=0).stdout)

    def test_where_all_says_that_cpus_are_assumed(self):
        self.assertIn("CPUs of host-model VMs are assumed", self.scoutctl("where", "-l", "app=web").stdout)

    def test_a_namespace_called_vms_is_not_a_kind(self):
        self.add_vmi("vms", "web")
        self.install({WHERE.replace("prod", "vms"): placement(n2="CAN")})
        self.assertEqual(self.where("vms/web", "--aggregator", "kube:")[0], {"n2": "can"})

    def test_labels_select_from_every_source(self):
        self.assertEqual(self.guests("-l", "app=web"), ["prod/web"])
        dump = self.dump(self.cluster.objects).read_text()
        self.assertEqual(self.guests("-l", "app!=web", "--from", "-", stdin=dump), ["vault/db"])

    def test_labels_that_cannot_be_read_are_an_error(self):
        self.install({"/virtualmachineinstances": {}})
        self.server.failures["virtualmachineinstances"] = 403
        self.assertIn("failed to read labels", self.scoutctl("guests", "-l", "app=web", exit_code=2).stderr)


class CompletionTest(SourceTest):
    def complete(self, *words):
        run = self.scoutctl("__complete", words[-1], *words[:-1], exit_code=0)
        self.assertEqual(run.stderr, "")
        return run.stdout.split()

    def test_each_argument_gets_its_kind_of_name(self):
        self.assertEqual(self.complete("why-not", ""), ["prod/web", "vault/db"])
        self.assertEqual(self.complete("why-not", "-n", "prod", "vm/"), ["vm/web"])
        self.assertEqual(self.complete("why-not", "web", "-o", "json", "n"), ["n1", "n2"])
        self.assertEqual(self.complete("why-not", "web", "n1", ""), [])
        self.assertEqual(self.complete("guests", "-n", "p"), ["prod"])
        self.use_context(namespace="prod")
        self.assertEqual(self.complete("protection", "web", ""), ["web"])
        self.assertEqual(self.complete("protection", "vault/"), ["vault/db"])

    def test_errors_are_silent(self):
        self.server.failures["nodes"] = 403
        self.assertEqual(self.complete("drain-plan", ""), [])
        self.assertEqual(self.complete("drain-plan", "--from", "absent", ""), [])

    def test_bash_reads_the_dump_on_the_line_and_names_stay_text(self):
        self.cluster.node("n$(touch hit)")
        self.cluster.node("n3")
        self.dump(self.cluster.objects)
        self.server.failures["nodes"] = 403
        script = """source <(scoutctl completion bash)
            COMP_WORDS=(scoutctl drain-plan --from = dump.json n); COMP_CWORD=5; _scoutctl; echo "${COMPREPLY[@]}" """
        environment = {"PATH": f"{Path(os.environ['SCOUTCTL']).resolve().parent}:{os.environ['PATH']}"}
        run = subprocess.run(["bash", "-c", script], cwd=self.folder, env=environment, capture_output=True, check=True)
        self.assertEqual((run.stdout, run.stderr), (b"n1 n2 n3\n", b""))
        self.assertFalse((self.folder / "hit").exists())


if __name__ == "__main__":
    unittest.main()
