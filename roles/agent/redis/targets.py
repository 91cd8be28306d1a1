"""Logs in to the Redis that has an app's sessions."""

from typing import NamedTuple

from roles.agent.machine.connections import Endpoint
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Login, Redis, UnreachableError
from roles.agent.redis.host import LOOPBACK, RedisHost
from roles.agent.redis.layout import RedisLayout
from roles.agent.slots.environment_file import read_environment


class RedisTarget(NamedTuple):
    """A Redis and a login. The default is this host's Redis, with its administrator."""

    address: str = ""
    port: int = 0
    # If this isn't 0, the Sentinel at that port of this host names the address.
    sentinel_port: int = 0
    uses_tls: bool = False
    # The file with the CAs to trust, or "" to accept any certificate.
    trusted_file: str = ""
    # Whether the certificate must be for `address`. The system's CAs sign for anyone's server,
    # whereas the CA of the kit's own Redis only has to vouch for the group.
    checks_name: bool = False
    user: str = ""
    password: str = ""
    # A slot's environment file, from which to take the user and the password instead.
    login_file: str = ""


def redis_of(machine: Machine, layout: RedisLayout, target: RedisTarget, seconds: float) -> Redis:
    if not target.address:
        return RedisHost(machine, layout).redis(target.port, seconds)
    user, password = target.user, target.password
    if target.login_file:
        environment = read_environment(machine.files, target.login_file)
        user = environment.value("SPRING_DATA_REDIS_USERNAME")
        password = environment.value("SPRING_DATA_REDIS_PASSWORD")
    trusted = machine.files.text(target.trusted_file) if target.trusted_file else ""

    def at(address: str, port: int) -> Redis:
        endpoint = Endpoint(address, port, target.uses_tls, trusted, target.checks_name)
        return Redis(machine.network, Login(endpoint, user, password), seconds)

    if not target.sentinel_port:
        return at(target.address, target.port)
    if primary := at(LOOPBACK, target.sentinel_port).primary_of(layout.redis_group):
        return at(primary, target.port)
    raise UnreachableError("Sentinel names no primary")
