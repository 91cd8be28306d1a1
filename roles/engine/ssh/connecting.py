"""Opens pyinfra's SSH connection to a host, and explains connection failures to the user.

OpenSSH resolves the host's configuration and connects through jump hosts. paramiko runs the SSH
session.
"""

import shlex
import socket
from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from os.path import expanduser, isfile
from typing import Any

from paramiko import (
    AuthenticationException,
    BadHostKeyException,
    PasswordRequiredException,
    SSHClient,
    SSHException,
    Transport,
)
from paramiko.agent import AgentRequestHandler
from pyinfra.api import BaseStateCallback, Host, Inventory, State
from pyinfra.api.exceptions import ConnectError
from pyinfra.connectors.ssh import SSHConnector
from pyinfra.connectors.sshuserclient.client import get_missing_host_key_policy

from roles.engine.errors import RefusedError
from roles.engine.pyinfra_internals import save_new_keys_in
from roles.engine.ssh.authentication import Authentication, inventory_key, read_key
from roles.engine.ssh.known_hosts import HostKeyPolicy, KnownHost, RevocationError
from roles.engine.ssh.prompts import PROMPTS
from roles.engine.ssh.route import SshRoute, read_route, unsupported_connector
from roles.engine.ssh.spare_shells import ClientWithSpareShells
from roles.engine.ssh.transport import ProxyError, open_socket

# The keys under which `host.connector_data` stores connection error messages. `LAST_ADVICE` is set
# after each failed attempt. `ADVICE` is set only when pyinfra stops retrying, and so marks the host
# as unreachable.
ADVICE, LAST_ADVICE = "session_cluster_connection_advice", "session_cluster_last_advice"
# Maps a key of ssh_paramiko_connect_kwargs to the pyinfra setting that the key overrides.
SETTING_OF_OPTION = {
    "username": "ssh_user",
    "port": "ssh_port",
    "password": "ssh_password",
    "passphrase": "ssh_key_password",
    "allow_agent": "ssh_allow_agent",
    "look_for_keys": "ssh_look_for_keys",
}
# The keys of ssh_paramiko_connect_kwargs that supply credentials. If any of them is set, paramiko's
# built-in authentication replaces the kit's `Authentication` class.
CREDENTIAL_OPTIONS = ("pkey", "key_filename", "gss_auth", "gss_kex")
ADDRESS_SETTINGS = "ssh_hostname and ssh_port in the inventory"


def connect(host: Host, data: Mapping[str, Any]) -> SSHClient:
    """Return an SSH client that is logged in to the host. `data` holds pyinfra's ssh_* settings.

    pyinfra doesn't retry after a ConnectError. After other errors, it retries up to
    ssh_connect_retries times.
    """
    overrides = data["ssh_paramiko_connect_kwargs"] or {}
    data = {
        **data,
        **{name: overrides[key] for key, name in SETTING_OF_OPTION.items() if key in overrides},
    }
    route, times_asked = read_route(host.name, data), PROMPTS.times_asked
    try:
        return _connect(host, route, data)
    except (ConnectError, SSHException, EOFError):
        # Retry once if the user was prompted during the attempt, for example for a passphrase. A
        # prompt blocks all connections of this process, so the attempt may have timed out while the
        # user was typing.
        if PROMPTS.times_asked == times_asked:
            raise
    return _connect(host, route, data)


def _connect(host: Host, route: SshRoute, data: Mapping[str, Any]) -> SSHClient:
    known, authentication = KnownHost(route), Authentication(route, data)
    client = ClientWithSpareShells()
    save_new_keys_in(expanduser(route.known_hosts[0]), client)
    options: dict[str, Any] = {
        "hostname": route.address,
        "port": route.port,
        "username": route.user,
        "timeout": host.state.config.CONNECT_TIMEOUT,
        **(data["ssh_paramiko_connect_kwargs"] or {}),
    }
    if not any(map(options.get, CREDENTIAL_OPTIONS)):
        options.setdefault("auth_strategy", authentication)
    factory = options.get("transport_factory") or Transport
    options["transport_factory"] = partial(_transport_for, known, factory)
    try:
        for_new = get_missing_host_key_policy(data["ssh_strict_host_key_checking"])
        client.set_missing_host_key_policy(HostKeyPolicy(known, for_new))
        options["sock"] = options.get("sock") or open_socket(route, options["timeout"])
        client.connect(**options)
    except (OSError, SSHException, EOFError) as error:
        client.close()
        host.connector_data[LAST_ADVICE] = _advice(host.name, route, error, authentication)
        if isinstance(error, AuthenticationException | BadHostKeyException | RevocationError):
            raise ConnectError(f"SSH error ({error})") from None
        raise
    transport = client.get_transport()
    assert transport is not None
    transport.set_keepalive(int(route.option("serveraliveinterval", "0")))
    if data["ssh_forward_agent"]:
        AgentRequestHandler(transport.open_session())
    return client


