"""Reads and writes systemd's environment files. All other code works with `Environment`.

A revision's name is a checksum of this text, so any change of the format restarts the app.
"""

import re
from collections.abc import Callable, Mapping
from typing import NamedTuple

from roles.agent.machine.files import Files
from roles.profile import Profile

# The names of the notes. "Made by the deploy" also marks the file as the kit's.
PROFILE = "Made by the deploy. Session profile"
READINESS, ACTUATOR = "Readiness", "Actuator"
APP_FILES, STATIC_FILES = "Files", "Static files"
SECRETS = "Secret variables"

# The syntax of EnvironmentFile= in systemd.exec(5). The kit writes only double quotes, but an
# operator may have added a line in any of the other forms.
SINGLE_QUOTED = r"'[^']*'"
DOUBLE_QUOTED = r'"(?:[^"\\]|\\.)*"'
UNQUOTED = r"(?:[^\\\r\n]|\\.)*"
ENTRY = re.compile(
    r"^[ \t]*(?:# (?P<note>[^:\n]+): (?P<text>[^\r\n]*)"
    rf"|(?P<name>\w+)[ \t]*=[ \t]*(?P<quoted>(?:(?:{SINGLE_QUOTED}|{DOUBLE_QUOTED})[ \t]*)*)"
    rf"(?P<unquoted>{UNQUOTED}))",
    re.MULTILINE | re.DOTALL,
)


class Environment(NamedTuple):
    """The app's variables, and the notes that the kit keeps as comments in the same file."""

    variables: Mapping[str, str]
    notes: Mapping[str, str] = {}

    def value(self, name: str) -> str:
        return self.variables.get(name, "")

    def note(self, name: str) -> str:
        return self.notes.get(name, "")

    @property
    def profile(self) -> Profile:
        return Profile(self.note(PROFILE))

    def with_variables(self, variables: Mapping[str, str]) -> "Environment":
        """Set variables. An existing variable keeps its place, and a new one comes last."""
        return self._replace(variables={**self.variables, **variables})

    def with_replaced(self, variables: Mapping[str, str]) -> "Environment":
        """Change the values of those variables that exist."""
        return self.with_variables({n: variables[n] for n in variables if n in self.variables})

    def with_notes(self, notes: Mapping[str, str]) -> "Environment":
        return self._replace(notes={**self.notes, **notes})

    def select(self, is_wanted: Callable[[str], object]) -> dict[str, str]:
        """Return the variables whose names pass a test."""
        return {name: value for name, value in self.variables.items() if is_wanted(name)}

    def without(self, is_dropped: Callable[[str], object]) -> "Environment":
        return self._replace(variables=self.select(lambda name: not is_dropped(name)))

    def __repr__(self) -> str:
        # The values may be secrets.
        return f"Environment({', '.join(self.variables)})"


def quoted(value: str) -> str:
    return '"' + value.replace("\\", "\\\\").replace('"', '\\"').replace("`", "\\`") + '"'


def environment_text(environment: Environment) -> str:
    notes = (f"# {name}: {text}\n" for name, text in environment.notes.items() if text)
    variables = (f"{name}={quoted(value)}\n" for name, value in environment.variables.items())
    return "".join([*notes, *variables])


def parse_environment(text: str) -> Environment:
    """Parse a file as systemd does: skip invalid lines, and let the last assignment win."""
    variables, notes = dict[str, str](), dict[str, str]()
    for entry in ENTRY.finditer(text):
        if entry["note"]:
            notes.setdefault(entry["note"], entry["text"])
        else:
            variables[entry["name"]] = _value(entry["quoted"], entry["unquoted"])
    return Environment(variables, notes)


def read_environment(files: Files, path: str) -> Environment:
    return parse_environment(files.text(path))


def _value(quoted_parts: str, unquoted: str) -> str:
    parts = [
        part[1:-1] if part[0] == "'" else re.sub(r'\\(?:\n|([\\"`$]))', r"\1", part[1:-1])
        for part in re.findall(f"{SINGLE_QUOTED}|{DOUBLE_QUOTED}", quoted_parts, re.DOTALL)
    ]
    # A backslash continues the line or escapes a character. Other spaces at the end don't count.
    return "".join([*parts, re.sub(r"\\(?:\n|(.))|[ \t]+$", r"\1", unquoted)])
