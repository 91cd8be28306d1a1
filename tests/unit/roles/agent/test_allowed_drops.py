"""Which starts of a slot may drop the database's schema."""

import pytest

from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.tomcat import App

ID = "a12345"
DROPPING = App(drop=f"{ID} stop spring.jpa.hibernate.ddl-auto=create-drop")


@pytest.fixture
def server():
    return LoneServer()


def starts_after_reboot(server):
    server.end_run()
    server.reboot()
    server.wait(5)
    return server.slot("blue").listens


def test_refused_start_fails_with_the_reason_of_the_library(server):
    server.release("blue", "1")
    assert not server.start("green", "2", app=DROPPING, allowed_ids="b00000")
    assert "ddl-auto=create-drop" in server.reply.failure.reason
    assert server.slot("blue").listens


def test_revision_keeps_only_the_allowance_that_it_needs(server):
    server.release("blue", "1", app=DROPPING, allowed_ids=f"b00000 {ID}")
    assert [(each.id, each.at_stop) for each in server.slot("blue").drops] == [(ID, True)]
    assert starts_after_reboot(server)

    server.release("blue", "2", allowed_ids=ID)
    assert server.slot("blue").is_guarded and not server.slot("blue").drops
    # As if a config server had changed the property.
    server.systemd.apps["2"] = DROPPING
    assert not starts_after_reboot(server)


def test_rollback_needs_an_allowance_but_a_recovery_does_not(server):
    server.release("blue", "1", app=DROPPING, allowed_ids=ID)
    server.release("blue", "2")
    assert not server.start("blue", "1", app=DROPPING, how="rollback")
    assert server.start("blue", "1", app=DROPPING, how="rollback", allowed_ids=ID)
    assert server.do("revert", "blue")
    assert server.start("blue", "1", app=DROPPING, how="restore")


def test_revision_of_an_earlier_kit_starts_as_before(server):
    server.release("blue", "1", app=DROPPING, allowed_ids=ID)
    layout = server.layout
    server.files.remove(f"{layout.slots}/blue/checked/drops", f"{layout.revisions}/1/drops")
    assert server.start("blue", "1", app=DROPPING, how="rollback")
    assert server.do("revert", "blue")

    assert not server.start("blue", "2", app=DROPPING)
    assert server.do("revert", "blue") and starts_after_reboot(server)
