"""Prints an app server's facts, which roles/app/facts.py parses.

The facts describe the two slots (the blue and green JVM instances), the installed releases, and the
stored revisions (each a release plus its settings).
"""

import re
from collections.abc import Iterator
from os.path import basename
from typing import NamedTuple

from roles.agent.earlier_formats.single_unit import (
    has_earlier_format,
    instances,
    runs_healthy_revision,
)
from roles.agent.limits import HUNG_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.accounts import account_lines, name_of_jvm, remembered_jvm
from roles.agent.slots.actuator import url_of
from roles.agent.slots.counts import Counts, count_sessions, is_vacant, names_store_outside
from roles.agent.slots.description import (
    broken_hooks,
    can_import,
    can_take,
    follows_orders,
    has_library,
    reported_cookie_scope,
)
from roles.agent.slots.environment import (
    CONFIGURE_ACTIONS,
    REDIS_DATA,
    redis_places,
    session_store_in,
    uses_own_redis,
)
from roles.agent.slots.environment_file import (
    ACTUATOR,
    STATIC_FILES,
    UPLOAD_LIMIT,
    Environment,
    parse_environment,
    read_environment,
)
from roles.agent.slots.fingerprint import app_fingerprint, installed_fingerprint, shared_sum, sum_of
from roles.agent.slots.handover import is_heir, is_shared, staying
from roles.agent.slots.installing import has_its_app_files
from roles.agent.slots.jvm_limits import heap_options_in, session_seconds_in, stop_seconds_in
from roles.agent.slots.layout import Layout
from roles.agent.slots.linger import foreseen_reason
from roles.agent.slots.outdated import missing_java
from roles.agent.slots.readiness import readiness_of
from roles.agent.slots.resuming import has_sessions_to_resume
from roles.agent.slots.revisions import (
    healthy_revision,
    is_whole,
    jar_sums,
    read_list,
    visible_names,
)
from roles.agent.slots.slot import HostSlot, is_bypassed, is_suspended, read_slots, user_in

# The library renames the first to the second before it loads the sessions.
FILES_TO_LOAD = ("SESSIONS.ser", "SESSIONS.next")
# Pairs of name and value. A fact whose value is None or False isn't printed.
Facts = Iterator[tuple[str, object]]


class AppFactsQuery(NamedTuple):
    """The arguments of this query.

    The first four fields make up the configured Actuator URLs. `shared_paths` lists the files that
    both slots use, separated by spaces. `desired_release` is the release to deploy.
    `answer_seconds` is how long the active JVM may take to answer.
    """

    url_address: str
    readiness: str
    actuator: str
    sessions_metric: str
    shared_paths: str
    desired_release: str
    answer_seconds: int


def main(machine: Machine, layout: Layout, asked: AppFactsQuery) -> None:
    stored_facts = (
        *_revision_facts(machine.files, layout),
        *_release_facts(machine, layout, asked.desired_release),
    )
    for name, value in (*_slots(machine, layout, asked), *stored_facts):
        if value is not None and value is not False:
            machine.say(f"{name} {'yes' if value is True else value}")


def _slots(machine: Machine, layout: Layout, asked: AppFactsQuery) -> Facts:
    files = machine.files
    if has_earlier_format(files, layout):
        for slot, process in instances(machine, layout):
            is_fresh = slot.state != "active" or runs_healthy_revision(files, layout)
            yield from _running(machine, slot, asked, process, is_fresh)
        return
    for slot in read_slots(files, layout):
        yield f"{slot.name}_is_suspended", is_suspended(files, slot)
        yield f"{slot.name}_candidate", files.line(slot.path("candidate/release"))
        yield f"{slot.name}_lost", files.line(slot.path("lost"))
        if slot.state != "empty":
            process = machine.systemd.main_process(slot.unit)
            yield from _running(machine, slot, asked, process, _is_fresh(files, slot))
            yield from _warnings(machine, slot, process)
    # Read the accounts after the slots, because a JVM's account is written before it stops.
    yield from (("account", line) for line in account_lines(files, layout))
    if copies := files.status(layout.copies_in_redis, follow_link=False):
        yield "age_of_copies", max(int(machine.clock.now() - copies.modified), 0)
    yield "has_move_order", files.exists(layout.move_order)
    yield "is_only_server", files.exists(layout.only_server_marker)
    yield "runs_side_by_side", files.exists(layout.side_by_side_marker)
    if files.exists(layout.slots) and machine.systemd.is_enabled(layout.unit):
        paths = asked.shared_paths.split()
        yield "shared_by_slots", shared_sum({path: files.read(path) for path in paths})


