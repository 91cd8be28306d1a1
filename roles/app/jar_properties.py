"""Works out which Spring profiles are active, and which of the JAR's properties apply."""

import re
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from roles.app.documents import INDEX, Document
from roles.app.spring import canonical, flattened

INCLUDE, GROUP = canonical("spring.profiles.include"), canonical("spring.profiles.group")
DEFAULT = "spring.profiles.default"


@dataclass(frozen=True)
class Property:
    """A property in the JAR, and the document that sets it.

    A document is a configuration file, or one part of a multi-document file.
    """

    name: str
    value: Any
    document: Document


def active_properties(
    documents: tuple[Document, ...], spring_profiles: str, *settings: Mapping[str, Any]
) -> list[Property]:
    """Return the JAR's properties that apply to the active profiles, lowest precedence first.

    `spring_profiles` is a comma-separated list, such as "prod,metrics".
    """
    return _properties_for_profiles(
        documents, active_profiles(documents, spring_profiles, *settings)
    )


def active_profiles(
    documents: tuple[Document, ...], spring_profiles: str, *settings: Mapping[str, Any]
) -> frozenset[str]:
    """Return `spring_profiles`, plus the profiles that the JAR or the operator's `settings` add."""
    given = (Document("", "", tuple(flattened(each))) for each in settings)
    entries: dict[str, list[Property]] = defaultdict(list)
    for each in _properties_for_profiles((*documents, *given), frozenset()):
        # Remove brackets, so that spring.profiles.group[prod] equals spring.profiles.group.prod.
        entries[canonical(re.sub(r"[][]", "", INDEX.sub("", each.name)))].append(each)
    # Unlike other lists, spring.profiles.include is merged from all documents.
    included = list_elements(entries[INCLUDE])
    fallback = list_elements(_of_last_document(entries[canonical(DEFAULT)])) or ["default"]
    profiles = [*filter(None, spring_profiles.split(",")), *included] or fallback
    # The loop also visits the profiles that it appends, because a group may contain other groups.
    for profile in profiles:
        profiles += list_elements(_of_last_document(entries.pop(GROUP + canonical(profile), [])))
    return frozenset(profiles)


def _properties_for_profiles(
    documents: tuple[Document, ...], profiles: frozenset[str]
) -> list[Property]:
    return [
        Property(name, value, document)
        for document in documents
        if document.applies(profiles)
        for name, value in document.properties
        if value is not None
    ]


def effective(properties: list[Property], name: str) -> list[Property]:
    """Return the entries that set a property. A list may have several, such as a[0] and a[1].

    Only the last document that sets the property counts, because Spring doesn't merge lists.
    """
    wanted = canonical(name)
    found = [each for each in properties if canonical(INDEX.sub("", each.name)) == wanted]
    return _of_last_document(found)


def _of_last_document(entries: list[Property]) -> list[Property]:
    return [each for each in entries if each.document is entries[-1].document]


def list_elements(entries: list[Property]) -> list[str]:
    """Return the elements of a list property from its entries."""
    return [
        text
        for value in (entry.value for entry in entries)
        for part in (value if isinstance(value, list) else str(value).split(","))
        if (text := str(part).strip())
    ]
