"""The format of a backup: a tar with a manifest, the Redis snapshot and the certificates.

A backup is read and written as a stream, so that even a large backup needs little memory.
"""

import io
import tarfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from datetime import datetime
from hashlib import sha256
from pathlib import Path
from time import time
from typing import IO, Annotated, Protocol

from gevent import sleep
from pydantic import BaseModel, ConfigDict, StringConstraints, ValidationError

from roles.engine.errors import RefusedError
from session_cluster.commands.backups.encryption import opened

Sha256 = Annotated[str, StringConstraints(pattern=r"^[0-9a-f]{64}$")]
MANIFEST, SESSIONS, CERTIFICATES = "manifest.json", "sessions.rdb", "certificates/"
CHUNK = 2**20


class Snapshot(BaseModel):
    """The metadata of an RDB snapshot of a whole Redis.

    `format` is the RDB header, such as REDIS0011. `memory` is Redis's memory use in bytes.
    """

    model_config = ConfigDict(frozen=True)

    host: str
    taken: datetime
    bytes: int
    sha256: Sha256
    format: Annotated[str, StringConstraints(pattern=r"^REDIS[0-9]{4}$")]
    redis: str
    memory: int
    # The number of sessions that were alive at the snapshot's time, according to a test restore.
    # None if that test was skipped.
    restored: int | None = None
    # The sessions that were already over. Spring Session's indexed repository keeps them a while.
    ended: int = 0


class Manifest(BaseModel):
    """Describes a backup: the app that it belongs to, and what it contains.

    `certificates` maps each load balancer's name to the checksum of its archive of certificates.
    """

    model_config = ConfigDict(frozen=True)

    app_name: str
    sessions: Snapshot | None
    certificates: dict[str, Sha256]


def read_snapshot(host: str, lines: list[str]) -> Snapshot:
    """Parse the metadata that give_sessions.sh prints, in lines such as `bytes 1024`."""
    fields = dict(line.split(" ", 1) for line in lines)
    return Snapshot.model_validate(
        {
            "host": host,
            "taken": int(fields["ctime"]),
            "bytes": int(fields["bytes"]),
            "sha256": fields["sha256"],
            "format": fields["format"],
            "redis": fields["redis-ver"],
            "memory": int(fields["used-mem"]),
            "restored": fields.get("sessions"),
            "ended": fields.get("ended", 0),
        }
    )


class Readable(Protocol):
    """A stream that can be read once."""

    def read(self, size: int = ..., /) -> bytes:
        """Return `size` bytes; fewer only at the end."""


class HashingReader:
    """Wraps a stream and hashes the data as it is read. Each read lets other greenlets run."""

    def __init__(self, content: Readable) -> None:
        self.content, self.sum = content, sha256()

    def read(self, size: int = -1, /) -> bytes:
        """Return up to `size` bytes; by default, all remaining bytes."""
        sleep(0)
        data = self.content.read(size)
        self.sum.update(data)
        return data


def write_archive(
    output: IO[bytes],
    manifest: Manifest,
    sessions: Readable | None,
    certificates: Mapping[str, bytes],
) -> None:
    """Write a backup; raises RefusedError if the sessions don't match the manifest."""
    with tarfile.open(fileobj=output, mode="w|") as archive:

        def add(name: str, size: int, content: Readable) -> None:
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode, entry.mtime = size, 0o600, int(time())
            archive.addfile(entry, content)

        text = manifest.model_dump_json(indent=2).encode()
        add(MANIFEST, len(text), io.BytesIO(text))
        for host, copy in certificates.items():
            add(f"{CERTIFICATES}{host}.tar", len(copy), io.BytesIO(copy))
        if manifest.sessions and sessions:
            reader = HashingReader(sessions)
            try:
                add(SESSIONS, manifest.sessions.bytes, reader)
            except OSError as error:
                # If the download of the snapshot ends early, tarfile raises an OSError without an
                # errno. Report only that case as a lost connection. An error with an errno comes
                # from writing the backup, for example to a full disk.
                if error.errno:
                    raise
                raise RefusedError(
                    f"The connection to {manifest.sessions.host} was lost: {error}"
                ) from None
            if reader.sum.hexdigest() != manifest.sessions.sha256:
                raise RefusedError(
                    f"{manifest.sessions.host}: the snapshot doesn't match its checksum."
                )


@contextmanager
def _entries(file: Path, private_key: Path | None) -> Iterator[Iterator[tuple[str, HashingReader]]]:
    """Yield the entries of a backup; raises RefusedError if it is damaged."""
    fault = None
    with opened(file, private_key) as content:
        try:
            with tarfile.open(fileobj=content, mode="r|", bufsize=CHUNK) as archive:
                yield (
                    (entry.name, HashingReader(part))
                    for entry in archive
                    if (part := archive.extractfile(entry))
                )
        except tarfile.TarError as error:
            fault = error
        # Read the stream to its end. The decryption program, `age`, doesn't report a damaged file
        # any earlier.
        while content.read(CHUNK):
            sleep(0)
    if fault:
        raise RefusedError(f"{file} is damaged, or not a backup of this kit: {fault}.")


def read_archive(file: Path, private_key: Path | None) -> tuple[Manifest, dict[str, bytes]]:
    """Read a whole backup; return its manifest and the certificates of each load balancer.

    Raises RefusedError if a file in the backup doesn't match the checksum in the manifest.
    """
    manifest, sums, certificates = None, dict[str, str](), dict[str, bytes]()
    with _entries(file, private_key) as entries:
        for name, part in entries:
            if name == MANIFEST:
                manifest = _manifest(file, part.read())
            elif name.startswith(CERTIFICATES):
                host = name.removeprefix(CERTIFICATES).removesuffix(".tar")
                certificates[host] = part.read()
            while part.read(CHUNK):
                pass
            sums[name] = part.sum.hexdigest()
    if manifest is None:
        raise RefusedError(f"{file} is not a backup of this kit: it has no {MANIFEST}.")
    expected = {f"{CERTIFICATES}{host}.tar": sum for host, sum in manifest.certificates.items()}
    if manifest.sessions:
        expected[SESSIONS] = manifest.sessions.sha256
    for name, sum in expected.items():
        if sums.get(name) != sum:
            raise RefusedError(
                f"{file} is damaged: {name} doesn't match its checksum. Use another backup."
            )
    return manifest, certificates


def give_sessions(file: Path, private_key: Path | None, send: Callable[[bytes], None]) -> None:
    """Read the Redis snapshot from a backup, and call `send` with each chunk."""
    with _entries(file, private_key) as entries:
        for name, part in entries:
            while name == SESSIONS and (data := part.read(CHUNK)):
                send(data)


def _manifest(file: Path, text: bytes) -> Manifest:
    try:
        return Manifest.model_validate_json(text)
    except ValidationError as error:
        raise RefusedError(
            f"This version of the kit can't read {MANIFEST} in {file}: use the version that wrote "
            f"it ({error.errors()[0]['msg']})."
        ) from None
