"""Copies how the old site's nginx chose among the app's instances.

The old app's session IDs don't name an instance. So a visitor finds their session only if the kit's
nginx makes the same choice as before. Where it can't, the plan says who may lose a session.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache
from ipaddress import ip_address

from roles.agent.queries import resolve_name
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError
from roles.engine.member import Member, url_address
from roles.engine.replies import NoReply, reply_in
from roles.engine.templates import render
from roles.lb.completed_site import KITS_HEADERS, sets_real_ip
from roles.lb.existing_sites import LISTEN_ADDRESS_PATTERN, PORT
from roles.lb.includes import http_block
from roles.lb.old_files import adopted_files, remaining_files
from roles.lb.own_site import with_host_files
from roles.lb.syntax import Directive, parse, word
from session_cluster.features.adoption.old_site.targets import VARIABLE, target_of
from session_cluster.shared.cluster.connections import CONNECTIONS_SCRIPT
from session_cluster.shared.run.gathering import FACTS_TIMEOUT
from session_cluster.shared.run.run import Run

LOOPBACK = "127.0.0.1"
REAL_IP_TEMPLATE = "nginx/sites-available/site/real-ip.conf.j2"
# The directives of an upstream block that don't choose a server.
NOT_A_METHOD = re.compile(r"server|zone|keepalive\w*|resolver\w*|check\w*")
# The options of a `server` line that influence the choice.
COPIED_OPTION = re.compile(r"weight=\d+|backup")
ADDRESS_VARIABLES = {"remote_addr", "binary_remote_addr"}
ANY_VISITOR = "Any visitor's session in the old app may be lost, because"


@dataclass(frozen=True)
class OldUpstream:
    """The directives that choose among the old app's instances, and the plan's warnings.

    Without `lines`, nginx applies ip_hash to `adopt_apps`.
    """

    lines: tuple[str, ...] = ()
    risks: tuple[str, ...] = ()


@dataclass(frozen=True)
class Peer:
    """One address of a `server` line. nginx hashes over peers, so `localhost` may count twice."""

    server: Directive
    # ADDRESS:PORT of the instance. It is the same for the IPv4 and IPv6 addresses of one host.
    instance: str
    is_up: bool

    @property
    def line(self) -> str:
        options = [*filter(COPIED_OPTION.fullmatch, self.server.values[1:]), "max_fails=0"]
        # The old nginx hashed again after a refused connection, whereas the kit's would try the new
        # app. `down` makes it hash again too.
        return f"server {word(self.instance)} {' '.join(options)}{'' if self.is_up else ' down'};"


def read_old_upstreams(run: Run) -> tuple[dict[Member, Sequence[str]], list[str]]:
    """Return each load balancer's directives, and sentences on who may lose a session."""
    lbs = [lb for lb in run.cluster.lb if adopted_files(run.settings, run.facts(lb))]
    found = {lb: UpstreamReader(run, lb).read() for lb in lbs}
    risks = [risk for each in found.values() for risk in each.risks]
    if len({each.lines for each in found.values()}) > 1:
        risks.append(
            f"Sessions of visitors who change between {' and '.join(lb.name for lb in lbs)} may "
            "be lost, because the old upstreams there differ."
        )
    return {lb: each.lines for lb, each in found.items()}, list(dict.fromkeys(risks))


