"""Selects a part of the tests, orders it in batches, and records its progress."""

import json
from contextlib import chdir
from importlib import import_module
from pathlib import Path

import pytest

# Wherever pytest starts, the relative paths of a site's settings start at the checkout's root.
with chdir(Path(__file__).parents[1]):
    import_module("roles.engine.folders")

from tests.batches import batches
from tests.durations import has_hosts
from tests.lab.sharing import LABS, lab_of
from tests.parts import SHARES, select
from tests.progress import Progress

PARTS = ["core", "rest", *(f"rest/{share}" for share in range(1, SHARES + 1))]
BATCH = pytest.StashKey[str]()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add --part, --lab and --progress."""
    parser.addoption("--part", choices=PARTS, help="run only this part of the tests")
    parser.addoption("--lab", choices=LABS, help="run only the tests that need this lab")
    parser.addoption("--progress", metavar="NAME", help="write NAME.log and NAME.durations")


def pytest_configure(config: pytest.Config) -> None:
    """Add the plugins of the main process."""
    if hasattr(config, "workerinput"):
        return
    if name := config.getoption("--progress"):
        config.pluginmanager.register(Progress(Path(name)))
    if config.getoption("dist", "no") == "loadscope":
        # The verification of a site loads this file too, and doesn't need pytest-xdist.
        from tests.scheduling import Queueing

        config.pluginmanager.register(Queueing(config))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Deselect the tests of other parts, and order the remaining ones."""
    if any(item.nodeid.startswith("tests/verify/") for item in items):
        return
    part, lab = config.getoption("--part"), config.getoption("--lab")
    selected = select(items, part) if part else items
    if lab:
        selected = [item for item in selected if lab_of(item) == lab]
    config.hook.pytest_deselected(items=list(set(items) - set(selected)))
    ordered = [(batch.name, item) for batch in batches(selected) for item in batch.items]
    items[:] = [item for _, item in ordered]
    for name, item in ordered:
        item.stash[BATCH] = name
    if plan := getattr(config, "workerinput", {}).get("plan"):
        Path(plan).write_text(json.dumps({item.nodeid: name for name, item in ordered}))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> object:
    """Remove a batch's lab after its last test: without a next test, all fixtures end."""
    if nextitem and has_hosts(item.nodeid) and item.stash[BATCH] != nextitem.stash[BATCH]:
        return item.ihook.pytest_runtest_protocol(item=item, nextitem=None)
    return None


def pytest_sessionfinish(session: pytest.Session, exitstatus: int) -> None:
    """Let a share have no test of some lab."""
    if exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED and session.config.getoption("--lab"):
        session.exitstatus = pytest.ExitCode.OK
