# SPDX-License-Identifier: Apache-2.0
"""The command line that the programs of this folder share."""

import argparse
from pathlib import Path

from cache import ROOT


def path(text):
    return Path(text).absolute()


def parser(description, required=True):
    options = argparse.ArgumentParser(description=description, allow_abbrev=False)
    options.add_argument("--bin", type=path, required=required, help="folder with virt-scout's programs")
    options.add_argument("--standin", type=path, required=required, help="the program of tests/launcher/standin")
    options.add_argument("--standin-option", action="append", default=[], help="one more flag for it")
    options.add_argument("--manifests", type=path, default=ROOT / "daemonset/base", help="what kubectl apply -k gets")
    options.add_argument("--gate", action="append", default=[], help="a feature gate of KubeVirt, such as Plugins")
    options.add_argument("--state", type=path, help="an empty folder with a short path; it keeps the logs")
    return options
