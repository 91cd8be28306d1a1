# shellcheck shell=sh disable=SC2016
# Sends the requests of a rehearsal, which tests a release on copies of live sessions. The variable `requests` lists
# them in the format of a curl configuration file. The script prints:
# - the status of each response;
# - the session cookies that the app has set;
# - the classes that the app could not deserialize, according to its log. After a serialVersionUID mismatch, the line
#   also has the UID that is stored in the session.
# Response bodies and log messages never leave the host, because they contain visitors' data.
. engine/scripts/parts/common.sh

cd "$work"
began=$(date +%s.%N)
printf '%s' "$requests" | timeout "$seconds" curl -q --parallel --parallel-max 2 --no-progress-meter -K - 2>&1 |
    grep '^status ' >statuses || true
cat statuses
grep -sHioE "^set-cookie: ($cookies)=[[:alnum:]+/=._-]*" [0-9]* | sed 's/^\([0-9]*\):[^ ]*/cookie \1/' >issued
cat issued
grep -qv ' 2..$' statuses || [ -s issued ] || exit 0
timeout 5 journalctl --sync 2>/dev/null || true
errors='InvalidClassException: |ClassNotFoundException: |ClassCastException: class |does not exist in class '
errors="$errors"'|resolve type id .|construct instance of .|Unrecognized [a-z]+ "[^"]*" \(class |reference chain: '
errors="$errors|Cannot locate class ."
class='[[:alnum:]_]+(\.[[:alnum:]_$]+)+'
stored="InvalidClassException: ($class); local class incompatible: stream classdesc serialVersionUID = (-?[0-9]{1,19}),"
journalctl -q -u "$slot_units" --since "@$began" -o cat |
    sed -nE -e "s/.*$stored.*/class \\1 \\3/p" -e "s/.*($errors)($class).*/class \\2/p" | sort -u | head -n 20
