"""The parts of `session-cluster check` that need no app; tests/apps/test_check.py has the rest."""

import os
from zipfile import ZipFile

import httpx
import pytest

from roles.app.artifact import read_artifact
from session_cluster.commands.check.browser import Browser
from session_cluster.commands.check.checking import _findings_before_start
from session_cluster.commands.check.proxy import response_findings
from session_cluster.commands.check.redis import local_redis
from session_cluster.commands.check.report import Finding, Report, SessionCost
from session_cluster.commands.check.size import size_findings
from session_cluster.shared.cluster.database_urls import EMBEDDED_DATABASE
from session_cluster.shared.visits.visitor import rebuild_cookie_header
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.jars import write_jar

HTTPS, HTTP = "https://www.shop.example/", "http://www.shop.example/"


def kinds(url, **response):
    found = response_findings(httpx.Response(200, request=httpx.Request("GET", url), **response))
    return " ".join(each.kind for each in found)


@pytest.mark.parametrize(
    ("url", "header", "value", "kind"),
    [
        (HTTPS, "Location", "/cart?next=http://localhost", ""),
        (HTTPS, "Location", "https://www.shop.example:443/cart", ""),
        (HTTPS, "Location", "https://login.example/", ""),
        (HTTPS, "Location", HTTP, "redirect"),
        (HTTP, "Location", "http://www.shop.example:8080/", "redirect"),
        (HTTP, "Location", "HTTP://[::1]:8080/", "redirect"),
        (HTTPS, "Set-Cookie", "a=b; Domain=.Shop.example; Secure; SameSite=None", ""),
        (HTTPS, "Set-Cookie", "a=b; domain=hop.example", "cookie"),
        (HTTPS, "Set-Cookie", "a=b; SameSite=None", "cookie"),
        (HTTP, "Set-Cookie", "a=b;secure", "cookie"),
    ],
)
def test_headers_that_fail_behind_a_proxy_are_found(url, header, value, kind):
    assert kinds(url, headers={header: value}) == kind


@pytest.mark.parametrize(
    ("url", "html", "kind"),
    [
        (HTTPS, '<a href="http://localhost:8080/">', "redirect"),
        (HTTPS, 'Open http://localhost, <svg xmlns="http://www.w3.org/2000/svg">', ""),
        (HTTPS, "new WebSocket(`ws://${location.host}`)", "websocket"),
        (HTTP, "new WebSocket(`ws://${location.host}`)", ""),
        (HTTPS, "secure ? 'wss://' : 'ws://'", ""),
    ],
)
def test_urls_in_pages_that_bypass_the_proxy_are_found(url, html, kind):
    assert kinds(url, html=html) == kind


def test_cookie_with_a_domain_does_not_fail_the_journey():
    client = Browser(cluster().settings, "http://localhost:8080", 1).client
    cookie = {"Set-Cookie": "id=7; Domain=shop.example"}
    request = client.build_request("GET", "/")
    client.cookies.extract_cookies(httpx.Response(200, headers=cookie, request=request))
    rebuild_cookie_header(client, request)
    assert request.headers["Cookie"] == "id=7"


@pytest.mark.parametrize(("profile", "severity"), [("sticky", "warning"), ("clustered", "error")])
def test_only_a_clustered_site_needs_spring_session(tmp_path, profile, severity):
    with ZipFile(write_jar(tmp_path / "a.jar"), "a") as jar:
        jar.writestr("BOOT-INF/lib/spring-boot-3.5.0.jar", "")
    settings = cluster(session_profile=profile).settings
    found = _findings_before_start(read_artifact(tmp_path / "a.jar"), settings, 1)
    assert [each.severity for each in found if "Spring Session" in each.problem] == [severity]


def test_database_servers_are_not_local_state():
    local = ["h2:mem:a", "h2:./data", "hsqldb:file:/a", "sqlite:a.db", "derby:memory:a"]
    shared = ["h2:tcp://db/a", "hsqldb:hsql://db/a", "derby://db/a", "postgresql://db/a"]
    assert [url for url in local + shared if EMBEDDED_DATABASE.match(f"jdbc:{url}")] == local


def test_attribute_that_grows_with_each_page_is_named():
    cost = SessionCost(1400, {"cart": 900, "history": 500}, 3000, 2, 1)
    (finding,) = size_findings({"sessionAttr:cart": 900, "sessionAttr:history": 50}, cost)
    assert '"history"' in finding.problem


def test_keys_that_production_would_deny_are_found(tmp_path):
    settings = cluster().settings
    with local_redis(settings, tmp_path) as redis:
        for key in ("prices::tea", "spring:session:sessions:1"):
            redis.ask("--user", settings.app_name, "--pass", redis.password, "get", key)
        assert [each.fix for each in redis.refusals()] == ['Add "prices::" to redis_key_prefixes.']


def test_namespace_is_advised_only_if_the_setting_accepts_it(tmp_path):
    def fixes(namespace, **data):
        settings = cluster(**data).settings
        with local_redis(settings, tmp_path) as redis:
            key = f"{namespace}:sessions:1"
            redis.ask("--user", settings.app_name, "--pass", redis.password, "exists", key)
            return [each.fix for each in redis.refusals()]

    (fix,) = fixes("my-shop")
    assert fixes("my-shop", session_namespace=fix.split('"')[1]) == []
    assert fixes("my.shop")[0].startswith('Remove the namespace "my.shop"')


def test_report_masks_secrets_and_fails_for_warnings_only_if_strict():
    report = Report("shop.jar", ["open sesame"])
    report.add(2 * [Finding("race", "GET /open%20sesame: open sesame", "", severity="warning")])
    assert "sesame" not in report.as_text() + report.as_json(strict=False)
    assert "0 errors, 1 warning;" in report.as_text()
    assert report.passes(strict=False) and not report.passes(strict=True)


@pytest.mark.parametrize(
    ("arguments", "environment", "message"),
    [
        (["none.jar"], {}, "there is no such file"),
        (["a.jar"], {}, "has no Start-Class"),
        (["a.jar", "--data", "jorney=[]"], {}, "did you mean journey?"),
        (["a.jar"], {"PATH": "/none", "JAVA_HOME": ""}, "lacks java, javac, redis-server"),
    ],
)
@pytest.mark.thorough
def test_check_that_cannot_run_says_why(tmp_path, arguments, environment, message):
    write_jar(tmp_path / "a.jar")
    ended = run_forked(
        "session-cluster", "check", *arguments, cwd=tmp_path, env=os.environ | environment
    )
    assert ended.returncode == 2 and message in ended.stderr and "Traceback" not in ended.stderr
