"""Deploy steps that prepare an app server: its user, folders, kernel settings and releases."""

from collections.abc import Mapping, Set
from functools import partial

from pyinfra.api import operation
from pyinfra.operations import files, server

from roles.agent.slots.candidate import file_lines
from roles.agent.slots.fingerprint import shared_sum
from roles.agent.slots.names import SLOTS
from roles.agent.steps import install_slots as installing
from roles.agent.steps import only_server
from roles.app.artifact import Artifact
from roles.app.delta import delta
from roles.app.facts import AppFacts
from roles.app.files import shared_files, unpacking_sandbox
from roles.app.java import java_path
from roles.app.ownership import SHELL
from roles.app.revisions import has_same_jar
from roles.app.settings import AppSettings
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS, canonical
from roles.engine.agent import PYTHON_PACKAGE, call_of
from roles.engine.declared_script import Script
from roles.engine.installed_files import InstalledFile, environment, plain, properties
from roles.engine.member import Member
from roles.engine.scripts import script_text
from roles.engine.steps.changes import (
    BACKGROUND_SCRIPT,
    Commands,
    script_step,
    step,
    step_variables,
    under_lock,
)
from roles.engine.steps.run import RoleRun
from roles.engine.steps.transfers import upload

# systemd-run --wait needs D-Bus.
PACKAGES = ("curl", "dbus", PYTHON_PACKAGE)
# When the kit takes over a hand-made site, ACLs give the new app's user access to the old app's
# folders (the setting adopt_folders).
ACL_PACKAGES = ("acl",)
# The timeout for checking or creating the app's folders, because a network mount may hang.
FOLDER_SECONDS = 60
AppRun = RoleRun[AppSettings, AppFacts]
RESTORE_TCP_TIMEOUT_SCRIPT = Script("roles/app/scripts/restore_tcp_timeout.sh")
RELABEL_SCRIPT = Script("roles/app/scripts/relabel.sh", inputs="release_folder same_jar version")
RELEASE_SCRIPT = Script(
    "roles/app/scripts/release.sh",
    inputs=(
        "release_folder java spring_profiles excluded sandbox jar incoming sha256 version pieces"
    ),
)
ARCHIVE_SCRIPT = Script(
    "roles/app/scripts/archive.sh", inputs="release_folder java spring_profiles excluded sandbox"
)
APP_FOLDERS_SCRIPT = Script("roles/app/scripts/app_folders.sh", inputs="folders user group creates")
SHARE_FOLDERS_SCRIPT = Script("roles/app/scripts/share_folders.sh", inputs="folders shares")


def packages(settings: AppSettings, java: str = "") -> list[str]:
    """Return an app server's packages; `java` replaces the setting java_package."""
    runtime = [] if settings.java_command else [java or settings.java_package]
    return [*runtime, *PACKAGES, *(ACL_PACKAGES if settings.adopt_folders else ())]


@step("Restore Linux's TCP timeout")
def restore_tcp_timeout(run: AppRun, member: Member) -> Commands:
    if run.facts(member).has_short_tcp_timeout:
        yield script_step(run, RESTORE_TCP_TIMEOUT_SCRIPT, {})


@step("Set up the two slots")
def install_slots(run: AppRun, member: Member) -> Commands:
    """Install the files that both slots (the server's two JVM instances) share.

    Early kit versions had no slots. If such a version started the running JVM, this step also
    assigns that JVM to a slot.
    """
    shared = shared_files(run.settings, member.url_address)
    if run.facts(member).shared_by_slots != shared_sum(shared):
        paths = run.settings.paths
        files = installing.Shared(file_lines(shared), paths.earlier_shared_paths)
        yield script_step(run, *call_of(installing.main, paths.layout, files))


@step("Note whether this is the only app server")
def mark_only_server(run: AppRun, member: Member, is_only_server: bool) -> Commands:
    """Allow or forbid that sessions in memory survive a reboot (roles/agent/slots/resuming.py).

    Forbid it before nginx gets a second server, and allow it only after nginx has lost the others.
    """
    if run.facts(member).is_only_server != is_only_server and not run.failure:
        order = only_server.OnlyServer(is_only_server)
        yield script_step(run, *call_of(only_server.main, run.settings.paths.layout, order))


def incoming_file(run: AppRun, kind: str) -> str:
    """Return the path for an upload on a host.

    The path is unique to this run (one execution of a command). An earlier run that has lost the
    deploy lock may still be uploading, and must not write to the same file.
    """
    return f"{run.settings.paths.releases}/incoming-{run.lease.id}.{kind}"


@operation()
def install_release(run: AppRun, member: Member, artifact: Artifact) -> Commands:
    facts, incoming = run.facts(member), incoming_file(run, "jar")
    release = artifact.release(run.settings.release_label)
    if release in facts.whole:
        return
    if facts.release and facts.release in facts.whole and has_same_jar(facts.release, release):
        folder_of = run.settings.paths.release
        folders = {"release_folder": folder_of(release), "same_jar": folder_of(facts.release)}
        yield script_step(run, RELABEL_SCRIPT, {**folders, "version": artifact.version})
        return
    # Don't upload dependency JARs that the server can copy from its running release. Copying is
    # safe only if that release's files still match their checksums (`facts.whole`).
    reusable_libraries = facts.libraries if facts.release in facts.whole else ()
    parts = delta(artifact.path, frozenset(reusable_libraries))
    yield from upload(run, parts.path, incoming, run.settings.paths.uploads)
    variables = {
        **_release_variables(run, release, java_path(run.settings, facts, artifact)),
        "jar": artifact.name,
        "incoming": incoming,
        "sha256": artifact.sha256,
        "version": artifact.version,
        "pieces": parts.pieces,
    }
    yield script_step(run, RELEASE_SCRIPT, variables)


