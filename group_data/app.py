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

# The maximum heap in percent of the host's memory, and further JVM options. On a host that is also
# in the group redis, redis_memory_percent needs its share too.
app_heap_percent = 50
app_java_opts = ""

# The value of SPRING_PROFILES_ACTIVE, as "prod,eu" or a list; "" sets none, None means "prod". If
# the JAR activates other profiles itself (spring.profiles.active), the first deploy is refused
# until you choose.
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

# Configuration and key files, by their name in /etc/<app_name>/files, where only the app can read
# them: {"keystore.p12": "private/keystore.p12"}. Spring loads application.yml, its .properties and
# its profiles from there. Like the variables, they are part of a revision, and a rollback restores
# them. See docs/apps.md.
app_files: dict[str, str] = {}

# Further folders that the app may write to, such as ["/srv/uploads"]. Missing ones are created for
# the app's user; existing ones keep their owner. Each server has its own. See docs/apps.md.
app_folders: list[str] = []

# An existing user that the app runs as: "ubuntu", or with a group "ubuntu:www-data". The app then
# has that user's home and permissions, and no sandbox. "" is a user of its own, named like the app.
# `init --adopt` writes the old app's user. See docs/apps.md.
app_user = ""

# The working directory of an app with app_user. It must exist on each app server, and Spring reads
# the application.yml there and in its folder config. "" is /.
app_working_directory = ""

# The permissions that the app's new files don't get, as a string such as "0027". "" is "0077", or
# "0022" with app_user.
app_umask = ""

# A suffix for the release's identifier, which starts with the JAR's SHA-256: "v2-3", for example.
release_label = ""

# How many releases to keep on each server for rollbacks. The current and the previous one are
# always kept.
keep_releases = 5

# Only for `session-cluster rollback`: the release to return to, with its last settings, or a
# revision (a release with certain settings); "" is the previous one. "original" is the site from
# before its adoption.
release = ""

# What is rolled back when a server fails a health check: "fleet", all servers that were already
# updated, so that every server runs the same release, or "host", only the failed one.
rollback_on_failure = "fleet"

# Whether `patch` may restart the only app server. A reboot can outlast its held requests.
allow_downtime = False

# How app servers change to another release, profile or other settings: "side_by_side" (blue-green),
# "in_place", or "auto" to let the kit choose.
# With blue-green, the new one starts in the other slot, on all servers at once, and gets the new
# visitors when it has passed all health checks. This needs memory for both and a second port
# (app_port + 10000, or - 10000 above 22767). "in_place": the servers restart one after the other,
# with their sessions. "auto": blue-green where that is possible; the plan gives the reason if not.
restarts = "auto"

# Overrides the kit's judgement of a release's database migrations. "compatible": the running
# release keeps serving while the new one migrates. "breaking": it stops first, and requests wait.
migrations = "auto"

# How long visitors with a session in memory keep their release: a time with its unit, or None to
# hand their sessions over at once. Those that can't move then keep it for session_timeout. After
# that time, their slot restarts with the active release, unless that would harm a session. A
# shorter time than the rollout needs, such as "0s", is raised: to 15 s, plus drain_timeout and
# twice watch_seconds where these apply.
linger: str | None = None

# Whether sessions may move between two running JVMs, or into Redis and out of it. With False, no
# command moves them: the old slot drains, and then restarts with its saved sessions, as it does
# with `linger`.
handover = True

# Whether an app server restarts a JVM that hangs. With False, it doesn't examine the JVM or send it
# any signal, and the status only shows that the app doesn't answer. See docs/troubleshooting.md.
restart_hung_jvm = True

# In "clustered", a release is rehearsed with copies of this many live sessions before it gets
# visitors; 0 is no rehearsal. It continues if at most rehearsal_tolerance of them can't be read: a
# number, or a share such as "1%". With a rehearsal_path, the app runs that page for each copy, as
# for the real visitor, so it must not change anything. With "", it only loads the session: the copy
# sends OPTIONS to the journey's last page. See docs/sessions.md.
rehearsal_sessions = 200
rehearsal_tolerance: int | str = 0
rehearsal_path = ""

# For restarts in place: how many app servers restart at once, and how many must stay available
# meanwhile: a number, or a share of the servers such as "25%" (rolling_batch rounds down,
# rolling_keep up). A deploy that would leave fewer is refused.
rolling_batch: int | str = 1
rolling_keep: int | str = 1

# The full path, including the context path, that answers 200 when the server can take requests. ""
# asks the app: Actuator's readiness endpoint, or the JVM if the app has no Actuator, or a login in
# front of it.
readiness_path = ""

# Actuator's port, also used for readiness_path, if it differs from app_port. Actuator is then only
# reachable from its own host, unless spring_properties set management.server.address. None uses
# management.server.port from spring_properties, or else app_port.
readiness_port: int | None = None

# How long the app waits for a response from Redis and for a connection, in milliseconds. None is
# 2500 for a response: a Redis that stalls for two seconds causes no errors, and as a request needs
# two responses, visitors wait five seconds at most. With several Redis hosts it is twice
# redis_down_after_ms, which covers a failover. For a connection None is 1300, or 2500 with
# redis_tls, because a JVM's first TLS connection is slow; with several Redis hosts it is 600, so
# that the app quickly asks the next host if one has disappeared.
redis_timeout_ms: int | None = None
redis_connect_timeout_ms: int | None = None

# For how many seconds a deploy watches a release after the cutover, and goes back if it is clearly
# worse than the previous one; 0 turns that off.
watch_seconds = 60

# Paths that have worked, and now refuse visitors on purpose, such as ["/old-shop/*"]. The watch and
# the status then accept 4xx there. They are the app's paths, and * stands for any text.
removed_pages: list[str] = []

# Time limits for updating one server, in seconds: for its open requests to finish; for systemd to
# start the unit; for the readiness path to answer 200; for a test visitor to complete the journey;
# for a session written by the previous release to be readable. The last two are retried until then,
# and twice at least, while the server answers 5xx or not at all: a new JVM is slow at first.
drain_timeout = 30
start_timeout = 30
readiness_timeout = 120
smoke_timeout = 10
session_gate_timeout = 10
