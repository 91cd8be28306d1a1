"""Finds state that the app keeps outside the session and doesn't share between servers."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from os.path import dirname, normpath
from pathlib import Path

from session_cluster.commands.check.instance import LocalApp
from session_cluster.commands.check.report import Finding
from session_cluster.shared.cluster.database_urls import EMBEDDED_DATABASE

LOCAL_CACHE = re.compile(r"ConcurrentMap|SimpleCacheManager|caffeine|ehcache|cache2k")
# Files to ignore: logs, the check's flight recording, compiled pages, native libraries, temporary
# uploads, and H2's files (an embedded database is reported separately).
IGNORED_FILES = re.compile(
    r"(^|/)logs?/|\.(log|jfr|class|java|so|mv\.db|trace\.db)$|/upload_\w+\.tmp$"
)
# During the check, the app's working directory, /tmp, cache and home are redirected to subfolders
# of `LocalApp.disk`. This table maps each subfolder's name to the path shown in the report.
FOLDERS = {"state": ".", "tmp": "/tmp", "cache": "$CACHE_DIRECTORY", "home": "~"}


class LocalState:
    """A snapshot of one app instance's Java fields and files, to detect what requests change."""

    def __init__(self, instance: LocalApp) -> None:
        self.instance = instance
        instance.ask("record")
        self._files = self._read_files()
        self.note_fields()

    def note_fields(self) -> None:
        """Record the fields' current values as the baseline for `changed_fields`.

        Call this again after the first requests, so that lazily initialised fields aren't reported.
        """
        self._fields = dict(self.instance.ask("fields"))

    def _read_files(self) -> dict[Path, int]:
        times = {}
        for path in self.instance.disk.rglob("*"):
            with suppress(FileNotFoundError):
                times[path] = path.stat().st_mtime_ns
        return times

    def changed_fields(self) -> set[str]:
        now = self.instance.ask("fields")
        return {name for name, content in now if self._fields.get(name, content) != content}

    def written_folders(self) -> dict[str, str]:
        """Map each folder with changed files to the line of app code that wrote them, or to ""."""
        disk, folders = self.instance.disk, dict[str, str]()
        # Java Flight Recorder reports the app's file writes, but misses files that were moved into
        # place, such as uploads. So compare the modification times too.
        written = {path: "" for path, _ in self._read_files().items() - self._files.items()}
        for path, place in sorted(self.instance.ask("writes")):
            written[Path(normpath(disk / "state" / path))] = place
        for file, place in written.items():
            name = str(file)
            if file.is_relative_to(disk):
                first, *rest = file.relative_to(disk).parts
                name = "/".join([FOLDERS.get(first, first), *rest])
            if file.is_file() and not IGNORED_FILES.search(name):
                folders[dirname(name)] = place or folders.get(dirname(name), "")
        return folders


def state_findings(states: Sequence[LocalState]) -> Iterator[Finding]:
    for state in states:
        for name in sorted(state.changed_fields()):
            yield _warning(f"Requests change the field {name}", "the session, Redis or a database")
        for folder, place in state.written_folders().items():
            yield _warning(f"Requests write files to {folder}/", "shared storage", place)
        for kind, name, detail in sorted(state.instance.ask("components")):
            if kind == "database" and EMBEDDED_DATABASE.match(name):
                # Remove the random name that Spring Boot gives an in-memory database, so that both
                # app instances produce the same warning.
                url = re.sub(r":[0-9a-f-]{36}$", "", name)
                yield _warning(f"The app uses the embedded database {url}", "a database server")
            elif kind == "cache" and LOCAL_CACHE.search(detail):
                shared = "Redis (spring.cache.type)"
                yield _warning(f'The app uses the cache "{name}" in memory', shared)
            elif kind == "broker":
                shared = "an external broker (enableStompBrokerRelay)"
                yield _warning("WebSocket messages go through a broker in memory", shared)


def _warning(what: str, shared: str, place: str = "") -> Finding:
    fix = f"If all servers must see the same, use {shared}."
    return Finding("state", f"{what}, and each server has its own.", fix, place, "warning")
