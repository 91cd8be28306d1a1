"""Chooses the journey (a test visitor's requests) for testing a revision.

A revision is a release plus its settings. The choice is between the journey that the hosts have
stored with the revision, and the currently configured journey (`today`).
"""

from collections import defaultdict
from typing import TYPE_CHECKING

from roles.agent.queries import read_journey as query
from roles.engine.agent import call_of
from roles.engine.command import Command
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.cluster.journey import (
    JourneyStep,
    StartPageStep,
    proves_sessions,
    variables,
)
from session_cluster.shared.cluster.reported_settings import at_start_page
from session_cluster.shared.cluster.stored_journey import UnusableJourneyError, restored
from session_cluster.shared.run.decision import Decision
from session_cluster.shared.run.hosts import ClusterHosts
from session_cluster.shared.run.reported import Reports

if TYPE_CHECKING:
    from httpx import URL, Response

READING_SECONDS = 20


class Journeys:
    """The journeys for one command. A stored journey is read from its host when first needed."""

    def __init__(
        self, hosts: ClusterHosts, command: Command, decision: Decision, reports: Reports
    ) -> None:
        self._hosts, self._command, self._decision = hosts, command, decision
        self._reports = reports
        self.today = hosts.settings.journey
        self._own: dict[tuple[Member, str], list[JourneyStep] | None] = {}
        self._settled: dict[str, list[JourneyStep]] = {}
        # The revisions that have failed `today` when a test session was to begin with it.
        self._unfit_for_today = set[str]()
        # `Walk.missing_pages` of each JVM, by its server, port and revision.
        self.missing_pages: dict[tuple[Member, int, str], dict[URL, Response]] = defaultdict(dict)
        self._logged_lines: set[tuple[Member, str]] = set()

    def of(self, member: Member, revision: str) -> list[list[JourneyStep]]:
        """Return the journeys to try for a revision, with the preferred journey first.

        The second journey, if any, is a fallback. The caller tries the fallback if the first
        journey gets an unexpected response that is not a 5xx error.
        """
        reported = self._reports.of_revision(revision or self._decision.revision_of(member))
        return [at_start_page(each, reported) for each in self._in_order(member, revision)]

    def _in_order(self, member: Member, revision: str) -> list[list[JourneyStep]]:
        if revision in self._settled:
            return [self._settled[revision]]
        own = self._own_journey(member, revision)
        if own is None or own == self.today:
            return [self.today]
        return (
            [self.today, own]
            if self.may_have_wrong_journey(member, revision)
            else [own, self.today]
        )

    def is_today_worth_a_try(self, member: Member, revision: str) -> bool:
        """Return whether to begin a session with `today`, although a revision prefers its own.

        A deploy tests the new revision with `today`, so a session from that journey is the best
        test of a move. The running revision often passes it, because a deploy that changes only the
        journey stores nothing.
        """
        if not self._command.installs_jar or revision in self._unfit_for_today:
            return False
        return proves_sessions(self.today) and self.of(member, revision)[0] != self.today

    def note_failure_of_today(self, revision: str) -> None:
        self._unfit_for_today.add(revision)

    def may_have_wrong_journey(self, member: Member, revision: str) -> bool:
        """Return whether the revision's preferred journey may be meant for a different release.

        This risk arises when the kit chooses the configured journey to test an older revision. That
        journey may request a page that only later releases have, and so fail on a healthy app.
        """
        own = self._own_journey(member, revision)
        # Prefer the configured journey if only that journey can detect a lost session. This case is
        # common, because users often write a journey after their first deploy.
        return own is None or (proves_sessions(self.today) and not proves_sessions(own))

    def read(self, member: Member, revision: str) -> None:
        """Load a revision's stored journey now, so that no later step has to wait for it."""
        self._own_journey(member, revision)

    def is_settled(self, revision: str) -> bool:
        return revision in self._settled

    def use_configured_journey(self, revision: str) -> None:
        """From now on, test the revision only with the configured journey."""
        self._settled[revision] = self.today

    def use_stored_journey(self, member: Member, revision: str) -> None:
        """From now on, test the revision only with its stored journey.

        If no usable journey is stored, the test requests only the start page.
        """
        start_page = StartPageStep.model_validate({"get": f"{self._hosts.settings.actuator.site}/"})
        self._settled[revision] = self._own_journey(member, revision) or [start_page]

    def say_once(self, member: Member, line: str) -> None:
        if (member, line) not in self._logged_lines:
            self._logged_lines.add((member, line))
            self._hosts.host(member).log(line)

    def _own_journey(self, member: Member, revision: str) -> list[JourneyStep] | None:
        """Return the journey that belongs to a revision; None if no usable journey is stored.

        An empty `revision` means the revision that the server should run after this command.
        """
        if self._command.installs_jar and (
            not revision or revision == self._decision.revision_of(member)
        ):
            return self.today
        revision = revision or self._decision.revision_of(member)
        if (member, revision) not in self._own:
            self._own[member, revision] = self._read(member, revision)
        return self._own[member, revision]

    def _read(self, member: Member, revision: str) -> list[JourneyStep] | None:
        call = call_of(query.main, self._hosts.paths.layout, query.JourneyQuery(revision))
        stored = reply_in(query.StoredJourney, self._hosts.ask(member, *call, READING_SECONDS))
        try:
            if isinstance(stored, NoReply):
                raise UnusableJourneyError("it can't be read from this host")
            return self._usable(stored.text) if stored.text else None
        except UnusableJourneyError as error:
            self.say_once(
                member,
                f"{revision} is tested with the configured journey, because its stored journey is "
                f"unusable: {error}",
            )
            return None

    def _usable(self, text: str) -> list[JourneyStep]:
        journey = restored(text, self.today)
        # A journey's {env:NAME} placeholders are filled in from the control machine's environment.
        # A compromised host could add a placeholder to the stored journey, and then receive any
        # secret in a test request. So allow only the variables that the configured journey uses.
        allowed = variables(self.today)
        if others := [name for name in variables(journey) if name not in allowed]:
            raise UnusableJourneyError(
                f"it needs the environment variable {others[0]}, which the configured journey "
                "doesn't use"
            )
        return journey
