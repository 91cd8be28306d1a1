"""Kill a server, fail Redis over, move the virtual address and restore a backup, with visitors.

pyinfra -y INVENTORY drill.py [--data drill_confirm=APP_NAME]
"""

from pyinfra import host, inventory

from roles.drill import steps as drill
from roles.engine import locking
from roles.run.run import run_of

run = run_of(inventory, work="drill")
member = run.cluster.member(host.name)

drill.refuse_unconfirmed(run)
locking.take(run, member)
drill.apply(run, member)
locking.release(run, member)
