"""Test how the kinds of visitors are distributed among app servers."""

from dataclasses import dataclass, replace
from ipaddress import IPv4Network

import pytest
from docker.models.networks import Network

from lab.ledger.crowd import Crowd, SlowSender
from lab.ledger.kinds import HUGE, KINDS, LARGE, RARE, RARITY, SMALL, TINY, Kind
from lab.ledger.traffic import VISITORS
from lab.network import visitor_addresses
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.verify.target import Target
from tests.unit.doubles.examples import cluster

NETWORK = Network({"IPAM": {"Config": [{"Subnet": "10.77.0.0/16"}]}})
SLOW = SlowSender(megabytes=9, seconds=10)


@dataclass(frozen=True)
class LabTarget(Target):
    """A cluster whose visitors have addresses in the lab's network."""

    def visitor_addresses(self, member: Member) -> list[str]:
        return visitor_addresses(NETWORK)


def site(lbs: int, servers: int) -> Cluster:
    example = cluster()
    load_balancers = [replace(example.lb[0], name=f"lb{number}") for number in range(lbs)]
    apps = [replace(example.app[0], name=f"app{number}") for number in range(servers)]
    return replace(example, every_lb=tuple(load_balancers), every_app=tuple(apps))


def served_by(source: str, servers: int) -> int:
    """Return the index of the server that nginx's ip_hash selects for a /24 network."""
    value = 89
    for part in IPv4Network(f"{source}/24", strict=False).network_address.packed[:3]:
        value = (value * 113 + part) % 6271
    return value % servers


@pytest.mark.parametrize("lbs", [1, 2])
@pytest.mark.parametrize("servers", [1, 2, 3, 4])
@pytest.mark.parametrize("kinds", [KINDS, KINDS[1:3], KINDS[:1]], ids=len)
def test_each_app_server_gets_each_kind_of_visitor(
    lbs: int, servers: int, kinds: tuple[Kind, ...]
) -> None:
    visitors = 2 * lbs * len(kinds) * servers
    crowd = Crowd(LabTarget(site(lbs, servers), {}, {}), visitors, (), "me", kinds, (), {})
    combinations = {
        (crowd.kind(number), served_by(crowd.source(number) or "", servers))
        for number in range(visitors)
    }
    assert combinations == {(kind, server) for kind in kinds for server in range(servers)}


def test_kinds_are_equally_common_except_rare_and_slow_ones() -> None:
    crowd = Crowd(LabTarget(site(1, 2), {}, {}), VISITORS, [SLOW], "me", KINDS, RARE, {})
    kinds = [crowd.kind(number) for number in range(crowd.size)]
    rare = VISITORS // RARITY
    assert [kinds.count(kind) for kind in KINDS] == [(VISITORS - rare) // len(KINDS)] * len(KINDS)
    assert tuple(kinds[VISITORS - rare : VISITORS]) == RARE
    assert kinds[-1] == SLOW.kind == Kind(range(9 * 2**20 - 4096, 9 * 2**20 - 4095))


def test_visitors_respect_upload_limit_of_site() -> None:
    limited = site(1, 2)
    limited = replace(limited, settings=limited.settings.model_copy(update={"upload_limit_mb": 1}))
    crowd = Crowd(LabTarget(limited, {}, {}), VISITORS, (), "me", KINDS, RARE, {})
    kinds = {crowd.kind(number) for number in range(crowd.size)}
    assert set(KINDS) < kinds
    assert max(kind.sizes[-1] for kind in kinds) == 2**20 - 4096


def test_each_size_is_sent_over_kept_and_fresh_connections() -> None:
    assert {(kind.sizes, kind.fresh) for kind in (*KINDS, *RARE)} == {
        (sizes, fresh) for sizes in (TINY, SMALL, LARGE, HUGE) for fresh in (False, True)
    }
    # One response ends at the end of an nginx buffer, the other within a buffer.
    assert 8_032 in SMALL and 12_420 in SMALL
    assert sorted(map(str, (*KINDS, *RARE))) == [
        "1 KB, fresh",
        "1 KB, kept",
        "12 KB, fresh",
        "12 KB, kept",
        "400 KB, fresh",
        "400 KB, kept",
        "400 KB, kept, read slowly",
        "5 MB, fresh",
        "5 MB, fresh, read slowly",
        "5 MB, kept",
    ]
