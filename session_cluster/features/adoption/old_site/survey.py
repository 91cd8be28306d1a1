"""Inspects a host's nginx configuration and JVMs for `init --adopt`, which needs root access."""

import shlex
from base64 import b64decode
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from posixpath import basename, join, normpath
from typing import Any

from roles.agent.facts import Found, facts_in
from roles.app.limits import CONFIGURATION_SIZE
from roles.app.passwords import secrets_in_text
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.facts import all_of, fact, facts, flag, read_facts, text
from roles.engine.known_secrets import remember
from roles.engine.member import Member
from session_cluster.features.adoption.old_site.java_command import JavaCommand, parse_command
from session_cluster.verify.target import Target

SUDO_PASSWORD = "SUDO_PASSWORD"
SURVEY_SCRIPT = Script("session_cluster/features/adoption/old_site/scripts/survey.sh")


def _decoded(values: Sequence[str]) -> str:
    return b64decode("".join(values[:1])).decode(errors="replace")


def _words() -> Any:
    return fact(lambda values: tuple(_decoded(values).split("\0")[:-1]))


@dataclass(frozen=True, kw_only=True)
class Process:
    """A running JVM. `writes` lists the files that it has open for writing.

    `user` and `group` name the account that the JVM runs as. `user` is "" if the UID has no
    account. `group` is "" if the JVM runs with the user's primary group. `option_files` holds the
    name and text of each argument file (`java @file`).

    `unit` is the JVM's own systemd unit. If the JVM runs inside another program's unit, such as
    cron.service, that unit is in `foreign_unit` instead.
    """

    id: str = text("")
    command: tuple[str, ...] = _words()
    environment: tuple[str, ...] = _words()
    is_in_container: bool = flag()
    folder: str = text("/")
    option_files: tuple[tuple[str, str], ...] = fact(lambda _: ())
    java: str = text("")
    user: str = text("")
    group: str = text("")
    home: str = text("")
    user_id: str = text("")
    group_id: str = text("")
    further_group_ids: tuple[str, ...] = all_of("further_group_id")
    umask: str = text("0022")
    parent: str = text("")
    unit: str = text("")
    foreign_unit: str = text("")
    unit_options: tuple[str, ...] = all_of("unit_option")
    ports: tuple[int, ...] = all_of("port", int)
    peer_ports: tuple[str, ...] = all_of("peer_port")
    writes: tuple[str, ...] = all_of()

    @property
    def java_command(self) -> JavaCommand:
        return parse_command(self.command, self.variables, dict(self.option_files).get)

    @property
    def jar(self) -> str:
        """The path of the process's JAR; "" if the process wasn't started with `java -jar`."""
        written = self.java_command.jar
        return normpath(join(self.folder, written)) if written else ""

    @property
    def account(self) -> str:
        """The process's user and group, in the format of the setting `app_user`."""
        return f"{self.user}:{self.group}" if self.group else self.user

    @property
    def variables(self) -> dict[str, str]:
        return {name: value for name, _, value in (e.partition("=") for e in self.environment)}

    def __str__(self) -> str:
        return f"{basename(self.jar) or 'a Java app'} ({self.unit or f'process {self.id}'})"


def _processes(found: Found) -> tuple[Process, ...]:
    def read(number: str) -> Process:
        own = {key.partition(":")[2]: found[key] for key in found if key.startswith(f"{number}:")}
        process = read_facts(Process, {**own, "id": [number]})
        remember(secrets_in_text("\n".join([*process.environment, *process.command])))
        return process

    return tuple(map(read, found.get("process", ())))


@dataclass(frozen=True, kw_only=True)
class Survey:
    """A host's addresses, its ports in use, the output of `nginx -T`, and its JVMs."""

    user: str = text("")
    addresses: tuple[str, ...] = all_of("address")
    ports: tuple[int, ...] = all_of("port", int)
    nginx: str = fact(_decoded)
    # The program and the arguments of each nginx that runs.
    nginx_commands: tuple[str, ...] = all_of("nginx_command")
    starts_at_boot: bool = flag()
    processes: tuple[Process, ...] = facts(_processes)


class OldHost:
    """A host of the hand-made site. Raises RefusedError if the SSH user can't become root."""

    def __init__(self, target: Target, member: Member) -> None:
        self.name, self._shell = member.name, target.host(member)
        self.ask = partial(target.ask, member)
        self.survey = read_facts(Survey, facts_in(self.ask(SURVEY_SCRIPT, {})))
        if self.survey.user != "root":
            raise RefusedError(
                f"{self.name}: the SSH user can't run commands as root. If sudo asks for a "
                f"password, put it into the variable {SUDO_PASSWORD}, and run this again."
            )
        processes = tuple(map(self._with_option_files, self.survey.processes))
        self.survey = replace(self.survey, processes=processes)

    def _with_option_files(self, process: Process) -> Process:
        texts: dict[str, str] = {}

        def read(name: str) -> str | None:
            if (content := self._read_as(process, join(process.folder, name))) is not None:
                texts[name] = content.decode(errors="replace")
            return texts.get(name)

        if not process.is_in_container:
            parse_command(process.command, process.variables, read)
        return replace(process, option_files=tuple(texts.items()))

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

    def _read_as(self, process: Process, path: str) -> bytes | None:
        """Read a file with the user and groups of a process; return None if that fails.

        Reading as root would be unsafe. The app's user could replace the file with a symbolic link,
        and so make the kit read any file on the host.
        """
        groups = ",".join([process.group_id, *process.further_group_ids])
        ids = (f"--reuid={process.user_id}", f"--regid={process.group_id}", f"--groups={groups}")
        # Without the timeout, reading a named pipe with no writer would hang.
        command = ("timeout", "30", "head", f"--bytes={CONFIGURATION_SIZE + 1}", "--", path)
        result = self._shell.run(shlex.join(["setpriv", *ids, *command]))
        return bytes(result.stdout_bytes) if result.succeeded else None

    def address_of(self, name: str) -> str:
        """Return the address of a host name as this host resolves it; "" if there is none."""
        lines = self._lines("getent ahostsv4 %s || getent ahosts %s", name, name)
        return lines[0].split()[0] if lines else ""

    def has_name(self, name: str) -> bool:
        """Return whether an existing user, group, unit or path conflicts with this app name."""
        places = "/etc/$0 /opt/$0 /var/lib/$0 /var/log/$0 /var/cache/$0 /usr/share/$0"
        script = (
            f"getent passwd $0; getent group $0; systemctl cat $0.service; ls -d {places}"
            " /etc/nginx/sites-*/$0 /etc/nginx/conf.d/$0-upstream.conf"
        )
        return bool(self._lines("sh -c %s %s", script, name))
