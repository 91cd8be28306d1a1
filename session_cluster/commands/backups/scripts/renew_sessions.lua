-- Runs in the temporary Redis that loads a backup. Deletes all keys except the app's sessions, and postpones each
-- session's expiry by the age of the backup. A session then has as much time left as it had when the backup was taken.
-- ARGV: the prefix of the session keys, and the age of the backup in milliseconds.
local prefix, passed = ARGV[1], tonumber(ARGV[2])

-- Adds the age of the backup to a session's lastAccessedTime, because Spring Session also uses that field to decide
-- whether the session has expired. The value is either a serialized Java Long, or JSON with a 13-digit timestamp.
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
    -- Also delete hashes with the field "rehearsal". They are temporary copies of sessions, on which a deploy was
    -- testing a new release when the backup was taken.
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
