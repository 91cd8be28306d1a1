"""Compares how the new and the running release read the same sessions."""

from collections import Counter
from collections.abc import Mapping, Sequence

from session_cluster.rollout.rehearsal.copies import Copy, count_classes
from session_cluster.rollout.rehearsal.pages import AppAddress, Pages
from session_cluster.rollout.rehearsal.plan import Reading, Response, is_worse


class Rehearsal:
    """Reads copies with the new release, and then with the old one; raises RehearsalError."""

    def __init__(self, pages: Pages, new: AppAddress, old: AppAddress | None) -> None:
        self.pages, self.new, self.old = pages, new, old
        # The running release's response to each control copy.
        self._usual: dict[str, Response] = {}
        self._readable: list[Copy] = []
        self._unreadable_versions: set[tuple[str, str]] = set()

    def forward(self, copies: Sequence[Copy], own_session: str) -> Reading:
        """Test the new release; `own_session` is one that it has created."""
        responses, classes = self._read(self.new, copies)
        versions = self.pages.stored_versions
        worse = self._worse(responses, has_cause=bool(classes))
        may_have_moved = any(not responses[copy].is_error for copy in worse)
        if may_have_moved and (moved := self._page_change(own_session)):
            worse = [
                copy for copy in worse if (self._usual.get(copy.control), responses[copy]) != moved
            ]
        self._readable = [
            copy
            for copy, response in responses.items()
            if response.is_fine
            or (copy.control in self._usual and copy not in worse and not response.is_error)
        ]
        tested = len(self._readable) + len(worse)
        return Reading(
            tested,
            Counter(responses[copy].symptom for copy in worse),
            count_classes(self.pages.run, [copy.control for copy in worse], classes),
            untested=len(copies) - tested,
            # A version that the running release can't read either would not help.
            stored_versions=[each for each in versions if each not in self._unreadable_versions],
        )

    def back(self) -> Reading:
        """Test the old release with the sessions that the new one has read and saved."""
        if self.old is None:
            return Reading()
        responses, classes = self._read(self.old, self._readable)
        worse = self._worse(responses, has_cause=bool(classes))
        return Reading(
            len(responses),
            Counter(responses[copy].symptom for copy in worse),
            count_classes(self.pages.run, [copy.trial for copy in worse], classes),
        )

    def _read(
        self, instance: AppAddress, copies: Sequence[Copy]
    ) -> tuple[dict[Copy, Response], set[str]]:
        found = self.pages.request(instance, [copy.trial for copy in copies])
        if not self.pages.classes:
            # A JVM that has just started may have been too slow.
            failed = [session for session, response in found.items() if response.is_error]
            found |= self.pages.request(instance, failed)
        responses = {copy: found[copy.trial] for copy in copies if copy.trial in found}
        return responses, self.pages.classes

    def _worse(self, responses: Mapping[Copy, Response], has_cause: bool) -> list[Copy]:
        """Return the unreadable copies; without a comparison, the log must confirm an error."""
        doubtful = [copy for copy, response in responses.items() if not response.is_fine]
        if self.old:
            unknown = [copy.control for copy in doubtful if copy.control not in self._usual]
            self._usual |= self.pages.request(self.old, unknown)
            if unknown:
                self._unreadable_versions.update(self.pages.stored_versions)

        def is_unreadable(copy: Copy) -> bool:
            if usual := self._usual.get(copy.control):
                return is_worse(responses[copy], usual)
            return has_cause and responses[copy].is_error

        return list(filter(is_unreadable, doubtful))

    def _page_change(self, session: str) -> tuple[Response | None, Response] | None:
        """Return the old and the new response for a sound session, as the page may have moved."""
        new = self.pages.request(self.new, [session]).get(session)
        if self.old is None or new is None or new.is_error:
            return None
        return self.pages.request(self.old, [session]).get(session), new
