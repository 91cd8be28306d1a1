"""Reads from a JAR and its configuration how the app changes its database at start-up."""

import re
from collections.abc import Iterator
from dataclasses import replace

from roles.app.archive import UNREADABLE, open_archive
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.app.hibernate import schema_mode
from session_cluster.features.migrations.analysis.class_path import ClassPath
from session_cluster.features.migrations.analysis.migration import Migration, opaque

DRIVERS = {"postgresql-": "postgresql", "mysql-connector": "mysql", "mariadb-java": "mariadb"}
OTHER_URL = re.compile(r"jdbc:([\w-]+:)?(sqlserver|oracle|db2|sqlite|hsqldb|derby|firebird\w*):")
OTHER_DRIVERS = ("mssql-jdbc", "jtds-", "ojdbc", "jcc-")
# Matches Spring Boot 4 and later, which run Flyway or Liquibase only if the app has the module
# spring-boot-flyway or spring-boot-liquibase.
MODULAR_BOOT = re.compile(r"spring-boot-([4-9]|\d\d)\.")
CONTROL = re.compile(r"[\x00-\x1f\x7f\x85\u2028\u2029\ud800-\udfff]")
# The migration locations that a running app reports. Each entry has the form "TOOL LOCATION", such
# as "flyway classpath:db".
Locations = tuple[str, ...]


def read_migrations(
    artifact: Artifact, configuration: Configuration, reported: Locations = ()
) -> tuple[Migration, ...]:
    """Return the JAR's migrations in execution order.

    A file or location that can't be read is represented by a placeholder migration.

    `reported` are the migration locations that the running app uses. The locations in
    `configuration` are searched too, because the new release may use different locations.
    """
    places = {
        tool: [each.partition(" ")[2] for each in reported if each.startswith(f"{tool} ")]
        for tool in ("flyway", "liquibase")
    }
    tools = [
        tool for tool in places if _app_runs_tool(tool, artifact, configuration, bool(places[tool]))
    ]
    if not tools:
        return ()
    found: list[Migration] = []
    try:
        with open_archive(artifact.path) as archive, artifact.path.open("rb") as jar:
            files = ClassPath(archive, jar)
            for tool in tools:
                found += _read(tool, files, artifact, configuration, places[tool])
    except (OSError, *UNREADABLE):
        found.append(opaque(artifact.path.name, artifact.sha256))
    unique: dict[str, Migration] = {}
    for each in found:
        key, name, file = (CONTROL.sub(" ", text) for text in (each.key, each.name, each.file))
        if schema_mode(configuration) == "update":
            each = replace(each, shares_schema=True)
        if key in unique and unique[key].checksum != each.checksum:
            # Two different migrations have the same key. Flyway or Liquibase runs at most one of
            # them, but the kit can't tell which. So keep both under separate keys, and mark both as
            # possibly skipped.
            unique[key] = replace(unique[key], may_be_skipped=True)
            each = replace(each, may_be_skipped=True)
            key = f"{key}#{each.checksum}"
        unique.setdefault(key, replace(each, key=key, name=name, file=file))
    return tuple(unique.values())


def _read(
    tool: str,
    files: ClassPath,
    artifact: Artifact,
    configuration: Configuration,
    reported: list[str],
) -> Iterator[Migration]:
    vendor = _vendor(artifact, _url(tool, configuration))
    # Import late, so that an app loads only the parser of the tool that it uses.
    if tool == "flyway":
        from session_cluster.features.migrations.analysis.flyway import flyway_migrations

        found = flyway_migrations(files, configuration, vendor, reported)
    else:
        from session_cluster.features.migrations.analysis.liquibase import Changelogs

        found = Changelogs(files, configuration, vendor).migrations(reported)
    has_own_schema = _default_schema(tool, configuration).lower() != "public"
    return (replace(each, vendor=vendor, has_own_schema=has_own_schema) for each in found)


def _app_runs_tool(
    tool: str, artifact: Artifact, configuration: Configuration, is_reported: bool
) -> bool:
    is_enabled = configuration.value(f"spring.{tool}.enabled").strip().lower() != "false"
    is_modular = any(map(MODULAR_BOOT.match, artifact.libraries))
    has_module = has_library(artifact, f"spring-boot-{tool}-") or not is_modular
    # An app that calls the tool itself needs neither spring.TOOL.enabled nor Spring Boot's module.
    runs_it_itself = is_reported or tool in artifact.own_migration_tools
    return has_library(artifact, f"{tool}-core") and (runs_it_itself or (is_enabled and has_module))


def _url(tool: str, configuration: Configuration) -> str:
    names = (f"{tool}.url", "datasource.hikari.jdbc-url", "datasource.url")
    return next(filter(None, (configuration.value(f"spring.{name}") for name in names)), "")


def _default_schema(tool: str, configuration: Configuration) -> str:
    for name in (f"{tool}.default-schema", f"{tool}.schemas", "datasource.hikari.schema"):
        if schemas := configuration.values(f"spring.{name}"):
            return schemas[0]
    found = re.search(r"[?&]currentSchema=([^&,]+)", _url(tool, configuration))
    return found[1] if found else "public"


def _vendor(artifact: Artifact, url: str) -> str:
    """Return the database vendor, such as "mysql"; "" if it is unknown.

    The vendor comes from the JDBC URL. As a fallback, it is inferred from the JDBC driver, provided
    that the JAR has drivers for only one database.
    """
    if found := re.match(r"jdbc:(?:[\w-]+:)*?(postgresql|mysql|mariadb|h2)[:+_]", url):
        return found[1]
    if OTHER_URL.match(url) or has_library(artifact, *OTHER_DRIVERS):
        return ""
    vendors = {vendor for prefix, vendor in DRIVERS.items() if has_library(artifact, prefix)}
    return vendors.pop() if len(vendors) == 1 else ""
