"""Keeps needrestart from restarting the site's services, as it does on Ubuntu after each update."""

from collections.abc import Sequence
from io import StringIO

from pyinfra.operations import files

from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.steps.changes import under_lock
from roles.engine.templates import render
from roles.system.steps import SystemRun


def exclude_services(run: SystemRun, member: Member, services: Sequence[str]) -> None:
    """Install the file even without needrestart, which may be installed later."""
    text = render("needrestart/conf.d/session-cluster.conf.j2", services=services)
    under_lock(
        name="Keep needrestart from restarting the site's services",
        run=run,
        is_due=lambda: run.facts(member).needrestart != checksum(text),
        prepare=files.put,
        src=StringIO(text),
        dest=run.settings.paths.needrestart_file,
        mode="644",
    )