def _warnings(machine: Machine, slot: HostSlot, process: int) -> Facts:
    if machine.processes.has_replaced_program(process):
        yield "warning", f"old_java {slot.name}"
    for hook in broken_hooks(machine.files, slot):
        yield "warning", f"broken_hook {slot.name} {hook}"
    hung = machine.files.status(slot.runtime(".hung"))
    if hung and (seconds := int(machine.clock.now() - hung.modified)) < HUNG_SECONDS:
        cause = machine.files.line(slot.runtime(".hung"))
        yield "warning", f"hung {slot.name} {cause} {seconds // 60} {slot.unit}"


def _is_fresh(files: Files, slot: HostSlot) -> bool:
    """Return whether a slot's installed files are unchanged since its JVM started."""
    current = sum_of(*map(files.text, (slot.environment, slot.properties, slot.unit_file)))
    return files.line(slot.runtime(".sum")).startswith(current) and has_its_app_files(files, slot)


def _running(
    machine: Machine, slot: HostSlot, asked: AppFactsQuery, process: int, is_fresh: bool
) -> Facts:
    # Ask first, so that the other facts describe a busy or starting JVM as it is afterwards.
    status = _readiness(machine, slot, asked, process) if slot.state == "active" else 0
    files, counts = machine.files, _counts(machine, slot, asked)
    release, unit = files.line(f"{slot.files}/release"), files.text(slot.unit_file)
    installed, properties = files.text(slot.environment), files.text(slot.properties)
    environment = parse_environment(installed)
    remaining, is_restarting = staying(files, slot), is_suspended(files, slot)
    # Read the session store from the slot's last revision that passed the health checks. The
    # installed environment file may belong to a newer revision, which may still be rolled back.
    checked_environment = read_environment(files, f"{slot.files}/environment")
    store = session_store_in(checked_environment)
    listens = machine.network.listens(slot.record.port)
    slot_facts = {
        **slot.record._asdict(),
        "state": slot.state,
        "release": release,
        "cookie": files.line(f"{slot.files}/cookie"),
        "cookie_scope": reported_cookie_scope(files, slot),
        "process": process,
        "jvm": remembered_jvm(files, slot)
        if is_restarting
        else name_of_jvm(machine, slot, process),
        "mb": machine.processes.megabytes(process),
        "heap_options": heap_options_in(environment, unit) or None,
        "session_seconds": session_seconds_in(environment),
        "stop_seconds": stop_seconds_in(unit),
        "is_fresh": is_fresh,
        "fingerprint": app_fingerprint(installed, properties, unit, release),
        "session_store": store.text() if store else None,
        "redis_password_sum": _redis_password_sum(environment, slot.layout),
        "sessions": counts.real,
        "stores_outside": counts.real == 0 and names_store_outside(files, slot),
        "hides_sessions": counts.are_hidden,
        "is_bypassed": is_bypassed(files, slot),
        "reason_to_keep_release": foreseen_reason(machine, slot, counts) or None,
        "unsaveable": counts.unsaveable,
        "needs_inspection": counts.needs_inspection,
        "is_vacant": is_vacant(machine, slot, counts),
        "can_share": counts.can_share,
        "can_give": counts.can_give,
        "can_take": can_take(files, slot),
        "can_import": can_import(files, slot),
        "is_outdated": listens and has_library(files, slot) and not follows_orders(files, slot),
        "unchecked": counts.unchecked,
        "reason_to_stay": remaining.reason or counts.reason_to_stay,
        "staying": remaining.sessions,
        "unmovable": remaining.sessions if remaining.reason else 0,
        "is_shared": is_shared(files, slot),
        "listens": listens,
        "has_sessions_to_load": not listens and _has_sessions_to_load(files, slot, process),
        "has_sessions_to_resume": not listens and has_sessions_to_resume(machine, slot),
    }
    yield from ((f"{slot.name}_{name}", value) for name, value in slot_facts.items())
    if checked_environment.value("SPRING_DATA_REDIS_SSL_ENABLED") != "true":
        for place in redis_places(checked_environment):
            yield "redis_in_clear", place.rpartition(":")[0]
    if slot.state == "active":
        yield from (("fresh", is_fresh), ("answered", status))
        yield "sessions_in_memory", None if counts.are_hidden else counts.real
        yield from _active(machine, slot, process)
        yield from _settings(environment)


