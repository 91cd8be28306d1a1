"""Older versions of Spring Boot."""

import pytest

from roles.engine.errors import RefusedError
from tests.unit.doubles.jars import write_app


@pytest.mark.parametrize(
    ("boot", "data", "packaged", "message"),
    [
        ("2.7.18", {"redis_tls": True}, "", "upgrade it to 3.1 or later"),
        ("3.0.0-M1", {"redis_tls": True}, "", "upgrade it to 3.1 or later"),
        ("2.3.12.RELEASE", {}, "", "can't log in to Redis"),
        ("2.7.18", {}, "spring.redis.url=redis://cache", "overrides the Redis host"),
        ("2.7.18", {}, "spring.session.store-type=none", "would not be stored in Redis"),
    ],
)
def test_missing_feature_is_refused_before_any_host_is_read(
    hosts, tmp_path, boot, data, packaged, message
):
    old, new = (
        str(write_app(tmp_path / f"{each}.jar", f"spring-boot-{each}", application=packaged))
        for each in (boot, "3.1.0")
    )
    with pytest.raises(RefusedError, match=message):
        hosts.run(app_jar=old, **data)
    assert not hosts.given
    hosts.run(app_jar=new, **data)
