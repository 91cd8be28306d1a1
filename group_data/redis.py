"""Settings of the Redis hosts."""

# How much of its host's memory Redis may use, in percent. A full Redis evicts the sessions that
# would expire next (volatile-ttl). None means 60. If the host is also an app server, None means 90
# minus app_heap_percent (at least 10, at most 60). A Redis that already has a higher limit keeps
# that limit, up to 60.
redis_memory_percent: int | None = None

# Whether the kit may take over a Redis that someone else has set up and that is in use. The kit
# replaces the Redis configuration and users, which locks out the existing clients.
adopt_redis = False
