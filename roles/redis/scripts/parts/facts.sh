# shellcheck shell=sh disable=SC2154
# Prints facts about a host's Redis, such as whether the app can log in, the number of sessions, and the replication
# state. roles/redis/facts.py parses the output.

# Sets found_options to the redis-cli options for connecting to this host's Redis. The port is read from the installed
# Redis configuration. The kit's setting redis_port is only a fallback, because Redis may still listen on the old port
# after the operator has changed the setting.
find_redis_options() {
    [ -z "${found_options:-}" ] || return 0
    installed_port=$(sed -n 's/^port //p' "$redis_settings" 2>/dev/null)
    found_options=$(redis_options "${installed_port:-$redis_port}")
}

# Prints the session namespace that was last deployed. The namespace is read from the first key pattern in the ACL of
# the app's Redis user.
print_installed_namespace() {
    sed -n "s/^user $app_name [^~]*~\([^ ]*\):\*.*/\1/p" "$redis_users" 2>/dev/null
}

query_redis_with_password() { # query_redis_with_password PASSWORD_FILE COMMAND...
    read -r password <"$1"
    shift
    # shellcheck disable=SC2086
    REDISCLI_AUTH=$password timeout 2 "$redis_cli" $found_options "$@" 2>/dev/null
}

# Prints a line for each real visitor's session among the Redis keys KEYS. The kit's test sessions and Spring Session's
# auxiliary keys are skipped. A line has the session's key and a flag. The flag is 1 if the session also has an
# `expires` key, which only Spring Session's indexed repository creates, and 0 otherwise.
# awk gets the secret session IDs on standard input, because arguments would be visible in process lists.
visitors_sessions() { # visitors_sessions KEYS
    printf '%s\n' "$test_session_ids" "$1" | awk -F: '
        NR == 1 { split($0, ids, " "); for (n in ids) is_test[ids[n]] = 1; next }
        /:sessions:expires:[^:]*$/ { has_expires[$NF] = 1 }
        /:sessions:[^:]*$/ && !/:expirations$/ && !($NF in is_test) { keys[$NF] = $0 }
        END { for (id in keys) print keys[id], has_expires[id] + 0 }'
}

# Prints how many of SESSIONS (the output of visitors_sessions) have been logged out. At a logout, the indexed
# repository deletes the `expires` key and sets maxInactiveInterval to 0, but keeps the session for five more minutes.
# So this function reads maxInactiveInterval from each session without an `expires` key. grep matches a 0 in JSON or in
# Java serialization.
#
# Spring Session's default repository creates no `expires` keys, so every session would need a query. The function
# therefore stops after 500 queries, and treats the remaining sessions as not logged out.
count_logged_out() { # count_logged_out SESSIONS
    printf '%s\n' "$1" | awk '/^[A-Za-z0-9:._-]+ 0$/ && ++asked <= 500 { print "hget", $1, "maxInactiveInterval" }' |
        query_redis_with_password "$redis_admin_password_file" --no-raw | grep -cE '^"0"$|xp(\\x00){4}"$'
}

# Prints the memory that each of up to 500 SESSIONS takes, on one line. Their order is random, so they are a fair sample.
print_session_sizes() { # print_session_sizes SESSIONS
    printf '%s\n' "$1" | awk '/^[A-Za-z0-9:._-]+ [01]$/ && ++asked <= 500 { print "memory usage", $1, "samples 0" }' |
        query_redis_with_password "$redis_admin_password_file" |
        awk '/^[0-9]+$/ { sizes = sizes " " $1 } END { if (sizes) print "redis_session_bytes" sizes }'
}

# Prints whether the app can log in, Redis's memory, and the number and size of the sessions. The sessions are listed as
# the administrator, because the app's user may lack the permission to list keys.
print_sessions() {
    find_redis_options
    case "$(query_redis_with_password "$redis_password_file" --user "$app_name" ping)" in
    *PONG*) echo "redis_answers yes" ;;
    *) return 0 ;;
    esac
    query_redis_with_password "$redis_admin_password_file" info | sed -n '
        s/^used_memory:\([0-9]*\).*/redis_used_bytes \1/p
        s/^maxmemory:\([0-9]*\).*/redis_limit_bytes \1/p
        s/^db0:.*expires=\([0-9]*\),avg.*/redis_expiring_keys \1/p'
    installed_namespace=$(print_installed_namespace)
    listed=$(query_redis_with_password "$redis_admin_password_file" \
        --scan --pattern "${installed_namespace:-$session_namespace}:sessions:*") || return 0
    listed=$(visitors_sessions "$listed")
    echo "sessions_in_redis $(($(printf '%s' "$listed" | grep -c .) - $(count_logged_out "$listed")))"
    print_session_sizes "$listed"
}

