"""No plan ends sessions without permission, and a plan that harms nobody needs none."""

from contextlib import nullcontext
from dataclasses import replace

import pytest
from pyinfra.api.state import StateStage

from roles.agent.queries.check_redis import RedisCheck
from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.agent.steps.slot import Actions
from roles.engine.errors import RefusedError
from roles.profile import Profile
from session_cluster.commands.deploy.rollout import announce, new_rollout, shared_rollout_of
from session_cluster.features.rehearsal.plan import RehearsalVerdict
from session_cluster.rollout import outside_losses
from session_cluster.rollout.checks import NOT_MIXABLE
from session_cluster.rollout.current_plan import UNLOADABLE
from session_cluster.rollout.goals import goal_of, recovery_goal
from session_cluster.rollout.outside_losses import ALL_HOSTS_ARE_NEW, REDIS_STARTS_EMPTY
from session_cluster.rollout.plan.losses import ENDS_SESSIONS, OUTDATED_COOKIES, loss_refusal
from session_cluster.rollout.plan.model import Goal, Method, Problem, Sessions, StepError
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.returning.promises import reason_to_tolerate_loss
from tests.advice import command_in, settings_in
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.mocked_rollout import checks_for, rollout_for
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.tomcat import App
from tests.unit.workflows.rollout.model import PORTS
from tests.unit.workflows.rollout.test_planner import plan, site_after, with_slots

LB = "192.0.2.1"
KEPT = ["revision 0ld.1", "history 0ld.1", "installed 0ld", "revisions 0ld.1 0ld sum1 sticky"]
UNSAVEABLE = SlotInspection(unsaveable=2, reason_to_stay="shop.User is not Serializable")
SMALL = ["available_mb 300", "blue_mb 350", "blue_needs_inspection yes"]


def refusal(site, profile, ports=PORTS, found=None, **options):
    goal = Goal("run", ports, revisions=dict.fromkeys(site.inventory, ("new", Profile(profile))))
    goal, observed = replace(goal, **options), replace(site.site(), **(found or {}))
    return loss_refusal(observed, goal, plan_rollout(observed, goal))


@pytest.fixture
def deploy(hosts, tmp_path):
    """Return a function that plans a deploy to servers with some facts, and returns the run."""

    def planned(facts, inspection=UNSAVEABLE, **data):
        for server in ("app1", "app2"):
            hosts.all_facts[server] = [*facts, *RUNNING, *KEPT, *FRESH_HOST.splitlines()]
        hosts.answers["inspect_slots"] = printed(Inspections(inspection))
        jar = str(write_app(tmp_path / "app.jar"))
        run = hosts.run(app_jar=jar, **{"session_profile": "sticky", **data})
        announce(run)
        return run

    return planned


@pytest.mark.parametrize(
    ("facts", "data", "cause"),
    [
        (SMALL, {}, "MB of memory are needed"),
        ([*SMALL, "database_file /var/lib/shop/a.db"], {}, "/var/lib/shop/a.db"),
        (SMALL, {"restarts": "in_place"}, 'restarts is "in_place"'),
    ],
)
def test_deploy_is_refused_with_the_cause_and_a_way_out(deploy, facts, data, cause):
    with pytest.raises(RefusedError, match=ENDS_SESSIONS) as error:
        deploy(facts, **data)
    said = str(error.value)
    assert "2 on app1 (blue): shop.User is not Serializable" in said and cause in said
    deploy(facts, **data, **settings_in(said, after="may end, add `"))


def test_restart_that_keeps_all_sessions_needs_no_permission(deploy):
    run = deploy(SMALL, SlotInspection(unsaveable=0))
    assert Method.IN_PLACE in new_rollout(run).plan.methods


def test_restart_that_loses_oauth2_tokens_is_refused(deploy):
    found = SlotInspection(unsaveable=0, reason_to_stay="OAuth2 tokens", with_tokens=2)
    with pytest.raises(RefusedError, match=r"2 on app1 \(blue\): OAuth2 tokens"):
        deploy(SMALL, found)
    deploy(SMALL, found, allow_session_loss=True)
    deploy(SMALL, found._replace(with_tokens=0))


@pytest.mark.parametrize(("line", "count"), [("", 3), ("tokens 1\n", 1), ("tokens 9\n", 3)])
def test_every_session_has_tokens_unless_the_jvm_counts_fewer(line, count):
    server = LoneServer()
    server.release("blue", "1", app=App(keeps_tokens=True))
    server.visit("blue", 3)
    answer = f"{server.layout.slot_runtime}@blue/inspection"
    server.clock.before_waiting.append(
        lambda: server.files.write(answer, server.files.text(answer) + line)
    )
    assert server.inspected_facts("sticky").slot("active").with_tokens == count


