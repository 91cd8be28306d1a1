"""Restore the previous release and settings on every app server, with the visitors' sessions.

pyinfra -y INVENTORY rollback.py [--data release=ID]
"""

from pyinfra import host, inventory

from roles.app import copying
from roles.app import steps as app
from roles.engine import locking
from roles.firewall import steps as firewall
from roles.hooks import steps as hooks
from roles.hosts import steps as hosts
from roles.run.run import run_of
from session_cluster.rollout import steps as rollout

run = run_of(inventory, work="rollback")
member = run.cluster.member(host.name)

locking.take(run, member)
rollout.print_new_plan(run, member)
hosts.check(run, member)
hosts.install_packages(run, member)
firewall.let_in(run, member)

if member in run.cluster.app:
    app.prepare(run, member)
    copying.apply(run, member)

hooks.run_command_before_roll(run, member)
rollout.apply(run, member)
locking.release(run, member)
