"""Restore missing sessions and certificates from a backup. Expired sessions stay expired.

pyinfra -y INVENTORY restore.py --data backup=FILE [--data backup_private_key=FILE]
"""

from pyinfra import host, inventory

from session_cluster.commands.backups import restoring
from session_cluster.commands.backups.stored import backup_hosts_of

stored = backup_hosts_of(inventory)
restoring.apply(stored, stored.cluster.member(host.name))
