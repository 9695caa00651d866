# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Runs each language's linter on the files added since 0.6.0. Needs common.sh, packages.sh and build.sh.
: "${root:?}" "${tidy_packages:?}"

readonly lint_base=96bd070
readonly lint_tools=$root/build/lint-tools
readonly biome_version=2.2.4
readonly web_lint_tools=$root/build/biome-$biome_version
readonly biome=$web_lint_tools/node_modules/.bin/biome

# Installs ruff and mypy into build/, unless the pinned versions are there.
need_python_linters() {
    local pins=$root/tools/lib/lint-requirements.txt log=$root/build/lint-tools.log
    cmp -s "$pins" "$lint_tools/installed.txt" && return
    { /usr/bin/python3 -m venv --clear "$lint_tools" && "$lint_tools/bin/pip" install -r "$pins"; } >"$log" 2>&1 || {
        tail -n 5 "$log" >&2
        die "pip cannot install ruff and mypy; the full output is in build/lint-tools.log"
    }
    cp "$pins" "$lint_tools/installed.txt"
}

# Installs Biome into build/, unless the pinned version is there.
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
    clang++-19 -std=c++20 -fPIC -shared -fno-rtti -isystem /usr/lib/llvm-19/include "$source" -o "$plugin" &&
        sha256sum "$source" "$plugin" "$(command -v clang-tidy-19)" >"$plugin.sums"
}

# tidy_files FILE…: runs clang-tidy on the files as one translation unit, with the flags of the first. It does nothing
# if they passed before and nothing that the check reads has changed.
tidy_files() {
    local sums file option options=("--load=$PWD/build/tidy/own_code.so" --checks=scout-own-code) filter
    sums=build/tidy/passed/$(sha256sum <<<"$*" | cut -c 1-16)
    sha256sum --check --status "$sums" 2>/dev/null && return
    mkdir -p "$(dirname "$sums")"
    rm -f -- "$sums.read"
    for file in "${@:2}"; do
        echo "#include \"$PWD/$file\""
    done >"$sums.h"
    for option in -include "$PWD/$sums.h" -Xclang -sys-header-deps -Xclang -header-include-file -Xclang "$PWD/$sums.read"; do
        options+=("--extra-arg=$option")
    done
    filter=$(IFS='|' && echo "/($*)\$")
    clang-tidy-19 --quiet -p build/tidy --header-filter="$filter" --extra-arg=-fno-caret-diagnostics "${options[@]}" "$1" ||
        return 1
    sort -u "$sums.read" | xargs -d '\n' sha256sum "$@" {.,tests}/.clang-tidy CMakePresets.json cmake/*.cmake \
        tests/lint/tidy/own_code.cpp "$(command -v clang-tidy-19)" >"$sums.new" && mv "$sums.new" "$sums"
}

# Prints one line of files for each run of clang-tidy. Most of its time goes into library headers, so the files of a
# product folder share a run, as they share a unit in the build.
tidy_groups() {
    local file folder
    local -A groups=()
    for file in "$@"; do
        [[ $file != *.cpp || $file == tests/* || $file == bench/* ]] || groups[${file%/*}]+="$file "
    done
    for file in "$@"; do
        folder=${file%/*}
        if [[ -z ${groups[$folder]:-} ]]; then
            echo "$file"
        elif [[ $file == *.h ]]; then
            groups[$folder]+="$file "
        fi
    done
    for folder in "${!groups[@]}"; do
        echo "${groups[$folder]% }"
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
    need_tidy_plugin || return
    export -f tidy_files
    mapfile -t groups < <(tidy_groups "$@")
    printf '%s\n' "${groups[@]}" |
        xargs -L 1 -P "$(jobs_for_build)" bash -c 'trap "echo finished" EXIT; tidy_files "$@"' tidy_files |
        number_steps "${#groups[@]}" | show_progress "clang-tidy runs" '^\[([0-9]+)/([0-9]+)\]$' '^$'
}

# go vet checks whole packages.
lint_go() {
    local folder
    dirname "$@" | sort -u | while IFS= read -r folder; do
        (cd "$folder" && go vet .) || return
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
    local files file python=() typed=() shell=() go=() web=() failed=()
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
            *.go) go+=("$file") ;;
            *.sh) shell+=("$file") ;;
            *) if head -n 1 "$root/$file" | grep -qE '^#!.*[/ ](ba)?sh$'; then shell+=("$file"); fi ;;
        esac
    done <<<"$files"
    need_python_linters
    ((${#web[@]} == 0)) || need_web_linter
    run_linter ruff "$lint_tools/bin/ruff" check --quiet -- "${python[@]}"
    run_linter mypy "$lint_tools/bin/mypy" --no-error-summary -- "${typed[@]}"
    run_linter shellcheck shellcheck --external-sources -- "${shell[@]}"
    run_linter biome "$biome" check --error-on-warnings -- "${web[@]}"
    run_linter "go vet" lint_go -- "${go[@]}"
    run_linter clang-format clang-format-19 --dry-run --Werror -- "${new_cpp_files[@]}"
    ((${#failed[@]} == 0)) || die "these linters have findings, printed above: ${failed[*]}"
}

tidy_new_files() {
    local failed=()
    run_linter clang-tidy lint_cpp -- "${new_cpp_files[@]}"
    ((${#failed[@]} == 0)) || die "clang-tidy has findings, printed above"
}
