"""The protocols of a Redis host: the current ones, and those that it needs."""

from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
import trustme

from roles.agent.redis.facts import FoundRedisTls
from roles.redis.group import RedisGroup
from roles.redis.tls_plan import (
    is_tls_current,
    protocols_during_rollout,
    redis_certificate_warnings,
    redis_tls_error,
    tls_mismatch,
    trusted_ca,
)
from tests.unit.doubles.certificates import NOW, make_certificate
from tests.unit.doubles.redis_group import REDIS1, redis_facts, redis_group

ISSUER = trustme.CA()
CA = ISSUER.cert_pem.bytes()
ISSUED = ISSUER.issue_cert(
    "192.0.2.21", not_before=NOW - timedelta(days=297), not_after=NOW + timedelta(days=100)
)
CHAIN = ISSUED.cert_chain_pems[0].bytes() + CA
TLS_ONLY = FoundRedisTls("sum", "tls", True, 6380, CHAIN)
BOTH = replace(TLS_ONLY, protocols="both")


def test_app_gets_ca_in_one_line() -> None:
    begin, *text, end = CA.decode().split("\n")[:-1]
    assert trusted_ca(TLS_ONLY) == f"{begin} {''.join(text)}{end}"
    assert trusted_ca(None) == trusted_ca(replace(TLS_ONLY, chain=b"")) == ""


@pytest.mark.parametrize(
    ("wants_tls", "found", "protocols"),
    [
        (True, None, "both"),
        (True, BOTH, "both"),
        (True, replace(BOTH, protocols="changing"), "both"),
        (True, TLS_ONLY, "tls"),
        (False, None, ""),
        # Only another app uses TLS.
        (False, replace(BOTH, protocols=""), ""),
        (False, TLS_ONLY, "both"),
    ],
)
def test_redis_supports_both_protocols_during_rollout(
    wants_tls: bool, found: FoundRedisTls | None, protocols: str
) -> None:
    assert protocols_during_rollout(wants_tls, found) == protocols


@pytest.mark.parametrize(
    ("found", "protocols", "is_current"),
    [
        (TLS_ONLY, "tls", True),
        (TLS_ONLY, "both", False),
        (None, "both", False),
        (replace(TLS_ONLY, protocols="changing"), "tls", False),
        (replace(TLS_ONLY, files="another"), "tls", False),
        (replace(TLS_ONLY, chain=b""), "tls", False),
    ],
)
def test_tls_is_current_if_protocols_files_and_certificate_match(
    found: FoundRedisTls | None, protocols: str, is_current: bool
) -> None:
    assert is_tls_current(found, protocols, "sum", b"", NOW) is is_current


def test_certificate_that_timer_did_not_renew_is_replaced_or_reported() -> None:
    later = NOW + timedelta(days=71)
    assert not is_tls_current(TLS_ONLY, "tls", "sum", b"", later)
    assert redis_certificate_warnings(TLS_ONLY, later) == []
    ends = f"{NOW + timedelta(days=100):%Y-%m-%d}"
    problems = [
        redis_certificate_warnings(TLS_ONLY, NOW + timedelta(days=days)) for days in (87, 100)
    ]
    assert problems == [
        [f"Redis' certificate expires on {ends}"],
        ["Redis' certificate has expired"],
    ]


@pytest.mark.parametrize("wants_tls", [True, False])
def test_tls_cannot_change_with_several_redis_hosts(wants_tls: bool) -> None:
    several = redis_group(3, redis_tls=wants_tls)
    same, other = (TLS_ONLY, None) if wants_tls else (None, TLS_ONLY)

    def error(
        found: FoundRedisTls | None, group: RedisGroup = several, **others: Any
    ) -> str | None:
        return redis_tls_error(group, REDIS1, redis_facts(redis_tls=found, **others))

    steps = "--data redis_tls=false, run" if wants_tls else "settings of the last deploy, run"
    assert steps in (error(other, redis="sum") or "")
    assert error(same, redis="sum") is error(other) is None
    one = redis_group(redis_tls=wants_tls)
    assert steps in (error(other, one, redis="sum", sentinel_primary="192.0.2.21") or "")
    assert error(other, one, redis="sum") is None


def test_tls_port_cannot_change() -> None:
    moved = redis_group(redis_tls=True, redis_tls_port=7000)
    error = redis_tls_error(moved, REDIS1, redis_facts(redis_tls=TLS_ONLY))
    assert error and "set redis_tls_port=6380" in error


def test_new_ca_is_refused_while_app_servers_trust_old_one(tmp_path: Path) -> None:
    current, other = tmp_path / "redis.pem", tmp_path / "another.pem"
    current.write_bytes(CHAIN)
    other.write_bytes(make_certificate("192.0.2.21").certificate)

    def is_refused(found: FoundRedisTls, **changes: str) -> bool:
        group = redis_group(redis_tls=True, **changes)
        return redis_tls_error(group, REDIS1, redis_facts(redis_tls=found)) is not None

    key, supplied = {"redis_tls_key": str(current)}, replace(TLS_ONLY, renews=False)
    assert not is_refused(supplied, redis_tls_certificate=str(current), **key)
    assert is_refused(supplied, redis_tls_certificate=str(other), **key)
    assert is_refused(TLS_ONLY, redis_tls_certificate=str(current), **key)
    assert is_refused(supplied) and not is_refused(TLS_ONLY)
    # An interrupted change, which has not created a certificate yet.
    assert not is_refused(replace(supplied, chain=b""))


@pytest.mark.parametrize(
    ("wants_tls", "found", "message"),
    [
        (True, TLS_ONLY, None),
        (True, BOTH, None),
        (False, BOTH, None),
        (False, None, None),
        (True, None, "does not accept TLS yet"),
        (False, TLS_ONLY, "accepts only TLS"),
    ],
)
def test_rollback_is_refused_if_redis_lacks_its_protocol(
    wants_tls: bool, found: FoundRedisTls | None, message: str | None
) -> None:
    group = redis_group(redis_tls=wants_tls)
    error = tls_mismatch(group, REDIS1, redis_facts(redis_tls=found))
    assert error is None if message is None else error and message in error
