"""Reports an app server's facts.

The facts describe the two slots (the blue and green JVM instances), the installed releases, and the
stored revisions (each a release plus its settings).
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from os.path import basename
from typing import NamedTuple, TypeVar

from roles.agent.earlier_formats.single_unit import (
    has_earlier_format,
    instances,
    runs_healthy_revision,
)
from roles.agent.health.broken_hooks import ADVICE, loss_of
from roles.agent.limits import HUNG_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.accounts import account_lines, name_of_jvm, parse_account, remembered_jvm
from roles.agent.slots.actuator import url_of
from roles.agent.slots.counts import Counts, count_sessions, is_vacant, names_store_outside
from roles.agent.slots.description import (
    broken_hooks,
    can_import,
    can_take,
    follows_orders,
    has_library,
    reported_cookie_scope,
    unlocked_jobs,
)
from roles.agent.slots.environment import (
    CONFIGURE_ACTIONS,
    REDIS_DATA,
    redis_places,
    session_store_in,
    uses_own_redis,
)
from roles.agent.slots.environment_file import (
    STATIC_FILES,
    Environment,
    parse_environment,
    read_environment,
)
from roles.agent.slots.facts import (
    ActiveSlotFacts,
    DeployedApp,
    ReleaseFacts,
    Revision,
    RevisionFacts,
    SlotFacts,
)
from roles.agent.slots.fingerprint import app_fingerprint, installed_fingerprint, shared_sum, sum_of
from roles.agent.slots.handover import is_heir, is_shared, staying
from roles.agent.slots.installing import has_its_app_files, installed_stop_seconds
from roles.agent.slots.jvm_limits import heap_options_in
from roles.agent.slots.layout import Layout
from roles.agent.slots.linger import foreseen_reason
from roles.agent.slots.outdated import missing_java
from roles.agent.slots.readiness import readiness_of
from roles.agent.slots.reported import read_reported
from roles.agent.slots.resuming import has_sessions_to_resume
from roles.agent.slots.revisions import (
    healthy_revision,
    is_whole,
    jar_sums,
    read_list,
    visible_names,
)
from roles.agent.slots.schema_drops import is_guarded, stored_drops
from roles.agent.slots.shared_files import shared_files
from roles.agent.slots.slot import HostSlot, is_bypassed, is_suspended, read_slots, user_in

# The library renames the first to the second before it loads the sessions.
FILES_TO_LOAD = ("SESSIONS.ser", "SESSIONS.next")
Source = TypeVar("Source")
Value = TypeVar("Value")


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


class FoundSlot(NamedTuple):
    """A slot's own facts, and what it adds to those of the server."""

    facts: SlotFacts
    active: ActiveSlotFacts | None = None
    redis_in_clear: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()


def main(machine: Machine, layout: Layout, asked: AppFactsQuery) -> DeployedApp:
    files = machine.files
    stored = DeployedApp(
        **vars(_revision_facts(files, layout)),
        **vars(_release_facts(machine, layout, asked.desired_release)),
    )
    if has_earlier_format(files, layout):
        return _with_slots(stored, list(_slots_of_earlier_format(machine, layout, asked)))
    slots = [_slot(machine, slot, asked) for slot in read_slots(files, layout)]
    copies = files.status(layout.copies_in_redis, follow_link=False)
    return replace(
        _with_slots(stored, slots),
        # Read the accounts after the slots, because a JVM's account is written before it stops.
        accounts=tuple(map(parse_account, account_lines(files, layout))),
        age_of_copies=max(int(machine.clock.now() - copies.modified), 0) if copies else None,
        has_move_order=files.exists(layout.move_order),
        is_only_server=files.exists(layout.only_server_marker),
        runs_side_by_side=files.exists(layout.side_by_side_marker),
        shared_by_slots=_shared_by_slots(machine, layout, asked.shared_paths.split()),
    )


def _with_slots(app: DeployedApp, found: Sequence[FoundSlot]) -> DeployedApp:
    by_name = {each.facts.name: each.facts for each in found}
    active = next((each.active for each in found if each.active), ActiveSlotFacts())
    return replace(
        app,
        slots=tuple(by_name.get(each.name, each) for each in app.slots),
        redis_in_clear=tuple(host for each in found for host in each.redis_in_clear),
        slot_warnings=tuple(warning for each in found for warning in each.warnings),
        **vars(active),
    )


def _shared_by_slots(machine: Machine, layout: Layout, paths: Sequence[str]) -> str | None:
    if not (machine.files.exists(layout.slots) and machine.systemd.is_enabled(layout.unit)):
        return None
    return shared_sum({path: machine.files.read(path) for path in paths})


def _slots_of_earlier_format(
    machine: Machine, layout: Layout, asked: AppFactsQuery
) -> Iterator[FoundSlot]:
    for slot, process in instances(machine, layout):
        is_fresh = slot.state != "active" or runs_healthy_revision(machine.files, layout)
        yield _running(machine, slot, asked, process, is_fresh)


