"""A migration's risk depends on the earlier ones."""

import pytest

from session_cluster.features.migrations.analysis.judging import judge
from session_cluster.features.migrations.analysis.migration import Migration

EARLIER = """
create table loan (id int auto_increment, title varchar(50) not null, days int, key text,
    state varchar(9) not null default 'new');
create table book (id int, note text);
alter table loan add constraint once unique (title, days);
alter table loan add price int; alter table loan modify price bigint;
create view late as select id, title from loan;
"""
MODIFY, PERHAPS = "alter table loan modify ", "alter table loan add column if not exists "
UNIQUE = "alter table loan drop constraint once; alter table loan add unique "
VIEW, FEE = "drop view late; create view late as select ", "drop table if exists fee;"
FOREIGN = (
    "alter table loan add b int default 0; {} alter table loan add foreign key (b) references x"
)


def is_compatible(script, earlier=(EARLIER,), **options):
    vendor = "mysql" if "modify" in script else "postgresql"
    *old, new = (
        Migration("", "", "", "", text=t, vendor=vendor, **options) for t in (*earlier, script)
    )
    return judge([new], old)[0].risk == "compatible"


@pytest.mark.parametrize(
    ("harmless", "harmful"),
    [
        (MODIFY + "days bigint", MODIFY + "days bigint not null"),
        (MODIFY + "title varchar(99) null", MODIFY + "title varchar(20) not null"),
        (MODIFY + "id bigint auto_increment", MODIFY + "id bigint"),
        (MODIFY + "state text not null default 'new'", MODIFY + "state text not null"),
        (MODIFY + "price bigint comment 'cents'", MODIFY + "price int"),
        (MODIFY + "days int", MODIFY + "days int unsigned"),
        (UNIQUE + "(title, days, id)", UNIQUE + "(title)"),
        (VIEW + "id, title, days from loan", VIEW + "id from loan"),
        (VIEW + "id, title from loan", VIEW + "id, title from loan where days > 1"),
        (FEE + "create table fee (id int)", FEE),
        (
            FEE + "create table fee (id int)",
            "drop table if exists book; create table book (id int)",
        ),
        (
            PERHAPS + "note text; alter table loan drop note",
            PERHAPS + "days int; alter table loan drop days",
        ),
        ("alter table loan rename key a to b", "alter table loan rename key to code"),
        ("alter table loan drop key k", "alter table loan drop key"),
        (FOREIGN.format(""), FOREIGN.format("update loan set b = 1;")),
        ("create table a (i int)\nGO\ndrop table a", "create table a (i int)\ndrop table loan"),
        ("create table a (i int); drop table a", "create table a (i int); use other; drop table a"),
    ],
)
def test_similar_scripts_are_told_apart(harmless, harmful):
    assert is_compatible(harmless) and not is_compatible(harmful)


@pytest.mark.parametrize(
    "history",
    [
        {"earlier": ()},
        {"earlier": (EARLIER, "")},
        {"earlier": (EARLIER, "alter table made_by_hand add a int")},
        {"shares_schema": True},
    ],
    ids=["none", "code", "unknown table", "baseline"],
)
def test_incomplete_history_proves_nothing_absent(history):
    assert not is_compatible(FEE + "create table fee (id int)", **history)
