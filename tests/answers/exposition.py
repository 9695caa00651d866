# SPDX-License-Identifier: Apache-2.0
"""Reads the metrics of `scoutctl check -o prometheus` and `scoutctl exporter`."""

import json
import re

SAMPLE = re.compile(r"virt_scout_(\w+?)(?:\{(.*)\})? (\S+)")
LABEL = re.compile(r'\w+=("(?:[^"\\]|\\.)*")')


def parse(text):
    """{metric without its prefix: {label values: value}}"""
    metrics = {}
    for line in text.split("\n"):
        if line and not line.startswith("#"):
            name, labels, value = SAMPLE.fullmatch(line).groups()
            key = tuple(json.loads(each, strict=False) for each in LABEL.findall(labels or ""))
            assert key not in metrics.setdefault(name, {}), f"repeated: {line}"
            metrics[name][key] = float(value)
    return metrics


def counts(metrics, name="check_subjects"):
    """By first label, without the zeros."""
    return {key[0]: value for key, value in metrics[name].items() if value}
