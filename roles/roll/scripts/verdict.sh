# shellcheck shell=sh
# The second part of an app server's turn, after the health checks with test visitors. Stores the running
# revision as healthy or, if failed_gate says that a check failed, restores the last healthy one.
# Its output and exit codes are those of turn.sh.
. engine/scripts/parts/common.sh
. roll/scripts/parts/gates.sh
. app/scripts/parts/actuator.sh
. app/scripts/parts/log.sh
. app/scripts/parts/readiness.sh
. roll/scripts/parts/revisions.sh
. roll/scripts/parts/history.sh
. roll/scripts/parts/placing.sh
interval=0.25

wait_for_other_runs "$state" "$busy_timeout"
find_port
[ "$how" != restore ] || revision=$(cat "$state/previous")
if [ -z "$failed_gate" ] && stays_up; then
    keep_installed
    remove_old "$keep_releases"
    exit 0
fi
# Rust's coreutils read no names of weekdays and time zones.
since=$(TZ=UTC systemctl show -p ExecMainStartTimestamp --value "$unit" | cut -d' ' -f2,3)
go_back "$failed_gate" "$(TZ=UTC date -d "$since" +%s)"
