"""Reads how the old app is configured: its variables, options, arguments and files."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from posixpath import basename, join, normpath, splitext

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.documents import FILE
from roles.app.own_files import configuration_in
from roles.app.settings import AppSettings
from roles.app.spring import canonical
from session_cluster.old_site.front import Instance

VARIABLE = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
# Variables of a login, a shell or systemd.
INCIDENTAL = re.compile(
    r"PATH|HOME|USER|LOGNAME|SHELL|(OLD)?PWD|SHLVL|_|TERM|COLORTERM|MAIL|HOSTNAME|MOTD_SHOWN|STY"
    r"|WINDOW|EDITOR|PAGER|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|JAVA_HOME|JAVA_OPTS|LS_COLORS"
    r"|DEBIAN_FRONTEND|LESS(OPEN|CLOSE)|(RUNTIME|STATE|CACHE|LOGS|CONFIGURATION)_DIRECTORY"
    r"|(SSH|XDG|DBUS|SUDO|SYSTEMD|MEMORY_PRESSURE|LC|SDKMAN|NVM|TMUX)(_.*)?"
)
LOCATIONS = ("spring.config.location", "spring.config.additional-location")
# What separates two documents in one file.
SEPARATORS = {".properties": b"\n#---\n", ".yml": b"\n---\n", ".yaml": b"\n---\n"}


@dataclass
class Started:
    """The configuration of a process. `files` are Spring's, by their names in app_files."""

    variables: dict[str, str]
    options: list[str]
    arguments: dict[str, str]
    files: dict[str, bytes]

    @property
    def system_properties(self) -> dict[str, str]:
        parts = (each[2:].partition("=") for each in self.options if each.startswith("-D"))
        return {name: value for name, _, value in parts}

    @property
    def given(self) -> dict[str, str]:
        """All properties but those of files; later ones win."""
        return self.variables | self.system_properties | self.arguments

    def replace(self, name: str, value: str) -> None:
        """Change a property in the option or variable that sets it; otherwise add an argument."""
        if name in self.system_properties:
            own = f"-D{name}="
            self.options = [own + value if e.startswith(own) else e for e in self.options]
        elif name in self.variables:
            self.variables[name] = value
        else:
            self.arguments[name] = value

    def configuration(self, artifact: Artifact, defaults: AppSettings) -> Configuration:
        """Return the properties that apply in the old app."""
        documents = artifact.documents + configuration_in(self.files)

        def with_profiles(profiles: str) -> Configuration:
            own = {"spring_profiles": profiles, "app_environment": self.given}
            return Configuration(
                replace(artifact, documents=documents), defaults.model_copy(update=own), {}
            )

        return with_profiles(",".join(with_profiles("").values("spring.profiles.active")))


def read_started(instance: Instance) -> Started:
    process = instance.process
    named = (each[2:].partition("=") for each in process.arguments if each.startswith("--"))
    variables = process.variables.items()
    started = Started(
        {
            n: value
            for n, value in variables
            if VARIABLE.fullmatch(n) and not INCIDENTAL.fullmatch(n)
        },
        process.options,
        {name: value for name, _, value in named},
        {},
    )
    # A folder may be both a default location and a named one.
    for name, path in reversed(dict.fromkeys(reversed([*_configuration_files(instance, started)]))):
        earlier = started.files.get(name)
        start = earlier + SEPARATORS[splitext(name)[1]] if earlier else b""
        started.files[name] = start + instance.host.read(path)
    return started


def _configuration_files(instance: Instance, started: Started) -> Iterator[tuple[str, str]]:
    """Yield the name in app_files and the path of each file that Spring reads; later ones win."""
    given = {canonical(name): value for name, value in started.given.items()}
    instead, more = (given.get(canonical(name), "") for name in LOCATIONS)
    for location in filter(None, re.split("[,;]", f"{instead or './,./config/'},{more}")):
        place = location.strip().removeprefix("optional:")
        if place.startswith("classpath:"):
            continue
        path = normpath(join(instance.process.folder, re.sub("^file:(//)?", "", place)))
        entry, kind = instance.host.entry(path), splitext(basename(path))[1]
        if entry and entry.is_folder:
            names = filter(FILE.fullmatch, instance.host.files_in(path))
            yield from ((name, f"{path}/{name}") for name in names)
        elif entry and kind in SEPARATORS:
            yield f"application{kind}", path


def differences(instances: Sequence[Instance]) -> Iterator[str]:
    """Yield the names of what differs between the JVMs of a site, without the values."""
    first, *others = instances
    model = read_started(first)
    for each in others:
        own = read_started(each)
        names = {n for n in own.given | model.given if own.given.get(n) != model.given.get(n)}
        names |= {n for n in own.files | model.files if own.files.get(n) != model.files.get(n)}
        if each.host.checksum(each.process.jar) != first.host.checksum(first.process.jar):
            names.add("the JAR")
        if names := {n for n in names if not re.fullmatch("(?i)server[._](port|address)", n)}:
            yield (
                f"{each.endpoint} differs from {first.endpoint}, whose settings all servers get: "
                f"{', '.join(sorted(names))}."
            )
