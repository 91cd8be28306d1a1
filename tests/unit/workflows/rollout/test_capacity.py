"""A deploy is refused if its move of sessions, or the move back, can't fit.

The figures are those of the sample app on a host of 1 GB (.github/details/sessions.md).
"""

import re
from dataclasses import replace

import pytest
from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State

from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.agent.queries.list_sessions import SessionIds
from roles.agent.slots.inspection import RedisFit
from session_cluster.commands.deploy.rollout import new_rollout
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.room import Load, Move, Resource, shortages
from session_cluster.runs import run_of
from session_cluster.shared.catalog import DEPLOY
from tests.advice import settings_in
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST, group_data

PICTURE, SMALL = 2_000_000, 1000
IDLE_MB, REDIS_ADDRESS = 216, "192.0.2.11"
SHUTDOWN = "spring.lifecycle.timeout-per-shutdown-phase"
OTHER_PROFILE = {"sticky": "clustered", "clustered": "sticky"}


class SmallSite:
    """App servers, of which the first also runs nginx and Redis."""

    def __init__(self, hosts, jar, profile, sessions, size=PICTURE, memory_mb=1024, servers=1):
        self.hosts, self.jar, self.profile = hosts, jar, profile
        self.names = [f"app{number}" for number in range(1, servers + 1)]
        in_heap, in_redis = (sessions // servers, 0) if profile == "sticky" else (0, sessions)
        jvm_mb = IDLE_MB + min(in_heap * (size + 2000) * 6 // 5 >> 20, 470)
        used = (1 << 20) + in_redis * (size + 2000)
        redis = [
            *("redis_listens 6379", f"redis_used_bytes {used}", f"sessions_in_redis {in_redis}"),
            *(f"redis_session_bytes {size + 2000}", f"redis_expiring_keys {in_redis}"),
        ]
        slot = [
            *("state active", "revision 0ld.1", "release 0ld", f"profile {profile}", "port 8080"),
            *("id 0123456789", "process 7", "listens yes", f"sessions {in_heap}", "unsaveable 0"),
            *(f"mb {jvm_mb}", f"start_mb {IDLE_MB}"),
        ]
        if profile == "sticky":
            slot += ["can_give yes", "needs_inspection yes"]
        else:
            slot += ["can_take yes", f"session_store spring:session plain {REDIS_ADDRESS}:6379"]
        for name in self.names:
            available = memory_mb - jvm_mb - (used >> 20 if name == "app1" else 0)
            hosts.all_facts[name] = [
                *(f"memory_mb {memory_mb}", f"available_mb {available}", *FRESH_HOST.splitlines()),
                *("release 0ld", f"profile {profile}", "active yes", "answered 200"),
                *(f"blue_{line}" for line in slot),
                *(redis if name == "app1" else ()),
            ]
        fit = RedisFit(is_tested_for_redis=True, kilobytes=in_heap * size // 1024)
        self.inspect(SlotInspection(0, redis_fit=fit))
        hosts.answers["list_sessions"] = printed(SessionIds(()))

    def inspect(self, result):
        self.hosts.answers["inspect_slots"] = printed(Inspections(result))

    def report(self, name, value=None):
        """Replace a fact of app1, or remove it."""
        others = [each for each in self.hosts.all_facts["app1"] if not each.startswith(f"{name} ")]
        self.hosts.all_facts["app1"] = others + ([] if value is None else [f"{name} {value}"])
        return self

    def run(self, **data):
        app = [(name, {"ssh_hostname": f"192.0.2.1{name[-1]}"}) for name in self.names]
        groups = {"lb": app[:1], "app": app, "redis": app[:1]}
        defaults = {"app_jar": self.jar, "session_profile": OTHER_PROFILE[self.profile]}
        inventory = Inventory(
            (self.names, group_data("all")),
            override_data=defaults | data,
            **{group: (members, group_data(group)) for group, members in groups.items()},
        )
        State(inventory, Config())
        return run_of(inventory, DEPLOY)

    def plan(self, **data):
        run = self.run(**data)
        return new_rollout(run).plan

    def refusal(self, **data):
        return self.plan(**{"restarts": "in_place"} | data).refusal


@pytest.fixture
def site(hosts, tmp_path):
    jar = str(write_jar(tmp_path / "site.jar"))
    return lambda *arguments, **options: SmallSite(hosts, jar, *arguments, **options)


@pytest.fixture(params=list(OTHER_PROFILE))
def profile(request):
    return request.param


@pytest.mark.parametrize(("sessions", "fits"), [(0, True), (100, True), (115, True), (135, False)])
def test_swap_in_place_is_refused_near_the_hosts_limit(site, profile, sessions, fits):
    refusal = site(profile, sessions).refusal()
    assert not refusal if fits else "MB of memory, and has 102" in refusal


def test_each_way_out_of_a_shortage_of_memory_works(site, profile):
    refusal = site(profile, 150).refusal()
    assert "Give app1 more memory" in refusal
    assert not site(profile, 150).refusal(**settings_in(refusal, after="add --data"))
    assert not site(profile, 150, memory_mb=2048).refusal()
    fitting = int(re.search(r"at most (\d+)", refusal)[1])
    assert not site(profile, fitting).refusal() and site(profile, fitting + 4).refusal()


def test_two_jvms_need_more_memory_than_one(site, profile):
    assert not site(profile, 50).refusal(restarts="side_by_side")
    refusal = site(profile, 100).refusal(restarts="side_by_side")
    assert not site(profile, 100).refusal(**settings_in(refusal, after="Set "))


@pytest.mark.parametrize(("sessions", "method"), [(50, "blue-green"), (100, "in place")])
def test_swap_restarts_in_place_if_two_jvms_leave_no_memory(site, profile, sessions, method):
    plan = site(profile, sessions).plan()
    assert list(plan.methods) == [method] and not plan.refusal


@pytest.mark.parametrize("restarts", ["in_place", "side_by_side"])
def test_redis_has_all_sessions_and_each_server_only_its_share(site, profile, restarts):
    assert not site(profile, 80, servers=2).refusal(restarts=restarts)
    refusal = site(profile, 190, servers=2).refusal(restarts=restarts)
    assert set(re.findall(r"(app\d) needs", refusal)) == {"app1"}


@pytest.mark.parametrize("restarts", ["in_place", "side_by_side"])
def test_sessions_from_redis_must_fit_into_the_heap(site, restarts):
    def refusal(percent):
        roomy = site("clustered", 400, memory_mb=8192)
        return roomy.refusal(restarts=restarts, app_heap_percent=percent)

    needed = int(re.search(r"give the app (\d+) MB", refusal(10))[1])
    assert not refusal(needed * 100 // 8192 + 1)


@pytest.mark.parametrize(("percent", "fits"), [(50, True), (40, False)])
def test_release_in_place_needs_a_heap_for_the_saved_sessions(site, percent, fits):
    refusal = site("sticky", 205).refusal(session_profile="sticky", app_heap_percent=percent)
    assert not refusal if fits else "MB of heap" in refusal


@pytest.mark.parametrize(("after", "free_mb"), [("sticky", 190), ("clustered", 700)])
def test_saved_sessions_must_fit_on_the_disk(site, after, free_mb):
    def refusal(free):
        return site("sticky", 100).report("free_mb", f"/var {free}").refusal(session_profile=after)

    assert "disk space" in refusal(free_mb) and not refusal(free_mb + 80)


def test_export_must_end_within_the_stops_time_limit(site, profile):
    assert not site(profile, 40_000, SMALL).refusal()
    many = site(profile, 80_000, SMALL, memory_mb=2048)
    refusal = many.refusal()
    assert "s for the old JVM's stop, and has 70" in refusal
    assert not many.refusal(restarts="side_by_side")
    phase = re.search(f'"{SHUTDOWN}": "(\\w+)"', refusal)[1]
    waiting = settings_in(refusal.replace(".\n", ". "), after="wait longer with")
    assert not many.refusal(spring_properties={SHUTDOWN: phase}, **waiting)


def test_running_jvm_keeps_its_limits_until_a_deploy_has_raised_them(site):
    raised = {"spring_properties": {SHUTDOWN: "40s"}, "readiness_timeout": 300}
    many = site("clustered", 80_000, SMALL, memory_mb=2048)
    assert "Deploy that change first" in many.report("blue_stop_seconds", 70).refusal(**raised)
    assert not many.report("blue_stop_seconds", 130).refusal(**raised)
    large = site("clustered", 400, memory_mb=8192)
    assert "MB of heap, and has 800" in large.report("blue_heap_options", "-Xmx800m").refusal()


def test_memory_of_the_jvm_for_the_class_archive_is_available(site):
    busy = site("sticky", 100).report("available_mb", 300)
    assert busy.refusal() and not busy.report("archiving_mb", 280).refusal()


def test_sessions_that_redis_could_not_count_in_time_are_not_taken_for_none(site):
    many = site("clustered", 80_000, SMALL).report("sessions_in_redis")
    assert "80000 sessions" in many.report("redis_session_bytes").refusal()


def test_sessions_that_the_jvm_could_not_measure_are_not_taken_for_empty(site):
    full = site("sticky", 150)
    full.inspect(SlotInspection(0, unchecked=150))
    assert "MB of memory" in full.refusal()


def test_caches_in_redis_are_not_taken_for_sessions(site):
    cached = site("clustered", 10, memory_mb=2048).report("redis_used_bytes", 800 << 20)
    assert not cached.refusal()


def test_tight_host_is_not_refused_for_a_few_small_sessions(site, profile):
    assert not site(profile, 500, SMALL).report("available_mb", 20).refusal()


def test_sessions_that_drain_need_no_room(site, profile):
    assert not site(profile, 150).refusal(restarts="side_by_side", handover=False)


def test_redis_on_a_host_of_its_own_needs_memory_too():
    move = Move(host="redis1", in_redis=Load(400, 800), is_into_redis=True, disk_mb=9000)
    assert not shortages([replace(move, memory_mb=950)])
    assert [each.resource for each in shortages([replace(move, memory_mb=850)])] == [
        Resource.MEMORY
    ]


@pytest.mark.parametrize(
    ("limit_mb", "percent", "room_mb"),
    [(409, None, 387), (6, None, 4), (600, None, 569), (6, 30, 290), (0, None, None)],
)
def test_redis_has_the_room_of_the_limit_that_it_will_run_with(site, limit_mb, percent, room_mb):
    small = site("sticky", 0).report("redis_memory_mb", 409)
    run = small.report("redis_limit_bytes", limit_mb << 20).run(redis_memory_percent=percent)
    room_kb = Observer(run).site().redis_room_kb
    assert (room_kb and room_kb // 1024) == room_mb
