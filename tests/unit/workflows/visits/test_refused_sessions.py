"""The error message if Redis denies the app a session namespace that its code has set."""

from typing import Any

import pytest
from pyinfra.api.host import Host

from roles.agent.queries.redis_denials import Denials, denied_namespaces
from roles.engine.scripts import ScriptResult
from roles.engine.steps import run as engine_run
from session_cluster.shared.visits.in_redis import refused_sessions
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.replies import printed

REFUSED = {
    "count": 1,
    "reason": "key",
    "context": "toplevel",
    "object": "elsewhere:sessions:5e55ion",
    "username": "site",
    "age-seconds": 3.5,
}


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    return AnsweringHosts(monkeypatch)


def message(hosts: AnsweringHosts, *refusals: dict[str, object], **data: Any) -> str | None:
    namespaces = denied_namespaces(refusals, "site", 5)
    hosts.answers["redis_denials"] = printed(Denials(namespaces))
    return refused_sessions(hosts.run(app_name="site", **data), 5)


def test_message_has_the_denied_namespace_without_the_session_id(
    hosts: AnsweringHosts,
) -> None:
    error = message(hosts, REFUSED | {"username": "another"}, REFUSED, session_namespace="shop")
    assert error == (
        "Redis denied the app access to sessions under elsewhere:sessions:, a namespace set by its "
        "code or JVM options; configured is shop:sessions:. Remove that setting, or set "
        "session_namespace=elsewhere"
    )


def test_namespace_that_the_setting_refuses_is_not_advised(hosts: AnsweringHosts) -> None:
    error = message(hosts, REFUSED | {"object": "com.shop:sessions:5e55ion"})
    assert error and error.endswith("Remove that setting")


def test_denied_namespace_is_found_on_any_redis_host(
    hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = hosts.run(app_name="site")
    # The app servers stand in for Redis hosts: `answer` returns Redis's output for them.
    several = (*run.cluster.redis, *run.cluster.app)
    monkeypatch.setitem(vars(run.cluster), "redis", several)
    refusals = {"redis1": None, "app1": (), "app2": ("elsewhere",)}

    def answer(host: Host, *_: object, **__: object) -> ScriptResult:
        found = refusals.pop(host.name)
        return ScriptResult(found is not None, printed(Denials(found)))

    monkeypatch.setattr(engine_run, "run_script", answer)
    error = refused_sessions(run, 5)
    assert error and "sessions under elsewhere:" in error and not refusals


@pytest.mark.parametrize(
    "change",
    [
        {"username": "another"},
        {"age-seconds": "60.0"},
        {"reason": "command", "object": "flushall"},
        {"object": "cache:1"},
    ],
)
def test_unrelated_or_old_denials_are_ignored(
    hosts: AnsweringHosts, change: dict[str, object]
) -> None:
    assert message(hosts, REFUSED | change) is None


def test_message_is_omitted_if_redis_cannot_be_queried(hosts: AnsweringHosts) -> None:
    hosts.answers["redis_denials"] = ["Could not connect to Redis"]
    assert refused_sessions(hosts.run(), 5) is None
    hosts.failing = {"redis_denials"}
    assert refused_sessions(hosts.run(), 5) is None
    assert message(hosts, REFUSED, session_profile="sticky", allow_session_loss=True) is None
