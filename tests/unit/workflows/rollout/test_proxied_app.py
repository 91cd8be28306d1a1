"""The app's paths that nginx blocks during a run."""

import re
from pathlib import Path
from zipfile import ZipFile

import pytest

from roles.engine.errors import RefusedError
from roles.lb.backends import Backend
from roles.lb.steps import Routing, installed_files
from roles.profile import Profile
from session_cluster.rollout.routing import Router
from session_cluster.shared.run.decision import ANY_SERVER
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import KEPT_REVISIONS
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.lb import backends
from tests.unit.doubles.role import FRESH_HOST

SHOP = {"server.servlet.context-path": "/shop"}


def jar_with(folder: Path, management_property: str) -> str:
    path = write_jar(folder / "site.jar")
    with ZipFile(path, "a") as jar:
        jar.writestr("BOOT-INF/lib/spring-boot-actuator-4.1.2.jar", "")
        jar.writestr("BOOT-INF/classes/application.properties", f"management.{management_property}")
    return str(path)


def blocked(run: Run, is_final: bool = False) -> set[str]:
    """Return the Actuator paths that nginx blocks, of those in these tests."""
    app = Router(run).proxied_app(is_final)
    routing = Routing(run.cluster.lb, backends(), app, is_final=is_final)
    _, site, *_ = installed_files(run, run.cluster.lb[0], routing)
    patterns = re.findall(r'location ~ "(.*)"', site.text)
    paths = ("/actuator", "/shop/actuator", "/old")
    return {path for path in paths for pattern in patterns if re.search(pattern, path)}


def test_old_actuator_paths_stay_blocked_during_the_rollout(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), "actuator :8080/old"]
    hosts.all_facts["app2"] = [*FRESH_HOST.splitlines(), "actuator 127.0.0.1:9090/actuator"]
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")), spring_properties=SHOP)
    assert blocked(run) == {"/shop/actuator", "/old"}
    assert blocked(run, is_final=True) == {"/shop/actuator"}


def test_rollback_blocks_actuator_path_of_restored_revision(hosts: AnsweringHosts) -> None:
    kept = [
        f"{line} :8080/old" if line.startswith("revisions 0ld") else line for line in KEPT_REVISIONS
    ]
    for server in ("app1", "app2"):
        hosts.all_facts[server] = [*FRESH_HOST.splitlines(), *kept, "actuator :8080/shop/actuator"]
    run = hosts.run("rollback", spring_properties=SHOP)
    assert blocked(run) == {"/shop/actuator", "/old"}
    assert blocked(run, is_final=True) == {"/shop/actuator", "/old"}


def test_path_in_the_jar_is_blocked_and_stored_for_rollbacks(hosts, tmp_path):
    run = hosts.run(app_jar=jar_with(tmp_path, "endpoints.web.base-path=/old"), readiness_path="/")
    assert blocked(run, is_final=True) == {"/actuator", "/old"}
    assert "# Actuator: :8080/old\n" in run.decision.revision_files(ANY_SERVER)["environment"]


def test_port_in_the_jar_is_refused_before_any_change(hosts, tmp_path):
    with pytest.raises(RefusedError, match="Set readiness_port"):
        hosts.run(app_jar=jar_with(tmp_path, "server.port=9090"), readiness_path="/")


def test_path_of_a_draining_release_stays_blocked(hosts, tmp_path):
    old = ["revisions a.1 a x sticky :8080/old", "blue_id 1", "blue_revision a.1"]
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *old]
    router = Router(hosts.run(app_jar=str(write_jar(tmp_path / "site.jar"))))
    draining = Backend("1", "192.0.2.11:8080", Profile.STICKY, "draining")
    assert router.proxied_app(True, [draining]).actuators == {"/actuator", "/old"}
    assert router.proxied_app(True, []).actuators == {"/actuator"}


@pytest.mark.parametrize(
    ("on_server", "on_lb", "has_swapped"),
    [
        ([], [], False),
        (["revisions a.1 a x sticky"], [], True),
        ([], ["backend 0123456789 192.0.2.11:8080 sticky active 0"], True),
        ([], ["backend 0123456789 192.0.2.11:8080 none out 0"], False),
        ([], ["cookie_of_profile sticky", "cookie_of_profile clustered DESK"], True),
    ],
)
def test_any_host_can_show_that_the_site_has_swapped(
    hosts, tmp_path, on_server, on_lb, has_swapped
):
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *on_server]
    hosts.all_facts["192.0.2.1"] = [*FRESH_HOST.splitlines(), *on_lb]
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")), session_profile="clustered")
    app = Router(run).proxied_app(is_final=True)
    assert app.has_swapped == has_swapped
    assert app.cookies.of_profiles == ({"clustered": "DESK"} if on_lb[1:] else {})


def test_cookie_names_come_from_the_hosts_and_from_the_slots_that_the_run_accepts(hosts, tmp_path):
    kept = [
        "revisions a.1 a x clustered",
        "revisions b.1 b x clustered",
        "history a.1",
        "history b.1",
    ]
    names = ["cookie_of a.1 OLDER", "cookie_of b.1 NEWER", "blue_id 1", "blue_cookie BEFORE"]
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *kept, *names]
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")))
    router = Router(run)
    assert router.proxied_app(True).cookies.of_profiles == {"clustered": "NEWER"}
    assert router.proxied_app(True).cookies.of_slots["1"] == "BEFORE"
    run.record.cookies["1"] = "AFTER"
    assert router.proxied_app(True).cookies.of_slots["1"] == "AFTER"
