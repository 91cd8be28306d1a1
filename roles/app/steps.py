"""Steps on app servers: the user, folders, kernel settings and releases."""

from functools import partial
from hashlib import sha256
from pathlib import Path
from shlex import quote

from pyinfra.api.command import FileUploadCommand, FunctionCommand
from pyinfra.api.operation import operation
from pyinfra.operations import files, server

from roles.app.delta import delta
from roles.app.environment import plain_names
from roles.app.files import unpacking_sandbox
from roles.app.paths import SLOTS, AppPaths
from roles.app.slots import shared_files
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS, canonical
from roles.engine.changes import Commands, run_step, step, step_variables, steps, under_lock
from roles.engine.member import Member
from roles.engine.placed_files import PlacedFile, environment, plain, properties
from roles.engine.scripts import script_text
from roles.redis.sentinel.steps import follow_redis
from roles.redis.tls.files import encoded
from roles.run.run import Run

# TCP retries before the kernel closes a connection: 6 s instead of Linux's 15 minutes. Until then,
# Lettuce keeps using a connection to a lost host, and Spring Boot has no property for Lettuce's own
# limit (TCP_USER_TIMEOUT).
SENDS_AGAIN = 4
SYSCTL_NAME = "net.ipv4.tcp_retries2"
SHELL = "/usr/sbin/nologin"


@step("Shorten the TCP timeout for lost Redis hosts")
def shorten_tcp_timeout(run: Run, member: Member) -> Commands:
    """Shorten the kernel's timeout for connections to hosts that no longer respond."""
    if not run.cluster.settings.uses_redis:
        return
    if run.readings.survey(member).sends_again != SENDS_AGAIN:
        switch = f"/proc/sys/{SYSCTL_NAME.replace('.', '/')}"
        # In a container, /proc/sys belongs to its host and may be read-only.
        load = f"[ ! -w {switch} ] || sysctl -q -p {AppPaths.sysctl_of_apps}"
        line = quote(f"{SYSCTL_NAME} = {SENDS_AGAIN}")
        command = f"echo {line} >{AppPaths.sysctl_of_apps} && {{ {load}; }}"
        yield FunctionCommand(run_step, (run, "command", {"command": command}), {})


@step("Set up the two slots")
def install_slots(run: Run, member: Member) -> Commands:
    """Install the files that the slots share; a JVM of an earlier kit moves into one."""
    if member not in run.cluster.app:
        return
    texts = shared_files(run.cluster.settings, member.url_address)
    checksum = sha256("".join(texts.values()).encode()).hexdigest()
    if run.readings.survey(member).shared_by_slots != checksum:
        variables = {"texts": encoded(texts), "url_address": member.url_address}
        yield FunctionCommand(run_step, (run, "install_slots", variables), {})


def incoming_file(run: Run, kind: str) -> str:
    """Return the path for an upload on a host.

    Each run has its own, so an upload that outlives the run's lock can't damage another run's.
    """
    return f"{run.paths.releases}/incoming-{run.lease.id}.{kind}"


def upload(run: Run, file: Path, incoming: str) -> Commands:
    """Upload a file to a path that no other user can read.

    An SSH user's upload goes through a private folder on the disk of the releases, because /tmp may
    be too small. root uploads directly.
    """
    folder = f"{run.paths.uploads}-{run.lease.id}"
    make = f'install -d -m 0700 -o "${{SUDO_UID:-0}}" {folder}'
    put = FileUploadCommand(str(file), incoming, remote_temp_filename=f"{folder}/file")
    # Includes the folders of interrupted runs.
    remove = f"rm -rf {run.paths.uploads}-*"
    yield from steps(run, [f"{remove} && {make}", put, remove])


