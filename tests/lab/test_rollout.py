"""A site with two light app servers goes through releases, good and bad.

It begins in `sticky`, where the old release drains, and then moves to `clustered`. There a release
is rolled back by its operator, others by the health checks and the watch, and runs get in each
other's way or die. In the end, its servers restart in place. Visitors keep their sessions.
"""

import json
import signal

import pytest

from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.interrupting import converge, deploying, killed_at, started_deploy
from tests.lab.operating import session_cluster, status_rows
from tests.lab.regulars import regulars
from tests.lab.reports import report_in
from tests.lab.rig import APP, STICKY, Rig, wait_until
from tests.lab.rollouts import (
    IMPATIENT,
    audit_log,
    draining_processes,
    each_server_has_one_instance,
    failed_checks,
    locks,
    ports,
    starting_only,
)
from tests.lab.sequences import assert_slots_match, model_of, play
from tests.lab.updates import without_debians_updates
from tests.unit.doubles.locking_runs import WAITS

pytestmark = pytest.mark.thorough

HOSTS = {"lb1", "app1", "app2", "redis1"}
BOTH_PORTS = {"8080", "18080"}
PRINT_OUTCOME = "echo $SESSION_CLUSTER_WORK $SESSION_CLUSTER_OUTCOME"


@pytest.fixture(scope="module")
def rig():
    with Rig.of("story-rollout", "bookworm", light=True).running() as rig:
        yield rig


def test_site_is_deployed_in_sticky(rig):
    rig.deploy_well(STICKY)
    rig.serves()


def test_slots_follow_the_state_machine_through_linger_release_and_drain(rig, tmp_path):
    model = model_of(rig, "sticky")
    with regulars(rig) as visitors:
        for event in ("linger", "sticky", "drain"):
            model.arrive()
            play(event, model, rig, "sticky", tmp_path)
            visitors.assert_unharmed()
            visitors.join()
            assert_slots_match(rig, model)


def test_patch_keeps_the_sessions_of_both_slots_over_a_reboot(rig):
    with regulars(rig) as visitors, without_debians_updates(rig):
        rig.deploy_well(STICKY, "release_label=regretted")
        visitors.join()
        before = rig.started()
        rig.run("app1", "touch /run/reboot-required")
        patched = rig.deploy_well(STICKY, "patch_updates=security", script="patch.py")
    report = report_in(patched.output)
    assert report["plan"] and report["changes"][0].startswith("As before the run")
    rig.run("app1", "test ! -e /run/reboot-required")
    assert rig.started()["app1"] != before["app1"]


def test_rollback_returns_to_the_release_that_still_drains_without_starting_it(rig):
    draining = draining_processes(rig)
    with regulars(rig):
        rig.deploy_well(STICKY, script="rollback.py")
    assert draining and draining.items() <= rig.started().items()
    assert not any("regretted" in release for release in rig.releases().values())


def test_operator_stops_the_draining_slots_with_their_sessions(rig):
    assert draining_processes(rig)
    rig.deploy_well(STICKY, "allow_session_loss=true", script="drain.py")
    assert each_server_has_one_instance(rig)


def test_swap_to_clustered_is_in_the_audit_log_of_each_host(rig):
    rig.deploy_well()
    for host in HOSTS:
        last = audit_log(rig, host)[-1]
        assert (last["what"], last["outcome"]) == ("deploy", "succeeded")
        assert "@" in last["who"] and "sticky" in str(last["from"])
        assert last["to"] == {"release": rig.releases()["app1"], "profile": "clustered"}
    # The light app can't move its sessions into Redis, and the next releases need both slots.
    rig.stop_draining()


def test_failing_hook_stops_a_release_before_any_restart(rig, tmp_path):
    before, log = rig.started(), tmp_path / "hooks.log"
    hooks = ("before_roll=exit 3", f"after_deploy={PRINT_OUTCOME} >>{log}")
    outcome = rig.deploy(releases.light(tmp_path / "second.jar"), *hooks)
    assert (outcome.exit_code, rig.started()) == (1, before)
    assert log.read_text().splitlines() == ["deploy failed"]


def test_release_runs_its_hooks_and_starts_on_the_other_port_unnoticed(rig, traffic, tmp_path):
    before, old_ports, log = rig.releases(), ports(rig), tmp_path / "hooks.log"
    hooks = [f"{hook}={PRINT_OUTCOME} >>{log}" for hook in ("before_roll", "after_deploy")]
    with traffic:
        rig.deploy_well(releases.light(tmp_path / "second.jar"), *hooks)
    assert traffic.totals.clean, str(traffic.totals)
    assert set(rig.releases().values()).isdisjoint(before.values())
    assert ports(rig) == {name: BOTH_PORTS - old for name, old in old_ports.items()}
    assert log.read_text().splitlines() == ["deploy pending", "deploy succeeded"]


