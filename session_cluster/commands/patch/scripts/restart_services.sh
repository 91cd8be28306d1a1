# shellcheck shell=sh
# Restarts the outdated services of each role in `roles`. A service is outdated if it still uses a file that an update
# has replaced. The script also starts any of these roles' services that are enabled but stopped.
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
