"""Returning visitors in a real plan and runner, on a site in memory that loses sessions on cue."""

from contextlib import nullcontext
from dataclasses import replace
from functools import partial
from http.cookies import SimpleCookie
from time import time
from unittest.mock import Mock
from uuid import uuid4

import httpx
import pytest
from gevent.pool import Group

from roles.agent.machine.network import TEST_HEADER
from roles.agent.queries.look_at_slot import SlotSnapshot
from roles.agent.queries.read_faults import ReadFaults
from roles.engine.errors import RefusedError
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.commands.deploy import session_check
from session_cluster.commands.deploy.session_check import SESSION_LOST
from session_cluster.commands.patch import host_patch
from session_cluster.commands.patch.facts import Updates
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import (
    Abilities,
    BrokenCopyError,
    Goal,
    Plan,
    Server,
    Sessions,
    Site,
    Slot,
    Step,
    StepError,
)
from session_cluster.rollout.returning import returning_visitor, visitor_routes
from session_cluster.shared.cluster.journey import read_journey
from session_cluster.shared.comparison.front import desired_front
from session_cluster.shared.reports.measuring import returning_sentences
from session_cluster.shared.run.decision import Decision
from session_cluster.shared.run.journeys import Journeys
from session_cluster.shared.visits import retrying, through_nginx, visits
from session_cluster.shared.visits.followed_session import MOVED, SESSIONS
from session_cluster.shared.visits.health_checks import HealthChecks
from session_cluster.shared.visits.in_redis import SessionDeletionResult
from session_cluster.shared.visits.retrying import Verdict
from tests.advice import settings_in
from tests.phrases import SESSIONS_NOT_CHECKED
from tests.unit.doubles.answering_hosts import AnsweringHosts, command_for
from tests.unit.doubles.examples import SENDING
from tests.unit.doubles.mocked_rollout import checks_for, rollout_for
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

LOGIN = [{"post": "/login"}, {"get": "/me", "shows": "Hello"}]
KEPT, LOST = "A returning visitor kept its session.", "A returning visitor lost its session."
SIDE_BY_SIDE, IN_PLACE = (8080, 18080), (8080,)
CHANGES = [
    ("sticky", "sticky"),
    ("sticky", "clustered"),
    ("clustered", "clustered"),
    ("clustered", "sticky"),
]


class App:
    """All JVMs of a site. `sessions` has the server or the affinity cookie where each began."""

    def __init__(self):
        self.sessions, self.cookie = {}, "JSESSIONID"
        self.second_login, self.pages = "allowed", {"/", "/me", "/static"}
        self.has_library, self.is_bound_to_server = True, False
        self.status_of_nginx, self.has_tokens = None, False

    def lose_sessions(self):
        self.sessions.clear()

    def client(self, server=""):
        transport = httpx.MockTransport(lambda request: self.answer(request, server))
        return httpx.Client(base_url="http://shop.example", transport=transport)

    def answer(self, request, server):
        cookies = {k: v.value for k, v in SimpleCookie(request.headers.get("Cookie", "")).items()}
        own, path = request.headers.get("Token") or cookies.get(self.cookie), request.url.path
        if self.status_of_nginx == "unreachable" and not server:
            raise httpx.ConnectError("SSH session not active")
        if path == "/from-database":
            return httpx.Response(200, text=request.url.query.decode())
        if self.status_of_nginx and not server:
            return httpx.Response(self.status_of_nginx)
        if request.method == "OPTIONS":
            order = request.headers[TEST_HEADER]
            if order == "end":
                self.sessions.pop(own, None)
            return httpx.Response(204, headers={TEST_HEADER: order} if self.has_library else {})
        if path == "/login" or (path == "/" and own not in self.sessions):
            return self.log_in(server or cookies.get("image_studio_server"))
        if self.is_bound_to_server and server and self.sessions.get(own, server) != server:
            return httpx.Response(500)
        if path not in self.pages:
            return httpx.Response(404)
        return httpx.Response(
            200, text="Hello" if own in self.sessions or path != "/me" else "Who?"
        )

    def log_in(self, place):
        if self.sessions and self.second_login == "is refused":
            return httpx.Response(401)
        if self.second_login == "ends the first":
            self.sessions.clear()
        self.sessions[own := uuid4().hex] = place
        if self.has_tokens:
            return httpx.Response(200, text=own)
        return httpx.Response(200, headers={"Set-Cookie": f"{self.cookie}={own}; Path=/"})


