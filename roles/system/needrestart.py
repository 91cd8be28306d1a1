"""Keeps needrestart from restarting the site's services, as it does on Ubuntu after each update."""

from collections.abc import Sequence
from hashlib import sha256
from posixpath import dirname
from shlex import quote

from roles.engine.installed_files import InstalledFile, plain
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, step, steps
from roles.engine.templates import render
from roles.system.paths import SystemPaths
from roles.system.steps import SystemRun


def installed_file(paths: SystemPaths, services: Sequence[str]) -> InstalledFile:
    text = render("needrestart/conf.d/session-cluster.conf.j2", services=services)
    return InstalledFile(paths.needrestart_file, text, plain)


@step("Keep needrestart from restarting the site's services")
def exclude_services(run: SystemRun, member: Member, services: Sequence[str]) -> Commands:
    """Install the file even without needrestart, which may be installed later."""
    file = installed_file(run.settings.paths, services)
    if run.facts(member).needrestart != sha256(file.text.encode()).hexdigest():
        place = f"printf %s {quote(file.text)} >{file.path}"
        yield from steps(run, [f"mkdir -p {dirname(file.path)} && {place}"])
