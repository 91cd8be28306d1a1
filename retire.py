"""Clean up a host removed from the inventory: stop the app, delete its secrets, keep its data.

pyinfra -y HOST retire.py --data app_name=NAME [--ssh-user USER --sudo]
"""

from pyinfra import inventory

from session_cluster.commands.retire import steps as retiring
from session_cluster.commands.retire.steps import retirement_of

retiring.apply(retirement_of(inventory))
