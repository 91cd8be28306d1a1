"""Spring properties in a JAR: used, or refused by name before the deploy changes any host."""

from dataclasses import replace
from pathlib import Path

import pytest

from roles.app.artifact import Artifact
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS
from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions
from tests.unit.doubles.examples import cluster
from tests.unit.roles.app.test_jar_properties import FOLDER, artifact

URL = "spring.data.redis.url: redis://other.example.com\n"
SESSION = REDIS_AUTO_CONFIGURATIONS[1]


def refusal(jar: Artifact, **data: object) -> str | None:
    try:
        refuse_packaged_contradictions(jar, cluster(allow_session_loss=True, **data).settings)
    except RefusedError as refused:
        return str(refused)
    return None


@pytest.mark.parametrize(
    ("file", "text", "name"),
    [
        ("application.yml", URL, "spring.data.redis.url"),
        ("application.yaml", "spring: {data: {redis: {url: a}}}", "spring.data.redis.url"),
        ("application.properties", "spring.data.redis.URL = a", "spring.data.redis.URL"),
        ("config/application-prod.yml", URL, "spring.data.redis.url"),
        ("application-prod.properties", "spring.data.redis.url:a", "spring.data.redis.url"),
        (
            "application.yml",
            "spring.data.redis.sentinel: {master: m, nodes: [a]}",
            "spring.data.redis.sentinel.master",
        ),
        (
            "application.yml",
            "spring.data.redis.cluster.nodes: a",
            "spring.data.redis.cluster.nodes",
        ),
        (
            "application.yml",
            "spring.data.redis.master-replica.nodes: a",
            "spring.data.redis.master-replica.nodes",
        ),
        (
            "application.yml",
            f"a: 1\n---\nspring.config.activate.on-profile: [test, prod]\n{URL}",
            "spring.data.redis.url",
        ),
        ("application.properties", f"a=1\n#---\n{URL}", "spring.data.redis.url"),
    ],
)
def test_other_redis_in_jar_is_refused_by_name(
    tmp_path: Path, file: str, text: str, name: str
) -> None:
    jar = artifact(tmp_path, {file: text})
    message = refusal(jar)
    assert message and message.startswith(
        f"app_jar has {name} in {FOLDER}{file}, which overrides the Redis host and port"
    )
    assert "spring_profiles (prod)" in message
    # Allowed if the app stores nothing in Redis.
    assert refusal(jar, session_profile="sticky") is None
    assert refusal(jar, session_profile="sticky", redis_key_prefixes=["cache:"])


@pytest.mark.parametrize(
    ("file", "text"),
    [
        # The environment overrides these.
        (
            "application.yml",
            "spring.data.redis: {host: a, port: 1, database: 3, ssl.enabled: true}",
        ),
        ("application.yml", "spring.data.redis.url:\n"),
        ("application-dev.yml", URL),
        ("application.yml", f"spring.config.activate.on-profile: dev\n{URL}"),
        # The expression does not match the active profiles.
        ("application.yml", f"spring.config.activate.on-profile: 'prod & eu'\n{URL}"),
        ("application.properties", f"#---\nspring.config.activate.on-profile=dev\n{URL}"),
        ("static/application.yml", URL),
        ("other.yml", URL),
        ("application.yml", "version: @project.version@\n"),
        ("application.yml", "- a list\n"),
    ],
)
def test_inactive_or_overridden_properties_are_accepted(
    tmp_path: Path, file: str, text: str
) -> None:
    assert refusal(artifact(tmp_path, {file: text})) is None


