"""A site on model hosts, which the real planner changes. It checks the invariants all the time."""

from contextlib import suppress
from dataclasses import replace
from itertools import count

from session_cluster.rollout.planner import plan_rollout
from session_cluster.rollout.site import AFTER_LINGER, Goal, Site
from tests.unit.workflows.rollout.model_hosts import HELD, Host, Session, destinations

LINGER = 1800


class KilledError(Exception):
    pass


class Model:
    def __init__(self, hosts, lbs=1, batch=1):
        self.hosts = {host.name: host for host in hosts}
        self.inventory, self.lbs, self.batch = list(self.hosts), [()] * lbs, batch
        self.now, self.numbers, self.history = 1, count(1), []
        # Each visitor's load balancer, by session.
        self.visitors, self.in_redis, self.ended = {}, set(), set()
        self.is_holding = False
        # An event, and after how many changes it happens.
        self.fuse = None
        # The losses in the plans since the last complete run.
        self.doomed = set()

    def units(self):
        return [unit for host in self.hosts.values() for unit in host.units.values()]

    def in_memory(self):
        return {each for unit in self.units() for each in unit.sessions | unit.saved}

    def slots(self):
        return [slot for name in self.inventory for slot in self.hosts[name].report().slots]

    def _revisions_that_run(self):
        units = (unit for name in self.inventory for unit in self.hosts[name].units.values())
        return {unit.process.revision for unit in units if unit.process}

    def reach(self, lb, session=None):
        return destinations(self.lbs[lb], self.hosts, session, self.now, self.is_holding)

    def arrive(self, is_saveable=True):
        for lb in range(len(self.lbs)):
            for unit in [] if self.reach(lb) == HELD else self.reach(lb):
                # A known limit: a run has died between a change of the store and nginx's reload.
                if unit.process.id not in {each.id for each in self.lbs[lb]}:
                    continue
                is_sticky = unit.process.store == "sticky"
                session = Session(unit.process.id * is_sticky, is_saveable)
                (unit.sessions if is_sticky else self.in_redis).add(session)
                self.visitors[session] = lb

    def check(self):
        alive, doomed = self.in_memory(), self.doomed
        assert not alive & self.ended, "a session has returned"
        self.ended |= self.visitors.keys() - alive - self.in_redis
        has_crashed = any(u.checked and not u.runs and not u.is_suspended for u in self.units())
        newcomers = [(None, lb) for lb, backends in enumerate(self.lbs) if backends]
        for session, lb in [*newcomers, *self.visitors.items()]:
            if (units := self.reach(lb, session)) == HELD:
                continue
            assert units or has_crashed, "nginx has nowhere to send a request"
            assert not any(unit.candidate for unit in units), "a visitor meets a candidate"
            if session in self.in_redis and any(u.process.store != "clustered" for u in units):
                assert "in Redis" in doomed or has_crashed, "a session in Redis is lost"
                self.in_redis.remove(session)
            elif session in alive and not any(session in unit.sessions for unit in units):
                ((host, name),) = (
                    (host.name, name)
                    for host in self.hosts.values()
                    for name, unit in host.units.items()
                    if session in unit.sessions | unit.saved
                )
                assert f"on {host} ({name})" in doomed or host not in self.inventory, (
                    "it is cut off"
                )
                # The visitor's next session replaces the cookie.
                del self.visitors[session]

    def plan(self, goal):
        servers = tuple(self.hosts[name].report() for name in self.inventory)
        return plan_rollout(Site(servers, tuple(self.lbs), self.now, len(self.in_redis)), goal)

    def _changed(self, plan):
        self.doomed |= plan.losses.keys()
        self.check()
        if self.fuse:
            steps, event = self.fuse
            self.fuse = (steps - 1, event) if steps else None
            if not steps:
                event()

    def _has_reason_to_lose(self, goal):
        is_saveable = all(each.is_saveable for each in self.in_memory())
        # A swap needs a slot for Redis, and both may have sessions in memory.
        is_swap = any(store == "clustered" for _, store in goal.revisions.values())
        return goal.draining == "stop" or is_swap or not is_saveable

    def _carry_out(self, goal, fails_on=()):
        def timed(each):
            return replace(each, until=self.now + LINGER) if each.until == AFTER_LINGER else each

        for slot in self.plan(goal).slots("revert"):
            self.hosts[slot.server].act("revert", slot)
        plan, lost, is_exact = self.plan(goal), 0, not self.fuse
        counted = sum(n or 0 for where, n in plan.losses.items() if where != "in Redis")
        assert not counted or self._has_reason_to_lose(goal), "the plan gives up sessions"
        failing = "watch" if goal.watches else "check"
        for step in plan.steps:
            for lb in range(len(self.lbs)) if step.action == "route" else ():
                self.lbs[lb], self.is_holding = tuple(map(timed, step.backends)), True
                self._changed(plan)
            if step.action == "recheck" and "previous" in fails_on:
                return self._carry_out(replace(goal, migrates="breaking"))
            if step.action == "start" and goal.migrates == "breaking":
                candidates = {slot.revision for slot in step.slots}
                assert self._revisions_that_run() <= candidates, "the previous release still runs"
            for slot in step.slots:
                before = self.in_memory()
                works = self.hosts[slot.server].act(step.action, timed(slot))
                lost += len(before - self.in_memory())
                assert lost <= counted, "sessions end that the plan has not counted"
                self._changed(plan)
                if not works or (step.action == failing and slot.server in fails_on):
                    return False
        assert lost == counted or not is_exact, "the plan has counted too many"
        if "in Redis" in plan.losses:
            self.in_redis.clear()
        self.doomed = set()
        return True

    def run(self, revision=None, fails_on=(), **options):
        """Carry out a run and its recovery; return whether it has succeeded."""
        revisions = dict.fromkeys(self.inventory, revision) if revision else {}
        goal = Goal(
            f"run{next(self.numbers)}", (8080, 18080), revisions, batch=self.batch, **options
        )
        before = {s.server: (s.revision, s.store) for s in self.slots() if s.state == "active"}
        is_disturbed = self.fuse or fails_on or not revision
        with suppress(KilledError):
            if self._carry_out(goal, fails_on):
                # Unless a JVM has crashed meanwhile, nothing is left to do.
                assert is_disturbed or [s.backends for s in self.plan(goal).steps] == self.lbs[:1]
                self.fuse = None
                return True
            assert is_disturbed, "the run does not complete"
            active = {s.server: (s.revision, s.store) for s in self.slots() if s.state == "active"}
            back = {name: old for name, old in before.items() if old != active[name]}
            self._carry_out(Goal(goal.run, goal.ports, back, "move" if back else "keep"))
        self.fuse = None
        return False

    def deploy(self, store, fails_on=(), watches=False, migrates=""):
        revision = (f"r{next(self.numbers)}", store)
        if self.run(revision, fails_on, watches=watches, migrates=migrates):
            self.history.append(revision)
        return revision[0]

    def rollback(self):
        if len(self.history) > 1 and self.run(self.history[-2], draining="move"):
            self.history.pop()
            assert {slot.revision for slot in self.slots()} <= {"", self.history[-1][0]}

    def kill(self):
        raise KilledError

    def wait(self, seconds=60):
        self.now += seconds
        for host in self.hosts.values():
            host.supervise(self.now)
        self.is_holding = False

    def add_server(self):
        name = f"app{len(self.hosts) + 1}"
        self.hosts[name] = Host(name)
        self.inventory.append(name)
