"""Compares a release's requests with the previous one's, in all three ways."""

from collections.abc import Iterable, Sequence

from roles.agent.access_log.pages import Pages, Requests
from roles.agent.access_log.requests import ABANDONED
from session_cluster.rollout.watch.error_rates import Tally
from session_cluster.rollout.watch.hangs import Hangs
from session_cluster.rollout.watch.judge import Judge
from session_cluster.rollout.watch.refusals import Refusals
from session_cluster.rollout.watch.verdict import Verdict, Witness


def _answered(requests: Iterable[Requests]) -> list[Requests]:
    return [each for each in requests if each.status != ABANDONED]


class Comparison:
    """Server errors, refusals, and visitors who give up."""

    def __init__(
        self,
        witness: Witness,
        earlier: Sequence[Requests],
        removed_pages: Iterable[str] = (),
        has_ended_sessions: bool = False,
    ) -> None:
        pages = Pages(removed_pages)
        pages.add(earlier)
        self.judge = Judge(witness, Tally())
        self.refusals = Refusals(witness, pages, has_ended_sessions)
        self.hangs = Hangs(witness, earlier)
        self.judge.old.add(_answered(earlier))

    def add(self, new: Sequence[Requests], old: Sequence[Requests] = ()) -> None:
        self.judge.old.add(_answered(old))
        self.judge.add(_answered(new))
        self.refusals.add(new)
        self.hangs.add(new)

    def verdict(self) -> Verdict | None:
        return self.judge.of_errors() or self.refusals.verdict() or self.hangs.verdict()
