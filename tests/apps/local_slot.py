"""Runs an app on this machine with the library and the variables of a slot in `sticky`."""

import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

import httpx
from tenacity import retry, stop_after_delay, wait_fixed

from roles.agent.limits import SAVED_SESSIONS_SECONDS
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.reported import parse_reported
from roles.app.artifact import read_artifact
from roles.app.files import render_environment, render_properties
from roles.engine.member import Member
from roles.engine.templates import render
from setup.library import LOADER
from tests.apps.local_app import local_app
from tests.unit.doubles.environments import PEERS, app_settings, variables_in

SLOT_ID = "0123456789"
PROPERTIES = (
    "contextpath",
    "startpage",
    "timeout",
    "upload",
    "shutdown",
    "cookieattribute",
    "displaced",
)
HERE = Member("app1", "127.0.0.1")


class LocalSlot:
    """A slot in a folder, and one visitor who keeps their cookies over restarts."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.sessions = folder, folder / "sessions@blue"
        self.report = folder / "report"
        self.only_server_marker = folder / "only-server"
        self.only_server_marker.write_text(f"{SAVED_SESSIONS_SECONDS}\n")
        self.cookies = httpx.Cookies()
        self.sessions.mkdir()
        paths = app_settings().paths.variables | {"saved_sessions": str(folder / "sessions")}
        options = render("app/systemd/system/app@.service.d/00-slot.conf.j2", **paths)
        (command,) = re.findall("^ExecCondition=(/bin/sh .*)", options.replace("\\\n", ""), re.M)
        self._before_start = command.replace("%i", "blue")

    @contextmanager
    def running(self, jar, must_load=0, unpacked=None, **changes):
        """Start the app, or its `unpacked` form, and return a client."""
        settings = app_settings(session_profile="sticky", **changes)
        (self.folder / "blue.yml").write_text(render_properties(settings))
        own = variables_in(render_environment(settings, HERE, PEERS, {}, read_artifact(jar)))
        variables = own | {
            "JDK_JAVA_OPTIONS": f"{LOADER} -Djava.io.tmpdir={self.folder} {settings.app_java_opts}",
            "SLOT_ID": SLOT_ID,
            "SLOT_REPORT": str(self.report),
            "SLOT_RUNTIME": str(self.folder),
            "SLOT_RESUME": str(self.only_server_marker),
            "SLOT_MUST_LOAD": str(must_load),
            "SERVER_SERVLET_SESSION_STOREDIR": str(self.sessions),
            "SPRING_CONFIG_ADDITIONALLOCATION": f"file:{self.folder}/blue.yml",
        }
        self.report.unlink(missing_ok=True)
        subprocess.run(["sh", "-c", self._before_start], check=True)
        with (
            local_app(self.folder, unpacked or jar, environment=variables) as url,
            httpx.Client(base_url=url, cookies=self.cookies.jar, timeout=60) as client,
        ):
            yield client

    def inspect(self):
        """Ask for an inspection, and return the lines of its result."""
        question, answer = Path(f"{self.folder}.inspect"), self.folder / "inspection"
        answer.unlink(missing_ok=True)
        question.write_text("1")
        text = retry(stop=stop_after_delay(30), wait=wait_fixed(0.2))(answer.read_text)()
        question.unlink()
        return text.splitlines()[1:]

    def hand_over(self):
        """Give the saved sessions to the next start, as a rollout does."""
        (self.sessions / "SESSIONS.ser").rename(self.sessions / "next.ser")

    @retry(stop=stop_after_delay(30), wait=wait_fixed(0.2), reraise=True)
    def await_report(self, *lines):
        assert self.report.read_text().splitlines() == list(lines)

    def await_new_reports(self, number):
        for _ in range(number):
            self.report.unlink()
            retry(stop=stop_after_delay(30), wait=wait_fixed(0.2))(self.report.read_text)()

    @retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), reraise=True)
    def await_description(self, *lines):
        """Compare all lines but those of `reported`."""
        found = (self.folder / "app").read_text().splitlines()
        assert [line for line in found if not line.startswith(PROPERTIES)] == list(lines)

    @property
    def reported(self):
        on_site_port = Environment({}, {"Actuator": ":0/actuator"})
        return parse_reported((self.folder / "app").read_text(), on_site_port)

    @retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), reraise=True)
    def await_line(self, text):
        assert text in self.log

    @property
    def count(self):
        return (self.sessions / "SESSIONS.count").read_text().splitlines()

    @property
    def log(self):
        return (self.folder / "app.log").read_text()
