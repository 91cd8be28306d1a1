#!/usr/bin/env bash
# Starts the lab's Docker engine: the distribution's package, unless an engine is already running.
# usage: engine.sh start | stop     (stop only ends an engine that this script has started without systemd)
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=setup/privileges.sh
. setup/privileges.sh
seconds=60
folder=.lab/engine
pid_file=$folder/dockerd.pid
log=$folder/dockerd.log
export PATH="$PATH:/usr/sbin:/sbin"

answers() { docker info >/dev/null 2>&1; }

wait_until_it_answers() {
    local limit=$((SECONDS + seconds))
    until as_root docker info >/dev/null 2>&1; do
        if [ "$SECONDS" -ge "$limit" ]; then
            [ ! -e "$log" ] || tail -n 15 "$log" >&2
            echo "The Docker engine did not answer within $seconds s. See $log or" \
                "\`journalctl -u docker\`, fix the cause and repeat this command." >&2
            exit 1
        fi
        read -rt 0.2 <> <(:) || true
    done
}

start() {
    if answers; then
        return
    fi
    if command -v dockerd >/dev/null && as_root docker info >/dev/null 2>&1; then
        echo "$(id -un) may not use the running Docker engine. Run \`sudo usermod -aG docker" \
            "$(id -un)\`, log in again, and repeat this command." >&2
        exit 1
    fi
    setup/packages.sh engine
    echo "Starting the Docker engine …"
    if [ -d /run/systemd/system ]; then
        as_root systemctl enable --quiet --now docker
    else
        mkdir -p "$folder"
        as_root sh -c "setsid nohup dockerd >'$log' 2>&1 </dev/null & echo \$! >'$pid_file'"
    fi
    wait_until_it_answers
    if ! answers; then
        echo "Adding $(id -un) to the group docker, whose members can do all that root can …"
        as_root usermod -aG docker "$(id -un)"
        # The new group only applies after the next login, so give this user the socket until then.
        as_root chown "$(id -u)" /run/docker.sock
    fi
}

stop() {
    [ -e "$pid_file" ] || return 0
    local pid limit=$((SECONDS + seconds))
    pid=$(cat "$pid_file")
    if [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = dockerd ]; then
        # The shell's own kill, because a bare Debian lacks the program.
        as_root sh -c "kill $pid"
        while [ -e "/proc/$pid" ] && [ "$SECONDS" -lt "$limit" ]; do
            read -rt 0.2 <> <(:) || true
        done
    fi
    rm -rf "$folder"
}

case "${1:-}" in
start) start ;;
stop) stop ;;
*)
    echo "usage: engine.sh start | stop" >&2
    exit 2
    ;;
esac
