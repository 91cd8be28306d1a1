"""No step of the kit can change a host without checking the deploy lock."""

import ast

from roles.engine.folders import PACKAGES

SOURCES = sorted(path for package in PACKAGES for path in package.rglob("*.py"))


def calls_outside_steps(source: str) -> list[str]:
    tree = ast.parse(source)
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
    return [
        ast.unparse(call.func)
        for call in calls
        if ast.unparse(call.func).partition(".")[0] in operations and call not in in_steps
    ]


def test_pyinfra_operations_are_only_called_in_steps() -> None:
    sources = {path: path.read_text(encoding="utf-8") for path in SOURCES}
    users = {path: text for path, text in sources.items() if "pyinfra.operations" in text}
    assert users
    for path, text in users.items():
        assert calls_outside_steps(text) == [], (
            f"{path}: hand it to under_lock, or its commands to steps (engine/steps/changes.py)"
        )