def test_restart_of_a_jvm_whose_sessions_are_unknown_is_refused(deploy):
    with pytest.raises(RefusedError, match="An unknown number on app1"):
        deploy(["blue_sessions ?", "blue_unsaveable ?"], restarts="in_place")
    deploy(["blue_sessions 0", "blue_unsaveable ?"], restarts="in_place")


@pytest.mark.parametrize("is_allowed", [False, True])
def test_plan_that_changes_after_its_confirmation_ends_no_session(
    deploy, hosts, monkeypatch, is_allowed
):
    run = deploy(["available_mb 9000", *SMALL], allow_session_loss=is_allowed)
    state = run.inventory.state
    shared_rollout_of(run).planned(StateStage.Prepare)
    monkeypatch.setattr(state, "should_check_for_changes", lambda: True)
    state.current_stage = StateStage.Execute
    hosts.all_facts["app1"] = hosts.all_facts["app1"][1:]
    with pytest.raises(RefusedError, match="end sessions"):
        shared_rollout_of(run)._execute(new_rollout(run))
    assert "slot" not in hosts.given


def test_plan_that_is_made_after_a_failure_is_checked_too():
    site = site_after("sticky")
    site.arrive(is_saveable=False)
    rollout = rollout_for(
        Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)}), site.site
    )
    conflict = Problem("app1", "start", retry_with=Method.IN_PLACE, obstacle="its port is in use")
    rollout.slots.act.side_effect = lambda action, *_, **__: conflict
    rollout.observer.learn = lambda _: not site.objections.update(app1={"obstacle": "a port"})
    with pytest.raises(StepError) as error:
        rollout.execute()
    assert error.value.problems[0].reason == ENDS_SESSIONS and rollout.slots.act.call_count == 1


@pytest.mark.parametrize("is_allowed", [False, True])
def test_release_that_cannot_load_the_saved_sessions_goes_back_unless_allowed(is_allowed):
    site = site_after("sticky", obstacle="files")
    site.allows_loss_when_asked, visitors = False, set(site.visitors)
    goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)})
    rollout = rollout_for(replace(goal, may_end_sessions=is_allowed), site.site)
    unloadable = Problem("app1", "start", retry_with=Method.BLUE_GREEN)
    rollout.slots.act.side_effect = lambda action, _, must_keep_sessions=False: (
        unloadable if action is Actions.start and must_keep_sessions else None
    )
    if is_allowed:
        rollout.execute()
        return
    with pytest.raises(StepError) as error:
        rollout.execute()
    assert error.value.problems[0].reason == UNLOADABLE
    site.deploy("sticky", ["app1"], loads_sessions=False)
    assert site.visitors.keys() == visitors


def test_rollback_and_recovery_need_no_permission(hosts):
    hosts.all_facts["app1"] = [*RUNNING, *KEPT, "history 2ew.1", *FRESH_HOST.splitlines()]
    hosts.all_facts["app1"] += ["revisions 2ew.1 2ew sum2 sticky", "installed 2ew"]
    goal = goal_of(hosts.run("drain"))
    assert not goal.may_end_sessions and recovery_goal(goal, {}).may_end_sessions
    assert goal_of(hosts.run("rollback", release="2ew")).may_end_sessions


def test_patch_that_would_end_sessions_is_refused():
    site = site_after("sticky")
    site.arrive(is_saveable=False)
    assert "The patch stops that JVM" in refusal(site, "sticky", revisions={}, suspends="app1")


@pytest.mark.parametrize(("old", "new"), [("sticky", "clustered"), ("clustered", "sticky")])
def test_swap_in_place_without_a_move_is_refused(old, new):
    site = site_after(old, obstacle="files")
    assert not refusal(site, new)
    assert "handover = False" in refusal(site, new, hands_over=False)


@pytest.mark.parametrize("profile", ["sticky", "clustered"])
@pytest.mark.parametrize("host", [{}, {"obstacle": "files"}])
def test_app_that_is_down_can_be_replaced(profile, host):
    site = site_after(profile, **host)
    site.hosts["app1"].systemd.slots["blue"].end()
    assert not refusal(site, profile)


def test_swap_away_from_redis_succeeds_once_an_app_that_is_down_has_been_replaced():
    site = site_after("clustered", obstacle="files")
    site.allows_loss_when_asked, visitors = False, set(site.visitors)
    with site.accident("app1"):
        site.hosts["app1"].systemd.slots["blue"].crash()
        site.hosts["app1"].systemd.slots["blue"].due += 3600
    said = refusal(site, "sticky")
    assert "app1 (blue) is down" in said
    advised = settings_in(" ".join(command_in(said, "deploy", INVENTORY="production.py")))
    site.deploy(advised["session_profile"])
    assert site.deploy("sticky") == site.history[-1][0] and site.visitors.keys() == visitors


