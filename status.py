"""Show what every host runs, its health, and what differs from the last deploy.

pyinfra INVENTORY status.py [--json]
"""

from pyinfra import inventory

from session_cluster.commands.status.showing import show_status
from session_cluster.runs import run_of
from session_cluster.shared.catalog import STATUS

show_status(run_of(inventory, STATUS))
