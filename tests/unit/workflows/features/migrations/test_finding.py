"""Migrations in unusual places are found, or the plan says that they aren't."""

import pytest

from session_cluster.features.migrations.comparison import compare
from session_cluster.features.migrations.stored import StoredMigrations
from session_cluster.features.migrations.wording import planned
from tests.unit.doubles.migrations import migrations_of

FLYWAY, LIQUIBASE = "flyway-core-11.7.2", "liquibase-core-4.31.1"
CREATE, DROP = "create table loan (id int);", "drop table loan;"
MASTER = "config/liquibase/master.xml"


def plan(folder, old, new, library=FLYWAY, **options):
    before, after = (migrations_of(folder, files, library, **options) for files in (old, old | new))
    return " ".join(planned(compare(after, [StoredMigrations(before)])))


def changelog(*scripts, options=""):
    sets = (f'<changeSet id="{each}" {options}><sql>{each}</sql></changeSet>' for each in scripts)
    return f"<databaseChangeLog>{''.join(sets)}</databaseChangeLog>"


@pytest.mark.parametrize(
    ("library", "setting"), [(FLYWAY, "flyway.locations"), (LIQUIBASE, "liquibase.change-log")]
)
def test_tool_without_migrations_gets_a_line_with_the_setting(tmp_path, library, setting):
    assert f"If there are some, set spring.{setting}" in plan(tmp_path, {}, {}, library)


def test_flyways_location_in_code_is_guessed(tmp_path):
    said = plan(tmp_path, {"sql/V1__a.sql": CREATE}, {"sql/V2__b.sql": DROP})
    assert "drops loan" in said and "assumes that the files in sql are" in said


def test_changelog_in_code_is_guessed(tmp_path):
    old = {MASTER: changelog(CREATE)}
    assert "New migration" not in plan(tmp_path, old, {"i18n/en.json": "{}"}, LIQUIBASE)
    assert "drops loan" in plan(tmp_path, old, {MASTER: changelog(CREATE, DROP)}, LIQUIBASE)


@pytest.mark.parametrize("properties", [{}, {"spring.flyway.enabled": False}])
def test_reported_location_replaces_the_guess(tmp_path, properties):
    old, new = {"sql/V1__a.sql": CREATE}, {"sql/V2__b.sql": DROP, "unused/V3__c.sql": DROP}
    said = plan(tmp_path, old, new, reported=("flyway classpath:sql",), properties=properties)
    assert "V2__b.sql" in said and "V3" not in said and "The kit assumes that" not in said


@pytest.mark.parametrize(
    ("library", "used_class", "is_judged"),
    [
        (FLYWAY, "org/flywaydb/core/Flyway", True),
        (FLYWAY, "org/flywaydb/core/api/FlywayException", False),
        (LIQUIBASE, "liquibase/Liquibase", True),
        (LIQUIBASE, "liquibase/command/CommandScope", True),
        (LIQUIBASE, "org/flywaydb/core/Flyway", False),
    ],
)
def test_disabled_tool_counts_if_the_apps_code_uses_it(tmp_path, library, used_class, is_judged):
    disabled = {"spring.flyway.enabled": False, "spring.liquibase.enabled": False}
    old = {"shop/Start.class": used_class, "sql/V1__a.sql": CREATE, MASTER: changelog(CREATE)}
    new = {"sql/V2__b.sql": DROP, MASTER: changelog(CREATE, DROP)}
    assert ("drops loan" in plan(tmp_path, old, new, library, properties=disabled)) == is_judged


def test_release_that_leaves_the_reported_location_is_still_judged(tmp_path):
    old, new = {"sql/V1__a.sql": CREATE}, {"db/migration/V2__b.sql": DROP}
    assert "drops loan" in plan(tmp_path, old, new, reported=("flyway classpath:sql",))


def test_reported_changelog_may_have_any_name(tmp_path):
    old, new = ({"db/all.xml": changelog(*each)} for each in ([CREATE], [CREATE, DROP]))
    said = plan(tmp_path, old, new, LIQUIBASE, reported=("liquibase classpath:/db/all.xml",))
    assert "drops loan" in said and "spring.liquibase" not in said
    assert plan(tmp_path, old, {}, LIQUIBASE, reported=("liquibase db/all.xml",)) == ""


def test_harmful_change_set_that_always_runs_counts_each_time(tmp_path):
    old = {MASTER: changelog("truncate loan", options='runAlways="true"')}
    assert "empties loan" in plan(tmp_path, old, {}, LIQUIBASE)


@pytest.mark.parametrize(("first", "second"), ["ab", "ba"])
def test_same_version_in_a_second_folder_is_new(tmp_path, first, second):
    old, new = (
        {f"db/migration/{first}/V1__old.sql": CREATE},
        {f"db/migration/{second}/V1__new.sql": DROP},
    )
    said = plan(tmp_path, old, new)
    assert "drops loan" in said and "V1__old" not in said


def test_table_of_a_baseline_is_not_new(tmp_path):
    new = {"db/migration/V1__a.sql": CREATE, "db/migration/V2__b.sql": DROP}
    assert "drops loan" in plan(
        tmp_path, {}, new, properties={"spring.flyway.baseline-on-migrate": True}
    )
