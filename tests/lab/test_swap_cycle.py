"""The flag works in both directions: visitors get the same responses as from an untouched site."""

import json
import re
import shlex
import signal
from contextlib import contextmanager
from dataclasses import dataclass
from zipfile import ZipFile

import pytest

from lab.counting import JOURNEY, counter_data, counter_jar
from lab.story import ask_redis
from lab.topology import Topology
from session_cluster.shared.cluster.paths import Paths
from tests.apps.local_app import local_app
from tests.lab.interrupting import started_deploy
from tests.lab.releases import with_properties
from tests.lab.rig import APP, WORKER, Rig, wait_until
from tests.lab.twins import Twin, shopping

CLUSTERED = "session_profile=clustered"
TWO_SERVERS = Topology(f"session-cycle{WORKER}", "bookworm", {"lb": 1, "app": 2, "redis": 1})
ONE_VM = Topology(f"session-cycle{WORKER}", "bookworm", {"app": 1})
ONE_SMALL_VM = Topology(f"session-cycle{WORKER}", "bookworm", {"app": 1}, memory_gb=1)
SWEEP = pytest.mark.sweep
# Spring Boot 2.7 always uses the indexed repository.
INDEXED = "spring.session.data.redis.repository-type=indexed"
JSON = "json=with-logins"
COOKIE_IN_JAR = "server.servlet.session.cookie.name=DESK"
COOKIE_BY_BEAN = "cookie.bean=DESK"
LAZY = "spring.main.lazy-initialization=true"


@dataclass
class Site:
    rig: Rig
    urls: tuple[str, str]
    settings: tuple[str, ...]
    jar_without_spring_session: str

    def visitors(self, number):
        return [Twin(*self.urls) for _ in range(number)]

    def run(self, *data, script="deploy.py"):
        output = self.rig.deploy_well(*self.settings, *data, script=script).output
        print(output)
        return output

    def assert_one_jvm_per_server(self, profile):
        for server in self.rig.members("app"):
            slots = self.rig.slots(server)
            assert list(slots) == ["active"] and slots["active"]["store"] == profile
            assert self.rig.run(server, "pgrep -fc '[D]session-cluster.port='") == "1\n"

    def sessions_in_memory(self):
        reports = (self.rig.run(s, "cat /run/*@*/sessions") for s in self.rig.members("app"))
        return [int(re.search(r"live (\d+)", report)[1]) for report in reports]


def without_spring_session(jar, copy):
    """Remove the libraries that store sessions in Redis. The app's code needs the interfaces."""
    with ZipFile(jar) as source, ZipFile(copy, "w") as target:
        for entry in source.infolist():
            if not re.search("session-data-redis|spring-boot-session", entry.filename):
                target.writestr(entry, source.read(entry))
    return copy


@contextmanager
def two_sites(folder, boot, topology, properties=(), path="", restarts="auto"):
    lines = ["csrf=true", "logins.most=-1", *properties]
    lines += [f"server.servlet.context-path={path}"] if path else []
    jar = with_properties(folder / "new.jar", counter_jar(boot), "\n".join(lines))
    old_jar = without_spring_session(folder / "new.jar", folder / "old.jar")
    journey = "journey=" + json.dumps(JOURNEY).replace('"/', f'"{path}/')
    settings = (*counter_data(boot), jar, journey, f"restarts={restarts}")
    if path:
        settings += (f"spring_properties={json.dumps({'server.servlet.context-path': path})}",)
    options = ("--spring.session.store-type=none", "--server.servlet.session.timeout=2h")
    with local_app(folder, old_jar, *options) as untouched, Rig(topology).running() as rig:
        yield Site(rig, (rig.url + path, untouched + path), settings, f"app_jar={old_jar}")


def case(name, *values, marks=()):
    return pytest.param(values, id=name, marks=marks)


