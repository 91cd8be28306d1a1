"""Set up every host for its role, then roll the release out to the app servers and nginx.

pyinfra -y INVENTORY deploy.py [--data session_profile=sticky]
"""

from pyinfra import host, inventory

from roles.app import steps as app
from roles.baseline import steps as baseline
from roles.certificates import acme, self_signed
from roles.engine import locking
from roles.firewall import steps as firewall
from roles.hooks import steps as hooks
from roles.hosts import needrestart
from roles.hosts import steps as hosts
from roles.monitoring import steps as monitoring
from roles.network import steps as network
from roles.redis import steps as redis
from roles.run.run import run_of
from roles.virtual_ip import steps as virtual_ip
from session_cluster.rollout import steps as rollout

run = run_of(inventory, work="deploy")
cluster = run.cluster
member = cluster.member(host.name)

locking.take(run, member)
rollout.print_new_plan(run, member)
hosts.check(run, member)
needrestart.exclude_services(run, member)
hosts.install_packages(run, member)
firewall.let_in(run, member)
network.check_connections(run, member)

if member in cluster.lb:
    acme.forget(run, member)
    self_signed.make_certificate(run, member)

if cluster.deploys_redis(member):
    redis.apply(run, member)

if member in cluster.app:
    app.apply(run, member)

hooks.run_command_before_roll(run, member)
rollout.apply(run, member)
app.archive_classes(run, member)

if cluster.deploys_redis(member):
    redis.leave(run, member)

if member in cluster.lb:
    virtual_ip.apply(run, member)
    acme.ask(run, member)

firewall.shut_out(run, member)
baseline.bring_to_baseline(run, member)
monitoring.apply(run, member)
locking.release(run, member)
network.show_site_at_end(run)