class Rollout:
    """`events` happen in the step with that action, or in the "cutover"."""

    def __init__(self, patch):
        self.app, self.hosts, self.events, self.done = App(), AnsweringHosts(patch), {}, []
        self.running = "revision 0.9.a"
        patch.setattr(visits, "server_client", lambda _, m, *__: self.app.client(m.name))
        patch.setattr(through_nginx, "nginx_client", lambda *_: self.app.client())
        for module in (visits, through_nginx):
            patch.setattr(module, "transport_of", lambda host: None)
        for module in (visits, returning_visitor):
            patch.setattr(
                module, "forget", lambda run, keys: SessionDeletionResult(frozenset(keys))
            )
        patch.setattr(visitor_routes, "running_front", lambda *_: desired_front(self.run.settings))
        patch.setattr(Journeys, "_own_journey", lambda journeys, *_: journeys.today)
        patch.setattr(retrying, "RETRY_SECONDS", 0.1)

    def plan(
        self,
        old="sticky",
        new="sticky",
        ports=SIDE_BY_SIDE,
        servers=1,
        visitors=3,
        work="deploy",
        **data,
    ):
        lines = FRESH_HOST.splitlines()
        self.hosts.all_facts["192.0.2.1"] = [*lines, *SENDING]
        self.hosts.all_facts["app1"] = [*lines, f"blue_cookie {self.app.cookie}", self.running]
        timeouts = dict.fromkeys(("smoke_timeout", "session_gate_timeout", "readiness_timeout"), 1)
        self.run = self.hosts.run(**{"journey": LOGIN, "session_profile": new, **timeouts, **data})
        self.run.command = command_for(work)
        self.checks = checks_for(self.run)
        self.checks.log, self.checks.watch = lambda *_: (), Mock(return_value=[])
        self.checks.watch_moved = Mock(return_value=[])
        members = self.run.cluster.app[:servers]
        revisions = {each.name: ("new", Profile(new)) for each in members}
        goal = Goal("run", ports, revisions=revisions, watches=True)
        if work == "rollback":
            goal = replace(goal, watches=False, draining="move")
        site = site_of(members, Profile(old), visitors)
        self.rollout = rollout_for(goal, lambda: site, self.checks)
        self._take, self.rollout._take = self.rollout._take, self.take
        return self

    def take(self, step):
        self.done.append("cutover" if step is self.rollout.plan.cutover else step.action)
        self.events.get(self.done[-1], lambda: None)()
        return self._take(step)

    def go(self):
        """Return the losses that fail the run at its end."""
        self.rollout.execute()
        return self.checks.returning.finish()

    def failure(self):
        with pytest.raises(StepError) as error:
            self.go()
        return error.value.problems[0]

    @property
    def last_line(self):
        return " ".join(returning_sentences(self.run.record.returning))


def site_of(members, profile, visitors):
    servers, backends, in_memory = [], [], not profile.in_redis
    for member in members:
        slot = Slot(
            member.name,
            "blue",
            state="active",
            revision="old",
            profile=profile,
            id=member.name[-1] * 10,
            port=8080,
        )
        slot = replace(slot, runs=True, answers=True, sessions=Sessions(visitors * in_memory))
        slot = replace(slot, abilities=Abilities(can_share=in_memory, can_give=in_memory))
        servers.append(
            Server(member.name, member.url_address, slots=(slot, Slot(member.name, "green")))
        )
        backends.append(Backend(slot.id, f"{member.url_address}:8080", profile))
    return Site(
        tuple(servers), (tuple(backends),), 0, sessions_in_redis=visitors * profile.in_redis
    )


@pytest.fixture
def rollout(monkeypatch):
    return Rollout(monkeypatch)


@pytest.mark.parametrize("second_login", ["allowed", "is refused", "ends the first"])
@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_session_is_seen_to_survive_and_all_visitors_log_out(rollout, old, new, second_login):
    rollout.app.second_login = second_login
    assert rollout.plan(old, new).go() == []
    assert rollout.last_line == KEPT and rollout.app.sessions == {}


