"""Uploads a release's static files (the setting static_folder) to the load balancers.

Each version of the files gets a separate folder on the host.
"""

import os
import tarfile
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from hashlib import file_digest, sha256
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory

from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State, StateStage

from roles.agent.steps import static
from roles.engine.agent import call_of
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, script_step, step
from roles.engine.steps.transfers import download, file_sum, upload
from roles.lb.steps import LbRun

VERSION_LENGTH = 12
GIVE_STATIC_SCRIPT = Script("roles/lb/scripts/give_static.sh", inputs="version")


@dataclass(frozen=True)
class StaticFolder:
    """A local folder and the names of its files; `version` is a checksum of names and contents."""

    path: Path
    names: tuple[str, ...]
    version: str


@cache
def read_static_folder(folder: str) -> StaticFolder:
    """List and checksum the folder's files; raises RefusedError if it is empty or unreadable."""
    path, version = Path(folder), sha256()
    try:
        names = tuple(sorted(_names(path)))
        for name in names:
            with (path / name).open("rb") as file:
                version.update(os.fsencode(name) + b"\0" + file_digest(file, "sha256").digest())
    except OSError as error:
        raise RefusedError(
            f"static_folder is {folder!r}, but {error.filename} can't be read ({error.strerror}): "
            "build the front end, or set another path."
        ) from None
    if not names:
        raise RefusedError(f"static_folder is {folder!r}, which has no files: build the front end.")
    return StaticFolder(path, names, version.hexdigest()[:VERSION_LENGTH])


def _names(folder: Path, prefix: str = "") -> Iterator[str]:
    """Yield the files, except hidden ones such as .env and .git, which visitors must not get."""
    for entry in folder.iterdir():
        if entry.name.startswith(".") and entry.name != ".well-known":
            continue
        if entry.is_dir():
            yield from _names(entry, f"{prefix}{entry.name}/")
        elif entry.is_file() or entry.is_symlink():
            yield prefix + entry.name


def pack(folder: StaticFolder, file: Path) -> None:
    """Write the archive that roles/agent/steps/static.py unpacks on the load balancer."""
    name_list = b"".join(os.fsencode(name) + b"\0" for name in folder.names)
    with tarfile.open(file, "w:gz", compresslevel=1, dereference=True) as archive:
        for name in folder.names:
            archive.add(folder.path / name, f"files/{name}")
        entry = tarfile.TarInfo("own")
        entry.size = len(name_list)
        archive.addfile(entry, BytesIO(name_list))


def bridge_between(served: str, version: str) -> str:
    """Return the name of the bridge, an intermediate version between `served` and `version`.

    Load balancers don't reload at the same moment. A browser could get a new page from one load
    balancer, and then get 404 for the page's assets from another that hasn't reloaded yet.

    The bridge prevents this. It contains the currently served files plus the new version's assets,
    such as scripts and images. All load balancers switch to the bridge before any of them serves
    the new version.
    """
    return f"{served}+{version}"


@step("Install the static files")
def install(
    run: LbRun,
    member: Member,
    lbs: Sequence[Member],
    version: str,
    folder: StaticFolder | None,
    kept: Collection[str],
) -> Commands:
    """Install `version` next to the version that nginx serves.

    Other versions are deleted unless they are listed in `kept`. `folder` has the local files to
    upload. If `folder` is None, as in a rollback, a host that lacks `version` gets a copy from
    another load balancer.
    """
    facts = run.facts(member)
    if version in ("", facts.static) and version in ("", *facts.static_versions):
        return
    needs_bridge = len(lbs) > 1 and facts.static not in ("", version)
    versions = static.Versions(
        run.paths.state,
        run.settings.paths.static_releases,
        incoming="",
        sha256="",
        version=version,
        served=facts.static,
        bridge=bridge_between(facts.static, version) if needs_bridge else "",
        kept=" ".join(kept),
    )
    yield from _send(run, member, lbs, folder, versions)
    if needs_bridge:
        # Discard the host's cached facts. Later steps only switch nginx to the bridge if the facts
        # list the bridge among the installed versions.
        yield FunctionCommand(_read_facts_again, (run, member), {})


def _read_facts_again(state: State, host: Host, run: LbRun, member: Member) -> None:
    run.forget(member)


def _send(
    run: LbRun,
    member: Member,
    lbs: Sequence[Member],
    folder: StaticFolder | None,
    versions: static.Versions,
) -> Commands:
    version = versions.version
    if version in run.facts(member).static_versions or run.stage != StateStage.Execute:
        yield script_step(run, *call_of(static.main, versions))
        return
    with TemporaryDirectory() as scratch:
        file, incoming = Path(scratch, "static.tar.gz"), f"{run.paths.state}/static-{run.lease.id}"
        sources = (lb for lb in lbs if version in run.facts(lb).static_versions)
        if folder:
            pack(folder, file)
        elif not any(
            download(run, lb, GIVE_STATIC_SCRIPT, {"version": version}, file) for lb in sources
        ):
            reason = (
                f"No load balancer could provide the static files {version} of that revision: "
                "deploy its JAR and its static_folder instead."
            )
            yield FunctionCommand(refuse, (reason,), {})
            return
        yield from upload(run, file, incoming, f"{run.paths.state}/.upload")
        sent = versions._replace(incoming=incoming, sha256=file_sum(file))
        yield script_step(run, *call_of(static.main, sent))
