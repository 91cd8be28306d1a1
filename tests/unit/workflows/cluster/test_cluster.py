from typing import Any

import pytest

from roles.engine.errors import RefusedError
from roles.engine.member import InventoryHost
from roles.redis.access import redis_places
from session_cluster.shared.cluster.cluster import Cluster, build_cluster
from session_cluster.shared.run.hosts import cluster_of
from tests.unit.doubles.examples import cluster, inventory
from tests.unit.doubles.role import group_data

LB, APP1, APP2, REDIS = "192.0.2.1", "192.0.2.11", "192.0.2.12", "192.0.2.21"
SEPARATE_HOSTS = {"lb": LB, "app": APP1, "redis": REDIS}


def host(name: str, *groups: str, **data: Any) -> InventoryHost:
    merged = dict(group_data("all"))
    for group in groups:
        merged |= group_data(group)
    return InventoryHost(name, (*groups, "all"), merged | data)


def site(*redis: str, **data: Any) -> Cluster:
    hosts = [host(LB, "lb", **data), host(APP1, "app", **data), host(APP2, "app", **data)]
    return build_cluster([*hosts, *(host(address, "redis", **data) for address in redis)])


def refusal(*hosts: InventoryHost) -> str:
    with pytest.raises(RefusedError) as refused:
        build_cluster(hosts)
    return str(refused.value)


@pytest.mark.parametrize(("group", "other"), [("lb", "app"), ("app", "lb")])
def test_inventory_with_an_empty_group_is_refused(group: str, other: str) -> None:
    message = refusal(host(LB, other), host(REDIS, "redis"))
    assert message == f"The inventory's group {group} is empty: add at least one host."


def test_clustered_profile_requires_a_redis_host() -> None:
    with pytest.raises(RefusedError) as refused:
        site()
    message = str(refused.value)
    assert '"clustered", but the inventory\'s group redis has no hosts: add one' in message
    assert "set redis_address to an external Redis" in message
    assert message.endswith("or deploy with --data session_profile=sticky.")


def test_two_redis_hosts_are_refused() -> None:
    with pytest.raises(RefusedError) as refused:
        site(REDIS, "192.0.2.22")
    message = str(refused.value)
    assert f"has two hosts, {REDIS} and 192.0.2.22, and neither can tell" in message
    assert message.endswith("Use one or three.")


@pytest.mark.parametrize(("hosts", "majority"), [(1, 1), (3, 2), (4, 3), (5, 3)])
def test_redis_majority_and_sentinel_port_depend_on_host_count(hosts: int, majority: int) -> None:
    built = site(*(f"192.0.2.{20 + number}" for number in range(hosts)))
    assert (built.redis_group.majority, built.redis_group.replicates) == (majority, hosts > 1)
    assert built.ports(built.redis[0]).get("sentinel_port") == (26379 if hosts > 1 else None)


@pytest.mark.parametrize("redis", [(), (REDIS,), (REDIS, "192.0.2.22")])
def test_sticky_profile_accepts_any_number_of_redis_hosts(redis: tuple[str, ...]) -> None:
    assert len(site(*redis, session_profile="sticky").redis) == len(redis)


def test_external_redis_replaces_redis_hosts() -> None:
    external = site(redis_address="redis.example.org")
    assert redis_places(external.redis_group) == ("redis.example.org:6379",)
    assert external.redis == ()
    assert redis_places(site(REDIS).redis_group) == (f"{REDIS}:6379",)
    with pytest.raises(RefusedError) as refused:
        site(REDIS, redis_address="redis.example.org")
    assert str(refused.value) == (
        "redis_address is 'redis.example.org', an external Redis, but the inventory's group redis "
        f"has {REDIS}: remove one of the two."
    )
    sticky = site(REDIS, redis_address="redis.example.org", session_profile="sticky")
    assert not sticky.redis_group.deploys(sticky.every_redis[0])


def test_cache_keys_require_redis_even_in_sticky_profile() -> None:
    settings: dict[str, Any] = {"session_profile": "sticky", "redis_key_prefixes": ["cache:"]}
    with_redis = site(REDIS, **settings)
    assert with_redis.redis_group.deploys(with_redis.every_redis[0])
    with pytest.raises(RefusedError) as refused:
        site(**settings)
    assert str(refused.value).startswith("redis_key_prefixes is ['cache:']")
    external = site(redis_address="redis.example.org", **settings)
    assert external.uses_external_redis(external.app[0]) and not external.uses_external_redis(
        external.lb[0]
    )


