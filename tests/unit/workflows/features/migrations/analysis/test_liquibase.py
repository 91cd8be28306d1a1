"""Liquibase's change sets in a JAR, and their risks."""

import json

import pytest

from session_cluster.features.migrations.analysis.changes import TEMPLATES
from session_cluster.features.migrations.analysis.judging import judge
from session_cluster.features.migrations.analysis.migration import edited, pending
from tests.unit.doubles.migrations import migrations_of

DROP = '<dropColumn tableName="loan" columnName="title"/>'
ALIASES = "a0: &a0 [x]\n" + "".join(
    f"a{n + 1}: &a{n + 1} [{f'b: *a{n}, ' * 9}]\n" for n in range(9)
)


def xml(*parts):
    namespace = "http://www.liquibase.org/xml/ns/dbchangelog"
    return f'<databaseChangeLog xmlns="{namespace}">{"".join(parts)}</databaseChangeLog>'


def change_set(body, options="", name="1"):
    return f'<changeSet id="{name}" author="me" {options}>{body}</changeSet>'


def read(folder, files, module=None, **properties):
    properties["change-log"] = f"classpath:/{next(iter(files))}"
    properties = {"spring.liquibase": properties}
    libraries = ("liquibase-core-4.31.1", "postgresql-42")
    return migrations_of(folder, files, *libraries, properties=properties, module=module)


def test_formats_and_includes(tmp_path):
    drop = {"dropColumn": {"tableName": "loan", "columnName": "c"}}
    files = {
        "db/main.xml": xml(
            change_set('<sqlFile path="a.sql" relativeToChangelogFile="true"/>'),
            '<include file="../b.yaml" relativeToChangelogFile="true"/><includeAll path="all/"/>',
            '<include file="db/main.xml"/><include file="no.xml" errorIfMissing="false"/>',
        ),
        "db/a.sql": "alter table loan drop a",
        "b.yaml": "databaseChangeLog:\n- logicalFilePath: old\n"
        "- changeSet: {id: 02, author: me, changes: [sql: alter table loan drop b]}",
        "all/c.json": json.dumps(
            {"databaseChangeLog": [{"changeSet": {"id": 3, "author": "me", "changes": [drop]}}]}
        ),
        "all/e.sql": "alter table loan drop e",
        "all/readme.md": "",
    }
    module = {
        "all/d.sql": "--liquibase formatted sql\n--changeset A B:4 endDelimiter:/\n"
        "select 1\n/\nalter table loan drop d\n/\n--rollback drop table loan;"
    }
    assert [(each.migration.key, each.reason) for each in judge(read(tmp_path, files, module))] == [
        ("db/main.xml::1::me", "drops loan.a"),
        ("old::02::me", "drops loan.b"),
        ("all/c.json::3::me", "drops loan.c"),
        ("all/d.sql::4::A B", "drops loan.d"),
        ("all/e.sql::raw::includeAll", "drops loan.e"),
    ]


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("a.xml", "<databaseChangeLog>"),
        ("a.xml", "<other/>"),
        ("a.xml", xml('<include file="missing.xml"/>')),
        ("a.xml", xml('<includeAll path="file:/srv/changes"/>')),
        ("a.xml", xml(change_set('<sqlFile path="missing.sql"/>'))),
        ("a.yaml", "databaseChangeLog: ["),
        ("a.yaml", "databaseChangeLog: &a [b: *a]"),
        pytest.param("a.yaml", f"{ALIASES}databaseChangeLog: *a9", id="aliases"),
        ("a.json", "[1]"),
        ("a.groovy", "databaseChangeLog {}"),
    ],
)
def test_what_cannot_be_read_is_unknown(tmp_path, name, text):
    (found,) = judge(read(tmp_path, {name: text}))
    assert (found.migration.is_opaque, found.risk) == (True, "unknown")


def test_unreadable_changelog_is_new_if_a_file_that_it_may_include_has_changed(tmp_path):
    files = {"a.groovy": "databaseChangeLog {}", "sql/b.sql": "select 1"}
    ran = {each.key: each.checksum for each in read(tmp_path, files)}
    changes = [{"Shop.class": "new code"}, {"sql/b.sql": "select 2"}, {"a.groovy": "{}"}]
    assert [len(pending(read(tmp_path, files | each), ran)) for each in changes] == [0, 1, 1]


def test_other_databases_and_contexts_are_left_out(tmp_path):
    options = ['dbms="h2, postgresql"', 'dbms="mysql"', 'dbms="!postgresql"', 'context="test"']
    options += ['context="!test and prod"', 'contextFilter="test, prod"', 'ignore="true"']
    log = xml(*(change_set(DROP, each, str(number)) for number, each in enumerate(options)))
    found = read(tmp_path, {"a.xml": log}, contexts="prod")
    assert [each.name for each in found] == ["a.xml::0::me", "a.xml::4::me", "a.xml::5::me"]


def test_only_a_real_change_is_an_edit(tmp_path):
    def release(body, options=""):
        return read(tmp_path, {"a.xml": xml(change_set(body, options))})

    ran = {each.key: each.checksum for each in release(f"{DROP}<sql>select '--a'</sql>")}
    same = """<comment>Why</comment><preConditions/><dropColumn columnName="title"
        tableName="loan"/><sql>  select -- why\n '--a'</sql><rollback>select 1</rollback>"""
    other = f"{DROP}<sql>select '--b'</sql>"
    assert edited(release(same), ran) == []
    assert len(edited(release(other), ran)) == 1
    assert edited(release(f"<validCheckSum>ANY</validCheckSum>{other}"), ran) == []
    assert len(pending(release(other, 'runOnChange="true"'), ran)) == 1
    assert pending(release(same, 'runAlways="true"'), ran) == []


@pytest.mark.parametrize(
    ("change", "risk"),
    [
        ("", "compatible"),
        ('<addColumn tableName="order"><column name="key"/></addColumn>', "compatible"),
        ('<addColumn tableName="a"><column name="b" value="1">{}</column></addColumn>', "breaking"),
        (
            '<addColumn tableName="a"><column name="b" defaultValue="">{}</column></addColumn>',
            "compatible",
        ),
        (f'<createTable tableName="loan"/>{DROP}', "compatible"),
        ('<dropColumn tableName="a"><column name="b"/></dropColumn>', "breaking"),
        ('<addNotNullConstraint tableName="a" columnName="b" defaultNullValue="1"/>', "breaking"),
        ('<createIndex tableName="a"><column name="b"/></createIndex>', "compatible"),
        ('<createIndex tableName="a" unique="true"><column name="b"/></createIndex>', "unknown"),
        ('<update tableName="a"><column name="b"/><where>b is null</where></update>', "compatible"),
        ('<sql dbms="mysql">drop table loan</sql>', "compatible"),
        ('<customChange class="a.B"/>', "unknown"),
        ("<fromAnExtension/>", "unknown"),
    ],
)
def test_risks(tmp_path, change, risk):
    log = xml(change_set(change.format('<constraints nullable="false"/>')))
    assert judge(read(tmp_path, {"a.xml": log}))[0].risk == risk


@pytest.mark.parametrize("tag", TEMPLATES)
def test_each_change_becomes_sql_that_is_understood(tmp_path, tag):
    names = {part.partition("}")[0] for part in TEMPLATES[tag].split("{")[1:]}
    values = " ".join(f'{name}="{name}"' for name in names)
    (found,) = judge(read(tmp_path, {"a.xml": xml(change_set(f"<{tag} {values}/>"))}))
    assert "the kit" not in found.reason
