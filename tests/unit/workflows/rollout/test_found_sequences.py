"""Shortened sequences with which random seeds of the state machine have broken an invariant."""

import pytest

from tests.unit.workflows.rollout.model import Model
from tests.unit.workflows.rollout.test_state_machine import Rollouts


class CheckedRollouts:
    """Checks the invariants after each rule, as Hypothesis does."""

    def __init__(self):
        self._machine = Rollouts()

    def __getattr__(self, rule):
        def follow_and_check(**arguments):
            getattr(self._machine, rule)(**arguments)
            self._machine.visitors_are_served()

        return follow_and_check


@pytest.fixture
def state():
    return CheckedRollouts()


def test_old_worker_fails_over_to_the_standby_slot(state):
    state.first_deploy(kinds=[{}, {}, {}], batch=2, lbs=1, profile="sticky", lingers=False)
    state.disturb_a_watch(crashes=True, is_killed=False, log_out=False)


def test_slow_upload_avoids_a_candidate_on_a_former_port(state):
    state.first_deploy(
        profile="clustered", lingers=True, lbs=2, batch=1, kinds=[{}, {"obstacle": "files"}, {}]
    )
    state.kill_the_next_run(steps=4)
    state.remove_server(is_skipped=False, profiles=["clustered", "sticky"], server=0)


def test_restarted_slot_in_redis_learns_the_prefixes(state):
    state.first_deploy(
        kinds=[{"drawback": "memory"}], batch=1, lingers=False, profile="clustered", lbs=2
    )
    state.deploy_a_release_that_refuses_the_handover(watches=True)
    state.swap_back_while_redis_fails(deletions=0, watches=False)
    state.swap_while_redis_fails(is_lost=False, room=0, watches=True)


def test_plan_announces_sessions_that_a_prefix_hides_in_redis(state):
    state.first_deploy(
        kinds=[{"obstacle": "files"}], lingers=False, profile="clustered", batch=2, lbs=2
    )
    state.break_the_previous_release(profile="sticky")
    state.add_server()
    state.kill_the_next_run(steps=11)
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")
    state.deploy(migrates="", profile="clustered", watches=False)


def test_returning_server_loses_its_families(state):
    state.first_deploy(
        profile="clustered", kinds=[{}, {"obstacle": "files"}], batch=2, lingers=False, lbs=1
    )
    state.deploy_a_release_that_refuses_the_handover(watches=False)
    state.deploy_in_turn(profiles=["clustered", "sticky", "clustered", "clustered"])
    state.remove_server(is_skipped=False, profiles=[], server=3)
    state.swap_back_with_a_kill_or_a_crash(steps=12, unit=3)
    state.return_server(is_rollback=True, profile="sticky", server=4)


def test_plan_announces_the_loss_on_a_jvm_that_is_down(state):
    state.first_deploy(
        kinds=[{}, {}, {"drawback": "memory"}], batch=2, profile="clustered", lingers=False, lbs=1
    )
    state.swap_back_with_a_kill_or_a_crash(steps=15, unit=None)
    state.swap_back_while_redis_fails(deletions=3, watches=True)
    state.crash(unit=5)
    state.swap_back_with_a_kill_or_a_crash(steps=23, unit=None)


def test_server_that_has_missed_a_swap_gets_no_visitors(state):
    state.first_deploy(
        kinds=[{}, {}, {"obstacle": "files"}], lingers=True, lbs=2, batch=1, profile="sticky"
    )
    state.deploy_in_turn(profiles=["clustered", "clustered"])
    state.remove_server(is_skipped=False, profiles=["sticky", "sticky"], server=5)
    state.drain(draining="stop")
    state.return_server(is_rollback=False, profile="sticky", server=2)


def test_crashed_slot_keeps_no_route_after_a_move_out_of_redis(state):
    state.first_deploy(lbs=2, lingers=False, batch=2, kinds=[{}, {}, {}], profile="clustered")
    state.swap_back_while_redis_fails(deletions=2, watches=False)
    state.break_the_previous_release(profile="clustered")
    state.lose_power_during_a_later_step(changes=21, server=4)
    state.swap_back_with_a_kill_or_a_crash(steps=20, unit=4)


