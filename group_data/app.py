"""Settings of the app servers."""

# The app: an executable Spring Boot JAR or WAR (2.7 to 4.2) on this machine. A * stands for the
# version, as in "target/shop-*.jar". Only one file may match; build by-products such as
# shop-1.0-plain.jar don't count.
app_jar = "sample-app/target/sample-app.jar"

# The port that the load balancers connect to. The app listens on its host's address only, not on
# localhost.
app_port = 8080

# The package that provides `java`. If the default package's Java is too old for the JAR, the deploy
# installs a newer OpenJDK of the distribution instead.
java_package = "default-jre-headless"

# The path of another `java` that you have installed on the app servers; java_package is then not
# installed. "" uses java_package.
java_command = ""

# app_heap_percent is the maximum heap, in percent of the host's memory. On a host that also runs
# Redis, leave room for redis_memory_percent. app_java_opts holds further JVM options.
app_heap_percent = 50
app_java_opts = ""

# The value of SPRING_PROFILES_ACTIVE, as "prod,eu" or a list. "" sets no profile, and None means
# "prod". If that would turn off the app's own profile or its configuration for the profile
# "default", the deploy is refused until you set spring_profiles.
spring_profiles: str | list[str] | None = None

# Further Spring properties, nested or dotted: {"logging.level.root": "WARN"}.
spring_properties: dict[str, object] = {}

# app_environment holds environment variables for the app: {"SHOP_CURRENCY": "KRW"}. app_secrets is
# a list of the names of secret variables, such as ["DB_PASSWORD"]. Their values come from this
# machine's environment, and are stored only on the app servers, in a file that only root can read.
# If a value has changed, the next deploy restarts the app.
app_environment: dict[str, str] = {}
app_secrets: list[str] = []

# A .env file on this machine with further variables, which are all treated as secrets: as for
# app_secrets, a rollback to another JAR keeps today's values.
app_env_file = ""

# Configuration and key files to upload to /etc/<app_name>/files, where only the app can read them.
# Maps each name to a local path: {"keystore.p12": "private/keystore.p12"}. Spring loads
# application.yml, application.properties and their profile variants from that folder. A rollback
# restores the files along with the environment variables, except for keys. See docs/apps.md.
app_files: dict[str, str] = {}

# Further folders that the app may write to, such as ["/srv/uploads"]. Missing folders are created
# for the app's user; existing ones keep their owner. The folders aren't synchronized between
# servers. See docs/apps.md.
app_folders: list[str] = []

# An existing user that the app runs as: "ubuntu", or with a group "ubuntu:www-data". The app then
# has that user's home and permissions, and runs without systemd's sandboxing. "" creates a
# dedicated user named after the app. `init --adopt`, which prepares the takeover of a hand-made
# site, sets app_user to the user that the site's app already runs as. See docs/apps.md.
app_user = ""

# The app's working directory if app_user is set; "" means /. The directory must exist on each app
# server. Spring reads application.yml and config/application.yml from it.
app_working_directory = ""

# The app's umask, as a string such as "0027". "" means "0077", or "0022" with app_user.
app_umask = ""

# A label such as "v2-3" to append to the release's identifier. The identifier starts with the JAR's
# SHA-256.
release_label = ""

# How many releases to keep on each server for rollbacks. The current and the previous one are
# always kept.
keep_releases = 5

# Only for `session-cluster rollback`: the app's version, release or revision (a release plus
# specific settings) to roll back to, as `session-cluster history` lists them. If you name a
# release, the rollback also restores the settings that the release last ran with. "" selects the
# previous revision. If the kit has taken over a hand-made site, "original" restores that site.
release = ""

# What is rolled back when a server fails a health check. "fleet": all servers that were already
# updated, so that every server runs the same release. "host": only the failed server.
rollback_on_failure = "fleet"

# Whether `session-cluster patch` may restart a site's only app server, or reboot a host for which
# no other host stands in. A reboot can take longer than nginx can delay requests, so visitors may
# get errors.
allow_downtime = False

# How app servers restart for a new release, session profile or settings. With "side_by_side"
# (blue-green), all servers start a second JVM at the same time. The second JVM gets the new
# visitors after passing all health checks. Each server needs memory for two JVMs and a second port
# (app_port + 10000, or app_port - 10000 if app_port is above 22767). With "in_place", the servers
# restart one after the other, and the deploy is refused if their sessions can't be saved. "auto"
# uses blue-green where possible. If a server has to restart in place, the deploy prints the reason.
restarts = "auto"

