"""Checks of the operator's certificate for the kit's own Redis."""

from contextlib import nullcontext
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from roles.engine.errors import RefusedError
from roles.redis.tls_plan import check_redis_certificate
from tests.unit.doubles.certificates import AUTHORITY, SUBJECT, Made, make_certificate
from tests.unit.doubles.redis_group import HOSTS, redis_group

NOW = datetime.now(UTC)
FITS = make_certificate("192.0.2.21", now=NOW)


def files(folder: Path, made: Made, key: bytes) -> dict[str, Any]:
    certificate_file, key_file = folder / "redis.pem", folder / "redis.key"
    certificate_file.write_bytes(made.certificate)
    key_file.write_bytes(key)
    settings = {"redis_tls_certificate": str(certificate_file), "redis_tls_key": str(key_file)}
    return {"redis_tls": True, **settings}


@pytest.mark.parametrize(
    ("made", "key", "message"),
    [
        (FITS, FITS.key, None),
        (FITS, make_certificate().key, "does not match redis_tls_key"),
        (FITS, FITS.encrypted_key, "the key has a password"),
        (make_certificate("192.0.2.22", now=NOW), None, "reaches redis1 at 192.0.2.21"),
        (make_certificate("192.0.2.21", left=2, now=NOW), None, "in less than 3 days"),
    ],
)
def test_unsuitable_certificate_is_refused(
    made: Made, key: bytes | None, message: str | None, tmp_path: Path
) -> None:
    group = redis_group(**files(tmp_path, made, key or made.key))
    if message is None:
        check_redis_certificate(group)
        return
    with pytest.raises(RefusedError) as refused:
        check_redis_certificate(group)
    assert message in str(refused.value)


@pytest.mark.parametrize(("issuer", "fits"), [(AUTHORITY, False), (SUBJECT, True)])
def test_several_redis_hosts_need_root_certificate(issuer: str, fits: bool, tmp_path: Path) -> None:
    made = make_certificate(*HOSTS, issuer=issuer, now=NOW)
    several = redis_group(3, **files(tmp_path, made, made.key))
    with nullcontext() if fits else pytest.raises(RefusedError, match="lacks the root"):
        check_redis_certificate(several)
