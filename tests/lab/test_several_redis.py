"""Three Redis hosts keep all sessions however the primary fails; test_full_site.py kills it."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from lab.ledger.judgement import Verdict
from tests.lab import releases
from tests.lab.interrupting import deploying
from tests.lab.redis_faults import (
    Fault,
    cut_off,
    cut_power,
    freeze,
    freeze_host,
    give_power,
    kill,
    let_back,
    nothing,
    unfreeze_host,
)
from tests.lab.redis_hosts import RedisHosts, three_redis_hosts
from tests.lab.redis_visits import assert_over_in_time, visited_meanwhile
from tests.lab.rig import Rig, Seen
from tests.lab.watched import unnoticed_at, watched_at

pytestmark = pytest.mark.sweep
OLDER_PICTURE = "an older one of its own"
unnoticed = partial(unnoticed_at, "several Redis hosts")


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    for rig in three_redis_hosts():
        rig.deploy_well()
        yield rig


def test_package_upgrade_on_primary_goes_unnoticed(rig: Rig, seen: Seen) -> None:
    redis = RedisHosts(rig)
    redis.well()
    primary = redis.leading()
    with unnoticed(rig, seen, "the primary's packages are reinstalled"):
        redis.install_packages_again(primary)
        redis.well()
    assert redis.leading() != primary


@pytest.mark.parametrize(
    ("fault", "end"),
    [
        pytest.param(kill, nothing, id="killed"),
        pytest.param(freeze, nothing, id="frozen"),
        pytest.param(freeze_host, unfreeze_host, id="host frozen"),
        pytest.param(cut_power, give_power, id="host down"),
    ],
)
def test_no_session_is_lost_when_the_primary_fails(
    rig: Rig, seen: Seen, fault: Fault, end: Fault
) -> None:
    totals = visited_meanwhile(rig, seen, fault, end)
    # No acknowledged write is lost.
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)


@pytest.mark.parametrize(
    "step",
    [
        pytest.param("Take the deploy lock", id="before the first change"),
        pytest.param("Configure Redis", id="while Redis is configured"),
        pytest.param("Start: app1", id="in the first turn"),
        pytest.param("Check that the others respond: app1", id="between two turns"),
    ],
)
@pytest.mark.in_place
def test_deploy_succeeds_when_the_primary_fails_meanwhile(
    rig: Rig, seen: Seen, tmp_path: Path, step: str
) -> None:
    redis = RedisHosts(rig)
    redis.well()
    primary = redis.leading()
    release = releases.release(tmp_path / f"{step[:6]}.jar")
    with (
        watched_at("several Redis hosts", rig, seen) as watched,
        watched.visited(f"a release; the primary is killed at {step}") as traffic,
    ):
        with deploying(rig, release) as deploy:
            next(name for name in deploy.operations() if name.startswith(step))
            began = traffic.elapsed
            kill(rig, primary)
            output = "".join(deploy.lines())
            assert deploy.finish() == 0, output
        redis.well()
    totals = traffic.totals
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    assert_over_in_time(totals, began)
    assert redis.leading() != primary
    assert rig.deploy_well(release).changed == {}


def test_apps_leave_a_primary_that_other_redis_hosts_cannot_reach(rig: Rig, seen: Seen) -> None:
    redis, first = RedisHosts(rig), rig.members("redis")[0]
    redis.well()
    # The apps ask this host's Sentinel first, which would send them back to the same host.
    while (primary := redis.leading()) != first:
        rig.run(primary, "systemctl restart redis-server")
        redis.well()
    totals = visited_meanwhile(rig, seen, cut_off, let_back)
    # Writes to the isolated primary are lost: visitors may see their previous picture.
    assert totals.lost == 0, str(totals)
    assert {entry.seen for entry in totals.bad if entry.verdict is Verdict.WRONG} <= {OLDER_PICTURE}
