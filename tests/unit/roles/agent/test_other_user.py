"""Slots whose revisions run as an existing user (app_user)."""

from roles.agent.slots.handover import offer
from roles.agent.slots.slot import read_slot
from tests.unit.doubles.lone_server import LoneServer


def run_as(server, name, user):
    slot = read_slot(server.files, server.layout, name)
    server.files.write(slot.unit_file, f"User={user}\n{server.files.text(slot.unit_file)}")
    return slot


def test_slots_of_different_users_share_no_sessions():
    server = LoneServer()
    server.release("blue", "old")
    server.release("green", "new")
    giver = run_as(server, "blue", "ubuntu")
    run_as(server, "green", "root")
    assert "different users" in offer(server.machine, giver, ends_unmovable=False).reason
    run_as(server, "green", "ubuntu")
    assert offer(server.machine, giver, ends_unmovable=False) is None


def test_facts_name_the_user_of_the_active_slot():
    server = LoneServer()
    server.release("blue", "old")
    run_as(server, "blue", "ubuntu")
    assert server.facts().running_user == "ubuntu"
