"""Older versions of Spring Boot, and caches."""

from dataclasses import replace

import pytest

from roles.app.classes import RedisCode
from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.redis_use import redis_warnings
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import ARTIFACT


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


@pytest.mark.parametrize(
    ("data", "line"),
    [
        ({}, '"spring.cache.type": "simple"'),
        ({"redis_key_prefixes": ["a::"]}, 'redis_key_prefixes = ["a::", "b::"]'),
        ({"spring_properties": {"spring.cache.redis.key-prefix": "x:"}}, '["x:a::", "x:b::"]'),
        ({"redis_key_prefixes": ["a::", "b::"]}, None),
        ({"app_environment": {"SPRING_CACHE_TYPE": "caffeine"}}, None),
        ({"session_profile": "sticky"}, None),
    ],
)
def test_caches_are_named_until_they_have_a_place(data, line):
    artifact = replace(ARTIFACT, redis_code=RedisCode(caches=frozenset("ab")))
    warnings = redis_warnings(artifact, cluster(**data).settings)
    assert line in warnings[0] if line else not warnings
