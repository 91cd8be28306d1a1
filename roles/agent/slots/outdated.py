"""Adapts an old revision (a release plus its settings) to the current host before a rollback.

A rollback reuses the environment file and systemd unit that were stored with the old revision.
These files may be outdated. For example, the unit may name a Java that has since been uninstalled.

`environment` and `unit` come from the old revision. `running` is the environment or unit of the
revision that is running now.
"""

import re

from roles.agent.machine.files import Files
from roles.agent.slots.environment import FALLBACK
from roles.agent.slots.environment_file import Environment

PROXIES, SECURE = "SERVER_TOMCAT_REMOTEIP_INTERNALPROXIES", "SERVER_SERVLET_SESSION_COOKIE_SECURE"


def with_current_network(
    environment: Environment, running: Environment, address: str
) -> Environment:
    """Update an old environment's address, trusted proxies and secure-cookie flag.

    The host's address and load balancers may have changed, and HTTPS may have been turned off.
    """
    environment = environment.with_replaced({"SERVER_ADDRESS": address})
    if proxies := running.value(PROXIES):
        environment = environment.with_variables({PROXIES: proxies})
    secure = (SECURE, FALLBACK + SECURE)
    if running.variables and not any(map(running.value, secure)):
        turned_on = [name for name in secure if environment.value(name) == "true"]
        return environment.without(lambda name: name in turned_on)
    return environment


def java_in(unit: str) -> str:
    found = re.search(r"^ExecStart=(/\S+)", unit, re.MULTILINE)
    return found[1] if found else ""


def missing_java(files: Files, unit: str) -> str:
    """Return the path of a unit's Java if it no longer exists, as after an OS upgrade; else ""."""
    return java if (java := java_in(unit)) and not files.exists(java) else ""


def with_installed_java(files: Files, unit: str, running: str) -> str:
    missing, java = missing_java(files, unit), java_in(running)
    return unit.replace(f"ExecStart={missing}", f"ExecStart={java}") if missing and java else unit
