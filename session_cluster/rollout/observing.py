"""Converts the hosts' facts into the planner's input."""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from gevent.pool import Group

from roles.agent.queries import look_at_slot
from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.fingerprint import sum_of
from roles.agent.slots.names import families_of
from roles.agent.slots.readiness import PROBE_SECONDS
from roles.app.facts import AppFacts
from roles.app.heap import heap_mb
from roles.app.log import printable
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.profile import Profile
from roles.redis.memory import planned_room_kb
from session_cluster.rollout.plan.model import Abilities, RedisFitness, Server, Sessions, Site, Slot
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.redis_sessions import (
    configured_store,
    count_redis_sessions,
    hosts_of_store,
)
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.run import Run

# The memory that a JVM is assumed to use right after its start, if no start has been measured yet.
# If the running JVM uses less, its current usage is assumed instead.
START_MB = 400
# Memory to leave free for the host's other processes.
RESERVE_MB = 128
SIDE_BY_SIDE_ADVICE = 'set restarts = "side_by_side"'


class Observer:
    """Provides the state of the site for one rollout."""

    def __init__(self, run: Run, is_recovery: bool = False) -> None:
        self.run, self.is_recovery = run, is_recovery
        self.cluster, self.facts = run.cluster, run.facts
        self._obstacles: dict[str, str] = {}

    def read_again(self) -> None:
        """Refresh the facts that a new plan needs. On failure, keep the old facts."""
        cluster = self.cluster
        # If this run has set up Redis, its hosts' facts are from before that.
        is_redis_unseen = not hosts_of_store(cluster, self.facts, configured_store(cluster))
        hosts = {*cluster.app, *cluster.lb, *(cluster.redis if is_redis_unseen else ())}
        Group().map(self.run.refresh, hosts)

    def inspect(self, servers: Iterable[str]) -> None:
        self.run.inspect_sessions(map(self.cluster.member, servers), self.run.decision.profile)

    def learn(self, obstacles: Mapping[str, str]) -> bool:
        """Record how to retry the servers whose update has failed.

        `obstacles` maps each server's name to the reason why that server can't run a second JVM.
        With a reason, such as a lack of memory, the retry restarts the existing JVM. With "", the
        retry starts a second JVM.

        Return True if the setting `restarts` is "auto". Otherwise, record nothing and return False.
        """
        if self.cluster.settings.restarts != "auto":
            return False
        self._obstacles.update(obstacles)
        return True

    def site(self) -> Site:
        cluster = self.cluster
        lbs = [self.facts(lb) for lb in cluster.lb]
        loaded = [lb.backends for lb in lbs]
        if any(
            lb.lb_installed != lb.lb_loaded or (cluster.settings.maintenance and not lb.maintenance)
            for lb in lbs
        ):
            # nginx hasn't loaded its installed files, or must enter maintenance mode, so it needs a
            # reload before the first JVM restarts. Force the reload by reporting an extra load
            # balancer without backends. The planner reloads nginx if any load balancer lacks the
            # desired backends.
            loaded.append(())
        own_redis = () if cluster.settings.redis_address else cluster.redis
        in_redis = count_redis_sessions(cluster, self.facts)
        rooms = [
            planned_room_kb(cluster.redis_group, member, self.facts(member)) for member in own_redis
        ]
        room = min((each for each in rooms if each is not None), default=None)
        servers = tuple(map(self._server, cluster.every_app))
        return Site(
            servers,
            tuple(loaded),
            int(self.run.host_time()),
            sessions_in_redis=in_redis,
            redis_room_kb=room,
            skips_redis=bool(cluster.every_redis) and not cluster.redis,
        )

    def _server(self, member: Member) -> Server:
        if member not in self.cluster.app:
            return Server(member.name, member.url_address)
        facts = self.facts(member)
        slots = tuple(self._slot(member, found) for found in facts.slots)
        obstacle, drawback = objections(self.cluster.settings, facts, self.run.decision.profile)
        if member.name in self._obstacles:
            obstacle, drawback = self._obstacles[member.name], ""
        # A rollback is too urgent to fail for the lack of a second JVM.
        is_open = not facts.runs_side_by_side or self.run.command.rolls_back
        may_fall_back = self.cluster.settings.restarts == "auto" and is_open
        return Server(
            member.name,
            member.url_address,
            slots=slots,
            obstacle=obstacle,
            drawback=drawback,
            may_fall_back=may_fall_back,
            copies_last=seconds_of_copies(facts, facts.session_seconds),
        )

    def _slot(self, member: Member, found: SlotFacts) -> Slot:
        revision, now = self._revision(member, found), self.run.host_time()
        slot = slot_of(member.name, self.facts(member), found, revision, now)
        if self._has_missed_rotation(member, found):
            # The JVM still passes its readiness check, which leaves Redis out.
            return replace(slot, listens=False, answers=False)
        return slot

    def _has_missed_rotation(self, member: Member, found: SlotFacts) -> bool:
        """Return whether a server that gets no visitors has an outdated password for Redis."""
        backends = (each for lb in self.cluster.lb for each in self.facts(lb).backends)
        serving = {each.host for each in backends if each.state == "active"}
        uses_own_redis = found.redis_password_sum and not self.cluster.settings.redis_address
        if member.url_address in serving or not uses_own_redis:
            return False
        try:
            password = self.run.decision.redis_password()
        except RefusedError:
            # The Redis hosts disagree about their primary, which must not stop a recovery.
            return False
        return password is not None and sum_of(password) != found.redis_password_sum

    def _revision(self, member: Member, found: SlotFacts) -> str:
        """Return the revision that the planner should assume for a slot.

        A slot may need a restart although it has the desired revision, for example to get new
        passwords. Return "" in that case, so that the planner treats the slot as outdated.
        """
        desired = self.run.decision.revision_of(member)
        if self.is_recovery or not self.run.command.revision:
            return found.revision
        if not self.run.command.renews_passwords and self.run.decision.is_desired(member, found):
            return desired
        return "" if found.revision == desired else found.revision

    def process_of(self, slot: Slot) -> int | None:
        """Return the current PID of a slot's JVM: 0 if it is down, and None if it is unknown."""
        member = self.cluster.member(slot.server)
        query = look_at_slot.SlotStatusQuery(slot.name, False, member.url_address, "")
        call = call_of(look_at_slot.main, self.run.paths.layout, query)
        reply = reply_in(look_at_slot.SlotSnapshot, self.run.ask(member, *call, PROBE_SECONDS))
        return None if isinstance(reply, NoReply) else reply.process

    def has_crashed(self, slot: Slot) -> bool:
        """Return whether the JVM that a slot had when the plan was made is known to be gone."""
        planned = self.facts(self.cluster.member(slot.server)).slots
        process = next(each.process for each in planned if each.name == slot.name)
        return self.process_of(slot) not in (None, process)

    def releases(self) -> dict[str, str | None]:
        """Return each server's active release."""
        return {
            member.name: "unknown" if member in self.run.unreadable else self.facts(member).release
            for member in self.cluster.app
        }

    def has_unfinished_migration(self) -> bool:
        """Return whether an unfinished deploy has changed a server's set of database migrations."""
        return any(self.facts(member).has_migrated for member in self.cluster.app)

    def previous_revisions(self) -> dict[str, tuple[str, Profile]]:
        """Return the revision and profile that each server had before a deploy updated it."""
        if not self.run.command.installs_jar:
            return {}
        revisions = {}
        for member in self.cluster.app:
            facts = self.facts(member)
            profiles = {each.name: each.profile for each in facts.revisions}
            # `facts.moved` means that a command has updated this server and hasn't finished. That
            # command may be this deploy, or an earlier deploy that was interrupted.
            is_updated = facts.moved and facts.revision == self.run.decision.revision
            if is_updated and facts.previous and facts.previous in profiles:
                revisions[member.name] = (facts.previous, profiles[facts.previous])
        return revisions