@pytest.mark.parametrize(
    "variant",
    [
        case("4, context path, cookie by a bean", "4", TWO_SERVERS, [COOKIE_BY_BEAN], "/shop"),
        case(
            "2.7, JSON, indexed, cookie in the JAR, in place",
            *("2.7", TWO_SERVERS, [JSON, COOKIE_IN_JAR], "", "in_place"),
        ),
        case("2.7, context path", "2.7", TWO_SERVERS, [], "/shop", marks=SWEEP),
        case("4, indexed, lazy", "4", TWO_SERVERS, [INDEXED, LAZY, COOKIE_IN_JAR], marks=SWEEP),
        case("4, 1 GB, in place", "4", ONE_SMALL_VM, [], "", "in_place", marks=SWEEP),
    ],
)
def test_visitors_cannot_tell_swaps_and_their_rollback_from_an_untouched_site(variant, tmp_path):
    with two_sites(tmp_path, *variant) as site:
        site.run(site.jar_without_spring_session)
        idle, returning, busy, logged_out = [], [], site.visitors(3), []
        for profile, script, data in (
            ("clustered", "deploy.py", [CLUSTERED]),
            ("sticky", "rollback.py", [CLUSTERED]),
            ("clustered", "deploy.py", [CLUSTERED]),
            ("sticky", "deploy.py", ["watch_seconds=3"]),
        ):
            idle += site.visitors(4)
            returning += site.visitors(3)
            with shopping(busy):
                output = site.run(*data, script=script)
            assert ", 0 ended." in output and ", 0 failed" in output
            assert f" {len(idle + returning + busy)} moved, 0 still on the old release" in output
            assert "returning visitor" in output and "Sessions were not" not in output
            site.assert_one_jvm_per_server(profile)
            for visitor in returning:
                visitor.shop()
            logged_out.append(returning.pop().log_out_and_keep_cookies())
            assert all(visitor.is_logged_out() for visitor in logged_out)

        assert min(site.sessions_in_memory()) > 0
        site.rig.verify_well(*site.settings)
        assert site.rig.deploy_well(*site.settings).changed == {}
        site.rig.run(site.rig.topology.hosts[-1].name, "systemctl stop redis-server")
        # The sessions must also stay with their server in the next release.
        site.run("release_label=next")
        for visitor in idle + returning + busy:
            visitor.shop()
        assert all(visitor.is_logged_out() for visitor in logged_out)


def test_run_that_is_killed_during_either_move_loses_no_session_and_revives_no_logout(tmp_path):
    with two_sites(tmp_path, "4", TWO_SERVERS) as site:
        rig = site.rig
        site.run()
        idle, busy, logged_out = site.visitors(60), site.visitors(3), []
        for profile, phase in (("clustered", "move"), ("sticky", "take")):
            data = (*site.settings, f"session_profile={profile}")
            with shopping(busy):
                with started_deploy(rig, *data, until="Move the sessions") as deploy:
                    # The kill comes as soon as a JVM has the order to move sessions.
                    has_order = f"grep -qs '^{phase} ' /etc/*/move"
                    rig.run("app1", f'timeout 60 sh -c "until {has_order}; do sleep 0.02; done"')
                    deploy.send(signal.SIGKILL)
                assert "draining" in rig.slots()
                logged_out += [idle.pop().log_out_and_keep_cookies() for _ in range(4)]
                idle += site.visitors(4)
                rig.deploy_well(*data)
            site.assert_one_jvm_per_server(profile)
            for visitor in idle:
                visitor.shop()
            assert all(visitor.is_logged_out() for visitor in logged_out)
        assert not rig.session_keys()

        # The swap to sticky has closed Redis's port, and the settings still say sticky.
        site.run(script="rollback.py")
        site.assert_one_jvm_per_server("clustered")
        for visitor in idle:
            visitor.shop()
        assert all(visitor.is_logged_out() for visitor in logged_out)


