"""Finds units, files, folders and users that have the app's name, but weren't made by the kit.

The kit must not overwrite or delete them.
"""

from collections.abc import Iterator
from posixpath import basename, dirname

from roles.agent.slots.names import SLOTS
from roles.app.facts import AppFacts
from roles.app.paths import AppPaths
from roles.system.entries import Entries, has_run, unmarked

SHELL = "/usr/sbin/nologin"
UNIT_FOLDERS = (
    "/etc/systemd/system",
    "/run/systemd/system",
    "/run/systemd/transient",
    "/run/systemd/generator",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
)
# A file that identifies a release folder, because every kit version creates it in each release.
RELEASE_MARK = "java.options"


def _files(paths: AppPaths) -> list[str]:
    files = [paths.unit_file, *map(paths.slot_unit_file, SLOTS), paths.environment_file]
    files += [paths.properties_file, *paths.earlier_shared_paths.split()]
    return [*files, paths.follower_program]


def _links(paths: AppPaths) -> dict[str, str]:
    targets = {"env": paths.environment_file, "yml": paths.properties_file}
    links = {
        f"{paths.configuration}/{slot}.{kind}": target
        for slot in SLOTS
        for kind, target in targets.items()
    }
    return {**links, f"{paths.slot_unit_file('')}.d": f"{paths.unit_file}.d"}


def _other_units(paths: AppPaths) -> list[str]:
    """Return the paths at which another service with the app's name could be defined.

    The kit's unit files would override such a service, or the kit's drop-ins would apply to it.
    """
    names = (paths.unit, paths.slot_unit(""))
    units = [f"{folder}/{name}" for folder in UNIT_FOLDERS for name in names]
    return [*(unit for unit in units if unit != paths.unit_file), f"/etc/init.d/{paths.app_name}"]


def _state_paths(paths: AppPaths) -> list[str]:
    return [paths.slots, paths.healthy, f"{paths.state}/revisions"]


def _data_folders(paths: AppPaths) -> list[str]:
    return [paths.app_state, paths.app_logs, paths.app_cache]


def named_files(paths: AppPaths) -> list[str]:
    """Return the paths and globs to look up on a host for this module's ownership checks."""
    releases = [paths.current, f"{paths.releases}/*", f"{paths.releases}/*/{RELEASE_MARK}"]
    return [*_files(paths), *_links(paths), *_other_units(paths), *_state_paths(paths), *releases]


def named_folders(paths: AppPaths) -> list[str]:
    return [paths.configuration, paths.home, paths.releases, *_data_folders(paths)]


def is_app_server(paths: AppPaths, entries: Entries) -> bool:
    """Return whether the kit has set up the app's service on a host."""
    return any(path in entries for path in _state_paths(paths)) or any(
        path in entries and entries[path].is_marked
        for path in (paths.unit_file, paths.environment_file)
    )


def foreign_files(paths: AppPaths, entries: Entries) -> Iterator[str]:
    """Yield the units, files and releases that the kit must not replace or delete."""
    yield from unmarked(entries, _files(paths), _links(paths))
    if is_app_server(paths, entries):
        return
    yield from filter(entries.__contains__, [*_other_units(paths), paths.current])
    # The releases folder may be left over from an interrupted first deploy. So treat the folder as
    # foreign only if it contains something other than the kit's releases and uploads ("incoming*").
    if any(
        f"{path}/{RELEASE_MARK}" not in entries and not basename(path).startswith("incoming")
        for path in entries
        if dirname(path) == paths.releases
    ):
        yield paths.releases


def has_foreign_unit(paths: AppPaths, entries: Entries) -> bool:
    """Return whether someone else's service has the app's name."""
    return not {paths.unit_file, *_other_units(paths)}.isdisjoint(foreign_files(paths, entries))


def foreign_to_app(paths: AppPaths, facts: AppFacts) -> Iterator[str]:
    """Yield the existing paths, user or group that the kit must not take over on an app server."""
    entries, name = facts.entries, paths.app_name
    yield from foreign_files(paths, entries)
    if is_app_server(paths, entries):
        return
    # Detect whether the kit itself created the app's user. If so, the user and its folders may be
    # reused. They can be left over from the `retire` command or from an interrupted first deploy.
    kit_created_user = has_run(paths, entries) and facts.app_user == f"{paths.home}:{SHELL}"
    for path in filter(entries.__contains__, named_folders(paths)):
        entry = entries[path]
        # An existing data folder, such as /var/lib/APP, is usable only if it is empty, because
        # systemd would make the app's user the owner of all its content.
        is_free = entry.is_unused_folder if path in _data_folders(paths) else entry.is_usable_folder
        if not is_free and not (kit_created_user and entry.owner in ("root", name)):
            yield path
    if not kit_created_user and (facts.app_user or facts.has_app_group):
        yield f"the {'user' if facts.app_user else 'group'} {name}"
