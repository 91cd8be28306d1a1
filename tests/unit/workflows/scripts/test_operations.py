"""No step of the kit can change a host without checking the deploy lock."""

import ast
from pathlib import Path

import pytest

from roles.engine.folders import PACKAGES
from tests.unit.doubles.role import PROJECT

SOURCES = sorted(path for package in PACKAGES for path in package.rglob("*.py"))


@pytest.mark.parametrize("path", SOURCES, ids=lambda path: str(path.relative_to(PROJECT)))
def test_pyinfra_operations_are_only_called_in_steps(path: Path) -> None:
    tree = ast.parse(path.read_text(encoding="utf-8"))
    operations = {
        name.name
        for node in ast.walk(tree)
        if isinstance(node, ast.ImportFrom) and node.module == "pyinfra.operations"
        for name in node.names
    }
    calls = [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    in_steps = [
        argument for call in calls if ast.unparse(call.func) == "steps" for argument in call.args
    ]
    bare = [
        ast.unparse(call.func)
        for call in calls
        if ast.unparse(call.func).partition(".")[0] in operations and call not in in_steps
    ]
    assert bare == [], (
        "hand it to under_lock, or its commands to steps: roles/engine/steps/changes.py"
    )
