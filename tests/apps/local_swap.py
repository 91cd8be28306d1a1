"""Runs the two slots of a swap on this machine, with a real Redis, and gives them orders."""

import re
from contextlib import ExitStack, contextmanager
from itertools import count

import httpx
from tenacity import retry, stop_after_delay, wait_fixed

from lab.counting import counter_jar
from roles.agent.slots.environment import EXCLUDE, FALLBACK, KIT_EXCLUSIONS
from roles.app.artifact import read_artifact
from roles.app.files import render_environment
from roles.profile import Profile
from session_cluster.commands.check.redis import local_redis
from session_cluster.commands.check.settings import local_cluster
from session_cluster.shared.cluster.peers import app_peers
from setup.library import LOADER
from tests.apps.local_app import local_app
from tests.apps.local_slot import HERE
from tests.unit.doubles.environments import variables_in
from tests.unit.doubles.examples import cluster

OLD_ID, NEW_ID, SECRET = "0123456789", "abcdef0123", "5ec4e7"
ALL_MOVED = "staying 0"


class LocalSwap:
    def __init__(self, folder, jar, stack, options, settings):
        self.folder, self.jar, self.options = folder, jar, options
        self.settings = cluster(app_jar=str(jar), **settings).settings
        self.redis = stack.enter_context(local_redis(self.settings, folder))
        self.order, self._attempts = folder / "move", count()
        for name in ("both", "sessions"):
            (folder / name).mkdir()

    @contextmanager
    def running(self, profile, slot_id, jar=None, options=(), port=0, has_library=True):
        """Start a slot, and return its URL."""
        jar, runtime = jar or self.jar, self.folder / slot_id
        runtime.mkdir(exist_ok=True)
        local = local_cluster(self.settings, profile, self.redis.port)
        peers = app_peers(local, self.redis.password, "")
        text = render_environment(local.settings, HERE, peers, {}, read_artifact(jar))
        variables = variables_in(text) | {
            "JDK_JAVA_OPTIONS": f"{LOADER if has_library else ''} -Djava.io.tmpdir={runtime}",
            "SPRING_CONFIG_ADDITIONALLOCATION": "",
            "SERVER_SERVLET_SESSION_COOKIE_SECURE": "false",
            "SLOT_RUNTIME": str(runtime),
            "SLOT_OWN_ID": slot_id,
            "SLOT_MOVE": str(self.order),
            "SLOT_SAVED": str(self.folder / "sessions/saved.ser"),
            "SLOT_SHARED": str(self.folder / "both"),
            "SLOT_UNREADABLE": str(self.folder / "unreadable"),
        }
        if not has_library:
            variables = {name.removeprefix(FALLBACK): variables[name] for name in variables}
            variables[EXCLUDE] = variables.get(KIT_EXCLUSIONS, "")
        if profile.saves_sessions:
            variables |= {
                "SLOT_ID": slot_id,
                "SLOT_REPORT": str(runtime / "sessions"),
                "SLOT_HANDOVER": str(self.folder / "handover"),
                "SERVER_SERVLET_SESSION_STOREDIR": str(self.folder / "sessions"),
            }
        with local_app(
            runtime, jar, *self.options, *options, environment=variables, port=port
        ) as url:
            yield url.replace("localhost", HERE.address)

    def start_both(self, stack):
        self.old = stack.enter_context(self.running(Profile.STICKY, OLD_ID))
        self.new = stack.enter_context(self.running(Profile.CLUSTERED, NEW_ID))

    def give(self, phase, slot_id=OLD_ID):
        """Write the order for a phase, and return the lines that the JVM answers."""
        attempt, port = f"{phase}-{next(self._attempts)}", httpx.URL(self.new).port
        cookie = self._redis_cookie()
        if phase in ("take", "save"):
            self.order.with_suffix(".cookie").write_text(f"{cookie}\n")
        line = f"{phase} {attempt} {slot_id} {port} {SECRET} {cookie}\n"
        self.order.with_suffix(".new").write_text(line)
        self.order.with_suffix(".new").rename(self.order)
        return [] if phase == "save" else answer_to(attempt, self.folder / slot_id / "move")

    def _redis_cookie(self):
        """Return the name that the new slot has reported, as the agent does."""
        report = self.folder / NEW_ID / "app"
        found = re.search(r"\ncookie (.*)", report.read_text() if report.exists() else "")
        return found[1] if found else "SESSION"

    def list_sessions(self):
        keys = self.redis.ask("KEYS", "spring:session:sessions:*").split()
        ids = {key.rpartition(":")[2] for key in keys}
        self.order.with_suffix(".ids").write_text("".join(f"{each}\n" for each in ids))

    def inspect(self):
        question = f"{next(self._attempts)} redis"
        (self.folder / f"{OLD_ID}.inspect").write_text(question)
        return answer_to(question, self.folder / OLD_ID / "inspection")

    @retry(stop=stop_after_delay(60), wait=wait_fixed(0.05), reraise=True)
    def description(self):
        """Return what the library says about the app in the new slot, once that app is ready."""
        text = (self.folder / NEW_ID / "app").read_text()
        assert "ready 1" in text
        return text

    def key_of(self, old_cookie):
        return f"spring:session:sessions:{old_cookie.partition('=')[2]}"

    def is_in_redis(self, user):
        return self.redis.ask("EXISTS", self.key_of(user.cookie)).strip() == "1"


@retry(stop=stop_after_delay(60), wait=wait_fixed(0.05), reraise=True)
def answer_to(question, file):
    first, *lines = file.read_text().splitlines()
    assert first == question
    return lines


@contextmanager
def local_swap(folder, jar, *options, **settings):
    with ExitStack() as stack:
        yield LocalSwap(folder, jar, stack, options, settings), stack


@contextmanager
def both_slots(folder, boot, *options):
    with local_swap(folder, counter_jar(boot), *options) as (swap, stack):
        swap.start_both(stack)
        yield swap
