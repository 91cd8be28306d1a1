"""Carries out an action on one slot, with roles/app/scripts/slot.sh."""

import os
from base64 import b64encode
from dataclasses import dataclass
from time import time

from pyinfra import logger

from roles.app.environment import render_lines
from roles.app.facts import SlotFacts
from roles.app.files import MOST_REVISIONS, slot_variables
from roles.app.log import log_summary, masked
from roles.app.own_files import read_app_files
from roles.app.spring import stop_seconds
from roles.engine.facts import Found, facts_in
from roles.engine.scripts import BUSY_TIMEOUT
from roles.engine.steps.changes import change
from roles.redis.app_environment import redis_place, redis_tls_variables
from session_cluster.cluster.journey import variables as variables_of_journey
from session_cluster.cluster.secrets import secrets_in_files
from session_cluster.migrations.comparison import desired_migrations
from session_cluster.migrations.log import LINES, outcomes
from session_cluster.migrations.stored import render_list
from session_cluster.reports.record import Check, record_of
from session_cluster.rollout.site import Slot
from session_cluster.run.run import Run


@dataclass(frozen=True)
class Problem:
    """A step's failure on a host."""

    host: str
    reason: str
    lines: tuple[str, ...] = ()
    # If the other method may succeed: a reason against a second JVM, or "" if one is needed.
    obstacle: str | None = None
    # Why a release stays although its watch has failed.
    stays: str | None = None


def _secrets(run: Run) -> list[str]:
    """Return the secrets on this machine that an app might log."""
    settings = run.settings
    names = [*settings.app_secrets, *variables_of_journey(settings.journey)]
    exported = (os.environ.get(name, "") for name in names)
    return [run.decision.redis_password() or "", *exported, *secrets_in_files(settings)]


def _redis_variables(run: Run) -> dict[str, str]:
    """Return today's password and address of Redis, for a revision that a server has kept."""
    cluster, password, place = run.cluster, run.decision.redis_password(), ""
    if cluster.redis and password is not None and not cluster.settings.redis_address:
        tls = redis_tls_variables(cluster.settings.redis_tls, run.decision.redis_ca())
        place = render_lines({**redis_place(cluster.redis_group, password), **tls})
    return {"redis_password": password or "", "redis_place": place}


def act(
    run: Run, action: str, slot: Slot, how: str, seconds: int = 0, can_drain: bool = False
) -> Problem | None:
    """Run an action; `how` is "deploy", "rollback", or "restore" to undo a failed deploy.

    The action "log" returns the last `seconds` of the slot's log as a problem. With
    `can_drain`, a start fails if it can't load the slot's sessions.
    """
    settings, member = run.settings, run.cluster.member(slot.server)
    found = next(each for each in run.facts(member).slots if each.name == slot.name)
    texts = dict.fromkeys(
        ("environment", "properties", "unit_text", "migrations", "file_lines"), ""
    )
    if (action, how) == ("start", "deploy"):
        texts = run.decision.app_files(member)
        texts["migrations"] = render_list(desired_migrations(run))
        files = read_app_files(settings.app_files).items()
        texts["file_lines"] = "".join(
            f"{name} {b64encode(data).decode()}\n" for name, data in files
        )
    variables = {
        **slot_variables(settings, member.url_address),
        **texts,
        **_redis_variables(run),
        **{
            key: str(getattr(slot, key))
            for key in ("name", "revision", "store", "id", "port", "until")
        },
        "desired_state": slot.state,
        "action": action,
        "how": how,
        "release": run.decision.release,
        "process": str(found.process),
        "keep_releases": str(settings.keep_releases),
        "most_revisions": str(MOST_REVISIONS),
        "can_drain": "yes" * can_drain,
        "seconds": str(seconds),
        "migration_lines": LINES,
    }
    stop = stop_seconds(*settings.given_properties)
    timeout = BUSY_TIMEOUT + stop + settings.start_timeout + settings.readiness_timeout
    result = change(run, run.host(member), "slot", variables, timeout)
    output = facts_in(result.lines)
    record_of(run).started |= action == "start"
    for name, outcome in outcomes(output["migration"]).items():
        record_of(run).migrations[slot.server, name] = outcome
        run.host(member).log(f"migration {name}: {outcome}")
    if result.succeeded and action != "log":
        _report(run, slot, output)
        _record(run, action, slot, found, output)
        return None
    if action == "start" and output["failure"]:
        check = output["failure"][0].partition(":")[0]
        record_of(run).checks.append(
            Check(slot.server, check, float(output["failed_after"][0]), False)
        )
    if not result.succeeded and not output["failure"]:
        return Problem(slot.server, " / ".join(result.lines[-3:]))
    log = [line[4:] for line in result.lines if line.startswith("log ")]
    obstacle = "" if output["unloadable"] else None
    for conflict in output["conflict"]:
        obstacle = masked(f"the app can't run twice on this host: {conflict}", _secrets(run))
    summary = tuple(log_summary(log, _secrets(run)))
    return Problem(slot.server, "".join(output["failure"]), summary, obstacle)


def _report(run: Run, slot: Slot, output: Found) -> None:
    host = run.inventory.get_host(slot.server)
    for times in output["times"]:
        began, started, ready = map(float, times.split())
        record_of(run).checks.append(Check(slot.server, "start", round(started - began, 2), True))
        record_of(run).checks.append(
            Check(slot.server, "readiness", round(ready - started, 2), True)
        )
    for counts in output["sessions"]:
        kept, lost = counts.split()
        text = f"{slot.name}: sessions kept: {kept}, lost: {lost}"
        if lost == "0":
            host.log(text)
        else:
            host.log_styled(text, fg="yellow", log_func=logger.warning)


def _record(run: Run, action: str, slot: Slot, before: SlotFacts, output: Found) -> None:
    """Note the sessions that have ended, and which release serves at the slot's address."""
    record = record_of(run)
    lost = next((int(counts.split()[1]) for counts in output["sessions"]), None)
    has_run = before.listens or before.is_suspended
    had_sessions = before.store == "sticky" and has_run and before.sessions != 0
    if lost is None and not had_sessions:
        lost = 0
    if action == "start":
        # A revert would load the same sessions again.
        record.lost_by_candidate[str(slot)] = lost
    elif action in ("revert", "stop"):
        record.lost_by_candidate.pop(str(slot), None)
        record.lost_sessions.append(lost)
    elif action == "accept":
        record.lost_sessions.append(record.lost_by_candidate.pop(str(slot), 0))
        address = f"{run.cluster.member(slot.server).url_address}:{slot.port}"
        record.releases.append((time(), address, slot.revision.rpartition(".")[0]))
