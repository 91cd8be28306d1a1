-- Made by the deploy. Deletes cache entries while Redis is nearly full; ARGV has the prefixes of their keys.
-- In ARGV, "@" marks the prefix of an app's sessions, and "!" the prefix of other data, which is always kept.
-- Returns the maxmemory-policy that the caller must set, or '' if the current policy is right.
local ROUNDS, SAMPLE = 50, 400
local caches, sessions, kept = {}, {}, {}
for _, word in ipairs(ARGV) do
    local marked = ({['@'] = sessions, ['!'] = kept})[word:sub(1, 1)]
    table.insert(marked or caches, marked and word:sub(2) or word)
end

local function info_field(section, name)
    return redis.call('INFO', section):match('\n' .. name .. ':([^\r\n]*)')
end

-- Returns the longest of the prefixes that a key has, or nil.
local function prefix_of(key, prefixes)
    local found
    for _, prefix in ipairs(prefixes) do
        if key:sub(1, #prefix) == prefix and (not found or #prefix > #found) then found = prefix end
    end
    return found
end

local function is_cache_key(key)
    local cache = prefix_of(key, caches)
    if not cache or prefix_of(key, sessions) or #(prefix_of(key, kept) or '') > #cache then return false end
    -- Spring's cache entries are strings. A hash under such a prefix may be a lock.
    return redis.call('TYPE', key).ok == 'string'
end

local maxmemory = tonumber(info_field('memory', 'maxmemory'))
local function is_fuller_than(share)
    return info_field('memory', 'used_memory') - info_field('memory', 'mem_not_counted_for_evict') > share * maxmemory
end

-- Starts when Redis is 80 % full, and continues down to 75 %. Returns whether cache entries may be left.
local function delete_cache_entries()
    for round = 1, ROUNDS do
        if not is_fuller_than(round == 1 and 0.8 or 0.75) then break end
        local deleted = 0
        for _ = 1, SAMPLE do
            local key = redis.call('RANDOMKEY')
            if key and is_cache_key(key) then deleted = deleted + redis.call('UNLINK', key) end
        end
        if deleted == 0 then return false end
    end
    return true
end

-- Returns a sample of the sessions, in the order in which they expire.
local function expiring_sessions()
    local found = {}
    for _ = 1, SAMPLE do
        local key = redis.call('RANDOMKEY')
        local namespace = key and prefix_of(key, sessions)
        if namespace and prefix_of(key, {namespace .. 'sessions:'}) then
            local left = redis.call('PTTL', key)
            if left > 0 then table.insert(found, {key = key, left = left}) end
        end
    end
    table.sort(found, function(one, other) return one.left < other.left end)
    return found
end

-- Redis's own count of evictions misses these, so the kit adds this one, whose value is RUN_ID:COUNT.
local function count_evictions(count)
    local key, process = '{{ redis_evictions_key }}', info_field('server', 'run_id')
    local earlier = (redis.call('GET', key) or ''):match(process .. ':(%d+)') or 0
    redis.call('SET', key, process .. ':' .. (earlier + count))
end

-- Evicts as volatile-ttl does, but only sessions. That policy would begin with the locks, as they expire first.
local function evict_sessions()
    local count = 0
    for _ = 1, ROUNDS do
        local found = is_fuller_than(0.96) and expiring_sessions() or {}
        if #found == 0 then break end
        for position = 1, math.ceil(#found / 10) do
            if is_fuller_than(0.96) then count = count + redis.call('DEL', found[position].key) end
        end
    end
    if count > 0 then count_evictions(count) end
end

-- noeviction keeps Redis from evicting sessions while cache entries are left, and from ever evicting other data.
local policy = 'volatile-ttl'
if #kept > 0 then policy = 'noeviction' end
if maxmemory > 0 and info_field('replication', 'role') == 'master' then
    if #caches > 0 and delete_cache_entries() then
        policy = 'noeviction'
    elseif #kept > 0 then
        evict_sessions()
    end
end
return info_field('memory', 'maxmemory_policy') == policy and '' or policy