@pytest.mark.parametrize("second_login", ["allowed", "is refused", "ends the first"])
@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_loss_in_the_cutover_stops_the_run_and_lets_it_go_back(rollout, old, new, second_login):
    rollout.app.second_login = second_login
    rollout.events["cutover"] = rollout.app.lose_sessions
    problem = rollout.plan(old, new).failure()
    assert "fails through nginx at step 2 (GET /me)" in problem.reason and not problem.stays
    assert rollout.done[-1] == "cutover" and rollout.last_line == LOST
    assert rollout.run.record.other_losses
    assert rollout.run.record.returning.has_lost_in_redis == (old == "clustered")


@pytest.fixture
def with_tokens(rollout):
    """The library has no session to count or to move."""
    rollout.app.has_tokens, rollout.app.has_library = True, False
    journey = [
        {"post": "/login", "takes": {"token": "(.+)"}},
        {"get": "/me", "headers": {"Token": "{token}"}, "shows": "Hello"},
    ]
    return partial(rollout.plan, journey=journey, visitors=0)


def test_release_that_rejects_the_tokens_of_the_old_jvm_is_undone(rollout, with_tokens):
    rollout.events["cutover"] = rollout.app.lose_sessions
    assert not with_tokens().failure().stays


def test_token_that_a_later_login_revokes_is_no_loss(rollout, with_tokens):
    rollout.app.second_login = "ends the first"
    assert with_tokens().go() == [] and rollout.last_line == KEPT


def test_app_that_issues_one_token_a_second_may_revoke_it_too(rollout, with_tokens):
    log_in, seconds = rollout.app.log_in, set()

    def log_in_unless_the_token_exists(place):
        if (second := int(time())) in seconds:
            return httpx.Response(403)
        seconds.add(second)
        return log_in(place)

    def revoke():
        rollout.run.shared_user.logins += 1
        rollout.app.lose_sessions()
        rollout.app.log_in = log_in_unless_the_token_exists

    rollout.app.second_login, rollout.events["stop"] = "ends the first", revoke
    assert with_tokens().go() == []


@pytest.mark.parametrize(("new", "action"), [("sticky", "stop"), ("clustered", "move")])
def test_run_does_not_go_back_if_that_would_restore_nothing(rollout, new, action):
    rollout.events[action] = rollout.app.lose_sessions
    assert rollout.plan("sticky", new).failure().stays


def test_release_that_empties_redis_gets_no_visitors(rollout):
    rollout.events["start"] = rollout.app.lose_sessions
    assert rollout.plan("clustered", "clustered").failure() and "cutover" not in rollout.done


def test_release_may_replace_one_that_crashes_meanwhile(rollout):
    rollout.events["start"] = rollout.app.lose_sessions
    assert rollout.plan().go() == [] and rollout.last_line == KEPT


def test_run_does_not_go_back_to_a_release_that_has_crashed_in_the_cutover(rollout):
    rollout.events["cutover"] = rollout.app.lose_sessions
    rollout.hosts.answers["look_at_slot"] = printed(SlotSnapshot(99))
    assert rollout.plan("sticky", "clustered").go() == [] and "has crashed" in rollout.last_line


@pytest.fixture
def other_stored_journey(rollout, monkeypatch):
    earlier = read_journey([{"get": "/static"}, *LOGIN])
    monkeypatch.setattr(
        Journeys, "_own_journey", lambda j, _, name: earlier if name == "old" else j.today
    )


@pytest.mark.usefixtures("other_stored_journey")
@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_stored_journey_excuses_no_loss_if_both_releases_pass_the_configured_one(rollout, old, new):
    rollout.events["cutover"] = rollout.app.lose_sessions
    assert rollout.plan(old, new).failure()


@pytest.mark.usefixtures("other_stored_journey")
@pytest.mark.parametrize("has_old_pages", [False, True])
def test_other_journey_excuses_a_failure_only_if_the_release_lacks_its_pages(
    rollout, has_old_pages
):
    def cut_over():
        rollout.app.lose_sessions()
        if not has_old_pages:
            rollout.app.pages.remove("/static")

    rollout.events = {"start": lambda: rollout.app.pages.add("/new"), "cutover": cut_over}
    rollout.plan(journey=[{"get": "/new"}, *LOGIN])
    if has_old_pages:
        assert rollout.failure()
    else:
        assert rollout.go() == [] and "different journeys" in rollout.last_line


@pytest.mark.usefixtures("other_stored_journey")
def test_swap_tries_a_moved_session_after_an_earlier_deploy_has_changed_the_journey(rollout):
    assert rollout.plan("sticky", "clustered").go() == []
    assert MOVED in [each.check for each in rollout.run.record.checks]


