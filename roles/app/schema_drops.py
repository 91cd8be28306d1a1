"""Finds the properties with which an app deletes its database's content at a start or a stop."""

import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from roles.app.archive import UNREADABLE, open_archive, read_entry
from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import JVM_OPTIONS, Configuration, PropertyEntry, boolean
from roles.app.dependencies import boot_is_before, has_library
from roles.app.limits import MB
from roles.app.spring import canonical

# Returns the text of a file on the app's class path; "" if there is none.
ReadResource = Callable[[str], str]

HIBERNATE = "hibernate-core"
DDL_AUTO, HBM2DDL = "spring.jpa.hibernate.ddl-auto", "hibernate.hbm2ddl.auto"
JPA_ACTIONS = tuple(
    f"{package}.persistence.schema-generation.database.action" for package in ("jakarta", "javax")
)
# Hibernate accepts JPA's values and its own in both properties. Only "create" differs: for JPA it
# drops nothing, unless it is written like the constant, in upper case.
DROPPING = ("drop", "drop-and-create", "create-drop", "truncate")
IN_MEMORY = re.compile(r"jdbc:(h2:mem|hsqldb:mem|derby:memory):|jdbc:sqlite:.*(:memory:|=memory)")
EMBEDDED_DRIVERS = ("h2-", "hsqldb-", "derby-")
SQL_COMMENT = re.compile(r"--.*|/\*[\s\S]*?(\*/|\Z)")
DROPPING_SQL = re.compile(r"(?i)(^|;)\s*(drop\s+(table|schema|database|all)|truncate)\s")
MOST_SCRIPT_BYTES = 64 * MB


@dataclass(frozen=True)
class SchemaDrop:
    """A property that drops the tables at each start, and perhaps `at_stop` too.

    `safe_value` turns that off. `source` is the file or setting that defines the property, or ""
    for a default of Spring Boot.
    """

    name: str
    value: str
    source: str
    safe_value: str
    at_stop: bool = False


def schema_drops(artifact: Artifact, configuration: Configuration) -> list[SchemaDrop]:
    """Return the drops of a local JAR."""
    return drops_in(artifact, configuration, partial(resource_in, artifact))


def drops_in(
    artifact: Artifact, configuration: Configuration, read: ReadResource
) -> list[SchemaDrop]:
    """Return the drops of an app, unless its database is in the JVM's memory anyway."""
    if _is_in_memory(artifact, configuration):
        return []
    return [
        *_by_hibernate(artifact, configuration, read),
        *_by_other_libraries(configuration),
        *_by_scripts(configuration, read),
    ]


def database_url(configuration: Configuration) -> str:
    own_url = configuration.value("spring.datasource.hikari.jdbc-url")
    return own_url or configuration.value("spring.datasource.url")


def _is_in_memory(artifact: Artifact, configuration: Configuration) -> bool:
    if url := database_url(configuration):
        return bool(IN_MEMORY.match(url))
    # The app may build its DataSource from other properties. Otherwise Boot starts a database.
    values = map(configuration.value, configuration.entries)
    urls = [each for each in values if each.startswith("jdbc:")]
    return all(map(IN_MEMORY.match, urls)) and bool(
        urls or has_library(artifact, *EMBEDDED_DRIVERS)
    )


def _entry(configuration: Configuration, name: str) -> PropertyEntry | None:
    """Return the entry with the highest precedence, also if it has a map's key in brackets."""
    for each in reversed(configuration.in_order):
        if canonical(re.sub(r"[][]", "", each.name)) == canonical(name):
            return PropertyEntry(each.name, configuration.resolved(each.text).strip(), each.source)
    return None


def _of_hibernate_itself(
    configuration: Configuration, read: ReadResource, name: str
) -> PropertyEntry | None:
    """Return a property that Hibernate reads without Spring, from the JVM or from its own file."""
    if (entry := _entry(configuration, name)) and entry.source == JVM_OPTIONS:
        return entry
    values = re.findall(rf"(?m)^\s*{re.escape(name)}[ \t=:]+(\S+)", read("hibernate.properties"))
    return PropertyEntry(name, values[-1], "hibernate.properties") if values else None


