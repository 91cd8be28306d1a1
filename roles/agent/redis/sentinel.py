"""Configures Sentinel.

Sentinel rewrites its configuration file, so the kit writes only the initial file, the seed. Later
changes go to the running Sentinel as commands.
"""

import re
from os.path import dirname
from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.redis.client import Command, as_mapping
from roles.agent.redis.host import RedisHost, value_in
from roles.agent.redis.layout import RedisApp
from roles.agent.redis.users import ADMIN, ADMIN_RIGHTS, User, acl_text, user_commands
from roles.agent.slots.candidate import decoded_files

ANSWER_SECONDS, START_SECONDS = 5, 30
# The directives that Sentinel never changes, and that no command can change.
FIXED = r"^(?:(?:tls-)?port|bind|aclfile|protected-mode|sentinel (?:announce-ip|[a-z-]*-script)) .*"


class DesiredSentinel(NamedTuple):
    """The configuration of Sentinel. `peers` has the addresses of all Redis hosts."""

    sentinel_seed: str = ""
    sentinel_rights: str = ""
    sentinel_app_rights: str = ""
    peers: str = ""
    # Each as one line "PATH BASE64_CONTENT".
    sentinel_scripts: str = ""
    sentinel_units: str = ""


def is_from_seed(conf: str, seed: str) -> bool:
    def fixed_part(text: str) -> list[str]:
        return [text.partition("\n")[0], *re.findall(FIXED, text.replace('"', ""), re.MULTILINE)]

    return fixed_part(conf) == fixed_part(seed)


def options_in(seed: str, group: str) -> dict[str, str]:
    """Return the options that SENTINEL SET can change."""
    names = ("down-after-milliseconds", "failover-timeout")
    options = {name: value_in(seed, f"sentinel {name} {group}") for name in names}
    return {"quorum": value_in(seed, f"sentinel monitor {group}").split()[-1], **options}


def password_commands(group: str, password: str) -> list[Command]:
    """Return the commands that change the password with which Sentinel logs in to its peers."""
    return [
        ("SENTINEL", "SET", group, "auth-pass", password),
        ("SENTINEL", "CONFIG", "SET", "sentinel-pass", password),
    ]


class SentinelSetup:
    """Compares this host's Sentinel with the desired one, and changes it."""

    def __init__(self, host: RedisHost, app: RedisApp, desired: DesiredSentinel) -> None:
        self._host, self._desired, layout = host, desired, host.layout
        self._files, self._systemd, self._layout = host.files, host.machine.systemd, layout
        self._users = [
            User(ADMIN, layout.redis_admin_password_file, ADMIN_RIGHTS),
            User(app.app_name, app.redis_password_file, desired.sentinel_app_rights),
            User(layout.sentinel_user, layout.sentinel_password_file, desired.sentinel_rights),
        ]

    def is_current(self) -> bool:
        files, layout, desired = self._files, self._layout, self._desired
        contents = decoded_files(desired.sentinel_scripts) | decoded_files(desired.sentinel_units)
        return (
            self._is_seeded()
            and not self._changes()
            and files.text(layout.sentinel_users_file) == self._acl_text()
            and self._host.sentinel_conf().password == files.line(layout.sentinel_password_file)
            and all(files.read(path) == content for path, content in contents.items())
            and self._systemd.is_enabled(layout.sentinel_service)
        )

    def install_scripts(self) -> None:
        for path, content in decoded_files(self._desired.sentinel_scripts).items():
            self._files.write(path, content, 0o755)

    def apply(self) -> None:
        if self.is_current():
            return
        layout, unit = self._layout, self._layout.sentinel_service
        password = self._files.line(layout.sentinel_password_file)
        self._host.write_for_redis(layout.sentinel_users_file, self._acl_text())
        for path, content in decoded_files(self._desired.sentinel_units).items():
            self._files.make_folder(dirname(path))
            self._files.write(path, content, 0o644)
        self._systemd.reload()
        if self._systemd.is_active(unit) and self._is_seeded():
            logins = [
                *password_commands(layout.redis_group, password),
                *user_commands(self._files, self._users),
            ]
            self._host.sentinel(ANSWER_SECONDS).ask_all([*logins, *self._changes()])
        else:
            self._seed(password)
        if not self._systemd.is_enabled(unit):
            self._systemd.enable(unit)
        self._await_answer()

    def _is_seeded(self) -> bool:
        return is_from_seed(
            self._files.text(self._layout.sentinel_conf), self._desired.sentinel_seed
        )

    def _acl_text(self) -> str:
        return acl_text(
            self._files, self._users, self._files.text(self._layout.sentinel_users_file), ()
        )

    def _changes(self) -> list[Command]:
        """Return the commands that correct the running Sentinel's options and peers."""
        sentinel, group = self._host.sentinel(ANSWER_SECONDS), self._layout.redis_group
        running = as_mapping(sentinel.attempt("SENTINEL", "MASTER", group) or [])
        commands: list[Command] = [
            ("SENTINEL", "SET", group, name, value)
            for name, value in options_in(self._desired.sentinel_seed, group).items()
            if running.get(name) != value
        ]
        known = {
            each["ip"]
            for kind in ("sentinels", "replicas")
            for each in sentinel.members(kind, group)
        }
        # A removed Sentinel would still count as a voter, so the others might miss the majority.
        # Without FLUSHCONFIG, it would count again after a restart.
        if known - set(self._desired.peers.split()):
            commands += [("SENTINEL", "RESET", group), ("SENTINEL", "FLUSHCONFIG")]
        return commands

    def _seed(self, password: str) -> None:
        layout = self._layout
        logins = (
            f"sentinel sentinel-pass {password}\nsentinel auth-pass {layout.redis_group} {password}"
        )
        self._host.write_for_redis(
            layout.sentinel_conf, f"{self._desired.sentinel_seed}\n{logins}\n"
        )
        self._systemd.restart(layout.sentinel_service)

    def _await_answer(self) -> None:
        host, sentinel = self._host, self._host.sentinel(ANSWER_SECONDS)
        if not host.machine.clock.wait_for(
            lambda: sentinel.primary_of(self._layout.redis_group), START_SECONDS
        ):
            problem = (
                f"Sentinel did not answer on port {host.sentinel_conf().port} within "
                f"{START_SECONDS} s; the end of its log:"
            )
            raise FailedError("\n".join([problem, *host.log_end(self._layout.sentinel_log)]))
