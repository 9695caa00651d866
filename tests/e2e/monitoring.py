# SPDX-License-Identifier: Apache-2.0
"""Reads the files of daemonset/monitoring and daemonset/exporter/monitoring."""

import json
import re
import shutil
import unittest
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
MONITORING = ROOT / "daemonset/monitoring"
EXPORTER = ROOT / "daemonset/exporter/monitoring"


def program(name):
    """prometheus or promtool. Without it the test is skipped."""
    found = shutil.which(name, path=ROOT / "build/prometheus/usr/bin") or shutil.which(name)
    if not found:
        unittest.skip(f"no prometheus: {name} is not installed (tools/lib/prometheus.sh)")(unittest.TestCase)
    return found


def rule_file(folder=MONITORING):
    """The plain rule file, as the sed command in docs/guide/monitor.md extracts it."""
    return (folder / "prometheusrule.yaml").read_text().split("\nspec:\n", 1)[1]


def alerts(folder=MONITORING):
    return [rule for group in yaml.safe_load(rule_file(folder))["groups"] for rule in group["rules"] if "alert" in rule]


def dashboard():
    return json.loads((MONITORING / "dashboard.json").read_text())


def panel_queries():
    return [target for panel in dashboard()["panels"] for target in panel.get("targets", [])]


def scrape_configs():
    return yaml.safe_load((MONITORING / "scrape-configs.yaml").read_text())["scrape_configs"]


def selectors(query):
    """Each metric of a query, with its label matchers: [(name, [(label, operator, value)])]."""
    found = re.findall(r"\b((?:virt_scout|process)_\w+|up\b)(\{[^}]*\})?", query)
    return [(name, re.findall(r'(\w+)(=~|!~|!=|=)"([^"]*)"', matchers)) for name, matchers in found]
