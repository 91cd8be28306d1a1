"""An app without Actuator needs no setting for what the kit can ask its JVM."""

import json
from zipfile import ZipFile

import pytest

from tests.apps.library_releases import CLASSES, JOURNEY, library
from tests.lab.stranger import journey, stranger

pytestmark = [pytest.mark.light, pytest.mark.one_server]

LOGS = "/home/admin/loans"
# The kit doesn't read this variable, so it stands for a location in the app's code.
IN_CODE = {"_JAVA_OPTIONS": "-Dspring.flyway.locations=classpath:sql"}
LOANS = (
    "app_name=loans",
    "session_profile=sticky",
    "app_port=9090",
    "http_port=8090",
    f"app_environment={json.dumps(IN_CODE)}",
    journey(JOURNEY),
)


def release(folder, *migrations):
    """Return an app without Actuator, with an unused migration next to its real ones."""
    jar = folder / f"loans-{len(migrations)}.jar"
    with ZipFile(library(folder / "built.jar", *migrations)) as old, ZipFile(jar, "w") as new:
        for item in old.infolist():
            if "actuator" not in item.filename:
                content, item.filename = (
                    old.read(item),
                    item.filename.replace("db/migration", "sql"),
                )
                new.writestr(item, content)
        new.writestr(f"{CLASSES}unused/V{len(migrations) + 7}__drop.sql", "drop table loan;")
    return f"app_jar={jar}"


def logging_to(file):
    return f'spring_properties={{"logging.file.name": "{file}"}}'


def test_kit_asks_the_app(cluster, seen, tmp_path):
    with stranger(cluster, "loans", LOANS, seen) as loans:
        first, second = release(tmp_path), release(tmp_path, "add")
        in_home = logging_to(f"{LOGS}/app.log")
        output = loans.deploy_well(first, in_home, f'app_folders=["{LOGS}"]').output
        assert "the app uses Tomcat, sessions in memory, Flyway at classpath:sql" in output
        assert "Started" in cluster.run("app1", f"cat {LOGS}/app.log && rm -r {LOGS}")

        in_state = logging_to("app.log")
        output = loans.deploy_well(second, in_state).output
        assert "New migrations, compatible with the running release: V2__add.sql." in output
        assert "drop" not in output and "The kit assumes that" not in output
        loans.verify_well(second, in_state, only="sessions")

        output = loans.deploy(second, in_state, "release_label=v3", flags=["--dry"]).output
        assert "would share the log file /var/lib/loans/app.log (log to the console" in output
