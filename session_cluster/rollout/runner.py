"""Carries out the planner's steps. After a failure it reads the hosts again, and plans anew."""

from dataclasses import dataclass, replace

from gevent import spawn
from pyinfra import logger

from roles.agent.steps.slot import HAVE_OPEN_REQUESTS
from roles.engine.member import Member
from roles.lb.steps import Routing
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.model import Goal, Plan, Slot, Step
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.planner import plan_rollout
from session_cluster.rollout.problems import Problem, StepError
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.routing import Router
from session_cluster.rollout.servers import Servers, may_decline
from session_cluster.rollout.titles import listed

OLD_APP_HAS_VISITORS = (
    "The app from before the adoption still has visitors, and may fail after this release's "
    "migration. Wait until it has stopped, or stop it with their sessions: "
    "`session-cluster drain --data allow_session_loss=true`."
)
WOULD_END_SESSIONS = (
    "the draining slot can't hand its sessions over, because {}. The run stops, since going on "
    "would end them. Wait until that slot has stopped, or stop it: "
    "`session-cluster drain --data allow_session_loss=true`."
)
NO_SLOT_IS_FREE = (
    "it can't load the active slot's sessions, and the other slot is still draining. Wait until "
    "that has stopped, or stop it: `session-cluster drain --data allow_session_loss=true`."
)


