"""Copies the revision of a rollback to servers that lack it, from one that has it."""

from collections.abc import Callable, Sequence
from hashlib import file_digest
from pathlib import Path
from shutil import copyfileobj
from tempfile import TemporaryDirectory

from paramiko import SSHException
from pyinfra import host
from pyinfra.api import FunctionCommand, operation
from pyinfra.api.state import StateStage

from roles.app.facts import Revision
from roles.app.revisions import has_kept
from roles.app.steps import AppRun, incoming_file, upload
from roles.engine.member import Member
from roles.engine.ssh.streaming import streaming_script
from roles.engine.steps.changes import Commands, refuse, script_step


def _download(run: AppRun, source: Member, names: dict[str, str], file: Path) -> bool:
    """Write a revision with its release to a file, and return whether it is complete."""
    variables = {**run.paths.variables, **names}
    try:
        with (
            streaming_script(run.host(source), "give", variables) as channel,
            file.open("wb") as to,
        ):
            channel.shutdown_write()
            copyfileobj(channel.makefile("rb"), to)
            return channel.recv_exit_status() == 0
    except (OSError, EOFError, SSHException):
        return False


@operation()
def bring_revision(
    run: AppRun, member: Member, servers: Sequence[Member], desired: Callable[[], Revision]
) -> Commands:
    revision = desired()
    if has_kept(run.facts(member), revision.name):
        return
    # There is one: otherwise the rollback was refused.
    source = next(server for server in servers if has_kept(run.facts(server), revision.name))
    names = {"release": revision.release, "revision": revision.name}
    # A private folder, because a revision contains the app's secrets.
    with TemporaryDirectory() as folder:
        file = Path(folder) / "revision.tar"
        file.touch()
        is_executing = host.state.current_stage == StateStage.Execute
        if is_executing and not _download(run, source, names, file):
            reason = (
                f"Can't copy {revision.name} from {source.name}: it is incomplete there, the "
                "connection failed, or this machine's disk is full."
            )
            yield FunctionCommand(refuse, (reason,), {})
            return
        with file.open("rb") as stream:
            checksum = file_digest(stream, "sha256").hexdigest()
        incoming = incoming_file(run, "tar")
        yield from upload(run, file, incoming)
        variables = {
            **names,
            "incoming": incoming,
            "sha256": checksum,
            "address": member.address,
        }
        yield script_step(run, "receive", variables)


def apply(
    run: AppRun, member: Member, servers: Sequence[Member], desired: Callable[[], Revision]
) -> None:
    name = f"Copy {desired().name} to servers that lack it"
    bring_revision(name=name, run=run, member=member, servers=servers, desired=desired)
