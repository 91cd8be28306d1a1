"""The sessions of a slot that was stopped without the kit. ResumeFilesTest has the JVM's part."""

import pytest

from roles.agent.limits import SAVED_SESSIONS_SECONDS
from roles.agent.slots.resuming import COUNT, SESSIONS
from roles.agent.steps import only_server
from tests.unit.doubles.lone_server import LoneServer


class Server(LoneServer):
    def __init__(self):
        super().__init__()
        self.release("blue", "old")
        self.mark(is_only_server=True)
        self.sessions, self.unit = self.visit("blue", 2), self.systemd.slots["blue"]

    def mark(self, is_only_server):
        only_server.main(self.machine, self.layout, only_server.OnlyServer(is_only_server))

    def stop_by_hand(self):
        self.unit.stop()
        folder = self.unit.sessions_folder
        self.files.hard_link(f"{folder}/{SESSIONS}", f"{folder}/SESSIONS.ser")
        self.files.write(f"{folder}/{COUNT}", "saved 2\n")

    def has_file(self):
        return self.files.exists(f"{self.unit.sessions_folder}/{SESSIONS}")


@pytest.fixture
def server():
    return Server()


def test_only_the_active_slot_of_the_only_server_may_resume(server):
    def may_resume(name):
        variables = server.files.text(f"{server.layout.configuration}/{name}-slot.env")
        return server.layout.only_server_marker in variables

    assert may_resume("blue") and server.facts().is_only_server
    assert server.start("green", "new") and not may_resume("green")
    assert server.do("accept", "green") and may_resume("green") and not may_resume("blue")
    server.mark(is_only_server=False)
    assert not server.facts().is_only_server


def test_file_outlasts_starts_that_fail(server):
    server.stop_by_hand()
    server.unit.start()
    server.unit.crash()
    assert server.has_file() and server.slot("blue").has_sessions_to_resume


def test_release_for_a_stopped_slot_keeps_and_counts_its_sessions(server):
    server.stop_by_hand()
    server.clock.sleep(60)
    assert server.start("blue", "new", must_keep_sessions=True)
    assert server.reply.sessions == (2, 0) and server.jvm("blue").sessions == server.sessions
    assert not server.has_file()


@pytest.mark.parametrize(
    "event",
    [
        lambda server: server.clock.sleep(SAVED_SESSIONS_SECONDS),
        lambda server: server.mark(is_only_server=False),
        lambda server: (server.mark(is_only_server=False), server.mark(is_only_server=True)),
    ],
)
def test_sessions_end_if_their_visitors_may_have_been_elsewhere(server, event):
    server.stop_by_hand()
    event(server)
    assert not server.slot("blue").has_sessions_to_resume
    assert server.start("blue", "new") and not server.jvm("blue").sessions


def test_slot_that_is_still_starting_at_a_cutover_resumes_nothing(server):
    server.stop_by_hand()
    server.release("green", "new")
    assert not server.has_file()


def test_slot_that_is_emptied_and_used_again_resumes_nothing(server):
    server.release("green", "new")
    server.stop_by_hand()
    assert server.do("stop", "blue")
    server.release("blue", "newer")
    assert not server.has_file() and not server.jvm("blue").sessions
