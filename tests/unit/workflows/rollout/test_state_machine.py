"""Random sequences of runs and failures keep the planner's invariants."""

from hypothesis import HealthCheck, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from tests.unit.workflows.rollout.model import LINGER, Model
from tests.unit.workflows.rollout.model_hosts import Host

STORES = st.sampled_from(["sticky", "sticky", "clustered"])
HOSTS = st.sampled_from([{}, {}, {"obstacle": "files"}, {"drawback": "memory"}])
MIGRATES = st.sampled_from(["", "", "compatible", "breaking"])
ANY, STEPS = st.integers(0, 5), st.integers(0, 16)


def one_of(items, number):
    return items[number % len(items)]


@seed(40)
class Rollouts(RuleBasedStateMachine):
    @initialize(
        kinds=st.lists(HOSTS, min_size=1, max_size=3),
        lbs=st.integers(1, 2),
        batch=st.integers(1, 2),
        store=STORES,
    )
    def first_deploy(self, kinds, lbs, batch, store):
        hosts = [Host(f"app{number}", **kind) for number, kind in enumerate(kinds, start=1)]
        self.site = Model(hosts, lbs, batch)
        self.site.deploy(store)

    @rule(store=STORES, watches=st.booleans(), migrates=MIGRATES)
    def deploy(self, store, watches, migrates):
        self.site.deploy(store, watches=watches, migrates=migrates)

    @rule(store=STORES, server=ANY, in_watch=st.booleans(), migrates=MIGRATES)
    def deploy_and_fail(self, store, server, in_watch, migrates):
        self.site.deploy(store, [one_of(self.site.inventory, server)], in_watch, migrates)

    @rule(store=STORES)
    def break_the_previous_release(self, store):
        self.site.deploy(store, ["previous"], migrates="compatible")

    @rule()
    def rollback(self):
        self.site.rollback()

    @rule(draining=st.sampled_from(["move", "stop"]))
    def drain(self, draining):
        self.site.run(draining=draining)

    @rule(server=ANY)
    def patch(self, server):
        name = one_of(self.site.inventory, server)
        if self.site.run(suspends=name):
            self.site.run(resumes=name)

    @rule(steps=STEPS)
    def kill_the_next_run(self, steps):
        self.site.fuse = (steps, self.site.kill)

    @rule(steps=STEPS, unit=ANY)
    def crash_during_the_next_run(self, steps, unit):
        self.site.fuse = (steps, lambda: self.crash(unit))

    @rule(unit=ANY)
    def crash(self, unit):
        one_of(self.site.units(), unit).crash()

    @rule(server=ANY)
    def reboot(self, server):
        for unit in self.site.hosts[one_of(self.site.inventory, server)].units.values():
            unit.crash()
        self.site.wait()

    @rule(seconds=st.sampled_from([60, LINGER]))
    def wait(self, seconds):
        self.site.wait(seconds)

    @rule()
    def add_server(self):
        if len(self.site.inventory) < 3:
            self.site.add_server()
            self.site.run(self.site.history[-1])

    @rule(server=ANY)
    def remove_server(self, server):
        if len(self.site.inventory) > 1:
            self.site.inventory.remove(one_of(self.site.inventory, server))
            self.site.run(self.site.history[-1])

    @rule()
    def unsaveable_sessions(self):
        self.site.arrive(is_saveable=False)

    @invariant()
    def visitors_are_served(self):
        self.site.check()
        self.site.arrive()


TestRollouts = Rollouts.TestCase
TestRollouts.settings = settings(
    max_examples=400,
    stateful_step_count=20,
    deadline=None,
    database=None,
    suppress_health_check=[HealthCheck.too_slow],
)
