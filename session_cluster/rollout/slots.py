"""Runs actions on slots, through the agent, and parses their output."""

import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cache
from typing import Literal

from roles.agent.facts import Found, facts_in
from roles.agent.health.broken_hooks import ADVICE, loss_of
from roles.agent.limits import BUSY_TIMEOUT, HANDOVER_SECONDS, MOVE_SECONDS
from roles.agent.slots.candidate import CurrentRedisAccess, NewRevision, file_lines
from roles.agent.slots.environment import redis_place_in
from roles.agent.slots.reasons import code_named
from roles.agent.steps import slot as agent
from roles.agent.steps.slot import Actions, SlotOrder
from roles.app.environment import render_redis_lines
from roles.app.facts import SlotFacts
from roles.app.files import readiness_checks
from roles.app.log import log_summary, masked
from roles.app.own_files import read_app_files
from roles.app.spring import stop_seconds
from roles.engine.agent import call_of
from roles.engine.facts import lines_after
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import change
from roles.profile import Profile
from roles.redis.app_environment import redis_connection
from session_cluster.rollout.extensions import extensions
from session_cluster.rollout.migration_log import LINES
from session_cluster.rollout.plan.model import Problem, Slot
from session_cluster.rollout.progress import Progress
from session_cluster.shared.cluster.journey import variables as variables_of_journey
from session_cluster.shared.cluster.redis_sessions import is_configured_redis
from session_cluster.shared.cluster.secrets import secrets_in_settings
from session_cluster.shared.cluster.stored_journey import stored_text
from session_cluster.shared.run.run import Run

# A method of `Actions`, which runs on the app server.
SlotAction = Callable[[Actions], None]
# The reason why a server's revision changed, as recorded in the server's history.
# "restore" means that a failed deploy was undone.
RevisionChangeKind = Literal["deploy", "rollback", "restore"]
# The actions that move sessions or prepare a move. If one of these actions fails, the sessions have
# not moved, but the server still works. `Problem.is_refusal` marks this kind of failure.
REFUSABLE = (
    Actions.offer,
    Actions.share,
    Actions.try_move,
    Actions.move,
    Actions.assign,
    Actions.move_out,
)
# The number of phases in each action that transfers sessions. In one phase, a JVM reads or writes
# all its sessions. The action's timeout grows by HANDOVER_SECONDS per phase.
HANDOVER_PHASES: dict[SlotAction, int] = {
    Actions.offer: 3,
    Actions.share: 1,
    Actions.accept: 1,
    Actions.assign: 1,
    Actions.stop: 2,
}


