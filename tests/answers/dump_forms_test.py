# SPDX-License-Identifier: Apache-2.0
"""The same objects give the same answers in every form in which users have them."""

import bz2
import codecs
import gzip
import io
import json
import lzma
import os
import re
import shlex
import shutil
import subprocess
import tarfile
import textwrap
import threading
import unittest
import zipfile

import yaml
from harness import DATA, AnswerTest, find, load

BUNDLE = DATA / "harvester-support-bundle/bundle"
CHART = DATA / "lint-helm-chart/chart"
QUESTIONS = (["stuck"], ["why", "prod/app"], ["where", "prod/app"], ["drain-plan", "n1"])
POLICY = """apiVersion: migrations.kubevirt.io/v1alpha1
kind: MigrationPolicy
metadata: {name: busy}
spec: {selectors: {namespaceSelector: {team: db}}, allowAutoConverge: True}
"""


def cluster():
    """The sample bundle's objects as the API server had them."""
    objects = [o for file in sorted(BUNDLE.glob("yamls/**/*.yaml")) for o in load(file)]
    return json.loads(json.dumps(objects).replace('"null"', "null"))


def as_list(objects):
    return {"apiVersion": "v1", "items": objects, "kind": "List", "metadata": {"resourceVersion": ""}}


def as_yaml(value, **options):
    return yaml.dump(value, Dumper=yaml.CSafeDumper, **options)


def zipped(files, method=zipfile.ZIP_DEFLATED, seekable=True):
    """Without seeking, as Go writes them, an entry's size follows its data."""

    class Unseekable(io.BytesIO):
        def seek(self, *_):
            raise OSError

    out = io.BytesIO() if seekable else Unseekable()
    with zipfile.ZipFile(out, "w", method) as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return out.getvalue()


def tarred(files, compression="gz"):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode=f"w:{compression}") as archive:
        for name, content in files.items():
            data = content.encode() if isinstance(content, str) else content
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def zstd_frames(data):
    """A skippable frame, as pzstd writes it, and a frame of one raw block (RFC 8878)."""
    frame = b"\x28\xb5\x2f\xfd\xa0" + len(data).to_bytes(4, "little") + (len(data) << 3 | 1).to_bytes(3, "little") + data
    return b"\x50\x2a\x4d\x18\4\0\0\0" + len(frame).to_bytes(4, "little") + frame


def support_bundle_yaml(objects):
    """What rancher/support-bundle-kit makes of a list. Go prints its numbers as floats."""
    text = json.dumps(as_list(objects), separators=(",", ":"))
    text = re.sub(r'("[a-zA-Z]+":)null,', r'\1"null",', text)
    text = re.sub(r'(\\"[a-zA-Z]+\\":)null,', r'\1\\"null\\",', text).replace('""', '"null"')
    return as_yaml(json.loads(text)).replace(": 2000001000\n", ": 2.000001e+09\n")


class FormTest(AnswerTest):
    def setUp(self):
        super().setUp()
        self.objects = cluster()
        self.text = as_yaml(as_list(self.objects))

    def write(self, name, content):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def assert_same(self, source, stdin="", questions=QUESTIONS):
        """The source answers as self.objects do in a plain JSON List."""
        plain = self.dump(self.objects, "plain.json")
        for question in questions:
            wanted = self.scoutctl(*question, "--from", plain, "-o", "json")
            found = self.scoutctl(*question, "--from", source, "-o", "json", stdin=stdin, exit_code=wanted.returncode)
            # Printed commands repeat the source, unless it cannot be read again.
            again = "" if str(source).startswith(("-", "/dev/")) else f" --from {shlex.quote(str(source))}"
            expected = wanted.stdout.replace(f" --from {plain}", again)
            self.assertEqual(json.loads(found.stdout), json.loads(expected))
            self.assertEqual(found.stderr.count("left out"), wanted.stderr.count("left out"), found.stderr)

    def assert_all_same(self, forms):
        for name, content in forms.items():
            with self.subTest(name):
                self.assert_same(self.write(name, content), questions=QUESTIONS[::2])

    def assert_left_out(self, source, words):
        self.assertRegex(self.scoutctl("stuck", "--from", source).stderr, f"left out: .*{words}")


