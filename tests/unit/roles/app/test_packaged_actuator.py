"""Where a JAR's own properties put Actuator."""

from dataclasses import replace

import pytest

from roles.app.packaged_actuator import actuator_url
from roles.engine.errors import RefusedError
from tests.unit.doubles.environments import app_settings
from tests.unit.roles.app.test_jar_properties import artifact

BASE, CONTEXT = "management.endpoints.web.base-path", "server.servlet.context-path"
PORT = "management.server.port"
ACTUATOR = "spring-boot-actuator-4.1.2.jar"
MVC = (ACTUATOR, "spring-webmvc-7.0.0.jar")
PREFIXES = f"""{CONTEXT}: /a/
spring.mvc.servlet.path: /b
spring.jersey.application-path: c
spring.webflux.base-path: /d"""


def url(folder, text, libraries=MVC, secrets=None, **settings):
    files = {"config/application-prod.yml": text, "application-dev.yml": f"{BASE}: /dev"}
    jar = replace(artifact(folder, files), libraries=frozenset(libraries))
    return actuator_url(jar, app_settings(readiness_path="/up", **settings), secrets or {})


@pytest.mark.parametrize(
    ("text", "more", "expected"),
    [
        ("a: b", {}, ":8080/actuator"),
        (f"{BASE}: /manage/", {}, ":8080/manage"),
        (f"{BASE}: ${{PLACE:/manage}}", {}, ":8080/manage"),
        (f"{BASE}: ${{PLACE:/manage}}", {"secrets": {"PLACE": "/m"}}, ":8080/m"),
        (f"{BASE}: /", {"spring_properties": {BASE: "/m"}}, ":8080/m"),
        ("a: b", {"app_java_opts": f"-D{BASE}=/m"}, ":8080/m"),
        (PREFIXES, {}, ":8080/a/b/actuator"),
        (PREFIXES, {"libraries": [ACTUATOR, "jersey-server-4.0.0.jar"]}, ":8080/a/c/actuator"),
        (PREFIXES, {"libraries": [ACTUATOR, "spring-webflux-7.0.0.jar"]}, ":8080/d/actuator"),
        (f"{BASE}: /", {"libraries": []}, ":8080/actuator"),
        (f"{PORT}: ${{server.port}}\nserver.port: 7000", {}, ":8080/actuator"),
        (f"{PORT}: -1\n{BASE}: /", {}, ":8080/actuator"),
        (f"{PORT}: 9090\n{BASE}: /", {"readiness_port": 9091}, "127.0.0.1:9091/actuator"),
    ],
)
def test_url_follows_the_properties_that_spring_uses(tmp_path, text, more, expected):
    assert url(tmp_path, text, **more) == expected


@pytest.mark.parametrize(
    "line", [f"{BASE}: /", f"{PORT}: 9090", f"{PORT}: 0", f"{PORT}: ${{P:81}}"]
)
def test_place_that_the_kit_cannot_close_is_refused(tmp_path, line):
    with pytest.raises(RefusedError, match="readiness_port") as refused:
        url(tmp_path, line)
    assert f"{line.replace(': ', '=')} in " in str(refused.value)
