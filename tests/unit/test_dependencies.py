"""The package declares what it imports, and allows the versions that the tests run with."""

import ast
import sys
import tomllib
from importlib.metadata import packages_distributions, version

from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from lab.topology import PROJECT

SHIPPED = (
    "*.py",
    *(f"{folder}/**/*.py" for folder in ("roles", "session_cluster", "tests/verify")),
)
OWN = {"roles", "session_cluster", "tests"}
PYPROJECT = tomllib.loads((PROJECT / "pyproject.toml").read_text())
DECLARED = list(map(Requirement, PYPROJECT["project"]["dependencies"]))


def imported_packages():
    for file in (file for pattern in SHIPPED for file in PROJECT.glob(pattern)):
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.Import):
                yield from (each.name.partition(".")[0] for each in node.names)
            elif isinstance(node, ast.ImportFrom):
                yield node.module.partition(".")[0]


def test_declared_packages_are_the_imported_ones():
    distributions = packages_distributions()
    foreign = set(imported_packages()) - OWN - sys.stdlib_module_names
    imported = {canonicalize_name(distributions[name][0]) for name in foreign}
    assert imported == {canonicalize_name(each.name) for each in DECLARED}


def test_bounds_allow_the_tested_versions():
    assert [each.name for each in DECLARED if version(each.name) not in each.specifier] == []
