"""Reads nginx's sites and upstreams from the output of `nginx -T`."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

FILE = re.compile(r"^# configuration file (\S+):$", re.MULTILINE)
# Blanks, comments, quoted texts, punctuation, words.
TOKEN = re.compile(
    r"""\s+|#[^\n]*|"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([{};])|((?:\$\{[^}]*\}|\\.|[^\s{};])+)""",
    re.DOTALL,
)
# A `listen` value for all of the host's addresses, with its port.
EVERYWHERE = re.compile(r"(?:(?:\*|0\.0\.0\.0|\[::\]):)?(\d+)|\*|0\.0\.0\.0|\[::\]")
# nginx's default.
PORT = 80


@dataclass(frozen=True)
class NginxSite:
    """A server block; `ports` are those on which it listens at all addresses.

    It is explicitly the default server of the ports `default_at`, and uses TLS and the PROXY
    protocol on those of `tls_at` and `proxied_at`.
    """

    file: str
    ports: frozenset[int]
    default_at: frozenset[int]
    names: tuple[str, ...]
    tls_at: frozenset[int] = frozenset()
    proxied_at: frozenset[int] = frozenset()

    @property
    def is_for_any_name(self) -> bool:
        """Return whether the site has no name, not even an empty one (`server_name "";`)."""
        return not set(self.names) - {"_"}


@dataclass(frozen=True)
class NginxUpstream:
    """An upstream block."""

    file: str
    name: str


@dataclass
class _Block:
    words: list[str]
    listens: list[list[str]] = field(default_factory=list)
    names: list[str] = field(default_factory=list)


def read_nginx(text: str) -> Iterator[NginxSite | NginxUpstream]:
    _, *parts = FILE.split(text)
    for file, content in zip(parts[::2], parts[1::2], strict=True):
        yield from _read_file(file, content)


def _read_file(file: str, content: str) -> Iterator[NginxSite | NginxUpstream]:
    blocks, words = [_Block([])], list[str]()
    for token in TOKEN.finditer(content):
        sign = token[3]
        if sign is None:
            words += [text for text in (token[1], token[2], token[4]) if text is not None]
            continue
        if sign == "{":
            blocks.append(_Block(words))
        elif sign == ";":
            _take(blocks[-1], words)
        elif len(blocks) > 1:
            around = [block.words[:1] for block in blocks[:-1]]
            # `stream` and `mail` have server blocks too.
            if ["stream"] not in around and ["mail"] not in around:
                yield from _site_or_upstream(file, blocks[-1])
            blocks.pop()
        words = []


def _take(block: _Block, words: list[str]) -> None:
    if block.words == ["server"] and words[:1] == ["listen"]:
        block.listens.append(words[1:])
    if block.words == ["server"] and words[:1] == ["server_name"]:
        block.names += words[1:]


def _site_or_upstream(file: str, block: _Block) -> Iterator[NginxSite | NginxUpstream]:
    if block.words[:1] == ["upstream"] and len(block.words) == 2:
        yield NginxUpstream(file, block.words[1])
    if block.words != ["server"]:
        return
    ports = dict[int, set[str]]()
    for address, *options in filter(None, block.listens) if block.listens else [[str(PORT)]]:
        if found := EVERYWHERE.fullmatch(address):
            ports.setdefault(int(found[1] or PORT), set()).update(options)

    def with_any(*words: str) -> frozenset[int]:
        return frozenset(port for port, options in ports.items() if options.intersection(words))

    yield NginxSite(
        file,
        frozenset(ports),
        with_any("default_server", "default"),
        tuple(block.names),
        with_any("ssl"),
        with_any("proxy_protocol"),
    )
