"""Restores sessions and certificates from a backup.

A session or certificate that already exists on a host is kept, because the host's copy may be newer
than the backup. A restored session ends when it would have ended without another request.
"""

from base64 import b64encode
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from paramiko import SSHException
from pyinfra import logger
from pyinfra.api import FunctionCommand, Host, State

from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult, run_script
from roles.engine.ssh.streaming import stderr_tail, streaming_script
from roles.engine.steps.changes import Commands, refuse, show, step
from roles.engine.steps.held_locks import under_own_lock
from roles.engine.steps.lock import Lock
from roles.engine.steps.once import once
from roles.engine.steps.run import PLAN
from roles.redis.run import primary_of
from session_cluster.commands.backups.archive import Manifest, give_sessions, read_archive
from session_cluster.commands.backups.encryption import ENCRYPTED
from session_cluster.commands.backups.stored import (
    BackupHosts,
    certificate_paths,
    moving_sessions,
    second_redis,
)
from session_cluster.shared.cluster.settings import Settings

# receive_sessions.sh prints READY when the upload of the Redis snapshot can begin, and WHOLE when
# it has received the complete snapshot.
READY, WHOLE = "ready", "whole"
COPY_TIMEOUT = 1800
RECEIVE_SESSIONS_SCRIPT = Script(
    "session_cluster/commands/backups/scripts/receive_sessions.sh",
    inputs="folder format version bytes sha256 memory",
)
RESTORE_CERTIFICATES_SCRIPT = Script(
    "session_cluster/commands/backups/scripts/restore_certificates.sh", inputs="paths copy"
)
RESTORE_SESSIONS_SCRIPT = Script(
    "session_cluster/commands/backups/scripts/restore_sessions.sh",
    inputs="folder sessions selection port taken move",
)


@dataclass(frozen=True, eq=False)
class Backup:
    """A validated backup; `certificates` maps each load balancer's name to a tar archive."""

    file: Path
    private_key: Path | None
    manifest: Manifest
    certificates: dict[str, bytes]


def read_backup(settings: Settings) -> Backup:
    """Read the configured backup; raises RefusedError if it can't be restored."""
    if not settings.backup:
        raise RefusedError("No backup given, and nothing was changed: add --data backup=FILE.")
    file = _file("backup", settings.backup)
    key = settings.backup_private_key
    private_key = _file("backup_private_key", key) if key else None
    if file.suffix == ENCRYPTED and private_key is None:
        raise RefusedError(
            f"{file} is encrypted: add its private key, --data backup_private_key=FILE."
        )
    manifest, certificates = read_archive(file, private_key)
    if manifest.app_name != settings.app_name:
        raise RefusedError(
            f"{file} is a backup of {manifest.app_name}, but this inventory's app is "
            f"{settings.app_name}."
        )
    return Backup(file, private_key, manifest, certificates)


def _file(setting: str, path: str) -> Path:
    file = Path(path)
    if not file.is_file():
        raise RefusedError(f"{setting} is {path!r}, but this machine has no such file.")
    return file


def upload_sessions(host: Host, settings: Settings, backup: Backup) -> dict[str, str]:
    """Upload the backup's Redis snapshot, and return the variables for a script that loads it.

    Raises RefusedError if the upload fails.
    """
    sessions = backup.manifest.sessions
    assert sessions is not None
    for_redis = second_redis(settings, "restore")
    variables = {
        **settings.paths.variables,
        "folder": for_redis["folder"],
        "format": sessions.format,
        "version": sessions.redis,
        "bytes": str(sessions.bytes),
        "sha256": sessions.sha256,
        "memory": str(sessions.memory),
    }
    try:
        with streaming_script(host, RECEIVE_SESSIONS_SCRIPT, variables) as channel:
            output = channel.makefile("r")
            answer = output.readline().strip()
            if answer == READY:
                give_sessions(backup.file, backup.private_key, channel.sendall)
                channel.shutdown_write()
                answer = output.readline().strip()
            answer = answer or stderr_tail(channel)
    except (OSError, SSHException) as error:
        raise RefusedError(f"The connection to {host.name} was lost: {error}") from None
    if answer != WHOLE:
        raise RefusedError(f"Can't restore the sessions: {answer}.")
    return {**for_redis, "taken": str(int(sessions.taken.timestamp()))}


