"""Runs health checks on each slot (blue or green JVM) that serves visitors."""

from collections.abc import Iterator
from typing import NamedTuple

from roles.agent.earlier_formats.single_unit import has_earlier_format, instances
from roles.agent.health.symptoms import NOT_READY, Symptom, Symptoms, shown_status
from roles.agent.limits import CRASH_SECONDS, MANY_CRASHES
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.actuator import url_of
from roles.agent.slots.layout import Layout
from roles.agent.slots.readiness import readiness_of
from roles.agent.slots.reported import read_reported
from roles.agent.slots.slot import HostSlot, is_standby, is_suspended, read_slots


class HealthUrls(NamedTuple):
    """The app's address, and the readiness URL and page to request."""

    url_address: str
    readiness: str
    health_page: str


def main(machine: Machine, layout: Layout, pages: HealthUrls) -> Symptoms:
    slots = read_slots(machine.files, layout)
    if has_earlier_format(machine.files, layout):
        slots = [each.slot for each in instances(machine, layout)]
    serving = (slot for slot in slots if _has_visitors(machine.files, slot))
    found = [symptom for slot in serving for symptom in _symptoms(machine, slot, pages)]
    if not any(slot.state == "active" for slot in slots):
        found.append(Symptom("app", is_down=True, sentence=NOT_READY))
    return Symptoms(tuple(found))


def _has_visitors(files: Files, slot: HostSlot) -> bool:
    if slot.state != "draining":
        return slot.state == "active"
    # Skip a draining slot that is on standby. Such a slot gets no requests, because the active slot
    # serves the same sessions from Redis.
    #
    # Also skip a draining slot while it restarts (`is_suspended`), to avoid a false alarm. Such a
    # restart is planned: it moves the slot's remaining visitors to the new release.
    return not is_standby(files, slot) and not is_suspended(files, slot)


def _symptoms(machine: Machine, slot: HostSlot, pages: HealthUrls) -> Iterator[Symptom]:
    # Probe a draining slot with OPTIONS. A GET may create a session, which would keep the slot from
    # being stopped.
    is_active = slot.state == "active"
    method = "GET" if is_active else "OPTIONS"
    url = url_of(machine.files, slot, "Readiness", pages.readiness, pages.url_address)
    if readiness_of(machine.files, slot, url, machine.network.ask_from_loopback(url)).status != 200:
        yield Symptom(
            "app", is_active, NOT_READY if is_active else "the draining slot is not ready"
        )
        return
    # The settings may lack the context path, outside of which no request reaches the app's code.
    start_page = read_reported(machine.files, slot).start_page
    path = start_page if start_page and pages.health_page == "/" else pages.health_page
    page = f"http://{pages.url_address}:{slot.record.port}{path}"
    answer = machine.network.ask_from_loopback(page, method)
    if not answer.is_from_app:
        status = shown_status(answer.status)
        yield Symptom("app", is_active, f"a request to the {slot.state} slot gets {status}")
    # Ignore crashes from before the slot got its current release and settings.
    release = machine.files.status(f"{slot.files}/release")
    since = max(release.changed if release else 0, machine.clock.now() - CRASH_SECONDS)
    if (crashes := machine.systemd.restarts(slot.unit, since)) >= MANY_CRASHES:
        sentence = f"the {slot.state} slot has crashed {crashes} times within ten minutes"
        yield Symptom("app", is_down=False, sentence=sentence)
