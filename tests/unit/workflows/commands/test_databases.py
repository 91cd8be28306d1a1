"""`check` starts no app against the site's own database."""

import json
import subprocess

import pytest

from lab.commands import BIN
from roles.engine.errors import RefusedError
from session_cluster.check.databases import refuse_site_database
from tests.unit.doubles.examples import cluster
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
    command = [BIN / "session-cluster", "check", write_app(tmp_path / "a.jar", **IN_JAR), option]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.returncode == 2 and message in ended.stderr
