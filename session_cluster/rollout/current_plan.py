"""Makes a rollout's first plan from the hosts' state, and a new one after a refusal or failure."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from pyinfra import logger

from roles.agent.slots.reasons import Code
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.features.adoption.state import backends_with_visitors, forgotten_old_apps
from session_cluster.rollout.capacity import second_jvm_obstacles
from session_cluster.rollout.goals import with_serializer_known
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.outside_losses import ALL_HOSTS_ARE_NEW, losses_by_redis_changes
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.advice import ALLOW_LOSS, stop_draining_command
from session_cluster.rollout.plan.id_prefixes import (
    depends_on_cookie_deletion,
    reason_against_routing,
    slots_named_by,
)
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.losses import loss_refusal
from session_cluster.rollout.plan.model import (
    Goal,
    Method,
    Plan,
    Problem,
    Server,
    SessionList,
    Site,
    Slot,
    Step,
    StepError,
    keys_of,
    listed,
)
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.possible_waits import possible_waits, waiting_slots
from session_cluster.rollout.routing import Router
from session_cluster.shared.run.run import Run

OLD_APP_HAS_VISITORS = (
    "The app from before the adoption still has visitors, and may fail after this release's "
    "migration. Wait until it has stopped, or stop it with their sessions: {drain}."
)
WOULD_END_SESSIONS = (
    "the draining slot can't hand its sessions over, because {}. The run stops, since going on "
    "would end them. Wait until that slot has stopped, or stop it with its sessions: {drain}. "
    f"{Limit.END_AT_STOP}"
)
NO_SLOT_IS_FREE = (
    "it can't load the active slot's sessions, and the other slot is still draining. Wait until "
    "that has stopped, or stop it with its sessions: {drain}. "
    f"{Limit.STAY}"
)
UNLOADABLE = (
    "the release can't load the saved sessions, and no second JVM can keep serving them. Make the "
    f"classes in the sessions compatible. {ALLOW_LOSS} {Limit.END_IN_RESTART}"
)
UNFINISHED_ROLLBACK = (
    "some visitors are still on the release that is being rolled back, because {}. Their sessions "
    "are kept. When Redis works, move them with {drain}"
)
UNANNOUNCED_WAIT = (
    "requests for {slots} would have to wait for a restart, and the plan has not said so. Run the "
    'command again to get a new plan, or set restarts = "in_place"'
)
# The part of the manual that explains a refused step, unless the step belongs to a swap.
LIMITS = {Action.HAND_OVER: Limit.STAY, Action.TRY_LOGIN: Limit.UNKNOWN}


@dataclass(eq=False, kw_only=True)
class CurrentPlan:
    """The current plan of one rollout, with the site and the goal that it is based on."""

    run: Run
    goal: Goal
    is_recovery: bool
    observer: Observer
    router: Router
    lbs: LoadBalancers
    list_sessions: Callable[[], SessionList]
    capacity_refusal: Callable[[Site, Plan], str]
    on_new_plan: Callable[[Site, Plan], None]

    def __post_init__(self) -> None:
        # The keys of the slots whose restart was added after the plan had been printed. These
        # restarts must fail rather than lose sessions, because the printed plan didn't warn the
        # user of that loss.
        self.unannounced_restarts = set[str]()
        # Whether the rollout ends a harm that is worse than any that it could cause.
        self._is_urgent = self.is_recovery or self.run.command.rolls_back
        self.plan = self._checked(self._make_plan())
        self._first_plan = self.site, self.goal, self.plan

    @cached_property
    def announced_waits(self) -> set[str]:
        """The keys of the slots whose requests may wait for a restart, as the first plan says."""
        possible = (slot for each in possible_waits(*self._first_plan) for slot in each.slots)
        return keys_of([*self._first_plan[2].held, *possible])

    def final_slots(self, plan: Plan) -> tuple[Slot, ...]:
        """Return each server's active slot after a plan."""
        slots = self.site.slots + plan.slots(Action.ACCEPT)
        return tuple({slot.server: slot for slot in slots if slot.state == "active"}.values())

    def _read_old_apps(self) -> Sequence[Backend]:
        """Return the backends of apps that the kit didn't start, and that keep visitors."""
        return backends_with_visitors(self.run)

    def _make_plan(self) -> Plan:
        self.site, self.old_apps = self.observer.site(), self._read_old_apps()
        self.lbs.read()
        plan = plan_rollout(self.site, self.goal)
        # Inspecting sessions runs the app's code, so inspect only the servers that will change.
        # A slot may stay unmoved only because nothing is known about its sessions yet.
        if servers := plan.changed_servers | {slot.server for slot in plan.unmoved}:
            self.observer.inspect(servers)
            self.site = self.observer.site()
            plan = plan_rollout(self.site, self.goal)
        if plan.swapping and not self.is_recovery:
            self.goal = with_serializer_known(self.goal, self.run)
            plan = plan_rollout(self.site, self.goal)
        if plan.moves_out_of_redis:
            found = self.list_sessions()
            reason = found.failure or reason_against_routing(found.ids, len(self.site.servers))
            may_misroute = (
                depends_on_cookie_deletion(found.ids - found.test_ids, len(self.site.servers))
                and not self.router.can_delete_redis_cookie()
            )
            self.site = replace(
                self.site,
                reason_to_stay_in_redis=reason,
                may_have_outdated_cookies=may_misroute,
                slots_named_in_redis=slots_named_by(found.ids - found.test_ids),
            )
            plan = plan_rollout(self.site, self.goal)
        plan = self._with_room_for_sessions(plan)
        if self.goal.migrates == "breaking" and self.old_apps:
            plan.refusal = OLD_APP_HAS_VISITORS.format(drain=_drain_command(self.site))
        self._note_dead_hosts(plan)
        return plan

    def _with_room_for_sessions(self, plan: Plan) -> Plan:
        """Swap in place on the servers whose memory can't take two JVMs and the sessions."""
        obstacles = second_jvm_obstacles(self.run, self.site, plan)
        if not (obstacles and self.observer.learn(obstacles)):
            return plan
        self.site = replace(self.site, servers=self.observer.site().servers)
        # The other servers may now get more sessions.
        return self._with_room_for_sessions(plan_rollout(self.site, self.goal))

    def _note_dead_hosts(self, plan: Plan) -> None:
        """Find out which removed servers are dead, if the plan may end sessions there."""
        may_matter = plan.losses or plan.moves_out_of_redis or self.outside_losses
        if (removed := self.site.removed_backends) and may_matter:
            self.site = replace(self.site, dead_hosts=self.lbs.dead_hosts(removed))

    @cached_property
    def outside_losses(self) -> list[str]:
        """Sentences about the sessions that the run ends outside the plan's steps."""
        if self.is_recovery or not self.run.command.installs_jar:
            return []
        return [*losses_by_redis_changes(self.run), *forgotten_old_apps(self.run)]

    def _checked(self, plan: Plan) -> Plan:
        """Refuse a plan that would harm visitors. Every plan passes here before it runs."""
        if self._is_urgent:
            return plan
        outside = list(self.outside_losses)
        if all(each.host in self.site.dead_hosts for each in self.site.removed_backends):
            outside = [each for each in outside if each != ALL_HOSTS_ARE_NEW]
        plan.refusal = plan.refusal or loss_refusal(self.site, self.goal, plan, outside)
        plan.refusal = plan.refusal or self.capacity_refusal(self.site, plan)
        return plan

    def plan_again(self) -> None:
        self.observer.read_again()
        self._continue_with(self._make_plan())

    def _continue_with(self, plan: Plan) -> None:
        """Go on with a new plan; raises StepError if it is refused."""
        if not self.is_recovery:
            if refusal := self._checked(plan).refusal:
                raise _refused(self.run.cluster.app[0].name, refusal)
            self._refuse_unannounced_waits(plan)
        announced_losses, self.plan = self.plan.losses, plan
        self.on_new_plan(self.site, plan)
        for where in self.plan.losses.keys() - announced_losses.keys():
            count = self.plan.losses[where] or "those that can't move"
            logger.warning(f"    Sessions that end {where}: {count}. {Limit.END}")

    def _refuse_unannounced_waits(self, plan: Plan) -> None:
        waiting = [slot for slot in waiting_slots(plan) if slot.key not in keys_of(self.plan.held)]
        if unannounced := [slot for slot in waiting if slot.key not in self.announced_waits]:
            reason = UNANNOUNCED_WAIT.format(slots=listed(unannounced))
            raise _refused(unannounced[0].server, reason)

    @property
    def _is_forced(self) -> bool:
        return self.is_recovery or self.goal.draining == "stop" or bool(self.goal.withdrawn)

    def would_end_without(self, step: Step) -> bool:
        """Return whether the rollout would end the sessions that `step` doesn't move."""
        if not self._is_forced:
            return False
        goal = self.goal.after_refusal(step.action, keys := keys_of(step.slots))
        plan = plan_rollout(self.site, replace(goal, awaiting_redis=goal.awaiting_redis | keys))
        return not plan.losses.items() <= self.plan.losses.items()

    def after_partial_move(self, slot: Slot, reason: str) -> None:
        """Announce that a handover goes on without some sessions. The plan's steps stay."""
        logger.warning(f"    Not all sessions on {slot} can move, because {reason}.")
        if slot.place not in self.plan.losses:
            self.goal = replace(self.goal, partly_moved=self.goal.partly_moved | {slot.key})
            self._continue_with(plan_rollout(self.site, self.goal))

    def after_refusal(self, step: Step, problems: list[Problem]) -> None:
        """Plan again after some hosts have refused to move sessions; raises StepError.

        Don't read the hosts again in this method. A plan based on their current state would omit
        the completed steps, but the rollout continues at the same index. Such a plan could also
        omit the pending "watch" step, which monitors errors after the cutover.
        """
        if failures := [each for each in problems if not each.is_refusal]:
            raise StepError(step, failures)
        self._record_refusal(step, problems)
        if self.goal.withdrawn and self.goal.awaiting_redis and not self.is_recovery:
            failure = next(each for each in problems if each.code is Code.REDIS_FAILURE)
            drain = stop_draining_command(self.goal.revisions[failure.host][1])
            reason = UNFINISHED_ROLLBACK.format(failure.reason, drain=drain)
            raise StepError(step, [Problem(failure.host, reason)])
        plan = plan_rollout(self.site, self.goal)
        if plan.losses.keys() - self.plan.losses.keys() and not self._is_forced:
            raise would_end_sessions(step, problems[0], self.site)
        reasons = {each.host: each.reason for each in problems}
        draining = keys_of(plan.lingering + plan.unmoved)
        limit = LIMITS.get(step.action, Limit.DRAIN_AFTER_SWAP)
        for slot in (each for each in step.slots if each.server in reasons):
            because = f"{reasons[slot.server]}. {limit}"
            if step.action is Action.ASSIGN:
                logger.warning(f"    The sessions drain in Redis, because on {slot} {because}")
            elif self.observer.has_crashed(slot):
                logger.warning(f"    The JVM of {slot} has crashed before its sessions had moved.")
            elif self.goal.evicts(slot):
                logger.warning(f"    Not all sessions on {slot} can move, because {because}")
            else:
                verb = "drains instead" if slot.key in draining else "keeps its sessions"
                logger.warning(f"    {slot} {verb}, because {because}")
        held = [slot for slot in plan.held if slot.key not in keys_of(self.plan.held)]
        self._continue_with(plan)
        if held:
            logger.warning(f"    So requests for {listed(held)} wait for a restart.")
            if not self._is_forced:
                self.unannounced_restarts |= keys_of(held)

    def after_failure(self, step: Step, problems: list[Problem]) -> None:
        """Read the hosts again, and plan around a failed step; raises StepError if that fails."""
        first = problems[0]
        cannot_load = all(each.retry_with is Method.BLUE_GREEN for each in problems)
        if step.action is Action.RECHECK:
            self._treat_migration_as_breaking(first)
        elif step.action is Action.STAND_BY and all(each.is_refusal for each in problems):
            self._restore_routes(step, problems)
        elif cannot_load and step.is_optional:
            self._leave_draining(step, problems)
        elif cannot_load and self.unannounced_restarts & keys_of(step.slots):
            reason = NO_SLOT_IS_FREE.format(drain=_drain_command(self.site))
            raise StepError(step, [Problem(first.host, reason)])
        elif cannot_load and (stuck := self._without_second_jvm(problems)):
            raise StepError(step, [Problem(each.host, UNLOADABLE) for each in stuck])
        elif not self._change_method(problems):
            raise StepError(step, problems)
        self.plan_again()

    def _without_second_jvm(self, problems: list[Problem]) -> list[Problem]:
        servers = {each.name for each in self.site.servers if not _may_use_second_jvm(each)}
        return [each for each in problems if each.host in servers]

    def _treat_migration_as_breaking(self, problem: Problem) -> None:
        logger.warning(
            f"    The previous release on {problem.host} fails after the migration: "
            f"{problem.reason}. All visitors move to the new one now."
        )
        self.goal, self._is_urgent = replace(self.goal, migrates="breaking"), True

    def _restore_routes(self, step: Step, problems: list[Problem]) -> None:
        self._record_refusal(step, problems)
        for each in problems:
            logger.warning(f"    The old JVM of {each.host} drains after all: {each.reason}.")

    def _leave_draining(self, step: Step, problems: list[Problem]) -> None:
        self._record_refusal(step, problems)
        for each in problems:
            logger.warning(
                f"    The draining slot of {each.host} doesn't get the active release, which "
                f"can't load its sessions. {Limit.STAY}"
            )

    def _record_refusal(self, step: Step, problems: list[Problem]) -> None:
        self.goal = goal_after_refusal(self.goal, step, problems)

    def _change_method(self, problems: list[Problem]) -> bool:
        """Switch each failed server from blue-green to a restart in place, or the reverse.

        Return False, and change nothing, unless all failed servers can switch.
        """
        blue_green = {slot.server for slot in self.plan.methods.get(Method.BLUE_GREEN, [])}
        obstacles = {}
        for each in problems:
            other_method = Method.IN_PLACE if each.host in blue_green else Method.BLUE_GREEN
            if each.retry_with == other_method:
                obstacles[each.host] = each.obstacle
        if obstacles.keys() != {each.host for each in problems}:
            return False
        if not self.observer.learn(obstacles):
            return False
        for name, obstacle in obstacles.items():
            if obstacle:
                logger.info(f"{name} restarts in place: {obstacle}.")
            else:
                logger.info(
                    f"{name} drains its sessions instead: the release can't load them. {Limit.STAY}"
                )
        return True


