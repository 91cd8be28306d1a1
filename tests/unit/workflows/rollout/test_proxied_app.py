"""What nginx knows about the app during a run."""

from pathlib import Path
from zipfile import ZipFile

import pytest

from roles.engine.errors import RefusedError
from session_cluster.rollout.routing import Router
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.role import FRESH_HOST


def jar_with(folder: Path, management_property: str) -> str:
    path = write_jar(folder / "site.jar")
    with ZipFile(path, "a") as jar:
        jar.writestr("BOOT-INF/lib/spring-boot-actuator-4.1.2.jar", "")
        jar.writestr("BOOT-INF/classes/application.properties", f"management.{management_property}")
    return str(path)


def test_port_in_the_jar_is_refused_before_any_change(hosts, tmp_path):
    with pytest.raises(RefusedError, match="Set readiness_port"):
        hosts.run(app_jar=jar_with(tmp_path, "server.port=9090"), readiness_path="/")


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
