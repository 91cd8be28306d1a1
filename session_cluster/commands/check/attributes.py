"""Finds session attributes that can't be serialized, or whose changes aren't saved."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from session_cluster.commands.check.instance import LocalApp
from session_cluster.commands.check.report import Finding


class Use(NamedTuple):
    """One request's use of a session attribute, as probe/WatchedRequest.java reports it.

    `before` and `after` are checksums of the attribute's content. `before` is "" if the request set
    the attribute without reading it.

    `saved_by` is the reason why the attribute is written to Redis:
    - "set": the app called setAttribute.
    - "change": the kit's Java library saves attributes that the app modifies in place.
    - "read": the session repository saves every attribute that the app has read.
    - "": the attribute is not written.

    `fault` is why Redis can't keep the attribute intact, or "". The kit's library finds it, with
    its `severity` and `remedy`, by the test that a swap to `clustered` runs.
    """

    tag: str
    request: str
    attribute: str
    class_name: str
    before: str
    after: str
    changed_field: str
    saved_by: str
    place: str
    severity: str
    fault: str
    remedy: str

    @property
    def changes(self) -> bool:
        return self.before != self.after

    @property
    def subject(self) -> str:
        return f'attribute "{self.attribute}" ({self.class_name})'


def read_uses(instances: Sequence[LocalApp]) -> list[Use]:
    return [Use(*row) for instance in instances for row in instance.ask("uses")]


def attribute_findings(uses: Sequence[Use]) -> Iterator[Finding]:
    # Skip the attributes in which Spring stores the destruction callbacks of session-scoped beans.
    # A callback refers to its bean, so each problem of the bean would be reported twice.
    own = [use for use in uses if ".DESTRUCTION_CALLBACK." not in use.attribute]
    for use in sorted(own, key=lambda use: not use.saved_by):
        if use.fault:
            is_certain = use.severity == "error"
            yield Finding(
                "serialization",
                f"The {use.subject} {'fails' if is_certain else 'may fail'} in clustered, because "
                f"{use.fault}.",
                f"{use.remedy}.",
                use.place,
                "error" if is_certain else "warning",
            )
        if use.changes and not use.saved_by:
            field = f"{use.changed_field} in " if use.changed_field else ""
            yield Finding(
                "unsaved",
                f"{use.request} changes {field}the {use.subject} but doesn't set it again, so the "
                "change never reaches Redis.",
                f'Call session.setAttribute("{use.attribute}", …) after the change, or use Spring '
                "Session's own repository for Redis without a save-mode.",
                use.place,
            )
