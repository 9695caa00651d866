# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The static checks: format, linters, GCC and clang-tidy. Needs common.sh, packages.sh, build.sh and go.sh.
: "${root:?}" "${cache:?}" "${tidy_packages:?}"

readonly source_folders=(agent aggregator bench cli cmake lib libvirt_glue listener tests)
readonly lint_base=96bd070
readonly lint_tools=$cache/lint-tools
readonly biome_version=2.2.4
readonly web_lint_tools=$cache/biome-$biome_version
readonly biome=$web_lint_tools/node_modules/.bin/biome

# Installs ruff and mypy, unless the pinned versions are there.
need_python_linters() {
    local pins=$root/tools/lib/lint-requirements.txt log=$root/build/lint-tools.log
    cmp -s "$pins" "$lint_tools/installed.txt" && return
    { /usr/bin/python3 -m venv --clear "$lint_tools" && "$lint_tools/bin/pip" install -r "$pins"; } >"$log" 2>&1 || {
        tail -n 5 "$log" >&2
        die "pip cannot install ruff and mypy; the full output is in build/lint-tools.log"
    }
    cp "$pins" "$lint_tools/installed.txt"
}

# Installs Biome, unless the pinned version is there.
need_web_linter() {
    local log=$root/build/web-lint-tools.log
    [[ -x $biome ]] && return
    # Node.js from another source brings its own npm, and conflicts with Debian's.
    command -v npm >/dev/null || need_packages npm
    npm install --prefix "$web_lint_tools" --ignore-scripts --no-audit --no-fund "@biomejs/biome@$biome_version" \
        >"$log" 2>&1 || {
        tail -n 5 "$log" >&2
        die "npm cannot install Biome; the full output is in build/web-lint-tools.log"
    }
}

# Builds the plugin that makes clang-tidy skip the system's headers, unless it is current.
need_tidy_plugin() {
    local source=$root/tests/lint/tidy/own_code.cpp plugin=$root/build/tidy/own_code.so
    sha256sum --check --status "$plugin.sums" 2>/dev/null && return
    need_packages "${tidy_packages[@]}"
    ccache clang++-19 -std=c++20 -fPIC -fno-rtti -isystem /usr/lib/llvm-19/include -c "$source" -o "$plugin.o" &&
        clang++-19 -shared "$plugin.o" -o "$plugin" &&
        sha256sum "$source" "$plugin" "$(command -v clang-tidy-19)" >"$plugin.sums"
}

