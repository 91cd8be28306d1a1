"""Copies the revision of a rollback to servers that lack it, from one that has it."""

from base64 import b64decode
from collections.abc import Callable, Sequence
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from pyinfra import host
from pyinfra.api import FunctionCommand, operation
from pyinfra.api.state import StateStage

from roles.app.facts import Revision
from roles.app.revisions import has_kept
from roles.app.steps import AppRun, incoming_file, upload
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, script_step

# In seconds, for a release of some hundred megabytes over a slow line.
GIVE_TIMEOUT = 600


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
    archive = b""
    if host.state.current_stage == StateStage.Execute:
        result = run.ask(source, "give", names, GIVE_TIMEOUT)
        if not result.succeeded:
            reason = (
                f"Can't copy {revision.name} from {source.name}: it is incomplete there, "
                "or the connection failed."
            )
            yield FunctionCommand(refuse, (reason,), {})
            return
        archive = b64decode("".join(result.lines))
    # A private folder, because a revision contains the app's secrets.
    with TemporaryDirectory() as folder:
        file = Path(folder) / "revision.tar"
        file.write_bytes(archive)
        incoming = incoming_file(run, "tar")
        yield from upload(run, file, incoming)
        variables = {
            **names,
            "incoming": incoming,
            "sha256": sha256(archive).hexdigest(),
            "address": member.address,
        }
        yield script_step(run, "receive", variables)


def apply(
    run: AppRun, member: Member, servers: Sequence[Member], desired: Callable[[], Revision]
) -> None:
    name = f"Copy {desired().name} to servers that lack it"
    bring_revision(name=name, run=run, member=member, servers=servers, desired=desired)
