"""The GET that the watch repeats: it has no session, and notices a body that is cut off."""

from threading import Thread

import pytest

from roles.agent.access_log.requests import CUT_OFF
from session_cluster.shared.visits import visits
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.edge_app import EdgeApp
from tests.unit.doubles.loopback_transport import LoopbackTransport


@pytest.mark.parametrize(
    ("path", "status"),
    [
        ("/text", 200),
        ("/status/500", 500),
        ("/vanish", 0),
        ("/aborted", CUT_OFF),
        ("/aborted?length", CUT_OFF),
        ("/aborted?events", 200),
        ("/parts?1000000", 200),
    ],
)
def test_status(monkeypatch, path, status):
    monkeypatch.setattr(visits, "transport_of", lambda host: LoopbackTransport())
    run = AnsweringHosts(monkeypatch).run()
    with EdgeApp("app1") as app:
        Thread(target=app.serve_forever, args=[0.01], daemon=True).start()
        try:
            found = visits.Visits(run, run.cluster.app[0], app.server_port).answer(path)
        finally:
            app.shutdown()
    assert found.status == status
