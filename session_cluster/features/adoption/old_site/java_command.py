"""Reads a command line as Java's launcher does."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

# Environment variables with JVM options. Java applies the first two variables before the options on
# the command line, and _JAVA_OPTIONS after them.
OPTION_VARIABLES = ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
# The class path options, which Java ignores if the command has -jar.
CLASS_PATH = ("-cp", "-classpath", "--class-path")
# Options whose value may be a separate argument.
WITH_VALUE = (
    *CLASS_PATH,
    "-p",
    "--module-path",
    "--upgrade-module-path",
    "--add-modules",
    "--limit-modules",
    "--add-exports",
    "--add-opens",
    "--add-reads",
    "--patch-module",
    "--enable-native-access",
)
# Patterns for a Java argument file (`java @file`). In such a file, # begins a comment, and quoted
# text ends at a line break unless a backslash escapes the line break.
QUOTED_IN_FILE = r"""(["'])((?:\\\r?\n|\\.|(?!\1)[^\\\r\n])*)\1?"""
PART_IN_FILE = re.compile(rf"""{QUOTED_IN_FILE}|([^\s"'#]+)|#.*|\s+""")
PART_IN_VARIABLE = re.compile(r"""(["'])(.*?)\1|([^\s"']+)|\s+""", re.DOTALL)
ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "f": "\f"}
FILE_ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n", "\r": r"\r"})
# Returns a file's text; None if it can't be read.
Read = Callable[[str], str | None]


@dataclass(frozen=True)
class JavaCommand:
    """A parsed `java` command.

    Each entry of `options` includes the option's value, as in "--add-modules=java.sql". `jar` is
    the path as written, or "" if the command has no -jar.
    """

    options: tuple[str, ...]
    jar: str
    arguments: tuple[str, ...]


def parse_command(command: Sequence[str], variables: Mapping[str, str], read: Read) -> JavaCommand:
    """Parse a JVM's command line, including options from environment variables and @files.

    If an @file can't be read, the argument "@file" itself is returned as an option.
    """
    tool, launcher, last = (
        list(_words(PART_IN_VARIABLE, variables.get(name, ""))) for name in OPTION_VARIABLES
    )
    given = list(command[1:])
    # If `java` is a wrapper script, the command begins like `/bin/sh /opt/bin/java`. The line above
    # has dropped the shell. Drop the script's path too, because it isn't an argument for the JVM.
    if given and re.fullmatch("/.*/java", given[0]):
        del given[0]
    remaining, from_file = [*launcher, *given], list[str]()
    options, runs_jar, expands = list[str](), False, True
    while from_file or remaining:
        is_from_file = bool(from_file)
        word = (from_file or remaining).pop(0)
        if expands and not is_from_file and word.startswith("@"):
            if word.startswith("@@"):
                from_file = [word[1:]]
            elif (text := read(word[1:])) is None:
                options.append(word)
            else:
                from_file = list(_words(PART_IN_FILE, text))
        elif options and options[-1] in WITH_VALUE:
            name = options.pop()
            options.append(f"{'--module-path' if name == '-p' else name}={word}")
        elif word == "-jar":
            runs_jar = True
        elif word == "--disable-@files":
            expands = False
        elif word.startswith("-"):
            options.append(word)
        else:
            used = (each for each in options if each.partition("=")[0] not in CLASS_PATH)
            jar = word if runs_jar else ""
            return JavaCommand((*tool, *used, *last), jar, (*from_file, *remaining))
    return JavaCommand((), "", ())


def argument_file(arguments: Iterable[str]) -> str:
    """Return the text of a file from which `java @file` reads these arguments."""
    return "".join(f'"{each.translate(FILE_ESCAPES)}"\n' for each in arguments)


def _words(parts: re.Pattern[str], text: str) -> Iterator[str]:
    """Split a text into arguments; any part of an argument may be quoted."""
    word: list[str] = []
    for part in parts.finditer(f"{text}\n"):
        quote, quoted, plain = part.groups()
        if quote:
            word.append(_unescaped(quoted) if parts is PART_IN_FILE else quoted)
        elif plain:
            word.append(plain)
        elif word:
            yield "".join(word)
            word = []


def _unescaped(text: str) -> str:
    def meaning(found: re.Match[str]) -> str:
        return ESCAPES.get(found[1], found[1]) if found[1] else ""

    return re.sub(r"\\(?:\r?\n\s*|(.))", meaning, text)
