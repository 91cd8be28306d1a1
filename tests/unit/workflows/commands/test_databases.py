"""`check` starts no app against the site's own database."""

import json

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.check.databases import configuration_of, refuse_site_database
from session_cluster.commands.check.scratch import safe_settings
from session_cluster.shared.cluster.database_urls import address, database_name
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.jars import write_app

LIVE, SCRATCH = "jdbc:postgresql://db.invalid/shop?password=sesame", "jdbc:postgresql:scratch"
URL = "spring.datasource.url"
IN_JAR = {"application-prod": f"{URL}={LIVE}"}
OVERRIDE = {"app_environment": {"SPRING_DATASOURCE_URL": SCRATCH}}


def check(folder, files, site, data, has_inventory=True):
    site = {"app_jar": str(write_app(folder / "a.jar", "postgresql-42.7", **files)), **site}
    refuse_site_database(cluster(**site).settings, cluster(**site | data).settings, has_inventory)


@pytest.mark.parametrize(
    ("files", "site", "data", "named"),
    [
        (IN_JAR, {}, {}, "application-prod.properties"),
        (
            {"application": "spring.profiles.group.prod=db", "application-db": f"a={LIVE}"},
            {},
            {},
            "-db",
        ),
        (
            {"application": "spring.profiles.include=db", "application-db": f"a={LIVE}"},
            {},
            {},
            "-db",
        ),
        ({"application": f"{URL}=${{NONE:{LIVE}}}\nloop=${{loop}}"}, {}, {}, URL),
        ({}, {"spring_properties": {"spring": {"datasource.url": LIVE}}}, {}, "spring_properties"),
        ({}, {"app_secrets": ["STORE"]}, {}, "STORE in app_secrets"),
        ({}, {"app_environment": {"DB_HOST": "db.invalid"}}, {}, "DB_HOST"),
        ({}, {"app_java_opts": f"-D{URL}={LIVE}"}, OVERRIDE, "the JVM's options"),
        (IN_JAR, {"spring_properties": {"spring.flyway.url": LIVE}}, OVERRIDE, "flyway"),
        (IN_JAR, {}, {"spring_properties": {URL: f"{LIVE}&ssl=true"}}, URL),
        ({"application": f"{URL}=jdbc:mysql://localhost:3306/shop"}, {}, {}, URL),
        ({}, {}, {}, "has a database driver"),
    ],
)
def test_site_database_is_refused(tmp_path, monkeypatch, files, site, data, named):
    monkeypatch.setenv("STORE", LIVE)
    with pytest.raises(RefusedError, match=named) as raised:
        check(tmp_path, files, site, data)
    assert "sesame" not in str(raised.value)


@pytest.mark.parametrize(
    ("url", "data"),
    [
        ("jdbc:h2:mem:shop", {}),
        ("jdbc:mysql://localhost:3306/shop", {}),
        ("jdbc:mysql://${HOST:db.invalid}/shop", {"app_environment": {"HOST": "test.invalid"}}),
    ],
)
def test_other_database_is_not_the_one_that_is_refused(tmp_path, url, data):
    with pytest.raises(RefusedError, match=r"^second in"):
        check(tmp_path, {"application": f"first={url}\nsecond={LIVE}"}, {}, data, False)


@pytest.mark.parametrize(
    ("option", "message"),
    [
        ("--strict", "may be the site's own database"),
        # The check goes on, up to the start of this JAR without classes.
        ("--allow-database", "has no Start-Class"),
        (f"--data=spring_properties={json.dumps({URL: SCRATCH})}", "has no Start-Class"),
    ],
)
def test_command_starts_the_app_only_if_told_to(tmp_path, option, message):
    ended = run_forked("session-cluster", "check", write_app(tmp_path / "a.jar", **IN_JAR), option)
    assert ended.returncode == 2 and message in ended.stderr


SETTINGS = {
    "scratch_database_url": SCRATCH,
    "scratch_database_user": "tester",
    "scratch_database_password_from": "SCRATCH_PASSWORD",
}


@pytest.fixture
def started(tmp_path, monkeypatch):
    """Return a function for the settings that the app is started with."""
    monkeypatch.setenv("SCRATCH_PASSWORD", "scribble")

    def settings_for(packaged="", allows=False, **data):
        jar = write_app(tmp_path / "a.jar", "postgresql-42.7", application=packaged)
        settings = cluster(app_jar=str(jar), **SETTINGS | data).settings
        return safe_settings(settings, settings, True, allows)

    return settings_for


@pytest.mark.parametrize(
    ("packaged", "data"),
    [
        ("", {}),
        (f"{URL}={LIVE}\nspring.datasource.password=sesame\nreports=${{{URL}}}", {}),
        (f"{URL}={LIVE}\nspring.flyway.url={LIVE}\nspring.liquibase.url={LIVE}", {}),
        ("", {"app_environment": {"SPRING_DATASOURCE_HIKARI_JDBC_URL": LIVE}}),
        ("", {"app_secrets": ["SPRING_DATASOURCE_URL", "SPRING_DATASOURCE_PASSWORD"]}),
        (
            f"{URL}=${{STORE}}\nspring.datasource.password=${{db.key}}\ndb.key=${{NOT_EXPORTED}}",
            {"app_secrets": ["STORE", "NOT_EXPORTED"]},
        ),
        (
            f"{URL}=jdbc:postgresql://${{DB_HOST:localhost}}:${{DB_PORT}}/shop",
            {"app_environment": {"DB_HOST": "db.invalid", "DB_PORT": "5432"}},
        ),
    ],
)
def test_nothing_of_the_site_database_is_left(started, monkeypatch, packaged, data):
    monkeypatch.setenv("STORE", LIVE)
    settings = started(packaged, **data)
    configuration = configuration_of(settings)
    values = " ".join(map(configuration.value, configuration.entries))
    assert "db.invalid" not in values and "sesame" not in values and not settings.app_secrets
    login = [configuration.value(f"spring.datasource.{n}") for n in ("url", "username", "password")]
    assert login == [SCRATCH, "tester", "scribble"]


