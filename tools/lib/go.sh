# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Builds the Go programs that tests use: the control plane (tests/bed), the KubeVirt stand-in
# (tests/launcher/standin) and the evaluator of hook conditions (tests/cel). Needs common.sh and packages.sh.
: "${root:?}"
# shellcheck source=tools/lib/conda.sh
. "$root/tools/lib/conda.sh"

# The tests look for the programs at these paths.
readonly bed_program=$root/build/bed/bed
readonly launchers_program=$root/build/launchers/launchers
readonly cel_program=$root/build/cel/cel

# Turns inlining off outside the standard library, which saves compile time. Not for the peer of a benchmark.
# shellcheck disable=SC2089,SC2090  # Go reads the quotes
use_quick_go_builds() {
    printf -v GOFLAGS "%s -trimpath '-gcflags=all=-l -dwarf=false' -gcflags=std=-dwarf=false" "$(go env GOFLAGS)"
    export GOFLAGS
}

# build_go FOLDER PROGRAM [LINKER-FLAGS]
build_go() {
    local folder=$1 program=$2 log
    log=$(dirname "$program")/build.log
    mkdir -p "$(dirname "$program")"
    (cd "$root/$folder" && GOGC=400 go build -ldflags "-s -w ${3:-}" -o "$program" .) >"$log" 2>&1 || {
        tail -n 20 "$log" >&2
        die "Go cannot build $folder; the full output is in ${log#"$root/"}"
    }
}

# use_kubernetes FOLDER: makes the bed start the Kubernetes programs in that folder.
use_kubernetes() { ln -sfn "$1" "$root/build/bed/kubernetes"; }

build_bed() {
    need_conda kubernetes kubernetes-server=1.34
    build_go tests/bed "$bed_program"
    use_kubernetes "$cache/kubernetes/bin"
}

# Compiles a newer Kubernetes than the ready-made one, with the commands that query its scheduler.
build_kubernetes() {
    local folder=$root/build/kubernetes version name
    [[ -x $folder/kubernetes ]] || note "compiling Kubernetes, which takes about five minutes without Go's cache"
    # The API server gets its version from the linker, as in Kubernetes' own build.
    version=$(sed -n 's/^\tk8s.io\/kubernetes //p' "$root/tests/bed/kubernetes/go.mod")
    build_go tests/bed/kubernetes "$folder/kubernetes" "-X k8s.io/component-base/version.gitVersion=$version"
    for name in kube-apiserver kube-controller-manager kube-scheduler; do
        ln -sf kubernetes "$folder/$name"
    done
    use_kubernetes "$folder"
}

build_launchers() { build_go tests/launcher/standin "$launchers_program"; }

build_cel() { build_go tests/cel "$cel_program"; }

# old_etcd: Debian's etcd (3.4), which streams no lists, unpacked and not installed: the package would
# start a service. Sets SCOUT_OLD_ETCD, or says why not.
old_etcd() {
    local folder=$root/build/bed/etcd
    if [[ ! -x $folder/usr/bin/etcd ]]; then
        if [[ $(LC_ALL=C apt-cache policy etcd-server 2>/dev/null) != *"Candidate: 3.4."* ]]; then
            note "apt offers no etcd 3.4: the test on an older etcd will be skipped"
            return
        fi
        mkdir -p "$folder"
        if ! (cd "$folder" && apt-get -q download etcd-server &&
            dpkg-deb --extract etcd-server_*.deb . && rm -- etcd-server_*.deb) \
            >"$folder/download.log" 2>&1; then
            note "skipped: Debian's etcd-server cannot be had, the test on an older etcd is skipped"
            return
        fi
    fi
    export SCOUT_OLD_ETCD=$folder/usr/bin/etcd
}
