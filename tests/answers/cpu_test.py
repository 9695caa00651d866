# SPDX-License-Identifier: Apache-2.0
"""CPU verdicts: vmx-* features of a model, unknown model names, the TSC, and hardware that no cpu_map knows."""

import os
import re
import subprocess
import unittest
from pathlib import Path

from harness import DATA, AnswerTest, find, load

SAMPLES = DATA.parent.parent / "data"
OLD_MAP = ["--cpu-map", SAMPLES / "cpu_map"]  # knows none of the models below
BASE = {"fpu", "cx8", "mmx", "aes"}
FEATURE = "cpu-feature.node.kubevirt.io/"
KNOWN = "cpu-model-migration.node.kubevirt.io/"
USABLE = "cpu-model.node.kubevirt.io/"


def node(name, model, of_model, required=("hypervisor",), usable=(), known=("Old", "New", "Newest")):
    """A node as KubeVirt's labeller describes it: the feature labels are the expanded host-model."""
    keys = [FEATURE + each for each in {*of_model, *required}]
    keys += ["host-model-required-features.node.kubevirt.io/" + each for each in required]
    keys += [KNOWN + each for each in (model, *known, *usable)] + [USABLE + each for each in usable]
    keys += ["host-model-cpu.node.kubevirt.io/" + model, "cpu-vendor.node.kubevirt.io/Intel"]
    return bare_node(name, "amd64", dict.fromkeys([*keys, "machine-type.node.kubevirt.io/q35"], "true"))


def bare_node(name, arch, labels):
    labels = {"kubernetes.io/arch": arch, "kubernetes.io/hostname": name, "kubevirt.io/schedulable": "true", **labels}
    status = {
        "conditions": [{"type": "Ready", "status": "True"}],
        "allocatable": {"cpu": "64", "memory": "256Gi", "pods": "110"},
    }
    metadata = {"name": name, "uid": name, "labels": labels}
    return {"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status}


def vm(model="host-model", selectors=(), arch="amd64", machine="q35", features=()):
    """VMI shop/db on n1 and its launcher. Selectors are those that an earlier migration left."""
    cpu = {"model": model, "features": [{"name": each, "policy": "require"} for each in features]}
    domain = {"cpu": cpu, "machine": {"type": machine}}
    vmi = {
        "apiVersion": "kubevirt.io/v1",
        "kind": "VirtualMachineInstance",
        "metadata": {"name": "db", "namespace": "shop", "uid": "vmi"},
        "spec": {"architecture": arch, "evictionStrategy": "LiveMigrate", "domain": domain},
        "status": {
            "phase": "Running",
            "nodeName": "n1",
            "activePods": {"pod": "n1"},
            "conditions": [{"type": "LiveMigratable", "status": "True"}],
        },
    }
    labels = {"kubevirt.io": "virt-launcher", "kubevirt.io/created-by": "vmi"}
    if selectors:
        labels["kubevirt.io/migrationJobUID"] = "earlier"
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": "virt-launcher-db",
            "namespace": "shop",
            "uid": "pod",
            "labels": labels,
            "annotations": {"kubevirt.io/domain": "db"},
        },
        "spec": {
            "nodeName": "n1",
            "containers": [{"name": "compute", "resources": {"requests": {"memory": "1Gi"}}}],
            "nodeSelector": {"kubernetes.io/arch": arch, **dict.fromkeys(selectors, "true")},
        },
        "status": {"phase": "Running"},
    }
    return [vmi, pod]


def truth_keys(answer, code):
    return [key for r in answer["reasons"] if (r["layer"], r["code"]) == ("truth", code) for key in r["keys"]]


