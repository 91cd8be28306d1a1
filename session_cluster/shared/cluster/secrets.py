"""Reads the secrets on the control machine, and keeps them out of logs and public files.

A file is public if it is in the folder that nginx serves to visitors (the setting static_folder).
"""

import filecmp
import os
import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from roles.app.host_limits import host_limit_errors
from roles.app.own_files import missing_file_error, read_app_files, read_env_file
from roles.app.passwords import SECRET_NAME, passwords_in_urls, secrets_in_text
from roles.app.settings import AppSettings
from roles.app.spring import application_json, flattened, reserved_property_error
from roles.engine.errors import RefusedError
from roles.engine.known_secrets import NO_SECRET, remember, remember_public
from roles.engine.member import InventoryHost
from roles.engine.pyinfra_data import SSH_PASSWORDS
from roles.engine.text_files import is_one_line
from roles.engine.value_limits import beyond_limits
from roles.lb.static_files import StaticFolder
from session_cluster.shared.cluster.journey import JourneyStep, variables
from session_cluster.shared.cluster.own_data import is_own_data
from session_cluster.shared.cluster.settings import Settings

# Every value from the app's .env file (the app_env_file setting) is masked in logs if it has at
# least this many characters. Masking shorter values, such as "prod" or "1", would make a log
# unreadable.
MIN_MASKED_LENGTH = 8
PRIVATE = ("app_env_file", "nginx_site", "tls_key", "redis_tls_key", "backup_private_key")
# Files in the setting app_files normally count as private, and must not be in static_folder. These
# file types are exempt, because the app and the browser may need the same file, such as a logo.
MAY_BE_PUBLIC = re.compile(
    r"(?i)\.(png|jpe?g|gif|svg|webp|ico|pdf|css|html|[ot]tf|woff2?|crt|pub)$"
)


def read_secrets(names: Iterable[str], setting: str) -> dict[str, str]:
    """Return the named environment variables; raises RefusedError if any of them is unset."""
    wanted = list(names)
    missing = [name for name in wanted if name not in os.environ]
    if missing:
        raise RefusedError(
            f"{setting} needs {' and '.join(missing)} in the environment of this machine: export "
            f"{'it' if len(missing) == 1 else 'them'} first."
        )
    return {name: os.environ[name] for name in wanted}


def journey_secrets(journey: Sequence[JourneyStep]) -> dict[str, str]:
    return read_secrets(variables(journey), "journey")


def app_secrets(settings: AppSettings) -> dict[str, str]:
    """Return an app's secret variables; raises RefusedError if its environment is unusable."""
    if error := missing_file_error(settings.app_files, settings.app_env_file):
        raise RefusedError(error)
    exported, in_file = (
        read_secrets(settings.app_secrets, "app_secrets"),
        settings.env_file_variables,
    )
    if error := read_env_file(settings.app_env_file).unset_error(
        {*exported, *settings.app_environment}
    ):
        raise RefusedError(error)
    for name, value in (exported | in_file).items():
        if not is_one_line(re.sub(r"[\n\t]", "", value)):
            raise RefusedError(
                f"{'app_secrets' if name in exported else 'app_env_file'} has {name}, whose value "
                "contains a control character, such as a carriage return: remove it, or put the "
                "secret into one of app_files."
            )
        if error := reserved_property_error(
            application_json({name: value}), f"the value of {name}"
        ):
            raise RefusedError(error)
    if error := next(host_limit_errors(settings, exported | in_file), None):
        raise RefusedError(error)
    return exported | in_file


def secrets_in_settings(settings: AppSettings) -> list[str]:
    """Return the values in the app's settings and files that must not be shown in a log."""
    in_env_file = settings.env_file_variables
    private = settings.file_properties | in_env_file
    secrets = [str(value) for name, value in private.items() if SECRET_NAME.search(name)]
    secrets += [value for value in in_env_file.values() if len(value) >= MIN_MASKED_LENGTH]
    properties = [pair for each in settings.given_properties for pair in flattened(each)]
    texts = [
        settings.app_java_opts,
        *(str(value) for _, value in properties),
        *(os.environ.get(name, "") for name in settings.app_secrets),
        *(each.decode(errors="replace") for each in read_app_files(settings.app_files).values()),
    ]
    likely = [str(value) for name, value in properties if SECRET_NAME.search(name)]
    likely += [secret for text in texts for secret in secrets_in_text(text)]
    likely = [each for each in likely if not NO_SECRET.fullmatch(each)]
    # Also mask the percent-decoded values, because a database driver may decode the password in a
    # URL before logging it.
    return [*secrets, *likely, *map(unquote, likely)]


def remember_inventory(hosts: Iterable[InventoryHost]) -> None:
    """Note the secrets of an inventory, so that no failure prints them."""
    for host in hosts:
        remember_public([host.name, *host.groups])
        remember_unvalidated(host.data)


def remember_unvalidated(data: Mapping[str, Any]) -> None:
    """Note the secrets in settings of any type, because an error may quote an invalid one."""
    for key, value in data.items():
        items = value if isinstance(value, list) else [value]
        texts = [each for each in items if isinstance(each, str)]
        if key == "app_secrets" or str(key).endswith("_password_from"):
            remember(os.environ.get(name, "") for name in texts)
        elif key in SSH_PASSWORDS:
            remember(texts)
        elif key in ("app_environment", "spring_properties"):
            remember(_secrets_among(value))
        elif not SECRET_NAME.search(str(key)) and not is_own_data(key):
            remember_public(texts)


def _secrets_among(properties: object) -> list[str]:
    if beyond_limits(properties, allows_any_text=True):
        return []
    pairs = flattened(properties) if isinstance(properties, dict) else ()
    named = [str(value) for name, value in pairs if SECRET_NAME.search(str(name))]
    return [*named, *secrets_in_text(str(properties))]


def remember_settings(settings: Settings) -> None:
    """Note the secrets that valid settings lead to, in files and in this machine's environment."""
    remember(os.environ.get(name, "") for name in variables(settings.journey))
    remember([*secrets_in_settings(settings), *passwords_in_urls(settings.scratch_database_url)])


def refuse_served_secrets(
    settings: Settings, static: StaticFolder, ssh_keys: Iterable[str]
) -> None:
    """Raise RefusedError if static_folder contains a private file, or a link to or copy of one."""
    private = [
        *((setting, getattr(settings, setting)) for setting in PRIVATE),
        *(
            ("app_files", path)
            for path in settings.app_files.values()
            if not MAY_BE_PUBLIC.search(path)
        ),
        *(("ssh_key", path) for path in ssh_keys),
        ("app_jar", str(settings.jar)),
    ]
    backups = Path(settings.backup_folder).resolve()
    for served in (static.path / name for name in static.names):
        owners = [setting for setting, path in private if path and _is_copy(served, path)]
        if served.resolve().parent == backups:
            owners.append("backup_folder")
        if owners:
            raise RefusedError(
                f"static_folder has {served}, which is the file of {owners[0]} or a copy of it. "
                "Every visitor could download it: move it out of that folder. If an earlier "
                "deploy has published it, change its secrets."
            )


def _is_copy(served: Path, private: str) -> bool:
    with suppress(OSError):
        return filecmp.cmp(served, private, shallow=False) and bool(served.read_bytes().strip())
    return False
