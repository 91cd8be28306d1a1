"""The plan lists app servers that load balancers still know, but the inventory doesn't."""

import logging
from pathlib import Path

import pytest

from session_cluster.commands.deploy.rollout import announce
from session_cluster.rollout.announcement import announced_departures
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import SENDING
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.role import FRESH_HOST


def departures(hosts: AnsweringHosts, folder: Path, *upstream: str) -> list[str]:
    lines = [*SENDING, *(f"upstream {line}" for line in upstream)]
    hosts.all_facts["192.0.2.1"] = [*FRESH_HOST.splitlines(), *lines]
    run = hosts.run(app_jar=str(write_jar(folder / "site.jar")))
    return announced_departures(run.cluster, run.facts)


def test_plan_omits_servers_in_the_inventory_whatever_their_port(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    assert departures(hosts, tmp_path, "192.0.2.12:9090 down") == []


def test_plan_lists_a_removed_server_and_how_to_clean_it_up(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    (sentence,) = departures(hosts, tmp_path, "192.0.2.13:8080 up")
    assert sentence.startswith(
        "No longer in the inventory, and without new visitors: 192.0.2.13:8080. "
    )
    assert sentence.endswith("session-cluster retire -y HOST --data app_name=image-studio.")


def test_plan_lists_several_removed_servers_in_one_sentence(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    (sentence,) = departures(hosts, tmp_path, "192.0.2.13:8080 down", "[2001:db8::4]:8080 up")
    assert "new visitors: 192.0.2.13:8080 and [2001:db8::4]:8080. " in sentence


def test_printed_plan_includes_removed_servers(
    hosts: AnsweringHosts, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "pyinfra")
    hosts.all_facts["192.0.2.1"] = [
        *FRESH_HOST.splitlines(),
        *SENDING,
        "upstream 192.0.2.13:8080 up",
    ]
    announce(hosts.run(app_jar=str(write_jar(tmp_path / "site.jar"))))
    assert "without new visitors: 192.0.2.13:8080." in caplog.text
