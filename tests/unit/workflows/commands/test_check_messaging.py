"""`check` keeps the app away from the site's mail servers and message brokers."""

import json
import smtplib
import socket

import pytest

from session_cluster.commands.check import processes
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.mail_sink import mail_sink
from session_cluster.commands.check.messaging import LocalPorts, site_servers, without_servers
from session_cluster.commands.check.scratch import NOWHERE
from session_cluster.commands.check.settings import checked_site
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.jars import write_app

LIVE, MAIL_HOST = "live.invalid", "spring.mail.host"


def checked(folder, packaged="", site=(), data=(), libraries=()):
    """Return the configuration with which the check starts the app."""
    given = {"app_jar": str(write_app(folder / "a.jar", *libraries, application=packaged))}
    given |= dict(site)
    settings = cluster(**given | dict(data)).settings
    servers = site_servers(cluster(**given).settings, settings)
    return configuration_of(without_servers(settings, servers, LocalPorts(mail=2525, closed=9)))


@pytest.mark.parametrize(
    ("name", "value", "replacement"),
    [
        (MAIL_HOST, LIVE, "127.0.0.1"),
        (MAIL_HOST, "localhost", "127.0.0.1"),
        ("shop.smtp.host", LIVE, NOWHERE),
        ("spring.rabbitmq.host", LIVE, NOWHERE),
        ("spring.rabbitmq.addresses", f"amqps://me:sesame@{LIVE}/shop", "amqps://127.0.0.1:9"),
        ("spring.kafka.bootstrap-servers", f"{LIVE}:9092,b.{LIVE}:9092", "127.0.0.1:9"),
        ("spring.kafka.consumer.bootstrap-servers[0]", f"{LIVE}:9092", "127.0.0.1:9"),
        ("spring.kafka.properties[bootstrap.servers]", f"{LIVE}:9092", "127.0.0.1:9"),
        ("spring.cloud.stream.kafka.binder.brokers", LIVE, "127.0.0.1:9"),
        ("spring.activemq.broker-url", f"failover:(tcp://{LIVE}:61616)", "tcp://127.0.0.1:9"),
        ("spring.artemis.broker-url", f"tcp://{LIVE}:61616", "tcp://127.0.0.1:9"),
        ("spring.pulsar.client.service-url", f"pulsar://{LIVE}:6650", "pulsar://127.0.0.1:9"),
        ("spring.pulsar.admin.service-url", f"http://{LIVE}", "http://127.0.0.1:9"),
        ("spring.activemq.broker-url", "vm://localhost", "vm://localhost"),
        ("jhipster.mail.base-url", "https://shop.example", "https://shop.example"),
        ("shop.broker.url", "https://stocks.example", "https://stocks.example"),
    ],
)
def test_only_mail_servers_and_brokers_are_replaced(tmp_path, name, value, replacement):
    assert checked(tmp_path, f"{name}={value}").value(name) == replacement


@pytest.mark.parametrize(
    "site",
    [
        {"spring_properties": {"spring": {"mail": {"host": LIVE}}}},
        {"app_environment": {"SPRING_MAIL_HOST": LIVE}},
        {"app_environment": {"SMTP_HOST": LIVE}},
        {"app_environment": {"SPRING_APPLICATION_JSON": json.dumps({MAIL_HOST: LIVE})}},
        {"app_secrets": ["SPRING_MAIL_HOST"]},
        {"app_java_opts": f"-D{MAIL_HOST}={LIVE}"},
    ],
)
def test_no_setting_outranks_the_replacement(tmp_path, monkeypatch, site):
    monkeypatch.setenv("SPRING_MAIL_HOST", LIVE)
    found = checked(tmp_path, f"{MAIL_HOST}=${{SMTP_HOST:}}\nspring.mail.port=587", site)
    assert found.value("spring.mail.port") == "2525"
    assert not [name for name in found.entries if LIVE in found.value(name)]


def test_broker_that_the_app_expects_at_localhost_is_replaced(tmp_path):
    found = checked(tmp_path, libraries=["spring-kafka-3.3.0"])
    assert found.value("spring.kafka.bootstrap-servers") == "127.0.0.1:9"
    assert found.value("spring.kafka.listener.auto-startup") == "false"


@pytest.mark.parametrize("host", ["test.invalid", LIVE])
def test_server_that_is_named_with_data_is_used(tmp_path, host):
    data = {"spring_properties": {"spring.rabbitmq.host": host}}
    found = checked(tmp_path, f"spring.rabbitmq.host={LIVE}\n{MAIL_HOST}={LIVE}", data=data)
    assert (found.value("spring.rabbitmq.host"), found.value(MAIL_HOST)) == (host, "127.0.0.1")


def test_mail_is_accepted_by_the_checks_own_server(tmp_path):
    jar = write_app(tmp_path / "a.jar", application=f"{MAIL_HOST}={LIVE}")
    with mail_sink() as port:
        found = configuration_of(checked_site(str(jar), "", [], True, port).settings)
        assert (found.value(MAIL_HOST), found.value("spring.mail.port")) == ("127.0.0.1", str(port))
        with smtplib.SMTP("127.0.0.1", port, "localhost", timeout=10) as client:
            for _ in range(2):
                assert client.sendmail("a@shop.example", "b@shop.example", "a\n.\nQUIT\n") == {}


def test_mail_server_starts_although_the_unused_ports_have_closed_connections(monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as earlier:
        monkeypatch.setattr(processes, "PORTS", [earlier.getsockname()[1]])
        with socket.create_connection(earlier.getsockname()):
            # The side that closes first keeps the port in TIME_WAIT.
            earlier.accept()[0].close()
    with mail_sink() as port, smtplib.SMTP("127.0.0.1", port, "localhost", timeout=10) as client:
        assert client.noop()[0] == 250