class CpuTest(AnswerTest):
    def where(self, objects, cpu_map=OLD_MAP, subject="shop/db"):
        """The answers for each target, by its name."""
        kubevirt = find(load("equal-nodes-new-cpu/dump.yaml"), "KubeVirt")
        objects = objects if any(o["kind"] == "KubeVirt" for o in objects) else [*objects, kubevirt]
        answer = self.answer("where", subject, "--from", self.dump(objects), *cpu_map)
        return {each["node"]: each for each in answer["nodes"]}

    def truths(self, *arguments, **options):
        return {name: each["truth"] for name, each in self.where(*arguments, **options).items()}

    def write_map(self, **models):
        """A cpu_map of invented models. Each value is the XML inside <model>."""
        folder = self.folder / "map"
        folder.mkdir(exist_ok=True)
        body = "".join(f"<model name='{name}'><vendor name='Intel'/>{xml}</model>" for name, xml in models.items())
        (folder / "x86_models.xml").write_text(f"<cpus>{body}</cpus>")
        return ["--cpu-map", folder]

    def host(self, name, model, require=(), disable=(), models=""):
        listed = [("require", each) for each in require] + [("disable", each) for each in disable]
        path = self.folder / name
        path.write_text(
            "<domainCapabilities><domain>kvm</domain><arch>x86_64</arch><cpu>"
            f"<mode name='host-model' supported='yes'><model>{model}</model><vendor>Intel</vendor>"
            + "".join(f"<feature policy='{policy}' name='{each}'/>" for policy, each in listed)
            + f"</mode><mode name='custom' supported='yes'><model usable='no'>{model}</model>{models}</mode>"
            "</cpu></domainCapabilities>"
        )
        return path

    def compare(self, source, target, cpu_map=OLD_MAP):
        """The verdict and the missing features. The matrix must agree."""
        answer = self.answer("compare", source, target, *cpu_map)
        rows = self.answer("matrix", "--documents", source, target, *cpu_map)["rows"]
        (cells,) = [row["cells"].replace(".", "") for row in rows if row["node"] == str(source)]
        if answer["gate"] == "pass" or answer["verdict"] == "cannot":
            self.assertIn(cells, {"can": "y", "cannot": "n!", "unknown": "?"}[answer["verdict"]])
        return answer["verdict"], answer["missing"]


def features(*names, attribute=""):
    return "".join(f"<feature name='{name}' {attribute}/>" for name in names)


class VmxInTheModel(CpuTest):
    def setUp(self):
        super().setUp()
        vmx = ("vmx-ept", "vmx-posted-intr")
        self.map = self.write_map(
            GraniteRapids=features(*BASE, *vmx),
            SapphireRapids=features(*BASE) + features(*vmx, attribute="added='yes'"),
            Derived="<model name='GraniteRapids'/>",
            Wide=features(*BASE, "avx"),
        )
        self.full, self.lacking, self.older = (
            DATA / "vmx-in-the-model" / f"{name}.xml" for name in ("full", "lacking", "older")
        )

    def test_documents(self):
        for cpu_map in (self.map, OLD_MAP):
            self.assertEqual(self.compare(self.full, self.lacking, cpu_map), ("cannot", ["vmx-posted-intr"]))
            self.assertEqual(self.compare(self.lacking, self.full, cpu_map), ("can", []))
        self.assertEqual(self.compare(self.older, self.full, self.map), ("can", []))

    def test_inherited_features_count_though_the_document_lists_none(self):
        source = self.host("a.xml", "Derived", ["vmx"])
        target = self.host("b.xml", "Derived", ["vmx"], ["vmx-ept"])
        self.assertEqual(self.compare(source, target, self.map), ("cannot", ["vmx-ept"]))

    def test_added_features_are_not_part_of_the_model(self):
        labels = self.answer("labels", self.host("a.xml", "SapphireRapids", ["vmx"]), *self.map)["labels"]
        self.assertNotIn(FEATURE + "vmx-ept", labels)
        self.assertIn(FEATURE + "vmx-ept", self.answer("labels", self.full, *self.map)["labels"])

    def test_upgrade_impact(self):
        for cpu_map in (self.map, OLD_MAP):
            impact = self.answer("upgrade-impact", "--before", self.full, "--after", self.lacking, *cpu_map)
            self.assertEqual(impact["missingAfter"], ["vmx-posted-intr"])

    def nodes(self):
        options = {"required": ["vmx"], "usable": ["GraniteRapids"]}
        return [
            node("n1", "GraniteRapids", BASE | {"vmx-ept", "vmx-posted-intr"}, **options),
            node("n2", "GraniteRapids", BASE | {"vmx-ept"}, **options),
        ]

    def test_labels(self):
        for cpu_map in (self.map, OLD_MAP):
            for guest in (vm(), vm("GraniteRapids", features=["vmx"])):
                answer = self.where(self.nodes() + guest, cpu_map)["n2"]
                self.assertTrue(answer["gap"])
                self.assertEqual(truth_keys(answer, "feature"), ["vmx-posted-intr"])

    def test_a_named_model_without_vmx_has_no_vmx_features(self):
        for cpu_map in (self.map, OLD_MAP):
            self.assertEqual(self.truths(self.nodes() + vm("GraniteRapids"), cpu_map), {"n2": "can"})

    def test_they_do_not_make_a_model_the_better_baseline(self):
        usable = "<model usable='yes'>Wide</model><model usable='yes'>GraniteRapids</model>"
        hosts = [self.host(name, "Derived", ["avx"], models=usable) for name in ("a.xml", "b.xml")]
        self.assertEqual(self.answer("baseline", *hosts, *self.map)["model"], "Wide")


