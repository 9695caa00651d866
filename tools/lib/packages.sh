# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Which Debian packages are needed for what, and how they get here. Needs common.sh.
# "A|B" means the first that apt offers. Debian 12's name comes first.

readonly library_packages=(
    "libboost-json1.81-dev|libboost-json1.83-dev|libboost-json1.88-dev|libboost-json1.90-dev"
    libgrpc++-dev libprotobuf-dev
    libspdlog-dev libfmt-dev libexpected-dev libpugixml-dev libsimdjson-dev libxxhash-dev libcli11-dev
    prometheus-cpp-dev libsystemd-dev libvirt-dev libssl-dev zlib1g-dev libyaml-dev libarchive-dev
)
readonly build_packages=(
    build-essential clang-19 lld-19 cmake ninja-build ccache pkg-config git protobuf-compiler protobuf-compiler-grpc
    "${library_packages[@]}"
)
# Compiling, stripping and running programs for arm64.
# shellcheck disable=SC2034
readonly cross_packages=(clang-19 lld-19 llvm-19 qemu-user-static)

# Libraries of the programs where they are not built (packaging/); libvirt and libarchive are loaded on demand.
# shellcheck disable=SC2034
readonly runtime_packages=(
    libboost-container1.81.0
    libboost-json1.81.0 libfmt9 libgrpc++1.51 libprometheus-cpp-core1.0 libprotobuf32 libpugixml1v5 libsimdjson14
    libspdlog1.10 libssl3 libsystemd0 libvirt0 zlib1g libyaml-0-2 libarchive13
)

# The embedded driver of libvirt and the QEMU that it asks.
run_packages() {
    echo libvirt-daemon-driver-qemu
    case $(uname -m) in
        x86_64) echo qemu-system-x86 ;;
        aarch64) echo qemu-system-arm ;;
        s390x) echo qemu-system-misc ;;
    esac
}

# Two hosts on one machine, and the guests there (tests/lab).
readonly lab_packages=(libvirt-daemon libvirt-clients iproute2 python3)

# Root file systems, images and namespaces of two real Kubernetes nodes (tests/nodes).
readonly nodes_packages=(mmdebstrap buildah e2fsprogs iproute2 util-linux procps binutils python3)

# What each tier of tests adds. Installing libclang-rt can upgrade libc's headers, so it comes before the first build.
readonly dev_packages=("${build_packages[@]}" libclang-rt-19-dev)
readonly quick_packages=(libgtest-dev libgmock-dev llvm-19 openssl dbus-daemon python3 python3-yaml)
readonly lint_packages=(clang-tidy-19 clang-format-19 shellcheck python3-venv)
readonly browser_packages=("chromium|chromium-browser" "chromium-driver|chromium-chromedriver" python3-selenium)
readonly bed_packages=(iperf3 iputils-ping "${lab_packages[@]}" python3-grpcio python3-protobuf)
readonly test_packages=("${quick_packages[@]}" "${lint_packages[@]}" "${browser_packages[@]}" "${bed_packages[@]}")
# The headers for the plugin of clang-tidy.
readonly tidy_packages=(libclang-19-dev llvm-19-dev)

readonly free_kib_needed=$((6 * 1024 * 1024))

# The released packages link to the libraries of Debian 12.
need_debian_12() {
    grep -qsx VERSION_CODENAME=bookworm /etc/os-release ||
        die "the packages are built on Debian 12: use the development container (see CONTRIBUTING.md)"
}

has_apt() { command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; }

# What a first build takes, less what an earlier one has taken already.
check_disk() {
    local free used=0
    free=$(df --output=avail -k "$root" | tail -n 1)
    [[ -d $root/build ]] && used=$(du -sk "$root/build" | cut -f 1)
    ((free + used >= free_kib_needed)) ||
        die "the disk under $root is nearly full: $((free / 1024)) MiB are free," \
            "$(((free_kib_needed - used) / 1024)) MiB are needed; make room and try again"
}