class SlotController:
    """The slots of a cluster, for one rollout."""

    def __init__(self, run: Run, is_recovery: bool = False) -> None:
        self.run, self.progress = run, Progress(run)
        self.cluster, self.facts, self.decision = run.cluster, run.facts, run.decision
        self.locations = running_locations(run)
        self.how: RevisionChangeKind = "deploy" if run.command.installs_jar else "rollback"
        if is_recovery:
            self.how = "restore"

    def act(
        self, action: SlotAction, slot: Slot, can_drain: bool = False, id_lines: str = ""
    ) -> Problem | None:
        """Run an action on a slot; return a Problem if the action fails.

        With `can_drain`, the actions "start", "accept" and "stop" fail if they would lose sessions.
        The caller can then keep the sessions on the old release, by draining or restoring it.

        `id_lines` lists the IDs of the sessions to move out of Redis.
        """
        name, before = action.__name__, self._facts_of(slot)
        result = self._run(action, slot, can_drain=can_drain, id_lines=id_lines)
        output = facts_in(result.lines)
        self.progress.action_ran(name, slot, output)
        if result.succeeded:
            self.progress.action_succeeded(name, slot, before, output)
            if output["server"] and self.how == "deploy" and slot.state == "active":
                self._record_app_report(slot, output)
            self.progress.warn(
                slot.server, (f"{loss_of(hook)}. {ADVICE}" for hook in output["broken_hook"])
            )
            if action is Actions.accept:
                address = self.cluster.member(slot.server).url_address
                self.progress.serves(f"{address}:{slot.port}", slot.revision)
            return None
        if not output["failure"]:
            return Problem(slot.server, " / ".join(result.lines[-3:]))
        failure, code = "".join(output["failure"]), code_named("".join(output["code"]))
        if output["staying"]:
            staying = int(output["staying"][0])
            self.progress.stop_declined(slot, before, staying)
            return Problem(slot.server, failure, is_refusal=True, staying=staying, code=code)
        if action in REFUSABLE or output["unfit"]:
            breaks = bool(output["breaks"])
            return Problem(
                slot.server, failure, is_refusal=True, breaks_new_visitors=breaks, code=code
            )
        if action is Actions.start:
            self.progress.start_failed(slot, output)
        return self._with_retry_method(
            Problem(slot.server, failure, self._log_summary_of(result)), output
        )

    def log(self, slot: Slot, seconds: int) -> tuple[str, ...]:
        """Return a summary of what a slot has logged in the last `seconds` seconds."""
        return self._log_summary_of(self._run(Actions.log, slot, seconds=seconds))

    # Building the agent's input.

    def _run(
        self,
        action: SlotAction,
        slot: Slot,
        can_drain: bool = False,
        seconds: int = 0,
        id_lines: str = "",
    ) -> ScriptResult:
        settings, member = self.cluster.settings, self.cluster.member(slot.server)
        order = SlotOrder(
            action=action.__name__,
            how=self.how,
            lock_id=self.run.lease.id,
            name=slot.name,
            desired_state=slot.state,
            revision=slot.revision,
            profile=slot.profile,
            id=slot.id,
            families=",".join(slot.families),
            port=slot.port,
            until=slot.until,
            process=self._facts_of(slot).process,
            can_drain=can_drain,
            takes_saved=slot.takes_saved,
            loads_exported=slot.loads_exported,
            redis_fault=slot.redis_fitness.fault,
            prefixes=slot.prefixes,
            id_lines=id_lines,
            keep_releases=settings.keep_releases,
            seconds=seconds,
            migration_lines=LINES,
            follower_unit=settings.paths.follower_unit,
            follower_unit_file=settings.paths.follower_unit_file,
        )
        call = call_of(
            agent.main,
            settings.paths.layout,
            order,
            readiness_checks(settings, member.url_address),
            self._new_revision(action, member),
            CurrentRedisAccess("", "")
            if self._restores_old_redis(slot)
            else self._current_redis_access(),
        )
        stop = stop_seconds(*settings.given_properties)
        timeout = BUSY_TIMEOUT + stop + settings.start_timeout + settings.readiness_timeout
        timeout += HANDOVER_SECONDS * HANDOVER_PHASES.get(action, 0)
        moves = (Actions.try_redis, Actions.try_move, Actions.move, Actions.move_out)
        if action in moves or slot.takes_saved:
            timeout += MOVE_SECONDS
        return change(self.run, self.run.host(member), *call, timeout)

    def _facts_of(self, slot: Slot) -> SlotFacts:
        """Return the slot's facts from the time when the plan was made."""
        found = self.facts(self.cluster.member(slot.server)).slots
        return next(each for each in found if each.name == slot.name)

    def _new_revision(self, action: SlotAction, member: Member) -> NewRevision:
        """Return the release and the files that the agent needs to create a revision.

        Only a deploy sends files. Other commands start a revision that the server has stored.
        """
        settings, release = self.cluster.settings, self.decision.release
        if self.how != "deploy" or action not in (Actions.start, Actions.accept):
            return NewRevision(release)
        files: dict[str, str] = {}
        for feature in extensions():
            files |= feature.revision_files(self.run, member)
        if action is Actions.accept:
            return NewRevision(release, **files)
        return NewRevision(
            release,
            **self.decision.app_files(member),
            **files,
            file_lines=file_lines(read_app_files(settings.app_files)),
            journey=stored_text(settings.journey),
        )

    def _restores_old_redis(self, slot: Slot) -> bool:
        """Return whether a restored revision must keep its stored Redis address and password.

        A restored revision normally gets the current address and password. This is the exception:
        1. The running revision has its sessions in Redis A.
        2. A deploy switches to sessions in memory, and configures Redis B for the app's caches.
        3. The deploy fails. The restored revision must connect to Redis A to find its sessions.
        """
        if self.how != "restore" or self.decision.profile.in_redis:
            return False
        store = self.facts(self.cluster.member(slot.server)).session_store_of.get(slot.revision)
        return store is not None and not is_configured_redis(self.cluster, store)

    def _current_redis_access(self) -> CurrentRedisAccess:
        """Return the current Redis password and address, for starting a stored revision."""
        cluster, password, place = self.cluster, self.decision.redis_password(), ""
        if cluster.redis and password is not None and not cluster.settings.redis_address:
            redis = redis_connection(cluster.redis_group, password, self.decision.redis_ca())
            place = redis_place_in(render_redis_lines(cluster.settings, redis))
        return CurrentRedisAccess(password or "", place)

    # Interpreting the agent's output.

    def _with_retry_method(self, problem: Problem, output: Found) -> Problem:
        if output["conflict"]:
            conflict = f"the app can't run twice on this host: {output['conflict'][-1]}"
            return replace(
                problem, retry_with="in place", obstacle=masked(conflict, self._secrets())
            )
        return replace(problem, retry_with="blue-green") if output["unloadable"] else problem

    def _log_summary_of(self, result: ScriptResult) -> tuple[str, ...]:
        return tuple(log_summary(lines_after("log ", result.lines), self._secrets()))

    def _secrets(self) -> list[str]:
        """Return the locally known secrets, to mask them in lines quoted from the app's log."""
        settings = self.cluster.settings
        variables = [*settings.app_secrets, *variables_of_journey(settings.journey)]
        exported = (os.environ.get(name, "") for name in variables)
        return [self.decision.redis_password() or "", *exported, *secrets_in_settings(settings)]

    def _record_app_report(self, slot: Slot, output: Found) -> None:
        """Record the Flyway or Liquibase locations reported by a newly started release.

        Warn if the app's session store or migrations differ from what the plan assumed. On a first
        deploy, or if the locations have changed, also print the app's web server, session store and
        migration locations.
        """
        member, locations = self.cluster.member(slot.server), tuple(output["location"])
        (server,), (store,) = output["server"], output["store"]
        if not self.facts(member).revision or locations != self.locations:
            self.progress.say(slot.server, [described(server, store, locations)])
        self.progress.warn(slot.server, store_warnings(slot.profile, store))
        for feature in extensions():
            self.progress.warn(slot.server, feature.app_started(self.run, member, locations))


@cache
def running_locations(run: Run) -> tuple[str, ...]:
    """Return the locations of the migrations that the apps used when the run was planned."""
    running = (each for server in run.cluster.app for each in run.facts(server).locations)
    return tuple(dict.fromkeys(running))


def described(server: str, store: str, locations: Sequence[str]) -> str:
    tools = (each.partition(" ") for each in locations)
    migrations = "".join(f", {tool.title()} at {place}" for tool, _, place in tools)
    return f"the app uses {server}, sessions in {store}{migrations}"


def store_warnings(profile: Profile, store: str) -> Iterator[str]:
    # `store` is "memory", or names the framework that manages the sessions, such as Apache Shiro. A
    # framework may keep the sessions in Redis, so only "memory" causes a warning.
    if profile.in_redis and store == "memory":
        yield (
            "the app keeps its sessions in memory, not in Redis: if visitors have one, add Spring "
            'Session, or set session_profile = "sticky"'
        )
