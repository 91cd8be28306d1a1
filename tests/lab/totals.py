"""Judge the totals of the ledger's visitors."""

from lab.ledger.totals import Totals
from tests.lab.rig import VISITORS


def assert_nothing_lost(totals: Totals) -> None:
    assert totals.clean, str(totals)
    assert totals.requests > 3 * VISITORS
