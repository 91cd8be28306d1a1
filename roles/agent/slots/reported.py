"""The app's properties that the kit follows, as the library has found them in Spring's Environment.

The agent stores them with the slot's revision when it accepts a JVM. nginx's configuration thus
stays the same while that JVM is down, and the app can't change it later.
"""

import re
from dataclasses import dataclass, field
from math import ceil

from roles.agent.limits import DEFAULT_SESSION_SECONDS, MOST_UPLOAD_MB
from roles.agent.machine.files import Files
from roles.agent.slots.description import description_text
from roles.agent.slots.environment_file import ACTUATOR, Environment, read_environment
from roles.agent.slots.jvm_limits import session_seconds_in
from roles.agent.slots.slot import HostSlot

STORED_FILE = "reported"
LINE = re.compile(
    r"^(timeout|upload|shutdown|contextpath|startpage|actuator|displaced|cookieattribute [a-z-]+)"
    r" ([ -~]+)\n",
    re.MULTILINE,
)
# The accepted paths. They are inserted into nginx's configuration and passed to curl.
PATH = re.compile(r"(/[A-Za-z0-9._~-]+)*")
# The kit's value for a timeout of "never".
ENDLESS_SECONDS = 365 * 86_400
# Kit 0.8.0 read the limit from the JAR, and kept it in this note. Its JVMs report none.
UPLOAD_NOTE = "Upload limit in MB"


@dataclass(frozen=True, kw_only=True)
class ReportedProperties:
    """What a JVM has reported. 0 and None mean unknown."""

    session_seconds: int = DEFAULT_SESSION_SECONDS
    # The largest request body that the app accepts.
    upload_mb: int = 0
    # The time limit of each phase of Spring's shutdown.
    shutdown_seconds: int = 0
    # Without a trailing slash.
    context_path: str | None = None
    # The context path and the servlet's path, with a trailing slash.
    start_page: str | None = None
    # Actuator's path, if it shares the site's port.
    actuator: str | None = None
    # The properties of the session cookie, such as "max-age".
    cookie: dict[str, str] = field(default_factory=dict)
    # The Spring profiles that the kit has set, and the app's own if the default turns one off.
    active_profiles: str = ""
    displaced_profiles: tuple[str, ...] | None = None


def store_reported(files: Files, slot: HostSlot) -> None:
    lines = (found[0] for found in LINE.finditer(description_text(files, slot)))
    files.write(f"{slot.files}/{STORED_FILE}", "".join(lines))


def read_reported(files: Files, slot: HostSlot) -> ReportedProperties:
    environment = read_environment(files, f"{slot.files}/environment")
    return parse_reported(files.text(f"{slot.files}/{STORED_FILE}"), environment)


def parse_reported(text: str, environment: Environment) -> ReportedProperties:
    """Parse a description. The JVM's `environment` stands in for the lines that it lacks."""
    found = dict(LINE.findall(text))
    timeout, upload = _number(found.get("timeout")), _number(found.get("upload"))
    context_path, start_page = _path(found.get("contextpath")), _path(found.get("startpage"))
    return ReportedProperties(
        session_seconds=session_seconds_in(environment) if timeout is None else _finite(timeout),
        upload_mb=(_number(environment.note(UPLOAD_NOTE)) or 0) if upload is None else _mb(upload),
        shutdown_seconds=max(_number(found.get("shutdown")) or 0, 0),
        context_path=context_path,
        start_page=None if start_page is None else f"{start_page}/",
        actuator=_actuator(found.get("actuator", ""), environment.note(ACTUATOR)),
        cookie={key.split()[1]: value for key, value in found.items() if " " in key},
        active_profiles=environment.value("SPRING_PROFILES_ACTIVE"),
        displaced_profiles=_profiles(found.get("displaced")),
    )


def path_of(place: str) -> str:
    """Return the path of a place such as ":8080/actuator"; "" for the root."""
    return "".join(place.partition("/")[1:])


def unusable_start_page(files: Files, slot: HostSlot) -> str:
    """Return an error message if nginx and the health checks can't use the JVM's context path."""
    page = dict(LINE.findall(description_text(files, slot))).get("startpage")
    if page is None or _path(page) is not None:
        return ""
    return (
        f"readiness: the app's pages are at {page}, but nginx and the health checks need a path "
        "with only letters, digits and . _ ~ -. Change server.servlet.context-path, "
        "spring.mvc.servlet.path or spring.webflux.base-path."
    )


def _actuator(reported: str, configured: str) -> str | None:
    # Only a place without a host is on the site's port.
    return (_path(path_of(reported or configured)) or None) if configured.startswith(":") else None


def _path(text: str | None) -> str | None:
    path = text and text.removesuffix("/")
    return path if path is not None and PATH.fullmatch(path) else None


def _profiles(text: str | None) -> tuple[str, ...] | None:
    return None if text is None else tuple(name for name in text.split(",") if name != "-")


def _number(text: str | None) -> int | None:
    return int(text) if text and re.fullmatch("-?[0-9]{1,19}", text) else None


def _finite(timeout: int) -> int:
    return timeout if 0 < timeout < ENDLESS_SECONDS else ENDLESS_SECONDS


def _mb(size: int) -> int:
    # nginx rejects a limit that overflows, such as Long.MAX_VALUE plus its allowance.
    return ceil(size / 2**20) if 0 <= size <= 2**40 else MOST_UPLOAD_MB