class UpstreamReader:
    """Reads the old upstream of one load balancer; raises RefusedError if that host fails."""

    def __init__(self, run: Run, lb: Member) -> None:
        self._run, self._lb, self._settings = run, lb, run.settings
        self._http = http_block(tuple(run.facts(lb).nginx_files.items()))
        self._addresses = cache(self._resolve)

    def read(self) -> OldUpstream:
        routes, has_one_app = self._routes(), len(self._settings.adopt_apps) == 1
        peers = {block: self._peers(block) for block in dict.fromkeys(routes.values())}
        running = {peer.instance for each in peers.values() for peer in each if peer.is_up}
        if has_one_app and all(map(self._is_adopted, running)):
            return OldUpstream()
        if not running:
            reason = f"nginx on {self._lb.name} has no upstream that reaches adopt_apps"
            return OldUpstream(risks=(f"{ANY_VISITOR} {reason}.",))
        copies = [self._copy(each, block, peers[block]) for each, block in routes.items()]
        risks = [risk for each in copies for risk in each.risks]
        if len({each.lines for each in copies}) > 1:
            names = " and ".join(block.value for block in peers)
            risks.append(
                f"{ANY_VISITOR} the old site uses {names}, and the kit follows only the first."
            )
        if unlisted := sorted(each for each in running if not self._is_adopted(each)):
            risks.append(
                f"Sessions on {' and '.join(unlisted)}, which adopt_apps doesn't name, may be lost."
            )
        return OldUpstream(copies[0].lines, tuple(risks))

    def _routes(self) -> dict[Directive, Directive]:
        """Return the upstream block of each proxy_pass to the old app, with `location /` first."""
        blocks = {each.value: each for each in self._http.named("upstream")}
        sites = (e for e in self._http.named("server") if e.file in self._settings.adopt_nginx)
        passes = (each for site in sites for each in site.below("proxy_pass"))
        routes = {}
        for each in sorted(passes, key=lambda e: (e.around("location") or e).values != ["/"]):
            if target := target_of(each):
                host = word(target.host)
                implicit = parse(f"upstream {host} {{ server {host}; }}").children[0]
                block = blocks.setdefault(target.host, implicit)
                if any(map(self._leads_to_app, block.named("server"))):
                    routes[each] = block
        return routes

    def _leads_to_app(self, server: Directive) -> bool:
        name, port = _name_and_port(server)
        return any(each.endswith(f":{port}") for each in self._settings.adopt_apps) and any(
            self._is_adopted(f"{url_address(each)}:{port}") for each in self._addresses(name)
        )

    def _is_adopted(self, instance: str) -> bool:
        host, _, port = instance.rpartition(":")
        spellings = {host, self._lb.url_address} if host == LOOPBACK else {host}
        if host in (lb.url_address for lb in self._run.cluster.lb):
            spellings.add(LOOPBACK)
        return any(f"{each}:{port}" in self._settings.adopt_apps for each in spellings)

    def _peers(self, block: Directive) -> list[Peer]:
        peers = []
        for server in block.named("server"):
            name, port = _name_and_port(server)
            found, is_down = self._addresses(name), "down" in server.values[1:]
            if not found:
                # A Unix socket, or a name that nginx's own test will reject.
                peers.append(Peer(server, server.value, not is_down))
            ipv4 = {each for each in found if ":" not in each}
            for address in found:
                instance = f"{min(ipv4) if len(ipv4) == 1 else url_address(address)}:{port}"
                peers.append(Peer(server, instance, not is_down and self._is_open(address, port)))
        return peers

    def _copy(self, proxy_pass: Directive, block: Directive, peers: list[Peer]) -> OldUpstream:
        running = [each for each in peers if each.is_up]
        in_use = [each for each in running if "backup" not in each.server.values[1:]] or running
        if len({each.instance for each in in_use}) == 1:
            return OldUpstream((f"server {word(in_use[0].instance)} max_fails=0;",))
        methods = [each for each in block.children if not NOT_A_METHOD.fullmatch(each.name)]
        # If a block has several methods, nginx uses the last one.
        method = methods[-1] if methods else Directive(["round robin"])
        if obstacle := _obstacle(method, proxy_pass):
            risk = f"{ANY_VISITOR} the upstream {block.value} {obstacle}."
            return OldUpstream((*(each.line for each in peers), "ip_hash;"), (risk,))
        lines, risks = list[str](), list(self._key_risks(method, proxy_pass))
        for server in block.named("server"):
            own = [each for each in peers if each.server is server]
            if len({each.instance for each in own if each.is_up}) > 1:
                risks.append(f"{ANY_VISITOR} the addresses of {server.value} have no fixed order.")
            if method.values[1:] == ["consistent"]:
                # This method hashes the servers as they are written, so a name must stay a name.
                if len({each.is_up for each in own}) == 1:
                    own = [replace(own[0], instance=server.value)]
                else:
                    risks.append(
                        f"{ANY_VISITOR} the upstream {block.value} hashes consistently, and the "
                        "app listens on only some addresses of a server's name."
                    )
            lines += (each.line for each in own)
        # nginx accepts `backup` only above a hashing method.
        return OldUpstream((*lines, f"{' '.join(map(word, method.words))};"), tuple(risks))

    def _key_risks(self, method: Directive, proxy_pass: Directive) -> Iterator[str]:
        variables = _variables(method)
        session_cookie = f"cookie_{self._settings.session_cookie or 'JSESSIONID'}".lower()
        if method.name == "ip_hash" or ADDRESS_VARIABLES.intersection(variables):
            if {_real_ip(each) for each in self._new_locations()} != {_real_ip(proxy_pass)}:
                yield (
                    "Sessions of visitors who come through a proxy may be lost, "
                    "because trusted_proxies or nginx_site changes the address that nginx hashes."
                )
        elif variables and session_cookie not in variables:
            yield (
                f"Sessions of visitors who send no ${variables[0]}, or whose value changes, may "
                "be lost, because nginx chooses their instance by it."
            )

    def _new_locations(self) -> Iterator[Directive]:
        """Yield the blocks that will decide a visitor's address after the adoption."""
        settings = self._settings
        assert settings.own_site
        files = remaining_files(settings, self._run.facts(self._lb))
        for each in with_host_files(settings.own_site, files).passes:
            if settings.trusted_proxies and not sets_real_ip(each.server):
                yield parse(render(REAL_IP_TEMPLATE, settings=settings))
            else:
                yield each.location

    def _resolve(self, name: str) -> Sequence[str]:
        if not name:
            return []
        with suppress(ValueError):
            return [LOOPBACK if ip_address(name).is_unspecified else str(ip_address(name))]
        call = call_of(resolve_name.main, resolve_name.HostName(name))
        reply = reply_in(resolve_name.Resolved, self._run.ask(self._lb, *call, FACTS_TIMEOUT))
        if isinstance(reply, NoReply):
            raise RefusedError(f"{self._lb.name} could not be read: {reply.reason}")
        return reply.addresses

    def _is_open(self, address: str, port: int) -> bool:
        place = f"{address}/{port}"
        result = self._run.ask(self._lb, CONNECTIONS_SCRIPT, {"endpoints": place}, FACTS_TIMEOUT)
        if not result.succeeded:
            reason = " / ".join(result.lines[-3:])
            raise RefusedError(f"{self._lb.name} could not be read: {reason}")
        return f"open {place}" in result.lines


