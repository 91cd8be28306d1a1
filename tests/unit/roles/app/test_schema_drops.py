"""The properties with which an app drops its tables, in the places where they take effect."""

from zipfile import ZipFile

import pytest

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from roles.app.schema_drops import schema_drops
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app

URL, AUTO = "spring.datasource.url=", "spring.jpa.hibernate.ddl-auto="
POSTGRES = f"{URL}jdbc:postgresql://db/shop\n"
JPA = "spring.jpa.properties.jakarta.persistence.schema-generation.database.action="
START, STOP, SAFE = [False], [True], []


@pytest.fixture
def drops(tmp_path):
    def find(properties, *libraries, files=(), secrets=(), **data):
        jar = write_app(tmp_path / "a.jar", "hibernate-core-7", *libraries, application=properties)
        with ZipFile(jar, "a") as archive:
            for name, text in dict(files).items():
                archive.writestr(f"BOOT-INF/classes/{name}", text)
        artifact = read_artifact(jar)
        configuration = Configuration(artifact, app_settings(**data), dict(secrets))
        return [each.at_stop for each in schema_drops(artifact, configuration)]

    return find


@pytest.mark.parametrize(
    ("properties", "expected"),
    [
        *((f"{AUTO}{each}", START) for each in ("create", "drop", "truncate", "drop-and-create")),
        *((f"{AUTO}{each}", SAFE) for each in ("update", "validate", "none", "create-only")),
        ("spring.jpa.hibernate.ddlAuto=create-drop ", STOP),
        (f"{AUTO}${{MODE:create}}", START),
        (f"{AUTO}none\nspring.jpa.properties.hibernate.hbm2ddl.auto=create-drop", STOP),
        (f"{AUTO}create\nspring.jpa.properties[hibernate.hbm2ddl.auto]=validate", SAFE),
        (f"{JPA}drop-and-create", START),
        (f"{JPA.replace('jakarta', 'javax')}create-drop", STOP),
        (f"{JPA}create\n{AUTO}create", SAFE),
        ("spring.liquibase.drop-first=true", START),
        ("spring.liquibase.drop-first=true\nspring.liquibase.enabled=false", SAFE),
        ("spring.jpa.properties.eclipselink.ddl-generation=drop-and-create-tables", START),
        ("", SAFE),
    ],
)
def test_values_and_spellings(drops, properties, expected):
    assert drops(POSTGRES + properties) == expected


@pytest.mark.parametrize(
    ("place", "expected"),
    [
        ({"secrets": {"SPRING_JPA_HIBERNATE_DDL_AUTO": "create"}}, START),
        ({"app_environment": {"SPRING_JPA_PROPERTIES_HIBERNATE_HBM2DDL_AUTO": "create"}}, START),
        ({"app_java_opts": "-Dhibernate.hbm2ddl.auto=create-drop"}, STOP),
        ({"files": {"hibernate.properties": "hibernate.hbm2ddl.auto = create"}}, START),
        ({"files": {"application-prod.properties": f"{AUTO}create"}}, START),
        ({"files": {"application-dev.properties": f"{AUTO}create"}}, SAFE),
        ({"spring_properties": {"hibernate.hbm2ddl.auto": "create"}}, SAFE),
    ],
)
def test_places(drops, place, expected):
    assert drops(POSTGRES, **place) == expected


@pytest.mark.parametrize(
    ("properties", "libraries", "expected"),
    [
        (f"{AUTO}create\n{URL}jdbc:h2:mem:shop", [], SAFE),
        (f"{AUTO}create", ["h2-2.3"], SAFE),
        (f"{AUTO}create\nshop.url=jdbc:mysql://db/shop", ["h2-2.3"], START),
        (f"{AUTO}create\n{URL}jdbc:h2:tcp://db/mem:shop", [], START),
        (f"{URL}jdbc:derby:memory:shop", [], SAFE),
        (f"{URL}jdbc:derby:/srv/shop", [], STOP),
        (f"{URL}jdbc:derby:/srv/shop", ["flyway-core-11"], SAFE),
        (f"{URL}jdbc:h2:file:/srv/shop", ["spring-boot-2.3.12"], STOP),
        (f"{URL}jdbc:h2:file:/srv/shop", ["spring-boot-3.5.0"], SAFE),
    ],
)
def test_embedded_databases(drops, properties, libraries, expected):
    assert drops(properties, *libraries) == expected


@pytest.mark.parametrize(
    ("mode", "script", "expected"),
    [
        ("always", "-- start\nDROP TABLE IF EXISTS loan;", START),
        ("always", "-- drop table loan;\ncreate table if not exists loan (id int);", SAFE),
        ("embedded", "drop table loan;", SAFE),
    ],
)
def test_script_that_runs_at_every_start(drops, mode, script, expected):
    assert drops(f"{POSTGRES}spring.sql.init.mode={mode}", files={"schema.sql": script}) == expected
