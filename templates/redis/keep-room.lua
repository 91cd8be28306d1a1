-- Made by the deploy. Deletes cache entries while Redis is nearly full; ARGV has the prefixes of their keys.
-- Returns the maxmemory-policy that keep-room.sh must set, or '' if the current policy is right.
local function told(section, name)
    return redis.call('INFO', section):match('\n' .. name .. ':([^\r\n]*)')
end

local function is_of_a_cache(key)
    for _, beginning in ipairs(ARGV) do
        if key:sub(1, #beginning) == beginning then return true end
    end
end

local most = tonumber(told('memory', 'maxmemory'))
local function fills(share) return tonumber(told('memory', 'used_memory')) > share * most end

-- While cache entries are left to delete, noeviction keeps Redis from evicting sessions. Once none are found,
-- volatile-ttl lets Redis evict the sessions that expire first.
local asked = 'volatile-ttl'
if #ARGV > 0 and most > 0 and told('replication', 'role') == 'master' then
    asked = 'noeviction'
    local rounds = 0
    while rounds < 50 and fills(rounds == 0 and 0.8 or 0.75) do
        rounds = rounds + 1
        local deleted = 0
        for _ = 1, 400 do
            local key = redis.call('RANDOMKEY')
            if key and is_of_a_cache(key) then deleted = deleted + redis.call('UNLINK', key) end
        end
        if deleted == 0 then
            asked = 'volatile-ttl'
            break
        end
    end
end
return told('memory', 'maxmemory_policy') == asked and '' or asked
