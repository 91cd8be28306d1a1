"""Settings of the whole cluster, each with its default and an explanation.

Override one with `--data key=value`, or in a group_data file named after your inventory file
(inventory/production.py reads group_data/production.py).

A time may be written with units (30min, 1h30m, PT30M), and a path with ~: see docs/settings.md.
"""

from roles.engine.ssh.transport import nodelay_transport

# Where sessions are stored. "clustered" keeps them in Redis, and balances requests by round robin.
# "sticky" keeps them in each server's memory, and pins each visitor to a server (see sticky_by).
# "local" combines in-memory sessions with round robin, so it loses sessions and exists only for
# comparison. A run that would end sessions is refused. allow_session_loss = True permits the losses
# that its plan announces. It also lets you choose "local", and lets the `drain` command stop JVMs
# whose sessions can't move. After any other loss, such as a crash, the run still exits with 1.
session_profile = "clustered"
allow_session_loss = False

# Name of the app's systemd unit, system user, folders and nginx upstream. It must be unique on the
# hosts.
app_name = "image-studio"

# The oldest kit version that may use these settings; "" allows every version.
minimum_version = ""

# Prefix of the session keys in Redis.
session_namespace = "spring:session"

# How long an idle session lives, such as "2h". With None, each release has the timeout from its own
# Spring properties, or else Spring's 30 minutes.
session_timeout: str | None = None

# Key prefixes of the app's own data in Redis, such as ["products::", "locks:"]. The only app of a
# Redis needs none. Apps that share a Redis must list theirs, and get no other keys or channels.
redis_key_prefixes: list[str] = []

# The ports of Redis and, with several Redis hosts, of Sentinel.
redis_port = 6379
sentinel_port = 26379

# With several Redis hosts: how long the primary may be unreachable before a replica takes over, in
# milliseconds. The failover itself takes another second or two. A primary that is cut off from the
# other Redis hosts still accepts writes for redis_down_after_ms, and the failover loses those
# writes.
redis_down_after_ms = 3000

# Whether the app connects to Redis with TLS, and the TLS port of the kit's own Redis. The kit
# creates and renews the certificate (docs/redis.md). An external Redis (redis_address) uses
# redis_port for TLS too.
redis_tls = False
redis_tls_port = 6380

# Your own certificate and key for Redis, instead of generated ones: PEM files on this machine. The
# certificate must be valid for every Redis host's address and include its chain up to the CA, which
# the app will trust.
redis_tls_certificate = ""
redis_tls_key = ""

# An external Redis, instead of a host in the group redis: its name or address (the port is
# redis_port), the app's Redis user, and the name of the variable that contains the password. Set
# that variable in this machine's environment or in app_env_file.
redis_address = ""
redis_user = ""
redis_password_from = ""

# The largest upload in megabytes. The limits of nginx, Spring and Tomcat are derived from it. With
# None, each release keeps the limits from its own Spring properties, and nginx lets the largest of
# them through. The limit is then 10 MB for an app that has none.
upload_limit_mb: int | None = None

# The scripted requests with which a test visitor gets a session, in health checks and in
# `session-cluster verify`. The last step checks that the session still exists, and is repeated on
# every server. With [], the visitor only requests the start page. If that page sets a session
# cookie, the visitor checks that the cookie keeps its value. On the kit's sample app, [] makes the
# visitor upload a picture instead. See docs/journey.md for examples with a login and a cart.
journey: list[dict[str, object]] = []

# The name of the session cookie. With "", the kit detects the name. Set the name if the site has
# several cookies that look like session cookies.
session_cookie = ""

# For taking over (adopting) a site that was set up by hand. adopt_apps lists the addresses at which
# nginx reaches the old app, such as ["127.0.0.1:8080"]. adopt_nginx lists the old site's nginx
# files. `session-cluster init --adopt` writes both settings. The first deploy replaces the old app,
# and installs the file named in nginx_site instead of the old files. The old files and the old app
# are kept for a rollback (docs/moving-in.md).
adopt_apps: list[str] = []
adopt_nginx: list[str] = []

# Lets the deployed app write to folders of the old, hand-installed app. The folders keep their
# owner, and get an ACL for the app's user. For example, {"/home/ubuntu/shop/uploads": "uploads"}
# also creates the symlink "uploads" in the app's working directory. With the value "", no symlink
# is created. With ".", the folder becomes the working directory. Prefer setting app_user to the
# old app's user; CHANGELOG.md has the steps.
adopt_folders: dict[str, str] = {}

# A disposable database that the app uses during `session-cluster check`, and may migrate and fill:
# its JDBC URL, its user, and the environment variable on this machine that contains the password.
# The database must not have the same name as the site's database. See docs/check.md.
scratch_database_url = ""
scratch_database_user = ""
scratch_database_password_from = ""

