# shellcheck shell=sh
# Installs keepalived's files from the variable `file_lines`. Also removes the configuration of the unused virtual IPs,
# which the variable `left` lists. The host reverts the change unless the deploy confirms it within trial_seconds.
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. features/virtual_ip/scripts/parts/keepalived.sh
trial=$virtual_ip_trial

wait_for_other_runs "$state" "$busy_timeout"
lock_keepalived
begin_trial "$trial" "$trial_seconds" \
    "rm -rf $keepalived_conf $keepalived_folder
    cp -a $trial.over/before/. $(dirname "$keepalived_conf")
    $(loading)" \
    "[ ! -s $keepalived_conf ] || systemctl enable --quiet keepalived"
mkdir "$trial/before"
for path in "$keepalived_conf" "$keepalived_folder"; do
    [ ! -e "$path" ] || cp -a "$path" "$trial/before"
done

for address in $left; do rm -f "$keepalived_folder/$address.conf"; done
# Make the folder world-readable. It contains nginx's health check script, which keepalived runs as the user `nobody`.
install -d -m 0755 "$keepalived_folder"
printf '%s' "$file_lines" >"$work/file_lines"
while read -r mode path text; do place_decoded "$path" "$mode" "$text"; done <"$work/file_lines"
# Validate the configuration. Ignore SIGTERM, because `keepalived --config-test` can kill itself with that signal on
# Debian 12. The bug occurs if a configured script runs as another user (keepalived#2587).
if [ -n "$file_lines" ] && ! report=$(trap '' TERM && keepalived --config-test 2>&1); then
    say "keepalived rejects its configuration, which the host will revert: $report"
    exit 1
fi
sh -c "$(loading)"
