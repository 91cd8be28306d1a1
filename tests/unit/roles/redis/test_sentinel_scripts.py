"""The scripts that run next to Redis and Sentinel if there are several Redis hosts."""

from fcntl import LOCK_EX, flock
from pathlib import Path

import pytest

from roles.redis.paths import RedisPaths
from roles.redis.sentinel_files import sentinel_texts
from tests.unit.doubles.redis_group import HOSTS
from tests.unit.doubles.redis_peers import RedisPeers

NO_QUORUM = "NOQUORUM 1 usable Sentinels."
PRIMARY, NEXT, THIRD = HOSTS
SCRIPTS = sentinel_texts(RedisPaths("site"))


@pytest.fixture
def peers(tmp_path: Path) -> RedisPeers:
    return RedisPeers(tmp_path)


@pytest.mark.parametrize(
    ("quorum", "unreachable", "accepts_apps"),
    [
        ("OK 3 usable Sentinels.", [], True),
        # The other hosts are unreachable.
        (NO_QUORUM, [NEXT, THIRD], False),
        # Only the other Sentinels are down.
        (NO_QUORUM, [], True),
        (NO_QUORUM, [PRIMARY], True),
    ],
)
def test_sentinel_accepts_apps_only_while_it_can_know_primary(
    peers: RedisPeers, quorum: str, unreachable: list[str], accepts_apps: bool
) -> None:
    peers.write("quorum", quorum)
    peers.write("away", *unreachable)
    assert peers.run(SCRIPTS["alone_script"], "+sdown").returncode == 0
    assert f"{PRIMARY} ACL SETUSER site {'on' if accepts_apps else 'off'}" in peers.told
    assert (f"{PRIMARY} CLIENT KILL TYPE normal" in peers.told) is not accepts_apps


def test_sentinel_accepts_apps_again_when_other_hosts_return(peers: RedisPeers) -> None:
    peers.write("quorum", "OK 3 usable Sentinels.")
    assert peers.run(SCRIPTS["alone_script"], "-sdown").returncode == 0
    assert peers.told == [f"{PRIMARY} ACL SETUSER site on"]


def test_primary_hands_over_before_it_stops(peers: RedisPeers) -> None:
    handed_over = peers.run(SCRIPTS["handover_script"])
    assert handed_over.returncode == 0, handed_over.stdout
    required = "config set min-replicas-to-write"
    steps = (f"{required} 0", "failover", "MULTI", f"SLAVEOF {NEXT} 6379", "EXEC", f"{required} 1")
    places = [peers.told.index(f"{PRIMARY} {step}") for step in steps]
    assert places == sorted(places)


def test_primary_that_rejects_writes_hands_over(peers: RedisPeers) -> None:
    peers.write("ping", "MISCONF Errors writing to the AOF file")
    handed_over = peers.run(SCRIPTS["handover_script"])
    assert handed_over.returncode == 0, handed_over.stdout
    assert f"{PRIMARY} CLIENT KILL TYPE normal" in peers.told


def test_clients_are_disconnected_once_all_sentinels_know_new_primary(peers: RedisPeers) -> None:
    peers.write("late", THIRD)
    assert peers.run(SCRIPTS["handover_script"]).returncode == 0
    assert (peers.folder / "late").read_text() == ""
    assert f"{PRIMARY} CLIENT KILL TYPE normal" in peers.told


def test_handover_uses_other_sentinel_if_own_one_is_down(peers: RedisPeers) -> None:
    peers.write("silent", "127.0.0.1", NEXT)
    handed_over = peers.run(SCRIPTS["handover_script"])
    assert handed_over.returncode == 0, handed_over.stdout
    assert f"{THIRD} failover" in peers.told


def test_handover_ends_if_no_other_redis_is_running(peers: RedisPeers) -> None:
    peers.write("stopped", NEXT, THIRD)
    handed_over = peers.run(SCRIPTS["handover_script"])
    assert (handed_over.returncode, peers.told) == (1, [f"{PRIMARY} client unpause"])
    assert "no other Redis is left" in handed_over.stdout


def test_handover_ends_if_no_sentinel_answers(peers: RedisPeers) -> None:
    peers.write("silent", "127.0.0.1", NEXT, THIRD)
    handed_over = peers.run(SCRIPTS["handover_script"])
    assert (handed_over.returncode, peers.told) == (1, [])
    assert "no Sentinel answers" in handed_over.stdout


def test_sentinel_script_does_nothing_during_handover(peers: RedisPeers) -> None:
    arguments = (RedisPaths.redis_group, "leader", "start", PRIMARY, "6379", NEXT, "6379")
    with (peers.folder / "session-cluster.conf").open() as lock:
        flock(lock, LOCK_EX)
        assert peers.run(SCRIPTS["sentinel_script"], *arguments).returncode == 0
    assert peers.told == []


@pytest.mark.parametrize(
    ("reply", "replicates"), [("PONG", True), ("MISCONF Errors writing to the AOF file", False)]
)
def test_former_primary_replicates_only_if_it_can_save_writes(
    peers: RedisPeers, reply: str, replicates: bool
) -> None:
    peers.write("ping", reply)
    arguments = (RedisPaths.redis_group, "observer", "start", PRIMARY, "6379", NEXT, "6379")
    assert peers.run(SCRIPTS["sentinel_script"], *arguments).returncode == 0
    assert (f"{PRIMARY} SLAVEOF {NEXT} 6379" in peers.told) is replicates
    assert f"{PRIMARY} CLIENT KILL TYPE normal" in peers.told