class UnknownModelName(CpuTest):
    def setUp(self):
        super().setUp()
        self.objects = load("unknown-model-is-can/cluster.json")
        self.kubevirt = find(self.objects, "KubeVirt")
        self.target = find(self.objects, "Node", "old-1")["metadata"]["labels"]

    def ask(self):
        return self.where(self.objects, subject="shop/mail")["old-1"]

    def test_cluster(self):
        answer = self.ask()
        self.assertEqual((answer["verdict"], answer["gap"]), ("cannot", True))
        self.assertEqual(truth_keys(answer, "model"), ["Broadwell-IBRS"])
        words = ["migrate", "shop/mail", "--to", "old-1", "--dry-run", "--from", self.dump(self.objects)]
        self.scoutctl(*words, exit_code=1)

    def test_a_known_model_need_not_be_usable(self):
        self.target[KNOWN + "Broadwell-IBRS"] = "true"
        self.assertEqual(self.ask()["verdict"], "can")

    def test_an_old_labeller_may_explain_the_missing_label(self):
        for version, truth in (("v1.6.3", "unknown"), ("v1.6.4", "cannot"), ("", "unknown")):
            self.kubevirt["status"]["observedKubeVirtVersion"] = version
            self.assertEqual(self.ask()["truth"], truth, version)
        self.target[KNOWN + "EPYC"] = "true"  # only a newer labeller lists an unusable model
        self.assertEqual(self.ask()["truth"], "cannot")

    def test_the_obsolete_list_may_explain_the_missing_label(self):
        self.kubevirt["spec"]["configuration"]["obsoleteCPUModels"] = {"Broadwell-IBRS": True}
        self.assertEqual(self.ask()["truth"], "unknown")

    def test_live_xml(self):
        folder = DATA / "unknown-model-is-can"
        answer = self.answer("compare", folder / "guest.xml", folder / "older-host.xml", *OLD_MAP, exit_code=1)
        self.assertEqual(truth_keys(answer, "model"), ["Broadwell-IBRS"])

    def test_equal_hardware_during_a_libvirt_upgrade(self):
        cpu_map = self.write_map(Old=features(*BASE), New=features(*BASE, "avx"))
        old = self.host("old.xml", "Old", ["avx"])
        new = self.host("new.xml", "New", models="<model usable='yes'>Old</model>")
        self.assertEqual(self.compare(new, old, cpu_map), ("cannot", []))
        self.assertEqual(self.compare(old, new, cpu_map), ("can", []))
        advice = self.answer("upgrade-impact", "--before", old, "--after", new, *cpu_map)["advice"]
        self.assertIn("have CPU model New and cannot migrate to unchanged hosts", advice)
        advice = self.answer("upgrade-impact", "--before", new, "--after", old, *cpu_map)["advice"]
        self.assertRegex(advice, "^restart .* no longer knows CPU model New")
        self.assertNotIn("none needed", advice)


class Tsc(CpuTest):
    def test_a_host_that_scales_takes_a_faster_guest_and_only_the_gate_refuses(self):
        guest = (SAMPLES / "mixed/guest.xml").read_text().replace("7.2", "9.1")
        guest = guest.replace("<feature policy='require' name='rtm'/>", "")
        clock = "<clock offset='utc'><timer name='tsc' frequency='3000000000'/></clock></domain>"
        (self.folder / "guest.xml").write_text(guest.replace("</domain>", clock))
        (self.folder / "host").mkdir()
        for scaling, verdict in (("yes", "can"), ("no", "cannot")):
            for file in (SAMPLES / "upgraded").iterdir():
                text = file.read_text().replace("scaling='yes'", f"scaling='{scaling}'")
                (self.folder / "host" / file.name).write_text(text)
            answer = self.answer("compare", "guest.xml", "host", *OLD_MAP)
            self.assertEqual((answer["verdict"], answer["gate"]), (verdict, "fail"))


