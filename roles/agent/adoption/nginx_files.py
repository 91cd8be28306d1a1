"""Restores the nginx files of a hand-made site that the kit has adopted (taken over).

roles/lb/old_files.py describes how the adoption removes or rewrites these files.
"""

from collections.abc import Mapping
from os.path import basename, dirname
from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.nginx_marks import rewritten_mark


class NginxPaths(NamedTuple):
    """The paths needed to restore the old nginx files.

    The folder `adopted` contains the old site's original files. The folder `edited_files` receives
    a backup of each file that the restore overwrites. The remaining fields are the paths at which
    nginx includes the kit's files.
    """

    adopted: str
    edited_files: str
    own_site_link: str
    site_link: str
    upstream_file: str


def backed_up_paths(machine: Machine, adopted: str) -> list[str]:
    """Return the paths of the nginx files whose originals the adoption has backed up."""
    listed = machine.commands.output(
        "find", f"{adopted}/nginx", "!", "-type", "d", "-printf", r"/%P\0"
    )
    return sorted(listed.split("\0")[:-1])


def restore_original_files(
    machine: Machine, nginx: NginxPaths, revised: Mapping[str, bytes]
) -> None:
    """Restore the old site's nginx files, and disable the new server blocks (`nginx_site`).

    Some originals would break other sites on the host if they were restored unchanged. `revised`
    maps their paths to the content to write instead (computed by roles/lb/remaining_sites.py).

    If nginx rejects the restored files, undo the change and raise FailedError.
    """
    files, kept, paths = (
        machine.files,
        f"{nginx.adopted}/nginx",
        backed_up_paths(machine, nginx.adopted),
    )
    missing = [path for path in paths if not files.status(path, follow_link=False)]
    # Back up the files that will be overwritten, which may have been edited since the adoption.
    copies = {
        path: f"{nginx.edited_files}/{path.removeprefix('/etc/nginx/').replace('/', '-')}"
        for path in paths
        if rewritten_mark(nginx.adopted) in files.text(path)
        or (path in revised and path not in missing)
    }
    for path, copy in copies.items():
        files.make_folder(nginx.edited_files, 0o700)
        _copy(machine, path, copy)

    hidden = _hide(files, nginx.own_site_link)
    for path in (*missing, *copies):
        _copy(machine, f"{kept}{path}", path)
        if path in revised:
            original = files.status(path)
            files.write(path, revised[path], original.mode & 0o777 if original else 0o600)
    tested = machine.commands.run("nginx", "-tq")
    if tested.code and copies:
        # The kit's generated site file and upstream file depend on each other. The test fails if
        # the restored nginx.conf includes only one of them. So hide both files and test again.
        hidden += _hide(files, nginx.site_link, nginx.upstream_file)
        tested = machine.commands.run("nginx", "-tq")
    if tested.code:
        files.remove(*missing)
        for path, copy in copies.items():
            _copy(machine, copy, path)
        for path in hidden:
            files.move(_hidden_name(path), path)
        report = tested.errors.decode(errors="replace").strip()
        raise FailedError(
            "nginx rejects the old site's files, so the kit's configuration remains in place: "
            f"{report}"
        )
    files.remove(*map(_hidden_name, hidden))


def _hidden_name(path: str) -> str:
    """Return a hidden name for a file, so that nginx's wildcard includes skip the file."""
    return f"{dirname(path)}/.{basename(path)}.aside"


def _hide(files: Files, *paths: str) -> list[str]:
    found = [path for path in paths if files.status(path, follow_link=False)]
    for path in found:
        files.move(path, _hidden_name(path))
    return found


def _copy(machine: Machine, source: str, destination: str) -> None:
    """Replace a file or a link atomically."""
    new = _hidden_name(destination)
    machine.commands.require("cp", "-pP", "--remove-destination", source, new)
    machine.files.move(new, destination)
