"""Skips the session check if the test visitor has no session, and suggests a journey."""

import json
from typing import Never

from session_cluster.shared.cluster.journey import StartPageStep
from session_cluster.shared.cluster.settings import Settings
from tests.verify.smoke import SmokeVisitor


def example_journey(settings: Settings) -> list[str]:
    """Return lines for the settings file: a journey that logs in, and how to adapt it."""
    page = f"{settings.actuator.site}/account"
    steps = [
        {"get": page, "login": ["tester", "{env:TEST_PASSWORD}"]},
        {"get": page, "shows": "tester"},
    ]
    return [
        "",
        "# Use your own test user and page, and a text that the page shows only after the login.",
        "# `session-cluster docs journey` has more examples, such as filling a cart.",
        "journey = [",
        *(f"    {json.dumps(step)}," for step in steps),
        "]",
        "",
    ]


def skip_without_session(visitor: SmokeVisitor) -> Never:
    if visitor.visitor.walk.has_ended_at_https:
        visitor.skip_for_https()
    settings = visitor.target.cluster.settings
    source = "start page" if isinstance(settings.journey[-1], StartPageStep) else "journey"
    place = " in Redis" if settings.session_profile.in_redis else ""
    reason = f"the {source} has created no session{place}. Set a journey that creates one"
    visitor.evidence.skip_sessions(visitor.lb.name, reason, example_journey(settings))
