"""What a reader doesn't understand never makes a release compatible."""

import json

import pytest

from session_cluster.features.migrations.analysis.migration import Migration
from session_cluster.features.migrations.comparison import Changes, compare
from session_cluster.features.migrations.desired import render_list
from session_cluster.features.migrations.stored import StoredMigrations
from tests.unit.doubles.migrations import migrations_of
from tests.unit.workflows.features.migrations.analysis.test_liquibase import (
    DROP,
    change_set,
    read,
    xml,
)

LOAN, FEE = "create table loan (id int, title varchar(9));", "create table fee (id int);"
FIRST = {"V1__loan.sql": LOAN}
ADD, ELSEWHERE = "alter table loan add a int", "set search_path to other;"
RECREATE, WIDEN = f"drop table if exists fee; {FEE}", "alter table loan modify title varchar(20)"
COLUMN = '<addColumn tableName="loan"><column name="a" {}><constraints {}/></column></addColumn>'
REQUIRED = 'nullable="false"'
FORMATTED = "--liquibase formatted sql\n"


def changes(old, new):
    listed = [Migration(*json.loads(line)) for line in render_list(old).splitlines()]
    return compare(new, [StoredMigrations(listed)])


def method(old, new):
    return changes(old, new).judged_method


@pytest.fixture
def flyway(tmp_path):
    def release(scripts, driver="postgresql-42", reported=(), **settings):
        files = {f"db/migration/{name}": text for name, text in scripts.items()}
        options = {"properties": {"spring.flyway": settings}, "reported": reported}
        return migrations_of(tmp_path, files, "flyway-core-11", driver, **options)

    return release


@pytest.fixture
def after_first(flyway):
    def judged(*scripts, first=LOAN, **settings):
        old = {"V1__loan.sql": first}
        new = {f"V{number}__a.sql": text for number, text in enumerate(scripts, 2)}
        return method(flyway(old, **settings), flyway(old | new, **settings))

    return judged


@pytest.mark.parametrize(
    "switch",
    [
        ELSEWHERE,
        'set local "search_path" = other;',
        "set schema 'other';",
        "use`other`;",
        "set role other;",
        "select pg_catalog.set_config('search_path', 'other', false);",
    ],
)
def test_names_mean_other_tables_in_another_schema(after_first, switch):
    assert after_first(f"{switch} {FEE} alter table fee drop id; {ADD}") == "compatible"
    assert after_first(switch + RECREATE) == "breaking"
    assert after_first(f"{switch} {LOAN} drop table public.loan") == "breaking"
    assert after_first(f"{switch} {LOAN} reset search_path; drop table loan") == "breaking"
    assert after_first(switch + LOAN, "drop table loan") == "breaking"
    assert after_first(f"{ADD} not null; {switch} {ADD}") == "breaking"


def test_history_counts_only_within_its_schema(after_first):
    options = {"first": f"use shop; {LOAN}", "driver": "mysql-connector-j-9"}
    assert after_first(f"use `shop`; {RECREATE} {WIDEN}", **options) == "compatible"
    assert after_first(f"use other; {WIDEN}", **options) == "breaking"


def test_public_need_not_be_the_default_schema(after_first):
    assert after_first(FEE + "drop table public.fee", schemas="app") == "breaking"
    assert after_first("set search_path = public;" + RECREATE, schemas="app") == "breaking"


