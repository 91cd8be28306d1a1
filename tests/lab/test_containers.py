"""Follow docs/containers.md: nginx, two Spring apps and Redis move from containers, and back.

The containers are real, but Docker Compose is a stand-in: compose.py says what it can't show.
"""

import re
import shlex
import shutil
from contextlib import contextmanager
from dataclasses import dataclass
from itertools import pairwise
from time import monotonic

import httpx
import pytest

from lab.commands import BIN
from lab.topology import PROJECT, Topology
from lab.visitor_threads import VisitorThreads
from tests.lab.by_hand import CERTIFICATE, NAME
from tests.lab.compose import HOST, Compose, compose_project
from tests.lab.guides import Reader, blocks, missing_lines
from tests.lab.installed import InstalledKit, add_lab_settings
from tests.lab.rig import WORKER, Rig, wait_until

JAR = PROJECT / "tests/apps/guestbook/target/guestbook.jar"
PASSWORD = "for-all-guests"
LOGIN = ("--login=guest", "--password-from=GUESTBOOK_PASSWORD", "--shows=Guest book")
PATIENT = ("readiness_timeout = 300", "smoke_timeout = 60", "session_gate_timeout = 60")
PAUSE_SECONDS = 0.25
OLD_NGINX = f"""
upstream apps {{ server shop1:8080; server shop2:8080; }}
server {{
    listen 80;
    return 301 https://$host$request_uri;
}}
server {{
    listen 443 ssl;
    ssl_certificate /etc/letsencrypt/live/{NAME}/fullchain.pem;
    ssl_certificate_key /etc/letsencrypt/live/{NAME}/privkey.pem;
    add_header X-From container;
    location / {{
        proxy_set_header Host $host;
        proxy_set_header X-Forwarded-Proto $scheme;
        proxy_pass http://apps;
    }}
}}
"""


@dataclass(frozen=True)
class ComposeReader(Reader):
    """Also types the commands that the guide runs on the VM."""

    compose: Compose | None = None

    def _type(self, line, shown, exit_codes):
        if line.startswith("session-cluster"):
            return super()._type(line, shown, exit_codes)
        output = ""
        for command in self._for_lab(line).split(" && "):
            match shlex.split(command, comments=True):
                case ["docker", "compose", *arguments]:
                    self.compose.run(*arguments)
                case _:
                    output += self.compose.rig.run(HOST, command, user="admin")
        assert missing_lines(shown, output) == [], f"{line} has printed:\n{output}"
        return output


class Guest:
    """Logs in, writes an entry into the session, and keeps looking at it."""

    def __init__(self, address, entry):
        headers = {"Host": NAME, "Connection": "close"}
        self.client = httpx.Client(
            base_url=f"https://{address}", headers=headers, verify=False, timeout=50
        )
        self.entry, self.looks = entry, []
        self._submit("/login", username="guest", password=PASSWORD)
        self._submit("/", text=entry)

    def _submit(self, path, **fields):
        token = re.search(r'name="_csrf"[^>]* value="(.+?)"', self.client.get(path).text)[1]
        assert self.client.post(path, data={**fields, "_csrf": token}).status_code == 302

    def look(self):
        self.looks.append((self._look(), monotonic()))

    def _look(self):
        """Return who has shown the entry, or what went wrong."""
        try:
            response = self.client.get("/")
        except httpx.TransportError:
            return "nobody"
        # A request that arrives just as nginx stops may get this.
        if response.status_code == 502:
            return "nobody"
        if f"<li>{self.entry}</li>" not in response.text:
            return f"status {response.status_code}"
        return response.headers.get("X-From", "kit")


@contextmanager
def staying(*guests):
    with VisitorThreads() as threads:
        for guest in guests:
            threads.repeat(guest.look, PAUSE_SECONDS)
        yield guests