def _transport_for(
    known: KnownHost, factory: Callable[..., Transport], connection: socket.socket, **options: Any
) -> Transport:
    """Return a transport that asks the host for the same type of key as ssh would."""
    transport = factory(connection, **options)
    security = transport.get_security_options()
    security.key_types = known.algorithms(security.key_types)
    return transport


def _advice(name: str, route: SshRoute, error: Exception, authentication: Authentication) -> str:
    address, port = route.address, route.port
    test = f"test it with {shlex.join([*route.ssh, '-v', route.name])}."
    if isinstance(error, ProxyError):
        jump = route.option("proxyjump")
        way = f"the jump host {jump}" if jump else "its ProxyCommand"
        return f"{name} can't be reached through {way} in {route.configuration} ({error}): {test}"
    if isinstance(error, BadHostKeyException):
        return changed_key_advice(name, route)
    if isinstance(error, RevocationError):
        return f"The SSH host key of {name} is refused: {error}"
    if "No host key for" in str(error):
        return (
            f"{name} is not in {_known_hosts_in_shell(route)}: run `session-cluster host-keys "
            "INVENTORY` with your inventory file, and compare the fingerprint with the host's own. "
            "Then confirm the key, or, without a terminal, repeat that command with --add."
        )
    if isinstance(error, AuthenticationException):
        if keys := authentication.too_many_keys:
            return (
                f"{name} hangs up after too many rejected keys (MaxAuthTries), and the SSH agent "
                f"has {keys}. Name the right key with ssh_key in the inventory, or with "
                f"IdentityFile in your SSH configuration. Also check ssh_user ({route.user})."
            )
        if locked := authentication.locked_files:
            return (
                f"{name} refuses the login, and the passphrase of {locked[0]} is missing or wrong: "
                "type it in a terminal, or load the key into an SSH agent with ssh-add."
            )
        return (
            f"{name} refuses the login: check ssh_user and ssh_key in the inventory, or that an "
            "SSH agent has the key."
        )
    if isinstance(error, socket.gaierror):
        return (
            f"{name} has the hostname {address}, which does not resolve: check {ADDRESS_SETTINGS}."
        )
    if isinstance(error, OSError):
        return (
            f"{name} does not answer at {address}, port {port}: check that it runs, that "
            f"{ADDRESS_SETTINGS} are right, and that no firewall blocks this machine."
        )
    # paramiko reports "No existing session" if the host sends nothing.
    reason = str(error).replace("No existing session", "no answer within the time-out")
    return (
        f"{name} starts no SSH session at {address}, port {port} ({reason or 'it hangs up'}): "
        f"check {ADDRESS_SETTINGS}, and test it with ssh -v -p {port} {address}."
    )


def changed_key_advice(name: str, route: SshRoute) -> str:
    file = _known_hosts_in_shell(route)
    return (
        f"{name} has a different SSH host key than in {file}. If the host was reinstalled, remove "
        f"the old key (ssh-keygen -R {shlex.quote(route.known_name)} -f {file}) and add the new "
        "one after comparing it. Otherwise, someone may be intercepting the connection."
    )


def _known_hosts_in_shell(route: SshRoute) -> str:
    file = route.known_hosts[0]
    return f"~/{shlex.quote(file[2:])}" if file.startswith("~/") else shlex.quote(file)


class ConnectionErrors(BaseStateCallback):
    """Marks a host as unreachable once pyinfra has made its last attempt to connect."""

    @staticmethod
    def host_connect_error(state: State, host: Host, error: Exception) -> None:
        host.connector_data[ADVICE] = host.connector_data.get(LAST_ADVICE, f"{host.name}: {error}")


def refuse_other_connectors(inventory: Inventory) -> None:
    for host in inventory:
        if not issubclass(host.connector_cls, SSHConnector):
            raise unsupported_connector(host.name)


def refuse_unusable_logins(state: State) -> None:
    """Raise RefusedError for a host whose SSH configuration or ssh_key can't be read."""
    for host in filter(state.is_host_in_limit, state.inventory):
        if not issubclass(host.connector_cls, SSHConnector):
            continue
        data = host.data.dict()
        read_route(host.name, data)
        with suppress(PasswordRequiredException):
            if (key := inventory_key(data)) and not read_key(key):
                problem = "has no private key" if isfile(key) else "is not a file"
                raise RefusedError(
                    f"Nothing was changed. The ssh_key of {host.name} can't be used ({key} "
                    f"{problem}): set it to the path of a private key on this machine."
                )
