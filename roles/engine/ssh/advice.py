"""Advice on hosts that can't be connected."""

import re
from dataclasses import dataclass
from shlex import quote

from pyinfra.api import BaseStateCallback, Host, State
from pyinfra.api.exceptions import PyinfraError
from pyinfra.connectors.ssh_util import get_private_key

from roles.engine.errors import RefusedError
from roles.engine.pyinfra_internals import supply_private_key
from roles.engine.ssh.login_keys import read_special_key
from roles.engine.ssh.route import SSH_PORT, Route, Stop, read_route

# Texts of pyinfra's SSH connector and of paramiko below it.
NO_HOST_KEY = "No host key for"
CHANGED_KEY = "SSH host key error"
COMMAND_FAILED = re.compile(r"^Could not connect|ProxyCommand|protocol banner")
NO_CHANNEL = re.compile(r"ChannelException|opening channel|open channel")
LOGIN_REFUSED = re.compile(
    r"^Authentication error|No authentication methods available|No existing session"
)
# The key of the advice in a host's connector data.
ADVICE = "session_cluster_connection_advice"
NO_SESSION = "No existing session"
SILENCE = "no answer within the time-out"


@dataclass(frozen=True)
class Source:
    """The place in which a server's login and address are configured."""

    login: str = "ssh_user and ssh_key in the inventory"
    address: str = "ssh_hostname and ssh_port in the inventory"


def connection_advice(name: str, route: Route, error: str, way_is_open: bool) -> str:
    """Return advice on a host that could not be connected; `error` is the connector's.

    `way_is_open` tells whether there was a connection to the host, on which SSH failed.
    """
    if route.proxy_command and COMMAND_FAILED.search(error):
        return (
            f"The ProxyCommand of {name} failed ({error}): test it with ssh -v {route.end.name} "
            f"and fix it in {route.configuration}. It runs without a shell."
        )
    if way_is_open or not route.jumps:
        return _advice(name, route.end, Source(), error)
    jumps = [jump for jump in route.jumps if jump.address in error] or route.jumps
    names = " or ".join(jump.name for jump in jumps)
    if NO_CHANNEL.search(error):
        return (
            f"The jump host {names} can't connect to {name} at {route.end.address}, port "
            f"{route.end.port} ({error}): check that {name} runs, that no firewall blocks the jump "
            "host, and that the jump host's sshd allows forwarding (AllowTcpForwarding)."
        )
    return _jump_advice(jumps[0], names, route, error)


def unknown_jump_advice(route: Route) -> str | None:
    """Return advice on a jump host with an unknown host key; None if all keys are known.

    pyinfra would ask about the key once for each host behind it, even without a terminal.
    """
    for jump in route.jumps:
        if jump.is_unknown:
            return _jump_advice(jump, jump.name, route, NO_HOST_KEY)
    return None


def _jump_advice(jump: Stop, names: str, route: Route, error: str) -> str:
    source = Source(
        f"User and IdentityFile of {names} in {route.configuration}",
        f"HostName and Port of {names} in {route.configuration}",
    )
    return _advice(f"The jump host {names}", jump, source, error)


def _advice(name: str, stop: Stop, source: Source, error: str) -> str:
    address, port, file = stop.address, stop.port, stop.known_hosts[0]
    known_hosts = f"~/{quote(file[2:])}" if file.startswith("~/") else quote(file)
    if error.startswith(CHANGED_KEY):
        return (
            f"{name} has a different SSH host key than in {known_hosts}. If the host was "
            f"reinstalled, remove the old key (ssh-keygen -R {quote(stop.known_name)} -f "
            f"{known_hosts}) and add the new one after comparing it. Otherwise, someone may be "
            "intercepting the connection."
        )
    if NO_HOST_KEY in error:
        scan = f"ssh-keyscan {address}" if port == SSH_PORT else f"ssh-keyscan -p {port} {address}"
        return (
            f"{name} is not in {known_hosts}: add it ({scan} >> {known_hosts}) and compare its "
            "fingerprint with the host's own before you deploy."
        )
    if LOGIN_REFUSED.search(error):
        return f"{name} refuses the login: check {source.login}, or that an SSH agent has the key."
    if error.startswith("Could not resolve hostname"):
        return f"{name} has the hostname {address}, which does not resolve: check {source.address}."
    if error.startswith("Could not connect"):
        return (
            f"{name} does not answer at {address}, port {port}: check that it runs, that "
            f"{source.address} are right, and that no firewall blocks this machine."
        )
    return (
        f"{name} starts no SSH session at {address}, port {port} ({error}): check "
        f"{source.address}, and test it with ssh -v -p {port} {address}."
    )


class ConnectionErrors(BaseStateCallback):
    """Stores advice on hosts that could not be connected; pyinfra only logs the error."""

    @staticmethod
    def host_connect_error(state: State, host: Host, error: Exception) -> None:
        client = getattr(host.connector, "client", None)
        transport = client.get_transport() if client is not None else None
        # If a host sends nothing, paramiko reports the same error as for a refused login.
        is_silent = transport is not None and not transport.initial_kex_done
        reason = SILENCE if is_silent and NO_SESSION in str(error) else str(error)
        route = read_route(host.name, host.data.dict())
        is_open = transport is not None
        host.connector_data[ADVICE] = connection_advice(host.name, route, reason, is_open)


def refuse_unusable_routes(state: State) -> None:
    """Raise RefusedError for a host behind a jump host with an unknown key."""
    for host in filter(state.is_host_in_limit, state.inventory):
        if advice := unknown_jump_advice(read_route(host.name, host.data.dict())):
            raise RefusedError(f"Nothing was changed. {advice}")


def refuse_unusable_keys(state: State) -> None:
    """Raise RefusedError for a host whose key can't be read."""
    for host in state.inventory:
        key, password = host.data.get("ssh_key"), host.data.get("ssh_key_password")
        if not key or not state.is_host_in_limit(host):
            continue
        try:
            if key not in state.private_keys and (found := read_special_key(key, password)):
                supply_private_key(state, key, found)
            get_private_key(state, key, password)
        except (PyinfraError, OSError, ValueError, EOFError) as error:
            raise RefusedError(
                f"Nothing was changed. The ssh_key of {host.name} can't be used ({error}): set it "
                "to the path of a private key on this machine."
            ) from None
