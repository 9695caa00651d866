# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Building for arm64 on an amd64 machine. Needs common.sh and packages.sh.
: "${root:?}" "${library_packages:?}" "${runtime_packages:?}"

# cmake/arm64.cmake has the same path.
readonly arm64_sysroot=$root/build/sysroot-arm64
# gRPC's CMake files fail without its plugins, although only this machine's plugin runs.
readonly sysroot_packages=(
    "${library_packages[@]%%|*}" "${runtime_packages[@]}" libstdc++-12-dev protobuf-compiler-grpc
    base-files ca-certificates libc-bin
)

# apt-get for arm64, with its own state. It needs no rights, and leaves this machine's dpkg and apt alone.
arm64_apt() { apt-get -q -y -c "$root/build/apt-arm64/apt.conf" "$@"; }

prepare_arm64_apt() {
    local state=$root/build/apt-arm64 sources=/etc/apt/sources.list.d/debian.sources
    [[ -e $sources ]] || sources=/etc/apt/sources.list
    mkdir -p "$state"/{lists,archives}/partial
    : >"$state/status"
    cat >"$state/apt.conf" <<END
#clear APT::Architectures;
#clear APT::Update;
APT { Architecture "arm64"; Architectures { "arm64"; }; Install-Recommends "false"; Sandbox::User "$(id -un)"; };
Acquire { Retries "2"; Languages "none"; http::Timeout "30"; };
Dir { State "$state"; State::status "$state/status"; Cache "$state"; Etc::SourceList "$sources"; Etc::SourceParts "-"; };
END
}

# Unpacks a package without running its scripts, and records it for dpkg-query.
unpack_into_sysroot() {
    local database=$arm64_sysroot/var/lib/dpkg
    # The files get the current time, so that ninja sees a new version.
    dpkg-deb --fsys-tarfile "$1" |
        tar --extract --verbose --touch --no-same-owner --keep-directory-symlink --directory "$arm64_sysroot" |
        sed 's|^\./$|/.|; s|^\./|/|; s|/$||' >"$database/info/$(dpkg-deb --field "$1" Package).list"
    printf '%s\nStatus: install ok installed\n\n' \
        "$(dpkg-deb --field "$1" Package Source Version Architecture Maintainer Description)" >>"$database/status"
}

# The linker would follow an absolute link out of the sysroot.
make_sysroot_links_relative() {
    local link
    while IFS= read -r -d '' link; do
        ln -sfn "$(realpath -ms --relative-to="${link%/*}" "$arm64_sysroot$(readlink "$link")")" "$link"
    done < <(find "$arm64_sysroot" -type l -lname '/*' -print0)
}

# Unpacks Debian's current arm64 packages into build/, unless the same versions are there.
need_arm64_sysroot() {
    local log=$root/build/packages.log archives=$root/build/apt-arm64/archives wanted file
    prepare_arm64_apt
    # Without a network, the lists and packages of the last run are enough.
    arm64_apt update >"$log" 2>&1 || true
    wanted=$(arm64_apt --simulate install "${sysroot_packages[@]}" 2>>"$log" |
        awk '$1 == "Inst" {print $2 "=" substr($3, 2)}' | sort) || explain_apt "$log"
    [[ $wanted != "$(cat "$arm64_sysroot/packages.txt" 2>/dev/null)" ]] || return 0
    note "unpacking $(wc -l <<<"$wanted") arm64 packages into build/sysroot-arm64"
    rm -f -- "$archives"/*.deb
    arm64_apt --download-only install "${sysroot_packages[@]}" >>"$log" 2>&1 || explain_apt "$log"
    rm -rf -- "$arm64_sysroot"
    mkdir -p "$arm64_sysroot"/{usr/lib,var/lib/dpkg/info}
    ln -s usr/lib "$arm64_sysroot/lib"
    for file in "$archives"/*.deb; do
        unpack_into_sysroot "$file"
    done
    rm -- "$archives"/*.deb
    make_sysroot_links_relative
    echo "$wanted" >"$arm64_sysroot/packages.txt"
}

# In the functions below, SYSROOT is $arm64_sysroot, or empty for this machine.

# run_on SYSROOT PROGRAM [ARGUMENT…]
run_on() {
    if [[ -z $1 ]]; then
        "${@:2}"
    else
        qemu-aarch64-static -L "$@"
    fi
}

# compile_c SYSROOT ARGUMENT…
compile_c() {
    local compiler=(gcc)
    [[ -z $1 ]] || compiler=(clang-19 --target=aarch64-linux-gnu "--sysroot=$1" -fuse-ld=lld)
    "${compiler[@]}" -std=gnu17 -Os -Wall -Wextra -Werror -s -Wl,--gc-sections,-z,relro,-z,now "${@:2}"
}

# empty_icu_data SYSROOT FILE: replaces a copy of libicudata with a library that has no data.
empty_icu_data() {
    compile_c "$1" -shared -nostdlib -Wl,-soname,libicudata.so.72 "$root/packaging/images/empty_icu_data.c" -o "$2"
    chmod 0644 "$2"
}
