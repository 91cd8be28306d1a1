"""Keeps the app away from the site's mail servers and message brokers during the `check` command.

The app would otherwise send real mail, and its listeners would take the site's messages. Mail goes
to a local server that discards it. Brokers get an address at which nothing listens.
"""

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from roles.app.spring import application_json, canonical, flattened
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.processes import LOOPBACK
from session_cluster.commands.check.scratch import NOWHERE
from session_cluster.shared.cluster.message_servers import MAIL, NamedServer, message_servers
from session_cluster.shared.cluster.settings import Settings

JSON_VARIABLE = "SPRING_APPLICATION_JSON"
SCHEME = re.compile(r"([a-z][a-z+]*)://")
HOST = re.compile(r"(?i)(host([-_]?name)?|(?<!bootstrap[-_.])server)$")
SPRING_MAIL = canonical("spring.mail.host")
# The local mail server speaks only plain SMTP.
PLAIN_SMTP = {
    "spring.mail.protocol": "smtp",
    "spring.mail.ssl.enabled": "false",
    "spring.mail.ssl.bundle": "",
    "spring.mail.properties.mail.smtp.ssl.enable": "false",
    "spring.mail.properties.mail.smtp.starttls.required": "false",
    "spring.mail.properties.mail.smtp.socketFactory.class": "",
}
# By the prefix of a broker's properties, what lets an app start quickly without that broker.
WITHOUT_JMS = {"spring.jms.listener.auto-startup": "false"}
WITHOUT_BROKER = {
    "springrabbitmq": {
        "spring.rabbitmq.listener.simple.auto-startup": "false",
        "spring.rabbitmq.listener.direct.auto-startup": "false",
    },
    "springkafka": {
        "spring.kafka.listener.auto-startup": "false",
        "spring.kafka.admin.auto-create": "false",
        "spring.kafka.admin.fail-fast": "false",
        "spring.kafka.producer.properties.max.block.ms": "1000",
    },
    "springactivemq": WITHOUT_JMS,
    "springartemis": WITHOUT_JMS,
    "springpulsarclient": {"probe.without-pulsar": "true"},
}


@dataclass(frozen=True)
class LocalPorts:
    """The port of the server that discards mail, and a port at which nothing listens."""

    mail: int
    closed: int


def site_servers(site: Settings, checked: Settings) -> list[NamedServer]:
    """Return the app's mail servers and brokers, except those that --data names.

    `site` holds the deployed site's settings, and `checked` holds the same settings with the --data
    overrides applied. A server at localhost counts too: a local mail server delivers real mail.
    """
    artifact = read_artifact(checked.jar)
    deployed = message_servers(artifact, configuration_of(site))
    used = message_servers(artifact, configuration_of(checked))
    return [server for server in used if server in deployed]


def without_servers(
    settings: Settings, servers: Sequence[NamedServer], ports: LocalPorts
) -> Settings:
    """Return settings with which the app doesn't reach the `servers`."""
    if not servers:
        return settings
    configuration, values = configuration_of(settings), dict[str, str]()
    for server in servers:
        values |= _replacements(server, configuration, ports)
    replaced = set(map(canonical, values))
    # SPRING_APPLICATION_JSON outranks the JVM's options and all other settings.
    entry = configuration.entries.get(canonical(JSON_VARIABLE))
    given = application_json({JSON_VARIABLE: entry and entry.text})
    kept = {name: value for name, value in flattened(given) if canonical(name) not in replaced}
    # The app's code may read a variable such as SMTP_HOST directly, so replace variables too.
    variables = {name: value for name, value in values.items() if name.isidentifier()}
    variables[JSON_VARIABLE] = json.dumps(kept | values)
    return settings.model_copy(
        update={
            "app_environment": settings.app_environment | variables,
            "app_secrets": [name for name in settings.app_secrets if name not in variables],
        }
    )


def _replacements(
    server: NamedServer, configuration: Configuration, ports: LocalPorts
) -> dict[str, str]:
    """Return the properties that take the place of one server, in the form that the app expects."""
    name, key = server.entry.name, canonical(server.entry.name)
    if key == SPRING_MAIL:
        return {name: LOOPBACK, "spring.mail.port": str(ports.mail), **PLAIN_SMTP}
    port = ports.mail if server.kind == MAIL else ports.closed
    more = next((each for prefix, each in WITHOUT_BROKER.items() if key.startswith(prefix)), {})
    if scheme := SCHEME.search(server.value):
        return {name: f"{scheme[1]}://{LOOPBACK}:{port}", **more}
    if not HOST.search(name) or re.search(r":\d+$", server.value):
        return {name: f"{LOOPBACK}:{port}", **more}
    if port_entry := configuration.entries.get(canonical(HOST.sub("port", name))):
        return {name: LOOPBACK, port_entry.name: str(port), **more}
    # The port is a default, at which this machine may run a real server.
    return {name: NOWHERE, **more}


def replacement_notice(server: NamedServer) -> str:
    effect = "its mail is discarded" if server.kind == MAIL else "it can't publish messages"
    return (
        f"The app is kept from the {server.kind} of {server.entry.name} in {server.entry.source}, "
        f"so {effect}. To use a test server, name it with --data: docs/check.md."
    )
