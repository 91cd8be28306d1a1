"""The library stops an app that would drop its tables, on the oldest and the newest Spring Boot."""

import os
import subprocess
from io import BytesIO
from zipfile import ZipFile

import pytest

from lab.topology import PROJECT
from roles.agent.slots.schema_drops import REPORTED, refusal_in
from session_cluster.shared.run.running_drops import JPA_DROP
from setup.library import LOADER
from tests.apps.library_releases import JAR as LIBRARY_APP
from tests.apps.local_app import START_SECONDS, local_app

pytestmark = pytest.mark.thorough

AUTO = "spring.jpa.hibernate.ddl-auto"
STORAGE = {
    "storage.properties": f"{AUTO}=${{MODE:create-drop}}\nspring.sql.init.mode=always\n"
    "spring.sql.init.schema-locations=classpath:sql/*.sql\n",
    "sql/": "",
    "sql/1-reset.sql": "drop table if exists sale;",
}
MODULE = "--spring.config.import=classpath:storage.properties"


@pytest.fixture(scope="module", params=["2.7.18", "4.2.1"])
def app(request, tmp_path_factory):
    """The habits app, with its database's properties and scripts in the JAR of a module."""
    module, jar = BytesIO(), tmp_path_factory.mktemp("app") / "app.jar"
    with ZipFile(module, "w") as archive:
        for name, text in STORAGE.items():
            archive.writestr(name, text)
    jar.write_bytes((PROJECT / f"tests/apps/habits/target/{request.param}/habits.jar").read_bytes())
    with ZipFile(jar, "a") as archive:
        archive.writestr("BOOT-INF/lib/storage-1.jar", module.getvalue())
    return jar


def in_file(folder):
    return f"--spring.datasource.url=jdbc:h2:file:{folder}/shop"


def variables(folder, accepted=""):
    places = dict.fromkeys(("SLOT_RUNTIME", "LOGS_DIRECTORY"), str(folder))
    return {**places, "JDK_JAVA_OPTIONS": LOADER, "SLOT_ACCEPTED": accepted}


def refusal(folder, jar, *options):
    """Start an app that the library must stop, and return the reason."""
    command = ["java", "-XX:TieredStopAtLevel=1", "-jar", jar, "--server.port=0", *options]
    ended = subprocess.run(
        command,
        env={"PATH": os.environ["PATH"], **variables(folder)},
        capture_output=True,
        text=True,
        timeout=START_SECONDS,
        check=False,
    )
    assert ended.returncode == 1 and "sesame" not in ended.stdout + ended.stderr
    reason = refusal_in(ended.stderr)
    assert reason, ended.stdout + ended.stderr
    return reason


def test_drops_in_a_module_stop_the_app_until_they_are_accepted(app, tmp_path):
    reason = refusal(tmp_path, app, MODULE, f"{in_file(tmp_path)};PASSWORD=sesame")
    assert not list(tmp_path.glob("shop.*"))
    for part in (f"{AUTO}=create-drop", "storage.properties", "1-reset.sql", "spring_properties"):
        assert part in reason

    ids = reason.rpartition("accept_differences=")[2]
    with local_app(tmp_path, app, MODULE, in_file(tmp_path), environment=variables(tmp_path, ids)):
        assert REPORTED.findall((tmp_path / "drops").read_text()) == [
            (JPA_DROP, "stop", f"{AUTO}=create-drop"),
            (ids.split(",")[1], "start", "spring.sql.init.mode=always"),
            (JPA_DROP, "stop", "hibernate.hbm2ddl.auto=create-drop"),
        ]


def test_database_in_memory_needs_no_allowance(app, tmp_path):
    with local_app(tmp_path, app, MODULE, environment=variables(tmp_path)):
        assert not (tmp_path / "drops").exists()


@pytest.mark.parametrize(
    ("settings", "cause"),
    [("storage", "1-reset.sql"), ("application", "create in the bean entityManagerFactory")],
    ids=["property source", "code"],
)
def test_database_that_the_app_sets_up_itself(app, tmp_path, settings, cause):
    own = (f"--shop.url=jdbc:h2:file:{tmp_path}/shop", f"--shop.settings={settings}.properties")
    assert cause in refusal(tmp_path, app, "--spring.profiles.active=own-database", *own)
    assert not list(tmp_path.glob("shop.*"))


def test_liquibase_is_stopped_before_it_connects(tmp_path):
    options = ("--spring.liquibase.enabled=true", "--spring.liquibase.drop-first=yes")
    assert "drop-first=yes" in refusal(tmp_path, LIBRARY_APP, in_file(tmp_path), *options)
    assert not list(tmp_path.glob("shop.*"))
