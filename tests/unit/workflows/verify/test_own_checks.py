"""A user's own testinfra checks get the inventory's hosts; no test connects to a host."""

import re

import pytest

from tests.unit.doubles.examples import INVENTORY
from tests.unit.doubles.forked import kit_output

pytestmark = pytest.mark.thorough


def collect(tmp_path, files, argument, exit_code=0):
    folder = tmp_path / "site"
    for name, text in {"production.py": INVENTORY.read_text(), **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return kit_output(
        folder, "verify", "production.py", argument, "--collect-only", exit_code=exit_code
    )


def own_check(name, hosts=None):
    chosen = f"testinfra_hosts = {hosts!r}" if hosts else ""
    return f"{chosen}\ndef test_own_{name}(host): pass\n"


@pytest.mark.parametrize("folder", ["checks", "tests", "tests/verify"])
def test_each_module_gets_the_hosts_that_it_names(tmp_path, folder):
    files = {
        # The kit has files with these names too, and skips some of them.
        f"{folder}/test_hosts.py": own_check("all"),
        f"{folder}/test_tls.py": own_check("some", ["lb", "app2"]),
        f"{folder}/conftest.py": "",
        "pytest.ini": "[pytest]\naddopts = --unknown-option",
    }
    output = collect(tmp_path, files, folder)
    assert set(re.findall(r"own_all\[(.+)]", output)) == {"192.0.2.1", "app1", "app2", "redis1"}
    assert set(re.findall(r"own_some\[(.+)]", output)) == {"192.0.2.1", "app2"}
    assert "test_clock_is_right[app1]" in output


def test_unknown_group_is_named(tmp_path):
    files = {"test_mine.py": own_check("typo", ["apps"])}
    output = collect(tmp_path, files, "test_mine.py", exit_code=2)
    assert "has apps: expected groups or hosts of the inventory (192.0.2.1, all, app," in output
