"""Puts entry points of roles/agent/ into one program, with their modules and variables.

A run sends the program with each script that needs it, so it always runs its own version. Only
services are installed on the hosts.
"""

import re
from collections.abc import Iterable, Mapping
from functools import cache
from itertools import starmap
from pathlib import Path

from roles.engine.templates import render

AGENT = Path(__file__).parents[1] / "agent"
# The distribution's own, isolated from the environment and from installed packages.
PYTHON = "/usr/bin/python3 -I -S"
PYTHON_PACKAGE = "python3"
IMPORT = re.compile(r"^from roles\.agent\.([\w.]+) import (\w*)", re.MULTILINE)
FIELD = re.compile(r"^    (\w+): (?:str|int|bool)$", re.MULTILINE)


def module_file(name: str) -> Path:
    """Return the file of a module such as "steps.slot"."""
    return AGENT / f"{name.replace('.', '/')}.py"


@cache
def _source(name: str) -> str:
    return module_file(name).read_text(encoding="utf-8")


def _imported(origin: str, first_name: str) -> str:
    """Return the module that an import needs; one from a package must name a single module."""
    return origin if module_file(origin).exists() else f"{origin}.{first_name}"


def sources(entries: Iterable[str]) -> dict[str, str]:
    """Return the modules that entry points need, by their full names."""
    found: dict[str, str] = {}
    wanted = ["entry", *entries]
    while wanted:
        name = wanted.pop()
        if name not in found:
            found[name] = _source(name)
            wanted += starmap(_imported, IMPORT.findall(found[name]))
    return {f"roles.agent.{name}": found[name] for name in sorted(found)}


def program(entries: Iterable[str], variables: Mapping[str, str]) -> str:
    """Return a program for `PYTHON FILE ENTRY`. It has only the variables that its fields name."""
    modules = sources(entries)
    fields = set(FIELD.findall("".join(modules.values())))
    used = {name: variables[name] for name in sorted(fields & variables.keys())}
    return render("agent/program.py.j2", sources=modules, variables=ascii(used))