def crash_when_sessions_have_moved(rig, profile):
    """Kill the JVM with this profile as soon as Redis has gained or lost twenty keys."""
    (slot,) = (each for each in rig.slots().values() if each["store"] == profile)
    keys = f"$(REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli dbsize)"
    script = f"""
        before={keys}
        until moved=$(({keys} - before)); [ ${{moved#-}} -ge 20 ]; do sleep 0.01; done
        kill -9 {slot["process"]}
    """
    rig.run("app1", shlex.join(["timeout", "120", "sh", "-c", script]))


@SWEEP
@pytest.mark.parametrize("crashing", ["clustered", "sticky"])
def test_jvm_that_crashes_during_either_move_ends_only_sessions_in_its_memory(crashing, tmp_path):
    with two_sites(tmp_path, "4", ONE_VM) as site:
        site.run()
        idle, logged_out = [], []
        for profile in ("clustered", "sticky"):
            idle += site.visitors(150 - len(idle))
            logged_out += [idle.pop().log_out_and_keep_cookies() for _ in range(4)]
            data = (*site.settings, f"session_profile={profile}", "watch_seconds=5")
            with started_deploy(site.rig, *data, until="Watch") as deploy:
                crash_when_sessions_have_moved(site.rig, crashing)
                in_redis = ask_redis(site.rig, "KEYS spring:session:sessions:*")
                output = "".join(deploy.printed) + "".join(deploy.lines())
            print(output)
            stored = [visitor for visitor in idle if visitor.session_id in in_redis]
            assert 0 < len(stored) < len(idle), "the crash has missed the move"
            if crashing == "sticky":
                idle = stored
                assert "a crash of their JVM ends them" in output and ", 0 ended." not in output
                assert profile == "sticky" or "an unknown number moved" in output
            wait_until(lambda: "not ready" not in site.rig.status().output)
            logged_out += [idle.pop().log_out_and_keep_cookies() for _ in range(4)]
            site.run(f"session_profile={profile}")
            site.assert_one_jvm_per_server(profile)
            for visitor in idle:
                visitor.shop()
            assert all(visitor.is_logged_out() for visitor in logged_out)


@SWEEP
def test_draining_ends_although_visitors_return_with_expired_cookies(tmp_path):
    one_server = Topology(TWO_SERVERS.name, "bookworm", {"lb": 1, "app": 1, "redis": 1})
    with two_sites(tmp_path, "4", one_server) as site:
        data = ("session_timeout=1m", "handover=false")
        site.run(*data, CLUSTERED)
        visitors = site.visitors(3)
        with shopping(visitors):
            site.run(*data, site.jar_without_spring_session)
            output = site.run(*data, script="drain.py")
        assert "the active release has no Spring Session for Redis" in output
        assert site.rig.slots()["draining"]["store"] == "clustered" and site.rig.session_keys()

        poller, *others = (visitor.log_out_and_keep_cookies() for visitor in visitors)
        for visitor in others:
            visitor.log_in()
        with shopping(others):
            wait_until(lambda: poller.is_logged_out() and "draining" not in site.rig.slots())
        site.rig.verify_well(*site.settings, *data, site.jar_without_spring_session)


@SWEEP
def test_restart_in_place_puts_the_sessions_back_into_redis_if_the_release_fails(tmp_path):
    with two_sites(tmp_path, "4", TWO_SERVERS, restarts="in_place") as site:
        site.run(CLUSTERED)
        idle, busy = site.visitors(12), site.visitors(3)
        with shopping(busy):
            failed = site.rig.deploy(*site.settings, 'app_environment={"LOGINS_MOST": "many"}')
        assert failed.exit_code == 1 and ", 0 ended." in failed.output, failed.output
        site.assert_one_jvm_per_server("clustered")

        # Redis is lost after the run has listed the sessions: it lets the JVM delete none.
        ask_redis(site.rig, f"ACL SETUSER {APP} -del")
        failed = site.rig.deploy(*site.settings)
        ask_redis(site.rig, f"ACL SETUSER {APP} +del")
        assert failed.exit_code == 1 and "because Redis has failed" in failed.output, failed.output
        for visitor in idle + busy:
            visitor.shop()
