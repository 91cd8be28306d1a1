"""Determines the cookies that show nginx whether a session is in memory or in Redis.

The session cookie's name can be set in the operator's properties, in the JAR or in the app's code.
It can also differ between the session profiles, `sticky` (memory) and `clustered` (Redis). So the
kit prefers the name that a running JVM has reported.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from roles.lb.backends import ADOPTED, Backend
from roles.profile import Profile

# The default name of the session cookie in the Servlet specification (7.1.1).
SERVLET_COOKIE = "JSESSIONID"
# The default name of Spring Session's session cookie.
SPRING_COOKIE = "SESSION"
# Matches Spring Session's default cookie value, a Base64-encoded UUID. The letters t and L in the
# pattern come from the UUID's hyphens, which are at fixed positions.
ENCODED_UUID = r"\w{11}t\w{12}L\w{6}t\w{16}"
PLAIN_UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
COOKIE_START = "(^|[; ])"


@dataclass(frozen=True)
class CookieNames:
    """The known names of the session cookie."""

    # The name in the operator's Spring properties.
    configured: str | None = None
    # The name that each slot (JVM instance) has reported, by slot ID. A JVM reports no name if the
    # app reads the session IDs itself.
    of_slots: Mapping[str, str] = field(default_factory=dict)
    # The most recent cookie name of each session profile. nginx needs the name even after the
    # profile's last JVM has stopped. For example, browsers still send JSESSIONID after a change
    # from `sticky` to `clustered`.
    of_profiles: Mapping[Profile, str] = field(default_factory=dict)


@dataclass(frozen=True)
class SessionCookies:
    """The session cookies of a site.

    `override` is the cookie name from the setting session_cookie. It takes precedence over `names`.
    """

    backends: Sequence[Backend]
    names: CookieNames
    override: str = ""

    @property
    def in_memory(self) -> str:
        return self._name_in(Profile.STICKY, SERVLET_COOKIE)

    @property
    def in_redis(self) -> str:
        return self._name_in(Profile.CLUSTERED, SPRING_COOKIE)

    @property
    def reported(self) -> dict[Profile, str]:
        """Return the name that a JVM has last reported for each profile; "" if there is none."""
        return {each: self._reported(each) or "" for each in (Profile.STICKY, Profile.CLUSTERED)}

    @property
    def is_redis_name_reported(self) -> bool:
        """Return whether a JVM, running or not, has reported the cookie name for Redis."""
        return bool(self._reported(Profile.CLUSTERED))

    @property
    def redis_patterns(self) -> list[str]:
        """Return regular expressions for the Cookie header of a visitor with a session in Redis."""
        slots = [each for each in self.backends if each.profile.in_redis]
        reported = [self.names.of_slots.get(each.id) for each in slots]
        names = dict.fromkeys(filter(None, [self.in_redis, *reported]))
        patterns = [f"{COOKIE_START}{re.escape(name)}={self._redis_value(name)}" for name in names]
        if not all(reported):
            patterns.append(f"={ENCODED_UUID}")
        return patterns

    @property
    def may_delete_other_cookie(self) -> bool:
        """Return whether nginx may delete the session cookie of the previous session profile.

        After a change of profile, nginx deletes a visitor's old cookie when the app sets the cookie
        of the new profile.
        """
        pair = (self.in_memory, self.in_redis)
        if self.in_memory == self.in_redis or not all(map(fits_nginx_variable, pair)):
            return False
        # With a wrong name, nginx might delete a cookie of another site on this domain. So trust
        # the names only if JVMs have reported both, or if both are the defaults.
        return all(self.reported.values()) or pair == (SERVLET_COOKIE, SPRING_COOKIE)

    def _name_in(self, profile: Profile, default: str) -> str:
        return self.override or self._reported(profile) or self.names.configured or default

    def _reported(self, profile: Profile) -> str | None:
        slots = [each for each in self.backends if each.profile == profile]
        active_first = sorted(slots, key=lambda each: each.state != "active")
        names = filter(None, (self.names.of_slots.get(each.id) for each in active_first))
        return next(names, self.names.of_profiles.get(profile))

    def _redis_value(self, name: str) -> str:
        """Return a pattern for the cookie value of a session in Redis; "" matches any value.

        The pattern is normally "", because nginx has already routed the in-memory sessions. nginx
        recognises those sessions by the slot ID at the end of the cookie value.

        An adopted app (one that was running before the kit took over) puts no slot ID in its
        cookies. If that app uses the same cookie name, "" would match its in-memory sessions too.
        In that case, the pattern matches only UUIDs, the format of Spring Session's IDs.
        """
        has_adopted = any(each.state == ADOPTED for each in self.backends)
        return f"({ENCODED_UUID}|{PLAIN_UUID})" if has_adopted and name == self.in_memory else ""


def fits_nginx_variable(cookie_name: str) -> bool:
    """Return whether nginx can read a cookie as $cookie_NAME."""
    return bool(re.fullmatch(r"\w+", cookie_name, re.ASCII))


def safe_cookie_attribute(value: str | None) -> str:
    """Return a cookie's path or domain; "" if nginx could mistake a part of it for syntax."""
    return value if value and re.fullmatch(r"[\w./~-]+", value, re.ASCII) else ""
