"""The ID with which an operator accepts that a release ends sessions which the plan keeps.

`allow_session_loss` covers only the losses that a plan announces. A site may set it for good, and
must still learn of a release that logs everybody out.
"""

from session_cluster.shared.cluster.accepting import accepting_option, difference_id
from session_cluster.shared.run.run import Run


def _loss_id(run: Run) -> str:
    """Return an ID that a later release, a swap or another command doesn't share."""
    decision = run.decision
    return difference_id("lost sessions", run.command.work, decision.release, decision.profile)


def is_loss_accepted(run: Run) -> bool:
    accepted = run.settings.accepted_differences
    return bool(accepted) and _loss_id(run) in accepted


def way_to_accept_loss(run: Run) -> str:
    option = accepting_option([*run.settings.accepted_differences, _loss_id(run)])
    return f"If these sessions may end, add `{option}`."
