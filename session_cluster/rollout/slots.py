"""Starts and stops the app: sends actions and each revision's files to the agent on a server."""

import os
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Literal

from gevent import spawn

from roles.agent.health.broken_hooks import ADVICE, SAVING_HOOKS, loss_of
from roles.agent.limits import BUSY_TIMEOUT, HANDOVER_SECONDS, MOVE_SECONDS, RENEW_SECONDS
from roles.agent.slots.candidate import CurrentRedisAccess, NewRevision, file_lines
from roles.agent.slots.description import Description
from roles.agent.slots.environment_file import environment_text
from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.jvm_limits import stop_seconds
from roles.agent.slots.migrating import silence_limit
from roles.agent.slots.reasons import Code
from roles.agent.slots.reply import ActionFailure, SlotReply
from roles.agent.steps import slot as agent
from roles.agent.steps.slot import Actions, SlotOrder
from roles.app.environment import render_redis_lines
from roles.app.files import readiness_checks
from roles.app.log import log_summary, masked
from roles.app.own_files import read_app_files
from roles.app.steps import install_slots, mark_only_server
from roles.engine.agent import call_of
from roles.engine.known_secrets import known_secrets
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import change, lost_lock_message
from roles.profile import Profile
from roles.redis.app_environment import redis_connection
from roles.system.steps import mark_format
from session_cluster.features.migrations.wording import unplanned_warnings
from session_cluster.rollout.displaced_profiles import displaced_profiles_error
from session_cluster.rollout.migration_log import LINES
from session_cluster.rollout.missing_library import NOT_LOADED, missing_library_error
from session_cluster.rollout.plan.model import Method, Problem, Slot
from session_cluster.rollout.progress import Progress, SlotAction
from session_cluster.shared.cluster.accepting import accepting_option, difference_id
from session_cluster.shared.cluster.harms import SESSIONS_IN_MEMORY
from session_cluster.shared.cluster.journey import may_have_session
from session_cluster.shared.cluster.journey import variables as variables_of_journey
from session_cluster.shared.cluster.redis_sessions import is_configured_redis
from session_cluster.shared.cluster.secrets import secrets_in_settings
from session_cluster.shared.cluster.stored_journey import stored_text
from session_cluster.shared.run.run import Run

# The reason why a server's revision changed, as recorded in the server's history.
# "restore" means that a failed deploy was undone.
RevisionChangeKind = Literal["deploy", "rollback", "restore"]
# The number of phases in each action that transfers sessions. In one phase, a JVM reads or writes
# all its sessions. The action's timeout grows by HANDOVER_SECONDS per phase.
HANDOVER_PHASES: dict[SlotAction, int] = {
    Actions.offer: 3,
    Actions.share: 1,
    Actions.accept: 1,
    Actions.assign: 1,
    Actions.stop: 3,
}


def prepare(run: Run, member: Member) -> None:
    """Install what both slots share. A slot gets its own files when the rollout starts it."""
    mark_format(run, member)
    if member in run.cluster.app:
        install_slots(run, member)
        if len(run.cluster.every_app) > 1:
            mark_only_server(run, member, is_only_server=False)


