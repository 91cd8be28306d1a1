"""Puts the planner's output into words."""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import boot_is_before
from roles.app.jobs import unlocked_jobs
from roles.app.spring import canonical
from roles.engine.command import Command
from session_cluster.rollout.absent_hosts import announced_departures, announced_left_behind
from session_cluster.rollout.goals import reason_to_stay, rehearses
from session_cluster.rollout.load_balancers import longest_linger
from session_cluster.rollout.migrations.comparison import Changes
from session_cluster.rollout.migrations.wording import names, planned
from session_cluster.rollout.model import Method, Plan, Site, Slot, keys_of, listed
from session_cluster.rollout.runner import rehearsed_slots
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.database import ddl_warnings
from session_cluster.shared.cluster.facts import FactsOf
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.decision import Decision

MOST_NAMES = 3
METHODS = {
    "blue-green": "blue-green, next to what runs there",
    "running": "without a restart, because it still runs",
    "in place": "in place",
}


def _names(servers: list[str]) -> str:
    return " and ".join(servers)


def _lost_sessions(plan: Plan) -> str:
    counts = (f"{count or 'an unknown number'} {where}" for where, count in plan.losses.items())
    return ", ".join(counts) or "0"


def _watch(settings: Settings, changes: Changes) -> str:
    watches = f"Watches the release for {settings.watch_seconds} s"
    if reason := reason_to_stay(settings, changes):
        return f"{watches}. If it is worse, the run fails, but the release stays: {reason}."
    return f"{watches}, and goes back if it is worse."


def _restarts(plan: Plan) -> Iterator[str]:
    if unfinished := plan.slots("revert"):
        yield f"First reverts the unfinished restart of {listed(unfinished)}."
    moving = [slot for slot in plan.slots("start") if slot.state == "draining"]
    if moving:
        yield f"Restarts {listed(moving)} with the active release, for the visitors there."
    starts = sum(step.action == "start" for step in plan.steps)
    if plan.slots("suspend") and starts > 1:
        yield f"Requests for {listed(plan.held)} wait once, for up to {starts} starts in a row."
    elif plan.held:
        yield f"Requests for {listed(plan.held)} wait for one restart, or two if it fails."
    for slot in {slot.key: slot for slot in plan.held}.values():
        if slot.reason_to_stay:
            yield f"Sessions on {slot} may not survive that, because {slot.reason_to_stay}."
        if slot.unchecked:
            yield (
                f"{slot.unchecked} of the sessions on {slot} could not be inspected. They may lose "
                "attributes in the restart."
            )
    for slot in plan.cut_off:
        because = f", because {slot.reason_to_stay}" if slot.unmovable else ""
        yield (
            f"Stops {slot}, and {slot.staying} visitors wait for that. Their sessions are still "
            f"there{because}."
        )


def _unrehearsed(site: Site, plan: Plan) -> Iterator[str]:
    """Name the restarts in which only the attempt shows whether a release can load the sessions."""
    has_choice = {server.name for server in site.servers if server.drawback}
    starts = (step for step in plan.steps if step.action == "start" and not step.is_optional)
    swapping = keys_of(slot for slot in plan.slots("start") if slot.takes_saved)
    revisions = {slot.key: slot.revision for step in starts for slot in step.slots}
    slots = {
        slot.key: slot
        for slot in plan.held
        if slot.profile.saves_sessions and slot.sessions and slot.server not in has_choice
        if slot.key not in swapping
        if revisions.get(slot.key, slot.revision) != slot.revision
    }
    if slots:
        yield f"If the release can't load the sessions on {listed(slots.values())}, they end."


def _handovers(plan: Plan) -> Iterator[str]:
    if sharing := plan.slots("share"):
        yield (
            f"Hands the sessions on {listed(sharing)} over to the other slot, without a restart. "
            "If they would not work there, they stay on their release."
        )
    if plan.standby:
        yield (
            f"Visitors of {listed(plan.standby)} move to the new release at the cutover, with "
            "their sessions. The previous release keeps running until the watch ends, for a "
            "rollback."
        )


