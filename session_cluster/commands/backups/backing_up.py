"""Backs up the TLS certificates and the sessions in Redis to a file on this machine.

This module also removes old backups. A backup needs neither the deploy lock nor the app servers.
"""

from base64 import b64decode
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import partial
from hashlib import sha256
from os.path import isfile
from pathlib import Path
from shutil import which

from paramiko import ChannelFile, SSHException
from pyinfra import logger

from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.ssh.streaming import stderr_tail, streaming_script
from roles.engine.steps.once import Once, once
from session_cluster.commands.backups.archive import (
    Manifest,
    Readable,
    Snapshot,
    read_snapshot,
    write_archive,
)
from session_cluster.commands.backups.encryption import ENCRYPTED, NO_AGE, written
from session_cluster.commands.backups.stored import (
    BackupHosts,
    certificate_paths,
    hosts_to_back_up,
    lbs_to_back_up,
    second_redis,
)
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.settings import Settings

SCRIPT_TIMEOUT = 30
# Each snapshot is tested by restoring it into a temporary Redis. If the test recovers no sessions,
# either the snapshot is broken or all sessions have just expired. Expiry is plausible only for a
# few sessions, so the backup fails if the live Redis had more than MAX_EXPIRED_SESSIONS.
MAX_EXPIRED_SESSIONS = 5
# A glob for the timestamp in a backup's name. A plain * would also match the backups of another app
# whose name begins with this app's name.
TAKEN = f"{'[0-9]' * 8}T{'[0-9]' * 6}Z"
GIVE_CERTIFICATES_SCRIPT = Script(
    "session_cluster/commands/backups/scripts/give_certificates.sh", inputs="paths"
)
GIVE_SESSIONS_SCRIPT = Script(
    "session_cluster/commands/backups/scripts/give_sessions.sh",
    inputs="folder sessions selection port",
)
NOTE_BACKUP_SCRIPT = Script(
    "session_cluster/commands/backups/scripts/note_backup.sh", inputs="name untested error"
)


def _certificates(stored: BackupHosts, lb: Member) -> bytes:
    stored.require_root(lb)
    paths = " ".join(certificate_paths(stored.settings, stored.paths))
    result = stored.ask(lb, GIVE_CERTIFICATES_SCRIPT, {"paths": paths}, SCRIPT_TIMEOUT)
    if not result.succeeded:
        reason = " / ".join(result.lines[-3:])
        raise RefusedError(f"Can't read the certificates on {lb.name}: {reason}.")
    return b64decode("".join(result.lines))


@contextmanager
def _sessions(stored: BackupHosts) -> Iterator[tuple[Snapshot | None, Readable | None]]:
    """Let Redis write a snapshot; yield its description and a stream with its content."""
    if not stored.keeps_sessions:
        yield None, None
        return
    source = stored.session_source()
    stored.require_root(source)
    variables = {
        **stored.paths.variables,
        **second_redis(stored.settings, "test"),
        "busy_timeout": str(BUSY_TIMEOUT),
    }
    with streaming_script(stored.host(source), GIVE_SESSIONS_SCRIPT, variables) as channel:
        channel.shutdown_write()
        output = channel.makefile("rb")
        try:
            lines, has_snapshot = _read_header(output)
            reason = "" if has_snapshot else " / ".join(lines) or stderr_tail(channel)
        except (OSError, SSHException) as error:
            reason = f"no response ({error})"
        if reason:
            raise RefusedError(f"Can't read the sessions on {source.name}: {reason}.")
        snapshot = read_snapshot(source.name, lines)
        live = stored.facts(source).sessions_in_redis or 0
        if snapshot.restored == 0 and live - snapshot.ended > MAX_EXPIRED_SESSIONS:
            raise RefusedError(
                f"{source.name} has {live} sessions, but none could be restored from its snapshot: "
                "see Redis's log there."
            )
        yield snapshot, output


def _read_header(output: ChannelFile) -> tuple[list[str], bool]:
    """Read the text that give_sessions.sh prints; return its lines and whether a snapshot follows.

    An empty line separates the text from the snapshot.
    """
    lines = []
    while (line := output.readline()) not in (b"\n", b""):
        lines.append(line.decode(errors="replace").rstrip("\n"))
    return lines, line == b"\n"


def backup_error(cluster: Cluster) -> str | None:
    """Return why no backup can be made, or None; doesn't contact the hosts."""
    key = cluster.settings.backup_public_key
    if not hosts_to_back_up(cluster):
        return (
            "There is nothing to back up: the kit knows no certificate files on the load "
            "balancers, and the sessions are in the app servers' memory or in an external Redis."
        )
    if key and not isfile(key):
        return f"backup_public_key is {key!r}, but this machine has no such file."
    return NO_AGE if key and not which("age") else None


