"""nginx's configuration during a run."""

import re
from dataclasses import replace
from pathlib import Path

from roles.lb.steps import Routing, placed_files
from roles.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import FRESH_HOST, KEPT_REVISIONS, backends, write_jar

FIRST = Routing(backends())
SHOP = {"server.servlet.context-path": "/shop"}


def blocked(run: Run, rotation: Routing) -> set[str]:
    """Return the Actuator paths that nginx blocks, of those in these tests."""
    _, site, *_ = placed_files(run, run.cluster.lb[0], rotation)
    patterns = re.findall(r'location ~ "(.*)"', site.text)
    paths = ("/actuator", "/shop/actuator", "/old")
    return {path for path in paths for pattern in patterns if re.search(pattern, path)}


def test_old_actuator_paths_stay_blocked_during_the_restarts(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    hosts.surveys["app1"] = [*FRESH_HOST.splitlines(), "actuator :8080/old"]
    hosts.surveys["app2"] = [*FRESH_HOST.splitlines(), "actuator 127.0.0.1:9090/actuator"]
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")), spring_properties=SHOP)
    assert blocked(run, FIRST) == {"/shop/actuator", "/old"}
    assert blocked(run, replace(FIRST, is_final=True)) == {"/shop/actuator"}


def test_rollback_blocks_actuator_path_of_restored_revision(hosts: AnsweringHosts) -> None:
    kept = [f"{line} :8080/old" if line.startswith("kept 0ld") else line for line in KEPT_REVISIONS]
    for server in ("app1", "app2"):
        hosts.surveys[server] = [*FRESH_HOST.splitlines(), *kept, "actuator :8080/shop/actuator"]
    run = hosts.run("rollback", spring_properties=SHOP)
    assert blocked(run, FIRST) == {"/shop/actuator", "/old"}
    assert blocked(run, replace(FIRST, is_final=True)) == {"/old"}
