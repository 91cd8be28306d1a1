"""Visitors who keep one session from their arrival to the end of a test."""

from contextlib import closing, contextmanager
from threading import Event, Thread
from time import monotonic

from lab import commands
from lab.engine import engine
from lab.network import visitor_addresses
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError
from session_cluster.verify.target import open_target
from tests.lab.agreement import assert_runs_agree

PAUSE_SECONDS, PATIENCE_SECONDS = 0.7, 300


class Regulars:
    def __init__(self, target, sources):
        self.target, self.sources, self.threads, self.is_over = target, sources, [], Event()
        self.waits, self.failed, self.lost = [], [], []
        self.requests, self.losses = [], []

    def __str__(self):
        return (
            f"{len(self.threads)} visitors, {len(self.waits)} requests, {len(self.failed)} failed, "
            f"{len(self.lost)} sessions lost, longest wait {max(self.waits):.1f} s "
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
            self.threads.append(Thread(target=self._stay, args=(visitor, number < 2)))
            self.threads[-1].start()

    def _stay(self, visitor, is_browser):
        is_last = False
        with closing(visitor.client):
            while not is_last:
                is_last, began = self.is_over.wait(PAUSE_SECONDS), monotonic()
                for name in visitor.cookies:
                    if name.endswith("_server") and not is_browser:
                        visitor.client.cookies.delete(name)
                has_failed = False
                try:
                    visitor.look()
                except StepFailedError as error:
                    (self.failed if error.is_passing else self.lost).append(str(error))
                    has_failed = error.is_passing
                    self.losses += [monotonic()] * (not has_failed)
                    is_last |= not error.is_passing
                self.requests.append((began, monotonic(), has_failed))
                self.waits.append(monotonic() - began)

    def assert_unharmed(self):
        assert not self.failed and not self.lost, str(self)


@contextmanager
def regulars(rig, *data, lost=0, inventory=commands.LAB_INVENTORY):
    """Provide the first visitors; at the end, check that no request has failed."""
    network = engine().networks.get(rig.topology.name)
    with open_target(str(inventory), data, commands.lab_environment(rig.topology)) as target:
        visitors = Regulars(target, visitor_addresses(network, rig.topology.family))
        try:
            visitors.join()
            yield visitors
        finally:
            visitors.is_over.set()
            for thread in visitors.threads:
                thread.join()
    print(visitors)
    assert (visitors.failed, len(visitors.lost)) == ([], lost), str(visitors)
    assert_runs_agree(visitors.requests, visitors.losses)
