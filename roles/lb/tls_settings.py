"""Settings of the site's names and its certificate."""

from ipaddress import ip_address
from typing import Annotated, Any, Literal

import idna
from pydantic import AfterValidator, BeforeValidator, StringConstraints

from roles.engine.local_paths import LocalFile
from roles.engine.setting_types import RoleSettings, setting
from roles.engine.text_files import is_one_line
from roles.lb.tls_paths import TlsPaths

_LABEL = r"[a-z0-9]([a-z0-9-]*[a-z0-9])?"
Tls = Literal["off", "self_signed", "files", "acme"]
# Marks a path in tls_certificate or tls_key as a file on the load balancers, not on this machine.
ON_THE_HOST = "host:"
# The value of tls_certificate and tls_key when the kit can't determine their paths. For example,
# the operator's nginx configuration may have `ssl_certificate $file;`, or set the certificate in an
# included file.
KNOWN_TO_NGINX = ON_THE_HOST
# The ciphers for TLS 1.2. The kit configures neither the TLS 1.3 ciphers nor the curves, so
# additions to OpenSSL's defaults apply automatically.
TLS_CIPHERS = ":".join(
    [
        "ECDHE-ECDSA-AES128-GCM-SHA256",
        "ECDHE-RSA-AES128-GCM-SHA256",
        "ECDHE-ECDSA-AES256-GCM-SHA384",
        "ECDHE-RSA-AES256-GCM-SHA384",
        "ECDHE-ECDSA-CHACHA20-POLY1305",
        "ECDHE-RSA-CHACHA20-POLY1305",
    ]
)


def _idna_encoded(value: Any) -> Any:
    """Return a host name in the ASCII form that DNS uses."""
    if not isinstance(value, str):
        return value
    wildcard, name = ("*.", value[2:]) if value.startswith("*.") else ("", value)
    try:
        return wildcard + idna.encode(name.strip(), uts46=True).decode("ascii")
    except UnicodeError:
        return value


def is_address(name: str) -> bool:
    try:
        ip_address(name)
    except ValueError:
        return False
    return True


def _fits_nginx(path: str) -> str:
    if path.startswith(ON_THE_HOST) and ('"' in path or not is_one_line(path)):
        raise ValueError("a path on the load balancers without double quotes or control characters")
    return path


PemFile = Annotated[LocalFile, AfterValidator(_fits_nginx)]
ServerName = Annotated[
    str,
    BeforeValidator(_idna_encoded),
    StringConstraints(pattern=rf"^(\*\.{_LABEL}\.)?{_LABEL}(\.{_LABEL})*$", max_length=253),
]


class TlsSettings(RoleSettings):
    """The site's host names, and the source of its certificate."""

    server_names: list[ServerName] = setting(
        example=["shop.example", "www.shop.example"],
        accepts='host names in lower case, such as ["shop.example", "*.shop.example"]',
    )
    tls: Tls = setting(example="acme")
    tls_certificate: PemFile = setting(example="host:/etc/ssl/shop/fullchain.pem")
    tls_key: PemFile = setting(example="host:/etc/ssl/shop/privkey.pem")

    @property
    def paths(self) -> TlsPaths:
        return TlsPaths(self.app_name)

    @property
    def uses_tls(self) -> bool:
        return self.tls != "off"

    @property
    def site_host(self) -> str | None:
        """Return the site's first host name that isn't a wildcard; None if there is none."""
        return next((name for name in self.server_names if not name.startswith("*.")), None)

    @property
    def https_address(self) -> str | None:
        """Return an IP address for which the site offers HTTPS; None if it has only host names.

        Clients send no server name (SNI) for an address, so they get the certificate of the port's
        default server.
        """
        return next(filter(is_address, self.server_names), None) if self.uses_tls else None

    def certificate_files(self, kit_file: str) -> tuple[str, str]:
        """Return the paths of the certificate and the key on a load balancer.

        If the kit installs the certificate, it puts the certificate and the key into `kit_file`, so
        that path is returned twice. If only nginx knows the paths (KNOWN_TO_NGINX), both are "".
        """
        if not self.has_certificate_on_hosts:
            return kit_file, kit_file
        certificate, key = self.tls_certificate, self.tls_key
        return certificate.removeprefix(ON_THE_HOST), key.removeprefix(ON_THE_HOST)

    @property
    def has_certificate_on_hosts(self) -> bool:
        """Return whether the operator provides the certificate as a file on the load balancers."""
        return self.tls == "files" and self.tls_certificate.startswith(ON_THE_HOST)
