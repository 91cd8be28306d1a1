"""Error messages for invalid settings."""

from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from typing import Any

from roles.engine.short_messages import may_be_secret, shown
from roles.firewall.settings import ACCEPTED_PORTS
from roles.redis.settings import ACCEPTED_ADDRESS
from session_cluster.shared.cluster.journey import journey_sentence

# Accepted values, for which pydantic would show a regular expression or a Python error.
ACCEPTED = {
    "rehearsal_path": 'a path that starts with /, without spaces, or "" to run no page',
    "journey": 'a list of steps, such as [{"get": "/"}]',
    "patch_window": 'two times in UTC, such as "22:00-04:30", or ""',
    "metrics_folder": 'an absolute path without spaces, or ""',
    "accept_differences": "the IDs that a run has printed, separated by commas",
    "allow_empty": "names of variables, properties or app_files, separated by commas",
    "without": "host names separated by commas, such as app3,lb2",
    "minimum_version": 'a version of the kit, such as "0.2", or ""',
    "app_name": "lower-case letters, digits and -, at most 31 characters, starting with a letter",
    "app_java_opts": "JVM options on one line, without double quotes or control characters",
    "app_environment": "variables (A-Z, 0-9, _) with single-line values",
    "app_secrets": 'names of environment variables, such as ["DB_PASSWORD"]',
    "app_files": 'names with files on this machine, such as {"key.p12": "private/key.p12"}',
    "adopt_apps": 'addresses with ports, such as ["127.0.0.1:8080"]',
    "adopt_nginx": 'files below /etc/nginx, such as ["/etc/nginx/sites-enabled/shop"]',
    "adopt_folders": 'folders with a name or "", such as {"/opt/shop/uploads": "uploads"}',
    "app_folders": 'folders such as ["/srv/uploads"]',
    "app_user": 'the name of a user, or USER:GROUP, or "" for a user of the app\'s own',
    "app_working_directory": 'an absolute path without % or a backslash, or ""',
    "app_umask": 'three or four octal digits in quotes, such as "0027", or ""',
    "java_package": "the name of a Debian package",
    "java_command": 'an absolute path without spaces, or "" for the java of java_package',
    "spring_profiles": "Spring profiles of letters, digits and . _ -, separated by commas",
    "session_namespace": "letters, digits and : _ -",
    "redis_address": ACCEPTED_ADDRESS,
    "redis_user": "the name of a Redis user",
    "redis_password_from": "the name of an environment variable",
    "scratch_database_url": "a JDBC URL on one line",
    "scratch_database_user": "the name of a database user",
    "scratch_database_password_from": "the name of an environment variable",
    "redis_key_prefixes": 'prefixes such as ["cache:", "locks:"] of letters, digits and : . _ - /',
    "readiness_path": 'a path that starts with /, without spaces, or "" for Actuator\'s own',
    "session_cookie": "the name of a cookie",
    "release": "the identifier of an installed release, quoted if it looks like a number",
    "before_roll": "a shell command for this machine, as one string",
    "after_deploy": "a shell command for this machine, as one string",
    "server_names": 'host names in lower case, such as ["shop.example", "*.shop.example"]',
    "acme_directory": 'the https:// URL of an ACME directory, or ""',
    "acme_email": 'an e-mail address, or ""',
    "asset_paths": 'paths that start and end with /, such as ["/assets/"]',
    "public_endpoints": 'names of Actuator\'s endpoints, such as ["info"]',
    "error_pages": 'files for 413, 429, 502 or 503, such as {"503": "pages/503.html"}',
    "firewall_open": ACCEPTED_PORTS,
    "release_label": "at most 40 letters, digits and . _ -, quoted if it looks like a number",
}
FROM_CONTEXT = {
    "value_error": "{error}",
    "literal_error": "{expected}",
    "greater_than_equal": "{ge} or more",
    "less_than_equal": "{le} or less",
}
TYPES = {
    "bool_type": "true or false",
    "int_type": "a whole number",
    "string_type": "a string",
    "list_type": 'networks such as ["203.0.113.0/24", "2001:db8::/32"]',
    "dict_type": 'a dictionary such as {"logging.level.root": "WARN"}',
}


def unknown_setting_sentence(key: object, known: Sequence[str]) -> str:
    close = get_close_matches(str(key), known, n=1)
    hint = f"did you mean {close[0]}?" if close else "group_data/ lists the settings."
    return f"{key} is not a setting: {hint}"


def setting_sentence(error: Mapping[str, Any]) -> str:
    """Report a setting's invalid value and what is accepted.

    `error` is one entry of pydantic's ValidationError.errors().
    """
    key = str(error["loc"][0])
    if key == "journey" and len(error["loc"]) > 1:
        return journey_sentence(error)
    if error["type"] == "missing":
        return f"{key} is not set: set it in group_data/."
    found = "not valid" if may_be_secret(key) else shown(error["input"])
    return f"{key} is {found}: expected {_accepted(key, error)}.{_quoting_hint(key, error)}"


def _accepted(key: str, error: Mapping[str, Any]) -> str:
    kind, context = error["type"], error.get("ctx", {})
    if kind in FROM_CONTEXT:
        return FROM_CONTEXT[kind].format_map(context)
    if key in ACCEPTED:
        return ACCEPTED[key]
    is_list_item = isinstance(error["loc"][-1], int)
    return TYPES.get("list_type" if is_list_item else kind, f"another value ({error['msg']})")


def _quoting_hint(key: str, error: Mapping[str, Any]) -> str:
    """Return how to quote a list or dictionary whose inner quotes the shell has removed."""
    supplied = error["input"]
    is_collection = error["type"] in ("list_type", "dict_type")
    if not is_collection or not isinstance(supplied, str) or not supplied.startswith(("[", "{")):
        return ""
    example = '["…"]' if supplied.startswith("[") else '{"…": "…"}'
    return f" Quote it for the shell: --data '{key}={example}'."
