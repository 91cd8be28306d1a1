"""Reads and changes the host's files. Reading or removing a missing file is not an error."""

import fcntl
import os
import shutil
import stat
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

MISSING = (FileNotFoundError, NotADirectoryError, ProcessLookupError)


class Status(NamedTuple):
    """The result of `stat`. `modified` is the mtime, and `changed` is the ctime."""

    mode: int
    inode: int
    size: int
    modified: float
    changed: float


def as_text(content: bytes) -> str:
    """Decode a file's content losslessly: `as_bytes` restores even invalid UTF-8."""
    return content.decode(errors="surrogateescape")


def as_bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


class Files:
    """The host's files.

    All reading goes through the first six methods, so a subclass that reads over SSH
    (roles/engine/without_python.py) only needs to override these six.
    """

    def read(self, path: str, start: int = 0, limit: int = -1) -> bytes | None:
        with suppress(*MISSING), open(path, "rb") as file:
            if start:
                file.seek(start)
            return file.read(limit)
        return None

    def read_untrusted(self, path: str, limit: int, start: int = 0) -> bytes:
        """Read a file that another user controls; return b"" for a link, a pipe or any error."""
        with suppress(OSError):
            descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
            try:
                if stat.S_ISREG(os.fstat(descriptor).st_mode):
                    return os.pread(descriptor, limit, start)
            finally:
                os.close(descriptor)
        return b""

    def status(self, path: str, follow_link: bool = True) -> Status | None:
        with suppress(*MISSING):
            found = os.stat(path, follow_symlinks=follow_link)
            return Status(
                found.st_mode, found.st_ino, found.st_size, found.st_mtime, found.st_ctime
            )
        return None

    def free_bytes(self, path: str) -> int:
        """Return the room on a file's disk for users other than root."""
        return shutil.disk_usage(path).free

    def names(self, folder: str) -> list[str]:
        with suppress(*MISSING):
            return sorted(os.listdir(folder))
        return []

    def link_target(self, path: str) -> str:
        """Return where a link points; "" if there is no link."""
        with suppress(OSError):
            return os.readlink(path)
        return ""

    def link_targets(self, folder: str) -> dict[str, str]:
        """Return where the links in a folder point, by their names."""
        return {name: self.link_target(f"{folder}/{name}") for name in self.names(folder)}

    def text(self, path: str) -> str:
        return as_text(self.read(path) or b"")

    def line(self, path: str) -> str:
        """Return a file's first line."""
        return self.text(path).partition("\n")[0]

    def exists(self, path: str) -> bool:
        return self.status(path) is not None

    def is_folder(self, path: str) -> bool:
        """Return whether a path is a folder, and not only a link to one."""
        status = self.status(path, follow_link=False)
        return status is not None and stat.S_ISDIR(status.mode)

    def tree(self, folder: str) -> dict[str, bytes | None]:
        """Return the content of all files in a folder and below, by their relative paths."""
        found: dict[str, bytes | None] = {}
        for name in self.names(folder):
            path = f"{folder}/{name}"
            if self.is_folder(path):
                found |= {f"{name}/{inner}": each for inner, each in self.tree(path).items()}
            else:
                found[name] = self.read(path)
        return found

    def write(
        self, path: str, content: str | bytes, mode: int = 0o600, group: str = "", owner: str = ""
    ) -> None:
        """Replace a file atomically. A missing parent folder is created with mode 0700."""
        content = as_bytes(content) if isinstance(content, str) else content
        new = f"{path}.new"
        os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
        self.remove(new)
        with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
            file.write(content)
        _sync(new)
        if owner:
            shutil.chown(new, owner)
        self.permit(new, mode, group)
        # Keep the mtime if the content is unchanged. For a unit file, a newer mtime would make
        # systemd report that a daemon-reload is needed.
        if self.read(path) == content:
            old = os.stat(path)
            os.utime(new, ns=(old.st_atime_ns, old.st_mtime_ns))
        os.replace(new, path)

    def link(self, path: str, target: str) -> None:
        """Replace a file or a symbolic link with a symbolic link, atomically."""
        self.remove(f"{path}.new")
        os.symlink(target, f"{path}.new")
        os.replace(f"{path}.new", path)

    def hard_link(self, path: str, existing: str) -> None:
        os.link(existing, path, follow_symlinks=False)

    def make_folder(self, path: str, mode: int = 0o755, group: str = "") -> None:
        os.makedirs(path, mode=mode, exist_ok=True)
        self.permit(path, mode, group)

    def permit(self, path: str, mode: int, group: str = "") -> None:
        if group:
            shutil.chown(path, group=group)
        os.chmod(path, mode)

    def move(self, source: str, destination: str) -> None:
        os.replace(source, destination)

    def copy_folder(self, source: str, destination: str) -> None:
        """Replace `destination` with a copy of `source`, preserving modes and times."""
        self.remove(destination)
        shutil.copytree(source, destination, symlinks=True, copy_function=_copy)

    def remove(self, *paths: str) -> None:
        """Delete files, links and whole folders, without following links."""
        for path in paths:
            with suppress(*MISSING):
                (shutil.rmtree if self.is_folder(path) else os.unlink)(path)

    @contextmanager
    def lock(self, path: str) -> Iterator[Callable[[], bool]]:
        """Yield a function that tries to lock a file. The lock is released when the block ends."""
        os.makedirs(os.path.dirname(path), exist_ok=True)
        # The path may be a folder: mark_format.sh replaces a lock file with a folder to lock out
        # old kit versions. O_CREAT fails on a folder, so pass that flag only if the path is
        # missing.
        descriptor = os.open(path, os.O_RDONLY | (0 if os.path.exists(path) else os.O_CREAT), 0o644)
        try:
            yield lambda: _try_to_lock(descriptor)
        finally:
            os.close(descriptor)


def _sync(path: str) -> None:
    """Flush a file to disk before it is renamed. Otherwise a power cut could leave it empty."""
    with open(path, "rb") as file:
        os.fsync(file.fileno())


def _copy(source: str, destination: str) -> None:
    _sync(shutil.copy2(source, destination))


def _try_to_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
