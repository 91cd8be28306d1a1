"""Problems and warnings that the preflight check finds in an app."""

from pathlib import Path
from typing import Any
from zipfile import ZipFile

import pytest

from roles.app.redis_needs import RedisNeed
from roles.engine.errors import RefusedError
from session_cluster.commands.deploy.warnings import announced_app_warnings
from session_cluster.shared.cluster import redis_use
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import RUNNING, UPLOAD
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.role import FRESH_HOST

PROFILES = "BOOT-INF/classes/application.yml", "spring.profiles.active: secure"
BOOT = "BOOT-INF/lib/spring-boot-4.0.0.jar", ""
ACTUATOR = "BOOT-INF/lib/spring-boot-actuator-4.0.0.jar", ""
SESSION = "BOOT-INF/lib/spring-session-data-redis-4.0.0.jar", ""


def app(folder: Path, *files: tuple[str, str]) -> str:
    jar = write_jar(folder / "shop.jar")
    with ZipFile(jar, "a") as archive:
        for name, text in files:
            archive.writestr(name, text)
    return str(jar)


@pytest.mark.parametrize(
    ("files", "data", "message"),
    [
        ([PROFILES], {}, "app_jar runs with the Spring profile secure"),
        ([PROFILES], {"spring_profiles": "prod"}, None),
        ([BOOT, SESSION], {}, None),
        ([BOOT, ACTUATOR], {}, "app_jar has no Spring Session, which stores the sessions in Redis"),
        ([BOOT, ACTUATOR], {"session_profile": "sticky"}, None),
        ([BOOT, ACTUATOR], {"journey": [{"get": "/"}]}, None),
        ([BOOT, ACTUATOR, SESSION], {}, None),
    ],
)
def test_new_app_that_would_fail_is_refused(
    hosts: AnsweringHosts,
    tmp_path: Path,
    files: list[tuple[str, str]],
    data: dict[str, Any],
    message: str | None,
) -> None:
    run = hosts.run(app_jar=app(tmp_path, *files), **data)
    if message is None:
        announced_app_warnings(run)
        return
    with pytest.raises(RefusedError) as refused:
        announced_app_warnings(run)
    assert str(refused.value).startswith(message)


def test_running_app_is_accepted_with_a_warning(hosts: AnsweringHosts, tmp_path: Path) -> None:
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), "healthy 0123"]
    message = " ".join(announced_app_warnings(hosts.run(app_jar=app(tmp_path, PROFILES))))
    assert "spring_profiles=secure" in message
    assert "journey" not in message


def test_new_app_with_the_sample_apps_journey_gets_a_warning(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    (message,) = announced_app_warnings(hosts.run(app_jar=app(tmp_path), journey=UPLOAD))
    assert message.startswith("The journey is the sample app's, which uploads a picture to /image.")


def test_new_app_without_a_journey_is_told_what_one_would_add(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    (message,) = announced_app_warnings(hosts.run(app_jar=app(tmp_path)))
    assert message.startswith("The health checks only request the start page.")


def test_annotation_that_forces_redis_stops_a_swap_to_sticky_but_no_release(hosts, monkeypatch):
    need = RedisNeed("shop.Sessions", "EnableRedisHttpSession")
    monkeypatch.setattr(redis_use, "_active_needs", lambda *_: [need])
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *RUNNING]
    assert "shop.Sessions" in " ".join(announced_app_warnings(hosts.run(session_profile="sticky")))

    in_redis = [line.replace("sticky", "clustered") for line in RUNNING]
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *in_redis]
    with pytest.raises(RefusedError, match=r"shop\.Sessions"):
        announced_app_warnings(hosts.run(session_profile="sticky"))


def test_plan_says_once_that_uploads_stay_on_one_server(hosts):
    def warnings():
        run = hosts.run(app_folders=["/srv/uploads"], session_profile="sticky")
        found = announced_app_warnings(run)
        return [each for each in found if "its own /srv/uploads" in each]

    hosts.answers["folder_storage"] = ["storage /srv/uploads empty ext4 /dev/vda1"]
    running = [*FRESH_HOST.splitlines(), *RUNNING, "running_folders /srv/uploads"]
    hosts.all_facts["app1"] = running
    assert len(warnings()) == 1, "app2 is new"
    hosts.all_facts["app2"] = running
    assert not warnings()
