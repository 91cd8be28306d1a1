"""Without a readiness_path, the JVM's own report counts where Actuator can't tell."""

from pathlib import Path

import pytest

from tests.unit.doubles.answering_app import answering
from tests.unit.doubles.fake_app_server import FakeAppServer

DEFAULT = "/actuator/health/readiness"


@pytest.fixture
def start(tmp_path):
    server = FakeAppServer(tmp_path)
    server.install("r1")

    def start(status, description, path=DEFAULT, **variables):
        """Return the lines of a start whose app answers with a status, and describes itself."""
        with answering(status) as app:
            port = app.server_port
            folder = Path(f"{server.variables['slot_runtime']}@blue")
            folder.mkdir(exist_ok=True)
            (folder / "app").write_text(description.format(port=port))
            actuator = f"# Actuator: 127.0.0.1:{port}/actuator\n"
            return server.update("r1", None, actuator, f":{port}{path}", **variables).lines

    yield start
    server.close()


def failure(lines):
    return "".join(line for line in lines if line.startswith("failure "))


@pytest.mark.parametrize("status", [200, 302, 401, 404, 500])
def test_app_without_actuator_is_ready_when_it_says_so(start, status):
    assert not failure(start(status, "ready 1\n"))


@pytest.mark.parametrize("status", [200, 404])
def test_app_without_actuator_waits_for_its_start_up_tasks(start, status):
    assert "start-up tasks have not ended in 1 s" in failure(start(status, "ready 0\n"))


@pytest.mark.parametrize("status", [302, 401, 403, 404])
def test_actuator_behind_a_login_needs_no_setting(start, status):
    assert not failure(start(status, "ready 1\nactuator :{port}/actuator\n"))


@pytest.mark.parametrize(
    ("status", "actuator"),
    [(503, ""), (503, "actuator :{port}/actuator\n"), (500, "actuator :{port}/actuator\n")],
)
def test_app_that_answers_that_it_is_not_ready_is_believed(start, status, actuator):
    assert f"answered {status} for 1 s" in failure(start(status, f"ready 1\n{actuator}"))


def test_own_readiness_path_must_answer(start):
    assert "/up answered 404" in failure(start(404, "ready 1\n", "/up"))


@pytest.mark.parametrize(
    ("place", "said"),
    [(":{port}/management", "at /management on port"), (":9090/actuator", "on port 9090")],
)
def test_actuator_that_nginx_would_not_hide_fails_with_its_place(start, place, said):
    found = failure(start(401, f"ready 1\nactuator {place}\n"))
    assert said in found and "management.endpoints.web.base-path" in found


def test_start_passes_on_what_the_app_uses_without_control_characters(start):
    lines = start(
        404,
        "ready 1\nserver Undertow\nsessions Shiro\nmigrations flyway classpath:sql\n"
        "migrations flyway \x1b[2J\n",
    )
    assert lines[1:4] == ["server Undertow", "store Shiro", "location flyway classpath:sql"]
    assert "\x1b" not in "".join(lines)
