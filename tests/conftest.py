"""Records the progress of a run of the tests."""

from contextlib import chdir
from importlib import import_module
from pathlib import Path

import pytest

# Wherever pytest starts, the relative paths of a site's settings start at the checkout's root.
with chdir(Path(__file__).parents[1]):
    import_module("roles.engine.folders")

from tests.progress import Progress


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add --progress and --from-step."""
    parser.addoption("--progress", metavar="FILE", help="write each result to FILE as it arrives")
    parser.addoption("--from-step", metavar="NAME", help="begin a story at the step with this name")


def pytest_configure(config: pytest.Config) -> None:
    """Add the plugin of the main process."""
    if (file := config.getoption("--progress")) and not hasattr(config, "workerinput"):
        config.pluginmanager.register(Progress(Path(file)))
