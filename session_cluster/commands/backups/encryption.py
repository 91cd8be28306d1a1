"""Reads and writes backup files. They have mode 0600, and are encrypted if a key is given.

The program `age` was chosen because it works on streams, detects changed and truncated files,
accepts SSH keys, and can decrypt a backup without the kit.
"""

import atexit
import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import IO

from gevent.subprocess import PIPE, Popen

from roles.engine.errors import RefusedError

ENCRYPTED = ".age"
NO_AGE = "Encrypted backups need the program age: install the package `age` on this machine."


@contextmanager
def written(file: Path, part: Path, public_key: Path | None) -> Iterator[IO[bytes]]:
    """Yield a stream for writing `file` atomically, encrypted if there is a `public_key`.

    The data goes to the temporary file `part`, which is synced to disk and renamed to `file` at the
    end. A killed process leaves `part` behind, and the next backup overwrites it.
    """
    try:
        if not file.parent.exists():
            file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            # The folder may be in a repository, and backups contain secrets.
            (file.parent / ".gitignore").write_text("*\n")
        with open(os.open(part, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as output:
            _lock_or_refuse(output, part)
            # Delete the temporary file after Ctrl-C too. Ctrl-C raises SystemExit only in the main
            # greenlet. The backup runs in another greenlet, so the `except` below never catches it.
            remove = partial(part.unlink, missing_ok=True)
            atexit.register(remove)
            try:
                output.truncate(0)
                with _encrypted(output, public_key) as content:
                    yield content
                output.flush()
                os.fsync(output.fileno())
                part.rename(file)
            except BaseException:
                remove()
                raise
            finally:
                atexit.unregister(remove)
    except OSError as error:
        raise RefusedError(f"{file} can't be written: {error.strerror or error}.") from None


def _lock_or_refuse(output: IO[bytes], part: Path) -> None:
    with suppress(BlockingIOError, FileNotFoundError):
        fcntl.flock(output, fcntl.LOCK_EX | fcntl.LOCK_NB)
        # Check that the locked file is still `part`. A concurrent backup may have finished and
        # renamed the file after this process opened it.
        if os.path.samestat(os.fstat(output.fileno()), part.stat()):
            return
    raise RefusedError(f"Another backup is being written to {part}. Wait until it has ended.")


@contextmanager
def _encrypted(output: IO[bytes], public_key: Path | None) -> Iterator[IO[bytes]]:
    if public_key is None:
        yield output
        return
    with _age("--encrypt", "--recipients-file", str(public_key), output=output) as age:
        assert age.stdin is not None
        yield age.stdin


@contextmanager
def opened(file: Path, private_key: Path | None) -> Iterator[IO[bytes]]:
    """Yield a stream of a file's content, decrypted if there is a `private_key`.

    The caller must read the stream to its end, so that age can detect a damaged file.
    """
    if private_key is None:
        with file.open("rb") as content:
            yield content
    else:
        with _age("--decrypt", "--identity", str(private_key), str(file)) as age:
            assert age.stdout is not None
            yield age.stdout


@contextmanager
def _age(*words: str, output: IO[bytes] | int = PIPE) -> Iterator["Popen[bytes]"]:
    try:
        age = Popen(["age", *words], stdin=PIPE, stdout=output, stderr=PIPE)
    except FileNotFoundError:
        raise RefusedError(NO_AGE) from None
    assert age.stdin is not None and age.stderr is not None
    broken_pipe = False
    try:
        yield age
        age.stdin.close()
    except BrokenPipeError:
        broken_pipe = True
    except BaseException:
        age.kill()
        raise
    # Keep only the first line of the error. The other lines explain where to report bugs in age.
    error = age.stderr.read().decode(errors="replace").partition("\n")[0]
    if age.wait() or broken_pipe:
        raise RefusedError(f"age failed: {error.removeprefix('age: error: ')}.")
