"""Without a readiness_path, the JVM's own report counts where Actuator can't tell."""

import pytest

from roles.agent.machine.network import ProbeResponse
from tests.unit.doubles.lone_server import LoneServer

DEFAULT = "/actuator/health/readiness"


def start(status, description, path=DEFAULT, host="127.0.0.1", at=""):
    """Return the reply to a start whose app describes itself, and has a status below `at`."""
    server = LoneServer()

    def ask(url):
        file = f"{server.layout.slot_runtime}@blue/app"
        server.files.write(file, description.format(port=8080))
        return ProbeResponse(status if f":8080{at}" in url else 404)

    server.kernel.ask = ask
    urls = f"# Readiness: {host}:8080{path}\n# Actuator: {host}:8080/actuator\n"
    server.start("blue", "r1", environment=urls)
    return server.reply


def failure(reply):
    return reply.failure.reason if reply.failure else ""


@pytest.mark.parametrize("status", [200, 302, 401, 404, 500])
def test_app_without_actuator_is_ready_when_it_says_so(status):
    assert not failure(start(status, "ready 1\n"))


@pytest.mark.parametrize("status", [200, 404])
def test_app_without_actuator_waits_for_its_start_up_tasks(status):
    assert "start-up tasks have not ended in 60 s" in failure(start(status, "ready 0\n"))


@pytest.mark.parametrize("status", [302, 401, 403, 404])
def test_actuator_behind_a_login_needs_no_setting(status):
    assert not failure(start(status, "ready 1\nactuator :{port}/actuator\n"))


@pytest.mark.parametrize(
    ("status", "actuator"),
    [(503, ""), (503, "actuator :{port}/actuator\n"), (500, "actuator :{port}/actuator\n")],
)
def test_app_that_answers_that_it_is_not_ready_is_believed(status, actuator):
    assert f"answered {status} for 60 s" in failure(start(status, f"ready 1\n{actuator}"))


def test_own_readiness_path_must_answer():
    assert "/up answered 404" in failure(start(404, "ready 1\n", "/up"))


@pytest.mark.parametrize("host", ["", "127.0.0.1"])
def test_readiness_follows_actuator_to_the_reported_path(host):
    description = "ready 0\nactuator :{port}/api/manage\n"
    assert not failure(start(200, description, host=host, at="/api/manage/health/readiness"))
    assert "/api/manage/health/readiness answered 503" in failure(
        start(503, description, host=host, at="/api/manage/")
    )


@pytest.mark.parametrize("path", [DEFAULT, "/up"])
@pytest.mark.parametrize(
    ("lines", "setting"),
    [
        ("actuator :{port}", "management.endpoints.web.base-path"),
        ("startpage /shop/\nactuator :{port}/shop", "management.endpoints.web.base-path"),
        ("actuator :{port}/a?b", "management.endpoints.web.base-path"),
        ("actuator :9090/actuator", "readiness_port"),
        ("startpage /caf?/", "server.servlet.context-path"),
        ("cookie shop$id", "server.servlet.session.cookie.name"),
    ],
)
def test_value_that_nginx_cannot_follow_fails_the_start_and_names_the_setting(path, lines, setting):
    assert setting in failure(start(200, f"ready 1\n{lines}\n", path, host=""))


def test_start_passes_on_what_the_app_uses_without_control_characters():
    reply = start(
        404,
        "ready 1\nserver Undertow\nsessions Shiro\nmigrations flyway classpath:sql\n"
        "migrations flyway \x1b[2J\n",
    )
    app = reply.started.description
    assert (app.server, app.sessions) == ("Undertow", "Shiro")
    assert app.locations == ["flyway classpath:sql"]
