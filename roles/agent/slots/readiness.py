"""The readiness checks that run on an app server. Each returns an error message, or ""."""

from typing import NamedTuple

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import ProbeResponse
from roles.agent.slots.actuator import READINESS_ENDPOINT, has_default_readiness, url_of
from roles.agent.slots.description import read_description
from roles.agent.slots.environment_file import ACTUATOR, read_environment
from roles.agent.slots.migrating import (
    has_just_migrated,
    has_unfinished_migration,
    is_migrating,
    silence_limit,
)
from roles.agent.slots.reported import PATH, path_of, read_reported
from roles.agent.slots.slot import HostSlot

# A generous timeout, so that a busy server isn't mistaken for a dead one.
PROBE_SECONDS = 10
# How long to retry after an unexpected status below 500, such as 404. Spring opens its port only
# when the app has started, so a longer wait would rarely change the status. The brief retry is for
# apps that serve a placeholder page at first.
STATUS_RETRY_SECONDS = 3
# How often to read the log of a JVM that is past readiness_timeout because of a migration.
MIGRATION_LOOK_SECONDS = 2
READY, NOT_READY = ProbeResponse(200), ProbeResponse(503)


class Readiness(NamedTuple):
    """The currently configured readiness URL and start timeouts."""

    url_address: str
    readiness: str
    start_timeout: int
    readiness_timeout: int


def readiness_of(files: Files, slot: HostSlot, url: str, answer: ProbeResponse) -> ProbeResponse:
    """Return the response that determines whether the app is ready.

    Normally this is `answer`, the response from the readiness URL. But the default URL is an
    Actuator endpoint, which may be missing or require a login. The kit's Java library inside the
    app also reports readiness, and serves as the fallback. The library's report is returned as a
    response with status 200 or 503.
    """
    app, environment = read_description(files, slot), read_environment(files, slot.environment)
    if not app or not has_default_readiness(environment) or answer.status in (0, 503):
        return answer
    if app.actuator:
        # The JVM may have reported Actuator's path only after the request.
        is_at_url = url.endswith(path_of(app.actuator) + READINESS_ENDPOINT)
        if is_at_url and (answer.status == 200 or not answer.is_from_app):
            return answer
    return READY if app.is_ready else NOT_READY


def await_readiness(machine: Machine, slot: HostSlot, checks: Readiness) -> str:
    deadline = machine.clock.now() + checks.readiness_timeout
    retry_deadline: float | None = None
    requested_at = machine.clock.now()
    while machine.systemd.is_active(slot.unit):
        # The URL changes when the starting JVM reports Actuator's path.
        url = url_of(machine.files, slot, "Readiness", checks.readiness, checks.url_address)
        answer, now = machine.network.ask(url), machine.clock.now()
        readiness = readiness_of(machine.files, slot, url, answer)
        if readiness.status == 200:
            return ""
        retry_deadline = (
            (retry_deadline or now + STATUS_RETRY_SECONDS) if readiness.is_from_app else None
        )
        if retry_deadline and now >= retry_deadline:
            advice = _advice_for_status(answer.status)
            return (
                f"readiness: {_describe(url, answer)}, and waiting does not change that. {advice}"
            )
        if not retry_deadline and now >= deadline:
            if not _is_late_for_migration(machine, slot, checks.readiness_timeout):
                answered = _describe(url, answer) if readiness == answer else ""
                return _timeout_reason(machine, slot, checks.readiness_timeout, answered)
            deadline = now + MIGRATION_LOOK_SECONDS
        machine.clock.rest(requested_at)
        requested_at = machine.clock.now()
    return "start: the app did not stay up"


def _is_late_for_migration(machine: Machine, slot: HostSlot, timeout: int) -> bool:
    """The timeout doesn't run during a migration, and begins again when the last one has ended."""
    return is_migrating(machine, slot, timeout) or has_just_migrated(machine, slot, timeout)


def _timeout_reason(machine: Machine, slot: HostSlot, timeout: int, answered: str) -> str:
    """`answered` describes the readiness URL's response; "" if the library has reported instead."""
    if has_unfinished_migration(machine, slot):
        return (
            f"readiness: a migration has logged nothing for {silence_limit(timeout)} s. Look in "
            "the database for its statement, which may still run or wait for a lock. If it is "
            "only slow, set readiness_timeout to more than it needs."
        )
    if not answered:
        return (
            f"readiness: the app's start-up tasks have not ended in {timeout} s. Raise "
            "readiness_timeout; if one never ends, set readiness_path to a page."
        )
    return (
        f"readiness: {answered} for {timeout} s, while the JVM kept running. If the app is only "
        "slow to start, raise readiness_timeout."
    )


def probe(machine: Machine, slot: HostSlot, checks: Readiness) -> str:
    """Check that a running JVM responds with any status below 500.

    A 404 is accepted too, because the running release may predate the configured readiness path.
    """
    url = url_of(machine.files, slot, "Readiness", checks.readiness, checks.url_address)
    answers: list[ProbeResponse] = []

    def is_answered() -> bool:
        answers.append(readiness_of(machine.files, slot, url, machine.network.ask(url)))
        return answers[-1].is_from_app

    if machine.clock.wait_for(is_answered, PROBE_SECONDS):
        return ""
    return f"readiness: {_describe(url, answers[-1])} for {PROBE_SECONDS} s"


def unguarded_actuator(files: Files, slot: HostSlot) -> str:
    """Check that a started app has Actuator where nginx can block it, or on a port for loopback."""
    app, environment = read_description(files, slot), read_environment(files, slot.environment)
    # Without a host, the URL is on the app's port. The kit's variables enforce any other port.
    if not app or not app.actuator or not environment.note(ACTUATOR).startswith(":"):
        return ""
    port, path = app.actuator[1:].partition("/")[0], path_of(app.actuator)
    if port != str(slot.record.port):
        return (
            f"readiness: Actuator would be open to other hosts on port {port} "
            "(management.server.port). Set readiness_port to the port that it should use."
        )
    is_whole_site = f"{path}/" in ("/", read_reported(files, slot).start_page)
    if PATH.fullmatch(path) and not is_whole_site:
        return ""
    return (
        f"readiness: Actuator would be open to visitors at {path or '/'}. nginx can block only a "
        "path of its own, with letters, digits and . _ ~ -. Change "
        "management.endpoints.web.base-path, or set a separate port with readiness_port."
    )


def _describe(url: str, answer: ProbeResponse) -> str:
    if not answer.status:
        return f"{url} gave no answer"
    redirect = f" and redirects to {answer.location}" if answer.location else ""
    return f"{url} answered {answer.status}{redirect}"


def _advice_for_status(status: int) -> str:
    if status in (401, 403):
        reason = "The app requires a login there. "
    elif status == 404:
        reason = "The path must include the context path, and be at readiness_port if that is set. "
    elif 300 <= status < 400:
        reason = "That may lead to a login, or to https. "
    else:
        reason = ""
    return (
        f"{reason}Set readiness_path to a path that answers 200 over http without a login, or "
        "remove that setting: a Spring Boot app reports its readiness itself."
    )
