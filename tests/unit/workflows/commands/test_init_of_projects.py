"""`init` with a project's JARs, and with an app that has further URLs of its database."""

import runpy

import pytest

from roles.app.artifact import read_artifact
from roles.engine.errors import RefusedError
from session_cluster.commands.init import writing
from session_cluster.shared.cluster.database import bypass_errors
from session_cluster.shared.startup.local_files import resolve_file_paths
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app
from tests.unit.workflows.commands.test_init import HOSTS, LIBRARIES, init

URL = "jdbc:postgresql://192.0.2.30/shop"
pytestmark = pytest.mark.thorough


@pytest.fixture
def target(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(writing, "check_hosts", lambda *arguments, **options: [])
    read_artifact.cache_clear()
    (tmp_path / "web/target").mkdir(parents=True)
    return tmp_path / "web/target"


def test_next_version_needs_no_edit_and_two_versions_are_listed(target, tmp_path):
    first = write_app(target / "shop-1.2.0-SNAPSHOT.jar", *LIBRARIES)
    init({**HOSTS, "jar": "."})
    written = {"app_jar": runpy.run_path("group_data/production.py")["app_jar"]}
    settings = app_settings(**resolve_file_paths(tmp_path, written))
    second = write_app(target / "shop-1.3.0.jar", *LIBRARIES)
    with pytest.raises(RefusedError, match=f"found {first.name}, {second.name}"):
        read_artifact(settings.jar)
    first.rename(target / "shop-1.3.0-plain.jar")
    assert settings.jar == second


@pytest.mark.parametrize("name", ["flyway.url", "r2dbc.url", "datasource.druid.master.url"])
def test_url_in_the_jar_is_overridden_or_named(target, name):
    packaged = {"application": f"spring.{name}=jdbc:postgresql://localhost/dev"}
    artifact = read_artifact(write_app(target / "shop.jar", *LIBRARIES, **packaged))
    by_hand = app_settings(app_environment={"SPRING_DATASOURCE_URL": URL})
    assert name in bypass_errors(artifact, by_hand, {})[0]
    init({**HOSTS, "database": f"{URL} "})
    written = runpy.run_path("group_data/production.py")["app_environment"]
    assert written["SPRING_DATASOURCE_URL"] == URL
    assert not bypass_errors(artifact, app_settings(app_environment=written), {})


def test_variables_that_nothing_sets_are_named(target):
    lines = [
        "mail.key=${MAIL_KEY}",
        "pay.url=https://${PAY_HOST:${FALLBACK_HOST}}/${PAY_PATH:}",
        "own.port=${SERVER_PORT:${OTHER_PORT}} ${mail.key} ${random.uuid} ${STATE_DIRECTORY}",
        "own.password=${DB_PASSWORD}",
        "spring.datasource.url=${OVERRIDDEN_URL}",
        "logging.pattern.console=${LOG_LEVEL_PATTERN}",
    ]
    write_app(target / "shop.jar", *LIBRARIES, application="\n".join(lines))
    login = {"database_user": "shop", "database_password_from": "DB_PASSWORD"}
    output = init({**HOSTS, "database": URL, **login}).output
    assert "Nothing sets ${MAIL_KEY} (in mail.key), ${FALLBACK_HOST} (in pay.url), so" in output
