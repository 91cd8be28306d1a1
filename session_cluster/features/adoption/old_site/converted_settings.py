"""Converts a hand-made app's configuration to settings and secret files, for `init --adopt`.

The new app gets the old app's options, variables, user and working directory, so Spring finds the
same files and values. A value from those files is copied only if the kit would replace it.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from roles.agent.slots.jvm_limits import stop_seconds
from roles.app.actuator import CONTEXT_PATH, HEALTH_URL_PROPERTIES, PORT
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import boot_version
from roles.app.files import USUAL_UMASK
from roles.app.folders import checked_working_directory
from roles.app.passwords import SECRET_NAME
from roles.app.schema_drops import certain_drop
from roles.app.settings import WORKING_DIRECTORY, AppSettings
from roles.app.spring import (
    REDIS_AUTO_CONFIGURATIONS,
    SHUTDOWN_SECONDS,
    canonical,
    reserved_property_error,
)
from roles.engine.known_secrets import remember
from roles.profile import Profile
from session_cluster.features.adoption.old_site.front import RunningApp
from session_cluster.features.adoption.old_site.java_command import argument_file
from session_cluster.features.adoption.old_site.launch_configuration import (
    LaunchConfiguration,
    read_launch_configuration,
)
from session_cluster.features.adoption.old_site.sessions import (
    REDIS_PASSWORD,
    SESSION_PROPERTIES,
    TIMEOUTS,
    OldRedis,
    session_timeout,
)
from session_cluster.features.adoption.old_site.spring_query import LIST, SpringAnswer
from session_cluster.features.adoption.old_site.survey import Process
from session_cluster.features.adoption.old_site.unit_options import has_dynamic_user, not_carried

EXCLUDE = "spring.autoconfigure.exclude"
BOOT2_REDIS = re.compile(r"springredis(host|port|url|username|password|database|ssl)")
# Boot 4.2 has renamed the first property, and doesn't start if both are set.
FORWARDING = ("server.forward-headers-strategy", "server.request.header.forwarded.strategy")
SECURE_COOKIE = "server.servlet.session.cookie.secure"
DDL_AUTO = "spring.jpa.hibernate.ddl-auto"
PROFILES, IMPORTS = f"spring.profiles.active{LIST}", f"spring.config.import{LIST}"
# The properties that `carry_over` needs from Spring.
ASKED_PROPERTIES = (
    *(PROFILES, IMPORTS, CONTEXT_PATH, PORT, SECURE_COOKIE, DDL_AUTO),
    *FORWARDING,
    *SESSION_PROPERTIES,
)
# Spring needs these properties before it reads any file.
LOCATIONS = ("spring.config.location", "spring.config.additional-location")
BEFORE_ANY_FILE = tuple(map(canonical, ("spring.config", "spring.cloud.bootstrap")))
# Finds the kind of an import that isn't on the host, such as configserver.
REMOTE_IMPORT = re.compile(r"(?:^|,)(?:optional:)?+(?!file:|classpath:|configtree:|env:)([\w-]+):")
CHECK_VALUES = (
    "Before you deploy, check spring_profiles, session_profile, session_namespace and the settings "
    "of Redis, and give the journey a login: `session-cluster docs moving-in`."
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
    return bool(reserved_property_error({name: ""}, "") or BOOT2_REDIS.fullmatch(canonical(name)))


def _is_secret(name: str, value: str) -> bool:
    return bool(SECRET_NAME.search(name) or SECRET_VALUE.search(value))


def carry_over(
    instance: RunningApp,
    answer: SpringAnswer,
    artifact: Artifact,
    defaults: AppSettings,
    ports: Iterator[int],
    has_both_schemes: bool = False,
) -> Carried:
    """Return all that the new app needs to be configured like the old one.

    `answer` has the ASKED_PROPERTIES. With `has_both_schemes`, visitors reach the app over HTTP and
    over HTTPS.
    """
    started, carried = read_launch_configuration(instance.process), Carried()
    carried.settings["app_port"] = next(ports)
    _carry_profiles_and_timeout(carried, started, answer)
    _carry_user_and_directory(carried, instance.process, defaults)
    _carry_redis(carried, instance.process, started, answer, artifact)
    _carry_paths(carried, instance, started, answer, ports)
    if gap := _gap_in(answer):
        (carried.to_do if boot_version(artifact) else carried.notes).append(
            f"{gap}. {CHECK_VALUES}"
        )
    else:
        _carry_defaults(carried, answer, has_both_schemes)
    # Suppose the old app has both the argument --shop.mode=a and the variable SHOP_MODE=b. Spring
    # uses "a". The kit moves arguments into a configuration file, which has a lower precedence than
    # variables and -D options. The new app would then use "b", so drop such variables and options.
    started.remove_overridden()
    _carry_exclusions(started)
    _carry_config_locations(started)
    _carry_properties(carried, started)
    _carry_options(carried, started, defaults.paths.app_files_folder)
    _carry_process(carried, instance, defaults)
    _carry_schema_handling(carried, answer, artifact, defaults)
    _name_garbled_values(carried, started)
    return carried


def _carry_profiles_and_timeout(
    carried: Carried, started: LaunchConfiguration, answer: SpringAnswer
) -> None:
    if answer.value(PROFILES) or not answer.failure:
        carried.settings["spring_profiles"] = answer.value(PROFILES)
    # The other settings refuse these properties. A timeout in a file needs no copy.
    if started.names.intersection(map(canonical, TIMEOUTS)) and session_timeout(answer):
        carried.settings["session_timeout"] = session_timeout(answer)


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
            f"its configuration files, relative paths and ${{user.home}} ({process.home}) stay the "
            "same. Your settings override those files. Its /tmp is new."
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
    carried: Carried,
    instance: RunningApp,
    started: LaunchConfiguration,
    answer: SpringAnswer,
    ports: Iterator[int],
) -> None:
    """Move the launch options with the URLs of the site and of Actuator to spring_properties.

    If Actuator has a separate port, choose a new port, because the old app still uses the old one.
    """
    carried.properties |= {
        name: value for name in HEALTH_URL_PROPERTIES if (value := started.value(name))
    }
    started.remove(HEALTH_URL_PROPERTIES)
    carried.properties.pop(PORT, None)
    if answer.value(PORT) not in ("", str(instance.port), "-1"):
        port = carried.properties[PORT] = str(next(ports))
        carried.notes.append(
            f"Actuator moves to 127.0.0.1:{port}, because the old app keeps its port."
        )


def _carry_redis(
    carried: Carried,
    process: Process,
    started: LaunchConfiguration,
    answer: SpringAnswer,
    artifact: Artifact,
) -> None:
    in_redis, redis = answer.keeps_sessions_in_redis, OldRedis(answer, artifact)
    carried.settings["session_profile"] = Profile.CLUSTERED if in_redis else Profile.STICKY
    if not in_redis and redis.port not in process.peer_ports:
        return
    carried.settings |= redis.settings
    if redis.password:
        remember([redis.password])
        carried.variables[REDIS_PASSWORD] = redis.password
    carried.notes += (
        f"{name} in the app's configuration overrides redis_address. Remove it there before you "
        "move to another Redis."
        for name in redis.url_properties
        if canonical(name) not in started.names
    )
    carried.to_do += (
        f"{each} Its sessions can't be kept: see `session-cluster docs moving-in`."
        for each in redis.obstacles()
    )


def _carry_defaults(carried: Carried, answer: SpringAnswer, has_both_schemes: bool) -> None:
    """Keep Spring's defaults where the app sets no value, and the kit's default would do harm."""
    if not answer.value(*FORWARDING):
        carried.properties[FORWARDING[0]] = "none"
    # With the kit's Secure cookie, visitors over plain HTTP would have no session.
    if has_both_schemes and not answer.value(SECURE_COOKIE):
        carried.properties[SECURE_COOKIE] = "false"


def _gap_in(answer: SpringAnswer) -> str:
    """Return why some of the old app's properties are unknown; "" if all are known."""
    if answer.failure:
        return f"Spring didn't report the old app's properties ({answer.failure})"
    if remote := REMOTE_IMPORT.search(answer.value(IMPORTS)):
        return f"The old app imports properties from {remote[1]}, which `init` doesn't contact"
    return ""


