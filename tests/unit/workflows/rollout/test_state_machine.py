"""Random sequences of runs and failures keep the invariants of the planner and the agent."""

import os
from random import randrange
from unittest.mock import Mock

import pytest
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    rule,
    run_state_machine_as_test,
)

from tests.unit.workflows.rollout.model import LINGER, Model

PROFILES = st.sampled_from(["sticky", "sticky", "clustered"])
HOSTS = st.sampled_from([{}, {}, {"obstacle": "files"}, {"drawback": "memory"}])
MIGRATES = st.sampled_from(["", "", "compatible", "breaking"])
SERVER_FAULTS = st.sampled_from([Model.reboot, Model.lose_connection, Model.fill_disk])
REDIS_FAULTS = st.sampled_from([Model.restart_redis_without_its_data, Model.evict_from_redis])
ANY, STEPS = st.integers(0, 5), st.integers(0, 16)


def one_of(items, number):
    return items[number % len(items)]


class Rollouts(RuleBasedStateMachine):
    signs_cookies = False

    @initialize(
        kinds=st.lists(HOSTS, min_size=1, max_size=3),
        lbs=st.integers(1, 2),
        batch=st.integers(1, 2),
        profile=PROFILES,
        lingers=st.sampled_from([False, False, True]),
        allows_loss=st.booleans(),
    )
    def first_deploy(self, kinds, lbs, batch, profile, lingers, allows_loss=True):
        hosts = {f"app{number}": kind for number, kind in enumerate(kinds, start=1)}
        self.site = Model(hosts, lbs, batch, lingers, self.signs_cookies)
        self.site.allows_loss_when_asked = allows_loss
        self.site.deploy(profile)

    @rule(profile=PROFILES, watches=st.booleans(), migrates=MIGRATES)
    def deploy(self, profile, watches, migrates):
        self.site.deploy(profile, watches=watches, migrates=migrates)

    @rule(profile=PROFILES, server=ANY, in_watch=st.booleans(), migrates=MIGRATES)
    def deploy_and_fail(self, profile, server, in_watch, migrates):
        self.site.deploy(profile, [one_of(self.site.inventory, server)], in_watch, migrates)

    @rule(profile=PROFILES)
    def break_the_previous_release(self, profile):
        self.site.deploy(profile, ["previous"], migrates="compatible")

    @rule(watches=st.booleans())
    def deploy_a_release_that_refuses_the_handover(self, watches):
        self.site.deploy("sticky", watches=watches, keeps_tokens=True)

    @rule(crashes=st.booleans(), is_killed=st.booleans(), log_out=st.booleans())
    def disturb_a_watch(self, crashes, is_killed, log_out):
        def disturb(slot):
            if log_out and (jvm := self.site.hosts[slot.server].systemd.slots[slot.name].jvm):
                self.site.expire_sessions(jvm)
            self.site.lbs[0].reboot()
            if crashes:
                self.site.crash(slot)
            if is_killed:
                self.site.kill()

        self.site.in_watch = disturb
        self.site.deploy("sticky", watches=True)
        self.site.in_watch = None

    @rule(room=st.integers(0, 3), is_lost=st.booleans(), watches=st.booleans())
    def swap_while_redis_fails(self, room, is_lost, watches):
        redis = self.site.redis
        redis.room, redis.is_lost = room, is_lost
        self.site.deploy("clustered", watches=watches)
        redis.room, redis.is_lost = float("inf"), False

    @rule(deletions=st.integers(0, 3), watches=st.booleans())
    def swap_back_while_redis_fails(self, deletions, watches):
        self.site.deploy("clustered")
        self.site.arrive()
        redis = self.site.redis
        redis.room, redis.is_lost = deletions, True
        self.site.deploy("sticky", watches=watches)
        redis.room, redis.is_lost = float("inf"), False

    @rule(steps=st.integers(0, 24), unit=st.none() | ANY)
    def swap_back_with_a_kill_or_a_crash(self, steps, unit):
        self.site.deploy("clustered")
        self.site.arrive()
        self.site.fuse = (steps, self.site.kill if unit is None else lambda: self.crash(unit))
        self.site.deploy("sticky")

    @rule(flaw=st.sampled_from(["takes_sessions", "suits_redis"]))
    def swap_to_a_release_that_cannot_take_the_sessions(self, flaw):
        self.site.deploy("clustered", uses_java_serialization=False, **{flaw: False})

    @rule()
    def rollback(self):
        self.site.rollback()

    @rule(draining=st.sampled_from(["move", "stop"]))
    def drain(self, draining):
        self.site.run(draining=draining)

    @rule(server=ANY)
    def patch(self, server):
        self.site.patch(one_of(self.site.inventory, server))

    @rule(steps=STEPS)
    def kill_the_next_run(self, steps):
        self.site.fuse = (steps, self.site.kill)

    @rule(steps=STEPS, unit=ANY)
    def crash_during_the_next_run(self, steps, unit):
        self.site.fuse = (steps, lambda: self.crash(unit))

    @rule(steps=STEPS, server=ANY, profile=PROFILES, fault=SERVER_FAULTS)
    def deploy_while_a_server_fails(self, steps, server, profile, fault):
        name = one_of(self.site.inventory, server)
        self.site.fuse = (steps, lambda: fault(self.site, name))
        self.site.deploy(profile, watches=True)
        self.site.wait()

    @rule(steps=STEPS, profile=PROFILES, fault=REDIS_FAULTS)
    def deploy_while_redis_loses_keys(self, steps, profile, fault):
        self.site.fuse = (steps, lambda: fault(self.site))
        self.site.deploy(profile, watches=True)

    @rule(profile=PROFILES)
    def deploy_a_release_that_does_not_start(self, profile):
        self.site.deploy(profile, starts=False)

    @rule(profile=PROFILES)
    def deploy_a_release_that_fails_with_moved_sessions(self, profile):
        self.site.deploy(profile, ["moved sessions"], watches=True)

    @rule(unit=ANY)
    def crash(self, unit):
        name, crashing = one_of(self.site.units(), unit)
        with self.site.accident(name):
            crashing.crash()

    @rule(
        unit=ANY,
        answered=st.integers(0, 8),
        missed=st.integers(1, 12),
        seconds=st.sampled_from([5, 60, 60]),
        profile=st.none() | PROFILES,
    )
    def run_while_a_jvm_is_silent(self, unit, answered, missed, seconds, profile):
        jvm = one_of([each.jvm for _, each in self.site.units() if each.jvm] or [Mock()], unit)
        jvm.silences = [0] * answered + [seconds] * missed
        if profile:
            self.site.deploy(profile)
        else:
            self.site.rollback()
        jvm.silences = []

    @rule(server=ANY, changes=st.integers(0, 70))
    def lose_power_during_a_later_step(self, server, changes):
        self.site.cut_power(one_of(self.site.inventory, server), changes)

    @rule(server=ANY)
    def reboot(self, server):
        self.site.reboot(one_of(self.site.inventory, server))
        self.site.wait()

    @rule(seconds=st.sampled_from([60, LINGER]))
    def wait(self, seconds):
        self.site.wait(seconds)

    @rule()
    def add_server(self):
        if len(self.site.inventory) < 3:
            self.site.add_server()
            self.site.run(self.site.history[-1])

    @rule(server=ANY, is_skipped=st.booleans(), profiles=st.lists(PROFILES, max_size=2))
    def remove_server(self, server, is_skipped, profiles):
        if len(self.site.inventory) > 1:
            self.site.remove_server(one_of(self.site.inventory, server), is_skipped)
            self.deploy_in_turn(profiles or [self.site.history[-1][1]])

    @rule(server=ANY, profile=PROFILES, is_rollback=st.booleans())
    def return_server(self, server, profile, is_rollback):
        if absent := sorted(self.site.hosts.keys() - self.site.inventory):
            self.site.return_server(one_of(absent, server))
            if is_rollback:
                self.site.rollback()
            else:
                self.site.deploy(profile)

    @rule(profiles=st.lists(PROFILES, min_size=2, max_size=4))
    def deploy_in_turn(self, profiles):
        for profile in profiles:
            self.site.deploy(profile)
            self.site.arrive()

    @rule(expire=st.booleans())
    def log_in_again(self, expire):
        if expire:
            self.site.expire_all_sessions()
        self.site.log_in_again()

    @rule()
    def unsaveable_sessions(self):
        self.site.arrive(is_saveable=False)

    @rule(unit=ANY)
    def sessions_expire(self, unit):
        if (jvm := one_of(self.site.units(), unit)[1].jvm) and jvm not in self.site.unchecked:
            self.site.expire_sessions(jvm)

    @invariant()
    def visitors_are_served(self):
        self.site.check()
        self.site.arrive()


