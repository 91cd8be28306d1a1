"""The manual's commands exist with their options, its settings are valid, and tests follow it."""

import ast
import itertools
import re
import shlex

import click
import pytest

from lab.topology import PROJECT
from session_cluster.command import PassThroughCommand, cli
from session_cluster.shared.cluster.cluster import GROUPS
from setup.setting_values import adapter_of
from tests.lab.guides import blocks, missing_lines

PAGES = [PROJECT / "README.md", *sorted(PROJECT.glob("docs/*.md"))]


def found_in_pages(pattern):
    return [
        pytest.param(text, id=f"{page.stem}-{number}")
        for page in PAGES
        for number, text in enumerate(re.findall(pattern, page.read_text("utf-8")))
    ]


@pytest.mark.parametrize("line", found_in_pages(r"(?m)^(?:\$ )?session-cluster (.+)"))
def test_command_is_accepted(line):
    name, *arguments = shlex.split(line, comments=True)
    command = cli.commands[name]
    if not isinstance(command, PassThroughCommand):
        command.make_context(name, list(arguments), click.Context(cli))
    for option, value in itertools.pairwise(arguments):
        if option == "--data":
            adapter_of(value.partition("=")[0])


@pytest.mark.parametrize(
    "block", found_in_pages(r"(?s)```python\n(?!# everything|# checks/)(.+?)```")
)
def test_settings_are_valid(block):
    for statement in ast.parse(block).body:
        (target,) = getattr(statement, "targets", None) or [statement.target]
        # pyinfra itself reads the last two.
        if target.id not in (*GROUPS, "ssh_user", "_sudo"):
            adapter_of(target.id).validate_python(ast.literal_eval(statement.value))


def test_every_guides_command_is_followed_by_a_test():
    tests = "".join(file.read_text("utf-8") for file in PROJECT.glob("tests/**/test_*.py"))
    places = re.findall(r'\.follow\("(.+?)"', tests)
    followed = {text for place in places for _, text in blocks(place)}
    shown = (block for page in PAGES[1:] for block in blocks(page.stem))
    assert [text for kind, text in shown if kind == "console" and text not in followed] == []


@pytest.mark.parametrize(
    ("line", "is_printed"),
    [
        ("✓ Start: 203.0.113.10 (green) (7 s)", True),
        ("Requests: 433 served, 0 failed, …", False),
        ("Requests: 433 served, 7 failed, …", True),
        ("✓ Stop: 203.0.113.10", False),
        ("answers with status 302", True),
        ("answers with status 503", False),
    ],
)
def test_shown_output_may_differ_only_in_what_varies(line, is_printed):
    output = "✓ Start: 10.77.0.12 (blue)\nRequests: 9 served, 10 failed, longest wait 0.1 s."
    output += "\nThe site answers with status 302"
    assert (missing_lines([line], output) == []) == is_printed
