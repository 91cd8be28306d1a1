"""A rehearsal counts the sessions that a release breaks, and only those."""

import re

import pytest

from session_cluster.features.rehearsal.plan import without_veto
from session_cluster.rollout.goals import sessions_to_rehearse
from session_cluster.rollout.plan.limits import Limit
from session_cluster.shared.catalog import DEPLOY
from tests.advice import settings_in
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.rehearsing_site import CART, SESSIONS

pytestmark = pytest.mark.thorough

PRIVATE = "shop.Cart of Alice"


def fine(key, cart):
    return [200]


def fails_with(text, *response):
    return lambda key, cart: response if text in cart else [200]


@pytest.mark.parametrize(
    "logged",
    [
        "Caused by: java.io.InvalidClassException: shop.Cart; local class incompatible",
        "java.lang.ClassNotFoundException: shop.Cart",
        "InvalidTypeIdException: Could not resolve type id 'shop.Cart' as a subtype of Alice",
        "Failed to parse type 'shop.Cart' (remaining: ''): Cannot locate class 'shop.Cart'",
        'Unrecognized field "Alice" (class shop.Cart), not marked as ignorable',
    ],
)
def test_unreadable_sessions_are_counted_by_class_and_stay_on_the_hosts(site, logged):
    ids = site.add(3) + site.add(2, PRIVATE)
    site.log.write_text(logged)
    before = site.content()
    verdict = site.rehearse(site.release(fails_with("Cart", 500)), site.release(fine))
    assert verdict.error == "3 of 5 sessions can be read; 2 contain shop.Cart of another version."
    assert site.content() == before
    assert not [secret for secret in ("Alice", *ids) if secret in site.printed]
    assert without_veto(verdict).error is None


def test_advice_names_the_serial_version_that_the_running_release_reads(site):
    def release(*unreadable_versions):
        def respond(key, cart):
            site.log.write_text(
                "".join(
                    "java.io.InvalidClassException: shop.Cart; local class incompatible: stream "
                    f"classdesc serialVersionUID = {each}, local class serialVersionUID = 9\n"
                    for each in unreadable_versions
                )
            )
            return [500 if any(each in cart for each in unreadable_versions) else 200]

        return site.release(respond)

    site.add(1, "shop.Cart -42")
    site.add(1, "shop.Cart 77")
    advice = site.rehearse(release("-42", "77"), release("77")).advice
    assert re.findall(r"If (\S+) .*?serialVersionUID = (\S+)`", advice) == [("shop.Cart", "-42L")]


@pytest.mark.parametrize(("tolerance", "passes"), [(1, False), ("49%", False), ("50%", True)])
def test_tolerance_decides(site, tolerance, passes):
    site.add(2)
    site.add(2, PRIVATE)
    releases = site.release(fails_with("Cart", 500)), site.release(fine)
    verdict = site.rehearse(*releases, rehearsal_tolerance=tolerance)
    assert (verdict.error is None, verdict.tolerates) == (passes, passes)
    if not passes:
        advised = settings_in(verdict.advice, after="tolerate this many with")
        assert site.rehearse(*releases, **advised).error is None
        accepted = settings_in(verdict.advice, after="may end, add `")
        assert site.rehearse(*releases, **accepted).tolerates


@pytest.mark.parametrize(
    ("response", "symptom"), [([302], "status 302"), ([200, "SESSION=x; Path=/"], "a new session")]
)
def test_silent_logout_counts(site, response, symptom):
    site.add(1, PRIVATE)
    verdict = site.rehearse(site.release(fails_with("Cart", *response)), site.release(fine))
    assert verdict.error.startswith("0 of 1 ") and verdict.error.endswith(f"1 gets {symptom}.")
    assert site.pages.issued == ({f"{SESSIONS}x"} if response[1:] else set())


@pytest.mark.parametrize("status", [302, 404, 500])
def test_response_that_the_session_gets_today_does_not_count(site, status):
    site.add(1)
    site.add(1, PRIVATE)
    release = site.release(fails_with("Cart", status))
    verdict = site.rehearse(release, release)
    assert verdict.error is None
    assert ("1 more could not be compared" in verdict.lines[0]) == (status == 500)