def test_new_slot_repeats_no_id_of_its_family(state):
    state.first_deploy(
        profile="sticky",
        lingers=False,
        kinds=[{}, {"obstacle": "files"}, {"drawback": "memory"}],
        batch=1,
        lbs=2,
    )
    state.deploy_in_turn(profiles=["sticky", "sticky"])
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="suits_redis")
    state.sessions_expire(unit=2)
    state.log_in_again(expire=False)
    state.disturb_a_watch(crashes=False, is_killed=True, log_out=False)


def test_family_route_overrides_no_prefix(state):
    state.first_deploy(profile="sticky", kinds=[{}], batch=1, lingers=False, lbs=2)
    state.unsaveable_sessions()
    state.deploy_in_turn(profiles=["sticky", "clustered", "clustered", "clustered"])
    state.deploy(migrates="breaking", profile="sticky", watches=True)
    state.deploy_a_release_that_refuses_the_handover(watches=False)
    state.swap_back_with_a_kill_or_a_crash(steps=7, unit=None)


def test_slot_that_has_missed_a_swap_stops_instead_of_draining(state):
    state.first_deploy(
        lingers=False, batch=2, profile="sticky", kinds=[{}, {"drawback": "memory"}], lbs=1
    )
    state.deploy_a_release_that_refuses_the_handover(watches=True)
    state.deploy(migrates="compatible", profile="clustered", watches=True)
    state.remove_server(is_skipped=False, profiles=[], server=4)
    state.deploy_in_turn(profiles=["clustered", "sticky", "clustered", "sticky"])
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")
    state.return_server(is_rollback=False, profile="sticky", server=0)
    state.deploy_in_turn(profiles=["sticky", "clustered"])


def test_plan_announces_that_only_a_skipped_server_uses_redis(state):
    state.first_deploy(
        lbs=1, batch=2, profile="clustered", kinds=[{}, {"obstacle": "files"}, {}], lingers=True
    )
    state.crash_during_the_next_run(steps=9, unit=1)
    state.remove_server(is_skipped=True, profiles=["clustered", "sticky"], server=1)
    state.remove_server(is_skipped=True, profiles=["clustered", "sticky"], server=3)


def test_failed_restart_of_draining_slots_in_redis_is_an_unknown_loss(state):
    state.first_deploy(
        lingers=True, kinds=[{}, {}, {"drawback": "memory"}], lbs=1, batch=1, profile="clustered"
    )
    state.break_the_previous_release(profile="sticky")
    for _ in range(3):
        state.unsaveable_sessions()
    state.deploy_and_fail(in_watch=False, migrates="", profile="sticky", server=1)


def test_slot_without_a_share_of_the_prefixes_returns_with_a_new_id(state):
    state.first_deploy(
        kinds=[{"drawback": "memory"}], profile="sticky", lingers=False, lbs=1, batch=1
    )
    state.swap_back_with_a_kill_or_a_crash(steps=9, unit=5)
    state.deploy_a_release_that_refuses_the_handover(watches=False)
    state.swap_while_redis_fails(is_lost=False, room=3, watches=True)
    state.add_server()
    state.add_server()
    state.deploy_while_a_server_fails(fault=Model.fill_disk, profile="sticky", server=2, steps=14)
    state.deploy(migrates="", profile="clustered", watches=False)


def test_supervisor_ends_the_candidate_of_a_failed_recovery_in_time(state):
    state.first_deploy(
        batch=1, kinds=[{"drawback": "memory"}], lbs=1, lingers=False, profile="clustered"
    )
    state.deploy_a_release_that_refuses_the_handover(watches=False)
    state.deploy_a_release_that_fails_with_moved_sessions(profile="sticky")
    state.add_server()
    state.rollback()
    state.deploy_a_release_that_refuses_the_handover(watches=True)
    state.deploy_while_a_server_fails(fault=Model.fill_disk, profile="clustered", server=2, steps=8)


