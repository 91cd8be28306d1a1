"""Adds the rehearsal to the health checks."""

from session_cluster.features.rehearsal.declarations import rehearsal_settings
from session_cluster.rollout.extensions import AppAddress, Extensions, RehearsalVerdict
from session_cluster.shared.run.run import Run


def rehearse(run: Run, new: AppAddress, old: AppAddress | None) -> RehearsalVerdict:
    from session_cluster.features.rehearsal import steps

    return steps.rehearse(run, new, old)


EXTENSIONS = Extensions(
    rehearsed_sessions=lambda settings: rehearsal_settings(settings).rehearsal_sessions,
    rehearse=rehearse,
)