@once
def _backup_of(stored: BackupHosts) -> Backup:
    return read_backup(stored.settings)


def _redis(stored: BackupHosts, backup: Backup) -> Member | None:
    """Return the Redis primary to restore into; None if there are no sessions or no Redis.

    Raises RefusedError if the expected primary doesn't respond, or has become a replica.
    """
    if not backup.manifest.sessions or not stored.keeps_sessions:
        return None
    found = [stored.facts(member) for member in stored.cluster.redis]
    if all(facts.redis is None for facts in found):
        return None
    primary = primary_of(stored.cluster.redis_group, stored.facts, stored.used_redis())
    replication = stored.facts(primary).redis_replication
    if replication is None or not replication.is_primary:
        raise RefusedError(
            f"Nothing was changed. {primary.name}: Redis doesn't respond, or isn't the primary. "
            "See `session-cluster status`, and deploy first."
        )
    return primary


def _plan(stored: BackupHosts, backup: Backup) -> list[str]:
    manifest, redis, sentences = backup.manifest, _redis(stored, backup), []
    if redis and manifest.sessions:
        taken = f"{manifest.sessions.taken:%Y-%m-%d %H:%M:%S} UTC"
        sentences.append(
            f"Restores the sessions of {taken} on {redis.name}, unless they have expired. "
            "Existing sessions stay. The backup can't know of later logouts, so it undoes them."
        )
    elif manifest.sessions and stored.keeps_sessions:
        sentences.append(
            "There is no Redis yet for the sessions: deploy, then run this again to restore them."
        )
    if names := [lb.name for lb in stored.cluster.lb if lb.name in backup.certificates]:
        sentences.append(f"Restores missing certificates on {' and '.join(names)}.")
    if not redis and not names:
        nothing = "Nothing was changed: the backup has nothing for these hosts."
        raise RefusedError(" ".join([nothing, *sentences]))
    return sentences


@step("Restore missing certificates")
def restore_certificates(stored: BackupHosts, member: Member) -> Commands:
    copy = _backup_of(stored).certificates.get(member.name)
    if member in stored.cluster.lb and copy:
        variables = {
            "paths": " ".join(certificate_paths(stored.settings, stored.paths)),
            "copy": b64encode(copy).decode(),
        }
        yield FunctionCommand(_run, (stored, RESTORE_CERTIFICATES_SCRIPT, variables), {})


@step("Restore the sessions")
def restore_sessions(stored: BackupHosts, member: Member) -> Commands:
    backup = _backup_of(stored)
    if member in stored.cluster.redis and member == _redis(stored, backup):
        yield FunctionCommand(_restore_sessions, (stored, backup), {})


def _restore_sessions(state: State, host: Host, stored: BackupHosts, backup: Backup) -> bool:
    try:
        variables = upload_sessions(host, stored.settings, backup)
    except RefusedError as error:
        return refuse(state, host, str(error))
    return _run(state, host, stored, RESTORE_SESSIONS_SCRIPT, variables | moving_sessions())


def _run(
    state: State, host: Host, stored: BackupHosts, script: Script, variables: Mapping[str, str]
) -> bool:
    def work(lock: Lock) -> ScriptResult:
        locked = {"lock_id": lock.id, "busy_timeout": str(BUSY_TIMEOUT)}
        supplied = {**stored.paths.variables, **variables, **locked}
        return run_script(host, script, supplied, COPY_TIMEOUT)

    return show(host, under_own_lock(host, stored.paths, "restore", work))


def apply(stored: BackupHosts, member: Member) -> None:
    """Restore a backup; called once per host. Raises RefusedError if that is impossible."""
    stored.require_root(member)
    backup = _backup_of(stored)
    sentences = _plan(stored, backup)
    if member == stored.cluster.members[0]:
        for sentence in sentences:
            logger.info(f"    {sentence}", extra={PLAN: True})
    restore_certificates(stored, member)
    restore_sessions(stored, member)
