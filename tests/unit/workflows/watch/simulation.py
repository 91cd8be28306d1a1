"""Visitors of two releases, and the real judge, who looks once a second for a minute."""

from collections import Counter
from dataclasses import dataclass
from random import Random

from session_cluster.rollout.watch.error_rates import Tally
from session_cluster.rollout.watch.judge import Judge
from tests.unit.doubles.access_logs import requests

PAGES = [f"/page{number}" for number in range(10)]
# Few pages get most requests.
WEIGHTS = [1 / (number + 1) for number in range(len(PAGES))]
CLIENTS = [f"203.0.113.{number}" for number in range(40)]


@dataclass
class Site:
    """`old` and `new` return the chance that a request fails, for its second, page and client."""

    old: object
    new: object
    per_second: float = 20
    earlier_requests: int = 5000
    method: str = "GET"
    is_out: object = staticmethod(lambda second: False)
    seed: int = 0

    def __post_init__(self):
        self.random, self.second = Random(self.seed), 0

    def _visits(self, release, count):
        random, seen = self.random, Counter()
        for page in random.choices(PAGES, WEIGHTS, k=count):
            client = random.choice(CLIENTS)
            has_failed = self._fails(release, page, client)
            seen[500 if has_failed else 200, page, client if has_failed else "-"] += 1
        return [requests(n, *key, method=self.method) for key, n in seen.items()]

    def _fails(self, release, page, client="the kit"):
        return self.is_out(self.second) or self.random.random() < release(self.second, page, client)

    def outage(self):
        return "both fail" if self._fails(self.old, "/") else None

    def fails(self, path):
        first, old, last = (self._fails(each, path) for each in (self.new, self.old, self.new))
        return first and last, old

    def watch(self):
        """Return the verdict, if there is one; `second` is then its time."""
        old = Tally()
        old.add(self._visits(self.old, self.earlier_requests))
        self.judge = Judge(self, old)
        for self.second in range(1, 61):
            count = int(self.per_second + self.random.random())
            self.judge.add(self._visits(self.new, count))
            if verdict := self.judge.verdict_on_error_rate():
                return verdict
        return None


def always(share):
    return lambda second, page, client: share
