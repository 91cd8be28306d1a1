"""Replace the passwords of Redis and Sentinel, and restart the app servers to use them.

pyinfra -y INVENTORY rotate.py
"""

from roles.redis import password_rotation
from session_cluster.commands.deploy import hosts, rollout, session_check, site_check
from session_cluster.features.firewall import steps as firewall
from session_cluster.rollout import load_balancers, slots
from session_cluster.runs import begin
from session_cluster.shared.catalog import ROTATE
from session_cluster.shared.hooks import steps as hooks

run, member = begin(ROTATE)

run.lock.take(member)
rollout.print_new_plan(run, member)
hosts.check(run, member)
hosts.install_python(run, member)
firewall.allow_redis_clients(run, member)

load_balancers.prepare(run, member)
session_check.begin_before_redis(run, member)
if member in run.cluster.redis:
    password_rotation.renew_passwords(run.redis, member)

hooks.run_command_before_roll(run, member)
slots.prepare(run, member)
rollout.apply(run, member)

if member in run.cluster.redis:
    password_rotation.disable_old_passwords(run.redis, member)

firewall.block_former_redis_clients(run, member)
session_check.finish(run, member)
site_check.finish(run, member)
run.lock.release(member)