def _by_hibernate(
    artifact: Artifact, configuration: Configuration, read: ReadResource
) -> Iterator[SchemaDrop]:
    actions = [
        entry
        for name in JPA_ACTIONS
        if (entry := _entry(configuration, f"spring.jpa.properties.{name}"))
        or (entry := _of_hibernate_itself(configuration, read, name))
    ]
    for each in actions:
        if _normalized(each) in DROPPING or each.text == "CREATE":
            yield _drop(each, "none")
    # JPA's action overrides Hibernate's own property, but "none" doesn't in every version.
    if any(_normalized(each) not in ("", "none") for each in actions):
        return
    mode = _entry(configuration, f"spring.jpa.properties.{HBM2DDL}")
    mode = mode or _entry(configuration, DDL_AUTO)
    if not mode and not actions and _defaults_to_create_drop(artifact, configuration):
        mode = PropertyEntry(DDL_AUTO, "create-drop", "")
    # Spring Boot doesn't pass "none" on to Hibernate.
    if not mode or _normalized(mode) in ("", "none"):
        mode = _of_hibernate_itself(configuration, read, HBM2DDL)
    if mode and _normalized(mode) in ("create", *DROPPING):
        yield _drop(mode, "update")


def _normalized(entry: PropertyEntry) -> str:
    return entry.text.lower().replace("_", "-")


def _drop(entry: PropertyEntry, safe_value: str) -> SchemaDrop:
    at_stop = _normalized(entry) == "create-drop"
    return SchemaDrop(entry.name, entry.text, entry.source, safe_value, at_stop)


def _defaults_to_create_drop(artifact: Artifact, configuration: Configuration) -> bool:
    """Boot counts every Derby as embedded, and before 2.4 also every H2 and HSQLDB."""
    kinds = ("derby", "h2", "hsqldb") if boot_is_before(artifact, 2, 4) else ("derby",)
    is_managed = any(
        has_library(artifact, f"{tool}-core") and _is_enabled(configuration, tool)
        for tool in ("flyway", "liquibase")
    )
    is_embedded = database_url(configuration).startswith(tuple(f"jdbc:{each}:" for each in kinds))
    return is_embedded and has_library(artifact, HIBERNATE) and not is_managed


def _is_enabled(configuration: Configuration, tool: str) -> bool:
    return boolean(configuration.value(f"spring.{tool}.enabled")) is not False


def _by_other_libraries(configuration: Configuration) -> Iterator[SchemaDrop]:
    liquibase = _entry(configuration, "spring.liquibase.drop-first")
    if liquibase and boolean(liquibase.text) and _is_enabled(configuration, "liquibase"):
        yield _drop(liquibase, "false")
    eclipse_link = _entry(configuration, "spring.jpa.properties.eclipselink.ddl-generation")
    if eclipse_link and eclipse_link.text.startswith("drop-"):
        yield _drop(eclipse_link, "none")


def _by_scripts(configuration: Configuration, read: ReadResource) -> Iterator[SchemaDrop]:
    """Check schema.sql and data.sql, which Boot runs at every start if it is told to."""
    mode = _entry(configuration, "spring.sql.init.mode")
    if not mode or _normalized(mode) != "always":
        return
    platform = configuration.value("spring.sql.init.platform") or "all"
    for kind in ("schema", "data"):
        locations = configuration.values(f"spring.sql.init.{kind}-locations")
        for location in locations or (f"{kind}-{platform}.sql", f"{kind}.sql"):
            name = re.sub(r"^(optional:)?(classpath\*?:)?/?", "", location)
            if DROPPING_SQL.search(SQL_COMMENT.sub(" ", read(name))):
                value = f"{mode.text} (which runs the DROP or TRUNCATE in {name})"
                yield SchemaDrop(mode.name, value, mode.source, "never")


def resource_in(artifact: Artifact, name: str) -> str:
    for root in CLASSES:
        with suppress(OSError, *UNREADABLE), open_archive(artifact.path) as archive:
            return read_entry(archive, root + name, MOST_SCRIPT_BYTES).decode(errors="replace")
    return ""