class SupportBundleTest(FormTest):
    def test_the_sample_answers_as_kubectls_objects_do(self):
        (stuck,) = self.answer("stuck", "--from", BUNDLE)
        self.assertEqual((stuck["vmi"], stuck["mark"], stuck["failed"]), ("prod/app", "n1", 1))
        self.assert_same(BUNDLE)

    def test_the_zip_with_its_nodes_archives(self):
        files = {f"supportbundle_1/{f.relative_to(BUNDLE)}": f.read_bytes() for f in BUNDLE.rglob("*") if f.is_file()}
        node = {"n1/configs/oem/90_custom.yaml": "name: x\nstages: {}\n", "n1/scc/scc.txz": "not read"}
        files["supportbundle_1/nodes/n1.zip"] = zipped(node)
        self.assert_same(self.write("supportbundle_1.zip", zipped(files)))

    def test_empty_strings_large_numbers_and_closing_quotes_are_restored(self):
        find(self.objects, "Node", "n2")["metadata"]["labels"] |= {"fast": "", "node-role.kubernetes.io/worker": ""}
        find(self.objects, "Node", "n2")["spec"] = {"taints": [{"key": "db", "value": "", "effect": "NoSchedule"}]}
        vmi = find(self.objects, "VirtualMachineInstance")
        vmi["status"]["migrationState"]["failureReason"] = 'no route to "n2"'
        tolerations = [{"key": "", "operator": "Exists", "effect": ""}]
        for spec in [vmi["spec"], *(o["spec"] for o in self.objects if o["kind"] == "Pod")]:
            spec |= {"tolerations": tolerations, "priority": 2000001000}
            spec.setdefault("nodeSelector", {})["fast"] = ""
        for kind in {o["kind"] for o in self.objects}:
            objects = [o for o in self.objects if o["kind"] == kind]
            namespace = objects[0]["metadata"].get("namespace")
            folder = f"namespaced/{namespace}" if namespace else "cluster"
            self.write(f"b/yamls/{folder}/{kind}.yaml", support_bundle_yaml(objects))
        self.assert_same("b")
        nodes = self.answer("where", "prod/app", "--from", "b")["nodes"]
        self.assertEqual([n["node"] for n in nodes if "fast" in json.dumps(n["reasons"])], ["n3"])

    def test_one_file_of_a_bundle_is_recognised_without_its_path(self):
        self.assert_same("-", stdin=support_bundle_yaml(self.objects))

    def test_null_stays_text_in_other_dumps(self):
        find(self.objects, "VirtualMachineInstance")["status"]["migrationState"]["failureReason"] = "null"
        self.assert_same(self.write("a.yaml", as_yaml(as_list(self.objects))))


