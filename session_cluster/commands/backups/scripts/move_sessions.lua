-- Moves a batch of keys to the Redis that apps use on this host. Keys that already exist there don't change.
-- Returns how many sessions were moved, how many already existed, and how many keys are left.
-- ARGV: the port of that Redis, the size of the batch in bytes, and its administrator's password.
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
        -- A key that has just expired is not counted.
        came = came + (said.ok == "OK" and is_session or 0)
    elseif said.err:find("BUSYKEY") then
        were = were + is_session
        redis.call("DEL", key)
    else
        return said
    end
end
return { came, were, redis.call("DBSIZE") }
