# shellcheck shell=sh disable=SC2034,SC2317
# Installs what both slots share; each line of `texts` is a path and a base64-encoded text. The JVMs of an
# earlier format move into slots without a restart, because they can't save their sessions.
. engine/scripts/parts/common.sh
. app/scripts/parts/slots.sh
. app/scripts/parts/slot_changes.sh
. app/scripts/parts/actuator.sh
. app/scripts/parts/revisions.sh
. app/scripts/parts/earlier_formats.sh

override() { # override UNIT [OPTIONS]: without options, ends that
    file=/run/systemd/system/$1.d/zzz-upgrade.conf
    mkdir -p "${file%/*}"
    if [ "$#" = 2 ]; then printf '[Service]\n%b\n' "$2" >"$file"; else rm -f "$file"; fi
    systemctl daemon-reload
}

record_instance() {
    rm -rf "$slot_folder"
    mkdir -p "$slot_folder"
    cp -rp "$slot_files/." "$slot_folder/checked"
    slot_files=$slot_folder/checked
    write_record
    echo "$slot $process" >>"$work/instances"
}

is_main() { [ "$(slot_process)" = "$process" ]; }

move_into_slot() {
    override "$slot_unit" 'ExecStart=\nExecStart=/bin/sleep infinity\nNotifyAccess=all'
    systemctl start "$slot_unit"
    placeholder=$(slot_process)
    while IFS=: read -r _ controllers group; do
        for root in "/sys/fs/cgroup/${controllers#name=}" /sys/fs/cgroup/unified; do
            case "$group" in *"/$slot_unit") ;; *) continue ;; esac
            [ ! -e "$root$group/cgroup.procs" ] || echo "$process" >"$root$group/cgroup.procs"
        done
    done <"/proc/$placeholder/cgroup"
    NOTIFY_SOCKET=/run/systemd/notify systemd-notify --pid="$process"
    await 10 is_main || { say "systemd did not accept process $process for $slot_unit" && exit 1; }
    kill "$placeholder"
    override "$slot_unit"
}

wait_for_other_runs "$state" "$busy_timeout"
: >"$work/instances"
is_unchecked=''
if has_earlier_format; then
    adopt_folders
    runs_healthy_revision || is_unchecked=yes
    systemctl stop "session-cluster-$app_name-previous" 2>/dev/null || true
    for_each_instance record_instance
    # The candidate of an interrupted run.
    for stray in $(pgrep -u "$app_name" -f -- -Dsession-cluster.port=); do
        grep -q " $stray$" "$work/instances" || kill -KILL "$stray"
    done
    # Format 1 has a private /tmp, which systemd would delete.
    for folder in /tmp/systemd-private-*-"$unit"-*; do [ ! -e "$folder" ] || mv "$folder" "$folder.kept"; done
    override "$unit" 'KillMode=none\nExecStop=\nExecStopPost='
    systemctl stop "$unit"
    override "$unit"
    place_link "$slots/active" "$slot"
    rm -f "$configuration/instance.env" "$state/old-instance" "$state/starting" "$state/started-from"
    # Only the names of revisions contain a dot.
    sed -i '/\./!d' "$state/history"
elif [ ! -e "$slots" ]; then
    # It has never passed a health check.
    systemctl stop "$unit" 2>/dev/null || true
fi
install -d -m 0700 "$slots"
printf '%s\n' "$texts" | while read -r path text; do
    install -d -m 0755 "${path%/*}"
    place_decoded "$path" 0644 "$text"
done
# systemd 252 ignores a relative link.
place_link "${unit_file%.service}@.service.d" "$unit_file.d"
while read -r name process; do
    use_slot "$name"
    install_slot
    [ "$process" = 0 ] || move_into_slot
done <"$work/instances"
[ -z "$is_unchecked" ] || echo unknown >"$slot_runtime@$slot.sum"
systemctl enable --quiet "$unit"
systemctl start "$unit"
systemctl restart --no-block "$supervisor_unit"
