"""Facts about a load balancer's nginx."""

from base64 import b64decode
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from roles.engine.facts import all_of, by_name, content, fact, facts, flag, number, text
from roles.lb.backends import Backend
from roles.lb.existing_sites import NginxSite, NginxUpstream, read_nginx
from roles.lb.syntax import files_in
from roles.system.facts import SystemFacts


@dataclass(frozen=True)
class FoundServer:
    """A server in nginx's upstream; `address` includes the port."""

    address: str
    down: bool


def _server(value: str) -> FoundServer:
    address, mark = value.split()
    return FoundServer(address, mark == "down")


def _from_base64(values: Sequence[str]) -> str:
    return b64decode(values[0]).decode(errors="replace") if values else ""


def _in_nginx(kind: type[NginxSite] | type[NginxUpstream]) -> Any:
    """Declare a fact with the sites or upstreams in nginx's configuration."""

    def read(values: Any) -> tuple[Any, ...]:
        return tuple(found for found in read_nginx(_from_base64(values)) if isinstance(found, kind))

    return fact(read, "nginx_files")


@dataclass(frozen=True, kw_only=True)
class LbFacts(SystemFacts):
    """The state of nginx, the app's site and its upstream. Missing values are None or empty."""

    # The certificate on disk, and the certificate that nginx serves.
    certificate: bytes | None = content()
    shown_certificate: bytes | None = content()
    nginx_version: str | None = text()
    nginx_active: bool = flag("nginx", "active")
    worker_connections: int | None = number()
    worker_rlimit_nofile: int | None = number()
    nginx_sites: tuple[NginxSite, ...] = _in_nginx(NginxSite)
    nginx_upstreams: tuple[NginxUpstream, ...] = _in_nginx(NginxUpstream)
    # The text of nginx's configuration files, by path. If the operator's server blocks (the setting
    # nginx_site) have `include` directives, the included files are listed too.
    nginx_files: dict[str, str] = facts(
        lambda found: files_in(
            _from_base64(found.get("nginx_includes", ()))
            + _from_base64(found.get("nginx_files", ()))
        )
    )
    # The output of `nginx -T` as bytes, so that the kit can edit a file without changing the file's
    # encoding.
    nginx_output: bytes | None = content("nginx_files")
    # Whether the unmodified default site of Debian's package is enabled.
    debians_site: bool = flag()

    # Two checksums of the kit's nginx files: as they are on disk, and as nginx last loaded them.
    lb_installed: str | None = text()
    lb_loaded: str | None = text()
    # The site's files that have changed since nginx loaded them.
    edited_by_hand: tuple[str, ...] = all_of()
    # The checksum of the installed file that holds the server blocks from nginx_site.
    own_site_sum: str | None = text()
    # The version of the static files (the setting static_folder) that nginx serves, and all
    # versions that are on the host.
    static: str = text("")
    static_versions: tuple[str, ...] = all_of()
    balancing: str | None = text()
    upstream: tuple[FoundServer, ...] = all_of(read=_server)
    # The slots (JVM instances) listed in the upstream file; empty if a kit version without slots
    # wrote that file.
    backends: tuple[Backend, ...] = all_of("backend", Backend.parse)
    # The name of each session profile's cookie, by profile, once the site has swapped. The name is
    # "" if no JVM has reported it.
    cookie_of_profile: dict[str, str] = by_name()
    # Whether nginx still routes some visitors to an app that was started by hand, before the kit
    # adopted (took over) the site. `backends` omits such apps.
    has_adopted_backends: bool = flag()
    # The directives with which nginx chooses among those apps.
    old_upstream: tuple[str, ...] = all_of()
    # The state of the adoption: first "trial <deploy ID>", and "done" once that deploy has
    # confirmed the adoption. If the deploy dies during the trial, a service on the host restores
    # the hand-made site.
    adoption: str | None = text()
    # Whether the hold service, which delays requests during a restart, is installed but not
    # running.
    lacks_hold: bool = flag()
    # The checksum of the kit's hook for needrestart, and whether another hook is in its place.
    needrestart_hook: str | None = text()
    has_foreign_needrestart_hook: bool = flag()
    site_enabled: bool = flag()
    maintenance: bool = flag()
    # Whether the site redirects to HTTPS, which it always does if the kit has set up TLS.
    redirects_to_tls: bool = flag()

    @property
    def sends_to(self) -> frozenset[str]:
        """Return HOST:PORT of each backend for which nginx is proxying or delaying requests."""
        if not (self.nginx_active and self.site_enabled):
            return frozenset()
        held = {each.address for each in self.backends if each.held_by}
        return frozenset(held | {server.address for server in self.upstream if not server.down})