class TreeTest(FormTest):
    def must_gather(self):
        """kubevirt/must-gather's layout: typed lists, single objects, and much else."""
        top = "must-gather.local.1/quay-io-kubevirt-must-gather-sha256-0"
        files = {
            f"{top}/nodes/n1/pcidp_config.json": '{"resourceList": [{"resourceName": "a"}]}',
            f"{top}/nodes/n1/ip.json": '[{"ifname": "lo", "linkinfo": {"kind": "veth"}}]',
            f"{top}/nodes/n1/cut.json": '{"a": [1, ',
            f"{top}/nodes/n1/dmesg": "\0\xff" * 200_000,
            f"{top}/nodes/n1/chrony.yaml": "a: [\tb\n",
            f"{top}/charts/Chart.yaml": "apiVersion: v2\nname: a\n",
            f"{top}/namespaces/prod/core/secrets.yaml": "---\napiVersion: v1\nitems: null\nkind: SecretList\n",
            f"{top}/namespaces/prod/empty.yaml": "",
            f"{top}/namespaces/prod/core/._pods.yaml": "\0\5\26\7Mac OS X",
        }
        for o in self.objects:
            files[f"{top}/namespaces/prüfung/{o['kind']}/{o['metadata']['name']}.yaml"] = "---\n" + as_yaml(o)
        pods = as_list([o for o in self.objects if o["kind"] == "Pod"]) | {"kind": "PodList"}
        return files | {f"{top}/namespaces/prod/core/pods.yaml.gz": gzip.compress(as_yaml(pods).encode())}

    def test_a_folder(self):
        for name, content in self.must_gather().items():
            self.write(name, content)
        self.assert_same("must-gather.local.1")

    def test_archives(self):
        files = self.must_gather()
        self.assert_all_same({
            "a.tar.gz": tarred(files), "a.tar": tarred(files, ""), "a.tar.xz": tarred(files, "xz"),
            "a.zip": zipped(files), "stored.zip": zipped(files, zipfile.ZIP_STORED), "attachment": zipped(files),
            "streamed.zip": zipped(files, seekable=False), "nested.zip": zipped({"case/a.TGZ": tarred(files)}),
            "nested.tgz": tarred({"a.zip": zipped(files, seekable=False)}),
        })
        self.write("case/a.tgz", tarred(files))
        self.assert_same("case")

    def test_links_in_a_zip_are_ignored(self):
        def link():
            entry = zipfile.ZipInfo("core/pods.yaml")
            entry.external_attr = 0o120777 << 16
            return entry

        padding = {f"logs/{n:0200}.log": "a\n" for n in range(1000)}  # a directory of several chunks
        for files in ({link(): "../a.yaml", "a.yaml": self.text} | padding, padding | {"a.yaml": self.text, link(): "../a.yaml"}):
            self.assert_all_same({"a.zip": zipped(files), "streamed.zip": zipped(files, seekable=False)})
        self.assert_left_out(self.write("b.zip", zipped({"a.yaml": self.text, "pods.yaml": "Unauthorized"})), "pods.yaml")

    def test_xz_zstd_and_bzip2(self):
        for suffix, compress in {"xz": lzma.compress, "zst": zstd_frames, "bz2": bz2.compress}.items():
            single = compress(self.text.encode())
            self.assert_all_same({f"single.{suffix}": single, f"a.tar.{suffix}": compress(tarred({"a.yaml": self.text}, ""))})
            self.assert_same(self.write(f"{suffix}/a.yaml.{suffix}", single).parent, questions=QUESTIONS[:1])
            self.assert_left_out(self.write("cut", single[:-20]), "cut: cannot be unpacked")

    def test_unsupported_formats_are_named(self):
        for name, content in {"7z": b"7z\xbc\xaf\x27\x1c\0\4", "RAR": b"Rar!\x1a\7\1\0",
                              "gzip within gzip": gzip.compress(tarred({"a.yaml": self.text}))}.items():
            self.assert_left_out(self.write("attachment", content), f"{name} is not supported")
            self.assertIn(f"{name} is not supported", self.scoutctl("stuck", "--from", "-", stdin=content).stderr)

    def test_damaged_objects_are_reported_with_their_place(self):
        self.assert_left_out(self.write("a.zip", zipped({"x/a.yaml": "apiVersion: v1\nkind: [\n"})), "a.zip/x/a.yaml: line")
        self.assert_left_out(self.write("b.zip", zipped({"vmis.yaml": "Error from server (Forbidden): no\n"})), "vmis.yaml")
        self.assert_left_out(self.write("c.zip", zipped({"a.yaml": self.text.split("\nkind: List")[0]})), "truncated")

    def test_damaged_archives_are_reported(self):
        files = self.must_gather()
        for name, whole in {"a.zip": zipped(files), "a.tgz": tarred(files)}.items():
            self.assert_left_out(self.write(name, whole[: len(whole) // 2]), name)
        packed = bytearray(tarred(files))
        packed[-6] ^= 1  # in gzip's checksum
        self.assert_left_out(self.write("b.tgz", packed), "damaged")
        stored = zipped({"a.yaml": self.text}, zipfile.ZIP_STORED)
        self.assert_left_out(self.write("b.zip", stored.replace(b"name: n2", b"name: n9")), "CRC")

    def test_a_tar_that_ends_between_two_files(self):
        whole = tarred({"a.yaml": self.text, "b.json": json.dumps(as_list([]))}, "")
        cut = whole[: whole.index(b"b.json\0")]
        for name, content in {"a.tar": cut, "a.tgz": gzip.compress(cut), "a.tar.xz": lzma.compress(cut),
                              "a.zip": zipped({"a.tar": cut}), "b.tar": whole + cut}.items():
            run = self.scoutctl("where", "prod/app", "--from", self.write(name, content), exit_code=3)
            self.assertIn(name, run.stderr)

    def test_tars_in_a_row(self):
        parts = [tarred({"a.json": json.dumps(as_list(part))}, "") for part in (self.objects[:3], self.objects[3:])]
        self.assert_all_same({"a.tar": b"".join(parts), "a.tgz": b"".join(map(gzip.compress, parts))})

    def test_limits(self):
        entry = tarfile.TarInfo("huge.log")
        entry.size = 33 << 30
        run = self.scoutctl("stuck", "--from", self.write("a.tar", entry.tobuf()), exit_code=2)
        self.assertIn("bytes unpacked in archives", run.stderr)
        nested = zipped({"a.yaml": self.text})
        for _ in range(4):
            nested = zipped({"a.zip": nested})
        self.assert_left_out(self.write("a.zip", nested), "at most 4 nested archives")

    def test_nothing_is_written(self):
        self.assert_same(self.write("in/a.tgz", tarred({"../a.yaml": self.text})))
        self.assertEqual(sorted(f.name for f in self.folder.rglob("*")), ["a.tgz", "in", "plain.json"])


class PipeTest(FormTest):
    def test_standard_input(self):
        forms = (self.text, json.dumps(as_list(self.objects)), gzip.compress(self.text.encode()),
                 zipped({"a.yaml": self.text}), tarred({"a.yaml": self.text}))
        for form in forms:
            self.assert_same("-", stdin=form, questions=QUESTIONS[::2])
        self.assert_same("/dev/stdin", stdin=self.text)

    def test_a_pipe_can_be_read_twice(self):
        run = self.scoutctl("policy", "lint", "-", "-", "-o", "json", stdin=POLICY)
        self.assertEqual([finding["code"] for finding in json.loads(run.stdout)], ["same-name"])

    def test_a_fifo(self):
        os.mkfifo(self.folder / "fifo")
        writer = threading.Thread(target=self.write, args=("fifo", self.text), daemon=True)
        writer.start()
        self.assert_same("fifo", questions=QUESTIONS[:1])
        writer.join()

    def test_process_substitution(self):
        command = ["bash", "-c", '"$0" stuck --from <(cat "$1")', os.environ["SCOUTCTL"], self.dump(self.objects)]
        run = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertIn("prod/app", run.stdout, run.stderr)

    def test_empty_input_is_reported(self):
        self.assert_left_out("-", "standard input: .*no input")


class TextTest(FormTest):
    def test_encodings(self):
        for suffix, text in {"yaml": self.text, "json": json.dumps(as_list(self.objects), indent=4)}.items():
            windows = text.replace("\n", "\r\n")
            self.assert_all_same({
                f"crlf.{suffix}": windows, f"bom.{suffix}": codecs.BOM_UTF8 + windows.encode(),
                f"le.{suffix}": codecs.BOM_UTF16_LE + windows.encode("utf-16-le"),
                f"be.{suffix}": codecs.BOM_UTF16_BE + windows.encode("utf-16-be"),
            })
        self.assert_all_same({"latin.yaml": ("# geprüft\n" + self.text).encode("latin-1")})

    def test_spellings_of_true(self):
        find(self.objects, "Node", "n3")["spec"] = {"unschedulable": True}
        text = as_yaml(as_list(self.objects))
        self.assert_all_same({f"{n}.yaml": text.replace(": true\n", f": {word}\n")
                              for n, word in enumerate(("True", "TRUE", "yes", "On", "Y", "!!bool 'true'"))})

    def test_unquoted_strings_stay_strings(self):
        self.assert_all_same({"a.yaml": self.text.replace("status: 'True'", "status: True").replace("app: app", "app: no")})

    def test_aliases_and_merge_keys(self):
        labels = find(self.objects, "Node", "n2")["metadata"]["labels"]
        third = find(self.objects, "Node", "n3")["metadata"]
        own, third["labels"] = third["labels"], {"<": labels, "kubernetes.io/hostname": "n3"}
        text = as_yaml(as_list(self.objects)).replace(" <: *", " <<: *")
        third["labels"] = own
        self.assertIn("<<: *id001", text)
        self.assert_all_same({"a.yaml": text})

    def test_flow_style_and_appended_outputs(self):
        self.assert_all_same({
            "flow.yaml": as_yaml(as_list(self.objects), default_flow_style=True),
            "objects.yaml": "".join(map(as_yaml, self.objects)),
            "lists.yaml": as_yaml(as_list(self.objects[:3])) + as_yaml(as_list(self.objects[3:])),
        })

    def test_the_items_of_a_list_alone(self):
        items = json.dumps(self.objects, indent=2)
        self.assert_all_same({
            "a.json": items, "a.yaml": as_yaml(self.objects), "a.md": f"$ jq .items a.json\n{items}\n$ \n",
            "two.json": json.dumps(self.objects[:3]) + "\n" + json.dumps(self.objects[3:]),
        })
        self.write("tree/items.json", items)
        self.assert_same("tree", questions=QUESTIONS[:1])
        for text in (items[:-1], items[:-1] + ",", items[:-200], "[1]"):
            self.assert_left_out(self.write("b.json", text), "b.json")

    def test_pasted_text(self):
        first, rest = as_yaml(as_list(self.objects[:3])), json.dumps(as_list(self.objects[3:]), indent=2)
        indented = "".join(f"   {line}\n" for line in f"```yaml\n{self.text}```".splitlines())
        prompts = ("$ ", "# ", "[root@n1 ~]# ", "me@laptop:~/case$ ", "n1:~ # ", "PS C:\\Users\\me> ", "❯ ", "")
        self.assert_all_same({
            "fence.md": f"```yaml\n{self.text}```\n",
            "ticket.md": f"It hangs: see below.\n\n```\n$ oc get no -o yaml\n{first}```\nAnd the rest:\n~~~json\n{rest}\n~~~\n"
                         "The log:\n```\nE0101 failed: [a\n```\nThanks!\n",
            "list.md": f"1. Look at this:\n{indented}2. Done\n",
            "jira.txt": f"{{code:yaml}}\n{self.text}{{code}}\n",
            "browser.txt": re.sub(r"(?m)^ +", lambda spaces: "\u00a0" * len(spaces[0]), self.text),
            "warning.txt": f"$ kubectl get all -o yaml\nWarning: v1 is deprecated\n{self.text}$ \n",
            "comment.yaml": self.text.replace("  spec:\n", "# from kubectl get\n  spec:\n"),
        })
        session = "{0}kubectl get no -o yaml\n{1}{0}kubectl get all -o json\n{2}\n{0}oc get vm\nNAME  AGE\n{0}\n"
        self.assert_all_same({f"{n}.txt": session.format(prompt, first, rest) for n, prompt in enumerate(prompts)})

    def test_notices_of_the_tools_are_skipped(self):
        before = ("Warning: kubevirt.io/v1alpha3 is now deprecated\n",
                  "E0102 10:00:00.000001  7 memcache.go:287] couldn't get resource list for a/v1: no: such\n")
        after = ("Connection to n1 closed.\r\n", "logout\nShared connection to n1 closed.\n", "\nRemoving debug pod ...\n")
        for text in (self.text, json.dumps(as_list(self.objects), indent=4) + "\n"):
            self.assert_all_same({f"before{n}": line + text for n, line in enumerate(before)})
            self.assert_all_same({f"after{n}": text + line for n, line in enumerate(after)})

    def test_a_notice_hides_no_loss(self):
        forbidden = 'Error from server (Forbidden): pods is forbidden: User "a" cannot list\n'
        cut = self.text.split("kind: List")[0]
        for text in (f"Warning: old\n{forbidden}{self.text}", f"Warning: old\n{json.dumps(as_list(self.objects))}\n{forbidden}",
                     f"{cut}Connection to n1 closed.\n", f"{self.text}Connection to n1 closed by remote host.\n", "Warning: old\n"):
            self.assert_left_out(self.write("a.txt", text), "a.txt")

    def test_objects_on_the_line_of_a_fence_and_in_quotes(self):
        node = find(self.objects, "Node", "n3")
        rest = as_yaml(as_list([o for o in self.objects if o is not node]))
        line, lines, text = json.dumps(node), json.dumps(node, indent=2), as_yaml(node)
        forms = (f"```{line}```", f"```json {line}\n```", f"{{code:json}}{line}{{code}}", f"```{lines}```",
                 f"```{text.rstrip()}```", f"```yaml\n{text.rstrip()}```", f"> {line}\n", textwrap.indent(text, "> "),
                 textwrap.indent(f"```\n{text}```", "> > "), textwrap.indent(text, ">> "))
        self.assert_all_same({f"{n}.md": f"```\n{rest}```\nAnd the node:\n{form}\nThanks!\n" for n, form in enumerate(forms)})
        self.assert_all_same({"mail.txt": "You wrote:\n" + textwrap.indent(self.text, "> ") + "\nThanks!\n"})

    def test_an_object_that_is_skipped_makes_the_answer_incomplete(self):
        line = json.dumps(find(self.objects, "Node", "n3"))
        for form in (f"See `{line}`", f"note: {line}", f"$ echo '{line}'", "| apiVersion: v1", f"```c {line}```"):
            ticket = self.write("a.md", f"```\n{self.text}```\n{form}\n")
            run = self.scoutctl("where", "prod/app", "--from", ticket, exit_code=3)
            self.assertIn(f"a.md: line {len(self.text.splitlines()) + 3}: ", run.stderr)

    def test_fences_and_prompts_within_strings_are_kept(self):
        reason = "see:\n```\n$ kubectl get pods\n```\n"
        find(self.objects, "VirtualMachineInstance")["status"]["migrationState"]["failureReason"] = "REASON"
        block = "|\n" + "\n".join(" " * 8 + line for line in reason.splitlines())
        text = as_yaml(as_list(self.objects)).replace("REASON", block)
        find(self.objects, "VirtualMachineInstance")["status"]["migrationState"]["failureReason"] = reason
        self.assert_all_same({"a.yaml": text, "a.md": f"```\n{text}```\n"})

    def test_no_break_spaces_within_strings_are_kept(self):
        state = find(self.objects, "VirtualMachineInstance")["status"]["migrationState"]
        for reason in ("\u00a0a\nb", "a\n\u00a0\u00a0b", "\u00a0\u00a0a: b\n\u00a0\u00a0c: d"):
            state["failureReason"] = "REASON"
            block = "|-\n" + "\n".join(" " * 8 + line for line in reason.split("\n"))
            text = as_yaml(as_list(self.objects)).replace("REASON", block)
            state["failureReason"] = reason
            for name, content in {"a.yaml": text, "a.md": f"Look:\n```\n{text}```\n"}.items():
                self.assert_same(self.write(name, content), questions=QUESTIONS[1:3])

    def test_indentation_of_no_break_spaces_is_repaired(self):
        def copied(text, pair):
            return re.sub(r"(?m)^ +", lambda spaces: pair * (len(spaces[0]) // 2), text)

        # Without lists, the copy is valid YAML as it is.
        node = {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n9", "labels": {"a": "b"}}}
        self.objects.append(node)
        for pair in ("\u00a0\u00a0", "\u00a0 ", " \u00a0"):
            self.assert_all_same({
                "a.yaml": "Here it is\n" + copied("---\n".join(map(as_yaml, self.objects)), pair),
                "a.json": copied("\n".join(json.dumps(o, indent=2) for o in self.objects), pair),
                "a.md": f"```\n{self.text}```\n```\n{copied(as_yaml(node), pair)}```\n",
            })

    def test_errors_name_the_line_of_the_file_and_the_item(self):
        self.assert_left_out(self.write("a.md", "Hello\n```\nkind: Node\na: b: c\n```\n"), "a.md: line 4")
        self.assert_left_out(self.write("b.md", "```\nNAME  AGE\n```\n"), "pasted text without any")
        for index in (1, len(self.objects) - 1):
            objects = cluster()
            objects[index]["metadata"]["name"] = 7
            self.assert_left_out(self.write("c.yaml", as_yaml(as_list(objects))), f"item {index + 1}: ")


class LintTest(FormTest):
    def test_templates_are_skipped_with_one_hint(self):
        shutil.copytree(CHART, self.folder / "chart")
        for paths in (["chart"], ["chart/templates/ingress.yaml", "chart/templates/policy.yaml"]):
            run = self.scoutctl("policy", "lint", *paths, exit_code=0)
            self.assertEqual(run.stdout, "No policy was checked.\n")
            self.assertEqual(run.stderr, "scoutctl: policy lint: skipped 2 Helm templates; render the chart first: "
                                         "helm template chart | scoutctl policy lint -\n")

    def test_a_template_that_is_valid_yaml(self):
        self.write("c/templates/a.yaml", POLICY.replace("busy", '"{{ .Release.Name }}"'))
        self.assertEqual(self.answer("policy", "lint", "c", exit_code=0), [])

    def test_policies_beside_other_files_are_judged(self):
        shutil.copytree(CHART, self.folder / "r/chart")
        self.write("r/tsconfig.json", "// comment\n{a: [}\n")
        self.write("r/ci.yml", "a: &a [1]\nb: *a\n? [c]\n: d\n")
        self.write("r/good.yaml", POLICY.replace("{name: busy}", "{name: busy, annotations: {a: 'x: {{ y }}'}}"))
        self.assertEqual(self.scoutctl("policy", "lint", "r", exit_code=0).stdout, "No problems found in 1 policy.\n")
        self.write("r/templates/bad.yaml", POLICY + "a: [\n")
        self.assertEqual([f["code"] for f in self.answer("policy", "lint", "r", exit_code=1)], ["yaml"])

    def lint_overlay(self, spec, kustomization="patches: [{path: a/patch.yaml}]", base=POLICY):
        """The severity and code of each finding. A folder and an archive must agree."""
        files = {"base/policy.yaml": base, "base/kustomization.yaml": "resources: [policy.yaml]",
                 "prod/a/patch.yaml": POLICY.split("spec:")[0] + spec,
                 "prod/kustomization.yaml": f"resources: [../base]\n{kustomization}\n"}
        for name, content in files.items():
            self.write(f"k/{name}", content)
        in_folder, in_archive = ([(f["severity"], f["code"]) for f in self.answer("policy", "lint", path)]
                                 for path in ("k", self.write("k.tgz", tarred(files))))
        self.assertEqual(in_folder, in_archive)
        return in_folder

    def test_a_kustomize_patch_is_not_a_whole_policy(self):
        for spec in ("", "$patch: delete", "spec: {allowAutoConverge: null}",
                     "spec: {selectors: {namespaceSelector: {team: null, tier: a}}}"):
            self.assertEqual(self.lint_overlay(spec), [], spec)
        for listing in ("patchesStrategicMerge: [./a/patch.yaml]", "patches: [a/patch.yaml]"):
            self.assertEqual(self.lint_overlay("spec: {completionTimeoutPerGiB: 600}", listing), [])
        for path in ("k", "k/prod/a/patch.yaml"):
            self.assertEqual(self.scoutctl("policy", "lint", path, exit_code=0).stdout, "No problems found in 1 policy.\n")

    def test_faults_in_a_patch_and_in_its_base_are_found(self):
        for spec, finding in {"spec: {allowPostCopy: 1}": ("refused", "type"), "spec: {selectors: null}": ("refused", "type"),
                              "spec: {$patch: replace}": ("refused", "no-selectors"), "spec: {network: a}": ("warn", "pruned"),
                              "spec: {selectors: {namespaceSelector: {a: b c}}}": ("warn", "unreachable")}.items():
            self.assertEqual(self.lint_overlay(spec), [finding], spec)
        self.assertEqual(self.lint_overlay("spec: {}", base=POLICY.replace("True", "1")), [("refused", "type")])
        self.assertEqual(self.lint_overlay("spec: {}", kustomization=""), [("refused", "no-selectors")])

    def test_a_base_may_get_its_selectors_from_a_patch(self):
        base, spec = POLICY.split("spec:")[0] + "spec: {allowAutoConverge: true}", "spec: {selectors: {}}"
        operation = '"[{op: add, path: /spec/selectors, value: {}}]"'
        inline = json.dumps("kind: ConfigMap\n---\n" + POLICY)
        self.assertEqual(self.lint_overlay(spec, base=base), [])
        for entry in (f"{{patch: {inline}}}", f"{{patch: {operation}, target: {{kind: MigrationPolicy}}}}"):
            self.assertEqual(self.lint_overlay("", f"patches: [a/patch.yaml, {entry}]", base), [], entry)
        refused = [("refused", "no-selectors")]
        other = f"patches: [a/patch.yaml, {{patch: {operation}, target: {{name: other}}}}]"
        self.assertEqual(self.lint_overlay("", other, base), refused)
        self.assertEqual(self.lint_overlay("spec: {allowPostCopy: true}", base=base), refused)
        self.assertEqual(self.lint_overlay(spec, base=base.replace("busy", "other")), refused)
        self.assertEqual(self.lint_overlay(spec, base=base.replace("{allowAutoConverge: true}", "3")), refused)
        self.assertEqual(self.lint_overlay(spec, base=base.replace("true", "1")), [("refused", "type")])

    def test_every_overlay_must_add_the_selectors(self):
        self.lint_overlay("spec: {selectors: {}}", base=POLICY.split("spec:")[0])
        self.write("k/east/kustomization.yaml", "resources: [../prod/]")
        self.scoutctl("policy", "lint", "k", exit_code=0)
        self.write("k/dev/kustomization.yaml", "resources: [../base/]")
        self.assertEqual([f["code"] for f in self.answer("policy", "lint", "k", exit_code=1)], ["no-selectors"])

    def test_a_rendered_chart_on_standard_input(self):
        definition = "kind: CustomResourceDefinition\nspec: " + "{a: " * 40 + "1" + "}" * 40
        rule = "kind: PrometheusRule\nspec:\n  summary: |\n    {{ $labels.name }} is down\n"
        run = self.scoutctl("policy", "lint", "-", stdin=f"{definition}\n---\n{rule}---\n{POLICY}", exit_code=0)
        self.assertEqual((run.stdout, run.stderr), ("No problems found in 1 policy.\n", ""))


if __name__ == "__main__":
    unittest.main()