@dataclass(eq=False)
class Runner:
    """A rollout, which is planned at once."""

    goal: Goal
    observer: Observer
    router: Router
    lbs: LoadBalancers
    servers: Servers
    progress: Progress

    def __post_init__(self) -> None:
        # The slots that restart although the printed plan didn't say so. They must lose nothing.
        self._unannounced = set[str]()
        self.plan = self._plan()

    def _plan(self) -> Plan:
        self.site, self.old_site = self.observer.site(), self.observer.old_site()
        self.lbs.read()
        self.servers.restarted.clear()
        plan = plan_rollout(self.site, self.goal)
        # An inspection runs the app's code, so a server with nothing to do gets none.
        if plan.changed_servers:
            self.observer.inspect(plan.changed_servers)
            self.site = self.observer.site()
            plan = plan_rollout(self.site, self.goal)
        if self._is_breaking and self.old_site.is_adopted and self.old_site.backends:
            plan.refusal = OLD_APP_HAS_VISITORS
        return plan

    def _plan_again(self) -> None:
        self.observer.read_again()
        self._continue_with(self._plan())

    def _plan_without_handover(self, step: Step, problems: list[Problem]) -> None:
        """Plan from the same facts, so that the steps so far stay, and with them the watch."""
        if not all(each.is_refusal for each in problems):
            raise StepError(step, [each for each in problems if not each.is_refusal])
        self._note_staying(step, problems)
        plan = plan_rollout(self.site, self.goal)
        may_end_sessions = self.servers.is_recovery or self.goal.draining == "stop"
        if plan.losses.keys() - self.plan.losses.keys() and not may_end_sessions:
            raise self._would_end_sessions(step, problems[0])
        reasons = {each.host: each.reason for each in problems}
        for slot in (slot for slot in step.slots if slot.server in reasons):
            drains = str(slot) in map(str, (*plan.lingering, *plan.unmoved))
            verb = "drains instead" if drains else "keeps its sessions"
            logger.warning(f"    {slot} {verb}, because {reasons[slot.server]}.")
        if held := [slot for slot in plan.held if str(slot) not in map(str, self.plan.held)]:
            logger.warning(f"    So requests for {listed(held)} wait for a restart.")
            self._unannounced.update([] if may_end_sessions else map(str, held))
        self._continue_with(plan)

    def _note_staying(self, step: Step, problems: list[Problem]) -> None:
        hosts = {each.host for each in problems}
        staying = {str(slot) for slot in step.slots if slot.server in hosts}
        self.goal = replace(self.goal, staying=self.goal.staying | staying)

    def _would_end_sessions(self, step: Step, problem: Problem) -> StepError:
        return StepError(step, [Problem(problem.host, WOULD_END_SESSIONS.format(problem.reason))])

    def _continue_with(self, plan: Plan) -> None:
        known, self.plan = self.plan.losses, plan
        for where in self.plan.losses.keys() - known.keys():
            logger.warning(f"    Sessions that end {where}: {self.plan.losses[where] or 'all'}.")

    @property
    def _is_breaking(self) -> bool:
        return self.goal.migrates == "breaking"

    def routing(self, step: Step) -> Routing:
        return self.router.routing(step, self.old_site.backends, self._is_breaking)

    def final_slots(self, plan: Plan) -> tuple[Slot, ...]:
        """Return each server's active slot after a plan."""
        slots = [*(s for each in self.site.servers for s in each.slots), *plan.slots("accept")]
        return tuple({slot.server: slot for slot in slots if slot.state == "active"}.values())

    def changes(self, member: Member) -> bool:
        return any(
            member in self.lbs.outdated(self.routing(step))
            if step.action == "route"
            else step.action not in ("probe", "recheck")
            and member.name in {slot.server for slot in step.slots}
            for step in self.plan.steps
        )

    def revert_unfinished(self) -> None:
        """Restart suspended slots. If one fails, the release that follows may be its repair."""
        if slots := self.plan.slots("revert"):
            self.progress.step_begins(self.plan.steps[0], self.plan)
            for problem in self.servers.act("revert", slots):
                logger.warning(f"    {problem.host} is not back: {problem.reason}")
            self._plan_again()

    def roll_out(self) -> None:
        """Do all that the plan has announced; raises StepError."""
        self.carry_out()

    def carry_out(self) -> None:
        """Reach the goal; raises StepError."""
        self.revert_unfinished()
        done = 0
        while done < len(self.plan.steps):
            step = self.plan.steps[done]
            self.progress.step_begins(step, self.plan)
            if not (problems := self._carry_out(step)):
                done += 1
                continue
            if step.action == "share":
                self._plan_without_handover(step, problems)
                # The new plan has this step only for the servers where it has worked.
                done += len(problems) < len(step.slots)
                continue
            self.progress.step_failed()
            self.servers.checks.visitors.forget()
            cannot_load = all(each.obstacle == "" for each in problems)
            if step.action == "recheck":
                self._leave_previous(problems[0])
            elif step.is_optional and cannot_load:
                self._leave_draining(step, problems)
            elif self._unannounced.intersection(map(str, step.slots)) and cannot_load:
                raise StepError(step, [Problem(problems[0].host, NO_SLOT_IS_FREE)])
            elif not self._change_method(problems):
                raise StepError(step, problems)
            self._plan_again()
            if self.plan.refusal:
                raise StepError(step, [Problem(problems[0].host, self.plan.refusal)])
            return self.carry_out()
        if "in Redis" in self.plan.losses:
            self.progress.record.lost_sessions.append(self.plan.losses["in Redis"])

    def _carry_out(self, step: Step) -> list[Problem]:
        site, plan, servers = self.site, self.plan, self.servers
        if step.action == "route":
            self.router.begin_linger(step, watches=bool(plan.slots("watch")))
            return self.lbs.load(self.routing(step))
        if step.action == "watch":
            return servers.checks.watch(step.slots, plan.replaced)
        if step.action == "check":
            on_second_port = [s for s in plan.methods.get("blue-green", []) if s in step.slots]
            reaching = spawn(self.lbs.unreached, on_second_port)
            return servers.check(step, site, plan) or reaching.get()
        if step.action == "recheck":
            return servers.recheck(step)
        if step.action == "share":
            return servers.share(step, site, plan)
        if step.action in ("suspend", "start"):
            servers.prepare_restart(step, plan)
        can_drain = {str(s) for s in step.slots if may_decline(step, s, site, plan, self.goal)}
        if step.action == "start":
            can_drain |= self._unannounced
        problems = servers.act(step.action, [self.router.timed(s) for s in step.slots], can_drain)
        return self._after_stop(step, problems) if step.action == "stop" else problems

    def _after_stop(self, step: Step, problems: list[Problem]) -> list[Problem]:
        """Deal with the slots that still have sessions; return the other problems."""
        declined = {each.host: each for each in problems if each.is_refusal}
        needed = []
        for slot in (slot for slot in step.slots if slot.server in declined):
            problem = declined[slot.server]
            count, reason = problem.staying, problem.reason
            if step.is_optional:
                logger.warning(
                    f"    {slot} keeps running for {count} of the sessions, because {reason}. "
                    "The host stops it when it has none left."
                )
            elif reason == HAVE_OPEN_REQUESTS or self.servers.is_recovery:
                logger.warning(f"    {slot} is needed, so {count} visitors wait for its stop.")
                needed.append(slot)
            else:
                raise self._would_end_sessions(step, problem)
        others = [each for each in problems if not each.is_refusal]
        return others or self.servers.act("stop", needed)

    def _leave_draining(self, step: Step, problems: list[Problem]) -> None:
        self._note_staying(step, problems)
        for each in problems:
            logger.warning(
                f"    The draining slot of {each.host} returns to its release, because the active "
                "one can't load its sessions."
            )

    def _leave_previous(self, problem: Problem) -> None:
        logger.warning(
            f"    The previous release on {problem.host} fails after the migration: "
            f"{problem.reason}. All visitors move to the new one now."
        )
        self.goal = replace(self.goal, migrates="breaking")

    def _change_method(self, problems: list[Problem]) -> bool:
        """Let failed servers try the other method once; return whether all can."""
        blue_green = {slot.server for slot in self.plan.methods.get("blue-green", [])}
        found = {
            each.host: each.obstacle
            for each in problems
            if each.obstacle is not None and bool(each.obstacle) == (each.host in blue_green)
        }
        if len(found) < len({each.host for each in problems}) or not self.observer.learn(found):
            return False
        for name, obstacle in found.items():
            drains = "drains its sessions instead: the release can't load them"
            logger.info(f"{name} {f'restarts in place: {obstacle}' if obstacle else drains}.")
        return True
