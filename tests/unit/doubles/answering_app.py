"""A fake app on loopback that responds with the given status codes."""

from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread


class AnsweringApp(ThreadingHTTPServer):
    """An app with a status code for each request; it repeats the last. `asked` has the requests."""

    def __init__(self, *statuses: int, leads_to: str = "") -> None:
        """Listen on a free port; `leads_to` is the target of redirects."""
        super().__init__(("127.0.0.1", 0), _Handler)
        self.statuses, self.leads_to = list(statuses), leads_to
        self.asked: list[tuple[str, str | None]] = []

    def status(self) -> int:
        return self.statuses.pop(0) if len(self.statuses) > 1 else self.statuses[0]


class _Handler(BaseHTTPRequestHandler):
    server: AnsweringApp

    def do_GET(self) -> None:
        self.server.asked.append((self.path, self.headers["X-Forwarded-Proto"]))
        self.send_response(self.server.status())
        if self.server.leads_to:
            self.send_header("Location", self.server.leads_to)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


@contextmanager
def answering(*statuses: int, leads_to: str = "") -> Iterator[AnsweringApp]:
    """Run an app that responds with these status codes."""
    with AnsweringApp(*statuses, leads_to=leads_to) as app:
        thread = Thread(target=app.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True)
        thread.start()
        try:
            yield app
        finally:
            app.shutdown()
            thread.join()
