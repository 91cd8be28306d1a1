"""Variants of the notes app, for Spring Boot 2.7 and 3.1."""

import re
from zipfile import ZipFile

from lab.topology import PROJECT

JOURNEY = [{"post": "/", "form": {"text": "{unique}"}}, {"get": "/", "shows": "{unique}"}]
PARTS = {
    "redis": "redis-|lettuce",
    "jdbc": "jdbc-|/h2-|HikariCP",
    "factory": "RedisConfig",
    "caches": "Prices",
    "jetty": "lib/(jetty-|websocket-|javax-websocket-|asm-)",
    "undertow": "lib/(undertow-|xnio-|wildfly-|jboss-)",
}


def notes(folder, boot, *parts):
    """Write the app with only these of its optional parts, and return its path."""
    (built,) = PROJECT.glob(f"tests/apps/notes/target/{boot}.*/notes.jar")
    file = folder / f"{'-'.join(['notes', boot, *parts])}.jar"
    others = "|".join(pattern for part, pattern in PARTS.items() if part not in parts)
    if {"jetty", "undertow"} & {*parts}:
        others += "|tomcat-embed-(core|websocket)"
    with ZipFile(built) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            if not re.search(others, item.filename):
                new.writestr(item, old.read(item))
    return file
