# shellcheck shell=sh
# Installs the service that deletes cache entries in Redis to make room for sessions. Each line of `texts` is the path
# and the base64-encoded content of one of the service's files.
. engine/scripts/parts/common.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
printf '%s\n' "$texts" | while read -r path text; do
    place_decoded "$path" 0644 "$text"
done
systemctl daemon-reload
systemctl enable --quiet "$redis_room_unit"
systemctl restart "$redis_room_unit"
