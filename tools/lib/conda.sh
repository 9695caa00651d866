# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Installs programs that Debian lacks from conda-forge, into the user's cache. Needs common.sh and packages.sh.
: "${root:?}" "${cache:?}"

readonly rattler_version=0.28.0

# Uses micromamba if it is installed, and otherwise the conda project's library from PyPI.
conda_create() {
    local prefix=$1 venv=$cache/rattler-$rattler_version
    shift
    if command -v micromamba >/dev/null; then
        micromamba create -y -q -p "$prefix" -c conda-forge "$@"
        return
    fi
    if ! "$venv/bin/python" -c 'import rattler' 2>/dev/null; then
        /usr/bin/python3 -m venv --clear "$venv" && "$venv/bin/pip" install "py-rattler==$rattler_version" || return
    fi
    "$venv/bin/python" -B "$root/tools/lib/conda_create.py" "$prefix" "$@"
}

# need_conda NAME PACKAGE…: installs the packages into $cache/NAME, unless they are there.
need_conda() {
    local prefix=$cache/$1 lock
    shift
    mkdir -p "$(dirname "$prefix")"
    exec {lock}>"$prefix.installing"
    flock "$lock"
    if [[ $(cat "$prefix/installed.txt" 2>/dev/null) != "$*" ]]; then
        command -v micromamba >/dev/null || need_packages python3-venv ca-certificates
        note "installing from conda-forge: $*"
        rm -rf -- "$prefix"
        conda_create "$prefix" "$@" >"$prefix.log" 2>&1 || {
            tail -n 5 "$prefix.log" >&2
            die "failed to install $* from conda-forge; the full output is in $prefix.log"
        }
        echo "$*" >"$prefix/installed.txt"
    fi
    exec {lock}>&-
}

# Puts a Go that can build the test bed first on PATH, unless there is one.
need_go() {
    (cd "$root/tests/bed" && GOTOOLCHAIN=local go list -m) >/dev/null 2>&1 && return
    need_conda go "go-nocgo=$(sed -n 's/^go \([0-9]*\.[0-9]*\).*/\1/p' "$root/tests/bed/go.mod")"
    unset GOROOT
    export PATH=$cache/go/bin:$PATH CGO_ENABLED=0
}

# Puts kubectl first on PATH, unless there is one with kustomize 5.
need_kubectl() {
    [[ $(kubectl version --client -o json 2>/dev/null) =~ \"kustomizeVersion\":\ \"v[5-9] ]] && return
    need_conda kubectl kubernetes-client=1.34
    PATH=$cache/kubectl/bin:$PATH
}

# need_helm 3|4: puts that major version first on PATH. The chart's tests use every build/helmN.
need_helm() {
    need_conda "helm$1" "kubernetes-helm=$1"
    mkdir -p "$root/build"
    rm -rf -- "$root/build/helm$1"
    ln -s "$cache/helm$1" "$root/build/helm$1"
    PATH=$cache/helm$1/bin:$PATH
}
