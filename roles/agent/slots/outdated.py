"""What an old revision assumes about its host, compared with the revision that runs there now."""

import re

from roles.agent.machine.files import Files
from roles.agent.slots.environment import value_in, with_value, without_variable

PROXIES, SECURE = "SERVER_TOMCAT_REMOTEIP_INTERNALPROXIES", "SERVER_SERVLET_SESSION_COOKIE_SECURE"
ACCESS = re.compile(r'^(?!\w*REDIS)(\w*(?:PASSWORD|SECRET|TOKEN|KEY|URL))="', re.MULTILINE)


def for_todays_network(environment: str, running: str, address: str) -> str:
    """The host may have another address, other load balancers, or no HTTPS any more."""
    environment = with_value(environment, "SERVER_ADDRESS", address)
    if (proxies := value_in(running, PROXIES)) not in ("", value_in(environment, PROXIES)):
        environment = f'{without_variable(environment, PROXIES)}{PROXIES}="{proxies}"\n'
    if running and value_in(environment, SECURE) == "true" and not value_in(running, SECURE):
        return without_variable(environment, SECURE)
    return environment


def java_in(unit: str) -> str:
    found = re.search(r"^ExecStart=(/\S+)", unit, re.MULTILINE)
    return found[1] if found else ""


def missing_java(files: Files, unit: str) -> str:
    """Return a unit's Java if it is gone, as after an upgrade of the distribution."""
    return java if (java := java_in(unit)) and not files.exists(java) else ""


def with_installed_java(files: Files, unit: str, running: str) -> str:
    missing, java = missing_java(files, unit), java_in(running)
    return unit.replace(f"ExecStart={missing}", f"ExecStart={java}") if missing and java else unit


def other_access(environment: str, running: str) -> list[str]:
    """Return the names of passwords and URLs that have changed; only the user knows which work."""
    names = ACCESS.findall(environment)
    return [
        name for name in names if value_in(running, name) not in ("", value_in(environment, name))
    ]
