# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# What a story needs that is played on a real control plane, with KubeVirt as tests/launcher/standin plays it. Needs
# common.sh, packages.sh, build.sh and go.sh.

# prepare_story PACKAGE…: builds all; leaves the control plane's program in $bed_program, also if SCOUT_BED names it.
prepare_story() {
    local problem
    problem=$(bed_problem)
    [[ -z $problem ]] || die "${problem//$'\n'/; }"
    [[ -z ${SCOUT_BED:-} || -x $SCOUT_BED ]] ||
        die "expected the control plane's program in SCOUT_BED, found '$SCOUT_BED'"
    [[ -d ${SCOUT_TEST_DATA:-}/kubevirt/crds ]] ||
        die "expected KubeVirt's definitions in kubevirt/crds of the folder SCOUT_TEST_DATA, found" \
            "'${SCOUT_TEST_DATA:-}': a file NAME.json of each that 'kubectl get crd -o name | grep kubevirt.io' names in" \
            "a cluster with KubeVirt, with what 'kubectl get crd NAME -o json' prints"

    begin "packages"
    check_disk
    local wanted
    mapfile -t wanted < <(run_packages)
    need_packages "${build_packages[@]}" "${wanted[@]}" "$@"
    need_driver_user
    mkdir -p "$root/build"

    begin "build"
    build_programs
    use_quick_go_builds
    [[ -n ${SCOUT_BED:-} ]] || build_bed
    build_launchers
}
