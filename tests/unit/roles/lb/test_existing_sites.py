"""Sites in an existing nginx, and their conflicts with the app's site."""

from collections.abc import Collection
from typing import Any

import pytest

from roles.engine.member import Member
from roles.lb.conflicts import nginx_clashes, ports_without_default
from roles.lb.existing_sites import NginxSite, NginxUpstream, read_nginx
from roles.lb.facts import LbFacts
from roles.lb.paths import LbPaths, nginx_default_file
from roles.lb.settings import LbSettings
from tests.unit.doubles.lb import lb_settings, site_text, upstream_text
from tests.unit.doubles.role import role_facts

BLOG = "/etc/nginx/sites-enabled/blog"


def read(text: str) -> list[NginxSite | NginxUpstream]:
    return list(read_nginx(f"# configuration file {BLOG}:\n{text}\n"))


def site(
    ports: set[int], default_at: set[int], *names: str, tls: Collection[int] = ()
) -> NginxSite:
    return NginxSite(
        file=BLOG,
        ports=frozenset(ports),
        default_at=frozenset(default_at),
        names=names,
        tls_at=frozenset(tls),
    )


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("server { listen 80; server_name a.org b.org; }", site({80}, set(), "a.org", "b.org")),
        ("server{listen 80 default_server;}", site({80}, {80})),
        ("server { listen [::]:81 ipv6only=on default; server_name _; }", site({81}, {81}, "_")),
        ("server { listen *:80; listen 0.0.0.0:443 ssl; }", site({80, 443}, set(), tls={443})),
        ("server { server_name a.org; }", site({80}, set(), "a.org")),
        ("server { listen *; listen [::]; }", site({80}, set())),
        ("server { listen 192.0.2.1:80 default_server; }", site(set(), set())),
        ("server { listen unix:/run/a default_server; listen a.org:80; }", site(set(), set())),
        (
            "server { # listen 80;\n listen \"80\"; server_name 'a.org'; }",
            site({80}, set(), "a.org"),
        ),
        ("http { server { listen 80; location / { if ($a) { return 1; } } } }", site({80}, set())),
        ("server { set $a ${b}; listen 80; return 200 '}'; }", site({80}, set())),
        ("upstream shop { server 192.0.2.1; }", NginxUpstream(BLOG, "shop")),
    ],
)
def test_sites_and_upstreams_are_read_as_by_nginx(
    text: str, found: NginxSite | NginxUpstream
) -> None:
    assert read(text) == [found]


@pytest.mark.parametrize(
    "text", ["", "}", "server {", "stream { server { listen 80; } }", "listen 80;", "upstream {}"]
)
def test_other_text_has_no_sites(text: str) -> None:
    assert read(text) == []


def test_blocks_are_assigned_to_their_files() -> None:
    text = "# configuration file /a:\nupstream b {}\n# configuration file /c d:\n\n"
    text += "# configuration file /e:\nupstream f {}\n"
    assert list(read_nginx(text)) == [NginxUpstream("/a", "b"), NginxUpstream("/e", "f")]


def refusal(
    text: str, file: str = BLOG, configured: LbSettings | None = None, **changes: Any
) -> str | None:
    found = list(read_nginx(f"# configuration file {file}:\n{text}\n"))
    changes["nginx_sites"] = tuple(block for block in found if isinstance(block, NginxSite))
    changes["nginx_upstreams"] = tuple(block for block in found if isinstance(block, NginxUpstream))
    clashes = nginx_clashes(configured or lb_settings(), role_facts(LbFacts, **changes))
    return "\n".join(clashes) or None


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("server { listen 80 default_server; server_name a.org; }", f"site {BLOG} is the default_"),
        ("server { listen 80; }", f"site {BLOG} has no server_name at port 80"),
        ("server { listen 80; server_name _; }", f"site {BLOG} has no server_name at port 80"),
        ("upstream image-studio {}", f"{BLOG} has an nginx upstream image-studio"),
        ("upstream image-studio-once {}", f"{BLOG} has an nginx upstream image-studio-once"),
    ],
)
def test_conflict_is_refused_with_name_of_file(text: str, words: str) -> None:
    message = refusal(text)
    assert message and words in message and "choose another" in message
    assert refusal(text, configured=lb_settings(http_port=8000, app_name="shop")) is None


