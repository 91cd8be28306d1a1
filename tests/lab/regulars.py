"""Visitors who keep one session from their arrival to the end of a test."""

from contextlib import contextmanager
from functools import partial
from time import monotonic

from lab import commands
from lab.engine import engine
from lab.network import visitor_addresses
from lab.visitor_threads import VisitorThreads
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError
from session_cluster.verify.target import open_target
from tests.lab.agreement import assert_runs_agree

PAUSE_SECONDS, PATIENCE_SECONDS = 0.7, 300


class Regulars:
    def __init__(self, target, sources, threads):
        self.target, self.sources, self.threads = target, sources, threads
        self.visitors, self.logged_out = [], []
        self.waits, self.failed, self.lost = [], [], []
        self.requests, self.losses = [], []

    def __str__(self):
        return (
            f"{len(self.visitors)} visitors, {len(self.waits)} requests, "
            f"{len(self.failed)} failed, {len(self.lost)} sessions lost, "
            f"longest wait {max(self.waits):.1f} s "
            f"{' '.join(self.failed[:2] + self.lost[:2])}"
        )

    def join(self, with_api_clients=True):
        """Add two browsers, and two clients that keep only the session cookie."""
        settings, lb = self.target.cluster.settings, self.target.cluster.lb[0]
        sources = self.sources[:4] or [None] * 4
        for number, source in enumerate(sources if with_api_clients else sources[:2]):
            address, trusted = self.target.visitors_address(lb), self.target.certificate(lb)
            client = lb_client(settings, address, source, PATIENCE_SECONDS, trusted)
            # nginx closes idle connections at a reload, and unlike a browser, httpx doesn't retry.
            client.headers["Connection"] = "close"
            visitor = Visitor(client, settings.public_journey, journey_secrets(settings.journey))
            visitor.arrive()
            self.visitors.append(visitor)
            look = partial(self._look, visitor, is_browser=number < 2)
            self.threads.repeat(look, PAUSE_SECONDS, visits_at_end=True)

    def _look(self, visitor, is_browser):
        if visitor in self.logged_out:
            return
        began, has_failed = monotonic(), False
        for name in visitor.cookies:
            if name.endswith("_server") and not is_browser:
                visitor.client.cookies.delete(name)
        try:
            visitor.look()
        except StepFailedError as error:
            has_failed = error.is_retryable
            (self.failed if has_failed else self.lost).append(str(error))
            if not has_failed:
                self.losses.append(monotonic())
                self.logged_out.append(visitor)
        self.requests.append((began, monotonic(), has_failed))
        self.waits.append(monotonic() - began)

    def assert_unharmed(self):
        assert not self.failed and not self.lost, str(self)


@contextmanager
def regulars(rig, *data, lost=0, inventory=commands.LAB_INVENTORY):
    """Provide the first visitors; at the end, check that no request has failed."""
    network = engine().networks.get(rig.topology.name)
    with (
        open_target(str(inventory), data, commands.lab_environment(rig.topology)) as target,
        VisitorThreads() as threads,
    ):
        visitors = Regulars(target, visitor_addresses(network, rig.topology.family), threads)
        visitors.join()
        yield visitors
    print(visitors)
    assert (visitors.failed, len(visitors.lost)) == ([], lost), str(visitors)
    assert_runs_agree(visitors.requests, visitors.losses)