# tidy_files FILE…: runs clang-tidy on the files as one translation unit, with the flags of the first. It does nothing
# if they passed before, in any clone, and nothing that the check reads has changed.
tidy_files() {
    local key work settings file option options=("--load=$PWD/build/tidy/own_code.so") filter
    local headers=$PWD/build/dev/CMakeFiles/scout_test_grpc_headers.dir/cmake_pch.hxx.pch
    key=$(sha256sum "$@" | sha256sum | cut -c 1-16)
    work=$PWD/build/tidy/runs/$key
    mkdir -p "$cache/tidy" build/tidy/runs
    settings=$(declare -f tidy_files; grep -F -- "-c $PWD/$1" build/tidy/compile_commands.json;
        find "${1%%/*}" -name .clang-tidy -exec cat {} +)
    # The precompiled library headers halve the time. They contain the header in cmake/.
    if [[ -f $headers && $1 != cmake/* ]]; then
        options+=(--extra-arg=-include-pch "--extra-arg=$headers")
        settings+=$(<"$headers.sum")
    fi
    echo "${settings//"$PWD/"/}" | sed 's/ -I[^ ]*//g; s/ -DSCOUT_SOURCE_ROOT[^ ]*//' >"$work.settings"
    sha256sum --check --status "$cache/tidy/$key" 2>/dev/null && return
    : >"$work.read"
    for file in "${@:2}"; do
        echo "#include \"$PWD/$file\""
    done >"$work.h"
    for option in -include "$work.h" -Xclang -sys-header-deps -Xclang -header-include-file -Xclang "$work.read"; do
        options+=("--extra-arg=$option")
    done
    filter=$(IFS='|' && echo "/($*)\$")
    clang-tidy-19 --quiet -p build/tidy --header-filter="$filter" --extra-arg=-fno-caret-diagnostics "${options[@]}" "$1" ||
        return 1
    sort -u "$work.read" | grep -vxF "$work.h" | xargs -r -d '\n' realpath --relative-base=. |
        xargs -d '\n' sha256sum "build/tidy/runs/$key.settings" .clang-tidy \
            tests/lint/tidy/own_code.cpp "$(command -v clang-tidy-19)" >"$work.sums" && mv "$work.sums" "$cache/tidy/$key"
}

# Prints one line of files for each run of clang-tidy. Most of its time goes into library headers, so the files of a
# folder share a run, as they share a unit in the build. Fuzz targets and benchmarks are programs of their own.
tidy_groups() {
    local file folder
    local -A sources=() headers=()
    for file in "$@"; do
        folder=${file%/*}
        case $file in
            tests/fuzz/* | bench/*) echo "$file" ;;
            *.cpp) sources[$folder]+="$file " ;;
            *) sources[$folder]+="" headers[$folder]+="$file " ;;
        esac
    done
    for folder in "${!sources[@]}"; do
        xargs <<<"${sources[$folder]}${headers[$folder]:-}"
    done
}

# number_steps TOTAL: replaces each line "finished" with "[COUNT/TOTAL]". Other lines pass.
number_steps() {
    local line count=0
    while IFS= read -r line; do
        [[ $line != finished ]] || line="[$((++count))/$1]"
        printf '%s\n' "$line"
    done
}

lint_cpp() {
    local groups
    build tidy scout_proto_sources || return
    build dev tidy_headers -- -DBUILD_TESTING=ON -DSCOUT_BENCH=OFF || return
    need_tidy_plugin || return
    export cache
    export -f tidy_files
    mapfile -t groups < <(tidy_groups "$@")
    printf '%s\n' "${groups[@]}" |
        with_huge_pages xargs -L 1 -P "$(jobs_for_build)" bash -c 'trap "echo finished" EXIT; tidy_files "$@"' tidy_files |
        number_steps "${#groups[@]}" | show_progress "clang-tidy runs" '^\[([0-9]+)/([0-9]+)\]$' '^$'
}

# go vet checks whole packages.
lint_go() {
    local folder
    dirname "$@" | sort -u | while IFS= read -r folder; do
        (cd "$folder" && go vet . 2>&1) | sed '/^go: downloading /d' || return
    done
}

# run_linter NAME COMMAND… -- FILE…: does nothing without files. Adds NAME to the caller's `failed` on findings.
run_linter() {
    local name=$1 words=()
    shift
    while [[ $1 != -- ]]; do
        words+=("$1")
        shift
    done
    shift
    (($#)) || return 0
    note "$name (new files: $#)"
    (cd "$root" && "${words[@]}" "$@") || failed+=("$name")
}

# The C++ files that lint_new_files found, for tidy_new_files.
new_cpp_files=()

# Runs every linter except clang-tidy, which takes minutes.
lint_new_files() {
    local files file python=() typed=() shell=() go=() web=() workflows=() failed=()
    if ! git -C "$root" cat-file -e "$lint_base^{commit}" 2>/dev/null; then
        [[ -z ${CI:-} ]] || die "the linters need commit $lint_base to find new files: run 'git fetch --unshallow'"
        note "skipped: new files are unknown, because this copy lacks commit $lint_base"
        return
    fi
    files=$(python3 -B "$root/tools/lib/new_files.py" "$root" "$lint_base")
    while IFS= read -r file; do
        case $file in
            "") ;;
            *.cpp | *.h) new_cpp_files+=("$file") ;;
            tests/*.py) python+=("$file") ;;
            *.py) python+=("$file") typed+=("$file") ;;
            *.js | *.css) web+=("$file") ;;
            .github/workflows/*) workflows+=("$file") ;;
            *.go) go+=("$file") ;;
            *.sh) shell+=("$file") ;;
            *) if head -n 1 "$root/$file" | grep -qE '^#!.*[/ ](ba)?sh$'; then shell+=("$file"); fi ;;
        esac
    done <<<"$files"
    need_python_linters
    need_go
    use_quick_go_builds
    ((${#web[@]} == 0)) || need_web_linter
    ((${#workflows[@]} == 0)) || need_conda actionlint actionlint
    run_linter actionlint "$cache/actionlint/bin/actionlint" -- "${workflows[@]}"
    run_linter ruff "$lint_tools/bin/ruff" check --quiet -- "${python[@]}"
    run_linter mypy "$lint_tools/bin/mypy" --no-error-summary -- "${typed[@]}"
    run_linter shellcheck shellcheck --external-sources -- "${shell[@]}"
    run_linter biome "$biome" check --error-on-warnings -- "${web[@]}"
    run_linter "go vet" lint_go -- "${go[@]}"
    ((${#failed[@]} == 0)) || die "these linters have findings, printed above: ${failed[*]}"
}

tidy_new_files() {
    local failed=()
    run_linter clang-tidy lint_cpp -- "${new_cpp_files[@]}"
    ((${#failed[@]} == 0)) || die "clang-tidy has findings, printed above"
}

check_format() {
    command -v clang-format-19 >/dev/null || die "clang-format-19 is not installed"
    (cd "$root" && find "${source_folders[@]}" \( -name '*.cpp' -o -name '*.h' \) -print0 |
        xargs -0 -n 100 -P "$(nproc)" clang-format-19 --dry-run --Werror) ||
        die "the files above are not formatted: run 'clang-format-19 -i' on them"
}

# Prints the commit that the current change starts from, or nothing if there is no history.
change_base() {
    local base
    if [[ -n ${SCOUT_BASE:-} ]]; then
        git -C "$root" merge-base HEAD "$SCOUT_BASE"
    elif base=$(git -C "$root" merge-base HEAD '@{upstream}' 2>/dev/null ||
        git -C "$root" merge-base HEAD origin/HEAD 2>/dev/null) && ! git -C "$root" diff --quiet "$base"; then
        echo "$base"
    else
        git -C "$root" rev-parse --quiet --verify HEAD^ 2>/dev/null || true
    fi
}

check_changes_with_gcc() {
    local base files=()
    base=$(change_base) || die "SCOUT_BASE must name a commit, found '$SCOUT_BASE'"
    [[ -z $base ]] || mapfile -t files < <(git -C "$root" diff --name-only --diff-filter=d "$base" -- '*.cpp' '*.h' &&
        git -C "$root" ls-files --others --exclude-standard -- '*.cpp' '*.h')
    note "changed C++ files: ${#files[@]}"
    ((${#files[@]})) || return 0
    build gcc scout_proto_sources
    python3 -B "$root/tools/lib/check_syntax.py" "$root/build/gcc" "$(jobs_for_build)" "${files[@]}"
}

# All static checks, the cheapest first.
check_sources() {
    begin "format" 30
    check_format
    begin "linters, on files added since 0.6.0" 90
    lint_new_files
    begin "GCC, on changed files" 90
    check_changes_with_gcc
    begin "clang-tidy, on files added since 0.6.0" 420
    tidy_new_files
}