def test_sessions_on_a_removed_server_are_a_loss_only_while_it_runs():
    site = site_after("sticky", servers=2)
    site.remove_server("app2")
    assert "on app2 when linger ends" in refusal(site, "sticky")
    assert not refusal(site, "sticky", found={"dead_hosts": frozenset({"app2"})})


def test_sessions_on_a_skipped_server_are_no_loss():
    site = site_after("sticky", servers=2)
    site.remove_server("app2", is_skipped=True)
    assert not refusal(site, "sticky")


def test_swap_is_refused_while_an_outdated_cookie_could_mislead_nginx():
    site = site_after("sticky", "clustered", servers=2)
    assert not refusal(site, "sticky")
    assert OUTDATED_COOKIES in refusal(site, "sticky", found={"may_have_outdated_cookies": True})


@pytest.mark.parametrize(
    ("answer", "is_refused"), [("open", True), (None, True), ("refused", False), ("blocked", False)]
)
def test_replacing_all_hosts_is_refused_unless_the_old_servers_are_dead(hosts, answer, is_refused):
    backend = "backend 0123456789 192.0.2.77:8080 clustered active 0"
    hosts.all_facts[LB] = [backend, "balancing round_robin", *FRESH_HOST.splitlines()]
    hosts.answers["connections"] = [f"{answer} 192.0.2.77/8080"] if answer else []
    run = hosts.run()
    assert (ALL_HOSTS_ARE_NEW in new_rollout(run).plan.refusal) == is_refused


@pytest.mark.parametrize(("directive", "sessions"), [("dir", 4), ("dir", 0), ("logfile", 4)])
def test_restart_of_redis_without_its_files_is_a_loss(hosts, directive, sessions):
    store = "blue_session_store spring:session plain 192.0.2.21:6379"
    hosts.all_facts["app1"] = [store, *RUNNING, *FRESH_HOST.splitlines()]
    in_redis = ["redis_listens 6379", f"sessions_in_redis {sessions}"]
    hosts.all_facts["redis1"] = [*in_redis, *FRESH_HOST.splitlines()]
    hosts.answers["check_redis"] = printed(RedisCheck(False, "", (f"{directive} from /a to /b",)))
    found = outside_losses.losses_by_redis_changes(hosts.run())
    assert found == [REDIS_STARTS_EMPTY] * (directive == "dir" and sessions > 0)


def test_swap_waits_for_the_copies_of_a_failed_swap_to_expire():
    site = site_after("sticky", servers=2, obstacle="files")
    site.redis.room, site.redis.is_lost = 1, True
    site.deploy("clustered")
    site.redis.room, site.redis.is_lost = float("inf"), False
    goal = Goal("run", PORTS, revisions=dict.fromkeys(site.inventory, ("new", Profile.CLUSTERED)))
    assert not site.plan(goal).refusal
    assert "wait 30 minutes" in site.plan(replace(goal, hands_over=False)).refusal
    site.wait(1800)
    assert not site.plan(replace(goal, hands_over=False)).refusal


@pytest.mark.parametrize(
    ("profile", "host", "is_allowed", "fails"),
    [
        ("clustered", {}, False, True),
        ("clustered", {}, True, True),
        ("sticky", {"obstacle": "files"}, False, True),
        ("sticky", {}, False, False),
    ],
)
def test_release_that_renames_the_cookie_fails_unless_the_old_jvm_drains(
    profile, host, is_allowed, fails
):
    revisions = {"app1": ("new", Profile(profile))}
    goal = Goal("run", PORTS, revisions=revisions, may_end_sessions=is_allowed)
    rollout = rollout_for(goal, site_after(profile, **host).site)
    rollout.progress.record.candidate_cookies.add("SID")
    with pytest.raises(StepError) if fails else nullcontext() as error:
        rollout.execute()
    if fails:
        problem = error.value.problems[0]
        assert "the new JVM reads SID" in problem.reason
        advised = settings_in(problem.lines[-1], after="may end, add `")["accept_differences"]
        rollout.run.settings.accepted_differences = [advised]
        rollout.execute()
        assert rollout.progress.record.has_ended_sessions


@pytest.mark.parametrize(("percent", "is_loss"), [(10, True), (20, False)])
def test_limit_below_what_redis_holds_is_a_loss(hosts, percent, is_loss):
    store = "blue_session_store spring:session plain 192.0.2.21:6379"
    hosts.all_facts["app1"] = [store, *RUNNING, *FRESH_HOST.splitlines()]
    in_redis = ["redis_memory_mb 1200", f"redis_used_bytes {300 * 2**20}", "sessions_in_redis 4"]
    hosts.all_facts["redis1"] = ["redis_listens 6379", *in_redis, *FRESH_HOST.splitlines()]
    found = outside_losses.losses_by_redis_changes(hosts.run(redis_memory_percent=percent))
    assert any("would evict sessions" in each for each in found) == is_loss


