"""Flyway's migrations in a JAR."""

import pytest

from session_cluster.features.migrations.analysis.migration import edited
from tests.unit.doubles.migrations import migrations_of

FLYWAY = "flyway-core-11.7.2"
ONE = {"db/migration/V1__a.sql": "select 1;\nselect 2;\n"}


def keys(folder, paths, *libraries, **options):
    files = dict.fromkeys(paths, "select 1")
    return [each.key for each in migrations_of(folder, files, FLYWAY, *libraries, **options)]


def applied(migrations):
    return {each.key: each.checksum for each in migrations}


def test_order_and_names(tmp_path):
    names = "R__a_b.sql V10__x.sql sub/V2_1__x.SQL V02.0.sql V3__X.class V3__X$1.class U2__x.sql"
    names += " B5__x.sql afterClean.sql V6__x.txt V7_x.sql Readme.sql V2__x.sql.conf"
    paths = [*(f"db/migration/{name}" for name in names.split()), "db/migrations/V8__x.sql"]
    assert keys(tmp_path, paths) == ["2", "2.1", "3", "10", "R:a b"]


@pytest.mark.parametrize(
    ("properties", "found"),
    [
        ({"spring.flyway.locations": "classpath:/a/, classpath:b"}, ["1", "2", "3"]),
        ({"spring.flyway.locations": ["classpath:a", "b.mysql"]}, ["1", "2"]),
        ({"spring.flyway.locations[0]": "a", "spring.flyway.locations[1]": "b/h2"}, ["1", "3"]),
        ({"SPRING_FLYWAY_LOCATIONS_0": "a"}, ["1"]),
        ({"spring.flyway.locations": "classpath:**/my*"}, ["2"]),
        ({"spring.flyway.locations": "b/{vendor}", "spring.datasource.url": "jdbc:h2:x"}, ["3"]),
        ({"spring.flyway.locations": "b/{vendor}"}, ["2"]),
        ({"spring.flyway.locations": "a,b", "spring.flyway.target": 2}, ["1", "2"]),
    ],
)
def test_locations(tmp_path, properties, found):
    paths = ["a/V1__x.sql", "b/mysql/V2__x.sql", "b/h2/V3__x.sql"]
    assert keys(tmp_path, paths, "mysql-connector-j-9", properties=properties) == found


def test_operators_locations_replace_those_in_the_jar(tmp_path):
    files = {
        "a/V1.sql": "",
        "b/V2.sql": "",
        "application.properties": "spring.flyway.locations[0]=a",
    }
    found = migrations_of(tmp_path, files, FLYWAY, properties={"spring.flyway.locations": "b"})
    assert [each.file for each in found] == ["b/V2.sql"]


def test_own_naming(tmp_path):
    naming = {"prefix": "", "separator": "-", "suffixes": ".pgsql,.ddl"}
    properties = {f"spring.flyway.sql-migration-{name}": value for name, value in naming.items()}
    paths = ["db/migration/1-a.ddl", "db/migration/V2__b.sql"]
    assert keys(tmp_path, paths, properties=properties) == ["1"]


def test_war_and_module(tmp_path):
    module = {"db/migration/V2__b.sql": "select 2"}
    assert keys(tmp_path, ONE, root="WEB-INF", module=module) == ["1", "2"]


def test_only_a_real_change_is_an_edit(tmp_path):
    def release(text, code, **options):
        files = {"db/migration/V1__a.sql": text, "db/migration/V2__B.class": code}
        return migrations_of(tmp_path, files, FLYWAY, **options)

    ran = applied(release("select 1;\nselect 2;\n", "one"))
    assert edited(release("\ufeffselect 1;\r\nselect 2;", "recompiled"), ran) == []
    assert [each.name for each in edited(release("select 3;", "one"), ran)] == ["V1__a.sql"]
    lenient = {"spring.flyway.validate-on-migrate": False}
    assert edited(release("select 3;", "one", properties=lenient), ran) == []


@pytest.mark.parametrize(
    ("location", "is_outside"), [("filesystem:/srv/sql", True), ("classpath:db/{vendor}", False)]
)
def test_location_that_cannot_be_read_is_opaque(tmp_path, location, is_outside):
    (found,) = migrations_of(tmp_path, {}, FLYWAY, properties={"spring.flyway.locations": location})
    assert (found.is_opaque, found.is_outside) == (True, is_outside)


def test_names_fit_in_a_field_of_a_line(tmp_path):
    (found,) = migrations_of(tmp_path, {"db/migration/R__a\tb\nc.sql": ""}, FLYWAY)
    assert (found.key, found.name) == ("R:a b c", "R__a b c.sql")
    assert found.file == "db/migration/R__a b c.sql"