def test_plan_announces_sessions_in_redis_behind_a_rebooted_server(state):
    state.first_deploy(
        lingers=False, lbs=2, profile="sticky", batch=1, kinds=[{}, {}, {"drawback": "memory"}]
    )
    state.swap_while_redis_fails(is_lost=True, room=1, watches=False)
    state.lose_power_during_a_later_step(changes=67, server=2)
    state.deploy_a_release_that_fails_with_moved_sessions(profile="sticky")
    state.deploy(migrates="", profile="sticky", watches=True)


def test_session_that_outlives_an_error_page_has_not_ended(state):
    state.first_deploy(batch=1, profile="sticky", lingers=False, kinds=[{}], lbs=2)
    state.crash_during_the_next_run(steps=5, unit=2)
    state.deploy_and_fail(in_watch=True, migrates="compatible", profile="sticky", server=3)


def test_rollback_replaces_the_release_in_redis_if_a_reboot_prevents_the_move(state):
    state.first_deploy(kinds=[{}, {}], lingers=True, batch=2, lbs=2, profile="sticky")
    state.remove_server(is_skipped=False, profiles=["sticky", "sticky"], server=1)
    state.deploy_in_turn(profiles=["sticky", "clustered"])
    state.lose_power_during_a_later_step(changes=59, server=0)
    state.return_server(is_rollback=False, profile="clustered", server=0)
    state.rollback()


def test_slot_leaves_the_redis_backends_before_it_migrates_as_sticky(state):
    kinds = [{"obstacle": "files"}, {"drawback": "memory"}, {}]
    state.first_deploy(lbs=2, profile="clustered", lingers=True, kinds=kinds, batch=2)
    state.swap_back_with_a_kill_or_a_crash(steps=24, unit=1)
    state.swap_while_redis_fails(is_lost=False, room=1, watches=False)
    state.lose_power_during_a_later_step(changes=53, server=3)
    state.deploy_and_fail(in_watch=True, migrates="breaking", profile="sticky", server=0)
    state.deploy(migrates="", profile="sticky", watches=True)


def test_visitors_in_redis_wait_for_no_slot_that_is_out(state):
    kinds = [{"obstacle": "files"}, {"drawback": "memory"}, {}]
    state.first_deploy(lbs=2, profile="clustered", lingers=True, kinds=kinds, batch=2)
    state.swap_back_with_a_kill_or_a_crash(steps=24, unit=1)
    state.deploy_and_fail(in_watch=False, migrates="", profile="clustered", server=3)
    state.swap_while_redis_fails(is_lost=False, room=1, watches=False)
    state.lose_power_during_a_later_step(changes=53, server=3)
    state.deploy_and_fail(in_watch=True, migrates="breaking", profile="sticky", server=0)
    state.deploy(migrates="", profile="sticky", watches=True)


def test_last_line_counts_what_a_rollback_in_place_leaves_in_redis(state):
    state.first_deploy(
        lingers=False, lbs=2, batch=2, profile="sticky", kinds=[{"obstacle": "files"}]
    )
    state.deploy(migrates="", profile="clustered", watches=False)
    state.unsaveable_sessions()
    state.rollback()


def test_sessions_of_a_crashed_slots_family_stay_in_redis(state):
    kinds = [{}, {}, {"drawback": "memory"}]
    state.first_deploy(lingers=False, batch=1, profile="clustered", lbs=2, kinds=kinds)
    state.deploy_and_fail(in_watch=True, migrates="", profile="clustered", server=2)
    state.swap_back_while_redis_fails(deletions=1, watches=False)
    state.unsaveable_sessions()
    state.deploy_in_turn(profiles=["sticky", "clustered"])
    state.lose_power_during_a_later_step(changes=11, server=4)
    state.swap_back_while_redis_fails(deletions=0, watches=False)
    state.deploy_a_release_that_refuses_the_handover(watches=False)