def plan(stored: BackupHosts) -> str:
    """Describe the planned backup; raises RefusedError if it is impossible."""
    if error := backup_error(stored.cluster):
        raise RefusedError(error)
    settings, key = stored.settings, stored.settings.backup_public_key
    parts = [f"the sessions from {stored.session_source().name}"] if stored.keeps_sessions else []
    if lbs := lbs_to_back_up(stored.cluster):
        names = " and ".join(lb.name for lb in lbs)
        parts.append(f"the certificates of {names}")
    description = (
        f"Copies {' and '.join(parts)} to {settings.backup_folder}, "
        f"{f'encrypted for {key}' if key else 'not encrypted (backup_public_key)'}."
    )
    if settings.uses_tls and not lbs:
        description += " The certificate is left out, because nginx_site doesn't name its files."
    return description


@once
def back_up(stored: BackupHosts) -> str:
    """Make a backup and describe it; raises RefusedError if any part of it is missing."""
    try:
        file, moment, snapshot = _write(stored)
    except RefusedError as error:
        _note(stored, error=str(error))
        raise
    summary = f"{file}: {file.stat().st_size / 2**20:.1f} MB, taken at {moment:%H:%M:%S} UTC."
    is_untested = snapshot is not None and snapshot.restored is None
    _note(stored, file.name, is_untested)
    if snapshot and is_untested:
        summary += f" Only its format was tested: {snapshot.host} lacks the memory for a restore."
    elif snapshot:
        summary += f" A test restore recovered {snapshot.restored} sessions."
    all_facts = map(stored.facts_or_error, stored.members)
    try:
        return " ".join([summary, *remove_old(stored.settings, all_facts, file)])
    except RefusedError as error:
        raise RefusedError(f"{summary} {error}") from None


def _note(stored: BackupHosts, name: str = "", is_untested: bool = False, error: str = "") -> None:
    """Record the backup's result on the hosts, for the `status` command and the metrics.

    An unreachable host is skipped. That host then has no record of this backup, and may wrongly
    report that a backup is overdue.
    """
    variables = {"name": name, "untested": "yes" if is_untested else "", "error": error}
    for member in hosts_to_back_up(stored.cluster):
        if isinstance(stored.facts_or_error(member), HostFacts):
            stored.ask(member, NOTE_BACKUP_SCRIPT, variables, SCRIPT_TIMEOUT)


def _write(stored: BackupHosts) -> tuple[Path, datetime, Snapshot | None]:
    logger.info(f"    {plan(stored)}")
    settings = stored.settings
    copying = {
        lb.name: Once(partial(_certificates, stored, lb)) for lb in lbs_to_back_up(stored.cluster)
    }
    certificates = {name: copy.get() for name, copy in copying.items()}
    sums = {name: sha256(copy).hexdigest() for name, copy in certificates.items()}
    folder, key = Path(settings.backup_folder), settings.backup_public_key
    public_key = Path(key) if key else None
    with _sessions(stored) as (snapshot, sessions):
        moment = snapshot.taken if snapshot else datetime.now(UTC)
        name = f"{settings.app_name}-{moment:%Y%m%dT%H%M%SZ}.tar{ENCRYPTED if key else ''}"
        file, part = folder / name, folder / f"{settings.app_name}.part"
        manifest = Manifest(app_name=settings.app_name, sessions=snapshot, certificates=sums)
        with written(file, part, public_key) as output:
            write_archive(output, manifest, sessions, certificates)
    return file, moment, snapshot


def _files_of_app(settings: Settings) -> list[Path]:
    return sorted(Path(settings.backup_folder).glob(f"{settings.app_name}-{TAKEN}.tar*"))


def backup_files(settings: Settings, all_facts: Iterable[object]) -> list[Path]:
    """Return this site's backup files on this machine, oldest first.

    Another site of the same app, such as staging, may use the same folder and name pattern. To tell
    the sites apart, each site records the names of its backups on its hosts. Only files with a
    recorded name are returned.
    """
    names = {name for each in all_facts if isinstance(each, HostFacts) for name in each.backups}
    return [file for file in _files_of_app(settings) if file.name in names]


def remove_old(settings: Settings, all_facts: Iterable[object], new: Path) -> Iterator[str]:
    """Delete all but the newest `settings.keep_backups` backups, and yield messages for the user.

    Raises RefusedError if an old backup can't be deleted.
    """
    if not settings.keep_backups:
        return
    own = [*(each for each in backup_files(settings, all_facts) if each != new), new]
    old, reasons = own[: -settings.keep_backups], dict[Path, str | None]()
    for each in old:
        try:
            each.unlink()
        except OSError as error:
            reasons[each] = error.strerror
    left = _files_of_app(settings)
    if stuck := [each for each in old if each in left]:
        raise RefusedError(
            f"But keep_backups can't remove {len(stuck)} of {len(old)} old backups, such as "
            f"{stuck[0]} ({reasons.get(stuck[0])}): delete them yourself."
        )
    if old:
        yield f"Old backups removed: {len(old)}."
    if unknown := [each for each in left if each not in own]:
        yield (
            f"Other backups that stay: {len(unknown)}, the oldest {unknown[0].name}. The hosts "
            "don't know them, so they are another site's, or from before a host was replaced: "
            "delete those that you don't need."
        )
