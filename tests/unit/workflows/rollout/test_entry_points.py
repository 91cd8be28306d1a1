"""The rollout's parts take the values that they need."""

import ast

from lab.topology import PROJECT


def imports_run(path):
    imports = (n for n in ast.walk(ast.parse(path.read_text())) if isinstance(n, ast.ImportFrom))
    return any(alias.name == "Run" for node in imports for alias in node.names)


def test_no_part_sees_the_whole_run():
    modules = list((PROJECT / "session_cluster/rollout").glob("*.py"))
    assert modules and not list(filter(imports_run, modules))
