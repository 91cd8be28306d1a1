# shellcheck shell=sh
# Deletes the app's cache entries, and prints how many it deleted. The variable `caches` lists the key prefixes to
# delete, such as "cache:". The variable `others` lists exceptions that must be kept, such as "cache:locks:".
. engine/scripts/parts/common.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$redis_password
export REDISCLI_AUTH
[ -z "$leading" ] || client="$client -h $(sh -c "$leading")"

# A Lua script scans and deletes the keys inside Redis, because a key may contain bytes that the shell can't handle.
# SCAN is limited to the Redis type "string", which Spring uses for cache entries.
some='local function has(key, prefixes)
    for prefix in prefixes:gmatch("%S+") do
        if key:sub(1, #prefix) == prefix then return true end
    end
end
local found, count = redis.call("SCAN", ARGV[1], "COUNT", 2000, "TYPE", "string"), 0
for _, key in ipairs(found[2]) do
    if has(key, ARGV[2]) and not has(key, ARGV[3]) then count = count + redis.call("UNLINK", key) end
end
return found[1] .. " " .. count'

cursor=0 deleted=0
while :; do
    # shellcheck disable=SC2086
    reply=$($client eval "$some" 0 "$cursor" "$caches" "$others")
    case "$reply" in "" | *[!0-9\ ]*) say "Redis answered: ${reply:-nothing}" && exit 1 ;; esac
    cursor=${reply% *} deleted=$((deleted + ${reply#* }))
    [ "$cursor" != 0 ] || break
done
say "$deleted"
