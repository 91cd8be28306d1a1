"""Detects someone else's files at the paths that the kit would write to on a load balancer."""

from collections.abc import Iterator
from posixpath import dirname

from roles.lb.paths import LbPaths
from roles.system.entries import Entries, has_run, unmarked


def _files(paths: LbPaths) -> list[str]:
    return [paths.site_file, paths.upstream_file, paths.hold_script, paths.earlier_hold_script]


def named_files(paths: LbPaths) -> list[str]:
    """Return the paths of the files to look up on a host for this module's ownership checks."""
    return [*_files(paths), paths.site_link]


def named_folders(paths: LbPaths) -> list[str]:
    return [dirname(paths.error_pages), paths.error_pages]


def is_load_balancer(paths: LbPaths, entries: Entries) -> bool:
    """Return whether the kit has set up the app's site on a host."""
    return any(entries[path].is_marked for path in _files(paths) if path in entries)


def foreign_to_lb(paths: LbPaths, entries: Entries) -> Iterator[str]:
    """Yield the files and folders that the kit must not change or delete."""
    yield from unmarked(entries, _files(paths), {paths.site_link: paths.site_file})
    # Error pages lack the marker comment by which the kit recognises its other files. So treat the
    # error pages as the kit's if a deploy of this app has ever been attempted on this host.
    if is_load_balancer(paths, entries) or has_run(paths, entries):
        return
    outer, pages = (entries.get(path) for path in named_folders(paths))
    if outer and not outer.is_usable_folder:
        yield dirname(paths.error_pages)
    elif pages and not pages.is_unused_folder:
        yield paths.error_pages


def own_files(paths: LbPaths, entries: Entries) -> set[str]:
    """Return the paths of the kit's nginx files for the app.

    A path is omitted if the file at that path wasn't created by the kit.
    """
    foreign = set(foreign_to_lb(paths, entries))
    if paths.site_file in foreign:
        foreign.add(paths.site_link)
    return {paths.site_file, paths.site_link, paths.own_site_link, paths.upstream_file} - foreign
