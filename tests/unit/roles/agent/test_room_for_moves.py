"""What a host does about the memory and the time that a move of sessions needs."""

from roles.agent.slots import move_order, out_of_redis
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.jvm_limits import heap_options_in, stop_seconds_in
from roles.agent.slots.slot import read_slot
from roles.app.files import render_unit
from roles.app.heap import heap_mb_with
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.lone_server import LoneServer

SHUTDOWN = "spring.lifecycle.timeout-per-shutdown-phase"


def unit_with(**settings):
    return render_unit(app_settings(**settings), "java", "0ld", "app.jar")


def clustered_slot():
    server = LoneServer()
    server.release("blue", "old", "clustered")
    return server, read_slot(server.files, server.layout, "blue")


def test_limits_are_read_from_the_files_of_the_jvm():
    unit = unit_with(app_heap_percent=30, spring_properties={SHUTDOWN: "40s"})
    assert stop_seconds_in(unit) == 130
    overridden = Environment({"JAVA_TOOL_OPTIONS": "-XX:MaxRAMPercentage=90"})
    assert heap_mb_with(heap_options_in(overridden, unit), 1000) == 300
    overriding = Environment({"JAVA_OPTS": "-Dkey=x -Xmx200m"})
    assert heap_mb_with(heap_options_in(overriding, unit), 1000) == 200


def test_unfinished_export_names_the_time_limit_and_how_to_raise_it():
    server, slot = clustered_slot()
    server.files.write(slot.unit_file, unit_with())
    reason = out_of_redis.export_failure(server.files, slot).reason
    assert "70 s" in reason and SHUTDOWN in reason


def test_class_archive_gives_way_to_a_move(monkeypatch):
    server, slot = clustered_slot()
    running = server.systemd.running
    monkeypatch.setattr(server.systemd, "stop", running.remove)
    running.add(server.layout.archive_unit)
    move_order.give(server.machine, "follow", slot, slot)
    assert server.layout.archive_unit in running
    move_order.give(server.machine, "save", slot, slot)
    assert server.layout.archive_unit not in running
