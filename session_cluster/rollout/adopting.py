"""The first deploy to a site that was set up by hand, as a blue-green release.

It is on trial until its watch has ended. If the run dies, the hosts bring the old site back.
"""

from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

from pyinfra import logger

from roles.app.revisions import ORIGINAL
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.run import PHASE
from roles.lb import steps as lb
from roles.lb.backends import ADOPTED, Backend
from session_cluster.adoption.actions import act
from session_cluster.adoption.state import name_of, running_apps
from session_cluster.reports.record import record_of
from session_cluster.rollout.observing import RESERVE_MB, START_MB
from session_cluster.rollout.runner import Runner, StepError, read_again
from session_cluster.rollout.site import Plan, Step
from session_cluster.rollout.slot_actions import Problem
from session_cluster.rollout.way_back import bring_back
from session_cluster.run.run import Run
from session_cluster.startup.invocation import command_for

if TYPE_CHECKING:
    from session_cluster.visits.visitor import Visitor

UNSEEN = "in the old app, which adopt_apps doesn't name"


def reason_to_stop_first(run: Run, member: Member) -> str:
    """Return why the old app can't run next to the new one on a server; "" if it can."""
    facts, restarts = run.facts(member), run.settings.restarts
    if not facts.old_apps or member not in run.cluster.app:
        return ""
    if run.settings.migrations == "breaking":
        return 'migrations is "breaking"'
    if restarts == "side_by_side":
        return ""
    if restarts == "in_place":
        return 'restarts is "in_place"'
    needed = min(max(each.mb for each in facts.old_apps.values()), START_MB) * 5 // 4 + RESERVE_MB
    if facts.available_mb >= needed or facts.active:
        return ""
    return f"{needed} MB of memory are needed, and {facts.available_mb} MB are available"


class AdoptingRunner(Runner):
    """A rollout during which the old site serves, until all servers have passed their checks."""

    has_cut_over = False
    _probe: "Visitor | None" = None

    def _plan(self) -> Plan:
        run, plan = self.run, super()._plan()
        self.old = running_apps(run)
        reasons = {each.member: reason_to_stop_first(run, each.member) for each in self.old}
        self.stopping = {member: reason for member, reason in reasons.items() if reason}
        self.in_memory = run.settings.session_profile != "clustered"
        for each in self.old if self.in_memory else ():
            if each.member in self.stopping:
                plan.losses[f"in {name_of(run, each)}"] = None
        if not run.settings.adopt_apps:
            plan.losses[UNSEEN] = None
        # An interrupted run may have left slots that need no change, and have had no watch.
        slots = {
            s.server: s for server in self.site.servers for s in server.slots if s.state == "active"
        }
        slots |= {slot.server: slot for slot in plan.slots("accept")}
        if run.settings.watch_seconds and not plan.slots("watch"):
            plan.steps.append(Step("watch", tuple(slots.values())))
        return plan

    def old_site_sentences(self) -> Iterator[str]:
        run = self.run
        yield f"Replaces {' and '.join(run.settings.adopt_nginx)} by {run.settings.nginx_site}."
        for each in self.old:
            name = name_of(run, each)
            if reason := self.stopping.get(each.member):
                yield (
                    f"Stops {name} before the new app starts, because {reason}. Requests wait for "
                    "that start, and for the old app's if it fails. If this run is killed, the "
                    "site may be down for a minute plus one start."
                )
            elif self.in_memory:
                yield (
                    f"Visitors with a session stay with {name}, which stops when it has had no "
                    f"request for {run.settings.session_timeout}."
                )
            else:
                yield f"Stops {name} when the new app has passed its checks and its watch."
        yield "If anything fails, the old site comes back."

    def changes(self, member: Member) -> bool:
        return member in self._hosts

    @property
    def _hosts(self) -> list[Member]:
        cluster = self.run.cluster
        return list(dict.fromkeys([*cluster.lb, *cluster.app, *(e.member for e in self.old)]))

    def routing(self, step: Step) -> lb.Routing:
        # The old app stops after this, and may not finish its requests then.
        routing = replace(super().routing(step), drains=not self.stopping)
        if all(each.member in self.stopping for each in self.old):
            return replace(routing, backends=[b for b in routing.backends if b.state != ADOPTED])
        return routing

    def roll_out(self) -> None:
        """Carry out the rollout on trial, and confirm it; raises StepError."""
        run, last = self.run, self.plan.steps[-1]
        try:
            act(run, "begin", self._hosts)
            self._write_probe()
            self.carry_out()
            # The load balancers last: as long as they may go back, the old app must stay.
            act(run, "confirm", [each for each in self._hosts if each not in run.cluster.lb])
            act(run, "confirm", run.cluster.lb)
        except RefusedError as error:
            host, _, reason = str(error).partition(": ")
            raise StepError(replace(last, action="accept"), [Problem(host, reason)]) from None
        if UNSEEN in self.plan.losses:
            record_of(run).lost_sessions.append(None)
        for member in self._hosts:
            run.refresh(member)
        way_back = command_for("rollback", "--data", f"release={ORIGINAL}")
        logger.info(f"The old site's files are kept. To bring it back: {way_back}")

    def _carry_out(self, step: Step) -> list[Problem]:
        if step.action == "route" and not (step.is_final or self.has_cut_over):
            return []
        if step.action == "watch":
            return self.checks.watch(step.slots, (), self.how, self.old[: not self.stopping])
        if step.action == "start" and (problems := self._make_room(step)):
            return problems
        if step.action == "route":
            self.has_cut_over = record_of(self.run).has_visitors = True
        problems = super()._carry_out(step)
        return problems or (self._unread_session(step) if step.action == "check" else [])

    def _make_room(self, start: Step) -> list[Problem]:
        """Stop old apps that leave no room for these slots; hold the requests if none is left."""
        members = [m for m in self.stopping if m.name in {slot.server for slot in start.slots}]
        if members and not self.has_cut_over:
            held = tuple(
                Backend(s.id, f"{host}:{s.port}", s.store, held_by=self.goal.run)
                for s in start.slots
                for host in [self.run.cluster.member(s.server).url_address]
            )
            self.has_cut_over = True
            if problems := super()._carry_out(Step("route", backends=held)):
                return problems
        act(self.run, "stop_old", members)
        record_of(self.run).lost_sessions += [None] * len(members) * self.in_memory
        return []

    def _write_probe(self) -> None:
        if self.old and not self.in_memory:
            self._probe = self.checks.session_of_old_app(self.old[0])

    def _unread_session(self, check: Step) -> list[Problem]:
        probe, self._probe, slot = self._probe, None, check.slots[0]
        if not (error := probe and self.checks.unreadable(slot, probe)):
            return []
        reason = (
            f"sessions: a session of the old app can't be read ({error}). If that app keeps them "
            'in memory, adopt it with session_profile = "sticky". Otherwise give the new one the '
            "same Redis (redis_address) and session_namespace"
        )
        return [Problem(slot.server, reason)]

    def recover(self, error: StepError) -> Iterator[str]:
        """Bring the old site back, and describe the result."""
        run = self.run
        logger.info("- Bring the old site back", extra={PHASE: "Bring the old site back"})
        read_again(run)
        try:
            bring_back(run, self._hosts, [m for m in self.stopping if run.facts(m).old_stopped])
        except RefusedError as again:
            yield f"The old site is not back yet ({again}). The hosts go on trying by themselves."
            return
        yield "The old site serves as before."
        if error.problems[0].obstacle:
            yield 'To stop the old app before the new one starts, set restarts = "in_place".'
