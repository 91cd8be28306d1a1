"""The example site with a history of revisions, for planning rollbacks."""

from dataclasses import dataclass, field

import pytest

from roles.agent.queries.read_journey import StoredJourney
from roles.agent.queries.read_release import ReleaseContent
from roles.agent.queries.read_settings import SettingsFiles
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.environment_file import PROFILE, SECRETS, Environment, environment_text
from roles.app.files import properties_text
from roles.engine.errors import RefusedError
from roles.engine.steps import run as engine_run
from session_cluster.commands.deploy.warnings import announced_old_revision
from session_cluster.shared.run.run import Run
from tests.advice import settings_in
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST


@dataclass
class Stored:
    """A revision. Its `name` is JAR.SETTINGS, and `jar` has its configuration files."""

    name: str
    secrets: dict[str, str] = field(default_factory=dict)
    variables: dict[str, str] = field(default_factory=dict)
    properties: dict[str, object] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    jar: dict[str, str] = field(default_factory=dict)
    migrations: str = ""
    verdicts: str = ""
    journey: str = ""

    @property
    def release(self) -> str:
        return self.name.rpartition(".")[0]

    def settings(self) -> SettingsFiles:
        notes = {PROFILE: "sticky", SECRETS: " ".join(self.secrets)}
        environment = environment_text(Environment(self.variables | self.secrets, notes))
        texts = {"environment": environment, "properties": properties_text(self.properties)}
        files = {f"files/{name}": content for name, content in self.files.items()}
        return SettingsFiles(file_lines({n: text.encode() for n, text in texts.items()} | files))

    def content(self) -> ReleaseContent:
        lines = file_lines({name: text.encode() for name, text in self.jar.items()})
        return ReleaseContent(lines, ("hibernate-core-7.jar",))

    def listing(self) -> list[str]:
        return [
            *(f"listed {line}" for line in self.migrations.splitlines()),
            *(f"verdict {line}" for line in self.verdicts.splitlines()),
        ]


class SiteWithHistory(AnsweringHosts):
    """Hosts whose scripts answer for the revision that they are asked about."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        super().__init__(patch)
        self.stored: dict[str, Stored] = {}
        # What each slot has been started with.
        self.in_slots: dict[str, Stored] = {}
        patch.setattr(engine_run, "run_script", self._answer)

    def has_deployed(self, *history: Stored, undone: int = 0) -> None:
        """The last `undone` revisions have been rolled back."""
        self.stored = {each.name: each for each in history}
        running = self.in_slots["blue"] = history[-1 - undone]
        facts = [*FRESH_HOST.splitlines(), f"revision {running.name}"]
        facts += [e.replace("0ld.1", running.name).replace("0ld", running.release) for e in RUNNING]
        facts += [f"rolled_back {each.name}" for each in history[len(history) - undone :]]
        for each in history:
            facts += [f"history {each.name}", f"installed {each.release}"]
            facts += [f"revisions {each.name} {each.release} 1 sticky"]
            facts += [f"with_migrations {each.name}"] if each.listing() else []
        self.all_facts |= {"app1": facts, "app2": facts}

    def rollback(self, **data: object) -> Run:
        return self.run("rollback", session_profile="sticky", **data)

    def refusal(self, **data: object) -> str:
        try:
            list(announced_old_revision(self.rollback(**data)))
        except RefusedError as error:
            return str(error)
        return ""

    def accepted(self, refusal: str) -> dict[str, object]:
        return settings_in(refusal, "all the same, add")

    def _answer(self, host, script, variables, timeout=None):
        if script.name == "read_settings":
            in_slot = self.in_slots[variables["slot"] or "blue"]
            found = self.stored.get(variables["revision"], in_slot)
            self.answers[script.name] = printed(found.settings())
        elif script.name == "read_release":
            found = next(e for e in self.stored.values() if e.release == variables["release"])
            self.answers[script.name] = printed(found.content())
        elif script.name == "read_journey":
            journey = self.stored[variables["revision"]].journey
            self.answers[script.name] = printed(StoredJourney(journey))
        elif script.name == "list_migrations":
            self.answers[script.name] = self.stored[variables["revision"]].listing()
        return self.run_script(host, script, variables, timeout)
