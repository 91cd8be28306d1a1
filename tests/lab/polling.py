"""Request a page repeatedly from outside while something else happens."""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager

import httpx

from lab.visitor_threads import VisitorThreads
from session_cluster.shared.visits.clients import trusting

# The hosts share this machine's processors.
INTERVAL = 0.05


@contextmanager
def polling(url: str, host: str = "", headers: dict | None = None) -> Iterator[Counter[str]]:
    """Count the responses by their text; "" stands for failed connections."""
    responses = Counter[str]()
    headers = (headers or {}) | ({"Host": host} if host else {})
    # By default, httpx loads the certificate authorities each time, which takes half a CPU.
    context = trusting(None)

    def request() -> None:
        try:
            responses[httpx.get(url, headers=headers, timeout=5, verify=context).text] += 1
        except httpx.TransportError:
            responses[""] += 1

    with VisitorThreads() as threads:
        threads.repeat(request, INTERVAL, first_pause=0)
        yield responses
