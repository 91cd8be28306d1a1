"""Turns the hosts' facts and the settings into the planner's input."""

from collections.abc import Mapping
from dataclasses import replace
from math import ceil, floor
from time import time

from roles.app.actuator import path_on_site_port
from roles.app.environment import configured_cookie_value
from roles.app.facts import SlotFacts
from roles.engine.member import Member
from roles.engine.shares import part_of
from roles.lb.upstream import ProxiedApp
from session_cluster.cluster.facts import HostFacts
from session_cluster.cluster.journey import proves_sessions
from session_cluster.cluster.settings import Settings
from session_cluster.migrations.comparison import changes_of
from session_cluster.rollout.site import Goal, Server, Site, Slot
from session_cluster.run.run import Run

# The most that a JVM is assumed to need for its start, until one has been measured.
START_MB = 400
# For the rest of the host.
RESERVE_MB = 128


def objections(settings: Settings, facts: HostFacts, store: str) -> tuple[str, str]:
    """Return an obstacle and a drawback for a second JVM on a server; "" if there is none."""
    active, draining = facts.slot("active"), facts.slot("draining")
    owners = {each.port: each.app for each in facts.neighbours}
    owners |= {e.port: e.command for e in facts.listeners if e.unit not in settings.paths.app_units}
    if settings.second_port in owners:
        return f"{owners[settings.second_port]} uses port {settings.second_port}", ""
    if settings.restarts != "auto":
        return "", ""
    if facts.keeps_files:
        return "the app has files in its state folder, which two instances would share", ""
    available = facts.available_mb + draining.mb
    shortage = f"{{}} MB of memory are needed, and {available} MB are available"
    start = active.start_mb or min(active.mb, START_MB)
    if available < (needed := start * 5 // 4 + RESERVE_MB):
        return shortage.format(needed), ""
    if facts.writes_log_file:
        return "", "the app writes a log file, which two instances would share"
    # While the old JVM drains, the new one grows as large, and either may grow further.
    needed += max(0, active.mb - start) + facts.memory_mb * settings.app_heap_percent // 100
    drains = {active.store, store} != {"clustered"}
    return "", shortage.format(needed) if drains and available < needed else ""


def _slot(run: Run, member: Member, found: SlotFacts, is_recovery: bool) -> Slot:
    facts, desired = run.facts(member), run.decision.revision_of(member)
    if is_recovery or run.work in ("drain", "patch"):
        revision = found.revision
    elif run.work != "rotation" and run.decision.is_desired(member, found):
        revision = desired
    else:
        revision = "" if found.revision == desired else found.revision
    # The host may have been down at that time.
    has_missed_linger = found.until < time() and not found.is_past
    # A JVM that keeps crashing has no sessions, and can't say so.
    is_starting = not found.listens and found.sessions is None
    return Slot(
        member.name,
        found.name,
        found.state,
        revision,
        found.store,
        found.id,
        found.port,
        until=0 if has_missed_linger else found.until,
        runs=bool(found.process),
        answers=facts.answers if found.state == "active" else found.listens,
        is_suspended=found.is_suspended,
        sessions=0 if is_starting else found.sessions,
        unsaveable=0 if found.store == "clustered" else found.unsaveable,
    )


def observe(run: Run, obstacles: Mapping[str, str], is_recovery: bool = False) -> Site:
    """Return the site; `obstacles` have shown during the run, and replace the expected ones."""
    cluster, facts = run.cluster, run.facts

    def server(member: Member) -> Server:
        if member not in cluster.app:
            return Server(member.name, member.url_address)
        slots = tuple(_slot(run, member, each, is_recovery) for each in facts(member).slots)
        obstacle, drawback = objections(cluster.settings, facts(member), run.decision.profile)
        if member.name in obstacles:
            obstacle, drawback = obstacles[member.name], ""
        return Server(member.name, member.url_address, slots, obstacle, drawback)

    lbs = [facts(lb) for lb in cluster.lb]
    loaded = [lb.backends for lb in lbs]
    if any(
        lb.lb_installed != lb.lb_loaded or cluster.settings.maintenance > lb.maintenance
        for lb in lbs
    ):
        # They need a reload before the first restart.
        loaded.append(())
    counts = [facts(member).sessions_in_redis for member in cluster.redis]
    in_redis = max((count for count in counts if count is not None), default=None)
    return Site(tuple(map(server, cluster.every_app)), tuple(loaded), int(time()), in_redis)


def proxied_app(run: Run, is_final: bool) -> ProxiedApp:
    """Return the app as nginx must know it; until `is_final`, also with its current paths."""
    servers = [run.facts(server) for server in run.cluster.app]
    urls = {run.decision.actuator, *(each.actuator or "" for each in servers if not is_final)}
    stores = {run.decision.profile, *(kept.profile for each in servers for kept in each.revisions)}
    return ProxiedApp(
        run.settings.actuator.site,
        configured_cookie_value(run.settings, "name"),
        has_swapped=len(stores) > 1,
        actuators={path for url in urls if (path := path_on_site_port(url))},
    )


def batch_and_kept(settings: Settings, servers: int) -> tuple[int, int]:
    """Return rolling_batch and rolling_keep; a share is rounded down for one, up for the other."""
    batch, keep = part_of(settings.rolling_batch, servers), part_of(settings.rolling_keep, servers)
    return max(1, floor(batch)), ceil(keep)


def goal_of(run: Run) -> Goal:
    settings, decision = run.settings, run.decision
    ports = (settings.app_port, settings.second_port)[: 1 if settings.restarts == "in_place" else 2]
    batch, keep = batch_and_kept(settings, len(run.cluster.app))
    goal = Goal(run.lease.id, ports, batch=batch, keep=keep)
    if run.work == "patch":
        return goal
    if run.work == "drain":
        return replace(goal, draining="stop" if settings.allow_session_loss else "move")
    revisions = {
        each.name: (decision.revision_of(each), decision.profile) for each in run.cluster.app
    }
    if run.work == "deploy":
        watches, migrates = bool(settings.watch_seconds), changes_of(run).method
        return replace(goal, revisions=revisions, watches=watches, migrates=migrates)
    return replace(goal, revisions=revisions, draining="move")


def reason_to_stay(run: Run) -> str | None:
    """Return why a release that fails after its cutover won't be rolled back, if that is known."""
    if changes_of(run).method == "breaking" and not proves_sessions(run.settings.journey):
        return "the journey proves too little to tell whether the previous one fits the database"
    return None


def recovery_goal(run: Run, goes_back: bool) -> Goal:
    """Return the goal after a failure; with `goes_back`, updated servers leave the release too."""
    goal, revisions = replace(goal_of(run), keep=1, watches=False, migrates=""), {}
    if goes_back and run.work == "deploy":
        for member in run.cluster.app:
            facts = run.facts(member)
            stores = {each.name: each.profile for each in facts.revisions}
            # Also if an interrupted run has updated it.
            if facts.moved and facts.revision == run.decision.revision and facts.previous in stores:
                revisions[member.name] = (str(facts.previous), str(stores[facts.previous]))
    return replace(goal, revisions=revisions, draining="move" if revisions else "keep")
