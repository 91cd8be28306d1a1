"""Complete runs that find the lock held: they wait for `lock_wait` seconds, or until Ctrl-C."""

import signal
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest

from roles.engine.steps.lock import Lock, new_lock
from tests.phrases import LOCK_IS_HELD
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.loopback_deploy import started
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.ssh_server import Shell
from tests.unit.workflows.startup.test_status_runs import HOSTS, Site

pytestmark = pytest.mark.thorough


@pytest.fixture
def site(tmp_path: Path) -> Site:
    return Site(tmp_path)


@pytest.fixture
def held() -> Lock:
    return replace(new_lock("deploy of image-studio 0123456789ab"), machine="another")


def shells(held: Lock) -> dict[str, partial[Shell]]:
    """Return shells of hosts whose lock has just been renewed."""
    output = f"{FRESH_HOST}\nlock_age 0\nlock {held.text()}\n"
    return dict.fromkeys(HOSTS, partial(Shell, output))


def arguments(site: Site, script: str, seconds: int) -> list[str]:
    jar = write_jar(site.folder / "site.jar")
    return ["-y", script, f"--data=app_jar={jar}", f"--data=lock_wait={seconds}"]


@pytest.mark.parametrize("script", ["deploy.py", "rollback.py"])
def test_run_is_refused_after_lock_wait(site: Site, held: Lock, script: str) -> None:
    result = site.run(*arguments(site, script, 1), **shells(held))
    assert result.returncode == 1
    message = f"Waiting for the deploy lock, held by {held.sentence()}, for 1 s at most."
    assert result.stderr.count(message) == 1
    assert f"{LOCK_IS_HELD} ({held.sentence()})" in result.stderr
    assert "waited 1 s" in result.stderr


@pytest.mark.parametrize("script", ["status.py", "unlock.py"])
def test_command_that_takes_no_lock_does_not_wait(site: Site, held: Lock, script: str) -> None:
    result = site.run(*arguments(site, script, 60), **shells(held))
    assert result.returncode == 0 and "Waiting" not in result.stderr


def test_interruption_ends_the_wait(site: Site, held: Lock) -> None:
    with (
        site.groups(**shells(held)) as groups,
        started(site.folder, groups, *arguments(site, "deploy.py", 60)) as deploy,
    ):
        assert deploy.stderr
        for line in deploy.stderr:
            if "Waiting for the deploy lock" in line:
                break
        deploy.send_signal(signal.SIGINT)
        _, output = deploy.communicate(timeout=20)
    assert deploy.returncode == 130 and "Interrupted." in output
