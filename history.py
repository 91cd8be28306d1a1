"""Show who changed the site and when, and which releases a rollback can reach.

pyinfra INVENTORY history.py [--json]
"""

from pyinfra import inventory

from session_cluster.commands.status.history import show_history
from session_cluster.runs import run_of
from session_cluster.shared.catalog import HISTORY

show_history(run_of(inventory, HISTORY))
