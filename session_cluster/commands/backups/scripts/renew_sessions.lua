-- Deletes everything but an app's sessions, and extends them by the time that has passed since the snapshot.
-- ARGV: the prefix of their keys, and how many milliseconds have passed.
local prefix, passed = ARGV[1], tonumber(ARGV[2])

-- Spring also checks when a session was last used: a serialized Java Long, or digits in JSON.
local function later(time)
    if time:sub(1, 4) == "\172\237\0\5" then
        return time:sub(1, -9) .. struct.pack(">I8", struct.unpack(">I8", time:sub(-8)) + passed)
    end
    return (time:gsub(("%d"):rep(13), function(digits)
        return string.format("%.0f", tonumber(digits) + passed)
    end))
end

for _, key in ipairs(redis.call("KEYS", "*")) do
    local ends = redis.call("PEXPIRETIME", key)
    -- A rehearsal may have had copies of sessions at that moment.
    if key:sub(1, #prefix) ~= prefix or redis.pcall("HEXISTS", key, "rehearsal") == 1 then
        redis.call("DEL", key)
    elseif ends > 0 then
        redis.call("PEXPIREAT", key, string.format("%.0f", ends + passed))
    end
    if redis.call("TYPE", key).ok == "hash" then
        local used = redis.call("HGET", key, "lastAccessedTime")
        if used then
            redis.call("HSET", key, "lastAccessedTime", later(used))
        end
    end
end