@pytest.mark.parametrize(
    ("old", "new", "left"),
    [
        ("sticky", "clustered", {}),
        ("sticky", "sticky", {}),
        ("clustered", "sticky", {"id": "f" * 10, "profile": Profile.STICKY}),
    ],
)
def test_run_that_heals_an_interrupted_restart_has_a_returning_visitor(rollout, old, new, left):
    site = rollout.plan(old, new).rollout.site
    backend = replace(site.backends[0], held_by="a-dead-run", **left)
    visitors = rollout.checks.returning
    visitors.arrive(replace(site, loaded=((backend,),)), rollout.rollout.plan)
    assert visitors.finish() == [] and rollout.last_line == KEPT


@pytest.mark.parametrize(("answers", "reason"), [(False, "not ready"), (True, "no visitors")])
def test_last_line_names_a_server_that_had_no_returning_visitor(rollout, answers, reason):
    site = rollout.plan(servers=2).rollout.site
    first, second = site.servers
    second = replace(second, slots=(replace(second.slots[0], answers=answers), second.slots[1]))
    site = replace(site, servers=(first, second), loaded=(site.loaded[0][:1],))
    rollout.checks.returning.arrive(site, rollout.rollout.plan)
    assert rollout.checks.returning.finish() == []
    assert "not fully checked" in rollout.last_line and reason in rollout.last_line


def test_visitor_arrives_once_a_suspended_slot_is_back(rollout):
    site = rollout.plan().rollout.site
    rollout.checks.returning.arrive(replace(site, servers=()), Plan())
    assert rollout.go() == [] and rollout.last_line == KEPT


def test_each_sticky_server_has_its_own_visitor(rollout):
    def lose_second_server():
        sessions = rollout.app.sessions
        rollout.app.sessions = {k: place for k, place in sessions.items() if place != "2" * 10}

    rollout.events["cutover"] = lose_second_server
    assert rollout.plan(servers=2).failure().host == "app2"


def test_rollback_is_completed_before_it_fails(rollout):
    rollout.events["cutover"] = rollout.app.lose_sessions
    assert rollout.plan(work="rollback").go() and rollout.done[-1] == "stop"


@pytest.mark.parametrize(("old", "new"), CHANGES)
def test_site_that_allows_losses_gets_the_verdict_on_sessions_that_the_plan_keeps(
    rollout, old, new
):
    rollout.events["cutover"] = rollout.app.lose_sessions
    assert rollout.plan(old, new, allow_session_loss=True).failure()


@pytest.mark.parametrize(
    ("old", "ports", "is_allowed", "excused"),
    [
        ("sticky", SIDE_BY_SIDE, True, set()),
        ("sticky", IN_PLACE, True, {"app1 (blue)"}),
        ("sticky", IN_PLACE, False, set()),
        ("local", SIDE_BY_SIDE, True, {"app1 (blue)"}),
    ],
)
def test_allowance_excuses_only_the_slots_that_the_plan_puts_at_risk(
    rollout, old, ports, is_allowed, excused
):
    rollout.plan(old, old, ports, visitors=0, allow_session_loss=is_allowed).go()
    assert rollout.run.record.excused_slots == excused


def test_printed_id_survives_a_rebuild_but_covers_no_later_deploy(rollout, monkeypatch):
    monkeypatch.setattr(Decision, "release", "1.0")
    rollout.events["cutover"] = rollout.app.lose_sessions
    advised = settings_in(rollout.plan().failure().lines[-1], after="may end, add `")
    assert rollout.plan(**advised).go() == [] and rollout.last_line == LOST
    assert rollout.run.record.excused_slots == {"app1 (blue)", "app1 (green)"}
    assert rollout.plan(new="clustered", **advised).failure()
    monkeypatch.setattr(Decision, "release", "1.1")
    assert rollout.plan(**advised).go() == []
    rollout.running = "revision 1.1.a"
    assert rollout.plan(**advised).failure()


