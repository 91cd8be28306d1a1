"""Keeps needrestart from restarting the site's services, as it does on Ubuntu after each update."""

from hashlib import sha256
from posixpath import dirname
from shlex import quote

from roles.engine.changes import Commands, step, steps
from roles.engine.member import Member
from roles.engine.placed_files import PlacedFile, plain
from roles.run.run import Run
from roles.templates import render


def placed_file(run: Run, member: Member) -> PlacedFile:
    cluster, paths = run.cluster, run.paths
    services = [
        *(
            ["nginx", "keepalived", f"session-cluster-{paths.app_name}-hold"]
            if member in cluster.lb
            else []
        ),
        *([paths.app_name, rf"{paths.app_name}\@\w+"] if member in cluster.app else []),
        *([paths.redis_server, paths.sentinel_service] if member in cluster.redis else []),
    ]
    text = render("needrestart/conf.d/session-cluster.conf.j2", services=services)
    return PlacedFile(paths.needrestart_file, text, plain)


@step("Keep needrestart from restarting the site's services")
def exclude_services(run: Run, member: Member) -> Commands:
    """Install the file even without needrestart, which may be installed later."""
    file = placed_file(run, member)
    if run.readings.survey(member).needrestart != sha256(file.text.encode()).hexdigest():
        place = f"printf %s {quote(file.text)} >{file.path}"
        yield from steps(run, [f"mkdir -p {dirname(file.path)} && {place}"])
