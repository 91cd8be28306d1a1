"""Hosts that a run excludes because they are down (`without`)."""

import pytest

from roles.app.environment import app_environment
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.rollout.announcement import announced_skipped_hosts
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.peers import app_peers
from tests.unit.doubles.examples import site_of

PUBLIC_LB = "203.0.113.7"
LBS, SERVERS = ["192.0.2.1", PUBLIC_LB], ["192.0.2.11", "192.0.2.12", "192.0.2.13"]


def site(without: str, **data: object) -> Cluster:
    return site_of(LBS, SERVERS, ["192.0.2.21"], without=without, **data)


def names(members: tuple[Member, ...]) -> list[str]:
    return [member.name for member in members]


def test_excluded_hosts_are_not_members_of_the_run() -> None:
    cluster = site(f"192.0.2.12,{PUBLIC_LB}")
    assert names(cluster.lb) == ["192.0.2.1"]
    assert names(cluster.app) == ["192.0.2.11", "192.0.2.13"]
    assert names(cluster.members) == ["192.0.2.1", "192.0.2.11", "192.0.2.13", "192.0.2.21"]
    assert names(cluster.every_app) == SERVERS


def test_excluding_a_load_balancer_keeps_the_app_environment() -> None:
    # Otherwise the app servers would have to restart when it returns.
    reduced, complete = (
        app_environment(each.settings, each.app[0], app_peers(each))
        for each in (site(PUBLIC_LB), site(""))
    )
    assert reduced == complete


@pytest.mark.parametrize(
    ("without", "message"),
    [
        (
            "192.0.2.21",
            "The setting `without` names all hosts of the group redis (192.0.2.21): a run needs "
            "at least one.",
        ),
        (
            f"192.0.2.1,{PUBLIC_LB}",
            "The setting `without` names all hosts of the group lb (192.0.2.1, 203.0.113.7): a "
            "run needs at least one.",
        ),
        (
            ",".join(SERVERS),
            "The setting `without` names all hosts of the group app (192.0.2.11, 192.0.2.12, "
            "192.0.2.13): a run needs at least one.",
        ),
        (
            "192.0.2.133",
            "The setting `without` names '192.0.2.133', which is not in the inventory: did you "
            "mean 192.0.2.13?",
        ),
    ],
)
def test_excluding_a_whole_group_or_an_unknown_host_is_refused(without: str, message: str) -> None:
    with pytest.raises(RefusedError) as refused:
        site(without)
    assert str(refused.value) == message


def test_unused_redis_host_can_be_excluded() -> None:
    assert site("192.0.2.21", session_profile="sticky").redis == ()


def test_redis_hosts_can_be_excluded_if_a_majority_remains() -> None:
    redis = ["192.0.2.21", "192.0.2.22", "192.0.2.23"]
    cluster = site_of(LBS, SERVERS, redis, without="192.0.2.22")
    assert names(cluster.redis) == ["192.0.2.21", "192.0.2.23"]
    assert cluster.redis_group.majority == 2
    assert "Redis hosts left: 2 of 3, required: 2" in " ".join(announced_skipped_hosts(cluster))
    with pytest.raises(RefusedError, match="and 1 of 3 Redis hosts is no majority"):
        site_of(LBS, SERVERS, redis, without="192.0.2.22,192.0.2.21")