@pytest.fixture
def cannot_read(rollout, monkeypatch):
    """Return a function that makes the new JVM fail on the sessions with these faults."""
    unreadable = Verdict(SESSIONS, "a session of the previous release can't be read")
    monkeypatch.setattr(HealthChecks, "verdict", lambda *_, **__: unreadable)

    plan = rollout.plan

    def plan_with_real_hosts(*arguments, **data):
        policy, run = plan(*arguments, **data).rollout.check_policy, rollout.run
        policy.run, policy.record = run, run.record
        del policy._prepare_for_unreadable
        return rollout

    monkeypatch.setattr(rollout, "plan", plan_with_real_hosts)

    def fail_with(*faults):
        rollout.hosts.answers["read_faults"] = printed(ReadFaults(faults))

    return fail_with


def test_id_of_a_changed_class_covers_that_change_only(rollout, cannot_read):
    cannot_read("shop.Cart:1")
    (*_, advice) = rollout.plan("clustered", "clustered").failure().lines
    assert "shop.Cart" in advice and "allow_unreadable" not in rollout.hosts.given
    advised = settings_in(advice, after="may end, add `")
    for faults in (["shop.Cart:2"], ["shop.Cart:1", "shop.User"], []):
        cannot_read(*faults)
        assert rollout.plan("clustered", "clustered", **advised).failure()
    cannot_read("shop.Cart:1")
    rollout.running = "revision other.a"
    assert rollout.plan("clustered", "clustered", **advised).go() == []
    assert rollout.hosts.given["allow_unreadable"]["faults"] == "shop.Cart:1"
    assert [each.is_accident for each in rollout.run.record.other_losses] == [False]


def test_rollback_ends_the_sessions_that_the_restored_release_cannot_read(rollout, cannot_read):
    cannot_read("shop.Cart:2")
    assert rollout.plan("clustered", "clustered", work="rollback").go() == []
    assert rollout.hosts.given["allow_unreadable"]["slot_ids"] and rollout.run.record.other_losses


def test_one_id_accepts_old_sessions_that_fail_for_an_unknown_cause(rollout, cannot_read):
    cannot_read()
    rollout.events["check"] = rollout.app.lose_sessions
    problem = rollout.plan("clustered", "clustered", allow_session_loss=True).failure()
    advised = settings_in(problem.lines[-1], after="may end, add `")
    assert rollout.plan("clustered", "clustered", **advised).go() == []
    assert rollout.run.record.may_end_unreadable


@pytest.mark.parametrize(
    ("is_allowed", "visitors", "fails"), [(False, 3, True), (True, 3, False), (False, 0, False)]
)
def test_redis_may_start_empty_only_if_that_is_allowed_or_harmless(
    rollout, is_allowed, visitors, fails
):
    rollout.plan("clustered", "clustered", visitors=visitors, allow_session_loss=is_allowed)
    returning = rollout.checks.returning
    returning.arrive(rollout.rollout.site, Plan())
    returning.tolerate_loss_in_redis()
    rollout.app.lose_sessions()
    assert bool(returning.finish()) == fails


@pytest.mark.parametrize("is_allowed", [False, True])
def test_uncounted_move_out_of_redis_excuses_a_loss_only_if_losses_are_allowed(rollout, is_allowed):
    site = rollout.plan("clustered", "clustered", allow_session_loss=is_allowed).rollout.site
    returning, slots = rollout.checks.returning, tuple(site.slots[:1])
    returning.arrive(site, Plan())
    rollout.run.record.lost_by_candidate[slots[0].key] = None
    returning.note(Step(Action.START, slots, owners=slots))
    rollout.app.lose_sessions()
    assert bool(returning.finish()) != is_allowed


@pytest.mark.parametrize("cookie", ["JSESSIONID", "NAMED_IN_THE_JAR"])
def test_start_page_shows_a_loss_by_its_new_cookie(rollout, cookie):
    rollout.app.cookie, rollout.events["cutover"] = cookie, rollout.app.lose_sessions
    assert "expected the same session" in rollout.plan(journey=[]).failure().reason


@pytest.mark.parametrize(
    ("data", "reason"),
    [
        ({"journey": [{"get": "/me"}]}, "Set a journey that logs in"),
        ({"journey": [LOGIN[0], {"get": "/static", "shows": "Hello"}]}, "passes without one"),
        (
            {"journey": [LOGIN[0], {"get": "/from-database?{unique}", "shows": "{unique}"}]},
            "passes without one",
        ),
        ({"maintenance": True}, "maintenance mode"),
        ({"old": "clustered", "ports": IN_PLACE}, "sessions that the plan keeps"),
        ({"visitors": 0, "ports": IN_PLACE}, "no real visitor had a session"),
    ],
)
def test_last_line_says_why_sessions_were_not_checked(rollout, data, reason):
    rollout.events["cutover"] = rollout.app.lose_sessions
    assert rollout.plan(**data).go() == []
    assert rollout.last_line.startswith(SESSIONS_NOT_CHECKED)
    assert reason in rollout.last_line


