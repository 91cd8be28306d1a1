"""Prepares a version of the static files; the next reload of nginx may switch to it.

The version that nginx serves is never changed. In a version's folder:

files/   what nginx serves: its own files, and links to the assets of the version before it
own      the names of its own files, each ended by NUL
"""

import re
from collections.abc import Iterable, Iterator, Set
from os.path import dirname
from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine

# What a page that is still open may load. Bundlers' names follow no rule, so only the type counts.
ASSET = re.compile(
    r"(?P<plain>.*\.([cm]?js|css|json|wasm|woff2?|[ot]tf|eot"
    r"|a?png|jpe?g|gif|svg|webp|avif|ico|mp[34]|webm|ogg|wav))(\.(gz|br|zst))?",
    re.IGNORECASE,
)
# Earlier kits linked such names into other versions, and listed a version's own in `hashed`.
HASHED = re.compile(
    r"(.*[.-][\w-]{8,}|(.*/)?[0-9a-f]{8,})(\.\w+)+(?<!\.html)|_next/static/.*", re.ASCII
)


class Versions(NamedTuple):
    """The new `version` in the archive `incoming`, the one that is `served`, and others to keep.

    `bridge` names a version to make from the served one and the new one's assets; "" is none.
    """

    state: str
    static_releases: str
    incoming: str
    sha256: str
    version: str
    served: str
    bridge: str
    kept: str


def main(machine: Machine, versions: Versions) -> None:
    files, root = machine.files, versions.static_releases
    new, served = f"{root}/{versions.version}", f"{root}/{versions.served}"
    files.make_folder(root)
    try:
        if not files.exists(new):
            _unpack(machine, versions, new)
    finally:
        uploads = (name for name in files.names(versions.state) if name.startswith("static-"))
        files.remove(*(f"{versions.state}/{name}" for name in uploads))
    if versions.served not in ("", versions.version) and files.exists(served):
        _prepare(files, new, served)
        if versions.bridge:
            _make_bridge(files, f"{root}/{versions.bridge}", served, new)
    needed = {versions.version, versions.served, versions.bridge, *versions.kept.split()}
    for name in set(files.names(root)) - needed:
        # Renamed first, so that an interrupted run leaves no partial version.
        files.remove(f"{root}/.old")
        if files.exists(f"{root}/{name}"):
            files.move(f"{root}/{name}", f"{root}/.old")
    files.remove(f"{root}/.old")


def _unpack(machine: Machine, versions: Versions, folder: str) -> None:
    commands, unpacked = machine.commands, f"{versions.static_releases}/.unpacking"
    if commands.sha256(versions.incoming) != versions.sha256:
        raise FailedError("The static files differ from those that were sent: run it again.")
    machine.files.remove(unpacked)
    machine.files.make_folder(unpacked, 0o700)
    # With the time of today: nginx takes files of the same time and size for the same.
    commands.require("tar", "-xzm", "--no-same-owner", "-C", unpacked, "-f", versions.incoming)
    commands.require("chmod", "-R", "u=rwX,go=rX", unpacked)
    commands.require("sync", "-f", unpacked)
    machine.files.move(unpacked, folder)


def _prepare(files: Files, new: str, served: str) -> None:
    """Lend a version the assets of the served one, in place of any that it had before."""
    own = _own_names(files, new)
    _write_own_names(files, new, own)
    _remove_others(files, f"{new}/files", own)
    _link(files, served, new, _lacking_assets(_own_names(files, served), own))


def _make_bridge(files: Files, bridge: str, served: str, new: str) -> None:
    unfinished, present = f"{dirname(bridge)}/.bridge", set(_names(files, f"{served}/files"))
    files.remove(unfinished)
    files.make_folder(unfinished)
    _write_own_names(files, unfinished, _own_names(files, served))
    _link(files, served, unfinished, present)
    _link(files, new, unfinished, _lacking_assets(_own_names(files, new), present))
    files.remove(bridge)
    files.move(unfinished, bridge)


def _own_names(files: Files, version: str) -> set[str]:
    if files.exists(f"{version}/own"):
        return set(files.text(f"{version}/own").split("\0")[:-1])
    hashed = set(files.text(f"{version}/hashed").split("\0"))
    names = _names(files, f"{version}/files")
    return {name for name in names if name in hashed or not HASHED.fullmatch(name)}


def _write_own_names(files: Files, version: str, names: Iterable[str]) -> None:
    files.write(f"{version}/own", "".join(f"{name}\0" for name in sorted(names)))


def _names(files: Files, folder: str, prefix: str = "") -> Iterator[str]:
    for name in files.names(folder):
        if files.is_folder(f"{folder}/{name}"):
            yield from _names(files, f"{folder}/{name}", f"{prefix}{name}/")
        else:
            yield prefix + name


def _lacking_assets(offered: Iterable[str], present: Set[str]) -> Iterator[str]:
    for name in offered:
        asset, parts = ASSET.fullmatch(name), name.split("/")
        folders = ("/".join(parts[:end]) for end in range(1, len(parts)))
        # nginx would prefer an old app.js.gz to the new app.js. A file may have a folder's name.
        if asset and present.isdisjoint((asset["plain"], *folders)):
            yield name


def _remove_others(files: Files, folder: str, kept: Set[str], prefix: str = "") -> None:
    for name in files.names(folder):
        path = f"{folder}/{name}"
        if files.is_folder(path):
            _remove_others(files, path, kept, f"{prefix}{name}/")
        # For an empty folder, `try_files $uri/` would answer 403.
        if prefix + name not in kept and not files.names(path):
            files.remove(path)


def _link(files: Files, source: str, destination: str, names: Iterable[str]) -> None:
    for name in names:
        original, path = f"{source}/files/{name}", f"{destination}/files/{name}"
        if files.exists(original) and not files.exists(path):
            files.make_folder(dirname(path))
            files.hard_link(path, original)
