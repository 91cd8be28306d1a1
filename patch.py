"""Update the packages of all hosts, and restart or reboot what needs it, one host at a time.

pyinfra -y INVENTORY patch.py [--data patch_updates=security] [--data patch_window=02:00-04:00]
"""

from pyinfra import host, inventory

from roles.engine import locking
from roles.run.run import run_of
from session_cluster.patch import steps as patching
from session_cluster.rollout import steps as rollout

run = run_of(inventory, work="patch")
member = run.cluster.member(host.name)

locking.take(run, member)
rollout.prepare(run, member)
patching.apply(run, member)
locking.release(run, member)
