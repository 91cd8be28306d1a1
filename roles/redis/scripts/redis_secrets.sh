# shellcheck shell=sh
# Runs on the primary, and prints the secrets that all Redis hosts share: the app's password, the password for
# replication and Sentinel, and the ACL users of all apps. During a password rotation, the script prints the new
# passwords, which are in the files that end in .coming. The kit keeps the output in memory only and never logs it.
[ -s "$redis_password_file" ] && [ -s "$sentinel_password_file" ] || exit 1
next_password() { cat "$1.coming" 2>/dev/null || cat "$1"; }
printf 'app_password %s\n' "$(next_password "$redis_password_file")"
printf 'sentinel_password %s\n' "$(next_password "$sentinel_password_file")"
grep "^user " "$redis_users"
