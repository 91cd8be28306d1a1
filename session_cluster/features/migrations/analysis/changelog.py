"""Parses a Liquibase changelog in XML, YAML, JSON or SQL into a common tree of nodes."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any
from xml.etree import ElementTree

from roles.app.configuration import boolean
from roles.app.limits import ALL_MIGRATIONS_SIZE, LimitError, SizeBudget
from roles.app.spring_yaml import read_yaml
from session_cluster.features.migrations.analysis.class_path import ClassPath, UnreadableError
from session_cluster.features.migrations.analysis.statements import without_comments_and_spaces

FORMATS = (".xml", ".yaml", ".yml", ".json", ".sql")
ROOT = "databaseChangeLog"
FORMATTED = re.compile(r"\s*--\s*liquibase formatted(.*)", re.IGNORECASE)
CHANGE_SET = re.compile(
    r'^[ \t]*--[ \t]*changeset[ \t]+("[^"]+"|[^:\n]+):[ \t]*("[^"]+"|\S+)(.*)', re.I | re.M
)
OPTION = re.compile(r'(\w+):[ \t]*("[^"]*"|\S+)')
PRECONDITIONS = re.compile(r"^[ \t]*--[ \t]*preconditions\b(.*)", re.I | re.M)
PROPERTY = re.compile(r"^[ \t]*--[ \t]*property[ \t]+(.*)", re.I | re.M)
INCLUDE = re.compile(r"^[ \t]*--[ \t]*(?:include[ \t]+file|includeAll[ \t]+path):", re.I | re.M)
VALID_CHECKSUM = re.compile(r"^[ \t]*--[ \t]*validCheckSum", re.I | re.M)


@dataclass
class Node:
    """An element of a changelog.

    `values` has the attributes by lower-case name, and the element's text under the key "body".
    """

    tag: str
    values: dict[str, str] = field(default_factory=dict)
    children: list["Node"] = field(default_factory=list)
    # Whether the element has content that this tree can't represent. Examples are a duplicate
    # attribute, a bare string in a YAML list of changes, and an `--include` line in an SQL file.
    is_malformed: bool = False

    def __getitem__(self, name: str) -> str:
        return self.values.get(name.lower(), "")

    def is_true(self, name: str) -> bool:
        return boolean(self[name]) is True

    def is_false(self, name: str) -> bool:
        return boolean(self[name]) is False

    def may_be_true(self, name: str) -> bool:
        return bool(self[name]) and not self.is_false(name)

    def may_be_false(self, name: str) -> bool:
        return bool(self[name]) and not self.is_true(name)

    def walk(self) -> Iterator["Node"]:
        yield self
        for child in self.children:
            yield from child.walk()

    def all(self, tag: str) -> list["Node"]:
        return [child for child in self.children if child.tag == tag]


def read_changelog(files: ClassPath, path: str) -> Node:
    """Return a changelog's root, or raise UnreadableError."""
    if not path.lower().endswith(FORMATS):
        raise UnreadableError
    allowance = SizeBudget(ALL_MIGRATIONS_SIZE)
    try:
        match path.lower().rpartition(".")[2]:
            case "xml":
                root = _from_xml(_parse_xml(files.read(path), allowance))
            case "sql":
                root = _from_sql(files.text(path))
            case "json":
                allowance.measure(document := json.loads(files.text(path)))
                root = _from_documents([document])
            case _:
                root = _from_documents(read_yaml(files.text(path), allowance))
    except (ElementTree.ParseError, ValueError, LookupError, RecursionError, LimitError):
        raise UnreadableError from None
    if root.tag != ROOT:
        raise UnreadableError
    return root


def _parse_xml(content: bytes, allowance: SizeBudget) -> ElementTree.Element:
    # Reject entity declarations, which can expand a small file into a huge one. In UTF-16, each
    # ASCII character comes with a zero byte, so remove the zero bytes before searching.
    if b"<!ENTITY" in content.replace(b"\0", b""):
        raise UnreadableError
    allowance.spend(content.count(b"<"))
    # If the file declares an encoding, decode the file before parsing it. The XML parser can't
    # decode multi-byte encodings such as Shift_JIS itself.
    declared = re.match(rb"<\?xml[^>]*encoding=[\"']([\w-]+)", content)
    return ElementTree.fromstring(content.decode(declared[1].decode()) if declared else content)


def _from_xml(element: ElementTree.Element) -> Node:
    values = {name.lower(): value for name, value in element.attrib.items()}
    if body := "".join([element.text or "", *(child.tail or "" for child in element)]).strip():
        values["body"] = body
    return Node(element.tag.rpartition("}")[2], values, [_from_xml(child) for child in element])


def _from_documents(documents: list[Any] | None) -> Node:
    match documents:
        case [] | [None]:
            return Node(ROOT)
        case [dict(document)]:
            return _from_data(ROOT, document[ROOT])
    raise UnreadableError


def _from_data(tag: str, data: Any) -> Node:
    node = Node(tag)
    for item in data if isinstance(data, list) else [data]:
        if not isinstance(item, dict):
            if item and item != "empty":
                node.is_malformed = True
            continue
        for name, value in item.items():
            if name in ("changes", "columns"):
                items = _from_data(name, value)
                node.children += items.children
                if items.is_malformed or (items.values and not items.children):
                    node.is_malformed = True
            elif isinstance(value, dict | list):
                node.children.append(_from_data(str(name), value))
            elif tag == "changes":
                # A change written as a scalar, such as `- sql: drop table loan`.
                node.children.append(Node(str(name), {"body": str(value or "")}))
            elif value is not None:
                if str(name).lower() in node.values:
                    node.is_malformed = True
                node.values[str(name).lower()] = str(value)
    return node


def _from_sql(text: str) -> Node:
    header = FORMATTED.match(text)
    if header is None:
        whole = Node("sql", {"body": text})
        return Node(ROOT, {}, [Node("changeSet", {"id": "raw", "author": "includeAll"}, [whole])])
    root, parts = Node(ROOT, _options(header[1])), CHANGE_SET.split(text)
    root.is_malformed = bool(INCLUDE.search(text))
    root.children += [Node("property", _options(line)) for line in PROPERTY.findall(text)]
    if outside := without_comments_and_spaces(parts[0], mysql=True):
        root.children.append(Node("sql", {"body": outside}))
    for start in range(1, len(parts), 4):
        author, name, options, body = parts[start : start + 4]
        values = {**_options(options), "id": name.strip('"'), "author": author.strip('" ')}
        if VALID_CHECKSUM.search(body):
            values["validchecksum"] = "any"
        sql = Node("sql", {"body": body, "enddelimiter": values.get("enddelimiter", "")})
        conditions = [Node("preConditions", _options(line)) for line in PRECONDITIONS.findall(body)]
        root.children.append(Node("changeSet", values, [*conditions, sql]))
    return root


def _options(line: str) -> dict[str, str]:
    return {name.lower(): value.strip('"') for name, value in OPTION.findall(line)}
