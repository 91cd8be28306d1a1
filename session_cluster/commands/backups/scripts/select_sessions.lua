-- Runs in the temporary Redis while it loads a backup, when no key can expire yet. Counts the app's sessions as of the
-- backup's time, and deletes everything that must not be restored now. It changes no session and no expiry.
-- ARGV: the prefix of Spring Session's keys, the backup's Unix time, and which sessions to keep: "all", or their keys.
local prefix, taken, wanted = ARGV[1], tonumber(ARGV[2]) * 1000, ARGV[3]
local sessions = prefix .. "sessions:"
local time = redis.call("TIME")
local now = time[1] * 1000 + time[2] / 1000
local JAVA = "\172\237\0\5"

-- Reads a number from a session. Returns nil if the field is missing, or the app has a serializer of its own.
local function number_in(key, field)
    local value = redis.call("HGET", key, field) or ""
    if value:sub(1, #JAVA) ~= JAVA then
        return tonumber(value:match('^%["java%.lang%.Long",(%d+)%]$') or value:match("^%-?%d+$"))
    elseif value:find("java.lang.Long", 1, true) then
        return (struct.unpack(">i8", value:sub(-8)))
    elseif value:find("java.lang.Integer", 1, true) then
        return (struct.unpack(">i4", value:sub(-4)))
    end
end

local function expiry_of(key)
    local expiry = redis.call("PEXPIRETIME", key)
    return expiry < 0 and math.huge or expiry
end

-- The TTL of a session's hash isn't enough. Spring Session's indexed repository keeps the hash for five minutes after
-- the end. It marks a timeout with the TTL of an "expires" key, and a logout with a maxInactiveInterval of 0.
local function end_of(id)
    local key = sessions .. id
    local used, seconds = number_in(key, "lastAccessedTime"), number_in(key, "maxInactiveInterval")
    if seconds == 0 then
        return 0
    end
    local timeout = used and seconds and seconds > 0 and used + seconds * 1000 or math.huge
    return math.min(timeout, expiry_of(key), expiry_of(sessions .. "expires:" .. id))
end

-- An entry of the indexes by user and by expiry time is a serialized "ID" or "expires:ID".
local function id_in(entry)
    local text = entry:sub(1, #JAVA) == JAVA and entry:sub(8) or entry
    return text:match('([^:"]+)"?$')
end

local is_wanted = {}
for key in wanted:gmatch("%S+") do
    is_wanted[key] = true
end

local alive, ended, is_dropped, indexes = 0, 0, {}, {}
for _, key in ipairs(redis.call("KEYS", "*")) do
    local kind = redis.call("TYPE", key).ok
    local id = kind == "hash" and key:sub(1, #sessions) == sessions and key:sub(#sessions + 1)
    if id and redis.call("HEXISTS", key, "rehearsal") == 1 then
        -- A temporary copy of a session, on which a deploy was testing a new release.
        is_dropped[id] = true
    elseif id then
        local ends = end_of(id)
        if ends > taken then
            alive = alive + 1
        else
            ended = ended + 1
        end
        is_dropped[id] = ends <= now or nil
    elseif kind == "set" or kind == "zset" then
        indexes[key] = kind
    end
end

for _, key in ipairs(redis.call("KEYS", "*")) do
    if key:sub(1, #prefix) ~= prefix or not (wanted == "all" or is_wanted[key]) then
        redis.call("DEL", key)
    end
end
for id in pairs(is_dropped) do
    redis.call("DEL", sessions .. id, sessions .. "expires:" .. id, sessions .. id .. ":idx")
end
-- Only the end of a stored session removes its entries, so those of a dropped session would stay forever.
for key, kind in pairs(indexes) do
    local entries = kind == "set" and redis.call("SMEMBERS", key) or redis.call("ZRANGE", key, 0, -1)
    for _, entry in ipairs(entries) do
        if is_dropped[id_in(entry)] then
            redis.call(kind == "set" and "SREM" or "ZREM", key, entry)
        end
    end
end

-- Nobody gets this script's reply, so leave the counts in a database that is never restored. They are written last,
-- because parts/second_redis.sh takes them as proof that the script has finished.
redis.call("SELECT", 1)
redis.call("MSET", "session-cluster:alive", alive, "session-cluster:ended", ended)
