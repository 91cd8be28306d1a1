# shellcheck shell=sh disable=SC2154
# Stores and hashes Redis's passwords on this host. During a rotation, two more files can exist next to the FILE that
# holds the current password:
#   FILE.coming    the next password, which is already valid
#   FILE.leaving   the hashes of earlier passwords, which remain valid until the rotation's last step
# Old and new passwords are valid together, so no client is locked out. The files also let an interrupted rotation
# resume.

ensure_password() { # ensure_password FILE PASSWORD: stores PASSWORD; if it is "", keeps FILE or generates a password
    if [ -n "$2" ]; then
        [ "$(cat "$1" 2>/dev/null)" = "$2" ] || place "$1" 0600 "$2"
    else
        [ -s "$1" ] || (umask 077 && od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$1")
    fi
}

hash_of() { printf '%s' "$(cat "$1")" | sha256sum | cut -d' ' -f1; }

password_hashes() { # password_hashes FILE: prints the hashes of all valid passwords, in Redis's ACL format
    {
        hash_of "$1"
        [ ! -s "$1.coming" ] || hash_of "$1.coming"
        cat "$1.leaving" 2>/dev/null || true
    } | sort -u | sed 's/^/#/' | paste -sd' ' -
}

installed_checksum() { cat "$redis_settings" "$redis_users" 2>/dev/null | sha256sum; }