class LabelsWithoutAMap(CpuTest):
    NEW = BASE | {"amx", "rtm"}

    def test_equal_nodes(self):
        source = ["--from", DATA / "equal-nodes-new-cpu/dump.yaml", *OLD_MAP]
        (answer,) = self.answer("where", "prod/app", *source, exit_code=0)["nodes"]
        self.assertEqual((answer["verdict"], answer["map"]), ("can", None))
        self.scoutctl("migrate", "prod/app", "--dry-run", *source, exit_code=0)
        self.assertIn("migrates 1 of 1", self.scoutctl("drain-plan", "n1", *source).stdout)
        nodes = self.answer("nodes", "--layer", "truth", *source)["nodes"]
        self.assertEqual([(each["level"], each["comparable"]) for each in nodes], [(100, True)] * 2)

    def test_supersets_and_missing_features(self):
        nodes = [
            node("n1", "New", self.NEW, required=["hypervisor", "invtsc"]),
            node("newer", "Newest", self.NEW | {"fp16"}),
            node("older", "Old", BASE),
            node("no-tsx", "New", self.NEW - {"rtm"}),
        ]
        for answers in (self.where(nodes + vm()), self.where(nodes, subject="host-model@n1")):
            missing = {name: (each["truth"], truth_keys(each, "feature")) for name, each in answers.items()}
            expected = {"newer": ("can", []), "older": ("cannot", ["amx", "rtm"]), "no-tsx": ("cannot", ["rtm"])}
            self.assertEqual(missing, expected)

    def test_levels_follow_the_layer(self):
        dump = self.dump([node("n1", "New", self.NEW), node("n2", "New", self.NEW - {"rtm"})])
        for layer, levels in (("stock", [100, 100]), ("truth", [0, 100])):
            nodes = self.answer("nodes", "--layer", layer, "--from", dump, *OLD_MAP)["nodes"]
            self.assertEqual([each["level"] for each in nodes], levels, layer)

    def test_an_expanded_host_model_needs_no_merely_supported_feature(self):
        nodes = [node("n1", "New", {"deprecated"}, self.NEW), node("n2", "New", (), self.NEW)]
        self.assertEqual(self.truths(nodes + vm()), {"n2": "can"})

    def test_a_source_without_feature_labels_proves_nothing(self):
        nodes = [node("n1", "New", ()), node("n2", "New", BASE)]
        self.assertEqual(self.truths(nodes + vm()), {"n2": "unknown"})

    def test_a_named_model_fits_where_it_is_usable(self):
        nodes = [
            node("n1", "Newest", self.NEW | {"fp16"}, usable=["New"]),
            node("usable", "Other", self.NEW, usable=["New"]),
            node("unusable", "Old", BASE),
        ]
        answers = self.where(nodes + vm("New"))
        self.assertEqual([answers[name]["verdict"] for name in ("usable", "unusable")], ["can", "cannot"])

    def test_a_migrated_guest_keeps_the_model_of_its_first_node(self):
        guest = vm(selectors=[KNOWN + "New", FEATURE + "hypervisor"])
        nodes = [
            node("n1", "Newest", self.NEW | {"fp16"}),
            node("equal", "Newest", self.NEW | {"fp16"}),
            node("older", "Old", BASE),
            node("other", "Other", self.NEW),
        ]
        self.assertEqual(self.truths(nodes + guest), {"equal": "can", "older": "unknown", "other": "unknown"})
        first = node("first", "New", self.NEW, usable=["New"])
        expected = {"equal": "can", "first": "can", "older": "cannot", "other": "can"}
        self.assertEqual(self.truths([*nodes, first, *guest]), expected)

    def test_a_migrated_guest_may_have_what_its_first_node_has_lost(self):
        guest = vm(selectors=[KNOWN + "New", FEATURE + "hypervisor"])
        nodes = [node("n1", "Newest", self.NEW), node("first", "New", self.NEW - {"rtm"})]
        self.assertEqual(self.truths(nodes + guest), {"first": "unknown"})


