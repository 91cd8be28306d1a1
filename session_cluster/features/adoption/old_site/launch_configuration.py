"""Reads how a hand-made site's app (the old app) is configured, for `init --adopt`."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from roles.app.spring import canonical, configured_values
from session_cluster.features.adoption.old_site.front import RunningApp
from session_cluster.features.adoption.old_site.java_command import OPTION_VARIABLES
from session_cluster.features.adoption.old_site.survey import Process

VARIABLE = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
# Environment variables that aren't copied to the new app, because they come from a login, a shell
# or systemd.
INCIDENTAL = re.compile(
    r"USER|LOGNAME|SHELL|(OLD)?PWD|SHLVL|_|TERM|COLORTERM|MAIL|HOSTNAME|MOTD_SHOWN|STY"
    r"|WINDOW|EDITOR|PAGER|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|JAVA_OPTS|LS_COLORS"
    r"|DEBIAN_FRONTEND|LESS(OPEN|CLOSE)|RUNTIME_DIRECTORY|LC_TERMINAL\w*"
    r"|(SSH|DBUS|SUDO|SYSTEMD|MEMORY_PRESSURE|SDKMAN|NVM|TMUX|XDG_(SESSION|RUNTIME))(_.*)?"
)
# Matches standard PATH entries. A PATH with only such entries isn't copied to the new app, because
# systemd's default PATH is sufficient.
USUAL_FOLDER = re.compile(r"(/usr(/local)?)?/(s?bin|games)|/snap/bin")


@dataclass
class LaunchConfiguration:
    """The configuration with which a process has started."""

    variables: dict[str, str]
    options: list[str]
    arguments: dict[str, str]

    @property
    def system_properties(self) -> dict[str, str]:
        parts = (each[2:].partition("=") for each in self.options if each.startswith("-D"))
        return {name: value for name, _, value in parts}

    @property
    def given(self) -> dict[str, str]:
        """All properties. Arguments override -D options, which override environment variables."""
        return self.variables | self.system_properties | self.arguments

    @property
    def names(self) -> set[str]:
        """The names in `given`, in canonical form: lower case and without separators."""
        return set(map(canonical, self.given))

    def value(self, name: str) -> str | None:
        """Return the value of a property, under any spelling of its name."""
        values = configured_values(name, self.variables, self.system_properties, self.arguments)
        return values[-1] if values else None

    def remove(self, names: Iterable[str]) -> None:
        """Remove properties from the variables, -D options and arguments.

        All spellings match, so removing server.port also removes SERVER_PORT.
        """
        unwanted = set(map(canonical, names))
        self.variables = {n: v for n, v in self.variables.items() if canonical(n) not in unwanted}
        self.arguments = {n: v for n, v in self.arguments.items() if canonical(n) not in unwanted}
        self.options = [
            each
            for each in self.options
            if not (each.startswith("-D") and canonical(each[2:].partition("=")[0]) in unwanted)
        ]

    def remove_overridden(self) -> None:
        """Remove the variables and options that an argument overrides."""
        arguments = self.arguments
        self.remove(arguments)
        self.arguments = arguments


def read_launch_configuration(process: Process) -> LaunchConfiguration:
    variables = {
        name: value
        for name, value in process.variables.items()
        if _should_copy_variable(process, name, value)
    }
    arguments: dict[str, str] = {}
    for each in process.java_command.arguments:
        name, _, value = each.removeprefix("--").partition("=")
        if each.startswith("--"):
            # If an argument is repeated, Spring joins its values with commas.
            arguments[name] = f"{arguments[name]},{value}" if name in arguments else value
    return LaunchConfiguration(variables, list(process.java_command.options), arguments)


def _should_copy_variable(process: Process, name: str, value: str) -> bool:
    if name == "HOME":
        return value != process.home
    if name == "PATH":
        return not all(map(USUAL_FOLDER.fullmatch, value.split(":")))
    is_among_options = name in OPTION_VARIABLES
    return bool(VARIABLE.fullmatch(name)) and not (INCIDENTAL.fullmatch(name) or is_among_options)


def differences(instances: Sequence[RunningApp]) -> Iterator[str]:
    """Yield a message for each JVM that is configured differently from the first JVM.

    The message names the differing properties, but doesn't show their values.
    """
    first, *others = instances
    reference = _compared(first)
    for each in others:
        own = _compared(each)
        names = {name for name in own | reference if own.get(name) != reference.get(name)}
        if names := {n for n in names if not re.fullmatch("(?i)server[._](port|address)", n)}:
            yield (
                f"{each.endpoint} differs from {first.endpoint}, whose settings all servers get: "
                f"{', '.join(sorted(names))}."
            )


def _compared(instance: RunningApp) -> dict[str, str]:
    process = instance.process
    return {
        **read_launch_configuration(process).given,
        "the JAR": instance.host.checksum(process.jar),
        "the user": process.account,
        "the working directory": process.folder,
        "the umask": process.umask,
    }