def test_rollback_restores_the_previous_release_unnoticed(rig, traffic):
    with traffic:
        rig.deploy_well(script="rollback.py")
    assert traffic.totals.clean, str(traffic.totals)
    assert rig.deploy_well().changed == {}, "the hosts differ from before the release"


def test_history_tells_what_was_deployed_and_rolled_back(rig):
    history = json.loads(session_cluster(rig, "history", "--json").stdout)
    rollback, deploy = history["runs"][:2]
    assert (rollback["what"], deploy["what"]) == ("rollback", "deploy")
    assert rollback["before"]["app1"] == deploy["after"] and ", 0 failed" in rollback["effect"]
    targets = {each["revision"]: each for each in history["rollback_targets"]}
    assert targets[rollback["revision"]]["is_running"]
    assert targets[deploy["revision"]]["was_rolled_back"]
    assert status_rows(rig)["app1"]["deployed_at"] == rollback["began"]


def test_systemctl_with_the_name_of_the_app_acts_on_the_active_slot(rig):
    before = ports(rig)
    for command in ("restart", "reload-or-restart"):
        process = rig.started()["app1"]
        rig.run("app1", f"systemctl {command} {APP}")
        wait_until(lambda old=process: rig.started()["app1"] not in (old, "0"))
    rig.run("app1", f"systemctl stop {APP} && ! pgrep -u {APP} && systemctl start {APP}")
    wait_until(lambda: ports(rig) == before)


def test_visitors_never_meet_a_release_that_fails_its_health_checks(rig, traffic, tmp_path):
    before = (rig.releases(), rig.started(), ports(rig))
    with traffic:
        outcome = rig.deploy(releases.light_that_answers_500(tmp_path / "bad.jar"), *IMPATIENT)
    assert failed_checks(outcome) == {"sessions", "smoke"}
    assert traffic.totals.clean, str(traffic.totals)
    assert (rig.releases(), rig.started(), ports(rig)) == before


def test_watch_rolls_back_a_release_that_crashes_after_the_cutover(rig, target, tmp_path):
    before = (rig.releases(), rig.started())
    crashing = releases.light_with_fault(tmp_path / "crashing.jar", "crash")
    with browsing(target, ["/note"]) as noted:
        outcome = rig.deploy(crashing, "watch_seconds=120")
    assert failed_checks(outcome) == {"watch"}
    assert noted.errors and not noted.sessions_lost
    assert (rig.releases(), rig.started()) == before
    # The crash must not count against the release that serves again.
    rig.verify_well(only="healthy")


def test_second_deploy_is_refused_or_waits_until_ctrl_c_frees_the_lock(rig):
    with (
        started_deploy(rig, "release_label=third", until="Start: ") as first,
        deploying(rig, "release_label=third", "lock_wait=240") as patient,
    ):
        # Otherwise it could end before the others have started.
        first.process.send_signal(signal.SIGSTOP)
        held, refused = locks(rig), rig.deploy()
        assert held.keys() == HOSTS
        assert refused.exit_code == 1 and held["lb1"]["holder"] in refused.output
        assert any(WAITS in line for line in patient.lines())
        first.process.send_signal(signal.SIGCONT)
        first.send(signal.SIGINT)
        assert (first.process.returncode, patient.finish()) == (128 + signal.SIGINT, 0)
    outcomes = [entry["outcome"] for entry in audit_log(rig, "lb1")]
    assert outcomes[-2:] == ["failed: interrupted", "succeeded"]
    assert not locks(rig)


def test_next_run_completes_a_deploy_that_was_killed_in_its_cutover(rig, traffic):
    with traffic:
        assert killed_at(rig, "Cut over", "release_label=fourth")
        converge(rig, "release_label=fourth")
    assert traffic.totals.clean, str(traffic.totals)
    assert all(release.endswith("-fourth") for release in rig.releases().values())
    assert each_server_has_one_instance(rig) and not locks(rig)


@pytest.mark.in_place
def test_restarts_in_place_go_unnoticed_and_use_only_the_port_of_the_app(rig, traffic):
    with traffic:
        rig.deploy_well("release_label=fifth")
    assert traffic.totals.clean, str(traffic.totals)
    assert all(release.endswith("-fifth") for release in rig.releases().values())
    assert ports(rig) == {"app1": {"8080"}, "app2": {"8080"}}


@pytest.mark.in_place
def test_first_server_is_rolled_back_if_the_release_fails_on_the_second(rig, traffic):
    before, started = rig.releases(), rig.started()
    with starting_only(rig, "app2", before["app2"]), traffic:
        # If pyinfra retried the rollback, it would take app1 back by one more release.
        outcome = rig.deploy("release_label=sixth", flags=("-y", "--retry=1", "--retry-delay=1"))
    assert failed_checks(outcome) == {"start"}
    assert traffic.totals.clean, str(traffic.totals)
    assert rig.releases() == before and rig.started()["app1"] != started["app1"]
    assert rig.deploy_well("release_label=fifth").changed == {}