def _moves_into_redis(plan: Plan) -> Iterator[str]:
    if moving := plan.slots("move"):
        when = "After the watch, moves" if plan.slots("watch") else "Moves"
        yield (
            f"{when} the sessions on {listed(moving)} into Redis, and stops the old JVM. Those "
            "that can't move drain instead."
        )
    if restarting := [slot for slot in plan.slots("accept") if slot.takes_saved]:
        yield (
            f"Moves the sessions on {listed(restarting)} into Redis during that restart. They end "
            "if the run then has to go back, as after a failed watch."
        )


def _changed_in_place(
    names: Collection[str], configuration: Configuration, is_boot4: bool
) -> Iterator[str]:
    """Spring Session writes only the attributes that a request has set."""
    save_mode = f"spring.session.{'data.redis' if is_boot4 else 'redis'}.save-mode"
    if names and canonical(configuration.value(save_mode)) in ("", canonical("on_set_attribute")):
        yield (
            f"The app may change these attributes in place: {', '.join(sorted(names))}. Redis "
            "keeps such a change only after setAttribute, or with "
            f'"{save_mode}": "on_get_attribute" in spring_properties.'
        )


def _draining(settings: Settings, plan: Plan) -> Iterator[str]:
    restarted = keys_of(plan.slots("start"))
    slots = {slot.key: slot for slot in (*plan.lingering, *plan.unmoved)}
    draining = [slot for name, slot in slots.items() if name not in restarted]
    for slot in draining:
        if slot.reason_to_stay:
            yield f"{slot} drains, because {slot.reason_to_stay}."
    unsaved = [
        slot
        for slot in draining
        if slot.unsaveable != 0 or slot.reason_to_stay or slot.key in keys_of(plan.unmoved)
    ]
    if saved := [slot for slot in draining if slot not in unsaved]:
        linger = longest_linger(settings, plan)
        yield (
            f"Visitors with a session on {listed(saved)} keep their release for up to {linger}, "
            "then wait for one restart with the active one."
        )
    if unsaved:
        yield f"Sessions on {listed(unsaved)} can't move, and keep their release until they end."


def _visitors(settings: Settings, site: Site, plan: Plan) -> Iterator[str]:
    yield from _restarts(plan)
    yield from _unrehearsed(site, plan)
    yield from _handovers(plan)
    yield from _moves_into_redis(plan)
    yield from _draining(settings, plan)
    if plan.losses:
        yield f"Sessions that end: {_lost_sessions(plan)}."
    elif not any(slot.unchecked for slot in plan.held):
        yield "0 sessions lost."


def _overlap(settings: Settings, plan: Plan) -> str:
    """Return when the previous release ends; "" if it does before the new one starts."""
    previous = {slot.key for slot in plan.replaced if slot.runs}
    restarted = keys_of(plan.slots("start"))
    if (previous - restarted) & keys_of(plan.lingering):
        linger = longest_linger(settings, plan)
        return (
            f"at most {linger} after the cutover. Then they run twice in the new release, until "
            "the last session of the draining slot ends"
        )
    if previous - restarted and plan.slots("watch"):
        return f"{settings.watch_seconds} s after the cutover"
    return "the last cutover" if previous - restarted or len(previous) > 1 else ""


def announced_jobs(
    settings: Settings, artifact: Artifact, secrets: Mapping[str, str], plan: Plan
) -> list[str]:
    if not (end := _overlap(settings, plan)):
        return []
    jobs = unlocked_jobs(artifact, Configuration(artifact, settings, secrets))
    if not jobs:
        return []
    which = f"Jobs without a lock ({names(jobs, MOST_NAMES)})"
    return [f"{which} run in both releases, from the first start until {end}."]


