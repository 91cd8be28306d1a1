"""Describes how the app's settings change, and finds the secrets that would become empty."""

import re
from collections.abc import Callable, Iterator, Mapping, Set
from contextlib import suppress
from dataclasses import dataclass

import yaml

from roles.agent.slots.environment import ANY_REDIS, EXCLUDE, KIT_EXCLUSIONS
from roles.agent.slots.environment_file import READINESS, STATIC_FILES, Environment
from roles.agent.slots.outdated import PROXIES
from roles.app.jar_properties import active_properties
from roles.app.own_files import configuration_in
from roles.app.passwords import SECRET_NAME, passwords_in_urls
from roles.app.settings import AppSettings
from roles.app.spring import canonical, flattened
from roles.profile import Profile

# Patterns that extract the configurable values from the app's systemd unit. Each key is the value's
# label in the plan (the list of changes that a command prints before it makes them).
IN_UNIT = {
    "Java": r"^ExecStart=(\S+)",
    "app_heap_percent": r"MaxRAMPercentage=(\d+)",
    "the user": r"^(?:User|Group)=(.*)",
    "the working directory": r"^WorkingDirectory=(.*)",
    "the umask": r"^UMask=(.*)",
    "the writable folders": r"^RequiresMountsFor=(.*)",
}
LONGEST_VALUE = 40
# The variables that depend on the session profile (sessions in memory or in Redis). The plan
# reports a change of profile separately, and then omits these variables.
PROFILE_DEPENDENT_VARIABLES = re.compile(f"{ANY_REDIS.pattern}|{KIT_EXCLUSIONS}|{EXCLUDE}")
# The variables that depend on the cluster's hosts, such as Redis's address. A rollback doesn't
# restore their old values, but uses the values for the current hosts. So the plan of a rollback
# doesn't list these variables.
HOST_DEPENDENT_VARIABLES = re.compile(
    r"SPRING_(DATA_)?REDIS_(HOST|PORT|PASSWORD|SENTINEL|SSL)|SPRING_SSL_BUNDLE_PEM_SESSIONCLUSTER"
    f"|SERVER_ADDRESS|{PROXIES}"
)


@dataclass(frozen=True, repr=False, kw_only=True)
class AppSetup:
    """The app's configuration in one revision (a release plus its settings), parsed for comparison.

    `variables` is the app's environment. `files` has the content of the extra files that are
    deployed with the app. `properties` has the Spring properties from the kit's settings and from
    any Spring configuration in `files`. These three fields may contain secrets.

    `service` has the readiness check and the values that IN_UNIT extracts from the systemd unit. It
    is safe to print. `static` is the version of the static files that nginx serves.
    """

    variables: Mapping[str, str]
    properties: Mapping[str, str]
    files: Mapping[str, bytes]
    service: Mapping[str, str]
    profile: Profile
    static: str


def read_setup(
    environment: Environment, properties: str, unit: str, files: Mapping[str, bytes]
) -> AppSetup:
    variables = environment.variables
    profiles = variables.get("SPRING_PROFILES_ACTIVE", "")
    documents = configuration_in(files)
    # Include properties that have no value, such as `password:` in YAML. Spring treats such a
    # property as an empty string, so None is converted to "" below.
    values = {name: None for each in documents for name, value in each.properties if value is None}
    values |= {each.name: each.value for each in active_properties(documents, profiles)}
    # A manual edit on the server may have made the YAML invalid. Treat the file as empty then, so
    # the plan lists all of its desired properties as added.
    with suppress(yaml.YAMLError):
        if isinstance(parsed := yaml.safe_load(properties), dict):
            values |= dict(flattened(parsed))
    service = {
        name: " ".join(re.findall(pattern, unit, re.MULTILINE)) for name, pattern in IN_UNIT.items()
    }
    service["the readiness check"] = environment.note(READINESS)
    return AppSetup(
        variables=variables,
        properties={
            str(name): "" if value is None else str(value) for name, value in values.items()
        },
        files=files,
        service=service,
        profile=environment.profile,
        static=environment.note(STATIC_FILES),
    )


def listed_changes(
    title: str,
    before: Mapping[str, object],
    after: Mapping[str, object],
    detail: Callable[[str], str] = lambda name: "",
) -> Iterator[str]:
    """Yield a line with the names that change (~), are added (+) and are removed (-), if any.

    An example is "Variables: ~ DB_URL   + MAIL_HOST".
    """
    names = {
        "~": [name for name in after if name in before and before[name] != after[name]],
        "+": [name for name in after if name not in before],
        "-": [name for name in before if name not in after],
    }
    parts = [f"{sign} {name}{detail(name)}" for sign in names for name in sorted(names[sign])]
    if parts:
        yield f"{title}: {'   '.join(parts)}"