def test_plan_announces_the_waits_of_a_recovery_beside_an_old_draining_slot(state):
    state.first_deploy(lbs=2, profile="clustered", lingers=False, kinds=[{}], batch=2)
    state.add_server()
    state.unsaveable_sessions()
    state.deploy_a_release_that_fails_with_moved_sessions(profile="sticky")
    state.lose_power_during_a_later_step(changes=21, server=2)
    state.unsaveable_sessions()
    state.unsaveable_sessions()
    state.deploy_in_turn(profiles=["sticky", "sticky", "sticky", "sticky"])
    state.deploy_a_release_that_fails_with_moved_sessions(profile="clustered")


def test_plan_announces_the_waits_of_a_recovery_after_the_first_batch(state):
    kinds = [{"obstacle": "files"}, {}]
    state.first_deploy(profile="sticky", batch=2, lingers=False, lbs=2, kinds=kinds)
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")
    state.unsaveable_sessions()
    state.swap_back_with_a_kill_or_a_crash(steps=14, unit=None)
    state.deploy(migrates="compatible", profile="clustered", watches=True)
    state.deploy_while_a_server_fails(fault=Model.fill_disk, profile="sticky", server=0, steps=9)
    state.deploy_and_fail(in_watch=False, migrates="", profile="sticky", server=3)


def test_copies_of_a_failed_swap_stay_in_redis_once_visitors_use_them(state):
    kinds = [{}, {"obstacle": "files"}, {}]
    state.first_deploy(profile="sticky", kinds=kinds, batch=2, lingers=False, lbs=2)
    restart, evict = Model.restart_redis_without_its_data, Model.evict_from_redis
    state.deploy_while_redis_loses_keys(fault=restart, profile="clustered", steps=6)
    state.deploy_while_redis_loses_keys(fault=evict, profile="clustered", steps=9)
    state.deploy_while_a_server_fails(fault=Model.fill_disk, profile="sticky", server=5, steps=6)
    state.deploy_while_a_server_fails(fault=Model.reboot, profile="sticky", server=5, steps=12)
    state.swap_while_redis_fails(is_lost=True, room=2, watches=True)
    state.deploy_a_release_that_refuses_the_handover(watches=True)
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")
    state.deploy_in_turn(profiles=["sticky", "clustered"])


def test_plan_counts_exactly_after_three_failed_runs(state):
    kinds = [{"obstacle": "files"}, {"obstacle": "files"}, {}]
    state.first_deploy(lingers=False, lbs=1, kinds=kinds, batch=2, profile="sticky")
    state.deploy_while_a_server_fails(fault=Model.reboot, profile="sticky", server=5, steps=13)
    state.lose_power_during_a_later_step(changes=40, server=2)
    state.deploy_a_release_that_does_not_start(profile="clustered")
    state.swap_while_redis_fails(is_lost=True, room=1, watches=True)
    state.deploy_a_release_that_refuses_the_handover(watches=False)
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")


def test_last_line_counts_the_visitors_of_a_draining_jvm_that_crashes_while_it_shares(state):
    kinds, restart = [{"drawback": "memory"}, {}], Model.restart_redis_without_its_data
    state.first_deploy(lbs=2, lingers=True, batch=2, kinds=kinds, profile="sticky")
    state.deploy_while_redis_loses_keys(fault=restart, profile="sticky", steps=9)
    state.add_server()
    state.deploy_while_redis_loses_keys(fault=restart, profile="sticky", steps=4)
    state.remove_server(is_skipped=False, profiles=["sticky", "sticky"], server=3)
    state.crash_during_the_next_run(steps=1, unit=4)
    state.crash(unit=3)
    state.swap_while_redis_fails(is_lost=True, room=0, watches=False)


def test_plan_counts_the_copies_that_a_crashed_receiver_has_never_loaded(state):
    state.first_deploy(profile="sticky", batch=2, lbs=2, kinds=[{}], lingers=False)
    state.swap_back_while_redis_fails(deletions=3, watches=False)
    state.rollback()
    state.disturb_a_watch(crashes=False, is_killed=True, log_out=True)
    state.unsaveable_sessions()
    state.deploy_in_turn(profiles=["clustered", "sticky"])
    state.crash_during_the_next_run(steps=0, unit=5)
    state.reboot(server=4)
    state.disturb_a_watch(crashes=False, is_killed=True, log_out=False)
    state.swap_back_with_a_kill_or_a_crash(steps=14, unit=3)


