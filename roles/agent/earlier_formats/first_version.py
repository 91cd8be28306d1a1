"""Converts the state of kit version 0.1.0 into revisions (releases stored with their settings).

Version 0.1.0 stored the current deploy in the folder `healthy`, and the deploy before it in the
folder `previous`. Both folders become revisions. Version 0.1.0 also listed release names in the
files `history` and `rolled-back`. These names are replaced with revision names.

If someone deploys with version 0.1.0 to a host that was already converted, the host has a mix of
the old and the new format. `previous` is then a link to a revision, and `history` and `rolled-back`
contain both release names and revision names. The conversion accepts this mix too.
"""

from os.path import basename

from roles.agent.machine.files import Files
from roles.agent.slots.fingerprint import write_fingerprint
from roles.agent.slots.layout import Layout
from roles.agent.slots.revisions import read_list, write_list


def convert_first_version(files: Files, layout: Layout) -> None:
    if not files.is_folder(layout.healthy):
        return
    files.make_folder(layout.revisions, 0o700)
    previous = f"{layout.state}/previous"
    if linked := files.link_target(previous):
        files.remove(previous)
        files.write(previous, basename(linked), 0o644)
    elif files.is_folder(previous):
        files.write(previous, _make_revision(files, layout, previous), 0o644)
    newest = _make_revision(files, layout, layout.healthy)
    files.link(layout.healthy, f"revisions/{newest}")
    for release in read_list(files, layout, "history"):
        _create_missing_revision(files, layout, release, newest)
    if files.exists(f"{layout.state}/rolled-back"):
        write_list(files, layout, "rolled-back", _revisions_in(files, layout, "rolled-back"))
    older = [name for name in _revisions_in(files, layout, "history") if name != newest]
    write_list(files, layout, "history", [*older, newest])


def _make_revision(files: Files, layout: Layout, folder: str) -> str:
    name = f"{files.line(f'{folder}/release')}.0"
    files.remove(f"{layout.revisions}/{name}")
    files.move(folder, f"{layout.revisions}/{name}")
    return name


def _create_missing_revision(files: Files, layout: Layout, release: str, newest: str) -> None:
    """Create a revision for an older release, with the settings of the newest revision.

    Version 0.1.0 did not store the settings of older releases.
    """
    has_revision = any(name.startswith(f"{release}.") for name in files.names(layout.revisions))
    if has_revision or not files.exists(f"{layout.releases}/{release}/SHA256SUMS"):
        return
    folder = f"{layout.revisions}/{release}.0"
    files.copy_folder(f"{layout.revisions}/{newest}", folder)
    files.write(f"{folder}/release", f"{release}\n")
    write_fingerprint(files, folder)


def _revisions_in(files: Files, layout: Layout, list_name: str) -> list[str]:
    """Read the file `list_name`, and convert each release name in it to a revision name.

    Duplicates and revisions that aren't stored on this host are dropped.
    """
    kept = files.names(layout.revisions)
    names = (each if each in kept else f"{each}.0" for each in read_list(files, layout, list_name))
    return [name for name in dict.fromkeys(names) if name in kept]