class RolloutsWithSignedCookies(Rollouts):
    """The app's logins live outside the JVM, and only some visitors get a session."""

    signs_cookies = True

    @rule(result=st.sampled_from(["works", "works", "fails", "nothing", None]))
    def change_the_journey(self, result):
        self.site.test_login = result

    @rule()
    def begin_sessions(self):
        self.site.needs_sessions = True
        self.site.arrive()
        self.site.needs_sessions = False

    @rule(watches=st.booleans(), migrates=MIGRATES)
    def deploy_in_sticky(self, watches, migrates):
        self.site.deploy("sticky", watches=watches, migrates=migrates)


@pytest.mark.thorough
def test_random_sequences_with_signed_cookies_keep_the_invariants():
    run_sequences(41, examples=12, machine=RolloutsWithSignedCookies)


@pytest.mark.parametrize(
    ("chosen_seed", "examples"), [(41, 25), pytest.param(40, 160, marks=pytest.mark.thorough)]
)
def test_random_sequences_keep_the_invariants(chosen_seed, examples):
    run_sequences(chosen_seed, examples)


@pytest.mark.sweep
@pytest.mark.parametrize("draw", range(5))
def test_sequences_of_a_new_seed_keep_the_invariants(draw):
    chosen_seed = int(os.environ.get("MODEL_SEED") or randrange(10**9))
    print(f"To repeat these sequences, set MODEL_SEED={chosen_seed}")
    machine = RolloutsWithSignedCookies if draw == 0 else Rollouts
    run_sequences(chosen_seed, examples=10, machine=machine)


def run_sequences(chosen_seed, examples, machine=Rollouts):
    run_state_machine_as_test(
        seed(chosen_seed)(lambda: machine()),
        settings=settings(
            max_examples=examples,
            stateful_step_count=20,
            deadline=None,
            database=None,
            # Shrinking takes minutes.
            phases=[Phase.generate],
            suppress_health_check=[HealthCheck.too_slow],
        ),
    )
