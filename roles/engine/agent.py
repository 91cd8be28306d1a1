"""Bundles the agent (roles/agent/, the kit's Python code on the hosts) into a single program.

An entry point is a module of the agent with a `main` function, such as "steps.slot". The program
contains the requested entry points, the modules that they import, and their input variables.

The kit sends the program along with each shell script that calls the agent. A script therefore
never calls agent code from another kit version. Only the agent's long-running services are
installed permanently on the hosts.
"""

import ast
from collections.abc import Callable, Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any, Concatenate, NamedTuple, ParamSpec

from roles.agent.machine.machine import Machine
from roles.engine.templates import render

# The distribution's Python, isolated from environment variables and from installed packages.
PYTHON = "/usr/bin/python3 -I -S"
PYTHON_PACKAGE = "python3"
# The types to which roles/agent/entry.py can convert a variable.
INPUT_TYPES = ("str", "int", "bool", "Profile")
Inputs = ParamSpec("Inputs")


class AgentCall(NamedTuple):
    """The script name and variables with which `run_script` calls an entry point of the agent."""

    script: str
    variables: Mapping[str, str]


def call_of(
    main: Callable[Concatenate[Machine, Inputs], object],
    *inputs: Inputs.args,
    **named: Inputs.kwargs,
) -> AgentCall:
    """Return the `AgentCall` that runs the entry point `main` with these inputs.

    On the host, roles/agent/entry.py supplies the first argument, the `Machine`.
    """
    return AgentCall(main.__module__.rpartition(".")[2], variables_of(*inputs, *named.values()))


def variables_of(*inputs: Any) -> dict[str, str]:
    """Convert the fields of named tuples to script variables, whose values are strings."""
    return {name: _as_text(value) for each in inputs for name, value in each._asdict().items()}


def _as_text(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else ""
    return str(value)


def module_file(name: str) -> Path:
    """Return the file of a module such as "roles.agent.steps.slot"."""
    return Path(__file__).parents[2] / f"{name.replace('.', '/')}.py"


@cache
def _source(name: str) -> str:
    return module_file(name).read_text(encoding="utf-8")


@cache
def _statements(module: str) -> list[ast.stmt]:
    """Parse a module's imports and named tuples. Parsing the rest would slow down every run."""
    # The formatter puts two empty lines before each class and function.
    head, *definitions = _source(module).split("\n\n\n")
    return ast.parse("\n".join([head, *(d for d in definitions if "(NamedTuple):" in d)])).body


@cache
def _imported(module: str) -> list[str]:
    """Return the kit's modules that `module` imports with `from`."""
    imported = []
    for each in _statements(module):
        if isinstance(each, ast.ImportFrom) and (origin := each.module or "").startswith("roles."):
            is_module = module_file(origin).exists()
            imported += [origin] if is_module else [f"{origin}.{n.name}" for n in each.names]
    return imported


@cache
def _fields(module: str) -> list[str]:
    """Return the fields of a module's named tuples that could be filled from variables."""
    classes = (each for each in _statements(module) if isinstance(each, ast.ClassDef))
    return [
        name
        for each in classes
        for field in each.body
        if isinstance(field, ast.AnnAssign) and getattr(field.annotation, "id", "") in INPUT_TYPES
        if (name := getattr(field.target, "id", ""))
    ]


def sources(entries: Iterable[str]) -> dict[str, str]:
    """Return the source code of the entry points and the kit modules they import, by name."""
    found: dict[str, str] = {}
    wanted = [f"roles.agent.{name}" for name in ("entry", *entries)]
    while wanted:
        name = wanted.pop()
        if name not in found:
            found[name] = _source(name)
            wanted += _imported(name)
    return dict(sorted(found.items()))


def program(entries: Iterable[str], variables: Mapping[str, str]) -> str:
    """Return the source of a program that contains the entry points `entries` and their inputs.

    The host starts the program as `python3 FILE ENTRY`. An entry point receives its inputs as named
    tuples, and each field is filled from the variable of the same name. Variables that match no
    field in the bundled modules are left out of the program.
    """
    modules = sources(entries)
    fields = {field for module in modules for field in _fields(module)}
    used = {name: variables[name] for name in sorted(fields & variables.keys())}
    return render("agent/program.py.j2", sources=modules, variables=ascii(used))
