# shellcheck shell=sh
# Runs a shell command under the deploy lock, and prints the command's output if it fails.
. engine/scripts/parts/common.sh
wait_for_other_runs "$state" "$busy_timeout"
# wait_for_other_runs has taken a flock on descriptor 9. If the command started a background process, that process would
# inherit the flock and block the kit's later scripts. So close descriptor 9 for the command.
sh -c "$command" >"$work/said" 2>&1 9>&- || {
    cat "$work/said"
    exit 1
}
