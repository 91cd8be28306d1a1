"""Move a hand-made site in with the installed commands, and see how it answers."""

import os
import pty
import signal
import subprocess
from collections import Counter
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import cycle

import httpx

from lab.commands import BIN
from lab.engine import engine
from lab.light import JAVA, JOURNEY
from lab.network import visitor_addresses
from lab.visitor_threads import VisitorThreads
from tests.lab.by_hand import HOME, NAME
from tests.lab.installed import InstalledKit, add_lab_settings
from tests.lab.regulars import regulars
from tests.lab.reports import report_in
from tests.lab.rig import Rig

SITE, APP = "production.py", "shop-site"
READERS = 8
# For a JVM that starts next to other labs.
PATIENT = ("readiness_timeout = 300", "smoke_timeout = 60", "session_gate_timeout = 60")
VISIT = (
    "curl -sk -o /dev/null -w '%{http_code} %header{strict-transport-security}, '"
    " --connect-to ::127.0.0.1:"
)


@dataclass(frozen=True)
class Move:
    """The operator's folder for a site on a lab; nginx runs on the first host."""

    rig: Rig
    kit: InstalledKit

    @classmethod
    def of(cls, rig, folder):
        return cls(rig, InstalledKit(BIN / "session-cluster", folder))

    @classmethod
    def kept_with(cls, rig, name="shop"):
        """Return a folder that lasts as long as the lab."""
        folder = rig.topology.state / "sites" / name
        folder.mkdir(parents=True, exist_ok=True)
        return cls.of(rig, folder)

    def login(self):
        hosts = [
            f"--host={name}=admin@{self.rig.address(name)}" for name in self.rig.members("app")
        ]
        key = f"--ssh-key={self.rig.topology.state}/id_ed25519"
        return [*hosts, key, "--add-host-keys"]

    def init(self, *options, exit_code=0):
        return self.kit.run("init", *self.login(), *options, exit_code=exit_code)

    def init_in_terminal(self, options, agrees_to):
        """Answer one question with yes and all others with their defaults; return the output."""
        keyboard, terminal = pty.openpty()
        command, output = [self.kit.command, "init", *self.login(), *options], ""
        with subprocess.Popen(
            command, cwd=self.kit.folder, stdin=terminal, stdout=subprocess.PIPE
        ) as init:
            while printed := os.read(init.stdout.fileno(), 4096).decode():
                output += printed
                if output.endswith(": "):
                    os.write(keyboard, b"y\n" if agrees_to in output.splitlines()[-1] else b"\n")
        os.close(keyboard)
        os.close(terminal)
        return output

    def add_settings(self, *lines):
        add_lab_settings(self.kit, *lines)

    def add_light_settings(self, *lines, java=JAVA):
        self.add_settings(f"java_command = {java!r}", f"journey = {JOURNEY}", *lines)

    def run(self, command, *data, exit_code=0):
        options = ["-y"] * (command in ("deploy", "rollback", "drain"))
        return self.kit.run(
            command, *options, SITE, *(f"--data={item}" for item in data), exit_code=exit_code
        )

    def report(self, output):
        return report_in(output, self.kit.folder)

    def retire(self, app=APP, exit_code=0):
        # `retire` refuses a site that has had visitors in the last minute.
        self.rig.run("app1", "touch -d -2min /var/log/nginx/*.log")
        login = ("--ssh-user=admin", f"--ssh-key={self.rig.topology.state}/id_ed25519", "--sudo")
        data = (f"--data=app_name={app}", "--data=ssh_known_hosts_file=known_hosts")
        address = self.rig.address("app1")
        return self.kit.run("retire", "-y", address, *login, *data, exit_code=exit_code)

    def kill_deploy_at(self, step, *data):
        command = [
            self.kit.command,
            "deploy",
            "-y",
            "-v",
            SITE,
            *(f"--data={item}" for item in data),
        ]
        with subprocess.Popen(
            command, cwd=self.kit.folder, stderr=subprocess.PIPE, text=True
        ) as deploy:
            assert any(step in line for line in deploy.stderr), f"the deploy ended before {step}"
            deploy.send_signal(signal.SIGKILL)

    def visitors(self):
        known = f"ssh_known_hosts_file={self.kit.folder}/known_hosts"
        return regulars(self.rig, known, inventory=self.kit.folder / SITE)

    @contextmanager
    def requesting(self, path):
        """Request a page again and again, without a session; provide the statuses."""
        statuses, url = [], f"https://{self.rig.address('app1')}{path}"
        # The watch doesn't count the errors of one client.
        sources = cycle(visitor_addresses(engine().networks.get(self.rig.topology.name), "ipv4"))

        def request():
            transport = httpx.HTTPTransport(verify=False, local_address=next(sources))
            with httpx.Client(transport=transport, timeout=120) as client:
                statuses.append(client.get(url, headers={"Host": NAME}).status_code)

        with VisitorThreads() as threads:
            threads.repeat(request, pause=0.2)
            yield statuses

    @contextmanager
    def rereading(self, note):
        """Save a note in a session, and read it without a pause; provide the answers' counts.

        Parallel connections keep all of nginx's workers busy, also in the moment of a reload.
        """
        answers, texts = Counter(), []
        url = f"https://{self.rig.address('app1')}/note"
        headers = {"Host": NAME, "Connection": "close"}
        saved = httpx.post(url, content=note, headers=headers, verify=False)
        headers["Cookie"] = saved.headers["Set-Cookie"].partition(";")[0]
        with (
            httpx.Client(headers=headers, verify=False, timeout=120) as client,
            VisitorThreads() as threads,
        ):
            for _ in range(READERS):
                threads.repeat(lambda: texts.append(client.get(url).text))
            yield answers
        answers.update(texts)

    def answers(self):
        """Return how the pages answer that are nginx's own business."""
        urls = [f"http://{NAME}/", f"https://{NAME}/compose", f"https://{NAME}/uploads/note.txt"]
        urls.append(f"https://{NAME}{self.rig.page}")
        return self.rig.run("app1", "; ".join(f"{VISIT} {url}" for url in urls))

    def old_files(self):
        """Return the files that were set up by hand, and the sites that nginx reads."""
        files = f"{HOME}/shop.jar /etc/systemd/system/shop.service /etc/nginx/sites-available/shop"
        return self.rig.run(
            "app1", f"sha256sum {files} 2>&1; ls /etc/nginx/sites-enabled | grep -vx {APP}"
        )

    def runs_old_app(self, host="app1"):
        return bool(self.rig.run(host, "ss -Hltn 'sport = :8080'"))

    def runs_slots(self, host="app1"):
        return bool(self.rig.run(host, "pgrep -f [-]Dsession-cluster.port= || true"))
