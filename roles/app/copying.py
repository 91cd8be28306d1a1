"""Before a rollback, copies the target revision to the app servers that lack it.

A revision is a release plus its settings. The control machine downloads the revision from a server
that has it, and uploads it to the other servers.
"""

from collections.abc import Callable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from pyinfra import host
from pyinfra.api import FunctionCommand, operation
from pyinfra.api.state import StateStage

from roles.agent.slots.facts import Revision
from roles.agent.steps import receive
from roles.app.revisions import has_stored_revision
from roles.app.steps import AppRun, incoming_file
from roles.engine.agent import call_of
from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, script_step
from roles.engine.steps.transfers import download, file_sum, upload

GIVE_SCRIPT = Script("roles/app/scripts/give.sh", inputs="release revision")


@operation()
def bring_revision(
    run: AppRun, member: Member, servers: Sequence[Member], desired: Callable[[], Revision]
) -> Commands:
    revision = desired()
    if has_stored_revision(run.facts(member), revision.name):
        return
    # Some server has the revision, or the rollback would already have been refused.
    source = next(
        server for server in servers if has_stored_revision(run.facts(server), revision.name)
    )
    names = {"release": revision.release, "revision": revision.name}
    # TemporaryDirectory is readable only by its owner, which protects the secrets in the revision.
    with TemporaryDirectory() as folder:
        file = Path(folder) / "revision.tar"
        file.touch()
        is_executing = host.state.current_stage == StateStage.Execute
        if is_executing and not download(run, source, GIVE_SCRIPT, names, file):
            reason = (
                f"Can't copy {revision.name} from {source.name}: it is incomplete there, the "
                "connection failed, or this machine's disk is full."
            )
            yield FunctionCommand(refuse, (reason,), {})
            return
        incoming = incoming_file(run, "tar")
        yield from upload(run, file, incoming, run.settings.paths.uploads)
        sent = receive.Upload(
            incoming, file_sum(file), revision.release, revision.name, member.address
        )
        yield script_step(run, *call_of(receive.main, run.settings.paths.layout, sent))


def apply(
    run: AppRun, member: Member, servers: Sequence[Member], desired: Callable[[], Revision]
) -> None:
    name = f"Copy {desired().name} to servers that lack it"
    bring_revision(name=name, run=run, member=member, servers=servers, desired=desired)
