"""Test that every test that guarantees.md cites exists."""

import re

import pytest

from lab.topology import PROJECT

PAGE = (PROJECT / ".github/guarantees.md").read_text(encoding="utf-8")


@pytest.mark.parametrize("cited", sorted(set(re.findall(r"`(tests/[^`]+)`", PAGE))))
def test_cited_test_exists(cited):
    """A citation is a folder, a file or FILE::NAME."""
    path, _, name = cited.partition("::")
    files = [PROJECT / path] if path.endswith(".py") else (PROJECT / path).rglob("test_*.py")
    functions = {
        function
        for file in files
        for function in re.findall(r"^ *def (test_\w+)", file.read_text("utf-8"), re.MULTILINE)
    }
    assert name in functions if name else functions
