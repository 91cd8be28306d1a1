"""A fake Redis host for redis.sh and rotate_passwords.sh: a folder, with fake commands."""

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path

from roles.engine.scripts import ScriptResult, script_text
from roles.redis.files import (
    redis_rights,
    render_redis,
    render_redis_seed,
    render_redis_unit_options,
)
from roles.redis.group import RedisGroup
from roles.redis.paths import RedisPaths
from roles.redis.sentinel_files import sentinel_variables
from roles.redis.sentinel_steps import NO_SECRETS
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.redis_commands import FAKE_COMMANDS
from tests.unit.doubles.redis_group import REDIS1, redis_group


class FakeRedisHost:
    """A Redis host on which the kit hasn't deployed anything yet."""

    def __init__(self, folder: Path) -> None:
        """Create the host; its Redis has seven keys while it runs."""
        self.folder = folder
        self.step = hold_lock(folder / "state")
        (folder / "bin").mkdir()
        for command, text in FAKE_COMMANDS.items():
            (folder / "bin" / command).write_text(text or "#!/bin/sh\n")
            (folder / "bin" / command).chmod(0o755)
        for name, text in {"commands": "", "refused": "", "keys": "7\n", "rewrite": "ok\n"}.items():
            (folder / name).write_text(text)

    def run(self, action: str, maxmemory_mb: int = 600, **data: object) -> ScriptResult:
        """Run redis.sh as a deploy with these settings does."""
        group = redis_group(**data)
        variables = {
            "action": action,
            "app_name": "site",
            "rights": redis_rights(group.settings),
            "configuration": render_redis(group, REDIS1, maxmemory_mb),
            "originals": "",
            "seed": render_redis_seed(),
            "redis_conf": str(self.folder / "redis.conf"),
            "redis_settings": str(self.folder / "settings.conf"),
            "redis_users": str(self.folder / "users.acl"),
            "unit_options": render_redis_unit_options(group),
            "redis_unit_options": str(self.folder / "redis-server.service.d/site.conf"),
            "repair_script": "# repairs the append-only file\n",
            "redis_repair_script": str(self.folder / "repair.sh"),
            "redis_password_file": str(self.folder / "site.password"),
            "redis_admin_password_file": str(self.folder / "admin.password"),
            "address": REDIS1.address,
            "port": str(group.settings.redis_port),
            "app_port": str(group.settings.redis_app_port),
            "sysctl_of_redis": str(self.folder / "sysctl.conf"),
            **self.step,
            "redis_loaded": str(self.folder / "state/loaded"),
            "redis_tls": str(self.folder / "tls"),
            **self._replication_variables(group),
        }
        return self._run("redis", variables)

    def renew(self, step: str, begins: bool = False, app_password: str = "") -> ScriptResult:
        """Run a step of a password rotation."""
        files = {
            "redis_password_file": "site.password",
            "redis_admin_password_file": "admin.password",
            "sentinel_password_file": "sentinel.password",
            "redis_users": "users.acl",
            "sentinel_users_file": "sentinel.acl",
            "redis_settings": "settings.conf",
            "redis_loaded": "state/loaded",
        }
        variables = {
            "action": step,
            "begins": "yes" if begins else "",
            "app_password": app_password,
            "sentinel_password": "",
            "app_name": "site",
            "sentinel_user": RedisPaths.sentinel_user,
            "port": "6379",
            "sentinel_conf": str(self.folder / "sentinel.conf"),
            "redis_group": RedisPaths.redis_group,
            "redis_tls": str(self.folder / "tls"),
            **self.step,
            **{name: str(self.folder / file) for name, file in files.items()},
        }
        return self._run("rotate_passwords", variables)

    def lets_in(self, user: str, password: str) -> bool:
        """Return whether the running Redis accepts a user's password."""
        environment = os.environ | {"PLAY": str(self.folder), "REDISCLI_AUTH": password}
        command = [f"{self.folder}/bin/redis-cli", "-p", "6379", "--user", user, "ping"]
        return b"PONG" in subprocess.run(command, env=environment, capture_output=True).stdout

    def _run(self, script: str, variables: Mapping[str, str]) -> ScriptResult:
        path = f"{self.folder}/bin:{os.environ['PATH']}"
        ended = subprocess.run(
            ["sh", "-s"],
            input=script_text(script, RedisPaths("site").variables | variables),
            env=os.environ | {"PATH": path, "PLAY": str(self.folder)},
            capture_output=True,
            text=True,
            timeout=30,
        )
        return ScriptResult(ended.returncode == 0, ended.stdout.splitlines())

    def _replication_variables(self, group: RedisGroup) -> dict[str, str]:
        files = {
            "sentinel_conf": "sentinel.conf",
            "sentinel_users_file": "sentinel.acl",
            "sentinel_password_file": "sentinel.password",
            "sentinel_unit_options_file": "redis-sentinel.service.d/site.conf",
            "sentinel_script_file": "demoted.sh",
            "alone_script_file": "alone.sh",
            "handover_script_file": "hand-over.sh",
        }
        return {
            "replicates": "yes" if group.replicates else "",
            "primary": REDIS1.address,
            "peers": " ".join(member.address for member in group.members),
            **sentinel_variables(group, REDIS1, REDIS1.address),
            **{name: str(self.folder / file) for name, file in files.items()},
            **NO_SECRETS,
        }

    def restart(self) -> None:
        """Restart Redis by hand, and clear the recorded commands."""
        path = f"{self.folder}/bin/systemctl"
        environment = os.environ | {"PLAY": str(self.folder)}
        subprocess.run([path, "restart"], check=True, env=environment)
        (self.folder / "commands").write_text("")

    def commands(self) -> list[str]:
        """Return the scripts' changes to the running Redis, and its starts and restarts."""
        return (self.folder / "commands").read_text().splitlines()

    def restarts(self) -> int:
        """Return how many times the scripts started or restarted Redis."""
        return self.commands().count("restart")

    def edit(self, old: str, new: str) -> None:
        """Change Redis's settings by hand."""
        file = self.folder / "settings.conf"
        text = file.read_text()
        assert old in text
        file.write_text(text.replace(old, new))

    def files(self) -> dict[str, str]:
        """Return the content of all files on the host."""
        return {
            str(path.relative_to(self.folder)): path.read_text()
            for path in sorted(self.folder.rglob("*"))
            if path.is_file()
        }
