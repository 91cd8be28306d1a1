"""Provides the data of the report's chart: the requests and the steps of a run over time."""

from collections import Counter
from collections.abc import Mapping, Sequence
from time import time
from typing import Any

from roles.app.versions import with_version
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.measuring import Measured
from session_cluster.shared.reports.requests import timeline
from session_cluster.shared.reports.transcript import FinishedStep
from session_cluster.shared.run.record import Phase, Serving
from session_cluster.shared.run.run import Run


def requests_over_time(run: Run, measured: Measured, began: float, seconds: int) -> dict[str, Any]:
    """Count the requests by release, and by revision, because a swap keeps the release."""
    servings = [*_at_first(run, measured), *run.record.releases]
    labels = revision_labels(servings, run.versions())
    by_release = [(each.since, each.address, each.release) for each in servings]
    by_revision = [(each.since, each.address, labels[each.revision]) for each in servings]
    return {
        **timeline(measured.visited, by_release, began, seconds),
        "revisions": timeline(measured.visited, by_revision, began, seconds)["releases"],
    }


def _at_first(run: Run, measured: Measured) -> list[Serving]:
    return [
        Serving(0, f"{server.url_address}:{slot.port}", slot.release, slot.revision, slot.profile)
        for server in run.cluster.app
        if isinstance(facts := measured.before[server], HostFacts)
        for slot in facts.slots
        if slot.release
    ]


def revision_labels(servings: Sequence[Serving], versions: Mapping[str, str]) -> dict[str, str]:
    """Name each revision by its release and profile, and by its settings if only those differ."""
    labels = {
        each.revision: f"{with_version(each.release, versions)}, {each.profile}"
        for each in servings
    }
    uses = Counter(labels.values())
    return {
        revision: f"{label}, settings {revision.rpartition('.')[2]}" if uses[label] > 1 else label
        for revision, label in labels.items()
    }


def steps_over_time(
    printed: Sequence[FinishedStep], phases: Sequence[Phase], began: float, is_interrupted: bool
) -> list[dict[str, object]]:
    """Return the steps in the order of time. `passed` is None for one that hasn't ended.

    The rollout's phases stand in for steps that weren't printed, as with -v or after Ctrl-C.
    """
    titles, ends = {each.title for each in printed}, [each.began for each in phases[1:]] + [time()]
    others = [
        FinishedStep(each.title, each.began, end - each.began, each.passed)
        for each, end in zip(phases, ends, strict=False)
        if each.title not in titles
    ]
    unfinished = others[-1:] if is_interrupted else []
    return [
        {
            "step": each.title,
            "at_second": round(max(each.began - began, 0), 1),
            "seconds": round(each.seconds, 1),
            "passed": None if each in unfinished and each.passed else each.passed,
        }
        for each in sorted([*printed, *others], key=lambda each: each.began)
    ]
