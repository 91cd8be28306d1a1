"""What the agent tells the library about scheduled jobs, and which of its files it leaves alone."""

import pytest

from roles.agent.slots import handover
from roles.agent.slots.slot import read_slot
from tests.unit.doubles.lone_server import LoneServer


def inactive_slots(server):
    exists, layout = server.machine.files.exists, server.layout
    return [name for name in ("blue", "green") if exists(f"{layout.slot_runtime}@{name}.inactive")]


def test_cron_jobs_change_their_slot_when_the_visitors_do():
    server = LoneServer()
    server.release("blue", "old")
    assert not inactive_slots(server)
    assert server.start("green", "new")
    assert inactive_slots(server) == ["green"]
    assert server.do("accept", "green")
    assert inactive_slots(server) == ["blue"]


@pytest.mark.parametrize(
    ("lines", "jobs"),
    [
        ("", ()),
        ("unlocked shop.Jobs$Export\nunlocked shop.Mail\n", ("shop.Jobs$Export", "shop.Mail")),
        ("broken jobs\n", ("all jobs",)),
    ],
)
def test_facts_name_the_jobs_that_the_library_cannot_lock(lines, jobs):
    server = LoneServer()
    server.release("blue", "old")
    files, description = server.machine.files, f"{server.layout.slot_runtime}@blue/app"
    files.write(description, files.text(description) + lines)
    assert server.facts().slot("active").unlocked_jobs == jobs


def test_locks_outlast_a_handover():
    server = LoneServer()
    server.release("blue", "old")
    files, locks = server.machine.files, f"{server.layout.shared_sessions}/jobs/turns.lock"
    files.write(locks, "")
    handover.withdraw(files, read_slot(files, server.layout, "blue"))
    assert files.exists(locks)
