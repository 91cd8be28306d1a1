"""A fake host for retire.sh and lock.sh: a folder, with fake commands."""

import os
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

import pytest
from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.scripts import ScriptResult, script_text
from roles.engine.steps import held_locks
from roles.engine.steps.changes import refuse
from roles.lb.paths import nginx_default_file
from session_cluster.commands.retire import steps as retiring
from session_cluster.commands.retire.settings import RetireSettings
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.examples import inventory
from tests.unit.doubles.retired_commands import FAKE_COMMANDS

# One or more paths. The content of a file doesn't match, because it has several lines.
PATHS = re.compile(r"(/\S+)( /\S+)*")
SITE, BLOG = Paths("site"), Paths("blog")
MARK = "# Made by the deploy.\n"
ADMIN = "user default on #0 ~* &* +@all\n"


class RetiredHost:
    """A host on which the kit hasn't deployed its app, `site`, yet; `root` has the host's files."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self.folder, self.root = folder, folder / "root"
        (folder / "bin").mkdir()
        for command, text in FAKE_COMMANDS.items():
            (folder / "bin" / command).write_text(text)
            (folder / "bin" / command).chmod(0o755)
        (folder / "active").mkdir()
        (self.root / "etc/logrotate.d").mkdir(parents=True)
        for name in ("connections", "clients", "commands"):
            (folder / name).write_text("")
        (folder / "user").write_text("root\n")
        self.site = inventory()
        self.host = self.site.get_host("app1")
        for module in (held_locks, retiring):
            patch.setattr(module, "run_script", self.run_script)

    def run_script(
        self, host: Host, script: Script, variables: Mapping[str, str], timeout: int | None = None
    ) -> ScriptResult:
        """Run a script with all its paths in this folder."""
        inside = {
            name: " ".join(f"{self.root}{path}" for path in value.split())
            if PATHS.fullmatch(value)
            else value
            for name, value in variables.items()
        }
        ended = subprocess.run(
            ["sh", "-s"],
            input=script_text(script, inside),
            env={"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "PLAY": str(self.folder)},
            capture_output=True,
            text=True,
            timeout=30,
        )
        lines = [line.replace(str(self.root), "") for line in ended.stdout.splitlines()]
        return ScriptResult(ended.returncode == 0, lines)

    def write(self, path: str, text: str = MARK) -> None:
        file = Path(f"{self.root}{path}")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def is_app_server(self, paths: Paths = SITE) -> None:
        """Create the files that a rollout leaves on an app server."""
        self.write(paths.unit_file)
        self.write(paths.environment_file, f'{MARK}SERVER_PORT="8080"\n')
        self.write(paths.properties_file)
        self.write(f"{paths.releases}/r1/app.jar")
        Path(f"{self.root}{paths.current}").symlink_to("releases/r1")
        self.write(f"{paths.state}/revisions/r1.1/environment")
        Path(f"{self.root}{paths.healthy}").symlink_to("revisions/r1.1")
        self.write(f"{paths.state}/history")
        self.write(f"{paths.app_state}/data")
        self.write(f"{paths.app_temporary}/upload")
        self.write(f"{paths.layout.temporary_folder(paths.app_name)}/upload")
        self.write(paths.audit_log)
        (self.folder / "active" / paths.unit).touch()

    def is_lb(self, paths: Paths = SITE) -> None:
        """Create the files that a deploy leaves on a load balancer."""
        self.write(paths.site_file)
        self.write(paths.upstream_file)
        self.write(f"{paths.error_pages}/502.html")
        self.write(f"{paths.state}/lb")
        link = Path(f"{self.root}{paths.site_link}")
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(f"{self.root}{paths.site_file}")
        self.write(paths.audit_log)
        (self.folder / "active/nginx").touch()

    def speaks_https(self, paths: Paths = SITE, port: int = 443) -> None:
        """Add HTTPS to the load balancer, with a certificate from a CA."""
        self.write(
            paths.site_file, f"{MARK}listen {port} ssl;\nssl_session_ticket_key {self.key};\n"
        )
        self.write(nginx_default_file(port), f"listen {port} ssl;\nkey {self.key};\n")
        self.write(Paths.ticket_key)
        for file in (paths.certificate_file, paths.renewal_file, paths.renewal_hook):
            self.write(file)

    @property
    def key(self) -> str:
        """Return the path of the key for TLS session tickets."""
        return f"{self.root}{Paths.ticket_key}"

    def is_redis(self, *apps: str) -> None:
        """Create the files that deploys of these apps leave on a Redis host."""
        self.write(Paths.redis_conf, f"{MARK}port 6379\ndir {self.root}/var/lib/redis\n")
        self.write("/var/lib/redis/appendonly.aof")
        self.write(
            Paths.redis_users, "".join(sorted([ADMIN, *map("user {} on #1\n".format, apps)]))
        )
        self.write(Paths.redis_admin_password_file, "adm1n")
        self.write(Paths.redis_loaded)
        self.write(f"{Paths.redis_state}/step", "")
        for app in apps:
            self.write(Paths(app).redis_password_file)
        self.write(SITE.audit_log)
        (self.folder / "active/redis-server").touch()

    def files(self) -> set[str]:
        """Return all files on the host, except those that every lock leaves."""
        found = (path for path in self.root.rglob("*") if path.is_symlink() or path.is_file())
        names = {str(path).removeprefix(str(self.root)) for path in found}
        return {name for name in names if not name.endswith(("/lock.guard", "/step"))}

    def text(self, path: str) -> str:
        return Path(f"{self.root}{path}").read_text()

    @property
    def commands(self) -> list[str]:
        """Return the commands that changed units or Redis, in order."""
        return (self.folder / "commands").read_text().splitlines()

    def retire(self, stage: StateStage = StateStage.Execute) -> str:
        """Remove the app from the host; return the reason for a refusal, "failed" or ""."""
        self.site.state.current_stage = stage
        with ctx_host.use(self.host):
            retirement = RetireSettings(app_name="site")
            if stage != StateStage.Execute:
                try:
                    retiring.announce(retirement)
                except RefusedError as error:
                    return str(error)
                return ""
            for command in list(retiring.retire._inner(retirement=retirement)):
                assert isinstance(command, FunctionCommand)
                if not command.function(self.site.state, self.host, *command.args):
                    return str(command.args[0]) if command.function is refuse else "failed"
        return ""
