"""Finds the options of the old app's systemd unit that the kit's unit doesn't match."""

import re
from collections.abc import Sequence
from math import inf
from posixpath import basename

from roles.app.configuration import boolean

# The kit reads these options' effects from the old process, or they don't affect the app.
CARRIED = re.compile(
    r"Description|Documentation|Type|User|Group|WorkingDirectory|Environment(File)?|UMask|PIDFile"
    r"|SuccessExitStatus|PrivateTmp|TimeoutStartSec"
)
# The values with which an option does what the kit's unit does.
LIKE_THE_KITS = {
    "After": r"(network(-online)?|syslog|basic|local-fs|sysinit|multi-user)\.target",
    "Wants": r"network(-online)?\.target",
    "WantedBy": r"(multi-user|default|graphical)\.target",
    "Restart": r"always|on-(failure|abnormal|abort)",
    "StandardInput": r"null",
    "StandardOutput": r"journal|syslog",
    "StandardError": r"journal|syslog|inherit",
    "KillMode": r"control-group|mixed",
    "KillSignal": r"(SIG)?TERM|15",
    "DynamicUser": r"no|false|off|0",
}
# Further lines of these options add to the value. Those of other options replace it.
LISTS = ("After", "Wants", "WantedBy")
OPEN_FILES = 65536
# Only a longer pause than this before a restart is likely to have a purpose.
USUAL_RESTART_SECONDS = 30
TIME_SPAN = re.compile(r"([0-9]+(?:\.[0-9]+)?) *([a-z]*)")
SECONDS = {"": 1, "s": 1, "sec": 1, "ms": 0.001, "m": 60, "min": 60}


def not_carried(options: Sequence[str], stop_seconds: int) -> list[str]:
    """Return each option that the new app loses, with its value if the survey has read that.

    `options` has NAME=VALUE or only NAME. The kit's unit allows `stop_seconds` for a stop.
    """
    return sorted(
        f"{name}={' '.join(lost)}".removesuffix("=")
        for name, values in _effective(options).items()
        if (lost := [each for each in values if not _is_matched(name, each, stop_seconds)])
    )


def has_dynamic_user(options: Sequence[str]) -> bool:
    return any(map(boolean, _effective(options).get("DynamicUser", ())))


def _effective(options: Sequence[str]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for name, has_value, value in (each.partition("=") for each in options):
        if name in LISTS:
            found.setdefault(name, []).extend(value.split())
        else:
            # An empty value restores systemd's default.
            found[name] = [] if has_value and not value else [value]
    return found


def _is_matched(name: str, value: str, stop_seconds: int) -> bool:
    match name:
        case "ExecStart":
            # The kit copies the java command, but nothing else that a start script does.
            return basename(value.strip("\"'-@+!:")) == "java"
        case "LimitNOFILE":
            return all(each.isdecimal() and int(each) <= OPEN_FILES for each in value.split(":"))
        case "TimeoutSec" | "TimeoutStopSec":
            # systemd reads 0 as no limit.
            return 0 < _seconds(value) <= stop_seconds
        case "RestartSec":
            return _seconds(value) <= USUAL_RESTART_SECONDS
        case _ if name in LIKE_THE_KITS:
            return bool(re.fullmatch(LIKE_THE_KITS[name], value))
        case _:
            return bool(CARRIED.fullmatch(name))


def _seconds(span: str) -> float:
    """Parse a time span such as "1min 30s"; infinity and longer units count as endless."""
    parts = TIME_SPAN.findall(span)
    return sum(float(number) * SECONDS.get(unit, inf) for number, unit in parts) if parts else inf
