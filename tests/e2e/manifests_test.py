#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What kustomize makes of daemonset/: the base, and the overlays.

usage: manifests_test.py DAEMONSET [unittest options]
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

DAEMONSET = Path()
IMAGE = "docker.io/library/virt-scout"


def built(folder):
    """What `kubectl apply -k` would send, one document each."""
    return subprocess.run(["kubectl", "kustomize", DAEMONSET / folder], capture_output=True,
                          text=True, timeout=60, check=True).stdout.split("\n---\n")


def objects_of(folder, kind):
    # kubectl reads its own YAML; it asks no server for that.
    return [json.loads(subprocess.run(
        ["kubectl", "patch", "--local", "-f", "-", "--type=merge", "-p", "{}", "-o", "json"],
        input=part, capture_output=True, text=True, timeout=60, check=True).stdout)
            for part in built(folder) if f"\nkind: {kind}\n" in part]


def agent_of(folder):
    return objects_of(folder, "DaemonSet")[0]["spec"]["template"]["spec"]


def path_of(pod, volume):
    return next(each["hostPath"]["path"] for each in pod["volumes"] if each["name"] == volume)


class ManifestsTest(unittest.TestCase):
    def test_the_base_watches_launchers_below_a_short_path(self):
        pod = agent_of("base")
        agent = pod["containers"][0]
        mount = next(each for each in agent["volumeMounts"] if each["name"] == "pods")
        self.assertEqual(path_of(pod, "pods"), "/var/lib/kubelet/pods")
        self.assertEqual(mount["mountPath"], "/pods")
        self.assertTrue(mount["readOnly"])
        self.assertIn("--pods-dir=/pods", agent["args"])

    def test_the_listener_has_no_rights_and_sees_only_the_agents_socket(self):
        template = objects_of("base", "DaemonSet")[0]["spec"]["template"]
        agent, listener = template["spec"]["containers"]
        self.assertEqual(template["metadata"]["annotations"]["kubectl.kubernetes.io/default-container"], agent["name"])
        self.assertIs(template["spec"]["automountServiceAccountToken"], False)
        wanted = {"runAsUser": 107, "runAsGroup": 0, "capabilities": {"drop": ["ALL"]}, "readOnlyRootFilesystem": True,
                  "allowPrivilegeEscalation": False}
        self.assertEqual({key: listener["securityContext"][key] for key in wanted}, wanted)
        self.assertEqual([key for key in listener if key.endswith("Probe")], [])
        (mount,) = listener["volumeMounts"]
        self.assertTrue(mount.pop("readOnly"))
        self.assertIn(mount, agent["volumeMounts"])
        self.assertIn(f"--events-socket={mount['mountPath']}/events.sock", agent["args"])
        self.assertIn(f"--agent-socket={mount['mountPath']}/events.sock", listener["args"])

    def test_virt_handler_finds_the_hook_where_the_agent_puts_it(self):
        pod = agent_of("base")
        agent = pod["containers"][0]
        mount = next(each for each in agent["volumeMounts"] if each["name"] == "plugins")
        self.assertEqual(path_of(pod, "plugins"), "/var/run/kubevirt/plugins")
        self.assertEqual(mount["mountPath"], "/var/run/kubevirt/plugins")
        self.assertFalse(mount.get("readOnly", False))
        self.assertIn("--hook-socket=/var/run/kubevirt/plugins/virt-scout.sock", agent["args"])

    def test_the_base_sees_the_kubelet_the_images_and_the_cgroups_of_the_host(self):
        pod = agent_of("base")
        agent = pod["containers"][0]
        for name, path, flag in (("pods", "/var/lib/kubelet/pods", "kubelet-root"),
                                 ("images", "/var/lib/containerd/virt-scout", "images-dir"),
                                 ("cgroup", "/sys/fs/cgroup", "cgroup-root")):
            mount = next(each for each in agent["volumeMounts"] if each["name"] == name)
            self.assertEqual(path_of(pod, name), path)
            self.assertTrue(mount["readOnly"])
            self.assertIn(f"--{flag}={mount['mountPath']}", agent["args"])

    def test_an_agent_is_wherever_vms_are_and_neither_program_preempts_one(self):
        agent = agent_of("base")
        aggregator = objects_of("base", "Deployment")[0]["spec"]["template"]["spec"]
        priority, = objects_of("base", "PriorityClass")
        self.assertEqual((priority["value"], priority["preemptionPolicy"]), (1_000_000_000, "Never"))
        for pod in (agent, aggregator):
            self.assertEqual(pod["priorityClassName"], priority["metadata"]["name"])
            # Under disk pressure the kubelet first evicts pods whose logs exceed this request.
            self.assertEqual(pod["containers"][0]["resources"]["requests"]["ephemeral-storage"], "128Mi")
        self.assertEqual(agent["tolerations"], [{"operator": "Exists"}])
        self.assertNotIn("tolerations", aggregator)

    def test_the_overlay_moves_the_kubelets_folders_and_nothing_else(self):
        base, moved = agent_of("base"), agent_of("overlays/kubelet-root")
        self.assertEqual(path_of(moved, "pods"), "/var/lib/k0s/kubelet/pods")
        self.assertEqual(moved["containers"], base["containers"])
        others = [[each for each in pod["volumes"] if each["name"] != "pods"]
                  for pod in (base, moved)]
        self.assertEqual(*others)

    def test_an_overlay_shows_the_agent_a_kubelet_configuration_outside_the_root(self):
        base, other = agent_of("base"), agent_of("overlays/kubelet-config")
        agent = other["containers"][0]
        self.assertEqual(path_of(other, "kubelet-config"), "/etc/kubernetes/kubelet.conf")
        mount = agent["volumeMounts"].pop()
        self.assertTrue(mount["readOnly"])
        self.assertEqual(agent["args"].pop(), f"--kubelet-config={mount['mountPath']}")
        self.assertEqual(other["volumes"].pop()["name"], mount["name"])
        self.assertEqual(other, base)

    def test_the_image_has_the_version_of_this_tree(self):
        text = (DAEMONSET.parent / "CMakeLists.txt").read_text()
        version = re.search(r"project\(virt_scout VERSION (\S+)", text)[1]
        pods = [each["spec"]["template"]["spec"] for kind in ("DaemonSet", "Deployment")
                for each in objects_of("base", kind)]
        self.assertEqual([each["image"] for pod in pods for each in pod["containers"]],
                         [f"{IMAGE}:{version}"] * 3)

    def test_a_users_overlay_names_the_image_virt_scout(self):
        tag = agent_of("base")["containers"][0]["image"].rpartition(":")[2]
        for change, image in (({"newName": "r.example/s"}, f"r.example/s:{tag}"),
                              ({"newName": "r.example/s", "newTag": "own"}, "r.example/s:own"),
                              ({"newTag": f"{tag}-libvirt"}, f"{IMAGE}:{tag}-libvirt"),
                              ({"newTag": "own"}, "virt-scout:own"), ({"name": "unrelated"}, f"{IMAGE}:{tag}")):
            with self.subTest(change), tempfile.TemporaryDirectory() as folder:
                shutil.copytree(DAEMONSET, Path(folder, "daemonset"))
                Path(folder, "kustomization.yaml").write_text(json.dumps({
                    "namespace": "infra", "resources": ["daemonset/overlays/harvester"],
                    "images": [{"name": "virt-scout"} | change]}))
                text = "\n".join(built(folder))
                self.assertEqual(re.findall(r" image: (\S+)", text), [image] * 3)
                self.assertNotIn("ImageName", text)

    def test_a_starved_program_gets_cpu_time_and_is_not_restarted(self):
        for kind in ("DaemonSet", "Deployment"):
            container = objects_of("base", kind)[0]["spec"]["template"]["spec"]["containers"][0]
            self.assertEqual(container["resources"]["requests"]["cpu"], "100m")
            self.assertNotIn("cpu", container["resources"]["limits"])
            live, ready = container["livenessProbe"], container["readinessProbe"]
            self.assertGreaterEqual(min(live["timeoutSeconds"], ready["timeoutSeconds"]), 5)
            self.assertGreaterEqual(live["periodSeconds"] * live["failureThreshold"], 60)

    def test_nothing_stays_behind_in_another_namespace(self):
        for part in built("overlays/namespace"):
            self.assertNotRegex(part, r"namespace: virt-scout\b")
            self.assertNotRegex(part, r"namespace: kube-system\b")
            self.assertNotIn("serviceaccount:virt-scout:", part)
            self.assertNotIn("aggregator.virt-scout.svc", part)
        for kind in ("ClusterRoleBinding", "RoleBinding"):
            for binding in objects_of("overlays/namespace", kind):
                self.assertEqual(binding["subjects"][0]["namespace"], "infra-virt-scout")
        webhook = objects_of("overlays/namespace", "MutatingWebhookConfiguration")[0]
        self.assertEqual(webhook["webhooks"][0]["clientConfig"]["service"]["namespace"],
                         "infra-virt-scout")

        api = objects_of("overlays/namespace/query-api", "APIService")[0]
        self.assertEqual(api["spec"]["service"]["namespace"], "infra-virt-scout")

    def test_an_overlay_for_the_image_changes_nothing_else(self):
        base, other = built("base"), built("overlays/image")
        self.assertEqual([part.replace("registry.example/virt-scout:", f"{IMAGE}:") for part in other], base)
        self.assertNotEqual(other, base)

    def test_the_api_is_applied_by_itself(self):
        self.assertEqual(objects_of("base", "APIService"), [])
        self.assertEqual([each["metadata"]["name"] for each in objects_of("query-api", "APIService")],
                         ["v1alpha1.query.virt-scout.io"])


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    DAEMONSET = Path(sys.argv.pop(1))
    if shutil.which("kubectl") is None:
        unittest.skip("no kubectl: what kustomize makes of the manifests is not looked at")(unittest.TestCase)
    unittest.main(verbosity=2)
