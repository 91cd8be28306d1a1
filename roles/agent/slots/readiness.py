"""The health checks on an app server itself. Each returns how it has failed, or "" if it passed."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.machine.network import Answer
from roles.agent.slots.actuator import url_of
from roles.agent.slots.slot import Slot

# Generous, because a busy server isn't dead.
PROBE_SECONDS = 10
# Spring opens its port only when the app has started completely, so waiting doesn't change an
# answer. These seconds are for apps that let something else answer while they start.
FINAL_SECONDS = 3


class Checks(NamedTuple):
    """Today's settings for a start."""

    url_address: str
    readiness: str
    start_timeout: int
    readiness_timeout: int


def await_readiness(machine: Machine, slot: Slot, checks: Checks) -> str:
    url = url_of(machine.files, slot, "Readiness", checks.readiness, checks.url_address)
    deadline = machine.clock.now() + checks.readiness_timeout
    final: float | None = None
    while machine.systemd.is_active(slot.unit):
        asked = machine.clock.now()
        answer, now = machine.network.ask(url), machine.clock.now()
        if answer.status == 200:
            return ""
        final = (final or now + FINAL_SECONDS) if answer.is_from_app else None
        if final and now >= final:
            said = _describe(url, answer)
            return f"readiness: {said}, and waiting does not change that. {_cure(answer.status)}"
        if not final and now >= deadline:
            return f"readiness: {_describe(url, answer)} for {checks.readiness_timeout} s"
        machine.clock.rest(asked)
    return "start: the app did not stay up"


def probe(machine: Machine, slot: Slot, checks: Checks) -> str:
    """Check that a running slot answers, perhaps without the path that is configured now."""
    url = url_of(machine.files, slot, "Readiness", checks.readiness, checks.url_address)
    answers: list[Answer] = []

    def is_answered() -> bool:
        answers.append(machine.network.ask(url))
        return answers[-1].is_from_app

    if machine.clock.wait_for(is_answered, PROBE_SECONDS):
        return ""
    return f"readiness: {_describe(url, answers[-1])} for {PROBE_SECONDS} s"


def _describe(url: str, answer: Answer) -> str:
    if not answer.status:
        return f"{url} gave no answer"
    redirect = f" and redirects to {answer.location}" if answer.location else ""
    return f"{url} answered {answer.status}{redirect}"


def _cure(status: int) -> str:
    if status in (401, 403):
        return (
            "The app requires a login there: permit that path in its Spring Security configuration "
            "(nginx hides it from visitors), or set readiness_path to a path that needs no login."
        )
    if status == 404:
        return (
            "If the app has no Actuator, add it (spring-boot-starter-actuator), or set "
            "readiness_path to a path that answers 200. If the JAR has a built-in context path or "
            "base path, set readiness_path to the whole path; if it has management.server.port, "
            "set readiness_port."
        )
    if 300 <= status < 400:
        return (
            "If that is a login page, permit the path in the app's Spring Security configuration, "
            "and check that the app has Actuator (spring-boot-starter-actuator): missing pages may "
            "redirect to the login too. If that is https, let the app answer this path over http. "
            "Or set readiness_path to another path."
        )
    return "Set readiness_path to a path that answers 200 once the server can get requests."
