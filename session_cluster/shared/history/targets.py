"""Lists the revisions that a rollback can reach, each with the run that first deployed it."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime

from roles.agent.slots.facts import Revision
from roles.app.facts import AppFacts
from roles.app.revisions import rollback_target_revision, version_of
from roles.engine.errors import RefusedError
from session_cluster.shared.history.entries import Entry, deploying_run


@dataclass(frozen=True, kw_only=True)
class Target:
    """A stored revision. `is_default` marks the one that a rollback without `release` restores."""

    revision: str
    release: str
    version: str | None
    profile: str
    deployed_at: datetime | None
    deployed_by: str | None
    commit: str | None
    is_running: bool
    is_default: bool
    was_rolled_back: bool


def rollback_targets(
    revisions: Sequence[Revision], all_facts: Mapping[str, AppFacts], entries: Sequence[Entry]
) -> list[Target]:
    """Describe `revisions`, which are oldest first, in the opposite order."""
    servers, default = all_facts.values(), None
    with suppress(RefusedError):
        default = rollback_target_revision(all_facts, "")

    def target(revision: Revision) -> Target:
        deploy = deploying_run(entries, revision)
        return Target(
            revision=revision.name,
            release=revision.release,
            version=version_of(servers, revision.release),
            profile=revision.profile,
            deployed_at=deploy.began if deploy else None,
            deployed_by=deploy.who if deploy else None,
            commit=deploy.commit if deploy else None,
            is_running=any(facts.revision == revision.name for facts in servers),
            is_default=revision == default,
            was_rolled_back=any(revision.name in facts.rolled_back for facts in servers),
        )

    return [target(revision) for revision in reversed(revisions)]