def test_restart_in_place_must_keep_a_session_that_the_library_has_agreed_to_save(rollout):
    rollout.events["start"] = rollout.app.lose_sessions
    assert rollout.plan(ports=IN_PLACE).failure()
    rollout.app.has_library = False
    assert rollout.plan(ports=IN_PLACE).go() == [] and rollout.last_line.startswith(
        SESSIONS_NOT_CHECKED
    )


@pytest.mark.parametrize("second_login", ["is refused", "ends the first"])
def test_login_of_the_health_check_is_not_blamed_on_a_restart(rollout, second_login):
    rollout.app.second_login = second_login
    assert rollout.plan(ports=IN_PLACE).go() == [] and "login" in rollout.last_line


def test_two_servers_can_free_the_test_user_at_once(rollout):
    visitors = rollout.plan("clustered", "clustered").rollout.checks.returning
    rollout.events["start"] = lambda: Group().map(lambda _: visitors.free_test_user(), range(2))
    assert rollout.go() == [] and rollout.last_line == KEPT


@pytest.mark.parametrize(
    ("status", "later", "result"),
    [
        (502, None, KEPT),
        (429, None, KEPT),
        (401, 401, "not checked"),
        (500, 500, LOST),
        ("unreachable", "unreachable", "not checked"),
    ],
)
def test_fault_that_hits_everybody_is_left_to_the_watch(rollout, status, later, result):
    rollout.events["cutover"] = lambda: setattr(rollout.app, "status_of_nginx", status)
    rollout.events["watch"] = lambda: setattr(rollout.app, "status_of_nginx", later)
    assert bool(rollout.plan().go()) == (result == LOST) and result in rollout.last_line


@pytest.mark.parametrize(("old", "ports"), [("sticky", SIDE_BY_SIDE), ("clustered", IN_PLACE)])
def test_one_session_must_work_on_all_servers_before_the_cutover(rollout, old, ports):
    rollout.app.is_bound_to_server = True
    problem = rollout.plan(old, "clustered", ports, servers=2).failure()
    assert "a session from app1 fails on app2" in problem.reason and "cutover" not in rollout.done


@pytest.mark.parametrize(("moved", "is_owed"), [(0, False), (3, False), (0, True)])
def test_swap_is_watched_again_if_sessions_have_moved_or_a_watch_is_owed(rollout, moved, is_owed):
    rollout.plan("sticky", "clustered").rollout.progress.record.moved_sessions["app1"] = moved
    rollout.checks.owes_watch = is_owed
    assert rollout.go() == []
    assert rollout.done[-2:] == ["watch_moved" if moved or is_owed else "route", "stop"]


@pytest.mark.parametrize("is_lost", [False, True])
def test_patch_fails_if_the_update_has_ended_the_sessions(rollout, monkeypatch, is_lost):
    run = rollout.plan("clustered", "clustered", work="patch").run
    observer = Mock(**{"site.return_value": site_of(run.cluster.app[:1], Profile.CLUSTERED, 3)})
    for module in (session_check, host_patch):
        monkeypatch.setattr(module, "Observer", lambda run: observer)
    monkeypatch.setattr(host_patch, "lasting_problems", lambda *_: [])
    patch = host_patch.HostPatch(run, run.cluster.redis[0], Updates())
    patch._update = lambda updates: is_lost and rollout.app.lose_sessions()
    with pytest.raises(RefusedError, match=SESSION_LOST) if is_lost else nullcontext():
        patch._update_and_resume_service()
    assert rollout.last_line == (LOST if is_lost else KEPT)


@pytest.mark.parametrize("is_lost", [False, True])
def test_handover_is_tried_with_a_test_session(rollout, is_lost):
    rollout.plan()
    (server,) = site_of(rollout.run.cluster.app[:1], Profile.STICKY, 3).servers
    offer = rollout.app.lose_sessions if is_lost else lambda: None
    with pytest.raises(BrokenCopyError) if is_lost else nullcontext():
        assert not rollout.checks.try_handover(server.slots[0], server.slots[0], offer)