def _redis_password_sum(environment: Environment, layout: Layout) -> str | None:
    # Only the kit's own passwords are random enough that a checksum reveals nothing.
    if not uses_own_redis(environment, layout.app_name):
        return None
    return sum_of(environment.value("SPRING_DATA_REDIS_PASSWORD"))


def _has_sessions_to_load(files: Files, slot: HostSlot, process: int) -> bool:
    saved = (f"{slot.sessions_folder}/{name}" for name in FILES_TO_LOAD)
    return is_heir(files, slot) or (bool(process) and any(map(files.exists, saved)))


def _readiness(machine: Machine, slot: HostSlot, asked: AppFactsQuery, process: int) -> int:
    """Return the HTTP status of the readiness check; 0 if the JVM has not answered in time."""

    def listens_or_has_ended() -> bool:
        listens = machine.network.listens(slot.record.port)
        return listens or machine.systemd.main_process(slot.unit) != process

    url = url_of(machine.files, slot, "Readiness", asked.readiness, asked.url_address)
    answer = machine.network.ask(url, asked.answer_seconds)
    # A JVM that is starting refuses the connection at once.
    is_starting = not answer.status and process and not is_suspended(machine.files, slot)
    if is_starting and not listens_or_has_ended():
        machine.clock.wait_for(listens_or_has_ended, asked.answer_seconds)
        answer = machine.network.ask(url, asked.answer_seconds)
    return readiness_of(machine.files, slot, url, answer).status


def _counts(machine: Machine, slot: HostSlot, asked: AppFactsQuery) -> Counts:
    """Count a slot's sessions.

    The kit's Java library normally reports the counts from inside the app. If that report is
    missing and the sessions are in memory, fall back to Actuator's metric.
    """
    counts = count_sessions(machine, slot)
    if counts.live is not None or counts.are_hidden or slot.record.profile.in_redis:
        return counts
    url = url_of(machine.files, slot, "Actuator", asked.actuator, asked.url_address)
    metric = machine.network.page_from_loopback(url + asked.sessions_metric)
    values = re.findall(r'"value":(\d{1,10})', metric)
    return Counts(live=int(values[-1]) if values else None)


def _active(machine: Machine, slot: HostSlot, process: int) -> Facts:
    files, layout = machine.files, slot.layout
    unit_file = layout.unit_file if slot.unit == layout.unit else slot.unit_file
    yield "release", basename(files.link_target(layout.current))
    yield "fingerprint", installed_fingerprint(files, layout, unit_file)
    yield "active", "active" if process else None
    is_restarting = not process and machine.systemd.value(slot.unit, "ActiveState") == "activating"
    yield "is_restarting", is_restarting
    yield "port", slot.record.port
    secrets = map(files.status, (layout.environment_file, layout.properties_file))
    yield "exposed", any(status and status.mode & 0o007 for status in secrets)
    for folder in re.findall(r"(?m)^RequiresMountsFor=(.+)", files.text(unit_file)):
        yield "running_folders", folder
    user = user_in(files.text(unit_file))
    yield "running_user", user
    opened = machine.processes.open_files(process)
    if user in ("", layout.app_name):
        # Find open files that a second JVM would write to as well, whether logs or the app's data.
        # The fact `log_file` reports the first one, so that a deploy can avoid running two JVMs
        # side by side.
        app_folders = (f"{layout.app_logs}/", f"{layout.app_state}/")
        logs = [path for path in opened if path.startswith(app_folders)]
    else:
        logs = [path for path in opened if path.endswith(".log") and not path.startswith("/tmp/")]
    yield "log_file", re.sub(r"[\x00-\x1f]", "?", logs[0]) if logs else None


