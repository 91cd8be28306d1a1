"""Preflight checks and plan messages for the setting app_user (run the app as an existing user)."""

from collections.abc import Iterator

from roles.agent.facts import facts_in
from roles.app.steps import FOLDER_SECONDS
from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.steps.once import once
from session_cluster.rollout.plan.limits import Limit
from session_cluster.shared.output.plan import ToDo
from session_cluster.shared.run.run import Run

APP_USER_SCRIPT = Script(
    "roles/app/scripts/app_user.sh", inputs="user group directory java_command"
)


@once
def app_user_error(server: tuple[Run, Member]) -> str | None:
    """Return an error message if a server lacks the app's user, group, directory or Java.

    A server that lacks the user or the directory probably lacks the app's data too. So the kit
    creates neither, because the app would then silently start without its data.
    """
    run, member = server
    settings = run.settings
    if not settings.app_user or member not in run.cluster.app:
        return None
    user, group, directory = settings.user, settings.group, settings.working_directory
    variables = {
        "user": user,
        "group": group,
        "directory": directory,
        "java_command": settings.java_command,
    }
    result = run.ask(member, APP_USER_SCRIPT, variables, FOLDER_SECONDS)
    if not result.succeeded:
        return f"app_working_directory {directory} could not be read: check that it is mounted."
    errors = {
        "user": f"app_user names the user {user}, whom this host lacks. Create that user as on the "
        "other app servers, and copy the files that the app needs.",
        "group": f"app_user names the group {group}, which this host lacks: create it.",
        "directory": f"app_working_directory is {directory}, which is missing or not accessible "
        f"to {user}. Copy it from another app server, with the app's configuration and its "
        "owners.",
        "java": f"java_command is {settings.java_command!r}: there is no such program that {user} "
        "can run. Install it, or set another path.",
    }
    return next((errors[each] for each in facts_in(result.lines)["lacks"]), None)


def announced_app_user(run: Run) -> Iterator[str]:
    """Yield the plan's messages about the app's Unix user and working directory.

    The messages appear if the app doesn't yet run as the configured user on every server. The
    warning about running as root appears in every deploy.
    """
    settings = run.settings
    if not run.command.installs_jar:
        return
    old_users = {run.facts(server).running_user for server in run.cluster.app} - {settings.user}
    if old_users and settings.app_user:
        yield (
            f"The app runs as {settings.app_user} in {settings.working_directory}, without a "
            "sandbox, and reads its files there. It gets a /tmp and /var/tmp of its own, "
            f"and the supplementary group {settings.app_name}."
        )
    if any(old_users):
        yield (
            "The app's user changes, so running slots can't hand sessions over to the new ones. "
            f"{Limit.STAY}"
        )
    if settings.user == "root":
        yield ToDo(
            "The app runs as root (app_user), so a flaw in it gives away the whole host. Choose "
            "another user."
        )
