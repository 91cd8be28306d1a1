"""Test that `make test-all` runs every test that SECURITY.md cites."""

import re
import subprocess
import sys

import pytest

from lab.topology import PROJECT

PAGE = (PROJECT / ".github/SECURITY.md").read_text(encoding="utf-8")
CITED = sorted(set(re.findall(r"`(tests/[^`]+)`", PAGE)))
ON_HOSTS = [each for each in CITED if each.startswith("tests/lab/")]


def functions_of(cited):
    """Return the test functions that a folder, a file or FILE::NAME stands for."""
    path, _, name = cited.partition("::")
    files = [PROJECT / path] if path.endswith(".py") else (PROJECT / path).rglob("test_*.py")
    return {
        f"{file.relative_to(PROJECT)}::{function}"
        for file in files
        if file.exists()
        for function in re.findall(r"^def (test_\w+)", file.read_text("utf-8"), re.MULTILINE)
        if name in ("", function)
    }


@pytest.mark.parametrize("cited", CITED)
def test_cited_test_exists(cited):
    assert functions_of(cited)


@pytest.mark.thorough
def test_no_cited_test_is_left_to_the_sweep():
    files = {each.partition("::")[0] for each in ON_HOSTS}
    command = [sys.executable, "-m", "pytest", "--collect-only", "-q", "-m", "not sweep", *files]
    listed = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, check=True).stdout
    # One case of a function is enough: the sweep may repeat it, as with another version of nginx.
    running = {line.partition("[")[0] for line in listed.splitlines()}
    cited = {function for each in ON_HOSTS for function in functions_of(each)}
    assert cited and sorted(cited - running) == []
