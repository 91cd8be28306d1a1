"""Takes the site's ports, names and certificate from the operator's nginx file (nginx_site)."""

from collections.abc import Iterator
from contextlib import suppress
from posixpath import dirname, join

from pydantic import TypeAdapter, ValidationError

from roles.engine.errors import RefusedError
from roles.lb.existing_sites import Listen, http_blocks, names_of
from roles.lb.own_site import OwnSite, has_tls, public_listens
from roles.lb.paths import LbPaths
from roles.lb.settings import LbSettings
from roles.lb.syntax import Directive
from roles.lb.tls_settings import KNOWN_TO_NGINX, ON_THE_HOST, ServerName

NAME = TypeAdapter[str](ServerName)


def implied_settings(settings: LbSettings) -> dict[str, object]:
    """Return the settings that nginx_site implies; raises RefusedError for an unusable file."""
    own = settings.own_site
    if own is None:
        return {}
    if error := next(_site_errors(settings, own), None):
        raise RefusedError(error)
    main = own.app_servers[0]
    listens = [each for server in (main, *own.servers) for each in public_listens(server)]
    return {
        "http_port": _port(listens, settings.http_port, tls=False),
        "https_port": _port(listens, settings.https_port, tls=True),
        "proxy_protocol": any("proxy_protocol" in each.options for each in public_listens(main)),
        "server_names": settings.server_names or _names(settings, own),
        **(_certificate(main) if has_tls(main) and not settings.uses_tls else {}),
    }


def _port(listens: list[Listen], configured: int, tls: bool) -> int:
    return next((each.port for each in listens if ("ssl" in each.options) == tls), configured)


def _names(settings: LbSettings, own: OwnSite) -> list[str]:
    """Return the default for the setting server_names.

    The first name comes from the app's main server block, and the kit uses it for test requests.
    The remaining names come from the server blocks that need the kit's certificate.
    """
    others = [each for each in own.servers if settings.uses_tls and needs_certificate(each)]
    exact_names = [name for name in _host_names(own.app_servers[0]) if not name.startswith("*.")]
    return list(
        dict.fromkeys([*exact_names[:1], *(n for each in others for n in _host_names(each))])
    )


def _host_names(server: Directive) -> Iterator[str]:
    """Yield a block's server names, except for values such as `_` and regular expressions."""
    for name in names_of(server):
        with suppress(ValidationError):
            yield NAME.validate_python(name.removeprefix("."))


def offers_tls(server: Directive) -> bool:
    rejects_handshake = any(each.value == "on" for each in server.inherited("ssl_reject_handshake"))
    return has_tls(server) and not rejects_handshake


def needs_certificate(server: Directive) -> bool:
    return offers_tls(server) and not server.inherited("ssl_certificate")


def _certificate(server: Directive) -> dict[str, str]:
    names = {"tls_certificate": "ssl_certificate", "tls_key": "ssl_certificate_key"}
    paths = {
        setting: ON_THE_HOST + join(dirname(LbPaths.nginx_conf), each.value)
        for setting, name in names.items()
        for each in server.inherited(name)[:1]
        if "$" not in each.value
    }
    if len(paths) < len(names):
        paths = dict.fromkeys(names, KNOWN_TO_NGINX)
    return {"tls": "files", **paths}


def certificate_error(settings: LbSettings, own: OwnSite) -> str | None:
    """Return an error if the app's server block has HTTPS but no certificate, else None.

    The block may include or inherit its certificate from another nginx file on the host. The caller
    must therefore add the host's files to `own` first, with `own_site.with_host_files`.
    """
    main = own.app_servers[0]
    if settings.tls_certificate != KNOWN_TO_NGINX or not needs_certificate(main):
        return None
    return (
        f"{own.place(main)}: this server block has HTTPS but no ssl_certificate, nor have the "
        "files that it includes on this host: add ssl_certificate, or set tls (for example to "
        '"acme") so that the kit provides a certificate.'
    )


def _site_errors(settings: LbSettings, own: OwnSite) -> Iterator[str]:
    """Yield each reason why the kit can't use the file, which may still be valid for nginx."""
    for block in own.tree.below("server", "location", "if"):
        if block.inside and not block.end:
            yield f"{own.place(block)}: this {block.name} block is never closed; a }} is missing."
    for block in own.tree.named("http", "events"):
        yield (
            f"{own.place(block)}: expected only what belongs inside of nginx's http block, as in "
            f"the files of sites-available, but found `{block.name}`."
        )
    for block in http_blocks(own.tree, "upstream"):
        if block.value == own.app_name:
            yield f"{own.place(block)}: remove the upstream {own.app_name}, which the kit provides."
    if not own.app_servers:
        yield (
            f"nginx_site is {own.path!r}, but no server block there passes visitors to the app: "
            f"add `proxy_pass http://{own.app_name};` to a location."
        )
    else:
        yield from _tls_errors(settings, own, own.app_servers[0])


def _tls_errors(settings: LbSettings, own: OwnSite, main: Directive) -> Iterator[str]:
    files = [each.value for each in main.inherited("ssl_certificate")]
    if settings.uses_tls and not has_tls(main):
        yield (
            f'tls is "{settings.tls}", but the server block at {own.place(main)} has no HTTPS: add '
            "`listen 443 ssl;`, and the kit adds its certificate."
        )
    if settings.uses_tls and files and settings.certificate_files("")[0] not in files:
        yield (
            f'tls is "{settings.tls}", but the server block at {own.place(main)} has its own '
            "ssl_certificate: remove one of the two."
        )
