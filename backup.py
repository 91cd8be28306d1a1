"""Back up the sessions and certificates to a file in backup_folder.

pyinfra INVENTORY backup.py
"""

from pyinfra import inventory

from session_cluster.commands.backups.stored import backup_hosts_of
from session_cluster.commands.status.showing import show_backup

show_backup(backup_hosts_of(inventory))