missing_packages() {
    local package
    for package in "$@"; do
        # shellcheck disable=SC2086  # one word for each alternative
        [[ $(HOME=/ dpkg-query -W -f '<${db:Status-Status}>' ${package//|/ } 2>/dev/null) == *"<installed>"* ]] ||
            echo "$package"
    done
}

# offered_packages NAME…: prints those that apt can install.
offered_packages() {
    LC_ALL=C apt-cache policy "$@" | awk '/^[^ ]/ {name = substr($1, 1, length($1) - 1)} /Candidate: [0-9]/ {print name}'
}

as_root() {
    if ((EUID == 0)); then
        "$@"
    elif [[ -t 0 ]]; then
        sudo -- "$@"
    else
        sudo -n -- "$@"
    fi
}

apt() {
    as_root env DEBIAN_FRONTEND=noninteractive apt-get -q -y \
        -o Acquire::Retries=2 -o Acquire::http::Timeout=30 -o DPkg::Lock::Timeout=300 \
        -o Dpkg::Use-Pty=0 "$@"
}

# One sentence for what went wrong in the given log of apt-get.
explain_apt() {
    local log=$1
    if grep -Eqi 'no space left|enough free space' "$log"; then
        die "the disk is full: apt-get could not unpack the packages; make room and try again"
    elif grep -Eqi 'password is required|not in the sudoers|terminal is required' "$log"; then
        die "packages are missing and sudo asks for a password: run this as root or from a terminal"
    elif grep -Eqi 'could not get lock' "$log"; then
        die "another package manager is at work: wait until it has ended and try again"
    elif grep -Eqi 'resolv|failed to fetch|unable to fetch|could not connect|unable to locate|no installation candidate' "$log"; then
        die "no network, or no mirror in the package sources: apt-get cannot get the" \
            "missing packages; check 'apt-get update' and try again"
    fi
    tail -n 15 "$log" | sed 's/^/    /' >&2
    die "apt-get failed; its last lines are above, all of them in build/packages.log"
}

# For root, libvirt's driver refuses to start without the user that it runs guests as. The package
# libvirt-daemon-system makes it, but starts a daemon too, which nothing here needs.
need_driver_user() {
    ((EUID == 0)) && has_apt || return 0
    getent group kvm >/dev/null || groupadd --system kvm
    getent group libvirt-qemu >/dev/null || groupadd --system libvirt-qemu
    getent passwd libvirt-qemu >/dev/null && return 0
    note "adding the system user libvirt-qemu, as libvirt's own package does"
    useradd --system --no-create-home --home-dir /var/lib/libvirt --shell /usr/sbin/nologin \
        --gid kvm --groups libvirt-qemu libvirt-qemu
}

# need_packages NAME…: installs what is missing; does nothing, and needs no rights, if nothing is.
need_packages() {
    local log missing known package name offered=() absent=()
    if ! has_apt; then
        note "this system has no apt, so nothing is installed. If a step fails, install the equivalents of these Debian packages:"
        note "${*%%|*}"
        return
    fi
    missing=$(missing_packages "$@" | xargs)
    if [[ -z $missing ]]; then
        note "all $# packages are there"
        return
    fi
    ((EUID == 0)) || command -v sudo >/dev/null ||
        die "you are not root and there is no sudo: run this as root once, or install $missing"
    mkdir -p "$root/build"
    log=$root/build/packages.log
    # An update that fails is told by the installation: a stale list may still be enough.
    local updated=1
    apt update -o APT::Update::Error-Mode=any >"$log" 2>&1 || updated=0
    # shellcheck disable=SC2086  # one word for each alternative
    known=" $(offered_packages ${missing//|/ } | xargs) "
    for package in $missing; do
        for name in ${package//|/ }; do
            [[ $known == *" $name "* ]] && offered+=("$name") && continue 2
        done
        absent+=("${package%%|*}")
    done
    if ((${#absent[@]})); then
        ((updated)) || explain_apt "$log"
        note "apt does not offer these packages. If a step fails, install their equivalents: ${absent[*]}"
    fi
    ((${#offered[@]})) || return 0
    note "installing: ${offered[*]}"
    apt install --no-install-recommends "${offered[@]}" >>"$log" 2>&1 || explain_apt "$log"
}
