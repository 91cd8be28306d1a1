"""Make releases of tests/apps/library, with further migrations and other behaviour."""

from pathlib import Path
from zipfile import ZipFile, ZipInfo

from lab.topology import PROJECT

JAR = PROJECT / "tests/apps/library/target/library.jar"
CLASSES = "BOOT-INF/classes/"
JOURNEY = [
    {"get": "/login"},
    {"post": "/login", "login": ["reader", "reader"]},
    {"post": "/loans", "form": {"book": "{unique}"}},
    {"get": "/loans", "shows": "{unique}"},
]
# Its text is on the error page too, which has status 200 with ERROR_PAGE.
WEAK_JOURNEY = [
    *JOURNEY[:2],
    {"post": "/loans", "form": {"book": "reader"}},
    {"get": "/loans", "shows": "reader"},
]
ERROR_PAGE = "app_java_opts=-XX:TieredStopAtLevel=1 -Dlibrary.error-page=true"
# Each migration for Flyway and for Liquibase.
MIGRATIONS = {
    "add": (
        "alter table loan add column note varchar(64);",
        "addColumn: {tableName: loan, columns: [column: {name: note, type: varchar(64)}]}",
    ),
    "extend": (
        "alter table loan add column due date;",
        "addColumn: {tableName: loan, columns: [column: {name: due, type: date}]}",
    ),
    # Only for MariaDB.
    "slow": ("do sleep(60);", "sql: {sql: do sleep(60)}"),
    "rename": (
        "alter table loan rename column title to book;",
        "renameColumn: {tableName: loan, oldColumnName: title, newColumnName: book, "
        "columnDataType: varchar(64)}",
    ),
}


def library(file: Path, *migrations: str, broken_page: str = "none") -> Path:
    """Write a release with these MIGRATIONS; after "rename", its code uses the new name."""
    change_sets = "".join(
        f"  - changeSet: {{id: {name}, author: library, changes: [{MIGRATIONS[name][1]}]}}\n"
        for name in migrations
    )
    column = "book" if "rename" in migrations else "title"
    with ZipFile(JAR) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            content = old.read(item)
            if item.filename == f"{CLASSES}application.yml":
                content = content.replace(b"column: title", f"column: {column}".encode())
                content = content.replace(b"page: none", f"page: {broken_page}".encode())
            elif item.filename.endswith("db.changelog-master.yaml"):
                content += change_sets.encode()
            new.writestr(item, content)
        for version, name in enumerate(migrations, 2):
            entry = ZipInfo(f"{CLASSES}db/migration/V{version}__{name}.sql")
            new.writestr(entry, MIGRATIONS[name][0])
        new.writestr(ZipInfo(f"{CLASSES}release.txt"), file.name)
    return file