@pytest.mark.parametrize(
    "script",
    [
        "set @@global.read_only = 1",
        "set a = 1, persist read_only = 1",
        "set statement a = 1 for call clean_up()",
        "set @a = clean_up()",
        "set standard_conforming_strings = off; insert into a values ('\\''); drop table loan; --'",
        "/* /* */ insert */ truncate loan",
        "select 1 union select clean_up()",
        "insert or replace into loan values (1)",
        "insert into loan values (1)\nupdate loan set id = 2",
        "create table a (function int)\ndrop table loan",
        "create table a as with b as (delete from loan returning id) select * from b",
        "with a as (select 1) insert into loan values (1) on conflict (id) do update set id = 2",
        FEE + "delete loan from fee join loan",
        FEE + "alter table fee attach partition loan default",
        FEE + "drop schema fee cascade",
        "create view v as select * from loan; delete from v",
        "create function loan() returns int as ''; drop table loan",
        "create temp table loan (id int); drop table loan; drop table loan",
        "create table other.a (id int); alter table other.a rename to loan; drop table loan",
        "create table ${loan} (id int); drop table loan",
        "${grant}",
        ADD + " not null default null::int",
        ADD + " check (a is not null)",
        ADD + " unique default -1",
        "alter table loan alter column title set invisible",
    ],
)
def test_harm_behind_a_harmless_start(after_first, script):
    assert after_first(script) == "breaking"


@pytest.mark.parametrize(
    "script",
    [
        "set search_path = public, pg_catalog;" + RECREATE,
        "select set_config('lock_timeout', '1s', true); set names utf8;" + RECREATE,
        "set schema 'public';" + RECREATE,
        "set @a = last_insert_id(); set @b = (select max(id) from loan)",
        "/* /* */ drop table loan; */",
        ADD + " check (a is null or a > id)",
        ADD + " check (a > 0) references b on update cascade on delete set null",
        "create view v as select 1; drop view v",
        "create function f() returns int as ''; drop function f()",
        FEE + "insert into fee values (1) on conflict (id) do update set id = 2",
    ],
)
def test_similar_scripts_stay_compatible(after_first, script):
    assert after_first(script) == "compatible"


def test_new_overload_does_not_excuse_dropping_the_old_one(after_first):
    create = "create function f({}) returns int as '';"
    script = create.format("a int") + "drop function f()"
    assert after_first(script, first=create.format("")) == "breaking"


def test_flyways_placeholders_get_their_values(after_first):
    assert after_first("${a}", placeholders={"a": ADD}) == "compatible"
    script = "alter table loan add a ${type}"
    assert after_first(script, placeholders={"type": "int not null"}) == "breaking"


@pytest.mark.parametrize("vendors", [("h2", "postgresql"), ("postgresql", "h2")])
@pytest.mark.parametrize("scripts", [(LOAN, "drop table loan"), (ADD, ADD + " not null")])
def test_one_vendors_folder_does_not_excuse_anothers(flyway, vendors, scripts):
    files = {f"{name}/V2__a.sql": text for name, text in zip(vendors, scripts, strict=True)}
    assert method((), flyway(files)) == "breaking"


def test_each_vendors_folder_is_judged_as_a_whole(flyway):
    files = {"h2/V1.sql": FEE, "mysql/V1.sql": FEE, "mysql/later/V2.sql": "drop table fee"}
    assert method((), flyway(files)) == "compatible"


def test_version_is_told_by_its_folder(flyway):
    one, other = {"h2/V1.sql": FEE}, {"mysql/V1.sql": "drop table loan"}
    assert method(flyway(one), flyway(other)) == "breaking"
    assert method(flyway(one | other), flyway(other)) == ""


def test_new_location_for_an_unknown_vendor_is_not_left_out(flyway):
    options = {"driver": "other", "reported": ("flyway classpath:db/migration/h2",)}
    files, known = {"h2/V1.sql": LOAN}, "db/migration/{vendor}"
    assert method((), flyway(files, locations=known, **options)) == "compatible"
    assert method((), flyway(files, locations=known + ",b/{vendor}", **options)) == "breaking"


@pytest.mark.parametrize(
    ("stamp", "settings", "expected"),
    [
        ("${flyway:timestamp}", {}, "breaking"),
        ("[flyway:timestamp]", {"placeholderPrefix": "[", "placeholderSuffix": "]"}, "breaking"),
        ("${flyway:timestamp}", {"placeholderReplacement": "off"}, ""),
    ],
)
def test_repeatable_migration_with_a_timestamp_always_runs(flyway, stamp, settings, expected):
    release = flyway({"R__a.sql": f"-- {stamp}\ntruncate loan"}, **settings)
    assert method(release, release) == expected


