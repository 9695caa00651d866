# SPDX-License-Identifier: Apache-2.0
"""What `protection` and `doctor` say when the webhook that keeps a migration's source pod is missing."""

import unittest

from api_server import ApiServer
from doctor_test import DoctorCase

WEBHOOK = "source.virt-scout.io"
KIND, CONFIGURATION = "ValidatingWebhookConfiguration", "virt-scout-policies"


class SourceWebhookTest(DoctorCase):
    def remove_webhook(self):
        configuration = self.cluster.get(KIND, CONFIGURATION)
        configuration["webhooks"] = [each for each in configuration["webhooks"] if each["name"] != WEBHOOK]

    def serve(self):
        self.server = self.enterContext(ApiServer([o for o in self.cluster.objects if o["kind"] != "AggregatorStatus"]))
        (self.folder / "kubeconfig").write_text(self.server.kubeconfig())
        return ["--kubeconfig", "kubeconfig"]

    def warns(self, *source):
        """The verdict and the exit code never depend on the webhook."""
        answer = self.answer("protection", "-A", *source, exit_code=0)
        self.assertEqual([vm["verdict"] for vm in answer["vms"]], ["protected"])
        in_text = WEBHOOK in self.scoutctl("protection", "-A", *source, exit_code=0).stdout
        self.assertEqual(any(WEBHOOK in note for note in answer["notes"]), in_text)
        return in_text

    def expect_in_every_source(self, warning):
        access = self.serve()
        self.scoutctl("collect", "-o", "collected.json", *access)
        for source in (["--from", self.write()], ["--from", "collected.json"], ["--live", *access], access):
            with self.subTest(source):
                self.assertEqual(self.warns(*source), warning)

    def test_a_complete_installation(self):
        self.expect_in_every_source(False)

    def test_an_upgrade_of_the_image_alone(self):
        self.remove_webhook()
        self.expect_in_every_source(True)
        self.assertEqual(self.expect(0, "webhook-missing")["objects"], [f"{KIND}/{CONFIGURATION}"])

    def test_the_whole_configuration_is_missing(self):
        self.cluster.remove(KIND, CONFIGURATION)
        self.cluster.add("admissionregistration.k8s.io/v1", KIND, "virt-api-validator", None, webhooks=[])
        self.expect_in_every_source(True)

    def test_input_without_the_kind_shows_nothing(self):
        self.remove_webhook()
        self.assertFalse(self.warns("--from", self.write(unread=[KIND])))
        access = self.serve()
        self.server.failures["validatingwebhookconfigurations"] = 403
        self.assertFalse(self.warns("--live", *access))
        self.scoutctl("collect", "-o", "collected.json", *access)
        self.assertFalse(self.warns("--from", "collected.json"))

    def test_a_dump_from_standard_input(self):
        self.remove_webhook()
        run = self.scoutctl("protection", "-A", "--from", "-", stdin=self.write().read_text(), exit_code=0)
        self.assertIn(WEBHOOK, run.stdout)


if __name__ == "__main__":
    unittest.main()