def goal_after_refusal(goal: Goal, step: Step, problems: Sequence[Problem]) -> Goal:
    def slots_with(some: Iterable[Problem]) -> set[str]:
        hosts = {each.host for each in some}
        return keys_of(slot for slot in step.slots if slot.server in hosts)

    goal = goal.after_refusal(step.action, slots_with(problems))
    incompatible = slots_with(p for p in problems if p.ends_logins or p.code is Code.OTHER_COOKIE)
    awaiting_redis = slots_with(each for each in problems if each.code is Code.REDIS_FAILURE)
    return replace(
        goal,
        staying=goal.staying | incompatible,
        incompatible=goal.incompatible | incompatible,
        awaiting_redis=goal.awaiting_redis | awaiting_redis,
    )


def _refused(host: str, refusal: str) -> StepError:
    reason, *lines = refusal.splitlines()
    return StepError(Step(Action.PLAN), [Problem(host, reason, lines=tuple(lines))])


def would_end_sessions(step: Step, problem: Problem, site: Site) -> StepError:
    reason = WOULD_END_SESSIONS.format(problem.reason, drain=_drain_command(site))
    return StepError(step, [Problem(problem.host, reason)])


def _drain_command(site: Site) -> str:
    profiles = (slot.profile for slot in site.slots if slot.state == "active")
    return stop_draining_command(next(profiles, Profile.STICKY))