@operation()
def install_release(run: Run, member: Member) -> Commands:
    """Upload and unpack the release."""
    artifact, incoming = run.decision.artifact, incoming_file(run, "jar")
    if artifact is None or run.decision.release in run.readings.survey(member).whole:
        return
    survey = run.readings.survey(member)
    # Its files match their checksums, or else it isn't among the whole releases.
    kept = survey.libraries if survey.release in survey.whole else ()
    parts = delta(artifact.path, frozenset(kept))
    yield from upload(run, parts.path, incoming)
    variables = {
        **_release_variables(run, member, run.decision.release),
        "jar": artifact.name,
        "incoming": incoming,
        "sha256": artifact.sha256,
        "pieces": parts.pieces,
    }
    yield FunctionCommand(run_step, (run, "release", variables), {})


def _release_variables(run: Run, member: Member, release: str) -> dict[str, str]:
    """Return the variables of the scripts that run code of a release."""
    return {
        "release_folder": run.paths.release(release),
        "java": run.decision.java(member),
        "spring_profiles": run.cluster.settings.active_profiles,
        "excluded": ",".join(REDIS_AUTO_CONFIGURATIONS),
        "sandbox": "\n".join(unpacking_sandbox(run.paths)),
    }


def archive_service(run: Run, member: Member, release: str) -> dict[str, str]:
    """Return the variables with which background.sh makes a release's class archive."""
    variables = {**step_variables(run), **_release_variables(run, member, release)}
    return {"service": run.paths.archive_unit, "text": script_text("archive", variables)}


@step("Prepare a faster start of the release, in the background")
def archive_classes(run: Run, member: Member) -> Commands:
    """Start to make the release's class archive, once it serves visitors."""
    artifact = run.decision.artifact
    if member not in run.cluster.app or artifact is None or run.failure:
        return
    survey = run.readings.survey(member)
    has_new_java = survey.running_java not in (None, run.decision.java(member))
    if run.decision.release not in survey.whole or survey.wants_archive or has_new_java:
        background = archive_service(run, member, run.decision.release)
        yield FunctionCommand(run_step, (run, "background", background), {})


def placed_files(run: Run, member: Member) -> list[PlacedFile]:
    """Return the files that an update writes to an app server, except the release."""
    files, paths = run.decision.app_files(member), run.paths
    active = run.readings.survey(member).slot("active").name or SLOTS[0]
    names = plain_names(run.cluster)
    masked = environment(lambda name: canonical(name) in names)
    return [
        PlacedFile(paths.environment_file, files["environment"], masked),
        PlacedFile(paths.properties_file, files["properties"], properties),
        PlacedFile(paths.slot_unit_file(active), files["unit_text"], plain),
    ]


def _is_prepared(run: Run, member: Member) -> bool:
    """Return whether the app's user and folders exist as required.

    The survey knows it; pyinfra would read all users of the host, one by one.
    """
    survey, paths, user = run.readings.survey(member), run.paths, run.cluster.settings.app_name
    folders = {paths.home: "root:root 755", paths.releases: f"root:{user} 750"}
    return survey.app_user == f"{paths.home}:{SHELL}" and survey.folders == folders


def prepare(run: Run, member: Member) -> None:
    """Create the user and the folders that releases need."""
    app_name = run.cluster.settings.app_name
    create = partial(under_lock, run=run, is_due=lambda: not _is_prepared(run, member))
    create(
        name="Create the app's system user",
        prepare=server.user,
        user=app_name,
        system=True,
        home=run.paths.home,
        create_home=False,
        # It would belong to the user.
        ensure_home=False,
        shell=SHELL,
    )
    create(
        name="Create the app's folder",
        prepare=files.directory,
        path=run.paths.home,
        # Write access here controls where root unpacks to and what the unit starts.
        user="root",
        group="root",
        mode="755",
    )
    create(
        name="Create the releases folder",
        prepare=files.directory,
        path=run.paths.releases,
        user="root",
        # Other users have no access, because a JAR may contain passwords.
        group=app_name,
        mode="750",
    )


def apply(run: Run, member: Member) -> None:
    """Prepare an app server for a deploy, without changing what it runs."""
    prepare(run, member)
    shorten_tcp_timeout(run, member)
    follow_redis(run, member)
    install_release(name=f"Install release {run.decision.release}", run=run, member=member)
