"""Says what a site loses if one of the library's hooks doesn't work with the app's versions.

The codes are those of `Hook` in the library.
"""

REMEDY = "Upgrade the kit, or return to the framework versions of a release without this problem"
ADVICE = f"The app's log has the cause, after `session-cluster: cannot`. {REMEDY}"
# The framework that each hook needs, and what is lost without the hook.
LOSSES = {
    "spring": (
        "Spring Boot",
        "sessions can't be counted, saved or moved, and Redis loses changes in place",
    ),
    "properties": (
        "Spring's properties",
        "the app lacks the kit's fallbacks, such as its upload limit and forwarded headers",
    ),
    "tomcat": (
        "Tomcat",
        "sessions can't be counted, and no release or swap can move them",
    ),
    "accept_count": (
        "Tomcat's connector",
        "requests that have waited during a restart can overflow Tomcat's queue",
    ),
    "buffering": (
        "Tomcat's output buffer",
        "nginx buffers no response, and slow downloads can occupy all of the app's threads",
    ),
    "handover": (
        "Tomcat's responses or sessions",
        "a release can't hand in-memory sessions over to the new JVM",
    ),
    "security": (
        "Spring Security",
        "maximumSessions may miss moved logins, and a move may lose OAuth2 tokens",
    ),
    "jobs": (
        "Spring's scheduler",
        "two releases that overlap on a server both run the @Scheduled jobs",
    ),
    "repository": (
        "Spring Session's repository",
        "changes to session attributes are lost unless the app calls setAttribute, a timeout of "
        "zero can end a session, probes can leave sessions in Redis, and a swap can't move "
        "sessions",
    ),
    "changes": (
        "Spring Session's serializer",
        "changes to some session attributes are lost unless the app calls setAttribute",
    ),
    "move": (
        "Spring Session's sessions or cookies",
        "a swap can't move sessions, and visitors whose sessions an earlier swap has moved into "
        "Redis may be logged out",
    ),
}
# Without these hooks, a JVM that uses Redis loses changes to sessions.
SAVING_HOOKS = ("spring", "repository", "changes")


def loss_of(hook: str) -> str:
    """Return what is lost. A newer kit version may have started the JVM, with further hooks."""
    part, loss = LOSSES.get(hook, (f"the app ({hook})", "one of its features is off"))
    return f"the kit's library can't hook into {part}, so {loss}"
