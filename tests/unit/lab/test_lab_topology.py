"""Test how a lab is configured by environment variables."""

from pathlib import Path

import pytest

from lab import hosts
from lab.errors import LabError
from lab.topology import PROJECT, read_topology


def error_message(**environment: str) -> str:
    with pytest.raises(LabError) as raised:
        read_topology(environment)
    return str(raised.value)


def test_lab_has_four_debian_12_hosts_by_default() -> None:
    topology = read_topology({})
    assert (topology.name, topology.suite) == ("session-cluster", "bookworm")
    assert [host.name for host in topology.hosts] == ["lb1", "app1", "app2", "redis1"]


def test_empty_variables_count_as_unset() -> None:
    assert read_topology({"LAB_NAME": "", "SUITE": "", "TOPOLOGY": ""}) == read_topology({})


def test_hosts_are_in_group_order_with_unique_numbers() -> None:
    topology = read_topology({"TOPOLOGY": "redis=1, app=3,lb=2"})
    assert [(host.name, host.group, host.number) for host in topology.hosts] == [
        ("lb1", "lb", 0),
        ("lb2", "lb", 3),
        ("app1", "app", 1),
        ("app2", "app", 4),
        ("app3", "app", 7),
        ("redis1", "redis", 2),
    ]


def test_host_keeps_its_number_if_lab_grows() -> None:
    small, large = (read_topology({"TOPOLOGY": text}) for text in ("lb=1,app=2", "ha"))
    assert set(small.hosts) < set(large.hosts)
    assert len({host.number for host in large.hosts}) == len(large.hosts)


def test_too_many_hosts_for_inotify_limit_are_refused(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    limit = tmp_path / "max_user_instances"
    limit.write_text("128\n")
    monkeypatch.setattr(hosts, "INOTIFY_LIMIT", limit)
    hosts.refuse_too_many(18)
    with pytest.raises(LabError, match=r"^19 hosts need .* at least 133; .* has 128\. .* sysctl"):
        hosts.refuse_too_many(19)


def test_ha_topology_has_no_single_point_of_failure() -> None:
    assert read_topology({"TOPOLOGY": "ha"}) == read_topology({"TOPOLOGY": "lb=2,app=3,redis=3"})


def test_labs_have_separate_containers_and_files() -> None:
    one, other = (read_topology({"LAB_NAME": name}) for name in ("one", "other"))
    assert one.container(one.hosts[0]) == "one-lb1"
    assert other.container(other.hosts[0]) == "other-lb1"
    assert one.state == PROJECT / ".lab" / "one" and other.state != one.state


@pytest.mark.parametrize("name", ["Lab", "1lab", "-lab", "a_b", "a b", "a/..", "a" * 42, "a\n"])
def test_invalid_lab_name_is_refused(name: str) -> None:
    message = error_message(LAB_NAME=name)
    assert message == f"LAB_NAME is {name!r}: expected lower-case letters, digits and -."


@pytest.mark.parametrize("suite", ["sid", "Bookworm", "noble"])
def test_unsupported_suite_is_refused(suite: str) -> None:
    assert error_message(SUITE=suite) == f"SUITE is {suite!r}: expected bookworm or trixie."


def test_trixie_is_accepted() -> None:
    assert read_topology({"SUITE": "trixie"}).suite == "trixie"


def test_light_variable_selects_light_app_servers() -> None:
    assert [read_topology({"LIGHT": text}).light for text in ("", "yes")] == [False, True]


def test_addresses_variable_selects_ipv4_or_ipv6() -> None:
    assert read_topology({"ADDRESSES": ""}).family == "ipv4"
    assert read_topology({"ADDRESSES": "ipv6"}).family == "ipv6"
    assert error_message(ADDRESSES="IPv6") == "ADDRESSES is 'IPv6': expected ipv4 or ipv6."


@pytest.mark.parametrize(
    "topology",
    ["app", "app=", "app=two", "app=-1", "app=100", "app=1;lb=1", "db=1", "app=1,app=2", "app=1,"],
)
def test_invalid_topology_is_refused(topology: str) -> None:
    expected = "expected something like lb=1,app=2,redis=1, one or ha."
    assert error_message(TOPOLOGY=topology) == f"TOPOLOGY is {topology!r}: {expected}"
