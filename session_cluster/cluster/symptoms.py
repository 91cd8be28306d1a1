"""Symptoms of an unhealthy host, as each role's health.sh reports them."""

from dataclasses import dataclass

SENTENCES = {
    "not_serving": "nginx does not serve the site",
    "request": "a request through nginx gets {0}",
    "errors": "{0} of the last {1} requests have failed",
    "page": "the last {0} requests for {1} {2} have failed",
    "not_ready_active": "the app is not ready",
    "not_ready_draining": "the draining slot is not ready",
    "slot_fails": "a request to the {0} slot gets {1}",
    "crashes": "the {0} slot has crashed {1} times within ten minutes",
    "no_answer": "Redis does not answer",
    "refuses_writes": "Redis refuses writes ({0})",
}


@dataclass(frozen=True)
class Symptom:
    """A role's problem on a host. Unless it `is_down`, only some visitors get errors."""

    role: str
    is_down: bool
    sentence: str

    @classmethod
    def parse(cls, value: str) -> "Symptom":
        degree, role, name, *details = value.split()
        shown = ("no answer" if each == "000" else each for each in details)
        return cls(role, degree == "down", SENTENCES[name].format(*shown))
