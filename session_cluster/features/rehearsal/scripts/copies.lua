-- Makes, examines and deletes copies of live sessions inside Redis. The kit tests a new release on these copies (a
-- rehearsal). The arguments are Spring Session's key namespace, an action, and that action's arguments. Each call does
-- little work, because a running script blocks all other Redis clients.
local namespace = ARGV[1]
local sessions = namespace .. ':sessions:'
-- Spring Session's indexed repository has an "expires" key for each session, and notifies the app when that key is
-- deleted or expires.
local expires = sessions .. 'expires:'
-- The names of two fields in a session's hash. ACCESSED is Spring Session's time of the last request. This script adds
-- the field MARK to each copy, to recognise the copy even if the app changes the session ID.
local MARK, ACCESSED = 'rehearsal', 'lastAccessedTime'
-- This attribute marks a session that Spring Security has expired. The visitor is logged out at the next request.
local ENDED = 'sessionAttr:org.springframework.session.security.SpringSessionBackedSessionInformation.EXPIRED'
-- Substrings that reveal an OAuth refresh token. The first letter is omitted, so that both refreshToken and
-- OAuth2RefreshToken match. A plain substring search is much faster than a Lua pattern.
local REFRESH_TOKEN = { 'efreshToken', 'efresh_token', 'efresh-token', 'EFRESH_TOKEN' }
local actions = {}

-- Scans one batch of the keys with `prefix`. Returns the next cursor, followed by the result of `visit` for each key.
local function scan(cursor, prefix, visit)
  local found = redis.call('SCAN', cursor, 'MATCH', prefix .. '*', 'COUNT', 250)
  local lines = { found[1] }
  for _, key in ipairs(found[2]) do
    lines[#lines + 1] = visit(key, redis.call('TYPE', key).ok, key:sub(#prefix + 1))
  end
  return lines
end

local function set_of(...)
  local set = {}
  for _, member in ipairs({ ... }) do set[member] = true end
  return set
end

local function has(key, field) return redis.call('HEXISTS', key, field) == 1 end

-- Returns a line for each live session: ID, TTL in seconds, size, and a checksum of the attribute names. Skips sessions
-- that expire within `least_seconds`. Also skips the kit's test sessions, whose IDs are the remaining arguments.
function actions.list(cursor, least_seconds, ...)
  local is_test = set_of(...)
  return scan(cursor, sessions, function(key, kind, id)
    if kind ~= 'hash' or is_test[id] or not id:find('^[%w._-]+$') then return end
    local seconds = redis.call('TTL', key)
    if seconds >= 0 and seconds <= tonumber(least_seconds) then return end
    local fields, size, was_accessed = redis.call('HKEYS', key), 0, false
    for _, field in ipairs(fields) do
      if field == MARK or field == ENDED then return end
      was_accessed = was_accessed or field == ACCESSED
      size = size + redis.call('HSTRLEN', key, field)
    end
    if not was_accessed then return end
    table.sort(fields)
    return table.concat({ id, seconds, size, redis.sha1hex(table.concat(fields, ' ')) }, ' ')
  end)
end

local function names_refresh_token(text)
  for _, name in ipairs(REFRESH_TOKEN) do
    if text:find(name, 1, true) then return true end
  end
end

-- Makes two copies of a session. The copy with the ID `trial` is for the new release. The copy with the ID `control` is
-- for the running release, for comparison. Attributes with a refresh token are omitted. If the app used the token from
-- a copy, the real visitor's token would become invalid.
function actions.copy(seconds, id, trial, control)
  local accessed = redis.call('HGET', sessions .. id, ACCESSED)
  if not accessed then return 'ended' end
  local copy, extent = sessions .. trial, 'whole'
  local content = redis.call('HGETALL', sessions .. id)
  redis.call('COPY', sessions .. id, copy)
  -- Spring deserializes every field, so MARK needs a valid serialized value. Reuse the access time.
  redis.call('HSET', copy, MARK, accessed)
  redis.call('EXPIRE', copy, seconds)
  for n = 1, #content, 2 do
    if names_refresh_token(content[n]) or names_refresh_token(content[n + 1]) then
      redis.call('HDEL', copy, content[n])
      extent = 'partly'
    end
  end
  redis.call('COPY', copy, sessions .. control)
  return table.concat({ 'copied', trial, control, extent }, ' ')
end

-- Searches a session's serialized values for the given Java class names, and reports the first name that occurs.
function actions.find(id, ...)
  local values = redis.call('HVALS', sessions .. id)
  for _, class in ipairs({ ... }) do
    for _, value in ipairs(values) do
      if value:find(class, 1, true) then return 'contains ' .. class end
    end
  end
  return 'none'
end

-- Deletes copies, and returns a line for each: "ID used|unused [indexed]". "used" means that the app has accessed the
-- copy. "indexed" means that Spring Session's indexes may still list the copy (see actions.unindex).
function actions.delete(cursor)
  return scan(cursor, sessions, function(key, kind, id)
    if kind ~= 'hash' or not has(key, MARK) then return end
    local times = redis.call('HMGET', key, MARK, ACCESSED)
    redis.call('UNLINK', key)
    local is_indexed = redis.call('EXISTS', expires .. id) == 1
    if is_indexed then
      -- Rename the "expires" key before deleting it, so that the app isn't notified that a session has ended.
      redis.call('RENAME', expires .. id, key)
      redis.call('UNLINK', key)
    end
    return id .. (times[1] == times[2] and ' unused' or ' used') .. (is_indexed and ' indexed' or '')
  end)
end

-- Removes the given session IDs from Spring Session's indexes by user and by expiry time. An index entry is a
-- serialized string that ends with the 36-character ID. With a JSON serializer, a closing quote follows the ID.
function actions.unindex(cursor, ...)
  local is_copy = set_of(...)
  local function remove(command, key, members)
    for _, member in ipairs(members) do
      if is_copy[member:gsub('"$', ''):sub(-36)] then redis.call(command, key, member) end
    end
  end
  return scan(cursor, namespace .. ':', function(key, kind)
    if kind == 'set' then remove('SREM', key, redis.call('SMEMBERS', key)) end
    if kind == 'zset' then remove('ZREM', key, redis.call('ZRANGE', key, 0, -1)) end
  end)
end

return actions[ARGV[2]](unpack(ARGV, 3))
