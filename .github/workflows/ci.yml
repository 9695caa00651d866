# SPDX-License-Identifier: Apache-2.0
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: gate, command: .ci/run}
          - {name: sanitizers, command: tools/test --sanitize}
    runs-on: ubuntu-latest
    timeout-minutes: 135
    container:
      image: debian:12
      # The tests on two hosts create network and mount namespaces.
      options: --privileged --init
    env:
      LANG: C.UTF-8
      XDG_CACHE_HOME: /cache
      GOMODCACHE: /cache/go-modules
      CCACHE_MAXSIZE: 2G
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # The linters find new files in the history.
          fetch-depth: 0
          persist-credentials: false
      - id: cache
        uses: actions/cache/restore@v4
        with:
          path: /cache
          key: ${{ matrix.name }}-${{ github.sha }}
          restore-keys: ${{ matrix.name }}-
      - name: Run the tests
        # A limit on this step leaves time to save the cache.
        timeout-minutes: 120
        env:
          BEFORE: ${{ github.event.before }}
        run: |
          if git cat-file -e "$BEFORE" 2>/dev/null; then export SCOUT_BASE="$BEFORE"; fi
          ${{ matrix.command }}
      - if: ${{ !cancelled() && steps.cache.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@v4
        with:
          path: /cache
          key: ${{ matrix.name }}-${{ github.sha }}
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ matrix.name }}
          path: |
            build/*.log
            build/*/reports
            build/asan/found
