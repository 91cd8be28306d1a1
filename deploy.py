"""Set up every host for its role, then roll out the release to the app servers and nginx.

pyinfra -y INVENTORY deploy.py [--data session_profile=sticky]
"""

from roles.app import steps as app
from roles.engine.steps import locking
from roles.redis import steps as redis
from roles.redis.sentinel_steps import follow_redis
from roles.system import steps as system
from session_cluster.commands.deploy import hosts, network, nginx, rollout, session_check
from session_cluster.features.adoption import steps as adoption
from session_cluster.features.baseline import steps as baseline
from session_cluster.features.certificates import steps as certificates
from session_cluster.features.firewall import steps as firewall
from session_cluster.features.monitoring import steps as monitoring
from session_cluster.features.virtual_ip import steps as virtual_ip
from session_cluster.runs import begin
from session_cluster.shared.catalog import DEPLOY
from session_cluster.shared.cluster.peers import unit_patterns
from session_cluster.shared.comparison.steps import record_site
from session_cluster.shared.hooks import steps as hooks

# pyinfra runs this file once for each host, the `member`. The settings are in group_data/, and
# roles/profile.py explains what session_profile means for nginx, Redis and the app. The steps from
# session_cluster/features/ are optional, and the rest works without them.
run, member = begin(DEPLOY)
cluster, artifact = run.cluster, run.decision.new_artifact
roles = cluster.roles(member)

locking.take(run, member)
rollout.print_new_plan(run, member)

# Every host gets the packages of its roles: nginx, Redis or Java (roles/system/).
hosts.check(run, member)
system.exclude_from_needrestart(run, member, unit_patterns(cluster, member))
hosts.install_packages(run, member)
firewall.allow_new_hosts(run, member)
network.check_connections(run, member)
firewall.protect_new_redis(run, member)

# nginx gets its certificate and the static files (roles/lb/). The nginx configuration lists the
# app's JVMs as upstream servers, so it is installed later, by the rollout.
if "lb" in roles:
    certificates.stop_renewing(run, member)
    certificates.make_self_signed(run, member)
    nginx.prepare(run, member)

# Create a test session before Redis changes, to detect whether the change loses sessions.
session_check.begin_before_redis(run, member)

# Redis gets its configuration, and a user for the app (roles/redis/, templates/redis/).
if "redis" in roles:
    redis.apply(run.redis, member)

# The app gets its user, its folders and the JAR (roles/app/). Visitors stay on the running release.
if "app" in roles:
    app.apply(run, member, artifact)
    follow_redis(run.redis, member)

# The rollout applies the release and the session profile (session_cluster/rollout/plan/planner.py):
# 1. It starts the app with templates/app/sticky.env.j2 or clustered.env.j2, and checks its health.
# 2. It reloads nginx with ip_hash or round robin (templates/nginx/conf.d/upstream.conf.j2).
# 3. It moves the sessions that no request has moved yet, and stops the old JVM.
hooks.run_command_before_roll(run, member)
rollout.apply(run, member)

# Run the steps that need a running site, and remove what only the previous release needed.
if "lb" in roles or "app" in roles:
    record_site(run, member)
adoption.end_old_app(run, member)
if "app" in roles:
    app.restore_tcp_timeout(run, member)
    app.archive_classes(run, member, artifact)
if "redis" in roles:
    redis.leave(run.redis, member)
if "lb" in roles:
    virtual_ip.apply(run, member)
    certificates.request_from_ca(run, member)
firewall.block_other_hosts(run, member)
baseline.apply(run, member)
monitoring.apply(run, member)

# Check that the test sessions have survived. `session-cluster verify` (tests/verify/) can check the
# whole site afterwards.
session_check.finish(run, member)
locking.release(run, member)
network.show_site_at_end(run)
