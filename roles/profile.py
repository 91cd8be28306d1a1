"""The session profile: the kit's one flag, and what it means for nginx, the app and Redis.

A visitor's session lives in one JVM, unless the app shares it. With a second server, either nginx
must find that JVM again, or the session must leave it:

              nginx                     the app                          Redis
  sticky      ip_hash, then a cookie    Tomcat's sessions, in memory     not needed
  clustered   round robin               Spring Session                   has the sessions
  local       round robin               Tomcat's sessions, in memory     not needed

`local` does neither, and loses sessions. It exists for comparison.

The swap. The JAR is the same in each profile; only its environment differs
(templates/app/PROFILE.env.j2). So a change of `session_profile` is an ordinary rollout
(session_cluster/rollout/plan/planner.py):

1. Each app server starts the new profile in its second slot, and checks it with a test visitor.
2. nginx sends new visitors there. It tells the others by their cookie, and keeps them on the old
   slot (templates/nginx/conf.d/upstream/slots.conf.j2).
3. Towards `clustered`, the old JVM gives its sessions to the new one, which saves them in Redis
   (roles/agent/slots/into_redis.py). Every server then finds them by their old cookies.
   Towards `sticky`, each new JVM takes a share of them out of Redis, through the old one
   (roles/agent/slots/out_of_redis.py). nginx finds the server by the first character of the ID.
4. The old slot stops when it has no session left.

A profile therefore belongs to a slot, not to the site: during a swap, both are in use.

The agent imports this module on the hosts, so it needs only the standard library of Python 3.10.
"""

from enum import Enum


class Profile(str, Enum):
    """A slot's way of keeping sessions. Its value is the name in settings, JSON and files."""

    CLUSTERED = "clustered"
    STICKY = "sticky"
    LOCAL = "local"
    # An empty slot has no profile.
    NONE = ""

    @property
    def pins_visitors(self) -> bool:
        """True if nginx sends a visitor back to the slot that has their session."""
        return self is Profile.STICKY

    @property
    def saves_sessions(self) -> bool:
        """True if the JVM has the only copy of its sessions, and the kit keeps them safe.

        The library (library/README.md) then counts them, saves them for a restart, and hands them
        over to the other slot.
        """
        return self is Profile.STICKY

    @property
    def in_redis(self) -> bool:
        """True if Spring Session keeps the sessions in Redis, where any slot finds them."""
        return self is Profile.CLUSTERED

    @classmethod
    def _missing_(cls, value: object) -> "Profile":
        # A host's files may be damaged, and that must not keep a deploy from repairing them.
        return cls.NONE

    def __str__(self) -> str:
        return self.value

    def __repr__(self) -> str:
        return repr(self.value)
