"""Random sites with 1 to 1,000 requests a second, whose logs the real comparison reads.

The tests take a sample. For the figures of .github/details/benchmarks.md, run
`python -m tests.unit.workflows.watch.varied_traffic`.
"""

from collections import Counter, defaultdict
from math import exp, sqrt
from random import Random

from session_cluster.rollout.watch.watching import TrafficComparison
from tests.unit.doubles.access_logs import requests

WATCH_SECONDS, READ_TIMEOUT, BASELINE = 60, 60, 5000
SHARES = [1 / number / 2.93 for number in range(1, 11)]
# The share of the busiest page's requests, their status, and after how many seconds.
FAULTS = {
    "server errors": (1, 500, 0),
    "half of the requests fail": (0.5, 500, 0),
    "403": (1, 403, 0),
    "404": (1, 404, 0),
    "visitors give up": (1, 499, 10),
    "half of the visitors give up": (0.5, 499, 10),
    "visitors wait for the time-out": (1, 504, READ_TIMEOUT),
}


class VariedSite:
    """The cutover is at second 0. Half of the sites have pages that no test request can reach."""

    def __init__(self, seed, fault=None, addresses=40):
        self.random = random = Random(seed)
        self.addresses, self.naming = addresses, Random(seed)
        self.fault, self.log = FAULTS.get(fault), defaultdict(Counter)
        self.rate = 10 ** random.uniform(0, 3)
        self.method, self.is_public = random.choice(
            [("GET", 1), ("GET", 1), ("GET", 0), ("POST", 0)]
        )

        def sometimes(most):
            return random.choice([0, random.uniform(0, most)])

        self.noise = {(500, 0): sometimes(0.01), (504, READ_TIMEOUT): sometimes(0.01)}
        self.noise |= {
            (499, 3): sometimes(0.02),
            (499, 0): sometimes(0.05),
            (401, 0): sometimes(0.1),
        }
        self.broken, self.polls, self.scans = sometimes(0.02), sometimes(0.3), sometimes(20)
        self.scan_begins, self.scanners = random.randrange(-20, 50), random.choice([1, 3, 40])

    def _count(self, mean):
        if mean > 20:
            return max(0, round(self.random.gauss(mean, sqrt(mean))))
        count, product = 0, self.random.random()
        while product > exp(-mean):
            count, product = count + 1, product * self.random.random()
        return count

    def _send(self, second, mean, path, status=200, seconds=0, clients=40):
        # Later ones of the previous release are in neither release's numbers.
        if not mean or second < 0 <= second + seconds or second + seconds < self.first:
            return
        logged, count = self.log[second + seconds], self._count(mean)
        if status == 200 and count:
            served = {self.naming.randrange(self.addresses) for _ in range(min(count, 20))}
            client = f"client{served.pop()}" if len(served) == 1 else "-"
            logged[status, path, client, seconds] += count
        for _ in range(count * (status != 200)):
            client = self.random.randrange(clients) % self.addresses
            logged[status, path, f"client{client}", seconds] += 1

    def _visit(self, second):
        for number, share in enumerate(SHARES):
            mean, path = self.rate * share, f"/page{number}"
            if self.fault and second >= 0 and number == 0:
                self._send(second, mean * self.fault[0], path, *self.fault[1:])
                mean *= 1 - self.fault[0]
            self._send(second, mean, path)
            for outcome, part in self.noise.items():
                self._send(second, mean * part, path, *outcome)
        self._send(second, self.rate * self.broken, "/export", 500)
        for part, *outcome in ((0.7, 200, 30), (0.2, 499, 5), (0.05, 500, 0), (0.05, 401, 0)):
            self._send(second, self.rate * self.polls * part, "/poll", *outcome)
        if second >= self.scan_begins:
            guess = f"/wp-{self.random.randrange(30)}.php"
            self._send(second, self.scans, guess, 404, clients=self.scanners)
            self._send(second, self.scans, "/page9", 401, clients=self.scanners)
        if second >= 0:
            self._send(second, 1, "/app-4f3a9c.js", 404)
        else:
            self._send(second, 0.1, "/app-4f3a9c.js")

    def _logged(self, second):
        self._visit(second)
        return [
            requests(count, status, path, client, self.method, second, seconds=seconds)
            for (status, path, client, seconds), count in self.log.pop(second, {}).items()
        ]

    def outage(self):
        return None

    def _meets_fault(self, path, statuses):
        is_faulty = self.fault and self.fault[1] in statuses and path == "/page0"
        return bool(self.is_public and is_faulty and self.random.random() < self.fault[0] ** 2)

    def fails(self, path):
        always = bool(self.is_public and path in ("/export", "/poll"))
        return always or self._meets_fault(path, range(499, 600)), always

    def previous_serves(self, path):
        return bool(self.is_public)

    def refuses(self, path):
        always = path.startswith("/wp-")
        return always or path.endswith(".js") or self._meets_fault(path, range(400, 499)), always

    def watch(self):
        self.first = -min(int(BASELINE / self.rate), self.random.choice([120, 600]))
        seconds = range(self.first - READ_TIMEOUT, 0)
        comparison = TrafficComparison(
            self, [each for second in seconds for each in self._logged(second)]
        )
        for second in range(WATCH_SECONDS + 2 * READ_TIMEOUT):
            hangs = comparison.hangs
            if second >= WATCH_SECONDS and not (
                hangs.is_undecided(second) or hangs.missed(WATCH_SECONDS)
            ):
                break
            comparison.add(self._logged(second))
            if verdict := comparison.verdict():
                return verdict
        return comparison.broken_pages.last_verdict(second / 2)


def false_alarms(sites, addresses=40):
    """Return the verdicts against releases that equal the previous ones, by seed."""
    verdicts = {seed: VariedSite(seed, None, addresses).watch() for seed in range(sites)}
    return {seed: verdict for seed, verdict in verdicts.items() if verdict}


def rollbacks(fault, sites, addresses=40):
    verdicts = (VariedSite(seed, fault, addresses).watch() for seed in range(sites))
    return sum(bool(each and not each.stays) for each in verdicts)


if __name__ == "__main__":
    for addresses in (40, 2, 1):
        print(f"Visitors' addresses: {addresses}")
        alarms = false_alarms(1000, addresses).values()
        rolled_back = sum(not each.stays for each in alarms)
        print(f"healthy: {len(alarms)} of 1,000 failed, {rolled_back} rolled back")
        for name in FAULTS:
            print(f"{name}: {rollbacks(name, 100, addresses)} of 100 rolled back")
