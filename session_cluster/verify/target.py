"""Reads a cluster from its inventory and connects to its hosts, without a deploy."""

import os
import shlex
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path

import testinfra
from testinfra.host import Host

from roles.agent.queries import shown_certificate
from roles.engine.agent import call_of
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from roles.engine.member import InventoryHost, Member, url_address
from roles.engine.scripts import script_text
from roles.engine.ssh.login import SshLogin, write_login
from roles.engine.ssh.prompts import ssh_folder
from roles.engine.ssh.sudo import SUDO_ADVICE, sudo_password
from roles.engine.without_python import with_query_results
from session_cluster.shared.cluster.cluster import Cluster, build_cluster
from session_cluster.shared.cluster.facts import parse_facts
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.cluster.validation import refuse_own_data
from session_cluster.verify.root import SshWithPassword


@dataclass(frozen=True)
class Target:
    """A cluster, its hosts in the inventory, and their SSH logins."""

    cluster: Cluster
    hosts: Mapping[str, InventoryHost]
    logins: Mapping[str, SshLogin]

    @property
    def paths(self) -> Paths:
        return self.cluster.settings.paths

    @cached_property
    def connections(self) -> dict[str, Host]:
        return {name: self._connection(name, login) for name, login in self.logins.items()}

    def _connection(self, name: str, login: SshLogin) -> Host:
        name_in_url, options = url_address(login.route.name), {"ssh_config": str(login.config)}
        sudo = bool(self.hosts[name].data.get("_sudo"))
        if sudo and login.sudo_password:
            return Host(SshWithPassword(name_in_url, login.sudo_password, timeout=5, **options))
        return testinfra.get_host(f"ssh://{name_in_url}", sudo=sudo, timeout=5, **options)

    def host(self, member: Member) -> Host:
        """Return testinfra's connection to a member; its commands run as root."""
        return self.connections[member.name]

    def ask(self, member: Member, script: Script, variables: Mapping[str, str]) -> list[str]:
        """Run a kit script as root and return its output lines; [] if the connection fails."""
        sudo = bool(self.hosts[member.name].data.get("_sudo"))
        shell = partial(self.logins[member.name].output, sudo=sudo)
        try:
            return list(with_query_results(shell(script_text(script, variables)), variables, shell))
        except ConnectionError:
            return []

    def visible_address(self, member: Member) -> str:
        """Return a member's address for URLs, as this machine's SSH configuration resolves it."""
        return url_address(self.logins[member.name].route.address)

    def visitors_address(self, lb: Member) -> str:
        """Return the address that visitors use: the virtual IP, or else the address of `lb`."""
        virtual_ip = self.cluster.settings.virtual_ip
        return url_address(virtual_ip) if virtual_ip else self.visible_address(lb)

    def visitors_certificate(self, lb: Member) -> bytes | None:
        """Return the TLS certificates that the site may present to visitors; None without TLS.

        With a virtual IP, any load balancer may respond, so all their certificates are included.
        """
        if not (self.cluster.settings.virtual_ip and self.cluster.settings.uses_tls):
            return self.certificate(lb)
        return b"".join(self.certificate(each) or b"" for each in self.cluster.lb)

    def certificate(self, lb: Member) -> bytes | None:
        """Return the site's certificate on a load balancer, with its chain; None without TLS.

        The certificate file may also contain the private key. Only the certificates are extracted,
        so the key never leaves the host. Raises RefusedError if there is no certificate yet.
        """
        settings = self.cluster.settings
        if not settings.uses_tls:
            return None
        if lb.name not in self._certificates:
            file, _ = settings.certificate_files(self.paths.certificate_file)
            certificates = shlex.quote("/^-----BEGIN CERT/,/^-----END CERT/p")
            command = f"sed -n {certificates} {shlex.quote(file)}"
            pem = (
                self.host(lb).run(command).stdout if file else self._certificate_from_handshake(lb)
            )
            if not pem:
                place = file or f"port {settings.https_port}"
                raise RefusedError(
                    f"{lb.name} has no certificate at {place}: deploy with the same settings first."
                )
            self._certificates[lb.name] = f"{pem.strip()}\n".encode()
        return self._certificates[lb.name]

    def _certificate_from_handshake(self, lb: Member) -> str:
        """Return the certificate that nginx presents in a TLS handshake.

        This is the fallback for when the kit doesn't know the certificate's path. That can happen
        if the user supplies the server block (the setting `nginx_site`), and `ssl_certificate` is
        set in another nginx file.
        """
        settings = self.cluster.settings
        handshake = shown_certificate.Handshake(
            str(settings.https_port), settings.site_host or "", settings.proxy_protocol
        )
        facts = parse_facts(self.ask(lb, *call_of(shown_certificate.main, handshake)))
        return (facts.shown_certificate or b"").decode()

    @cached_property
    def _certificates(self) -> dict[str, bytes]:
        return {}

    def visitor_addresses(self, member: Member) -> list[str]:
        """Return the source IP addresses for the test visitors' connections to a load balancer.

        The addresses belong to this machine. Each is in a different network, so that the load
        balancer treats the visitors as different clients.
        """
        return list(self.hosts[member.name].data.get("visitor_addresses", []))

    def connect(self) -> list[str]:
        """Connect to all hosts in parallel; return an error message for each unreachable one."""
        return connect_all(self.logins)

    def root_errors(self) -> list[str]:
        """Return an error message for each host on which commands don't run as root."""
        with ThreadPoolExecutor(len(self.connections)) as pool:
            results = pool.map(lambda host: host.run("id -un"), self.connections.values())
        return [
            f"Commands on {name} don't run as root ({(result.stderr or result.stdout).strip()}). "
            f"{SUDO_ADVICE}"
            for name, result in zip(self.connections, results, strict=True)
            if result.stdout.split()[-1:] != ["root"]
        ]

    def hang_up(self) -> None:
        for login in self.logins.values():
            login.hang_up()


