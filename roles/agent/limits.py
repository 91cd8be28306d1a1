"""The limits that the control machine and the hosts must agree on. Times are in seconds.

A slot is one of the two JVM instances of an app server. While a slot restarts, the hold service on
each load balancer holds (delays) the slot's requests.

After a deploy, the old slot may drain, serving only its existing visitors. The `linger` setting
gives the drain time. At the drain deadline, the app server restarts the old slot with the active
release. The load balancers get no notice of that restart, and rely on their own clocks to hold the
requests at the same time.
"""

# How long the deploy lock lasts without a renewal, and how often a run (one execution of a kit
# command) renews it.
LEASE_SECONDS = 90
RENEW_SECONDS = 15
# If a run hasn't renewed the lock for this long (two missed renewals), the hosts consider the run
# dead and roll back any restart that it left unfinished. The hosts don't wait for the lock to
# expire, because visitors' requests are being held.
SILENCE_SECONDS = 40
# How long a step (a script that changes a host) waits for another run's step to finish. A step can
# still be running on the host after its run has died.
BUSY_TIMEOUT = 300

# The minimum drain time, so that all hosts learn the drain deadline before it passes.
LEAST_LINGER = 15
# From the drain deadline, load balancers hold a slot's requests this long even if its port is open,
# so that the app server can stop the JVM. After a run has died, they wait equally long for the app
# server to stop any new JVM that has not passed its health checks.
STOP_SECONDS = 6
# The app server may begin the restart only within this range of seconds after the drain deadline.
# The rest of STOP_SECONDS allows for stopping the JVM and for clock skew.
EARLIEST_RESTART, LATEST_RESTART = 1, STOP_SECONDS // 2
# A slot without sessions isn't stopped this close to its drain deadline, because the load balancers
# would mistake the stop for a restart and hold requests.
NO_STOP_SECONDS = 5 * STOP_SECONDS
# A JVM may load a file of saved sessions only if the file is younger than this. Requests are never
# held this long. So if the file is older, its visitors may have been served elsewhere meanwhile,
# and loading the file could revive sessions that have ended.
SAVED_SESSIONS_SECONDS = 15 * 60
# The timeout for each phase of a handover, which moves in-memory sessions to the new JVM.
HANDOVER_SECONDS = 90
# How long a run waits for sessions to move into or out of Redis. After this timeout, the JVMs
# continue the move by themselves.
MOVE_SECONDS = 600
# How long a slot that is about to stop may take to finish its requests, and to close streams that
# have been idle for 3 s.
LET_GO_SECONDS = 5
# How long the kit waits for a JVM to test whether its sessions can be serialized. The JVM limits
# the test to 2 s, but can exceed that limit if the app's serialization code blocks.
INSPECTION_SECONDS = 5
# The timeout for stopping an app that was started by hand. It equals systemd's default.
OLD_STOP_SECONDS = 90

# How often the hold service checks the backends: with waiting requests, and without any.
HOLD_POLL_SECONDS, HOLD_IDLE_POLL_SECONDS = 0.05, 0.5
# How many held requests are released per check. The number is well below the 100 connections that
# fit into Tomcat's default accept queue.
RELEASED_AT_ONCE = 25
# How long the hold service waits for a backend to accept released requests before releasing more.
QUEUE_SECONDS = 5
# The hold service's connect timeout, and how long the service skips a backend after such a timeout.
PROBE_SECONDS, UNREACHABLE_SECONDS = 0.3, 2

# The health check of a load balancer counts the errors within this period.
RECENT_ERRORS_SECONDS = 300
# A slot is unhealthy if it has crashed this often within this time.
MANY_CRASHES, CRASH_SECONDS = 2, 600
# How long the `status` command keeps reporting that a hung JVM was restarted.
HUNG_SECONDS = 24 * 3600
# If an app server runs two JVMs and has less memory available than this, it stops the JVM that
# isn't active.
MIN_AVAILABLE_MB = 48
# The maximum number of stored revisions (a release plus its settings). The `keep_releases` setting
# alone would not limit that number, because each change of settings adds a revision of the same
# release.
MOST_REVISIONS = 50
