"""A test that a phrase is absent would pass for ever once the message is reworded.

So each such phrase must be in the product's source, or elsewhere in the test's file: in its input,
or in an assertion that the phrase is present. A phrase that the product puts together from parts
needs the latter.
"""

import ast
import re

import pytest

from lab.topology import PROJECT

PRODUCT = ("roles", "session_cluster", "templates", "library/src/main", "tests/verify")
COMMENTS = re.compile(r'^\s*(?:(?:#|//).*|"""(?s:.*?)"""|/\*(?s:.*?)\*/)$', re.MULTILINE)
# Where Python or Java continues a string on the next line.
STRING_BREAKS = re.compile(r'"\n\s*(?:\+ |f)?"')
PATTERN_SIGNS = re.compile(r"\\.|\.[*+]|[|()[\]*+?^$]")


def product_text():
    files = [file for folder in PRODUCT for file in (PROJECT / folder).rglob("*") if file.is_file()]
    texts = [file.read_text("utf-8", "ignore") for file in files if file.suffix != ".pyc"]
    return "\n".join(STRING_BREAKS.sub("", COMMENTS.sub("", text)) for text in texts)


def denied(condition, is_negated=False):
    """Yield each expression that a condition requires to be absent."""
    match condition:
        case ast.UnaryOp(ast.Not(), operand):
            yield from denied(operand, not is_negated)
        case ast.Compare(sought, [ast.In() | ast.NotIn() as operator]):
            if isinstance(operator, ast.NotIn) != is_negated:
                yield sought
        case ast.Call(ast.Attribute(attr="search" | "startswith" | "endswith"), [sought, *_]):
            if is_negated:
                yield sought
        case _:
            for part in ast.iter_child_nodes(condition):
                yield from denied(part, is_negated)


def literals_in(expression):
    """Return the literal strings of a string, an f-string or a tuple."""
    match expression:
        case ast.Constant(str()):
            return [expression]
        case ast.JoinedStr(parts) | ast.Tuple(parts):
            return [literal for part in parts for literal in literals_in(part)]
    return []


def unguarded_phrases(source, product):
    """Return the phrases that a test file requires to be absent, and that nothing else has."""
    nodes = list(ast.walk(ast.parse(source)))
    sought = [each for node in nodes if isinstance(node, ast.Assert) for each in denied(node.test)]
    absent = {literal for each in sought for literal in literals_in(each)}
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    strings = {n for n in nodes if isinstance(n, ast.Constant) and isinstance(n.value, str)}
    elsewhere = "\n".join(each.value for each in strings - absent - docstrings)
    texts = {text for each in absent for text in PATTERN_SIGNS.split(each.value)}
    phrases = sorted(text for text in texts if len(text.split()) > 1)
    return [each for each in phrases if each not in elsewhere and each not in product]


def test_rewording_an_absent_phrase_fails_a_test():
    product = product_text()
    found = [
        f"{file.relative_to(PROJECT)}: {phrase}"
        for file in sorted((PROJECT / "tests").rglob("*.py"))
        if re.search(r"\" not in|\bnot (any|re\.|.*with\()", source := file.read_text("utf-8"))
        for phrase in unguarded_phrases(source, product)
    ]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("source", "is_found"),
    [
        ("assert ok and 'Rolled back' not in output", True),
        ("assert not any('Rolled back' in line for line in lines)", True),
        ("assert not re.search('Rolled back .*|undone', output)", True),
        ("assert f'Rolled back {host}' not in output", True),
        ("'''Rolled back'''; assert 'Rolled back' not in output", True),
        ("assert 'Rolled back' not in first; assert 'Rolled back' in second", False),
        ("assert 'was changed' not in output", False),
        ("assert 'Traceback' not in output", False),
    ],
)
def test_scan_finds_only_phrases_that_nothing_else_has(source, is_found):
    assert bool(unguarded_phrases(source, "Nothing was changed.")) == is_found
