"""Converts a hand-made app's configuration to settings and secret files, for `init --adopt`."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial

from roles.app.actuator import ADDRESS, HEALTH_URL_PROPERTIES, PORT
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.documents import INDEX
from roles.app.environment import COOKIE, plain_names
from roles.app.files import USUAL_UMASK
from roles.app.folders import checked_working_directory
from roles.app.passwords import SECRET_NAME
from roles.app.settings import WORKING_DIRECTORY, AppSettings
from roles.app.spring import (
    REDIS_AUTO_CONFIGURATIONS,
    SHUTDOWN_SECONDS,
    canonical,
    reserved_property_error,
    stop_seconds,
)
from roles.app.written_values import NEW_FORWARDING, keeps_sessions_in_redis
from roles.profile import Profile
from session_cluster.features.adoption.old_site.front import RunningApp
from session_cluster.features.adoption.old_site.launch_configuration import (
    LaunchConfiguration,
    configuration_of,
    read_launch_configuration,
)
from session_cluster.features.adoption.old_site.sessions import (
    REDIS_PASSWORD,
    redis_login,
    redis_notes,
    redis_obstacles,
    session_settings,
)
from session_cluster.features.adoption.old_site.spring_files import (
    DEFAULT_LOCATIONS,
    LOCATION,
    MORE_LOCATIONS,
    SpringFiles,
)
from session_cluster.features.adoption.old_site.survey import Process
from session_cluster.features.adoption.old_site.unit_options import has_dynamic_user, not_carried

EXCLUDE = canonical("spring.autoconfigure.exclude")
BOOT2_REDIS = re.compile(r"springredis(host|port|url|username|password|database|ssl)")
FORWARDING = "server.forward-headers-strategy"
# Matches the properties that the kit reads in its checks, or sets for Redis. The names are in
# canonical form (lower case, no separators), so spring.cache.type is "springcachetype".
READ_BY_THE_KIT = re.compile(
    r"spring(flyway|liquibase)(?!url$|user$|password$).+|springcache(type|rediskeyprefix)"
    r"|springjpa(hibernateddlauto|generateddl|.*hbm2ddlauto.?)|serverservletsessioncookiename"
    r"|spring(data)?redis(connect)?timeout|springsession(data)?redisconfigureaction"
    r"|servermaxhttpheadersize"
)
# Matches the files of an embedded database, which only one process can open at a time.
DATABASE = re.compile(r".*\.(db|sqlite3?|lck|lock)")
OPTION_WITH_PORT = re.compile(
    r"-agentlib:jdwp|-Xrunjdwp|-Dcom\.sun\.management\.jmxremote\.port|-javaagent:[^=]*(?==.*\d{4})"
)
# A URL with a login, or with a password as a parameter.
SECRET_VALUE = re.compile(r"(?i)://[^/]*:[^/]*@|(password|pwd|secret|token|key)=")
PLAIN_OPTION = re.compile(r"[\w@%+=:;,./*-]+")
OPTIONS_FILE = "jvm.options"
OPTIONS_FILE_ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n", "\r": r"\r"})
DISTRIBUTIONS_JAVA = re.compile(r"/usr/lib/jvm/java-\d+-openjdk-\w+/bin/java")


@dataclass
class Carried:
    """The configuration that is carried over from the hand-made app to the kit.

    `properties`, `variables` and `files` are the content for the settings `spring_properties`,
    `app_env_file` and `app_files`. `notes` and `to_do` are messages for the operator.
    """

    settings: dict[str, object] = field(default_factory=dict)
    properties: dict[str, str] = field(default_factory=dict)
    variables: dict[str, str] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    to_do: list[str] = field(default_factory=list)


def _is_managed_by_kit(name: str) -> bool:
    is_owned = reserved_property_error({name: ""}, "") or BOOT2_REDIS.fullmatch(canonical(name))
    return bool(is_owned) or canonical(name) in map(canonical, HEALTH_URL_PROPERTIES)


def _is_secret(name: str, value: str) -> bool:
    return bool(SECRET_NAME.search(name) or SECRET_VALUE.search(value))


def carry_over(
    instance: RunningApp,
    artifact: Artifact,
    defaults: AppSettings,
    ports: Iterator[int],
    has_both_schemes: bool = False,
) -> Carried:
    """Return all that the new app needs to be configured like the old one.

    With `has_both_schemes`, visitors reach the app over HTTP and over HTTPS.
    """
    started, carried = read_launch_configuration(instance.process), Carried()
    configure = partial(configuration_of, instance.process, artifact, defaults)
    files = SpringFiles(instance, artifact.documents, configure)
    configuration = configure(files.documents)
    carried.settings = {**session_settings(artifact, configuration), "app_port": next(ports)}
    _carry_user_and_directory(carried, instance.process, defaults)
    _carry_redis(carried, instance, artifact, configuration)
    _carry_paths(carried, instance, configuration, ports)
    _carry_config_locations(started, configuration)
    _carry_from_files(carried, started, files, configuration, defaults)
    _carry_defaults(carried, configuration, has_both_schemes)
    # Suppose the old app has both the argument --shop.mode=a and the variable SHOP_MODE=b. Spring
    # uses "a". The kit moves arguments into a configuration file, which has a lower precedence than
    # variables and -D options. The new app would then use "b", so drop such variables and options.
    started.remove_overridden()
    _carry_properties(carried, started)
    _carry_options(carried, started, defaults.paths.app_files_folder)
    _carry_process(carried, instance, defaults)
    _name_garbled_values(carried, started)
    return carried


def _carry_user_and_directory(carried: Carried, process: Process, defaults: AppSettings) -> None:
    if not process.user or has_dynamic_user(process.unit_options):
        carried.to_do.append(
            "The old app's user has no lasting account, so the new app gets its own user, and "
            f"finds nothing in {process.folder}. Name its files in app_files and app_folders, or "
            "set app_user and app_working_directory."
        )
        return
    carried.settings["app_user"] = process.account
    if _can_work_in(process.folder, defaults):
        carried.settings["app_working_directory"] = process.folder
        carried.notes.append(
            f"The new app runs as {process.account} in {process.folder}, like the old one, so "
            f"relative paths and ${{user.home}} ({process.home}) stay the same. Its /tmp is new."
        )
    else:
        carried.to_do.append(
            f"The new app can't work in {process.folder}. Copy what it needs from there to a "
            "folder such as /srv/shop, and name that in app_working_directory."
        )
    if process.umask != USUAL_UMASK:
        carried.settings["app_umask"] = process.umask


def _can_work_in(folder: str, defaults: AppSettings) -> bool:
    try:
        checked_working_directory(folder, defaults.paths)
    except ValueError:
        return False
    return bool(re.fullmatch(WORKING_DIRECTORY, folder)) and not folder.endswith(" (deleted)")


def _carry_paths(
    carried: Carried, instance: RunningApp, configuration: Configuration, ports: Iterator[int]
) -> None:
    """Copy the properties that determine the URLs of the site and of Actuator.

    If Actuator has a separate port, choose a new port, because the old app still uses the old one.
    """
    carried.properties |= {
        name: value for name in HEALTH_URL_PROPERTIES if (value := configuration.value(name))
    }
    if carried.properties.pop(PORT, "-1") not in (str(instance.port), "-1"):
        port = carried.properties[PORT] = str(next(ports))
        carried.notes.append(
            f"Actuator moves to 127.0.0.1:{port}, because the old app keeps its port."
        )


def _carry_redis(
    carried: Carried, instance: RunningApp, artifact: Artifact, configuration: Configuration
) -> None:
    in_redis = keeps_sessions_in_redis(artifact, configuration)
    carried.settings["session_profile"] = Profile.CLUSTERED if in_redis else Profile.STICKY
    login, password = redis_login(configuration)
    if in_redis or str(login.get("redis_port", 6379)) in instance.process.peer_ports:
        carried.settings |= login
        carried.variables |= {REDIS_PASSWORD: password} if password else {}
        carried.notes += redis_notes(configuration)
        carried.to_do += (
            f"{each} Its sessions can't be kept: see `session-cluster docs moving-in`."
            for each in redis_obstacles(configuration)
        )


def _carry_config_locations(started: LaunchConfiguration, configuration: Configuration) -> None:
    """Turn properties such as spring.config.location into -D options of the JVM.

    Spring needs these properties before it loads any configuration file. They can't go into the
    setting `spring_properties`, because that setting is deployed as a configuration file.
    """
    location_properties = {
        name: configuration.value(name)
        for name in (LOCATION, MORE_LOCATIONS, "spring.config.name", "spring.config.import")
        if canonical(name) in started.names
    }
    started.remove(location_properties)
    # Append the app's additional locations to spring.config.location, because the kit uses
    # spring.config.additional-location for its own file. At the end of the list, the additional
    # locations still override the app's other locations.
    if more := location_properties.pop(MORE_LOCATIONS, ""):
        location_properties[LOCATION] = (
            f"{location_properties.get(LOCATION) or DEFAULT_LOCATIONS},{more}"
        )
    started.options += (f"-D{name}={value}" for name, value in location_properties.items())


def _carry_from_files(
    carried: Carried,
    started: LaunchConfiguration,
    files: SpringFiles,
    configuration: Configuration,
    defaults: AppSettings,
) -> None:
    """Copy some properties from the app's configuration files on the host to the kit's settings.

    A deploy doesn't read those files. So a property is copied if the kit's checks need its value,
    or if one of the kit's defaults would override it.
    """
    set_by_kit = {*plain_names(defaults, True, ()), canonical(ADDRESS)}
    on_host = [each for each in configuration.in_order if each.source.startswith("/")]
    copied = {}
    for entry in on_host:
        name = INDEX.sub("", entry.name)
        is_needed = canonical(name) in set_by_kit or READ_BY_THE_KIT.fullmatch(canonical(name))
        winner = configuration.entries.get(canonical(name), entry)
        if is_needed and not _is_managed_by_kit(name) and canonical(name) not in started.names:
            is_list = name != entry.name or winner.text.startswith("[")
            copied[name] = ",".join(configuration.values(name)) if is_list else winner.text
    started.arguments |= copied
    paths = list(dict.fromkeys(each.source for each in on_host))
    if paths and "app_user" in carried.settings:
        carried.notes.append(
            f"The new app reads {', '.join(paths)} on the server, like the old one. Your settings "
            "override these files, and have copies of the values that the kit needs, such as "
            "ports, time-outs, limits and Redis's address: from now on, change those here."
        )
    if files.unread:
        carried.notes.append(
            f"The app imports properties from {', '.join(sorted(files.unread))}, which the kit "
            "can't read. If they have its Redis, session timeout, upload limits or paths, put "
            "these into the settings."
        )


def _carry_defaults(carried: Carried, configuration: Configuration, has_both_schemes: bool) -> None:
    """Handle the properties for which the kit and Spring have different defaults.

    The new app treats forwarded headers as the old app did. The session cookie keeps its old Secure
    setting if visitors use both HTTP and HTTPS. If SameSite is unset, the kit's default applies,
    and the operator gets a note.
    """
    if not (configuration.value(FORWARDING) or configuration.value(NEW_FORWARDING)):
        carried.properties[FORWARDING] = "none"
    if has_both_schemes:
        # With the kit's Secure cookie, visitors over plain HTTP would have no session.
        secure = f"{COOKIE}.secure"
        carried.properties[secure] = configuration.value(secure) or "false"
    if not configuration.value(f"{COOKIE}.same-site"):
        carried.notes.append(
            "The session cookie gets SameSite=Lax. If other sites post to yours, as with SAML, "
            f'set "{COOKIE}.same-site": "none" in spring_properties.'
        )


def _carry_properties(carried: Carried, started: LaunchConfiguration) -> None:
    variables = started.variables
    for given in (variables, started.arguments):
        for name, value in given.items():
            if canonical(name) == EXCLUDE:
                # Remove the Redis classes from the app's list of excluded auto-configurations. The
                # kit excludes these classes itself if session_profile requires that.
                value = ",".join(c for c in value.split(",") if c not in REDIS_AUTO_CONFIGURATIONS)
            if _is_managed_by_kit(name) or (canonical(name) == EXCLUDE and not value):
                continue
            if given is variables:
                carried.variables[name] = value
            elif _is_secret(name, value):
                variable = f"ADOPTED_{re.sub('[^A-Z0-9]+', '_', name.upper())}"
                carried.variables[variable], carried.properties[name] = value, f"${{{variable}}}"
            else:
                carried.properties[name] = value


def _carry_options(carried: Carried, started: LaunchConfiguration, folder: str) -> None:
    """Copy the JVM options to the setting `app_java_opts`.

    Options with secrets or special characters go into a private argument file (`java @file`).
    """
    plain, private = list[str](), list[str]()
    for option in started.options:
        name, _, value = option.removeprefix("-D").partition("=")
        if not (option.startswith("-D") and _is_managed_by_kit(name)) or name == LOCATION:
            is_plain = PLAIN_OPTION.fullmatch(option) and not _is_secret(name, value)
            (plain if is_plain else private).append(option)
        if with_port := OPTION_WITH_PORT.match(option):
            carried.notes.append(
                f"The JVM's option {with_port[0]} seems to open a port, which two JVMs can't "
                'share. If so, set restarts = "in_place".'
            )
        elif option.startswith("@"):
            carried.to_do.append(
                f"The old app was started with {option}, which can no longer be read. Replace it "
                "by its options in app_java_opts."
            )
    if private:
        quoted = (each.translate(OPTIONS_FILE_ESCAPES) for each in private)
        carried.files[OPTIONS_FILE] = "".join(f'"{each}"\n' for each in quoted).encode()
        plain.append(f"@{folder}/{OPTIONS_FILE}")
    if plain:
        carried.settings["app_java_opts"] = " ".join(plain)


def _name_garbled_values(carried: Carried, started: LaunchConfiguration) -> None:
    # The survey has replaced the bytes that aren't UTF-8.
    if names := [name for name, value in started.given.items() if "\ufffd" in value]:
        carried.to_do.append(
            f"Not carried over intact, because the old app's value is not UTF-8: "
            f"{', '.join(names)}. Correct each \ufffd in the files that this command has written."
        )


def _carry_process(carried: Carried, instance: RunningApp, defaults: AppSettings) -> None:
    process = instance.process
    if any(map(DATABASE.fullmatch, process.writes)):
        carried.settings["restarts"] = "in_place"
        carried.notes.append("The app has a database in a file, so only one instance can run.")
    if process.java.endswith("/java") and not DISTRIBUTIONS_JAVA.fullmatch(process.java):
        carried.settings["java_command"] = process.java
    if others := not_carried(process.unit_options, stop_seconds(SHUTDOWN_SECONDS)):
        carried.notes.append(
            f"Not carried over from {process.unit}: {', '.join(others)}. A drop-in can add them: "
            "docs/apps.md."
        )
    if unnamed := [each for each in process.java_command.arguments if not each.startswith("--")]:
        carried.notes.append(
            f"Not carried over: {len(unnamed)} of the app's arguments, which are no --properties."
        )
    if process.foreign_unit:
        carried.notes.append(
            f"The old app lives in {process.foreign_unit}, which may have other work. The kit ends "
            "only the JVM, and leaves that unit alone. After the deploy, see to it that the unit "
            "doesn't start the old app again."
        )
    if not process.unit and instance.host.survey.starts_at_boot:
        carried.notes.append(
            "cron has an @reboot line. If it starts the old app, remove it after the deploy."
        )
