"""The counter app in a lab, next to a copy that runs without the kit and is never touched."""

import json
import re
from contextlib import contextmanager
from dataclasses import dataclass, field
from zipfile import ZipFile

from lab.counting import JOURNEY, counter_data, counter_jar
from tests.apps.local_app import local_app
from tests.lab.releases import with_properties
from tests.lab.rig import Rig
from tests.lab.twins import Twin, shopping

CLUSTERED = "session_profile=clustered"


@dataclass
class TwinSites:
    """`settings` deploy the app in `sticky`. Each visitor compares the two sites' responses."""

    rig: Rig
    urls: tuple[str, str]
    settings: tuple[str, ...]
    jar_without_spring_session: str
    logged_in: list[Twin] = field(default_factory=list)
    logged_out: list[Twin] = field(default_factory=list)

    def deploy_well(self, *data, **options):
        return self.rig.deploy_well(*self.settings, *data, **options)

    def failed_deploy(self, *data):
        outcome = self.rig.deploy(*self.settings, *data)
        assert outcome.exit_code == 1, outcome.output
        return outcome

    def log_in(self, number):
        visitors = [Twin(*self.urls) for _ in range(number)]
        self.logged_in += visitors
        return visitors

    def log_out(self, number):
        """The earliest visitors log out, but keep their cookies."""
        for _ in range(number):
            self.logged_out.append(self.logged_in.pop(0).log_out_and_keep_cookies())

    def busy_shoppers(self):
        """Three new visitors shop until the block ends."""
        return shopping(self.log_in(3))

    def assert_visitors_notice_nothing(self):
        for visitor in self.logged_in:
            visitor.shop()
        assert all(visitor.is_logged_out() for visitor in self.logged_out)


def assert_one_jvm_per_server(rig, profile):
    for server in rig.members("app"):
        slots = rig.slots(server)
        assert list(slots) == ["active"] and slots["active"]["store"] == profile, slots
        assert rig.run(server, "pgrep -fc '[D]session-cluster.port='") == "1\n"


def _without_spring_session(jar, copy):
    """Remove the libraries that store sessions in Redis. The app's code needs the interfaces."""
    with ZipFile(jar) as source, ZipFile(copy, "w") as target:
        for entry in source.infolist():
            if not re.search("session-data-redis|spring-boot-session", entry.filename):
                target.writestr(entry, source.read(entry))
    return copy


@contextmanager
def twin_sites(rig, folder, boot, *properties, context_path="", restarts="auto"):
    """Start the untouched copy; the lab gets no deploy. `properties` go into the JAR."""
    lines = ["csrf=true", "logins.most=-1", *properties]
    journey = json.dumps(JOURNEY).replace('"/', f'"{context_path}/')
    settings = [*counter_data(boot), f"journey={journey}", f"restarts={restarts}"]
    if context_path:
        lines.append(f"server.servlet.context-path={context_path}")
        settings.append(f'spring_properties={{"server.servlet.context-path": "{context_path}"}}')
    settings.append(with_properties(folder / "new.jar", counter_jar(boot), "\n".join(lines)))
    old_jar = _without_spring_session(folder / "new.jar", folder / "old.jar")
    options = ("--spring.session.store-type=none", "--server.servlet.session.timeout=2h")
    with local_app(folder, old_jar, *options) as untouched:
        urls = (rig.url + context_path, untouched + context_path)
        yield TwinSites(rig, urls, tuple(settings), f"app_jar={old_jar}")