def test_old_app_is_not_forgotten_while_nginx_routes_visitors_to_it(hosts):
    hosts.all_facts[LB] = ["has_adopted_backends yes", *FRESH_HOST.splitlines()]
    run = hosts.run()
    assert "adopt_apps no longer names it" in new_rollout(run).plan.refusal


def test_release_goes_on_after_a_migration_has_broken_the_old_one():
    site = site_after("sticky")
    site.arrive(is_saveable=False)
    revisions = {"app1": ("new", Profile.STICKY)}
    rollout = rollout_for(Goal("run", PORTS, revisions=revisions, migrates="compatible"), site.site)
    rollout.execute()
    assert rollout.goal.migrates == "breaking" and rollout.plan.losses


def test_swap_is_refused_while_the_only_jvm_that_uses_redis_is_down():
    site = site_after("clustered")
    site.hosts["app1"].systemd.slots["blue"].end()
    assert "app1 (blue) is down" in refusal(site, "sticky")


@pytest.mark.parametrize("work", ["deploy", "drain", "rotation"])
def test_command_that_installs_nginx_site_checks_the_start_page(hosts, work):
    for server in ("app1", "app2"):
        hosts.all_facts[server] = [*RUNNING, *KEPT, *FRESH_HOST.splitlines()]
    run = hosts.run(work, session_profile="sticky", redis_key_prefixes=["cache:"])
    assert new_rollout(run).start_pages


def test_jvm_starts_after_a_crash_although_its_last_start_had_to_load_sessions():
    site = site_after("sticky", "sticky", lingers=True)
    site.run(draining="move", hands_over=False)
    site.reboot("app1")
    site.wait()
    assert len(site.hosts["app1"].systemd.jvms()) == 2 and not site.recovering


def test_app_that_was_killed_at_its_stop_is_replaced_all_the_same():
    site = site_after("sticky", obstacle="files")
    site.allows_loss_when_asked, site.given_up = False, {"on app1 (blue)"}
    site.hosts["app1"].systemd.slots["blue"].jvm.shut_down = lambda: None
    assert site.deploy("sticky") == site.history[-1][0] and site.exit_code == 1


@pytest.mark.parametrize(
    ("servers", "host", "fails"),
    [(3, {"obstacle": "files"}, True), (1, {"obstacle": "files"}, False), (3, {}, False)],
)
def test_releases_that_cannot_share_sessions_never_serve_together(hosts, servers, host, fails):
    site = site_after("clustered", servers=servers, **host)
    revisions = dict.fromkeys(site.inventory, ("new", Profile.CLUSTERED))
    rollout, checks = (
        rollout_for(Goal("run", PORTS, revisions=revisions), site.site),
        checks_for(hosts.run()),
    )
    checks._verdict = RehearsalVerdict(breaks_old_release=True)
    rollout.check_policy.rehearses = True
    rollout.checks.check_mixed_releases = checks.check_mixed_releases
    with pytest.raises(StepError) if fails else nullcontext() as error:
        rollout.execute()
    assert not fails or error.value.problems[0].reason == NOT_MIXABLE


@pytest.mark.parametrize("is_outside", [True, False])
def test_test_session_in_a_store_outside_the_jvm_must_survive_a_restart(is_outside):
    site = site_after("sticky", obstacle="files")
    planned, (server,) = plan(site, "sticky"), site.site().servers
    server = with_slots(server, sessions=Sessions(unsaveable=None, are_outside=is_outside))
    found = replace(site.site(), servers=(server,))
    excuse = reason_to_tolerate_loss(
        server.slots[0], found, planned, planned.steps, is_carried=False, may_end=False
    )
    assert bool(excuse) != is_outside


@pytest.mark.parametrize(("unsaveable", "restarts"), [(0, True), (2, False)])
def test_drain_inspects_a_draining_slot_before_it_decides_on_a_restart(hosts, unsaveable, restarts):
    draining = ["state draining", "id 9876543210", "port 18080", "revision 0lder.1", "process 8"]
    draining += ["profile sticky", "listens yes", "answers yes", "until 9999999999"]
    draining += ["sessions 3", "needs_inspection yes"]
    green = [f"green_{line}" for line in draining]
    for server in ("app1", "app2"):
        hosts.all_facts[server] = [*RUNNING, *green, *KEPT, *FRESH_HOST.splitlines()]
    hosts.answers["inspect_slots"] = printed(Inspections(green=SlotInspection(unsaveable)))
    plan = new_rollout(hosts.run("drain", session_profile="sticky")).plan
    assert (bool(plan.changed_servers), bool(plan.unmoved)) == (restarts, not restarts)
