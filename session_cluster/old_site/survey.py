"""Reads what runs on a host, as root."""

from base64 import b64decode
from collections.abc import Sequence
from dataclasses import dataclass
from posixpath import basename, join, normpath
from typing import Any

from roles.engine.errors import RefusedError
from roles.engine.facts import Found, all_of, fact, facts, facts_in, flag, read_facts, text
from roles.engine.member import Member
from session_cluster.verify.target import Target

SUDO_PASSWORD = "SUDO_PASSWORD"


def _decoded(values: Sequence[str]) -> str:
    return b64decode("".join(values[:1])).decode(errors="replace")


def _words() -> Any:
    return fact(lambda values: tuple(_decoded(values).split("\0")[:-1]))


@dataclass(frozen=True)
class Process:
    """A running JVM. `writes` are the files that it has open for writing."""

    id: str = text("")
    command: tuple[str, ...] = _words()
    environment: tuple[str, ...] = _words()
    is_in_container: bool = flag()
    folder: str = text("/")
    subfolders: tuple[str, ...] = all_of("subfolder")
    java: str = text("")
    user: str = text("")
    parent: str = text("")
    unit: str = text("")
    unit_options: tuple[str, ...] = all_of("unit_option")
    ports: tuple[int, ...] = all_of("port", int)
    peer_ports: tuple[str, ...] = all_of("peer_port")
    writes: tuple[str, ...] = all_of()

    @property
    def _jar_at(self) -> int:
        return self.command.index("-jar") + 1 if "-jar" in self.command[:-1] else 0

    @property
    def jar(self) -> str:
        """The path of its JAR; "" if it was started in another way."""
        return normpath(join(self.folder, self.command[self._jar_at])) if self._jar_at else ""

    @property
    def options(self) -> list[str]:
        return [each for each in self.command[1 : self._jar_at - 1] if not each.endswith("/java")]

    @property
    def arguments(self) -> tuple[str, ...]:
        return self.command[self._jar_at + 1 :]

    @property
    def variables(self) -> dict[str, str]:
        return {name: value for name, _, value in (e.partition("=") for e in self.environment)}

    def __str__(self) -> str:
        return f"{basename(self.jar) or 'a Java app'} ({self.unit or f'process {self.id}'})"


def _processes(found: Found) -> tuple[Process, ...]:
    def read(number: str) -> Process:
        own = {key.partition(":")[2]: found[key] for key in found if key.startswith(f"{number}:")}
        return read_facts(Process, {**own, "id": [number]})

    return tuple(map(read, found.get("process", ())))


@dataclass(frozen=True)
class Survey:
    """A host's addresses, its ports in use, the output of `nginx -T`, and its JVMs."""

    user: str = text("")
    addresses: tuple[str, ...] = all_of("address")
    ports: tuple[int, ...] = all_of("port", int)
    nginx: str = fact(_decoded)
    starts_at_boot: bool = flag()
    processes: tuple[Process, ...] = facts(_processes)


@dataclass(frozen=True)
class Entry:
    """A file or a folder, at its real path."""

    path: str
    is_folder: bool
    owner: str
    size: int


class OldHost:
    """A host of the site; raises RefusedError if root can't read it."""

    def __init__(self, target: Target, member: Member) -> None:
        self.name, self._shell = member.name, target.host(member)
        self.survey = read_facts(Survey, facts_in(target.ask(member, "survey", {})))
        if self.survey.user != "root":
            raise RefusedError(
                f"{self.name}: the SSH user can't run commands as root. If sudo asks for a "
                f"password, put it into the variable {SUDO_PASSWORD}, and run this again."
            )

    def _lines(self, command: str, *arguments: str) -> list[str]:
        output: bytes = self._shell.run(command, *arguments).stdout_bytes
        return output.decode(errors="replace").splitlines()

    def read(self, path: str) -> bytes:
        result = self._shell.run("cat -- %s", path)
        if not result.succeeded:
            raise RefusedError(f"{self.name}: {path} can't be read ({result.stderr.strip()}).")
        return bytes(result.stdout_bytes)

    def checksum(self, path: str) -> str:
        return "".join(self._lines("sha256sum <%s", path))[:64]

    def entry(self, path: str) -> Entry | None:
        command = 'find "$(realpath -e -- %s)" -maxdepth 0 -printf %s'
        for line in self._lines(command, path, r"%y %u %s %p\n"):
            kind, owner, size, real = line.split(" ", 3)
            return Entry(real, kind == "d", owner, int(size)) if kind in "df" else None
        return None

    def files_in(self, folder: str) -> list[str]:
        return sorted(self._lines("find -L %s -maxdepth 1 -type f -printf %s", folder, r"%f\n"))

    def address_of(self, name: str) -> str:
        """Return the address of a host name as this host resolves it; "" if there is none."""
        lines = self._lines("getent ahostsv4 %s || getent ahosts %s", name, name)
        return lines[0].split()[0] if lines else ""

    def has_name(self, name: str) -> bool:
        """Return whether a user, a unit or a folder is in the way of an app with that name."""
        places = "/etc/$0 /opt/$0 /var/lib/$0 /var/log/$0 /var/cache/$0 /usr/share/$0"
        script = (
            f"getent passwd $0; getent group $0; systemctl cat $0.service; ls -d {places}"
            " /etc/nginx/sites-*/$0 /etc/nginx/conf.d/$0-upstream.conf"
        )
        return bool(self._lines("sh -c %s %s", script, name))
