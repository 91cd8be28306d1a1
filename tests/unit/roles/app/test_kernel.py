"""The kernel's TCP timeout for lost Redis hosts."""

import pytest

from roles.app import steps
from roles.app.facts import AppFacts
from roles.app.steps import SENDS_AGAIN, SYSCTL_NAME
from tests.unit.doubles.environments import APP1, app_settings
from tests.unit.doubles.role import ARTIFACT, OneRole, role_facts


def commands(*lines: str) -> list[str]:
    """Return the commands for a host with these lines of facts.sh."""
    run = OneRole(app_settings(), {APP1: role_facts(AppFacts, *lines)})
    return [step.args[2]["command"] for step in steps.shorten_tcp_timeout._inner(run, APP1)]


def test_tcp_timeout_is_set_once() -> None:
    (command,) = commands()
    assert f"{SYSCTL_NAME} = {SENDS_AGAIN}" in command
    assert commands(f"sends_again {SENDS_AGAIN}") == []


def test_other_tcp_timeout_is_corrected() -> None:
    assert len(commands("sends_again 8")) == 1


@pytest.mark.parametrize("uses_redis", [True, False])
def test_tcp_timeout_is_set_only_with_redis(
    monkeypatch: pytest.MonkeyPatch, uses_redis: bool
) -> None:
    shortened = []
    monkeypatch.setattr(steps, "shorten_tcp_timeout", lambda run, member: shortened.append(member))
    for other in ("prepare", "install_release"):
        monkeypatch.setattr(steps, other, lambda *_, **__: None)
    steps.apply(OneRole(app_settings(), {APP1: None}), APP1, ARTIFACT, uses_redis)
    assert shortened == ([APP1] if uses_redis else [])