def slot_of(server: str, facts: AppFacts, found: SlotFacts, revision: str, now: float) -> Slot:
    """Return a slot as the planner sees it."""
    # Detect a drain deadline (`until`) that the host has missed, for example during a reboot. A
    # host that notices the deadline in time sets `is_past`. Report a missed deadline as 0, so that
    # the planner sets a new deadline.
    has_missed_linger = found.until < now and not found.is_past
    # A JVM that isn't listening yet, as in a crash loop, reports no session count. Treat the count
    # as 0 rather than as unknown.
    is_starting = not found.listens and found.sessions is None
    return Slot(
        server,
        found.name,
        state=found.state,
        revision=revision,
        profile=found.profile,
        id=found.id,
        port=found.port,
        cookie=found.cookie,
        until=0 if has_missed_linger else found.until,
        runs=bool(found.process),
        listens=found.listens,
        answers=facts.answers if found.state == "active" else found.listens,
        is_suspended=found.is_suspended,
        families=families_of(found.families.split(",")),
        prefixes=found.prefixes,
        is_vacant=found.is_vacant,
        is_shared=found.is_shared,
        is_bypassed=found.is_bypassed,
        abilities=Abilities(found.can_share, found.can_give, found.can_take, found.can_import),
        sessions=Sessions(
            count=0 if is_starting else found.sessions,
            unsaveable=0
            if found.profile.in_redis or found.has_sessions_to_resume
            else found.unsaveable,
            with_tokens=found.with_tokens,
            unchecked=found.unchecked,
            reason_to_stay=found.reason_to_stay,
            staying=found.staying,
            unmovable=found.unmovable,
            are_outside=found.stores_outside,
            are_hidden=found.hides_sessions,
            are_on_disk=found.has_sessions_to_load or found.has_sessions_to_resume,
        ),
        redis_fitness=RedisFitness(
            fault=found.redis_fault,
            is_doubtful=found.is_fault_doubtful,
            obstacle=found.redis_obstacle,
            is_tested=found.is_tested_for_redis,
            kilobytes=found.kilobytes,
        ),
        session_seconds=found.reported.session_seconds,
        unwatched_since=facts.unwatched_since if found.state == "active" else 0,
    )


