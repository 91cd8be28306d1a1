# shellcheck shell=sh
# Rotates the passwords of Redis and Sentinel on this host. Every client has a valid password at all times.
# A rotation calls this script three times, in this order:
#   action=accept  Gives each user a second valid password, called the next password.
#   action=use     Switches to the next passwords. This host then uses them to connect to the other Redis hosts.
#                  The old passwords remain valid.
#   action=forget  Revokes the old passwords, which no client uses any more.
# Each step is safe to repeat. The script changes no ACL permissions, and leaves the Redis users of other apps alone.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/sentinel_host.sh
. redis/scripts/parts/redis_passwords.sh

ask() { # ask UNIT [COMMAND...]: without a command, reads commands from standard input
    case $1 in
    "$redis_server") way=$(redis_options "$port") ;;
    *) way=$(sentinel_options) ;;
    esac
    shift
    # shellcheck disable=SC2086
    REDISCLI_AUTH=$(cat "$redis_admin_password_file") timeout 5 "$redis_cli" $way "$@" 2>&1 || true
}

# Sends commands to Redis or Sentinel, and fails unless every reply is OK. The commands come from standard input, so
# that process lists don't show passwords. A stopped service is skipped: it reads its files when it starts.
tell() { # tell UNIT
    systemctl is-active --quiet "$1" || return 0
    ask "$1" >"$work/said"
    [ "$(sort -u "$work/said")" = OK ] || {
        say "$1 rejected its new passwords: $(grep -vx OK "$work/said" | head -n 1)"
        return 1
    }
}

# Prints the name and password file of each user whose password is rotated on this host.
logins() {
    for login in "default $redis_admin_password_file" "$app_name $redis_password_file" \
        "$sentinel_user $sentinel_password_file"; do
        [ ! -s "${login#* }" ] || echo "$login"
    done
}

# The variable `begins` is "yes" when the operator starts a rotation. The variable is empty when a deploy finishes an
# interrupted rotation.
prepare() { # prepare FILE PASSWORD: stores the next password; generates one if PASSWORD is "" and begins=yes
    if [ -n "$2" ] && [ "$(cat "$1")" = "$2" ]; then
        rm -f "$1.coming"
    elif [ -n "$2" ] || [ -n "$begins" ]; then
        ensure_password "$1.coming" "$2"
    fi
}

# Writes the hashes of all valid passwords to the ACL file, and applies them to the running service. ACL LOAD isn't
# used, because before Redis 7.4 it would close every app's connections.
save_users() { # save_users USERS_FILE UNIT
    logins | while read -r name file; do
        echo "$name $(password_hashes "$file")"
    done >"$work/sums"
    place "$1.saved" 0640 "$(awk 'NR == FNR { name = $1; sub(/^[^ ]* /, ""); sums[name] = $0; next }
        $1 == "user" && $2 in sums { gsub(/ #[0-9a-f]+/, ""); sub(/^user [^ ]* on/, "& " sums[$2]) }
        { print }' "$work/sums" "$1")
"
    chown "$redis_account:$redis_account" "$1.saved"
    mv "$1.saved" "$1"
    sed 's/^\([^ ]*\) /ACL SETUSER \1 resetpass /' "$work/sums" | tell "$2"
}

save_all_users() {
    is_loaded=$([ "$(cat "$redis_loaded" 2>/dev/null)" != "$(installed_checksum)" ] || echo yes)
    save_users "$redis_users" "$redis_server"
    [ -z "$is_loaded" ] || installed_checksum >"$redis_loaded"
    [ ! -s "$sentinel_password_file" ] || save_users "$sentinel_users_file" "$sentinel_service"
}

use_next_passwords() {
    logins | while read -r _ file; do
        [ -s "$file.coming" ] || continue
        (umask 077 && hash_of "$file" >>"$file.leaving")
        mv "$file.coming" "$file"
    done
    [ -s "$sentinel_password_file" ] || return 0
    secret=$(cat "$sentinel_password_file")
    printf 'CONFIG SET masterauth %s\nCONFIG REWRITE\n' "$secret" | tell "$redis_server"
    printf 'SENTINEL SET %s auth-pass %s\nSENTINEL CONFIG SET sentinel-pass %s\n' \
        "$redis_group" "$secret" "$secret" | tell "$sentinel_service"
}

# Closes the connections that logged in with an old password. Redis keeps them authenticated even after the password is
# revoked. A connection is closed if it is older than its user's current password file. Replication links are left open,
# because a disconnected replica may need a full resync.
end_older_connections() { # end_older_connections UNIT
    logins | while read -r name file; do
        echo "$name $(($(now) - $(stat -c %Y "$file")))"
    done >"$work/ages"
    ask "$1" client list | awk 'NR == FNR { since[$1] = $2; next }
        {
            for (i = 1; i <= NF; i++) {
                at = index($i, "=")
                field[substr($i, 1, at - 1)] = substr($i, at + 1)
            }
            user = field["user"]
            if (user in since && field["age"] + 0 > since[user] + 1 && field["flags"] !~ /[SM]/)
                print "CLIENT KILL ID", field["id"]
        }' "$work/ages" - >"$work/older"
    [ ! -s "$work/older" ] || ask "$1" <"$work/older" >/dev/null
}

wait_for_other_runs "$redis_state" "$busy_timeout"
# Skip a new Redis host, which has no passwords to rotate. redis.sh gives it passwords later.
[ -s "$redis_admin_password_file" ] || exit 0
case "$action" in
accept)
    prepare "$redis_admin_password_file" ""
    # On a replica, app_password and sentinel_password hold the next passwords of the primary.
    [ ! -s "$redis_password_file" ] || prepare "$redis_password_file" "$app_password"
    [ ! -s "$sentinel_password_file" ] || prepare "$sentinel_password_file" "$sentinel_password"
    save_all_users
    ;;
use) use_next_passwords ;;
forget)
    logins | while read -r _ file; do
        rm -f "$file.leaving"
    done
    save_all_users
    end_older_connections "$redis_server"
    [ ! -s "$sentinel_password_file" ] || end_older_connections "$sentinel_service"
    ;;
esac
