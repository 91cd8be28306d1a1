# shellcheck shell=sh
# Starts a script as a service, which goes on after the run has ended. It replaces the previous one.
. engine/scripts/parts/common.sh

replace_service() {
    systemctl stop "$service" 2>/dev/null || true
    printf '%s' "$text" >"/run/$service.sh"
    systemd-run --quiet --collect --unit="$service" sh "/run/$service.sh" 2>"$work/error"
}

wait_for_other_runs "$state" "$busy_timeout"
# systemd keeps the name of a stopped service until the units that refer to it have gone.
await 20 replace_service || { cat "$work/error" >&2 && exit 1; }
