"""Release the deploy lock by hand if the machine that holds the lock has failed.

pyinfra -y INVENTORY unlock.py
"""

from pyinfra import inventory

from roles.engine.steps import unlocking
from session_cluster.shared.run.hosts import cluster_of

unlocking.apply(cluster_of(inventory).settings.app_name)
