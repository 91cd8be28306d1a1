"""Settings of the load balancers."""

from typing import Annotated, Literal
from urllib.parse import unquote

from pydantic import AfterValidator, BeforeValidator, Field, StringConstraints

from roles.engine.durations import Seconds, duration_in
from roles.engine.local_paths import LocalFile
from roles.engine.setting_types import Network, Port, keys_as_text, setting
from roles.lb.own_routes import visitors_path
from roles.lb.own_site import OwnSite, read_own_site
from roles.lb.paths import LbPaths
from roles.lb.tls_settings import TlsSettings
from roles.lb.virtual_address import VirtualIpSettings

StickyBy = Literal["address", "cookie"]
Scheme = Literal["http", "https"]
DEFAULT_PORTS: dict[Scheme, int] = {"http": 80, "https": 443}


def _decoded(path: object) -> object:
    """Percent-decode a path, because nginx matches locations against the decoded request path."""
    return unquote(path, errors="surrogateescape") if isinstance(path, str) else path


AssetPath = Annotated[
    str,
    StringConstraints(pattern=r"^/(([A-Za-z0-9._~-]|[^\x00-\x9f\s])+/)+$"),
    BeforeValidator(_decoded),
]
# Duplicates are removed, because nginx rejects a duplicate location.
AssetPaths = Annotated[list[AssetPath], AfterValidator(lambda paths: list(dict.fromkeys(paths)))]
Endpoint = Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9-]+(/[A-Za-z0-9-]+)*$")]
HostPath = Annotated[
    str, StringConstraints(pattern=r"^/etc/nginx(/[A-Za-z0-9_@+-][A-Za-z0-9._@+-]*)+$")
]
# The statuses for which the kit has error pages.
PageStatus = Literal["413", "429", "502", "503"]
ErrorPages = Annotated[dict[PageStatus, LocalFile], BeforeValidator(keys_as_text)]


class LbSettings(TlsSettings, VirtualIpSettings):
    """Ports, proxies and limits of the site."""

    nginx_site: LocalFile = setting(example="nginx/shop.conf")
    static_folder: LocalFile = setting(example="frontend/dist")
    adopt_nginx: list[HostPath] = setting(
        example=["/etc/nginx/sites-enabled/shop"],
        accepts='files below /etc/nginx, such as ["/etc/nginx/sites-enabled/shop"]',
    )
    http_port: Port = setting(example=8000)
    https_port: Port = setting(example=8443)
    # The maximum of two years is enough for browsers' HSTS preload lists, which require one year.
    hsts_seconds: Annotated[int, duration_in("s", "0s", "730d")] = setting(example="365d")
    trusted_proxies: list[Network] = setting(example=["203.0.113.0/24"])
    proxy_protocol: bool = setting(example=True)
    sticky_by: StickyBy = setting(example="cookie")
    read_timeout: Seconds = setting(example="2min")
    asset_paths: AssetPaths = setting(
        example=["/assets/"], accepts='paths that start and end with /, such as ["/assets/"]'
    )
    public_endpoints: list[Endpoint] = setting(
        example=["info"], accepts='names of Actuator\'s endpoints, such as ["info"]'
    )
    error_pages: ErrorPages = setting(
        example={"503": "pages/503.html"},
        accepts='files for 413, 429, 502 or 503, such as {"503": "pages/503.html"}',
    )
    connections_per_address: Annotated[int, Field(ge=0, le=65_535)] = setting(example=100)
    uploads_per_address: Annotated[int, Field(ge=0, le=65_535)] = setting(example=20)
    maintenance: bool = setting(example=True)
    maintenance_bypass: list[Network] = setting(example=["203.0.113.0/24"])

    @property
    def paths(self) -> LbPaths:
        return LbPaths(self.app_name)

    @property
    def own_site(self) -> OwnSite | None:
        """The parsed nginx file that the setting nginx_site names; None if the setting is empty.

        Raises RefusedError if the file can't be read.
        """
        return read_own_site(self.nginx_site, self.app_name) if self.nginx_site else None

    def public_path(self, path: str) -> str:
        """Return the URL path that a visitor must request for the app to receive `path`.

        The two paths differ if the operator's nginx file (nginx_site) rewrites request paths.
        """
        return (self.own_site and visitors_path(self.own_site, path)) or path

    @property
    def scheme(self) -> Scheme:
        return "https" if self.uses_tls else "http"

    @property
    def visitor_port(self) -> int:
        return self.https_port if self.uses_tls else self.http_port

    @property
    def listen_ports(self) -> dict[int, bool]:
        """Return the ports of the load balancers, and whether each uses TLS."""
        plain = {self.http_port: False}
        return plain | {self.https_port: True} if self.uses_tls else plain
