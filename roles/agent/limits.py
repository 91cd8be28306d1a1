"""The limits that the control machine and the hosts must agree on. Times are in seconds.

A slot is one of the two JVM instances of an app server. While a slot restarts, the load balancers
hold (delay) its requests. A draining slot restarts with the active release after the time that the
`linger` setting gives.
"""

# How long the deploy lock lasts without a renewal, and how often a run (one execution of a kit
# command) renews it.
LEASE_SECONDS = 90
RENEW_SECONDS = 15
# After two missed renewals, the hosts consider the run dead and roll back its unfinished restart.
# They don't wait for the lock to expire, because visitors' requests are being held.
SILENCE_SECONDS = 40
# How long a step waits for another run's step, which may outlive its control machine.
BUSY_TIMEOUT = 300

# The minimum `linger`, so that load balancers and app servers learn the deadline before it passes.
LEAST_LINGER = 15
# When `linger` ends, load balancers hold a slot's requests this long, so that the app server can
# stop the JVM. After a run has died, they wait equally long for the app server to stop any new JVM
# that has not passed its health checks.
STOP_SECONDS = 6
# The window after the end of `linger` in which the app server may begin the restart. The rest of
# STOP_SECONDS allows for the stop itself and for clock skew.
EARLIEST_RESTART, LATEST_RESTART = 1, STOP_SECONDS // 2
# An unused slot isn't stopped this close to the end of `linger`, because the load balancers would
# mistake the stop for a restart and hold requests.
NO_STOP_SECONDS = 5 * STOP_SECONDS
# The maximum age of sessions saved on disk that a JVM may load. Requests are never held this long,
# so the visitors of older sessions have not been waiting, and their sessions may have ended.
SAVED_SESSIONS_SECONDS = 15 * 60
# The timeout for each phase of a handover, which moves in-memory sessions to the new JVM.
HANDOVER_SECONDS = 90
# How long the kit waits for sessions to move into or out of Redis. The JVMs then finish unattended.
MOVE_SECONDS = 600
# How long a slot that is about to stop may take to finish its requests, and to close streams that
# have been idle for 3 s.
LET_GO_SECONDS = 5
# The timeout for testing whether sessions can be serialized. The JVM aborts the test after 2 s,
# unless the app's code blocks.
INSPECTION_SECONDS = 5
# The timeout for stopping an app that was started by hand. It equals systemd's default.
OLD_STOP_SECONDS = 90

# How often the hold service checks the backends: with waiting requests, and without any.
HOLD_POLL_SECONDS, HOLD_IDLE_POLL_SECONDS = 0.05, 0.5
# How many held requests are released per check. Tomcat's default accept queue has 100 places.
RELEASED_AT_ONCE = 25
# How long the hold service waits for a backend to accept released requests before releasing more.
QUEUE_SECONDS = 5
# The hold service's connect timeout, and how long it then skips the unreachable backend.
PROBE_SECONDS, UNREACHABLE_SECONDS = 0.3, 2

# The health check of a load balancer counts the errors within this period.
RECENT_ERRORS_SECONDS = 300
# A slot is unhealthy if it has crashed this often within this time.
MANY_CRASHES, CRASH_SECONDS = 2, 600
# How long the `status` command keeps reporting that a hung JVM was restarted.
HUNG_SECONDS = 24 * 3600
# If less memory than this is available, a host stops its second JVM.
MIN_AVAILABLE_MB = 48
# The maximum number of stored revisions (a release plus its settings). The `keep_releases` setting
# alone would not limit that number, because each change of settings adds a revision of the same
# release.
MOST_REVISIONS = 50
