"""Settings of the whole cluster, each with its default and an explanation.

Override one with `--data key=value`, or in a group_data file named after your inventory file
(inventory/production.py reads group_data/production.py).

A time may be written with units (30min, 1h30m, PT30M), and a path with ~: see docs/settings.md.
"""

from roles.engine.ssh.transport import prompt_transport

# How the site keeps its sessions. "clustered": round robin, sessions in Redis. "sticky": nginx
# ip_hash, sessions in each server's memory. "local": round robin with sessions in memory, which
# loses them; it exists only for comparison and needs allow_session_loss. allow_session_loss also
# lets `drain` stop slots that still have sessions, and lets a run go on if its returning visitor
# loses its session.
session_profile = "clustered"
allow_session_loss = False

# Name of the app's systemd unit, system user, folders and nginx upstream. It must be unique on the
# hosts.
app_name = "image-studio"

# The oldest version of the kit that may use these settings; "" is any.
minimum_version = ""

# Prefix of the session keys in Redis, and how long an idle session lives (a time with its unit;
# 365d at most).
session_namespace = "spring:session"
session_timeout = "30m"

# Prefixes of other keys that the app has in the same Redis, such as caches and locks:
# ["products::", "locks:"]. The app's Redis user may read and write them, list keys and run scripts.
redis_key_prefixes: list[str] = []

# The ports of Redis and, with several Redis hosts, of Sentinel.
redis_port = 6379
sentinel_port = 26379

# With several Redis hosts: how long the primary may be unreachable before a replica takes over, in
# milliseconds. The failover itself takes another second or two. A primary without a majority stops
# accepting writes after the same time, so up to that much acknowledged data can be lost.
redis_down_after_ms = 3000

# Whether the app connects to Redis with TLS, and the TLS port of the kit's own Redis, which creates
# and renews its certificate (docs/redis.md). With redis_address the port is redis_port.
redis_tls = False
redis_tls_port = 6380

# Your own certificate and key for Redis instead: PEM files on this machine. The certificate must be
# valid for the host's address and include its chain up to the CA, which the app will trust.
redis_tls_certificate = ""
redis_tls_key = ""

# An external Redis instead of a host in the group redis: its name or address (the port is
# redis_port), the app's user there, and the variable with the password, in this machine's
# environment or in app_env_file.
redis_address = ""
redis_user = ""
redis_password_from = ""

# The largest upload in megabytes. The limits of nginx, Spring and Tomcat are derived from it.
upload_limit_mb = 10

# How a visitor gets a session, step by step. The last step proves that the session still exists and
# is repeated on every server. The health checks, the verification and the test visitors use it;
# docs/journey.md has examples with a login and a cart. [] requests the start page, and if that
# creates a session, checks that it is kept; the sample app gets a picture upload.
journey: list[dict[str, object]] = []

# The name of the session cookie, if the site sets several that could be it; "" detects it.
session_cookie = ""

# Written by `session-cluster init --adopt`, for a site that was set up by hand: the addresses of
# its app as nginx has them, such as ["127.0.0.1:8080"], and the nginx files that nginx_site
# replaces. The first deploy takes their place, and keeps them for the way back (docs/moving-in.md).
adopt_apps: list[str] = []
adopt_nginx: list[str] = []

# For sites that an earlier version has adopted; app_user has replaced it. Folders of the old app
# that the app's own user may use too: {"/home/ubuntu/shop/uploads": "uploads"}. The value is the
# folder's name in the app's working directory, "." to work in that folder, or "". They keep their
# owner, and get an ACL for the app.
adopt_folders: dict[str, str] = {}

# The database that `session-cluster check` gives the app instead of the site's, and may migrate and
# fill: its JDBC URL, its user, and the environment variable on this machine that contains the
# password. It needs another name than the site's database. See docs/check.md.
scratch_database_url = ""
scratch_database_user = ""
scratch_database_password_from = ""

# How long a deploy waits for another process that is installing packages on a host, in seconds. A
# new VM updates itself at its first boot.
apt_lock_timeout = 300

