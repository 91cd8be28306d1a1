# shellcheck shell=sh
# Runs a shell command under the deploy lock, and prints the command's output if it fails.
. engine/scripts/parts/common.sh
wait_for_other_runs "$state" "$busy_timeout"
# wait_for_other_runs holds a flock on descriptor 9. Close that descriptor for the command, or a background process that
# the command starts would inherit the flock and block later steps.
sh -c "$command" >"$work/said" 2>&1 9>&- || {
    cat "$work/said"
    exit 1
}
