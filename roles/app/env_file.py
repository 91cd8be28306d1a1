"""Parses the .env file that `app_env_file` names. docs/apps.md describes the syntax.

Errors and warnings give the line number, but never the line's text, which may hold a secret.
"""

import re
from collections.abc import Collection
from dataclasses import dataclass, field

from roles.app.env_expansions import (
    IF_LITERAL,
    has_bare_name,
    must_be_set,
    references,
    shell_syntax_problem,
)
from roles.app.limits import MB
from roles.app.spring import variable_name
from roles.engine.errors import RefusedError
from roles.engine.text_files import decoded

BLANKS_AND_COMMENTS = re.compile(r"(?:\s++|[#;].*+)*+")
NAME = re.compile(r"(?:export[^\S\n]+)?'?([A-Za-z_][A-Za-z0-9_.-]*)'?[^\S\n]*=")
QUOTED = re.compile(
    r"""[^\S\n]*(?:'(?P<single>(?:\\[\s\S]|[^'\\])*+)'|"(?P<double>(?:\\[\s\S]|[^"\\])*+)")"""
    r"[^\S\n]*(?:#.*)?$",
    re.MULTILINE,
)
# Matches a single-quoted value that ends with a backslash, such as 'C:\data\'. QUOTED misses such a
# value, because it reads the last two characters as an escaped quote.
ENDS_WITH_BACKSLASH = re.compile(r"[^\S\n]*'([^'\n]*\\)'[^\S\n]*$", re.MULTILINE)
REST_OF_LINE = re.compile(r".*")
COMMENT = re.compile(r"\s#.*")
# The escapes in double quotes. Shells and systemd agree on COMMON_ESCAPES, whereas only dotenv
# supports DOTENV_ESCAPES.
COMMON_ESCAPES = {"\\": "\\", '"': '"', "$": "$", "`": "`", "\n": ""}
DOTENV_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", "'": "'"}
ESCAPE_OR_REFERENCE = re.compile(r"\\([\s\S])|\$\{(\w+)\}")
MOST_EXPANDED_CHARACTERS = 4 * MB
# Matches a file in which every value is single-quoted.
GENERATED_TEXT = re.compile(r"(?:\w+='(?:\\[\\']|[^'\\])*+'\s*)+")
# The parser converts a Spring property name such as server.port to the variable SERVER_PORT. It
# rejects the names that match this pattern, because Spring would read back a different name:
# - An underscore would become a dot, so jdbc.batch_size would be read as jdbc.batch.size.
# - A map key would lose its capitals and hyphens, so logging.level.shop.Cart would be read as
#   logging.level.shop.cart.
MAP_KEY = re.compile(r"_|(^logging\.level|\.properties)\..*[A-Z-]")
ASSIGNMENT = "expected NAME=value, with a name of letters, digits and _, and with closed quotes"


@dataclass
class EnvFile:
    """The parsed variables. `doubts` has a warning for each variable whose value is ambiguous.

    `left_to_spring` has each ${NAME} that no earlier line sets, with the place that refers to it.
    """

    variables: dict[str, str] = field(default_factory=dict)
    doubts: dict[str, str] = field(default_factory=dict)
    left_to_spring: dict[str, str] = field(default_factory=dict)

    def unset_error(self, other_variables: Collection[str]) -> str | None:
        """Report a ${NAME} that nothing sets. Spring would bind it to a property as plain text."""
        for name, place in self.left_to_spring.items():
            if must_be_set(name) and name not in self.variables and name not in other_variables:
                return (
                    f"{place} refers to ${{{name}}}, which nothing sets. Set it in an earlier "
                    "line, or name it in app_secrets to take it from this machine's environment. "
                    "If a drop-in sets it, put the value in single quotes."
                )
        return None


def parse_env_file(path: str, content: bytes) -> EnvFile:
    """Parse a .env file; raises RefusedError for the first invalid line."""
    return _EnvFileParser(path, decoded(content, f"{path} (app_env_file)")).read()


