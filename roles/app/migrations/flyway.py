"""Find Flyway's migrations as Flyway does."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from posixpath import basename, dirname

from roles.app.configuration import Configuration
from roles.app.migrations.class_path import ClassPath, UnreadableError, on_class_path
from roles.app.migrations.migration import Migration, checksum_of, opaque
from roles.app.spring import canonical

VERSION = r"\d+(?:[._]\d+)*"
ADVICE = "set spring.flyway.locations in spring_properties."
NONE_FOUND = f"The app has Flyway, but the kit finds no migration. If there are some, {ADVICE}"
WILDCARDS = {"**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]"}
WILDCARD = re.compile(r"(\*\*/|\*\*|\*|\?)")


def flyway_migrations(
    files: ClassPath, configuration: Configuration, vendor: str, reported: Sequence[str]
) -> Iterator[Migration]:
    """Yield the unreadable locations, the versioned migrations, then the repeatable ones."""
    paths, unreadable, doubt = list[str](), list[Migration](), ""
    configured = configuration.values("spring.flyway.locations") or ["db/migration"]
    locations = [each.replace("{vendor}", vendor or "{vendor}") for each in configured]
    if reported:
        locations = [*(each for each in locations if "{vendor}" not in each), *reported]
    for folder in dict.fromkeys(map(on_class_path, locations)):
        if ":" in folder or "{vendor}" in folder:
            unreadable.append(files.opaque(folder))
        else:
            paths += _paths(files, folder)
    yield from unreadable
    pattern = _file_name(configuration)
    if not unreadable and not any(pattern.fullmatch(basename(path)) for path in paths):
        # The app's code, or a file that the kit doesn't read, may name the location.
        paths = [path for path in files.ending_with(".sql") if pattern.fullmatch(basename(path))]
        folders = ", ".join(sorted(set(map(dirname, paths)))[:3])
        doubt = f"The kit takes the files in {folders} for Flyway's migrations. If not, {ADVICE}"
        if not paths:
            yield replace(opaque("flyway:", ""), doubt=NONE_FOUND)
    yield from (replace(each, doubt=doubt) for each in _read(files, configuration, paths))


def _read(files: ClassPath, configuration: Configuration, paths: list[str]) -> list[Migration]:
    def setting(name: str) -> str:
        return configuration.value(f"spring.flyway.{name}").strip().lower()

    pattern, target = _file_name(configuration), setting("target")
    last = _numbers(target) if re.fullmatch(VERSION, target) else None
    has_baseline = setting("baseline-on-migrate") == "true"
    baseline = _numbers(setting("baseline-version") or "1") if has_baseline else ()
    found = {}
    for path in paths:
        if name := pattern.fullmatch(basename(path)):
            version = _numbers(name["version"] or "")
            description = "" if version else (name["description"] or "").replace("_", " ")
            key = ".".join(map(str, version)) or f"R:{description}"
            if last is None or version <= last:
                found[not version, version, key, dirname(path)] = path
    folders = Counter(key for _, _, key, _ in found)
    # The newest come first, because only new ones are judged, and the texts have a common limit.
    migrations, may_change = [], setting("validate-on-migrate") == "false"
    for (repeats, version, key, folder), path in sorted(found.items(), reverse=True):
        code = Migration(
            # One Flyway would refuse a version twice, so the app has one for each folder.
            key=f"{key}@{folder}" if folders[key] > 1 else key,
            name=basename(path).removesuffix(".class"),
            file=path,
            # Flyway has no checksum for code.
            checksum=checksum_of(""),
            repeats=repeats,
            may_change=may_change,
            is_baseline=() < version <= baseline,
            shares_schema=has_baseline,
        )
        is_code = path.endswith(".class")
        migrations.append(code if is_code else _with_text(files, code, setting("encoding")))
    return migrations[::-1]


def _with_text(files: ClassPath, migration: Migration, encoding: str) -> Migration:
    try:
        migration = replace(migration, checksum=files.checksum(migration.file))
    except UnreadableError:
        return files.opaque(migration.file)
    try:
        # The line ending tells an empty file from code.
        return replace(migration, text=f"{files.text(migration.file, encoding)}\n")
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
