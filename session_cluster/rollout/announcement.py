"""Puts the planner's output into words."""

from collections.abc import Iterable, Iterator

from session_cluster.cluster.database import ddl_warnings
from session_cluster.migrations.comparison import changes_of
from session_cluster.migrations.wording import planned
from session_cluster.rollout.absent_hosts import announced_departures, announced_left_behind
from session_cluster.rollout.linger import longest_linger
from session_cluster.rollout.observing import reason_to_stay
from session_cluster.rollout.overlap import announced_jobs
from session_cluster.rollout.site import Plan, Site, Slot, Step
from session_cluster.run.run import Run

METHODS = {
    "blue-green": "blue-green, next to what runs there",
    "running": "without a restart, because it still runs",
    "in place": "in place",
}
TITLES = {
    "probe": "Check that the others respond",
    "suspend": "Save the sessions and stop",
    "start": "Start",
    "check": "Run the health checks",
    "accept": "Record as healthy",
    "recheck": "Run the journey on the previous release",
    "revert": "Return to the last checked state",
    "drain": "Drain",
    "stop": "Stop",
    "watch": "Watch the release",
}
# Begins the line of each step.
STEP = "- "


def _listed(slots: Iterable[Slot]) -> str:
    return ", ".join(map(str, slots))


def _names(servers: list[str]) -> str:
    return " and ".join(servers)


def step_title(step: Step) -> str:
    if step.action == "route":
        return f"{STEP}{'Cut over' if step.is_final else 'Route requests'}"
    return f"{STEP}{TITLES[step.action]}: {_listed(step.slots)}"


def phase_title(step: Step, plan: Plan) -> str:
    """Return the phase that a step belongs to; "" if it continues the current one."""
    if step.action in ("suspend", "start", "check", "recheck", "revert", "watch"):
        return f"{TITLES[step.action]}: {_listed(step.slots)}"
    if step.action == "accept":
        return f"Cut over: {_listed(step.slots)}"
    return "Update nginx and the slots" if step.is_final and not plan.slots("accept") else ""


def _lost_sessions(plan: Plan) -> str:
    counts = (f"{count or 'an unknown number'} {where}" for where, count in plan.losses.items())
    return ", ".join(counts) or "0"


def rehearsed_slots(run: Run, site: Site, plan: Plan) -> list[Slot]:
    """Return the slots whose sessions in Redis the run hands over to another revision."""
    if not run.settings.rehearsal_sessions or run.work not in ("deploy", "rollback"):
        return []
    started = {slot.server: slot for slot in plan.slots("start") if slot.state == "active"}
    return [
        old
        for server in site.servers
        for old in server.slots
        if old.state == "active" and (new := started.get(server.name))
        if old.store == new.store == "clustered" and old.revision not in ("", new.revision)
    ]


def _change(run: Run, method: str, slots: list[Slot]) -> str:
    names, release = ", ".join(slot.server for slot in slots), run.decision.release
    if method == "first":
        return f"Starts {names} with release {release}."
    how, facts = METHODS[method], [run.facts(run.cluster.member(s.server)) for s in slots]
    if run.work == "rotation":
        return f"Restarts {names} with a new Redis password, {how}."
    if run.work == "rollback":
        left = _names(sorted({str(each.revision) for each in facts}))
        revision = f"{run.decision.revision} (release and settings)"
        return f"Rolls {names} back from {left} to {revision}, {how}."
    if (before := sorted({str(each.release) for each in facts})) == [release]:
        return f"Restarts {names} with new settings, {how} (release {release})."
    return f"Rolls {names} from {_names(before)} to {release}, {how}."


def _servers(run: Run, site: Site, plan: Plan) -> Iterator[str]:
    settings, profile = run.settings, run.decision.profile
    yield from (_change(run, method, slots) for method, slots in plan.methods.items())
    if not plan.slots("accept"):
        yield "No app server is restarted."
    in_place = [slot.server for slot in plan.methods.get("in place", [])]
    for server in site.servers:
        if server.name in in_place and (reason := server.obstacle or server.drawback):
            yield f"{server.name} restarts in place: {reason}."
    facts = {each.name: run.facts(each) for each in run.cluster.app}
    moved = [
        s
        for slots in plan.methods.values()
        for s in slots
        if facts[s.server].port not in (None, s.port)
    ]
    for port in sorted({slot.port for slot in moved}):
        names = _names([slot.server for slot in moved if slot.port == port])
        yield f"New port of the app on {names}: {port}."
    if left := {each.sessions or profile for each in facts.values()} - {profile}:
        yield f"The session profile changes from {_names(sorted(left))} to {profile}."
    if settings.maintenance != any(run.facts(lb).maintenance for lb in run.cluster.lb):
        yield f"Maintenance mode {'starts before' if settings.maintenance else 'ends after'} that."
    if rehearsed_slots(run, site, plan):
        yield f"Rehearses with copies of up to {settings.rehearsal_sessions} live sessions first."
    if plan.slots("watch"):
        yield _watch(run)


def _watch(run: Run) -> str:
    watches = f"Watches the release for {run.settings.watch_seconds} s"
    if reason := reason_to_stay(run):
        return f"{watches}. If it is worse, the run fails, but the release stays: {reason}."
    return f"{watches}, and goes back if it is worse."


def _visitors(run: Run, plan: Plan) -> Iterator[str]:
    if unfinished := plan.slots("revert"):
        yield f"First reverts the unfinished restart of {_listed(unfinished)}."
    moving = [slot for slot in plan.slots("start") if slot.state == "draining"]
    if moving:
        yield f"Restarts {_listed(moving)} with the active release, for the visitors there."
    starts = sum(step.action == "start" for step in plan.steps)
    if plan.slots("suspend") and starts > 1:
        yield f"Requests for {_listed(plan.held)} wait once, for up to {starts} starts in a row."
    elif plan.held:
        yield f"Requests for {_listed(plan.held)} wait for one restart, or two if it fails."
    if plan.standby:
        yield (
            f"Visitors of {_listed(plan.standby)} move to the new release at the cutover, with "
            "their sessions. The previous release keeps running until the watch ends, for a "
            "rollback."
        )
    draining = [slot for slot in plan.lingering if str(slot) not in map(str, moving)]
    if saved := [slot for slot in draining if slot.unsaveable == 0]:
        linger = longest_linger(run.settings, plan)
        yield (
            f"Visitors with a session on {_listed(saved)} keep their release for up to {linger}, "
            "then wait for one restart with the active one."
        )
    if unsaved := [slot for slot in draining if slot.unsaveable != 0]:
        yield f"Sessions on {_listed(unsaved)} can't be saved and keep their release to the end."
    yield f"Sessions that end: {_lost_sessions(plan)}." if plan.losses else "0 sessions lost."


def _database(run: Run, plan: Plan) -> Iterator[str]:
    yield from planned(changes_of(run))
    if (artifact := run.decision.artifact) and plan.slots("start"):
        yield from ddl_warnings(artifact, run.settings)
        yield from announced_jobs(run, artifact, plan)


def sentences(run: Run, site: Site, plan: Plan) -> list[str]:
    absent = [*announced_departures(run), *announced_left_behind(run.cluster)]
    return [*_servers(run, site, plan), *_database(run, plan), *_visitors(run, plan), *absent]
