"""Executes a step of a rollout's plan. Each step either reloads nginx or acts on slots.

The methods of `Actions` run on the app servers.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, replace
from functools import partial
from time import time

from pyinfra import logger

from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import Actions
from roles.lb.steps import Routing
from session_cluster.rollout.check_policy import CheckPolicy
from session_cluster.rollout.current_plan import CurrentPlan, may_decline, would_end_sessions
from session_cluster.rollout.handover import Handover
from session_cluster.rollout.into_redis import IntoRedis
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.out_of_redis import OutOfRedis
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.advice import refusals_as_failures
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Problem, Slot, Step, keys_of, problems_of
from session_cluster.rollout.progress import Progress, SlotAction
from session_cluster.rollout.routing import Router
from session_cluster.rollout.slots import SlotController


@dataclass(eq=False, kw_only=True)
class Runner:
    """Executes the steps of one rollout."""

    is_recovery: bool
    current: CurrentPlan
    observer: Observer
    progress: Progress
    slots: SlotController
    router: Router
    routing: Callable[[Step], Routing]
    lbs: LoadBalancers
    into_redis: IntoRedis
    out_of_redis: OutOfRedis
    handover: Handover
    check_policy: CheckPolicy
    # The Unix time at which the sessions of a swap began to move.
    _move_began: float = 0.0
    _loaded: Routing | None = None

    def take(self, step: Step) -> list[Problem]:
        if step.action.has(Trait.MOVES):
            self._move_began = time()
        match step.action:
            case Action.ROUTE:
                return self._route(step)
            case Action.PROBE:
                return self._act(Actions.probe, step.slots)
            case Action.SUSPEND:
                self.check_policy.prepare_restart(step)
                return self._act(Actions.suspend, step.slots)
            case Action.START:
                self.check_policy.prepare_restart(step)
                return self._start(step)
            case Action.CHECK:
                return self.check_policy.check(step)
            case Action.ACCEPT:
                return self._accept(step)
            case Action.RECHECK:
                return self.check_policy.recheck(step)
            case Action.HAND_OVER:
                return self.handover.hand_over(step)
            case Action.TRY_LOGIN:
                return self.handover.try_login(step)
            case Action.STAND_BY:
                return self._act(Actions.stand_by, step.slots)
            case Action.TRY_REDIS:
                return self._try(Actions.try_redis, step)
            case Action.TRY_MOVE:
                try_move = partial(self._try, Actions.try_move, step)
                return self.check_policy.check_move(step, try_move)
            case Action.MOVE:
                return self.into_redis.move(step, may_stop=not self.current.would_end_without(step))
            case Action.ASSIGN:
                return self._act(Actions.assign, step.slots)
            case Action.MOVE_OUT:
                return self.out_of_redis.move(step)
            case Action.DRAIN:
                return self._act(Actions.drain, step.slots)
            case Action.WATCH:
                return self.check_policy.watch(step)
            case Action.WATCH_MOVED:
                return self.check_policy.watch_moved(step, self._move_began)
            case Action.STOP:
                return self._stop(step)
            case Action.REVERT:
                return self._act(Actions.revert, step.slots)
        raise AssertionError(f"No plan has the step {step.action}.")

    def _route(self, step: Step) -> list[Problem]:
        if self.current.plan.begins_linger(step):
            self.router.begin_linger(step, self.current.plan)
        routing = self.routing(step)
        problems = self.lbs.load(routing)
        self._loaded = None if problems else routing
        self.progress.nginx_reloaded(self.observer.process_of)
        return problems

    def _start(self, step: Step) -> list[Problem]:
        declining = self._declining(step) | self.current.unannounced_restarts

        def start(slot: Slot) -> Problem | None:
            must_keep_sessions = slot.key in declining
            if not slot.loads_exported:
                return self.slots.act(
                    Actions.start, self.router.timed(slot), must_keep_sessions=must_keep_sessions
                )
            return self.out_of_redis.restart(step, slot, must_keep_sessions)

        problems = problems_of(start, step.slots)
        self.into_redis.observe(step.slots)
        return problems

    def _accept(self, step: Step) -> list[Problem]:
        # "accept" records the new JVM as healthy. If the slot has restarted to switch to Redis,
        # this step first moves the old JVM's saved sessions from disk into Redis. A failed move
        # normally fails the step. A recovery gives up those sessions instead, because it must end
        # with a running app.
        declining = set() if self.is_recovery else keys_of(step.slots)
        moving = [slot for slot in step.slots if slot.takes_saved and slot.key in declining]
        problems = self.into_redis.refusals(moving) or self._block_moved_actuator(step)
        problems = problems or self._act(Actions.accept, step.slots, declining)
        return refusals_as_failures(step, problems)

    def _block_moved_actuator(self, accept: Step) -> list[Problem]:
        """Reload nginx if a JVM that has restarted in place has Actuator at a new path.

        If the run were killed before the next reload, visitors would reach the accepted JVM.
        """
        reports = (self.router.reports.of_revision(slot.revision) for slot in accept.slots)
        paths, loaded = {each.actuator for each in reports if each.actuator}, self._loaded
        if not (paths and loaded and any(each.held_by for each in loaded.backends)):
            return []
        if paths <= set(loaded.app.actuators):
            return []
        app = replace(loaded.app, actuators={*loaded.app.actuators, *paths})
        self._loaded = replace(loaded, app=app, drains=False)
        return self.lbs.load(self._loaded)

    def _stop(self, step: Step) -> list[Problem]:
        """Stop the step's slots, and return the failures.

        A slot may decline to stop because it still has sessions. What happens then depends on the
        first case that applies:

        - The step is optional: the slot keeps running.
        - Only open requests keep the sessions from moving to the other JVM: the stop is forced. The
          sessions then move when the slot has stopped.
        - This rollout is a recovery: the stop is forced.
        - Any other case raises StepError.
        """
        problems = self._act(Actions.stop, step.slots, self._declining(step))
        declined = {each.host: each for each in problems if each.is_refusal}
        must_stop = []
        for slot in step.slots:
            if not (problem := declined.get(slot.server)):
                continue
            count, reason = problem.staying, problem.reason
            if step.is_optional:
                logger.warning(
                    f"    {slot} keeps running for {count} of the sessions, because {reason}. "
                    f"The host stops it when it has none left. {Limit.LONG_DRAINING}"
                )
            elif problem.code is Code.OPEN_REQUESTS or self.is_recovery:
                logger.warning(
                    f"    {slot} is needed, so {count} visitors wait for its stop. "
                    f"{Limit.LONG_DRAINING}"
                )
                must_stop.append(slot)
            else:
                raise would_end_sessions(step, problem, self.current.site)
        others = [each for each in problems if not each.is_refusal]
        return others or self._act(Actions.stop, must_stop)

    def _try(self, action: SlotAction, step: Step) -> list[Problem]:
        return refusals_as_failures(step, self._act(action, step.slots))

    def _act(
        self, action: SlotAction, slots: Iterable[Slot], declining: Collection[str] = ()
    ) -> list[Problem]:
        """Run an action on several slots concurrently.

        For the slots whose key is in `declining`, the action fails rather than end sessions.
        """

        def act(slot: Slot) -> Problem | None:
            return self.slots.act(
                action, self.router.timed(slot), must_keep_sessions=slot.key in declining
            )

        return problems_of(act, slots)

    def _declining(self, step: Step) -> set[str]:
        site, plan, goal = self.current.site, self.current.plan, self.current.goal
        return keys_of(slot for slot in step.slots if may_decline(step, slot, site, plan, goal))
