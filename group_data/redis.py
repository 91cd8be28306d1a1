"""Settings of the Redis hosts."""

# How much of its host's memory Redis may use, in percent. When it is full, it evicts the sessions
# that would expire next (volatile-ttl). None is 60, or on an app server what app_heap_percent
# leaves minus 10; a Redis that already has more keeps it.
redis_memory_percent: int | None = None

# Whether the kit may take over a Redis that is in use and that it has not set up. Its settings and
# users are replaced by the kit's, which locks out its clients.
adopt_redis = False
