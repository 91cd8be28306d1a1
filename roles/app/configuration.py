"""The properties that an app gets from its JAR and from the operator's settings."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Self

from roles.app.artifact import Artifact
from roles.app.config_locations import names_other_files, read_by_spring
from roles.app.documents import Document
from roles.app.jar_properties import active_profiles, active_properties
from roles.app.limits import MAX_PLACEHOLDER_CHARACTERS
from roles.app.settings import AppSettings
from roles.app.spring import application_json, canonical, flattened

PLACEHOLDER = re.compile(r"\$\{([^${}:]+)(?::((?:[^{}]|(?<!\$)\{\w*\})*))?\}")
VARIABLE = re.compile(r"[A-Z][A-Z0-9_]*")
SYSTEM_PROPERTY = re.compile(r"""-D([\w.-]+)=["']?([^\s"']*)""")
JVM_VARIABLES = ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS")
JVM_OPTIONS = "the JVM's options"
# The maximum number of placeholders to replace in one text. Without a limit, properties that refer
# to each other would cause an endless loop.
MOST_REPLACEMENTS = 50
TRUE, FALSE = ("true", "yes", "on", "1"), ("false", "no", "off", "0")
# The properties from outside the JAR, by the name of their source, lowest precedence first.
Sources = Mapping[str, Mapping[str, Any]]


@dataclass(frozen=True)
class PropertyEntry:
    """A property before placeholder expansion. `source` is the file or setting that defines it."""

    name: str
    text: str
    source: str


class Configuration:
    """An app's properties, after Spring's order of precedence has been applied."""

    def __init__(
        self, artifact: Artifact, settings: AppSettings, secrets: Mapping[str, str]
    ) -> None:
        environment = {**settings.app_environment, **settings.env_file_variables, **secrets}
        sources = {
            "spring_properties": settings.spring_properties,
            "app_environment": settings.app_environment,
            "app_secrets": secrets,
            "app_env_file": settings.env_file_variables,
            **_sources_within(environment, settings.app_java_opts),
        }
        self._apply(artifact.documents + settings.file_documents, settings.active_profiles, sources)

    @classmethod
    def of_revision(
        cls,
        documents: tuple[Document, ...],
        properties: Mapping[str, Any],
        environment: Mapping[str, str],
    ) -> Self:
        """Return the configuration of a revision, from the files that a server has stored."""
        sources = {
            "spring_properties": properties,
            "the environment": environment,
            **_sources_within(environment, environment.get("JAVA_OPTS", "")),
        }
        configuration = cls.__new__(cls)
        configuration._apply(documents, environment.get("SPRING_PROFILES_ACTIVE", ""), sources)
        return configuration

    def _apply(self, documents: tuple[Document, ...], profiles: str, sources: Sources) -> None:
        launch = [each for source, each in sources.items() if source != "spring_properties"]
        self.documents = read_by_spring(documents, *launch)
        self.has_unread_files = names_other_files(*launch)
        packaged = active_properties(self.documents, profiles, *sources.values())
        self.active_profiles = active_profiles(self.documents, profiles, *sources.values())
        entries = [
            PropertyEntry(each.name, str(each.value), each.document.file) for each in packaged
        ]
        for source, properties in sources.items():
            entries += [
                PropertyEntry(name, "" if value is None else str(value), source)
                for name, value in flattened(properties)
            ]
        self.entries = {canonical(entry.name): entry for entry in entries}
        self.in_order, self._profiles = entries, profiles

    def value(self, name: str) -> str:
        """Return a property with its placeholders replaced; "" if it is not set."""
        return self.resolved(self._text(name))

    def resolved(self, text: str) -> str:
        """Return a text with its ${name} placeholders replaced.

        Expansion stops after MOST_REPLACEMENTS placeholders, or if the text would grow too long.
        """
        longest = len(text) + MAX_PLACEHOLDER_CHARACTERS
        for _ in range(MOST_REPLACEMENTS):
            if not (found := PLACEHOLDER.search(text)):
                break
            value = self._placeholder(found[1], found[2] or "")
            if len(text) + len(value) > longest:
                break
            text = text[: found.start()] + value + text[found.end() :]
        return text

    def values(self, name: str) -> list[str]:
        """Return the elements of a list property, whether written as name=a,b or as name[0]=a."""
        spelling = re.compile(rf"{canonical(name)}(\[\d+\]|\d*)")
        found = [each for each in self.in_order if spelling.fullmatch(canonical(each.name))]
        # Use only the source with the highest precedence, because Spring doesn't merge lists.
        names = dict.fromkeys(each.name for each in found if each.source == found[-1].source)
        parts = (part for each in names for part in self.value(each).split(","))
        # The constructor converts a list from YAML or from the settings to a string such as "['a',
        # 'b']". Strip the brackets and quotes that this conversion adds.
        return [element for part in parts if (element := part.strip("[]'\" \t\r\n"))]

    def unset_variables(self, text: str) -> list[str]:
        """Return the variables, such as ${MAIL_KEY}, that `text` needs and that have no value."""
        for _ in range(MOST_REPLACEMENTS):
            if not (found := PLACEHOLDER.search(text)):
                break
            name, default = found[1], found[2]
            entry = self.entries.get(canonical(name))
            if not VARIABLE.fullmatch(name) or (entry and entry.name.isupper()):
                left = ""
            else:
                # Only mark the name, because it may be the unused default in ${SET:${UNSET}}.
                left = f"\0{name}\0" if default is None else default
            text = text[: found.start()] + left + text[found.end() :]
        return re.findall(rf"\0({VARIABLE.pattern})\0", text)

    def _text(self, name: str) -> str:
        entry = self.entries.get(canonical(name))
        return entry.text if entry else ""

    def _placeholder(self, name: str, default: str) -> str:
        """Return the value of the placeholder ${name:default}.

        An upper-case name such as ${SERVER_PORT} matches only an environment variable, whereas
        ${server.port} matches a property or a variable.
        """
        if self._profiles and canonical(name) == canonical("spring.profiles.active"):
            # The kit sets SPRING_PROFILES_ACTIVE, which overrides the value in the JAR.
            return self._profiles
        entry = self.entries.get(canonical(name))
        return entry.text if entry and (entry.name.isupper() or not name.isupper()) else default


def _sources_within(environment: Mapping[str, str], java_options: str) -> Sources:
    options = [*(environment.get(name, "") for name in JVM_VARIABLES), java_options]
    return {
        JVM_OPTIONS: dict(SYSTEM_PROPERTY.findall(" ".join(options))),
        "SPRING_APPLICATION_JSON": application_json(environment),
    }


def boolean(text: str) -> bool | None:
    """Parse a boolean as written in YAML, XML or Spring properties; None for any other text."""
    word = text.strip().lower()
    return word in TRUE if word in TRUE + FALSE else None
