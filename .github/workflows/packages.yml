# SPDX-License-Identifier: Apache-2.0
name: Packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  packages:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container: debian:12
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: grep -F "project(virt_scout VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - name: Build the packages
        run: |
          page=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
          tools/package --homepage "$page" --url-base "$page/releases/download/$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: virt-scout-${{ github.ref_name }}
          path: build/packages
          if-no-files-found: error