def connect_all(logins: Mapping[str, SshLogin]) -> list[str]:
    with ThreadPoolExecutor(len(logins)) as pool:
        errors = zip(logins, pool.map(SshLogin.connect, logins.values()), strict=True)
        return [f"{name} can't be reached over SSH: {error}" for name, error in errors if error]


def read_target(
    inventory: str, data: Sequence[str], folder: Path, environment: Mapping[str, str] | None = None
) -> Target:
    """Read an inventory like pyinfra, with the overrides in `data`, without connecting to a host.

    The SSH configurations are written to `folder`. Raises RefusedError for invalid settings.
    """
    refuse_own_data(data)
    all_hosts = read_inventory(inventory, data, environment)
    cluster = build_cluster(all_hosts)
    hosts = [host for host in all_hosts if host.name not in cluster.without]
    logins = write_logins(hosts, folder, os.environ if environment is None else environment)
    return Target(cluster, {host.name: host for host in hosts}, logins)


def write_logins(
    hosts: Sequence[InventoryHost], folder: Path, environment: Mapping[str, str]
) -> dict[str, SshLogin]:
    logins = {}
    for number, host in enumerate(hosts):
        # Write a separate SSH configuration for each host, because two hosts may have the same
        # `ssh_hostname` with different ports.
        password = sudo_password(host.name, host.data, environment)
        logins[host.name] = write_login(host, folder / f"ssh_config_{number}", password)
    return logins


@contextmanager
def open_target(
    inventory: str, data: Sequence[str] = (), environment: Mapping[str, str] | None = None
) -> Iterator[Target]:
    """Provide the `Target` of an inventory, and close the SSH connections when the block ends.

    Raises RefusedError for invalid settings.
    """
    with ssh_folder() as folder:
        target = read_target(inventory, data, Path(folder), environment)
        try:
            yield target
        finally:
            target.hang_up()
