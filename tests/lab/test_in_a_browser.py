"""Visitors with real browsers during deploys, through the load balancer."""

from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from lab.ledger.crowd import SlowSender
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.browser.chromium import chromium
from tests.browser.journey import journey
from tests.browser.people import KINDS, arrive
from tests.browser.person import Person, SessionLostError
from tests.lab import releases
from tests.lab.rig import VISITORS, Rig
from tests.lab.watched import INTERRUPTIONS

STICKY = "session_profile=sticky"
THINK_MILLISECONDS = 1000
SLOW_SENDER = SlowSender(megabytes=9, seconds=10)
# After so many steps of a journey, a picture has been uploaded and edited.
STEPS_BEFORE_DEPLOY = 10


def visit(people: Sequence[Person], is_over: Callable[[], bool]) -> Counter[Person]:
    """Let people make journeys in turns until `is_over`, and finish their last ones.

    Return how often each person lost the session and had to start again.
    """
    lost: Counter[Person] = Counter()
    journeys = {person: journey(person) for person in people}
    while journeys:
        # People read a page before they continue, and the site's hosts share this machine.
        people[0].page.wait_for_timeout(THINK_MILLISECONDS)
        for person, steps in list(journeys.items()):
            try:
                next(steps)
            except SessionLostError:
                lost[person] += 1
                journeys[person] = journey(person)
            except StopIteration:
                if is_over():
                    del journeys[person]
                else:
                    journeys[person] = journey(person)
    return lost


def sessions_lost_during_deploy(rig: Rig, jar: str, *data: str) -> Counter[Person]:
    """Deploy a release while one person of each kind visits the site; return the lost sessions."""
    with chromium() as browser, ThreadPoolExecutor(1) as pool:
        people = [arrive(browser, rig.url, kind) for kind in KINDS]
        deploy = pool.submit(rig.deploy_well, jar, *data)
        lost = visit(people, deploy.done)
        deploy.result()
    return lost


@pytest.mark.one_server
def test_browser_journey_and_slow_uploads_continue_after_deploy_and_rollback(
    cluster: Rig, target: Target, tmp_path: Path
) -> None:
    before = cluster.releases()
    with chromium() as browser:
        steps = journey(arrive(browser, cluster.url, KINDS[0]))
        for _ in range(STEPS_BEFORE_DEPLOY):
            next(steps)
        with Traffic(target, VISITORS, slow_senders=[SLOW_SENDER] * 4) as traffic:
            cluster.deploy_well(releases.release(tmp_path / "next.jar"))
            assert cluster.releases() != before
            cluster.deploy_well(script="rollback.py")
        for _ in steps:
            pass
    assert cluster.releases() == before
    assert traffic.totals.clean, str(traffic.totals)
    assert any(entry.ended - entry.began > SLOW_SENDER.seconds for entry in traffic.entries)


@pytest.mark.sweep
def test_deploy_in_clustered_interrupts_no_browser(cluster: Rig, tmp_path: Path) -> None:
    assert not sessions_lost_during_deploy(cluster, releases.release(tmp_path / "next.jar"))


@pytest.mark.sweep
def test_browser_loses_its_session_in_local(cluster: Rig) -> None:
    cluster.deploy_well("session_profile=local", "allow_session_loss=true")
    with chromium() as browser, pytest.raises(SessionLostError):
        for _ in journey(arrive(browser, cluster.url, KINDS[0])):
            pass


@pytest.mark.sweep
def test_deploy_in_sticky_interrupts_each_browser_at_most_twice(
    sticky: Rig, tmp_path: Path
) -> None:
    lost = sessions_lost_during_deploy(sticky, releases.release(tmp_path / "next.jar"), STICKY)
    assert max(lost.values(), default=0) <= INTERRUPTIONS, lost
