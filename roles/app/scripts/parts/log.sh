# shellcheck shell=sh disable=SC2154
# Prints the app's log for roles/roll/failure.py, without stack frames.

print_log() { # print_log SINCE [PROCESS]: SINCE is a Unix time; leaves out the lines of PROCESS
    journalctl -q -a -u "$unit" --since "@$1" -o short-unix |
        sed -e "/^[^ ]* [^ ]* [^ ]*\[${2:-}\]: /d" -e 's/^[^ ]* [^ ]* [^ ]*\[[0-9]*\]: //' \
            -e '/^[[:space:]]*at /d' -e 's/^/log: /' | tail -n 2000 2>/dev/null || true
}
