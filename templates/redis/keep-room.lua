-- Made by the deploy. Deletes cache entries while Redis is nearly full; ARGV has the prefixes of their keys.
-- A prefix with "!" in front is an exception, whose keys are kept.
-- Returns the maxmemory-policy that keep-room.sh must set, or '' if the current policy is right.
local function info_field(section, name)
    return redis.call('INFO', section):match('\n' .. name .. ':([^\r\n]*)')
end

local function is_cache_key(key)
    local is_cache = false
    for _, prefix in ipairs(ARGV) do
        if '!' .. key:sub(1, #prefix - 1) == prefix then return false end
        is_cache = is_cache or key:sub(1, #prefix) == prefix
    end
    return is_cache
end

local maxmemory = tonumber(info_field('memory', 'maxmemory'))
local function is_fuller_than(share) return tonumber(info_field('memory', 'used_memory')) > share * maxmemory end

-- While cache entries are left to delete, noeviction keeps Redis from evicting sessions. Once none are found,
-- volatile-ttl lets Redis evict the sessions that expire first.
local policy = 'volatile-ttl'
if #ARGV > 0 and maxmemory > 0 and info_field('replication', 'role') == 'master' then
    policy = 'noeviction'
    -- Deleting starts when Redis is 80 % full, and continues down to 75 %.
    local rounds = 0
    while rounds < 50 and is_fuller_than(rounds == 0 and 0.8 or 0.75) do
        rounds = rounds + 1
        local deleted = 0
        for _ = 1, 400 do
            local key = redis.call('RANDOMKEY')
            if key and is_cache_key(key) then deleted = deleted + redis.call('UNLINK', key) end
        end
        if deleted == 0 then
            policy = 'volatile-ttl'
            break
        end
    end
end
return info_field('memory', 'maxmemory_policy') == policy and '' or policy
