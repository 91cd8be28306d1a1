"""The drill's test of a backup and of a restore. Neither touches a real visitor's session."""

from collections.abc import Sequence
from pathlib import Path

from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.steps.changes import required
from session_cluster.commands.backups.backing_up import backup_files
from session_cluster.commands.backups.restoring import COPY_TIMEOUT, read_backup, upload_sessions
from session_cluster.commands.backups.stored import moving_sessions, second_redis
from session_cluster.commands.drill.impact import has_kept_session
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.sessions import session_cookies, session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError

RESTORE_TEST_SESSION_SCRIPT = Script(
    "session_cluster/commands/drill/scripts/restore_test_session.sh",
    inputs="folder sessions selection port move keys",
)
COUNT_SAVED_SESSIONS_SCRIPT = Script(
    "session_cluster/commands/drill/scripts/count_saved_sessions.sh",
    inputs="folder sessions selection port taken",
)


def practise_restore(run: Run, visitors: Sequence[Visitor]) -> str:
    """Restore the first visitor's session, and test the given or last backup, if there is one."""
    restored, file = _restore_session(run, visitors[0]), _backup_to_test(run)
    return f"{restored}; {_test_backup(run, file)}" if file else restored


def _restore_session(run: Run, visitor: Visitor) -> str:
    settings, primary = run.settings, run.redis.primary()
    keys = " ".join(session_keys(settings, visitor.cookies))
    variables = {**second_redis(settings, "drill"), **moving_sessions(), "keys": keys}
    lines = required(run, primary, RESTORE_TEST_SESSION_SCRIPT, variables, COPY_TIMEOUT)
    deleted, restored = map(int, lines[-1].split())
    if not deleted:
        return "a new snapshot loads, but the journey leaves no session in Redis to restore"
    if restored != deleted:
        raise RefusedError(
            f"{primary.name}: expected the test session in a new snapshot, but it was not restored "
            "from there. Check that the clocks of the app servers and the Redis hosts agree."
        )
    try:
        is_usable = has_kept_session(settings, visitor, session_cookies(settings, visitor.cookies))
    except StepFailedError as error:
        raise RefusedError(f"The test session was restored, but then: {error}.") from None
    if not is_usable:
        raise RefusedError(
            "The test session was restored, but the app doesn't accept it: see the app's log."
        )
    return "a test session was deleted, and restored from a new snapshot"


def _backup_to_test(run: Run) -> Path | None:
    """Return the given or last backup; None on a site that makes no backups."""
    settings, all_facts = run.settings, list(map(run.facts, run.members))
    if settings.backup:
        return Path(settings.backup)
    if known := backup_files(settings, all_facts):
        return known[-1]
    if any(facts.makes_backups for facts in all_facts):
        raise RefusedError(f"{settings.backup_folder} has no backup of this site: make one first.")
    return None


def _test_backup(run: Run, file: Path) -> str:
    """Load a backup beside the live Redis, and judge it as of its own time."""
    settings, primary = run.settings, run.redis.primary()
    backup = read_backup(settings.model_copy(update={"backup": str(file)}))
    if (snapshot := backup.manifest.sessions) is None:
        raise RefusedError(f"{file} contains no sessions: make a new backup.")
    variables = upload_sessions(run.host(primary), settings, backup)
    lines = required(run, primary, COUNT_SAVED_SESSIONS_SCRIPT, variables, COPY_TIMEOUT)
    alive, ended = map(int, lines[-1].split())
    if snapshot.restored and not (alive or ended):
        raise RefusedError(
            f"{file} should have {snapshot.restored} sessions, but has none under "
            f"{settings.session_namespace} (session_namespace): make a new backup."
        )
    return f"{file.name} loads, with {alive} sessions as of its time"
