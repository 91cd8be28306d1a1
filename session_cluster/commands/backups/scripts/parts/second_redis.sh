# shellcheck shell=sh disable=SC2154,SC2034
# Functions that load $folder/sessions.rdb into a second, temporary Redis, which runs beside the live Redis and listens
# only on a private Unix socket.

second=
trap '[ -z "$second" ] || kill -KILL "$second" 2>/dev/null || true; rm -rf "$work" "$folder"' EXIT

give_up() {
    say "$*"
    exit 1
}

as_redis_writes_it() { # as_redis_writes_it COMMAND...: prints COMMAND in the format of an append-only file
    printf '*%s\r\n' "$#"
    for word in "$@"; do
        printf '$%s\r\n%s\r\n' "$(printf '%s' "$word" | wc -c)" "$word"
    done
}

# Prints the TLS options for the temporary Redis, if the live Redis uses TLS. The temporary Redis sends keys to the live
# Redis with MIGRATE. The option tls-cluster is what makes MIGRATE use TLS, even though no Redis Cluster is involved.
tls_options() {
    certificate=$(redis_tls_value tls-cert-file)
    [ -z "$certificate" ] || echo "--tls-cluster yes --tls-cert-file $certificate" \
        "--tls-key-file $certificate --tls-ca-cert-file $certificate"
}

# Runs a command as Redis's system user instead of root. That user owns the temporary Redis's folder, and could plant a
# symlink in the folder to make root access any file.
as_redis() { setpriv --reuid "$redis_account" --regid "$redis_account" --clear-groups "$@"; }

ask_temporary_redis() { as_redis "$redis_cli" -s "$folder/socket" "$@" 2>&1; }

# Starts the temporary Redis, and waits until it has loaded the backup of the Unix time TAKEN. That Redis then holds the
# unexpired sessions among WANTED, which is "all", "none" or a list of keys. Sets `alive_count` and `ended_count` to the
# numbers of the backup's sessions that were alive and over at TAKEN.
#
# If Redis loaded the backup as a plain snapshot, it would drop the expired sessions before they are counted. But Redis
# expires no keys while it replays an append-only file. So this function builds an append-only file of two parts: the
# snapshot, and select_sessions.lua.
load() { # load TAKEN WANTED
    mkdir "$folder/appendonlydir"
    mv "$folder/sessions.rdb" "$folder/appendonlydir"
    as_redis_writes_it EVAL "$selection" 0 "$sessions" "$1" "$2" >"$folder/appendonlydir/select.aof"
    printf 'file %s seq 1 type %s\n' sessions.rdb b select.aof i \
        >"$folder/appendonlydir/appendonly.aof.manifest"
    chown -R "$redis_account:$redis_account" "$folder"
    # The OOM score makes the kernel kill this temporary Redis first if the host runs out of memory.
    # shellcheck disable=SC2046
    setpriv --reuid "$redis_account" --regid "$redis_account" --clear-groups --pdeathsig KILL \
        "$redis_server" --port 0 --unixsocket "$folder/socket" --dir "$folder" --logfile "$folder/log" \
        $(tls_options) --save "" --appendonly yes --appendfsync no --auto-aof-rewrite-percentage 0 \
        --oom-score-adj absolute --oom-score-adj-values 1000 1000 1000 9>&- &
    second=$!
    until [ "$(ask_temporary_redis ping)" = PONG ]; do
        kill -0 "$second" 2>/dev/null ||
            give_up "Redis can't load the backup: $(as_redis tail -n 5 "$folder/log")"
        poll_sleep
    done
    alive_count=$(ask_temporary_redis -n 1 get session-cluster:alive)
    ended_count=$(ask_temporary_redis -n 1 get session-cluster:ended)
    case "$alive_count" in
    [0-9]*) ;;
    *) give_up "Redis can't read the sessions in the backup: $(as_redis tail -n 5 "$folder/log")" ;;
    esac
}
