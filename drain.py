"""Move the visitors who still use an old JVM to the active release now, with their sessions.

pyinfra -y INVENTORY drain.py
pyinfra -y INVENTORY drain.py --data allow_session_loss=true   # end the sessions that can't move
"""

from session_cluster.commands.deploy import hosts, rollout, session_check, site_check
from session_cluster.features.adoption import steps as adoption
from session_cluster.features.firewall import steps as firewall
from session_cluster.rollout import load_balancers, slots
from session_cluster.runs import begin
from session_cluster.shared.catalog import DRAIN

run, member = begin(DRAIN)

run.lock.take(member)
rollout.print_new_plan(run, member)
hosts.check_host(run, member)
hosts.install_python(run, member)
firewall.allow_redis_clients(run, member)
load_balancers.prepare(run, member)
slots.prepare(run, member)
rollout.apply(run, member)
adoption.end_old_app(run, member)
firewall.block_former_redis_clients(run, member)
session_check.finish(run, member)
site_check.finish(run, member)
run.lock.release(member)