def test_page_that_has_moved_does_not_count(site):
    site.add(2)
    verdict = site.rehearse(site.release(fails_with("", 301)), site.release(fine))
    (line,) = verdict.lines
    assert verdict.error is None and " 2 of 2 " in line


def test_single_slow_start_does_not_count(site):
    site.add(1)
    statuses = iter([500, 200])
    new = site.release(lambda key, cart: [next(statuses)])
    assert site.rehearse(new, site.release(fine)).error is None


def test_without_an_old_release_the_log_decides(site):
    site.add(1, PRIVATE)
    new = site.release(fails_with("Cart", 500))
    for release in (new, site.release(fails_with("Cart", 302))):
        assert site.rehearse(release, None).lines[0].startswith("No rehearsal: no response")
    site.log.write_text("java.lang.ClassNotFoundException: shop.Cart")
    assert "1 contains shop.Cart" in site.rehearse(new, None).error


def test_blocked_way_back_is_reported(site):
    def migrates(key, cart):
        site.redis.ask("hset", key, CART, cart.replace("Cart", "Sack"))
        return [200]

    site.add(2)
    site.add(1, PRIVATE)
    site.log.write_text("java.lang.ClassNotFoundException: shop.Sack")
    verdict = site.rehearse(site.release(migrates), site.release(fails_with("Sack", 500)))
    assert verdict.error is None and verdict.lines[1].startswith("A rollback would break")
    assert verdict.breaks_old_release
    assert "2 of 3 " in verdict.lines[1] and "1 contains shop.Sack" in verdict.lines[1]


def test_rehearsal_that_proves_nothing_says_so(site):
    static = site.release(fine, loads=False)
    assert site.rehearse(static, static).lines == ("No rehearsal: Redis has no live sessions.",)
    site.add(2)
    assert "doesn't use the session" in site.rehearse(static, static).reason_to_skip


@pytest.mark.parametrize(("path", "method"), [("", "OPTIONS"), ("/cart", "GET")])
def test_page_is_run_only_if_the_operator_names_it(site, path, method):
    site.add(1)
    site.rehearse(site.release(fine), site.release(fine), rehearsal_path=path)
    assert site.methods == {method}


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("sessionAttr:AUTHORIZED_CLIENTS", "org.springframework.OAuth2RefreshToken sesame"),
        ("sessionAttr:AUTHORIZED_CLIENTS", '{"refreshToken":{"tokenValue":"sesame"}}'),
        ("sessionAttr:tokens", '{"refresh_token":"sesame"}'),
        ("sessionAttr:REFRESH_TOKEN", "sesame"),
    ],
)
def test_no_release_gets_a_refresh_token_but_the_rest_is_tested(site, field, value):
    def page(key, cart):
        seen.append(site.redis.ask("hvals", key))
        return [500 if "Cart" in cart and len(seen) <= 3 else 200]

    seen = []
    site.add(1)
    (session,) = site.add(1, PRIVATE)
    site.redis.ask("hset", SESSIONS + session, field, value)
    before = site.content()
    verdict = site.rehearse(site.release(page), site.release(page))
    assert verdict.error.startswith("1 of 2 ")
    skipped = "Not rehearsed: attributes with a refresh token, in 1 of the copies."
    assert verdict.lines == (f"{skipped} {Limit.REHEARSAL}",)
    assert len(seen) > 3 and "sesame" not in "".join(seen)
    assert site.content() == before


def test_rehearsal_that_redis_refuses_can_be_skipped_as_advised(site):
    site.user = cluster().settings.app_name
    verdict = site.rehearse(site.release(fine), site.release(fine))
    name, value = re.search(r"set (\w+) to (\d+)", verdict.advice).groups()
    assert verdict.error and not sessions_to_rehearse(
        cluster(**{name: int(value)}).settings, DEPLOY
    )
