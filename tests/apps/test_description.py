"""The Java library says what real apps use."""

import pytest

from lab.topology import PROJECT
from tests.apps.library_releases import JAR as LIBRARY
from tests.apps.local_slot import LocalSlot
from tests.apps.old_boot import notes
from tests.lab.mirror import JAR as MIRROR

pytestmark = pytest.mark.thorough
TOMCAT = ["server Tomcat", "sessions memory", "cookie JSESSIONID", "inspects 1"]
ACTUATOR = "actuator :0/actuator"


def assert_described(folder, jar, lines, **properties):
    slot = LocalSlot(folder)
    with slot.running(jar, spring_properties=properties):
        slot.await_description("ready 1", "protocol 1", *lines)
    assert "session-cluster: cannot" not in slot.log


def test_other_web_server_and_store(tmp_path):
    lines = [
        "server Undertow",
        "sessions JdbcIndexedSessionRepository",
        "cookie SESSION",
        "cookiescope Path=/",
        "memoryonly 1",
        ACTUATOR,
    ]
    assert_described(tmp_path, notes(tmp_path, "2.7", "undertow", "jdbc"), lines)


def test_own_name_for_the_cookie_and_own_place_for_the_actuator(tmp_path):
    places = {"server.servlet.context-path": "/shop", "management.endpoints.web.base-path": "/m"}
    # Spring MVC ignores this property.
    places["spring.webflux.base-path"] = "/unused"
    cookie = {"server.servlet.session.cookie.name": "NOTES"}
    lines = ["server Tomcat", "sessions memory", "cookie NOTES", "inspects 1", "actuator :0/shop/m"]
    assert_described(tmp_path, PROJECT / MIRROR, lines, **places, **cookie)


def test_changelog_of_liquibase(tmp_path):
    tools = {"spring.flyway.enabled": False, "spring.liquibase.enabled": True}
    changelog = "migrations liquibase classpath:/db/changelog/db.changelog-master.yaml"
    assert_described(tmp_path, LIBRARY, [*TOMCAT, ACTUATOR, changelog], **tools)
