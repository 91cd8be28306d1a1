"""Settings of the app servers."""

# The app: an executable Spring Boot JAR or WAR (2.7 to 4.x) on this machine. A * stands for the
# version, as in "target/shop-*.jar". Only one file may match, besides -plain.jar and the like.
app_jar = "sample-app/target/sample-app.jar"

# The port that the load balancers connect to. The app listens on its host's address only, not on
# localhost.
app_port = 8080

# The package that provides `java`. If this default is too old for the JAR, the deploy installs a
# newer OpenJDK of the distribution instead.
java_package = "default-jre-headless"

# The path of another `java` that you have installed on the app servers; java_package is then not
# installed. "" uses java_package.
java_command = ""

# The maximum heap in percent of the host's memory, and further JVM options. On a host that also
# runs Redis, leave room for redis_memory_percent.
app_heap_percent = 50
app_java_opts = ""

# The value of SPRING_PROFILES_ACTIVE, as "prod,eu" or a list; "" sets no profile, None means
# "prod". If the JAR activates other profiles itself (spring.profiles.active), the first deploy is
# refused until you set spring_profiles.
spring_profiles: str | list[str] | None = None

# Further Spring properties, nested or dotted: {"logging.level.root": "WARN"}.
spring_properties: dict[str, object] = {}

# Environment variables for the app, {"SHOP_CURRENCY": "KRW"}, and the names of secret ones, such as
# ["DB_PASSWORD"], whose values are read from this machine's environment. They are stored only on
# the app servers, in a file that root can read. A changed value restarts the app.
app_environment: dict[str, str] = {}
app_secrets: list[str] = []

# A .env file on this machine with further variables, which are all treated as secrets.
app_env_file = ""

# Configuration and key files to upload to /etc/<app_name>/files, where only the app can read them.
# Maps each name to a local path: {"keystore.p12": "private/keystore.p12"}. Spring loads
# application.yml, application.properties and their profile variants from that folder. A rollback
# restores the files along with the environment variables. See docs/apps.md.
app_files: dict[str, str] = {}

# Further folders that the app may write to, such as ["/srv/uploads"]. Missing folders are created
# for the app's user; existing ones keep their owner. Servers don't share them. See docs/apps.md.
app_folders: list[str] = []

# An existing user that the app runs as: "ubuntu", or with a group "ubuntu:www-data". The app then
# has that user's home and permissions, and no sandbox. "" creates a dedicated user named after the
# app. `init --adopt` sets app_user to the old app's user. See docs/apps.md.
app_user = ""

# The app's working directory if app_user is set; "" means /. The directory must exist on each app
# server. Spring reads application.yml and config/application.yml from it.
app_working_directory = ""

# The app's umask, as a string such as "0027". "" means "0077", or "0022" with app_user.
app_umask = ""

# A suffix for the release's identifier, which starts with the JAR's SHA-256: "v2-3", for example.
release_label = ""

# How many releases to keep on each server for rollbacks. The current and the previous one are
# always kept.
keep_releases = 5

# Only for `session-cluster rollback`: the release to roll back to, with the settings that it last
# had, or a revision (a release plus specific settings). "" selects the previous one. "original"
# restores the hand-made site that the kit adopted.
release = ""

# What is rolled back when a server fails a health check: "fleet", all servers that were already
# updated, so that every server runs the same release, or "host", only the failed one.
rollback_on_failure = "fleet"

# Whether `patch` may restart the only app server. A reboot can take longer than nginx can delay
# requests, so visitors may get errors.
allow_downtime = False

# How app servers change to a new release, profile or settings. "side_by_side" (blue-green): on all
# servers at once, a new JVM starts in the other slot (each server has two, blue and green), and
# gets the new visitors after passing all health checks. This needs memory for two JVMs and a second
# port (app_port + 10000, or - 10000 if app_port is above 22767). "in_place": the servers restart
# one after the other and keep their sessions. "auto": blue-green where possible; otherwise the plan
# gives the reason.
restarts = "auto"

# Overrides how the kit classifies a release's database migrations. "compatible": the old release
# keeps serving while the new one migrates. "breaking": the old release stops first, and requests
# wait.
migrations = "auto"

# How long visitors with an in-memory session stay on the old release: a time with its unit. None
# moves the sessions to the new JVM at once, and sessions that can't be moved stay for
# session_timeout. Afterwards, the old JVM restarts with the active release, unless that would harm
# a session. A time too short for the rollout, such as "0s", is raised to 15 s, plus drain_timeout
# and twice watch_seconds where these apply.
linger: str | None = None

# Whether sessions may be moved between two running JVMs, or into and out of Redis. With False, no
# command moves them: the old JVM drains, and then restarts with its saved sessions, as with
# `linger`.
handover = True

# Whether an app server restarts a JVM that hangs. With False, the JVM is neither examined nor sent
# any signal, and `status` only shows that the app doesn't respond. See docs/troubleshooting.md.
restart_hung_jvm = True

# In "clustered", a release is tested on copies of rehearsal_sessions live sessions before it gets
# visitors; 0 skips this rehearsal. The deploy continues if at most rehearsal_tolerance copies are
# unreadable: a number, or a share such as "1%". rehearsal_path is requested with each copy, as if
# by the real visitor, so that page must have no side effects. With "", an OPTIONS request to the
# journey's last page only loads the session. See docs/sessions.md.
rehearsal_sessions = 200
rehearsal_tolerance: int | str = 0
rehearsal_path = ""

# For restarts in place: how many app servers restart at once, and how many must stay available
# meanwhile: a number, or a share of the servers such as "25%" (rolling_batch rounds down,
# rolling_keep up). A deploy that would leave fewer is refused.
rolling_batch: int | str = 1
rolling_keep: int | str = 1

# The full path, including the context path, that returns 200 when the server can take requests. ""
# uses Actuator's readiness endpoint, or queries the JVM if Actuator is missing or needs a login.
readiness_path = ""

# Actuator's port, also used for readiness_path, if it differs from app_port. Actuator is then only
# reachable from its own host, unless spring_properties set management.server.address. None uses
# management.server.port from spring_properties, or else app_port.
readiness_port: int | None = None

# The app's Redis timeouts for a response and for connecting, in milliseconds. For a response, None
# means 2500: a two-second stall causes no errors, and a request, which needs two responses, waits
# five seconds at most. With several Redis hosts, None means twice redis_down_after_ms, to cover a
# failover. For connecting, None means 1300, or 2500 with redis_tls, because a JVM's first TLS
# connection is slow. With several Redis hosts, it means 600, so that the app quickly tries the next
# host.
redis_timeout_ms: int | None = None
redis_connect_timeout_ms: int | None = None

# How long a deploy monitors errors after the cutover (the watch), in seconds; 0 skips the watch.
# The deploy rolls back if the new release is clearly worse than the previous one.
watch_seconds = 60

# Paths that used to work and now return 4xx on purpose, such as ["/old-shop/*"]. The watch and
# `status` ignore 4xx for them. Write the paths as the app receives them; * matches any text.
removed_pages: list[str] = []

# Timeouts for updating one server, in seconds. In order: for open requests to finish; for systemd
# to start the unit; for the readiness path to return 200; for a test visitor to complete the
# journey; for reading a session of the previous release. A new JVM is slow at first, so after a 5xx
# or no response, the last two checks are retried until their timeout, and at least twice.
drain_timeout = 30
start_timeout = 30
readiness_timeout = 120
smoke_timeout = 10
session_gate_timeout = 10
