"""Checks of a host's memory and disk space before a deploy."""

from dataclasses import replace
from typing import Any

import pytest

from tests.unit.doubles.examples import cluster
from tests.unit.workflows.provision.test_preflight import LB, REDIS, SERVER, reason

PLENTY = {"/opt": 9000, "/var": 9000, "/etc": 9000}


@pytest.mark.parametrize("memory", [0, 99])
def test_redis_host_needs_at_least_100_mb_of_memory(memory: int) -> None:
    assert reason(REDIS, memory_mb=memory) == (
        f"it reports {memory} MB of memory: Redis needs a host with at least 100 MB."
    )
    assert reason(REDIS, memory_mb=100) is None
    assert reason(SERVER, memory_mb=memory) is None
    assert reason(REDIS, site=cluster(session_profile="sticky"), memory_mb=memory) is None


def test_heap_and_redis_on_one_host_must_fit_into_its_memory() -> None:
    site = cluster(redis_memory_percent=60)
    shared_host = replace(site, every_redis=site.app[:1])
    assert reason(SERVER, site=shared_host, memory_mb=1979) == (
        "app_heap_percent=50 gives the app 989 MB and redis_memory_percent=60 gives Redis 1187 MB, "
        "but it has 1979 MB. Lower them to less than 100 in total, or give Redis its own host."
    )
    assert reason("app2", site=shared_host) is None
    assert reason(SERVER, site=replace(cluster(), every_redis=site.app[:1])) is None
    fitting = cluster(app_heap_percent=60, redis_memory_percent=40)
    assert reason(SERVER, site=replace(fitting, every_redis=site.app[:1])) is None
    sticky = cluster(session_profile="sticky")
    assert reason(SERVER, site=replace(sticky, every_redis=site.app[:1])) is None


@pytest.mark.parametrize(
    ("host", "folder", "free", "least"),
    [
        (LB, "/etc", 0, 1),
        (LB, "/var", 299, 300),
        (SERVER, "/opt", 209, 210),
        (SERVER, "/var", 299, 300),
    ],
)
def test_full_disk_is_refused(host: str, folder: str, free: int, least: int) -> None:
    assert reason(host, free_mb=PLENTY | {folder: free}) == (
        f"{folder} has {free} MB free, the deploy needs {least} MB: free up space."
    )
    assert reason(host, free_mb=PLENTY | {folder: least}) is None


def test_space_for_release_is_needed_only_if_one_is_uploaded() -> None:
    found: dict[str, Any] = {"free_mb": PLENTY | {"/opt": 1}}
    assert reason(SERVER, **found)
    assert reason(SERVER, artifact=None, **found) is None
    assert reason(LB, **found) is None


@pytest.mark.parametrize(
    ("host", "stamp"), [(SERVER, "healthy"), (LB, "lb_installed"), (REDIS, "redis")]
)
def test_host_with_packages_needs_less_space(host: str, stamp: str) -> None:
    found: dict[str, Any] = {"free_mb": PLENTY | {"/var": 30}}
    assert reason(host, **found)
    found[stamp] = "f1"
    assert reason(host, **found) is None


def test_additional_role_needs_space_for_its_packages() -> None:
    site = cluster()
    both = replace(site, every_app=(site.lb[0],))
    found: dict[str, Any] = {"free_mb": PLENTY | {"/var": 30}, "lb_installed": "f1"}
    assert reason(LB, site=site, **found) is None
    assert reason(LB, site=both, **found)
    assert reason(LB, site=both, **found, healthy="f2") is None


@pytest.mark.parametrize(("found", "least"), [({}, 5000), ({"healthy": "f1"}, 500)])
def test_disk_with_too_few_inodes_is_refused(found: dict[str, Any], least: int) -> None:
    assert reason(SERVER, free_inodes={"/opt": least - 1}, **found) == (
        f"the file system of /opt has {least - 1} free inodes (df -i), the deploy needs {least}: "
        "delete files that you don't need."
    )
    assert reason(SERVER, free_inodes={"/opt": least}, **found) is None