@dataclass(frozen=True)
class AppChange:
    """The difference between the running and the desired configuration of the app.

    `plain_names` lists the variables that the kit sets and that hold no secret, so their values may
    be printed. The names are normalized with `canonical`.
    """

    before: AppSetup
    after: AppSetup
    plain_names: Set[str]
    is_rollback: bool = False

    def sentences(self) -> Iterator[str]:
        before, after = self.before, self.after
        yield from listed_changes(
            "Variables", self.listed_variables(before), self.listed_variables(after), self._values
        )
        yield from listed_changes("Properties", before.properties, after.properties)
        yield from listed_changes("Files", before.files, after.files)
        yield from listed_changes("Service", before.service, after.service, self._service_values)
        if before.static != after.static:
            yield "The files of static_folder change."

    def listed_variables(self, setup: AppSetup) -> dict[str, str]:
        changes_profile = self.before.profile != self.after.profile
        return {
            name: value
            for name, value in setup.variables.items()
            if not (changes_profile and PROFILE_DEPENDENT_VARIABLES.match(name))
            if not (self.is_rollback and HOST_DEPENDENT_VARIABLES.match(name))
        }

    def _values(self, name: str) -> str:
        values = [
            each.variables[name] for each in (self.before, self.after) if name in each.variables
        ]
        is_shown = canonical(name) in self.plain_names and max(map(len, values)) <= LONGEST_VALUE
        return f" ({' → '.join(value or 'none' for value in values)})" if is_shown else ""

    def _service_values(self, name: str) -> str:
        return f" ({self.before.service[name] or 'none'} → {self.after.service[name] or 'none'})"

    def _operators_variables(self, setup: AppSetup) -> dict[str, str]:
        return {
            name: value
            for name, value in setup.variables.items()
            if canonical(name) not in self.plain_names
            and not PROFILE_DEPENDENT_VARIABLES.match(name)
            # A value that starts with ${SERVER_ marks a variable that kit 0.8.0 added for Spring
            # Boot 2, such as SERVER_MAXHTTPHEADERSIZE=${SERVER_MAXHTTPREQUESTHEADERSIZE}.
            if name != "JAVA_OPTS" and not value.startswith("${SERVER_")
        }

    @property
    def has_other_configuration(self) -> bool:
        """Return whether the operator's variables, Spring profiles, properties or files change.

        Such a change may point the app at a different database or different accounts.
        """
        before, after = (
            (
                self._operators_variables(each),
                each.variables.get("SPRING_PROFILES_ACTIVE"),
                each.properties,
                each.files,
            )
            for each in (self.before, self.after)
        )
        return before != after

    def emptied_secrets(self, settings: AppSettings) -> Iterator[str]:
        """Yield the names of the variables, properties and files that would lose their secret."""
        before, after = self.before, self.after
        declared = {*settings.app_secrets, *settings.env_file_variables}
        # Merge properties and variables, because the operator may move a secret from a property to
        # a variable, or back. A variable overrides the property of the same name.
        live = {
            canonical(name): value
            for name, value in {**before.properties, **before.variables}.items()
        }
        desired = {
            canonical(name): (name, value)
            for name, value in {**after.properties, **after.variables}.items()
        }
        for key, (name, value) in desired.items():
            old = live.get(key, "")
            is_secret = name in declared or SECRET_NAME.search(name) or passwords_in_urls(old)
            is_emptied = is_secret and old.strip() and not value.strip()
            # Ignore the Redis variables that the kit sets. If Redis isn't set up yet, the planned
            # Redis password is still empty, and would wrongly be reported as a lost secret.
            is_the_kits = name not in declared and PROFILE_DEPENDENT_VARIABLES.match(name)
            if (is_emptied or _loses_url_password(old, value)) and not is_the_kits:
                yield name
        for name, content in after.files.items():
            if before.files.get(name, b"").strip() and not content.strip():
                yield name
        if settings.app_env_file and not settings.env_file_variables:
            previous = self._operators_variables(before)
            yield from (
                name for name in previous if previous[name] and canonical(name) not in desired
            )


def _loses_url_password(old: str, new: str) -> bool:
    before, after = passwords_in_urls(old), passwords_in_urls(new)
    return any(before) and after.count("") > before.count("")
