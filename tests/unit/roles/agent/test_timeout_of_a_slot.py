"""A draining slot keeps the session timeout of its own release."""

from roles.agent.slots.reported import STORED_FILE
from roles.agent.slots.slot import read_slot
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.tomcat import App

HOUR = 3600


def test_uncounted_sessions_are_kept_for_the_timeout_of_the_old_release():
    server = LoneServer()
    server.release("blue", "old", "sticky", App(hides_sessions=True))
    server.visit("blue", 2)
    server.release("green", "new", "sticky")
    server.drain("blue", 9 * HOUR)
    folder = read_slot(server.files, server.layout, "blue").files
    server.files.write(f"{folder}/{STORED_FILE}", f"timeout {HOUR}\n")
    server.end_run()
    server.wait(10)
    server.kernel.note_request(8080)
    server.clock.sleep(HOUR - 1)
    assert server.jvm("blue")
    server.wait(1)
    assert not server.jvm("blue")