class DocumentsWithoutAMap(CpuTest):
    def test_one_model(self):
        plain = self.host("plain.xml", "New", ["ssbd"])
        self.assertEqual(self.compare(plain, self.host("equal.xml", "New", ["ssbd"])), ("can", []))
        self.assertEqual(self.compare(plain, self.host("more.xml", "New", ["ssbd", "pku"])), ("can", []))
        self.assertEqual(self.compare(plain, self.host("less.xml", "New", [], ["rtm"])), ("cannot", ["rtm", "ssbd"]))

    def test_two_models(self):
        source = self.host("source.xml", "New", ["ssbd"], ["rtm"])
        usable, unusable = (f"<model usable='{word}'>New</model>" for word in ("yes", "no"))
        blocked = unusable + "<blockers model='New'>{}</blockers>"
        for require, disable, models, expected in (
            (["ssbd"], [], usable, ("can", [])),
            ([], [], usable, ("unknown", [])),  # ssbd may be part of the target's model
            ([], ["ssbd"], unusable, ("cannot", ["ssbd"])),
            (["ssbd"], [], unusable, ("unknown", [])),
            (["ssbd"], [], blocked.format(features("rtm")), ("can", [])),
            (["ssbd"], [], blocked.format(features("rtm", "amx")), ("cannot", ["amx"])),
        ):
            target = self.host("target.xml", "Other", require, disable, models)
            self.assertEqual(self.compare(source, target), expected, models)

    def test_a_usable_model_says_nothing_about_its_vmx_features(self):
        target = self.host("target.xml", "Other", ["vmx"], models="<model usable='yes'>New</model>")
        self.assertEqual(self.compare(self.host("source.xml", "New", ["vmx"]), target), ("unknown", []))

    def test_labeller_folders(self):
        for name, model, lacks in (("a", "New", None), ("b", "New", None), ("c", "New", "smep")):
            (self.folder / name).mkdir()
            for file in (SAMPLES / "upgraded").iterdir():
                lines = file.read_text().replace("Alpha-v2", model).splitlines()
                (self.folder / name / file.name).write_text("\n".join(x for x in lines if f"'{lacks}'" not in x))
        self.assertEqual(self.compare("a", "b"), ("can", []))
        self.assertEqual(self.compare("a", "c"), ("cannot", ["smep"]))

    def test_the_printed_command_fetches_a_map(self):
        hosts = [self.host("a.xml", "Old"), self.host("b.xml", "New", models="<model usable='no'>Old</model>")]
        text = self.answer("compare", *hosts, *OLD_MAP, exit_code=3)["reasons"][0]["text"]
        self.write_map(Old=features(*BASE), New=features(*BASE, "avx"))
        kubectl = self.folder / "kubectl"
        kubectl.write_text(
            '#!/bin/sh\ncase "$*" in\n'
            '"get pods -A -l kubevirt.io=virt-launcher "*) printf shop/virt-launcher-db ;;\n'
            '"cp -c compute shop/virt-launcher-db:/usr/share/libvirt/cpu_map "*) cp -r map "$5" ;;\n'
            "*) exit 1 ;;\nesac\n"
        )
        kubectl.chmod(0o755)
        path = {"PATH": f"{self.folder}:{os.environ['PATH']}"}
        subprocess.run(["sh", "-c", text[text.index("kubectl cp") :]], cwd=self.folder, env=path, check=True)
        self.scoutctl("compare", *hosts, *re.search(r"--cpu-map \S+", text)[0].split(), exit_code=0)


