"""Runs an app on this machine with the files and variables of a slot in `sticky`."""

import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

import httpx
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from roles.app.artifact import read_artifact
from roles.app.files import render_environment, render_properties, shared_files
from roles.engine.member import Member
from roles.engine.scripts import script_part
from tests.apps.local_app import local_app
from tests.unit.doubles.environments import PEERS, app_settings, variables_in

SLOT_ID = "0123456789"
HERE = Member("app1", "127.0.0.1")


class LocalSlot:
    """A slot in a folder, and one visitor who keeps their cookies over restarts."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.sessions = folder, folder / "sessions@blue"
        self.cookies = httpx.Cookies()
        for each in (self.sessions, folder / "run@blue"):
            each.mkdir()
        paths = app_settings().paths
        texts = {
            path: text.replace(paths.configuration, str(folder)).replace(
                paths.saved_sessions, str(folder / "sessions")
            )
            for path, text in shared_files(app_settings(), HERE.address).items()
        }
        for path in (paths.slot_beans, paths.slot_defaults):
            (folder / Path(path).name).write_text(texts[path])
        (command,) = re.findall("^ExecStartPre=(/bin/sh .*)", texts[paths.slot_options], re.M)
        self._before_start = command.replace("%i", "blue")

    def _variables(self, must_load):
        parts = (f"app/scripts/parts/{name}.sh" for name in ("slots", "slot_changes", "actuator"))
        script = f"""{"".join(map(script_part, parts))}
            configuration=$PWD slot_beans=$PWD/slot.xml slot_defaults=$PWD/slot.properties
            saved_sessions=$PWD/sessions slot_runtime=$PWD/run
            use_slot blue
            slot_store=sticky slot_id={SLOT_ID} must_load={must_load}
            slot_variables"""
        lines = subprocess.check_output(["sh", "-ec", script], cwd=self.folder, text=True)
        return dict(line.split("=", 1) for line in lines.splitlines())

    @contextmanager
    def running(self, jar, must_load=0, is_stored=False, **changes):
        """Start it, and return a client; an earlier kit has made a revision that `is_stored`."""
        settings = app_settings(session_profile="sticky", **changes)
        artifact = None if is_stored else read_artifact(jar)
        text = render_environment(settings, HERE, PEERS, {}, artifact)
        (self.folder / "blue.env").write_text(text)
        (self.folder / "blue.yml").write_text(render_properties(settings))
        variables = variables_in(text) | self._variables(must_load)
        variables["JDK_JAVA_OPTIONS"] = f"-Djava.io.tmpdir={self.folder} {settings.app_java_opts}"
        (self.folder / "run@blue/sessions").unlink(missing_ok=True)
        subprocess.run(["sh", "-c", self._before_start], check=True)
        with (
            local_app(self.folder, jar, environment=variables) as url,
            httpx.Client(base_url=url, cookies=self.cookies.jar, timeout=60) as client,
        ):
            yield client

    def hand_over(self):
        """Give the saved sessions to the next start, as a rollout does."""
        (self.sessions / "SESSIONS.ser").rename(self.sessions / "next.ser")

    @retry(
        retry=retry_if_result(lambda has: not has), stop=stop_after_delay(30), wait=wait_fixed(0.2)
    )
    def await_report(self, line):
        return (self.folder / "run@blue/sessions").read_text().startswith(line)

    @property
    def log(self):
        return (self.folder / "app.log").read_text()