def test_swap_beside_a_jvm_that_is_down_needs_permission(state):
    state.first_deploy(profile="clustered", batch=1, lbs=1, kinds=[{}], lingers=False)
    state.crash(unit=0)
    state.deploy(migrates="", profile="sticky", watches=True)


def test_silent_slot_keeps_its_route_to_redis_beside_sticky_servers(state):
    kinds = [{"drawback": "memory"}, {"obstacle": "files"}]
    state.first_deploy(profile="clustered", batch=1, lbs=1, kinds=kinds, lingers=True)
    state.run_while_a_jvm_is_silent(answered=0, missed=12, profile="sticky", seconds=60, unit=0)


def test_patch_keeps_the_jvm_that_stands_in_for_a_crashed_one(state):
    state.first_deploy(profile="sticky", batch=1, lbs=1, kinds=[{}], lingers=False)
    state.disturb_a_watch(crashes=True, is_killed=True, log_out=True)
    state.patch(server=0)


def test_refused_move_follows_no_restart_of_a_silent_jvm(state):
    kinds = [{"drawback": "memory"}]
    state.first_deploy(profile="sticky", kinds=kinds, lbs=2, lingers=True, batch=1)
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")
    state.kill_the_next_run(steps=5)
    state.swap_back_while_redis_fails(deletions=0, watches=True)
    state.run_while_a_jvm_is_silent(answered=0, missed=7, profile=None, seconds=60, unit=4)


def test_rollback_announces_that_it_strands_the_visitors_of_a_removed_server(state):
    kinds = [{}, {}, {}]
    state.first_deploy(
        kinds=kinds, lbs=1, batch=1, profile="sticky", lingers=False, allows_loss=False
    )
    state.swap_while_redis_fails(is_lost=True, room=0, watches=True)
    state.remove_server(is_skipped=False, profiles=[], server=3)
    state.rollback()


def test_swap_asks_for_permission_to_stop_a_silent_draining_jvm(state):
    state.first_deploy(kinds=[{}, {}, {}], batch=1, profile="sticky", lbs=2, lingers=True)
    state.run_while_a_jvm_is_silent(answered=3, missed=10, profile="sticky", seconds=60, unit=5)
    state.run_while_a_jvm_is_silent(answered=2, missed=10, profile="clustered", seconds=60, unit=5)


def test_redis_slot_that_was_down_in_a_swap_returns_with_a_new_id(state):
    state.first_deploy(
        profile="sticky", lbs=1, lingers=False, kinds=[{"drawback": "memory"}], batch=1
    )
    state.add_server()
    state.swap_back_while_redis_fails(deletions=2, watches=False)
    state.disturb_a_watch(crashes=False, is_killed=True, log_out=True)
    state.kill_the_next_run(steps=8)
    state.run_while_a_jvm_is_silent(answered=2, missed=2, profile="sticky", seconds=5, unit=1)
    state.swap_to_a_release_that_cannot_take_the_sessions(flaw="takes_sessions")
    state.wait(seconds=60)
    state.break_the_previous_release(profile="sticky")
    state.crash(unit=3)
    state.deploy_in_turn(profiles=["sticky", "clustered", "sticky"])


def test_swap_in_place_goes_back_for_the_sessions_that_a_crashed_jvm_has_not_taken(state):
    state.first_deploy(profile="sticky", batch=2, lbs=1, kinds=[{}], lingers=False)
    state.break_the_previous_release(profile="sticky")
    state.crash_during_the_next_run(steps=1, unit=3)
    state.deploy(migrates="breaking", profile="clustered", watches=True)


def test_removal_of_the_last_server_with_redis_counts_despite_an_outdated_backend(state):
    kinds = [{"obstacle": "files"}, {}, {"obstacle": "files"}]
    state.first_deploy(
        kinds=kinds, allows_loss=True, profile="sticky", batch=1, lbs=1, lingers=False
    )
    state.swap_back_with_a_kill_or_a_crash(steps=14, unit=None)
    state.remove_server(is_skipped=False, profiles=["clustered", "sticky"], server=1)
