"""Selects the revision (a release plus its settings) that a rollback restores."""

import re
from collections.abc import Collection, Mapping, Sequence

from roles.agent.slots.facts import Revision
from roles.app.facts import AppFacts
from roles.engine.errors import RefusedError
from roles.profile import Profile

# The value of the `release` setting that restores the hand-made site which the kit took over.
ORIGINAL = "original"


class UnclearTargetError(RefusedError):
    """The setting `release` selects no revision, or several. The operator has these `choices`."""

    def __init__(self, message: str, choices: Sequence[Revision]) -> None:
        super().__init__(message)
        self.choices = choices


def rollback_target_revision(all_facts: Mapping[str, AppFacts], named: str) -> Revision:
    """Return the target revision of a rollback; raises RefusedError if there is none.

    `named` is a revision, a release or the app's version. If `named` is empty, the target is the
    predecessor of the newest running revision. Predecessors that an earlier rollback has undone are
    skipped. Repeating an interrupted rollback selects the same target again.

    `all_facts` has the facts of each app server. New and reinstalled servers don't affect the
    choice.
    """
    found = _named(all_facts, named) if named else _before(_kept(all_facts), all_facts.values())
    if found not in reachable_revisions(all_facts):
        raise RefusedError(
            f"The rollback would restore {found.name}, which is no longer complete on any app "
            "server. Deploy its JAR instead (--data app_jar=…)."
        )
    return found


def require_running_revision(
    all_facts: Mapping[str, AppFacts], profile: Profile, needs_clustered: bool = False
) -> Revision:
    """Return the first app server's revision, for a command that changes no server's revision.

    Raises RefusedError if a server has no healthy revision, or if its session profile is not
    `profile`. `needs_clustered` says that the command would refuse every other profile.
    """
    running = {}
    for name, facts in all_facts.items():
        found = [each for each in facts.revisions if each.name == facts.revision]
        if not found:
            raise RefusedError(f"{name} has no healthy revision yet: deploy first.")
        running[name] = found[0]
    profiles = {each.profile for each in running.values()}
    # `local` would also need allow_session_loss, which changes what the command does.
    usable = {Profile.CLUSTERED} if needs_clustered else {Profile.CLUSTERED, Profile.STICKY}
    for name, revision in running.items():
        if revision.profile == profile:
            continue
        advice = "deploy first"
        if len(profiles) > 1:
            advice += ", so that all app servers have the same profile"
        elif revision.profile in usable:
            advice += f", or add --data session_profile={revision.profile}"
        raise RefusedError(
            f"{name} runs with session_profile {revision.profile}, but {profile} is configured: "
            f"{advice}."
        )
    return next(iter(running.values()))


def _history(all_facts: Collection[AppFacts]) -> Sequence[str]:
    # Each server records the order in which it ran its revisions. Prefer the history that includes
    # the current revision of as many servers as possible. Length only breaks ties, because the
    # longest history could belong to a server that has missed the recent deploys.
    running = [facts.revision for facts in all_facts]
    return max(
        (facts.history for facts in all_facts),
        key=lambda history: (sum(name in history for name in running), len(history)),
        default=(),
    )


def most_recent_server(all_facts: Mapping[str, AppFacts]) -> str:
    """Return the name of the server whose running revision was deployed last."""
    positions: dict[str | None, int] = {
        name: index for index, name in enumerate(_history(all_facts.values()))
    }
    return max(all_facts, key=lambda server: positions.get(all_facts[server].revision, -1))


def revisions_after(all_facts: Mapping[str, AppFacts], name: str) -> list[str]:
    """Return the stored revisions that were deployed after one, also if they were rolled back."""
    order = list(_kept(all_facts))
    return order[order.index(name) + 1 :] if name in order else []


def has_same_jar(revision: str, other: str) -> bool:
    """Compare the JAR's checksum in two revisions' names, without release_label and settings."""
    return re.split("[-.]", revision)[0] == re.split("[-.]", other)[0]


def has_stored_revision(facts: AppFacts, name: str) -> bool:
    kept = {revision.name: revision.release for revision in facts.revisions}
    return kept.get(name) in facts.installed


def version_of(all_facts: Collection[AppFacts], release: str) -> str | None:
    return next(filter(None, (facts.versions.get(release) for facts in all_facts)), None)


def _kept(all_facts: Mapping[str, AppFacts]) -> dict[str, Revision]:
    """Return the servers' revisions by name, oldest first."""
    kept = {revision.name: revision for facts in all_facts.values() for revision in facts.revisions}
    return {name: kept[name] for name in _history(all_facts.values()) if name in kept}


def reachable_revisions(all_facts: Mapping[str, AppFacts]) -> list[Revision]:
    """Return the revisions that are complete on at least one server, oldest first."""
    return [
        revision
        for revision in _kept(all_facts).values()
        if any(has_stored_revision(facts, revision.name) for facts in all_facts.values())
    ]


def _named(all_facts: Mapping[str, AppFacts], named: str) -> Revision:
    if by_name := [
        each for each in _kept(all_facts).values() if named in (each.name, each.release)
    ]:
        return by_name[-1]
    reachable, servers = reachable_revisions(all_facts), all_facts.values()
    by_version = [each for each in reachable if version_of(servers, each.release) == named]
    if not by_version:
        raise UnclearTargetError(f"release is {named!r}, but no app server has it.", reachable)
    if len(by_version) > 1:
        message = f"release is {named!r}, but {len(by_version)} revisions have that version."
        raise UnclearTargetError(message, by_version)
    return by_version[0]


def _before(kept: Mapping[str, Revision], all_facts: Collection[AppFacts]) -> Revision:
    order = list(kept)
    running = {facts.revision for facts in all_facts if facts.revision in order}
    rolled_back = {name for facts in all_facts for name in facts.rolled_back}
    draining = [facts.slot("draining") for facts in all_facts]
    if running.isdisjoint(rolled_back) and any(
        s.revision in rolled_back and not s.until for s in draining
    ):
        # An earlier rollback was interrupted after its cutover: the revision that it replaced is
        # draining, but has no drain deadline (`until`) yet. Return the running revision, so that
        # this command finishes that rollback instead of rolling back further.
        return kept[max(filter(None, running), key=order.index)]
    newest = max(order.index(name) for name in running if name) if running else 0
    if older := [name for name in order[:newest] if name not in rolled_back]:
        return kept[older[-1]]
    raise RefusedError(
        "There is no earlier revision to roll back to. "
        f"Available, oldest first: {', '.join(order) or 'none'}; "
        f"running: {', '.join(sorted(filter(None, running))) or 'none'}; "
        f"already rolled back: {', '.join(sorted(rolled_back)) or 'none'}."
    )
