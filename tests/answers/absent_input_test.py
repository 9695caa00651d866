# SPDX-License-Identifier: Apache-2.0
"""What a file lacks is not blamed on the cluster."""

import collections
import unittest

from cluster_builder import CASCADE_LAKE, ago, name_of, set_condition
from describe_test import MixedCluster
from harness import AnswerTest, without

VMI = "VirtualMachineInstance"
RESOURCES = {"Node": "nodes", "Pod": "pods", "PersistentVolumeClaim": "persistentvolumeclaims"}
RESOURCES |= {VMI: "virtualmachineinstances.kubevirt.io", "KubeVirt": "kubevirts.kubevirt.io"}
RESOURCES |= {"PersistentVolume": "persistentvolumes", "Namespace": "namespaces"}
RESOURCES |= {"DataVolume": "datavolumes.cdi.kubevirt.io"}


def busy_cluster():
    """Healthy, with VMs that each depend on other objects."""
    cluster = MixedCluster()
    for name in ("new1", "new2"):
        cluster.node(name, CASCADE_LAKE)
    cluster.vm("modern", "new1")
    cluster.vm("booting", None, age=20)
    cluster.stopped("off")
    cluster.without_vmi("importing", "Always", "Provisioning")
    volume = cluster.add("cdi.kubevirt.io/v1beta1", "DataVolume", "importing-root", age=1800, spec={})
    volume["status"] = {"phase": "ImportInProgress"}
    cluster.migration(cluster.vm("leaving", "n2"), "leaves", 5)
    cluster.policy("fast", allowPostCopy=True)
    return cluster


def index_of(objects):
    """The object with which `collect` says that its lists are whole."""
    counts = collections.Counter(each["kind"] for each in objects)
    kinds = [{"kind": k, "resource": r, "objects": counts[k], "served": True} for k, r in RESOURCES.items()]
    index = {"apiVersion": "virt-scout.io/v1alpha1", "kind": "ScoutCollection", "metadata": {"name": "collection"}}
    return index | {"time": ago(0), "kinds": kinds}


def manifest_of(item):
    metadata = {"name": "new", "namespace": "prod"}
    return {key: item[key] for key in ("apiVersion", "kind", "spec")} | {"metadata": metadata}


class AbsentInputTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.cluster = busy_cluster()
        self.objects = self.cluster.objects

    def ask(self, objects, *words, exit_code=None):
        return self.answer(*words, "--from", self.dump(objects), exit_code=exit_code)

    def findings(self, objects, exit_code=None):
        return {(each["code"], each["cause"]) for each in self.ask(objects, "check", exit_code=exit_code)["findings"]}

    def errors(self, objects):
        errors = [each for each in self.ask(objects, "check")["findings"] if each["severity"] == "error"]
        return {(f["code"], s.split("/")[-1]) for f in errors for s in f["subjects"] or [""]}

    def excerpts(self):
        for kind in sorted({each["kind"] for each in self.objects}):
            others = without(self.objects, kind)
            yield f"no {kind}", others
            members = [each for each in self.objects if each["kind"] == kind]
            for one in (members[0], members[-2]) if len(members) > 2 else ():
                yield f"no {kind} but {name_of(one)}", [*others, one]

    def test_a_healthy_cluster_gets_no_error_without_a_kind(self):
        for index in ([], [index_of(self.objects)]):
            self.assertEqual(self.errors(self.objects + index), set())
            for name, objects in self.excerpts():
                with self.subTest(name, collected=bool(index)):
                    self.assertEqual(self.errors(objects + index), set())
                    self.assertEqual([row for row in self.ask(objects + index, "stuck") if "missing" not in row], [])

    def test_a_broken_cluster_gets_no_further_error_without_a_kind(self):
        self.cluster.pinned("db", "n3")
        self.cluster.pending("large")
        known = self.errors(self.objects)
        self.assertEqual(known, {("drain-blocked", "db"), ("vm-down", "large")})
        for name, objects in self.excerpts():
            with self.subTest(name):
                self.assertLessEqual(self.errors(objects), known)

    def test_a_single_object_is_only_incomplete(self):
        for each in self.objects:
            if each["kind"] not in ("Namespace", "StorageClass", "DataVolume"):
                with self.subTest(kind=each["kind"], name=name_of(each)):
                    codes = {code for code, _ in self.findings([each], exit_code=3)}
                    self.assertEqual(codes - {"not-checked"}, {"missing-input"})

    def test_a_running_launcher_alone_is_no_stopped_vm(self):
        dump = self.dump([self.cluster.launcher(self.cluster.web)])
        self.assertNotRegex(self.scoutctl("why", "prod/web", "--from", dump, exit_code=3).stdout, "not running|is down")

    def test_an_objects_own_status_counts(self):
        vm = self.cluster.get("VirtualMachine", "web")
        vm["status"] = {"printableStatus": "CrashLoopBackOff"}
        self.assertIn(("vm-down", "crash-loop"), self.findings([vm], exit_code=3))
        set_condition(self.cluster.web, "Paused", True, 600, reason="PausedIOError")
        self.assertIn(("vm-down", "io-error"), self.findings([self.cluster.web], exit_code=3))

    def test_a_cluster_of_one_node_still_has_no_other_node(self):
        objects = [each for each in MixedCluster().objects if not name_of(each).endswith(("n2", "n3"))]
        self.assertIn(("drain-blocked", "no-other-node"), self.findings(objects, exit_code=1))
        excerpt = [each for each in MixedCluster().objects if name_of(each) not in ("n2", "n3")]
        self.assertEqual(self.ask(excerpt, "where", "prod/web", exit_code=3)["missing"][0]["kind"], "Node")

    def test_a_node_that_only_the_file_lacks_holds_no_migration(self):
        objects = [each for each in self.objects if name_of(each) != "n2"]
        self.assertIsNone(self.ask(objects, "why", "prod/vmim/leaves")["cause"])

    def test_a_manifest_has_no_state(self):
        for kind in ("VirtualMachine", VMI):
            manifest = manifest_of(self.cluster.get(kind, "web"))
            for objects in ([manifest], [*self.objects, manifest]):
                with self.subTest(kind, alone=len(objects) == 1):
                    why = self.ask(objects, "why", "prod/new", exit_code=3)
                    self.assertEqual((why["health"], why["outcome"], why["problems"]), ("unknown", None, []))
                    self.assertIn(kind, [gap["kind"] for gap in why["missing"]])
                    self.assertIn(("not-checked", "not-created"), self.findings(objects, exit_code=3))
                    self.assertEqual(self.errors(objects), set())
                    self.assertEqual(len(self.ask(objects, "stuck", exit_code=3)), 1)

    def test_the_manifest_of_a_migration_is_not_stuck(self):
        manifest = manifest_of(self.cluster.get(VMI + "Migration", "leaves")) | {"spec": {"vmiName": "web"}}
        self.assertEqual(self.errors([*self.objects, manifest]), set())

    def test_an_unused_policy_needs_the_vmis_and_their_namespaces(self):
        self.cluster.policy("gold", selectors={"namespaceSelector": {"tier": "gold"}}, allowPostCopy=True)
        self.assertIn(("policy-unused", "chooses-none"), self.findings(self.objects))
        for kind in (VMI, "Namespace"):
            objects = without(self.objects, kind)
            self.assertNotIn(("policy-unused", "chooses-none"), self.findings(objects, exit_code=3))
            (row,) = self.ask(objects, "policy", "lint", exit_code=3)
            self.assertEqual([gap["kind"] for gap in row["missing"]], [kind])

    def test_machine_type_labels_matter_from_kubevirt_1_6(self):
        node = self.cluster.get("Node", "n1")
        node["metadata"]["labels"] = {k: v for k, v in node["metadata"]["labels"].items() if "machine-type" not in k}
        for version, expected in (("v1.6.0", ["warning"]), ("v1.5.2", []), ("", ["note"])):
            self.cluster.kubevirt["status"] = {"observedKubeVirtVersion": version}
            (checked,) = self.ask([node, self.cluster.kubevirt], "labels", "--check")["nodes"]
            self.assertEqual([each["severity"] for each in checked["findings"]], expected, version)


if __name__ == "__main__":
    unittest.main()
