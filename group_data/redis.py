"""Settings of the Redis hosts."""

# How much of its host's memory Redis may use, in percent. A full Redis evicts the sessions that
# would expire next. None normally means 60. If the host is also an app server, None means 90 minus
# app_heap_percent, within the range 10 to 60. With None, a Redis that already has a limit is never
# shrunk to make room for the app. However, a limit above 60 is lowered to 60.
redis_memory_percent: int | None = None

# Whether the kit may take over a Redis that someone else has set up and that is in use. The kit
# replaces the Redis configuration and users, which locks out the existing clients.
adopt_redis = False
