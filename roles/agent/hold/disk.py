"""Tells nginx to stop buffering responses while its disk is nearly full.

nginx limits only the size of each temporary file, and truncates a response if the disk is full.
"""

import os
import shutil

from roles.agent.machine.files import Files

# Responses that nginx is already buffering need room to grow, and other services share the disk.
RESERVED_BYTES = 2 * 2**30
RESERVED_SHARE = 0.1


def is_nearly_full(total_bytes: int, free_bytes: int) -> bool:
    return free_bytes < max(RESERVED_BYTES, RESERVED_SHARE * total_bytes)


def update_full_disk_marker(files: Files, temp_folder: str, marker: str) -> None:
    """Create or remove the file that nginx looks for on each request."""
    # An nginx that isn't from Debian or Ubuntu may lack the folder.
    while not os.path.exists(temp_folder):
        temp_folder = os.path.dirname(temp_folder)
    usage = shutil.disk_usage(temp_folder)
    if not is_nearly_full(usage.total, usage.free):
        files.remove(marker)
    elif not files.exists(marker):
        files.write(marker, "", 0o644)