class SlotController:
    """The slots of a cluster, for one rollout."""

    def __init__(self, run: Run, is_recovery: bool = False) -> None:
        self.run, self.progress = run, Progress(run)
        self.cluster, self.facts, self.decision = run.cluster, run.facts, run.decision
        self.locations = run.migrations.running
        self.how: RevisionChangeKind = "deploy" if run.command.installs_jar else "rollback"
        if is_recovery:
            self.how = "restore"

    def act(
        self, action: SlotAction, slot: Slot, must_keep_sessions: bool = False, id_lines: str = ""
    ) -> Problem | None:
        """Run an action on a slot; return a Problem if the action fails.

        With `must_keep_sessions`, the actions "start", "accept" and "stop" fail if they would lose
        sessions. The caller can then keep them on the old release, by draining or restoring it.

        `id_lines` lists the IDs of the sessions to move out of Redis.
        """
        reply = self._run(action, slot, must_keep_sessions=must_keep_sessions, id_lines=id_lines)
        if isinstance(reply, NoReply):
            self.progress.action_unanswered(action)
            return Problem(slot.server, reply.reason)
        self.progress.action_replied(action, slot, self._facts_of(slot), reply)
        if reply.failure:
            return self._problem(slot, reply.failure, reply.log)
        if reply.reported and action is Actions.start:
            self.run.reports.note_start(slot.revision, reply.reported)
        elif reply.reported:
            self.run.reports.note_acceptance(slot.id, slot.state == "active", reply.reported)
        if started := reply.started:
            # A rollback or a recovery must be able to start any revision that has run before.
            is_new = self.how == "deploy" and slot.state == "active"
            if not started.has_library:
                if is_new and (error := missing_library_error(self.run)):
                    return Problem(slot.server, error)
                self.progress.warn(slot.server, [NOT_LOADED])
            if is_new and (error := displaced_profiles_error(self.run, reply.reported)):
                return Problem(slot.server, error)
            if started.description and is_new:
                self._record_app_report(slot, started.description)
                if self._loses_session_store(slot, started.description):
                    return Problem(slot.server, self._session_store_error())
                if error := self._broken_hook_error(slot, started.broken_hooks):
                    return Problem(slot.server, error)
            hooks = (f"{loss_of(hook)}. {ADVICE}" for hook in started.broken_hooks)
            self.progress.warn(slot.server, hooks)
        if action is Actions.accept:
            address = self.cluster.member(slot.server).url_address
            self.progress.serves(f"{address}:{slot.port}", slot)
        return None

    def log(self, slot: Slot, seconds: int) -> tuple[str, ...]:
        """Return a summary of what a slot has logged in the last `seconds` seconds."""
        reply = self._run(Actions.log, slot, seconds=seconds)
        if isinstance(reply, NoReply):
            return (f"The app's log could not be read: {reply.reason}",)
        return self._log_summary_of(reply.log)

    # Building the agent's input.

    def _run(
        self,
        action: SlotAction,
        slot: Slot,
        must_keep_sessions: bool = False,
        seconds: int = 0,
        id_lines: str = "",
    ) -> SlotReply | NoReply:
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
            must_keep_sessions=must_keep_sessions,
            ends_unmovable=slot.ends_unmovable,
            takes_saved=slot.takes_saved,
            loads_exported=slot.loads_exported,
            redis_fault=slot.redis_fitness.fault,
            prefixes=slot.prefixes,
            id_lines=id_lines,
            allowed_ids=" ".join(settings.accepted_differences),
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
        running = (each.stop_seconds for each in self.run.facts(member).slots)
        stop = max([stop_seconds(settings.shutdown_seconds), *running])
        timeout = BUSY_TIMEOUT + stop + settings.start_timeout + settings.readiness_timeout
        timeout += HANDOVER_SECONDS * HANDOVER_PHASES.get(action, 0)
        moves = (Actions.try_redis, Actions.try_move, Actions.move, Actions.move_out)
        if action in moves or slot.takes_saved:
            timeout += MOVE_SECONDS
        send = partial(change, self.run, self.run.host(member), *call)
        if action in (Actions.start, Actions.revert):
            return reply_in(SlotReply, self._allowing_for_migrations(send, timeout))
        return reply_in(SlotReply, send(timeout))

    def _allowing_for_migrations(
        self, send: Callable[[int], ScriptResult], timeout: int
    ) -> ScriptResult:
        """Run an action that waits for the app's migrations, which the host limits one by one.

        After `timeout`, wait only as long as the hosts still renew the deploy lock.
        """
        count = len(self.run.migrations.planned())
        step = spawn(send, timeout + count * silence_limit(self.cluster.settings.readiness_timeout))
        try:
            step.join(timeout)
            while not step.ready():
                if silent := self.run.lease.lost_on:
                    return ScriptResult(False, [lost_lock_message(silent)])
                step.join(RENEW_SECONDS)
            result: ScriptResult = step.get()
            return result
        finally:
            step.kill(block=False)

    def _facts_of(self, slot: Slot) -> SlotFacts:
        """Return the slot's facts from the time when the plan was made."""
        found = self.facts(self.cluster.member(slot.server)).slots
        return next(each for each in found if each.name == slot.name)

    def _new_revision(self, action: SlotAction, member: Member) -> NewRevision:
        """Return the release and the files that the agent needs to create a revision.

        A deploy sends all files. Other commands start a revision that the server has stored, and a
        rollback sends the files in which it has kept today's secrets.
        """
        settings, release = self.cluster.settings, self.decision.release
        if self.how == "rollback" and action is Actions.start and self.decision.restores_revision:
            return self._with_kept_secrets(member)
        if self.how != "deploy" or action not in (Actions.start, Actions.accept):
            return NewRevision(release)
        files = self.run.migrations.files(member.name)
        if action is Actions.accept:
            return NewRevision(release, **files)
        return NewRevision(
            release,
            **self.decision.revision_files(member),
            **files,
            file_lines=file_lines(read_app_files(settings.app_files)),
            journey=stored_text(settings.journey),
        )

    def _with_kept_secrets(self, member: Member) -> NewRevision:
        release, restored = self.decision.release, self.decision.restoration.restored(member)
        if not restored.kept:
            return NewRevision(release)
        files = restored.files
        return NewRevision(
            release,
            environment_text(files.environment),
            files.properties,
            file_lines=file_lines(files.app_files),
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
            group = cluster.with_redis.redis_group
            redis = redis_connection(group, password, self.decision.redis_ca())
            place = render_redis_lines(cluster.settings, redis)
        return CurrentRedisAccess(password or "", place)

    # Interpreting the agent's reply.

    def _problem(self, slot: Slot, failure: ActionFailure, log: Sequence[str]) -> Problem:
        problem = Problem(
            slot.server,
            failure.reason,
            lines=self._log_summary_of(log, failure.code is Code.STILL_STARTING),
            is_refusal=failure.is_refusal,
            breaks_new_visitors=failure.breaks_new_visitors,
            staying=failure.staying,
            code=failure.code,
        )
        if failure.conflict:
            conflict = f"the app can't run twice on this host: {failure.conflict}"
            return replace(
                problem, retry_with=Method.IN_PLACE, obstacle=masked(conflict, self._secrets())
            )
        return replace(problem, retry_with=Method.BLUE_GREEN) if failure.cannot_load else problem

    def _log_summary_of(self, log: Sequence[str], may_be_slow: bool = False) -> tuple[str, ...]:
        return tuple(log_summary(log, self._secrets(), may_be_slow)) if log else ()

    def _secrets(self) -> list[str]:
        """Return the locally known secrets, to mask them in lines quoted from the app's log."""
        settings = self.cluster.settings
        variables = [*settings.app_secrets, *variables_of_journey(settings.journey)]
        exported = (os.environ.get(name, "") for name in variables)
        password = self.decision.redis_password() or ""
        return [password, *exported, *secrets_in_settings(settings), *known_secrets()]

    def _record_app_report(self, slot: Slot, app: Description) -> None:
        """Record the Flyway or Liquibase locations reported by a newly started release.

        Warn if the app's session store or migrations differ from what the plan assumed. On a first
        deploy, or if the locations have changed, also print the app's web server, session store and
        migration locations.
        """
        member, locations = self.cluster.member(slot.server), tuple(app.locations)
        if not self.facts(member).revision or locations != self.locations:
            self.progress.say(slot.server, [described(app.server, app.sessions, locations)])
        self.progress.warn(slot.server, store_warnings(slot.profile, app.sessions))
        self.run.migrations.reported[slot.server] = locations
        self.progress.warn(slot.server, unplanned_warnings(self.run, member))

    def _loses_session_store(self, slot: Slot, app: Description) -> bool:
        """Return whether a release has turned off the Spring Session that the site relies on.

        The plan can't know that, because the JAR still has the library. The slots can pass the
        health checks, which need no session by default.
        """
        settings = self.cluster.settings
        if not (slot.profile.in_redis and app.sessions == "memory"):
            return False
        active = (self.facts(server).slot("active") for server in self.cluster.app)
        is_worse = any(each.profile.pins_visitors or each.can_take for each in active)
        is_accepted = SESSIONS_IN_MEMORY in settings.accepted_differences
        return is_worse and may_have_session(settings.journey) and not is_accepted

    def _broken_hook_error(self, slot: Slot, hooks: Sequence[str]) -> str:
        """Return an error if the new JVM would lose changes to sessions that the site now keeps."""
        all_facts = [self.facts(server) for server in self.cluster.app]
        if not (slot.profile.in_redis and any(each.revision for each in all_facts)):
            return ""
        accepted = self.cluster.settings.accepted_differences
        known = [line for each in all_facts if each.profile.in_redis for line in each.warnings]
        for hook in (each for each in hooks if each in SAVING_HOOKS):
            loss, identity = loss_of(hook), difference_id("hook", hook)
            if identity not in accepted and not any(loss in line for line in known):
                option = accepting_option([*accepted, identity])
                return f"start: {loss}. {ADVICE}. To deploy all the same, add {option}"
        return ""

    def _session_store_error(self) -> str:
        option = accepting_option([*self.cluster.settings.accepted_differences, SESSIONS_IN_MEMORY])
        return (
            "start: the app keeps its sessions in memory, so round robin and each restart would "
            "log visitors out. Remove what turns Spring Session off, or set session_profile to "
            f"sticky. If visitors have no sessions, add {option}"
        )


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
