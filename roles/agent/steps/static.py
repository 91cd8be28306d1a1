"""Prepares a new version of the static files, so that nginx can serve it after the next reload.

The version that nginx currently serves is never changed. Each version's folder contains:

files/   what nginx serves: this version's files, and hard links to the previous version's assets
own      the names of the files uploaded with this version (not the links), each terminated by NUL
"""

import re
from collections.abc import Iterable, Iterator, Set
from os.path import dirname
from typing import NamedTuple

from roles.agent.earlier_formats.old_static_files import uploaded_names
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine

# Matches assets: the files that a page of the previous version, still open in a browser tab, may
# request after a deploy. Bundlers have no common naming scheme, so only the extension is checked.
ASSET = re.compile(
    r"(?P<plain>.*\.([cm]?js|css|json|wasm|woff2?|[ot]tf|eot"
    r"|a?png|jpe?g|gif|svg|webp|avif|ico|mp[34]|webm|ogg|wav))(\.(gz|br|zst))?",
    re.IGNORECASE,
)


class Versions(NamedTuple):
    """The versions of the static files on this load balancer.

    `version` is the new version, uploaded as the archive `incoming`. `served` is the version that
    nginx serves now, and `kept` lists further versions that must not be deleted.

    `bridge`, unless empty, names an intermediate version with the served files plus the new assets.
    A browser may get a new page from one load balancer, and request the page's assets from another
    that hasn't switched yet. The bridge lets that second load balancer serve the assets.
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
        # Rename before deleting, so that an interruption leaves no partial version.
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
    # tar's option -m sets each file's mtime to the current time. nginx derives the ETag from the
    # mtime and the size. With the archive's mtimes, a changed file could keep its ETag, and
    # browsers would go on using their cached copy.
    commands.require("tar", "-xzm", "--no-same-owner", "-C", unpacked, "-f", versions.incoming)
    commands.require("chmod", "-R", "u=rwX,go=rX", unpacked)
    commands.require("sync", "-f", unpacked)
    machine.files.move(unpacked, folder)


def _prepare(files: Files, new: str, served: str) -> None:
    """Remove the old asset links from the folder `new`, then add links to the served assets."""
    own = _own_names(files, new)
    _write_own_names(files, new, own)
    _remove_all_except(files, f"{new}/files", own)
    _link(files, served, new, _assets_to_link(_own_names(files, served), own))


def _make_bridge(files: Files, bridge: str, served: str, new: str) -> None:
    unfinished, present = f"{dirname(bridge)}/.bridge", set(_names(files, f"{served}/files"))
    files.remove(unfinished)
    files.make_folder(unfinished)
    _write_own_names(files, unfinished, _own_names(files, served))
    _link(files, served, unfinished, present)
    _link(files, new, unfinished, _assets_to_link(_own_names(files, new), present))
    files.remove(bridge)
    files.move(unfinished, bridge)


def _own_names(files: Files, version: str) -> set[str]:
    if files.exists(f"{version}/own"):
        return set(files.text(f"{version}/own").split("\0")[:-1])
    return uploaded_names(files, version, _names(files, f"{version}/files"))


def _write_own_names(files: Files, version: str, names: Iterable[str]) -> None:
    files.write(f"{version}/own", "".join(f"{name}\0" for name in sorted(names)))


def _names(files: Files, folder: str, prefix: str = "") -> Iterator[str]:
    for name in files.names(folder):
        if files.is_folder(f"{folder}/{name}"):
            yield from _names(files, f"{folder}/{name}", f"{prefix}{name}/")
        else:
            yield prefix + name


def _assets_to_link(offered: Iterable[str], present: Set[str]) -> Iterator[str]:
    for name in offered:
        asset, parts = ASSET.fullmatch(name), name.split("/")
        folders = ("/".join(parts[:end]) for end in range(1, len(parts)))
        # Skip an asset that conflicts with a file in `present`. For example:
        # - Skip app.js.gz if app.js is present. nginx would serve the .gz file, which belongs to
        #   another version, in place of app.js.
        # - Skip img/logo.png if a regular file named img is present.
        if asset and present.isdisjoint((asset["plain"], *folders)):
            yield name


def _remove_all_except(files: Files, folder: str, kept: Set[str], prefix: str = "") -> None:
    for name in files.names(folder):
        path = f"{folder}/{name}"
        if files.is_folder(path):
            _remove_all_except(files, path, kept, f"{prefix}{name}/")
        # Remove empty folders too, because `try_files $uri/` would respond with 403.
        if prefix + name not in kept and not files.names(path):
            files.remove(path)


def _link(files: Files, source: str, destination: str, names: Iterable[str]) -> None:
    for name in names:
        original, path = f"{source}/files/{name}", f"{destination}/files/{name}"
        if files.exists(original) and not files.exists(path):
            files.make_folder(dirname(path))
            files.hard_link(path, original)