def _slot(machine: Machine, slot: HostSlot, asked: AppFactsQuery) -> FoundSlot:
    files, found = machine.files, FoundSlot(SlotFacts(name=slot.name))
    suspended = is_suspended(files, slot)
    candidate, lost = (
        files.line(slot.path(name)) or None for name in ("candidate/release", "lost")
    )
    if slot.state != "empty":
        process = machine.systemd.main_process(slot.unit)
        found = _running(machine, slot, asked, process, _is_fresh(files, slot))
        found = found._replace(warnings=tuple(_warnings(machine, slot, process)))
    facts = replace(found.facts, is_suspended=suspended, candidate=candidate, lost=lost)
    if suspended and facts.jvm:
        # The supervisor may have finished the restart since, and `process` would be the candidate.
        facts = replace(facts, jvm=remembered_jvm(files, slot))
    return found._replace(facts=facts)


def _warnings(machine: Machine, slot: HostSlot, process: int) -> Iterator[str]:
    if machine.processes.has_replaced_program(process):
        yield (
            f"Java was replaced under the JVM of {slot.name}, which may fail to start programs or "
            "load libraries: `session-cluster patch` restarts it"
        )
    for hook in broken_hooks(machine.files, slot):
        yield f"in the JVM of {slot.name}, {loss_of(hook)}. {ADVICE}"
    hung = machine.files.status(slot.runtime(".hung"))
    if hung and (seconds := int(machine.clock.now() - hung.modified)) < HUNG_SECONDS:
        cause = machine.files.line(slot.runtime(".hung"))
        yield (
            f"the JVM of {slot.name} was {cause}, and was restarted {seconds // 60} minutes ago: "
            f"`journalctl -u {slot.unit}` has its thread dump, if it could write one"
        )


def _is_fresh(files: Files, slot: HostSlot) -> bool:
    """Return whether a slot's installed files are unchanged since its JVM started."""
    current = sum_of(*map(files.text, (slot.environment, slot.properties, slot.unit_file)))
    return files.line(slot.runtime(".sum")).startswith(current) and has_its_app_files(files, slot)


def _running(
    machine: Machine, slot: HostSlot, asked: AppFactsQuery, process: int, is_fresh: bool
) -> FoundSlot:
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
    listens = machine.network.listens(slot.record.port)
    facts = SlotFacts(
        name=slot.name,
        revision=slot.record.revision,
        profile=slot.record.profile,
        id=slot.record.id,
        families=slot.record.families,
        prefixes=slot.record.prefixes,
        port=slot.record.port,
        start_mb=slot.record.start_mb,
        until=slot.record.until,
        is_past=slot.record.is_past,
        state=slot.state,
        release=release,
        cookie=files.line(f"{slot.files}/cookie"),
        cookie_scope=reported_cookie_scope(files, slot),
        is_guarded=is_guarded(files, slot.files),
        drops=stored_drops(files, slot),
        process=process,
        jvm=remembered_jvm(files, slot) if is_restarting else name_of_jvm(machine, slot, process),
        mb=machine.processes.megabytes(process),
        heap_options=heap_options_in(environment, unit),
        stop_seconds=installed_stop_seconds(files, slot),
        reported=read_reported(files, slot),
        is_fresh=is_fresh,
        fingerprint=app_fingerprint(installed, properties, unit, release),
        session_store=session_store_in(checked_environment),
        redis_password_sum=_redis_password_sum(environment, slot.layout),
        sessions=counts.real,
        stores_outside=counts.real == 0 and names_store_outside(files, slot),
        hides_sessions=counts.are_hidden,
        is_bypassed=is_bypassed(files, slot),
        reason_to_keep_release=foreseen_reason(machine, slot, counts),
        unsaveable=counts.unsaveable,
        with_tokens=counts.with_tokens,
        needs_inspection=counts.needs_inspection,
        is_vacant=is_vacant(machine, slot, counts),
        can_share=counts.can_share,
        can_give=counts.can_give,
        can_take=can_take(files, slot),
        can_import=can_import(files, slot),
        is_outdated=listens and has_library(files, slot) and not follows_orders(files, slot),
        unlocked_jobs=unlocked_jobs(files, slot),
        unchecked=counts.unchecked,
        reason_to_stay=remaining.reason or counts.reason_to_stay,
        staying=remaining.sessions,
        unmovable=remaining.sessions if remaining.reason else 0,
        is_shared=is_shared(files, slot),
        listens=listens,
        has_sessions_to_load=not listens and _has_sessions_to_load(files, slot, process),
        has_sessions_to_resume=not listens and has_sessions_to_resume(machine, slot),
    )
    active = _active(machine, slot, facts, environment, status) if slot.state == "active" else None
    return FoundSlot(facts, active, _redis_in_clear(checked_environment))


def _redis_in_clear(environment: Environment) -> tuple[str, ...]:
    if environment.value("SPRING_DATA_REDIS_SSL_ENABLED") == "true":
        return ()
    return tuple(place.rpartition(":")[0] for place in redis_places(environment))


def _redis_password_sum(environment: Environment, layout: Layout) -> str:
    # Only the kit's own passwords are random enough that a checksum reveals nothing.
    if not uses_own_redis(environment, layout.app_name):
        return ""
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


