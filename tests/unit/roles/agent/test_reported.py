"""The agent stores the properties that a JVM reports, and follows them."""

import pytest

from roles.agent.machine.network import ProbeResponse
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.installing import stop_drop_in
from roles.agent.slots.reported import ReportedProperties, parse_reported
from roles.agent.slots.slot import read_slot
from tests.unit.doubles.lone_server import LoneServer

ON_SITE_PORT = Environment({}, {"Actuator": ":8080/actuator"})
YEAR = 365 * 86_400


@pytest.mark.parametrize(
    ("line", "name", "value"),
    [
        ("timeout 14400", "session_seconds", 14400),
        ("timeout 0", "session_seconds", YEAR),
        ("timeout -1", "session_seconds", YEAR),
        ("upload 52428801", "upload_mb", 51),
        ("upload -1", "upload_mb", 1024),
        (f"upload {2**63 - 1}", "upload_mb", 1024),
        ("upload 5; }", "upload_mb", 0),
        ("contextpath /", "context_path", ""),
        ("startpage /", "start_page", "/"),
        ('startpage /a"b/', "start_page", None),
        ("actuator :18080/api/manage", "actuator", "/api/manage"),
        ('actuator :18080/a" {', "actuator", None),
    ],
)
def test_only_usable_values_are_accepted(line, name, value):
    assert getattr(parse_reported(f"{line}\n", ON_SITE_PORT), name) == value


def test_actuator_on_its_own_port_has_no_path_on_the_site():
    environment = Environment({}, {"Actuator": "127.0.0.1:9090/actuator"})
    assert parse_reported("actuator :9090/m\n", environment).actuator is None


def test_jvm_that_reports_nothing_keeps_the_values_of_its_environment():
    notes = {"Upload limit in MB": "50", "Actuator": ":8080/shop/actuator"}
    environment = Environment({"SERVER_SERVLET_SESSION_TIMEOUT": "8h"}, notes)
    assert parse_reported("", environment) == ReportedProperties(
        session_seconds=28800, upload_mb=50, actuator="/shop/actuator"
    )


def release(server, name, revision, lines):
    def ask(*_):
        server.files.write(f"{server.layout.slot_runtime}@{name}/app", f"ready 1\n{lines}")
        return ProbeResponse(200)

    server.kernel.ask = ask
    unit = f"[Service]\nExecStart=java -jar /opt/releases/{revision}/app.jar\nTimeoutStopSec=70\n"
    assert server.start(name, revision, unit_text=unit)
    started = server.reply.reported
    assert server.do("accept", name) and server.reply.reported == started
    return started


def test_report_outlasts_the_jvm_and_sets_the_time_for_its_stop():
    server = LoneServer()
    assert release(server, "blue", "r1", "upload 52428800\nshutdown 120\n").upload_mb == 50
    slot = read_slot(server.files, server.layout, "blue")
    server.kernel.ask = lambda *_: ProbeResponse(0)
    server.files.remove(slot.runtime("/app"))
    assert (server.slot("blue").reported.upload_mb, server.slot("blue").stop_seconds) == (50, 370)
    assert not server.systemd.needs_reload(slot.unit)

    release(server, "blue", "r2", "shutdown 1\n")
    assert (server.slot("blue").reported.upload_mb, server.slot("blue").stop_seconds) == (0, 70)
    assert not server.files.exists(stop_drop_in(slot))
