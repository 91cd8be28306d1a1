"""nginx never weakens the app's HSTS policy, of which a browser keeps the last that it has seen."""

import os
import re
from contextlib import contextmanager
from pathlib import Path

import httpx
import pytest
import trustme

from roles.lb.paths import LbPaths
from roles.lb.site import _smaller_numbers_pattern
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.loopback_site import edge
from tests.unit.roles.lb.test_own_site_needs import APP, server

NAME = "shop.example"
OF_SPRING = "max-age=31536000 ; includeSubDomains"
# The app's headers, and what browsers get with an hsts_seconds of 300.
RAISED = [
    ([], "max-age=300"),
    ([OF_SPRING], OF_SPRING),
    (["max-age=1000"], "max-age=1000"),
    (["max-age=299; includeSubDomains; preload"], "max-age=300; includeSubDomains; preload"),
    (['includeSubDomains; Max-Age="060"'], "includeSubDomains; max-age=300"),
    (["max-age=0 ; includeSubDomains"], "max-age=300"),
    ([OF_SPRING, "max-age=1"], OF_SPRING),
]


@contextmanager
def policies(folder, hsts_seconds, has_own_site):
    """Yield a function that requests a path over HTTPS, and returns the HSTS headers."""
    certificate, port = folder / "certificate.pem", unused_port()
    trustme.CA().issue_cert(NAME).private_key_and_cert_chain_pem.write_to_path(str(certificate))
    (folder / Path(LbPaths.ticket_key).name).write_bytes(os.urandom(80))
    settings = {"server_names": [NAME], "tls": "files", "https_port": port}
    settings |= dict.fromkeys(("tls_certificate", "tls_key"), f"host:{certificate}")
    if has_own_site:
        settings["own"] = server(f"listen {port} ssl;", f"location / {{ {APP} }}")
    with (
        edge(folder, hsts_seconds=hsts_seconds, asset_paths=["/assets/"], **settings),
        httpx.Client(verify=False, base_url=f"https://127.0.0.1:{port}") as client,
    ):

        def ask(path, of_app=()):
            headers = [("Host", NAME), *(("X-Set-HSTS", each) for each in of_app)]
            response = client.get(path, headers=headers, extensions={"sni_hostname": NAME})
            return response.headers.get_list("Strict-Transport-Security")

        yield ask


@pytest.mark.parametrize("has_own_site", [False, True])
def test_by_default_the_header_is_the_apps_alone(tmp_path, has_own_site):
    with policies(tmp_path, 0, has_own_site) as ask:
        assert ask("/", [OF_SPRING]) == [OF_SPRING]
        for path in ("/", "/actuator", "/vanish", "/assets", "/picture", "/status/404"):
            assert ask(path) == [], path


@pytest.mark.parametrize("has_own_site", [False, True])
def test_hsts_seconds_only_strengthens_the_apps_policy(tmp_path, has_own_site):
    with policies(tmp_path, 300, has_own_site) as ask:
        for of_app, expected in RAISED:
            assert ask("/", of_app) == [expected]
        assert ask("/status/302") == ask("/text") == ["max-age=300"]
        for path in ("/status/500", "/picture", "/assets/a"):
            assert ask(path, [OF_SPRING]) == [OF_SPRING], path
        # nginx's own responses, and those that may have bypassed the app's security filters.
        for path in ("/actuator", "/vanish", "/assets", "/picture", "/status/404", "/status/304"):
            assert ask(path) == [], path


@pytest.mark.parametrize("limit", [1, 9, 10, 300, 909, 1234])
def test_pattern_matches_exactly_the_smaller_numbers(limit):
    pattern = re.compile(_smaller_numbers_pattern(limit))
    assert [n for n in range(1, 20_000) if pattern.fullmatch(str(n))] == list(range(1, limit))