def _active(
    machine: Machine, slot: HostSlot, jvm: SlotFacts, environment: Environment, status: int
) -> ActiveSlotFacts:
    files, layout, process = machine.files, slot.layout, jvm.process
    unit_file = layout.unit_file if slot.unit == layout.unit else slot.unit_file
    unit = files.text(unit_file)
    is_restarting = not process and machine.systemd.value(slot.unit, "ActiveState") == "activating"
    secrets = map(files.status, (layout.environment_file, layout.properties_file))
    may_set_up_redis = environment.value(CONFIGURE_ACTIONS[0]) != "none"
    shared = shared_files(machine, layout, process, user_in(unit))
    return ActiveSlotFacts(
        release=basename(files.link_target(layout.current)) or None,
        fingerprint=installed_fingerprint(files, layout, unit_file) or None,
        active=bool(process),
        is_restarting=is_restarting,
        exposed=any(each and each.mode & 0o007 for each in secrets),
        port=slot.record.port,
        running_user=user_in(unit),
        running_folders=tuple(re.findall(r"(?m)^RequiresMountsFor=(.+)", unit)),
        database_file=shared.database,
        log_file=shared.log,
        answered=status,
        profile=environment.profile,
        sessions_in_memory=None if jvm.hides_sessions else jvm.sessions,
        sets_up_redis=bool(redis_places(environment)) and may_set_up_redis,
    )


def _revision_facts(files: Files, layout: Layout) -> RevisionFacts:
    # This path is normally a file that holds the previous revision's name. In kit version 0.1.0,
    # the path was a folder. If the host still has that folder, report no previous revision.
    previous_path = f"{layout.state}/previous"
    previous = "" if files.names(previous_path) else files.line(previous_path)
    moved = files.status(f"{layout.state}/moved")
    folders = {
        name: f"{layout.revisions}/{name}"
        for name in visible_names(files, layout.revisions)
        if files.line(f"{layout.revisions}/{name}/fingerprint")
    }
    stored = {
        name: read_environment(files, f"{each}/environment") for name, each in folders.items()
    }
    return RevisionFacts(
        healthy=files.line(f"{layout.healthy}/fingerprint") or None,
        revision=healthy_revision(files, layout) or None,
        previous=previous or None,
        moved=bool(moved),
        moved_at=int(moved.modified) if moved else 0,
        has_migrated=bool(moved) and _has_migrated(files, layout, previous),
        history=tuple(read_list(files, layout, "history")),
        rolled_back=tuple(read_list(files, layout, "rolled-back")),
        locations=tuple(files.text(f"{layout.healthy}/locations").splitlines()),
        revisions=tuple(_revision(files, folders[name], each) for name, each in stored.items()),
        with_migrations=tuple(
            name
            for name in stored
            if any(files.exists(f"{folders[name]}/{each}") for each in ("migrations", "verdicts"))
        ),
        cookie_of=_known(folders, lambda folder: files.line(f"{folder}/cookie")),
        missing_java=_known(folders, lambda each: missing_java(files, files.text(f"{each}/unit"))),
        static_of=_known(stored, lambda each: each.note(STATIC_FILES)),
        session_store_of=_known(stored, session_store_in),
        redis_data_of=_known(stored, lambda each: each.value(REDIS_DATA)),
        with_own_redis=tuple(
            name for name in stored if uses_own_redis(stored[name], layout.app_name)
        ),
    )


def _has_migrated(files: Files, layout: Layout, previous: str) -> bool:
    before = files.text(f"{layout.revisions}/{previous}/migrations")
    return before != files.text(f"{layout.healthy}/migrations")


def _revision(files: Files, folder: str, environment: Environment) -> Revision:
    release, fingerprint = files.line(f"{folder}/release"), files.line(f"{folder}/fingerprint")
    return Revision(basename(folder), release, fingerprint, environment.profile)


def _known(
    sources: Mapping[str, Source], read: Callable[[Source], Value | None]
) -> dict[str, Value]:
    """Return what `read` finds in each source, by name, without the sources that lack it."""
    found = {name: read(source) for name, source in sources.items()}
    return {name: value for name, value in found.items() if value is not None and value != ""}


def _release_facts(machine: Machine, layout: Layout, desired: str) -> ReleaseFacts:
    files, running = machine.files, basename(machine.files.link_target(layout.current))
    names = visible_names(files, layout.releases)
    installed = [name for name in names if files.exists(f"{layout.releases}/{name}/SHA256SUMS")]
    folders = {name: f"{layout.releases}/{name}" for name in installed}
    checked = (name for name in installed if name in (running, desired))
    sums = {} if desired in installed else jar_sums(files, layout.current)
    return ReleaseFacts(
        installed=tuple(installed),
        versions=_known(folders, lambda folder: files.line(f"{folder}/version")),
        whole=tuple(name for name in checked if is_whole(machine, folders[name])),
        libraries=tuple(checksum for path, checksum in sums.items() if path.endswith(".jar")),
    )
