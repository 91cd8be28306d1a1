"""Finds the old app's key files and data folders, by its configuration and its open files."""

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from posixpath import basename, dirname, join, normpath

from roles.app.configuration import Configuration
from roles.app.folders import checked_folder
from roles.app.paths import AppPaths
from roles.app.spring import canonical
from session_cluster.old_site.front import Instance
from session_cluster.old_site.started import LOCATIONS
from session_cluster.old_site.survey import Entry

# A value that is a path, possibly as a URL of a file or of an embedded database.
PATH = re.compile(r"(?:optional:)?(?:jdbc:\w+:)?(?:file:(?://)?)?([\w./+-]+)(?:[;\[].*)?")
# Files that every host has, and that the app can read there.
SYSTEM = re.compile(r"/(usr|lib|bin|sbin|proc|sys|dev|run|etc/ssl/certs|etc/java[^/]*)(/.*)?")
DATA_FOLDER = re.compile(r"(?i)uploads?|data|db|files|storage|media|images|attachments")
LOG = re.compile(r".*\.(log|out|err|pid)(\.[\w.-]+)?|/tmp/.*|.* \(deleted\)")
DATABASE = re.compile(r".*\.(db|sqlite3?|lck|lock)")
MOST_BYTES = 2**20


@dataclass
class Places:
    """`files` has the entry of each path as it is written; `folders` are adopt_folders."""

    instance: Instance
    paths: AppPaths
    files: dict[str, Entry] = field(default_factory=dict)
    folders: dict[str, str] = field(default_factory=dict)
    # Data that the new app would not find.
    unreachable: list[str] = field(default_factory=list)

    @property
    def has_database(self) -> bool:
        """Return whether the app has a database in a file, which only one process can open."""
        return any(map(DATABASE.fullmatch, self.instance.process.writes))

    @property
    def left_out(self) -> list[str]:
        """The folders in the working directory that nothing seems to use."""
        process = self.instance.process
        unused = {*process.subfolders} - {*self.folders.values(), "config"}
        return [] if process.folder == "/" or "." in self.folders.values() else sorted(unused)

    def add_folder(self, path: str, is_needed: bool = True) -> None:
        """Add a folder; one below the working directory by its first part, for relative paths."""
        working, name = self.instance.process.folder, ""
        if path == working:
            name = "."
        elif working != "/" and path.startswith(f"{working}/"):
            name = path.removeprefix(f"{working}/").partition("/")[0]
            path = f"{working}/{name}"
        entry = self.instance.host.entry(path)
        try:
            self.folders[checked_folder(entry.path if entry else path, self.paths)] = name
        except ValueError:
            self.unreachable += [path] * (is_needed and path not in self.unreachable)

    def add_value(self, written: str) -> None:
        host, process = self.instance.host, self.instance.process
        path = normpath(join(process.folder, written))
        if SYSTEM.fullmatch(path) or path == "/":
            return
        entry = host.entry(path)
        is_own = entry and process.user in (entry.owner, "root")
        if entry and entry.is_folder:
            if is_own:
                self.add_folder(path, is_needed=False)
        elif entry and entry.path not in process.writes and not LOG.fullmatch(path):
            if entry.size <= MOST_BYTES:
                self.files[written] = entry
            else:
                self.add_folder(dirname(path))
        elif written.startswith("/") and dirname(path).count("/") > 1:
            # A log, or a database without its suffix.
            above = host.entry(dirname(path))
            if above and process.user in (above.owner, "root"):
                self.add_folder(dirname(path), is_needed=False)


def find_places(
    instance: Instance, paths: AppPaths, configuration: Configuration, served: Iterable[str]
) -> Places:
    """Return the app's places; `served` are the folders from which nginx serves files."""
    places, process = Places(instance, paths), instance.process
    names = configuration.entries.keys() - map(canonical, LOCATIONS)
    for value in sorted(set(map(configuration.value, names))):
        found = PATH.fullmatch(value)
        if found and (
            re.search(r"/|\w\.[a-z]\w{1,7}$", found[1]) or found[1] in process.subfolders
        ):
            places.add_value(found[1])
    for path in process.writes:
        if not LOG.fullmatch(path):
            places.add_folder(dirname(path))
    for name in filter(DATA_FOLDER.fullmatch, process.subfolders if process.folder != "/" else ()):
        places.add_folder(f"{process.folder}/{name}", is_needed=False)
    for path in served:
        entry = instance.host.entry(path)
        if entry and entry.owner == process.user and DATA_FOLDER.fullmatch(basename(entry.path)):
            places.add_folder(entry.path, is_needed=False)
    return places