@contextmanager
def served(guests, *by, title=""):
    """Check who answers the guests during a step, and that the last of `by` does so after it."""
    starts = [len(guest.looks) - 1 for guest in guests]
    yield
    ended = monotonic()
    wait_until(lambda: all(guest.looks[-2][1] > ended for guest in guests))
    gaps = []
    for guest, start in zip(guests, starts, strict=True):
        looks = guest.looks[start:]
        assert {who for who, _ in looks} <= set(by) and looks[-1][0] == by[-1], looks
        times = [time for who, time in looks if who != "nobody"]
        gaps += [later - earlier for earlier, later in pairwise(times)]
    if title:
        print(f"{title}: at most {max(gaps):.1f} s between two responses to a visitor")


@pytest.fixture
def reader(tmp_path):
    """Provide a reader whose VM runs the guide's example."""
    folder = tmp_path / "site"
    (folder / "private").mkdir(parents=True)
    shutil.copy(JAR, folder / "shop.jar")
    secret = f"GUESTBOOK_PASSWORD={PASSWORD}\n"
    (folder / "app.env").write_text(f"{secret}SPRING_DATA_REDIS_HOST=redis\n")
    (folder / "private/app.env").write_text(secret)
    (folder / "nginx.conf").write_text(OLD_NGINX)
    (folder / "compose.yaml").write_text(blocks("containers#")[0][1])
    with (
        Rig(Topology(f"session-containers{WORKER}", "bookworm", {"app": 1})).running() as rig,
        compose_project(rig, folder, JAR) as compose,
    ):
        rig.run(HOST, CERTIFICATE)
        for services in (["redis"], ["shop1", "shop2"], ["nginx"]):
            compose.run("up", *services)
        plain = Reader.on(rig, InstalledKit(BIN / "session-cluster", folder))
        names = {
            **plain.names,
            "--ssh-user ubuntu": f"--ssh-user admin {plain.init_options[0]}",
            "shop.example": NAME,
            "/account": "/",
            "curl ": "curl -k ",
        }
        options, variables = (*plain.init_options, *LOGIN), {"GUESTBOOK_PASSWORD": PASSWORD}
        yield ComposeReader(plain.kit, names, options, variables, compose)


def test_visitors_stay_logged_in_on_the_way_from_containers_and_back(reader):
    rig, site = reader.compose.rig, reader.kit.folder / "nginx/shop.conf"
    with staying(*(Guest(rig.address(HOST), f"entry {number}") for number in range(3))) as guests:
        wait_until(lambda: all(guest.looks for guest in guests))
        with served(guests, "container", title="Side by side"):
            reader.follow("containers#Give Redis a port")
            reader.follow("containers#Write the settings", exit_codes={"init": 1})
            add_lab_settings(reader.kit, 'firewall = "auto"', *PATIENT)
            output = reader.follow("containers#Deploy next to the containers")
            assert "New firewall" in output and "will block" not in output
            reader.names["VALUE"] = guests[0].client.cookies["SESSION"]
            reader.follow("containers#Check a session")
            site.write_text(site.read_text().replace("8000", "80").replace("8443", "443"))
            output = reader.kit.run(
                "deploy", "-y", "production.py", exit_code=1, **reader.variables
            )
            assert "port 443 is in use by a container" in output

        process = rig.slots(HOST, "shop")["active"]["process"]
        with served(guests, "container", "nobody", "kit", title="To the kit"):
            reader.follow("containers#Hand the ports over")
        # A start of the app would make the gap much longer.
        assert rig.slots(HOST, "shop")["active"]["process"] == process
        with served(guests, "kit"):
            reader.follow("containers#Remove the old apps")

        with staying(Guest(rig.address(HOST), "a later entry")) as later:
            wait_until(lambda: later[0].looks)
            with served((*guests, *later), "kit", "nobody", "container", title="Back"):
                reader.follow("containers#The way back")
    assert not rig.run(HOST, "pgrep -l 'java|nginx' || true")
