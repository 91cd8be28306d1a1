"""`session-cluster check` with a scratch database, and with the previous release."""

import json
import subprocess
from zipfile import ZipFile

import pytest

from lab.commands import BIN
from session_cluster.commands.check.processes import LOOPBACK, listens, serving, unused_port
from tests.apps.library_releases import ERROR_PAGE, JAR, JOURNEY, WEAK_JOURNEY, library
from tests.lab.guides import Reader
from tests.lab.installed import InstalledKit
from tests.phrases import ERROR_PAGE_FOUND

pytestmark = pytest.mark.thorough

LIQUIBASE = {"spring.flyway.enabled": False, "spring.liquibase.enabled": True}


def write_site(folder, port):
    settings = {
        "journey": JOURNEY,
        "app_environment": {"SPRING_DATASOURCE_URL": f"jdbc:h2:tcp://{LOOPBACK}:{port}/./live"},
        "app_secrets": ["SPRING_DATASOURCE_PASSWORD"],
        "scratch_database_url": f"jdbc:h2:tcp://{LOOPBACK}:{port}/./scratch",
        "scratch_database_user": "tester",
    }
    (folder / "group_data").mkdir()
    (folder / "production.py").write_text('app = ["192.0.2.1", "192.0.2.2"]\nlb = redis = app[:1]')
    lines = (f"{name} = {value!r}\n" for name, value in settings.items())
    (folder / "group_data/production.py").write_text("".join(lines))
    library(folder / "old.jar")


@pytest.fixture
def site(tmp_path):
    """Return a site's folder, in which an H2 server creates each database that is used."""
    with ZipFile(JAR) as jar:
        h2 = jar.extract(next(name for name in jar.namelist() if "/h2-" in name), tmp_path)
    port = unused_port()
    server = ["org.h2.tools.Server", "-tcp", "-tcpPort", str(port), "-ifNotExists"]
    arguments = [f"-Dh2.bindAddress={LOOPBACK}", "-cp", h2, *server]
    with serving("java", arguments, tmp_path, lambda: listens(port)):
        write_site(tmp_path, port)
        yield tmp_path
    assert not list(tmp_path.glob("live.*"))


def check(folder, *arguments):
    command = [BIN / "session-cluster", "check", *arguments]
    ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    print(ended.stdout, ended.stderr)
    return ended


def test_added_column_is_survived_as_the_guide_shows_and_cannot_be_tested_twice(site):
    library(site / "new.jar", "add")
    reader = Reader(InstalledKit(BIN / "session-cluster", site))
    output = reader.follow("check#Does the previous release survive a migration?")
    assert "warning [job]" in output and "Loans.remind (every 1 h)" in output
    again = check(site, "new.jar", "--previous=old.jar")
    assert again.returncode == 2 and "already has V2__add.sql" in again.stderr


@pytest.mark.sweep
def test_renamed_column_is_an_error_if_a_deploy_would_keep_the_previous_release(site):
    data = ("--data=migrations=compatible", f"--data=spring_properties={json.dumps(LIQUIBASE)}")
    # The previous release then answers with status 200, but that is its error page.
    data += (f"--data={ERROR_PAGE}", f"--data=journey={json.dumps(WEAK_JOURNEY)}")
    arguments = (library(site / "new.jar", "rename"), "--previous=old.jar", *data)
    ended = check(site, *arguments, "--json")
    report = json.loads(ended.stdout)
    assert ended.returncode == 1 and not report["passed"]
    assert (report["previous"]["survives"], report["previous"]["deploy"]) == (False, "compatible")
    (migration,) = [each for each in report["findings"] if each["kind"] == "migration"]
    assert migration["severity"] == "error" and ERROR_PAGE_FOUND in ended.stdout
    again = check(site, *arguments)
    assert again.returncode == 2 and "db.changelog-master.yaml::rename" in again.stderr


@pytest.mark.sweep
def test_database_that_does_not_answer_is_named(tmp_path):
    port = unused_port()
    write_site(tmp_path, port)
    url = f"jdbc:postgresql://{LOOPBACK}:{port}/scratch?password=sesame"
    ended = check(tmp_path, "old.jar", f"--data=scratch_database_url={url}")
    assert f"Connection refused (the database at {LOOPBACK}:{port})" in ended.stdout
    assert ended.returncode == 1 and "sesame" not in ended.stdout + ended.stderr
