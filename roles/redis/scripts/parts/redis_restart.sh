# shellcheck shell=sh disable=SC2046
# Finds out if the new configuration needs a restart of Redis, and why.

# The kit restarts Redis to change any of these directives. CONFIG SET rejects all of them except `port`. Changing the
# port at runtime would break the calling script, redis.sh, which would send its remaining commands to the old port.
fixed="aclfile appenddirname appendfilename daemonize dir logfile pidfile port supervised"
live_port=$port

ask_redis() {
    REDISCLI_AUTH=$(cat "$redis_admin_password_file" 2>/dev/null) \
        "$redis_cli" $(redis_options "$live_port") "$@" 2>/dev/null
}

# Sets live_port to the port on which Redis responds: the new port, or else the port in the installed files.
find_redis() {
    written=$(cat "$redis_settings" "$redis_conf" 2>/dev/null | sed -n '/^port / { s///p; q; }')
    for live_port in "$port" "$written"; do
        [ "$(ask_redis config get port | head -n 1)" != port ] || return 0
    done
    return 1
}

dataset_bytes() { ask_redis info memory | sed -n 's/^used_memory_dataset:\([0-9]*\).*/\1/p'; }

running_value() { ask_redis config get "$1" | tail -n 1; }

desired_value() { # desired_value DIRECTIVE: its configured value, in the format of CONFIG GET
    value=$(redis_tls_value "$1")
    [ -n "$value" ] || value=$(printf '%s\n' "$configuration" | sed -n "s/^$1 //p")
    case "$value" in
    *mb) echo "$((${value%mb} * 1024 * 1024))" ;;
    '""') ;;
    *) printf '%s' "$value" ;;
    esac
}

# Prints why the running Redis needs a restart for its new configuration, one reason per line.
reasons_to_restart() {
    if ! find_redis; then
        echo "can't log in with the password in $redis_admin_password_file"
        return
    fi
    for directive in $fixed; do
        found=$(running_value "$directive")
        expected=$(desired_value "$directive")
        [ "$found" = "$expected" ] || echo "$directive from ${found:-nothing} to ${expected:-nothing}"
    done
}

persistence_info() { ask_redis info persistence | sed -n "s/^$1:\([a-z0-9]*\).*/\1/p"; }

# Makes a running Redis write an append-only file if it has none. The new configuration enables appendonly, so the
# restarted Redis will ignore its RDB dump. Without an append-only file, Redis would start empty.
write_append_only_file() {
    [ "$(running_value appendonly)" = no ] || return 0
    ask_redis config set appendonly yes | grep -qx OK || {
        say "Redis can't write its append-only file, so it is not restarted: see its log"
        return 1
    }
    limit=$(($(now) + rewrite_timeout))
    until [ "$(persistence_info aof_rewrite_in_progress)" = 0 ] &&
        [ "$(persistence_info aof_rewrite_scheduled)" = 0 ] &&
        [ "$(persistence_info aof_last_bgrewrite_status)" = ok ]; do
        if [ "$(now)" -ge "$limit" ]; then
            say "Redis did not write its append-only file within $rewrite_timeout s: see its log"
            return 1
        fi
        poll_sleep
    done
}

# Fails while systemd is waiting to restart a crashed Redis. With several Redis hosts, this delay gives Sentinel time to
# promote a replica. If the deploy started a crashed primary during the delay, that Redis would still be the primary.
# It would then reject writes until its replicas had resynchronised.
has_no_restart_pending() { [ "$(systemctl show -p SubState --value "$redis_server")" != auto-restart ]; }

# Sets `way` to the method that applies the new configuration: start, restart, or change (at runtime). Must be called
# before Redis's files are replaced, because only the old files contain the port on which Redis is listening.
choose_restart_method() {
    way=start
    systemctl is-active --quiet "$redis_server" || return 0
    reasons_to_restart >"$work/reasons"
    way=change
    [ ! -s "$work/reasons" ] || way=restart
}
