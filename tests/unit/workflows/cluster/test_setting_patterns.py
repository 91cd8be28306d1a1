from typing import Any

import pytest

from roles.engine.errors import RefusedError
from roles.redis.settings import ACCEPTED_ADDRESS
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import defaults

# An invalid value may be a password.
NOT_SHOWN = {"redis_address", "redis_password_from"}
NOT_SHOWN |= {"scratch_database_url", "scratch_database_password_from"}
COMMAND = "a shell command for this machine, as one string"
PATTERNS: dict[str, tuple[str, list[str], list[str]]] = {
    "app_name": (
        "lower-case letters, digits and -, at most 31 characters, starting with a letter",
        ["a", "image-studio", "a" * 31],
        ["", "Image", "1st", "-a", "a_b", "a/b", "a" * 32, "a\n"],
    ),
    "minimum_version": (
        'a version of the kit, such as "0.2", or ""',
        ["", "0", "0.1", "0.1.0"],
        ["v0.1", "0.1-rc1", "0.", "0.1\n"],
    ),
    "app_java_opts": (
        "JVM options on one line, without double quotes or control characters",
        ["", "-Xss1m -Da=b", "-Da='b c'", "-Da=$HOME%h\\", "-Da=그림"],
        ['-Da="b"', "-Da\n-Db", "-Da\r", "-Da\0", "-Da\t", "\x1b[0m", "\x7f", "\x85"],
    ),
    "app_user": (
        'the name of a user, or USER:GROUP, or "" for a user of the app\'s own',
        ["", "root", "ubuntu:www-data", "first.last"],
        ["1000", "-a", "a:", ":a", "a b", "%i", "a\n"],
    ),
    "app_working_directory": (
        'an absolute path without % or a backslash, or ""',
        [""],
        ["shop", "~/shop", "/srv/%i", "/srv/a\\", "/srv/a ", "/srv/a\nUser=root"],
    ),
    "app_umask": (
        'three or four octal digits in quotes, such as "0027", or ""',
        ["", "022", "0077"],
        ["22", "0088", "1022", "022\n"],
    ),
    "java_package": (
        "the name of a Debian package",
        ["openjdk-21-jre-headless", "g++"],
        ["", "j", "Java", "java 21", "java;reboot", "-y"],
    ),
    "java_command": (
        'an absolute path without spaces, or "" for the java of java_package',
        ["", "/opt/jdk-21.0.4+7/bin/java"],
        ["java", "bin/java", "/opt/my jdk/bin/java", "/opt/jdk/", "/opt/%h/java", "/java\n"],
    ),
    "spring_profiles": (
        "Spring profiles of letters, digits and . _ -, separated by commas",
        ["", "prod", "prod,metrics_2"],
        ["prod metrics", "a;b", "a\nb"],
    ),
    "session_namespace": (
        "letters, digits and : _ -",
        ["spring:session", "A_b-1"],
        ["", "a b", "a*", "a~", "a\n"],
    ),
    "redis_address": (
        ACCEPTED_ADDRESS,
        ["", "redis.example.org", "192.0.2.9", "2001:db8::1", "::ffff:192.0.2.9"],
        [
            "a b",
            "redis://:secret@a",
            "a/b",
            "a\n",
            "cache.example:6380",
            "192.0.2.9:6380",
            "[::1]",
            "[::1]:6380",
        ],
    ),
    "redis_user": ("the name of a Redis user", [""], ["a b", 'a"', "a\n"]),
    "redis_password_from": (
        "the name of an environment variable",
        [""],
        ["1st", "A B", "A-B", "$A", "A\n"],
    ),
    "release": (
        "the version or ID of an installed release, quoted if it looks like a number",
        ["", "0123456789ab", "0123456789ab-v2_3.1"],
        ["a b", "../a", "a/b", "a\n"],
    ),
    "before_roll": (COMMAND, ["", "./migrate.sh", 'a "b" &&\nc'], ["a\0b"]),
    "after_deploy": (COMMAND, ["", 'curl "$CHAT_URL"'], ["\0"]),
    "rehearsal_path": (
        'a path that starts with /, without spaces, or "" to run no page',
        ["", "/cart?a=1"],
        ["cart", "/a\n"],
    ),
    "patch_window": (
        'two times in UTC, such as "22:00-04:30", or ""',
        ["", "22:00-04:30"],
        ["2-4", "22:00", "22:00-24:00"],
    ),
    "metrics_folder": ('an absolute path without spaces, or ""', ["", "/a/b/"], ["a", "/a b"]),
    "accept_differences": (
        "the IDs that a run has printed, separated by commas",
        ["", "3fa2c1,9b07de"],
        ["3f a2", "3f,"],
    ),
    "allow_empty": (
        "names of variables, properties or app_files, separated by commas",
        ["", "A,keys/b.p12"],
        ["A B", "A,"],
    ),
    "without": (
        "host names separated by commas, such as app3,lb2",
        ["", "app3", "app3,lb2", "192.0.2.13,2001:db8::1", "app-3.example.com"],
        ["app1 app2", "app1,", ",app1", "app1,,app2"],
    ),
    "release_label": (
        "at most 40 letters, digits and . _ -, quoted if it looks like a number",
        ["", "v2-3", "2026-11-25_a.b", "a" * 40],
        ["v2 3", "v2/3", "a" * 41, "a\n"],
    ),
    "readiness_path": (
        'a path that starts with /, without spaces, or "" for Actuator\'s own',
        ["", "/ready", "/shop/actuator/health/readiness", "/a%20b?group=ready&full=1"],
        ["ready", "http://a/", "?a", "/a$b", '/"', "/[1-9]", "/{a,b}", "/a b", "/a\n"],
    ),
    "acme_directory": (
        'the https:// URL of an ACME directory, or ""',
        ["", "https://acme.example/directory", "https://[2001:db8::1]:14000/dir"],
        [
            "http://acme.example/directory",
            "acme.example",
            "https://a b",
            "https://a;b",
            "https://a\n",
        ],
    ),
    "acme_email": (
        'an e-mail address, or ""',
        ["", "ops+tls@shop.example"],
        ["ops", "a b@c", "a@b@c", "a@b\n", "a;b@c"],
    ),
    "scratch_database_url": ("a JDBC URL on one line", ["", "jdbc:postgresql:a"], ["a\nb"]),
    "scratch_database_user": ("the name of a database user", ["", "shop"], ["a\nb"]),
    "scratch_database_password_from": (
        "the name of an environment variable",
        ["", "SCRATCH_PASSWORD"],
        ["a b", "secret", "A\n"],
    ),
    "session_cookie": (
        "the name of a cookie",
        ["", "SESSION", "__Host-id.1"],
        ["a b", "a;b", "a=b", "a\n"],
    ),
}


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        (key, value, expected)
        for key, (expected, _, invalid) in PATTERNS.items()
        for value in invalid
    ],
)
def test_value_that_does_not_match_its_pattern_is_refused(
    key: str, value: str, expected: str
) -> None:
    with pytest.raises(RefusedError) as refused:
        build_settings(defaults(**{key: value}))
    found = "not valid" if key in NOT_SHOWN else repr(value)
    assert str(refused.value) == f"{key} is {found}: expected {expected}."


@pytest.mark.parametrize(
    ("key", "value"), [(key, value) for key, (_, valid, _) in PATTERNS.items() for value in valid]
)
def test_value_that_matches_its_pattern_is_accepted(key: str, value: str) -> None:
    assert getattr(build_settings(defaults(**{key: value})), key) == value


def test_numeric_release_label_is_converted_to_text() -> None:
    assert build_settings(defaults(release_label=1207)).release_label == "1207"


def test_every_pattern_is_explained_in_words() -> None:
    properties: dict[str, Any] = Settings.model_json_schema()["properties"]
    patterned = [schema for schema in properties.values() if "pattern" in schema]
    assert patterned and all("description" in schema for schema in patterned)
