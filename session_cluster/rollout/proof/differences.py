"""Compares HTTP responses, and describes their differences without revealing secrets.

Parts of a response that vary from request to request are ignored.
"""

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import unquote

from roles.agent.entrance.requests import DEFAULT_PORTS, ProbeRequest
from roles.agent.machine.network import ProbeResponse
from session_cluster.shared.cluster.accepting import accepting_option, difference_id

VARIES, HIDDEN = "*", "…"
# The groups are the scheme, the host without user info, the path, and the query with the fragment.
URL = re.compile(r"(?:([a-z][a-z0-9+.-]*)://(?:[^/?#]*@)?([^/?#]*))?([^?#]*)(.*)", re.I | re.DOTALL)
# Tomcat appends the session ID to URLs if the visitor has sent no cookie.
SESSION_IN_PATH = re.compile(r";jsessionid=[^/;]*", re.IGNORECASE)
# The values of query parameters may be secrets, so they are hidden unless they match this pattern.
# It matches simple URLs, as in redirect_uri=http://10.0.0.5:8080/login. A wrong URL in such a
# parameter is a typical sign of a misconfigured proxy.
PLAIN_URL = re.compile(r"https?://[\w.:-]+(/[A-Za-z][A-Za-z._-]{0,23}\d?)*/?", re.ASCII)
# The parts of a response, by name: "status", "type", and the pieces of the Location header. For
# example, "https://a.example/login?next=x" gives {"origin": "https://a.example", "/0": "", "/1":
# "login", "?next": "x"}.
Parts = Mapping[str, str]


@dataclass(frozen=True)
class Difference:
    """A request with its old and its new response, as text that is safe to print."""

    request: str
    before: str
    after: str

    @property
    def id(self) -> str:
        return difference_id(self.request, self.before, self.after)

    @property
    def lines(self) -> list[str]:
        return [
            f"{self.request} [{self.id}]",
            f"  before: {self.before}",
            f"  after:  {self.after}",
        ]


def accepting_advice(differences: Iterable[Difference]) -> str:
    return f"If that is intended, add {accepting_option(each.id for each in differences)}"


def described(request: ProbeRequest) -> str:
    entrance = request.entrance
    at = "" if entrance.address in ("127.0.0.1", entrance.host) else f" at {entrance.address}"
    path, mark, _ = request.path.partition("?")
    query = f"?{HIDDEN}" if mark else ""
    return f"{request.method} {entrance.origin}{path}{query}{at}"


def parts_of(response: ProbeResponse) -> dict[str, str]:
    content_type = re.sub(r'[\s"]', "", response.content_type).lower()
    parts = {"status": response.shown_status, "type": content_type}
    url = URL.fullmatch(response.location)
    if not response.location or not url:
        return parts
    scheme, host, path, query = (each or "" for each in url.groups())
    default_port = f":{DEFAULT_PORTS.get(scheme.lower())}"
    parts["origin"] = f"{scheme}://{host}".lower().removesuffix(default_port) if scheme else ""
    for number, segment in enumerate(SESSION_IN_PATH.sub("", path).split("/")):
        parts[f"/{number}"] = segment
    for parameter in filter(None, re.split("[?&#]", query)):
        name, sign, value = parameter.partition("=")
        # A parameter without a value, as in "?abc123", may be a secret token. Names are printed but
        # values are hidden, so store the whole parameter as a value without a name.
        key, value = (f"?{name}", value) if sign and value.strip("=") else ("?", parameter)
        parts[key] = f"{parts[key]}&{value}" if key in parts else value
    return parts


def common_parts(responses: Sequence[ProbeResponse]) -> dict[str, str]:
    """Merge the parts of several responses to one request. A part that differs becomes VARIES."""
    all_parts = [parts_of(each) for each in responses]
    values = {name: {each.get(name) for each in all_parts} for each in all_parts for name in each}
    return {name: str(found.pop()) if len(found) == 1 else VARIES for name, found in values.items()}


def changed_parts(before: Parts, after: Parts) -> list[str]:
    return [
        name
        for name in {**before, **after}
        if before.get(name) != after.get(name)
        if before.get(name) != VARIES or name not in after
    ]


def difference(request: ProbeRequest, before: Parts, after: Parts) -> Difference:
    changed = changed_parts(before, after)
    # If a part varied among the old responses, mask it in the new response too. Such a part may be
    # a secret, even if it happened to be the same in all new responses.
    after = {name: VARIES if before.get(name) == VARIES else part for name, part in after.items()}
    replaced = [name for name in changed if name in before]
    return Difference(described(request), _shown(before), _shown(after, replaced))


def _shown(parts: Parts, replaced: Collection[str] = ()) -> str:
    text = parts["status"]
    if "origin" in parts:
        segments = (part for name, part in parts.items() if name.startswith("/"))
        names = [name for name in parts if name.startswith("?")]
        query = "&".join(_shown_parameter(name, parts[name], name in replaced) for name in names)
        text += f" to {parts['origin']}{'/'.join(segments)}{'?' if query else ''}{query}"
    text += "".join(f", {parts[name]}" for name in ("type", "note") if parts.get(name))
    return "".join(each if each.isprintable() else "?" for each in text)


def _shown_parameter(name: str, value: str, is_replaced: bool) -> str:
    shown = "(another value)" if is_replaced else HIDDEN
    if PLAIN_URL.fullmatch(unquote(value)):
        shown = unquote(value)
    return shown if name == "?" else f"{name[1:]}={shown}"
