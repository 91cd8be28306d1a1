"""Restore the previous release and settings on every app server, keeping visitors' sessions.

pyinfra -y INVENTORY rollback.py [--data release=VERSION]   # or a name that `history` lists
pyinfra -y INVENTORY rollback.py --data release=original   # restore the hand-made site
"""

from roles.app import copying
from roles.app import steps as app
from roles.app.revisions import ORIGINAL
from session_cluster.commands.deploy import hosts, rollout, session_check, site_check
from session_cluster.features.adoption import way_back
from session_cluster.features.firewall import steps as firewall
from session_cluster.rollout import load_balancers, slots
from session_cluster.runs import begin
from session_cluster.shared.catalog import ROLLBACK
from session_cluster.shared.hooks import steps as hooks

run, member = begin(ROLLBACK)

run.lock.take(member)
if run.settings.release == ORIGINAL:
    way_back.apply(run, member)
else:
    rollout.print_new_plan(run, member)
    hosts.check(run, member)
    hosts.install_packages(run, member)
    firewall.prepare_ports(run, member)

    load_balancers.prepare(run, member)
    if member in run.cluster.app:
        app.prepare(run, member)
        copying.apply(run, member, run.cluster.app, lambda: run.decision.kept_revision)

    hooks.run_command_before_roll(run, member)
    slots.prepare(run, member)
    rollout.apply(run, member)
    firewall.block_former_redis_clients(run, member)
session_check.finish(run, member)
site_check.finish(run, member)
run.lock.release(member)
