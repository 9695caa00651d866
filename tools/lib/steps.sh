# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Runs named steps, and remembers which have not passed. Needs common.sh.

# unfinished_steps FOLDER STEP…: prints those that failed, or that an interrupted run did not reach.
unfinished_steps() {
    local step
    for step in "${@:2}"; do
        [[ ! -e $1/$step ]] || echo "$step"
    done
}

# run_steps FOLDER FUNCTION STEP…: calls FUNCTION with each step in a subshell, also after a failure. FOLDER has a file
# for each unfinished step. Do not call this in a condition: bash would ignore failures inside the steps.
run_steps() {
    local folder=$1 function=$2 step status started result results=()
    shift 2
    mkdir -p "$folder"
    (cd "$folder" && touch -- "$@")
    for step in "$@"; do
        started=$SECONDS
        set +e
        (
            set -e
            "$function" "$step"
        )
        status=$?
        set -e
        ((status != 130)) || exit 130
        result=FAILED
        if ((status == 0)); then
            result=passed
            rm -f -- "$folder/$step"
        fi
        results+=("$(printf '%-10s %s  %s' "$step" "$result" "$(elapsed $((SECONDS - started)))")")
    done
    say "finished in $(elapsed $SECONDS)"
    printf '    %s\n' "${results[@]}"
}
