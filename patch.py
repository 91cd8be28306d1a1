"""Update packages on one host at a time, and restart services or reboot the host if needed.

pyinfra -y INVENTORY patch.py [--data patch_updates=security] [--data patch_window=02:00-04:00]
"""

from session_cluster.commands.deploy import hosts, site_check
from session_cluster.commands.patch import steps as patching
from session_cluster.features.firewall import steps as firewall
from session_cluster.rollout import load_balancers, slots
from session_cluster.runs import begin
from session_cluster.shared.catalog import PATCH

run, member = begin(PATCH)

run.lock.take(member)
hosts.check_host(run, member)
hosts.install_python(run, member)
firewall.allow_redis_clients(run, member)
load_balancers.prepare(run, member)
slots.prepare(run, member)
patching.apply(run, member)
site_check.finish(run, member)
run.lock.release(member)
