# SPDX-License-Identifier: Apache-2.0
"""kubectl's names and flags in why, stuck, policy and preflight, and why's use of the aggregator's history."""

import unittest

from api_server import QUERY_API, ApiServer
from harness import DATA, AnswerTest, load

NIGHT = DATA.parents[1] / "data" / "night"
TUNE = DATA.parents[1] / "data" / "tune"


class DumpTest(AnswerTest):
    def test_why_takes_every_form_of_a_name(self):
        expected = self.answer("why", "shop/db", "--from", NIGHT, exit_code=0)
        for words in (["db", "-n", "shop"], ["vm/db"], ["vmi/db", "-n", "shop"], ["pod/virt-launcher-db-abcde"],
                      ["pod/virt-launcher-db-abcde", "-n", "shop"]):
            self.assertEqual(self.answer("why", *words, "--from", NIGHT, exit_code=0), expected, words)
        self.assertEqual(self.answer("why", "vmim/far-out", "-n", "shop", "--from", NIGHT)["vmi"], "shop/far")

    def test_why_stays_in_the_namespace(self):
        for name in ("db", "vm/db", "shop/db", "pod/virt-launcher-db-abcde", "vmim/far-out", "shop/vmim/far-out"):
            self.assertEqual(self.scoutctl("-n", "lab", "why", name, "--from", NIGHT, exit_code=2).stdout, "")

    def test_why_leads_with_the_cause_and_ends_with_advice(self):
        lines = self.scoutctl("why", "shop/db", "--from", NIGHT).stdout.splitlines()
        self.assertRegex(lines[0], "^shop/db was restarted.* 2026-03-02T02:51:01Z because node n1 was low on ephemeral-storage")
        self.assertRegex(lines[-1], r"^Run: +scoutctl protection shop/db --from ")

    def test_an_empty_stuck_list_names_its_filter(self):
        for flags, scope in ((["-n", "lab"], "in namespace lab"), (["-l", "app=none"], "with labels app=none")):
            text = self.scoutctl("stuck", *flags, "--from", NIGHT, exit_code=0).stdout
            self.assertRegex(text, f"^Nothing is stuck {scope} at .* 3 VMs are hidden")

    def test_stuck_prints_names_and_bare_rows(self):
        for flags, first in ((["-n", "shop"], "api"), (["-A"], "shop/api")):
            names = self.scoutctl("stuck", *flags, "-o", "name", "--from", NIGHT, exit_code=0).stdout.split()
            self.assertEqual(names[0], f"virtualmachineinstance.kubevirt.io/{first}")
            self.assertEqual(self.answer("why", names[0], "--from", NIGHT)["vmi"], "shop/api")
        rows = self.scoutctl("stuck", "--no-headers", "--from", NIGHT).stdout.splitlines()
        self.assertEqual([row.split()[0] for row in rows], ["shop/api", "shop/far", "shop/web"])

    def test_tune_never_leaves_the_namespace_of_a_global_flag(self):
        tune = ["policy", "tune", "--for", "2h", "--post-copy", "--dry-run", "--name", "a", "--from", TUNE]
        for words in (["-n", "shop", *tune, "--all"], ["-A", "-n", "shop", *tune]):
            self.assertIn("cannot be combined with -n", self.scoutctl(*words, exit_code=2).stderr)
        self.scoutctl("-n", "lab", *tune, "shop/db", exit_code=2)
        self.scoutctl("-n", "lab", *tune, "db", exit_code=2)
        self.scoutctl("-A", *tune, exit_code=2)
        self.assertEqual(self.answer("-n", "shop", *tune)["vms"], ["shop/web-1", "shop/web-2"])
        self.assertEqual(self.answer("-n", "shop", *tune, "vm/db")["vms"], ["shop/db"])
        self.assertEqual(self.answer("-n", "lab", *tune, "-l", "app=web", exit_code=1)["vms"], [])