@dataclass(frozen=True)
class Announcer:
    """Describes plans for a cluster as it is now."""

    cluster: Cluster
    facts: FactsOf
    decision: Decision
    command: Command
    changes: Changes

    def sentences(self, site: Site, plan: Plan) -> list[str]:
        return [
            *self._servers(site, plan),
            *self._database(plan),
            *_visitors(self.cluster.settings, site, plan),
            *self._fit_for_redis(site, plan),
            *announced_departures(self.cluster, self.facts),
            *announced_left_behind(self.cluster),
        ]

    def _change(self, method: Method, slots: list[Slot]) -> str:
        names, release = ", ".join(slot.server for slot in slots), self.decision.release
        if method == "first":
            return f"Starts {names} with release {release}."
        how, facts = METHODS[method], [self.facts(self.cluster.member(s.server)) for s in slots]
        if self.command.renews_passwords:
            return f"Restarts {names} with a new Redis password, {how}."
        if self.command.goes_back:
            left = _names(sorted({str(each.revision) for each in facts}))
            revision = f"{self.decision.revision} (release and settings)"
            return f"Rolls {names} back from {left} to {revision}, {how}."
        if (before := sorted({str(each.release) for each in facts})) == [release]:
            return f"Restarts {names} with new settings, {how} (release {release})."
        return f"Rolls {names} from {_names(before)} to {release}, {how}."

    def _servers(self, site: Site, plan: Plan) -> Iterator[str]:
        settings, profile = self.cluster.settings, self.decision.profile
        yield from (self._change(method, slots) for method, slots in plan.methods.items())
        if not plan.slots("accept"):
            yield "No app server is restarted."
        in_place = [slot.server for slot in plan.methods.get("in place", [])]
        for server in site.servers:
            if server.name in in_place and (reason := server.obstacle or server.drawback):
                yield f"{server.name} restarts in place: {reason}."
        facts = {each.name: self.facts(each) for each in self.cluster.app}
        moved = [
            s
            for slots in plan.methods.values()
            for s in slots
            if facts[s.server].port not in (None, s.port)
        ]
        for port in sorted({slot.port for slot in moved}):
            names = _names([slot.server for slot in moved if slot.port == port])
            yield f"New port of the app on {names}: {port}."
        if left := {each.profile or profile for each in facts.values()} - {profile}:
            yield f"The session profile changes from {_names(sorted(left))} to {profile}."
        is_in_maintenance = any(self.facts(lb).maintenance for lb in self.cluster.lb)
        if settings.maintenance != is_in_maintenance:
            change, order = ("starts", "before") if settings.maintenance else ("ends", "after")
            yield f"Maintenance mode {change}{f' {order} that' if plan.slots('accept') else ''}."
        if rehearses(settings, self.command) and rehearsed_slots(site, plan):
            most = settings.rehearsal_sessions
            yield f"Rehearses with copies of up to {most} live sessions first."
        if any(slot.unwatched_since for slot in plan.slots("watch")):
            yield "The last deploy of this release was interrupted."
        if plan.slots("watch"):
            yield _watch(settings, self.changes)

    def _fit_for_redis(self, site: Site, plan: Plan) -> Iterator[str]:
        artifact, settings = self.decision.artifact, self.cluster.settings
        if not (artifact and self.decision.profile.in_redis and plan.slots("accept")):
            return
        for slot in site.slots:
            if slot.redis_obstacle and slot.redis_obstacle != slot.reason_to_stay:
                yield f"Sessions like those on {slot} fail in Redis: {slot.redis_obstacle}."
        names = {name for slot in site.slots for name in slot.changeable}
        configuration = Configuration(artifact, settings, self.decision.secrets)
        yield from _changed_in_place(names, configuration, not boot_is_before(artifact, 4))

    def _database(self, plan: Plan) -> Iterator[str]:
        yield from planned(self.changes)
        if (artifact := self.decision.artifact) and plan.slots("start"):
            yield from ddl_warnings(artifact, self.cluster.settings)
            yield from announced_jobs(self.cluster.settings, artifact, self.decision.secrets, plan)
