"""Puts the old site's nginx files back; roles/lb/old_files.py says how they were taken out."""

from os.path import basename

from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine


def rewritten_mark(adopted: str) -> str:
    """Return the first line of a file that an adoption has changed."""
    return f"# Changed by session-cluster. The original is in {adopted}/nginx."


def put_back(machine: Machine, adopted: str, own_site_link: str, edited_files: str) -> None:
    """Replace nginx_site with the old files, unless nginx rejects them; raises FailedError."""
    files, kept = machine.files, f"{adopted}/nginx"
    listed = machine.commands.output("find", kept, "!", "-type", "d", "-printf", r"/%P\0")
    paths = listed.split("\0")[:-1]
    missing = [path for path in paths if not files.status(path, follow_link=False)]
    # They may have been edited since the adoption.
    copies = {
        path: f"{edited_files}/{path.removeprefix('/etc/nginx/').replace('/', '-')}"
        for path in paths
        if rewritten_mark(adopted) in files.text(path)
    }
    for path, copy in copies.items():
        files.make_folder(edited_files, 0o700)
        _copy(machine, path, copy)

    target = files.link_target(own_site_link)
    files.remove(own_site_link)
    for path in (*missing, *copies):
        _copy(machine, f"{kept}{path}", path)
    tested = machine.commands.run("nginx", "-tq")
    if tested.code:
        files.remove(*missing)
        for path, copy in copies.items():
            _copy(machine, copy, path)
        if target:
            files.link(own_site_link, target)
        report = tested.errors.decode(errors="replace").strip()
        raise FailedError(f"nginx rejects the old site's files, so the kit's stay: {report}")


def _copy(machine: Machine, source: str, destination: str) -> None:
    """Replace a file or a link atomically. nginx's wildcards skip hidden files."""
    name = basename(destination)
    new = f"{destination.removesuffix(name)}.{name}.new"
    machine.commands.require("cp", "-pP", "--remove-destination", source, new)
    machine.files.move(new, destination)
