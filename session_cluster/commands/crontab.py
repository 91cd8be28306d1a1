"""Reads and writes the user's crontab, and renders the line of a scheduled backup."""

import os
import re
import shlex
import subprocess
from collections.abc import Sequence
from os.path import basename, dirname, expanduser, realpath

from roles.engine.errors import RefusedError
from roles.engine.inventory_file import KIT_COMMAND

# cron's default PATH.
CRON_PATH = ("/usr/bin", "/bin")
# The maximum length of a crontab line in bytes. Some cron implementations silently truncate a
# longer command.
LONGEST_LINE = 990
GENERATED_LINE = re.compile(
    r"[^#]\S* .* output=\$\(cd .* -m session_cluster backup (.+) 2>&1\) \|\| echo "
)
ANY_BACKUP = re.compile(r"\s*[^#\s].*session[-_]cluster'? backup ")
VARIABLE = re.compile(r"""\s*(\w+)\s*=\s*(["']?)(.*)\2\s*""")


def backup_line(hour: int, minute: int, folder: str, inventory: str, age: str | None) -> str:
    """Return the crontab line that runs a daily backup with `folder` as its working directory.

    `age` is the path of the encryption program age, if it is installed.
    """
    command = shlex.join([*KIT_COMMAND, "backup", inventory])
    if age and dirname(age) not in CRON_PATH:
        command = f'PATH="$PATH":{shlex.quote(dirname(age))} {command}'
    # cron mails any output, so print the output only if the backup fails.
    quiet = f'output=$(cd {shlex.quote(folder)} && {command} 2>&1) || echo "$output"'
    # Escape %, which cron reads as a line break. Some cron versions also reduce two adjacent
    # backslashes to one. To keep backslashes apart, follow each with '', which the shell removes.
    line = f"{minute} {hour} * * * " + quiet.replace("\\", "\\''").replace("%", r"\%")
    if "\n" in line or len(os.fsencode(line)) > LONGEST_LINE:
        raise RefusedError(
            f"cron needs one line of at most {LONGEST_LINE} bytes, which the paths of this folder "
            "and the inventory don't fit into: move them, or use a link to them."
        )
    return line


def inventory_in(line: str) -> str | None:
    """Return the inventory path in a line that `backup_line` rendered; None for any other line."""
    found = GENERATED_LINE.match(line)
    try:
        words = shlex.split(found[1].replace(r"\%", "%")) if found else []
    except ValueError:
        return None
    return words[0] if len(words) == 1 else None


def job_path(inventory: str) -> str:
    """Return an inventory's absolute path, with symlinks resolved in the directory part only.

    The inventory's file name selects a settings file in group_data/. Resolving a symlinked
    inventory file could change the name, and so select the wrong settings.
    """
    path = expanduser(inventory)
    return os.path.join(realpath(dirname(path)), basename(path))


def lines_of_inventory(lines: Sequence[str], inventory: str) -> list[str]:
    return [line for line in lines if inventory_in(line) == job_path(inventory)]


def has_scheduled_backup(inventory: str) -> bool:
    """Return whether `schedule` has put a backup of this inventory into the user's crontab."""
    try:
        return bool(lines_of_inventory(read_crontab(), inventory))
    except RefusedError:
        # `schedule` refuses a machine or a user without a crontab.
        return False


def job_environment(lines: Sequence[str]) -> dict[str, str]:
    """Return the environment that cron would give a job appended to the crontab `lines`."""
    given = {name: os.environ[name] for name in ("HOME", "LOGNAME") if name in os.environ}
    own = {found[1]: found[3] for found in map(VARIABLE.fullmatch, lines) if found}
    return {"PATH": ":".join(CRON_PATH), **given, **own}


def read_crontab() -> list[str]:
    """Return the crontab's lines, decoded losslessly so that they can be written back unchanged."""
    text = os.fsdecode(_crontab("-l"))
    return text.removesuffix("\n").split("\n") if text else []


def write_crontab(lines: Sequence[str]) -> None:
    _crontab("-", os.fsencode("".join(f"{line}\n" for line in lines)))


def _crontab(option: str, content: bytes = b"") -> bytes:
    try:
        result = subprocess.run(
            ["crontab", option],
            input=content,
            capture_output=True,
            env={**os.environ, "LC_ALL": "C"},
            check=False,
        )
    except FileNotFoundError:
        raise RefusedError("This machine has no crontab: install the package cron.") from None
    error = result.stderr.decode(errors="replace").strip()
    if result.returncode and "no crontab for" not in error:
        raise RefusedError(f"`crontab {option}` failed with exit code {result.returncode}: {error}")
    return result.stdout