def test_migration_tool_gets_the_login_and_other_uses_keep_their_secret(started):
    packaged = f"spring.flyway.url={LIVE}\nspring.flyway.password=${{KEY}}\nmail=${{KEY}}"
    settings = started(packaged, app_secrets=["KEY"])
    assert settings.app_secrets == ["KEY"]
    assert settings.app_environment["SPRING_FLYWAY_USER"] == "tester"


@pytest.mark.parametrize(
    ("packaged", "named"),
    [
        (f"{URL}={LIVE}\nreports.url={LIVE}", "reports.url"),
        ("reports=jdbc:postgresql://db.invalid/${spring.datasource.username}", "reports"),
        (f"db.host=db.invalid\n{URL}=jdbc:mysql://${{db.host}}/a\nb=${{db.host}}", "db.host"),
        ("spring.r2dbc.url=r2dbc:postgresql://db.invalid/shop", "spring.r2dbc.url"),
    ],
)
def test_what_the_scratch_database_does_not_replace_needs_consent(started, packaged, named):
    with pytest.raises(RefusedError, match=f"^{named} in .* doesn't replace it"):
        started(packaged)
    assert started(packaged, allows=True).app_environment["SPRING_DATASOURCE_URL"] == SCRATCH


@pytest.mark.parametrize(
    ("packaged", "data", "message"),
    [
        (f"{URL}={LIVE}", {"scratch_database_url": LIVE}, "same database name"),
        (f"{URL}={LIVE}", {"scratch_database_url": "jdbc:postgresql://[::1]:6/Shop"}, "same"),
        (f"{URL}=jdbc:postgresql://db/\nspring.datasource.username=scratch", {}, "same"),
        ("", {"scratch_database_url": "postgres://a:sesame@db/a"}, "expected a JDBC URL"),
        ("", {"app_java_opts": f"-D{URL}={LIVE}"}, "would override the scratch database"),
        ("", {"scratch_database_password_from": "NOT_EXPORTED"}, "needs NOT_EXPORTED"),
        (
            f"{URL}=jdbc:mariadb://db/shop\nspring.flyway.schemas=shop",
            {"scratch_database_url": "jdbc:mariadb://db/scratch"},
            "spring.flyway.schemas",
        ),
    ],
)
def test_unsafe_scratch_database_is_refused_even_with_consent(started, packaged, data, message):
    with pytest.raises(RefusedError, match=message) as raised:
        started(packaged, allows=True, **data)
    assert "sesame" not in str(raised.value)


@pytest.mark.parametrize(
    ("url", "server", "name"),
    [
        (LIVE, "db.invalid:5432", "shop"),
        (SCRATCH, "localhost:5432", "scratch"),
        ("jdbc:postgresql:scratch?password=sesame", "localhost:5432", "scratch"),
        ("jdbc:mysql://me:sesame@[::1]/Shop?ssl=true", "[::1]:3306", "shop"),
        ("jdbc:mariadb://db:3307/shop?user=me&password=a@b/c", "db:3307", "shop"),
        ("jdbc:sqlserver://db;password=sesame;databaseName=shop", "db:1433", "shop"),
        ("jdbc:oracle:thin:me/sesame@//db:1521/shop", "db:1521", "shop"),
        ("jdbc:oracle:thin:@db:1521:shop", "db:1521", "shop"),
    ],
)
def test_url_is_shown_without_its_login(url, server, name):
    assert (address(url), database_name(url)) == (server, name)


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("sites", "options", "message"),
    [
        (["live"], [], "Using the settings of live.py."),
        (["production", "staging"], [], "Using the settings of production.py."),
        (["live", "staging"], [], "live.py, staging.py: choose one with --inventory"),
        (["live"], ["--inventory="], "has no Start-Class"),
        (["live"], ["--previous=none.jar"], "--previous none.jar is no file"),
    ],
)
def test_inventory_of_the_folder_is_used(tmp_path, sites, options, message):
    (tmp_path / "group_data").mkdir()
    for name in sites:
        (tmp_path / f"{name}.py").write_text('lb = app = redis = ["192.0.2.1"]')
        (tmp_path / f"group_data/{name}.py").write_text('app_secrets = ["NOT_EXPORTED"]')
    ended = run_forked(
        "session-cluster", "check", write_app(tmp_path / "a.jar"), *options, cwd=tmp_path
    )
    assert ended.returncode == 2 and message in ended.stderr
    assert ("needs NOT_EXPORTED" in ended.stderr) == message.startswith("Using")
