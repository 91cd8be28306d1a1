"""The early refusal of a JAR that would leave Actuator open."""

from dataclasses import replace

import pytest

from roles.app.packaged_actuator import refuse_open_actuator
from roles.engine.errors import RefusedError
from tests.unit.doubles.environments import app_settings
from tests.unit.roles.app.test_jar_properties import artifact

BASE = "management.endpoints.web.base-path"
PORT = "management.server.port"
ACTUATOR = "spring-boot-actuator-4.1.2.jar"


def refusal(folder, text, libraries=(ACTUATOR,), **settings):
    files = {"config/application-prod.yml": text, "application-dev.yml": f"{BASE}: /"}
    jar = replace(artifact(folder, files), libraries=frozenset(libraries))
    try:
        refuse_open_actuator(jar, app_settings(**settings), {})
    except RefusedError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(
    ("text", "more"),
    [
        (f"{BASE}: /manage/", {}),
        (f"{BASE}: /", {"spring_properties": {BASE: "/m"}}),
        (f"{BASE}: /", {"libraries": []}),
        (f"{PORT}: ${{server.port}}\nserver.port: 7000", {}),
        (f"{PORT}: ${{IN_A_MODULE}}", {}),
        (f"{PORT}: -1\n{BASE}: /", {}),
        (f"{PORT}: 9090\n{BASE}: /", {"readiness_port": 9091}),
    ],
)
def test_other_places_are_left_to_the_jvms_report(tmp_path, text, more):
    assert not refusal(tmp_path, text, **more)


@pytest.mark.parametrize(
    "line", [f"{BASE}: /", f"{PORT}: 9090", f"{PORT}: 0", f"{PORT}: ${{P:81}}"]
)
def test_place_that_the_kit_cannot_close_is_refused(tmp_path, line):
    found = refusal(tmp_path, line)
    assert "readiness_port" in found and f"{line.replace(': ', '=')} in " in found