def _carry_config_locations(started: LaunchConfiguration) -> None:
    """Turn the launch options that select Spring's files into -D options of the JVM.

    The other arguments then become -D options too, instead of spring_properties. A location may
    have a placeholder for them, and an import would override spring_properties.
    """
    if any(name.startswith(BEFORE_ANY_FILE) for name in started.names):
        locations = {name: value for name in LOCATIONS if (value := started.value(name))}
        started.remove(LOCATIONS)
        started.options += (f"-D{n}={v}" for n, v in (locations | started.arguments).items())
        started.arguments = {}


def _carry_schema_handling(
    carried: Carried, answer: SpringAnswer, artifact: Artifact, defaults: AppSettings
) -> None:
    """Keep a deploy from refusing the JAR's ddl-auto=create if the app overrides it elsewhere."""
    update = {**carried.settings, "spring_properties": carried.properties}
    settings = defaults.model_copy(update=update)
    drop = certain_drop(Configuration(artifact, settings, carried.variables))
    if drop and (real := answer.value(drop.name)) and "create" not in real.lower():
        carried.properties[drop.name] = real


def _carry_exclusions(started: LaunchConfiguration) -> None:
    """Remove Redis's auto-configurations from the app's exclusions, which would prevent a swap.

    The kit excludes these classes itself if session_profile requires that.
    """
    if (value := started.value(EXCLUDE)) is not None:
        started.remove([EXCLUDE])
        if others := [c for c in value.split(",") if c not in REDIS_AUTO_CONFIGURATIONS]:
            started.arguments[EXCLUDE] = ",".join(others)


def _carry_properties(carried: Carried, started: LaunchConfiguration) -> None:
    variables = started.variables
    for given in (variables, started.arguments):
        for name, value in given.items():
            if _is_managed_by_kit(name):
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
        if not (option.startswith("-D") and _is_managed_by_kit(name)) or name in LOCATIONS:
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
        carried.files[OPTIONS_FILE] = argument_file(private).encode()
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