def test_hosts_with_the_same_address_are_refused() -> None:
    one, other = host("app1", "app", address=APP1), host("app2", "app", address=APP1)
    message = refusal(host(LB, "lb"), one, other, host(REDIS, "redis"))
    assert "app1 and app2" in message and APP1 in message


def test_host_can_be_in_several_groups() -> None:
    built = build_cluster([host(LB, "lb", "app", "redis")])
    assert built.lb == built.app == built.redis


def test_host_outside_all_groups_is_refused() -> None:
    stray = InventoryHost("db1", ("db", "all"), {})
    assert refusal(host(LB, "lb"), stray, host(APP1, "app")) == (
        "db1 is in none of the groups lb, app and redis: add it to one, or remove it from the "
        "inventory."
    )


@pytest.mark.parametrize(
    ("role", "other_role", "port", "other_port"),
    [
        ("lb", "app", "http_port", "app_port"),
        ("app", "redis", "app_port", "redis_port"),
        ("lb", "redis", "http_port", "redis_port"),
        ("lb", "app", "http_port", "readiness_port"),
        ("app", "redis", "redis_port", "readiness_port"),
    ],
)
def test_roles_on_the_same_host_need_different_ports(
    role: str, other_role: str, port: str, other_port: str
) -> None:
    ports: dict[str, Any] = {port: 7000, other_port: 7000}
    separate = {group: host(address, group, **ports) for group, address in SEPARATE_HOSTS.items()}
    assert build_cluster(separate.values()).app[0].name == APP1
    rest = [separate[group] for group in separate if group not in (role, other_role)]
    assert refusal(host("both1", role, other_role, address="192.0.2.7", **ports), *rest) == (
        f"{port} and {other_port} are both 7000, and both1 has both roles: choose different ports."
    )


def test_redis_port_can_be_reused_if_redis_is_not_deployed() -> None:
    settings: dict[str, Any] = {"session_profile": "sticky", "redis_port": 8080}
    shared = host(APP1, "app", "redis", **settings)
    built = build_cluster([host(LB, "lb", **settings), shared])
    assert built.ports(built.app[0]) == {"app_port": 8080, "second_port": 18080}


@pytest.mark.parametrize(("profile", "deploys"), [("clustered", True), ("sticky", False)])
def test_redis_is_deployed_only_in_clustered_profile_on_redis_hosts(
    profile: str, deploys: bool
) -> None:
    built = site(REDIS, session_profile=profile)
    assert built.redis_group.deploys(built.every_redis[0]) is deploys
    assert not built.redis_group.deploys(built.app[0])


def test_url_address_has_brackets_only_for_ipv6() -> None:
    hosts = [host(LB, "lb"), host("app1", "app", address="2001:DB8:0::1"), host(REDIS, "redis")]
    built = build_cluster(hosts)
    assert built.app[0].url_address == "[2001:db8::1]"
    assert built.lb[0].url_address == LB


def test_setting_that_differs_between_hosts_is_refused() -> None:
    hosts = [host(LB, "lb"), host(APP1, "app", app_port=8081), host(APP2, "app", app_port=8082)]
    assert refusal(*hosts, host(REDIS, "redis")) == (
        f"app_port is 8081 on {APP1} and 8082 on {APP2}: it applies to the whole cluster, so "
        "set it once, in group_data/."
    )


def test_connection_data_can_differ_between_hosts() -> None:
    hosts = [host(LB, "lb", visitor_addresses=["192.0.2.99"]), host(APP1, "app", ssh_user="a")]
    assert build_cluster([*hosts, host(REDIS, "redis", _sudo=True)]).every_redis[0].name == REDIS


def test_cluster_members_keep_the_order_of_the_inventory() -> None:
    built = cluster()
    assert [member.name for member in built.app] == ["app1", "app2"]
    assert built.member("app2") is built.app[1]
    assert [member.name for member in built.members] == [LB, "app1", "app2", "redis1"]


def test_command_line_data_overrides_group_data() -> None:
    assert cluster(session_timeout="7d").settings.session_timeout == "7d"


def test_cluster_refuses_misspelt_setting() -> None:
    with pytest.raises(RefusedError, match="did you mean session_profile"):
        site(REDIS, session_profil="sticky")


def test_cluster_of_an_inventory_is_built_only_once() -> None:
    site_inventory = inventory()
    assert cluster_of(site_inventory) is cluster_of(site_inventory)
