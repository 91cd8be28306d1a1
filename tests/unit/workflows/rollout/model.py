"""Runs on a site in memory: the real planner decides, and the real agent acts and reports."""

import re
from contextlib import suppress
from dataclasses import replace
from unittest.mock import Mock

from roles.agent.limits import LATEST_RESTART
from roles.agent.queries.observe_redis import RedisReading
from roles.agent.slots.reasons import Code
from roles.agent.slots.session_store import SessionStore
from roles.agent.steps.slot import Actions
from roles.engine.member import Member
from roles.lb.upstream import render_upstream
from roles.profile import Profile
from session_cluster.rollout.current_plan import goal_after_refusal, may_decline
from session_cluster.rollout.goals import mixes_profiles, recovery_goal, withdrawn_by_rollback
from session_cluster.rollout.observing import seconds_of_copies, slot_of
from session_cluster.rollout.out_of_redis import id_lines
from session_cluster.rollout.plan.actions import Trait
from session_cluster.rollout.plan.id_prefixes import owner_of, slots_named_by
from session_cluster.rollout.plan.losses import loss_refusal
from session_cluster.rollout.plan.model import (
    AFTER_LINGER,
    Goal,
    Problem,
    Server,
    SessionList,
    Site,
    keys_of,
)
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.possible_waits import possible_waits, waiting_slots
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.routing import Router
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.evidence import losses_on_hosts
from session_cluster.shared.reports.harm import unplanned_harm
from session_cluster.shared.run.record import RunRecord, Unknown
from session_cluster.shared.run.redis_history import ObservedRedis
from session_cluster.shared.run.reported import Reports
from tests.unit.doubles.app_machine import SESSION_SECONDS
from tests.unit.doubles.balancer import SETTINGS
from tests.unit.doubles.examples import site_of
from tests.unit.doubles.running_site import RunningSite
from tests.unit.doubles.tomcat import App, copies_in

LINGER = 1800
PORTS = (8080, 18080)
KEEP_RELEASES = 2
LB = Member("lb", "lb")
SITE_SETTINGS = site_of(
    ["192.0.2.1"], ["192.0.2.11"], ["192.0.2.21"], keep_releases=KEEP_RELEASES
).settings


class KilledError(Exception):
    pass


class StepFailedError(Exception):
    """A step has failed in a way that no new plan can get around."""


def _present(backends):
    """Leave out removed servers, whose `linger` may end during a run."""
    return tuple(each for each in backends if each.state != "removed")


def _active(slots):
    return {s.server: (s.revision, s.profile) for s in slots if s.state == "active"}


def _risks_sessions(plan):
    reloads = any(slot.profile.saves_sessions for slot in plan.held)
    exports = any(slot.loads_exported for slot in plan.slots("start"))
    return bool(plan.losses or plan.evicted) or plan.gives_up_redis or reloads or exports


def _can_swap(slot):
    return slot.abilities.can_give or slot.abilities.can_take


def _has_gained_abilities(slots, unable):
    """Return whether a restart has enabled a draining slot to move its sessions."""
    return any(s.state == "draining" and s.id in unable and _can_swap(s) for s in slots)