def seconds_of_copies(facts: AppFacts, session_seconds: int) -> int:
    """Return when the copies that a failed swap has left in Redis expire; 0 if there are none."""
    return 0 if facts.age_of_copies is None else max(session_seconds - facts.age_of_copies, 0)


def needed_mb(start_mb: int) -> int:
    """Return the free memory needed to start a JVM that uses `start_mb` right after its start."""
    return start_mb * 5 // 4 + RESERVE_MB


def objections(settings: Settings, facts: HostFacts, profile: Profile) -> tuple[str, str]:
    """Return (obstacle, drawback), two kinds of reason not to start a second JVM on a server.

    An obstacle rules a second JVM out. A drawback makes the planner prefer to restart the existing
    JVM, provided that the restart keeps all sessions. Each value is "" if there is no such reason.
    """
    active, draining = facts.slot("active"), facts.slot("draining")
    owners = {each.port: each.app for each in facts.neighbours}
    owners |= {e.port: e.command for e in facts.listeners if e.unit not in settings.paths.app_units}
    if settings.second_port in owners:
        return f"{owners[settings.second_port]} uses port {settings.second_port}", ""
    if settings.restarts != "auto":
        return "", ""
    if facts.database_file:
        shared = f"two instances would share the database file {printable(facts.database_file)}"
        return f"{shared} (use a database server, or {SIDE_BY_SIDE_ADVICE})", ""
    available = facts.available_mb + draining.mb
    shortage = f"{{}} MB of memory are needed, and {available} MB are available"
    start = active.start_mb or min(active.mb, START_MB)
    needed = needed_mb(start)
    if available < needed:
        return shortage.format(needed), ""
    if facts.log_file:
        shared = f"two instances would share the log file {printable(facts.log_file)}"
        return "", f"{shared} (log to the console instead, or {SIDE_BY_SIDE_ADVICE})"
    # Add the memory that is needed after the start. The new JVM is assumed to grow as large as the
    # old JVM. If the sessions can't move to the new JVM, both JVMs run until the old sessions end.
    # Either JVM may grow further during that time, so reserve one full heap as well.
    may_hand_over = settings.handover and settings.linger is None and profile.saves_sessions
    hands_over = may_hand_over and active.can_share and not active.reason_to_stay
    needed += max(0, active.mb - start) + (0 if hands_over else heap_mb(settings, facts.memory_mb))
    drains = not (active.profile.in_redis and profile.in_redis)
    return "", shortage.format(needed) if drains and available < needed else ""
