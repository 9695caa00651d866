# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Configuring, building and testing one preset. Needs common.sh.

# A clone of the tree in another folder finds in the compiler cache what this one has compiled.
export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=1 CCACHE_PCH_EXTSUM=1
# ccache cannot rewrite a path with a space in a dependency file, so another clone would watch this one's sources.
[[ $root != *" "* ]] || unset CCACHE_BASEDIR

# with_huge_pages COMMAND…: compilers run faster with their heap in huge pages. Tests measure memory, so they get none.
with_huge_pages() { GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 "$@"; }

# show_progress NOUN STEP NOISE: filters a tool's output. Lines that match STEP, whose groups are the numbers done
# and in all, become at most one line for each tenth. Lines that match NOISE are dropped. Other lines pass.
show_progress() {
    local noun=$1 step=$2 noise=$3 line tenth shown=0 started=$SECONDS last=$SECONDS
    while IFS= read -r line; do
        if [[ $line =~ $step ]]; then
            tenth=$((10 * BASH_REMATCH[1] / BASH_REMATCH[2]))
            if ((tenth != shown && SECONDS - last >= 10)); then
                shown=$tenth last=$SECONDS
                note "${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} $noun after $(elapsed $((SECONDS - started)))"
            fi
        elif ! [[ $line =~ $noise ]]; then
            printf '%s\n' "$line"
        fi
    done
}

# build PRESET [TARGET…] [-- CMAKE-OPTION…]
build() {
    local preset=$1 targets=()
    shift
    while (($#)) && [[ $1 != -- ]]; do
        targets+=("$1")
        shift
    done
    shift || true
    mkdir -p "$root/build"
    (cd "$root" && cmake --preset "$preset" "$@" >"$root/build/$preset-configure.log" 2>&1) || {
        tail -n 20 "$root/build/$preset-configure.log" >&2
        die "configuring '$preset' failed; all of it is in build/$preset-configure.log"
    }
    (cd "$root" && NINJA_STATUS='[%f/%t] ' with_huge_pages cmake --build --preset "$preset" --parallel "$(jobs_for_build)" \
        ${targets[@]+--target "${targets[@]}"}) | show_progress "build steps" '^\[([0-9]+)/([0-9]+)\] ' '^ninja: no work'
}

# Builds the programs in the quickest way, into build/dev/bin. Once tools/test has turned the tests on, they stay on.
# shellcheck disable=SC2120  # the arguments are optional further targets
build_programs() {
    local options=(-DSCOUT_BENCH=OFF)
    [[ -f $root/build/dev/CTestTestfile.cmake ]] || options+=(-DBUILD_TESTING=OFF)
    build dev scoutctl virt-scout-agent virt-scout-aggregator "$@" -- "${options[@]}"
}

# The JUnit reports of this run, for summarise_tests.
test_reports=()
report_prefix=""

# run_ctest PRESET [OPTION…]: prints progress and the output of failed tests. It succeeds even if tests fail:
# summarise_tests decides. The full output is in build/PRESET/reports.
run_ctest() {
    local preset=$1 report
    shift
    report=$root/build/$preset/reports/$report_prefix${#test_reports[@]}
    mkdir -p "$(dirname "$report")"
    rm -f -- "$report.xml"
    (cd "$root" && ctest --preset "$preset" --no-label-summary --output-junit "$report.xml" \
        --test-output-size-passed 1000000 "$@") 2>&1 | tee "$report.log" |
        show_progress "test suites" '^ *([0-9]+)/([0-9]+) Test +#.*(Passed|Skipped) +[0-9.]+ sec$' \
            '^( +Start +[0-9]+: |Test project |Errors while running|Total Test time|[0-9]+% tests passed|The following tests did not|$)|\(Skipped\)$' ||
        true
    if ! grep -qs '<testcase' "$report.xml"; then
        [[ " $* " == *" --no-tests=ignore "* ]] || die "ctest ran no test; its output is above"
        return 0
    fi
    test_reports+=("$report.xml")
}

# show_results [--slowest]: prints the totals so far, or the slowest suites. Failed tests do not make it fail.
show_results() {
    ((${#test_reports[@]} == 0)) || python3 -B "$root/tools/lib/test_summary.py" "$@" "${test_reports[@]}" || true
}

# Prints the totals and the reasons for skips. Fails if a test failed.
summarise_tests() {
    local reports=("${test_reports[@]}")
    test_reports=()
    ((${#reports[@]})) || return 0
    python3 -B "$root/tools/lib/test_summary.py" "${reports[@]}" || {
        said_why=1
        return 1
    }
}

# fuzz_one FOLDER SECONDS TARGET: seeds first; a crash leaves its input in FOLDER/found.
# AddressSanitizer's own memory grows to about 1 GiB in a long run, so only a single allocation has that limit.
fuzz_one() {
    local folder=$1 seconds=$2 target=$3 name seeds
    name=$(basename "$target")
    mkdir -p "$folder/found" "$folder/corpus/$name"
    seeds=$root/tests/fuzz/seeds/$name
    [[ ! -d $folder/seeds/$name ]] || seeds=$folder/seeds/$name
    "$target" -max_total_time="$seconds" -timeout=10 -rss_limit_mb=2048 -malloc_limit_mb=1024 -max_len=65536 \
        -print_final_stats=0 -print_funcs=0 -verbosity=0 -artifact_prefix="$folder/found/$name-" \
        "$folder/corpus/$name" "$seeds" >"$folder/$name.log" 2>&1 || {
        tail -n 40 "$folder/$name.log" >&2
        return 1
    }
}

# fuzz_all PRESET SECONDS: every fuzz target, as many at once as there are cores.
fuzz_all() {
    local targets=("$root/build/$1"/bin/*_fuzz)
    export root
    export -f fuzz_one
    printf '%s\0' "${targets[@]}" |
        xargs -0 -n 1 -P "$(nproc)" bash -c 'fuzz_one "$@"' fuzz_one "$root/build/$1" "$2" ||
        die "a fuzz target found a fault; what each printed is above, the inputs lie in build/$1/found"
    note "${#targets[@]} targets, $2 s each: no fault"
}
