"""Copies the revision of a rollback to servers that lack it, from one that has it."""

from base64 import b64decode
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory

from pyinfra.api.command import FunctionCommand
from pyinfra.api.operation import operation
from pyinfra.api.state import StateStage
from pyinfra.context import host

from roles.app.revisions import has_kept
from roles.app.steps import incoming_file, upload
from roles.engine.changes import Commands, refuse, run_step
from roles.engine.member import Member
from roles.run.run import Run

# In seconds, for a release of some hundred megabytes over a slow line.
GIVE_TIMEOUT = 600


@operation()
def bring_revision(run: Run, member: Member) -> Commands:
    """Copy the revision of a rollback to a server that lacks it."""
    if has_kept(run.readings.survey(member), run.decision.revision):
        return
    # There is one: otherwise the rollback was refused.
    source = next(
        server
        for server in run.cluster.app
        if has_kept(run.readings.survey(server), run.decision.revision)
    )
    names = {"release": run.decision.release, "revision": run.decision.revision}
    given = b""
    if host.state.current_stage == StateStage.Execute:
        result = run.ask(source, "give", names, GIVE_TIMEOUT)
        if not result.succeeded:
            reason = (
                f"Can't copy {run.decision.revision} from {source.name}: it is incomplete there, "
                "or the connection failed."
            )
            yield FunctionCommand(refuse, (reason,), {})
            return
        given = b64decode("".join(result.lines))
    # A private folder, because a revision contains the app's secrets.
    with TemporaryDirectory() as folder:
        file = Path(folder) / "revision.tar"
        file.write_bytes(given)
        incoming = incoming_file(run, "tar")
        yield from upload(run, file, incoming)
        variables = {
            **names,
            "incoming": incoming,
            "sha256": sha256(given).hexdigest(),
            "address": member.address,
        }
        yield FunctionCommand(run_step, (run, "receive", variables), {})


def apply(run: Run, member: Member) -> None:
    """Ensure that an app server has the revision of a rollback."""
    bring_revision(
        name=f"Copy {run.decision.revision} to servers that lack it", run=run, member=member
    )
