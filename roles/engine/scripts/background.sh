# shellcheck shell=sh
# Starts a script as a transient systemd service, which continues after the kit has disconnected. An earlier service of
# the same name is stopped first.
. engine/scripts/parts/common.sh

replace_service() {
    systemctl stop "$service" 2>/dev/null || true
    printf '%s' "$text" >"/run/$service.sh"
    systemd-run --quiet --collect --unit="$service" sh "/run/$service.sh" 2>"$work/error"
}

wait_for_other_runs "$state" "$busy_timeout"
# systemd keeps the stopped service loaded as long as other units refer to it. During that time, systemd-run fails
# because the service name is taken, so retry.
await 20 replace_service || { cat "$work/error" >&2 && exit 1; }
