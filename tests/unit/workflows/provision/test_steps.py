"""Reasons to refuse a host before anything is changed."""

from pathlib import Path

import pytest
from pyinfra.context import ctx_host

from roles.app.artifact import read_artifact
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.commands.deploy.hosts import check_host
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import KEPT_REVISIONS
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.role import FRESH_HOST


@pytest.fixture
def jar(tmp_path: Path) -> Path:
    return write_jar(tmp_path / "site.jar")


def refusal(run: Run, member: Member) -> str | None:
    """Return why a host is refused; None if it is accepted."""
    with ctx_host.use(run.host(member)):
        try:
            assert list(check_host._inner(run=run, member=member)) == []
        except RefusedError as error:
            return str(error)
    return None


def test_app_server_without_ssh_port_forwarding_is_refused(
    hosts: AnsweringHosts, jar: Path
) -> None:
    hosts.transport.prohibited = True
    run = hosts.run(app_jar=str(jar))
    error = refusal(run, run.cluster.app[0])
    assert error and error.startswith("app1: sshd forbids port forwarding")
    assert refusal(run, run.cluster.lb[0]) is None
    # paramiko would mix up the errors of two requests to one sshd.
    assert len(hosts.transport.destinations) == len(run.cluster.app)


@pytest.mark.parametrize(
    ("installed", "work", "is_refused"),
    [("another", "deploy", True), ("", "deploy", False), ("", "rollback", False)],
)
def test_installed_release_needs_no_disk_space(
    hosts: AnsweringHosts, jar: Path, installed: str, work: str, is_refused: bool
) -> None:
    release = installed or read_artifact(jar).release("")
    found = FRESH_HOST.replace("/opt 9000", "/opt 1").splitlines()
    found += [f"installed {release}", f"whole {release}", *KEPT_REVISIONS]
    hosts.all_facts = {"app1": found, "app2": found}
    run = hosts.run(work, app_jar=str(jar))
    error = refusal(run, run.cluster.app[0])
    assert (error or "").startswith("app1: /opt has 1 MB free") is is_refused
    assert (error is not None) is is_refused


@pytest.mark.parametrize(
    ("work", "expected"),
    [("deploy", "the settings say"), ("rollback", "revision 0ld.1 would use")],
)
def test_deploy_and_rollback_are_refused_if_sessions_would_move(
    hosts: AnsweringHosts, jar: Path, work: str, expected: str
) -> None:
    slot = ["blue_state active", "blue_session_store spring:session plain 192.0.2.21:6379"]
    earlier = "session_store_of 0ld.1 shop plain 192.0.2.21:6379"
    found = [*FRESH_HOST.splitlines(), *slot, *KEPT_REVISIONS, earlier]
    hosts.all_facts = {"app1": found, "app2": found}
    run = hosts.run(work, app_jar=str(jar), session_namespace="shop")
    error = refusal(run, run.cluster.app[0]) or ""
    for server in ("app1", "app2"):
        assert (
            f"{server}: its active slot (blue) keeps sessions at 192.0.2.21:6379 as "
            f"spring:session:*, but {expected} 192.0.2.21:6379 as shop:*."
        ) in error
