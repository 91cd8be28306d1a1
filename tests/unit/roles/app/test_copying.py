"""Copying a revision from one app server to another that doesn't have it."""

import os
import subprocess
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path

import pytest

from roles.engine.scripts import ScriptResult
from tests.unit.doubles.fake_app import READINESS
from tests.unit.doubles.fake_app_server import FakeAppServer, everywhere
from tests.unit.doubles.shell_scripts import text_of_script


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[tuple[FakeAppServer, FakeAppServer]]:
    """Yield a server that was updated from r1 to r2, and one that was reinstalled with r2."""
    created = []
    for name in ("old", "new"):
        (tmp_path / name).mkdir()
        created.append(FakeAppServer(tmp_path / name))
    old, new = created
    for release in ("r1", "r2"):
        old.install(release)
        old.update(release, further_environment='SERVER_ADDRESS="here"\nA="b"\n')
    new.install("r2")
    new.update("r2")
    yield old, new
    for server in created:
        server.close()


def run_on(server: FakeAppServer, script: str, **variables: str) -> ScriptResult:
    all_variables = {
        **server.variables,
        "release": "r1",
        "revision": f"r1.{server.port}",
        **variables,
    }
    result = subprocess.run(
        ["sh", "-s"],
        input=text_of_script(script, all_variables).encode(),
        env=os.environ,
        capture_output=True,
        timeout=30,
    )
    assert result.stderr == b""
    output = result.stdout.decode("latin-1")
    return ScriptResult(
        result.returncode == 0, output.removesuffix("\n").split("\n") if output else []
    )


def copy_revision(old: FakeAppServer, new: FakeAppServer, added: bytes = b"") -> ScriptResult:
    """Copy r1 from one server to the other, with `added` bytes at the end."""
    sent = run_on(old, "give")
    assert sent.succeeded
    tar = "\n".join(sent.lines).encode("latin-1")
    incoming = new.folder / "releases/incoming.tar"
    incoming.write_bytes(tar + added)
    return run_on(
        new,
        "receive",
        revision=f"r1.{old.port}",
        incoming=str(incoming),
        sha256=sha256(tar).hexdigest(),
        address="there",
    )


def test_rollback_works_with_a_revision_from_another_server(
    servers: tuple[FakeAppServer, FakeAppServer],
) -> None:
    old, new = servers
    received = copy_revision(old, new)
    assert received.succeeded and received.lines == [f"received r1.{old.port} from another server"]
    assert new.releases() == {"r1", "r2"} == new.revisions()
    assert not list((new.folder / "releases").glob("incoming*"))
    kept = new.state / "revisions" / f"r1.{old.port}"
    environment = (kept / "environment").read_text().splitlines()
    # The receiver's own address; the rest is unchanged.
    assert environment[2:] == ['SERVER_ADDRESS="there"', 'A="b"']
    assert {oct(file.stat().st_mode & 0o077) for file in kept.iterdir()} == {"0o0"}
    # In this test each server has its own port, so that only its own release can respond.
    (kept / "environment").write_text(f'SERVER_PORT="{new.port}"\n')
    rollback = new.update(
        "r1", how="rollback", revision=f"r1.{old.port}", now=f":{new.port}{READINESS}"
    )
    assert not rollback.failure
    assert new.in_place() == everywhere("r1", previous="r2")
    assert new.lines("history") == ["r2", "r1"] and new.lines("rolled-back") == []


@pytest.mark.thorough
def test_revision_that_changed_on_the_way_is_not_kept(
    servers: tuple[FakeAppServer, FakeAppServer],
) -> None:
    old, new = servers
    refused = copy_revision(old, new, added=b"more")
    assert not refused.succeeded and "differs from what the other server sent" in refused.lines[0]
    assert new.releases() == {"r2"} == new.revisions()


@pytest.mark.thorough
def test_incomplete_or_unknown_revision_is_not_sent(
    servers: tuple[FakeAppServer, FakeAppServer],
) -> None:
    old, _ = servers
    (old.folder / "releases/r1/app.jar").write_text("another")
    assert run_on(old, "give") == ScriptResult(False, [])
    assert run_on(old, "give", revision="r9.1") == ScriptResult(False, [])
