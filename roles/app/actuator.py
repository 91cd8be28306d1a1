"""Derives the URLs of the app's readiness check and of Actuator from the settings.

The paths count only until a JVM has reported its own (roles/agent/slots/reported.py).
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, Any

from pydantic import BeforeValidator, StringConstraints

from roles.agent.slots.reported import PATH
from roles.app.spring import configured_values
from roles.engine.errors import RefusedError
from roles.engine.spelling import percent_encoded

CONTEXT_PATH = "server.servlet.context-path"
SERVLET_PATH = "spring.mvc.servlet.path"
PORT = "management.server.port"
MANAGEMENT_CONTEXT_PATH = "management.server.base-path"
ADDRESS = "management.server.address"
BASE_PATH = "management.endpoints.web.base-path"
# The Spring properties that affect the URL of the health checks.
HEALTH_URL_PROPERTIES = (CONTEXT_PATH, SERVLET_PATH, PORT, MANAGEMENT_CONTEXT_PATH, BASE_PATH)
LOOPBACK = "127.0.0.1"
# The accepted values of management.server.address. The health checks connect to Actuator's separate
# port through the loopback address, so Actuator must listen on that address.
REACHABLE = (LOOPBACK, "0.0.0.0", "::")
# The type of the setting readiness_path. The path is passed to curl, so the pattern rejects line
# breaks and the characters that curl would expand as globs, such as [ and {.
ReadinessPath = Annotated[
    str,
    StringConstraints(pattern=r"^(/[A-Za-z0-9/_.~%:@!,+-]*(\?[A-Za-z0-9/_.~%:@!,+=&-]*)?)?$"),
    BeforeValidator(percent_encoded),
]
Properties = tuple[Mapping[str, Any], ...]


@dataclass(frozen=True)
class Actuator:
    """Actuator's port and base path, and the path of the readiness check on that port.

    `has_own_port` is true if Actuator listens on a different port from the site.
    `binds_to_loopback` is true if the kit binds that port to the loopback address, because the
    operator has set no address. `site` is the path prefix of the site's pages, which is the
    `context_path` and the servlet's path. Neither has a trailing slash.
    """

    port: int
    base: str
    readiness: str
    has_own_port: bool = False
    binds_to_loopback: bool = False
    site: str = ""
    context_path: str = ""

    @property
    def urls(self) -> dict[str, str]:
        """The readiness and Actuator URLs, as stored in the app's environment file.

        A URL without a host, such as ":8080/actuator", refers to the app server's own address. This
        keeps the stored text the same on every server.
        """
        address = LOOPBACK if self.has_own_port else ""
        return {
            "readiness": f"{address}:{self.port}{self.readiness}",
            "actuator": f"{address}:{self.port}{self.base}",
        }


def find_actuator(
    app_port: int, readiness_port: int | None, readiness_path: str, *properties: Mapping[str, Any]
) -> Actuator:
    """Return Actuator's port and paths, as the settings and Spring's properties define them.

    Later mappings in `properties` override earlier ones. Raises RefusedError if the values are
    unusable or contradict each other.
    """
    port = _port(readiness_port, _configured(properties, PORT))
    has_own_port = port not in (None, app_port)
    base_path = _path(properties, BASE_PATH, "/actuator")
    context_path = _path(properties, CONTEXT_PATH)
    site = context_path + _path(properties, SERVLET_PATH)
    prefix = _path(properties, MANAGEMENT_CONTEXT_PATH) if has_own_port else site
    if not base_path and not has_own_port:
        raise RefusedError(
            f"{BASE_PATH} is '/': nginx can't tell Actuator from the site there, so it can't keep "
            "visitors out. Set another path, or a separate port with readiness_port."
        )
    return Actuator(
        port=port or app_port,
        base=prefix + base_path,
        readiness=readiness_path or f"{prefix}{base_path}/health/readiness",
        has_own_port=has_own_port,
        binds_to_loopback=has_own_port and not _has_address(properties),
        site=site,
        context_path=context_path,
    )


def _configured(properties: Properties, name: str) -> Any:
    return next(reversed(configured_values(name, *properties)), None)


def _port(readiness_port: int | None, configured: object) -> int | None:
    if configured is None:
        return readiness_port
    port = int(str(configured)) if re.fullmatch(r"\d{4,5}", str(configured)) else 0
    if not 1024 <= port <= 65535:
        raise RefusedError(
            f"{PORT} is {configured!r}: expected a number from 1024 to 65535, because the health "
            "checks need the port."
        )
    if readiness_port not in (None, port):
        raise RefusedError(
            f"readiness_port is {readiness_port} and {PORT} is {port}: they are the same port, so "
            "set only one of them."
        )
    return port


def _path(properties: Properties, name: str, default: str = "") -> str:
    configured = _configured(properties, name)
    # The JVM resolves a placeholder, and reports the path.
    if configured is None or "${" in str(configured):
        return default
    path = str(configured).removesuffix("/")
    if not PATH.fullmatch(path):
        raise RefusedError(
            f"{name} is {configured!r}: expected a path that starts with / and has only letters, "
            "digits and . _ ~ -, because nginx and the health checks need it."
        )
    return path


def _has_address(properties: Properties) -> bool:
    """Return whether the properties set the address of Actuator's port."""
    address = _configured(properties, ADDRESS)
    if address is not None and address not in REACHABLE:
        raise RefusedError(
            f"{ADDRESS} is {address!r}: expected {' or '.join(REACHABLE)}, because the health "
            "checks run on the server itself."
        )
    return address is not None
