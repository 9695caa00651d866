# SPDX-License-Identifier: Apache-2.0
"""Installs packages from conda-forge into a new folder.

usage: conda_create.py FOLDER PACKAGE…
"""

import asyncio
import os
import sys

from rattler import VirtualPackage, install, solve  # type: ignore[import-not-found]


async def create(prefix: str, packages: list[str]) -> None:
    records = await solve(["conda-forge"], packages, virtual_packages=VirtualPackage.detect())
    await install(records, prefix, show_progress=False)


if __name__ == "__main__":
    asyncio.run(create(sys.argv[1], sys.argv[2:]))
    # The library's threads can crash Python's shutdown.
    os._exit(0)
