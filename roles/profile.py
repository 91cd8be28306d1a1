"""The session profile: the kit's central setting, and what it means for nginx, the app and Redis.

By default, a visitor's session exists in only one JVM. With several servers, either nginx must
route the visitor back to that JVM, or the session must be stored outside the JVM. The table
shows how each profile routes requests and stores sessions:

              nginx                     the app                          Redis
  sticky      ip_hash, then a cookie    Tomcat's sessions, in memory     not needed
  clustered   round robin               Spring Session                   has the sessions
  local       round robin               Tomcat's sessions, in memory     not needed

`local` loses sessions, because a request may reach a JVM that lacks the visitor's session. This
profile exists only for comparison.

Changing `session_profile` is called a swap. All profiles use the same JAR with a different
environment (templates/app/PROFILE.env.j2), so a swap is an ordinary rollout
(session_cluster/rollout/plan/planner.py):

1. Each app server has two JVM instances, called slots. The server starts the new profile in its
   free slot, and the kit checks that slot with test requests.
2. nginx sends new visitors to the new slot. It recognizes existing visitors by their cookie, and
   keeps them on the old slot (templates/nginx/conf.d/upstream/slots.conf.j2).
3. In a swap to `clustered`, the old JVM sends its sessions to the new JVM, which saves them in
   Redis (roles/agent/slots/into_redis.py). The old cookies then work on every server.
   In a swap to `sticky`, each new JVM fetches a share of the sessions from Redis, through the old
   JVM (roles/agent/slots/out_of_redis.py). The first character of a session's ID determines
   which server gets the session, and nginx routes the visitor by the same character.
4. The old slot stops when it has no session left.

A profile therefore belongs to a slot, not to the site: during a swap, two profiles are in use.

This module also runs on the hosts, so it may use only the standard library of Python 3.10.
"""

from enum import Enum


class Profile(str, Enum):
    """How a slot stores sessions. The values are the names used in settings, JSON and files."""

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
        """True if the JVM has the only copy of its sessions, and the kit preserves them.

        The kit's Java library inside the app (library/README.md) then counts the sessions, saves
        them for a restart, and moves them to the other slot.
        """
        return self is Profile.STICKY

    @property
    def in_redis(self) -> bool:
        """True if Spring Session keeps the sessions in Redis, where any slot finds them."""
        return self is Profile.CLUSTERED

    @classmethod
    def _missing_(cls, value: object) -> "Profile":
        # Map an unknown name to NONE instead of raising. The name may come from a corrupt file on a
        # host, and an exception would abort the deploy that could repair that file.
        return cls.NONE

    def __str__(self) -> str:
        return self.value

    def __repr__(self) -> str:
        return repr(self.value)