class ClusterTest(AnswerTest):
    def serve(self, objects, queries=None):
        """Starts an API server and returns the flags for it. `queries` maps paths of the query API to responses."""
        self.server = server = self.enterContext(ApiServer(objects))
        server.page_size = 500
        if queries is not None:
            server.queries = {"": {"kind": "APIResourceList"}} | queries
        (self.folder / "config").write_text(server.kubeconfig(credentials={}, namespace="prod"))
        return "--kubeconfig", "config"

    @property
    def requests(self):
        return [request.path for request in self.server.received]

    @staticmethod
    def kept_end(name):
        end = {"vmi": f"prod/{name}", "pod": f"virt-launcher-{name}-old00", "node": "n2", "endedUnixMs": "1000000",
               "cause": "liveness", "evidence": ["pod event Killing"], "certain": True, "ended": True}
        return {f"/namespaces/prod/virtualmachineinstances/{name}/why": end}

    def test_why_needs_no_aggregator(self):
        flags = self.serve(load("complete/dump.yaml"))
        self.assertEqual(self.answer("why", "app", *flags, exit_code=0)["vmi"], "prod/app")

    def test_why_adds_an_end_that_only_the_aggregator_knows(self):
        flags = self.serve(load("complete/dump.yaml"), self.kept_end("app"))
        answer = self.answer("why", "vm/app", *flags, exit_code=0)
        self.assertEqual((answer["cause"], answer["vmiPhase"]), ("liveness", "Running"))
        self.assertNotEqual(self.answer("why", "app", "--live", *flags, exit_code=0)["cause"], "liveness")

    def test_why_takes_the_outcome_from_the_history(self):
        move = {"name": "m", "phase": "Succeeded", "source": "n2", "target": "n1", "createdUnixMs": "980000",
                "endedUnixMs": "995000", "request": {"by": "preemption"}}
        for moves, outcome in (([move], "survived"), ([], "restarted"), ([move | {"phase": "Failed"}], "restarted"),
                               ([move | {"source": "n1", "target": "n2"}], "restarted"),
                               ([move | {"createdUnixMs": "1000", "endedUnixMs": "5000"}], "restarted")):
            kept = {path: end | {"vmiPhase": "Running", "moves": moves} for path, end in self.kept_end("app").items()}
            flags = self.serve(load("complete/dump.yaml"), kept)
            for source in ([], ["--aggregator", "kube:"]):
                with self.subTest(moves=moves, source=source):
                    self.assertEqual(self.answer("why", "prod/app", *source, *flags, exit_code=0)["outcome"], outcome)

    def test_why_lists_each_kind_once(self):
        flags = self.serve(load("complete/dump.yaml"))
        self.assertEqual(self.answer("why", "app", "--live", *flags, exit_code=0)["problems"], [])
        # After a refused watch, a request for one object only checks the server's resource version.
        lists = [path.partition("?")[0] for path in self.requests if "watch=" not in path and not path.endswith("?limit=1")]
        self.assertIn("/api/v1/pods", lists)
        self.assertEqual(len(lists), len(set(lists)), lists)

    def test_why_finds_a_deleted_vm(self):
        flags = self.serve(load("complete/dump.yaml"), self.kept_end("old"))
        self.assertRegex(self.scoutctl("why", "old", *flags, exit_code=0).stdout,
                         "^prod/old is down.* ended at .* because its liveness probe failed")
        self.assertIn("without --live", self.scoutctl("why", "old", "--live", *flags, exit_code=2).stderr)

    def test_why_gives_the_aggregators_advice_for_a_signature(self):
        kept = self.kept_end("old")
        (end,) = kept.values()
        end["advice"] = "advice of the signature"
        flags = self.serve(load("complete/dump.yaml"), kept)
        self.assertIn(end["advice"], self.scoutctl("why", "old", *flags, exit_code=0).stdout)

    def test_lint_checks_the_cluster(self):
        policy = {"apiVersion": "migrations.kubevirt.io/v1alpha1", "kind": "MigrationPolicy",
                  "metadata": {"name": "p", "uid": "p", "resourceVersion": "1"},
                  "spec": {"selectors": {"virtualMachineInstanceSelector": {"app": "none"}}}}
        flags = self.serve([*load("complete/dump.yaml"), policy])
        self.assertIn("chooses-none", [row["code"] for row in self.answer("policy", "lint", *flags)])

    def test_the_contexts_namespace_selects_nothing(self):
        flags = self.serve([])
        run = self.scoutctl("policy", "tune", "--for", "2h", "--post-copy", *flags, exit_code=2)
        self.assertIn("one choice of VMs", run.stderr)
        self.assertEqual(self.requests, [])
        self.scoutctl("preflight", "--all", *flags, exit_code=2)
        self.assertEqual(self.requests[-1], f"{QUERY_API}/preflight")
        self.scoutctl("trust", "export", "west", *flags, exit_code=2)
        self.assertIn("/namespaces/virt-scout/configmaps/", self.requests[-1])

    def test_preflight_and_probe_take_kubectls_names(self):
        flags = self.serve([])
        for words, ns in ((["db"], "prod"), (["vm/db"], "prod"), (["vmi/db", "-n", "shop"], "shop"),
                          (["lab/db", "-n", "shop"], "lab")):
            self.scoutctl("preflight", *words, *flags, exit_code=2)
            self.assertEqual(self.requests[-1], f"{QUERY_API}/namespaces/{ns}/virtualmachineinstances/db/preflight")
        self.scoutctl("probe", "node/n1", "node/n2", *flags, exit_code=2)
        self.assertEqual(self.requests[-1], f"{QUERY_API}/nodes/n1/probe?to=n2")


if __name__ == "__main__":
    unittest.main()
