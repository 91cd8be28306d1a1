"""Migrations beyond a limit are unknown, and never an error."""

from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import pytest

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from session_cluster.features.migrations.analysis import class_path
from session_cluster.features.migrations.analysis.judging import judge
from session_cluster.features.migrations.analysis.migration import edited, pending
from session_cluster.features.migrations.analysis.reading import read_migrations
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.migrations import archive_of, migrations_of
from tests.unit.workflows.cluster.test_limits_of_files import aliases

SQL = "\ufeffcreate table a\r\n(b int);\r"


def test_oldest_migrations_beyond_the_limit_are_unknown_but_not_new(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(class_path, "ALL_MIGRATIONS_SIZE", 40)
    files = {"db/migration/V1__a.sql": SQL}
    (first,) = migrations_of(tmp_path, files, "flyway-core-11")
    both = migrations_of(tmp_path, {**files, "db/migration/V2__b.sql": SQL}, "flyway-core-11")
    assert [each.risk for each in judge(both)] == ["unknown", "compatible"]
    applied = {first.key: first.checksum}
    assert pending(both, applied) == [both[1]] and not edited(both, applied)


def test_large_data_file_of_liquibase_is_new_only_once(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(class_path, "MIGRATION_SIZE", 200)
    changelog = "databaseChangeLog: [changeSet: {id: 1, changes: [loadData: {file: a.csv}]}]"
    files = {"db/changelog/db.changelog-master.yaml": changelog, "a.csv": "a\n" * 200}
    (first,) = migrations_of(tmp_path, files, "liquibase-core-4")
    later = migrations_of(tmp_path, {**files, "other.sql": ""}, "liquibase-core-4")
    assert first.is_opaque and not pending(later, {first.key: first.checksum})


CHANGELOGS = {
    "aliases.yaml": aliases("{<<: [*, *], a: *, b: *}") + "\ndatabaseChangeLog: []",
    "deep.yaml": "databaseChangeLog: " + "[" * 100_000,
    "deep.json": '{"databaseChangeLog": ' + "[" * 100_000,
    "entities.xml": '<!DOCTYPE a [<!ENTITY a "b">]><databaseChangeLog>&a;</databaseChangeLog>',
    "long.xml": f"<databaseChangeLog>{'<a/>' * 100_000}</databaseChangeLog>",
}


@pytest.mark.parametrize("name", CHANGELOGS)
def test_changelog_beyond_a_limit_is_unknown(tmp_path: Path, name: str) -> None:
    properties = {"spring.liquibase.change-log": name}
    found = migrations_of(tmp_path, CHANGELOGS, "liquibase-core-4", properties=properties)
    assert [(each.migration.name, each.risk) for each in judge(found)] == [(name, "unknown")]


def test_migration_in_a_compressed_library_is_read(tmp_path: Path) -> None:
    with ZipFile(path := write_app(tmp_path / "a.jar", "flyway-core-11"), "a", ZIP_DEFLATED) as jar:
        jar.writestr("BOOT-INF/lib/a.jar", archive_of({"db/migration/V1__a.sql": SQL}))
    artifact = read_artifact(path)
    (found,) = read_migrations(artifact, Configuration(artifact, app_settings(), {}))
    assert "create table" in found.text
