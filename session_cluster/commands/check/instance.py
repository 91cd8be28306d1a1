"""Runs the app on this machine with the environment that a deploy would give it."""

import os
import re
import shlex
import socket
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, chdir, contextmanager, suppress
from pathlib import Path
from select import select
from time import time

from roles.agent.log_search.finding import possible_logs_in
from roles.agent.log_search.recent import with_lines_of_files
from roles.agent.machine.files import Files
from roles.agent.slots.description import broken_hooks_in
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.reported import ReportedProperties, parse_reported
from roles.agent.slots.schema_drops import refusal_in
from roles.app.artifact import read_artifact
from roles.app.dependencies import has_library
from roles.app.environment import app_environment
from roles.app.files import render_properties
from roles.app.log import root_cause
from roles.app.own_files import read_app_files
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.processes import (
    LOOPBACK,
    listens,
    program,
    running,
    unused_port,
    wait_until,
)
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.database_urls import (
    DRIVERS,
    EMBEDDED_DATABASE,
    EMBEDDED_DRIVERS,
    MONGO_DRIVER,
    URL,
    address,
    databases,
)
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.cluster.secrets import app_secrets

REPLY_SECONDS = 60
# JVM options that are omitted on this machine. They may refer to files that exist only on the
# servers, or make both local instances listen on the same port.
SERVER_ONLY_OPTIONS = ("-javaagent", "-agent", "-Xlog", "-Xms", "-XX:", "-Dcom.sun.management", "@")
# If the app can't reach its database, the app's log matches both of the next two patterns.
UNREACHABLE = re.compile(r"java\.net\.(Connect|NoRouteToHost|SocketTimeout|UnknownHost)Exception")
DRIVER_ERROR = re.compile(r"SQL\w*Exception|SQLServerException|CommunicationsException")
REJECTED_HISTORY = re.compile(r"FlywayValidateException|liquibase.*ValidationFailedException")
DATABASE_AT = "the database at"
WITHOUT_LIBRARY = "runs without the kit's library"


class AppError(Exception):
    """The app did not start, or has ended."""

    @property
    def fix(self) -> str:
        if WITHOUT_LIBRARY in str(self):
            return "The check and a deploy need the library, which supports Spring Boot 2.7 to 4.2."
        if DATABASE_AT in str(self):
            return "Start that database, or correct its URL: docs/check.md."
        if REJECTED_HISTORY.search(str(self)):
            return (
                "The database has other migrations than the JAR. If they are from an earlier "
                "check, create the scratch database again."
            )
        return "Check spring_profiles, app_environment and app_secrets, and see docs/check.md."


