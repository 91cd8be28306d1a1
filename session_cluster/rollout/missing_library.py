"""Fails the start of a new revision whose JVM hasn't loaded the kit's library."""

from session_cluster.shared.cluster.accepting import accepting_option, difference_id
from session_cluster.shared.run.accepted_before import accepted_before
from session_cluster.shared.run.run import Run

MISSING_LIBRARY = difference_id("missing library")
NOT_LOADED = (
    "the JVM runs without the kit's library, so no release or swap can move its sessions, Redis "
    "loses changes that the app makes without setAttribute, and the app gets neither the kit's "
    "fallbacks, such as for forwarded headers, nor its switch for Spring Session"
)
ADVICE = (
    "Check that the app is started by Spring Boot 2.7 to 4.2, and that neither java_command nor a "
    "systemd drop-in replaces JDK_JAVA_OPTIONS. The app's log may have the cause, after "
    "`session-cluster: cannot`"
)


def missing_library_error(run: Run) -> str:
    """Return the error for a JVM without the library; "" if the operator has accepted that."""
    accepted = run.settings.accepted_differences
    if MISSING_LIBRARY in accepted or MISSING_LIBRARY in accepted_before(run):
        return ""
    option = accepting_option([*accepted, MISSING_LIBRARY])
    return f"start: {NOT_LOADED}. {ADVICE}. To deploy all the same, add {option}"
