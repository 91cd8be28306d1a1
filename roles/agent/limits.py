"""The limits on which runs, load balancers and app servers must agree. Times are in seconds."""

# Until a lock that isn't renewed is free, and between a run's renewals.
LEASE_SECONDS = 90
RENEW_SECONDS = 15
# After two missed renewals, the hosts end a restart by themselves, because visitors are waiting.
SILENCE_SECONDS = 40
# A step waits this long for the last step of a run whose control machine died.
BUSY_TIMEOUT = 300

# Load balancers and servers must both know the end of `linger` before it comes.
LEAST_LINGER = 15
# From the end of `linger`, load balancers hold a slot's requests this long, so that its server can
# stop it. They wait as long for a server to replace the candidate of a dead run.
STOP_SECONDS = 6
# The server begins that restart when the requests are held, or not at all. The rest of
# STOP_SECONDS is for the stop itself, and for clocks that differ.
EARLIEST_RESTART, LATEST_RESTART = 1, STOP_SECONDS // 2
# This close to the end of `linger`, load balancers would take a slot's stop for that restart.
NO_STOP_SECONDS = 5 * STOP_SECONDS
# Requests aren't held for longer than this, so older saved sessions may have ended since.
SAVED_SESSIONS_SECONDS = 15 * 60
# A JVM gets this long for each phase of a handover, in which it reads or writes all sessions.
HANDOVER_SECONDS = 90
# A move into Redis or out of it is awaited this long. After that, the JVMs finish it by themselves.
MOVE_SECONDS = 600
# A slot that should stop gets this long to end its requests, and streams that are idle for 3 s.
LET_GO_SECONDS = 5
# A JVM gives an inspection up after 2 s, unless the app's code blocks it.
INSPECTION_SECONDS = 5
# An adopted app gets as long for its stop as systemd gives a unit by default.
OLD_STOP_SECONDS = 90

# The hold service looks at the backends this often: while requests wait, and while none does.
HOLD_LOOK_SECONDS, HOLD_REST_SECONDS = 0.05, 0.5
# It releases this many with each look: Tomcat's queue has room for 100 new connections.
RELEASED_AT_ONCE = 25
# It waits this long for a backend to take them, before it releases more.
QUEUE_SECONDS = 5
# Its limit for a connection to a backend, and its pause after one that got no answer.
PROBE_SECONDS, UNREACHABLE_SECONDS = 0.3, 2

# A load balancer's health counts the errors of this time.
RECENT_ERRORS_SECONDS = 300
# A slot is unhealthy if it has crashed this often within this time.
MANY_CRASHES, CRASH_SECONDS = 2, 600
# For so long, the status mentions a JVM that has hung.
HUNG_SECONDS = 24 * 3600
# With less available memory, a host stops its second JVM.
LEAST_MB = 48
# Settings change more often than releases, so `keep_releases` doesn't limit the revisions.
MOST_REVISIONS = 50
