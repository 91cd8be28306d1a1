"""Writes the plan that the user sees before a rollout, including skipped and removed hosts."""

from collections.abc import Iterator, Sequence

from roles.agent.slots.names import second_port_of
from roles.app.configuration import Configuration
from roles.app.jobs import unlocked_jobs
from roles.app.versions import with_version
from roles.engine.member import Member
from session_cluster.rollout.goals import reason_to_stay
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Goal, Method, Plan, Site, Slot, keys_of, listed
from session_cluster.rollout.possible_waits import possible_waits
from session_cluster.rollout.visitor_effects import by_reason, redis_test, sessions, waits
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.output.plan import Section, Topic, names
from session_cluster.shared.run.run import Run

MOST_NAMES = 3


def _names(servers: list[str]) -> str:
    return " and ".join(servers)


def _watch(settings: Settings, goal: Goal, plan: Plan) -> Iterator[str]:
    if not (watched := plan.slots(Action.WATCH)):
        return
    is_kept = plan.standby or plan.slots(Action.WATCH_MOVED)
    standby = ", while the previous release keeps running" if is_kept else ""
    result = "If the new release is worse, the run rolls it back."
    if reason := reason_to_stay(settings, goal):
        result = f"If the new release is worse, the run fails, but the release stays: {reason}."
    yield f"{settings.watch_seconds} s{standby}. {result}"
    if plan.slots(Action.WATCH_MOVED):
        yield "Again after the sessions have moved."
    if any(slot.unwatched_since for slot in watched):
        yield "The last deploy of this release was interrupted."


class Announcer:
    """Describes a plan as changes to the cluster's current state."""

    def __init__(self, run: Run) -> None:
        self.cluster, self.facts, self.decision = run.cluster, run.facts, run.decision
        self.command, self.versions = run.command, run.versions

    def sections(
        self, site: Site, goal: Goal, plan: Plan, other_losses: Sequence[str] = ()
    ) -> list[Section]:
        settings = self.cluster.settings
        return [
            (Topic.RELEASE, self._release(site, plan)),
            (Topic.SETTINGS, self._settings(plan)),
            (Topic.VISITORS, waits(plan, possible_waits(site, goal, plan))),
            (Topic.SESSIONS, self._sessions(site, plan, other_losses)),
            (Topic.SESSIONS, redis_test(plan)),
            (Topic.WATCH, _watch(settings, goal, plan)),
            (Topic.JOBS, self._overlapping_jobs(plan)),
            (Topic.JOBS, self._jobs(site, plan)),
            (Topic.HOSTS, announced_departures(self.cluster, self.facts)),
            (Topic.HOSTS, announced_skipped_hosts(self.cluster)),
        ]

    def _release(self, site: Site, plan: Plan) -> Iterator[str]:
        if unfinished := plan.slots(Action.REVERT):
            yield f"First reverts the unfinished restart of {listed(unfinished)}."
        for method, slots in plan.methods.items():
            yield f"{self.cluster.settings.app_name} {self._change(method, slots)}"
        if not plan.slots(Action.ACCEPT):
            yield "No app server is restarted."
        in_place = [slot.server for slot in plan.methods.get(Method.IN_PLACE, [])]
        for server in site.servers:
            if server.name in in_place and (reason := server.obstacle or server.drawback):
                yield f"{server.name} restarts in place: {reason}."
        if moving := [slot for slot in plan.slots(Action.START) if slot.state == "draining"]:
            yield f"Restarts {listed(moving)} with the active release, for the visitors there."

    def _change(self, method: Method, slots: list[Slot]) -> str:
        servers, release = ", ".join(slot.server for slot in slots), self.decision.release
        new = with_version(release, self.versions())
        if method is Method.FIRST:
            return f"{new} starts on {servers}"
        facts = {slot: self.facts(self.cluster.member(slot.server)) for slot in slots}
        ports = sorted({str(s.port) for s in slots if facts[s].port not in (None, s.port)})
        how = f"{method} on {servers}{f', port {_names(ports)}' if ports else ''}"
        if ports and (actuator := self._actuator_ports(slots)):
            how += f", Actuator on port {_names(actuator)}"
        before = sorted({str(each.release) for each in facts.values()})
        if self.command.renews_passwords:
            return f"{new} gets a new Redis password, {how}"
        if before == [release]:
            return f"{new} gets {'earlier' if self.command.rolls_back else 'new'} settings, {how}"
        old = _names([with_version(each, self.versions()) for each in before])
        return f"{old} → {new}{' with its settings' if self.command.rolls_back else ''}, {how}"

    def _actuator_ports(self, slots: Sequence[Slot]) -> list[str]:
        """Return the slots' separate ports for Actuator, which alternate like the app's."""
        settings = self.cluster.settings
        if not settings.actuator.has_own_port:
            return []
        first, second = settings.actuator.port, second_port_of(settings.actuator.port)
        return sorted({str(first if slot.port == settings.app_port else second) for slot in slots})

    def _settings(self, plan: Plan) -> Iterator[str]:
        settings, profile = self.cluster.settings, self.decision.profile
        if left := {self.facts(each).profile or profile for each in self.cluster.app} - {profile}:
            yield f"The session profile changes from {_names(sorted(left))} to {profile}."
        is_in_maintenance = any(self.facts(lb).maintenance for lb in self.cluster.lb)
        if settings.maintenance != is_in_maintenance:
            change, order = ("starts", "before") if settings.maintenance else ("ends", "after")
            when = f" {order} the release" if plan.slots(Action.ACCEPT) else ""
            yield f"Maintenance mode {change}{when}."

    def _sessions(self, site: Site, plan: Plan, other_losses: Sequence[str]) -> Iterator[str]:
        all_facts = map(self.facts, self.cluster.app)
        has_run = any(site.loaded) or any(each.release or each.has_old_app for each in all_facts)
        if has_run or plan.losses or any(self.facts(lb).has_old_app for lb in self.cluster.lb):
            losses = [*lost_on_skipped(site), *self._unknown_cookies(plan), *other_losses]
            yield from sessions(self.cluster.settings, self.command, site, plan, losses)
        yield from self._redis_obstacles(site, plan)

    def _unknown_cookies(self, plan: Plan) -> Iterator[str]:
        """Warn about each draining JVM that uses Redis and whose session cookie name is unknown.

        nginx must recognise the cookie to keep routing the JVM's visitors to that JVM.
        """
        unknown = [
            slot
            for slot in plan.lingering
            if slot.profile.in_redis and slot.key not in keys_of(plan.slots(Action.START))
            if not self._cookie_of(slot)
        ]
        if unknown and not self.cluster.settings.session_cookie:
            yield (
                f"The name of the session cookie on {listed(unknown)} is unknown. If the app has "
                "changed both its name and Spring Session's base64 encoding, its sessions end: "
                "add `--data session_cookie=NAME` in that case."
            )

    def _cookie_of(self, slot: Slot) -> str:
        found = self.facts(self.cluster.member(slot.server)).slots
        return next(each.cookie for each in found if each.name == slot.name)

    def _redis_obstacles(self, site: Site, plan: Plan) -> Iterator[str]:
        if not (
            self.decision.artifact and self.decision.profile.in_redis and plan.slots(Action.ACCEPT)
        ):
            return
        slots = (s for s in site.slots if s.redis_fitness.obstacle != s.sessions.reason_to_stay)
        for reason, group in by_reason(slots, lambda slot: slot.redis_fitness.obstacle).items():
            yield (
                f"Sessions like those on {listed(group)} fail in Redis: {reason}. "
                f"{Limit.DRAIN_AFTER_SWAP}"
            )

    def _overlapping_jobs(self, plan: Plan) -> Iterator[str]:
        """Name the jobs that the running JVMs can't lock against a second JVM on their server."""
        servers = (slot.server for slot in plan.methods.get(Method.BLUE_GREEN, []))
        running = (self.facts(self.cluster.member(each)).slot("active") for each in servers)
        if jobs := sorted({job for slot in running for job in slot.unlocked_jobs}):
            yield (
                f"The kit can't lock {', '.join(jobs)}, which both releases run while they "
                "overlap. To avoid that, add `--data restarts=in_place`."
            )

    def _jobs(self, site: Site, plan: Plan) -> Iterator[str]:
        """Name the jobs that a further server will run too."""
        in_use = {slot.server for slot in site.slots if slot.state != "empty"}
        has_new_server = any(slot.server not in in_use for slot in plan.slots(Action.START))
        servers, artifact = len(self.cluster.app), self.decision.artifact
        if not artifact or not has_new_server or servers == 1:
            return
        configuration = Configuration(artifact, self.cluster.settings, self.decision.secrets)
        if jobs := unlocked_jobs(artifact, configuration):
            listed_jobs = names(jobs, MOST_NAMES)
            yield f"Jobs without a lock ({listed_jobs}) run on each of the {servers} servers."


