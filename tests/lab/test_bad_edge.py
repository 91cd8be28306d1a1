"""Deploys that are refused because of their certificates or server names, and change nothing."""

import json
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

import pytest

from lab.certificates import NAMES, issue
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

SERVER_NAMES = f"server_names={json.dumps(NAMES)}"
BLOG = "/etc/nginx/sites-enabled/blog"


@pytest.fixture
def untouched(deployed: Rig) -> Iterator[Rig]:
    """Yield a deployed cluster, and check at the end that the test has changed nothing."""
    before = deployed.files(), deployed.started()
    yield deployed
    assert (deployed.files(), deployed.started()) == before


def assert_refused(cluster: Rig, *data: str, error: str) -> None:
    refused = cluster.deploy(*data)
    assert refused.exit_code == 1, refused.output
    assert error in refused.output and "Traceback" not in refused.output, refused.output


def test_deploy_refuses_unusable_certificates(untouched: Rig) -> None:
    now = datetime.now(UTC)
    topology = untouched.topology
    other = issue(topology, "other", ("other.example",))
    assert_refused(
        untouched,
        SERVER_NAMES,
        *other.data,
        error="is for other.example, but server_names has studio.example",
    )
    mismatched = (*issue(topology, "one").data[:2], issue(topology, "two").data[2])
    assert_refused(untouched, SERVER_NAMES, *mismatched, error="does not match the key of tls_key")
    for name, expiry, error in [
        ("ended", now - timedelta(hours=1), "expired on"),
        ("ending", now + timedelta(days=2), "in less than 3 days"),
    ]:
        issued = issue(topology, name, not_before=now - timedelta(days=9), not_after=expiry)
        assert_refused(untouched, SERVER_NAMES, *issued.data, error=error)


def test_deploy_refuses_certificate_that_is_missing_on_the_hosts(untouched: Rig) -> None:
    files = ("tls_certificate=host:/etc/ssl/no.pem", "tls_key=host:/etc/ssl/no.key")
    error = "tls_certificate is 'host:/etc/ssl/no.pem', but that file does not exist"
    assert_refused(untouched, SERVER_NAMES, "tls=files", *files, error=error)


def test_deploy_refuses_server_name_of_another_nginx_site(untouched: Rig) -> None:
    site = f"server {{ listen 80; server_name {NAMES[0]}; return 200; }}"
    untouched.run("lb1", f"echo '{site}' >{BLOG}")
    try:
        error = f"nginx's site {BLOG} has the name {NAMES[0]} at port 80, and server_names has it"
        assert_refused(untouched, SERVER_NAMES, error=error)
    finally:
        untouched.run("lb1", f"rm {BLOG}")
    assert APP in untouched.run("lb1", "ls /etc/nginx/sites-enabled")