def test_repeatable_migration_runs_again_with_another_value(flyway):
    files = {"R__a.sql": "-- ${build}\ntruncate loan"}
    old, new = (flyway(files, placeholders={"build": each}) for each in "12")
    assert [method(old, old), method(old, new)] == ["", "breaking"]


@pytest.mark.parametrize("name", ["R__a.sql", "R__A.class", "afterMigrate.sql"])
def test_what_runs_again_has_made_its_tables_before(flyway, name):
    old, new = (flyway(FIRST | {name: RECREATE + end}) for end in ("", "select 1"))
    assert method(old, new) == "breaking"


def test_deleted_migration_leaves_a_gap_in_the_history(flyway):
    old, new = flyway(FIRST | {"V2.sql": FEE}), flyway(FIRST | {"V3.sql": RECREATE})
    assert method(old, new) == "breaking"


@pytest.mark.parametrize(
    ("files", "settings"),
    [({"V1__loan.sql.conf": "shouldExecute=${a}==b"}, {}), ({}, {"baselineOnMigrate": "yes"})],
)
def test_flyway_may_skip_a_migration(flyway, files, settings):
    release = flyway(FIRST | files | {"V2.sql": "drop table loan"}, **settings)
    assert method((), release) == "breaking"


def defined(value, options=""):
    return f'<property name="p" value="{value}" {options}/>'


@pytest.mark.parametrize(
    "log",
    [
        change_set(DROP, 'dbms="${p}"'),
        defined("h2", 'dbms="h2"') + defined("postgresql") + change_set(DROP, 'dbms="${p}"'),
        '<property file="a.properties"/>' + defined("h2") + change_set(DROP, 'dbms="${p}"'),
        change_set('<sql dbms="${p}">drop table loan</sql>'),
        change_set('<dropTable tableName="loan" dbms="h2"/>'),
        change_set(DROP, 'context="(prod"'),
        change_set(COLUMN.format("", 'nullable="${p}"')),
        change_set(COLUMN.format("", 'nullable="0"')),
        change_set(COLUMN.format("", 'primaryKey="1"')),
        change_set(COLUMN.format("", 'checkConstraint="a is not null"')),
        defined("int not null") + change_set(COLUMN.format('type="${p}"', "")),
        change_set(COLUMN.format('defaultValueConstraintName="c"', REQUIRED)),
        change_set(COLUMN.format('defaultValueComputed="${p}"', REQUIRED)),
        change_set(COLUMN.format("", "") + '<modifySql><append value=" not null"/></modifySql>'),
        change_set('<createIndex tableName="a" unique="${p}"><column name="b"/></createIndex>'),
        change_set(f'<createTable catalogName="other" tableName="loan"/>{DROP}'),
        change_set('<createProcedure replaceIfExists="1">create procedure p()</createProcedure>'),
        change_set(f'<sqlFile path="file:/srv/a.sql"/>{DROP}'),
        change_set("", 'labels="a"') + change_set(DROP, 'labels="b"'),
        change_set(f"<sql>{LOAN}</sql>", 'failOnError="false"', "0") + change_set(DROP),
        change_set(f"<sql>{LOAN}</sql>", 'context="${p}"', "0") + change_set(DROP),
        '<include file="${p}.xml" errorIfMissing="false"/>',
        '<include file="${p:a}.xml"/>',
        '<includeAll path="more"/>',
        f"<group>{change_set(DROP)}</group>",
    ],
)
def test_harm_in_xml(tmp_path, log):
    files = {"a.xml": xml(log), "more/b.groovy": "databaseChangeLog {}"}
    release = read(tmp_path, files, contexts="prod")
    assert method((), release) == "breaking"
    assert not changes(release, release).new