# Prints the replication state, a password checksum, and whether a password rotation is unfinished. The checksum covers
# the passwords that all Redis hosts must share.
print_replication() {
    find_redis_options
    query_redis_with_password "$redis_admin_password_file" info replication |
        awk -F: '{ sub(/\r$/, ""); found[$1] = substr($0, index($0, ":") + 1) }
            "role" in found { said = found["role"] " " found["master_host"] " " found["master_link_status"] }
            END { if (said != "") print "redis_replication " said }'
    [ ! -s "$redis_password_file" ] ||
        print_sum redis_secrets "$redis_password_file" "$sentinel_password_file"
    for kept in "$redis_password_file" "$redis_admin_password_file" "$sentinel_password_file"; do
        [ ! -s "$kept.coming" ] && [ ! -s "$kept.leaving" ] || echo "rotates_passwords yes"
    done
}

# The following functions inspect a Redis that the kit didn't set up.

query_unmanaged_redis() {
    REDISCLI_AUTH=$(cat "$redis_admin_password_file" 2>/dev/null) \
        timeout 2 "$redis_cli" -p "$found_port" "$@" 2>/dev/null
}

# Succeeds if Redis has data on disk. An empty Redis also leaves files when it stops, but none above 200 bytes.
has_files() {
    folder=$(sed -n 's/^dir //p' "$redis_conf")
    [ -n "$(find "${folder:-$redis_data_folder}" -type f -size +200c 2>/dev/null | head -n 1)" ]
}

print_found_redis() {
    [ -e "$redis_conf" ] || return 0
    echo "redis_version $("$redis_server" --version | sed -n 's/.* v=\([0-9.]*\).*/\1/p')"
    ! grep -q '^# Made by the deploy' "$redis_conf" || return 0
    if ! systemctl is-active --quiet "$redis_server"; then
        ! has_files || echo "found_redis stopped"
        return 0
    fi
    found_port=$(sed -n 's/^port //p' "$redis_conf" | tail -n 1)
    found_port=${found_port:-6379}
    keyspace=$(query_unmanaged_redis info keyspace)
    case "$keyspace" in
    *"# Keyspace"*) echo "found_redis runs" ;;
    *)
        echo "found_redis closed"
        return 0
        ;;
    esac
    echo "found_keys $(echo "$keyspace" | sed -n 's/^db[0-9]*:keys=\([0-9]*\).*/\1/p' |
        awk '{ sum += $1 } END { print sum + 0 }')"
    query_unmanaged_redis config get dir | sed -n '2s/^/found_folder /p'
    query_unmanaged_redis info stats | sed -n 's/^\(expired_keys\|keyspace_hits\|keyspace_misses\):[1-9].*/found_traffic \1/p'
    ! pgrep -a -x java | grep -qv -e -Dsession-cluster.port= || echo "found_jvm yes"
    # Skip the connection that runs this CLIENT LIST command.
    query_unmanaged_redis client list | grep -v ' cmd=client' |
        sed -n 's/.* addr=\([^ ]*\):[0-9]* .*/found_client \1/p' | sort -u
}

print_found_settings() {
    if [ -e "$redis_conf" ] && ! is_marked "$redis_conf" "$redis_settings"; then
        is_packaged "$redis_server" "$redis_conf" || echo "found_settings $redis_conf"
        [ ! -e "$redis_users" ] || echo "found_settings $redis_users"
    fi
    # Report sentinel.conf if someone has customised it. Sentinel rewrites the file at its first start, so even an
    # unedited file differs from the packaged version. The file therefore counts as customised only if it lists a
    # replica, another Sentinel, or a primary other than the package's default (mymaster).
    if [ -e "$sentinel_conf" ] && ! is_marked "$sentinel_conf" &&
        grep '^sentinel \(monitor\|known-\)' "$sentinel_conf" | grep -qv ' mymaster 127.0.0.1 6379 2$'; then
        echo "found_settings $sentinel_conf"
    fi
}

print_own_redis() {
    print_sum redis_files "$redis_settings" "$redis_users"
    if systemctl is-active --quiet "$redis_room_unit"; then
        # shellcheck disable=SC2086
        print_sum redis_room $redis_room_files
    elif [ -e "$redis_room_unit_file" ]; then
        echo "redis_room stopped"
    fi
    print_sessions
}

print_settings_and_users() {
    # Also read redis.conf, where the first kit version stored all settings.
    sed -n 's/^port /redis_listens /p; s/^maxmemory \([0-9]*\)mb$/redis_memory_mb \1/p' \
        "$redis_settings" "$redis_conf" 2>/dev/null
    awk '$1 == "user" {
        said = "redis_user " $2
        for (word = 3; word <= NF; word++) if ($word ~ /^~/) said = said " " $word
        print said
    }' "$redis_users"
}

print_redis_facts() {
    sed -n 's/^vm.overcommit_memory = /overcommits /p' "$sysctl_of_redis" 2>/dev/null
    [ ! -e "$redis_loaded" ] || { read -r loaded _ <"$redis_loaded" && echo "redis $loaded"; }
    [ ! -s "$redis_password_file" ] || print_own_redis
    [ ! -s "$redis_admin_password_file" ] || print_replication
    print_redis_tls
    print_found_redis
    print_found_settings
    [ ! -e "$redis_users" ] || print_settings_and_users
    [ -z "$plain_external_redis" ] ||
        timeout 10 getent ahosts "$plain_external_redis" | awk '$2 == "STREAM" { print "external_redis_address", $1 }'
}
