"""The limits that the control machine and the hosts must agree on. Times are in seconds.

A slot is one of the two JVM instances of an app server. While a slot restarts, the hold service on
each load balancer holds (delays) the slot's requests.

After a deploy, the old slot may drain, serving only its existing visitors. The `linger` setting
gives the drain time, whose end is called the drain deadline. At that deadline, the app server
restarts the old slot with the active release. The app server doesn't notify the load balancers.
Instead, each load balancer starts to hold requests when its own clock reaches the deadline.
"""

# How long the deploy lock lasts without a renewal, and how often a run (one execution of a kit
# command) renews it.
LEASE_SECONDS = 90
RENEW_SECONDS = 15
# The hosts consider a run dead if it hasn't renewed the lock for this long (two missed renewals).
# The hosts then roll back any restart that the run left unfinished. Visitors' requests are held
# until that rollback, so the hosts don't wait for the full LEASE_SECONDS.
SILENCE_SECONDS = 40
# How long a step (a script that changes a host) waits for another run's step to finish. A step can
# still be running on the host after its run has died.
BUSY_TIMEOUT = 300

# The minimum drain time, so that all hosts learn the drain deadline before it passes.
LEAST_LINGER = 15
# How long the load balancers keep holding a slot's requests although the slot's port is open. This
# gives the app server time to stop the slot's JVM. The wait begins at either of two events:
# - The drain deadline passes. The app server is about to stop the old JVM.
# - A run dies during a restart. The app server is about to kill the new, unchecked JVM.
STOP_SECONDS = 6
# An app server may begin to restart a draining slot only within this window, in seconds after the
# drain deadline. The load balancers wait only STOP_SECONDS for the slot's port to close. The window
# ends halfway through that wait, to leave time for the JVM's shutdown and for clock skew.
EARLIEST_RESTART, LATEST_RESTART = 1, STOP_SECONDS // 2
# A draining slot is normally stopped once it has no sessions, but not within this time before or
# after its drain deadline. The load balancers would mistake such a stop for the scheduled restart,
# and would hold requests for a JVM that never starts.
NO_STOP_SECONDS = 5 * STOP_SECONDS
# A starting JVM ignores a file of saved sessions that is older than this. During such a long
# downtime, the slot's visitors may have continued on another JVM and logged out. Loading the file
# would revive their old sessions.
SAVED_SESSIONS_SECONDS = 15 * 60
# How long one database migration may log nothing before its JVM counts as hung, unless the setting
# readiness_timeout is longer.
MIGRATION_SECONDS = 3600
# The timeout for each phase of a handover, which moves in-memory sessions to the new JVM.
HANDOVER_SECONDS = 90
# How long a run waits for sessions to move into or out of Redis. After this timeout, the JVMs
# continue the move by themselves.
MOVE_SECONDS = 600
# A session can't leave its JVM while it has an open request. This is how long the kit waits for
# open requests to end. The JVM closes idle event streams after 3 s, which is within this limit.
LET_GO_SECONDS = 5
# How long the kit waits for a JVM to test whether its sessions can be serialized. The JVM limits
# the test to 2 s, but can exceed that limit if it is busy, or the app's serialization code blocks.
INSPECTION_SECONDS = 10
# The timeout for stopping an app that was started by hand. It equals systemd's default.
OLD_STOP_SECONDS = 90

# The intervals at which the hold service checks the backends. The first applies while requests are
# being held, and the second at all other times.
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
# The minimum available memory on an app server that runs two JVMs. Below this limit, the server
# stops the JVM that isn't active.
MIN_AVAILABLE_MB = 48
# The maximum number of stored revisions (a release plus its settings). The `keep_releases` setting
# alone would not limit that number, because each change of settings adds a revision of the same
# release.
MOST_REVISIONS = 50

# Spring's session timeout, for a JVM whose environment has none.
DEFAULT_SESSION_SECONDS = 1800
# The highest upload_limit_mb, which also stands for an app's "unlimited".
MOST_UPLOAD_MB = 1024
