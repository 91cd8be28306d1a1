"""Older versions of Spring Boot, caches, and the choice of Java."""

from dataclasses import replace

import pytest

from roles.app.classes import RedisCode
from roles.app.dependencies import session_starters
from roles.app.environment import app_environment
from roles.app.java import choose_java
from roles.app.redis_use import redis_warnings
from roles.errors import RefusedError
from tests.unit.doubles.examples import ARTIFACT, cluster, survey, write_app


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


@pytest.mark.parametrize("own", [{}, {"spring.redis.host": "cache"}])
def test_boot_2_gets_the_kits_login_only_for_the_kits_address(own):
    site, jar = cluster(spring_properties=own), replace(ARTIFACT, libraries={"spring-boot-2.7.jar"})
    password = app_environment(site, site.app[0], "sesame", jar).get("SPRING_REDIS_PASSWORD")
    assert password == (None if own else "${SPRING_DATA_REDIS_PASSWORD}")


def test_boot_2_gets_its_own_starters():
    artifact = replace(ARTIFACT, libraries={"spring-boot-2.7.18.jar"})
    assert "org.springframework.session:spring-session-data-redis" in session_starters(artifact)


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


@pytest.mark.parametrize(
    ("version", "needed", "package"),
    [("22.04", 17, "openjdk-17"), ("24.04", 17, "default"), ("24.04", 23, "openjdk-25")],
)
def test_oldest_java_that_runs_the_jar_is_chosen_and_kept_by_rollbacks(version, needed, package):
    settings, host = cluster().settings, survey(system="ubuntu", system_version=version)
    java = choose_java(settings, host, replace(ARTIFACT, java=needed))
    assert java.package == f"{package}-jre-headless"
    assert choose_java(settings, replace(host, running_java_version=java.version), None) == java
