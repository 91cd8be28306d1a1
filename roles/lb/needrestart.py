"""Lets needrestart give nginx updated libraries, such as OpenSSL, without failing requests."""

from io import StringIO

from pyinfra.operations import files

from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.steps.changes import under_lock
from roles.engine.templates import render
from roles.lb.paths import LbPaths
from roles.lb.steps import LbRun

# How long open connections may stay on the old libraries. apt waits for this time too.
OLD_MASTER_SECONDS = 60


def hook_text() -> str:
    """Return the hook, which must be the same for all apps on a host."""
    return render(
        "needrestart/restart.d/nginx.service.j2",
        nginx_state=LbPaths.nginx_state,
        busy_timeout=BUSY_TIMEOUT,
        old_master_seconds=OLD_MASTER_SECONDS,
    )


def install_hook(run: LbRun, member: Member) -> None:
    """Install the hook, unless the operator has one. needrestart may be installed later."""
    text = hook_text()

    def is_due() -> bool:
        facts = run.facts(member)
        return not facts.has_foreign_needrestart_hook and facts.needrestart_hook != checksum(text)

    under_lock(
        name="Let needrestart replace nginx without an outage",
        run=run,
        is_due=is_due,
        prepare=files.put,
        src=StringIO(text),
        dest=LbPaths.needrestart_hook,
        mode="755",
    )