def _name_and_port(server: Directive) -> tuple[str, int]:
    parts = LISTEN_ADDRESS_PATTERN.fullmatch(server.value)
    return ((parts["address"] or "").strip("[]"), int(parts["at"] or PORT)) if parts else ("", 0)


def _variables(method: Directive) -> list[str]:
    return ["".join(names).lower() for names in VARIABLE.findall(method.value)]


def _obstacle(method: Directive, proxy_pass: Directive) -> str:
    """Return why the kit can't repeat a method's choice; "" if it can."""
    if method.name not in ("ip_hash", "hash"):
        return f"uses {method.name}, so the kit can't tell which instance has a session"
    if "\n" in method.value:
        return "hashes a key with a line break"
    # The kit's upstreams get a request only after the operator's server block has proxied it.
    replaced = {each.value.lower() for each in proxy_pass.inherited("proxy_set_header")}
    for variable in _variables(method):
        kind, _, name = variable.partition("_")
        header = {"cookie": "cookie", "http": name.replace("_", "-")}.get(kind)
        is_passed_on = header and header not in replaced and not KITS_HEADERS.fullmatch(header)
        if not (is_passed_on or variable in ADDRESS_VARIABLES):
            return f"hashes ${variable}, which the kit can't repeat"
    return ""


def _real_ip(block: Directive) -> frozenset[tuple[str, str]]:
    """Return the directives that decide the visitor's address in a block."""
    if not block.inherited("set_real_ip_from"):
        return frozenset()
    names = ("set_real_ip_from", "real_ip_header", "real_ip_recursive")
    return frozenset((name, each.value.lower()) for name in names for each in block.inherited(name))
