"""Below the rollout's entry points, functions take the values that they need."""

import ast

from lab.topology import PROJECT


def imports_run(path):
    imports = (n for n in ast.walk(ast.parse(path.read_text())) if isinstance(n, ast.ImportFrom))
    return any(alias.name == "Run" for node in imports for alias in node.names)


def test_only_entry_points_see_the_whole_run():
    modules = (PROJECT / "session_cluster/rollout").glob("*.py")
    seeing = {path.stem for path in modules if imports_run(path)}
    assert seeing == {"steps", "front", "way_back", "wiring"}
