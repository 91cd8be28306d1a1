"""nginx's files, checked by a static analyser."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from roles.engine.member import Member
from roles.lb.backends import Balancing
from roles.lb.facts import LbFacts
from roles.lb.nginx_features import host_nginx
from roles.lb.site import render_default
from tests.unit.doubles.analysed_nginx import Finding, analyse, write_whole
from tests.unit.doubles.lb import lb_settings, site_text, upstream_text
from tests.unit.doubles.role import role_facts

VERSIONS = ("1.22.1", "1.26.3")


@dataclass(frozen=True)
class Waiver:
    """A finding to ignore, and why the kit's files are correct anyway."""

    plugin: str
    message: str
    because: str
    versions: tuple[str, ...] = VERSIONS

    def covers(self, finding: Finding) -> bool:
        return self.plugin == finding.plugin and self.message in finding.reason


WAIVERS = (
    Waiver(
        "missing_resolver",
        "'proxy_pass' uses a variable",
        "the variables contain names of upstreams in the same files, which need no DNS",
    ),
    Waiver(
        "regex_redos",
        "Nested quantifier detected",
        "each repetition matches one /, its first character: a path matches in one way only",
    ),
    Waiver(
        "add_header_redefinition",
        '"set-cookie" dropped',
        "nginx's own pages come from no app server, so they need no affinity cookie",
    ),
    Waiver(
        "add_header_redefinition",
        '"set-cookie", "strict-transport-security" dropped',
        "on nginx's own pages, the header could replace a stronger policy of the app",
    ),
    Waiver(
        "hsts_header",
        "No Strict-Transport-Security header found",
        "without hsts_seconds, the header is left to the app",
    ),
    Waiver(
        "return_bypasses_allow_deny",
        "do not restrict access",
        "`allow all` restricts nothing. It lifts the server block's rules for the CA",
    ),
    Waiver(
        "try_files_is_evil_too",
        "without open_file_cache",
        "a CA sends a few requests in two months, and a cache would hide a new challenge",
    ),
    Waiver(
        "low_keepalive_requests",
        "at least 1000",
        "upstreams that must not keep connections say so in the way that all versions accept",
    ),
    Waiver("nginx_cves", "CVE-2026-9256", "a bug in `rewrite`, which the kit's files don't use"),
    Waiver(
        "nginx_cves",
        "CVE-2025-23419",
        "a bug with client certificates, which the kit's files don't use",
        ("1.22.1",),
    ),
)

NAMED = {"server_names": ["shop.example", "*.shop.example"]}
FILES = {"tls_certificate": "host:/etc/ssl/site.pem", "tls_key": "host:/etc/ssl/site.key"}
SECURE = {**NAMED, "tls": "files", **FILES, "hsts_seconds": 31_536_000}
PROXIES = {"trusted_proxies": ["203.0.113.0/24", "2001:db8::/32"]}
STICKY = {"session_profile": "sticky"}
ACME = {"server_names": ["shop.example"], "tls": "acme"}
SITES: dict[str, tuple[Balancing, dict[str, Any]]] = {
    "http": ("round_robin", {}),
    "names": ("round_robin", NAMED),
    "https": ("round_robin", SECURE),
    "https-without-hsts": ("round_robin", {**SECURE, "hsts_seconds": 0}),
    "acme": ("round_robin", ACME),
    "by-cookie": ("cookie", {**SECURE, **STICKY, "sticky_by": "cookie"}),
    "by-address": ("ip_hash", STICKY),
    "proxies": ("round_robin", PROXIES),
    "proxies-and-names": ("round_robin", {**SECURE, **PROXIES}),
    "proxy-protocol": ("round_robin", {**NAMED, **PROXIES, "proxy_protocol": True}),
    "assets": ("round_robin", {"asset_paths": ["/assets/", "/static/"]}),
    "bypass": ("round_robin", {**NAMED, "maintenance_bypass": ["192.0.2.0/24"]}),
    "no-limits": ("round_robin", {"connections_per_address": 0, "uploads_per_address": 0}),
}


def rendered(version: str, balancing: Balancing, settings: Mapping[str, Any]) -> dict[str, str]:
    """Return all of nginx's files for a site by name."""
    configured = lb_settings(**settings)
    peers = [Member("lb2", "192.0.2.2")]
    features = host_nginx(role_facts(LbFacts, nginx_version=version))
    maintenance = "maintenance_bypass" in settings
    named = configured.server_names
    defaults = {
        f"default-{port}.conf": render_default(configured, features, port)
        for port in (configured.listen_ports if named else ())
    }
    return defaults | {
        "upstream.conf": upstream_text(configured, balancing),
        "site.conf": site_text(configured, features, maintenance, ["/shop/actuator"], peers),
    }


@pytest.mark.parametrize("version", VERSIONS)
def test_analyser_reports_only_findings_with_waivers(tmp_path: Path, version: str) -> None:
    found = analyse(
        version,
        *(write_whole(tmp_path / name, rendered(version, *site)) for name, site in SITES.items()),
    )
    waivers = [waiver for waiver in WAIVERS if version in waiver.versions]
    unexplained = [each for each in found if not any(waiver.covers(each) for waiver in waivers)]
    assert not unexplained, "\n\n".join(map(str, unexplained))
    unused = [waiver for waiver in waivers if not any(map(waiver.covers, found))]
    assert not unused


@pytest.mark.parametrize(
    ("valid", "broken", "plugin"),
    [
        ("Host $image_studio_host;", "Host $http_host;", "host_spoofing"),
        ("location /_errors/ {", "location /_errors {", "alias_traversal"),
        ("TLSv1.2 TLSv1.3", "TLSv1 TLSv1.2", "weak_ssl_tls"),
    ],
)
@pytest.mark.thorough
def test_analyser_detects_broken_file(tmp_path: Path, valid: str, broken: str, plugin: str) -> None:
    files = rendered(VERSIONS[0], *SITES["https"])
    assert valid in files["site.conf"]
    files["site.conf"] = files["site.conf"].replace(valid, broken)
    found = analyse(VERSIONS[0], write_whole(tmp_path / "broken", files))
    assert plugin in {finding.plugin for finding in found}
