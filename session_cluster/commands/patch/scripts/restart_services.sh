# shellcheck shell=sh
# For each role in `roles`, restarts the services that still use files that an update has replaced, and starts the
# enabled services that are stopped.
. engine/scripts/parts/common.sh
. commands/patch/scripts/parts/restarts.sh

wait_for_other_runs "$state" "$busy_timeout"
find_outdated
for role in $roles; do
    for each in $(units_of "$role"); do
        if is_outdated "$each"; then
            systemctl restart "$each"
        elif systemctl is-enabled --quiet "$each" 2>/dev/null; then
            systemctl start "$each"
        fi
    done
done
