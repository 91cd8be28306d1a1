"""The rotation of Redis's passwords: its order on the hosts, and its announcement."""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from pyinfra.api.host import Host
from pyinfra.context import ctx_host

from roles.cluster import Cluster
from roles.engine import changes
from roles.engine.scripts import ScriptResult
from roles.errors import RefusedError
from roles.redis import password_rotation
from roles.run.run import Run, Work
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import FRESH_HOST, KEPT_REVISIONS, write_jar
from tests.unit.rollout.test_server_states import started

ROTATING, SECRETS = "rotates_passwords yes", "redis_secrets a"
APPS = ("app1", "app2")


@pytest.fixture
def jar(tmp_path: Path) -> str:
    return str(write_jar(tmp_path / "site.jar"))


def rotation(hosts: AnsweringHosts, work: Work = "rotation", **data: object) -> Run:
    for name in APPS:
        hosts.surveys[name] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    return hosts.run(work, **data)


def set_redis_survey(hosts: AnsweringHosts, *lines: str) -> None:
    hosts.surveys["redis1"] = [*FRESH_HOST.splitlines(), *lines]


def test_all_hosts_accept_new_passwords_before_any_uses_them(
    hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch, jar: str
) -> None:
    steps = []

    def record(
        host: Host, script: str, variables: Mapping[str, str], timeout: int | None = None
    ) -> ScriptResult:
        steps.append((variables["action"], host.name, variables["app_password"]))
        return ScriptResult(True, [])

    for name in ("redis1", *APPS):
        replication = "master" if name == "app1" else "slave 192.0.2.11 up"
        lines = [SECRETS, ROTATING, f"redis_replication {replication}", "redis 1"]
        hosts.surveys[name] = [*FRESH_HOST.splitlines(), *lines]
    hosts.answers["redis_secrets"] = ["app_password a", "sentinel_password b"]
    run = hosts.run(app_jar=jar)
    monkeypatch.setattr(Cluster, "replicates", True)
    monkeypatch.setattr(changes, "run_script", record)
    run.cluster = replace(run.cluster, every_redis=run.cluster.redis + run.cluster.app)
    for operation in (password_rotation.renew_passwords, password_rotation.forget_passwords):
        for member in run.cluster.redis:
            host = run.host(member)
            with ctx_host.use(host):
                for step in operation._inner(run=run, member=member):
                    assert step.execute(host.state, host, {}) is not False
    assert steps[:3] == [("accept", "app1", ""), ("accept", "redis1", "a"), ("accept", "app2", "a")]
    assert [step for step, _, _ in steps[3:]] == ["use"] * 3 + ["forget"] * 3


@pytest.mark.parametrize(
    ("work", "lines", "data", "message"),
    [
        ("deploy", [SECRETS], {}, ""),
        ("rollback", [SECRETS, ROTATING], {}, ""),
        ("deploy", [SECRETS, ROTATING], {}, "this run sets the new ones everywhere, then"),
        ("deploy", [SECRETS, ROTATING], {"without": "app2"}, "the old ones stay valid until a run"),
        ("rotation", [SECRETS], {}, "Redis refuses the old passwords once every app server has"),
    ],
)
def test_rotation_is_announced(
    hosts: AnsweringHosts,
    jar: str,
    work: Work,
    lines: list[str],
    data: dict[str, Any],
    message: str,
) -> None:
    set_redis_survey(hosts, *lines)
    sentences = password_rotation.announced_renewal(rotation(hosts, work, app_jar=jar, **data))
    assert len(sentences) == bool(message) and message in "".join(sentences)


@pytest.mark.parametrize(("without", "forgets"), [("", True), ("app2", False)])
def test_old_passwords_stay_valid_if_a_host_is_left_out(
    hosts: AnsweringHosts, jar: str, without: str, forgets: bool
) -> None:
    set_redis_survey(hosts, SECRETS, ROTATING)
    run = rotation(hosts, "deploy", app_jar=jar, without=without)
    steps = password_rotation.forget_passwords._inner(run=run, member=run.cluster.redis[0])
    assert len(list(steps)) == forgets


def test_rotation_restarts_app_servers_with_current_revision(hosts: AnsweringHosts) -> None:
    set_redis_survey(hosts, SECRETS)
    run = rotation(hosts)
    assert started(run) == APPS
    assert {run.decision.revision_of(server) for server in run.cluster.app} == {"2ew.1"}


def test_new_password_is_used_only_by_deploy_until_it_is_current(hosts: AnsweringHosts) -> None:
    hosts.answers["redis_password"] = ["todays", "to come"]
    run = rotation(hosts)
    assert run.decision.redis_password() == "todays"
    assert run.readings.redis_password(to_come=True) == "to come"
    hosts.answers["redis_password"] = ["to come"]
    run.readings.forget_redis_password()
    assert run.decision.redis_password() == "to come"


def test_rotation_is_refused_if_host_has_no_passwords(hosts: AnsweringHosts) -> None:
    run = rotation(hosts)
    with pytest.raises(RefusedError, match="redis1 has no Redis passwords yet"):
        list(password_rotation.renew_passwords._inner(run=run, member=run.cluster.redis[0]))
