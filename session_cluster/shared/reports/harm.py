"""Decides whether a run fails at its end, because sessions have ended without permission."""

from collections.abc import Iterable

from session_cluster.shared.reports.evidence import Loss
from session_cluster.shared.run.record import Unknown
from session_cluster.shared.run.redis_history import RESTARTED


def unplanned_harm(losses: Iterable[Loss], is_loss_expected: bool, has_redis_kept: bool) -> str:
    """Return a sentence about the harm, or "".

    `is_loss_expected` means that the plan ends all sessions. It excuses no accident.
    `has_redis_kept` means that a test session in Redis has survived the whole run.
    """
    losses = list(losses)
    accidents = dict.fromkeys(
        each.reason for each in losses if isinstance(each, Unknown) and each.is_accident
    )
    if has_redis_kept:
        accidents.pop(RESTARTED, None)
    counted = 0 if is_loss_expected else sum(each for each in losses if isinstance(each, int))
    sentences = []
    if counted:
        sentences.append(f"Sessions have ended during the run: {counted}.")
    if accidents:
        sentences.append(f"Sessions may have ended, because {' and '.join(accidents)}.")
    return " ".join(sentences)
