"""Settings of the Redis hosts."""

# How much of its host's memory Redis may use, in percent. A full Redis evicts the sessions that
# would expire next (volatile-ttl). With None, the kit chooses the limit, normally 60. On a host
# that is also an app server, the kit chooses 90 minus app_heap_percent (at least 10, at most 60).
# If Redis already has a higher limit than the kit would choose, that limit is kept, up to 60
# percent.
redis_memory_percent: int | None = None

# Whether the kit may take over a Redis that someone else has set up and that is in use. The kit
# replaces the Redis configuration and users, which locks out the existing clients.
adopt_redis = False
