"""Reload load balancers repeatedly while they send responses."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from unittest.mock import patch

from lab.ledger import stay
from lab.ledger.kinds import KINDS, RARE
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.lab.rig import Rig

# nginx logs this if an old worker exits before it has sent all responses.
CUT_OFF = "left in connection"
# These visitors open a new connection for each request, so they never repeat one. Old workers stay
# while they wait for anything with a time-out, so there are few visitors, who mostly download.
DOWNLOADING_KINDS = [replace(kind, looks=20) for kind in (*KINDS, *RARE) if kind.fresh]
VISITORS = 8
THINK_SECONDS = 0.05


def responses_cut_off(rig: Rig, target: Target, lb: str) -> int:
    """Return how many responses nginx has cut off, according to its logs."""
    logs = f"/var/log/nginx/error.log* {target.paths.error_log}*"
    return int(rig.run(lb, f"zcat -f {logs} | grep -c '{CUT_OFF}' || true"))


@contextmanager
def downloading_visitors(target: Target) -> Iterator[Traffic]:
    """Run such visitors, at least one of each kind at each load balancer."""
    visitors = max(VISITORS, len(DOWNLOADING_KINDS) * len(target.cluster.lb))
    with (
        patch.object(stay, "THINK_SECONDS", THINK_SECONDS),
        Traffic(target, visitors, kinds=DOWNLOADING_KINDS, rare=()) as traffic,
    ):
        yield traffic


def assert_reloads_cut_nothing(rig: Rig, target: Target, seconds: int) -> Traffic:
    """Reload load balancers each second, check all responses, and return the traffic."""
    lbs = rig.members("lb")
    before = {lb: responses_cut_off(rig, target, lb) for lb in lbs}
    reloads = 0
    with downloading_visitors(target) as traffic:
        while traffic.elapsed < seconds or reloads < seconds:
            for lb in lbs:
                rig.run(lb, "systemctl reload nginx")
            reloads += 1
            traffic.last(1)
    assert traffic.totals.clean, f"{reloads} reloads: {traffic.totals}"
    assert traffic.totals.kinds.keys() == set(map(str, DOWNLOADING_KINDS))
    assert all(entry.declared in (None, entry.size) for entry in traffic.entries)
    assert all(entry.declared for entry in traffic.entries if entry.path == "/image/raw")
    assert {lb: responses_cut_off(rig, target, lb) for lb in lbs} == before
    return traffic
