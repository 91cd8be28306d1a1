# shellcheck shell=sh
# Prints what all Redis hosts share, on the primary: the app's password, the password between Redis hosts, and
# the users of all apps. During a rotation, prints the next passwords. The kit keeps them in memory only and
# never logs them.
[ -s "$redis_password_file" ] && [ -s "$sentinel_password_file" ] || exit 1
next_password() { cat "$1.coming" 2>/dev/null || cat "$1"; }
printf 'app_password %s\n' "$(next_password "$redis_password_file")"
printf 'sentinel_password %s\n' "$(next_password "$sentinel_password_file")"
grep "^user " "$redis_users"
