"""Carries out an action on one slot, and interprets the host's answer."""

from collections.abc import Sequence
from dataclasses import dataclass

from roles.app.log import log_summary, masked
from roles.engine.facts import Found, facts_in
from roles.engine.scripts import ScriptResult
from session_cluster.rollout.described import described, surprises
from session_cluster.rollout.model import Slot
from session_cluster.rollout.problems import Problem
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.slot_script import SlotScript
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf


def _problem(server: str, result: ScriptResult, output: Found, secrets: Sequence[str]) -> Problem:
    log = [line[4:] for line in result.lines if line.startswith("log ")]
    obstacle = "" if output["unloadable"] else None
    for conflict in output["conflict"]:
        obstacle = masked(f"the app can't run twice on this host: {conflict}", secrets)
    return Problem(server, "".join(output["failure"]), tuple(log_summary(log, secrets)), obstacle)


@dataclass(frozen=True)
class SlotActions:
    """The actions on the slots of a cluster."""

    cluster: Cluster
    facts: FactsOf
    script: SlotScript
    progress: Progress

    def act(
        self, action: str, slot: Slot, seconds: int = 0, can_drain: bool = False
    ) -> Problem | None:
        """Run an action. With `can_drain`, a start or a stop fails rather than end sessions."""
        member = self.cluster.member(slot.server)
        before = next(each for each in self.facts(member).slots if each.name == slot.name)
        result = self.script.run(action, slot, before.process, seconds, can_drain)
        output = facts_in(result.lines)
        self.progress.action_ran(action, slot, output)
        if result.succeeded and action != "log":
            self.progress.action_succeeded(action, slot, before, output)
            if output["server"] and (self.script.how, slot.state) == ("deploy", "active"):
                self._meet_app(slot, output)
            if action == "accept":
                self.progress.serves(f"{member.url_address}:{slot.port}", slot.revision)
            return None
        for count in map(int, output["staying"]):
            self.progress.stop_declined(slot, before, count)
            return Problem(slot.server, output["failure"][0], is_refusal=True, staying=count)
        if action in ("offer", "share") and output["failure"]:
            return Problem(slot.server, output["failure"][0], is_refusal=True)
        if action == "start" and output["failure"]:
            self.progress.start_failed(slot, output)
        if not result.succeeded and not output["failure"]:
            return Problem(slot.server, " / ".join(result.lines[-3:]))
        return _problem(slot.server, result, output, self.script.secrets())

    def _meet_app(self, slot: Slot, output: Found) -> None:
        """Say what a new release has reported about itself, unless that is nothing new."""
        migrations, locations = self.script.migrations, tuple(output["location"])
        migrations.reported[slot.server] = locations
        is_first = not self.facts(self.cluster.member(slot.server)).revision
        (server,), (store,) = output["server"], output["store"]
        if is_first or locations != migrations.running:
            self.progress.say(slot.server, [described(server, store, locations)])
        unplanned = [] if is_first else migrations.unplanned(slot.server)
        self.progress.warn(slot.server, surprises(slot.store, store, unplanned))

    def log(self, slot: Slot, seconds: int) -> tuple[str, ...]:
        """Return a summary of the last seconds of a slot's log."""
        found = self.act("log", slot, seconds)
        return found.lines if found else ()
