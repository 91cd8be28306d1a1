"""Set up every host for its role, then roll out the release to the app servers and nginx.

pyinfra -y INVENTORY deploy.py [--data session_profile=sticky]
"""

from functools import partial

from roles.app import steps as app
from roles.baseline import steps as baseline
from roles.certificates import acme, self_signed
from roles.engine.steps import locking
from roles.monitoring import steps as monitoring
from roles.redis import steps as redis
from roles.redis.sentinel_steps import follow_redis
from roles.system import needrestart
from roles.virtual_ip import steps as virtual_ip
from session_cluster.adoption import steps as adoption
from session_cluster.commands.deploy import firewall, front, hosts, network, rollout, session_check
from session_cluster.runs import begin
from session_cluster.shared.catalog import DEPLOY
from session_cluster.shared.cluster.peers import unit_patterns
from session_cluster.shared.comparison.steps import record_site
from session_cluster.shared.hooks import steps as hooks

run, member = begin(DEPLOY)
cluster, artifact = run.cluster, run.decision.new_artifact
roles = cluster.roles(member)

locking.take(run, member)
rollout.print_new_plan(run, member)

# Prepare the hosts. Visitors stay on the running release.
hosts.check(run, member)
needrestart.exclude_services(run, member, unit_patterns(cluster, member))
hosts.install_packages(run, member)
firewall.let_in(run, member)
network.check_connections(run, member)
if "lb" in roles:
    acme.forget(run, member)
    self_signed.make_certificate(run, member)
    front.prepare(run, member)
session_check.begin_before_redis(run, member)
if "redis" in roles:
    redis.apply(run.redis, member)
if "app" in roles:
    app.apply(run, member, artifact)
    follow_redis(run.redis, member)

# Start the release in a slot of each server, check it, and have nginx send the visitors there.
hooks.run_command_before_roll(run, member)
rollout.apply(run, member)

# Finish what needs the running site, and remove what only the previous release needed.
if "lb" in roles or "app" in roles:
    record_site(run, member)
adoption.end_old_app(run, member)
if "app" in roles:
    app.restore_tcp_timeout(run, member)
    app.archive_classes(run, member, artifact)
if "redis" in roles:
    redis.leave(run.redis, member)
if "lb" in roles:
    visit = partial(network.unanswered_at_virtual_ip, run)
    virtual_ip.apply(run, member, cluster.every_lb, visit)
    acme.request(run, member)
firewall.shut_out(run, member)
baseline.apply(run, member)
monitoring.apply(run, member, hosts.metrics_script(run, member))

session_check.finish(run, member)
locking.release(run, member)
network.show_site_at_end(run)