@pytest.mark.parametrize(
    "text",
    [
        "server { listen 80; server_name a.org; }",
        "server { listen 8000 default_server; }",
        'server { listen 80; server_name ""; return 444; }',
        "server { listen 192.0.2.9:80 default_server; }",
        "upstream another {}",
    ],
)
def test_site_without_conflict_is_accepted(text: str) -> None:
    assert refusal(text) is None


@pytest.mark.parametrize("data", [{}, {"tls": "acme", "server_names": ["shop.example"]}])
def test_files_of_the_kit_are_no_conflict(data: dict[str, Any]) -> None:
    configured = lb_settings(**data)
    for file, text in {
        "/etc/nginx/sites-enabled/image-studio": site_text(
            configured, peers=[Member("lb2", "192.0.2.2")]
        ),
        "/etc/nginx/conf.d/image-studio-upstream.conf": upstream_text(configured, "ip_hash"),
    }.items():
        assert refusal(text, file) is None
        assert refusal(text, BLOG)


NAMED = {"server_names": ["shop.example", "*.shop.example"]}
SECURE = NAMED | {"tls": "self_signed"}
BY_ADDRESS = SECURE | {"server_names": ["shop.example", "192.0.2.1"]}


@pytest.mark.parametrize(
    ("text", "settings", "words"),
    [
        ("server { listen 80; server_name shop.example; }", NAMED, "has the name shop.example"),
        ("server { listen 80; server_name _; }", NAMED, "has no server_name at port 80"),
        ("server { listen 443; server_name a.org; }", SECURE, "does not use TLS at port 443"),
        ("server { listen 80 ssl; server_name a.org; }", NAMED, "uses TLS at port 80"),
        (
            "server { listen 80 proxy_protocol; server_name a.org; }",
            NAMED,
            "uses the PROXY protocol at port 80",
        ),
        (
            "server { listen 443 ssl; server_name shop.example; }",
            SECURE,
            "or choose another https_port.",
        ),
        (
            "server { listen 443 ssl default_server; server_name b.org; }",
            BY_ADDRESS,
            "TLS handshakes for 192.0.2.1",
        ),
    ],
)
def test_site_with_names_conflicts_by_name_or_protocol(
    text: str, settings: dict[str, Any], words: str
) -> None:
    message = refusal(text, configured=lb_settings(**settings))
    assert message and words in message and BLOG in message


@pytest.mark.parametrize(
    ("text", "settings"),
    [
        ("server { listen 80 default_server; server_name a.org; }", NAMED),
        ("server { listen 80 default_server; }", NAMED),
        ("server { listen 80; server_name b.org; }", NAMED),
        ("server { listen 443 ssl; server_name b.org; }", SECURE),
        ("server { listen 443 ssl; server_name b.org; }", BY_ADDRESS),
        ("server { listen 443; server_name shop.example; }", NAMED),
    ],
)
def test_sites_with_different_names_can_share_a_port(text: str, settings: dict[str, Any]) -> None:
    assert refusal(text, configured=lb_settings(**settings)) is None


@pytest.mark.parametrize(
    ("text", "settings", "ports"),
    [
        ("", {}, []),
        ("", NAMED, [80]),
        ("", SECURE, [80, 443]),
        ("", BY_ADDRESS, [80]),
        ("server { listen 80; server_name b.org; }", NAMED, [80]),
        ("server { listen 80 default_server; server_name b.org; }", NAMED, []),
        ("server { listen 443 ssl default_server; server_name b.org; }", SECURE, [80]),
    ],
)
def test_default_server_is_added_to_ports_without_one(
    text: str, settings: dict[str, Any], ports: list[int]
) -> None:
    found = [block for block in read(text) if isinstance(block, NginxSite)]
    own = NginxSite(
        file=nginx_default_file(80), ports=frozenset({80}), default_at=frozenset({80}), names=("_",)
    )
    reported = role_facts(LbFacts, nginx_sites=(own, *found))
    assert ports_without_default(lb_settings(**settings), reported) == ports


def test_unmodified_default_site_of_debian_is_no_conflict() -> None:
    text = "server { listen 80 default_server; listen [::]:80 default_server; server_name _; }"
    assert refusal(text, LbPaths.default_site_link, debians_site=True) is None
    message = refusal(text, LbPaths.default_site_link)
    assert (
        message and f"site {LbPaths.default_site_link} is the default_server of port 80" in message
    )
