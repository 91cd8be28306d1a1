"""Replace the passwords of Redis and Sentinel, and restart the app servers to use them.

pyinfra -y INVENTORY rotate.py
"""

from pyinfra import host, inventory

from roles.engine import locking
from roles.hooks import steps as hooks
from roles.hosts import steps as hosts
from roles.redis import password_rotation
from roles.run.run import run_of
from session_cluster.rollout import steps as rollout

run = run_of(inventory, work="rotation")
member = run.cluster.member(host.name)

locking.take(run, member)
rollout.print_new_plan(run, member)
hosts.check(run, member)

if member in run.cluster.redis:
    password_rotation.renew_passwords(run, member)

hooks.run_command_before_roll(run, member)
rollout.apply(run, member)

if member in run.cluster.redis:
    password_rotation.forget_passwords(run, member)

locking.release(run, member)
