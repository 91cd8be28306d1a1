"""Turns the old app's configuration into settings, and into private files for its secrets."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from itertools import count
from posixpath import basename

from roles.agent.slots.names import second_port_of
from roles.app.actuator import PLACES, PORT
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.passwords import SECRET_NAME
from roles.app.settings import AppSettings
from roles.app.spring import REDIS_AUTO_CONFIGURATIONS, canonical, owned_property
from session_cluster.old_site.front import Instance
from session_cluster.old_site.places import Places, find_places
from session_cluster.old_site.sessions import (
    REDIS_PASSWORD,
    keeps_sessions_in_redis,
    redis_login,
    redis_obstacles,
    session_settings,
)
from session_cluster.old_site.started import Started, read_started

EXCLUDE = canonical("spring.autoconfigure.exclude")
BOOT2_REDIS = re.compile(r"springredis(host|port|url|username|password|database|ssl)")
# A URL with a login, or with a password as a parameter.
SECRET_VALUE = re.compile(r"(?i)://[^/]*:[^/]*@|(password|pwd|secret|token|key)=")
PLAIN_OPTION = re.compile(r"[\w@%+=:,./*-]+")
OPTIONS_FILE = "jvm.options"
DISTRIBUTIONS_JAVA = re.compile(r"/usr/lib/jvm/java-\d+-openjdk-\w+/bin/java")
# What the kit's own unit does too, or has been read from the process.
UNIT_OPTIONS = re.compile(
    r"Description|Documentation|After|Wants|WantedBy|Type|User|Group|WorkingDirectory|ExecStart"
    r"|Environment(File)?|SuccessExitStatus|Restart(Sec)?|Standard\w+|SyslogIdentifier|LimitNOFILE"
    r"|Timeout\w*Sec|KillMode|KillSignal|PIDFile|NoNewPrivileges|Private\w+|Protect\w+"
)


@dataclass
class Carried:
    """Settings, the content of app_env_file and of app_files, and what the user must know."""

    settings: dict[str, object] = field(default_factory=dict)
    properties: dict[str, str] = field(default_factory=dict)
    variables: dict[str, str] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    to_do: list[str] = field(default_factory=list)


def _is_the_kits(name: str) -> bool:
    is_owned = owned_property({name: ""}, "") or BOOT2_REDIS.fullmatch(canonical(name))
    return bool(is_owned) or canonical(name) in map(canonical, PLACES)


def _is_secret(name: str, value: str) -> bool:
    return bool(SECRET_NAME.search(name) or SECRET_VALUE.search(value))


def free_ports(taken: Iterable[int], start: int) -> Iterator[int]:
    """Yield ports that are free with their second ones."""
    used = set(taken)
    return (p for p in count(max(start, 8080)) if used.isdisjoint((p, second_port_of(p))))


def carry_over(
    instance: Instance,
    artifact: Artifact,
    defaults: AppSettings,
    served: list[str],
    ports: Iterator[int],
) -> Carried:
    """Return all that the new app needs to be configured like the old one."""
    started, carried = read_started(instance), Carried()
    configuration = started.configuration(artifact, defaults)
    carried.settings = {**session_settings(artifact, configuration), "app_port": next(ports)}
    _carry_redis(carried, instance, artifact, configuration)
    _carry_paths(carried, instance, configuration, ports)
    places = find_places(instance, defaults.paths, configuration, served)
    _carry_places(carried, places, started, configuration)
    _carry_properties(carried, started)
    _carry_options(carried, started, defaults.paths.app_files_folder)
    _carry_process(carried, instance)
    return carried


def _carry_paths(
    carried: Carried, instance: Instance, configuration: Configuration, ports: Iterator[int]
) -> None:
    """State where the site and its Actuator are, wherever the old app has that from."""
    carried.properties |= {name: value for name in PLACES if (value := configuration.value(name))}
    if carried.properties.pop(PORT, "-1") not in (str(instance.port), "-1"):
        port = carried.properties[PORT] = str(next(ports))
        carried.notes.append(
            f"Actuator moves to 127.0.0.1:{port}, because the old app keeps its port."
        )


def _carry_redis(
    carried: Carried, instance: Instance, artifact: Artifact, configuration: Configuration
) -> None:
    in_redis = keeps_sessions_in_redis(artifact, configuration)
    carried.settings["session_profile"] = "clustered" if in_redis else "sticky"
    login, password = redis_login(configuration)
    if in_redis or str(login.get("redis_port", 6379)) in instance.process.peer_ports:
        carried.settings |= login
        carried.variables |= {REDIS_PASSWORD: password} if password else {}
        carried.to_do += (
            f"{each} Its sessions can't be kept: see `session-cluster docs moving-in`."
            for each in redis_obstacles(configuration)
        )


def _carry_places(
    carried: Carried, places: Places, started: Started, configuration: Configuration
) -> None:
    """Copy the key files, and let whatever names them name the copies."""
    carried.files |= started.files
    for written, entry in places.files.items():
        name = re.sub(r"^[^A-Za-z0-9_]|[^A-Za-z0-9._-]", "_", basename(written))
        while name in carried.files:
            name = f"_{name}"
        carried.files[name] = places.instance.host.read(entry.path)
        copy = f"{places.paths.app_files_folder}/{name}"
        for key, found in configuration.entries.items():
            if written in (value := configuration.value(key)):
                started.replace(found.name, value.replace(written, copy))
    if places.folders:
        carried.settings["adopt_folders"] = places.folders
    if places.has_database:
        carried.settings["restarts"] = "in_place"
        carried.notes.append("The app has a database in a file, so only one instance can run.")
    if places.left_out:
        folders = f"{', '.join(places.left_out)} in {places.instance.process.folder}"
        carried.notes.append(
            f"Not shared with the new app: {folders}. If it needs one, add it to adopt_folders."
        )
    carried.to_do += (
        f"The old app keeps data in {path}, which the kit can't share with the new one. Move the "
        "data to a folder of its own, add that to adopt_folders, and point the app at it."
        for path in places.unreachable
    )


def _carry_properties(carried: Carried, started: Started) -> None:
    overridden = set(map(canonical, started.arguments))
    variables = {n: v for n, v in started.variables.items() if canonical(n) not in overridden}
    for given in (variables, started.arguments):
        for name, value in given.items():
            if canonical(name) == EXCLUDE:
                # The session profile decides about these.
                value = ",".join(c for c in value.split(",") if c not in REDIS_AUTO_CONFIGURATIONS)
            if _is_the_kits(name) or (canonical(name) == EXCLUDE and not value):
                continue
            if given is variables:
                carried.variables[name] = value
            elif _is_secret(name, value):
                variable = f"ADOPTED_{re.sub('[^A-Z0-9]+', '_', name.upper())}"
                carried.variables[variable], carried.properties[name] = value, f"${{{variable}}}"
            else:
                carried.properties[name] = value


def _carry_options(carried: Carried, started: Started, folder: str) -> None:
    """Put options with a secret or a space into a file, which the JVM reads with @."""
    plain, private = list[str](), list[str]()
    for option in started.options:
        name, _, value = option.removeprefix("-D").partition("=")
        if not (option.startswith("-D") and _is_the_kits(name)):
            is_plain = PLAIN_OPTION.fullmatch(option) and not _is_secret(name, value)
            (plain if is_plain else private).append(option)
        if not option.startswith("-D") and re.search(r"^@|[:=]/|^-agentlib:jdwp", option):
            carried.notes.append(
                f"Check the JVM's option {name.partition(':')[0]}: the new app may not reach its "
                "file or its port."
            )
    if private:
        quoted = (each.replace("\\", r"\\").replace('"', r"\"") for each in private)
        carried.files[OPTIONS_FILE] = "".join(f'"{each}"\n' for each in quoted).encode()
        plain.append(f"@{folder}/{OPTIONS_FILE}")
    if plain:
        carried.settings["app_java_opts"] = " ".join(plain)


def _carry_process(carried: Carried, instance: Instance) -> None:
    process = instance.process
    if process.java.startswith(("/home/", "/root/")):
        carried.notes.append(f"The new app gets the distribution's Java instead of {process.java}.")
    elif process.java.endswith("/java") and not DISTRIBUTIONS_JAVA.fullmatch(process.java):
        carried.settings["java_command"] = process.java
    if others := sorted(
        {each for each in process.unit_options if not UNIT_OPTIONS.fullmatch(each)}
    ):
        carried.notes.append(
            f"Not carried over from {process.unit}: {', '.join(others)}. A drop-in can add them: "
            "docs/apps.md."
        )
    if unnamed := [each for each in process.arguments if not each.startswith("--")]:
        carried.notes.append(
            f"Not carried over: {len(unnamed)} of the app's arguments, which are no --properties."
        )
    if not process.unit and instance.host.survey.starts_at_boot:
        carried.notes.append(
            "cron has an @reboot line. If it starts the old app, remove it after the deploy."
        )
