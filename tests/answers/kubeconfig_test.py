# SPDX-License-Identifier: Apache-2.0
"""scoutctl accepts the kubeconfigs that kubectl accepts. The API server is a mock on loopback."""

import json
import unittest

from api_server import ApiServer
from harness import AnswerTest


class KubeconfigTest(AnswerTest):
    def serve(self):
        self.server = self.enterContext(ApiServer([]))
        self.server.failures["virtualmachineinstances"] = 403
        return self.server

    def stuck(self, user, exit_code=3):
        (self.folder / "config").write_text(self.serve().kubeconfig(credentials=user))
        return self.scoutctl("stuck", "--live", "--kubeconfig", "config", exit_code=exit_code)

    def stuck_with_yaml(self, *flags, cluster="", user="<<: *admin", exit_code=3):
        (self.folder / "config").write_text(f"""current-context: 0755
clusters: [{{name: no, cluster: {{server: "{self.serve().url}", {cluster}}}}}]
contexts:
- {{name: base, context: &base {{cluster: no, user: admin}}}}
- {{name: 0755, context: {{<<: *base, user: 1e3}}}}
users:
- {{name: admin, user: &admin {{token: 0123}}}}
- {{name: 1e3, user: {{{user}}}}}
""")
        return self.scoutctl("stuck", "--live", "--kubeconfig", "config", *flags, exit_code=exit_code)

    def test_merge_keys_are_expanded_and_scalars_keep_their_spelling(self):
        for user, token in {"<<: *admin": "0123", "<<: *admin, token: own": "own"}.items():
            self.stuck_with_yaml(user=user)
            self.assertEqual(self.server.credentials, {f"Bearer {token}"})

    def test_a_merge_of_something_else_is_refused(self):
        self.assertIn("user 1e3: <<", self.stuck_with_yaml(user="<<: admin", exit_code=2).stderr)

    def test_booleans_in_every_spelling(self):
        for word in ("False", "no", "OFF", '"false"'):
            self.stuck_with_yaml(cluster=f"insecure-skip-tls-verify: {word}")
        for word in ("true", "Yes"):
            run = self.stuck_with_yaml(cluster=f"insecure-skip-tls-verify: {word}", exit_code=2)
            self.assertIn("--insecure-skip-tls-verify", run.stderr)
        self.stuck_with_yaml("--insecure-skip-tls-verify", cluster="insecure-skip-tls-verify: on")

    def test_a_forbidden_kind_gives_no_all_clear(self):
        run = self.stuck({"token": "t"})
        self.assertIn("incomplete: VirtualMachineInstance objects could not be read", run.stdout)
        self.assertNotIn("Nothing is stuck", run.stdout)

    def test_the_id_token_of_oidc_is_sent(self):
        self.stuck({"auth-provider": {"name": "oidc", "config": {"id-token": "a.b.c"}}})
        self.assertEqual(self.server.credentials, {"Bearer a.b.c"})

    def test_oidc_without_a_token_says_how_to_get_one(self):
        run = self.stuck({"auth-provider": {"name": "oidc", "config": {}}}, exit_code=2)
        self.assertIn("run any kubectl command", run.stderr)

    def test_empty_keys_are_ignored(self):
        self.stuck({"token": "t", "username": "", "password": "", "client-key": "", "client-key-data": ""})
        self.assertEqual(self.server.credentials, {"Bearer t"})

    def test_the_prompt_of_a_plugin_is_shown(self):
        version = "client.authentication.k8s.io/v1"
        credential = json.dumps({"apiVersion": version, "kind": "ExecCredential", "status": {"token": "t"}})
        script = ["-c", 'echo "enter the code ABCD" >&2; echo "$0"', credential]
        run = self.stuck({"exec": {"apiVersion": version, "interactiveMode": "Never", "command": "sh", "args": script}})
        self.assertIn("enter the code ABCD", run.stderr)
        self.assertEqual(self.server.credentials, {"Bearer t"})


if __name__ == "__main__":
    unittest.main()
