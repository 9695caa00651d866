# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus for a ClusterTest, with the jobs and the rules of daemonset/."""

import json
import re
import subprocess
import urllib.error
import urllib.parse
import urllib.request

import monitoring
import yaml
from cluster import SPACE

PATIENCE = 180  # seconds


def pod_targets(template, name, address, node="n1"):
    """The targets that Kubernetes service discovery would find for one pod: one for each port."""
    labels = {"label_" + re.sub(r"\W", "_", key): value for key, value in template["metadata"]["labels"].items()}
    labels |= {"name": f"pod-{name}", "phase": "Running", "node_name": node}
    pod = {"__meta_kubernetes_namespace": SPACE} | {f"__meta_kubernetes_pod_{key}": value for key, value in labels.items()}
    return [{"targets": [address], "labels": pod | {"__meta_kubernetes_pod_container_port_name": port["name"]}}
            for port in template["spec"]["containers"][0]["ports"]]


class WithPrometheus:
    """The rules lose their `for`, which alerts_test.py covers."""

    prometheus_program = ""

    @classmethod
    def write_targets(cls, targets):
        (cls.state / "targets.new").write_text(json.dumps(targets))
        (cls.state / "targets.new").replace(cls.state / "targets.json")

    @classmethod
    def start_prometheus(cls, rule_file):
        rules = yaml.safe_load(rule_file)
        for rule in (rule for group in rules["groups"] for rule in group["rules"]):
            rule.pop("for", None)
        (cls.state / "rules.yaml").write_text(json.dumps(rules))
        jobs = monitoring.scrape_configs()
        for job in jobs:
            del job["kubernetes_sd_configs"]  # Debian's build does not have it
            job |= {"scrape_interval": "2s", "file_sd_configs": [{"files": ["targets.json"], "refresh_interval": "2s"}]}
        (cls.state / "prometheus.yaml").write_text(json.dumps({
            "global": {"evaluation_interval": "1s"}, "rule_files": ["rules.yaml"], "scrape_configs": jobs}))
        with (cls.state / "prometheus.log").open("wb") as log:
            cls.daemons["prometheus"] = subprocess.Popen(
                [cls.prometheus_program, f"--config.file={cls.state}/prometheus.yaml", "--web.listen-address=127.0.0.1:0",
                 f"--storage.tsdb.path={cls.state}/tsdb"], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        cls.until(lambda: "Server is ready" in cls.whole_log_of("prometheus"))
        cls.prometheus = re.search(r'"Listening on" address=(\S+)', cls.whole_log_of("prometheus"))[1]

    def get(self, path, **parameters):
        url = f"http://{self.prometheus}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        try:
            with urllib.request.urlopen(url, timeout=60) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{parameters}: {error.read().decode()}") from None

    def query(self, text):
        return self.get("query", query=text)["result"]

    def firing(self):
        return {each["labels"]["alertname"] for each in self.get("alerts")["alerts"]}

    def expect_alert(self, name, **labels):
        """Waits for the alert and returns its summary."""
        wanted = {"alertname": f"VirtScout{name}", **labels}.items()
        found = []

        def fires():
            found.extend(each for each in self.get("alerts")["alerts"] if wanted <= each["labels"].items())
            return found
        self.until(fires, PATIENCE)
        self.assertEqual(found[0]["state"], "firing")
        return found[0]["annotations"]["summary"]
