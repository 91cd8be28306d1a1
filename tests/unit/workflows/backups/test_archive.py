"""Backup files are complete or absent, only for their owner, and checked for changes."""

import io
import subprocess
import tarfile
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.backups.archive import (
    Manifest,
    Snapshot,
    give_sessions,
    read_archive,
    write_archive,
)
from session_cluster.commands.backups.encryption import written

NOW = datetime(2026, 12, 17, 12, tzinfo=UTC)
# Larger than a pipe's buffer and than one read, and not a multiple of tar's block size.
SESSIONS = bytes(range(256)) * 12_345 + b"end"
CERTIFICATES = b"a tar of certificates"


def manifest(sessions: bytes = SESSIONS) -> Manifest:
    snapshot = Snapshot(
        host="redis1",
        taken=NOW,
        bytes=len(sessions),
        sha256=sha256(sessions).hexdigest(),
        format="REDIS0010",
        redis="7.0.15",
        memory=1000,
    )
    certificates = {"lb1": sha256(CERTIFICATES).hexdigest()}
    return Manifest(app_name="shop", sessions=snapshot, certificates=certificates)


@pytest.fixture(params=["unencrypted", "encrypted"])
def keys(request: pytest.FixtureRequest, tmp_path: Path) -> tuple[Path | None, Path | None]:
    """Return the files of the public and the private key; None for an unencrypted backup."""
    if request.param == "unencrypted":
        return None, None
    private = tmp_path / "key"
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", private], check=True)
    return tmp_path / "key.pub", private


def write(folder: Path, public_key: Path | None, sessions: bytes = SESSIONS) -> Path:
    file = folder / "backups" / "shop.tar"
    with written(file, file.with_suffix(".part"), public_key) as output:
        write_archive(output, manifest(), io.BytesIO(sessions), {"lb1": CERTIFICATES})
    return file


def test_backup_returns_what_was_written(
    tmp_path: Path, keys: tuple[Path | None, Path | None]
) -> None:
    public_key, private_key = keys
    file = write(tmp_path, public_key)
    assert [path.name for path in file.parent.glob("[!.]*")] == ["shop.tar"]
    assert (file.stat().st_mode & 0o777, file.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    assert (SESSIONS[:1000] in file.read_bytes()) == (public_key is None)
    assert read_archive(file, private_key) == (manifest(), {"lb1": CERTIFICATES})
    restored = bytearray()
    give_sessions(file, private_key, restored.extend)
    assert restored == SESSIONS


@pytest.mark.parametrize(
    "sessions", [SESSIONS[:-1], b"x" * len(SESSIONS)], ids=["truncated", "changed"]
)
def test_backup_leaves_no_file_if_its_snapshot_is_corrupt(
    tmp_path: Path, keys: tuple[Path | None, Path | None], sessions: bytes
) -> None:
    with pytest.raises(RefusedError, match=r"redis1(: the snapshot doesn't match| was lost)"):
        write(tmp_path, keys[0], sessions)
    assert list((tmp_path / "backups").glob("[!.]*")) == []


def test_changed_or_truncated_backup_is_refused(
    tmp_path: Path, keys: tuple[Path | None, Path | None]
) -> None:
    file = write(tmp_path, keys[0])
    original = file.read_bytes()
    changed = bytearray(original)
    changed[len(original) // 2] ^= 1
    for corrupt in (bytes(changed), original[: len(original) // 2], b"", b"x" * 2000):
        file.write_bytes(corrupt)
        with pytest.raises(RefusedError, match=r"damaged|not a backup|age failed"):
            read_archive(file, keys[1])


def test_backup_reports_a_wrong_key(tmp_path: Path) -> None:
    for name in ("one", "other"):
        key = tmp_path / name
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    file = write(tmp_path, tmp_path / "one.pub")
    with pytest.raises(RefusedError, match=r"age failed: .*no identity matched"):
        read_archive(file, tmp_path / "other")
    with pytest.raises(RefusedError, match="age failed: "):
        write(tmp_path, tmp_path / "one")


def test_concurrent_backup_is_refused(tmp_path: Path) -> None:
    file, part = tmp_path / "shop.tar", tmp_path / "shop.part"
    with (
        written(file, part, None) as output,
        pytest.raises(RefusedError, match="Another backup is being written"),
        written(file, part, None),
    ):
        pass
    assert output.closed and not part.exists()


def test_unencrypted_backup_is_a_plain_tar_archive(tmp_path: Path) -> None:
    with tarfile.open(write(tmp_path, None)) as archive:
        assert archive.getnames() == ["manifest.json", "certificates/lb1.tar", "sessions.rdb"]
