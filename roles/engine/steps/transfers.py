"""Copies files between this machine and the hosts."""

from collections.abc import Mapping
from hashlib import file_digest
from pathlib import Path
from shutil import copyfileobj

from paramiko import SSHException
from pyinfra.api import FileUploadCommand

from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.ssh.streaming import streaming_script
from roles.engine.steps.changes import Commands, steps
from roles.engine.steps.run import LockedRun


def upload(run: LockedRun, file: Path, incoming: str, uploads: str) -> Commands:
    """Upload `file` to the host's path `incoming`, without exposing it to other users.

    If the SSH user isn't root, pyinfra first uploads to a temporary file, by default in /tmp.
    Because /tmp may be too small, this function uses the private folder `<uploads>-<lock ID>`.
    """
    folder = f"{uploads}-{run.lease.id}"
    make = f'install -d -m 0700 -o "${{SUDO_UID:-0}}" {folder}'
    put = FileUploadCommand(str(file), incoming, remote_temp_filename=f"{folder}/file")
    # The wildcard also removes the folders that interrupted uploads have left.
    remove = f"rm -rf {uploads}-*"
    yield from steps(run, [f"{remove} && {make}", put, remove])


def download(
    run: LockedRun, source: Member, script: Script, variables: Mapping[str, str], file: Path
) -> bool:
    """Write the output of a script on `source` to a local file; return whether that succeeded."""
    try:
        with (
            streaming_script(
                run.host(source), script, {**run.paths.variables, **variables}
            ) as channel,
            file.open("wb") as to,
        ):
            channel.shutdown_write()
            copyfileobj(channel.makefile("rb"), to)
            return channel.recv_exit_status() == 0
    except (OSError, EOFError, SSHException):
        return False


def file_sum(file: Path) -> str:
    with file.open("rb") as stream:
        return file_digest(stream, "sha256").hexdigest()
