# shellcheck shell=sh
# Prints the app's Redis password. During a password rotation, a second line has the new password. The kit keeps this
# output in memory only, and never logs it.
for file in "$redis_password_file" "$redis_password_file.coming"; do
    [ ! -s "$file" ] || printf '%s\n' "$(cat "$file")"
done
