# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What a story needs that is played on a real control plane, with KubeVirt as tests/launcher/standin plays it. Needs
# common.sh, packages.sh, build.sh and go.sh.

# Ends a demo on two hosts before its build, if this machine cannot have them.
need_lab() {
    local wanted missing
    ((EUID == 0)) || die "two hosts on one machine need namespaces: run this as root"
    mapfile -t wanted < <(run_packages)
    need_packages build-essential "${wanted[@]}" "${lab_packages[@]}"
    missing=$(cd "$root/tests/lab" && python3 -B -c 'import hosts; print(hosts.missing_part())')
    [[ -z $missing ]] || die "this demo needs two hosts on this machine: $missing"
}

# prepare_story PACKAGE…: builds all; leaves the control plane's program in $bed_program, also if SCOUT_BED names it.
prepare_story() {
    [[ -z ${SCOUT_BED:-} || -x $SCOUT_BED ]] ||
        die "expected the control plane's program in SCOUT_BED, found '$SCOUT_BED'"
    begin "packages"
    check_disk
    local wanted
    mapfile -t wanted < <(run_packages)
    need_packages "${dev_packages[@]}" "${wanted[@]}" python3 python3-yaml "$@"
    need_driver_user
    need_go
    need_kubectl
    mkdir -p "$root/build"

    begin "build"
    build_programs
    use_quick_go_builds
    [[ -n ${SCOUT_BED:-} ]] || build_bed
    build_launchers
}
