"""Runs the actions of an adoption on the hosts.

roles/agent/steps/adoption.py implements the actions.
"""

import json
from collections.abc import Iterable

from gevent.pool import Group

from roles.agent.adoption.way_back import Adoption
from roles.agent.entry import filled
from roles.agent.limits import BUSY_TIMEOUT, OLD_STOP_SECONDS
from roles.agent.queries import old_files
from roles.agent.steps import adoption
from roles.engine.agent import PYTHON, AgentCall, call_of, program
from roles.engine.errors import HostError, RefusedError
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.engine.steps.changes import change
from roles.engine.templates import render
from roles.lb.remaining_sites import installed_site
from session_cluster.features.adoption.old_apps import old_ports
from session_cluster.shared.run.gathering import FACTS_TIMEOUT
from session_cluster.shared.run.run import Run


def revised_files(run: Run, lb: Member) -> dict[str, str]:
    """Return the texts that a rollback writes instead of the original nginx files, by path.

    A rollback to the hand-made site normally restores nginx's files from before the adoption. That
    can break another site in the same file:

    1. One file has the server blocks of a shop and a blog. The kit adopts the shop.
    2. The operator later edits the blog's block.
    3. Restoring the original file would undo that edit.

    The returned text for this file has the shop's original block and the blog's current block.
    """
    facts = run.facts(lb)
    if facts.adoption != "done":
        return {}
    call = call_of(old_files.main, old_files.AdoptionFolder(run.paths.adopted))
    reply = reply_in(old_files.OldFiles, run.ask(lb, *call, FACTS_TIMEOUT))
    if isinstance(reply, NoReply):
        raise RefusedError(f"{lb.name} could not be read: {reply.reason}")
    return installed_site(run.paths, facts.nginx_output or b"").revised_originals(reply.texts)


def call_for(run: Run, member: Member, action: str) -> AgentCall:
    settings = run.settings
    limits = {
        "drain_timeout": settings.drain_timeout,
        "readiness_timeout": settings.readiness_timeout,
        "session_seconds": settings.session_timeout_seconds or run.reports.current.session_seconds,
        "lb_count": len(run.cluster.lb),
    }
    # The guard, a systemd service on the host, needs these values too. The guard restores the
    # hand-made site if this command dies.
    shared = {**run.paths.variables, **{name: str(value) for name, value in limits.items()}}
    order = adoption.AdoptionOrder(
        action,
        run.lease.id,
        old_ports=" ".join(map(str, old_ports(run.cluster, member))),
        guard_program=program(["services.guard"], shared),
        guard_unit_file=run.paths.guard_unit_file,
        guard_unit_text=render("adoption/systemd/system/guard.service.j2", **shared, python=PYTHON),
        revised_files=json.dumps(revised_files(run, member) if action == "restore_nginx" else {}),
    )
    return call_of(adoption.main, run.paths.layout, filled(Adoption, shared), order)


def act(run: Run, action: str, members: Iterable[Member]) -> None:
    """Run an action on several hosts at once; raises HostError if it fails on one."""
    settings = run.settings
    timeout = (
        2 * (BUSY_TIMEOUT + OLD_STOP_SECONDS + settings.drain_timeout) + settings.readiness_timeout
    )

    def on(member: Member) -> HostError | None:
        result = change(run, run.host(member), *call_for(run, member, action), timeout)
        return None if result.succeeded else HostError(member.name, " / ".join(result.lines[-3:]))

    if errors := list(filter(None, Group().map(on, dict.fromkeys(members)))):
        first, *others = errors
        raise HostError(first.host, "\n".join([first.reason, *map(str, others)]))
