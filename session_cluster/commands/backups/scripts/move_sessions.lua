-- Runs in the temporary Redis that has loaded a backup, and moves one batch of keys to the live Redis on the same host.
-- A key that already exists in the live Redis keeps its current value.
-- Returns how many sessions were moved, how many already existed, and how many keys remain to be moved.
-- ARGV: the prefix of Spring Session's keys, the port of the live Redis, the size of the batch in bytes, and the admin
-- password of the live Redis.
local sessions, port, limit, password = ARGV[1] .. "sessions:", ARGV[2], tonumber(ARGV[3]), ARGV[4]
local expires = sessions .. "expires:"
local came, were, bytes = 0, 0, 0

-- Returns OK, BUSYKEY if the live Redis has the key, or NOKEY if the key is missing here or has just expired.
local function move(key)
    bytes = bytes + (redis.call("MEMORY", "USAGE", key) or 0)
    local said = redis.pcall("MIGRATE", "127.0.0.1", port, key, 0, 30000, "AUTH2", "default", password)
    if said.err and not said.err:find("BUSYKEY") then
        error(said)
    end
    redis.call("DEL", key)
    return said.ok or "BUSYKEY"
end

-- The indexed repository's "expires" key follows its session. If the live Redis has the session without that key, the
-- visitor has logged out, and the key would make the session count as alive.
local function move_session(id)
    local outcome = move(sessions .. id)
    if outcome == "OK" then
        came = came + 1
        move(expires .. id)
    elseif outcome == "BUSYKEY" then
        were = were + 1
    end
    redis.call("DEL", expires .. id)
end

while bytes < limit do
    local key = redis.call("RANDOMKEY")
    if not key then
        break
    elseif key:sub(1, #expires) == expires then
        move_session(key:sub(#expires + 1))
    elseif key:sub(1, #sessions) == sessions and redis.call("TYPE", key).ok == "hash" then
        move_session(key:sub(#sessions + 1))
    else
        move(key)
    end
end
return { came, were, redis.call("DBSIZE") }
