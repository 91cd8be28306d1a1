"""Find Liquibase's change sets as Liquibase does."""

import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from roles.app.configuration import Configuration
from roles.app.migrations.changelog import FORMATS, Node, read_changelog
from roles.app.migrations.changes import as_sql
from roles.app.migrations.class_path import ClassPath, UnreadableError, on_class_path
from roles.app.migrations.migration import Migration, checksum_of, opaque
from roles.app.migrations.statements import is_mysql, without_layout
from roles.app.profile_expression import accepts

DEFAULT = "db/changelog/db.changelog-master.yaml"
MASTER = re.compile(r"(?i)(master|changelog|liquibase)(-root)?\.(xml|ya?ml|json)$")
NONE_FOUND = (
    "The app has Liquibase, but the kit finds no change set. If there are some, set "
    "spring.liquibase.change-log in spring_properties."
)
NO_CHANGES = ("comment", "preconditions", "rollback", "validchecksum")
# The values that hold SQL.
SCRIPTS = ("body", "sql", "selectquery", "proceduretext", "procedurebody")
OPERATORS = {"and": "&", "or": "|", ",": "|", "not": "!", "@": ""}


class Changelogs:
    """Follows the includes of an app's changelog."""

    def __init__(self, files: ClassPath, configuration: Configuration, vendor: str) -> None:
        self._files, self._vendor = files, vendor
        self._first = on_class_path(configuration.value("spring.liquibase.change-log") or DEFAULT)
        self._contexts = [
            each.lower() for each in configuration.values("spring.liquibase.contexts")
        ]
        self._seen: set[str] = set()

    def migrations(self, reported: Sequence[str]) -> Iterator[Migration]:
        """`reported` are the running release's changelogs, which this one may no longer have."""
        paths = [on_class_path(each) for each in reported]
        others = [p for p in paths if p != self._first and (":" in p or self._files.has(p))]
        if not others or self._first != DEFAULT or self._files.has(DEFAULT):
            yield from self._configured_or_guessed()
        for path in others:
            yield from self._read(path)

    def _configured_or_guessed(self) -> Iterator[Migration]:
        guessed = [] if self._first != DEFAULT or self._files.has(DEFAULT) else self._masters()
        if not guessed:
            found = list(self._read(self._first)) or [opaque("liquibase:", "")]
            is_blind = all(each.is_opaque for each in found) and ":" not in self._first
            yield from (replace(each, doubt=NONE_FOUND * is_blind) for each in found)
        doubt = (
            f"The kit takes {', '.join(guessed[:3])} for Liquibase's changelog. If the app's code "
            "names another, set spring.liquibase.change-log in spring_properties."
        )
        for path in guessed:
            yield from (replace(each, doubt=doubt) for each in self._read(path))

    def _masters(self) -> list[str]:
        """Return the files that are named like a first changelog, and are one."""
        found = []
        for path in self._files.own(MASTER):
            with suppress(UnreadableError):
                read_changelog(self._files, path)
                found.append(path)
        return found

    def _read(self, path: str) -> Iterator[Migration]:
        if path in self._seen:
            return
        self._seen.add(path)
        try:
            root = read_changelog(self._files, path)
        except UnreadableError:
            yield self._files.opaque(path)
            return
        for node in filter(self._applies, root.children):
            is_optional = "false" in (
                node["errorIfMissing"].lower(),
                node["errorIfMissingOrEmpty"].lower(),
            )
            if node.tag == "changeSet":
                yield self._migration(node, path, root["logicalFilePath"])
            elif node.tag == "include":
                file = _resolved(node, "file", path)
                if self._files.has(file) or not is_optional or ":" in file:
                    yield from self._read(file)
            elif node.tag == "includeAll":
                folder = _resolved(node, "path", path)
                found = self._files.under(f"{folder}/")
                if not found and (not is_optional or ":" in folder):
                    yield self._files.opaque(folder)
                for file in found:
                    if file.lower().endswith(FORMATS) and file.endswith(node["endsWithFilter"]):
                        yield from self._read(file)
            elif node.tag == "modifyChangeSets":
                yield self._files.opaque(path)

    def _applies(self, node: Node) -> bool:
        """Return whether it is meant for this database and these contexts; if in doubt, it is."""
        names = node["dbms"].lower().replace(",", " ").split()
        wanted = {name for name in names if not name.startswith("!")}
        # Liquibase tells MariaDB from MySQL by the server, which the URL doesn't.
        own = {"mysql", "mariadb"} if self._vendor == "mysql" else {self._vendor}
        if self._vendor and (
            f"!{self._vendor}" in names or (wanted and not wanted & {"all", *own})
        ):
            return False
        context = (node["contextFilter"] or node["context"]).lower()
        if context and self._contexts and "$" not in context:
            expression = re.sub(r"[,@]|[\w.-]+", lambda m: OPERATORS.get(m[0], m[0]), context)
            if not accepts(expression, self._contexts):
                return False
        return not node.is_true("ignore")

    def _migration(self, node: Node, path: str, logical_path: str) -> Migration:
        identity = f"{node['id']}::{node['author']}"
        changes = [child for child in node.children if child.tag.lower() not in NO_CHANGES]
        for change in changes:
            attribute = "file" if change.tag in ("loadData", "loadUpdateData") else "path"
            if change[attribute] and self._applies(change):
                file = _resolved(change, attribute, path)
                try:
                    change.values["body"] = self._files.text(file)
                except UnreadableError:
                    return self._unread(file)
        conditions = (each for each in node.children if each.tag.lower() == "preconditions")
        is_optional = any(each["onFail"] in ("MARK_RAN", "CONTINUE") for each in conditions)
        return Migration(
            key=f"{on_class_path(node['logicalFilePath'] or logical_path or path)}::{identity}",
            name=f"{posixpath.basename(path)}::{identity}",
            file=path,
            checksum=checksum_of("".join(map(self._essence, changes))),
            always_runs=node.is_true("runAlways"),
            is_baseline=is_optional,
            shares_schema=is_optional,
            repeats=node.is_true("runOnChange") or node.is_true("runAlways"),
            text="\n;\n".join(as_sql(each) for each in changes if self._applies(each)) + "\n",
            may_change=bool(node["validCheckSum"] or node.all("validCheckSum")),
        )

    def _unread(self, file: str) -> Migration:
        """Return a placeholder for a missing file, or for a large one, which is new only once."""
        try:
            return opaque(file, self._files.checksum(file))
        except UnreadableError:
            return self._files.opaque(file)

    def _essence(self, node: Node) -> str:
        values = {
            name: without_layout(value, is_mysql(value, self._vendor)) if name in SCRIPTS else value
            for name, value in sorted(node.values.items())
            if name not in ("comment", "path", "file", "relativetochangelogfile")
        }
        children = [self._essence(child) for child in node.children if child.tag != "comment"]
        return f"{node.tag}{values}({''.join(children)})"


def _resolved(node: Node, attribute: str, changelog: str) -> str:
    folder = posixpath.dirname(changelog) if node.is_true("relativeToChangelogFile") else ""
    return posixpath.normpath(posixpath.join(folder, on_class_path(node[attribute])))
