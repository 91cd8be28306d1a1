-- Runs in the temporary Redis that has loaded a backup, and moves one batch of keys to the live Redis on the same host.
-- A key that already exists in the live Redis keeps its current value.
-- Returns how many sessions were moved, how many already existed, and how many keys remain to be moved.
-- ARGV: the port of the live Redis, the size of the batch in bytes, and the admin password of the live Redis.
local port, limit, password = ARGV[1], tonumber(ARGV[2]), ARGV[3]
local came, were, bytes = 0, 0, 0

while bytes < limit do
    local key = redis.call("RANDOMKEY")
    if not key then
        break
    end
    local is_session = key:find(":sessions:[^:]+$") and 1 or 0
    bytes = bytes + redis.call("MEMORY", "USAGE", key)
    local said = redis.pcall(
        "MIGRATE", "127.0.0.1", port, key, 0, 30000, "AUTH2", "default", password
    )
    if not said.err then
        -- MIGRATE replies NOKEY instead of OK if the key has just expired. Don't count such a key as moved.
        came = came + (said.ok == "OK" and is_session or 0)
    elseif said.err:find("BUSYKEY") then
        were = were + is_session
        redis.call("DEL", key)
    else
        return said
    end
end
return { came, were, redis.call("DBSIZE") }
