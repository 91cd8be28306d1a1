"""`drill`: causes failures while visitors use the site, and reports what they notice."""

from dataclasses import asdict
from time import monotonic

from pyinfra import host, logger
from pyinfra.api import FunctionCommand, Host, State, operation

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.pyinfra_internals import file_of
from roles.engine.steps.changes import Commands, refuse
from roles.engine.steps.run import PLAN
from session_cluster.commands.drill.exercises import Exercise, exercises
from session_cluster.commands.drill.impact import VisitorImpact, visitors_with_sessions, watching
from session_cluster.commands.status.health import refuse_unhealthy
from session_cluster.shared.cluster.staging import is_staging
from session_cluster.shared.run.run import Run


def refuse_unconfirmed(run: Run) -> None:
    """Raise RefusedError unless this is a staging site, or the user has confirmed the drill."""
    settings = run.settings
    is_allowed = is_staging(settings, file_of(run.inventory))
    if not is_allowed and settings.drill_confirm != settings.app_name:
        raise RefusedError(
            "A drill kills servers, and this is not a staging inventory (staging.py, or staging = "
            f"True). To run it here anyway, add --data drill_confirm={settings.app_name}."
        )


def _practise(state: State, host: Host, run: Run, exercise: Exercise) -> bool:
    noticed, began, passed = VisitorImpact(), monotonic(), True
    try:
        with visitors_with_sessions(run) as visitors:
            active = visitors[1:] if exercise.pauses_first_visitor else visitors
            with watching(run.settings, active) as noticed:
                result = f"{exercise.act(run, visitors)}."
        if not noticed.recovered:
            raise RefusedError(f"{result} But visitors still get errors.")
        if noticed.sessions_lost and run.decision.profile.in_redis:
            raise RefusedError(f"{result} But sessions were lost.")
    except RefusedError as error:
        result, passed = str(error), False
    outcome = {"passed": passed, "result": result, "seconds": round(monotonic() - began)}
    run.record.exercises.append({"exercise": exercise.name, **outcome, **asdict(noticed)})
    line = (
        f"{result} {noticed.failed} of {noticed.requests} requests failed, {noticed.sessions_lost} "
        f"sessions were lost, and the longest wait was {noticed.longest_wait_seconds} s."
    )
    if not passed:
        return refuse(state, host, line)
    logger.info(f"{exercise.name}: {line}")
    return True


@operation()
def practise(run: Run, member: Member, exercise: Exercise) -> Commands:
    """Run an exercise (one provoked failure).

    pyinfra calls this operation for every host. Only the call for the first host does anything, so
    that the exercise runs once.
    """
    if member == run.members[0]:
        yield FunctionCommand(_practise, (run, exercise), {})


def apply(run: Run, member: Member) -> None:
    """Run each exercise (one provoked failure) that is possible on this site; called per host."""
    refuse_unhealthy(run, run.members)
    for exercise in host.loop(exercises(run)):
        if member == run.members[0]:
            skipped = f": skipped, {exercise.skipped}" if exercise.skipped else ""
            logger.info(f"    {exercise.name}{skipped}.", extra={PLAN: True})
            if exercise.skipped:
                run.record.note_skipped_check("", exercise.name, exercise.skipped)
        if not exercise.skipped:
            practise(name=exercise.name, run=run, member=member, exercise=exercise)
