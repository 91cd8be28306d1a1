"""A fake app server for the agent's steps: a folder, with fake systemd commands."""

import os
import subprocess
from collections.abc import Mapping
from grp import getgrgid
from hashlib import sha256
from pathlib import Path

from roles.agent.slots.reply import SlotReply
from roles.app.paths import AppPaths
from roles.engine.scripts import ScriptResult
from tests.unit.doubles.fake_app import READINESS, FakeApp
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.replies import read
from tests.unit.doubles.shell_scripts import text_of_script

# Root can assign files to any group, other users only to their own.
GROUP = getgrgid(os.getgid() or 1).gr_name
# Nothing responds here: the scripts must use the readiness URL in the running app's environment.
CONFIGURED_READINESS = ":1/asked-for-now"
SYSTEMCTL = r"""#!/bin/sh
cd "$PLAY" && echo "$*" >>commands
case "$*" in
"stop "*@blue*) rm -f running ;;
"start "*@blue*)
    release=$(sed -n 's/^Description=//p' ./*@blue.service)
    [ ! -e "releases/$release/does-not-start" ] || exit 1
    echo "$release $(. etc/blue-slot.env && echo $SERVER_PORT)" >running
    ;;
is-active*@*) [ -e running ] && [ ! -e "releases/$(cut -d' ' -f1 running)/crashes" ] ;;
show*) echo 0 ;;
esac
"""
JOURNALCTL = """#!/bin/sh
echo "a line of the log"
"""


def everywhere(release, previous=None):
    return {"current": release, "running": release, "healthy": release, "previous": previous}


