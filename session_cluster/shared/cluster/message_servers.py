"""Recognizes mail servers and message brokers in an app's properties."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration, PropertyEntry
from roles.app.dependencies import has_library
from roles.app.spring import canonical

MAIL, BROKER = "mail server", "message broker"
# For each kind, patterns for the end of a property's name (see `_plain_name`) and for its value.
# They also cover an app's own properties, such as SMTP_HOST, but no link such as mail.base-url.
NAMES = {
    MAIL: re.compile(r"(mail|smtps?|imaps?|pop3s?)(host|hostname|server)$"),
    BROKER: re.compile(
        r"(rabbit|rabbitmq|rabbitmqstream|amqp|kafka|activemq|artemis|jms|mqtt|stomp|relay|broker)"
        r"(host|hostname|addresses|servers?|brokers|ur[il])$|bootstrapservers?$|binderbrokers$"
    ),
}
URLS = {
    MAIL: re.compile(r"(smtp|imap|pop3)s?://"),
    BROKER: re.compile(r"(amqps?|pulsar(\+ssl)?|mqtts?|nats|stomp)://"),
}
# Matches a broker inside the JVM, a switch, a link, and a list of objects.
NO_SERVER = re.compile(r"(?i)vm:|(true|false)$|https?:|\[\{")
PULSAR_ADMINISTRATION = canonical("spring.pulsar.admin.service-url")
SPRING_DEFAULT = "Spring's defaults"


@dataclass(frozen=True)
class NamedServer:
    """A property that names a server. `value` may contain a password."""

    kind: str
    entry: PropertyEntry
    value: str


@dataclass(frozen=True)
class Client:
    """A library that connects to localhost unless a property names its broker."""

    libraries: tuple[str, ...]
    name: str
    default: str
    embedded_brokers: tuple[str, ...] = ()


CLIENTS = {
    "springrabbitmq": Client(("spring-rabbit-",), "spring.rabbitmq.host", "localhost"),
    "springkafka": Client(("spring-kafka-",), "spring.kafka.bootstrap-servers", "localhost:9092"),
    "springpulsar": Client(
        ("spring-pulsar-",), "spring.pulsar.client.service-url", "pulsar://localhost:6650"
    ),
    "springactivemq": Client(
        ("activemq-client-",),
        "spring.activemq.broker-url",
        "tcp://localhost:61616",
        embedded_brokers=("activemq-broker-",),
    ),
    "springartemis": Client(
        ("artemis-jakarta-client-", "artemis-jms-client-"),
        "spring.artemis.broker-url",
        "tcp://localhost:61616",
        embedded_brokers=("artemis-server-",),
    ),
}


def message_servers(artifact: Artifact, configuration: Configuration) -> list[NamedServer]:
    """Return the mail servers and brokers that the app would connect to."""
    named = [
        NamedServer(kind, entry, value)
        for name, entry in configuration.entries.items()
        if (value := configuration.value(name)) and (kind := _kind(entry.name, value))
    ]
    return [*named, *_default_brokers(artifact, configuration, named)]


def _plain_name(name: str) -> str:
    """Return a canonical name without brackets, and without the index of a list's element."""
    return re.sub(r"[][]", "", canonical(name)).rstrip("0123456789")


def _kind(name: str, value: str) -> str | None:
    if canonical(name) == PULSAR_ADMINISTRATION:
        return BROKER
    if NO_SERVER.match(value):
        return None
    by_value = (kind for kind, pattern in URLS.items() if pattern.search(value))
    by_name = (kind for kind, pattern in NAMES.items() if pattern.search(_plain_name(name)))
    return next(by_value, None) or next(by_name, None)


def _default_brokers(
    artifact: Artifact, configuration: Configuration, named: list[NamedServer]
) -> Iterator[NamedServer]:
    for prefix, client in CLIENTS.items():
        is_configured = configuration.value(client.name) or any(
            canonical(each.entry.name).startswith(prefix) for each in named
        )
        is_embedded = has_library(artifact, *client.embedded_brokers)
        if has_library(artifact, *client.libraries) and not (is_configured or is_embedded):
            entry = PropertyEntry(client.name, client.default, SPRING_DEFAULT)
            yield NamedServer(BROKER, entry, client.default)
