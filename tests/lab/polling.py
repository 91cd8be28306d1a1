"""Request a page repeatedly from outside while something else happens."""

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Event, Thread

import httpx

from session_cluster.shared.visits.clients import trusting

# The hosts share this machine's processors.
INTERVAL = 0.05


@contextmanager
def polling(url: str, host: str = "", headers: dict | None = None) -> Iterator[Counter[str]]:
    """Count the responses by their text; "" stands for failed connections."""
    responses, over = Counter[str](), Event()
    headers = (headers or {}) | ({"Host": host} if host else {})

    def request_repeatedly() -> None:
        # By default, httpx loads the certificate authorities each time, which takes half a CPU.
        context = trusting(None)
        while not over.is_set():
            try:
                responses[httpx.get(url, headers=headers, timeout=5, verify=context).text] += 1
            except httpx.TransportError:
                responses[""] += 1
            over.wait(INTERVAL)

    thread = Thread(target=request_repeatedly)
    thread.start()
    try:
        yield responses
    finally:
        over.set()
        thread.join()
