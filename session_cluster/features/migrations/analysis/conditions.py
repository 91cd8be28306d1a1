"""Evaluates the conditions (dbms, context, labels) and the properties in a Liquibase changelog."""

import re
from dataclasses import replace
from enum import IntEnum

from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.limits import MAX_PLACEHOLDER_CHARACTERS
from roles.app.profile_expression import accepts
from roles.app.spring import canonical
from session_cluster.features.migrations.analysis.changelog import Node
from session_cluster.features.migrations.analysis.values import expanded, map_entry

OPERATORS = {"and": "&", "or": "|", ",": "|", "not": "!", "@": ""}
# The changelog elements that support the attribute `dbms`, and the elements that support `context`.
# On any other element, the kit assumes that Liquibase may ignore the attribute.
WITH_DBMS = ("changeSet", "property", "modifySql", "sql", "sqlFile", "createProcedure", "insert")
WITH_CONTEXT = ("changeSet", "property", "modifySql", "include", "includeAll")


class Applies(IntEnum):
    """Whether Liquibase uses an element. Several conditions are combined with min()."""

    NO = 0
    PERHAPS = 1
    YES = 2


class Conditions:
    """Decides which changelog elements apply to the app, and substitutes ${property} values."""

    def __init__(self, configuration: Configuration, vendor: str) -> None:
        self._configuration, self._vendor = configuration, vendor
        self._contexts = [
            each.lower() for each in configuration.values("spring.liquibase.contexts")
        ]
        self._filters_labels = any(
            configuration.values(f"spring.liquibase.{name}") for name in ("labels", "label-filter")
        )
        # The changelog's properties by lower-case name; None if the kit can't be sure of a value.
        self._properties: dict[str, str | None] = {}
        self._has_property_file = False

    def define(self, node: Node, applies: Applies) -> None:
        """Record a changelog property. As in Liquibase, the first definition wins.

        A changelog can also load a properties file, which this class doesn't read. After that
        point, any new property might already have been defined by the file. The property's value is
        therefore recorded as unknown.
        """
        if node["file"]:
            self._has_property_file = True
        is_sure = (
            applies == Applies.YES
            and not self._has_property_file
            and not node.may_be_false("global")
            and len(node["value"]) <= MAX_PLACEHOLDER_CHARACTERS
        )
        self._properties.setdefault(node["name"].lower(), node["value"] if is_sure else None)

    def with_values(self, node: Node) -> Node:
        """Return a copy of a node in which each known ${property} is replaced with its value."""
        values = {name: expanded(text, self._value_of) for name, text in node.values.items()}
        return replace(node, values=values, children=list(map(self.with_values, node.children)))

    def _value_of(self, name: str) -> str | None:
        # Environment variables and system properties override the changelog's properties, so the
        # value is uncertain if the name is also set outside the JAR.
        entry = self._configuration.entries.get(canonical(name))
        if entry and not entry.source.startswith(CLASSES):
            return None
        given = map_entry(self._configuration, "spring.liquibase.parameters", name)
        return self._properties.get(name.lower()) if given is None else given

    def applies(self, node: Node) -> Applies:
        by_database = self._by_database(node["dbms"].lower())
        by_context = self._by_context((node["contextFilter"] or node["context"]).lower())
        if node["ignore"].lower() == "true":
            by_context = Applies.NO
        elif node.may_be_true("ignore") or (node["labels"] and self._filters_labels):
            by_context = min(by_context, Applies.PERHAPS)
        if node.tag not in WITH_DBMS:
            by_database = max(by_database, Applies.PERHAPS)
        if node.tag not in WITH_CONTEXT:
            by_context = max(by_context, Applies.PERHAPS)
        return min(by_database, by_context)

    def _by_database(self, dbms: str) -> Applies:
        names = dbms.replace(",", " ").split()
        if not names or "all" in names:
            return Applies.YES
        # A trailing comma means that the list of databases was cut short. This happens in SQL
        # changelogs, where the value ends at the first space. For example, `dbms:h2, mysql` reaches
        # this method as "h2,".
        is_valid = all(re.fullmatch(r"!?[\w-]+", name) for name in names) and not dbms.endswith(",")
        if not self._vendor or not is_valid:
            return Applies.PERHAPS
        wanted = {name for name in names if not name.startswith("!")}
        if f"!{self._vendor}" in names:
            return Applies.NO
        if not wanted or self._vendor in wanted:
            return Applies.YES
        # A jdbc:mysql URL may lead to a MariaDB server, which Liquibase would detect as mariadb.
        return Applies.PERHAPS if self._vendor == "mysql" and "mariadb" in wanted else Applies.NO

    def _by_context(self, context: str) -> Applies:
        if not context or not self._contexts:
            # No context filter is in effect, so the element applies. The exception is a context
            # with @: an element with "@test" applies only if the context "test" is active. The kit
            # can't tell whether the app's Java code activates that context.
            return Applies.PERHAPS if "@" in context else Applies.YES
        if re.search(r"[^\w\s.,@!()-]", context):
            return Applies.PERHAPS
        expression = re.sub(r"[,@]|[\w.-]+", lambda m: OPERATORS.get(m[0], m[0]), context)
        if accepts(expression, self._contexts):
            return Applies.YES
        # The expression is either false or invalid, because `accepts` returns False in both cases.
        # If `accepts` also rejects the negated expression, the expression is invalid.
        return Applies.NO if accepts(f"!({expression})", self._contexts) else Applies.PERHAPS