# How long a deploy waits for another process that is installing packages on a host, in seconds. For
# example, a new VM installs updates at its first boot.
apt_lock_timeout = 300

# How long a command waits for another command to release the deploy lock, in seconds. Useful if CI
# pipelines may overlap. With 0, the command fails at once. `restore` and `retire` never wait.
lock_wait = 0

# Hosts to skip because they are down. Name them on the command line: --data without=app3,lb2. The
# next deploy without this option brings the skipped hosts up to date.
without = ""

# Command-line overrides for a deploy that was refused as destructive. allow_empty names the
# deployed secrets that may become empty. replace_site lets this inventory replace a site that
# another inventory has deployed under the same app_name.
allow_empty = ""
replace_site = False

# The IDs of harms that you accept, such as --data accept_differences=c41f07. A run prints an ID if
# it refuses something that would break the site, such as a schema that the app drops at its start.
# It also prints one if it rolls back because a response has changed, such as status 404 instead of
# 200, or because the test visitor has lost its session. Repeat the command with that ID if the harm
# is intended. An ID stays the same if you build the JAR again.
accept_differences = ""

# Shell commands (hooks) that run on this machine; "" runs nothing. before_roll runs before a
# deploy, rollback or password rotation restarts the first app server, for example to migrate the
# database. If before_roll fails, the run stops. after_deploy can send a notification after a run
# that has changed something or has failed. Each hook times out after hook_timeout seconds. See
# docs/commands.md for the commands that run hooks.
before_roll = ""
after_deploy = ""
hook_timeout = 600

# Whether to harden sshd and the kernel of every host, based on the DevSec hardening baselines. This
# disables password logins, agent forwarding and X11 forwarding; see docs/hosts.md. A host reverts
# the change by itself if the kit can't open a new SSH connection afterwards.
baseline = False

# The folder on this machine for backups, and a public key file (SSH or age) to encrypt them with;
# "" leaves them unencrypted. See docs/operating.md.
backup_folder = "backups"
backup_public_key = ""

# How many backups to keep in backup_folder; 0 keeps all.
keep_backups = 0

# The age of the last backup, in hours, above which `status` and the alerts report a backup as
# overdue; 0 disables the check. A site that has never made or scheduled a backup isn't checked.
backup_max_hours = 26

# For the commands `restore` and `drill`: the backup file, and the private key file that decrypts
# it.
backup = ""
backup_private_key = ""

# For `session-cluster patch`: which updates to install, "all" or "security"; the UTC time window in
# which patching a host may begin, such as "22:00-04:30" ("" is any time); and the timeout for a
# reboot, in seconds. See docs/hosts.md.
patch_updates = "all"
patch_window = ""
reboot_timeout = 600

# The folder of node_exporter's textfile collector, to which each host then writes metrics every
# minute: "/var/lib/prometheus/node-exporter" on Debian; "" writes none. See docs/operating.md.
metrics_folder = ""

# The folder on this machine for HTML and JSON reports of runs (docs/operating.md); "" writes none.
report_folder = "reports"

# `session-cluster drill` causes failures on purpose, so it is meant for test sites. A test site has
# staging = True, or an inventory named staging.py. On any other site, confirm the drill with --data
# drill_confirm=<app_name>.
staging = False
drill_confirm = ""

# Whether each host gets a firewall that allows only what the cluster needs (docs/hosts.md). "on"
# adds it to every host, "off" to none. On a host with a conflict, such as another firewall or an
# unknown network service, "auto" filters only the ports of the app and of Redis. The deploy's plan
# lists those hosts and the reasons.
firewall = "auto"

# Further ports to open, such as for monitoring, with the networks that may connect: {"9100":
# ["10.0.0.5"], "51820/udp": []}; [] allows every address. For a protocol without ports, use its
# name as the key: ah, esp, gre, ipip, l2tp, ospf, pim, sctp, sit or vrrp.
firewall_open: dict[str, list[str]] = {}

# The networks that may connect with SSH, such as ["203.0.113.0/24"]; [] allows every address. They
# must include this machine as the hosts see it: behind a bastion, the bastion's address.
ssh_allow: list[str] = []

# SSH host keys must be known in advance. Run `session-cluster host-keys INVENTORY` once to verify
# each key's fingerprint and add the keys to ssh_known_hosts_file.
# In a clone of the kit's repository, the default file is inventory/known_hosts. Other projects use
# that file if it exists, and otherwise "known_hosts".
ssh_strict_host_key_checking = "yes"
ssh_known_hosts_file = "inventory/known_hosts"

# The environment variable on this machine that contains the sudo password, such as "DEPLOY_SUDO";
# "" if sudo asks for none.
sudo_password_from = ""

# Disables Nagle's algorithm for SSH, because the algorithm makes small commands ten times slower.
ssh_paramiko_connect_kwargs = {"transport_factory": nodelay_transport}
