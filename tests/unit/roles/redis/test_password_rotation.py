"""The rotation of Redis's passwords: when it is possible, its order and its announcement."""

from typing import Any

import pytest
from pyinfra.context import ctx_host

from roles.engine.errors import RefusedError
from roles.engine.scripts import ScriptResult
from roles.redis import password_rotation
from roles.redis.preflight import renewal_error
from tests.unit.doubles.recorded_scripts import record_scripts
from tests.unit.doubles.redis_group import HOSTS, REDIS1, redis_facts, redis_group, redis_run

ROTATING, SECRETS = "rotates_passwords yes", "redis_secrets a"
EXTERNAL = {"redis_address": "redis.example.org", "redis_password_from": "SECRET"}


def test_all_hosts_accept_new_passwords_before_any_uses_them(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    secrets = ScriptResult(True, ["app_password a", "sentinel_password b"])
    calls = record_scripts(monkeypatch, {"redis_secrets": secrets})
    replica, primary = (
        redis_facts(SECRETS, ROTATING, f"redis_replication {replication}", "redis 1")
        for replication in (f"slave {HOSTS[1]} up", "master")
    )
    redis = redis_run(redis_group(3), replica, primary, replica)
    for operation in (password_rotation.renew_passwords, password_rotation.disable_old_passwords):
        for member in redis.group.members:
            host = redis.run.host(member)
            with ctx_host.use(host):
                for step in operation._inner(redis, member):
                    assert step.execute(host.state, host, {}) is not False
    steps = [
        (variables["step"], name, variables["app_password"])
        for script, name, variables in calls
        if script != "redis_secrets"
    ]
    assert steps[:3] == [
        ("accept", "redis2", ""),
        ("accept", "redis1", "a"),
        ("accept", "redis3", "a"),
    ]
    assert [step for step, _, _ in steps[3:]] == ["use"] * 3 + ["forget"] * 3


@pytest.mark.parametrize(
    ("work", "lines", "data", "message"),
    [
        ("deploy", [SECRETS], {}, ""),
        ("rollback", [SECRETS, ROTATING], {}, ""),
        ("deploy", [SECRETS, ROTATING], {}, "this run sets the new ones everywhere, then"),
        ("deploy", [SECRETS, ROTATING], {"without": "app2"}, "the old passwords stay valid until"),
        ("rotation", [SECRETS], {}, "Redis refuses the old passwords once every app server has"),
    ],
)
def test_rotation_is_announced(
    work: str, lines: list[str], data: dict[str, Any], message: str
) -> None:
    redis = redis_run(redis_group(**data), redis_facts(*lines), work=work)
    sentences = password_rotation.rotation_messages(redis)
    assert len(sentences) == bool(message) and message in "".join(sentences)


@pytest.mark.parametrize(("without", "forgets"), [("", True), ("app2", False)])
def test_old_passwords_stay_valid_if_a_host_is_left_out(without: str, forgets: bool) -> None:
    redis = redis_run(redis_group(without=without), redis_facts(SECRETS, ROTATING))
    steps = password_rotation.disable_old_passwords._inner(redis, REDIS1)
    assert len(list(steps)) == forgets


def test_rotation_is_refused_if_host_has_no_passwords() -> None:
    redis = redis_run(redis_group(), redis_facts(), work="rotation")
    with pytest.raises(RefusedError, match="redis1 has no Redis passwords yet"):
        list(password_rotation.renew_passwords._inner(redis, REDIS1))


@pytest.mark.parametrize(
    ("hosts", "data", "reason"),
    [
        (1, {}, ""),
        (1, {"session_profile": "sticky", "redis_key_prefixes": ["locks:"]}, ""),
        (1, {"session_profile": "sticky"}, "there is no password to change."),
        (0, EXTERNAL, "put it into SECRET on this machine and deploy, then remove"),
        (1, {"without": "app2"}, "app2 would keep the old"),
    ],
)
def test_passwords_can_be_rotated_only_for_own_redis_on_all_hosts(
    hosts: int, data: dict[str, Any], reason: str
) -> None:
    found = renewal_error(redis_group(hosts, **data))
    assert bool(found) == bool(reason) and reason in (found or "")
