"""Move the visitors of draining slots to the active release now, with their sessions.

pyinfra -y INVENTORY drain.py
pyinfra -y INVENTORY drain.py --data allow_session_loss=true   # stop these slots instead
"""

from pyinfra import host, inventory

from roles.engine import locking
from roles.run.run import run_of
from session_cluster.rollout import steps as rollout

run = run_of(inventory, work="drain")
member = run.cluster.member(host.name)

locking.take(run, member)
rollout.print_new_plan(run, member)
rollout.apply(run, member)
locking.release(run, member)
