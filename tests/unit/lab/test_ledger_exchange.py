"""Test a visitor's requests if the server closes, cuts off or delays a connection."""

import asyncio
from gzip import compress

import pytest

from lab.ledger import exchange
from lab.ledger.exchange import Exchange
from lab.ledger.line import Line
from lab.ledger.reply import Reply
from tests.unit.doubles.scripted_server import (
    ANSWER,
    CLOSE,
    CUT,
    SHORT,
    SHORT_IN_CHUNKS,
    ScriptedServer,
)


def replies(
    server: ScriptedServer, *methods: str, fresh: bool = False, rate: int = 0
) -> list[Reply]:
    received = []

    async def send_all(visitor: Exchange) -> None:
        for method in methods:
            received.append(await visitor.send(method, "/image", data={"a": "b"}))

    server.talk(send_all, fresh, rate)
    return received


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_request_is_repeated_once_if_kept_connection_was_closed(method: str) -> None:
    server = ScriptedServer([ANSWER, CLOSE], [ANSWER])
    first, second = replies(server, "GET", method)
    assert (first.retried, second.retried) == (False, True)
    assert second.answer.body == b"hello"
    assert second.request == "me-3" and b"X-Request-ID: me-3" in server.requests[-1]
    assert server.requests[1].split(b"\r\n")[0] == server.requests[2].split(b"\r\n")[0]


@pytest.mark.parametrize(
    ("scripts", "retried"),
    [
        # A new connection was closed, so it can't have been idle.
        ([[CLOSE]], False),
        # The response had already begun.
        ([[CUT]], False),
        ([[ANSWER, CUT]], False),
        # The second attempt fails too.
        ([[ANSWER, CLOSE], [CLOSE]], True),
    ],
)
def test_broken_connection_is_an_error(scripts: list[list[bytes | None]], retried: bool) -> None:
    server = ScriptedServer(*scripts)
    last = replies(server, *["GET"] * len(scripts[0]))[-1]
    assert last.answer.status is None and "Error" in last.answer.error
    assert last.retried is retried
    assert server.scripts == []


def test_fresh_visitor_opens_connection_per_request_and_never_retries() -> None:
    server = ScriptedServer([ANSWER], [ANSWER], [CLOSE])
    *answered, last = replies(server, "GET", "POST", "GET", fresh=True)
    assert [reply.answer.body for reply in answered] == [b"hello"] * 2
    assert last.answer.error.startswith("RemoteProtocolError") and not last.retried
    assert server.scripts == [] and len(server.connections) == len(server.requests) == 3


@pytest.mark.parametrize(
    ("scripts", "fresh"),
    [([[ANSWER, b""]], False), ([[ANSWER], [b""]], True)],
    ids=["kept", "fresh"],
)
@pytest.mark.parametrize("rate", [0, 100_000])
@pytest.mark.parametrize(
    ("incomplete", "declared", "error"),
    [
        (SHORT, 12_420, "short answer: 8,032 of 12,420 bytes (RemoteProtocolError)"),
        (SHORT_IN_CHUNKS, None, "short answer: 8,032 bytes (RemoteProtocolError)"),
    ],
    ids=["length", "chunks"],
)
def test_incomplete_response_is_an_error_and_is_not_retried(
    scripts: list[list[bytes]],
    fresh: bool,
    incomplete: bytes,
    declared: int | None,
    error: str,
    rate: int,
) -> None:
    responses = [[answer or incomplete for answer in script] for script in scripts]
    server = ScriptedServer(*responses)
    last = replies(server, "GET", "GET", fresh=fresh, rate=rate)[-1]
    assert last.answer.status is None and last.answer.error == error
    assert (last.answer.size, last.answer.declared) == (8032, declared)
    assert not last.retried and len(server.requests) == 2


def test_response_size_is_that_of_the_transferred_body() -> None:
    packed = compress(b"hello" * 100)
    head = b"HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Length: %d\r\n\r\n" % len(packed)
    chunks = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n"
    complete, in_chunks = replies(ScriptedServer([head + packed, chunks]), "GET", "GET")
    assert complete.answer.body == b"hello" * 100
    assert complete.answer.size == complete.answer.declared == len(packed)
    assert (in_chunks.answer.size, in_chunks.answer.declared) == (5, None)


@pytest.mark.parametrize("script", [[None], [ANSWER, None]])
def test_time_out_is_an_error_and_is_not_retried(
    monkeypatch: pytest.MonkeyPatch, script: list[bytes | None]
) -> None:
    monkeypatch.setattr(exchange, "TIMEOUT", 0.2)
    last = replies(ScriptedServer(script), *["GET"] * len(script))[-1]
    assert (last.answer.error, last.retried) == ("ReadTimeout", False)
    assert last.seconds >= 0.2


def test_refused_connection_is_an_error_and_is_not_retried() -> None:
    async def run() -> Reply:
        # Nothing listens on port 1.
        async with Exchange(Line("http://127.0.0.1:1", "127.0.0.1", 1), "me") as visitor:
            return await visitor.send("GET", "/image")

    reply = asyncio.run(run())
    assert reply.answer.error.startswith("ConnectError") and not reply.retried


def test_cookies_are_sent_back_and_http_proxy_is_ignored(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("HTTP_PROXY", "http://127.0.0.1:1")
    server = ScriptedServer([ANSWER, ANSWER])
    assert [reply.answer.status for reply in replies(server, "GET", "GET")] == [200, 200]
    assert b"SESSION=me" not in server.requests[0]
    assert b"Cookie: SESSION=me\r\n" in server.requests[1]


@pytest.mark.parametrize(
    ("location", "leads_to"),
    [
        ("/image", "/image"),
        ("http://{host}/edit", "/edit"),
        ("http://192.0.2.99/image", "http://192.0.2.99/image"),
        ("//192.0.2.99/image", "//192.0.2.99/image"),
    ],
)
def test_redirect_is_reported_but_not_followed(location: str, leads_to: str) -> None:
    received = []

    class Redirecting(ScriptedServer):
        async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            host, port = writer.get_extra_info("sockname")
            target = location.format(host=f"{host}:{port}").encode()
            head = b"HTTP/1.1 302 Found\r\nContent-Length: 0\r\nLocation: " + target + b"\r\n\r\n"
            self.scripts = [[head]]
            await super().serve(reader, writer)

    async def talk(visitor: Exchange) -> None:
        received.append(await visitor.send("POST", "/image"))

    server = Redirecting()
    server.talk(talk)
    assert (received[0].answer.status, received[0].answer.leads_to) == (302, leads_to)
    assert len(server.requests) == 1


def test_slow_upload_does_not_count_as_waiting_time() -> None:
    received = []
    picture = bytes(range(256)) * 400

    async def talk(visitor: Exchange) -> None:
        files = {"image": ("a.png", picture, "image/png")}
        received.append(await visitor.send("POST", "/image", files=files, pace=0.4))

    server = ScriptedServer([ANSWER])
    server.talk(talk)
    head, _, body = server.requests[0].partition(b"\r\n\r\n")
    assert picture in body and b"Content-Type: multipart/form-data" in head
    assert b"Transfer-Encoding" not in head
    duration = received[0].ended - received[0].began
    assert duration >= 0.39 and received[0].seconds < duration
