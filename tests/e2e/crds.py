# SPDX-License-Identifier: Apache-2.0
"""The folders of KubeVirt's CRDs. See tests/bed/README.md."""

import os
from pathlib import Path

MINIMAL = Path(__file__).resolve().parents[1] / "bed/crds"
REAL = Path(data, "kubevirt/crds").resolve() if (data := os.environ.get("SCOUT_TEST_DATA")) else None
CRDS = REAL or MINIMAL

if not CRDS.is_dir():
    raise SystemExit(f"SCOUT_TEST_DATA is '{data}', which has no folder kubevirt/crds: correct or unset it")