class FakeAppServer:
    """An app server with releases; its scripts get the same variables as in a deploy."""

    def __init__(self, folder: Path) -> None:
        """Create an app server without a release; its app can listen on either of two ports."""
        self.folder, self.state = folder, folder / "state"
        self.step = hold_lock(self.state)
        self.sessions: dict[str, tuple[str, bytes]] = {}
        self.listeners = [FakeApp(folder, self.sessions) for _ in range(2)]
        self.port, self.other_port = (listener.server_port for listener in self.listeners)
        (folder / "bin").mkdir()
        for command, text in {
            "systemctl": SYSTEMCTL,
            "journalctl": JOURNALCTL,
            "pgrep": "#!/bin/sh",
        }.items():
            (folder / "bin" / command).write_text(text)
            (folder / "bin" / command).chmod(0o755)

    def close(self) -> None:
        for listener in self.listeners:
            listener.close()

    def install(self, release: str, behaviour: str = "does well") -> None:
        """Install a release; `behaviour` is how it fails, if it does."""
        folder = self.folder / "releases" / release
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "behaviour").write_text(behaviour)
        (folder / "app.jar").write_text(release)
        sums = f"{sha256(release.encode()).hexdigest()}  app.jar\n"
        (folder / "SHA256SUMS").write_text(sums)
        if behaviour in ("does-not-start", "crashes"):
            (folder / behaviour).touch()

    def update(self, release, port=None, further_environment="", readiness="", **changed):
        """Restart the blue slot with a release, and accept or revert it.

        `readiness` is the URL in the app's environment, `now` the configured one.
        """
        port = port or self.port
        readiness = f"127.0.0.1{readiness}" if readiness else f":{port}{READINESS}"
        files = {
            "environment": f'SERVER_PORT="{port}"\n# Readiness: {readiness}\n{further_environment}',
            "properties": f"# of {release}\n",
            "unit_text": f"[Unit]\nDescription={release}\n",
        }
        # A rollback sends files only if they contain a secret that has changed.
        if changed.get("how") == "rollback":
            files = dict.fromkeys(files, "")
        variables = {
            **self.variables,
            **dict.fromkeys(
                ("redis_password", "redis_place", "must_keep_sessions", "migrations", "file_lines"),
                "",
            ),
            "locations": "",
            **dict.fromkeys(
                (
                    "ends_unmovable",
                    "takes_saved",
                    "loads_exported",
                    "redis_fault",
                    "prefixes",
                    "families",
                    "id_lines",
                    "allowed_ids",
                ),
                "",
            ),
            "journey": "",
            "verdicts": "",
            "name": "blue",
            "desired_state": "active",
            "profile": "clustered",
            "id": "1",
            "how": "deploy",
            "release": release,
            "revision": f"{release}.{port}",
            "port": str(port),
            **files,
            "readiness": changed.pop("now", CONFIGURED_READINESS),
            "start_timeout": "5",
            "readiness_timeout": "1",
            "seconds": "0",
            "keep_releases": "5",
            "until": "0",
            "process": "0",
            "migration_lines": "",
            **changed,
        }
        started = self.act({**variables, "action": "start"})
        action = "revert" if started.failure else "accept"
        assert not self.act({**variables, "action": action}).failure
        return started

    def act(self, variables):
        return read(SlotReply, self.run("slot", variables).lines)

    @property
    def variables(self):
        """Return all paths of a host, inside the folder."""
        paths = AppPaths(GROUP).variables.items()
        return {
            **{name: str(self.folder / name) if path[0] == "/" else path for name, path in paths},
            **self.step,
            "configuration": str(self.folder / "etc"),
            "environment_file": str(self.folder / "site.env"),
            "properties_file": str(self.folder / "etc/application.yml"),
            "url_address": "127.0.0.1",
            "earlier_shared_paths": "",
            # A path of the Redis role: the agent restarts this unit if it exists.
            "follower_unit_file": str(self.folder / "follower.service"),
        }

    def run(self, script: str, variables: Mapping[str, str]) -> ScriptResult:
        path = f"{self.folder}/bin:{os.environ['PATH']}"
        ended = subprocess.run(
            ["sh", "-s"],
            input=text_of_script(script, variables).replace("/run/systemd/", f"{self.folder}/"),
            env=os.environ | {"PATH": path, "PLAY": str(self.folder)},
            capture_output=True,
            text=True,
            timeout=30,
        )
        assert ended.stderr == "", ended.stderr
        return ScriptResult(ended.returncode == 0, ended.stdout.splitlines())

    def roll_back(self, release: str) -> SlotReply:
        return self.update(release, how="rollback")

    def in_place(self) -> dict[str, str | None]:
        """Return the current, running, healthy and previous releases.

        Fail if the files of the healthy or previous revision are incomplete or don't match.
        """
        running = self._read("running")
        return {
            "current": (self.folder / "current").readlink().name,
            "running": running and running.split()[0],
            "healthy": self._stored_release(self.state / "healthy"),
            "previous": self._stored_release(
                self.state / "revisions" / (self._read("state/previous") or "-")
            ),
        }

    def lines(self, name: str) -> list[str]:
        """Return the releases in one of the state folder's lists of revisions."""
        listed = (self._read(f"state/{name}") or "").split()
        return [line.partition(".")[0] for line in listed if "." in line]

    def revisions(self) -> set[str]:
        """Return the releases of the stored revisions."""
        kept = (self.state / "revisions").iterdir()
        return {folder.name.partition(".")[0] for folder in kept}

    def properties_mode(self) -> str:
        """Return the group and the mode of the properties file."""
        file = self.folder / "etc/application.yml"
        return f"{file.group()} {file.stat().st_mode & 0o777:o}"

    def releases(self) -> set[str]:
        return {folder.name for folder in (self.folder / "releases").iterdir()}

    def _read(self, path: str) -> str | None:
        file = self.folder / path
        return file.read_text() if file.exists() else None

    def _stored_release(self, folder: Path) -> str | None:
        if not folder.exists():
            return None
        release = (folder / "release").read_text().strip()
        files = {file.name for file in folder.iterdir()}
        settings = {"environment", "properties", "unit", "journey"}
        assert files == settings | {"release", "fingerprint", "cookie", "reported"}
        assert (folder / "properties").read_text() == f"# of {release}\n"
        parts = [
            sha256((folder / name).read_bytes()).hexdigest()
            for name in ("environment", "properties", "unit")
        ]
        wanted = sha256(" ".join([*parts, release]).encode()).hexdigest()
        assert (folder / "fingerprint").read_text().strip() == wanted
        return release
