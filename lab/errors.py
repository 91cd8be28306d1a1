"""Errors that a user of the lab can fix."""

from roles.engine.errors import RefusedError


class LabError(RefusedError):
    """An error whose message says what is wrong and how to fix it."""