@pytest.mark.parametrize(
    ("text", "data"),
    [
        ("spring.profiles.group.prod: db", {}),
        ("spring.profiles.group: {prod: [eu, prod], eu: 'x, db'}", {}),
        ("spring.profiles.group: {'[prod]': db}", {}),
        ("spring.profiles.include: db\n---\nspring.profiles.include: eu", {}),
        ("", {"spring_properties": {"spring.profiles.group.prod": ["db"]}}),
        ("", {"app_environment": {"SPRING_PROFILES_INCLUDE": "db"}}),
    ],
)
def test_other_redis_is_noticed_in_a_profile_that_another_activates(
    tmp_path: Path, text: str, data: dict[str, object]
) -> None:
    jar = artifact(tmp_path, {"application.yml": text, "application-db.yml": URL})
    assert f"spring.data.redis.url in {FOLDER}application-db.yml" in (refusal(jar, **data) or "")


def test_file_that_a_launch_option_turns_off_is_ignored(tmp_path: Path) -> None:
    jar = artifact(tmp_path, {"application.yml": URL})
    assert refusal(jar, app_java_opts="-Dspring.config.location=classpath:/live.yml") is None


def test_group_of_an_inactive_profile_is_ignored(tmp_path: Path) -> None:
    files = {"application.yml": "spring.profiles.group.dev: db", "application-db.yml": URL}
    assert refusal(artifact(tmp_path, files)) is None


@pytest.mark.parametrize(
    "text",
    ["~: a", "1: a", "a:\n  [b.c]: d", 'a: "\\ud83d\\ude00"', "a: &x 1\nb: &x 2", "a: !!int x"],
)
def test_unusual_yaml_hides_no_property(tmp_path: Path, text: str) -> None:
    message = refusal(artifact(tmp_path, {"application.yml": f"{text}\n{URL}"}))
    assert "has spring.data.redis.url" in (message or "")


def test_backslash_that_stops_spring_is_refused_only_in_an_active_file(tmp_path: Path) -> None:
    text = "# C:\\users\r\na=C:\\\\users\\\r\n  \\Users\r\ndir=C:\\users\\secret\r\n"
    jar = artifact(tmp_path, {"application-dev.properties": text})
    assert refusal(jar) is None
    assert refusal(jar, spring_profiles="dev") == (
        f"app_jar has \\u without four hexadecimal digits in line 4 of {FOLDER}application-dev."
        "properties, so Spring would not start. Write each backslash twice, or use / in paths."
    )


def test_properties_are_found_in_wars_too(tmp_path: Path) -> None:
    message = refusal(artifact(tmp_path, {"application.yml": URL}, "WEB-INF/classes/"))
    assert message and "in WEB-INF/classes/application.yml" in message


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("application.yml", f"spring.autoconfigure.exclude: [a.B, {SESSION}]"),
        (
            "application.properties",
            f"spring.autoconfigure.exclude[0]=a.B\nspring.autoconfigure.exclude[1]={SESSION}",
        ),
        # In any spelling.
        ("application.yml", f"spring.autoConfigure.EXCLUDE: [a.B, {SESSION}]"),
    ],
)
def test_exclusions_in_jar_are_accepted_unless_sessions_need_them(
    tmp_path: Path, file: str, text: str
) -> None:
    jar = artifact(tmp_path, {file: text})
    message = refusal(jar)
    assert message and message.startswith(f"app_jar excludes {SESSION} (spring.autoconfigure")
    assert f"in {FOLDER}{file}" in message and refusal(jar, session_profile="sticky") is None


@pytest.mark.parametrize(("store", "is_refused"), [("jdbc", True), ("${STORE}", False)])
def test_placeholder_is_not_taken_for_another_store(tmp_path: Path, store, is_refused) -> None:
    jar = artifact(tmp_path, {"application.yml": f"spring.session.store-type: {store}"})
    assert bool(refusal(replace(jar, libraries={"spring-boot-2.7.18.jar"}))) == is_refused


def test_cookie_attributes_of_the_jar_are_accepted(tmp_path: Path) -> None:
    cookie = "server.servlet.session.cookie: {same-site: none, http-only: '${HIDDEN:false}'}"
    assert refusal(artifact(tmp_path, {"application.yml": cookie})) is None