def announced_skipped_hosts(cluster: Cluster) -> list[str]:
    """Describe the consequences of skipping the hosts that are listed in the `without` setting."""
    servers, lbs = (
        _skipped_names(cluster, cluster.every_app),
        _skipped_names(cluster, cluster.every_lb),
    )
    redis = _skipped_names(cluster, cluster.every_redis) if cluster.redis_group.replicates else []
    sentences = []
    if servers:
        sentences.append(
            f"Skips {_names(servers)}: no requests go there until a deploy without `without`. "
            f"App servers left: {len(cluster.app)} of {len(cluster.every_app)}."
        )
    if lbs:
        sentences.append(
            f"Skips {_names(lbs)}: if nginx still runs there, it also sends requests to servers "
            "that are restarting. Keep visitors away from it (DNS, or the load balancer in front)."
        )
    if redis:
        spare = len(cluster.redis) - cluster.redis_group.majority
        more = f"{spare} more may fail" if spare else "if one more fails, Redis rejects writes"
        sentences.append(
            f"Skips {_names(redis)}. Redis hosts left: {len(cluster.redis)} of "
            f"{len(cluster.every_redis)}, required: {cluster.redis_group.majority}; {more}."
        )
    return sentences


def lost_on_skipped(site: Site) -> list[str]:
    """Report the skipped servers that nginx still lists with sessions in memory."""
    routed = (backend for backends in site.loaded for backend in backends)
    hosts = {each.host for each in routed if each.profile and not each.profile.in_redis}
    servers = [each.name for each in site.servers if not each.slots and each.host in hosts]
    if not servers:
        return []
    return [f"Sessions in the memory of {_names(servers)} are lost. {Limit.SERVERS_LEAVE}"]


def _skipped_names(cluster: Cluster, members: tuple[Member, ...]) -> list[str]:
    return [member.name for member in members if member.name in cluster.without]


def announced_departures(cluster: Cluster, facts: FactsOf) -> list[str]:
    """Report servers that are no longer in the inventory, and how to clean them up."""
    members = {server.url_address for server in cluster.every_app}
    known = dict.fromkeys(server.address for lb in cluster.lb for server in facts(lb).upstream)
    removed = [address for address in known if address.rpartition(":")[0] not in members]
    if not removed:
        return []
    return [
        f"No longer in the inventory, and without new visitors: {_names(removed)}. The app "
        "and its secrets stay there until you remove them: session-cluster retire -y HOST --data "
        f"app_name={cluster.settings.app_name}."
    ]