def _settings(environment: Environment) -> Facts:
    places = redis_places(environment)
    yield "profile", environment.profile
    yield "actuator", environment.note(ACTUATOR)
    yield "sets_up_redis", bool(places) and environment.value(CONFIGURE_ACTIONS[0]) != "none"


def _revision_facts(files: Files, layout: Layout) -> Facts:
    yield "healthy", files.line(f"{layout.healthy}/fingerprint")
    yield "revision", healthy_revision(files, layout)
    # This path is normally a file that holds the previous revision's name. In kit version 0.1.0,
    # the path was a folder. If the host still has that folder, report no previous revision.
    previous = f"{layout.state}/previous"
    yield "previous", None if files.names(previous) else files.line(previous)
    if moved := files.status(f"{layout.state}/moved"):
        yield from (("moved", True), ("moved_at", int(moved.modified)))
        before = files.text(f"{layout.revisions}/{files.line(previous)}/migrations")
        yield "has_migrated", before != files.text(f"{layout.healthy}/migrations")
    for list_name in ("history", "rolled-back"):
        yield from ((list_name, name) for name in read_list(files, layout, list_name))
    yield from (
        ("location", each) for each in files.text(f"{layout.healthy}/locations").splitlines()
    )
    for name in visible_names(files, layout.revisions):
        folder = f"{layout.revisions}/{name}"
        if not (fingerprint := files.line(f"{folder}/fingerprint")):
            continue
        release = files.line(f"{folder}/release")
        environment = read_environment(files, f"{folder}/environment")
        profile, actuator = environment.profile, environment.note(ACTUATOR)
        yield "kept", f"{name} {release} {fingerprint} {profile} {actuator}"
        if store := session_store_in(environment):
            yield "session_store_of", f"{name} {store.text()}"
        if uses_own_redis(environment, layout.app_name):
            yield "with_own_redis", name
        if redis_data := environment.value(REDIS_DATA):
            yield "redis_data_of", f"{name} {redis_data}"
        if static := environment.note(STATIC_FILES):
            yield "static_of", f"{name} {static}"
        if (upload_limit := environment.note(UPLOAD_LIMIT)).isdecimal():
            yield "upload_limit_of", f"{name} {upload_limit}"
        if cookie := files.line(f"{folder}/cookie"):
            yield "cookie_of", f"{name} {cookie}"
        if files.exists(f"{folder}/migrations"):
            yield "with_migrations", name
        if java := missing_java(files, files.text(f"{folder}/unit")):
            yield "missing_java", f"{name} {java}"


def _release_facts(machine: Machine, layout: Layout, desired: str) -> Facts:
    files, running = machine.files, basename(machine.files.link_target(layout.current))
    names = visible_names(files, layout.releases)
    installed = [name for name in names if files.exists(f"{layout.releases}/{name}/SHA256SUMS")]
    for name in installed:
        yield "installed", name
        if version := files.line(f"{layout.releases}/{name}/version"):
            yield "versions", f"{name} {version}"
        if name in (running, desired) and is_whole(machine, f"{layout.releases}/{name}"):
            yield "whole", name
    if desired not in installed:
        sums = jar_sums(files, layout.current).items()
        yield from (("library", checksum) for path, checksum in sums if path.endswith(".jar"))