class LocalApp:
    """One local app server: a JVM with a private folder (`disk`).

    The JVM also runs the probe (probe/*.java), which inspects the app from inside and responds to
    commands on a Unix socket.
    """

    def __init__(self, folder: Path, port: int, stack: ExitStack) -> None:
        self.folder, self.port, self._stack = folder, port, stack
        self.disk, self._log = folder / "disk", folder / "output"
        self._ignored_bytes, self._ignored_until = 0, 0
        for name in ("state", "cache", "tmp", "home", "logs"):
            (self.disk / name).mkdir(parents=True)
        self._runtime = folder / "runtime"
        self._runtime.mkdir()
        self._description = self._runtime / "app"
        self._listener = stack.enter_context(socket.socket(socket.AF_UNIX))
        # Bind a relative path, because a Unix socket's path is limited to about 100 characters.
        with chdir(folder):
            self._listener.bind("socket")
        self._listener.listen()

    def start(self, cluster: Cluster, arguments: Sequence[str], redis_password: str) -> None:
        self._settings = cluster.settings
        java_options = list(
            map(self._with_local_paths, shlex.split(cluster.settings.app_java_opts))
        )
        command = [
            *(program("java"), "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"),
            *(option for option in java_options if not option.startswith(SERVER_ONLY_OPTIONS)),
            f"-Djava.io.tmpdir={self.disk / 'tmp'}",
            f"-Duser.home={self.disk / 'home'}",
            "-Dprobe.socket=../../socket",
            *arguments,
        ]
        environment = self._environment(cluster, redis_password)
        process = running(command, self.disk / "state", self._log, environment)
        self._process = self._stack.enter_context(process)

    def _with_local_paths(self, text: str) -> str:
        """Rewrite paths in `text` so that they point to the local copies of the app's files.

        A deploy installs the files of the setting app_files in a fixed folder on the servers. This
        method replaces the path of that folder.
        """
        return text.replace(self._settings.paths.app_files_folder, f"{self.folder}/files")

    def _write_configuration(self) -> str:
        """Write the files for the settings app_files and spring_properties.

        Returns the value for spring.config.additional-location.
        """
        files, properties = self.folder / "files", self.folder / "application.yml"
        on_servers = self._settings.paths.app_files_folder.encode()
        for name, content in read_app_files(self._settings.app_files).items():
            (files / name).parent.mkdir(parents=True, exist_ok=True)
            (files / name).write_bytes(content.replace(on_servers, bytes(files)))
        text = self._with_local_paths(render_properties(self._settings))
        properties.write_text(text, encoding="utf-8")
        return f"file:{files}/,file:{properties}" if files.exists() else f"file:{properties}"

    def _environment(self, cluster: Cluster, redis_password: str) -> dict[str, str]:
        settings = cluster.settings
        peers = app_peers(cluster, redis_password)
        actuator = {
            "MANAGEMENT_SERVER_PORT": str(unused_port()),
            "MANAGEMENT_SERVER_ADDRESS": LOOPBACK,
        }
        variables = {
            "PATH": os.environ.get("PATH", os.defpath),
            "LANG": "C.UTF-8",
            **{f"{n.upper()}_DIRECTORY": str(self.disk / n) for n in ("state", "cache", "logs")},
            **app_environment(
                settings, cluster.app[0], peers, read_artifact(settings.jar), app_secrets(settings)
            ),
            **(actuator if settings.actuator.has_own_port else {}),
            "SERVER_PORT": str(self.port),
            "SLOT_RUNTIME": str(self._runtime),
            "SLOT_ACCEPTED": settings.accept_differences,
            "SPRING_CONFIG_ADDITIONALLOCATION": self._write_configuration(),
        }
        return {name: self._with_local_paths(value) for name, value in variables.items()}

    def wait_until_ready(self, seconds: int) -> None:
        """Wait until the app is ready, which the probe signals by connecting; raises AppError."""

        def connects() -> bool:
            return bool(select([self._listener], [], [], 0)[0])

        def lacks_library() -> bool:
            # The library describes the app before the app opens its port.
            return listens(self.port) and not self._description.exists()

        wait_until(
            lambda: connects() or self._process.poll() is not None or lacks_library(), seconds
        )
        if lacks_library():
            causes = "; ".join(self.library_failures()) or "its log has no cause"
            raise AppError(f"the app {WITHOUT_LIBRARY}: {causes}")
        if not connects():
            is_slow = self._process.poll() is None
            what = (
                f"is not ready after {seconds} s (readiness_timeout)"
                if is_slow
                else "does not start"
            )
            raise AppError(f"the app {what}: {self.error() or 'its log has no exception'}")
        self._probe = self._stack.enter_context(self._listener.accept()[0])
        self._probe.settimeout(REPLY_SECONDS)

    def ask(self, command: str) -> list[list[str]]:
        """Send a command to the probe and return the rows of the reply; raises AppError."""
        rows: list[list[str]] = []
        with suppress(OSError), self._probe.makefile(encoding="utf-8") as reply:
            self._probe.sendall(f"{command}\n".encode())
            for line in reply:
                if line == "\n":
                    return rows
                rows.append(line.removesuffix("\n").split("\t"))
        raise AppError(f"the app has stopped responding: {self.error()}")

    def broken_hooks(self) -> list[str]:
        return broken_hooks_in(self._description.read_text("utf-8"))

    def reported(self) -> ReportedProperties:
        return parse_reported(self._description.read_text("utf-8"), Environment({}))

    def library_failures(self) -> list[str]:
        """Return the failures that the library has logged."""
        log = self._log.read_text("utf-8", errors="replace")
        return re.findall(r"^session-cluster: (cannot .*)", log, re.MULTILINE)

    def ignore_errors_so_far(self) -> None:
        self._ignored_bytes, self._ignored_until = self._log.stat().st_size, int(time())

    def error(self) -> str:
        """Return the root cause of the exceptions in the app's logs; "" if there is none."""
        output = self._log.read_bytes()[self._ignored_bytes :].decode(errors="replace")
        files = Files()
        paths = possible_logs_in(files, [str(self.disk)])
        log = "\n".join(with_lines_of_files(output.split("\n"), files, paths, self._ignored_until))
        cause = refusal_in(log) or root_cause(log)
        if not (UNREACHABLE.match(cause) and DRIVER_ERROR.search(log)):
            return cause
        # The database is unreachable. The root cause may only say "Connection refused", so append
        # the database's address.
        urls = filter(URL.search, databases(configuration_of(self._settings)).values())
        servers = sorted({address(url) for url in urls if not EMBEDDED_DATABASE.match(url)})
        return f"{cause} ({DATABASE_AT} {' or '.join(servers)})" if servers else cause


@contextmanager
def two_instances(
    cluster: Cluster, arguments: Sequence[str], redis_password: str, folder: Path
) -> Iterator[list[LocalApp]]:
    """Run the app servers of a local cluster; raises AppError."""
    settings = cluster.settings
    with ExitStack() as stack:
        ports = (settings.app_port, settings.second_port)
        instances = [LocalApp(folder / str(port), port, stack) for port in ports]
        # As in a deploy, one instance migrates and seeds a database before the other one starts.
        has_database = has_library(
            read_artifact(settings.jar), *DRIVERS, MONGO_DRIVER, *EMBEDDED_DRIVERS
        )
        for batch in [instances[:1], instances[1:]] if has_database else [instances]:
            for instance in batch:
                instance.start(cluster, arguments, redis_password)
            for instance in batch:
                instance.wait_until_ready(settings.readiness_timeout)
        yield instances