@unittest.skipUnless(os.environ.get("SCOUT_TEST_DATA"), "SCOUT_TEST_DATA is not set")
class RealCpus(CpuTest):
    """libvirt's map is the reference for the answers that are given without it."""

    def setUp(self):
        super().setUp()
        self.data = Path(os.environ["SCOUT_TEST_DATA"]) / "libvirt"
        self.map = ["--cpu-map", self.data / "cpu_map"]
        self.cpus = sorted((self.data / "cpus").glob("*-json.xml"))

    def test_labels_decide_every_pair_as_the_map_does(self):
        nodes = []
        for number, cpu in enumerate(self.cpus):
            labels = self.answer("labels", cpu, *self.map)["labels"]
            nodes.append(bare_node(f"n{number}", "amd64", {**labels, "machine-type.node.kubevirt.io/q35": "true"}))
        seen = set()
        for each in nodes:
            subject = "host-model@" + each["metadata"]["name"]
            expected, found = (self.where(nodes, m, subject) for m in (self.map, OLD_MAP))
            for name, answer in found.items():
                self.assertEqual(answer | {"map": None}, expected[name] | {"map": None}, subject)
                seen.add(answer["verdict"])
        self.assertEqual(seen, {"can", "cannot"})

    def test_documents_never_contradict_the_map(self):
        hosts = self.folder / "hosts"
        hosts.mkdir()
        for path in self.cpus + sorted((self.data / "domaincaps").glob("qemu_*[0-9].x86_64.xml")):
            (hosts / path.name).symlink_to(path)
        expected, found = (self.answer("compare", "--all", hosts, *m)["pairs"] for m in (self.map, OLD_MAP))
        decided = [(a, b) for a, b in zip(expected, found, strict=True) if b["verdict"] != "unknown"]
        for reference, answer in decided:
            self.assertEqual(answer["verdict"], reference["verdict"], answer)
            self.assertLessEqual(set(answer["missing"]), set(reference["missing"]), answer)
        self.assertEqual({answer["verdict"] for _, answer in decided}, {"can", "cannot"})


class LauncherWithoutRequests(CpuTest):
    def test_all_commands_leave_free_capacity_unknown(self):
        vmi, pod = vm()
        kubevirt = find(load("equal-nodes-new-cpu/dump.yaml"), "KubeVirt")
        objects = [node("n1", "New", BASE), node("n2", "New", BASE), kubevirt, vmi, pod]
        for verdict, exit_code in (("can", 0), ("unknown", 3)):
            source = ["--from", self.dump(objects), *OLD_MAP]
            (answer,) = self.answer("where", "shop/db", *source, exit_code=exit_code)["nodes"]
            (reach,) = self.answer("where", "--all", *source)["vms"]
            (step,) = self.answer("drain-plan", "n1", "--fail-on", "error", *source, exit_code=exit_code)["vms"]
            self.assertEqual([each["verdict"] for each in (answer, reach, step)], [verdict] * 3)
            self.scoutctl("migrate", "shop/db", "--dry-run", *source, exit_code=exit_code)
            self.scoutctl("drain-plan", "n1", "--max-unavailable", "1", *source, exit_code=exit_code)
            pod["spec"]["containers"] = [{"name": "compute"}]


class Arm64(CpuTest):
    def cluster(self, **labels):
        virt = {"machine-type.node.kubevirt.io/virt": "true"}
        nodes = [bare_node("n1", "arm64", virt), bare_node("n2", "arm64", virt | labels), bare_node("n3", "arm64", {})]
        return [*nodes, node("x86", "New", BASE), *vm("host-passthrough", arch="arm64", machine="virt")]

    def test_the_stock_gate_decides(self):
        answers = self.where(self.cluster())
        verdicts = {name: each["verdict"] for name, each in answers.items()}
        self.assertEqual(verdicts, {"n2": "can", "n3": "cannot", "x86": "cannot"})
        self.assertEqual(answers["n2"]["truth"], "unknown")
        source = ["--from", self.folder / "dump.json"]
        for words in (["where", "shop/db"], ["why-not", "shop/db", "n2"]):
            self.assertIn("only the label check was made", self.scoutctl(*words, *source, exit_code=0).stdout)
        self.scoutctl("migrate", "shop/db", "--dry-run", *source, exit_code=0)
        self.assertIn("migrates 1 of 1", self.scoutctl("drain-plan", "n1", *source).stdout)

    def test_signs_of_different_cpus_leave_it_unknown(self):
        for key in ("node.kubernetes.io/instance-type", "feature.node.kubernetes.io/cpu-cpuid.SVE"):
            self.assertEqual(self.where(self.cluster(**{key: "other"}))["n2"]["verdict"], "unknown")


if __name__ == "__main__":
    unittest.main()
