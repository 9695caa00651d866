# SPDX-License-Identifier: Apache-2.0
"""The packaged Helm chart, and the versions of Helm that tools/lib/conda.sh has installed."""

import re
import shutil
import subprocess
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[2]
VERSION = re.search(r"project\(virt_scout VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
HELMS = sorted(ROOT.glob("build/helm[0-9]/bin/helm")) or [Path(each) for each in [shutil.which("helm")] if each]


def build(folder, version=VERSION):
    subprocess.run([ROOT / "packaging/helm/build", folder, version], check=True, timeout=120)
    return Path(folder) / f"virt-scout-{version}.tgz"


def documents(text):
    return [each for each in yaml.load_all(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader)) if each]
