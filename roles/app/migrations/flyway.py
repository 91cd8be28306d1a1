"""Find Flyway's migrations as Flyway does."""

import re
from collections.abc import Iterator
from dataclasses import replace

from roles.app.configuration import Configuration
from roles.app.migrations.class_path import ClassPath, UnreadableError, on_class_path
from roles.app.migrations.migration import Migration, checksum_of
from roles.app.spring import canonical

VERSION = r"\d+(?:[._]\d+)*"
WILDCARDS = {"**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]"}
WILDCARD = re.compile(r"(\*\*/|\*\*|\*|\?)")


def flyway_migrations(
    files: ClassPath, configuration: Configuration, vendor: str
) -> Iterator[Migration]:
    """Yield the unreadable locations, the versioned migrations, then the repeatable ones."""
    paths: list[str] = []
    for location in configuration.values("spring.flyway.locations") or ["db/migration"]:
        folder = on_class_path(location.replace("{vendor}", vendor or "{vendor}"))
        if ":" in folder or "{vendor}" in folder:
            yield files.opaque(folder)
        else:
            paths += _paths(files, folder)
    pattern, target = _file_name(configuration), configuration.value("spring.flyway.target")
    last = _numbers(target) if re.fullmatch(VERSION, target) else None
    validates = configuration.value("spring.flyway.validate-on-migrate").lower() != "false"
    found = {}
    for path in paths:
        if name := pattern.fullmatch(path.rpartition("/")[2]):
            version = _numbers(name["version"] or "")
            description = "" if version else (name["description"] or "").replace("_", " ")
            if last is None or version <= last:
                found[not version, version, description] = path
    # The newest come first, because only new ones are judged, and the texts have a common limit.
    migrations = []
    for (repeats, version, description), path in sorted(found.items(), reverse=True):
        key = f"R:{description}" if repeats else ".".join(map(str, version))
        file_name = path.rpartition("/")[2].removesuffix(".class")
        # Flyway has no checksum for code.
        code = Migration(key, file_name, path, checksum_of(""), repeats, may_change=not validates)
        migrations.append(code if path.endswith(".class") else _with_text(files, code))
    yield from reversed(migrations)


def _with_text(files: ClassPath, migration: Migration) -> Migration:
    try:
        migration = replace(migration, checksum=files.checksum(migration.file))
    except UnreadableError:
        return files.opaque(migration.file)
    try:
        # The line ending tells an empty file from code.
        return replace(migration, text=f"{files.text(migration.file)}\n")
    except UnreadableError:
        # It is too large. With its key and checksum, it is new only once.
        return replace(migration, is_opaque=True)


def _paths(files: ClassPath, folder: str) -> list[str]:
    if "/" not in folder:
        # A location may be written like a package.
        folder = folder.replace(".", "/")
    parts = WILDCARD.split(f"{folder.rstrip('/')}/".lstrip("/"))
    pattern = re.compile("".join(WILDCARDS.get(part) or re.escape(part) for part in parts))
    return [path for path in files.under(parts[0]) if pattern.match(path)]


def _file_name(configuration: Configuration) -> re.Pattern[str]:
    """Return the pattern of the names; undo and baseline migrations and callbacks don't match."""

    def setting(name: str, default: str) -> str:
        name = f"spring.flyway.{name}"
        is_set = canonical(name) in configuration.entries
        return re.escape(configuration.value(name) if is_set else default)

    versioned = setting("sql-migration-prefix", "V")
    repeatable = setting("repeatable-sql-migration-prefix", "R")
    separator = setting("sql-migration-separator", "__")
    suffixes = configuration.values("spring.flyway.sql-migration-suffixes") or [".sql"]
    return re.compile(
        # A class with $ in its name is a part of another one.
        rf"(?!.*\$.*\.class$)(?:{versioned}(?P<version>{VERSION})|{repeatable}(?={separator}))"
        rf"(?:{separator}(?P<description>.*))?(?i:{'|'.join(map(re.escape, suffixes))}|\.class)",
        re.DOTALL,
    )


def _numbers(version: str) -> tuple[int, ...]:
    """Return a version's numbers; 1.0 and 01 are the same as 1."""
    numbers = [int(number) for number in re.findall(r"\d+", version)]
    while len(numbers) > 1 and not numbers[-1]:
        numbers.pop()
    return tuple(numbers)
