"""One step of a rotation of the passwords of Redis and Sentinel. Each step is safe to repeat."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Command, Redis, RedisError
from roles.agent.redis.configuring import SharedSecrets
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.sentinel import password_commands
from roles.agent.redis.users import ADMIN, ensure_password, password_rules, with_passwords
from roles.agent.slots.fingerprint import sum_of

ANSWER_SECONDS = 5


class RotationOrder(NamedTuple):
    """`step` names a method of `Rotation`. `begins` is false if a deploy finishes a rotation."""

    step: str
    begins: bool


def main(
    machine: Machine,
    layout: RedisLayout,
    app: RedisApp,
    order: RotationOrder,
    secrets: SharedSecrets,
) -> None:
    # A new Redis host gets its passwords when it is configured.
    if machine.files.line(layout.redis_admin_password_file):
        getattr(Rotation(RedisHost(machine, layout), app, order.begins, secrets), order.step)()


def older_connections(
    clients: Iterable[Mapping[str, str]], password_ages: Mapping[str, float]
) -> list[str]:
    """Return the IDs of the connections that have logged in with an old password.

    Replication links are left out, because a disconnected replica may need a full resync.
    """
    return [
        each["id"]
        for each in clients
        if each["user"] in password_ages and int(each["age"]) > password_ages[each["user"]] + 1
        if not {"S", "M"} & set(each["flags"])
    ]


class Rotation:
    """The public methods are the steps, in their order. No step changes a user's rights."""

    def __init__(
        self, host: RedisHost, app: RedisApp, begins: bool, secrets: SharedSecrets
    ) -> None:
        self._host, self._files, self._begins = host, host.files, begins
        self._layout = layout = host.layout
        files = {
            ADMIN: layout.redis_admin_password_file,
            app.app_name: app.redis_password_file,
            layout.sentinel_user: layout.sentinel_password_file,
        }
        self._password_files = {name: file for name, file in files.items() if host.files.line(file)}
        self._given = {
            app.app_name: secrets.app_password,
            layout.sentinel_user: secrets.sentinel_password,
        }
        self._services = {layout.redis_server: layout.redis_users}
        if layout.sentinel_user in self._password_files:
            self._services[layout.sentinel_service] = layout.sentinel_users_file

    def accept(self) -> None:
        """Give each user a second valid password. A replica gets those of the primary."""
        for name, file in self._password_files.items():
            given = self._given.get(name, "")
            if given == self._files.line(file):
                self._files.remove(f"{file}.coming")
            elif given or self._begins:
                ensure_password(self._files, f"{file}.coming", given)
        self._save_users()

    def use(self) -> None:
        """Switch to the next passwords, also towards the other hosts. The old ones stay valid."""
        files, layout = self._files, self._layout
        for file in (
            each for each in self._password_files.values() if files.line(f"{each}.coming")
        ):
            leaving = f"{file}.leaving"
            files.write(leaving, f"{files.text(leaving)}{sum_of(files.line(file))}\n")
            files.move(f"{file}.coming", file)
        if password := files.line(layout.sentinel_password_file):
            self._tell(
                layout.redis_server,
                [("CONFIG", "SET", "masterauth", password), ("CONFIG", "REWRITE")],
            )
            self._tell(layout.sentinel_service, password_commands(layout.redis_group, password))

    def forget(self) -> None:
        """Revoke the old passwords. Redis would keep the connections that have used them."""
        self._files.remove(*(f"{file}.leaving" for file in self._password_files.values()))
        self._save_users()
        now = self._host.machine.clock.now()
        ages = {
            name: now - status.modified
            for name, file in self._password_files.items()
            if (status := self._files.status(file))
        }
        for service in map(self._client, self._services):
            if older := older_connections(service.clients(), ages):
                service.ask_all(("CLIENT", "KILL", "ID", each) for each in older)

    def _save_users(self) -> None:
        host, files = self._host, self._files
        rules = {name: password_rules(files, file) for name, file in self._password_files.items()}
        was_loaded = host.loaded_sum() == host.installed_sum()
        for unit, path in self._services.items():
            host.write_for_redis(path, with_passwords(files.text(path), rules))
            self._tell(
                unit, [("ACL", "SETUSER", name, "resetpass", *rules[name]) for name in rules]
            )
            if was_loaded and unit == self._layout.redis_server:
                host.note_as_loaded()

    def _client(self, unit: str) -> Redis:
        if unit == self._layout.redis_server:
            return self._host.redis(seconds=ANSWER_SECONDS)
        return self._host.sentinel(ANSWER_SECONDS)

    def _tell(self, unit: str, commands: list[Command]) -> None:
        """A stopped service is skipped, because it reads its files when it starts."""
        try:
            if self._host.machine.systemd.is_active(unit):
                self._client(unit).require_all(commands)
        except RedisError as error:
            raise FailedError(f"{unit} rejected its new passwords: {error}") from None