# How long a run waits for another that holds the deploy lock, in seconds (3600 at most); 0 fails
# at once, as `restore` and `retire` always do. Useful for pipelines that may start two at a time.
lock_wait = 0

# Hosts that are down, for the command line: --data without=app3, or --data without=app3,lb2. The
# run deploys to all others and leaves these unchanged. The next run without this option brings them
# up to date.
without = ""

# For the command line, after a run has stopped because it would destroy something. allow_empty
# names the live secrets that may become empty. replace_site lets this inventory replace the site
# that another one has deployed under the same app_name.
allow_empty = ""
replace_site = False

# For the command line, after a deploy was undone because the site answered differently than before.
# It takes the IDs that this run has printed, and accepts only those differences.
accept_differences = ""

# Shell commands that run on this machine; "" is none. before_roll runs right before the first
# app server changes, and its failure stops the run (a database migration). after_deploy
# runs at the end of a run that changed something or failed (a notification). Both get the release,
# the profile, the hosts and the outcome as SESSION_CLUSTER_* variables, and may take hook_timeout
# seconds each: docs/commands.md.
before_roll = ""
after_deploy = ""
hook_timeout = 600

# Whether to harden sshd and the kernel of every host, based on dev-sec's rules. This disables
# password logins, agent forwarding and X11 forwarding; docs/firewall.md has the list. A host
# reverts the change by itself if the kit can't open a new connection to it.
baseline = False

# The folder on this machine for backups, and a public key file (SSH or age) to encrypt them with;
# "" leaves them unencrypted. See docs/backups.md.
backup_folder = "backups"
backup_public_key = ""

# How many backups to keep in backup_folder; 0 keeps all.
keep_backups = 0

# How many hours old the last backup may be, before the status and the alerts report it as overdue;
# 0 expects no backups.
backup_max_hours = 26

# For `restore` and `drill`: the backup file, and the private key file that decrypts it.
backup = ""
backup_private_key = ""

# For `session-cluster patch`: "all" updates or only those for "security"; the time of day in UTC in
# which a host may begin, such as "22:00-04:30" ("" is always); and how long a reboot may take, in
# seconds. See docs/patching.md.
patch_updates = "all"
patch_window = ""
reboot_timeout = 600

# The folder of node_exporter's textfile collector, to which each host then writes metrics every
# minute: "/var/lib/prometheus/node-exporter" on Debian; "" writes none. See docs/monitoring.md.
metrics_folder = ""

# The folder on this machine for the report of each run, as HTML and JSON; "" writes none.
report_folder = "reports"

# `session-cluster drill` only runs on a site for tests: one with staging = True, or the inventory
# staging.py. Any other needs --data drill_confirm=<app_name>.
staging = False
drill_confirm = ""

# Whether each host gets a firewall that allows only what the cluster needs (docs/firewall.md).
# "auto" adds it unless something else would suffer: another firewall, or a service that the kit
# doesn't know and that listens for other machines; the plan says which hosts and why. "on" adds it
# to every host, "off" to none.
firewall = "auto"

# Further ports to open, with the networks that may connect: {"9100": ["10.0.0.5"],
# "51820/udp": []}; [] allows every address. Protocols without ports go by name: ah, esp, gre, ipip,
# l2tp, ospf, pim, sctp, sit or vrrp. Use it for other services on the hosts, such as a monitoring
# agent.
firewall_open: dict[str, list[str]] = {}

# The networks that may connect with SSH, such as ["203.0.113.0/24"]; [] allows every address. They
# must include this machine as the hosts see it: behind a bastion, the bastion's address.
ssh_allow: list[str] = []

# SSH host keys must be known in advance. Fill the file once: `session-cluster host-keys INVENTORY`
# shows each host's key, so that you can compare it with the host's own, and adds them. Outside a
# checkout, the file is known_hosts.
ssh_strict_host_key_checking = "yes"
ssh_known_hosts_file = "inventory/known_hosts"

# The environment variable on this machine that contains the sudo password, such as "DEPLOY_SUDO";
# "" if sudo asks for none.
sudo_password_from = ""

# Disables Nagle's algorithm, which would make small commands ten times slower.
ssh_paramiko_connect_kwargs = {"transport_factory": prompt_transport}
