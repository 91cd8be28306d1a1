"""Test the kit's Spring settings with an app that has none of its own."""

from pathlib import Path

import httpx
import pytest

from roles.app.environment import app_environment
from session_cluster.shared.cluster.peers import app_peers
from tests.apps.local_app import local_app
from tests.lab.mirror import JAR
from tests.unit.doubles.examples import cluster


@pytest.mark.thorough
def test_first_redirect_has_session_in_cookie_and_not_in_url(tmp_path: Path) -> None:
    site = cluster(session_profile="sticky")
    environment = app_environment(site.settings, site.app[0], app_peers(site))
    local = {"SERVER_ADDRESS": "127.0.0.1", "SPRING_CONFIG_ADDITIONALLOCATION": ""}
    with local_app(tmp_path, JAR, environment=environment | local) as url:
        response = httpx.post(url, data={"text": "first"})
    assert (response.status_code, httpx.URL(response.headers["Location"]).path) == (302, "/")
    assert "JSESSIONID=" in response.headers["Set-Cookie"]