class Model(RunningSite):
    """`servers` has each one's obstacle or drawback for a second JVM, by its name."""

    def __init__(self, servers, lbs=1, batch=1, lingers=False, signs_cookies=False):
        super().__init__(lbs)
        self.lingers, self.signs_cookies = lingers, signs_cookies
        # What the journey shows about a login from an old JVM: "works", "fails" or "nothing".
        # None means that the journey can't show anything.
        self.test_login, self._has_failed_login = "works", False
        self.objections, self.batch, self.history = servers, batch, []
        # An event, and after how many changes it happens.
        self.fuse = None
        # An event in the next watch, which gets the watched slot.
        self.in_watch = None
        # Sessions couldn't move into Redis, or out of it, in this run.
        self.has_refused = False
        self._checked = set()
        # The server whose next reply is lost, and whether this run has met such a fault.
        self._loses_reply, self._has_fault = "", False
        # The slots that this run has started, and those whose visitors may wait as its plan says.
        self.started, self._announced_waits = [], None
        # The servers that the setting `without` names.
        self.skipped = set()
        # Whether the operator repeats a refused run with allow_session_loss.
        self.allows_loss_when_asked = True
        self._is_loss_allowed = self._is_loss_planned = False
        # The exit code of the last run that wasn't killed.
        self.exit_code = 0
        for name in servers:
            self.add_host(name)

    def site(self):
        now, servers = self.clock.now(), []
        self.facts = {name: self.hosts[name].inspected_facts() for name in self.inventory}
        self._lb_facts = {lb: lb.facts for lb in self.lbs}
        for name, facts in self.facts.items():
            slots = tuple(slot_of(name, facts, each, each.revision, now) for each in facts.slots)
            copies_last = seconds_of_copies(facts, SESSION_SECONDS)
            objections = self.objections.get(name, {})
            servers.append(Server(name, name, slots=slots, copies_last=copies_last, **objections))
        servers += [Server(name, name) for name in self.skipped]
        servers.sort(key=lambda server: server.name)
        return Site(
            tuple(servers),
            tuple(lb.backends for lb in self.lbs),
            now,
            sessions_in_redis=len(self.in_redis),
            slots_named_in_redis=slots_named_by(each.id for each in self.in_redis),
        )

    def slots(self):
        return [slot for server in self.site().servers for slot in server.slots]

    def plan(self, goal):
        return plan_rollout(self.site(), goal)

    def _changed(self):
        self.check()
        if self.fuse:
            steps, event = self.fuse
            self.fuse = (steps - 1, event) if steps else None
            if not steps:
                event()

    def _has_reason_to_lose(self, goal):
        is_saveable = all(each.is_saveable for each in self.in_memory())
        # A swap needs a second slot for Redis, which only a handover can free.
        is_swap = any(store == "clustered" for _, store in goal.revisions.values())
        is_stuck = (
            any("obstacle" in each for each in self.objections.values())
            or any(unit.jvm and unit.jvm.silences for _, unit in self.units())
            or self.recovering
            or goal.staying
        )
        is_intact = is_saveable and not self._has_tokens()
        return goal.draining == "stop" or (is_swap and is_stuck) or not is_intact

    def _has_tokens(self):
        return any(unit.jvm and unit.jvm.app.keeps_tokens for _, unit in self.units())

    def _act(self, action, slot, must_keep_sessions=False, owners=()):
        """Return whether an action, or a check from the control machine, succeeds."""
        host, facts = self.hosts[slot.server], self.facts[slot.server]
        unit = host.systemd.slots[slot.name]
        if action == "watch" and self.in_watch:
            event, self.in_watch = self.in_watch, None
            self.arrive()
            event(slot)
        if action == "check":
            self._checked.add(unit.jvm)
        if action in ("check", "recheck", "watch", "watch_moved"):
            return bool(unit.jvm and unit.jvm.listens) or action == "recheck"
        if action == "accept":
            assert unit.jvm not in self.unchecked - self._checked, "a candidate skips its checks"
            self.passed.add((slot.server, slot.revision))
        is_kept = any(each.name == slot.revision for each in facts.revisions)
        earlier_jvm, before = unit.jvm, next(s for s in facts.slots if s.name == slot.name)
        has_succeeded = host.act(
            action,
            slot,
            lock_id=self.live_run,
            how="rollback" if is_kept else "deploy",
            process=before.process,
            keep_releases=KEEP_RELEASES,
            must_keep_sessions=must_keep_sessions,
            redis_fault=slot.redis_fitness.fault,
            id_lines=id_lines(SessionList({each.id for each in self.in_redis}), slot, owners),
        )
        if action == "start":
            self.started.append(slot)
        # A start that the host declines leaves the checked JVM running.
        if action == "start" and unit.jvm not in (earlier_jvm, None):
            self.unchecked.add(unit.jvm)
            has_obstacle = "obstacle" in self.objections.get(slot.server, {})
            assert not (has_obstacle and len(host.systemd.jvms()) > 1), "the app runs twice"
        elif action == "accept" and has_succeeded:
            self.unchecked.discard(unit.jvm)
        if self._loses_reply == slot.server:
            self._loses_reply = ""
            self._progress.action_unanswered(getattr(Actions, action))
            raise StepFailedError
        self._progress.action_replied(getattr(Actions, action), slot, before, host.reply)
        if host.is_disk_full and not has_succeeded and action != "revert":
            raise StepFailedError
        return has_succeeded

    def _process_of(self, slot):
        jvm = self.hosts[slot.server].systemd.slots[slot.name].jvm
        return jvm.process if jvm else 0

    def _allow(self, losses, goal):
        losses = {str(place): count for place, count in losses.items()}
        lost = sum(n or 0 for where, n in losses.items() if where != "in Redis")
        assert not lost or self._has_reason_to_lose(goal), "the plan gives up sessions"
        self.spare += lost
        self.doomed |= losses.keys()
        self.given_up |= {where for where, count in losses.items() if count is None}
        # A JVM that is down may have sessions in the folder of a handover.
        self.given_up |= {re.sub(r"\(\w+\)", "(both)", where) for where in self.given_up}

    def _give_up_unless_redis_suits(self, slot):
        """The plan warns that going back in place ends sessions if they don't fit into Redis."""
        jvm = self.hosts[slot.server].systemd.slots[slot.name].jvm
        if jvm and not (jvm.app.suits_redis and jvm.app.takes_sessions):
            self.given_up.add(f"on {slot}")

    def _unsaveable_share_of(self, slot, owners):
        share = (each for each in self.in_redis if owner_of(each.id, owners) == slot.server)
        return {each for each in share if not each.is_saveable}

    def _give_away(self, step, goal):
        """Return the refusals of the slots that keep their sessions."""
        refusals = []
        if step.action == "try_login":
            return self._try_login(step)
        if step.action == "move" and self._observe_redis().losses:
            # As in a real run, no session moves into a Redis that has lost keys.
            self.has_refused = True
            for slot in step.slots:
                self._act("pause_move", slot)
            return [Problem(slot.server, "", code=Code.REDIS_FAILURE) for slot in step.slots]
        for slot in step.slots:
            for action in ("offer", "share") if step.action == "hand_over" else (step.action,):
                self._act(action, slot, owners=step.owners)
                failure = self.hosts[slot.server].reply.failure
                self._changed()
                if failure and slot.ends_unmovable and failure.code is Code.SESSION_OBSTACLE:
                    # The run announces an unknown loss, unless the plan has a number.
                    if str(slot.place) not in self.doomed:
                        self._allow({slot.place: None}, goal)
                elif failure:
                    refusals.append(Problem(slot.server, failure.reason, code=failure.code))
                    break
        self.has_refused |= bool(refusals) and step.action != "hand_over"
        return refusals

    def _try_login(self, step):
        refusals = []
        for slot in step.slots:
            if self.test_login == "fails":
                self._has_failed_login = True
                self._act("withdraw", slot)
            if not (self.test_login == "works" and self._act("require_no_sessions", slot)):
                refusals.append(Problem(slot.server, "", ends_logins=self.test_login == "fails"))
            self._changed()
        self.has_refused |= bool(refusals)
        return refusals

    def _carry_out(self, goal, fails_on=(), is_recovery=False):
        try:
            return self._take_steps(goal, fails_on, is_recovery)
        except StepFailedError:
            # The step may have had its effect, for which this plan must account.
            self.check()
            return False

    def _check_waits(self, site, goal, plan):
        """Only the first plan of a run is printed, so it must announce every later wait."""
        if self._announced_waits is None:
            possible = (slot for each in possible_waits(site, goal, plan) for slot in each.slots)
            self._announced_waits = keys_of([*plan.held, *possible])
        # The runner stops instead if a fault makes another restart necessary.
        if not (self._has_fault or self.has_refused):
            assert keys_of(waiting_slots(plan)) <= self._announced_waits, "an unannounced wait"

    def _with_permission(self, site, goal, plan):
        if self.allows_loss_when_asked and loss_refusal(site, goal, plan):
            self._is_loss_allowed = True
            return replace(goal, may_end_sessions=True)
        return goal

    def _check_silence(self, site, goal, plan):
        """A silent JVM must not cost the sessions in Redis."""
        servers = (
            replace(each, slots=tuple(replace(s, answers=s.listens) for s in each.slots))
            for each in site.servers
        )
        if plan.gives_up_redis:
            answering = replace(site, servers=tuple(servers))
            assert plan_rollout(answering, goal).gives_up_redis, "a silent JVM counts as absent"

    def _check_withdrawn(self, goal):
        """After a rollback, no JVM runs a withdrawn release, unless a move waits for Redis."""
        if not goal.withdrawn:
            return
        for slot in self.slots():
            # A server that a recovery doesn't roll back keeps its revision.
            is_rolled_back = slot.server in goal.revisions and slot.key not in goal.awaiting_redis
            assert not (is_rolled_back and slot.revision in goal.withdrawn), f"{slot} is withdrawn"

    def _take_steps(self, goal, fails_on, is_recovery):
        def timed(each):
            return replace(each, until=linger_ends) if each.until == AFTER_LINGER else each

        plan = plan_rollout(site := self.site(), goal)
        if unfinished := plan.slots("revert"):
            for slot in unfinished:
                self._act("revert", slot)
            plan = plan_rollout(site := self.site(), goal)
        # After a refused move, the plan assumes the worst for those sessions.
        # It also counts the sessions that only lose their OAuth2 tokens.
        is_exact = not (self._has_fault or goal.staying or self._has_tokens())
        failing = "watch" if goal.watches else "check"
        if "moved sessions" in fails_on:
            failing, fails_on = "watch_moved", self.inventory
        self._check_silence(site, goal, plan)
        goal = self._with_permission(site, goal, plan)
        if plan.refusal.startswith(("The sessions", "A failed swap")) or loss_refusal(
            site, goal, plan
        ):
            self.has_refused = True
            return False
        self.spare, done = 0, 0
        self._check_waits(site, goal, plan)
        self._allow(plan.losses, goal)
        while done < len(plan.steps):
            step, done = plan.steps[done], done + 1
            self._progress.step_begins(step, plan)
            self.is_stranding_announced |= bool(step.owners and step.strands_sessions)
            if step.action.has(Trait.REFUSABLE):
                with self._progress.counting_imports(step.slots):
                    refusals = self._give_away(step, goal)
                if refusals:
                    goal = goal_after_refusal(goal, step, refusals)
                    before, plan = plan, plan_rollout(site, goal)
                    goal = self._with_permission(site, goal, plan)
                    if loss_refusal(site, goal, plan):
                        self.has_refused = True
                        return False
                    self._check_waits(site, goal, plan)
                    assert plan.steps[: done - 1] == before.steps[: done - 1]
                    done -= len(refusals) == len(step.slots) or step.action == "assign"
                    more = {at: n for at, n in plan.losses.items() if at not in before.losses}
                    self._allow(more, goal)
                    is_exact = False
                continue
            if step.action == "route":
                if plan.begins_linger(step):
                    linger_ends = self.clock.now() + LINGER
                backends = tuple(map(timed, step.backends))
                app = self._router.proxied_app(step.is_final)
                upstream = render_upstream(SETTINGS, backends, app)
                for lb in self.lbs:
                    lb.load(backends, upstream)
                    self._changed()
                self._progress.nginx_reloaded(self._process_of)
            if step.action == "recheck" and "previous" in fails_on:
                return self._carry_out(replace(goal, migrates="breaking"))
            if step.action == "start" and goal.migrates == "breaking":
                running = {j.release for n in self.inventory for j in self.hosts[n].systemd.jvms()}
                assert running <= {s.revision for s in step.slots}, "the previous release runs"
            for slot in step.slots:
                must_keep_sessions = may_decline(step, slot, site, plan, goal)
                if step.action == "accept":
                    must_keep_sessions = not is_recovery
                    if (is_recovery or slot.ends_unmovable) and slot.takes_saved:
                        self._give_up_unless_redis_suits(slot)
                # The plan of a rollback says that sessions which can't move will end.
                is_export = slot.loads_exported and step.action == "start"
                is_forced_export = is_export and not must_keep_sessions
                if is_forced_export and self.redis.is_lost:
                    self.doomed.add("in Redis")
                works = self._act(step.action, timed(slot), must_keep_sessions, step.owners)
                if is_forced_export:
                    self._lose_from_redis(self._unsaveable_share_of(slot, step.owners))
                self._changed()
                if step.action == "stop" and step.is_optional:
                    continue
                failure = self.hosts[slot.server].reply.failure
                is_needed_again = not works and step.action == "stand_by" and failure.is_refusal
                if is_needed_again or (not works and step.is_optional and failure.cannot_load):
                    self.has_refused = True
                    goal = goal.after_refusal(step.action, {slot.key})
                    return self._carry_out(goal, fails_on, is_recovery)
                is_trial = step.action in ("try_redis", "try_move")
                is_move = is_trial or slot.takes_saved or slot.loads_exported
                self.has_refused |= is_move and not works
                if not works or (step.action == failing and slot.server in fails_on):
                    return False
        self._progress.plan_completed(plan)
        self._check_withdrawn(goal)
        self._is_loss_planned = _risks_sessions(plan)
        assert not self.spare or not is_exact, "the plan has counted too many"
        # A dead run may have announced that loss.
        if "in Redis" in self.doomed and all(slot.profile != "clustered" for slot in self.slots()):
            self.in_redis.clear()
            self._of_redis = set()
        self.doomed, self.given_up = set(), set()
        return True

    def _run(self, goal, fails_on):
        slots, self.has_refused = self.slots(), False
        is_disturbed = self._has_fault or fails_on or not goal.revisions
        unable = {s.id for s in slots if (s.runs and not _can_swap(s)) or s.redis_fitness.obstacle}
        # Prefixes from a killed run may get their routes only in the run after the next.
        routed = {(each.host, each.prefixes) for each in self.lbs[0].backends}
        is_disturbed = bool(is_disturbed) or any(
            s.prefixes and (s.server, s.prefixes) not in routed for s in slots
        )
        began, ends = self.clock.now(), {each.until for each in self.lbs[0].backends}
        if self._carry_out(goal, fails_on):
            # Unless a JVM has crashed or a `linger` has ended meanwhile, nothing is left to do.
            is_disturbed |= any(began - LATEST_RESTART <= end <= self.clock.now() for end in ends)
            # A rollback would try a handover again, and the run has yet to note its end.
            again = plan_rollout(site := self.site(), replace(goal, draining="keep", watches=False))
            routes = {_present(step.backends) for step in again.steps}
            is_disturbed |= self.has_refused or _has_gained_abilities(site.slots, unable)
            assert is_disturbed or routes == {_present(self.lbs[0].backends)}
            return True
        assert is_disturbed or self.has_refused, "the run does not complete"
        before, active = _active(slots), _active(self.slots())
        back = {name: old for name, old in before.items() if old != active.get(name)}
        if self.redis.is_lost:
            # As in a real run, no server returns to a Redis that has failed.
            back = {name: old for name, old in back.items() if not old[1].in_redis}
        if self._progress.record.moved_sessions and mixes_profiles(self.site(), back):
            back = {}
        self._carry_out(
            recovery_goal(replace(goal, suspends="", resumes=""), back), is_recovery=True
        )
        return False

    def run(self, revision=None, fails_on=(), then=None, **options):
        """Carry out a run and its recovery; return whether it has succeeded."""
        revision = revision and (revision[0], Profile(revision[1]))
        revisions = dict.fromkeys(self.inventory, revision) if revision else {}
        goal = Goal(
            f"run{next(self.numbers)}", PORTS, revisions=revisions, batch=self.batch, **options
        )
        goal = replace(goal, lingers=self.lingers, tries_logins=self.test_login is not None)
        has_succeeded = False
        is_rollback = bool(revision) and goal.draining == "move"
        self._is_loss_allowed, self._is_loss_planned = goal.draining == "stop", False
        goal = replace(goal, may_end_sessions=self._is_loss_allowed or is_rollback)
        self._begin_record(revision)
        with suppress(KilledError), self.locked(goal.lock_id), self.slow_uploads():
            self.check()
            self._has_fault = bool(self.fuse or self.in_watch or self.recovering)
            self._has_fault |= any(host.is_about_to_fail for host in self.hosts.values())
            self._has_fault |= any(unit.jvm and unit.jvm.silences for _, unit in self.units())
            before = self._read_hosts()
            skipped = self._on_skipped_servers()
            in_redis = set(self.in_redis)
            visitors = self.visitors.keys() - self._ended
            visitors &= self._alive | self._served_from_redis() | self._exported()
            if "in Redis" in self.doomed:
                # A dead run has ended these sessions, although their visitors may still be waiting.
                visitors -= self.in_redis
            visitors -= self._cut_off_from_absent_servers() | self._waiting_for_absent_servers()
            visitors -= self._ended_by_dead_runs()
            removed = [each for each in self.lbs[0].backends if each.state == "removed"]
            has_succeeded = self._run(goal, fails_on) and (not then or then(goal))
            self.check()
            # The manual says that the last line leaves out a removed server's end of `linger`.
            past = {each.host for each in removed if each.until <= self.clock.now()}
            visitors -= {each for each, (name, _) in self.in_memory().items() if name in past}
            lost = visitors - self.visitors.keys() - self.expired
            losses = self._check_last_line(before, lost)
            if self._progress.record.has_left_redis:
                losses.append(len(in_redis))
            harm = unplanned_harm(losses, is_rollback and self._is_loss_planned, False)
            self.exit_code = int(not has_succeeded or bool(harm and not self._is_loss_allowed))
            if not (self.exit_code or self._is_loss_allowed or self._is_loss_planned * is_rollback):
                # A skipped server that still runs goes on with a move out of Redis.
                unallowed = lost - skipped - self._on_skipped_servers()
                if is_rollback and self.is_stranding_announced:
                    # The plan of a rollback may strand the visitors of a removed server.
                    slots = {each.id for each in removed}
                    unallowed = {each for each in unallowed if each.slot_id not in slots}
                assert not unallowed, f"exit code 0, but {unallowed} have ended"
            for host in self.hosts.values() if revision else ():
                host.files.remove(f"{host.layout.state}/moved")
        self._loses_reply = ""
        for host in self.hosts.values():
            host.is_disk_full = False
        self.fuse, self.spare, self.given_up = None, 0, set(self.doomed)
        return has_succeeded

    def _on_skipped_servers(self):
        return {each for each, (name, _) in self.in_memory().items() if name in self.skipped}

    def _cut_off_from_absent_servers(self):
        """Return the sessions to which a dead run has removed the last route."""
        routed = {each.host for lb in self.lbs for each in lb.backends if each.profile}
        # The manual says that the last line leaves out a removed server, which may crash.
        reachable = set(self.inventory) if self._has_fault else routed.union(self.inventory)
        return {each for each, (name, _) in self.in_memory().items() if name not in reachable}

    def _ended_by_dead_runs(self):
        """Return the sessions that a dead run has given up, in a file that no JVM loads."""
        given_up = {
            (name, slot.name)
            for name, host in self.hosts.items()
            if self.given_up
            for slot in host.facts().slots
            if slot.profile == "clustered" and f"on {name} ({slot.name})" in self.given_up
        }
        return {session for session, place in self.in_memory().items() if place in given_up}

    def _waiting_for_absent_servers(self):
        """Return the sessions whose visitors a dead run has left waiting for a removed server."""
        backends = (each for lb in self.lbs for each in lb.backends if each.held_by)
        held = {each.id for each in backends if each.host not in self.inventory}
        browsers = self.visitors.items()
        return {s for s, browser in browsers if held & set(browser.lb.slots_for(browser.header))}

    def _begin_record(self, revision):
        _, profile = revision or (self.history[-1] if self.history else ("", ""))
        run = Mock(
            facts=lambda member: (self.facts | self._lb_facts)[member],
            cluster=Mock(app=self.inventory, lb=self.lbs, settings=SITE_SETTINGS),
            decision=Mock(profile=Profile(profile)),
            record=RunRecord(),
        )
        run.reports = Reports(run.cluster, run.facts)
        self._router, self._progress = Router(run), Progress(run)
        self.started, self._announced_waits = [], None
        self._redis_history = ObservedRedis(SessionStore("", ()), [Member("redis", "redis")])
        self._observe_redis()

    def _observe_redis(self):
        run_id, evicted = str(self.redis.starts), self.redis.evicted_keys
        self._redis_history.note(RedisReading(ping="PONG", run_id=run_id, evictions=evicted))
        return self._redis_history

    def _read_hosts(self):
        facts = {Member(n, n): HostFacts(**vars(self.hosts[n].facts())) for n in self.inventory}
        return facts | {LB: HostFacts(backends=self.lbs[0].backends)}

    def _check_last_line(self, before, lost):
        """The last line may say "unknown" only with a cause, and never claims too little loss."""
        servers, record = [each for each in before if each != LB], self._progress.record
        observed = [self._observe_redis()]
        losses = list(losses_on_hosts(servers, [LB], before, self._read_hosts(), observed))
        self.unknown = [each.reason for each in losses if isinstance(each, Unknown)]
        has_fault = self._has_fault or self.redis.is_lost
        # A JVM whose test login has failed can't count its logins.
        has_fault |= self._has_failed_login
        assert not self.unknown or has_fault, f"unknown without a fault: {self.unknown}"
        if not (self.unknown or record.other_losses or record.has_begun_to_leave_redis):
            assert sum(losses) >= len(lost), f"the last line misses {lost}"
        return losses + record.other_losses

    def deploy(self, store, fails_on=(), watches=False, migrates="", **behaviour):
        revision = (f"r{next(self.numbers)}", store)
        behaviour |= {"signs_cookies": True} if self.signs_cookies else {}
        for host in self.hosts.values() if behaviour else ():
            host.systemd.apps[revision[0]] = App(**behaviour)
        has_own = not App(**behaviour).uses_java_serialization
        options = {"watches": watches, "migrates": migrates, "may_have_own_serializer": has_own}
        if not App(**behaviour).starts:
            fails_on = self.inventory
        if self.run(revision, fails_on, **options):
            self.history.append(revision)
        return revision[0]

    def rollback(self):
        if len(self.history) < 2:
            return
        restored, all_facts = self.history[-2], [self.hosts[n].facts() for n in self.inventory]
        withdrawn = frozenset().union(*(withdrawn_by_rollback(e, restored[0]) for e in all_facts))
        if self.run(restored, draining="move", withdrawn=withdrawn):
            self.history.pop()

    def patch(self, name):
        def reboot_and_resume(goal):
            self.hosts[name].reboot()
            return self._run(replace(goal, suspends="", resumes=name), ())

        self.run(suspends=name, then=reboot_and_resume)

    def kill(self):
        raise KilledError

    def crash(self, slot):
        with self.accident(slot.server):
            self.hosts[slot.server].systemd.slots[slot.name].crash()

    def lose_connection(self, name):
        """Let a server carry out its next step, whose reply never arrives."""
        self._loses_reply = name

    def fill_disk(self, name):
        """Let a server's steps fail to write, until the run ends."""
        self.hosts[name].is_disk_full = True

    def restart_redis_without_its_data(self):
        self.redis.starts += 1
        self._lose_from_redis(set(self.in_redis))

    def evict_from_redis(self):
        self.redis.evicted_keys += 1
        self._lose_from_redis(set(sorted(self.in_redis)[:1]))

    def _lose_from_redis(self, sessions):
        self.in_redis.difference_update(sessions)
        self._of_redis -= sessions

    def cut_power(self, name, changes):
        """Let a server reboot after this many changes of its files; that also ends the run."""
        host = self.hosts[name]

        def reboot():
            self.reboot(name)
            self.kill()

        host.interrupt_step(changes, reboot)

    def reboot(self, name):
        with self.accident(name):
            self.hosts[name].reboot()

    def add_server(self):
        self.add_host(f"app{len(self.hosts) + 1}")

    def remove_server(self, name, is_skipped=False):
        """Leave a server out of the next runs. It keeps running, with all its state."""
        self.inventory.remove(name)
        # A known limit: only this server can delete what its failed swap has left in Redis.
        host = self.hosts[name]
        if all(jvm.profile == "sticky" for jvm in host.systemd.jvms()):
            self.in_redis.difference_update(copies_in(host.files, host.layout.copies_in_redis))
            self._of_redis &= self.in_redis
        if is_skipped:
            self.skipped.add(name)
            # The plan gives up a skipped server's sessions, even if it later puts them into Redis.
            for session in self._exported_by(host) - self.in_redis:
                self.visitors.pop(session, None)

    def return_server(self, name):
        self.skipped.discard(name)
        self.inventory = sorted([*self.inventory, name])

    def expire_all_sessions(self):
        for _, unit in self.units():
            if unit.jvm and unit.jvm not in self.unchecked:
                self.expire_sessions(unit.jvm)
