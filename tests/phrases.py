"""Phrases by which tests in several files recognize a message. Only this file has their wording."""

ERROR_PAGE_FOUND = "found the app's error page"
JOURNEY_IS_WEAK = "the journey may miss errors"
LOCK_IS_HELD = "another run holds the deploy lock"
NEW_VISITORS_WOULD_FAIL = "new visitors would fail"
SESSIONS_NOT_CHECKED = "Sessions were not checked"
UNLOADABLE_SESSIONS = "If the release can't load the sessions on"
