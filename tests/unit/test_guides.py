"""The manual's commands exist with their options, and its settings are valid."""

import ast
import itertools
import re
import shlex

import click
import pytest

from lab.topology import PROJECT
from session_cluster.cluster.cluster import GROUPS
from session_cluster.command import PassedOn, cli
from setup.setting_values import adapter_of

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
    if not isinstance(command, PassedOn):
        command.make_context(name, list(arguments), click.Context(cli))
    for option, value in itertools.pairwise(arguments):
        if option == "--data":
            adapter_of(value.partition("=")[0])


@pytest.mark.parametrize("block", found_in_pages(r"(?s)```python\n(?!from )(.+?)```"))
def test_settings_are_valid(block):
    for statement in ast.parse(block).body:
        (target,) = statement.targets
        if target.id not in GROUPS:
            adapter_of(target.id).validate_python(ast.literal_eval(statement.value))
