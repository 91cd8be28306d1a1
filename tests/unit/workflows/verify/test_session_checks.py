"""`verify` passes its session check only if it has seen a session, and otherwise says why."""

import json
import re

import pytest

from session_cluster.verify.report import read_verification
from tests.phrases import SESSIONS_NOT_CHECKED
from tests.unit.doubles.examples import INVENTORY
from tests.unit.doubles.forked import kit_output

LOGIN = [{"get": "/account", "login": ["anna", "secret"]}, {"get": "/account", "shows": "anna"}]
STICKY = {"profiles": ["sticky"], "uses_redis": False}
KEY_SEEN = re.compile(r"redis1: spring:session:sessions:\S+ exists")


@pytest.fixture
def verify(tmp_path):
    folder = tmp_path / "site"
    (folder / "group_data").mkdir(parents=True)
    (folder / "production.py").write_text(INVENTORY.read_text())

    def verify(settings, *options, exit_code=0, **site):
        """Run the session checks with this text in the settings file, against an imitated site."""
        (folder / "group_data/production.py").write_text(f'app_jar = "shop.jar"\n{settings}')
        plugin = ("-p", "tests.unit.doubles.verified_site")
        return kit_output(
            folder,
            *("verify", "production.py", *plugin, "-k", "test_sessions", *options),
            exit_code=exit_code,
            IMITATED_SITE=json.dumps(site),
            TEST_PASSWORD="secret",
        )

    return verify


def last_line(output):
    return output.splitlines()[-1]


@pytest.mark.parametrize(
    ("profile", "site", "proof"),
    [
        ("clustered", {}, KEY_SEEN),
        pytest.param(
            "sticky",
            STICKY,
            "redis1: Redis has no key for the test session",
            marks=pytest.mark.thorough,
        ),
    ],
)
def test_check_is_skipped_without_a_session_and_passes_with_the_suggested_journey(
    verify, tmp_path, profile, site, proof
):
    settings, report = f"session_profile = {profile!r}\n", tmp_path / "report.xml"
    output = verify(settings, f"--junitxml={report}", **site)
    assert last_line(output).startswith(f"{SESSIONS_NOT_CHECKED}: the start page has created no")
    assert not re.search(proof, output)
    verification = read_verification(report, "verify")
    assert verification.checks == [] and verification.skipped
    assert any("no session was checked" in line for line in verification.seen)

    # Everything between pytest's totals and the last line is meant for the settings file.
    suggestion = re.search(r"(?s) in [\d.]+s\n(.+)\n.+\n$", output.replace(last_line(output), "."))
    output = verify(settings + suggestion[1], **site)
    assert re.search(proof, output) and last_line(output).startswith("1 passed")


@pytest.mark.thorough
def test_session_is_followed_even_if_the_last_step_checks_no_content(verify):
    output = verify(f"journey = {[LOGIN[0], {'get': '/account'}]}")
    assert KEY_SEEN.search(output) and "last step checks no content" in output


@pytest.mark.thorough
def test_session_that_redis_lacks_fails_the_check(verify):
    output = verify(f"journey = {LOGIN}", exit_code=1, uses_redis=False)
    assert "Redis contains the visitor's session" in output


@pytest.mark.thorough
def test_sticky_session_in_redis_is_found_before_the_logout_deletes_it(verify):
    output = verify(
        f"journey = {LOGIN}\nsession_profile = 'sticky'", exit_code=1, profiles=["sticky"]
    )
    assert "the app doesn't store the visitor's session in Redis" in output


@pytest.mark.thorough
def test_sticky_check_knows_the_reported_cookie_and_admits_that_redis_is_down(verify):
    settings = f"journey = {LOGIN}\nsession_profile = 'sticky'"
    output = verify(settings, **STICKY, cookie="SHOP", redis_responds=False)
    assert "redis1: Redis was not checked" in output and last_line(output).startswith("1 passed")


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("last_step", "result"),
    [(LOGIN[1], "1 passed"), ({"get": "/", "shows": "Welcome"}, SESSIONS_NOT_CHECKED)],
)
def test_login_in_a_cookie_of_the_app_counts_if_the_last_step_needs_it(verify, last_step, result):
    settings = f"journey = {[LOGIN[0], last_step]}\nsession_profile = 'sticky'"
    output = verify(settings, **STICKY, cookie="TOKEN", reports_cookie=False)
    assert last_line(output).startswith(result)


@pytest.mark.thorough
def test_profile_local_has_no_session_to_check(verify):
    output = verify("session_profile = 'local'\nallow_session_loss = True", profiles=["local"])
    assert last_line(output).startswith(f"{SESSIONS_NOT_CHECKED}: the profile local")


@pytest.mark.thorough
def test_own_timeout_of_the_app_is_accepted_and_named(verify):
    settings = f"journey = {LOGIN}\nsession_timeout = '30m'"
    output = verify(settings, ttl=3600, timeout=b"3600".hex())
    assert "TTL 3600 s; it has a timeout of 3600 s, although session_timeout is 1800 s" in output


@pytest.mark.thorough
def test_session_that_outlives_its_timeout_fails_the_check(verify):
    output = verify(f"journey = {LOGIN}", exit_code=1, ttl=-1, timeout=b"1800".hex())
    assert "Redis's response to TTL" in output


@pytest.mark.parametrize(
    ("configured", "site"), [("clustered", STICKY), ("sticky", {"profiles": ["clustered"]})]
)
@pytest.mark.thorough
def test_other_profile_is_named_with_an_option_that_works(verify, configured, site):
    settings = f"journey = {LOGIN}\nsession_profile = {configured!r}"
    line = last_line(verify(settings, exit_code=1, **site))
    assert line.startswith(
        f"The site runs {site['profiles'][0]}, but session_profile is {configured}"
    )
    option = re.search("`(--data .+)`", line)[1]
    assert last_line(verify(settings, *option.split(), **site)).startswith("1 passed")


@pytest.mark.thorough
def test_servers_with_different_profiles_are_named(verify):
    output = verify(f"journey = {LOGIN}", exit_code=1, profiles=["clustered", "sticky"])
    assert last_line(output).startswith("The site runs clustered on app1 and sticky on app2")


@pytest.mark.parametrize("journey", [[], LOGIN])
@pytest.mark.thorough
def test_app_that_requires_https_behind_a_proxy_is_skipped_with_a_remedy(verify, journey):
    output = verify(f"journey = {journey}\ntrusted_proxies = ['192.0.2.99']", requires_https=True)
    assert re.match(f'{SESSIONS_NOT_CHECKED}: .* set tls = "self_signed"', last_line(output))


@pytest.mark.thorough
def test_app_that_requires_https_without_a_proxy_fails_the_check(verify):
    output = verify(f"journey = {LOGIN}", exit_code=1, requires_https=True)
    assert "The app requires HTTPS: set tls" in output


@pytest.mark.thorough
@pytest.mark.parametrize(("hsts_seconds", "exit_code"), [(0, 0), (300, 0), (63_072_000, 1)])
def test_hsts_header_must_last_at_least_hsts_seconds(verify, hsts_seconds, exit_code):
    settings = f"tls, server_names, hsts_seconds = 'self_signed', ['shop.example'], {hsts_seconds}"
    headers = {"Strict-Transport-Security": "max-age=31536000 ; includeSubDomains"}
    output = verify(
        settings, "-k", "stay_with_https", exit_code=exit_code, start_page_headers=headers
    )
    assert "max-age=31536000" in output