# How a release with new database migrations is deployed. With "compatible", the old release keeps
# serving while the new release migrates. With "breaking", the old release stops first, and nginx
# delays requests during the migration. With "auto", the kit chooses by analysing the migrations.
migrations = "auto"

# How long the old release keeps serving visitors who have an in-memory session, such as "30m". The
# old JVM then restarts with the new release, provided that all its sessions can survive the
# restart. With None, sessions move to the new JVM at once. Sessions that can't move stay on the old
# JVM, as if linger were their session timeout. The kit extends a very short time, such as "0s", so
# that the deploy can finish first. The minimum is 15 s + drain_timeout + 2 * watch_seconds. A
# deploy that skips one of these two waits leaves it out of the sum.
linger: str | None = None

# Whether sessions may be moved between two running JVMs, or into and out of Redis. With False, the
# old JVM keeps serving its visitors for the time that `linger` sets. After that time, the old JVM
# saves its sessions and restarts with the new release.
handover = True

# Whether an app server restarts a JVM that hangs. With False, the JVM is neither examined nor sent
# any signal, and `status` only shows that the app doesn't respond. See docs/operating.md.
restart_hung_jvm = True

# With session_profile "clustered", a release is tested on copies of live sessions before it gets
# visitors. rehearsal_sessions is the number of sessions to copy; 0 skips this rehearsal.
# rehearsal_tolerance is how many copies may be unreadable without stopping the deploy: a number, or
# a share such as "1%". rehearsal_path is the page to request with each copy. The app handles that
# request as if the real visitor had sent it, so the page must have no side effects. If
# rehearsal_path is "", the kit sends an OPTIONS request instead, which only makes the app load the
# session. That request goes to the last page in the `journey` setting. See docs/sessions.md.
rehearsal_sessions = 200
rehearsal_tolerance: int | str = 0
rehearsal_path = ""

# Limits for restarts in place. rolling_batch is how many app servers restart at once. rolling_keep
# is how many must stay available meanwhile. Each is a number, or a share of the servers such as
# "25%". A share is rounded down for rolling_batch, and up for rolling_keep. A deploy that would
# leave fewer than rolling_keep servers available is refused.
rolling_batch: int | str = 1
rolling_keep: int | str = 1

# The full path, including the context path, that returns 200 when the server can take requests. ""
# uses Actuator's readiness endpoint. If Actuator is missing or needs a login, the kit queries the
# JVM directly.
readiness_path = ""

# Actuator's port, if it differs from app_port. readiness_path is requested on this port too. On a
# separate port, Actuator is only reachable from its own host, unless spring_properties set
# management.server.address. None uses management.server.port from spring_properties, or else
# app_port.
readiness_port: int | None = None

# The app's Redis timeouts, in milliseconds. With None, the app's own values apply, unless there
# are several Redis hosts. Otherwise the kit chooses a default that suits the setup.
# redis_timeout_ms limits the wait for a response. Its default is 2500, which tolerates a two-second
# stall. An HTTP request needs two Redis responses, so the request waits five seconds at most. With
# several Redis hosts, the default is twice redis_down_after_ms, to cover a failover.
# redis_connect_timeout_ms limits the wait for a connection. Its default is 1300. With several Redis
# hosts, the default is 600, so that the app quickly tries the next host. With redis_tls, the
# connect timeout always defaults to 2500, because a JVM's first TLS connection is slow.
redis_timeout_ms: int | None = None
redis_connect_timeout_ms: int | None = None

# How long a deploy monitors errors after the cutover (the watch), in seconds; 0 skips the watch.
# The deploy rolls back if the new release is clearly worse than the previous one.
watch_seconds = 60

# URL paths that used to work and now return 4xx on purpose, such as ["/old-shop/*"]. A 4xx on these
# paths is ignored by the `status` command and by the error monitoring after a cutover. Write the
# paths as the app receives them; * matches any text.
removed_pages: list[str] = []

# Timeouts for updating one server, in seconds. drain_timeout limits the wait for open requests to
# finish. start_timeout limits the wait for systemd to start the unit. readiness_timeout limits the
# wait for the readiness path to return 200, not counting migrations. smoke_timeout applies to the
# smoke check, which sends the test requests in the `journey` setting. session_gate_timeout applies
# to the session check, which tests whether the new release can read a session of the previous
# release. A new JVM is slow at first, so these two checks may get a 5xx or no response. The check
# is then retried until its timeout expires, and at least twice.
drain_timeout = 30
start_timeout = 30
readiness_timeout = 120
smoke_timeout = 10
session_gate_timeout = 10
