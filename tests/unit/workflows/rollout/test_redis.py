"""Redis in a rollout: the announcement of its restart, and the rotation of its passwords."""

import logging

import pytest

from roles.agent.queries.check_redis import RedisCheck
from session_cluster.commands.deploy.rollout import announce
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import KEPT_REVISIONS
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.workflows.rollout.test_server_states import started

APPS = ("app1", "app2")
RESTART = (
    "Redis on redis1 restarts (port from 6379 to 6390): requests that need a session fail until "
    "every app server is updated."
)


def deployed(hosts: AnsweringHosts, work: str, **data: object) -> Run:
    for name in APPS:
        hosts.all_facts[name] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    return hosts.run(work, **data)


@pytest.mark.parametrize(
    ("work", "profile", "is_announced"),
    [
        ("deploy", "clustered", True),
        ("deploy", "sticky", False),
        ("rollback", "clustered", False),
    ],
)
def test_restart_is_announced_only_if_run_deploys_redis(
    hosts: AnsweringHosts,
    caplog: pytest.LogCaptureFixture,
    work: str,
    profile: str,
    is_announced: bool,
) -> None:
    hosts.answers["check_redis"] = printed(RedisCheck(False, "", ("port from 6379 to 6390",), 7))
    run = deployed(hosts, work, session_profile=profile)
    with caplog.at_level(logging.INFO, "pyinfra"):
        announce(run)
    lines = [record.getMessage().strip().removeprefix("Hosts     ") for record in caplog.records]
    assert [line for line in lines if "Redis" in line] == ([RESTART] if is_announced else [])


def test_rotation_restarts_app_servers_with_current_revision(hosts: AnsweringHosts) -> None:
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "redis_secrets a"]
    run = deployed(hosts, "rotation")
    assert started(run) == APPS
    assert {run.decision.revision_of(server) for server in run.cluster.app} == {"2ew.1"}


def test_new_password_is_used_only_by_deploy_until_it_is_current(hosts: AnsweringHosts) -> None:
    hosts.answers["redis_password"] = ["todays", "to come"]
    run = deployed(hosts, "rotation")
    assert run.decision.redis_password() == "todays"
    assert run.redis.password(to_come=True) == "to come"
    hosts.answers["redis_password"] = ["to come"]
    run.redis.forget_password()
    assert run.decision.redis_password() == "to come"
