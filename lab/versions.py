"""Provides released versions of the kit, for tests of upgrades."""

import subprocess
from pathlib import Path

from lab.topology import PROJECT


def export(commit: str, folder: Path) -> Path:
    """Export a version of the kit; it runs with this checkout's packages."""
    folder.mkdir()
    archive = ["git", "archive", commit]
    files = subprocess.run(archive, cwd=PROJECT, check=True, capture_output=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=files, check=True)
    # The kit moves the current folder to the end of Python's path, behind this checkout. Under
    # another name, it stays in front.
    link = folder.with_name(f"{folder.name}-link")
    link.symlink_to(folder)
    return link
