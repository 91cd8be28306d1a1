"""Finds the commonest property with which an app drops its tables: Hibernate's ddl-auto.

The guard is the library, which knows all such properties and their real values. Finding this one in
the JAR lets a run refuse before it stops a JVM, and plan for a drop that the operator has accepted.
"""

import re
from dataclasses import dataclass

from roles.app.classes import CLASSES
from roles.app.configuration import Configuration, PropertyEntry
from roles.app.hibernate import mode_entry
from roles.app.spring import canonical

HIBERNATE = "hibernate-core"
URLS = ("spring.datasource.hikari.jdbc-url", "spring.datasource.url")
IN_MEMORY = re.compile(r"(\w+:)+(h2:mem:|hsqldb:mem:|derby:memory:|sqlite:.*(:memory:|=memory))")


@dataclass(frozen=True)
class SchemaDrop:
    """A property that drops the tables at each start. `source` is the file or setting that has it.

    `is_certain` is false if it depends on a placeholder, which may have a value that the kit can't
    see, or if a launch option names files that may override it.
    """

    name: str
    value: str
    source: str
    is_certain: bool

    @property
    def at_stop(self) -> bool:
        return self.value == "create-drop"


def schema_drop(configuration: Configuration) -> SchemaDrop | None:
    """Return the app's drop, if the kit can see it and a database outside the JVM's memory."""
    mode, database = mode_entry(configuration), _url_entry(configuration)
    if not (mode and database):
        return None
    value, url = configuration.resolved(mode.text).strip().lower(), database_url(configuration)
    if value not in ("create", "create-drop") or IN_MEMORY.match(url):
        return None
    # After "//" comes a server's address, where no placeholder can mean a database in memory.
    is_certain = "${" not in mode.text + database.text.partition("//")[0]
    is_certain &= not (configuration.has_unread_files and mode.source.startswith(CLASSES))
    return SchemaDrop(mode.name, value, mode.source, is_certain and url.startswith("jdbc:"))


def certain_drop(configuration: Configuration) -> SchemaDrop | None:
    drop = schema_drop(configuration)
    return drop if drop and drop.is_certain else None


def database_url(configuration: Configuration) -> str:
    return next(filter(None, map(configuration.value, URLS)), "")


def _url_entry(configuration: Configuration) -> PropertyEntry | None:
    names = (name for name in URLS if configuration.value(name))
    return next((configuration.entries[canonical(name)] for name in names), None)
