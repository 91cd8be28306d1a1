"""Test the comparison with Ansible: its inventory, and the end states of hosts."""

from pathlib import Path

import pytest

from bench.end_state import EndState, Entry, differences, parse
from bench.playbook_hosts import Variables, host_variables, inventory, placed_paths
from roles.profile import Profile
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.examples import cluster

PATHS = Paths("image-studio")
OUTPUT = """\
entry d 755 root root /etc/nginx\t
entry l 777 root root /etc/nginx/sites-enabled/shop\t/etc/nginx/sites-available/shop
entry f 644 root root /etc/nginx/a file\t
sum 0123  /etc/nginx/a file
also package nginx 1.22.1-9
"""


def test_end_state_has_link_targets_and_checksums_of_files() -> None:
    state = parse(OUTPUT)
    assert state.entries == {
        "/etc/nginx": Entry("folder", "755", "root", "root"),
        "/etc/nginx/sites-enabled/shop": Entry(
            "link", "777", "root", "root", "/etc/nginx/sites-available/shop"
        ),
        "/etc/nginx/a file": Entry("file", "644", "root", "root", "0123"),
    }
    assert state.also == {"package nginx 1.22.1-9"}


def host(*also: str, **entries: str) -> dict[str, EndState]:
    """Return the state of a host that has files in /etc with these modes."""
    files = {f"/etc/{name}": Entry("file", mode, "root", "root") for name, mode in entries.items()}
    return {"lb1": EndState(files, frozenset(also))}


@pytest.mark.parametrize(
    ("kit", "other", "parts"),
    [
        (host(site="644"), host(site="600"), ["/etc/site is file 644", "file 600"]),
        (host(site="644"), host(), ["/etc/site", "missing with Ansible"]),
        (host(), host(site="644"), ["/etc/site is missing", "file 644"]),
        (host("enabled nginx.service"), host(), ["enabled nginx.service", "only with the kit"]),
        (host(), host("port 0.0.0.0:80"), ["lb1: port 0.0.0.0:80", "only with Ansible"]),
    ],
)
def test_difference_is_reported_with_both_states(
    kit: dict[str, EndState], other: dict[str, EndState], parts: list[str]
) -> None:
    (line,) = differences(kit, other)
    assert all(part in line for part in parts)


def test_file_that_is_unique_on_each_host_is_no_difference() -> None:
    own = Entry("file", "444", "root", "root", "0123")
    assert not differences(
        {"lb1": EndState({"/etc/machine-id": own}, frozenset())},
        {"lb1": EndState({}, frozenset())},
    )


def delayed_files(profile: Profile) -> set[str]:
    """Return the files that the playbook installs during or after the rollout."""
    site = cluster()
    paths = set()
    for member in (site.lb[0], site.app[0], site.redis[0]):
        state = {path: Entry("file", "644", "root", "root") for path in placed_paths(site, member)}
        variables = host_variables(
            site, member, EndState(state, frozenset()), profile, Path("/own")
        )
        files: list[Variables] = variables["files"]
        assert all(file["source"] == f"/own{file['path']}" for file in files)
        paths |= {str(file["path"]) for file in files if file["waits"]}
    return paths


def test_round_robin_waits_until_all_sessions_are_in_redis() -> None:
    rolled = {PATHS.environment_file, PATHS.properties_file, PATHS.unit_file, PATHS.current}
    assert delayed_files("sticky") == rolled
    assert delayed_files("clustered") == rolled | {PATHS.upstream_file}


def test_ansible_inventory_has_the_kits_groups() -> None:
    site = cluster()
    hosts: dict[str, Variables] = {member.name: {"of": member.name} for member in site.members}
    variables = inventory(site, {"app_name": "shop"}, hosts)["all"]
    assert isinstance(variables, dict) and variables["vars"] == {"app_name": "shop"}
    assert variables["children"]["app"] == {
        "hosts": {name: {"of": name} for name in ("app1", "app2")}
    }