def may_decline(step: Step, slot: Slot, site: Site, plan: Plan, goal: Goal) -> bool:
    """Return whether a slot's start or stop should fail rather than end sessions."""
    if step.is_optional:
        return True
    if step.action is Action.STOP:
        return slot.place not in plan.losses and goal.draining != "stop"
    if slot.loads_exported:
        # This restart moves sessions from Redis into the JVM's memory. If some sessions can't move,
        # a deploy must fail, whereas a rollback accepts the loss.
        return goal.draining == "keep"  # True in a deploy, and false in a rollback.
    if goal.migrates == "breaking":
        # The old release may not fit the migrated database, so going back would be the worse harm.
        return False
    # A restart loses sessions if the new release can't load them. The old JVM then starts again,
    # and either drains beside a second JVM, or stays because the run fails.
    old = next(each for each in site.slots if each.key == slot.key)
    server = next(each for each in site.servers if each.name == slot.server)
    has_choice = _may_use_second_jvm(server) and slot in plan.methods.get(Method.IN_PLACE, [])
    reloads = old.profile.saves_sessions and slot.profile.saves_sessions
    return has_choice or (reloads and not goal.may_end_sessions)


def _may_use_second_jvm(server: Server) -> bool:
    """Return whether a server restarts in place only by preference, as for a shared log file."""
    return bool(server.drawback) and any(slot.state == "empty" for slot in server.slots)


def rehearsed_slots(site: Site, plan: Plan) -> list[Slot]:
    """Return the active slots that get another release or other settings, and keep using Redis.

    The new JVM will have to read these slots' sessions. A rehearsal tests this beforehand, on
    copies of the sessions.
    """
    started = {slot.server: slot for slot in plan.slots(Action.START) if slot.state == "active"}
    return [
        old
        for old in site.slots
        if old.state == "active" and (new := started.get(old.server))
        if old.profile.in_redis and new.profile.in_redis and old.revision not in ("", new.revision)
    ]