class _EnvFileParser:
    def __init__(self, path: str, text: str) -> None:
        self._path, self._text = path, text
        self._position, self._line, self._first_line = 0, 1, 1
        self._looks_generated = bool(GENERATED_TEXT.fullmatch(text))
        self._found, self._expanded_characters = EnvFile(), 0
        self._variable = self._doubt = ""

    def read(self) -> EnvFile:
        while self._take(BLANKS_AND_COMMENTS) and self._position < len(self._text):
            self._first_line, self._doubt = self._line, ""
            name = self._variable = self._name()
            self._found.variables[name] = self._value()
            if self._doubt:
                self._found.doubts[name] = f"{self._place}: {name} {self._doubt}."
        return self._found

    @property
    def _place(self) -> str:
        return f"{self._path}:{self._first_line} (app_env_file)"

    def _refusal(self, problem: str) -> RefusedError:
        return RefusedError(f"{self._place}: {problem}.")

    def _take(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        if found := pattern.match(self._text, self._position):
            self._position = found.end()
            self._line += found[0].count("\n")
        return found

    def _name(self) -> str:
        if not (found := self._take(NAME)):
            raise self._refusal(ASSIGNMENT)
        name = found[1]
        if name.isidentifier():
            return name
        if "." not in name or MAP_KEY.search(name):
            raise self._refusal(
                "no variable can have this name. Put the property into spring_properties, or into "
                "an application.properties in app_files"
            )
        return variable_name(name)

    def _value(self) -> str:
        if quoted := self._take(QUOTED):
            if quoted["single"] is None:
                self._check_expansions(quoted["double"])
                return ESCAPE_OR_REFERENCE.sub(self._in_double_quotes, quoted["double"])
            return self._single_quoted(quoted["single"])
        if literal := self._take(ENDS_WITH_BACKSLASH):
            return literal[1]
        return self._unquoted()

    def _check_expansions(self, text: str) -> None:
        name, earlier = self._variable, self._found.variables
        if problem := shell_syntax_problem(text, name, earlier):
            raise self._refusal(f"{name} {problem}. {IF_LITERAL}")
        if has_bare_name(text):
            self._doubt = (
                "has a $, which the kit keeps and a shell would not. Use single quotes to be sure"
            )
        for reference in references(text):
            if reference not in earlier:
                self._found.left_to_spring.setdefault(reference, f"{self._place}: {name}")

    def _expanded(self, reference: re.Match[str]) -> str:
        """Return the value of an earlier line for ${NAME}, and any other match unchanged."""
        value = self._found.variables.get(reference[2], reference[0])
        self._expanded_characters += len(value)
        if self._expanded_characters > MOST_EXPANDED_CHARACTERS:
            raise self._refusal("the values of ${…} exceed 4 MB: put large values into app_files")
        return value

    def _in_double_quotes(self, found: re.Match[str]) -> str:
        return self._escaped(found) if found[1] else self._expanded(found)

    def _escaped(self, escape: re.Match[str]) -> str:
        if escape[1] in DOTENV_ESCAPES:
            self._doubt = (
                r"has an escape such as \n, which the kit replaces and systemd would not. "
                "If the backslash should stay, use single quotes"
            )
            return DOTENV_ESCAPES[escape[1]]
        return COMMON_ESCAPES.get(escape[1], escape[0])

    def _single_quoted(self, text: str) -> str:
        if r"\\" in text:
            # If every value is single-quoted, a program may have written the file, and escaped each
            # backslash. But a person may also have written the file, and meant two backslashes.
            if self._looks_generated:
                raise self._refusal(
                    r"\\ in single quotes could mean one backslash or two. Use double quotes, "
                    r"where \\ is one"
                )
            self._doubt = r"has \\ in single quotes, which stays two backslashes"
        return text.replace(r"\'", "'")

    def _unquoted(self) -> str:
        lines = [self._rest_of_line()]
        if lines[0].lstrip().startswith(("'", '"')):
            raise self._refusal(ASSIGNMENT)
        while self._is_continued(lines[-1]):
            lines[-1] = lines[-1].removesuffix("\\")
            self._position, self._line = self._position + 1, self._line + 1
            lines.append(self._rest_of_line())
        text = "".join(lines)
        value = COMMENT.sub("", text).strip()
        if value.startswith("~/"):
            raise self._refusal(
                f"{self._variable} starts with ~, which only a shell would replace. Write the "
                f"whole path. {IF_LITERAL}"
            )
        self._check_expansions(value)
        if "\\" in value:
            self._doubt = (
                "has a backslash outside of quotes, which the kit keeps and systemd would not. "
                "Put the value in quotes to be sure"
            )
        elif value != text.strip():
            self._doubt = "ends before ` #`. If that is no comment, put the value in quotes"
        return ESCAPE_OR_REFERENCE.sub(self._expanded, value)

    def _rest_of_line(self) -> str:
        found = self._take(REST_OF_LINE)
        return found[0] if found else ""

    def _is_continued(self, line: str) -> bool:
        """Return whether an unquoted value continues on the next line.

        A trailing backslash normally continues the value. But a Windows path or a password may also
        end with a backslash. So if the next line starts with NAME=, the value continues only if a
        space precedes the backslash.
        """
        following = self._position + 1
        is_last = self._text[following : following + 1] in ("", "\n", "#")
        if is_last or not line.endswith("\\") or COMMENT.search(line):
            return False
        return line.endswith(" \\") or not NAME.match(self._text, following)