@pytest.mark.parametrize(
    "log",
    [
        defined("h2") + change_set(DROP, 'dbms="${p}"', "0") + change_set(""),
        defined("true") + change_set(COLUMN.format('type="${uuid}"', 'nullable="${p}"')),
        defined("now()") + change_set(COLUMN.format('defaultValueComputed="${p}"', REQUIRED)),
        change_set('<createTable tableName="a"/><modifySql><append value=" x=y"/></modifySql>'),
    ],
)
def test_similar_xml_stays_compatible(tmp_path, log):
    assert method((), read(tmp_path, {"a.xml": xml(log)})) == "compatible"


def yaml_column(rules):
    return f"changes: [addColumn: {{tableName: loan, columns: [column: {{name: a, {rules}}}]}}]"


@pytest.mark.parametrize(
    ("content", "risk"),
    [
        (yaml_column("constraints: {nullable: no}"), "breaking"),
        (yaml_column("constraints: {nullable: OFF}"), "breaking"),
        (yaml_column("constraints: {nullable: yes}"), "compatible"),
        (yaml_column("constraints: {nullable: n}"), "unknown"),
        (yaml_column("constraints: [nullable: false, nullable: true]"), "unknown"),
        (yaml_column("constraint: {nullable: false}"), "unknown"),
        ("sql: drop table loan", "unknown"),
        ("changes: [[dropTable: {tableName: loan}]]", "unknown"),
        ("changes: [sql: {sql: [drop table loan]}]", "unknown"),
        ("changes: [sql: {text: drop table loan}]", "unknown"),
    ],
)
def test_yaml(tmp_path, content, risk):
    files = {"a.yaml": f"databaseChangeLog: [changeSet: {{id: 1, {content}}}]"}
    assert [each.risk for each in changes((), read(tmp_path, files)).new] == [risk]


@pytest.mark.parametrize(
    "text",
    [
        "--changeset without-author\ndrop table loan;",
        "--include file:b.sql",
        "--changeset me:1 dbms:h2, postgresql\ndrop table loan;",
        f"--changeset a:1\n--preconditions onFail:MARK_RAN\n{LOAN}\n--changeset a:2\ntruncate loan",
    ],
)
def test_harm_in_formatted_sql(tmp_path, text):
    assert method((), read(tmp_path, {"a.sql": FORMATTED + text})) == "breaking"


def test_spare_driver_does_not_decide_the_vendor(tmp_path):
    files = {"a.xml": xml(change_set(DROP, 'dbms="mssql"'))}
    assert method((), read(tmp_path, files, url="jdbc:sqlserver://db")) == "breaking"


@pytest.mark.parametrize(
    "log",
    [
        change_set("<sql>truncate ${p}</sql>", 'runOnChange="true"'),
        change_set(DROP, name="${p}"),
        change_set(DROP, 'runAlways="${other}"'),
    ],
)
def test_property_makes_a_change_set_run_again(tmp_path, log):
    old, new = (read(tmp_path, {"a.xml": xml(log)}, parameters={"p": each}) for each in "ab")
    assert method(old, new) == "breaking"


def test_list_of_a_released_kit_still_matches(tmp_path, flyway):
    log = defined("int") + change_set(COLUMN.format('type="${p}"', ""), 'runOnChange="true"')
    release = [
        *flyway({"R__a.sql": "truncate ${p}"}, placeholders={"p": "loan"}),
        *read(tmp_path, {"a.xml": xml(log)}),
    ]
    listed = [
        Migration("R:a", "R__a.sql", "db/migration/R__a.sql", "4093bf0c634d81e4"),
        Migration("a.xml::1::me", "a.xml::1::me", "a.xml", "3859ae5e1314be97"),
    ]
    assert changes(listed, release) == Changes((), [], [], [])
