"""`session-cluster schedule`: daily backups through the user's crontab on this machine."""

import os
import shutil
from collections.abc import Iterator, Mapping, Sequence

from roles.engine.errors import RefusedError
from roles.engine.inventory_file import find_inventory, last_error, read_inventory, run_kit
from roles.engine.ssh.sudo import SETTING
from session_cluster.commands.backups.backing_up import backup_error
from session_cluster.commands.crontab import (
    ANY_BACKUP,
    backup_line,
    job_environment,
    job_path,
    lines_of_inventory,
    read_crontab,
    write_crontab,
)
from session_cluster.shared.cluster.cluster import build_cluster


def _replace(lines: Sequence[str], inventory: str, wanted: Sequence[str]) -> list[str]:
    """Replace an inventory's crontab lines with `wanted`, and return the resulting crontab."""
    own = lines_of_inventory(lines, inventory)
    write_crontab([*(line for line in lines if line not in own), *wanted])
    found = read_crontab()
    if lines_of_inventory(found, inventory) != wanted:
        raise RefusedError("crontab reported no error, but didn't keep the change: see crontab -l.")
    return found


def _other_backups_notice(lines: Sequence[str], inventory: str) -> Iterator[str]:
    own = lines_of_inventory(lines, inventory)
    if others := [line for line in lines if ANY_BACKUP.match(line) and line not in own]:
        yield "\n".join(["These other backups stay in your crontab:", *others])


def start_backups(inventory: str, hour: int, minute: int) -> Iterator[str]:
    """Schedule a site's backup, and yield what to tell the user; raises RefusedError."""
    hosts = read_inventory(inventory)
    cluster, age = build_cluster(hosts), shutil.which("age")
    if error := backup_error(cluster):
        raise RefusedError(error)
    line = backup_line(hour, minute, os.getcwd(), job_path(inventory), age)
    lines = _replace(read_crontab(), inventory, [line])
    yield from _other_backups_notice(lines, inventory)
    yield from _warnings(inventory, job_environment(lines))
    yield f"Your crontab now has:\n{line}"
    yield _first_backup(inventory)


def _first_backup(inventory: str) -> str:
    """Make a backup now, and describe it; raises RefusedError if it fails.

    The hosts expect backups only after the first one. Without it, their metrics would never report
    a job that never runs, for example because this machine is asleep every night.
    """
    ended = run_kit(["backup", job_path(inventory)])
    if ended.returncode:
        raise RefusedError(
            f"The first backup has failed: {last_error(ended)}\n"
            "The job stays in your crontab. Correct that error, and run this command again."
        )
    return f"Made the first backup: {ended.stdout.strip()}"


def _warnings(inventory: str, environment: Mapping[str, str]) -> Iterator[str]:
    """Yield warnings if the backup relies on variables or an SSH agent that cron won't have."""
    advice = "Set the variable at the top of your crontab (crontab -e), or the backup will fail."
    try:
        hosts = read_inventory(inventory, environment=environment)
        build_cluster(hosts)
    except RefusedError as error:
        yield f"Warning: cron has none of this shell's variables. Without them: {error} {advice}"
        return
    for name in {host.data.get(SETTING) for host in hosts} - {None, "", *environment}:
        yield f"Warning: {SETTING} is {name!r}, which cron doesn't have. {advice}"
    if "SSH_AUTH_SOCK" in os.environ and not all(host.data.get("ssh_key") for host in hosts):
        yield "Note: cron has no SSH agent, so ssh must find a key file without a passphrase."


def stop_backups(inventory: str) -> Iterator[str]:
    """End a site's scheduled backup, even if its inventory is gone; raises RefusedError."""
    lines = read_crontab()
    if lines_of_inventory(lines, inventory):
        lines = _replace(lines, inventory, [])
        yield f"Removed the backup of {inventory} from your crontab."
    else:
        find_inventory(inventory)
        yield f"`schedule` has no backup of {inventory} in your crontab."
    yield from list(_other_backups_notice(lines, inventory)) or ["No backup is scheduled now."]
