"""The Java library says what real apps use."""

from io import BytesIO
from zipfile import ZipFile

import pytest

from lab.topology import PROJECT
from roles.agent.slots.reported import ReportedProperties
from tests.apps.library_releases import JAR as LIBRARY
from tests.apps.local_slot import LocalSlot
from tests.apps.old_boot import notes

pytestmark = pytest.mark.thorough
TOMCAT = ["server Tomcat", "sessions memory", "cookie JSESSIONID", "inspects 1"]
ACTUATOR = "actuator :0/actuator"
MODULE = """
server.servlet.context-path=/shop/
spring.mvc.servlet.path=/web
# Spring MVC ignores this property.
spring.webflux.base-path=/unused
management.endpoints.web.base-path=/m
server.servlet.session.cookie.name=NOTES
server.servlet.session.cookie.max-age=7d
server.servlet.session.timeout=${TIMEOUT:4h}
spring.servlet.multipart.max-file-size=40MB
spring.servlet.multipart.max-request-size=50MB
spring.lifecycle.timeout-per-shutdown-phase=2m
spring.main.lazy-initialization=true
"""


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


@pytest.mark.parametrize("boot", ["2.7.18", "4.2.1"])
def test_properties_that_the_app_imports_from_a_module(tmp_path, boot):
    module, jar, slot = BytesIO(), tmp_path / "app.jar", LocalSlot(tmp_path)
    with ZipFile(module, "w") as archive:
        archive.writestr("web.properties", MODULE)
    jar.write_bytes((PROJECT / f"tests/apps/counter/target/{boot}/counter.jar").read_bytes())
    with ZipFile(jar, "a") as archive:
        archive.writestr("BOOT-INF/lib/web-1.jar", module.getvalue())
        archive.writestr("BOOT-INF/classes/application.yml", "spring.config.import: web.properties")
    with slot.running(jar):
        lines = ["sessions memory", "cookie NOTES", "inspects 1", "actuator :0/shop/web/m"]
        slot.await_description("ready 1", "protocol 1", "server Tomcat", *lines)
        assert slot.reported == ReportedProperties(
            session_seconds=4 * 3600,
            upload_mb=50,
            shutdown_seconds=120,
            context_path="/shop",
            start_page="/shop/web/",
            actuator="/shop/web/m",
            cookie={"max-age": "7d", "http-only": "true"},
            displaced_profiles=(),
        )
    assert "session-cluster: cannot" not in slot.log


def test_changelog_of_liquibase(tmp_path):
    tools = {"spring.flyway.enabled": False, "spring.liquibase.enabled": True}
    changelog = "migrations liquibase classpath:/db/changelog/db.changelog-master.yaml"
    assert_described(tmp_path, LIBRARY, [*TOMCAT, ACTUATOR, changelog], **tools)
