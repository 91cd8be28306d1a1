"""Splits an SQL script into statements, and detects the statements that switch the schema.

sqlglot's tokenizer is not used, because it doesn't support DELIMITER, and takes seconds for each
megabyte of data.
"""

import re
from collections.abc import Iterator
from functools import cache

MYSQL = ("mysql", "mariadb")
PLAIN_STRING = r"'[^']*+(?:''[^']*+)*+'"
ESCAPED_STRING = r"'[^'\\]*+(?:(?:\\.|'')[^'\\]*+)*+'"
# Yielded in place of a statement with an unclosed quote or comment.
UNCLOSED = "?"
COMMENT_MARK = re.compile(r"/\*|\*/")

DEFAULT_SCHEMA, UNKNOWN_SCHEMA = "", "?"
SELECTS_SCHEMA = re.compile(
    r'(?:USE\b|SET (?:SESSION )?"?(?:search_path|SCHEMA)\b"? ?(?:=|TO\b)?)(?P<names>.*)', re.I
)
# Matches a schema switch with a quoted name, such as SET SCHEMA 'shop'. The function `statements`
# empties every string literal, and would lose the name. So the quotes are removed beforehand.
SCHEMA_AS_STRING = re.compile(r"(SET\s+(?:SCHEMA|search_path\s*(?:=|TO)))\s*'(\w+)'", re.I)
# Matches statements after which the kit can't tell which schema is selected. For example, SET ROLE
# may change the search path. SET LOCAL search_path selects a schema, but only until the end of the
# transaction.
MAY_CHANGE_SCHEMA = re.compile(
    r'(?:RE)?SET (?:\w+ )?"?(?:\w*search_path|\w*SCHEMA|PATH|CATALOG|DATABASE|ROLE|AUTHORIZATION'
    r"|session_authorization|ALL)\b",
    re.IGNORECASE,
)
SET_CONFIG = re.compile(r"\bset_config\b", re.IGNORECASE)
SCHEMA_SETTING = re.compile(r"search_path|'(role|session_authorization)'", re.IGNORECASE)
ENDS_TRANSACTION = re.compile(r"COMMIT\b|END$", re.IGNORECASE)


def is_mysql(script: str, vendor: str) -> bool:
    return vendor in MYSQL if vendor else re.search(r"(?m)^(?:(?!--)[^'\n])*?`", script) is not None


@cache
def _tokens(mysql: bool, delimiter: str) -> re.Pattern[str]:
    if mysql:
        # MySQL executes the content of /*!50001 ... */, so remove only the markers of such a
        # comment.
        comment = r"--[^\n]*|\#[^\n]*|/\*M?!\d*|/\*.*?\*/|\*/"
        string = ESCAPED_STRING
        name = r'`[^`]*`|"(?:[^"\\]|\\.)*+"'
    else:
        comment = r"--[^\n]*|/\*.*?\*/"
        string = rf"(?<!\w)E{ESCAPED_STRING}|{PLAIN_STRING}|(?<!\w)(?P<tag>\$\w*\$).*?(?P=tag)"
        name = r'`[^`]*`|"[^"]*"'
    rows = r"(?<=stdin);\n.*?^\\\.$"
    end = rf"^[ \t]*{delimiter}[ \t]*$" if delimiter in ("/", "GO") else re.escape(delimiter)
    # GO always ends a statement, because SQL Server scripts use it without declaring a delimiter.
    end += r"|^[ \t]*GO[ \t]*$"
    return re.compile(
        rf"^[ \t]*DELIMITER[ \t]+(?P<delimiter>\S+)|(?P<comment>{comment})|(?P<end>{rows}|{end})"
        rf"|(?P<string>{string})|{name}|(?P<unclosed>['\"`]|/\*)",
        re.DOTALL | re.MULTILINE | re.IGNORECASE,
    )


def statements(script: str, mysql: bool) -> Iterator[str]:
    """Yield each statement on one line, without comments, and with '' for each string literal."""
    tokens, position = _tokens(mysql, ";"), 0
    parts: list[str] = []
    while True:
        found = tokens.search(script, position)
        parts.append(script[position : found.start() if found else None])
        if found is None or found.lastgroup in ("end", "delimiter"):
            if statement := " ".join("".join(parts).split()).rstrip("; "):
                yield statement
            parts = []
        if found is None:
            return
        position = found.end()
        match found.lastgroup:
            case "delimiter":
                tokens = _tokens(mysql, found["delimiter"])
            case "unclosed":
                yield UNCLOSED
                return
            case "comment":
                parts.append(" ")
                if not mysql and found[0].startswith("/*"):
                    end = _end_of_comment(script, found.start())
                    if end is None:
                        yield UNCLOSED
                        return
                    position = end
            case "string":
                parts.append("''")
            case None:
                parts.append(found[0])


def _end_of_comment(script: str, start: int) -> int | None:
    """Return the end of a block comment, allowing for nested comments; None if it is unclosed."""
    depth = 0
    for mark in COMMENT_MARK.finditer(script, start):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    return None


def without_comments_and_spaces(script: str, mysql: bool) -> str:
    """Return a script without its comments and white space."""
    code = _tokens(mysql, ";").sub(lambda found: "" if found["comment"] else found[0], script)
    return "".join(code.split())


def split_list(text: str) -> list[str]:
    """Split at the commas that are outside of parentheses and quotes."""
    parts, depth, start = [], 0, 0
    for found in re.finditer(r'"[^"]*"|`[^`]*`|[][(),]', text):
        depth += (found[0] in ("(", "[")) - (found[0] in (")", "]"))
        if found[0] == "," and not depth:
            parts.append(text[start : found.start()].strip())
            start = found.end()
    return [*parts, text[start:].strip()]


def statements_and_switches(script: str, mysql: bool) -> Iterator[tuple[str, str | None]]:
    """Yield each statement, paired with the schema that it switches to, or with None."""
    # set_config('search_path', 'shop', false) also switches the schema. But string literals are
    # emptied, so the loop below sees only set_config('', '', false). Therefore search the original
    # script for settings that affect the schema, such as search_path. If the script mentions one,
    # treat every set_config call as a switch to an unknown schema.
    mentions_schema_setting = SCHEMA_SETTING.search(script)
    may_be_local = False
    for statement in statements(SCHEMA_AS_STRING.sub(r"\1 \2", script), mysql):
        if found := SELECTS_SCHEMA.match(statement):
            yield statement, _schema(found["names"])
        elif (
            MAY_CHANGE_SCHEMA.match(statement)
            or (mentions_schema_setting and SET_CONFIG.search(statement))
            or (may_be_local and ENDS_TRANSACTION.match(statement))
        ):
            may_be_local = True
            yield statement, UNKNOWN_SCHEMA
        else:
            yield statement, None


def _schema(names: str) -> str:
    names = re.sub(r'["` ]', "", names).lower().removesuffix(",pg_catalog")
    if names in ("public", "default"):
        return DEFAULT_SCHEMA
    return UNKNOWN_SCHEMA if "'" in names else names
