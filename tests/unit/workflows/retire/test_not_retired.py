"""Cases in which an app isn't removed: it is in use, or another run holds the lock."""

import pytest
from pyinfra.api.state import StateStage

from roles.engine.steps.lock import new_lock
from tests.phrases import LOCK_IS_HELD
from tests.unit.doubles.retired_host import BLOG, SITE, RetiredHost
from tests.unit.workflows.retire.test_retiring import DATA


@pytest.mark.parametrize(
    ("connection", "use"),
    [
        ("0 0 10.0.0.2:8080 10.0.0.1:5000", "site.service: 10.0.0.1 is connected to it."),
        ("0 0 [fd00::2]:8080 [fd00::1]:5000", "site.service: [fd00::1] is connected to it"),
        ("0 0 [::ffff:10.0.0.2]:8080 [::ffff:10.0.0.1]:50", "site.service: 10.0.0.1 is connected"),
        ("0 0 10.0.0.2:8080 10.0.0.2:5000", ""),
    ],
)
def test_app_with_connections_from_other_hosts_is_not_stopped(
    host: RetiredHost, connection: str, use: str
) -> None:
    host.is_app_server()
    before = host.files()
    (host.folder / "connections").write_text(f"{connection}\n")
    refusal = host.retire()
    if use:
        assert refusal.startswith(f"it is still in use for site: {use}")
        assert host.files() == before and host.commands == []
        (host.folder / "active" / SITE.unit).unlink()
    assert host.retire() == "" and host.files() == DATA


def test_nginx_site_with_recent_requests_is_not_removed(host: RetiredHost) -> None:
    host.is_lb()
    host.write(SITE.access_log, "{}\n")
    assert "nginx's site site: it has answered requests within the last minute" in host.retire()
    assert host.commands == []
    host.write(SITE.access_log, "")
    assert host.retire() == ""


def test_redis_in_use_by_other_app_servers_is_not_removed(host: RetiredHost) -> None:
    host.is_redis("site")
    before = host.files()
    client = "id=3 addr=10.0.0.9:4000 laddr=10.0.0.3:6379 user=site\n"
    (host.folder / "clients").write_text(client)
    assert "Redis: 10.0.0.9 stores sessions of site there" in host.retire()
    assert host.files() == before and host.commands == []
    # An app server on the same host, which is removed too.
    (host.folder / "clients").write_text(client.replace("10.0.0.9", "10.0.0.3"))
    assert host.retire() == ""


def test_app_that_does_not_stop_is_not_removed(
    host: RetiredHost, caplog: pytest.LogCaptureFixture
) -> None:
    host.is_app_server()
    before = host.files()
    (host.folder / "stays").touch()
    assert host.retire() == "failed"
    assert host.files() == before | {SITE.rotation_file}
    assert "site.service does not stop" in caplog.text and "its last words" in caplog.text


def test_retiring_an_unknown_app_is_refused_with_the_deployed_ones(host: RetiredHost) -> None:
    refusal = "Nothing was changed. app1: site was never deployed there, "
    assert host.retire(StateStage.Prepare).startswith(f"{refusal}nor any other app: set --data")
    host.is_app_server(BLOG)
    assert host.retire(StateStage.Prepare).startswith(f"{refusal}only blog: set --data")


def test_retiring_requires_root(host: RetiredHost) -> None:
    host.is_app_server()
    (host.folder / "user").write_text("admin\n")
    assert "commands run as admin: expected root; add --sudo" in host.retire(StateStage.Prepare)


def test_retiring_fails_if_another_run_holds_the_lock(
    host: RetiredHost, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr("roles.engine.steps.lock._is_running", lambda process: True)
    host.is_app_server()
    host.write(SITE.lock_file, f"{new_lock('deploy of site').text()}\n")
    before = host.files()
    assert host.retire() == "failed"
    assert LOCK_IS_HELD in caplog.text
    assert host.files() == before and host.commands == []


def test_retiring_takes_over_the_lock_of_a_dead_run(
    host: RetiredHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    host.is_app_server()
    host.write(SITE.lock_file, f"{new_lock('deploy of site').text()}\n")
    monkeypatch.setattr("roles.engine.steps.lock._is_running", lambda process: False)
    assert host.retire() == ""
    assert host.files() == DATA
