# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Helm from conda-forge, for the chart's tests. Needs common.sh.
: "${root:?}"

# need_helm [3|4]: installs that major version (default 4) into build/helmN, and puts it first on PATH.
need_helm() {
    local major=${1:-4}
    local prefix=$root/build/helm$major
    if [[ ! -x $prefix/bin/helm ]]; then
        command -v micromamba >/dev/null ||
            die "micromamba is not installed: it gets Helm from conda-forge. Unpack bin/micromamba of" \
                "conda-forge's package 'micromamba' into a folder of your PATH"
        note "installing Helm $major from conda-forge"
        mkdir -p "$root/build"
        micromamba create -y -q -p "$prefix" -c conda-forge "kubernetes-helm=$major" >"$prefix.log" 2>&1 ||
            die "failed to install Helm $major; the output is in ${prefix#"$root/"}.log"
    fi
    PATH=$prefix/bin:$PATH
}
