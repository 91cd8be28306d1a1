"""Distinguishes the app's server blocks from other sites' blocks in the same nginx file.

The other sites must keep working when the kit takes over a hand-made site, undoes that takeover, or
retires the app.
"""

import re
from collections.abc import Collection, Iterable, Sequence

from roles.lb.editing import Edit
from roles.lb.existing_sites import WILDCARD_ADDRESSES, http_blocks, listens_of, names_of
from roles.lb.includes import NginxFiles, http_block
from roles.lb.syntax import Directive, parse

CONTENT = ("root", "alias", "proxy_pass", "fastcgi_pass", "uwsgi_pass", "scgi_pass", "grpc_pass")
DEFAULT_OPTIONS = {"default_server", "default"}
# nginx uses this port for a block without `listen`, and for a `listen` with only an address.
IMPLICIT_PORT = "80"


def servers_in(text: str) -> list[Directive]:
    return http_blocks(parse(text), "server")


def host_names(servers: Iterable[Directive]) -> set[str]:
    return {name.lower() for server in servers for name in names_of(server)} - {"_", ""}


def described(servers: Iterable[Directive]) -> str:
    """Return the blocks' host names for a message; for a block without a name, its ports."""
    names = (host_names([s]) or {f"port {each.port}" for each in listens_of(s)} for s in servers)
    return ", ".join(sorted(set[str]().union(*names)))


def claims(servers: Iterable[Directive]) -> set[tuple[str, str, int]]:
    """Return the host names, addresses and ports by which nginx chooses these blocks."""
    return {
        (name, "" if listen.address in WILDCARD_ADDRESSES else listen.address, listen.port)
        for server in servers
        for name in host_names([server]) or {""}
        for listen in listens_of(server)
    }


def overlapping(servers: Iterable[Directive], others: Iterable[Directive]) -> list[Directive]:
    """Return the `servers` that share a host name, address and port with one of `others`."""
    claimed = claims(others)
    return [each for each in servers if claims([each]) & claimed]


def other_sites(
    servers: Sequence[Directive], of_app: Collection[Directive], files: NginxFiles
) -> list[Directive]:
    """Return the server blocks in `servers` that serve a site other than the app.

    `of_app` lists the blocks that are already known to belong to the app.
    """
    app_names = host_names(of_app)
    app_names |= {n.removeprefix("www.") for n in app_names} | {f"www.{n}" for n in app_names}
    on_host = [*servers, *http_block(files).named("server")]
    other_names = host_names(each for each in on_host if not host_names([each]) & app_names)

    def is_other(server: Directive) -> bool:
        names = host_names([server])
        if any(server.below(*CONTENT)) and not names & host_names(of_app):
            return not (names & app_names and _redirect_targets(server))
        # Sites may share a block, such as an HTTPS redirect with `server_name app.com blog.com`.
        # The blog needs that block too. However, a block that redirects blog.com to app.com
        # belongs to the app alone.
        return bool(names & other_names) and not _redirect_targets(server) & app_names

    rest = [each for each in servers if each not in of_app]
    # A block without host names, such as a catch-all redirect to HTTPS, may serve any site. If any
    # of `servers` belongs to another site, return the nameless blocks too.
    has_others = any(map(is_other, rest))
    return [each for each in rest if is_other(each) or (has_others and not host_names([each]))]


def _redirect_targets(server: Directive) -> set[str]:
    values = (value for each in server.below("return", "rewrite") for value in each.values)
    return set(re.findall(r"://(\$?[\w.-]+)", " ".join(values)))


def socket_of(listen: Directive) -> str:
    """Return the same text for all spellings of a socket, such as `80`, `*` and `0.0.0.0:80`."""
    has_port = re.search(r"(^|:)\d+$", listen.value)
    socket = listen.value if has_port else f"{listen.value}:{IMPLICIT_PORT}"
    return re.sub(r"^(\*|0\.0\.0\.0):", "", socket)


def default_sockets(servers: Sequence[Directive]) -> set[str]:
    listens = (each for server in servers for each in server.named("listen"))
    return {socket_of(each) for each in listens if DEFAULT_OPTIONS.intersection(each.values)}


def explicit_default_edits(servers: Sequence[Directive], files: NginxFiles) -> list[Edit]:
    """Return edits that add `default_server` where one of `servers` is the implicit default.

    If no block on a socket has `default_server`, the first block that nginx loads is the default.
    The default block gets the requests for unknown host names. Moving that block to another file
    can change the loading order. Without these edits, another site could then become the default.
    """
    blocks_at: dict[str, list[Directive]] = {}
    on_host = http_block(files).named("server")
    for server in on_host:
        for socket in [socket_of(each) for each in server.named("listen")] or [IMPLICIT_PORT]:
            blocks_at.setdefault(socket, []).append(server)
    sockets = {
        socket
        for socket, blocks in blocks_at.items()
        if (own := overlapping(blocks, servers))[:1] == blocks[:1] and own != blocks
    }
    return marking_default(servers, sockets - default_sockets(on_host))


def marking_default(servers: Sequence[Directive], sockets: Collection[str]) -> list[Edit]:
    """Return edits that add `default_server` to the first of `servers` on each of `sockets`."""
    edits: dict[str, Edit] = {}
    for server in servers:
        if not server.named("listen") and not server.file:
            line = f" listen {IMPLICIT_PORT} default_server;"
            edits.setdefault(IMPLICIT_PORT, Edit(server.inside, server.inside, line))
        for listen in server.named("listen"):
            if not listen.file:
                end = listen.end - 1
                edits.setdefault(socket_of(listen), Edit(end, end, " default_server"))
    return [edit for socket, edit in edits.items() if socket in sockets]