def _release_variables(run: AppRun, release: str, java: str) -> dict[str, str]:
    return {
        "release_folder": run.settings.paths.release(release),
        "java": java,
        "spring_profiles": run.settings.active_profiles,
        "excluded": ",".join(REDIS_AUTO_CONFIGURATIONS),
        "sandbox": "\n".join(unpacking_sandbox(run.settings.paths)),
    }


def archive_service(run: AppRun, release: str, java: str) -> dict[str, str]:
    """Return the variables for background.sh, which starts a script as a background service.

    The script is archive.sh, which creates the release's class data sharing archive.
    """
    variables = {**step_variables(run), **_release_variables(run, release, java)}
    return {
        "service": run.settings.paths.archive_unit,
        "text": script_text(ARCHIVE_SCRIPT, variables),
    }


@step("Prepare a faster start of the release, in the background")
def archive_classes(run: AppRun, member: Member, artifact: Artifact) -> Commands:
    """Start creating the release's class data sharing archive, once the release is live."""
    if run.failure:
        return
    facts, release = run.facts(member), artifact.release(run.settings.release_label)
    java = java_path(run.settings, facts, artifact)
    if release not in facts.whole or facts.wants_archive or facts.running_java not in (None, java):
        yield script_step(run, BACKGROUND_SCRIPT, archive_service(run, release, java))


def installed_files(
    run: AppRun, member: Member, files: Mapping[str, str], plain_names: Set[str]
) -> list[InstalledFile]:
    """Return the files that an update writes to an app server, except the release."""
    paths = run.settings.paths
    active = run.facts(member).slot("active").name or SLOTS[0]
    masked = environment(lambda name: canonical(name) in plain_names)
    return [
        InstalledFile(paths.environment_file, files["environment"], masked),
        InstalledFile(paths.properties_file, files["properties"], properties),
        InstalledFile(paths.slot_unit_file(active), files["unit_text"], plain),
    ]


def _is_prepared(run: AppRun, member: Member) -> bool:
    """Return whether the app's user and folders exist as required.

    If they exist, `prepare` skips pyinfra's operations, which would read every user of the host.
    """
    facts, paths, user = run.facts(member), run.settings.paths, run.settings.app_name
    folders = {paths.home: "root:root 755", paths.releases: f"root:{user} 750"}
    return facts.app_user == f"{paths.home}:{SHELL}" and facts.folders == folders


def login_shell_error(run: AppRun, member: Member) -> str | None:
    """Return an error if `prepare` would fail because of the SSH user's login shell.

    pyinfra reads the host's users with a quoted command of several lines, which C shells can't
    parse. A server that is already prepared doesn't get that command, and so is accepted.
    """
    shell = run.facts(member).login_shell
    if not shell.endswith("csh") or _is_prepared(run, member):
        return None
    return (
        f"its SSH user's login shell is {shell}, which can't run the commands that set up an app "
        "server: run `chsh -s /bin/bash` as that user, or set ssh_user to a user with a POSIX "
        "shell."
    )


def prepare(run: AppRun, member: Member) -> None:
    """Create the user and the folders that releases need."""
    app_name = run.settings.app_name
    create = partial(under_lock, run=run, is_due=lambda: not _is_prepared(run, member))
    create(
        name="Create the app's system user",
        prepare=server.user,
        user=app_name,
        system=True,
        home=run.settings.paths.home,
        create_home=False,
        # Root must own the home folder. By default, pyinfra would make the new user its owner.
        ensure_home=False,
        shell=SHELL,
    )
    create(
        name="Create the app's folder",
        prepare=files.directory,
        path=run.settings.paths.home,
        # Only root may write to this folder. Any other user with write access could redirect where
        # root unpacks releases, and change what the systemd unit starts.
        user="root",
        group="root",
        mode="755",
    )
    create(
        name="Create the releases folder",
        prepare=files.directory,
        path=run.settings.paths.releases,
        user="root",
        # Other users have no access, because a JAR may contain passwords.
        group=app_name,
        mode="750",
    )


@step("Create the folders that the app may write to")
def create_app_folders(run: AppRun, member: Member) -> Commands:
    settings = run.settings
    folders = {
        "folders": " ".join(settings.app_folders),
        "user": settings.user,
        "group": settings.group,
    }
    if not run.ask(
        member, APP_FOLDERS_SCRIPT, {**folders, "creates": ""}, FOLDER_SECONDS
    ).succeeded:
        yield script_step(run, APP_FOLDERS_SCRIPT, {**folders, "creates": "yes"}, FOLDER_SECONDS)


@step("Give the app access to the old app's folders")
def share_old_folders(run: AppRun, member: Member) -> Commands:
    """Add ACLs that let the app write to the folders in the setting `adopt_folders`.

    The ACL makes a folder appear group-writable. logrotate therefore skips the logs in that folder,
    unless the logrotate rule has `su USER GROUP`.
    """
    folders = {"folders": " ".join(run.settings.adopt_folders)}
    if not run.ask(
        member, SHARE_FOLDERS_SCRIPT, {**folders, "shares": ""}, FOLDER_SECONDS
    ).succeeded:
        yield script_step(run, SHARE_FOLDERS_SCRIPT, {**folders, "shares": "yes"})


def apply(run: AppRun, member: Member, artifact: Artifact) -> None:
    """Prepare an app server for a deploy, without changing what it runs."""
    prepare(run, member)
    if run.settings.app_folders:
        create_app_folders(run, member)
    if run.settings.adopt_folders:
        share_old_folders(run, member)
    name = f"Install release {artifact.release(run.settings.release_label)}"
    install_release(name=name, run=run, member=member, artifact=artifact)
